//! Formulas in TeX's notation. They become MathML, which browsers typeset without a script or a network.

use crate::results::document::escaped;
use pulldown_cmark::{Event, Parser, Tag};
use pulldown_latex::config::DisplayMode;
use pulldown_latex::{RenderConfig, Storage};
use std::ops::Range;

/// Returns the MathML of a formula, with its source as an annotation. The error has the source as code, and the problem.
pub(super) fn typeset(source: &str, is_display: bool) -> Result<String, (String, String)> {
    // GitHub allows backticks inside the dollars.
    let formula = source.trim_matches('`');
    let storage = Storage::new();
    let events = Vec::from_iter(pulldown_latex::Parser::new(formula, &storage));
    let as_code = |problem: String| (format!("<code>{}</code>", escaped(formula)), problem);
    if formula.replace("\\%", "").contains('%') {
        return Err(as_code("% begins a comment in TeX; write \\%".to_string()));
    }
    if let Some(Err(error)) = events.iter().find(|event| event.is_err()) {
        return Err(as_code(error.to_string().lines().next().unwrap_or_default().to_string()));
    }

    let display_mode = if is_display { DisplayMode::Block } else { DisplayMode::Inline };
    // The library writes the annotation as it is.
    let annotation = escaped(formula);
    let config = RenderConfig { display_mode, annotation: Some(&annotation), ..RenderConfig::default() };
    let mut mathml = String::new();
    pulldown_latex::push_mathml(&mut mathml, events.into_iter(), config)
        .map_err(|error| as_code(error.to_string()))?;
    Ok(mathml)
}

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
