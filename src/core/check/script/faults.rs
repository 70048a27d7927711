//! The faults and repairs of a script.

use super::Script;
use super::nodes::list;
use crate::base::node::Names;
use crate::base::time::Duration;
use crate::faults::fault::Fault;
use crate::network::links::Links;

impl Script<'_> {
    /// Crashes nodes: `"coordinator"`, `"acceptor-0 acceptor-1"`, a whole role, or `"@leader"`.
    #[track_caller]
    pub fn crash(&mut self, nodes: &str) {
        for node in self.nodes(nodes) {
            self.apply(Fault::Crash(node));
        }
    }

    /// Restarts crashed nodes with what is left on their disks.
    #[track_caller]
    pub fn restart(&mut self, nodes: &str) {
        for node in self.nodes(nodes) {
            self.apply(Fault::Restart(node));
        }
    }

    /// Cuts the links between two lists of nodes. The second may be `"the rest"`.
    #[track_caller]
    pub fn partition(&mut self, one: &str, other: &str) {
        let one = self.nodes(one);
        let other = match other {
            "the rest" => self.world().ids().filter(|node| !one.contains(node)).collect(),
            names => self.nodes(names),
        };
        assert!(!other.is_empty(), "no node is left for the other side,");
        self.apply(Fault::Partition(Links::between(one, other)));
    }

    /// Ends all faults of links.
    #[track_caller]
    pub fn heal(&mut self) {
        self.apply(Fault::Heal);
    }

    /// Fires a running timer of a node now: `run.fire("replica-0", "Election")`.
    #[track_caller]
    pub fn fire(&mut self, node: &str, timer: &str) {
        let id = self.await_turn(node);
        let running = Vec::from_iter(self.sim().running_timers(id).into_iter().map(|(_, name)| name));
        let kind = |name: &str| name.split(['(', ' ']).next().unwrap_or_default().to_string();
        let Some(name) = running.iter().find(|name| *name == timer || kind(name) == timer) else {
            panic!(
                "{node} has no timer `{timer}`; {},",
                list("running timers", running.iter().map(String::as_str))
            );
        };

        self.apply(Fault::FireEarly { node: id, timer: name.clone() });
        self.until(&format!("`{}` fires `{}`", self.world().name(id), kind(name)));
    }

    /// Applies any fault or repair, which must change something: `run.apply(Fault::Pause(run.node("broker")))`.
    #[track_caller]
    pub fn apply(&mut self, fault: Fault) {
        let names = Names::of(self.world());
        let shown = names.show(&fault);
        if let Some(flaw) = names.scope(|| fault.flaw()) {
            panic!("{shown}: {flaw},");
        }
        let heals_nothing = fault == Fault::Heal && self.world().is_whole();
        let before = self.answers().faults;

        // As an event of the run, it is followed by the checks.
        self.sim().schedule(Duration::ZERO, fault);
        self.advance(self.now(), &mut |sim| !sim.is_last_fault_pending());
        assert!(self.answers().faults > before && !heals_nothing, "`{shown}` changes nothing in this state,");
    }
}
