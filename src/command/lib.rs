//! The command line, as a library function that runs it for the models of your own crate:
//!
//! ```no_run
//! fn main() -> std::process::ExitCode {
//!     netsplit_command::main(netsplit_models::all()) // or Models::default().with(YourModel)
//! }
//! ```
//!
//! [`model`] shows how to write a model. The manual, which `netsplit guide` prints, describes the commands and scenario files.

#![warn(unreachable_pub)]

mod arguments;
#[cfg(target_os = "wasi")]
mod browser;
mod commands;
mod consent;
mod inspection;
mod programs;
mod resolve;
mod results;
mod rules;
mod scenario_file;
mod settings;
mod source;
mod stored;
mod system;
mod usage;
mod varied;

pub use netsplit_scenario::{KnownBug, Models, model, parameters, scenarios, test::Scenario};

/// The items that netsplit's site, its build scripts and its tests need. They can change in any version.
#[doc(hidden)]
pub mod internal {
    pub use crate::commands::explore::{Looked, look_for};
    #[cfg(not(target_family = "wasm"))]
    pub use crate::results::book::book_chapter;
    pub use crate::results::change::Portable;

    /// The command for the playground.
    #[cfg(target_os = "wasi")]
    pub mod browser {
        pub use crate::browser::{main, parameters};
    }
}

use anyhow::Result;
use arguments::WithImages;
use clap::{CommandFactory, Parser, Subcommand};
use commands::{
    course, explain, explore, grade, history, list, maelstrom, merge, replay, run, shrink, sweep, template,
    zoo,
};
#[cfg(not(target_family = "wasm"))]
use commands::{guide, lab};
use netsplit::internal::tally::Status;
use netsplit_scenario::internal::file::shipped;
use netsplit_scenario::internal::runner::or_aborted;
use programs::with_programs;
use std::path::PathBuf;
use std::process::ExitCode;
use system::{interrupt, memory, terminal};

/// A deterministic simulator for distributed systems: one seed, one run.
#[derive(Parser)]
#[command(name = "netsplit", version, after_help = AFTER_HELP)]
struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
}

const AFTER_HELP: &str = "\
Commands take a model (paxos, raft, queue), a subject (2pc, cap), a scenario or a failure file.
A run that violates a check saves a failure file, as `netsplit run zoo/paxos_ignores_accepted` does.

Examples:
  netsplit run paxos --loss 10% --delay 10ms --fault 'crash acceptor-0 acceptor-1 at 0s for 2s'
  netsplit run raft --fault 'partition @leader | the rest at 2s for 3s'
  netsplit sweep raft --seeds 10 --vary replicas=3..5 --fault 'crash replica-0 replica-1 at 2s for 3s' --out out
  netsplit replay 2pc --seed 7 --set participants=5 --fault 'crash coordinator at 2s for 3s'

Exit status: 0 if no check is violated, 1 if one is, 2 for bad input or another error, 3 if a search is undecided, 130 after Ctrl-C.
`netsplit COMMAND --help` describes the flags of a command and shows an example. `netsplit guide` is the manual.";

/// The text that `netsplit` prints without arguments.
const START: &str = "\
netsplit is a deterministic simulator for distributed systems: one seed, one run.

Learn
  netsplit lab                       lessons in the browser: queues, two-phase commit, Paxos, CAP
  netsplit run paxos --loss 10%      runs a model on a bad network
  netsplit plot mm1                  draws the latency of a queue
  netsplit list                      the built-in models and scenarios

Simulate a scenario of your own
  netsplit template > my.toml        a scenario to edit
  netsplit run my.toml --out out     runs it, and writes figures and a trace viewer
  netsplit guide start               a short tutorial

Test your own system
  netsplit guide programs            unchanged programs, in any language
  netsplit guide test                a protocol in Rust

`netsplit guide` lists the pages of the manual, and `netsplit --help` all commands.";

