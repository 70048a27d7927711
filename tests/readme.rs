//! The test that the README shows, and its output.

use netsplit::{nemesis, prelude::*, service::*};

#[derive(Clone, Debug, Hash)]
struct Add;
impl Request for Add {
    type Response = ();
}

#[derive(Clone, Debug, Default, Hash)]
struct Counter {
    total: u64,
}

async fn counter(node: Node<Counter>) {
    node.server(async move |Add| node.state(|counter| counter.total += 1)).await
}

fn cluster(seed: u64) -> Simulation {
    let mut sim = Simulation::new(seed);
    sim.set_loss(0.1);
    let counter = sim.add("counter", Async::with_state(Counter::default(), counter));
    sim.add_client_running("caller", Async::new(async move |me| _ = me.call(counter, Add).attempts(3).await));
    sim
}

#[test]
#[should_panic(expected = "`the total is at most 1` is violated")]
fn a_request_is_counted_once() {
    let once = |counter: &Async<Counter>| counter.total <= 1;
    netsplit::check(cluster).faults(nemesis::all()).always_of_each("the total is at most 1", once).run();
}

#[test]
fn the_readme_shows_these_programs_and_what_they_print() {
    let readme = include_str!("../README.md");
    let source = include_str!("readme.rs");
    let source: String =
        source.split_inclusive('\n').filter(|line| !line.contains("#[should_panic")).collect();
    let blocks = |language: &str| {
        let begin = format!("```{language}\n");
        let blocks = readme.split(&begin).skip(1).map(|rest| rest.split("```").next().unwrap_or(""));
        blocks.map(str::to_string).collect::<Vec<_>>()
    };
    let [story, program] = &blocks("rust")[..] else { panic!("expected two programs") };

    // The README's story saves no diagram.
    let lines = include_str!("scenarios/paxos.rs").split_inclusive('\n');
    let stories = String::from_iter(lines.filter(|line| !line.starts_with("    story.")));
    let stories = stories.replace("let story = ", "").replace("netsplit_models", "netsplit_models_consensus");
    assert!(story.split("\n\n").all(|part| stories.contains(part)), "{story}");
    assert!(source.contains(program), "tests/readme.rs does not have this program:\n{program}");
    let panic = std::panic::catch_unwind(a_request_is_counted_once).expect_err("it fails");
    let printed = netsplit_tests::as_on_linux(panic.downcast_ref::<String>().expect("a message"))
        .replace("the_readme_shows_these_programs_and_what_they_print", "a_request_is_counted_once");
    let (report, command) = printed.rsplit_once(" cargo ").expect("a replay line");
    let (flags, arguments) = command.split_once(" -- ").expect("the name of the test");
    assert!(flags.contains("-p netsplit-tests --test readme"), "{flags}");
    let printed = format!("{report} cargo test -p counter --test counter -- {arguments}");
    for line in blocks("text")[0].lines().filter(|line| *line != "  ...") {
        assert!(include_str!("../docs/replay.md").contains(line), "docs/replay.md lacks this line:\n{line}");
        assert!(printed.contains(line), "this line is not printed any more:\n{line}\n{printed}");
    }
}
