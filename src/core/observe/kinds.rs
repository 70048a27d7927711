//! Counts the messages and timers that nodes handle, by kind.

use super::record::{Observer, Record, What, is_name, write_kind};
use crate::protocol::process::AnyValue;

/// One kind of message or timer.
pub(crate) struct Handled {
    /// Empty for numbers and other data.
    pub(crate) name: String,
    pub(crate) is_timer: bool,
    pub(crate) count: u64,
}

#[derive(Default)]
pub(crate) struct Kinds {
    pub(crate) all: Vec<Handled>,
    buffer: String,
}

impl Kinds {
    /// Further kinds count as data. A handwritten `Debug` may begin with an id, as in `T17`.
    const MAX_NAMES: usize = 128;

    /// Adds `count` to the kind of a value, and returns the index of that kind.
    pub(crate) fn add(&mut self, value: &dyn AnyValue, is_timer: bool, count: u64) -> usize {
        let Kinds { all, buffer } = self;
        buffer.clear();
        write_kind(value, buffer);

        let find = |name: &str| all.iter().position(|it| it.is_timer == is_timer && it.name == name);
        let mut known = find(buffer);
        if known.is_none() && (!is_name(buffer) || all.len() >= Self::MAX_NAMES) {
            buffer.clear();
            known = find(buffer);
        }

        let index = known.unwrap_or(all.len());
        if known.is_none() {
            all.push(Handled { name: buffer.clone(), is_timer, count: 0 });
        }
        all[index].count += count;
        index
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
