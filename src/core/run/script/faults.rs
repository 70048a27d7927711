//! The faults and repairs of a script.

use super::log::Action;
use super::nodes::list;
use super::{Script, or_fail};
use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::time::Duration;
use crate::faults::fault::Fault;
use crate::network::links::Links;
use crate::simulation::manual::running_timers;
use crate::world::World;

/// Returns the faults that the words of `--fault` mean in a world, and how long they last.
pub(super) type ReadFaults = fn(&str, &World) -> Result<(Vec<Fault>, Option<Duration>), String>;

/// The argument of [`Script::apply`]. It converts from a [`Fault`], and from a text.
#[derive(Debug)]
#[non_exhaustive]
pub enum Applied {
    /// A fault or a repair.
    Fault(Fault),
    /// The words of `--fault`.
    Words(String),
}

impl From<Fault> for Applied {
    fn from(fault: Fault) -> Applied {
        Applied::Fault(fault)
    }
}

impl From<String> for Applied {
    fn from(words: String) -> Applied {
        Applied::Words(words)
    }
}

impl<T: AsRef<str> + ?Sized> From<&T> for Applied {
    fn from(words: &T) -> Applied {
        Applied::Words(words.as_ref().to_string())
    }
}

impl Script<'_> {
    /// Crashes nodes: `"coordinator"`, `"acceptor-0 acceptor-1"`, a whole role, or `"@leader"`.
    #[track_caller]
    pub fn crash(&mut self, nodes: &str) {
        self.begin_step(format!("crash({nodes:?})"), true);
        self.inject_all(self.nodes(nodes).into_iter().map(Fault::Crash).collect());
    }

    /// Restarts crashed nodes with what is left on their disks.
    #[track_caller]
    pub fn restart(&mut self, nodes: &str) {
        self.begin_step(format!("restart({nodes:?})"), true);
        self.inject_all(self.nodes(nodes).into_iter().map(Fault::Restart).collect());
    }

    /// Cuts the links between two lists of nodes. The second may be `"the rest"`.
    #[track_caller]
    pub fn partition(&mut self, one: &str, other: &str) {
        self.begin_step(format!("partition({one:?}, {other:?})"), true);
        let one = self.nodes(one);
        let other = match other {
            "the rest" => self.world().ids().filter(|node| !one.contains(node)).collect(),
            names => self.nodes(names),
        };
        assert!(!other.is_empty(), "no node is left for the other side,");
        self.inject_all(vec![Fault::Partition(Links::between(one, other))]);
    }

    /// Ends all faults of links.
    #[track_caller]
    pub fn heal(&mut self) {
        self.begin_step("heal()".to_string(), true);
        self.inject_all(vec![Fault::Heal]);
    }

    /// Fires a running timer of a node now: `run.fire("replica-0", "Election")`. If its handler
    /// [continues](crate::process::Context::continue_timer) the timeout, the next part fires, too.
    #[track_caller]
    pub fn fire(&mut self, node: &str, timer: &str) {
        self.begin_step(format!("fire({node:?}, {timer:?})"), true);
        let node = self.await_turn(node);
        let end = self.now() + self.timeout;
        while self.fire_part(node, timer) && self.now() < end {}
    }

    /// Returns whether the timeout has another part.
    #[track_caller]
    fn fire_part(&mut self, id: NodeId, timer: &str) -> bool {
        let node = self.world().name(id).to_string();
        self.await_turn(&node);

        // A fault names its timer with ids.
        let running = Names::default().scope(|| running_timers(self.sim(), id));
        let running = Vec::from_iter(running.into_iter().map(|(_, name)| name));
        let kind = |name: &str| name.split(['(', ' ']).next().unwrap_or_default().to_string();
        let Some(name) = running.iter().find(|name| *name == timer || kind(name) == timer) else {
            let known = list("running timers", running.iter().map(String::as_str));
            panic!("{node} has no timer `{timer}`; {known},");
        };

        self.log_mut().timer_continues = false;
        self.inject(Fault::FireEarly { node: id, timer: name.clone() });
        self.await_event(&format!("`{node}` fires `{}`", kind(name)));
        self.log().timer_continues
    }

    /// Applies any fault or repair now, which must change something. In a `scenario`, it also takes the
    /// [words of `--fault`](crate::guide::faults#on-the-command-line): `run.apply("pause broker for 2s")`.
    #[track_caller]
    pub fn apply(&mut self, fault: impl Into<Applied>) {
        match fault.into() {
            Applied::Fault(fault) => {
                self.begin_step(format!("apply({})", Names::of(self.world()).show(&fault)), true);
                self.inject_all(vec![fault]);
            }
            Applied::Words(words) => self.apply_words(&words),
        }
    }

    #[track_caller]
    fn apply_words(&mut self, words: &str) {
        self.begin_step(format!("apply({words:?})"), true);
        let Some(read) = self.read_faults else {
            panic!(
                "\"{words}\": only the script of a `scenario` takes the words of a fault; pass a `Fault`,"
            );
        };
        let (faults, lasting) = or_fail(words, read(&self.resolve_targets(words), self.world()));

        self.inject_all(faults.clone());
        if let Some(lasting) = lasting {
            for repair in faults.iter().filter_map(Fault::repair) {
                self.sim().schedule(lasting, repair);
            }
        }
    }

    /// Applies the faults of a step, and ends it.
    #[track_caller]
    fn inject_all(&mut self, faults: Vec<Fault>) {
        for fault in faults {
            self.inject(fault);
        }
        self.conclude(&|event| matches!(event.action, Action::Fault(_)));
    }

    #[track_caller]
    pub(super) fn inject(&mut self, fault: Fault) {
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

/// Lets [`apply`](Script::apply) take words.
pub fn read_faults_with(script: &mut Script<'_>, read: ReadFaults) {
    script.read_faults = Some(read);
}
