//! Properties: named conditions on the state of a simulation.

mod leads_to;
pub(crate) mod liveness;

use super::origin::Origin;
use crate::base::caught::{Limit, caught_with_limit};
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::nodes::process::{AnyValue, Process, Value};
use crate::world::{Checkpoint, World};
use liveness::Liveness;
pub use liveness::Phase;
use std::any::Any;
use std::fmt;
use std::sync::Arc;

type Condition<'a> = Box<dyn Fn(&mut Memory, &World) -> Result<(), Objection> + Send + Sync + 'a>;
type Precondition<'a> = Box<dyn Fn(&World) -> Result<(), String> + Send + Sync + 'a>;

/// The answer of a property: `bool`, or a `Result` whose error says why the property is violated.
///
/// ```
/// # use netsplit::prelude::*;
/// use netsplit::check::Property;
/// # #[derive(Clone, Debug, Hash)]
/// # struct Replica { leads: bool }
/// # impl Process for Replica {
/// #     type Message = ();
/// #     type Timer = ();
/// #     fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
/// # }
///
/// let leaders = |world: &World| world.each::<Replica>().filter(|replica| replica.leads).count();
/// Property::always("at most one leads", move |world| leaders(world) <= 1);
/// Property::always("at most one leads", move |world| match leaders(world) {
///     0 | 1 => Ok(()),
///     more => Err(format!("{more} replicas lead")),
/// });
/// ```
#[diagnostic::on_unimplemented(message = "a property returns `bool` or `Result<(), String>`, not `{Self}`")]
pub trait Answer {
    /// Returns the answer as a `Result`. The reason is empty if none is given.
    fn into_result(self) -> Result<(), String>;
}

impl Answer for bool {
    fn into_result(self) -> Result<(), String> {
        if self { Ok(()) } else { Err(String::new()) }
    }
}

impl Answer for Result<(), String> {
    fn into_result(self) -> Result<(), String> {
        self
    }
}

/// Why a property does not hold in a state.
pub(crate) struct Objection {
    /// Empty if the property gives none.
    pub(crate) reason: String,
    /// Only the checks of programs know this. It is boxed because other properties object after most events.
    pub(crate) origin: Option<Box<Origin>>,
}

impl Objection {
    fn of(answer: impl Answer) -> Result<(), Objection> {
        answer.into_result().map_err(|reason| Objection { reason, origin: None })
    }
}

/// When a property must hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "lowercase"))]
pub enum When {
    /// After every event.
    Always,
    /// Eventually: one of the three kinds of [liveness](crate::guide::liveness), or [`Property::eventually_after_heal`].
    #[cfg_attr(feature = "data", serde(rename = "eventually"))]
    EventuallyAfterHeal,
    /// At some moment of some run. This shows that a sweep covers the interesting states.
    Reachable,
}

impl When {
    /// Returns the word for it in reports.
    pub fn word(self) -> &'static str {
        match self {
            When::Always => "always",
            When::EventuallyAfterHeal => "eventually",
            When::Reachable => "reachable",
        }
    }
}

/// A named condition on the state of a simulation.
pub struct Property<'a> {
    /// The name, as a sentence: "at most one value is chosen".
    pub name: String,
    /// When it must hold.
    pub when: When,
    /// The name of the part that brings it.
    pub(crate) part: Option<String>,
    start: Memory,
    /// Whether it only remembers what it could also read from the state, to save time.
    pub(crate) is_cache: bool,
    /// Whether a sweep has it without being asked. A property of the same name replaces it.
    pub(crate) is_default: bool,
    /// See [`allow_inconclusive`](Self::allow_inconclusive).
    pub(crate) is_optional: bool,
    /// See [`Sweep::sample_checks`](crate::check::Sweep::sample_checks).
    pub(crate) interval: usize,
    holds: Condition<'a>,
    /// Whether it checks nothing unless some node runs a process type that it reads.
    pub(super) needs_types: bool,
    /// See [`exercised_if`](Self::exercised_if).
    precondition: Option<Precondition<'a>>,
    pub(crate) liveness: Option<Liveness<'a>>,
}

impl fmt::Debug for Property<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Property").field("name", &self.name).field("when", &self.when).finish_non_exhaustive()
    }
}

/// The value that a property carries from one evaluation to the next, if it does.
#[derive(Clone, Debug, Default)]
pub(crate) struct Memory(Option<Arc<dyn AnyValue>>);

impl Memory {
    /// Returns the fingerprint of the value.
    #[cfg(feature = "explorer")]
    pub(crate) fn fingerprint(&self) -> u128 {
        self.0.as_ref().map_or(0, |value| value.fingerprint())
    }

    /// Returns the value, after copying it if it is shared with another run or state.
    pub(super) fn value<T: Value>(&mut self) -> &mut T {
        let value = self.0.as_mut().expect("a property that remembers has a value");
        // Unlike `get_mut`, this only loads the count.
        if Arc::strong_count(value) > 1 {
            *value = value.to_shared();
        }
        let value: &mut dyn Any = Arc::get_mut(value).expect("the copy is not shared");
        value.downcast_mut().expect("the value keeps its type")
    }
}