#[derive(Subcommand)]
enum Command {
    /// Run a model or a scenario once
    #[command(after_help = "\
A fault without `for` lasts to the end of the run. Checks that must hold after all repairs are then inconclusive.
Example: netsplit run paxos_aws --seed 7 --out out")]
    Run(WithImages<run::Options>),
    /// Run many seeds to find failures, compare settings and draw figures
    #[command(after_help = "\
Exit status: 3 if a check that you asked for was never judged, clients never got an answer, or a record was unreadable.
Example: netsplit sweep paxos_duel --seeds 0..20 --vary backoff_high=5ms,50ms,100ms --out out")]
    Sweep(WithImages<sweep::Options>),
    /// Draw latency and availability: a sweep that only measures
    #[command(mut_args = sweep::plot::adapt, after_help = "\
Each row runs until its bands are narrow: --set precision=2% makes them narrower.
Exit status: 1 only if a run panics or cannot start.
Example: netsplit plot mm1 --vary utilization=0.1,0.3,0.5,0.7,0.9")]
    Plot(WithImages<sweep::Options>),
    /// Run a saved failure again and compare, or run a seed again
    #[command(after_help = "\
A failure file runs once, as it was saved: flags cannot change or shrink it, and --out writes figures only with --plot, and no summary.
Exit status: 0 if the failure is reproduced, 1 if not. With a scenario, as for `run`.
Example: netsplit replay zoo/commit_presumed --seed 3")]
    Replay(WithImages<replay::Options>),
    /// List the models and scenarios, or show one in detail
    #[command(after_help = "Example: netsplit list paxos")]
    List(list::Options),
    /// Print a scenario to start from: a short one for a model, or a built-in one
    #[command(after_help = "Example: netsplit template paxos > my.toml")]
    Template {
        /// A model or a scenario of `netsplit list`, or a failure file [default: an annotated example of all keys]
        scenario: Option<PathBuf>,
        #[command(flatten)]
        consent: consent::Consent,
    },
    /// Open a lesson or a scenario in the browser and change its runs, or publish it as a site
    #[command(after_help = "Examples:\n  netsplit lab paxos\n  netsplit lab my.md --out site")]
    #[cfg(not(target_family = "wasm"))]
    Lab(WithImages<lab::Options>),
    /// Print a page of the manual
    #[command(after_help = "Example: netsplit guide programs")]
    #[cfg(not(target_family = "wasm"))]
    Guide(guide::Options),
    /// Explain what caused a failure, or which single faults a run that passes would not survive
    #[command(
        after_help = "Examples:\n  netsplit explain zoo/commit_presumed --seed 3\n  netsplit explain paxos_ballot"
    )]
    Explain(WithImages<explain::Options>),
    /// Shrink a saved failure or a failing seed, and print it as a Rust test
    #[command(after_help = "Example: netsplit shrink zoo/commit_presumed --seed 3")]
    Shrink(WithImages<shrink::Options>),
    /// Search every order of events of a scenario, within bounds
    #[command(after_help = "\
The search has no time. Its faults are those of the flags above, and not those of the scenario.
Exit status: 0 if all checks hold, 1 if one is violated, 3 if a bound was reached first.
Example: netsplit explore zoo/commit_presumed --timers 3")]
    Explore(explore::Options),
    /// Check whether a recorded history is consistent, and show the violation if not
    #[command(after_help = "\
Exit status: 0 if the history is consistent, 1 if not, 3 if the time limit was exceeded.
Examples:
  netsplit history store/latest
  netsplit history etcd.log --spec cas-register --fail-is-answer --out violation.svg")]
    History(history::Options),
    /// Test a program that speaks Maelstrom's protocol, in any language
    #[command(subcommand)]
    Maelstrom(maelstrom::Command),
    /// Write starter code for a course on distributed systems, in the language of your students
    #[command(subcommand)]
    Course(course::Command),
    /// Test a student's program or a class, and give points
    #[command(after_help = "\
Exit status: 0 if all tests pass, 1 if not, 2 if the program cannot be tested.
Examples:
  netsplit grade .
  netsplit grade submissions --tests hidden --format csv
  netsplit grade submissions --tests hidden --part 1/4 --json")]
    Grade(grade::Options),
    /// Add up the parts of a sweep, or draw the figures of a finished sweep again
    #[command(after_help = "\
