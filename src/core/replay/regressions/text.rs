//! The text of a kept failure: the lines of a [`Case`](crate::check::shrink::Case), with names for nodes, and
//! with an anchor after a fault or an edit. Nodes can also be written as ids.
//!
//! ```text
//! property an order is charged once
//! time 0.25s
//! seed 17
//! crash `billing` at 0.1015s until 0.2s
//!   when `billing` writes `keys` #2, 500us later
//! drop `relay`>`billing`#7 (Publish)
//!   when `relay` sends `Publish` #3 to `billing`
//! ```

use super::Kept;
use super::anchors::{Action, Anchor, Event, quotable};
use crate::base::node::NodeId;
use crate::base::time::{Time, format_span, parse_span};
use crate::faults::event::{EventText, ONLY_IN_SCRIPTS, Verb};
use crate::network::Address;
use crate::run::case::{Case, ParseCaseError, read_line};
use crate::world::World;
use std::time::Duration;

/// The first words of lines that do not affect a run.
const REMARKS: [&str; 6] = ["test", "target", "sweep", "engine", "how", "digest"];

/// Ends a line such as "without `a`". In a file that lacks it, absent nodes start at the repairs.
const FOR_GOOD: &str = " for good";

const EXPECTED_LINE: &str = "expected a fault such as \"crash `a` at 1.2s until 1.5s\", an edit such as \"drop `a`>`b`#4 \
                             (Accept)\", or a line that begins with `when`, `seed`, `delay of all`, `without` or `operations of`";

/// Returns a text as it is written in the rest of a line.
pub(crate) fn one_line(text: &str) -> String {
    text.replace(['\n', '\r'], " ").trim().to_string()
}

/// Returns the number, the first word and the rest of each line that is neither blank nor a comment.
pub(crate) fn lines(text: &str) -> impl Iterator<Item = (usize, &str, &str)> {
    let all = (1..)
        .zip(text.trim_start_matches('\u{feff}').lines().flat_map(|line| line.split('\r')).map(str::trim));
    all.filter(|(_, line)| !line.is_empty() && !line.starts_with('#')).map(|(number, line)| {
        let (word, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
        (number, word, rest.trim_start())
    })
}

/// Returns the rest of the first line that begins with `word`.
pub(crate) fn field<'t>(text: &'t str, word: &str) -> Option<&'t str> {
    lines(text).find(|(_, first, _)| *first == word).map(|(_, _, rest)| rest)
}

fn quoted(world: &World, node: NodeId) -> String {
    format!("`{}`", quotable(world.name(node)).collect::<String>())
}

/// Replaces the ids in a line of a case by names. The kind of a message, in parentheses, stays.
fn with_names(line: &str, world: &World) -> String {
    let (line, kind) = line.split_at(line.find('(').unwrap_or(line.len()));
    let piece = |piece: &str| {
        let (word, rest) = piece.split_at(piece.find(|c: char| !c.is_alphanumeric()).unwrap_or(piece.len()));
        word.parse().map_or(word.to_string(), |node| quoted(world, node)) + rest
    };
    line.split_inclusive(|c: char| !c.is_alphanumeric()).map(piece).collect::<String>() + kind
}

fn find(world: &World, name: &str) -> Result<NodeId, String> {
    world.ids().find(|node| quotable(world.name(*node)).eq(name.chars())).ok_or_else(|| {
        let mut known: Vec<String> = world.ids().take(10).map(|node| quoted(world, node)).collect();
        known.extend(world.ids().nth(10).map(|_| "...".to_string()));
        format!("no node is named `{name}`; the scenario has {}", known.join(", "))
    })
}

/// Replaces each name in backticks by the id of its node.
fn with_ids(text: &str, world: &World) -> Result<String, String> {
    if text.matches('`').count() % 2 == 1 {
        return Err("a name lacks its closing backtick".to_string());
    }
    let piece = |(index, piece): (usize, &str)| {
        if index % 2 == 1 { find(world, piece).map(|node| node.to_string()) } else { Ok(piece.to_string()) }
    };
    text.split('`').enumerate().map(piece).collect()
}

impl Anchor {
    fn text(&self, world: &World) -> String {
        let Anchor { event: Event { node, action, name }, ordinal, offset } = self;
        let name = if name.is_empty() { String::new() } else { format!(" `{name}`") };
        let peer = match action {
            Action::Sends(to) => format!(" to {}", quoted(world, *to)),
            Action::Receives(from) => format!(" from {}", quoted(world, *from)),
            Action::Fires | Action::Writes => String::new(),
        };
        let span = format_span(Duration::from_nanos(offset.unsigned_abs()));
        let offset = match offset {
            ..0 => format!(", {span} earlier"),
            0 => String::new(),
            1.. => format!(", {span} later"),
        };
        format!("  when {} {}{name} #{ordinal}{peer}{offset}", quoted(world, *node), action.verb())
    }

