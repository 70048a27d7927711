//! Reports call nodes by their names, which change neither verdicts nor users' values.

use netsplit::check::shrink::Case;
use netsplit::check::{Sweep, Violation};
use netsplit::prelude::*;
use netsplit::simulation::Names;

/// Greets its peer, and remembers who has greeted it.
#[derive(Clone, Debug, Default, Hash)]
struct Greeter {
    peer: Option<NodeId>,
    greeted_by: Option<NodeId>,
    /// The id of that node as text.
    text: String,
}

impl Process for Greeter {
    type Message = &'static str;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        if let Some(peer) = self.peer {
            ctx.send(peer, "hello");
        }
    }

    fn on_message(&mut self, from: NodeId, _: &'static str, ctx: &mut Context<Self>) {
        (self.greeted_by, self.text) = (Some(from), from.to_string());
        ctx.note(format_args!("meets {from}"));
    }
}

fn greeters(seed: u64) -> Simulation<&'static str> {
    let mut sim = Simulation::new(seed);
    let host = sim.add("host", Greeter::default());
    sim.add("guest", Greeter { peer: Some(host.id()), ..Greeter::default() });
    sim
}

fn host(world: &World) -> &Greeter {
    world.get(NodeId::new(0)).expect("the host is up")
}

fn violation(sweep: Sweep<'_>) -> Option<Violation> {
    sweep.seeds(0..1).report().violation
}

#[test]
fn ids_become_names_and_strings_stay() {
    let sweep = netsplit::check(greeters).always("alone", |world| match host(world) {
        Greeter { greeted_by: Some(guest), text, .. } => Err(format!("{guest} signs as {text}")),
        _ => Ok(()),
    });

    let Violation { how, scene, .. } = violation(sweep).expect("the guest greets");
    assert!(how.starts_with("guest signs as n1,"), "{how}");
    for part in ["host gets \"hello\" from guest", "None -> guest", "\"\" -> \"n1\"", "\"meets guest\""] {
        assert!(scene.story.contains(part), "{part}: {scene}");
    }
}

#[test]
fn a_reason_that_depends_on_the_memory_has_names() {
    let sweep = netsplit::check(greeters).always_remembering("unchanged", None, |before, world| {
        let now = host(world).greeted_by;
        match before.replace(now) {
            Some(before) if before != now => Err(format!("{now:?} is new")),
            _ => Ok(()),
        }
    });

    let how = violation(sweep).expect("the guest greets").how;
    assert!(how.starts_with("Some(guest) is new"), "{how}");
}

#[test]
fn a_check_that_compares_printed_ids_keeps_its_verdict() {
    let is_n1 = |world: &World| host(world).greeted_by.map(|guest| guest.to_string() == "n1");

    assert!(violation(netsplit::check(greeters).always("n1", |world| is_n1(world) != Some(false))).is_none());
    assert!(
        violation(netsplit::check(greeters).always("no n1", |world| is_n1(world) != Some(true))).is_some()
    );
}

#[test]
fn a_case_is_described_with_names_and_stored_with_ids() {
    let stored = "seed 3\ndelay of all 10ms\ncrash n0 at 1s until 2s\ndrop n1>n0#4 (Hello)\nwithout n1\noperations of n0: 368 at 6s";
    let case: Case = stored.parse().expect("a case");

    let described = [
        "seed 3",
        "crash host at 1s until 2s",
        "message 4 from guest to host (Hello) is dropped",
        "all other messages take 10ms",
        "host runs 1 operation, at 6s",
        "guest never starts",
    ];
    assert_eq!(case.describe(&Names::of(greeters(0).world())), described);
    assert_eq!(case.to_string(), stored);
}
