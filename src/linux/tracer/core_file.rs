//! Writes a stopped process as a core file, in the format of elf(5) and `<sys/procfs.h>`.

use crate::arch::{ELF_MACHINE, Registers};
use crate::kernel::{Pid, Tid};
use crate::sys::ptrace::RealThread;
use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;

const PAGE: u64 = 4_096;
/// Larger mappings are left out. They are reservations, such as the shadow memory of a sanitizer, and take hours to read.
const LARGEST: u64 = 16 << 30;
/// The sizes of the file's header, and of a program header.
const HEADER: u16 = 64;
const SEGMENT: u16 = 56;

/// Writes the process `pid`. `signal` is the one that its first thread is about to get, or 0.
pub(super) fn write(file: &File, pid: Pid, threads: &[(Tid, RealThread)], signal: i32) -> io::Result<()> {
    let real = threads[0].1;
    let (notes, mappings) = (notes(pid, threads, signal)?, mappings(real)?);
    let count = u16::try_from(mappings.len() + 1).map_err(io::Error::other)?;
    let mut head = b"\x7fELF\x02\x01\x01\0\0\0\0\0\0\0\0\0".to_vec();
    head.extend([libc::ET_CORE, ELF_MACHINE, 1, 0].map(u16::to_le_bytes).concat());
    head.extend([0, u64::from(HEADER), 0].map(u64::to_le_bytes).concat());
    head.extend([0, 0, HEADER, SEGMENT, count, 0, 0, 0].map(u16::to_le_bytes).concat());
    let mut segment = |kind: u32, offset, address, size, alignment| {
        head.extend([kind, libc::PF_R | libc::PF_W].map(u32::to_le_bytes).concat());
        head.extend([offset, address, 0, size, size, alignment].map(u64::to_le_bytes).concat());
    };
    let start = u64::from(HEADER) + u64::from(SEGMENT) * u64::from(count);
    segment(libc::PT_NOTE, start, 0, notes.len() as u64, 4);
    let (mut offset, memory) =
        ((start + notes.len() as u64).next_multiple_of(PAGE), File::open(real.proc("mem"))?);
    let mut buffer = vec![0; 16 * PAGE as usize];
    let zeros = buffer.clone();
    for mapping in mappings {
        segment(libc::PT_LOAD, offset, mapping.start, mapping.end - mapping.start, PAGE);
        for address in mapping.clone().step_by(buffer.len()) {
            let wanted = buffer.len().min((mapping.end - address) as usize);
            // Zeros stay holes, and so do pages that cannot be read.
            let read = memory.read_at(&mut buffer[..wanted], address).unwrap_or(0);
            if buffer[..read] != zeros[..read] {
                file.write_all_at(&buffer[..read], offset + address - mapping.start)?;
            }
        }
        offset += mapping.end - mapping.start;
    }
    file.write_all_at(&[head, notes].concat(), 0)?;
    file.set_len(offset)
}

/// Returns the mappings of which the process has touched a page. A debugger reads other code from its file.
fn mappings(real: RealThread) -> io::Result<Vec<Range<u64>>> {
    let (mut used, mut current) = (Vec::new(), None);
    for line in String::from_utf8_lossy(&fs::read(real.proc("smaps"))?).lines() {
        let mut words = line.split_whitespace();
        match (words.next().unwrap_or_default(), words.next()) {
            ("Rss:" | "Swap:", Some(size)) if size != "0" => used.extend(current.take()),
            (first, _) => {
                let address = |text| u64::from_str_radix(text, 16).ok();
                let range =
                    first.split_once('-').and_then(|(start, end)| Some(address(start)?..address(end)?));
                current = range.or(current);
            }
        }
    }
    used.retain(|mapping| mapping.end - mapping.start <= LARGEST);
    Ok(used)
}

fn notes(pid: Pid, threads: &[(Tid, RealThread)], signal: i32) -> io::Result<Vec<u8>> {
    let mut notes = Vec::new();
    let mut add = |kind: i32, content: &[u8]| {
        notes.extend([5, content.len() as i32, kind].map(i32::to_le_bytes).concat());
        notes.extend([b"CORE\0\0\0\0", content].concat());
    };
    let mut process = [0; 136];
    process[24..28].copy_from_slice(&pid.to_le_bytes());
    let command = fs::read(threads[0].1.proc("cmdline"))?;
    process[56..135].iter_mut().zip(command).for_each(|(to, from)| *to = from.max(b' '));
    add(libc::NT_PRPSINFO, &process);
    add(libc::NT_AUXV, &fs::read(threads[0].1.proc("auxv"))?);
    for (index, (tid, real)) in threads.iter().enumerate() {
        let (mut registers, [g, stack, instruction]) = (real.registers().words(), Registers::GO);
        if let Some(place) = (index == 0).then(|| goroutine(*real, registers[g])).flatten() {
            [registers[stack], registers[instruction]] = place;
        }
        let mut status = [0; 112];
        status[12..14].copy_from_slice(&(signal as i16).to_le_bytes());
        status[32..36].copy_from_slice(&tid.to_le_bytes());
        add(libc::NT_PRSTATUS, &[&status[..], &registers.map(u64::to_le_bytes).concat(), &[0; 8]].concat());
        add(libc::NT_PRFPREG, &Registers::read_floats(real.0));
    }
    Ok(notes)
}

/// Returns the stack pointer and the instruction at which a goroutine has switched to the system stack, if `g0` describes that stack.
/// Go reports a panic from there, and gdb cannot unwind across the switch.
fn goroutine(real: RealThread, g0: u64) -> Option<[u64; 2]> {
    // The first words of `runtime.g`, which all versions share: the bounds of its stack, and later its thread and its saved place.
    let read = |address: u64| {
        let mut words = [0_u64; 9];
        real.read(address, &mut words).ok().map(|()| words)
    };
    let [.., m, _, _] = read(g0)?;
    // `runtime.m` begins with `g0`. The offset of its current goroutine varies.
    let mut fields = [0_u64; 40];
    real.read(m, &mut fields).ok().filter(|()| fields[0] == g0)?;
    let mut goroutines = fields.into_iter().filter(|g| *g != g0).filter_map(read);
    let current =
        goroutines.find(|&[low, high, .., thread, stack, _]| thread == m && (low..high).contains(&stack));
    current.map(|[.., stack, instruction]| [stack, instruction])
}
