//! Makes a scenario of a document: deserializes it, reads the files that it names, and checks it.

use super::document::Memo;
use super::overrides::Setting;
use super::{Content, Document, Matrix, Scenario, ScenarioFile, nodes, read_text, secrets, shipped};
use crate::setup::Setup;
use anyhow::{Context, Result, bail};
use netsplit::simulation::time::format_span;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A smaller `precision` would give a row a budget of days.
const MIN_PRECISION: f64 = 0.001;

/// Reads a file that a scenario names. The second argument describes its content in errors.
pub(super) type ReadTable<'r> = &'r dyn Fn(&str, &str) -> Result<Arc<Matrix>>;

/// Reads the file of `topology.round_trip_times`. Without the box, each caller would compile it again.
type ReadMatrix<'r> = Box<dyn FnOnce(&str) -> Result<Matrix> + 'r>;

impl Scenario {
    /// Reads a scenario file and applies `settings`.
    pub fn read(path: &Path, settings: &[Setting]) -> Result<Scenario> {
        ScenarioFile::read(path)?.scenario(settings)
    }

    /// Parses a scenario. Errors name `file`, and `matrix` reads the file of `topology.round_trip_times`.
    pub fn parse(
        file: String,
        name: String,
        text: String,
        settings: &[Setting],
        matrix: impl FnOnce(&str) -> Result<Matrix>,
    ) -> Result<Scenario> {
        let document = Scenario::text_with(&file, text, settings)?;
        Scenario::parse_with_tables(file, name, document, Box::new(matrix), &refuse_table, None)
    }

    /// Returns the scenario of a document that stands for the file at `path`, with the files that it names.
    pub fn of_text(path: &Path, name: String, document: Document) -> Result<Scenario> {
        let file = shipped::shown(path);
        check_placeholders(&document, &file)?;

        let directory = path.parent().unwrap_or(Path::new(""));
        let files = NamedFiles { directory, memo: document.memo.clone(), recorded: RefCell::default() };
        let mut scenario = Scenario::parse_with_tables(
            file,
            name,
            document,
            Box::new(|named| Ok(Matrix::clone(&*files.read(named, "the round-trip times")?))),
            &|named, what| files.read(named, what),
            Some(directory),
        )?;
        scenario.table_files = files.recorded.borrow().clone();

        #[cfg(feature = "plot")]
        {
            scenario.plots.read_files(&|named| Ok(files.read(named, "the reference curve")?.text.clone()))?;
            scenario.plots.locate_fonts(directory)?;
        }
        scenario.read_secrets(&[]);
        scenario.inputs = vec![path.to_path_buf()];
        scenario.inputs.extend(files.recorded.into_inner().into_iter().map(|(_, path)| path));
        Ok(scenario)
    }

    /// Returns the scenario of a document. `tables` reads the files of recorded times.
    ///
    /// The files that nodes name are only read if there is a `directory`.
    pub(crate) fn parse_with_tables(
        file: String,
        name: String,
        mut document: Document,
        matrix: ReadMatrix<'_>,
        tables: ReadTable<'_>,
        directory: Option<&Path>,
    ) -> Result<Scenario> {
        let content = read_content(&mut document, &file, directory)?;
        let mut scenario = Scenario::new(file, name, content, document);
        scenario.directory = directory.map(Path::to_path_buf).unwrap_or_default();

        scenario.read_recorded_times(tables)?;
        scenario.place_loads()?;
        scenario.check_nodes()?;
        scenario.check_readiness()?;
        scenario.check_images()?;
        scenario.check_answers()?;

        if let Some(topology) = &scenario.content.topology {
            let named = &topology.round_trip_times;
            let place = scenario.text.place(&scenario.file, named.span().start);
            scenario.matrix = Some(matrix(named.get_ref()).context(place)?);
        }
        scenario.setup = scenario.read_links_and_storage()?;
        scenario.read_topology()?;

        scenario.check_limits()?;
        #[cfg(feature = "plot")]
        scenario.read_plots()?;
        scenario.check_times()?;
        Ok(scenario)
    }

    /// Returns a scenario whose files are not read yet.
    fn new(file: String, name: String, content: Content, document: Document) -> Scenario {
        Scenario {
            file,
            directory: PathBuf::new(),
            name,
            content,
            setup: Setup::default(),
            #[cfg(feature = "plot")]
            plots: super::Plots::default(),
            matrix: None,
            requests: Vec::new(),
            late_requests: 0,
            has_earlier_measures: false,
            recorded_failures: BTreeMap::new(),
            failures_of_others: 0,
            tables: Vec::new(),
            inputs: Vec::new(),
            saved_images: BTreeMap::new(),
            boundary: None,
            is_from_compose: false,
            env_files: Vec::new(),
            table_files: Vec::new(),
            secrets: secrets::Values::default(),
            restored: secrets::Values::default(),
            stored_text: String::new(),
            changes: Vec::new(),
            text: document,
        }
    }

