//! Finds valid Markdown that is unlikely to give what its author means.

use pulldown_cmark::{CodeBlockKind, Event, Tag};

const IMAGE: &str = "this image is shown as text; write ![title](figure.svg), or ![title](<my figure.svg>)";
const COMMAND: &str =
    "this command shows no run; put it in backticks, between empty lines and without indentation";
const COMMENT: &str = "this comment hides the text after it; close it with -->";

/// Returns the problem of an event with this source, which is not inside a code block.
pub(super) fn slip(event: &Event<'_>, source: &str) -> Option<&'static str> {
    let has_command = |text: &str| text.lines().any(|line| line.trim_start().starts_with("`netsplit lab "));
    match event {
        Event::Text(_) if source.starts_with("![") => Some(IMAGE),
        Event::Start(Tag::Paragraph) if source.starts_with("netsplit lab ") => Some(COMMAND),
        Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)) if has_command(source) => Some(COMMAND),
        Event::Html(html) => match html.rsplit_once("<!--") {
            Some((_, comment)) => (!comment.contains("-->")).then_some(COMMENT),
            None => has_command(html).then_some(COMMAND),
        },
        _ => None,
    }
}
