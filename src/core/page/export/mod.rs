//! Recorded runs in the formats of other tools.

mod mermaid;
mod pcapng;
mod perfetto;
#[cfg(feature = "plot")]
pub(crate) mod sequence;
mod shiviz;

use super::recording::{Kind, Recording, Row};
use crate::base::time::Time;
use crate::network::Address;
use crate::observe::record::kind_of;
use std::fmt;

/// A format of another tool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// A sequence diagram for Markdown, drawn by [Mermaid](https://mermaid.js.org/syntax/sequenceDiagram.html).
    /// It draws up to 50,000 characters and 5,000 messages, unless the page that uses Mermaid raises these limits.
    Mermaid,
    /// A capture for [Wireshark](https://www.wireshark.org): each message is a UDP packet with its text.
    Pcapng,
    /// A trace for [Perfetto](https://ui.perfetto.dev) and `chrome://tracing`.
    Perfetto,
    /// A log with vector clocks for [ShiViz](https://bestchai.bitbucket.io/shiviz/).
    ShiViz,
}

impl Format {
    /// All formats, with the endings of their files.
    pub const ENDINGS: [(&'static str, Format); 4] = [
        ("mmd", Format::Mermaid),
        ("pcapng", Format::Pcapng),
        ("json", Format::Perfetto),
        ("shiviz", Format::ShiViz),
    ];
}

impl Recording {
    /// Returns the run in the format of another tool.
    pub fn export(&self, format: Format) -> Vec<u8> {
        match format {
            Format::Mermaid => mermaid::write(self).into_bytes(),
            Format::Pcapng => pcapng::write(self),
            Format::Perfetto => perfetto::write(self).into_bytes(),
            Format::ShiViz => shiviz::write(self).into_bytes(),
        }
    }

    /// Returns what became of each message, in the order of arrival or loss.
    fn fates(&self) -> impl Iterator<Item = Fate<'_>> {
        let ended = self.rows.iter().filter(|row| matches!(row.kind, Kind::Delivered | Kind::Dropped));
        ended.filter_map(|row| {
            let of = row.of?;
            let sent = self.rows[of];
            let address = Address { from: sent.node, to: row.node, number: sent.number };
            let lost = (row.kind == Kind::Dropped).then(|| self.text_of(row));
            Some(Fate { address, sent: sent.time, ended: row.time, lost, text: self.text_of(&sent) })
        })
    }

    /// Returns the fault of a row with names. The text of the row has ids, as in a case.
    fn fault_at(&self, row: usize) -> String {
        self.naming().show(&self.faults[&row].fault)
    }

    fn text_of(&self, row: &Row) -> &str {
        &self.texts.all[row.text as usize]
    }
}

/// What became of a message.
struct Fate<'r> {
    address: Address,
    sent: Time,
    /// When it was delivered or lost.
    ended: Time,
    /// Why it was lost.
    lost: Option<&'r str>,
    text: &'r str,
}

/// Returns the kind of a message or timer from its text.
fn kind(text: &str) -> String {
    kind_of(&format_args!("{text}") as &dyn fmt::Debug)
}
