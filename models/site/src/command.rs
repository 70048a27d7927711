//! The functions that the playground calls. They take their arguments from WASI, print their results, and return an exit status.

use netsplit_command::internal::browser;

#[link(wasm_import_module = "playground")]
unsafe extern "C" {
    safe fn progress(finished: f64, all: f64);
}

/// Runs the command line.
#[unsafe(no_mangle)]
pub extern "C" fn command() -> u8 {
    browser::main(netsplit_models::all(), |finished, all| progress(finished as f64, all as f64))
}

/// Prints the parameters of the command line's scenario as JSON.
#[unsafe(no_mangle)]
pub extern "C" fn parameters() -> u8 {
    match browser::parameters(&netsplit_models::all()) {
        Ok(json) => {
            println!("{json}");
            0
        }
        Err(error) => {
            eprintln!("error: {error:#}");
            2
        }
    }
}
