//! Promises about the consistency of histories, as methods of [`Sweep`].

use crate::check::Sweep;
use crate::consistency::checker::Specification;
use crate::consistency::checker::convergence::Convergence;
use crate::consistency::checker::sessions::Guarantee;
use crate::consistency::checker::transactions::Isolation;
use crate::judging::promise::Promise;
use crate::protocol::process::Value;

impl<'a> Sweep<'a> {
    /// Promises that the history is linearizable; see [`Promise::linearizable`]. (Feature `checker`.)
    #[must_use]
    pub fn linearizable<S>(self, specification: S) -> Self
    where
        S: Specification<Operation: Value, Response: Value> + Send + Sync + 'a,
    {
        self.promises([Promise::linearizable(specification)])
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

    /// Promises that transactions keep a level of [isolation](crate::checker::transactions). (Feature `checker`.)
    #[must_use]
    pub fn isolated(self, isolation: Isolation) -> Self {
        self.promises([Promise::isolated(isolation)])
    }

    /// Promises that the reads of a key-value store converge; see [`Promise::converges`]. (Feature `checker`.)
    #[must_use]
    pub fn converges(self, convergence: Convergence) -> Self {
        self.promises([Promise::converges(convergence)])
    }

    /// Adds promises, which are judged at the end of each run. (Feature `checker`.)
    #[must_use]
    pub fn promises(mut self, promises: impl IntoIterator<Item = Promise<'a>>) -> Self {
        self.experiment.promises.extend(promises);
        self
    }
}
