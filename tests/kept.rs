//! Kept failures survive edits of their model, and the printed replay line replays.
//!
//! The model is an outbox: a relay polls for orders and publishes each until billing confirms it. Billing writes the charge
//! and the key of the order one after the other, so a crash between the two charges twice.

use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::service::{Async, Node, Request};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

#[derive(Clone, Debug, Hash)]
enum Message {
    Publish(u64),
    Published(u64),
}

#[derive(Clone, Debug, Default, Hash)]
struct Billing {
    charges: u64,
    keys: u64,
    is_fixed: bool,
}

impl Process for Billing {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.keys = ctx.read("keys").expect("a number").unwrap_or_default();
        let charges = ctx.read("charges").expect("a number").unwrap_or_default();
        self.charges = if self.is_fixed { self.keys } else { charges };
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Publish(order) = message else { return };
        if order > self.keys {
            (self.charges, self.keys) = (self.charges + 1, order);
            ctx.write("charges", &self.charges);
            ctx.write("keys", &self.keys);
            ctx.sync();
        }
        ctx.send(from, Message::Published(order));
    }
}

#[derive(Clone, Debug, Hash)]
struct Relay {
    billing: NodeId,
    poll: u64,
    order: u64,
}

impl Process for Relay {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), milliseconds(self.poll));
    }

    fn on_message(&mut self, _: NodeId, message: Message, _: &mut Context<Self>) {
        if let Message::Published(order) = message {
            self.order = self.order.max(order + 1);
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        ctx.send(self.billing, Message::Publish(self.order));
        self.on_start(ctx);
    }
}

/// Returns a sweep of the model with the edits that `edits` names.
fn sweep(edits: &str) -> netsplit::check::Sweep<'_> {
    let outbox = |seed| {
        let mut sim = Simulation::new(seed);
        if edits.contains("node") {
            sim.add("audit", Billing::default());
        }
        let names = [("rename", "payments"), ("odd", "n0 `at` (1),\n{#}")];
        let name = names.iter().find(|(edit, _)| edits.contains(edit)).map_or("billing", |(_, name)| name);
        let billing = sim.add(name, Billing { is_fixed: edits.contains("fix"), ..Billing::default() }).id();
        let poll = if edits.contains("poll") { 40 } else { 50 };
        sim.add_client_running("relay", Relay { billing, poll, order: 1 });
        sim
    };
    let events = if edits.contains("long") { 500_000 } else { 20_000 };
    let sweep = netsplit::check(outbox).search_states(0).regression_events(events);
    sweep.always_of_each("an order is charged once", |billing: &Billing| {
        billing.charges <= billing.keys || billing.keys == 0
    })
}

/// Like `sweep`, with async nodes and calls.
fn service(edits: &str) -> netsplit::check::Sweep<'_> {
    #[derive(Clone, Debug, Hash)]
    struct Publish(u64);
    impl Request for Publish {
        type Response = ();
    }
    let (is_fixed, poll) = (edits.contains("fix"), if edits.contains("poll") { 40 } else { 50 });
    let billing = async move |node: Node<bool>| {
        let read = move |name| node.read::<u64>(name).expect("a number").unwrap_or_default();
        node.state(|is_torn| *is_torn = !is_fixed && read("charges") != read("keys"));
        let charge = async move |Publish(order)| {
            node.write("charges", &order);
            node.write("keys", &order);
            node.sync().await;
        };
        node.server(charge).await;
    };
    let relay = async move |node: Node| {
        for order in 1..u64::MAX {
            node.sleep(milliseconds(poll)).await;
            _ = node.call(node.find("billing"), Publish(order)).timeout(milliseconds(20)).await;
        }
    };
    let outbox = move |seed| {
        let mut sim = Simulation::new(seed);
        if edits.contains("node") {
            sim.add("audit", Async::with_state(false, billing));
        }
        sim.add("billing", Async::with_state(false, billing));
        sim.add_client_running("relay", Async::new(relay).endless());
        sim
    };
    let sweep = netsplit::check(outbox).regression_events(20_000);
    sweep.always_of_each("an order is charged once", |is_torn: &Async<bool>| !**is_torn)
}

/// Passes a rumour on to all others, once.
#[derive(Clone, Debug, Hash)]
struct Peer {
    all: Vec<NodeId>,
    knows: bool,
}

impl Process for Peer {
    type Message = ();
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        if ctx.id() == self.all[0] {
            ctx.set_timer((), milliseconds(100));
        }
    }

    fn on_message(&mut self, _: NodeId, (): (), ctx: &mut Context<Self>) {
        self.on_timer((), ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        if !std::mem::replace(&mut self.knows, true) {
            self.all.iter().for_each(|peer| ctx.send(*peer, ()));
        }
    }
}

