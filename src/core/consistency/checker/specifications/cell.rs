//! One key of a key-value store: get, put and append.

use super::placed::{Judgement, Placed, judge_values};
use crate::base::sort::ColdSort;
use crate::base::sorted::LargeMap;
use crate::consistency::checker::{Entry, EntryOf, Specification};
use crate::consistency::history::Datum;

/// How many gets are searched for a written value.
const GETS: usize = 32;

/// A string or a list that can be replaced and appended to. [`Keyed`](super::Keyed) makes it a key-value store.
#[derive(Clone, Debug)]
pub struct Cell {
    /// The initial value.
    pub initial: Datum,
}

impl Default for Cell {
    /// A cell with the empty string.
    fn default() -> Self {
        Cell { initial: Datum::from("") }
    }
}

/// An operation of a [`Cell`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum CellOperation {
    /// Reads the value.
    Get,
    /// Replaces the value.
    Put(Datum),
    /// Appends a string to a string, or an element to a list.
    Append(Datum),
}

/// A response of a [`Cell`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum CellResponse {
    /// The value.
    Value(Datum),
    /// The value was changed.
    Done,
}

use CellOperation::{Append, Get, Put};

impl Specification for Cell {
    type State = Datum;
    type Operation = CellOperation;
    type Response = CellResponse;

    fn initial(&self) -> Datum {
        self.initial.clone()
    }

    fn step(
        &self,
        state: &Datum,
        operation: &CellOperation,
        response: Option<&CellResponse>,
    ) -> Option<Datum> {
        match (operation, response) {
            (Get, Some(CellResponse::Value(value))) => (value == state).then(|| state.clone()),
            (Get, _) => Some(state.clone()),
            (Put(value), _) => Some(value.clone()),
            (Append(value), _) => match (state, value) {
                (Datum::Text(text), Datum::Text(more)) => Some(Datum::Text([&**text, more].concat().into())),
                (Datum::Nil, Datum::Text(_)) => Some(value.clone()),
                (Datum::List(list), _) => Some(Datum::List(list.iter().chain([value]).cloned().collect())),
                (Datum::Nil, _) => Some(Datum::List([value.clone()].into())),
                // The default initial value also begins a list.
                (Datum::Text(text), _) if text.is_empty() => Some(Datum::List([value.clone()].into())),
                _ => None,
            },
        }
    }

    fn observes(&self, _: &Self::Operation, response: &Self::Response) -> bool {
        *response != CellResponse::Done
    }

    fn reads(&self, operation: &CellOperation, _: Option<&CellResponse>) -> bool {
        matches!(operation, Get)
    }

    fn describe(&self, operation: &CellOperation, response: Option<&CellResponse>) -> String {
        match (operation, response) {
            (Get, Some(CellResponse::Value(value))) => format!("get {value}"),
            (Get, _) => "get".to_string(),
            (Put(value), _) => format!("put {value}"),
            (Append(value), _) => format!("append {value}"),
        }
    }

