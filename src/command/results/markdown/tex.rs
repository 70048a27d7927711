//! Turns TeX into MathML, which browsers typeset without a script or a network.

use super::macros::{MAX_COMMANDS, Macros, is_word, tokens};
use crate::results::document::escaped;
use pulldown_latex::config::DisplayMode;
use pulldown_latex::event::{Content, Dimension, DimensionUnit, Event};
use pulldown_latex::{Parser, ParserError, RenderConfig, Storage};
use std::thread;

/// The max nesting of MathML elements. A command with braces takes two levels.
const MAX_DEPTH: usize = 100;

/// The stack for each level of the typesetter's recursion. Its frames are large without optimization.
const STACK_PER_COMMAND: usize = 128 << 10;

/// The typesetter knows these only as parts of other commands.
const DEPENDENT: [&str; 6] = [r"\right", r"\end", r"\limits", r"\nolimits", r"\hline", r"\hdashline"];

/// Returns the MathML of a formula, with its source as an annotation, or else the problem.
pub(super) fn typeset(source: &str, is_display: bool, macros: &mut Macros) -> Result<String, String> {
    let formula = macros.expand(source)?;
    let display_mode = if is_display { DisplayMode::Block } else { DisplayMode::Inline };
    // The library writes the annotation as it is.
    let annotation = escaped(source);

    let thread = thread::Builder::new().stack_size(MAX_COMMANDS * STACK_PER_COMMAND).spawn(move || {
        let config = RenderConfig { display_mode, annotation: Some(&annotation), ..RenderConfig::default() };
        mathml(&formula, config)
    });
    thread.map_err(|error| error.to_string())?.join().map_err(|_| "the typesetter has failed")?
}

fn mathml(formula: &str, config: RenderConfig<'_>) -> Result<String, String> {
    let storage = Storage::new();
    let events: Result<Vec<Event<'_>>, _> = Parser::new(formula, &storage).collect();
    let events = events.map_err(|error| explain(formula, &error))?;

    // The library leaves the commands in texts as they are, and writes the names of functions as HTML.
    let mut texts = Vec::new();
    for event in &events {
        texts.push(match event {
            Event::Content(Content::Text(text)) => plain(text)?,
            Event::Content(Content::Function(name)) => escaped(&plain(name)?),
            _ => String::new(),
        });
    }
    let events = events.into_iter().zip(&texts).map(|(event, text)| corrected(event, text));

    let mut mathml = String::new();
    pulldown_latex::push_mathml(&mut mathml, events.map(Ok::<_, ParserError>), config)
        .map_err(|error| error.to_string())?;
    if depth(&mathml) > MAX_DEPTH {
        let start: String = formula.chars().take(24).collect();
        return Err(format!("`{start}…` is nested more than {MAX_DEPTH} elements deep"));
    }
    Ok(mathml)
}

/// Gives an event its `text`, and replaces the spaces that the library would show as markup.
fn corrected<'a>(event: Event<'a>, text: &'a str) -> Event<'a> {
    let em = |value| Some(Dimension::new(value, DimensionUnit::Em));
    match event {
        Event::Content(Content::Text("&nbsp;")) => {
            Event::Space { width: em(0.33), height: None, depth: None }
        }
        Event::Space { width: None, height, depth } => Event::Space { width: em(0.0), height, depth },
        Event::Content(Content::Text(_)) => Event::Content(Content::Text(text)),
        Event::Content(Content::Function(_)) => Event::Content(Content::Function(text)),
        other => other,
    }
}

/// Returns the characters that the argument of `\text` stands for.
fn plain(text: &str) -> Result<String, String> {
    let mut plain = String::new();
    for token in tokens(text) {
        plain += match &*token {
            r"\_" | r"\%" | r"\&" | r"\#" | r"\$" | r"\{" | r"\}" | r"\ " => &token[1..],
            r"\textbackslash" => "\\",
            r"\," => "\u{202f}",
            "~" | r"\;" => "\u{a0}",
            "{" | "}" => "",
            _ if token.starts_with(['\\', '$']) => {
                return Err(format!("{token} is not supported inside the text {{{text}}}"));
            }
            character => character,
        };
    }
    Ok(plain)
}

