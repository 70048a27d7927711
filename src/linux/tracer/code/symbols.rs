//! The functions in the symbol table of an ELF file.

use libc::{Elf64_Ehdr as Header, Elf64_Shdr as Section, Elf64_Sym as Symbol};
use std::ffi::CStr;
use std::fs::File;
use std::mem::offset_of;
use std::ops::Range;
use std::os::unix::fs::FileExt;

const SHT_SYMTAB: u64 = 2;
const SHT_DYNSYM: u64 = 11;
const STT_FUNC: u64 = 2;

/// Functions that lie close to a program's own use of shared data, however far that is from a syscall: locks, and in Go also the
/// resumption of a goroutine, because its locks are inlined.
const LANDMARKS: [&CStr; 8] = [
    c"pthread_mutex_lock",
    c"pthread_mutex_unlock",
    c"PyThread_acquire_lock_timed",
    c"PyThread_release_lock",
    c"_PyEval_EvalFrameDefault",
    c"gogo",
    c"sync.(*Mutex).Unlock",
    c"sync.(*RWMutex).RUnlock",
];

#[derive(Default)]
pub(super) struct Symbols {
    /// The offsets of each function in the file, and that of its name in `names`.
    functions: Vec<(Range<u64>, usize)>,
    names: Vec<u8>,
    /// The offsets of the [`LANDMARKS`] that it has.
    pub(super) landmarks: Vec<u64>,
}

/// Reads a number of `N` bytes.
fn field<const N: usize>(record: &[u8], offset: usize) -> u64 {
    record[offset..offset + N].iter().rfold(0, |number, byte| number << 8 | u64::from(*byte))
}

impl Symbols {
    /// Reads the full table, or the exported functions of a stripped file.
    pub(super) fn read(file: &File) -> Option<Symbols> {
        let size = file.metadata().ok()?.len();
        let read = |offset: u64, length: u64| {
            let mut bytes = (length <= size).then(|| vec![0; length as usize])?;
            file.read_exact_at(&mut bytes, offset).ok().map(|()| bytes)
        };
        let start = |section| field::<8>(section, offset_of!(Section, sh_offset));
        let content = |section| read(start(section), field::<8>(section, offset_of!(Section, sh_size)));

        let header = read(0, size_of::<Header>() as u64).filter(|it| it.starts_with(b"\x7fELF\x02"))?;
        let length = field::<2>(&header, offset_of!(Header, e_shnum)) * size_of::<Section>() as u64;
        let sections = read(field::<8>(&header, offset_of!(Header, e_shoff)), length)?;
        let sections: Vec<&[u8]> = sections.chunks_exact(size_of::<Section>()).collect();

        let of_type = |kind| sections.iter().find(|it| field::<4>(it, offset_of!(Section, sh_type)) == kind);
        let table = of_type(SHT_SYMTAB).or_else(|| of_type(SHT_DYNSYM))?;
        let names = content(sections.get(field::<4>(table, offset_of!(Section, sh_link)) as usize)?)?;

        let function = |symbol: &[u8]| {
            let section = sections.get(field::<2>(symbol, offset_of!(Symbol, st_shndx)) as usize)?;
            let base = field::<8>(section, offset_of!(Section, sh_addr));
            let within = field::<8>(symbol, offset_of!(Symbol, st_value)).checked_sub(base)?;
            let first = start(section).checked_add(within)?;
            let end = first.checked_add(field::<8>(symbol, offset_of!(Symbol, st_size)))?;

            let is_function = field::<1>(symbol, offset_of!(Symbol, st_info)) & 0xf == STT_FUNC;
            is_function.then(|| (first..end, field::<4>(symbol, offset_of!(Symbol, st_name)) as usize))
        };
        let functions: Vec<_> =
            content(table)?.chunks_exact(size_of::<Symbol>()).filter_map(function).collect();

        let is_landmark =
            |rest: &[u8]| LANDMARKS.iter().any(|name| rest.starts_with(name.to_bytes_with_nul()));
        let landmarks = functions.iter().filter(|(_, name)| names.get(*name..).is_some_and(is_landmark));
        Some(Symbols { landmarks: landmarks.map(|(offsets, _)| offsets.start).collect(), functions, names })
    }

    /// Returns the shortest name of the function at an offset in the file. The C library has aliases such as `__pthread_mutex_lock`.
    pub(super) fn function_at(&self, offset: u64) -> Option<String> {
        let here = self.functions.iter().filter(|(offsets, _)| offsets.contains(&offset));
        let names = here.filter_map(|(_, name)| CStr::from_bytes_until_nul(self.names.get(*name..)?).ok());
        Some(demangle(&names.min_by_key(|name| name.count_bytes())?.to_string_lossy()))
    }
}

/// Decodes the names of Rust, and those of C++ up to their first template argument or parameter.
fn demangle(name: &str) -> String {
    if let Ok(rust) = rustc_demangle::try_demangle(name) {
        return format!("{rust:#}");
    }
    let Some(rest) = name.strip_prefix("_Z") else { return name.to_string() };

    let is_nested = rest.starts_with('N');
    let (mut parts, mut rest) = (Vec::new(), rest.trim_start_matches(['N', 'K', 'L']));
    if let Some(after) = rest.strip_prefix("St") {
        (parts, rest) = (vec!["std"], after);
    }
    while let Some(digits) = rest.find(|letter: char| !letter.is_ascii_digit())
        && let Ok(length) = rest[..digits].parse()
        && let Some((part, after)) = rest[digits..].split_at_checked(length)
    {
        parts.push(part);
        rest = if is_nested { after } else { "" };
    }
    if parts.is_empty() { name.to_string() } else { parts.join("::") }
}

#[cfg(test)]
mod tests {
    use super::demangle;

    #[test]
    fn names_are_demangled() {
        assert_eq!(demangle("_ZN3ids6server17h0123456789abcdefE"), "ids::server");
        assert_eq!(demangle("_ZNK4bank7Account7balanceEv"), "bank::Account::balance");
        assert_eq!(demangle("_ZNSt5mutex4lockEv"), "std::mutex::lock");
        assert_eq!(demangle("_Z7deposit7Account"), "deposit");
        assert_eq!(demangle("_Z99short"), "_Z99short");
        assert_eq!(demangle("main.main.func1"), "main.main.func1");
    }
}