impl<'a> Property<'a> {
    /// Creates a property.
    pub fn new<A: Answer>(when: When, name: &str, holds: impl Fn(&World) -> A + Send + Sync + 'a) -> Self {
        let holds = Box::new(move |_: &mut Memory, world: &World| Objection::of(holds(world)));
        Property::of_condition(when, name, Memory::default(), holds)
    }

    fn of_condition(when: When, name: &str, start: Memory, holds: Condition<'a>) -> Self {
        Property {
            name: name.to_string(),
            when,
            part: None,
            start,
            is_cache: false,
            is_default: false,
            is_optional: false,
            interval: 1,
            holds,
            needs_types: true,
            precondition: None,
            liveness: None,
        }
    }

    /// Creates a property that must hold after every event.
    pub fn always<A: Answer>(name: &str, holds: impl Fn(&World) -> A + Send + Sync + 'a) -> Self {
        Property::new(When::Always, name, holds)
    }

    /// Creates a property that must hold after every event, and that remembers a value from one event to the next.
    /// Each run begins with `start`. See [`Sweep::always_remembering`](crate::check::Sweep::always_remembering).
    pub fn always_remembering<T: Value, A: Answer>(
        name: &str,
        start: T,
        holds: impl Fn(&mut T, &World) -> A + Send + Sync + 'a,
    ) -> Self {
        Property::remembering(When::Always, name, start, holds)
    }

    /// Creates a property that remembers a value from one evaluation to the next. Only properties that must always hold
    /// are evaluated after every event.
    pub(crate) fn remembering<T: Value, A: Answer>(
        when: When,
        name: &str,
        start: T,
        holds: impl Fn(&mut T, &World) -> A + Send + Sync + 'a,
    ) -> Self {
        let holds =
            Box::new(move |memory: &mut Memory, world: &World| Objection::of(holds(memory.value(), world)));
        Property::of_condition(when, name, Memory(Some(Arc::new(start))), holds)
    }

    /// Like [`always_remembering`](Self::always_remembering), where a violation also has an origin.
    pub fn blaming<T: Value>(
        when: When,
        name: &str,
        start: T,
        holds: impl Fn(&mut T, &World) -> Result<(), (Origin, String)> + Send + Sync + 'a,
    ) -> Self {
        let holds = Box::new(move |memory: &mut Memory, world: &World| {
            let answer = holds(memory.value(), world);
            answer.map_err(|(origin, reason)| Objection { reason, origin: Some(Box::new(origin)) })
        });
        Property::of_condition(when, name, Memory(Some(Arc::new(start))), holds)
    }

    /// Creates a property that must hold for each process of type `P` after every event. Only processes that have changed are
    /// asked, so it takes as long for a thousand nodes as for one.
    ///
    /// ```
    /// # use netsplit::prelude::*;
    /// use netsplit::check::Property;
    /// # #[derive(Clone, Debug, Hash)]
    /// # struct Replica { applied: u64, committed: u64 }
    /// # impl Process for Replica {
    /// #     type Message = ();
    /// #     type Timer = ();
    /// #     fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
    /// # }
    ///
    /// Property::always_of_each("only what is committed is applied", |replica: &Replica| {
    ///     replica.applied <= replica.committed
    /// });
    /// ```
    pub fn always_of_each<P: Process, A: Answer>(
        name: &str,
        holds: impl Fn(&P) -> A + Send + Sync + 'a,
    ) -> Self {
        Property::caching(name, Checkpoint::default(), move |seen, world| {
            let mut changed = world.changed::<P>(seen).filter_map(|node| world.get::<P>(node));
            changed.try_for_each(|process| holds(process).into_result())
        })
    }

    /// Creates a property of what processes of type `P` show, each by its node. It must hold after every event, and is only
    /// evaluated after one that changes what a process shows. A crashed process shows nothing.
    ///
    /// ```
    /// # use netsplit::prelude::*;
    /// use netsplit::check::Property;
    /// # #[derive(Clone, Debug, Hash)]
    /// # struct Replica { leads: bool }
    /// # impl Process for Replica {
    /// #     type Message = ();
    /// #     type Timer = ();
    /// #     fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
    /// # }
    ///
    /// let leads = |replica: &Replica| replica.leads.then_some(());
    /// Property::always_of_all("at most one leads", leads, |leaders| leaders.len() <= 1);
    /// ```
    pub fn always_of_all<P: Process, T: Value + PartialEq, A: Answer>(
        name: &str,
        shows: impl Fn(&P) -> Option<T> + Send + Sync + 'a,
        holds: impl Fn(&Map<NodeId, T>) -> A + Send + Sync + 'a,
    ) -> Self {
        Property::of_shown(name, shows, move |shown, _| holds(shown))
    }

