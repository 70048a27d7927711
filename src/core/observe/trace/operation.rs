//! An operation with its attempts, all that they have caused, and the chain of events that has ended it.

use super::{Kind, Message, Row, Trace};
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::nodes::client::RequestId;
use crate::nodes::process::Outcome;
use std::iter::successors;
use std::ops::Range;

pub(super) struct Operation<'t> {
    pub trace: &'t Trace,
    pub id: RequestId,
    pub during: Range<Time>,
    /// From its invocation to the event that ends it, or else to the end of its time.
    pub rows: Range<usize>,
    pub has_succeeded: bool,
    /// Its attempts and the rows that they have caused, each with whether a timer of a server came between.
    pub own: Map<usize, bool>,
    /// The chain of events that has led to its end, the latest first. It is empty if the operation stays open.
    pub path: Vec<usize>,
}

impl<'t> Operation<'t> {
    /// Finds the operation that ends with its response or its processing at the end of this time, or is open then.
    pub(super) fn find(trace: &'t Trace, client: NodeId, during: Range<Time>) -> Option<Self> {
        let ending = |row: &Row| {
            let processed = trace.processed.get(&RequestId { client, operation: row.number }).copied();
            [row.end, processed].into_iter().flatten().find(|end| trace.rows[*end].time == during.end)
        };
        let begun =
            trace.rows_of(Kind::Invoked).filter(|(_, row)| (row.node, row.time) == (client, during.start));
        let (invoked, row) = begun.min_by_key(|(_, row)| (ending(row).is_none(), row.end.is_some()))?;

        // An excerpt can end between the response and the processing.
        let response = row.end.filter(|end| trace.rows[*end].time <= during.end);
        let last = ending(row).or(response).map(|end| trace.rows[end].event);
        let mut operation = Operation {
            trace,
            id: RequestId { client, operation: row.number },
            rows: invoked..last.unwrap_or(trace.rows_until(during.end)),
            during,
            has_succeeded: response.is_some_and(|end| trace.rows[end].number == Outcome::Ok as u64),
            own: Map::new(),
            path: successors(last, |event| trace.cause(*event)).take_while(|it| *it > invoked).collect(),
        };
        operation.follow();
        Some(operation)
    }

    /// Finds its own rows.
    fn follow(&mut self) {
        let Operation { trace, id, rows: Range { start, end }, .. } = *self;
        let if_own = |is_own: bool| if is_own { Some(false) } else { None };
        let mut current = None;
        for (index, row) in trace.rows.iter().enumerate().take(end).skip(trace.rows[start].event) {
            if row.event == index {
                let is_timer = row.kind == Kind::Fired && row.node != id.client;
                current = trace.trigger(index).and_then(|trigger| Some(*self.own.get(&trigger)? || is_timer));
            }
            // Each invocation of the client begins another operation.
            if row.node == id.client && (row.event == index || row.kind == Kind::Invoked) {
                current = trace.invocation(index).map_or(current, |next| if_own(next == start));
            }

            // A server often answers one operation in an event of another.
            let named = trace.operations.get(&index).filter(|it| trace.is_client(it.client) || **it == id);
            if let Some(is_indirect) = named.map_or(current, |named| if_own(*named == id)) {
                self.own.insert(index, is_indirect);
            }
        }
    }

    /// Returns its own messages. If a message names its operation and the reaction does not, that is only an ACK of the transport.
    pub(super) fn messages(&self) -> impl Iterator<Item = Message<'t>> {
        let is_named = |it: &Message<'_>| self.trace.operations.contains_key(&it.sent);
        let sent = self.own.keys().filter_map(|row| self.trace.message(*row).filter(|it| it.sent == *row));
        sent.filter(move |it| {
            // A delayed ACK comes from a timer.
            let event = self.trace.rows[it.sent].event;
            let handled = self.trace.fate(event).or_else(|| self.trace.fate(self.trace.cause(event)?));
            let handled = handled.filter(is_named);
            is_named(it) || handled.is_none_or(|handled| handled.address.from != it.address.to)
        })
    }

    /// Returns the timers that have led to its end, except those by which clients begin other operations.
    pub(super) fn timers(&self) -> impl Iterator<Item = usize> {
        self.path.iter().rev().copied().filter(|&event| {
            let Row { kind, node, .. } = self.trace.rows[event];
            let invokes = self.trace.is_client(node) && self.trace.invocation(event).is_some();
            kind == Kind::Fired && (event == self.rows.end || !invokes)
        })
    }

    /// Returns the messages that have led to its end, the latest first.
    pub(super) fn critical(&self) -> impl Iterator<Item = Message<'t>> {
        self.path.iter().filter_map(|event| self.trace.message(*event))
    }
}
