//! The functions that the playground calls. They take their arguments from WASI, print their results, and return an exit status.

use netsplit_command::internal::browser;

#[link(wasm_import_module = "playground")]
unsafe extern "C" {
    safe fn progress(finished: f64, all: f64);
    /// Takes two texts, each as its address and its length.
    safe fn preview(name: *const u8, name_length: usize, svg: *const u8, svg_length: usize);
}

/// Runs the command line.
#[unsafe(no_mangle)]
pub extern "C" fn command() -> u8 {
    let on_progress = |finished, all| progress(finished as f64, all as f64);
    let on_round = |name: &str, svg: &str| preview(name.as_ptr(), name.len(), svg.as_ptr(), svg.len());
    browser::main(netsplit_models::all(), on_progress, on_round)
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
