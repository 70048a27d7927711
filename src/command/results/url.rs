//! The addresses in lessons, and the paths that they stand for. Paths have `/` on all systems.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// Returns whether an address names no file: it has a host or a scheme other than `file`, or stays on its page.
pub(crate) fn is_external(url: &str) -> bool {
    // One letter is a drive of Windows.
    let is_scheme =
        |it: &str| it.len() > 1 && it.chars().all(|c| c.is_ascii_alphanumeric() || "+-.".contains(c));
    url.starts_with("//")
        || split(url).0.is_empty()
        || url.split_once(':').is_some_and(|(it, _)| is_scheme(it) && it != "file")
}

/// Splits an address before its query or fragment.
pub(crate) fn split(url: &str) -> (&str, &str) {
    url.split_at(url.find(['?', '#']).unwrap_or(url.len()))
}

/// Percent-encodes a path or a value.
pub(crate) fn encoded(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'/');
    utf8_percent_encode(text, ESCAPED).to_string()
}

/// Decodes a path. As in browsers, a `%` without two hexadecimal digits stands for itself.
pub(crate) fn decoded(url: &str) -> String {
    percent_decode_str(url).decode_utf8_lossy().into_owned()
}

/// Resolves a path that occurs in `page`. Returns `None` if it is absolute or leaves the root.
pub(crate) fn joined(page: &str, path: &str) -> Option<String> {
    if path.starts_with(['/', '\\']) || path.get(1..2) == Some(":") || path.starts_with("file:") {
        return None;
    }

    let mut parts: Vec<&str> = page.split('/').collect();
    parts.pop();
    for part in path.split(['/', '\\']) {
        match part {
            "" | "." => {}
            ".." => _ = parts.pop()?,
            _ => parts.push(part),
        }
    }
    Some(parts.join("/"))
}

/// Returns the address of `path` as seen from `page`, which works wherever the site is.
pub(crate) fn relative(page: &str, path: &str) -> String {
    "../".repeat(page.matches('/').count()) + &encoded(path)
}