fn flood() {
    let peers = |seed| {
        let mut sim = Simulation::new(seed);
        sim.add_group("peer", 3, |_, all| Peer { all: all.to_vec(), knows: false });
        sim
    };
    let sweep = netsplit::check(peers).faults(nemesis::partitions().until(seconds(5))).seeds(0..1);
    sweep.eventually_after_heal("all know", |world| world.each::<Peer>().all(|peer| peer.knows)).run();
}

/// Does nothing unless a test below runs it in another process.
#[test]
fn outbox() {
    let Ok(edits) = env::var("NETSPLIT_TEST_EDITS") else { return };
    if edits.contains("second") {
        netsplit::check(Simulation::<()>::new).seeds(0..1).run();
    }
    if edits.contains("first") {
        sweep(&edits).duration(seconds(3)).seeds(0..1).run();
        return netsplit::check(Simulation::<()>::new).seeds(0..1).run();
    }
    if edits.contains("thread") {
        return std::thread::spawn(move || sweep(&edits).seeds(0..1).always("never", |_| false).run())
            .join()
            .unwrap();
    }
    if edits.contains("another") {
        let is_few = |billing: &Billing| billing.keys < 3;
        return sweep(&edits).duration(seconds(3)).always_of_each("orders are few", is_few).run();
    }
    if edits.contains("late") {
        let is_early = |world: &World| world.each::<Billing>().count() == 0;
        return sweep(&edits).regression_events(0).always("billing is down", is_early).run();
    }
    if edits.contains("flood") {
        return flood();
    }
    if edits.contains("gentle") {
        let gentle = sweep(&edits).always("faults are short and one at a time", |world| {
            let faulty = world.ids().filter(|node| !world.is_up(*node) || world.is_paused(*node)).count();
            let is_short = |began| world.now().since(began) <= milliseconds(100);
            faulty == 0 || faulty == 1 && world.last_fault().is_some_and(is_short)
        });
        return gentle.duration(seconds(1)).seeds(0..1).run();
    }
    let sweep = if edits.contains("async") { service } else { sweep };
    match edits.contains("search") {
        true => sweep(&edits).faults(nemesis::crashes().until(seconds(3))).seeds(0..2_000).run(),
        // Without faults, only the kept failure can fail.
        false => sweep(&edits).duration(seconds(3)).seeds(0..1).run(),
    }
}

/// A directory in which `outbox` runs and keeps its failures.
struct Project(PathBuf);

impl Project {
    /// Keeps a failure.
    fn new(name: &str, edits: &str) -> Project {
        let project = Project(Path::new(env!("CARGO_TARGET_TMPDIR")).join("kept").join(name));
        let _ = fs::remove_dir_all(&project.0);
        fs::create_dir_all(project.0.join("tests")).expect("a directory");
        fs::write(project.0.join(file!()), "").expect("a file");
        project.fails(&format!("search keep {edits}"), "kept as");
        project
    }

    fn file(&self) -> PathBuf {
        let mut files = fs::read_dir(self.0.join("tests/regressions")).expect("a directory");
        files.next().expect("a kept failure").expect("a file").path()
    }

    fn text(&self) -> String {
        fs::read_to_string(self.file()).expect("a text")
    }

    fn write(&self, text: &str) {
        fs::write(self.file(), text).expect("it can be written");
    }

    fn run(&self, edits: &str) -> (bool, String) {
        let mut command = Command::new(env::current_exe().expect("this test"));
        command.args(["outbox", "--nocapture"]).current_dir(&self.0);
        command.env("NETSPLIT_TEST_EDITS", edits).env("RUST_BACKTRACE", "0").env_remove("NETSPLIT_KEEP");
        if edits.contains("keep") {
            command.env("NETSPLIT_KEEP", "1");
        }
        if edits.contains("replay") {
            command.env("NETSPLIT_CASE", self.file());
        }
        said(&mut command)
    }

    #[track_caller]
    fn fails(&self, edits: &str, expected: &str) {
        let (passes, said) = self.run(edits);
        assert!(!passes && said.contains(expected), "{edits}: expected {expected:?} in\n{said}");
    }

    #[track_caller]
    fn passes(&self, edits: &str) {
        let (passes, said) = self.run(edits);
        assert!(passes, "{edits}\n{said}");
    }
}

fn said(command: &mut Command) -> (bool, String) {
    let output = command.output().expect("it can be run");
    let said = [output.stdout, output.stderr].concat();
    (output.status.success(), netsplit_tests::as_on_linux(&String::from_utf8_lossy(&said)))
}

