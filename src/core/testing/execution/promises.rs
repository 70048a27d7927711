//! Promises about the consistency of histories, as methods of [`Sweep`].

use crate::consistency::checker::sessions::Guarantee;
use crate::consistency::checker::{MapCalls, Specification};
use crate::nodes::process::Value;
use crate::properties::promise::Promise;
use crate::testing::Sweep;

impl<'a> Sweep<'a> {
    /// Promises that the history is linearizable; see [`Promise::linearizable`]. (Feature `checker`.)
    ///
    /// The manual has [a complete example](crate::guide::protocol#linearizability).
    #[must_use]
    pub fn linearizable<S>(self, specification: S) -> Self
    where
        S: Specification<Operation: Value, Response: Value> + Send + Sync + 'a,
    {
        self.promises([Promise::linearizable(specification)])
    }

    /// Promises that the [built-in requests](crate::service::map) with keys `K` and values `V` are linearizable. All servers that clients
    /// call with these types count as one map, which is empty at first. (Feature `checker`.)
    #[must_use]
    pub fn linearizable_map<K: Value + Eq, V: Value + Eq>(self) -> Self {
        self.promises([Promise::linearizable_map::<K, V>()])
    }

    /// Like [`linearizable_map`](Self::linearizable_map), for a service with requests of its own. (Feature `checker`.)
    ///
    /// ```no_run
    /// use netsplit::checker::{MapAccess, MapCalls};
    /// # use netsplit::{prelude::*, service::*};
    /// # #[derive(Clone, Debug, Hash)]
    /// # struct Load(u64);
    /// # impl Request for Load { type Response = Option<String>; }
    /// # #[derive(Clone, Debug, Hash)]
    /// # struct Save(u64, String);
    /// # impl Request for Save { type Response = (); }
    /// # fn cluster(seed: u64) -> Simulation { Simulation::new(seed) }
    ///
    /// fn names() -> MapCalls<u64, String> {
    ///     MapCalls::default()
    ///         .with(|Load(user), name| Some(MapAccess::Read(user, name?)))
    ///         .with(|Save(user, name), _| Some(MapAccess::Write(user, Some(name))))
    /// }
    /// netsplit::check(cluster).linearizable_as(names).run();
    /// ```
    #[must_use]
    pub fn linearizable_as<K: Value + Eq, V: Value + Eq>(
        self,
        meaning: impl FnOnce() -> MapCalls<K, V>,
    ) -> Self {
        self.promises([Promise::linearizable_as(meaning)])
    }

    /// Promises that the history is sequentially consistent; see [`Promise::sequentially_consistent`]. (Feature `checker`.)
    #[must_use]
    pub fn sequentially_consistent<S>(self, specification: S) -> Self
    where
        S: Specification<Operation: Value, Response: Value> + Send + Sync + 'a,
    {
        self.promises([Promise::sequentially_consistent(specification)])
    }

    /// Promises that clients of a key-value store observe a [session guarantee](crate::checker::sessions). (Feature `checker`.)
    #[must_use]
    pub fn keeps(self, guarantee: Guarantee) -> Self {
        self.promises([Promise::keeps(guarantee)])
    }

    /// Adds promises, which are judged at the end of each run. (Feature `checker`.)
    #[must_use]
    pub fn promises(mut self, promises: impl IntoIterator<Item = Promise<'a>>) -> Self {
        self.experiment.promises.extend(promises);
        self
    }
}
