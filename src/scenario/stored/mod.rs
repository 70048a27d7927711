//! Converts the scenarios that earlier releases have stored, when they are read.

mod engine_7;

/// Returns the text of a scenario with the meaning that it had in `engine`.
pub(crate) fn convert_text(text: &str, engine: u32) -> String {
    if engine <= 7 {
        return engine_7::convert(text);
    }
    text.to_string()
}