fn depth(mathml: &str) -> usize {
    let mut depth: usize = 0;
    let mut deepest = 0;
    for tag in mathml.split('<') {
        if tag.starts_with("/m") {
            depth = depth.saturating_sub(1);
        } else if tag.starts_with('m') && !tag.ends_with("/>") {
            depth += 1;
        }
        deepest = deepest.max(depth);
    }
    deepest
}

/// Describes an error with its command. The library gives only a text, whose fourth line quotes a few characters.
fn explain(formula: &str, error: &ParserError) -> String {
    if let Some(command) = tokens(formula).iter().find(|token| is_unknown(token)) {
        return format!("{command} is not supported");
    }

    // The library misspells this word.
    let text = error.to_string().replacen("unkown ", "unknown ", 1);
    let problem = text.lines().next().unwrap_or_default().trim_start_matches("parsing error: ");
    let quote = text.lines().nth(3).unwrap_or_default().trim_start_matches(['│', '…', ' ']);
    let Some(start) = formula.find(quote) else { return problem.to_string() };
    let command = formula[..start].rfind('\\').unwrap_or(start);
    format!("{problem}, near `{}`", &formula[command..start + quote.len()])
}

fn is_unknown(token: &str) -> bool {
    if !is_word(token) || DEPENDENT.contains(&token) {
        return false;
    }
    let storage = Storage::new();
    let first = Parser::new(token, &storage).next();
    matches!(first, Some(Err(error)) if error.to_string().contains("unknown primitive"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the text of the MathML, without its annotation.
    fn shown(formula: &str) -> Result<String, String> {
        let mut macros = Macros::default();
        typeset(r"\newcommand{\E}{E} \def\twice#1{#1#1}", false, &mut macros)?;
        let mathml = typeset(formula, false, &mut macros)?;
        let tags = mathml.split('<').filter(|tag| !tag.starts_with("annotation"));
        Ok(tags.filter_map(|tag| Some(tag.split_once('>')?.1)).collect())
    }

    #[test]
    fn formulas_show_what_tex_shows() {
        for (formula, expected) in [
            (r"\text{read\_quorum {is} 99\%}", "read_quorum is 99%"),
            (r"a~b\ c\mathstrut", "abc"),
            (r"\text x+y", "x+y"),
            (r"\operatorname{<b>x</b>}", "&lt;b&gt;x&lt;/b&gt;"),
            (r"\mathop{<i>}", "&lt;i&gt;"),
            (r"\operatorname*{argmax}_x", "argmaxx"),
            (r"x^\E \twice{b\alpha}", "xEbαbα"),
            (r"\newcommand\f[2][a]{#2#1} \f b \f[c]{d}", "badc"),
            (r"\def\f(#1,#2){#2#1} \f(ab,c)", "cab"),
            (r"\let\a\alpha \let\F=\E \def\E{x} \a\F\E", "αEx"),
            (&format!("{}x{}", r"\sqrt{".repeat(40), "}".repeat(40)), "x"),
        ] {
            assert_eq!(shown(formula).as_deref(), Ok(expected), "{formula}");
        }
    }

    #[test]
    fn problems_name_their_command() {
        for (formula, expected) in [
            (r"\left( x \right) \tag{1}", r"\tag is not supported"),
            (r"\textsc{Prepare}", r"\textsc is not supported"),
            (r"\text{an \emph{old} one}", r"\emph is not supported"),
            (r"1 + \begin{nosuchenvironment} x \end{nosuchenvironment}", r"near `\begin{nosuchenvironment}"),
            (r"\twice", r"\twice lacks an argument"),
            (r"\def\a{\a} \a", r"at \a, it has more than"),
            (r"\def\a#1{\a{#1#1}} \a x", r"at \a, it has more than"),
            (&(r"\sqrt".repeat(MAX_COMMANDS) + "2"), r"\sqrt\sqr…` is nested more than"),
            (&r"\sqrt".repeat(20_000), r"at \sqrt, it has more than"),
        ] {
            let problem = shown(formula).expect_err(formula);
            assert!(problem.contains(expected), "{problem}");
        }
    }
}