    /// Reads the text after `when`.
    fn read(text: &str, world: &World) -> Result<Anchor, String> {
        let EventText { node, verb, name, ordinal, peer, offset } = EventText::parse(text)?;
        let peer =
            || find(world, peer.ok_or("expected the other node of the message, after `to` or `from`")?);
        let action = match verb {
            Verb::Sends => Action::Sends(peer()?),
            Verb::Receives => Action::Receives(peer()?),
            Verb::Fires => Action::Fires,
            Verb::Writes => Action::Writes,
            Verb::Syncs => return Err(ONLY_IN_SCRIPTS.to_string()),
        };

        let name = name.unwrap_or_default().to_string();
        Ok(Anchor { event: Event { node: find(world, node)?, action, name }, ordinal, offset })
    }
}

impl Kept {
    /// Returns the text, with the names that the nodes have in `world`.
    pub fn text(&self, world: &World) -> String {
        let mut lines = vec![format!("property {}", self.property)];
        lines.extend(self.time.map(|time| format!("time {time}")));
        // A case begins with its seed and its base, and goes on with its faults and edits.
        let head = Case { base: self.case.base, ..Case::default() }.to_string().lines().count();
        let mut anchors = std::iter::repeat_n(&None, head).chain(&self.faults).chain(&self.edits);
        for line in self.case.to_string().lines() {
            let suffix = if line.starts_with("without ") && !self.starts_late { FOR_GOOD } else { "" };
            lines.push(with_names(line, world) + suffix);
            lines.extend(anchors.next().and_then(|anchor| Some(anchor.as_ref()?.text(world))));
        }
        lines.join("\n") + "\n"
    }

    /// Reads a text, and finds its nodes in `world`.
    ///
    /// # Errors
    /// If a line is malformed or names a node that does not exist.
    pub fn read(text: &str, world: &World) -> Result<Kept, ParseCaseError> {
        let (mut kept, mut before) = (Kept::default(), "");
        for (line, word, rest) in lines(text) {
            kept.read_line(before, word, rest, world).map_err(|problem| ParseCaseError { line, problem })?;
            before = word;
        }
        for required in ["property", "seed"] {
            let mut found = lines(text).filter(|(_, word, _)| *word == required);
            let (line, problem) = match (found.next(), found.next()) {
                (None, _) => (1, format!("there is no `{required}`")),
                (_, Some((line, ..))) => (line, format!("there is a `{required}` already")),
                _ => continue,
            };
            return Err(ParseCaseError { line, problem });
        }
        Ok(kept)
    }

    /// Reads a line. `before` is the first word of the line before.
    fn read_line(&mut self, before: &str, word: &str, rest: &str, world: &World) -> Result<(), String> {
        match word {
            "property" => self.property = one_line(rest),
            "time" => self.time = Some(Time::ZERO + parse_span(rest).map_err(|error| error.to_string())?),
            "when" => self.add_anchor(before, Anchor::read(rest, world)?)?,
            _ if REMARKS.contains(&word) => {}
            _ => {
                let rest = with_ids(rest, world)?;
                let words: Vec<&str> = [word].into_iter().chain(rest.split_whitespace()).collect();
                let line = words.join(" ");
                self.starts_late |= word == "without" && !line.ends_with(FOR_GOOD);
                read_line(&mut self.case, line.trim_end_matches(FOR_GOOD)).ok_or(EXPECTED_LINE)?;
                if let Some(last) = self.case.faults.last()
                    && last.until.is_some_and(|until| until < last.at)
                {
                    return Err("the fault ends before it begins".to_string());
                }
                self.case.check(world)?;
                self.faults.resize(self.case.faults.len(), None);
                self.edits.resize(self.case.edits.len(), None);
            }
        }
        Ok(())
    }

    /// Adds an anchor to the fault or edit whose line begins with `word`.
    fn add_anchor(&mut self, word: &str, anchor: Anchor) -> Result<(), String> {
        let begins = |line: String| line.split(' ').next() == Some(word);
        let Anchor { event: Event { node, action, .. }, offset, .. } = anchor;
        let is_sending = |link: Address| (node, action, offset) == (link.from, Action::Sends(link.to), 0);
        let place = match self.case.edits.last().filter(|edit| begins(edit.to_string())) {
            Some(edit) if is_sending(edit.address) => self.edits.last_mut(),
            Some(_) => return Err("an edit must be tied to the sending of a message on its link".to_string()),
            None if self.case.faults.last().is_some_and(|interval| begins(interval.to_string())) => {
                self.faults.last_mut()
            }
            None => None,
        };
        *place.ok_or("`when` must follow a fault or an edit")? = Some(anchor);
        Ok(())
    }
}