    /// Decides histories in which all texts are unique and none begins with another. Each get then shows the put that
    /// it follows and the appends since, in order.
    fn judge(&self, history: &[EntryOf<'_, Self>]) -> Judgement {
        let Datum::Text(initial) = &self.initial else { return None };
        // The texts with the numbers of their entries. Number 0 is the initial value.
        let mut texts: Vec<(&str, usize)> = Vec::with_capacity(history.len() + 1);
        for (number, entry) in (1..).zip(history) {
            match entry.operation {
                Get => {}
                Put(Datum::Text(text)) | Append(Datum::Text(text)) => texts.push((text, number)),
                Put(_) | Append(_) => return None,
            }
        }
        if !initial.is_empty() {
            texts.push((initial, 0));
        }
        texts.cold_sort();
        let is_ambiguous = |pair: &[(&str, usize)]| pair[1].0.starts_with(pair[0].0);
        if texts.first().is_some_and(|(text, _)| text.is_empty()) || texts.windows(2).any(is_ambiguous) {
            return None;
        }
        let replaces = |number: usize| number == 0 || matches!(history[number - 1].operation, Put(_));
        // For each text, the put that it follows and its place after it; and the text at each of these places. Each with a
        // get that shows it.
        let mut places = vec![None; history.len() + 1];
        let mut numbers = LargeMap::new();
        let mut operations = Vec::with_capacity(history.len() + 1);
        for (get, entry) in history.iter().enumerate() {
            let impossible = Some(Err(vec![get]));
            let (Some(CellResponse::Value(value)), Some(responded)) = (entry.response, entry.responded)
            else {
                continue;
            };
            let Datum::Text(value) = value else { return impossible };
            let (mut rest, mut reached) = (&**value, initial.is_empty().then_some((0, 0)));
            while !rest.is_empty() {
                let place = texts.partition_point(|(text, _)| *text <= rest);
                let found = place.checked_sub(1).map(|place| texts[place]);
                let (text, number) = found.filter(|(text, _)| rest.starts_with(text)).unwrap_or_default();
                let next = match reached {
                    _ if text.is_empty() => return impossible,
                    _ if replaces(number) && rest.len() == value.len() => (number, 0),
                    Some((put, place)) if !replaces(number) => (put, place + 1),
                    _ => return impossible,
                };
                let (known_place, one) = *places[number].get_or_insert((next, get));
                let (known_number, other) = *numbers.entry(next).or_insert((number, get));
                if known_place != next || known_number != number {
                    return Some(Err(vec![if known_place == next { other } else { one }, get]));
                }
                reached = Some(next);
                rest = &rest[text.len()..];
            }
            let Some((put, place)) = reached else { return impossible };
            let place = 2 * place + 1;
            operations.push(Placed { value: put, place, invoked: entry.invoked, responded, entry: get });
        }
        for (number, entry) in (1..).zip(history) {
            let (put, place) = match places[number] {
                Some((place, _)) => place,
                None if *entry.operation == Get || entry.responded.is_none() => continue,
                // No get has seen it: a put replaces it before the next get, if there is one.
                None => (number, 0),
            };
            let responded = entry.responded.unwrap_or(u64::MAX);
            let invoked = entry.invoked;
            operations.push(Placed { value: put, place: 2 * place, invoked, responded, entry: number - 1 });
        }
        Some(judge_values(operations).map_err(|found| {
            let shown: Vec<usize> =
                found.iter().filter_map(|entry| places[entry + 1].map(|(_, get)| get)).collect();
            [found, shown].concat()
        }))
    }

    fn wrote(&self, writer: &EntryOf<'_, Self>, reader: &EntryOf<'_, Self>) -> bool {
        let (Put(written) | Append(written), Some(CellResponse::Value(got))) =
            (writer.operation, reader.response)
        else {
            return false;
        };
        match (written, got) {
            (Datum::Text(text), Datum::Text(got)) => !text.is_empty() && got.contains(&**text),
            (written, Datum::List(got)) => got.contains(written) || written == &Datum::List(got.clone()),
            (written, got) => written == got,
        }
    }

    /// Appends go in the order in which their values are seen: by the first get that contains the value, and by the
    /// position in it.
    fn order(&self, history: &[EntryOf<'_, Self>]) -> Option<Vec<u64>> {
        let mut gets = Vec::new();
        for &Entry { response, responded, .. } in history {
            if let (Some(CellResponse::Value(Datum::Text(text))), Some(responded)) = (response, responded) {
                gets.push((responded, text));
            }
        }
        gets.cold_sort_by_key(|(responded, _)| *responded);
        let priority = |entry: &EntryOf<'_, Self>| {
            let due = entry.responded.unwrap_or(u64::MAX >> 24);
            let (Put(Datum::Text(text)) | Append(Datum::Text(text))) = entry.operation else {
                return due << 24;
            };
            // No earlier get can contain it, and much later ones may contain an equal value.
            let from = gets.partition_point(|(responded, _)| *responded < entry.invoked);
            let mut gets = gets[from..].iter().take(GETS);
            let seen = gets.find_map(|(responded, value)| Some((*responded, value.find(&**text)?)));
            seen.map_or(due << 24, |(responded, place)| responded << 24 | place.min((1 << 24) - 1) as u64)
        };
        Some(history.iter().map(priority).collect())
    }

    /// Without puts the value only gets longer.
    fn grows(&self, history: &[EntryOf<'_, Self>]) -> bool {
        history.iter().all(|entry| !matches!(entry.operation, Put(_)))
    }

    fn is_past(&self, state: &Datum, _: &CellOperation, response: &CellResponse) -> bool {
        match (state, response) {
            (Datum::Text(text), CellResponse::Value(Datum::Text(got))) => !got.starts_with(&**text),
            (Datum::List(list), CellResponse::Value(Datum::List(got))) => !got.starts_with(list),
            _ => false,
        }
    }

    fn explain(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        let entry = &history[impossible];
        let Some(CellResponse::Value(value)) = entry.response else { return None };
        let start = format!("{} got {value}{}, but", entry.client.label(), super::at(entry));
        if history.len() == 1 {
            return Some(format!("{start} no put or append writes that"));
        }
        let missing = history.iter().find(|other| {
            let before = other.responded.is_some_and(|responded| responded < entry.invoked);
            let Append(Datum::Text(more)) = other.operation else { return false };
            before && matches!(value, Datum::Text(text) if !text.contains(&**more))
        })?;
        let Append(more) = missing.operation else { return None };
        let puts = history.iter().any(|other| matches!(other.operation, Put(_)));
        (!puts).then(|| format!("{start} {more} had been appended and acknowledged {}", super::by(missing)))
    }

    fn bytes(&self, state: &Datum) -> usize {
        16 + match state {
            Datum::Text(text) => text.len(),
            Datum::List(list) => list.len() * size_of::<Datum>(),
            _ => 0,
        }
    }
}
