//! Messages that programs print: JSON objects with `src`, `dest` and `body`, one on each line. And texts for people.

use netsplit::internal::viewer::cut;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Map, Value, json};
use std::fmt;

/// The content of a message.
pub(crate) type Body = Map<String, Value>;

/// Returns a message as a line.
pub(crate) fn line(from: &str, to: &str, body: impl Into<Value>) -> String {
    json!({"src": from, "dest": to, "body": body.into()}).to_string()
}

/// Returns the sender and the content of a message that was [checked](receiver).
pub(crate) fn read(line: &str) -> Option<(String, Body)> {
    #[derive(Deserialize)]
    struct Message {
        src: String,
        body: Body,
    }
    serde_json::from_str(line).ok().map(|Message { src, body }| (src, body))
}

/// Returns the name of the receiver of a message.
///
/// # Errors
/// Says why the line is no message.
pub(crate) fn receiver(line: &str) -> Result<String, String> {
    #[derive(Deserialize)]
    struct Envelope {
        #[serde(rename = "src")]
        _from: String,
        dest: String,
        #[serde(rename = "body")]
        _body: std::collections::BTreeMap<String, IgnoredAny>,
    }
    let envelope = serde_json::from_str(line).map(|Envelope { dest, .. }| dest);
    envelope.map_err(|error| {
        let (what, text) = (error.to_string(), readable(line.as_bytes()));
        let why = what.split(" at line ").next().unwrap_or_default();
        let hint = if error.is_data() { "" } else { "; print logs to stderr" };
        format!("printed {text:?} to stdout, which is not a message: {why}{hint}")
    })
}

/// The longest value of a field that is printed.
pub(crate) const LONGEST: usize = 60;

/// Prints the type of a message and its fields: `broadcast message=7`.
pub(crate) fn print(line: &str, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let Some((_, body)) = read(line) else { return write!(f, "Line {:?}", readable(line.as_bytes())) };
    f.write_str(body.get("type").and_then(Value::as_str).unwrap_or("Message"))?;
    let ids = ["type", "msg_id", "in_reply_to"];
    for (name, value) in body.iter().filter(|(name, _)| !ids.contains(&name.as_str())) {
        write!(f, " {name}={}", cut(&value.to_string(), LONGEST))?;
    }
    Ok(())
}

/// Returns the beginning of `data` as text on one line.
pub(crate) fn readable(data: &[u8]) -> String {
    let text = String::from_utf8_lossy(&data[..data.len().min(120)]);
    let words: Vec<&str> = text.split_ascii_whitespace().collect();
    words.join(" ").chars().take(60).collect()
}
