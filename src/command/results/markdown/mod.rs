//! Renders Markdown as HTML. A command such as `netsplit lab paxos_ballot` becomes a link to its run, or shows the run.

mod call;
mod formulas;
mod front_matter;
mod macros;
pub(crate) mod playground;
mod raw_html;
mod slips;
mod tex;

pub(crate) use call::Call;

use super::document::{attribute, document_in, escaped};
use super::url;
use front_matter::FrontMatter;
use macros::Macros;
use pulldown_cmark::CodeBlockKind::Fenced;
use pulldown_cmark::{Event, HeadingLevel, LinkType, Options, Parser, Tag, TagEnd, html};
use std::collections::BTreeSet;
use std::ops::Range;

/// The place of a reference to a file or a run.
#[derive(Clone, Copy)]
pub(crate) struct Reference {
    pub(crate) line: usize,
    /// Whether the page shows the target, and does not just link to it.
    pub(crate) is_embedded: bool,
}

/// Gives the references of a text their addresses. A reference without one becomes plain text.
pub(crate) trait Addresses {
    fn of_file(&mut self, url: &str, reference: Reference) -> Option<String>;
    /// Is called for each code span.
    fn of_run(&mut self, code: &str, reference: Reference) -> Option<String>;
    /// Is called for a likely mistake.
    fn warn(&self, _line: usize, _problem: &str) {}
}

/// A text as HTML.
pub(crate) struct Rendered {
    title: String,
    language: String,
    pub(crate) body: String,
}

impl Rendered {
    pub(crate) fn document(&self) -> String {
        document_in(&self.language, &self.title, &self.body)
    }
}

/// Renders a text. `name` is its title if it has no other.
pub(crate) fn render(name: &str, markdown: &str, addresses: &mut dyn Addresses) -> Rendered {
    let (front, text) = FrontMatter::split(&markdown.replace("\r\n", "\n").replace('\r', "\n"));
    let text = formulas::with_indented_lines(&formulas::with_dollars(&text));
    let mut events = parse(&text);
    for (line, problem) in front.warning.into_iter().chain(slips::swallowed(&text, &events)) {
        addresses.warn(line, &problem);
    }
    let heading = add_anchors(&mut events);

    let mut body = String::new();
    if let (Some(title), None) = (&front.title, &heading) {
        body = format!("<h1>{}</h1>\n", escaped(title));
    }
    html::push_html(&mut body, with_addresses(&text, events, addresses).into_iter());

    Rendered {
        title: front.title.or(heading).unwrap_or_else(|| name.to_string()),
        language: front.language.unwrap_or_else(|| "en".to_string()),
        // These scroll sideways, which needs the focus on a keyboard.
        body: body.replace("<pre>", "<pre tabindex=\"0\">").replace("<table>", "<table tabindex=\"0\">"),
    }
}

pub(crate) type Events<'t> = Vec<(Event<'t>, Range<usize>)>;

const OPTIONS: Options = Options::ENABLE_TABLES
    .union(Options::ENABLE_FOOTNOTES)
    .union(Options::ENABLE_STRIKETHROUGH)
    .union(Options::ENABLE_MATH);

/// Parses a text. A block of HTML is one event, because tags and comments can span lines. So is a block of `math`.
pub(crate) fn parse(text: &str) -> Events<'_> {
    let mut events = Events::new();
    for (event, source) in Parser::new_ext(text, OPTIONS).into_offset_iter() {
        match (events.last_mut(), event) {
            (Some((Event::Html(block), _)), Event::Html(line)) => *block = format!("{block}{line}").into(),
            (_, Event::InlineMath(formula) | Event::DisplayMath(formula))
                if formulas::is_text(&formula, &text[source.end..]) =>
            {
                events.push((Event::Text(text[source.clone()].into()), source));
            }
            (_, event) => events.push((event, source)),
        }
        if let [
            ..,
            (Event::Start(Tag::CodeBlock(Fenced(language))), block),
            (Event::Text(formula), _),
            (Event::End(_), _),
        ] = &events[..]
            && &**language == "math"
        {
            let formula = (Event::DisplayMath(formula.clone()), block.clone());
            events.splice(events.len() - 3.., [formula]);
        }
    }
    events
}

/// Gives the headings the anchors that code hosts give them, and returns the first heading of the top level.
fn add_anchors(events: &mut Events<'_>) -> Option<String> {
    let (mut title, mut taken) = (None, BTreeSet::new());
    let mut rest = &mut events[..];
    while let [(event, _), later @ ..] = rest {
        if let Event::Start(Tag::Heading { id, level, .. }) = event {
            let inside = later.iter().map_while(|(event, _)| match event {
                Event::End(TagEnd::Heading(_)) => None,
                Event::Text(text) | Event::Code(text) | Event::InlineMath(text) => Some(&**text),
                _ => Some(""),
            });
            let heading: String = inside.collect();

            let words = heading.to_lowercase().replace(' ', "-");
            let anchor = words.replace(|c: char| !c.is_alphanumeric() && !"-_".contains(c), "");
            let mut anchors =
                [anchor.clone()].into_iter().chain((1..).map(|number| format!("{anchor}-{number}")));
            *id = anchors.find(|anchor| taken.insert(anchor.clone())).map(Into::into);
            title = title.or((*level == HeadingLevel::H1).then_some(heading));
        }
        rest = later;
    }
    title
}

