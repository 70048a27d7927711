//! A mutex with fencing tokens.

use super::at;
use crate::consistency::checker::{EntryOf, Specification};

/// A mutex and the resource that it protects. Acquiring the mutex may return a fencing token, which is larger than all
/// earlier ones. The resource refuses a token that is smaller than one it has seen.
#[derive(Clone, Copy, Debug, Default)]
pub struct Mutex;

/// An operation of a [`Mutex`] or of its resource.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum MutexOperation {
    /// Acquires the mutex.
    Acquire,
    /// Releases the mutex, with the token if there is one.
    Release(Option<i128>),
    /// Uses the resource, with a token.
    Use(i128),
}

/// A response of a [`Mutex`] or of its resource.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum MutexResponse {
    /// The operation succeeded.
    Done,
    /// The mutex was acquired, with this token.
    Token(i128),
    /// For `Acquire`: the mutex is held. For `Release`: the client does not hold it. For `Use`: the resource has seen a
    /// larger token.
    Refused,
}

/// The state of a [`Mutex`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct MutexState {
    /// Whether the mutex is held, and with which token if that is known.
    held: Option<Option<i128>>,
    /// The largest token that was returned.
    given: Option<i128>,
    /// The largest token that the resource has seen.
    used: Option<i128>,
}

use MutexOperation::{Acquire, Release, Use};
use MutexResponse::{Refused, Token};

impl Specification for Mutex {
    type State = MutexState;
    type Operation = MutexOperation;
    type Response = MutexResponse;

    fn initial(&self) -> MutexState {
        MutexState::default()
    }

    fn step(
        &self,
        state: &MutexState,
        operation: &MutexOperation,
        response: Option<&MutexResponse>,
    ) -> Option<MutexState> {
        let MutexState { held, given, used } = state.clone();
        let refused = response == Some(&Refused);
        let is_allowed = match operation {
            Acquire => held.is_none(),
            Release(token) => held.is_some_and(|held| token.is_none() || held.is_none() || held == *token),
            Use(token) => used.is_none_or(|used| used <= *token),
        };
        match operation {
            _ if is_allowed == refused => None,
            _ if refused => Some(state.clone()),
            Acquire => {
                let token = if let Some(Token(token)) = response { Some(*token) } else { None };
                let is_new = token.is_none() || given < token;
                is_new.then(|| MutexState { held: Some(token), given: given.max(token), used })
            }
            Release(_) => Some(MutexState { held: None, given, used }),
            Use(token) => Some(MutexState { held, given, used: used.max(Some(*token)) }),
        }
    }

    fn reads(&self, _: &MutexOperation, response: Option<&MutexResponse>) -> bool {
        response == Some(&Refused)
    }

    fn explain(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        let acquires = |entry: &EntryOf<'_, Self>| {
            *entry.operation == Acquire && entry.response.is_some_and(|response| *response != Refused)
        };
        let entry = Some(&history[impossible]).filter(|entry| acquires(entry))?;
        let releases = history.iter().filter(|entry| matches!(entry.operation, Release(_)));
        let last_release = releases.map(|release| release.invoked).max();
        let is_released = |holder: &EntryOf<'_, Self>| last_release > Some(holder.invoked);
        let holder = history.iter().find(|it| it.index != entry.index && acquires(it) && !is_released(it))?;
        let [client, holder] = [entry.client.label(), holder.client.label()];
        Some(format!("{client} acquired the mutex{}, but {holder} had not released it", at(entry)))
    }

    fn describe(&self, operation: &MutexOperation, response: Option<&MutexResponse>) -> String {
        let what = match operation {
            Acquire => "acquire".to_string(),
            Release(None) => "release".to_string(),
            Release(Some(token)) => format!("release {token}"),
            Use(token) => format!("use {token}"),
        };
        match response {
            Some(Token(token)) => format!("{what}: token {token}"),
            Some(Refused) => format!("{what}: refused"),
            _ => what,
        }
    }
}
