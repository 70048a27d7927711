//! Prints states. Reports name the fields that an event has changed, so those of the protocol are not nested.

use super::{Broker, Consumer, Producer};
use std::fmt;

impl fmt::Debug for Broker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Broker")
            .field("options", &self.protocol.options)
            .field("incarnation", &self.protocol.incarnation)
            .field("tags", &self.protocol.tags)
            .field("line", &self.protocol.line)
            .field("handed_out", &self.protocol.handed_out)
            .field("consumers", &self.protocol.consumers)
            .field("connected", &self.protocol.connected)
            .field("last_served", &self.protocol.last_served)
            .field("publications", &self.protocol.publications)
            .field("unanswered", &self.protocol.unanswered)
            .field("syncs_soon", &self.protocol.syncs_soon)
            .field("repeated", &self.repeated())
            .field("dropped", &self.dropped())
            .finish()
    }
}

impl fmt::Debug for Consumer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Consumer")
            .field("broker", &self.protocol.broker)
            .field("options", &self.protocol.options)
            .field("session", &self.protocol.session)
            .field("deliveries", &self.protocol.deliveries)
            .field("in_hand", &self.protocol.in_hand)
            .field("recognised", &self.recognised())
            .finish()
    }
}

impl fmt::Debug for Producer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Producer")
            .field("broker", &self.protocol.broker)
            .field("options", &self.protocol.options)
            .field("burst", &self.burst)
            .field("sequence", &self.published())
            .field("manual", &self.manual)
            .field("number", &self.protocol.number)
            .field("is_over", &self.is_over)
            .field("incarnation", &self.protocol.incarnation)
            .field("open", &self.protocol.open)
            .field("open_numbers", &self.protocol.open_numbers)
            .field("confirmed", &self.confirmed)
            .finish()
    }
}
