//! The simulator as WebAssembly, for the pages of `netsplit lab --out`.
//!
//! A page writes a `Question` to the memory at `room(length)`, calls `run()`, and reads as many bytes as that returns at
//! `answer()`: `{"run": ..}` or `{"error": ".."}`. If a model panics, the instance stops, and `answer()` has the message.
//!
//! It also has the whole command, for the playground.

#[cfg(target_os = "wasi")]
mod command;

use netsplit_command::internal::Portable;
use serde::Deserialize;
use serde_json::json;
use std::sync::{Mutex, PoisonError};

/// Custom sections, by which the command refuses the file of another version.
#[cfg(target_family = "wasm")]
mod sections {
    const TEXT: &[u8] = env!("CARGO_PKG_VERSION").as_bytes();

    #[used]
    #[unsafe(link_section = "netsplit-version")]
    static VERSION: [u8; TEXT.len()] = *TEXT.first_chunk().expect("its own length");

    #[used]
    #[unsafe(link_section = "netsplit-engine")]
    static ENGINE: [u8; 4] = netsplit::ENGINE.to_le_bytes();
}

/// A change of the run of a scenario.
#[derive(Deserialize)]
struct Question {
    name: String,
    text: String,
    matrix: Option<String>,
    /// What `netsplit lab` is sent by its pages.
    change: String,
}

static QUESTION: Mutex<Vec<u8>> = Mutex::new(Vec::new());
static ANSWER: Mutex<String> = Mutex::new(String::new());

/// Returns where to write a question of this length.
#[unsafe(no_mangle)]
pub extern "C" fn room(length: usize) -> *mut u8 {
    let mut question = QUESTION.lock().unwrap_or_else(PoisonError::into_inner);
    question.resize(length, 0);
    question.as_mut_ptr()
}

/// Answers the question, and returns the length of the answer.
#[unsafe(no_mangle)]
pub extern "C" fn run() -> usize {
    std::panic::set_hook(Box::new(|panic| {
        say(json!({"error": format!("the simulation panicked: {panic}")}).to_string());
    }));
    let question = std::mem::take(&mut *QUESTION.lock().unwrap_or_else(PoisonError::into_inner));
    let run = serde_json::from_slice(&question).map_err(anyhow::Error::from).and_then(|question| {
        let Question { name, text, matrix, change } = question;
        Portable { name, text, matrix }.run(&netsplit_models::all(), &change)
    });
    say(match run {
        Ok(run) => format!("{{\"run\":{run}}}"),
        Err(error) => json!({"error": format!("{error:#}")}).to_string(),
    })
}

fn say(answer: String) -> usize {
    let length = answer.len();
    *ANSWER.lock().unwrap_or_else(PoisonError::into_inner) = answer;
    length
}

/// Returns where the answer is.
#[unsafe(no_mangle)]
pub extern "C" fn answer() -> *const u8 {
    ANSWER.lock().unwrap_or_else(PoisonError::into_inner).as_ptr()
}

/// Returns the length of the answer, which is not known after a panic.
#[unsafe(no_mangle)]
pub extern "C" fn length() -> usize {
    ANSWER.lock().unwrap_or_else(PoisonError::into_inner).len()
}
