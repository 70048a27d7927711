//! Finds the formulas in Markdown, and protects them from its other rules.

use pulldown_cmark::{Event, Parser, Tag};
use std::ops::Range;

/// Returns whether the dollars around a formula belong to prices or variables, as in `$5-$10` and `$HOME/$USER`. `after` follows the last.
pub(super) fn is_text(formula: &str, after: &str) -> bool {
    let is_complete = formula.ends_with(|c: char| c.is_alphanumeric() || "})]'".contains(c));
    let begins_word =
        after.starts_with(|c: char| c.is_ascii_digit() || c.is_ascii_alphabetic() && !is_complete);
    begins_word || formula.trim_matches([',', ' ']).is_empty()
}

/// Returns a text with `$…$` and `$$…$$` in place of LaTeX's `\(…\)` and `\[…\]`, whose backslashes Markdown would remove.
pub(super) fn with_dollars(text: &str) -> String {
    let is_verbatim = |event: &Event<'_>| {
        matches!(
            event,
            Event::Code(_)
                | Event::Html(_)
                | Event::InlineMath(_)
                | Event::DisplayMath(_)
                | Event::Start(Tag::CodeBlock(_))
        )
    };
    let events = Parser::new_ext(text, super::OPTIONS).into_offset_iter();
    let verbatim: Vec<Range<usize>> =
        events.filter(|(event, _)| is_verbatim(event)).map(|(_, source)| source).collect();

    let mut done = String::new();
    let mut copied = 0;
    for (start, _) in text.match_indices('\\') {
        let is_escaped = text[..start].ends_with('\\');
        if start < copied || is_escaped || verbatim.iter().any(|range| range.contains(&start)) {
            continue;
        }
        if let Some((formula, length)) = in_dollars(&text[..start], &text[start..]) {
            done += &text[copied..start];
            done += &formula;
            copied = start + length;
        }
    }
    done + &text[copied..]
}

/// Rewrites the formula with which `rest` begins, if any. Also returns its length there.
fn in_dollars(before: &str, rest: &str) -> Option<(String, usize)> {
    let paragraph = rest.split("\n\n").next()?;
    if let Some(inside) = paragraph.strip_prefix("\\(") {
        let (formula, _) = inside.split_once("\\)")?;
        // Dollars must touch their formula, and the numbers of lines must stay.
        let trimmed = formula.trim();
        let line_breaks = "\n".repeat(formula.matches('\n').count() - trimmed.matches('\n').count());
        return Some((format!("${trimmed}${line_breaks}"), formula.len() + 4));
    }

    // Within a line, `\[1\]` is a pair of escaped brackets.
    let (formula, after) = paragraph.strip_prefix("\\[")?.split_once("\\]")?;
    let begins_line = before.rsplit('\n').next()?.trim().is_empty();
    let ends_line = after.split('\n').next()?.trim().is_empty();
    (begins_line && ends_line || formula.contains(['\\', '^', '=']))
        .then(|| (format!("$${formula}$$"), formula.len() + 4))
}

/// Indents the further lines of each `$$…$$` that begins a line. Otherwise `=` would make a heading there, and `- b` a list.
pub(super) fn with_indented_lines(text: &str) -> String {
    let events = Parser::new_ext(text, super::OPTIONS).into_offset_iter();
    let code = events.filter(|(event, _)| {
        matches!(event, Event::Code(_) | Event::Html(_) | Event::Start(Tag::CodeBlock(_)))
    });
    let code = Vec::from_iter(code.map(|(_, source)| source));

    let mut done = String::new();
    let mut copied = 0;
    for (start, _) in text.match_indices("$$") {
        if start < copied || code.iter().any(|range| range.contains(&start)) {
            continue;
        }
        let inside = start + 2;
        let paragraph = text[inside..].split("\n\n").next().unwrap_or_default();
        let Some((formula, _)) = paragraph.split_once("$$") else { continue };

        done += &text[copied..inside];
        let margin = text[..start].rsplit('\n').next().unwrap_or_default();
        if margin.trim_matches([' ', '\t', '>']).is_empty() {
            done += &formula.replace(&format!("\n{margin}"), &format!("\n{margin}    "));
        } else {
            done += formula;
        }
        done += "$$";
        copied = inside + formula.len() + 2;
    }
    done + &text[copied..]
}
