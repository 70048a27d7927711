//! The trace viewer: the HTML page of a run, and its exports to other tools. Users know it as `simulation::page`.
//!
//! The scripts and styles are in `web/`, and `format.md` describes the JSON that they read.

mod annotations;
mod captions;
mod cause;
mod excerpt;
mod export;
pub(crate) mod json;
mod lab;
mod lesson;
mod recording;
mod slider;
mod station;
#[cfg(feature = "plot")]
mod sweep;
mod trace;

use crate::observe::account::Entry;
pub use crate::observe::trace::{Explanation, Label, Symptom};
use crate::properties::judge::{CUT, Checked};
use crate::properties::origin::ViolationKind;
pub use annotations::Annotations;
pub use captions::events;
pub use excerpt::Excerpts;
pub use export::Format;
#[cfg(feature = "plot")]
pub(crate) use export::sequence;
use json::Json;
pub use lab::{LabPage, Parameter, Simulator};
pub use lesson::{Anomaly, Caption, Moment, Point, Task, TaskControls};
pub use recording::{Recording, annotations, explain, has_station};
pub use slider::{Reading, Stop};
#[cfg(feature = "plot")]
pub use sweep::{base64, packed_run, sweep_page};

/// A run and what is known about it.
#[derive(Clone, Debug, Default)]
pub struct Run {
    /// The name of its tab, if a page has several runs.
    pub name: String,
    /// The seed.
    pub seed: u64,
    /// The lines of the [`Case`](crate::check::shrink::Case) that gives this run.
    pub case: String,
    /// The [digest](crate::observe::digest) of the run, if it was observed.
    pub digest: String,
    /// The command that repeats it.
    pub command: String,
    /// The source of a test that repeats it.
    pub test: String,
    /// Figures, by their names.
    pub figures: Vec<(String, String)>,
    /// What happened.
    pub recording: Recording,
}

/// A page with one or more runs of a scenario.
#[derive(Clone, Debug, Default)]
pub struct Page {
    /// The title.
    pub title: String,
    /// A description in a sentence or two.
    pub about: String,
    /// Figures of more than these runs, by their names.
    pub figures: Vec<(String, String)>,
    /// The runs. The page opens with the first.
    pub runs: Vec<Run>,
    /// The names and addresses of other pages.
    pub links: Vec<(String, String)>,
}

impl Run {
    /// Returns the run as JSON. The [module](crate::simulation::page) describes the format.
    pub fn to_json(&self) -> String {
        let mut json = Json::default();
        self.write(&mut json);
        json.0
    }

    fn is_long(&self) -> bool {
        self.to_json().len() > LONGEST
    }

    fn fails(&self) -> bool {
        !self.recording.annotations.checks.iter().all(Checked::holds)
    }

    fn write(&self, json: &mut Json) {
        let annotations = &self.recording.annotations;
        json.object(&[
            ("name", &|json| json.text(&self.name)),
            ("seed", &|json| json.text(&self.seed.to_string())),
            ("case", &|json| json.text(&self.case)),
            ("caseSentences", &|json| json.texts(&self.recording.case)),
            ("digest", &|json| json.text(&self.digest)),
            ("command", &|json| json.text(&self.command)),
            ("test", &|json| json.text(&self.test)),
            ("checks", &|json| json.list(0..annotations.checks.len(), |json, i| self.write_check(json, i))),
            ("figures", &|json| write_figures(json, &self.figures)),
            ("point", &|json| match &annotations.point {
                Some(point) => Point::write(json, point),
                None => json.plain("null"),
            }),
            ("outcome", &|json| json.list(&annotations.outcome, |json, line| json.text(line))),
            ("outcomeAt", &|json| json.plain(annotations.outcome_at.as_nanoseconds())),
            ("captions", &|json| self.recording.write_captions(json)),
            ("sketch", &|json| json.plain(self.recording.sketch.as_deref().unwrap_or("null"))),
            ("stop", &|json| slider::write_stop(json, annotations.stop.as_ref())),
            ("excerpt", &|json| match self.recording.since {
                Some(since) => json.object(&[("since", &|json| json.plain(since.as_nanoseconds()))]),
                None => json.plain("null"),
            }),
            ("station", &|json| {
                let Recording { schedule, sketch, .. } = &self.recording;
                schedule.write(json, sketch.is_some() || annotations.stop.is_some());
            }),
            ("account", &|json| json.list(&annotations.account, Entry::write)),
            ("cause", &|json| self.recording.write_cause(json)),
            ("hidesIds", &|json| json.plain(self.recording.hides_ids)),
            ("moments", &|json| json.list(&annotations.moments, Moment::write)),
            ("prices", &|json| json.list(&annotations.anomalies, Anomaly::write)),
            ("tasks", &|json| json.list(&annotations.tasks, Task::write)),
            ("recording", &|json| self.recording.write(json)),
        ]);
    }

