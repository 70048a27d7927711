//! The text of a replay line gives the run of its case, for generated cases that are whole or partly shrunk.

use super::Reported;
use crate::base::clock::Offset;
use crate::base::test_sizes::sized;
use crate::base::time::Time;
use crate::faults::fault::{DiskFault, Edit, Fault, LinkFault};
use crate::network::links::Links;
use crate::prelude::*;
use crate::replay::finding::Finding;
use crate::replay::regressions::Kept;
use crate::replay::shrink::{Options, Shrinking};
use crate::run::case::{Base, Case, Drawn, FaultInterval, Redraw};
use crate::run::experiment::{Run, Stop, Trial};
use crate::testing::Sweep;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

#[derive(Clone, Debug, Hash)]
enum Message {
    Ping,
    Pong,
}

/// Pings a random node at each tick. So a change of the run gives the addresses of messages other kinds.
#[derive(Clone, Debug, Default, Hash)]
struct Peer {
    pongs: u64,
}

impl Process for Peer {
    type Message = Message;
    type Timer = &'static str;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer("a; (b)", milliseconds(50));
    }

    fn on_timer(&mut self, _: &str, ctx: &mut Context<Self>) {
        let peer = NodeId::new(ctx.choose(4) as _);
        ctx.send(peer, Message::Ping);
        self.on_start(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Ping => ctx.send(from, Message::Pong),
            Message::Pong => self.pongs += 1,
        }
    }
}

fn sweep() -> Sweep<'static> {
    let peers = |seed| {
        let mut sim = Simulation::new(seed);
        sim.set_loss(0.1);
        sim.add_group("peer", 4, |_, _| Peer::default());
        sim.edit(Edit::duplicate("n1>n0#1", milliseconds(30)));
        sim
    };
    crate::testing::check(peers).duration(seconds(2)).always_of_each("few", |peer: &Peer| peer.pongs < 15)
}

fn fault(random: &mut ChaCha8Rng) -> Fault {
    let node = NodeId::new(random.random_range(1..4));
    let links = Links { from: vec![NodeId::new(0)], to: vec![node], one_way: random.random() };
    let by = nanoseconds(random.random_range(1..300_000_000));
    match random.random_range(0..14) {
        0 => Fault::Crash(node),
        1 => Fault::Kill(node),
        2 => Fault::Pause(node),
        3 => Fault::Wipe(node),
        4 => Fault::Terminate { node, grace: by },
        5 => Fault::Partition(links),
        6 => Fault::SlowLinks { links, by },
        7 => Fault::Link { links, fault: LinkFault::loss(random.random()) },
        8 => Fault::Link { links, fault: LinkFault::duplication(random.random()) },
        9 => Fault::Throttle { links, bytes_per_second: random.random_range(1..100_000) },
        10 => Fault::JumpClock { node, by: Offset::behind(by) },
        11 => Fault::DriftClock { node, parts_per_million: random.random_range(-500_000..0) },
        12 => Fault::Disk { node, fault: DiskFault::Slow(by) },
        _ => Fault::FireEarly { node, timer: "\"a; (b)\"".to_string() },
    }
}

fn generate(seed: u64) -> Case {
    let random = &mut ChaCha8Rng::seed_from_u64(seed);
    let bases = [Base::Drawn, Base::Lossless, Base::Constant(nanoseconds(random.random_range(1..9_000_000)))];
    let mut case = Case { seed, base: bases[random.random_range(0..3)], ..Case::default() };

    for _ in 0..random.random_range(0..6) {
        let at = Time::from_nanoseconds(random.random_range(0..1_000_000_000));
        let until = at + nanoseconds(random.random_range(1..500_000_000));
        case.faults.push(FaultInterval {
            at,
            until: random.random_bool(0.8).then_some(until),
            fault: fault(random),
        });
    }
    for number in 1..random.random_range(1..15) {
        let address = format!("n{}>n0#{number}", random.random_range(1..4));
        let delay = nanoseconds(random.random_range(0..200_000_000));
        let edits = [Edit::drop(&address), Edit::delay(&address, delay), Edit::duplicate(&address, delay)];
        let kind =
            [None, Some("Ping"), Some("Pong"), Some("")][random.random_range(0..4)].map(str::to_string);
        case.edits.push(Edit { kind, ..edits[random.random_range(0..3)].clone() });
    }
    if random.random_bool(0.2) {
        case.absent.insert(NodeId::new(3));
        case.redraws.push(Redraw { what: Drawn::Number(NodeId::new(1), 2), seed: random.random() });
    }
    case
}

fn run(sweep: &Sweep<'_>, case: &Case) -> (Run, String) {
    let mut digest = None;
    let trial = Trial { stop: Stop::AtFirst, ..Trial::case(case) };
    let run = sweep.experiment.run(&trial, &mut |sim| digest = Some(sim.observe_digest())).expect("it fits");
    let digest = run.sim.observer(digest.expect("attached")).to_string();
    (run, digest)
}

/// Checks the replay line and the kept file of a case, and returns its run.
fn assert_survives_printing(sweep: &Sweep<'_>, case: &Case) -> Run {
    let (original, digest) = run(sweep, case);

    let line =
        Reported { case: case.clone(), sweep: 2, duration: None, check: Some(r"a; b\".into()) }.to_string();
    assert_eq!(run(sweep, &Reported::parse(&line).expect(&line).case).1, digest, "{line}");

    let file = Kept::new(&sweep.experiment, case, "few").expect("it fits").text(original.sim.world());
    assert_eq!(run(sweep, &sweep.read_kept(&file).expect(&file).case).1, digest, "{file}");
    original
}

#[test]
fn a_printed_case_has_the_digest_of_the_original() {
    let sweep = sweep();
    let mut partly_shrunk = 0;
    for seed in 0..sized(100, 3_000) {
        let case = generate(seed);
        let Some(violated) = assert_survives_printing(&sweep, &case).violated().cloned() else { continue };

        let mut finding = Finding::new(&sweep.experiment, None, case, violated);
        finding.shrink(&sweep.experiment, &Shrinking::new(Options { runs: 1 + seed % 8, threads: 1 }));
        let shrunk = finding.shrunk.expect("it fails again");
        partly_shrunk += u32::from(!shrunk.is_minimal && !shrunk.case.edits.is_empty());

        let run = assert_survives_printing(&sweep, &shrunk.case);
        assert!(run.stale().iter().all(|edit| !shrunk.case.edits.contains(edit)), "{}", shrunk.case);
    }
    assert!(partly_shrunk > 20, "only {partly_shrunk} cases have kept an edit");
}
