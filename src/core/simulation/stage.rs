//! The engine's part in a script: it holds messages, and keeps the load and the faults of a run waiting for the script's end.

use super::Engine;
use super::pattern::Pattern;
use super::pending::{Message, Pending};
use super::start_up::spare_start_up;
use crate::base::names::Names;
use crate::base::node::{NodeId, Nodes};
use crate::base::sorted::Set;
use crate::network::Address;
use crate::nodes::process::{AnyValue, Process};
use crate::observe::record::{DropReason, kind_of};
use std::any::Any;
use std::panic::Location;
use std::sync::Arc;

type Action = Box<dyn FnOnce(&mut Engine)>;

/// The state of a script that has not ended.
pub(crate) struct Stage {
    /// Its type belongs to a later layer.
    pub(crate) script: Arc<dyn Any + Send + Sync>,
    /// Whether the script's own code runs, and no handler or property. This tells whose a panic is.
    pub(crate) is_acting: bool,
    /// The names that ids print in the script's own code. There are none, except in a run that only words a failure.
    pub(crate) names: Names,
    /// The last one that matches a message decides.
    pub(crate) holds: Vec<Hold>,
    /// In the order of their arrival.
    pub(crate) held: Vec<Message>,
    /// The nodes that start after the script.
    pub(super) unstarted: Vec<NodeId>,
    /// The nodes whose [load timers](Process::load_timer) wait for the end of the script.
    pub(crate) quiet: Vec<NodeId>,
    /// The facts that processes have reported.
    pub(crate) facts: Vec<Arc<dyn AnyValue>>,
    afterwards: Vec<Action>,
}

/// A rule that stops messages on their arrival.
#[derive(Clone)]
pub(crate) struct Hold {
    pub(crate) pattern: Pattern,
    pub(crate) text: String,
    pub(crate) caller: &'static Location<'static>,
    pub(crate) fate: Fate,
    /// The messages that it still drops after its release.
    pub(crate) only: Option<Set<Address>>,
    pub(crate) has_matched: bool,
    /// The names of the other messages on its links.
    pub(crate) other_names: Set<String>,
}

/// The effect of a rule on a message. A rule that outlasts its step has the number of the step.
#[derive(Clone, Copy)]
pub(crate) enum Fate {
    /// It waits for the other messages of the current step.
    Taken,
    HeldBy(usize),
    DroppedBy(usize),
}

impl Hold {
    fn watches(&self, address: Address) -> bool {
        self.pattern.watches_link(address) && self.only.as_ref().is_none_or(|only| only.contains(&address))
    }
}

/// The fact that the rule of the step with this number drops the next lost message.
#[derive(Clone, Debug, Hash)]
pub(crate) struct DroppedBy(pub(crate) usize);

/// The fact that the rule of the step with this number keeps a message in the network.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Held {
    pub(crate) step: usize,
    pub(crate) address: Address,
}

/// The fact that a script has ended.
#[derive(Clone, Debug, Hash)]
pub(crate) struct ScriptEnded {
    /// The nodes whose load starts now. All their operations so far were manual requests.
    pub(crate) starting: Vec<NodeId>,
}

impl Engine {
    /// Lets servers that make requests of their own accord start after a script, as clients do.
    pub fn start_after_script(&mut self, nodes: impl Nodes) {
        self.start_up.after_script.extend(nodes.ids());
    }

    /// Makes a script the last part of the start-up.
    pub(crate) fn set_script(&mut self, script: Arc<dyn Any + Send + Sync>) {
        self.stage = Some(Box::new(Stage {
            script,
            is_acting: false,
            names: Names::default(),
            holds: Vec::new(),
            held: Vec::new(),
            unstarted: Vec::new(),
            quiet: Vec::new(),
            facts: Vec::new(),
            afterwards: Vec::new(),
        }));
        self.world.ready = None;
        spare_start_up(self);
    }

    pub(crate) fn stage(&mut self) -> &mut Stage {
        self.stage.as_mut().expect("a script runs")
    }

    /// Calls `action` when the script ends, or now if there is none.
    pub(crate) fn after_script(&mut self, action: impl FnOnce(&mut Engine) + 'static) {
        match &mut self.stage {
            Some(stage) => stage.afterwards.push(Box::new(action)),
            None => action(self),
        }
    }

    pub(crate) fn end_script(&mut self) {
        let Stage { held, unstarted, quiet, afterwards, .. } = *self.stage.take().expect("a script runs");
        self.end_start_up();
        self.record_fact(NodeId::new(0), &ScriptEnded { starting: [&unstarted[..], &quiet].concat() });

        // The instant of the script's last event belongs to its diagram.
        let ready = self.now.after(1);
        for message in held {
            self.scheduler.schedule(ready, Pending::Message(message));
        }
        for node in unstarted {
            *self.backlogs.awaited(node) = Some(self.scheduler.schedule(ready, Pending::Start(node)));
        }
        afterwards.into_iter().for_each(|action| action(self));
    }