/// Resolves all references. A run is embedded if its command is the first after `**Watch**`, or is `lab` and a whole paragraph.
fn with_addresses<'t>(text: &str, events: Events<'t>, addresses: &mut dyn Addresses) -> Vec<Event<'t>> {
    let line_ends: Vec<usize> = text.match_indices('\n').map(|(offset, _)| offset).collect();
    let of_file = |addresses: &mut dyn Addresses, url: &str, reference| match url::is_external(url) {
        true => Some(url.to_string()),
        false => addresses.of_file(url, reference),
    };

    let (mut resolved, mut runs) = (Vec::new(), Vec::new());
    let (mut paragraph, mut is_watched, mut is_in_code) = ("", false, false);
    // For each link or image around the event, whether it has an address.
    let mut links: Vec<bool> = Vec::new();
    let mut macros = Macros::default();
    for (mut event, source) in events {
        let line = 1 + line_ends.partition_point(|end| *end < source.start);
        let source = text[source].trim();
        if let Some(problem) = slips::slip(&event, source).filter(|_| !is_in_code) {
            addresses.warn(line, problem);
        }

        match &mut event {
            Event::Start(Tag::CodeBlock(_)) | Event::End(TagEnd::CodeBlock) => is_in_code = !is_in_code,
            Event::Start(Tag::Paragraph) => paragraph = source,
            Event::Start(Tag::Strong) => is_watched |= source.trim_matches(['*', '_', ':', '：']) == "Watch",
            Event::Start(Tag::Link { link_type: LinkType::Email, .. }) => links.push(true),
            Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                let address =
                    of_file(addresses, dest_url, Reference { line, is_embedded: source.starts_with('!') });
                links.push(address.is_some());
                let Some(address) = address else { continue };
                *dest_url = address.into();
            }
            Event::End(TagEnd::Link | TagEnd::Image) => {
                let Some(true) = links.pop() else { continue };
            }
            Event::Html(html) | Event::InlineHtml(html) => {
                if let Some(problem) = slips::command_in_html(html) {
                    addresses.warn(line, &problem);
                }
                let mut address = |url: &str, lines: usize| {
                    of_file(addresses, url, Reference { line: line + lines, is_embedded: false })
                };
                *html = raw_html::with_addresses(html, &mut address).into();
            }
            Event::InlineMath(formula) | Event::DisplayMath(formula) => {
                let is_display = !source.starts_with('$') || source.starts_with("$$");
                // GitHub allows backticks inside the dollars.
                let formula = formula.trim_matches('`');
                let html = tex::typeset(formula, is_display, &mut macros).unwrap_or_else(|problem| {
                    addresses.warn(line, &format!("this formula is shown as code: {problem}"));
                    format!("<code>{}</code>", escaped(formula))
                });
                event = Event::InlineHtml(html.into());
            }
            Event::Text(text) if !is_in_code => {
                if let Some(problem) = slips::stray_command(text, paragraph) {
                    addresses.warn(line, &problem);
                }
            }
            Event::Code(code) if links.is_empty() => {
                let code = code.trim_start_matches("$ ");
                let is_embedded =
                    is_watched || source == paragraph && code.split_whitespace().nth(1) == Some("lab");
                if let Some(address) = addresses.of_run(code, Reference { line, is_embedded }) {
                    let (address, code) = (attribute(&address), attribute(code));
                    runs.extend(is_embedded.then(|| frame(&address, &code)));
                    is_watched = false;
                    // The run replaces a paragraph that is only its command.
                    if is_embedded && source == paragraph {
                        continue;
                    }
                    event =
                        Event::InlineHtml(format!("<a href=\"{address}\"><code>{code}</code></a>").into());
                }
            }
            Event::End(TagEnd::Paragraph | TagEnd::Heading(_) | TagEnd::Table) => {
                resolved.push(event);
                resolved.append(&mut runs);
                (paragraph, is_watched) = ("", false);
                continue;
            }
            // The items of a tight list have no paragraphs.
            Event::End(TagEnd::Item) => {
                resolved.append(&mut runs);
                is_watched = false;
            }
            _ => {}
        }
        resolved.push(event);
    }
    resolved
}

/// Returns the frame that shows a run. Both arguments are HTML.
fn frame(address: &str, command: &str) -> Event<'static> {
    let html = format!(
        "<figure class=\"run\"><iframe src=\"{address}\" loading=\"lazy\" title=\"The run of {command}\"></iframe>\n\
         <figcaption><a href=\"{address}\">Open this run on a page of its own</a></figcaption></figure>\n"
    );
    Event::Html(html.into())
}