/// A file of the first release.
const OLD: &str = "test outbox\nengine 5\nproperty an order is charged once\nhow it does not hold at 3s\n\
                   digest 0\nseed 7\ndelay of all 10ms\ncrash n0 at 2.111s\n";

const AGAIN: &str = "fails again: `an order is charged once`";

#[test]
fn a_kept_failure_survives_an_added_node() {
    Project::new("node", "").fails("node", AGAIN);
}

#[test]
fn a_kept_failure_survives_another_poll_interval_and_passes_when_the_bug_is_fixed() {
    let project = Project::new("poll", "");
    project.fails("", AGAIN);
    project.fails("poll", AGAIN);
    project.fails("poll node", AGAIN);
    project.passes("poll node fix");
}

#[test]
fn a_kept_failure_of_async_nodes_survives_the_same_edits() {
    let project = Project::new("async", "async");
    project.fails("async poll node", AGAIN);
    project.passes("async poll node fix");
}

#[test]
fn a_kept_failure_names_its_node_and_the_write_that_the_crash_hit() {
    let text = Project::new("text", "").text();
    assert!(
        text.contains("\ncrash `billing` at ") && text.contains("\n  when `billing` writes `keys` #"),
        "{text}"
    );
    Project::new("odd", "odd").fails("odd node poll", AGAIN);
}

#[test]
fn a_second_failure_of_a_seed_gets_its_own_file_once() {
    let project = Project::new("another", "");
    let path = project.file();
    let text = project.text();
    for _ in 0..2 {
        project.fails("fix another keep", "-2.case");
    }
    assert_eq!(fs::read_to_string(&path).expect("the first file"), text);
    assert_eq!(fs::read_dir(path.with_file_name("")).expect("a directory").count(), 2);
}

#[test]
fn a_kept_file_can_be_replayed() {
    let project = Project::new("replay", "");
    project.fails("replay", "a replay of seed");
    project.passes("replay fix");
    project.fails("replay rename", ".case:9: no node is named `billing`");
}

#[test]
fn a_test_fails_if_it_cannot_run_a_kept_failure() {
    let project = Project::new("lost", "");
    project.fails("thread fix", ".case does not run: it is of the test `outbox`");

    fs::write(project.0.join(file!()), "fn outbox() {}").expect("a file");
    project.write(&project.text().replace("test outbox", "test inbox"));
    project.fails("fix", "has no test `inbox`");

    let directory = project.0.join("tests/regressions");
    fs::remove_dir_all(&directory).expect("it can be removed");
    project.fails("thread keep", "the failure is not kept: the sweep runs in a thread without");

    fs::write(directory, "").expect("a file in its place");
    project.fails("fix", "cannot look for kept failures: tests/regressions");
}

#[test]
fn a_file_of_the_first_release_must_fit_a_sweep() {
    let project = Project::new("old_misfit", "");
    project.write(OLD);
    project.passes("fix first");

    project.fails("second fix", "add a line such as `sweep 2 in kept.rs`");
    project.write(&format!("{OLD}sweep 2 in kept.rs\n"));
    project.fails("second", AGAIN);
    project.passes("second fix");

    project.write(&OLD.replace("charged once", "billed once"));
    project.fails("fix", "no property is named `an order is billed once`");
}

#[test]
fn a_file_of_the_first_release_waits_for_a_later_sweep_in_the_source() {
    let project = Project::new("old_later", "");
    fs::write(project.0.join(file!()), include_str!("kept.rs")).expect("a file");
    project.write(OLD);
    project.fails("second", AGAIN);
    project.passes("second fix");

    project.write(&OLD.replace("charged once", "billed once"));
    project.fails("second fix", "no property is named `an order is billed once`");
}

#[test]
fn a_released_file_still_fails_if_it_needs_an_absent_node_to_start_at_the_repairs() {
    let project = Project::new("late", "");
    project.write("sweep 1 in kept.rs\nengine 8\nproperty billing is down\nseed 0\nwithout `billing`");
    project.fails("late", "fails again: `billing is down`");
    project.fails("late replay", "`billing is down` is violated");

    project.write(&(project.text() + " for good"));
    project.fails("late", "seed    0");
    project.passes("late replay");
}

#[test]
fn a_kept_partition_is_not_bridged_by_an_added_node() {
    let project = Project::new("bridge", "");
    project.write(
        "sweep 1 in kept.rs\nproperty all know\nseed 0\npartition {`peer-0`} | {`peer-1`} at 0s until 1s",
    );
    project.fails("flood", "fails again: `all know`");
}