    fn write_check(&self, json: &mut Json, index: usize) {
        let annotations = &self.recording.annotations;
        let check = &annotations.checks[index];
        let inconclusive = annotations.inconclusive.get(index).and_then(Option::as_ref);

        let mut breach = check.breach.clone().unwrap_or_default();
        let has_reason = inconclusive.is_some() || breach.origin.kind != ViolationKind::False;
        if let Some(why) = inconclusive {
            breach.how.clone_from(why);
        } else if !check.is_judged() {
            breach.how = self.recording.lasting_faults().unwrap_or(CUT.to_string());
        }

        json.object(&[
            ("name", &|json| json.text(&check.name)),
            ("when", &|json| json.text(check.when.word())),
            ("holds", &|json| json.plain(check.holds())),
            ("judged", &|json| json.plain(check.is_judged() && inconclusive.is_none())),
            ("reached", &|json| json.plain(check.reached)),
            ("at", &|json| json.plain(breach.at.as_nanoseconds())),
            ("how", &|json| json.text(&breach.how)),
            ("hasReason", &|json| json.plain(has_reason)),
            ("drawing", &|json| json.text(&breach.drawing)),
            ("moments", &|json| lesson::write_moments(json, &breach.moments)),
        ]);
    }
}

fn write_figures(json: &mut Json, figures: &[(String, String)]) {
    json.list(figures, |json, (name, svg)| {
        json.object(&[("name", &|json| json.text(name)), ("svg", &|json| json.text(svg))]);
    });
}

/// The modules of the page's script. Each imports only those before it.
const MODULES: &[&str] = &[
    include_str!("web/view/dom.js"),
    include_str!("web/run/format.js"),
    include_str!("web/run/debug.js"),
    include_str!("web/run/recording.js"),
    include_str!("web/run/operations.js"),
    include_str!("web/run/faults.js"),
    include_str!("web/run/kinds.js"),
    include_str!("web/run/words.js"),
    include_str!("web/run/story.js"),
    include_str!("web/controls/story.js"),
    include_str!("web/controls/account.js"),
    include_str!("web/run/states.js"),
    include_str!("web/run/causes.js"),
    include_str!("web/run/excerpt.js"),
    include_str!("web/run/hues.js"),
    include_str!("web/run/messages.js"),
    include_str!("web/run/queues.js"),
    include_str!("web/run/station.js"),
    include_str!("web/run/jobs.js"),
    include_str!("web/run/gauges.js"),
    include_str!("web/run/anomalies.js"),
    include_str!("web/run/captions.js"),
    include_str!("web/run/run.js"),
    include_str!("web/run/compare.js"),
    include_str!("web/run/effect.js"),
    include_str!("web/controls/case.js"),
    include_str!("web/controls/changes.js"),
    include_str!("web/controls/tasks.js"),
    include_str!("web/view/filter.js"),
    include_str!("web/view/time.js"),
    include_str!("web/view/view.js"),
    include_str!("web/view/pen.js"),
    include_str!("web/diagram/columns.js"),
    include_str!("web/diagram/names.js"),
    include_str!("web/diagram/plot.js"),
    include_str!("web/diagram/rows.js"),
    include_str!("web/diagram/closeup.js"),
    include_str!("web/view/sentence.js"),
    include_str!("web/diagram/heads.js"),
    include_str!("web/diagram/queues.js"),
    include_str!("web/diagram/arrows.js"),
    include_str!("web/diagram/bars.js"),
    include_str!("web/diagram/chart.js"),
    include_str!("web/diagram/gauges.js"),
    include_str!("web/diagram/timeline.js"),
    include_str!("web/diagram/pointer.js"),
    include_str!("web/diagram/verdict.js"),
    include_str!("web/diagram/stage.js"),
    include_str!("web/diagram/countdown.js"),
    include_str!("web/diagram/sketch.js"),
    include_str!("web/controls/comparison.js"),
    include_str!("web/controls/cause.js"),
    include_str!("web/controls/events.js"),
    include_str!("web/controls/keys.js"),
    include_str!("web/controls/legend.js"),
    include_str!("web/controls/link.js"),
    include_str!("web/controls/cuts.js"),
    include_str!("web/controls/actions.js"),
    include_str!("web/controls/menu.js"),
    include_str!("web/controls/logs.js"),
    include_str!("web/controls/moment.js"),
    include_str!("web/diagram/overview.js"),
    include_str!("web/controls/outcome.js"),
    include_str!("web/controls/panel.js"),
    include_str!("web/controls/question.js"),
    include_str!("web/controls/steps.js"),
    include_str!("web/controls/player.js"),
    include_str!("web/controls/results.js"),
    include_str!("web/controls/values.js"),
    include_str!("web/controls/setup.js"),
    include_str!("web/controls/slider.js"),
    include_str!("web/controls/source.js"),
    include_str!("web/diagram/line.js"),
    include_str!("web/diagram/schedule.js"),
    include_str!("web/controls/clock.js"),
    include_str!("web/controls/station.js"),
    include_str!("web/view/frame.js"),
    include_str!("web/view/theme.js"),
    include_str!("web/main.js"),
];