The result is that of a sweep on one machine, but searches get the effort of at most 10,000 seeds.
It names the parts that are missing.
Exit status: as for `sweep`, but 3 if parts are missing and no check is violated in the others.
Example: netsplit merge part-1 part-2 --out out")]
    Merge(WithImages<merge::Options>),
    /// Find and shrink the known bugs of the models
    #[command(after_help = "\
Exit status: 0 if every search finds its bug and the median failure is small: at most five faults and messages, and at
most two more than the smallest known cause. With --correct, 0 if no check is violated.
Example: netsplit zoo lock_no_fencing --repetitions 3")]
    Zoo(zoo::Options),
}

/// The exit status of a command.
#[derive(Clone, Copy)]
enum Exit {
    Success = 0,
    Violated = 1,
    /// The input is bad, or an output is missing.
    Error = 2,
    /// There is neither a violation nor the evidence for a pass.
    Undecided = 3,
    /// Stopped by a signal, after reporting what was finished.
    Interrupted = 130,
}

impl Exit {
    /// Returns the status with which the process ends. After a signal, the results may not be where a script expects them.
    fn settled(self) -> Exit {
        match self {
            Exit::Success | Exit::Undecided if interrupt::happened() => Exit::Interrupted,
            Exit::Success if terminal::has_lost_output() => Exit::Error,
            exit => exit,
        }
    }
}

impl From<Status> for Exit {
    fn from(status: Status) -> Exit {
        match status {
            Status::Passed => Exit::Success,
            Status::Undecided => Exit::Undecided,
            Status::Invalid => Exit::Error,
            Status::Failed => Exit::Violated,
            Status::Interrupted => Exit::Interrupted,
        }
    }
}

/// Checks the text of a failure file, and handles the events at the start of its run.
///
/// # Errors
/// If the file is invalid, if its run does not fit its scenario, or if it needs files or variables for which `netsplit replay`
/// would ask.
pub fn check_failure(models: &Models, text: &str) -> Result<()> {
    let models = &with_programs(models);
    netsplit_scenario::internal::failure::check(models, text, &|file, needed| {
        consent::refuse(models, file, needed)
    })
}

/// Runs the command line of this process with these models.
pub fn main(models: Models) -> ExitCode {
    let models = with_programs(&models);
    shipped::provide(models.scenarios());

    let arguments = match Arguments::try_parse() {
        Ok(arguments) => arguments,
        Err(error) => {
            let status = error.exit_code() as u8;
            usage::say(&models, Arguments::command(), error);
            return ExitCode::from(status);
        }
    };
    let Some(command) = arguments.command else {
        terminal::say(START);
        return ExitCode::SUCCESS;
    };
    interrupt::handle_signals();
    let work = || match command {
        #[cfg(not(target_family = "wasm"))]
        Command::Guide(options) => guide::guide(&models, &options, Arguments::command()),
        Command::List(options) => list::list(&models, &options),
        Command::Template { scenario, consent } => template::template(&models, scenario.as_deref(), &consent),
        Command::Run(options) => run::run(&models, &options.apply()),
        Command::Sweep(options) => sweep::sweep(&models, options.apply()),
        Command::Plot(options) => sweep::plot::plot(&models, options.apply()),
        Command::Merge(options) => merge::merge(&models, &options.apply()),
        Command::Explore(options) => explore::run(&models, &options),
        #[cfg(not(target_family = "wasm"))]
        Command::Lab(options) => lab::lab(&models, &options.apply()),
        Command::Explain(options) => explain::explain(&models, &options.apply()),
        Command::Replay(options) => replay::replay(&models, options.apply()),
        Command::History(options) => history::history(&options),
        Command::Maelstrom(maelstrom::Command::Test(options)) => maelstrom::test(&models, &options),
        Command::Course(command) => course::course(&command),
        Command::Grade(options) => grade::grade(&models, options),
        Command::Shrink(options) => shrink::shrink(&models, &options.apply()),
        Command::Zoo(options) => zoo::zoo(&models, &options),
    };
    let exit = memory::watch(|| or_aborted(work)).unwrap_or_else(|error| {
        terminal::say_aside(&format!("error: {error:#}"));
        Exit::Error
    });
    ExitCode::from(exit.settled() as u8)
}