    /// Creates a property that keeps its answer until a process shows something else.
    fn of_shown<P: Process, T: Value + PartialEq, A: Answer>(
        name: &str,
        shows: impl Fn(&P) -> Option<T> + Send + Sync + 'a,
        holds: impl Fn(&Map<NodeId, T>, &World) -> A + Send + Sync + 'a,
    ) -> Self {
        let start = (Map::new(), Checkpoint::default(), None);
        Property::caching(name, start, move |(shown, seen, answer), world| {
            for node in world.changed::<P>(seen) {
                let now = world.get::<P>(node).and_then(&shows);
                if shown.get(&node.id()) != now.as_ref() {
                    *answer = None;
                    match now {
                        Some(now) => shown.insert(node.id(), now),
                        None => shown.remove(&node.id()),
                    };
                }
            }
            answer.get_or_insert_with(|| holds(shown, world).into_result()).clone()
        })
    }

    fn caching<T: Value>(
        name: &str,
        start: T,
        holds: impl Fn(&mut T, &World) -> Result<(), String> + Send + Sync + 'a,
    ) -> Self {
        Property { is_cache: true, ..Property::always_remembering(name, start, holds) }
    }

    /// Creates a property that must hold at some moment after everything has healed, together with all others of its kind. That
    /// moment can be time zero, so prefer the three kinds of [liveness](crate::guide::liveness).
    pub fn eventually_after_heal<A: Answer>(
        name: &str,
        holds: impl Fn(&World) -> A + Send + Sync + 'a,
    ) -> Self {
        Property::new(When::EventuallyAfterHeal, name, holds)
    }

    /// Creates a property that must hold at some moment of some run.
    pub fn reachable<A: Answer>(name: &str, holds: impl Fn(&World) -> A + Send + Sync + 'a) -> Self {
        Property::new(When::Reachable, name, holds)
    }

    /// Accepts that no node runs any of the process types that the property reads. By default, a sweep then fails, because
    /// the property checks nothing. Use it for nodes that exist only with some parameters.
    #[must_use]
    pub fn allow_absent_types(self) -> Self {
        Property { needs_types: false, ..self }
    }

    /// Accepts that no seed gives this property a verdict. By default, a sweep in Rust then fails.
    #[must_use]
    pub fn allow_inconclusive(self) -> Self {
        Property { is_optional: true, ..self }
    }

    /// Counts a run as evidence for the property only if `precondition` holds at its start or at its end. Use it for a property
    /// that some parameters turn off. It is then inconclusive, with the error as the reason.
    ///
    /// The three kinds of liveness ask it once, when their phase begins, and are not checked if it fails.
    #[must_use]
    pub fn exercised_if<A: Answer>(self, precondition: impl Fn(&World) -> A + Send + Sync + 'a) -> Self {
        Property { precondition: Some(Box::new(move |world| precondition(world).into_result())), ..self }
    }

    /// Returns why the precondition does not hold, if that is so.
    pub(crate) fn unmet_precondition(&self, world: &World) -> Option<String> {
        let why = self.precondition.as_ref()?(world).err()?;
        Some(if why.is_empty() { "its precondition does not hold".to_string() } else { why })
    }

    /// Returns a property with the same condition, which it borrows.
    #[cfg(feature = "explorer")]
    pub(crate) fn borrowed(&self) -> Property<'_> {
        let name = self.name.clone();
        let part = self.part.clone();
        let start = self.start();
        let holds = Box::new(|memory: &mut Memory, world: &World| self.examine(memory, world));
        Property { name, part, start, holds, needs_types: false, precondition: None, liveness: None, ..*self }
    }

    /// Returns whether the condition reads the time of `world`, which has none.
    pub(crate) fn reads_time(&self, world: &World) -> bool {
        matches!(caught_with_limit(|| self.holds(world)), Err((_, Some(Limit::Time))))
    }

    /// Returns whether the condition holds in `world`, as if it were the first state of a run.
    pub fn holds(&self, world: &World) -> bool {
        self.ask(&mut self.start(), world).is_ok()
    }

    /// Returns whether the condition holds in `world`, or the reason why it does not, which may be empty.
    pub(crate) fn ask(&self, memory: &mut Memory, world: &World) -> Result<(), String> {
        self.examine(memory, world).map_err(|objection| objection.reason)
    }

    /// Like [`ask`](Self::ask), with all that the property knows about the violation.
    pub(super) fn examine(&self, memory: &mut Memory, world: &World) -> Result<(), Objection> {
        (self.holds)(memory, world)
    }

    /// Returns whether sampling leaves out the state after so many events.
    #[inline]
    pub(crate) fn skips(&self, events: usize) -> bool {
        // The first test saves a division.
        self.interval > 1 && !self.is_cache && !events.is_multiple_of(self.interval)
    }

    /// Returns what the property remembers before a run.
    pub(crate) fn start(&self) -> Memory {
        self.start.clone()
    }

    /// Returns whether the property remembers anything that is not in the state.
    #[cfg(feature = "explorer")]
    pub(crate) fn remembers(&self) -> bool {
        self.start.0.is_some() && !self.is_cache
    }
}
