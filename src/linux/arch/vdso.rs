//! The symbols of the vDSO, which is the same in all processes.

use std::sync::LazyLock;

pub(super) struct Symbol {
    pub(super) name: String,
    /// The offset of the function in the vDSO.
    pub(super) value: u64,
    /// The offset of `value` in the vDSO.
    #[cfg_attr(target_arch = "x86_64", expect(dead_code))]
    pub(super) value_at: u64,
}

/// The changes that redirect the vDSO of a program to the page with the clocks.
pub(crate) struct Patches {
    /// New bytes, by their offset in the vDSO.
    pub(crate) bytes: Vec<(u64, Vec<u8>)>,
    /// The offset of a syscall instruction, with which the tracer can make a new program map the page.
    pub(crate) syscall: u64,
}

pub(super) static SYMBOLS: LazyLock<Vec<Symbol>> = LazyLock::new(|| {
    // SAFETY: the kernel maps the vDSO into this process as a valid ELF file.
    unsafe {
        let start = libc::getauxval(libc::AT_SYSINFO_EHDR);
        let word = |at: u64| (at as *const u64).read_unaligned();
        let (headers, count) = (start + word(start + 32), (start as *const u16).byte_add(56).read());
        let (mut symbols, mut names) = (0, 0);
        for header in (0..u64::from(count)).map(|index| headers + 56 * index) {
            if (header as *const u32).read() != libc::PT_DYNAMIC {
                continue;
            }
            let mut entry = start + word(header + 16);
            while word(entry) != 0 {
                match word(entry) {
                    5 => names = start + word(entry + 8),
                    6 => symbols = start + word(entry + 8),
                    _ => {}
                }
                entry += 16;
            }
        }
        // The names lie behind the symbols.
        let symbols = (symbols..names.saturating_sub(23)).step_by(24);
        let named = symbols.map(|symbol| {
            let name = names + u64::from((symbol as *const u32).read());
            let name = std::ffi::CStr::from_ptr(name as *const _).to_string_lossy().into_owned();
            Symbol { name, value: word(symbol + 8), value_at: symbol + 8 - start }
        });
        named.collect()
    }
});
