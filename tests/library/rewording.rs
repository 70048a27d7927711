//! Shrinking does not depend on the words of a violation.

use netsplit::check::Sweep;
use netsplit::check::shrink::{Shrunk, ViolationKind};
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::simulation::time::Time;

/// The words in which a system and its checks complain.
#[derive(Clone, Copy, Debug, Hash)]
enum Wording {
    Constant,
    /// Complaints about different times have no word in common.
    Varying,
}

impl Wording {
    fn complain(self, about: Time) -> String {
        match self {
            Wording::Constant => "the register has lost its value".to_string(),
            Wording::Varying => {
                let digits =
                    Vec::from_iter((0..50).map(|index| format!("{}{index:03}", about.as_nanoseconds())));
                digits.join(" ").bytes().map(as_letter).collect()
            }
        }
    }
}

fn as_letter(digit: u8) -> char {
    char::from(if digit.is_ascii_digit() { digit - b'0' + b'a' } else { digit })
}

/// A register that loses its value in a crash.
#[derive(Clone, Debug, Hash)]
struct Register {
    lost_at: Option<Time>,
    /// The words of its panic at a restart, if it panics.
    panics: Option<Wording>,
}

impl Process for Register {
    type Message = ();
    type Timer = ();

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.lost_at = Some(ctx.true_time());
        if let Some(wording) = self.panics {
            panic!("{}", wording.complain(ctx.true_time()));
        }
    }
}

fn registers(panics: Option<Wording>) -> Sweep<'static> {
    let scenario = move |seed| {
        let mut sim = Simulation::<()>::new(seed);
        for name in ["a", "b", "c"] {
            sim.add(name, Register { lost_at: None, panics });
        }
        sim
    };
    netsplit::check(scenario).seeds(0..20).search_states(0).faults(nemesis::crashes().until(seconds(10)))
}

fn nothing_is_lost(wording: Wording) -> impl Fn(&World) -> Result<(), String> + Send + Sync {
    move |world| match world.each::<Register>().find_map(|register| register.lost_at) {
        Some(at) => Err(wording.complain(at)),
        None => Ok(()),
    }
}

fn shrink(sweep: &Sweep<'_>) -> Shrunk {
    let seed = sweep.report().violation.expect("a register restarts").seed;
    sweep.shrink(seed).expect("the seed fails").shrunk
}

#[track_caller]
fn assert_shrinks_alike(kind: ViolationKind, sweep: impl Fn(Wording) -> Sweep<'static>) {
    let constant = shrink(&sweep(Wording::Constant));
    let varying = shrink(&sweep(Wording::Varying));

    assert_eq!(constant.case.items(), 1, "{}", constant.case);
    assert_eq!(varying.case.to_string(), constant.case.to_string());
    assert_eq!(varying.runs, constant.runs);
    assert_eq!(varying.failure.origin.kind, kind);
}

#[test]
fn the_error_of_a_safety_property_does_not_matter() {
    let sweep = |wording| registers(None).always("nothing is lost", nothing_is_lost(wording));
    assert_shrinks_alike(ViolationKind::Error, sweep);
}

#[test]
fn the_error_of_a_liveness_property_does_not_matter() {
    let sweep = |wording| registers(None).converges_to("nothing is lost", nothing_is_lost(wording));
    assert_shrinks_alike(ViolationKind::Liveness, sweep);
}

#[test]
fn the_message_of_a_panic_does_not_matter() {
    assert_shrinks_alike(ViolationKind::Panic, |wording| registers(Some(wording)));
}
