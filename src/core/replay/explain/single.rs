//! Every single fault of a run that passes: which messages must not be lost, late or doubled, and at which messages the
//! receiver must not crash.

use super::branches::Branch;
use super::{Alteration, Explainer, readable};
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::base::time::{Duration, Time, milliseconds};
use crate::faults::fault::{Change, Edit, Fault};
use crate::properties::judge::{Checked, first_violated};
use crate::run::case::{Case, Failure, FaultInterval};
use crate::run::experiment::{Stop, Trial};
use crate::run::heard::{Heard, Listener, Message};
use std::collections::BTreeMap;
use std::fmt;

/// A fault that concerns one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SingleFault {
    /// The message is lost.
    Lost,
    /// The message arrives just after the next one that its receiver gets.
    Late,
    /// The message arrives twice. The copy takes twice as long.
    Doubled,
    /// The receiver crashes just after it has handled the message, and restarts 10 ms later. Clients do not crash.
    Crash,
}

/// A single fault that the system does not survive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Weakness {
    /// The fault.
    pub fault: SingleFault,
    /// The message.
    pub message: Message,
    /// The run with this fault.
    pub case: Case,
    /// How it fails.
    pub failure: Failure,
}

/// The single faults that a run does not survive. Its `Display` output lists them by fault and kind of message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SingleFaults {
    /// The seed of the run.
    pub seed: u64,
    /// The number of tried faults of each sort, for each kind of message.
    pub tried: BTreeMap<(SingleFault, String), usize>,
    /// The faults that the system does not survive, by sort and then in the order of sending.
    pub weaknesses: Vec<Weakness>,
}

/// How long a node is down after a message.
const DOWN: Duration = milliseconds(10);
const INSTANT: Duration = Duration::from_nanos(1);

impl Explainer<'_> {
    /// Runs a case that passes once more for each message sent before `end` and each of `faults`; see [`Sweep::single_faults`](crate::check::Sweep::single_faults).
    ///
    /// # Errors
    /// Returns the failure if the case fails.
    pub(crate) fn single_faults(
        &self,
        case: &Case,
        faults: &[SingleFault],
        end: Time,
    ) -> Result<SingleFaults, Failure> {
        let heard = self.passes(case).map_err(|check| Failure::from(&check))?;
        let arrival = |message: &Message| Some((message.address.to, message.arrived?));
        let arrivals: Set<(NodeId, Time)> = heard.messages.iter().filter_map(arrival).collect();
        let mut all = Vec::new();
        for &fault in faults {
            let messages =
                heard.messages.iter().filter(|message| message.sent < end && !is_edited(case, message));
            for message in messages {
                let crashes = fault == SingleFault::Crash;
                if !crashes || !heard.clients.contains(&message.address.to) {
                    all.extend(fault.of(message, &arrivals).map(|change| (fault, message, change)));
                }
            }
        }
        let branches: Vec<Branch> =
            all.iter().map(|(_, message, change)| (message.sent, change.clone())).collect();
        let trial = Trial { stop: Stop::AtFirst, ..Trial::case(case) };
        let failure = |checks: &[Checked]| first_violated(checks).map(Failure::from);
        let outcomes = self.branches(case, &trial, &branches, &failure);
        let (mut tried, mut weaknesses) = (BTreeMap::new(), Vec::new());
        for ((fault, message, change), outcome) in all.into_iter().zip(outcomes) {
            let Some(outcome) = outcome else { continue };
            *tried.entry((fault, message.kind.clone())).or_default() += 1;
            let weakness =
                |failure| Weakness { fault, message: message.clone(), case: change.apply(case), failure };
            weaknesses.extend(outcome.map(weakness));
        }

        // A branch cannot be repeated up to its violation, so its reason has ids.
        let named = self.effort.map(&weaknesses, |weakness: &Weakness| {
            let trial = Trial { stop: Stop::AtFirst, ..Trial::case(&weakness.case) };
            failure(&self.experiment.run(&trial, &mut |sim| sim.detach_all()).ok()?.checks)
        });
        for (weakness, named) in weaknesses.iter_mut().zip(named) {
            if let Some(named) = named {
                weakness.failure = named;
            }
        }
        Ok(SingleFaults { seed: case.seed, tried, weaknesses })
    }

    /// Returns the recording of a case that passes.
    fn passes(&self, case: &Case) -> Result<Heard, Checked> {
        let run =
            self.experiment.run(&Trial::case(case), &mut |sim| sim.observe_only(Listener::default()))?;
        match run.violated() {
            Some(violated) => Err(violated.clone()),
            None => Ok(Heard::of(&run.sim)),
        }
    }
}

