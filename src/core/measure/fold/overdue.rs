//! Divides the time of a run by whether a named duration that misses its deadline is running.
//!
//! Durations overlap and have no client, so they cannot share out time as the operations of a client do.

use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::observe::metrics::{Answer, Cover, Details, Probe};

/// Takes the durations that are late, in the order of their start.
#[derive(Clone, Default)]
pub(super) struct Overdue {
    /// The latest end so far.
    until: Time,
}

impl Overdue {
    /// Returns the served time before a late duration, and the time that it adds to an outage.
    pub(super) fn add(&mut self, late: &Probe) -> [Cover; 2] {
        let earlier = self.until;
        self.until = earlier.max(late.ended);

        let start = earlier.max(late.invoked);
        [cover(earlier, start, Answer::Ok), cover(start, self.until, Answer::Late)]
    }

    /// Returns the served time after the last one.
    pub(super) fn rest(&self) -> Cover {
        cover(self.until, Time::MAX, Answer::Ok)
    }
}

fn cover(invoked: Time, ended: Time, answer: Answer) -> Cover {
    let client = NodeId::new(0);
    (Probe { client, invoked, ended, outcome: None, details: Details::default(), answer }, ended)
}
