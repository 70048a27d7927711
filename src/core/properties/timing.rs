//! Properties about time: rates and deadlines.

use super::property::Property;
use crate::base::time::{Duration, Time, format_span};
use crate::world::World;

impl<'a> Property<'a> {
    /// Creates a property that at most `most` things happen within any `span`. `total` counts those that have happened so far, on
    /// one node or on all. It may begin again when a node restarts.
    ///
    /// ```
    /// # use netsplit::prelude::*;
    /// use netsplit::check::Property;
    /// # #[derive(Clone, Debug, Hash)]
    /// # struct Backend { requests: u64 }
    /// # impl Process for Backend {
    /// #     type Message = ();
    /// #     type Timer = ();
    /// #     fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
    /// # }
    ///
    /// Property::rate("the backend gets at most 100 requests in any second", 100, seconds(1), |world| {
    ///     world.each::<Backend>().map(|backend| backend.requests).sum()
    /// });
    /// ```
    pub fn rate(
        name: &str,
        most: u64,
        span: Duration,
        total: impl Fn(&World) -> u64 + Send + Sync + 'a,
    ) -> Self {
        // The last total, and what has happened within the span.
        let start: (u64, Vec<(Time, u64)>) = (0, Vec::new());
        Property::always_remembering(name, start, move |(known, recent), world| {
            let (now, total) = (world.now(), total(world));
            let new = total.saturating_sub(std::mem::replace(known, total));
            if new == 0 {
                return Ok(());
            }
            recent.retain(|(at, _)| now.since(*at) < span);
            recent.push((now, new));
            let count: u64 = recent.iter().map(|(_, count)| count).sum();
            match count <= most {
                true => Ok(()),
                false => Err(format!("{count} since {}, where {most} are allowed", recent[0].0)),
            }
        })
    }

    /// Creates a property that nothing waits for longer than `span`: `waits` may hold for so long without a break. The time is checked
    /// at events, so the violation may be noticed later.
    ///
    /// ```
    /// # use netsplit::prelude::*;
    /// use netsplit::check::Property;
    /// # #[derive(Clone, Debug, Hash)]
    /// # struct Replica { leads: bool }
    /// # impl Process for Replica {
    /// #     type Message = ();
    /// #     type Timer = ();
    /// #     fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
    /// # }
    ///
    /// Property::deadline("a new leader is elected within two seconds", seconds(2), |world| {
    ///     world.is_whole() && !world.each::<Replica>().any(|replica| replica.leads)
    /// });
    /// ```
    pub fn deadline(name: &str, span: Duration, waits: impl Fn(&World) -> bool + Send + Sync + 'a) -> Self {
        Property::always_remembering(name, None, move |since: &mut Option<Time>, world| {
            let now = world.now();
            if !waits(world) {
                *since = None;
                return Ok(());
            }
            let begun = *since.get_or_insert(now);
            if now.since(begun) <= span {
                return Ok(());
            }
            Err(format!("it has been waiting since {begun}, for longer than {}", format_span(span)))
        })
    }
}
