//! Reads the text files that commands are given.

use super::{inputs, shipped};
use anyhow::{Context, Result, anyhow, bail};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

/// The largest file, in MB: a history of a million operations has about 200 MB.
const LARGEST: u64 = 1_000;

/// The largest scenario, in MB. Parsing one takes about 0.3 s for each MB.
pub const LARGEST_SCENARIO: u64 = 16;

/// The first bytes of binary formats in which data is published, each with its name and a remedy.
const BINARY_FORMATS: [(&[u8], &str); 8] = [
    (b"PK\x03\x04", "a spreadsheet (xlsx, ods) or a zip archive; export it as CSV, or unpack it"),
    (b"\xd0\xcf\x11\xe0", "a spreadsheet (xls); export it as CSV"),
    (b"PAR1\x15", "a Parquet file; export it as CSV"),
    (b"SQLite format 3", "an SQLite database; export it as CSV"),
    (b"%PDF-", "a PDF file; expected plain text"),
    (b"\x1f\x8b", "compressed with gzip; unpack it"),
    (b"\xfd7zXZ", "compressed with xz; unpack it"),
    (b"\x28\xb5\x2f\xfd", "compressed with zstd; unpack it"),
];

/// The texts of pipes. A pipe can be read only once, and a sweep reads its scenario for each setting.
static PIPES: Mutex<BTreeMap<PathBuf, String>> = Mutex::new(BTreeMap::new());

/// Reads a text file or a pipe. `what` describes its content in errors.
pub fn read_text(path: &Path, what: &str) -> Result<String> {
    read_text_up_to(LARGEST, path, what)
}

/// Reads a scenario. The line ends of Windows must not reach the scripts in its multi-line strings.
pub(crate) fn read_scenario(path: &Path) -> Result<String> {
    Ok(read_text_up_to(LARGEST_SCENARIO, path, "the scenario")?.replace("\r\n", "\n"))
}

/// Reads a text file or a pipe of at most this many MB.
pub fn read_text_up_to(megabytes: u64, path: &Path, what: &str) -> Result<String> {
    if let Some(text) = shipped::text(path).filter(|_| !path.exists()) {
        return Ok(text.to_string());
    }
    let shown = path.display();
    let cannot = || format!("{shown}: cannot read {what}");
    if path.is_dir() {
        bail!("{}: this is a directory", cannot());
    }
    inputs::admit(path)?;

    let is_file = path.is_file();
    let mut pipes = PIPES.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(text) = pipes.get(path).filter(|_| !is_file) {
        return Ok(text.clone());
    }
    if let Some(why) = why_missing(path) {
        bail!("{}: {why}", cannot());
    }
    let mut file = File::open(path).with_context(cannot)?;
    let largest = megabytes * 1_000_000;
    let too_large = || anyhow!("{}: it is larger than {megabytes} MB", cannot());
    if is_file && file.metadata().with_context(cannot)?.len() > largest {
        return Err(too_large());
    }
    let mut bytes = Vec::new();
    // The first part shows whether this is text: /dev/zero and archives end here.
    file.by_ref().take(4096).read_to_end(&mut bytes).with_context(cannot)?;
    if let Some((_, format)) = BINARY_FORMATS.iter().find(|(magic, _)| bytes.starts_with(magic)) {
        bail!("{}: it is {format}", cannot());
    }
    let is_utf16 = bytes.starts_with(&[0xff, 0xfe]) || bytes.starts_with(&[0xfe, 0xff]);
    if bytes.contains(&0) && !is_utf16 {
        bail!("{}: it is not a text", cannot());
    }
    file.take(largest).read_to_end(&mut bytes).with_context(cannot)?;
    if bytes.len() as u64 > largest {
        return Err(too_large());
    }
    let text = if is_utf16 { from_utf16(&bytes).with_context(cannot)? } else { from_utf8(bytes, path)? };
    if !is_file {
        pipes.insert(path.to_path_buf(), text.clone());
    }
    Ok(text)
}

/// Returns the likely reason for which a file does not exist.
pub fn why_missing(path: &Path) -> Option<String> {
    if path.exists() {
        return None;
    }

    let text = path.to_string_lossy();
    if text.contains(char::is_control) {
        return Some(format!("there is no such file; {}", super::syntax::BACKSLASH));
    }
    if text.contains(['*', '?']) && !text.starts_with(r"\\?\") {
        return Some(format!(
            "it does not exist, and netsplit expands no wildcards; on a command line of PowerShell, write (Resolve-Path {text})"
        ));
    }
    if Path::new(&text.replace('\\', "/")).exists() {
        return Some("only Windows takes a backslash as a separator; write the path with /".to_string());
    }

    // Notepad adds this extension, and Explorer hides it.
    let with_txt = path.with_added_extension("txt");
    with_txt.is_file().then(|| format!("there is only {}; remove its .txt", with_txt.display()))
}

/// Leaves out a byte-order mark.
fn from_utf8(bytes: Vec<u8>, path: &Path) -> Result<String> {
    let text = String::from_utf8(bytes).map_err(|error| {
        let (valid, rest) = error.as_bytes().split_at(error.utf8_error().valid_up_to());
        let line = valid.split(|b| *b == b'\n').count();
        // From 0xa0 on, Windows-1252 has the characters of Unicode.
        let character = Some(rest[0]).filter(|byte| *byte >= 0xa0).map(char::from);
        let meant = character.map_or(String::new(), |c| format!(" (`{c}` in Windows-1252)"));
        anyhow!("{}:{line}: not valid UTF-8{meant}; save the file as UTF-8", path.display())
    })?;
    Ok(text.strip_prefix('\u{feff}').map(str::to_string).unwrap_or(text))
}

/// Parses UTF-16 that begins with a byte-order mark, as spreadsheets save "Unicode text".
fn from_utf16(bytes: &[u8]) -> std::io::Result<String> {
    let unit = if bytes[0] == 0xff { u16::from_le_bytes } else { u16::from_be_bytes };
    let (units, rest) = bytes[2..].as_chunks();
    let text = String::from_utf16(&units.iter().map(|bytes| unit(*bytes)).collect::<Vec<_>>());
    let is_whole = rest.is_empty();
    text.ok()
        .filter(|_| is_whole)
        .ok_or_else(|| std::io::Error::new(ErrorKind::InvalidData, "not valid UTF-16"))
}
