//! The output of all nodes in simulated order, with the faults in between.

use crate::system::terminal::{printable, say};
use netsplit::fault::Fault;
use netsplit::simulation::time::Time;
use netsplit::simulation::{Names, NodeId, World};
use netsplit_host::internal::colors::without_colors;
use netsplit_host::internal::inspection::Turn;
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Log {
    names: Names,
    width: usize,
    /// Whether lines are printed at once, instead of kept.
    prints: bool,
    /// Whether a node has a line.
    has_output: bool,
    /// Each line with its node. Faults have none.
    lines: Vec<(Option<NodeId>, String)>,
    /// The text after the last newline of stdout and of stderr.
    unfinished: BTreeMap<NodeId, [String; 2]>,
}

impl Log {
    pub(super) fn new(world: &World, prints: bool) -> Log {
        let names = Names::of(world);
        let width = names.iter().map(|name| name.chars().count()).max().unwrap_or_default();
        Log { names, width, prints, ..Log::default() }
    }

    pub(super) fn name(&self, node: NodeId) -> String {
        self.names.show(node)
    }

    pub(super) fn turn(&mut self, time: Time, node: NodeId, turn: &Turn) {
        for line in &turn.lines {
            let mark = if line.process.is_some() { '+' } else { '|' };
            self.add(time, Some(node), mark, &without_colors(&line.text));
        }
        if let Some(unfinished) = &turn.unfinished {
            self.unfinished.insert(node, unfinished.clone());
        }
        if let Some(status) = turn.exit_status {
            self.add(time, Some(node), '*', &format!("exits with status {status}"));
        }
    }

    pub(super) fn line(&mut self, time: Time, node: NodeId, text: &str) {
        self.add(time, Some(node), '|', &without_colors(text));
    }

    pub(super) fn fault(&mut self, time: Time, fault: &Fault) {
        // After a kill, the kernel finishes the lines.
        if let Fault::Crash(node) = fault {
            self.finish_lines(time, *node);
        }
        self.add(time, None, '*', &self.names.show(fault));
    }

    /// Adds the lines that have no newline at the end of the run.
    pub(super) fn end(&mut self, time: Time) {
        while let Some((node, _)) = self.unfinished.first_key_value() {
            self.finish_lines(time, *node);
        }
    }

    fn finish_lines(&mut self, time: Time, node: NodeId) {
        let texts = self.unfinished.remove(&node).into_iter().flatten();
        texts.filter(|text| !text.is_empty()).for_each(|text| self.line(time, node, &text));
    }

    fn add(&mut self, time: Time, node: Option<NodeId>, mark: char, text: &str) {
        // Rounded up, so that `--at` with this time comes after the line.
        let microseconds = time.as_nanoseconds().div_ceil(1_000);
        let (seconds, fraction) = (microseconds / 1_000_000, microseconds % 1_000_000);
        let (name, width) = (node.map(|node| self.name(node)).unwrap_or_default(), self.width);
        let line = format!("{seconds:>3}.{fraction:06}s {name:<width$} {mark} {text}");
        self.has_output |= node.is_some();
        if self.prints { say(&line) } else { self.lines.push((node, line)) }
    }

    pub(super) fn has_output(&self) -> bool {
        self.has_output
    }

    /// Returns the lines of one node, and all faults.
    pub(super) fn text_of(&self, node: NodeId) -> String {
        let lines = self.lines.iter().filter(|(of, _)| of.is_none_or(|of| of == node));
        lines.map(|(_, line)| format!("{}\n", printable(line))).collect()
    }
}
