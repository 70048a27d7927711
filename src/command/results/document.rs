//! HTML documents around the pages of runs: lessons, the manual, and the list of scenarios.

/// Returns an HTML document. `body` is HTML, and `title` is text.
pub(crate) fn document(title: &str, body: &str) -> String {
    document_in("en", title, body)
}

/// Returns an HTML document in a language such as `de`.
pub(crate) fn document_in(language: &str, title: &str, body: &str) -> String {
    // From the last placeholder to the first, because the texts can contain placeholders.
    include_str!("document.html")
        .replacen("{body}", body, 1)
        .replacen("{title}", &escaped(title), 1)
        .replacen("{language}", &attribute(language), 1)
}

/// Returns HTML that shows `text`.
pub(crate) fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Returns `text` as the value of an attribute in double quotes.
pub(crate) fn attribute(text: &str) -> String {
    escaped(text).replace('"', "&quot;")
}
