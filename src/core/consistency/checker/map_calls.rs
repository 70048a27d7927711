//! Calls of several types as the operations of one map.

use super::intern::Interner;
use super::specifications::{Keyed, OnKey, Register, RegisterOperation, RegisterResponse};
use super::{Budget, Order, Verdict, check_run, is_linearizable};
use crate::consistency::history::{Datum, History, Operation};
use crate::nodes::exchange::Request;
use crate::nodes::service::map::{CompareAndSet, Delete, Get, Put};
use crate::nodes::value::{AnyMessage, Value};
use std::any::type_name;
use std::fmt;

/// The meaning of a call to a map. A value of `None` stands for an absent key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MapAccess<K, V> {
    /// It has read this value.
    Read(K, Option<V>),
    /// It writes this value, or deletes the key.
    Write(K, Option<V>),
    /// It replaces the first value by the second. The last field says whether it did, if that is known.
    CompareAndSet(K, Option<V>, Option<V>, Option<bool>),
}

type Call = Operation<AnyMessage, AnyMessage>;
type Meaning<K, V> = Box<dyn Fn(&Call) -> Option<MapAccess<K, V>> + Send + Sync>;

/// The meaning of a service's own requests as accesses to a map that is empty at first. See
/// [`Sweep::linearizable_as`](crate::check::Sweep::linearizable_as).
#[must_use]
pub struct MapCalls<K, V> {
    /// Each with the name of its request type.
    meanings: Vec<(&'static str, Meaning<K, V>)>,
}

impl<K, V> Default for MapCalls<K, V> {
    fn default() -> Self {
        MapCalls { meanings: Vec::new() }
    }
}

impl<K, V> fmt::Debug for MapCalls<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.meanings.iter().map(|(request, _)| request)).finish()
    }
}

impl<K: Value + Eq, V: Value + Eq> MapCalls<K, V> {
    /// Returns the meaning of the [built-in requests](crate::service::map).
    pub(crate) fn built_in() -> Self {
        MapCalls::default()
            .with(|Get::<K, V>(key, _), value| Some(MapAccess::Read(key, value?.ok()?)))
            .with(|Put(key, value), _| Some(MapAccess::Write(key, Some(value))))
            .with(|Delete(key), _| Some(MapAccess::Write(key, None)))
            .with(|CompareAndSet(key, old, new), is_set| {
                Some(MapAccess::CompareAndSet(key, old, new, is_set.and_then(Result::ok)))
            })
    }

    /// Adds the requests of type `R`. `meaning` gets each request with its response, which is `None` if the call has timed out,
    /// [failed](Request::is_failure) or has an [unknown](Request::is_unknown) outcome. It returns `None` to leave out a call, such as a
    /// read without a response.
    pub fn with<R: Request>(
        self,
        meaning: impl Fn(R, Option<R::Response>) -> Option<MapAccess<K, V>> + Send + Sync + 'static,
    ) -> Self {
        self.with_operations(meaning)
    }

    /// Like [`with`](Self::with), for operations of any type `O` with responses of type `R`, such as those of an
    /// [`Exchange`](crate::service::Exchange).
    pub fn with_operations<O: Value, R: Value>(
        mut self,
        meaning: impl Fn(O, Option<R>) -> Option<MapAccess<K, V>> + Send + Sync + 'static,
    ) -> Self {
        let erased = move |call: &Call| {
            let operation = call.operation.downcast_ref::<O>()?;
            let response = call.response.as_ref().and_then(AnyMessage::downcast_ref);
            meaning(operation.clone(), response.cloned())
        };
        self.meanings.push((type_name::<O>(), Box::new(erased)));
        self
    }

    fn access(&self, call: &Call) -> Option<MapAccess<K, V>> {
        self.meanings.iter().find_map(|(_, meaning)| meaning(call))
    }

    /// Returns whether some call has observed the map. Writes alone are always linearizable.
    pub(crate) fn is_observed(&self, calls: &History<AnyMessage, AnyMessage>) -> bool {
        let answered = calls.operations().iter().filter(|call| call.response.is_some());
        answered
            .filter_map(|call| self.access(call))
            .any(|access| matches!(access, MapAccess::Read(..) | MapAccess::CompareAndSet(.., Some(_))))
    }

    pub(crate) fn linearizable(
        &self,
        calls: &History<AnyMessage, AnyMessage>,
        skips_minimizing: bool,
    ) -> Verdict {
        let (mut numbers, mut keys) = (Interner::default(), Vec::new());
        let history = calls.map(|call| {
            let (key, operation, response) = on_register(self.access(call)?);
            let (number, is_new) = numbers.number(key.clone());
            keys.extend(is_new.then_some(key));
            Some((OnKey { key: Datum::Int(number.into()), operation }, response))
        });

        let (map, budget) = (Keyed::<Register<Option<V>>>::default(), Budget::default());
        if is_linearizable(&map, &history, &budget) == Some(true) {
            return Verdict::Holds;
        }

        // A witness of the whole map would print the numbers of keys.
        let mut verdict = Verdict::Holds;
        for (number, key) in (0..).map(Datum::Int).zip(keys) {
            let of_key = history.map(|Operation { operation: on, response, .. }| {
                (on.key == number).then(|| (on.operation.clone(), response.clone()))
            });
            match check_run(&map.object, &of_key, Order::RealTime, skips_minimizing) {
                Verdict::Holds => {}
                Verdict::Violated(mut witness) => {
                    if size_of::<K>() > 0 {
                        witness.sentence = format!("key {key:?}: {}", witness.sentence);
                    }
                    return Verdict::Violated(witness);
                }
                unknown @ Verdict::Unknown(_) => verdict = unknown,
            }
        }
        verdict
    }
}

type OnRegister<K, V> = (K, RegisterOperation<V>, Option<RegisterResponse<V>>);

fn on_register<K, V>(access: MapAccess<K, V>) -> OnRegister<K, Option<V>> {
    use RegisterResponse::{Done, Mismatch};
    match access {
        MapAccess::Read(key, value) => (key, RegisterOperation::Read, Some(RegisterResponse::Value(value))),
        MapAccess::Write(key, value) => (key, RegisterOperation::Write(value), Some(Done)),
        MapAccess::CompareAndSet(key, old, new, is_set) => {
            let response = is_set.map(|is_set| if is_set { Done } else { Mismatch });
            (key, RegisterOperation::CompareAndSet(old, new), response)
        }
    }
}