fn is_edited(case: &Case, message: &Message) -> bool {
    case.edits.iter().any(|edit| edit.address == message.address)
}

impl SingleFault {
    /// All of them.
    pub const ALL: [SingleFault; 4] =
        [SingleFault::Lost, SingleFault::Late, SingleFault::Doubled, SingleFault::Crash];

    /// Returns this fault of a message, or `None` if it is not possible. `arrivals` are those of all messages.
    pub(super) fn of(self, message: &Message, arrivals: &Set<(NodeId, Time)>) -> Option<Alteration> {
        let Message { address, kind, sent, arrived } = message;
        let arrived = (*arrived)?;
        let change = match self {
            SingleFault::Lost => Change::Drop,
            SingleFault::Late => {
                let (to, next) = *arrivals.range((address.to, arrived + INSTANT)..).next()?;
                (to == address.to).then(|| Change::Delay(next - *sent + INSTANT))?
            }
            SingleFault::Doubled => Change::Duplicate(2 * (arrived - *sent) + INSTANT),
            SingleFault::Crash => {
                let at = arrived + INSTANT;
                let fault = Fault::Crash(address.to);
                return Some(Alteration::Fault(FaultInterval { at, until: Some(at + DOWN), fault }));
            }
        };
        Some(Alteration::Edit(Edit { address: *address, kind: Some(kind.clone()), change }))
    }
}

impl SingleFaults {
    /// Returns whether the system survives every single fault.
    pub fn survives_all(&self) -> bool {
        self.weaknesses.is_empty()
    }
}

impl fmt::Display for SingleFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            SingleFault::Lost => "a lost message",
            SingleFault::Late => "a message that arrives after the next one",
            SingleFault::Doubled => "a message that arrives twice",
            SingleFault::Crash => "a crash of the receiver after a message",
        })
    }
}

/// The number of addresses that are printed for a kind of message.
const SHOWN: usize = 3;

impl fmt::Display for SingleFaults {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let runs: usize = self.tried.values().sum();
        write!(f, "single faults under seed {}: {runs} runs, each with one fault", self.seed)?;
        for fault in SingleFault::ALL {
            let tried: usize =
                self.tried.iter().filter(|((other, _), _)| *other == fault).map(|(_, count)| count).sum();
            let fatal: Vec<&Weakness> = self.weaknesses.iter().filter(|it| it.fault == fault).collect();
            match fatal.len() {
                _ if tried == 0 => continue,
                0 => write!(f, "\n  {fault}: survives all {tried}")?,
                count => write!(f, "\n  {fault}: does not survive {count} of {tried}")?,
            }
            let mut groups: Map<(&str, &str), Vec<&Weakness>> = Map::new();
            for weakness in fatal {
                let key = (weakness.message.kind.as_str(), weakness.failure.property.as_str());
                groups.entry(key).or_default().push(weakness);
            }
            for ((kind, property), group) in groups {
                let all = self.tried[&(fault, kind.to_string())];
                write!(f, "\n    {} of {all} {kind}: `{property}` is violated", group.len())?;
                for Weakness { message, failure, .. } in group.iter().take(SHOWN) {
                    let Message { address, sent, .. } = message;
                    let how = failure.how.lines().next().unwrap_or_default();
                    write!(f, "\n      {}, sent at {}: {how}", address.in_words(), readable(*sent))?;
                }
                if group.len() > SHOWN {
                    write!(f, "\n      and {} more", group.len() - SHOWN)?;
                }
            }
        }
        Ok(())
    }
}
