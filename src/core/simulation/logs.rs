//! Turns the events of `tracing` and `log` into notes, for the observers that show a run.

use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::base::warning::say_uncaptured;
use crate::observe::record::{Observer, Record, What};
use std::cell::RefCell;
use std::fmt::{Debug, Write as _};
use std::sync::LazyLock;
use tracing_core::dispatcher::{self, DefaultGuard};
use tracing_core::field::Field;
use tracing_core::{Dispatch, Event, Interest, Metadata, Subscriber, span};

thread_local! {
    /// The lines of the handler that runs, if they are captured.
    static LINES: RefCell<Option<Vec<String>>> = const { RefCell::new(None) };
}

static DISPATCHER: LazyLock<Dispatch> = LazyLock::new(|| {
    match log::set_logger(&Bridge) {
        Ok(()) => log::set_max_level(log::LevelFilter::Trace),
        Err(_) => say_uncaptured("another logger is installed, so reports lack the events of `log`"),
    }
    // If the test has a subscriber of its own, that gets the events which are not captured.
    _ = dispatcher::set_global_default(Dispatch::new(Bridge));
    Dispatch::new(Bridge)
});

/// Enables all events in all runs. Otherwise, an argument with a side effect would make a report show another run.
pub(super) fn install() {
    LazyLock::force(&DISPATCHER);
}

/// Captures the lines of one handler. It records them when it is dropped, so those before a panic are not lost.
pub(super) struct Capture<'a> {
    observers: &'a mut [Box<dyn Observer>],
    node: NodeId,
    time: Time,
    _dispatcher: DefaultGuard,
}

impl<'a> Capture<'a> {
    /// Returns `None` if no observer wants the lines.
    #[inline]
    pub(super) fn begin(observers: &'a mut [Box<dyn Observer>], node: NodeId, time: Time) -> Option<Self> {
        observers.iter().any(|observer| observer.wants_logs()).then(|| {
            LINES.set(Some(Vec::new()));
            Capture { observers, node, time, _dispatcher: dispatcher::set_default(&DISPATCHER) }
        })
    }
}

impl Drop for Capture<'_> {
    fn drop(&mut self) {
        for text in &LINES.take().unwrap_or_default() {
            let record = Record { time: self.time, what: What::Noted { node: self.node, text } };
            self.observers.iter_mut().filter(|it| it.wants_logs()).for_each(|it| it.observe(record));
        }
    }
}

fn is_captured() -> bool {
    LINES.try_with(|lines| lines.borrow().is_some()).unwrap_or(false)
}

fn push(line: &str) {
    LINES.with_borrow_mut(|lines| lines.iter_mut().for_each(|lines| lines.push(line.replace('\n', " "))));
}

struct Bridge;

impl log::Log for Bridge {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        true
    }

    fn log(&self, record: &log::Record<'_>) {
        if is_captured() {
            push(&format!("{} {}", record.level(), record.args()));
        }
    }

    fn flush(&self) {}
}

impl Subscriber for Bridge {
    fn register_callsite(&self, _: &'static Metadata<'static>) -> Interest {
        Interest::sometimes()
    }

    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        !metadata.is_span()
    }

    fn event(&self, event: &Event<'_>) {
        if !is_captured() {
            return;
        }

        let mut line = event.metadata().level().to_string();
        event.record(&mut |field: &Field, value: &dyn Debug| {
            _ = match field.name() {
                "message" => write!(line, " {value:?}"),
                name => write!(line, " {name}={value:?}"),
            }
        });
        push(&line);
    }

    // Spans are disabled.
    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }
    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}
    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}
    fn enter(&self, _: &span::Id) {}
    fn exit(&self, _: &span::Id) {}
}