    /// Returns whether the script keeps an event from happening now.
    #[cold]
    pub(super) fn intercept(&mut self, pending: Pending) -> bool {
        match pending {
            Pending::Start(node) if self.makes_load(node) => {
                *self.backlogs.awaited(node) = None;
                self.stage().unstarted.push(node);
                true
            }
            Pending::Fire { node, slot, order, .. } if self.is_held_load(node, slot) => {
                self.hold_timer(node, slot, order);
                true
            }
            Pending::Message(message) if !message.has_arrived => self.try_hold(message),
            _ => false,
        }
    }

    fn is_held_load(&mut self, node: NodeId, slot: usize) -> bool {
        self.stage().quiet.contains(&node)
            && self.world.timer(node, slot).map(kind_of).as_deref() == self.world.load_timer(node)
    }

    /// Lets a timer that is due fire after the script.
    fn hold_timer(&mut self, node: NodeId, slot: usize, order: u64) {
        self.world.alarm(node, slot).as_mut().expect("a timer that is due is set").handle = None;

        self.after_script(move |sim| {
            // A crash may have removed it.
            if !sim.world.is_up(node) {
                return;
            }
            let due = sim.world.clock(node).monotonic(sim.now.after(1));
            let mut alarms = sim.world.alarms(node).into_iter().flatten();
            if let Some(alarm) = alarms.find(|alarm| alarm.order == order) {
                let event = Pending::Fire { node, slot, order, is_work: false };
                alarm.handle = Some(sim.scheduler.schedule(sim.now.after(1), event));
                alarm.due = due;
            }
        });
    }

    pub(crate) fn process_mut<P: Process>(&mut self, node: NodeId) -> Option<&mut P> {
        self.world.get_mut(node)
    }

    pub(crate) fn is_starting(&mut self, node: NodeId) -> bool {
        self.backlogs.awaited(node).is_some() && !self.backlogs.is_busy(node)
    }

    /// Returns whether the fault that was scheduled last has yet to happen.
    pub(crate) fn is_last_fault_pending(&self) -> bool {
        let last = self.faults.planned.len().wrapping_sub(1);
        self.all_pending().any(|pending| matches!(pending, Pending::Fault(number) if *number == last))
    }

    fn makes_load(&self, node: NodeId) -> bool {
        let takes_requests = !self.world.manual_requests(node).is_empty();
        let has_load_timer = self.world.load_timer(node).is_some();
        self.world.is_client(node) && takes_requests && !has_load_timer
            || self.start_up.after_script.contains(&node)
    }

    /// Holds or drops a message if a rule matches it, and returns whether one does.
    pub(crate) fn try_hold(&mut self, message: Message) -> bool {
        let address = message.address;
        let stage = self.stage.as_mut().expect("a script runs");

        let mut fate = None;
        let mut holding_step = None;
        for hold in stage.holds.iter_mut().filter(|hold| hold.watches(address)) {
            let names = hold.pattern.names_in_script(self.mail.message(message.letter));
            if !hold.pattern.has_name(&names) {
                hold.other_names.extend(names);
                continue;
            }

            hold.has_matched = true;
            fate = Some(hold.fate);
            if let Fate::HeldBy(step) = hold.fate {
                holding_step = Some(step);
            }
        }

        match fate {
            None => return false,
            Some(Fate::DroppedBy(step)) => {
                self.record_fact(address.to, &DroppedBy(step));
                self.drop_message(message, DropReason::Edit);
            }
            Some(Fate::HeldBy(_) | Fate::Taken) => {
                stage.held.push(message);
                if let Some(step) = holding_step {
                    self.record_fact(address.to, &Held { step, address });
                }
            }
        }
        true
    }

    pub(crate) fn matches(&self, pattern: &Pattern, message: &Message) -> bool {
        pattern.watches_link(message.address)
            && pattern.has_name(&pattern.names_in_script(self.mail.message(message.letter)))
    }

    /// Returns the messages that are in the network, or wait at their node.
    pub(crate) fn pending_messages(&self) -> impl Iterator<Item = &Message> {
        self.all_pending().filter_map(|pending| match pending {
            Pending::Message(message) => Some(message),
            _ => None,
        })
    }

    /// Returns whether a node that can run has yet to handle a message that has arrived.
    pub(crate) fn is_unhandled(&mut self, address: Address) -> bool {
        let is_queued = self.pending_messages().any(|it| it.address == address && it.has_arrived);
        let is_in_process = self.backlogs.of(address.to).in_process.is_some_and(|it| it.address == address);
        (is_queued || is_in_process) && !self.world.is_paused(address.to)
    }

    /// Lets a message arrive now, past all holds.
    pub(crate) fn hand_over(&mut self, message: Message) {
        if self.world.connected(message.address.from, message.address.to) {
            self.scheduler.schedule(self.now, Pending::Message(Message { has_arrived: true, ..message }));
        } else {
            self.drop_message(message, DropReason::Partition);
        }
    }
}
