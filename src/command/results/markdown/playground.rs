//! Links each figure of a text to the playground, with the command that draws it.
//!
//! `models/site/playground/address.js` reads these links.

use super::call::words;
use super::parse;
use crate::results::url;
use pulldown_cmark::{Event, Tag, TagEnd};
use std::collections::BTreeMap;
use std::ops::Range;

/// Its path on a site.
pub(crate) const PAGE: &str = "playground/index.html";

/// The texts of files, by their names.
pub(crate) type Files = BTreeMap<String, String>;

/// A command in a block of code.
pub(crate) struct Command {
    pub(crate) line: String,
    words: Vec<String>,
    /// The blocks of the text that it names as files.
    pub(crate) blocks: Files,
    /// The end of its block in the text.
    end: usize,
}

/// Adds "Change this figure" to each picture that a command of the text draws. `address` is that of the playground.
///
/// A block of code whose first line is `# NAME` is the file of that name. `inputs` returns the other files that a command needs,
/// or `None` if a browser cannot run it.
pub(crate) fn with_links(
    markdown: &str,
    address: &str,
    inputs: &dyn Fn(&Command) -> Option<Files>,
) -> String {
    let text = Text::read(markdown);
    let mut linked = markdown.to_string();
    for picture in text.pictures.iter().rev() {
        let Some(fragment) = text.fragment(picture, inputs) else { continue };
        let link = format!("[Change this figure]({address}#{fragment})");
        let addition = if picture.is_shown { format!("<br>{link}") } else { format!(" ({link})") };
        linked.insert_str(picture.place.end, &addition);
    }
    linked
}

/// Like [`with_links`], for a built-in text. A browser lacks the files that it does not contain.
pub(crate) fn with_built_in_links(markdown: &str, address: &str) -> String {
    with_links(markdown, address, &|command| {
        let mut scenarios = command.words[2..].iter().take_while(|word| !word.starts_with('-'));
        let lacks_file = scenarios.any(|name| name.contains('.') && !command.blocks.contains_key(name));
        if lacks_file || command.is_merge() || command.needs_shell() { None } else { Some(Files::new()) }
    })
}

/// An image, or a link to one.
struct Picture {
    path: String,
    place: Range<usize>,
    is_shown: bool,
}

struct Text<'t> {
    markdown: &'t str,
    commands: Vec<Command>,
    files: Files,
    pictures: Vec<Picture>,
}

impl<'t> Text<'t> {
    fn read(markdown: &'t str) -> Text<'t> {
        let mut text = Text { markdown, commands: Vec::new(), files: Files::new(), pictures: Vec::new() };
        let mut code = String::new();
        for (event, place) in parse(markdown) {
            let is_shown = matches!(event, Event::Start(Tag::Image { .. }));
            match event {
                Event::Start(Tag::CodeBlock(_)) => code.clear(),
                Event::Text(part) => code += &part,
                Event::End(TagEnd::CodeBlock) => text.add_code(&code, place.end),
                Event::Start(Tag::Image { dest_url, .. } | Tag::Link { dest_url, .. }) => {
                    // Links cannot be nested.
                    let is_nested =
                        text.pictures.last().is_some_and(|last| last.place.contains(&place.start));
                    let path = url::decoded(&dest_url);
                    if !is_nested {
                        text.pictures.push(Picture { path, place, is_shown });
                    }
                }
                _ => {}
            }
        }
        text.pictures.retain(|picture| picture.path.ends_with(".svg") || picture.path.ends_with(".png"));

        for command in &mut text.commands {
            command.blocks = text.files.clone().into_iter().filter(|(name, _)| command.names(name)).collect();
        }
        text
    }

    fn add_code(&mut self, code: &str, end: usize) {
        if let Some(name) = code.lines().next().and_then(|line| line.strip_prefix("# ")) {
            self.files.insert(name.trim().to_string(), code.to_string());
        }

        for line in
            code.replace("\r\n", "\n").replace("\\\n", " ").lines().map(|line| line.trim_start_matches("$ "))
        {
            let words = words(line).unwrap_or_default();
            let start = Vec::from_iter(words.iter().take(3).map(String::as_str));
            if let ["netsplit", "merge" | "plot" | "replay" | "run" | "sweep", _] = start[..] {
                self.commands.push(Command { line: line.to_string(), words, blocks: Files::new(), end });
            }
        }
    }

    /// Returns the command that writes the file of a picture, or else the one that directly precedes it.
    fn drawing(&self, picture: &Picture) -> Option<&Command> {
        let precedes = |command: &&Command| {
            let between = self.markdown.get(command.end..picture.place.start);
            between.is_some_and(|between| between.trim().is_empty())
        };
        let mut writers = self.commands.iter().filter(|command| command.writes(&picture.path));
        let earlier = writers.clone().rfind(|command| command.end <= picture.place.start);
        earlier.or(writers.next()).or(self.commands.iter().rfind(precedes))
    }

    fn fragment(&self, picture: &Picture, inputs: &dyn Fn(&Command) -> Option<Files>) -> Option<String> {
        let last = self.drawing(picture)?;
        // `merge` draws the runs of other commands.
        let is_merged =
            |command: &&Command| last.is_merge() && command.value("--out").is_some_and(|out| last.names(out));
        let earlier = self.commands.iter().take_while(|command| !std::ptr::eq(*command, last));
        let commands = Vec::from_iter(earlier.filter(is_merged).chain([last]));

        let mut files = Files::new();
        for command in &commands {
            let has_its_runs = command.is_merge() && commands.len() > 1;
            if !has_its_runs || command.needs_shell() {
                files.extend(inputs(command)?);
            }
            files.extend(command.blocks.clone());
        }

        let lines = Vec::from_iter(commands.iter().map(|command| command.line.as_str())).join("\n");
        let figure = picture.path.rsplit('/').next().unwrap_or_default();
        let mut fragment = format!("engine={}", netsplit::ENGINE);
        fragment += &format!("&figure={}&command={}", url::encoded(figure), url::encoded(&lines));
        for (name, text) in files {
            fragment += &format!("&file:{}={}", url::encoded(&name), url::encoded(&text));
        }
        Some(fragment)
    }
}

impl Command {
    /// Returns whether it has a redirection, a pipe or a second command, for which the playground has no shell.
    pub(crate) fn needs_shell(&self) -> bool {
        let is_operator = |word: &str| word.starts_with(['>', '<', '|', '&', ';']);
        self.words.iter().any(|word| is_operator(word.trim_start_matches('2')))
    }

