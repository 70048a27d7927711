//! Counts the messages and timers that nodes handle, by kind.

use super::record::{Observer, Record, What, is_name, write_kind};
use crate::nodes::calls::CallTimer;
use crate::nodes::exchange::Answer;
use crate::nodes::process::AnyValue;
use crate::nodes::service::Wakeup;
use std::any::Any;
use std::fmt::{self, Write};
use std::panic::Location;

/// One kind of message or timer.
pub(crate) struct Handled {
    /// Empty for numbers and other data.
    pub(crate) name: String,
    pub(crate) is_timer: bool,
    pub(crate) count: u64,
}

/// The kind of a call's or an async node's timer, and its place in the source.
type TimerOrigin = (&'static str, &'static Location<'static>);

#[derive(Default)]
pub(crate) struct Kinds {
    pub(crate) all: Vec<Handled>,
    buffer: String,
    /// The index for each origin that was seen. Its name takes long to format.
    origins: Vec<(TimerOrigin, usize)>,
}

impl Kinds {
    /// Further kinds count as data. A handwritten `Debug` may begin with an id, as in `T17`.
    const MAX_NAMES: usize = 128;

    /// Adds `count` to the kind of a value, and returns the index of that kind.
    pub(crate) fn add(&mut self, value: &dyn AnyValue, is_timer: bool, count: u64) -> usize {
        let index = match origin_of(value) {
            Some(origin) => self.index_of_origin(origin),
            None => {
                self.buffer.clear();
                write_class(value, &mut self.buffer);
                self.index_of_buffer(is_timer)
            }
        };
        self.all[index].count += count;
        index
    }

    /// Timers with an origin have few kinds, so each place counts as one: `Sleep at bank.rs:20`.
    fn index_of_origin(&mut self, origin @ (kind, place): TimerOrigin) -> usize {
        if let Some((_, index)) = self.origins.iter().find(|(known, _)| *known == origin) {
            return *index;
        }

        let file = place.file().rsplit(['/', '\\']).next().unwrap_or_default();
        self.buffer = format!("{kind} at {file}:{}", place.line());
        let index = self.index_of_buffer(true);
        self.origins.push((origin, index));
        index
    }

    fn index_of_buffer(&mut self, is_timer: bool) -> usize {
        let Kinds { all, buffer, .. } = self;
        let find = |name: &str| all.iter().position(|it| it.is_timer == is_timer && it.name == name);
        let mut known = find(buffer);
        if known.is_none() && (!is_name(buffer) || all.len() >= Self::MAX_NAMES) {
            buffer.clear();
            known = find(buffer);
        }

        known.unwrap_or_else(|| {
            all.push(Handled { name: buffer.clone(), is_timer, count: 0 });
            all.len() - 1
        })
    }
}

fn origin_of(value: &dyn Any) -> Option<TimerOrigin> {
    let of_wakeup = value.downcast_ref().map(Wakeup::origin);
    of_wakeup.or_else(|| value.downcast_ref().map(CallTimer::origin))
}

/// Appends the kind of a value to `class`. All replies to calls are of one kind, so they also get their outcome: `Reply Err(Busy)`.
pub(crate) fn write_class(value: &dyn AnyValue, class: &mut String) {
    let Some(answer) = (value as &dyn Any).downcast_ref::<Answer>() else { return write_kind(value, class) };
    class.push_str("Reply");

    let mut outcome = Outcome { class, wrappers: 0 };
    // The error only stops the formatter.
    _ = write!(outcome, "{:?}", answer.response);

    let open = class.matches('(').count();
    class.extend(std::iter::repeat_n(')', open));
}

/// Takes the first name from the `Debug` output of a response, and looks into `Ok`, `Err` and `Some`.
struct Outcome<'c> {
    class: &'c mut String,
    /// The number of those around the next name.
    wrappers: usize,
}

impl Write for Outcome<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        if text == "(" && self.wrappers > 0 {
            return Ok(());
        }

        let name = text.split(|it: char| !it.is_alphanumeric() && it != '_').next().unwrap_or_default();
        if is_name(name) || name == "true" || name == "false" {
            self.class.push(if self.wrappers == 0 { ' ' } else { '(' });
            self.class.push_str(name);
        }
        self.wrappers += 1;
        if matches!(text, "Ok" | "Err" | "Some") { Ok(()) } else { Err(fmt::Error) }
    }
}

impl Observer for Kinds {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Delivered { message, .. } => _ = self.add(message, false, 1),
            What::Dropped { message, .. } => _ = self.add(message, false, 0),
            What::Fired { timer, .. } => _ = self.add(timer, true, 1),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::nodes::client::RequestId;
    use crate::nodes::process::Value;

    #[derive(Clone, Debug, Hash)]
    enum Refusal {
        Busy,
        NotLeader(u64),
    }

    fn class_of_reply(response: impl Value) -> String {
        let id = RequestId { client: crate::base::node::NodeId::new(0), operation: 1 };
        let mut class = String::new();
        write_class(&*Answer::message(id, response).0, &mut class);
        class
    }

    #[test]
    fn a_reply_counts_by_its_outcome_and_not_by_its_data() {
        assert_eq!(class_of_reply(7), "Reply");
        assert_eq!(class_of_reply("Alice"), "Reply");
        assert_eq!(class_of_reply((Refusal::Busy, 1)), "Reply");
        assert_eq!(class_of_reply(false), "Reply false");
        assert_eq!(class_of_reply(Refusal::NotLeader(3)), "Reply NotLeader");
        assert_eq!(class_of_reply(Ok::<_, ()>(Some(7))), "Reply Ok(Some)");
        assert_eq!(class_of_reply(Ok::<_, ()>(())), "Reply Ok");
        assert_eq!(class_of_reply(Err::<(), _>(Refusal::Busy)), "Reply Err(Busy)");
    }
}