const STYLE: &str = concat!(
    include_str!("web/base.css"),
    include_str!("web/style.css"),
    include_str!("web/plain.css"),
    include_str!("web/station.css")
);

/// Joins the modules to one script, which works in a page opened as a file. Comments and indentation are left out.
fn script(modules: &[&str]) -> String {
    let is_comment = |line: &str| {
        let whole = line.starts_with("/*") && (line.ends_with("*/") || !line.contains("*/"));
        whole || line.starts_with("//") || line.starts_with('*')
    };
    let lines = modules.iter().flat_map(|module| module.lines()).map(str::trim_start);
    let code = lines.filter(|line| !line.starts_with("import ") && !is_comment(line));
    code.flat_map(|line| [line.strip_prefix("export ").unwrap_or(line), "\n"]).collect()
}

/// If a page begins with a failure of at most this length, longer runs get pages of their own, so that the first page
/// is small enough to share.
const LONGEST: usize = 100_000;

impl Page {
    /// Returns the files of the page: `NAME.html`, and `NAME-2.html` and so on for later runs that are long.
    pub fn to_files(mut self, name: &str) -> Vec<(String, String)> {
        let first_file = format!("{name}.html");
        if !self.runs.first().is_some_and(|run| run.fails() && !run.is_long()) {
            return vec![(first_file, self.to_html())];
        }

        let mut files = Vec::new();
        for place in (1..self.runs.len()).rev() {
            if !self.runs[place].is_long() {
                continue;
            }
            let run = self.runs.remove(place);
            let file = format!("{name}-{}.html", place + 1);
            self.links.push((run.name.clone(), file.clone()));
            let links = vec![(self.runs[0].name.clone(), first_file.clone())];
            files.push((file, Page { runs: vec![run], links, ..self.clone() }.to_html()));
        }
        files.insert(0, (first_file, self.to_html()));
        files
    }

    /// Returns the page as an HTML document that needs no other file.
    pub fn to_html(&self) -> String {
        self.to_html_with(&|json| json.plain("null"))
    }

    fn to_html_with(&self, write_lab: &dyn Fn(&mut Json)) -> String {
        let mut data = Json::default();
        data.object(&[
            ("title", &|json| json.text(&self.title)),
            ("about", &|json| json.text(&self.about)),
            ("engine", &|json| json.plain(crate::base::ENGINE)),
            ("figures", &|json| write_figures(json, &self.figures)),
            ("runs", &|json| json.list(&self.runs, |json, run| run.write(json))),
            ("links", &|json| {
                json.list(&self.links, |json, (name, url)| {
                    json.object(&[("name", &|json| json.text(name)), ("url", &|json| json.text(url))]);
                });
            }),
            ("lab", write_lab),
        ]);
        include_str!("web/index.html")
            .replace("/* style */", &Vec::from_iter(STYLE.lines().map(str::trim_start)).join("\n"))
            .replace("/* script */", &script(MODULES))
            .replace("/* data */", &data.0)
    }
}
