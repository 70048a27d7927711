//! Users' nodes describe themselves to people who watch a run.

use netsplit::internal::viewer::Excerpts;
use netsplit::observe::metrics::Metrics;
use netsplit::observe::record::{Observer, Record, What};
use netsplit::simulation::page::{Recording, Run};
use netsplit::simulation::time::Time;
use netsplit::{prelude::*, service::*};

#[derive(Default)]
struct Statuses(Vec<String>);

impl Observer for Statuses {
    fn wants_states(&self) -> bool {
        true
    }

    fn observe(&mut self, record: Record<'_>) {
        if let What::State { status, .. } = record.what {
            self.0.push(status.map(|status| status.text.clone()).unwrap_or_default());
        }
    }
}

#[test]
fn an_async_node_names_nodes_in_its_status_also_after_a_restart() {
    async fn voter(node: Node<Option<NodeId>>) {
        node.sleep(seconds(1)).await;
        node.state(|vote| *vote = Some(NodeId::new(0)));
    }

    let mut sim = Simulation::new(1);
    let statuses = sim.observe(Statuses::default());
    let voter = Async::with_state(None, voter)
        .with_status(|vote| vote.map(|node| Status::routine(format_args!("votes for {node}"))));
    let voter = sim.add("alice", voter);
    sim.run_for(seconds(2));
    sim.crash(voter);
    sim.restart(voter);
    sim.run_for(seconds(2));

    let statuses = &sim.observer(statuses).0;
    let has_voted = Vec::from_iter(statuses.iter().map(|status| status == "votes for alice"));
    assert_eq!(has_voted, [false, true, false, true], "{statuses:?}");
}

#[test]
fn the_capacity_of_a_queue_reaches_pages_and_is_no_gauge() {
    async fn server(node: Node) {
        node.show_queue_capacity(5);
        node.gauge("queue capacity", 2);
    }

    let mut sim = Simulation::new(1);
    let (metrics, whole) = (sim.observe(Metrics::default()), sim.observe(Recording::default()));
    let intervals = [0, 1].map(|start| Time::ZERO + seconds(start)..Time::ZERO + seconds(2));
    let excerpts = sim.observe(Excerpts::new(intervals.into_iter(), 100));
    sim.add("server", Async::new(server));
    sim.run_for(seconds(2));

    let gauges = sim.observer(metrics).totals().into_iter().map(|(name, gauge)| (name, gauge.last()));
    assert_eq!(Vec::from_iter(gauges), [("queue capacity", 2)]);

    let excerpt = |index| sim.observer(excerpts).get(index, sim.now()).expect("an excerpt");
    for recording in [sim.observer(whole).clone(), excerpt(0), excerpt(1)] {
        let json = Run { recording, ..Run::default() }.to_json();
        assert!(json.contains(r#""capacity":5"#), "{json}");
    }
}