#[test]
fn neighbours_have_no_harsher_faults_than_the_case() {
    let project = Project::new("bounds", "");
    project.write(
        "sweep 1 in kept.rs\nproperty an order is charged once\nseed 0\n\
         pause `billing` at 0.52s until 0.62s\n  when `relay` fires #10, 20ms later\n\
         crash `relay` at 0.63s until 0.73s\n  when `relay` fires #12, 30ms later",
    );
    project.passes("gentle fix");
    project.write(&project.text().replace("at 0.63s", "at 0.61s"));
    project.fails("gentle fix", "fails in another way: `faults are short and one at a time`");
}

#[test]
fn a_name_that_no_longer_exists_is_an_error() {
    let project = Project::new("names", "");
    project.fails("rename fix", ".case:9: no node is named `billing`; the scenario has `payments`, `relay`");
    let text = project.text();
    project.write(&text.replace("`keys`", "`orders`"));
    project.fails("fix", ".case:10: no node writes `orders` any more");
    project.write(&text.replace("charged once", "billed once"));
    project.fails("fix", ".case:5: no property is named `an order is billed once`");
}

#[test]
fn a_kept_failure_need_not_fit_the_other_sweeps_of_its_test() {
    let project = Project::new("second", "second");
    project.fails("second poll", AGAIN);
    project.passes("second fix");
    project.fails("second rename", "no node is named `billing`");
}

#[test]
fn a_malformed_line_is_an_error() {
    let project = Project::new("malformed", "");
    let text = project.text();
    for (line, expected) in [
        ("crush `billing` at 1s", "expected a fault"),
        ("crash `billing at 1s", "a name lacks its closing backtick"),
        ("crash `billing` at 2s until 1s", "the fault ends before it begins"),
        ("partition {`relay`} | {`relay`} at 1s", "`partition {n1} | {n1} at 1s`: n1 is on both sides"),
        ("when `billing` writes #1", "`when` must follow a fault or an edit"),
        ("when `billing` writes #0", "expected an ordinal"),
        ("when `billing` sleeps #1", "expected an event"),
        ("when `billing` writes #1, 5 later", "`5` is not a duration"),
        ("seed 3", "there is a `seed` already"),
    ] {
        project.write(&format!("{text}{line}\n"));
        project.fails("", &format!(".case:11: {expected}"));
    }
    project.write("");
    project.fails("", ".case:1: there is no `property`");
    project.write(&format!("\u{feff}{}\r\n# A comment.\r\n", text.replace('\n', " \r\n")));
    project.fails("poll", AGAIN);
}

#[test]
fn a_file_of_the_first_release_runs_with_neighbours_and_can_be_rewritten() {
    let project = Project::new("old", "");
    project.write(OLD);
    project.fails("", AGAIN);
    project.fails("poll long", AGAIN);
    assert_eq!(project.text(), OLD);
    // Rewriting does not need the bug.
    project.passes("keep fix");
    assert!(
        project.text().contains("crash `billing` at 2.111s\n  when `billing` writes `keys` #42, 1ms later")
    );
    project.fails("node poll", AGAIN);
}

/// Does nothing unless the test below runs it in another process.
#[cfg(feature = "proptest")]
#[test]
#[ignore = "it must be replayed although it is ignored"]
fn generated() {
    use netsplit::check::strategies::{crashes, fault_plans};
    use proptest::prelude::*;

    let Ok(edits) = env::var("NETSPLIT_TEST_EDITS") else { return };
    let plans = fault_plans(crashes(NodeId::new(0)), seconds(1), 0..=8);
    let config = ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(100_000) };
    proptest!(config, |(seed in (0..1_000_000u64).no_shrink(), plan in plans)| {
        let report = sweep(&edits).seeds(seed..seed + 1).plan(&plan).duration(seconds(1)).report();
        prop_assert!(report.violation.is_none(), "{}", report.violation.unwrap());
    });
}

#[cfg(all(unix, feature = "proptest"))]
#[test]
fn the_replay_line_replays_an_ignored_test_under_proptest() {
    let run = |line: &str| {
        let mut command = Command::new("sh");
        let (variables, cargo) = line.split_once("cargo test").expect(line);
        let (_, arguments) = cargo.split_once(" -- ").expect(line);
        command.args(["-c", &format!("{variables} \"$0\" {arguments}")]);
        command
            .arg(env::current_exe().expect("this test"))
            .env("NETSPLIT_TEST_EDITS", "")
            .env_remove("NEXTEST");
        let (passes, said) = said(&mut command);
        assert!(!passes, "{line}\n{said}");
        let field = |name| said.lines().find_map(|line| line.strip_prefix(name)).expect(&said).to_string();
        (field("  digest  "), field("  replay  "))
    };
    let (digest, line) = run("cargo test -p netsplit -- generated --ignored");
    assert_eq!(run(&line).0, digest, "{line}");
}
