//! `--diagram`: the space-time diagram of a whole run, in the terminal.

use crate::system::terminal::say_document;
use anyhow::{Result, anyhow};
use netsplit::internal::experiment::Trial;
use netsplit::internal::report::Document;
use netsplit::observe::story::Story;
use netsplit::simulation::Names;
use netsplit_scenario::internal::runner::{Runner, reason};

/// Runs a trial, and prints its diagram and an empty line.
pub(crate) fn say_diagram(runner: &Runner, trial: &Trial<'_>) -> Result<()> {
    let mut story = None;
    let run = runner.experiment.run(trial, &mut |sim| story = Some(sim.observe(Story::whole())));
    let run = run.map_err(|check| anyhow!("{}", reason(&check)))?;
    let story = run.sim.observer(story.expect("the observer was attached"));

    let mut document = Document::default();
    Names::of(run.sim.world()).scope(|| document.story(story));
    if document.render(None).trim().is_empty() {
        document = "nothing to draw: no message arrives and no timer fires".into();
    }
    document.prose("");
    say_document(&document);
    Ok(())
}
