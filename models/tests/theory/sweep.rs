//! Runs `netsplit sweep` and reads its estimates.

use crate::forms::Case;
use crate::support::{Capture, command, empty_directory};
use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;
use std::path::PathBuf;

/// A sweep with a scenario for each case.
pub struct Sweep {
    pub files: Vec<PathBuf>,
    directory: PathBuf,
    figure: &'static str,
}

impl Sweep {
    pub fn new(name: &str, cases: &[Case]) -> Sweep {
        let name = name.replace(|letter: char| !letter.is_alphanumeric(), "-");
        let directory = empty_directory(&name);

        let files =
            Vec::from_iter((0..cases.len()).map(|index| directory.join(format!("case-{index}.toml"))));
        for (file, case) in files.iter().zip(cases) {
            fs::write(file, &case.scenario).unwrap();
        }
        Sweep { files, directory, figure: cases[0].figure }
    }

    /// Returns the rows of `sweep.csv`.
    pub fn csv(&self, seeds: Range<u64>) -> Vec<Row> {
        let _ = fs::remove_dir_all(self.directory.join("out"));
        // A flat PNG has the fewest pixels to draw.
        let plot = format!("name=figure,y={},kind=bars,size=[1600,200],font_size=8", self.figure);
        // Bars need a varied key, also for a single case.
        self.run(seeds, &["--out", "out", "--vary", "server_calls=false", "--plot", &plot]);

        let lines = self.read("sweep.csv");
        lines[1..]
            .iter()
            .map(|cells| Row::Csv(lines[0].iter().cloned().zip(cells.clone()).collect()))
            .collect()
    }

    /// Returns the bar of one of several cases, in the figure that [`Sweep::csv`] has drawn.
    pub fn plotted(&self, index: usize) -> Estimate {
        // The first two columns are the varied key and the scenario.
        let cells = &self.read("figure.csv")[1 + index];
        Estimate::parse([&cells[2], &cells[3], &cells[4]])
    }

    /// Returns the value from the model's own theory in the same figure.
    pub fn predicted(&self, index: usize) -> f64 {
        let lines = self.read("figure.csv");
        let column = lines[0].iter().position(|name| name.starts_with("theory_")).expect("a theory");
        lines[1 + index][column].parse().unwrap()
    }

    fn read(&self, file: &str) -> Vec<Vec<String>> {
        let text = fs::read_to_string(self.directory.join("out").join(file)).unwrap();
        text.lines().map(|line| line.split(',').map(String::from).collect()).collect()
    }

    /// Returns the row of the first case.
    pub fn json(&self, seeds: Range<u64>) -> Row {
        Row::Json(self.run(seeds, &["--json"]))
    }

    fn run(&self, seeds: Range<u64>, flags: &[&str]) -> String {
        let mut command = command(&self.directory, &["sweep"]);
        command.args(&self.files).args(flags);
        command.args(["--seeds", &format!("{seeds:?}"), "--search-states", "0", "--jobs", "1"]);

        let output = command.capture();
        assert!(output.status.success(), "{command:?}\n{}", output.text());
        output.stdout
    }
}

/// The results of one case.
pub enum Row {
    Csv(BTreeMap<String, String>),
    Json(String),
}

impl Row {
    pub fn estimate(&self, column: &str) -> Estimate {
        Estimate::parse(match self {
            Row::Csv(cells) => {
                let (name, unit) = column.strip_suffix("_ms").map_or((column, ""), |name| (name, "_ms"));
                let cell = |key: String| cells.get(&key).unwrap_or_else(|| panic!("no {key} in {cells:?}"));
                ["", "_low", "_high"].map(|end| cell(format!("{name}{end}{unit}")).as_str())
            }
            Row::Json(text) => {
                let measure = between(text, &format!(r#""{column}":{{"value""#), "}");
                let (low, high) = between(measure, "[", "]").split_once(',').expect("two bounds");
                [between(measure, ":", ","), low, high]
            }
        })
    }

    pub fn warns_of(&self, warning: &str) -> bool {
        match self {
            Row::Csv(cells) => cells["warnings"].contains(warning),
            Row::Json(text) => between(text, r#""warnings":["#, "]").contains(warning),
        }
    }
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    let parts = text.split_once(start).and_then(|(_, rest)| rest.split_once(end));
    parts.unwrap_or_else(|| panic!("no {start} in {text}")).0
}

/// A value with its 95 % band. An open bound is infinite.
#[derive(Debug, PartialEq)]
pub struct Estimate {
    pub value: f64,
    pub low: f64,
    pub high: f64,
}

impl Estimate {
    fn parse([value, low, high]: [&str; 3]) -> Estimate {
        let number = |text: &str| text.parse().unwrap_or_else(|_| panic!("{text:?} is not a number"));
        let high = if matches!(high, "" | "null") { f64::INFINITY } else { number(high) };
        Estimate { value: number(value), low: number(low), high }
    }

    pub fn holds(&self, value: f64) -> bool {
        (self.low..=self.high).contains(&value)
    }
}
