//! Reads the words of `--fault` for a step of a script.

use crate::file::Scenario;
use crate::file::overrides::{ADD_FAULT, Setting};
use anyhow::{Result, bail, ensure};
use netsplit::fault::Fault;
use netsplit::simulation::World;
use netsplit::simulation::time::{Duration, Time};

/// A scenario that only has to be longer than any fault.
const ENDLESS: &str = "model = \"script\"\nduration = \"10000h\"\n";

/// Returns the faults of a line without targets, and how long they last.
pub(super) fn read(line: &str, world: &World) -> Result<(Vec<Fault>, Option<Duration>), String> {
    try_read(line, world).map_err(|error| format!("{error:#}"))
}

fn try_read(line: &str, world: &World) -> Result<(Vec<Fault>, Option<Duration>)> {
    let setting = Setting::new("apply", &format!("{ADD_FAULT}{line}"));
    let no_table = |_: &str| bail!("a fault has no table");
    let scenario = Scenario::parse(String::new(), String::new(), ENDLESS.to_string(), &[setting], no_table)?;
    scenario.refuse_faults_of_programs()?;

    let fault = scenario.file_faults(world, &[])?.pop().expect("the setting has added a fault");
    ensure!(
        fault.at == Time::ZERO && fault.trigger.is_none(),
        "a step happens now, so it takes no `at` or `when`; call `wait` or `until` before it"
    );
    Ok((fault.faults, fault.until.map(|until| until - Time::ZERO)))
}
