//! `--trace`: writes a run as lines of JSON, as a space-time diagram, or for another tool.

mod figure;
mod lines;

use crate::system::foreign;
use crate::system::output::{Directory, PartialFile};
use crate::system::terminal::warn;
use anyhow::{Context, Result, bail, ensure};
use figure::Interval;
use lines::Lines;
use netsplit::internal::judge::Checked;
use netsplit::simulation::Engine;
use netsplit::simulation::page::{Format, Recording};
use netsplit_scenario::internal::page::warn_if_cut;
use netsplit_scenario::internal::runner::{Observe, Runner};
use std::io::Write;
use std::path::{Path, PathBuf};

const EXTENSIONS: &str = ".jsonl (lines of JSON), .svg, .pdf or .png (space-time diagram), .mmd (Mermaid), \
                          .json (Perfetto), .pcapng (Wireshark) or .shiviz";

/// For each format, bytes near the start of its files that those of other programs lack.
const SIGNS: [&[u8]; 8] = [
    br#"{"event":"added","node":"n0","#,
    br#"pt" stroke-linejoin="round" viewBox="0 0 "#,
    b"%PDF-1.5\n%\x80\x80\x80\x80\n\n1 0 obj\n<<\n  /Type /Catalog\n  /Pages 2 0 R\n>>",
    b"tEXtSoftware\0netsplit",
    b" n0 as ",
    br#"{"ph":"M","name":"process_name","pid":1,"tid":0,"ts":0,"#,
    b"\xff\x1c\0\0\0\x01\0\0\0\x20\0\0\0\xe4\0",
    br#"(?<event>.*)\n(?<host>.*?) (?<clock>{".*})"#,
];

/// The flags that ask for a trace.
#[derive(Clone, clap::Args)]
pub(crate) struct TraceOptions {
    #[arg(long, value_name = "FILE", help = format!("Write the run in the format of the extension: {EXTENSIONS}"))]
    trace: Option<PathBuf>,
    /// Draw only this interval in the space-time diagram of --trace, such as 1s..1.2s, ..50ms or 2s..
    #[arg(long, value_name = "FROM..TO", value_parser = figure::interval)]
    between: Option<Interval>,
    /// Leave the states of the nodes out of the space-time diagram of --trace, for an exam
    #[arg(long)]
    no_states: bool,
}

/// An unfinished trace file.
pub(crate) struct TraceFile<'o> {
    path: &'o Path,
    output: Output,
}

enum Output {
    Lines(Lines),
    Tool(PartialFile, Format),
    Figure { file: PartialFile, extension: String, options: TraceOptions },
}

impl TraceOptions {
    fn extension(&self) -> String {
        let extension = self.trace.as_deref().and_then(Path::extension).unwrap_or_default();
        extension.to_string_lossy().to_ascii_lowercase()
    }

    fn is_figure(&self) -> bool {
        matches!(&*self.extension(), "svg" | "pdf" | "png")
    }

    /// Checks the flags without creating a file.
    fn check(&self) -> Result<()> {
        ensure!(
            self.is_figure() || self.between.is_none(),
            "--between needs --trace with a .svg, .pdf or .png file; the other formats have the whole run"
        );
        ensure!(
            self.is_figure() || !self.no_states,
            "--no-states needs --trace with a .svg, .pdf or .png file"
        );
        let Some(path) = self.trace.as_deref() else { return Ok(()) };
        ensure!(path.as_os_str() != "-", "--trace -: expected a file; use /dev/stdout for stdout");
        // Files with unknown extensions get lines of JSON, but nobody expects them in these.
        if matches!(&*self.extension(), "csv" | "eps" | "html" | "jpeg" | "jpg" | "pcap") {
            bail!("--trace {}: cannot write this format; expected {EXTENSIONS}", path.display());
        }
        foreign::refuse("--trace", path, "a trace of netsplit", &SIGNS)
    }

    /// Creates the file before the run, so that a mistake costs no time.
    pub(crate) fn open(&self, runner: &Runner, out: Option<&Directory>) -> Result<Option<TraceFile<'_>>> {
        if let Some((directory, file)) = out.zip(self.trace.as_deref()) {
            directory.refuse_collision("--trace", file)?;
        }

        // A path that names an input is the worse mistake, and is reported first.
        let file = self.trace.as_deref().map(PartialFile::create).transpose()?;
        self.check()?;
        let Some((path, file)) = self.trace.as_deref().zip(file) else { return Ok(None) };

        let extension = self.extension();
        let output = match Format::ENDINGS.iter().find(|(known, _)| *known == extension) {
            Some((_, format)) => Output::Tool(file, *format),
            None if self.is_figure() => Output::Figure { file, extension, options: self.clone() },
            None => {
                Output::Lines(Lines::new(file, runner.model.runs_programs().then(|| runner.names.clone())))
            }
        };
        Ok(Some(TraceFile { path, output }))
    }
}

impl TraceFile<'_> {
    /// Returns what the run must observe for this trace.
    pub(crate) fn observe(&self) -> Observe {
        match self.output {
            Output::Lines(_) => Observe { drain: true, ..Observe::STORY },
            // Other tools do not show states.
            Output::Tool(..) => Observe::OVERVIEW,
            Output::Figure { .. } => Observe::PAGE,
        }
    }

    pub(crate) fn is_figure(&self) -> bool {
        matches!(self.output, Output::Figure { .. })
    }

    pub(crate) fn attach(&self, sim: &mut Engine) {
        if let Output::Lines(lines) = &self.output {
            sim.observe(lines.clone());
        }
    }

    /// Completes the file, and moves it to its path.
    pub(crate) fn finish(self, recording: &Recording, violated: Option<&Checked>) -> Result<()> {
        let path = self.path.display().to_string();
        let (mut file, bytes) = match self.output {
            Output::Lines(lines) => return lines.finish(),
            Output::Tool(file, format) => {
                warn_if_cut(&path, recording, &warn);
                let bytes = recording.export(format);
                if format == Format::Mermaid {
                    warn_if_too_long(&path, &bytes);
                }
                (file, bytes)
            }
            Output::Figure { file, extension, options } => {
                let drawing = figure::draw(recording, violated, &options);
                let drawing = drawing.with_context(|| format!("{path} is not written"))?;
                if extension != "svg" {
                    drawing.warnings.iter().for_each(|warning| warn(&format!("{path}: {warning}")));
                }
                (file, drawing.file(&extension).expect("a format of figures"))
            }
        };

        file.finish_with(|writer| writer.write_all(&bytes))
    }
}

fn warn_if_too_long(path: &str, diagram: &[u8]) {
    const MAX_CHARACTERS: usize = 50_000;
    let characters = String::from_utf8_lossy(diagram).chars().count();
    if characters > MAX_CHARACTERS {
        warn(&format!(
            "{path} has {characters} characters, and Mermaid draws at most {MAX_CHARACTERS}; use a shorter --duration"
        ));
    }
}
