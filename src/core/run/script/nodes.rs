//! The names and the states of nodes in a script.

use super::log::Event;
use super::{Script, or_fail};
use crate::base::names::quoted;
use crate::base::node::NodeId;
use crate::nodes::process::Process;
use crate::simulation::pattern::find_nodes;
use crate::world::World;
use std::any::type_name;

impl Script<'_> {
    /// Returns the state of all nodes and links.
    pub fn world(&self) -> &World {
        self.stepper.engine().world()
    }

    /// Returns the process of a node, which must be up: `run.get::<Acceptor>("acceptor-0")`.
    #[track_caller]
    pub fn get<P: Process>(&self, node: &str) -> &P {
        let id = self.node(node);
        assert!(self.world().is_up(id), "{node} is down, and has no state,");
        or_fail(node, self.world().get(id).ok_or_else(|| format!("it does not run `{}`", type_name::<P>())))
    }

    /// Changes the state in the memory of a node, which must be up: `run.change("station-0", |it: &mut Station| it.visits = 7)`.
    /// No handler runs, and the checks see the change after the next event.
    #[track_caller]
    pub fn change<P: Process>(&mut self, node: &str, change: impl FnOnce(&mut P)) {
        self.begin_step(format!("change({node:?}, ..)"), true);
        self.get::<P>(node);

        let id = self.node(node);
        change(self.sim().process_mut(id).expect("it is up, and of this type"));
    }

    /// Returns the processes of a type on the nodes that are up. There must be one, since `all` would hold for none.
    #[track_caller]
    pub fn each<P: Process>(&self) -> impl Iterator<Item = &P> {
        assert!(self.world().each::<P>().next().is_some(), "no node that is up runs `{}`,", type_name::<P>());
        self.world().each()
    }

    /// Returns the id of one node, for a [`Fault`](crate::fault::Fault) or a message.
    #[track_caller]
    pub fn node(&self, name: &str) -> NodeId {
        if let Some(node) = self.world().find(name) {
            return node;
        }
        let nodes = self.nodes(name);
        assert!(nodes.len() == 1, "\"{name}\": expected one node, such as {},", self.world().name(nodes[0]));
        nodes[0]
    }

    /// Waits until some node is a target such as `@leader`, and returns its name, which stays when the target moves on.
    #[track_caller]
    pub fn find(&mut self, target: &str) -> String {
        if let Some(find) = target.strip_prefix('@').and_then(|name| self.sim().target(name)) {
            self.begin_step(format!("find({target:?})"), false);
            let is_found = self.try_wait(&mut |sim| find(sim.world()).is_some());
            assert!(is_found, "{}, no node is {target},", self.within());

            let name = self.world().name(self.node(target)).to_string();
            self.log_mut().step().text += &format!(" is {name}");
        }
        self.world().name(self.node(target)).to_string()
    }

    /// Returns the nodes of a list of names, roles and targets. There is at least one.
    #[track_caller]
    pub(super) fn nodes(&self, names: &str) -> Vec<NodeId> {
        if let Ok(nodes) = find_nodes(self.world(), names) {
            return nodes.into_iter().collect();
        }

        let mut nodes = Vec::new();
        for name in self.resolve_targets(&names.replace(',', " ")).split_whitespace() {
            nodes.extend(or_fail(names, find_nodes(self.world(), name)));
        }
        assert!(!nodes.is_empty(), "expected the name of a node or a role,");
        nodes
    }

    /// Replaces each target in a text by the name of its node.
    #[track_caller]
    pub(super) fn resolve_targets(&self, text: &str) -> String {
        let mut resolved = text.to_string();
        for target in text.split([' ', ',', '|', '>']).filter(|word| word.starts_with('@')) {
            let node = or_fail(text, self.target(&target[1..]));
            resolved = resolved.replacen(target, self.world().name(node), 1);
        }
        resolved
    }

    fn target(&self, name: &str) -> Result<NodeId, String> {
        let sim = self.stepper.engine();
        let Some(find) = sim.target(name) else {
            return self.party(name);
        };
        find(sim.world()).ok_or_else(|| {
            format!("no node is @{name} now; `run.find(\"@{name}\")` waits for one, and returns a name to use later")
        })
    }

    /// Returns a node of the last event that a step has matched.
    fn party(&self, name: &str) -> Result<NodeId, String> {
        let event = self.last_event.as_ref();
        let address = event.and_then(Event::address);
        let node = match name {
            "node" => event.map(|event| event.node),
            "sender" => address.map(|address| address.from),
            "receiver" => address.map(|address| address.to),
            _ => {
                let mut known = Vec::from_iter(self.stepper.engine().target_names());
                if event.is_some() {
                    known.extend(["node", "sender", "receiver"]);
                }
                let known = list("targets", known);
                return Err(format!("no target is named `{name}`; {known}"));
            }
        };
        node.ok_or_else(|| format!("@{name} needs an earlier step, such as `until`, whose event has one"))
    }
}

/// Lists the right names after a wrong one.
pub(super) fn list<'n>(plural: &str, names: impl IntoIterator<Item = &'n str>) -> String {
    match quoted(names) {
        names if names.is_empty() => format!("there are no {plural}"),
        names => format!("the {plural} are {names}"),
    }
}