    pub(crate) fn is_merge(&self) -> bool {
        self.words[1] == "merge"
    }

    fn names(&self, file: &str) -> bool {
        self.words.iter().any(|word| word == file)
    }

    fn value(&self, flag: &str) -> Option<&str> {
        let mut words = self.words.iter().map(String::as_str);
        let word = words.find(|word| word.split('=').next() == Some(flag))?;
        let value = word.split_once('=').map_or_else(|| words.next(), |(_, value)| Some(value))?;
        Some(value.trim_end_matches('/'))
    }

    /// Only the last parts of paths are compared, since a text can be in another directory than its commands ran in.
    fn writes(&self, path: &str) -> bool {
        let last_of = |flag| self.value(flag).and_then(|value| value.rsplit('/').next());
        let mut parts = path.rsplit('/');
        let is_trace = parts.next() == last_of("--trace");

        let directory = parts.next();
        match last_of("--out") {
            _ if is_trace => true,
            Some(out) => directory == Some(out),
            None => self.words[1] == "plot" && self.is_default_directory(parts.next(), directory),
        }
    }

    /// Returns whether a `directory` in this `parent` is that of its question, or of its scenario.
    fn is_default_directory(&self, parent: Option<&str>, directory: Option<&str>) -> bool {
        let scenario = self.words[2].rsplit('/').next().unwrap_or_default().trim_end_matches(".toml");
        let key = self.value("--vary").and_then(|vary| vary.split('=').next()).unwrap_or_default();
        directory == Some(scenario)
            || parent == Some(scenario) && directory.is_some_and(|it| it.starts_with(key))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the decoded links, without the engine.
    fn links(markdown: &str) -> Vec<String> {
        let linked = with_built_in_links(markdown, "p");
        let links = linked.split("[Change this figure](p#").skip(1);
        links
            .map(|rest| url::decoded(&rest[rest.find("figure=").unwrap()..rest.find(')').unwrap()]))
            .collect()
    }

    #[test]
    fn a_picture_gets_the_command_that_writes_it_wherever_that_is() {
        let markdown = "See [it](figures/b/x.svg).\n\n    netsplit plot one --out a\n    netsplit plot two --out b\n\n\
                        Text.\n\n![](a/y.png) ![](photo.png) [table](a/y.csv) [![](a/y.svg)](other.md)\n";
        let expected = [
            "figure=x.svg&command=netsplit plot two --out b",
            "figure=y.png&command=netsplit plot one --out a",
        ];
        assert_eq!(links(markdown), expected);
    }

    #[test]
    fn a_link_has_the_files_and_the_runs_that_its_command_needs() {
        let markdown = "```toml\n# a.toml\nseed = 1\n```\n```toml\n# b.toml\n```\n```sh\nnetsplit plot a.toml --out a\n```\n\
                        ```sh\nnetsplit merge a\n```\n\n![](x.svg)\n";
        let commands = "netsplit plot a.toml --out a\nnetsplit merge a";
        assert_eq!(
            links(markdown),
            [format!("figure=x.svg&command={commands}&file:a.toml=# a.toml\nseed = 1\n")]
        );
    }

    #[test]
    fn a_command_can_span_lines_and_attach_its_directory() {
        let markdown = "```sh\r\nnetsplit plot mm1\\\r\n--out=a/\r\n```\r\nText.\r\n\r\n![](a/x.svg)\r\n";
        assert_eq!(links(markdown), ["figure=x.svg&command=netsplit plot mm1 --out=a/"]);
    }

    #[test]
    fn a_command_that_cannot_run_there_gives_no_link() {
        let markdown = "    netsplit plot redis.toml\n\n![](plots/redis/x.svg)\n";
        assert_eq!(with_built_in_links(markdown, "p"), markdown);
        assert_eq!(links(&markdown.replace(".toml", "")).len(), 1);

        let markdown = "    netsplit plot mm1 --vary loss=0,0.1\n    netsplit plot mm1 --vary servers=1,2\n\n\
                        ![](plots/mm1/loss/x.svg)\n";
        assert_eq!(links(markdown), ["figure=x.svg&command=netsplit plot mm1 --vary loss=0,0.1"]);

        for command in ["replay failure.json", "merge runs", "plot mm1 mine.toml", "plot mm1 > table.txt"] {
            assert_eq!(links(&format!("    netsplit {command}\n\n![](x.svg)\n")), [""; 0]);
        }
    }
}
