//! Finds valid Markdown that is unlikely to give what its author means.

use super::macros::{is_word, tokens};
use super::{Events, OPTIONS};
use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag, TagEnd};

const IMAGE: &str = "this image is shown as text; write ![title](figure.svg), or ![title](<my figure.svg>)";
const COMMAND: &str =
    "this command shows no run; put it in backticks, between empty lines and without indentation";
const FORMULA: &str = "this formula is not closed, or a line in it is empty or makes a list or a heading; put it in a block of `math`";
const COMMENT: &str = "this comment hides the text after it; close it with -->";

/// The elements of HTML that need no end tag.
const OPEN_ELEMENTS: &str =
    "area base br col embed hr img input link meta source track wbr li dt dd tr td th option";

/// Returns the problem of an event with this source, which is not inside a code block.
pub(super) fn slip(event: &Event<'_>, source: &str) -> Option<&'static str> {
    let has_command = |text: &str| text.lines().any(|line| line.trim_start().starts_with("`netsplit lab "));
    match event {
        Event::Text(_) if source.starts_with("![") => Some(IMAGE),
        Event::Start(Tag::Paragraph) if source.starts_with("$$") && !source[2..].contains("$$") => {
            Some(FORMULA)
        }
        Event::Start(Tag::Heading { .. })
            if !source.starts_with('#') && source.matches("$$").count() == 1 =>
        {
            Some(FORMULA)
        }
        Event::Start(Tag::Paragraph) if source.starts_with("netsplit lab ") => Some(COMMAND),
        Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)) if has_command(source) => Some(COMMAND),
        Event::Html(html) => match html.rsplit_once("<!--") {
            Some((_, comment)) => (!comment.contains("-->")).then_some(COMMENT),
            None => has_command(html).then_some(COMMAND),
        },
        _ => None,
    }
}

/// Returns the problem of a text with a command of TeX, as when the braces of a formula do not match.
pub(super) fn stray_command(text: &str, paragraph: &str) -> Option<String> {
    // Without braces or dollars, a backslash is more often part of a path.
    let mut commands = tokens(text).into_iter().filter(|token| is_word(token));
    let command =
        commands.find(|it| text.contains(&format!("{it}{{")) || paragraph.matches('$').count() > 1)?;
    Some(format!(
        "{command} is shown as text; a formula needs matching braces, and $ directly before and after it"
    ))
}

/// Returns the problem of a block of HTML that has a formula.
pub(super) fn command_in_html(html: &str) -> Option<String> {
    if ["<!--", "<script", "<pre"].iter().any(|start| html.starts_with(start)) {
        return None;
    }
    let (_, rest) = html.split_once('$')?;
    let (formulas, _) = rest.rsplit_once('$')?;
    let command = tokens(formulas).into_iter().find(|token| is_word(token))?;
    Some(format!("{command} is shown as text; put an empty line between HTML and a formula"))
}

/// Returns the text that the page would not show, as lines with their problems.
pub(super) fn swallowed(text: &str, events: &Events<'_>) -> Vec<(usize, String)> {
    let mut found = Vec::new();
    let mut end_of_cell = 0;
    for (event, source) in events {
        let written = &text[source.clone()];
        let problem = match event {
            Event::Html(html) | Event::InlineHtml(html) => {
                unclosed_tag(html, &text[source.start..]).map(|tag| {
                    format!("{tag} is read as HTML, and is not shown; put it in backticks, or write \\<")
                })
            }
            Event::Start(Tag::Emphasis) if is_product(&text[..source.start], written) => Some(format!(
                "{written} is shown in italics, without its asterisks; put a formula between $ and $"
            )),
            Event::End(TagEnd::TableCell) => {
                end_of_cell = source.end;
                None
            }
            Event::End(TagEnd::TableRow) => {
                let surplus = text
                    .get(end_of_cell..source.end)
                    .unwrap_or_default()
                    .trim_matches(['|', ' ', '\t', '\n']);
                (!surplus.is_empty())
                    .then(|| format!("\"{surplus}\" is not shown: the row has more cells than the header; write \\| for a bar"))
            }
            _ => None,
        };
        found.extend(problem.map(|problem| (source.start, problem)));
    }
    found.extend(unused_definitions(text, events));

    let line = |offset: usize| 1 + text[..offset].matches('\n').count();
    found.into_iter().map(|(offset, problem)| (line(offset), problem)).collect()
}

/// Returns the tag with which HTML begins, if the `rest` of the text from there never closes it: `<Prepare>`, or the middle of `R<N and W>2`.
fn unclosed_tag<'h>(html: &'h str, rest: &str) -> Option<&'h str> {
    let tag = html.trim_start().split_inclusive('>').next()?;
    let name = tag.strip_prefix('<')?.split(|c: char| !c.is_ascii_alphanumeric() && c != '-').next()?;
    let is_open = tag == "<p>" || OPEN_ELEMENTS.split(' ').any(|element| element.eq_ignore_ascii_case(name));
    (!name.is_empty() && !is_open && !tag.ends_with("/>") && !is_closed(name, rest)).then_some(tag)
}

/// Returns whether the first element with this name ends in a text.
fn is_closed(name: &str, text: &str) -> bool {
    let has_name =
        |tag: &str| tag.strip_prefix(name).is_some_and(|rest| !rest.starts_with(char::is_alphanumeric));
    let mut depth = 0;
    for tag in text.split('<').skip(1) {
        if has_name(tag) {
            depth += 1;
        } else if tag.strip_prefix('/').is_some_and(has_name) {
            depth -= 1;
            if depth == 0 {
                return true;
            }
        }
    }
    false
}

/// Returns whether an emphasis is the middle of `3*p*q`.
fn is_product(before: &str, emphasis: &str) -> bool {
    emphasis.starts_with('*') && before.ends_with(|c: char| c.is_ascii_alphanumeric() || c == ')')
}

/// Returns the offset and the problem of each line such as `[1]: Lamport`, which defines a link that nothing uses.
fn unused_definitions(text: &str, events: &Events<'_>) -> Vec<(usize, String)> {
    let is_used = |label: &str| {
        events.iter().any(|(event, _)| {
            matches!(event, Event::Start(Tag::Link { id, .. } | Tag::Image { id, .. }) if id.eq_ignore_ascii_case(label))
        })
    };
    let parser = Parser::new_ext(text, OPTIONS);
    // `[//]: # (note)` is a comment.
    let unused =
        parser.reference_definitions().iter().filter(|(label, link)| &*link.dest != "#" && !is_used(label));
    let problem = |label| {
        format!("[{label}] defines a link that nothing uses, and is not shown; write \\[ for a bracket")
    };
    let mut found = Vec::from_iter(unused.map(|(label, link)| (link.span.start, problem(label))));
    found.sort();
    found
}
