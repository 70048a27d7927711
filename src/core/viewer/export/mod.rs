//! Recorded runs in the formats of other tools.

mod mermaid;
mod pcapng;
mod perfetto;
#[cfg(feature = "plot")]
pub(crate) mod sequence;
mod shiviz;

use super::recording::Recording;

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
            Format::Mermaid => mermaid::write(&self.trace).into_bytes(),
            Format::Pcapng => pcapng::write(&self.trace),
            Format::Perfetto => perfetto::write(&self.trace).into_bytes(),
            Format::ShiViz => shiviz::write(&self.trace).into_bytes(),
        }
    }
}