    fn check_times(&self) -> Result<()> {
        let Content { availability_window, deadline, warm_up, duration, .. } = self.content;
        if !warm_up.is_zero() && warm_up >= duration {
            let problem = format!(
                "warm_up is {}: expected less than the duration of {}, which includes it",
                format_span(warm_up),
                format_span(duration)
            );
            return Err(self.setting_error(&["warm_up"], &problem));
        }

        if self.content.precision.is_some_and(|precision| f64::from(precision) < MIN_PRECISION) {
            return Err(
                self.setting_error(&["precision"], "precision is too small: expected from 0.1% to 100%")
            );
        }

        for (key, time) in [("availability_window", availability_window), ("deadline", deadline)] {
            if time.is_some_and(|time| time.is_zero()) {
                let problem = format!("{key} is 0: expected a duration such as \"1s\"");
                return Err(self.setting_error(&[key], &problem));
            }
        }
        Ok(())
    }
}

/// Reads the files that a scenario names, and records their names and paths.
struct NamedFiles<'d> {
    directory: &'d Path,
    memo: Arc<Memo>,
    recorded: RefCell<Vec<(String, PathBuf)>>,
}

impl NamedFiles<'_> {
    fn read(&self, named: &str, what: &str) -> Result<Arc<Matrix>> {
        let path = shipped::table(self.directory, named);
        let file = path.display().to_string();
        let table = self.memo.get(file.clone(), || Ok(Matrix { file, text: read_text(&path, what)? }))?;
        self.recorded.borrow_mut().push((named.to_string(), path));
        Ok(table)
    }
}

fn refuse_table(named: &str, _what: &str) -> Result<Arc<Matrix>> {
    bail!("cannot read {named} here; `times` can also contain the lines of the file")
}

/// Refuses the scenario of a failure file whose secrets are left out.
fn check_placeholders(document: &Document, file: &str) -> Result<()> {
    for scalar in document.root().scalars() {
        if let Some(offset) = scalar.to_string().find(secrets::PLACEHOLDER) {
            let place = document.place(file, scalar.span.start + offset);
            bail!(
                "{place}: this placeholder stands for a secret that a failure file left out; write its value here"
            );
        }
    }
    Ok(())
}

/// Deserializes a document, after adding the files in `directory` that its nodes name.
fn read_content(document: &mut Document, file: &str, directory: Option<&Path>) -> Result<Content> {
    let mut content: Content = document.deserialize(file)?;
    if let Some(compose) = &content.compose {
        let place = document.place(file, compose.span().start);
        bail!("{place}: compose files cannot be used here; `netsplit run` and `sweep` take them");
    }
    if let Some(without) = &content.without {
        let place = document.place(file, without.span().start);
        bail!("{place}: `without` names services of a compose file; `nemesis.without` names faults");
    }
    if content.nodes.is_empty() && document.get(&["model"]).is_none() {
        bail!("{file}:1: missing key \"model\"");
    }

    if let Some(directory) = directory {
        let attached = nodes::attached(&content.nodes, &content.files, directory);
        if !attached.is_empty() {
            document.append(&attached, file)?;
            content = document.deserialize(file)?;
        }
    }

    if content.no_faults {
        content.faults.clear();
        content.failures.clear();
        content.nemesis = None;
    }
    Ok(content)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::file::TEMPLATE;

    fn parse(text: String, settings: &[Setting]) -> Scenario {
        let no_matrix = |named: &str| bail!("no file {named}");
        Scenario::parse(String::new(), String::new(), text, settings, no_matrix).expect("a scenario")
    }

    #[test]
    fn nodes_keep_their_order_in_the_printed_text() {
        let settings = Setting::all(&["nodes.c.command=['c']", "nodes.d.command=['d']"].map(String::from));
        for nodes in
            ["[nodes.b]\ncommand = ['b']", "nodes.b.command = ['b']", "nodes = { b.command = ['b'] }", ""]
        {
            let scenario = parse(format!("duration = '1s'\n{nodes}"), &settings);
            let stored = parse(scenario.text.to_string(), &[]);
            let [before, after] =
                [&scenario, &stored].map(|it| Vec::from_iter(it.nodes().iter().map(|it| it.0)));
            assert_eq!(before, after, "{nodes}");
        }
    }

    #[test]
    fn a_date_is_read_as_text() {
        let scenario = parse("model = 'm'\nduration = '1s'\ndescription = 2026-01-02".to_string(), &[]);
        assert_eq!(scenario.content.description, "2026-01-02");
    }

    #[test]
    fn the_template_is_valid_with_all_its_optional_keys_and_shows_each_section_of_models() {
        let optional = |line: &str| {
            let uncommented = line.strip_prefix('#').filter(|line| !line.starts_with(' '));
            uncommented.unwrap_or(line).to_string() + "\n"
        };
        let text: String = TEMPLATE.lines().map(optional).collect();
        let text = text.replace("\"requests.csv\"", "\"time\\n0s\\n1s\\n\"");
        let matrix =
            |file: &str| Ok(Matrix { file: file.to_string(), text: "region,A,B\nA,0,1\nB,1,0".to_string() });
        let parsed = Scenario::parse("template.toml".to_string(), String::new(), text.clone(), &[], matrix);
        parsed.map(|_| ()).expect("a valid scenario");
        let table: toml::Table = text.parse().expect("valid TOML");
        // The first four replace a model, `grade` is for tests of programs, and the last one for queues.
        let others = ["nodes", "files", "compose", "without", "grade", "times_follow"];
        assert!(
            Content::names().iter().filter(|key| !others.contains(key)).all(|key| table.contains_key(*key)),
            "{table:?}"
        );
    }
}
