//! Properties of the form "each X is followed by its Y".

use super::liveness::{Kind, LeadsTo, Outstanding};
use super::{Memory, Property, When};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::LargeMap;
use crate::base::time::Time;
use crate::nodes::process::Value;
use crate::world::World;
use std::sync::Arc;

/// The memory of such a property.
#[derive(Clone, Debug, Hash)]
struct Items<K> {
    /// The items that the last state has listed.
    listed: Vec<K>,
    /// The items that have not ended, each with the time at which it was first seen.
    outstanding: LargeMap<K, Time>,
    has_any: bool,
    /// For each node that is down, the items that have ended since its crash, with the times at which they began.
    unconfirmed: LargeMap<NodeId, Vec<(K, Time)>>,
}

impl<K: Value + Ord> Items<K> {
    /// Begins the items that the last state has not listed.
    fn begin(&mut self, listed: Vec<K>, world: &World) {
        // Most events change nothing, and most others change one place.
        let front = self.listed.iter().zip(&listed).take_while(|(old, new)| old == new).count();
        let (old, new) = (&self.listed[front..], &listed[front..]);
        let back = old.iter().rev().zip(new.iter().rev()).take_while(|(old, new)| old == new).count();
        let mut known = Vec::from_iter(&old[..old.len() - back]);
        known.cold_sort();

        for item in new[..new.len() - back].iter().filter(|item| known.binary_search(item).is_err()) {
            self.outstanding.entry(item.clone()).or_insert(world.time().unwrap_or(Time::ZERO));
            self.has_any = true;
        }
        self.listed = listed;
    }

    /// Ends the items that are done.
    fn end(&mut self, world: &World, is_done: impl Fn(&World, &K) -> bool) {
        self.reopen(world, &is_done);

        let unconfirmed = &mut self.unconfirmed;
        self.outstanding.retain(|item, begun| {
            if !is_done(world, item) {
                return true;
            }
            for node in world.crashed() {
                unconfirmed.entry(node).or_default().push((item.clone(), *begun));
            }
            false
        });
    }

    /// Reopens the items that were only done because a node was down: it has returned, and they are done without it but not with it.
    fn reopen(&mut self, world: &World, is_done: &dyn Fn(&World, &K) -> bool) {
        let returned = Vec::from_iter(self.unconfirmed.keys().copied().filter(|node| world.is_up(*node)));
        let mut before = None;
        for node in &returned {
            for (item, begun) in self.unconfirmed.remove(node).unwrap_or_default() {
                if !is_done(world, &item)
                    && is_done(before.get_or_insert_with(|| world.while_down(&returned)), &item)
                {
                    self.outstanding.insert(item, begun);
                }
            }
        }
    }

    fn outstanding(memory: &mut Memory, until: Time) -> Option<Outstanding> {
        let items: &Self = memory.value();
        let times = || items.outstanding.values().copied().filter(|begun| *begun <= until);
        items.has_any.then(|| Outstanding { count: times().count(), oldest: times().min() })
    }
}

impl<'a> Property<'a> {
    /// Creates a property that each item of `items` is followed by a state in which `is_done` holds for it. See
    /// [`liveness`](crate::guide::liveness).
    ///
    /// Both are asked after every event. So an item counts even if a crash erases it, and counts again if it reappears. An item
    /// that is done only because a node is down is outstanding again when that node returns.
    pub fn leads_to<K: Value + Ord>(
        name: &str,
        items: impl Fn(&World) -> Vec<K> + Send + Sync + 'a,
        is_done: impl Fn(&World, &K) -> bool + Send + Sync + 'a,
    ) -> Self {
        Property::of_items(name, false, move |known: &mut Items<K>, world| {
            known.begin(items(world), world);
            known.end(world, &is_done);
        })
    }

    /// Like [`leads_to`](Self::leads_to), where nodes keep records that no fault erases: `items` returns all that have begun, and
    /// `done` all that have ended. It is faster, because they are only asked a few times, after the run.
    pub fn leads_to_recorded<K: Value + Ord>(
        name: &str,
        items: impl Fn(&World) -> Vec<K> + Send + Sync + 'a,
        done: impl Fn(&World) -> Vec<K> + Send + Sync + 'a,
    ) -> Self {
        Property::of_items(name, true, move |known: &mut Items<K>, world| {
            known.begin(items(world), world);
            if !known.outstanding.is_empty() {
                for item in done(world) {
                    known.outstanding.remove(&item);
                }
            }
        })
    }

    fn of_items<K: Value + Ord>(
        name: &str,
        is_recorded: bool,
        update: impl Fn(&mut Items<K>, &World) + Send + Sync + 'a,
    ) -> Self {
        let update = Arc::new(update);
        let shared = update.clone();

        let start = Items {
            listed: Vec::new(),
            outstanding: LargeMap::new(),
            has_any: false,
            unconfirmed: LargeMap::new(),
        };
        let property = Property::remembering(When::EventuallyAfterHeal, name, start, move |items, world| {
            shared(items, world);
            match items.outstanding.iter().min_by_key(|(_, begun)| **begun) {
                Some((oldest, _)) => Err(format!("item {oldest:?} is outstanding")),
                None => Ok(()),
            }
        });

        let update = Box::new(move |memory: &mut Memory, world: &World| update(memory.value(), world));
        property.of_kind(Kind::LeadsTo(LeadsTo { update, outstanding: Items::<K>::outstanding, is_recorded }))
    }
}
