//! A function of this program as a node: the program starts again, and calls the function instead of `main`.

use std::process::{ExitCode, Termination};

/// The variable of the environment that names the function.
// Environment: `NETSPLIT_FUNCTION` is internal. It tells a node which Rust function to run.
const VARIABLE: &str = "NETSPLIT_FUNCTION";

/// Returns the environment variable with which this executable, as the first process of a node, calls `function` instead of `main`.
pub fn variable_for<T: Termination>(function: fn() -> T) -> (&'static str, String) {
    // The program is loaded at another address there, but the distances between its functions stay.
    let distance = |function: *const ()| (function as usize).wrapping_sub(anchor());
    (VARIABLE, format!("{:016x} {:016x}", distance(call::<T> as *const ()), distance(function as *const ())))
}

/// Calls the `fn() -> T` at an address.
unsafe fn call<T: Termination>(address: usize) -> ExitCode {
    // SAFETY: the caller's duty.
    unsafe { std::mem::transmute::<usize, fn() -> T>(address)() }.report()
}

/// The C library calls the functions in this section before `main`.
#[used]
#[unsafe(link_section = ".init_array")]
static BEFORE_MAIN: extern "C" fn() = before_main;

fn anchor() -> usize {
    &raw const BEFORE_MAIN as usize
}

extern "C" fn before_main() {
    // Only the first process of a node calls the function.
    let Some(value) = (std::process::id() == 1).then(|| std::env::var(VARIABLE).ok()).flatten() else {
        return;
    };
    let mut addresses = value.split(' ').flat_map(|distance| usize::from_str_radix(distance, 16));
    let mut next = || addresses.next().map(|distance| distance.wrapping_add(anchor()));
    let (Some(call), Some(function)) = (next(), next()) else { return };
    // SAFETY: `variable_for` has written the distances of such functions in the same executable. Rust's `main` ignores the signal, too.
    let result = std::panic::catch_unwind(|| unsafe {
        libc::signal(libc::SIGPIPE, libc::SIG_IGN);
        std::mem::transmute::<usize, unsafe fn(usize) -> ExitCode>(call)(function)
    });
    let status = |code| (0..=u8::MAX).find(|status| ExitCode::from(*status) == code).unwrap_or(1);
    std::process::exit(result.map_or(101, status).into());
}
