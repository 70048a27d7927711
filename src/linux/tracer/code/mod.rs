//! The code of a process: its mappings, the return addresses on a stack, and the functions that they belong to.

mod symbols;

use crate::Position;
use crate::arch::debug::{self, Code};
use crate::kernel::Tid;
use crate::sys::ptrace::RealThread;
use netsplit::process::sorted::Map;
use std::fs::{File, read, read_to_string};
use std::ops::Range;
use symbols::Symbols;

/// A place in a file has a hash of the file's name above so many bits of offset. Addresses have no such high bits.
const OFFSET_BITS: u32 = 48;
/// The bytes of a stack that are searched for callers.
const STACK: u64 = 4_096;
const MAX_FUNCTIONS: usize = 4;

/// The executable mappings of a process.
pub(super) struct Mappings(Vec<Mapping>);

struct Mapping {
    addresses: Range<u64>,
    offset: u64,
    /// Empty for generated code.
    path: String,
}

impl Mapping {
    fn parse(line: &str) -> Option<Mapping> {
        let number = |text| u64::from_str_radix(text, 16).ok();
        let mut fields = line.splitn(6, ' ');
        let (start, end) = fields.next()?.split_once('-')?;
        fields.next().filter(|access| access.contains('x'))?;
        let offset = number(fields.next()?)?;
        let path = fields.nth(2).unwrap_or_default().trim().to_string();
        Some(Mapping { addresses: number(start)?..number(end)?, offset, path })
    }

    fn name(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    fn is_c_library(&self) -> bool {
        ["libc.", "libc-", "libpthread", "ld-"].iter().any(|name| self.name().starts_with(name))
    }

    fn offset_of(&self, address: u64) -> u64 {
        address - self.addresses.start + self.offset
    }

    /// Returns the place of its first byte.
    fn place(&self) -> u64 {
        let hash = self.name().bytes().fold(0_u16, |hash, byte| hash.wrapping_mul(31) ^ u16::from(byte));
        match self.path.is_empty() {
            true => self.addresses.start,
            false => u64::from(hash.max(1)) << OFFSET_BITS | self.offset,
        }
    }
}

impl Mappings {
    pub(super) fn of(real: RealThread) -> Mappings {
        let maps = read(real.proc("maps")).unwrap_or_default();
        Mappings(String::from_utf8_lossy(&maps).lines().filter_map(Mapping::parse).collect())
    }

    fn find(&self, address: u64) -> Option<&Mapping> {
        self.0.iter().find(|mapping| mapping.addresses.contains(&address))
    }

    pub(super) fn is_c_library(&self, address: u64) -> bool {
        self.find(address).is_some_and(Mapping::is_c_library)
    }

    /// Returns a number for the code at an address that is the same wherever Linux maps its file.
    pub(super) fn place_of(&self, address: u64) -> Option<u64> {
        let mapping = self.find(address)?;
        let place = mapping.place() + (address - mapping.addresses.start);
        (self.address_of(place) == Some(address)).then_some(place)
    }

    pub(super) fn address_of(&self, place: u64) -> Option<u64> {
        self.0.iter().find_map(|mapping| {
            let address = place.checked_sub(mapping.place())?.checked_add(mapping.addresses.start)?;
            mapping.addresses.contains(&address).then_some(address)
        })
    }

    /// Returns the words in a part of a stack that point behind a call, each with the function if the call is direct.
    pub(super) fn return_addresses(&self, real: RealThread, stack: Range<u64>) -> Vec<(u64, Option<u64>)> {
        const CHUNK: usize = 64;
        let chunks = (stack.start & !7..stack.end).step_by(8 * CHUNK).flat_map(|at| {
            let mut words = [0_u64; CHUNK];
            let _ = real.read(at, &mut words);
            words
        });

        let call = |address: u64| {
            let mut before = Code::default();
            real.read(address - size_of::<Code>() as u64, &mut before).ok()?;
            let callee = debug::direct_call(before).map(|distance| address.wrapping_add_signed(distance));
            (callee.is_some() || debug::is_indirect_call(before)).then_some((address, callee))
        };
        chunks.filter(|word| self.find(*word).is_some()).filter_map(call).collect()
    }
}

/// The symbols of the files that were needed so far, by their paths.
#[derive(Default)]
pub(super) struct Functions(Map<String, Symbols>);

impl Functions {
    /// Describes where a thread is. Callers are inferred from the words on its stack, which needs no unwind tables.
    pub(super) fn position(&mut self, thread: Tid, real: RealThread) -> Position {
        let (mappings, registers) = (Mappings::of(real), real.registers());
        let (address, stack) = (registers.instruction(), registers.stack());
        let mut name_of = |address| {
            let mapping = mappings.find(address)?;
            self.symbols(mapping, real).function_at(mapping.offset_of(address))
        };

        let mut inner = name_of(address);
        let is_named = inner.is_some();
        let unnamed = || match mappings.find(address).filter(|it| !it.path.is_empty()) {
            _ if crate::arch::clock::is_in_page(address) => "clock_gettime".to_string(),
            Some(mapping) => format!("{}+{:#x}", mapping.name(), mapping.offset_of(address)),
            None => "generated code".to_string(),
        };
        let mut functions = vec![inner.clone().unwrap_or_else(unnamed)];

        for (address, callee) in mappings.return_addresses(real, stack..stack.saturating_add(STACK)) {
            let is_outermost = |name: &str| name == "main" || name.contains("__rust_begin_short_backtrace");
            if inner.as_deref().is_some_and(is_outermost) {
                break;
            }

            // An earlier call has left this word, if it leads to another function.
            let is_stale = callee.and_then(&mut name_of).is_some_and(|callee| Some(callee) != inner);
            if !is_stale && functions.len() < MAX_FUNCTIONS {
                inner = name_of(address - 1);
                functions.extend(inner.clone().filter(|name| !functions.contains(name)));
            }
        }

        // The C library has no symbols for its inner functions.
        if !is_named && functions.len() > 1 {
            functions[0] = "?".to_string();
        }

        let name = read_to_string(real.proc("comm")).unwrap_or_default().trim_end().to_string();
        Position { thread, name, functions }
    }

    /// Returns the addresses of functions that are good places for breakpoints. Those of a runtime hide those of the C library, which
    /// then serve that runtime.
    pub(super) fn landmarks(&mut self, real: RealThread) -> Vec<u64> {
        let Mappings(all) = Mappings::of(real);
        let runtimes =
            all.iter().filter(|it| !it.name().contains(".so") || it.name().starts_with("libpython"));
        let files = runtimes.chain(all.iter().filter(|it| it.is_c_library()));

        let landmarks = |mapping: &Mapping| {
            let offsets = self.symbols(mapping, real).landmarks.iter();
            Vec::from_iter(
                offsets.filter_map(|it| it.checked_sub(mapping.offset)?.checked_add(mapping.addresses.start)),
            )
        };
        files.map(landmarks).find(|found| !found.is_empty()).unwrap_or_default()
    }

    fn symbols(&mut self, mapping: &Mapping, real: RealThread) -> &Symbols {
        let read = || {
            // A deleted file or a pseudo-file has no such path. Its name must not lead to a device or a FIFO.
            let path = real.proc("root").join(mapping.path.strip_prefix('/')?);
            path.symlink_metadata().ok().filter(|it| it.is_file())?;
            Symbols::read(&File::open(path).ok()?)
        };
        self.0.entry(mapping.path.clone()).or_insert_with(|| read().unwrap_or_default())
    }
}
