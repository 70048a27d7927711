//! Plain values, and type-erased values.

use crate::base::fingerprint::Fingerprinter;
use std::any::{Any, TypeId};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// A plain value: the bound on processes, messages and timers. It is implemented for every type that qualifies.
///
/// Snapshots, exhaustive search, digests and traces need state that can be cloned, hashed and printed. The bounds rule
/// out `HashMap` and floats, whose order or bits could make runs differ: use `BTreeMap` and integers.
pub trait Value: Clone + Debug + Hash + Send + Sync + 'static {}
impl<T: Clone + Debug + Hash + Send + Sync + 'static> Value for T {}

/// A [`Value`] whose type is not known at compile time.
///
/// `dyn AnyValue` must not implement `Hash`: an `Arc` of it would then be a [`Value`] itself, and `to_shared` would wrap it.
pub trait AnyValue: Any + Debug + Send + Sync {
    /// Feeds the value to a hasher.
    #[doc(hidden)]
    fn feed(&self, hasher: &mut Fingerprinter);
    /// Returns a copy.
    fn to_shared(&self) -> Arc<dyn AnyValue>;
    #[doc(hidden)]
    fn path_of_type(&self) -> &'static str {
        std::any::type_name::<Self>()
    }
}

impl<T: Value> AnyValue for T {
    fn feed(&self, hasher: &mut Fingerprinter) {
        self.hash(hasher);
    }
    fn to_shared(&self) -> Arc<dyn AnyValue> {
        Arc::new(self.clone())
    }
}

impl dyn AnyValue {
    /// Returns the 128-bit fingerprint of the value.
    pub fn fingerprint(&self) -> u128 {
        let mut hasher = Fingerprinter::new();
        self.feed(&mut hasher);
        hasher.finish128()
    }

    /// Returns the size of what the value contains, in bytes. An integer counts as eight.
    pub(crate) fn size(&self) -> u64 {
        let mut hasher = Fingerprinter::new();
        self.feed(&mut hasher);
        8 * hasher.words()
    }

    /// Returns the value if it is of type `T`.
    #[inline]
    pub fn downcast_ref<T: 'static>(&self) -> Option<&T> {
        (self as &dyn Any).downcast_ref().or_else(|| (self.unlabelled() as &dyn Any).downcast_ref())
    }

    /// Returns the label with which a message was sent, if it is of type `T`.
    pub fn label<T: 'static>(&self) -> Option<&T> {
        (self as &dyn Any).downcast_ref::<Labelled>()?.label.downcast_ref()
    }

    /// Returns the value without its [label](Labelled).
    #[inline]
    pub(crate) fn unlabelled(&self) -> &dyn AnyValue {
        (self as &dyn Any).downcast_ref::<Labelled>().map_or(self, |labelled| &*labelled.message)
    }
}

/// The value of an operation or a response. Most are only looked at, and a box needs neither atomics nor memory for `()`.
pub(crate) enum Held {
    Boxed(Box<dyn AnyValue>),
    Shared(Arc<dyn AnyValue>),
}

impl Held {
    pub(crate) fn shared(&self) -> Arc<dyn AnyValue> {
        match self {
            Held::Boxed(value) => value.to_shared(),
            Held::Shared(value) => value.clone(),
        }
    }

    #[inline]
    pub(crate) fn get(&self) -> &dyn AnyValue {
        match self {
            Held::Boxed(value) => &**value,
            Held::Shared(value) => &**value,
        }
    }
}

impl Clone for Held {
    fn clone(&self) -> Held {
        Held::Shared(self.shared())
    }
}

impl Debug for Held {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.get().fmt(f)
    }
}

/// A message that prints as its label, and is the message in all other ways.
pub(super) struct Labelled {
    pub(super) message: Arc<dyn AnyValue>,
    pub(super) label: Arc<dyn AnyValue>,
}

impl AnyValue for Labelled {
    fn feed(&self, hasher: &mut Fingerprinter) {
        self.message.feed(hasher);
    }
    fn to_shared(&self) -> Arc<dyn AnyValue> {
        Arc::new(Labelled { message: self.message.clone(), label: self.label.clone() })
    }
    fn path_of_type(&self) -> &'static str {
        self.message.path_of_type()
    }
}

impl Debug for Labelled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.label.fmt(f)
    }
}

/// A message of any type. A [`Process`](super::process::Process) with this message type can talk to all other processes.
///
/// It prints like the message inside, and observers see only that message.
#[derive(Clone)]
pub struct AnyMessage(pub(crate) Arc<dyn AnyValue>);

impl AnyMessage {
    /// Wraps a message, unless it is an `AnyMessage` already.
    #[inline]
    pub fn new<T: Value>(message: T) -> Self {
        cast(message).unwrap_or_else(|message| AnyMessage(Arc::new(message)))
    }

    /// Returns the message if it is of type `T`.
    #[inline]
    pub fn downcast_ref<T: Value>(&self) -> Option<&T> {
        (self as &dyn Any).downcast_ref().or_else(|| self.0.downcast_ref())
    }

    /// Returns the message if it is of type `T`.
    ///
    /// # Errors
    /// Returns `self` if it is of another type.
    #[inline]
    pub fn downcast<T: Value>(self) -> Result<T, Self> {
        cast(self).or_else(|message: Self| {
            if message.inner_type() != TypeId::of::<T>() {
                // Only a message with a label can still be a `T`.
                return message.0.downcast_ref().cloned().ok_or(message);
            }
            let any: Arc<dyn Any + Send + Sync> = message.0;
            Ok(Arc::unwrap_or_clone(any.downcast().expect("the types are equal")))
        })
    }

    #[inline]
    pub(crate) fn inner_type(&self) -> TypeId {
        (&*self.0 as &dyn Any).type_id()
    }
}

impl Debug for AnyMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Includes the type: two unit structs hash alike.
impl Hash for AnyMessage {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.0.path_of_type(), self.0.fingerprint()).hash(state);
    }
}

/// Returns `value` as a `B` if the two types are the same.
#[inline(always)]
fn cast<A: 'static, B: 'static>(value: A) -> Result<B, A> {
    let mut value = Some(value);
    let same = (&mut value as &mut dyn Any).downcast_mut::<Option<B>>().and_then(Option::take);
    same.ok_or_else(|| value.expect("it was not taken"))
}

/// Removes the modules from the path of a type and of its parameters.
pub(crate) fn without_modules(path: &str) -> String {
    let mut name = String::new();
    for part in path.split_inclusive(|c: char| !c.is_alphanumeric() && c != '_' && c != ':') {
        name += part.rsplit("::").next().unwrap_or(part);
    }
    name
}
