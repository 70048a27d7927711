//! Promises that are decided by the consistency checkers (feature `checker`).

use super::inconclusive::Lack;
use super::judge::Breach;
use super::origin::{Origin, ViolationKind};
use super::promise::{Decision, Ended, HasEnough, Promise, copy_of};
use crate::base::node::NodeId;
use crate::base::time::{Duration, Time};
use crate::consistency::checker::convergence::{Convergence, compares_reads, converges};
use crate::consistency::checker::sessions::{self, Guarantee};
use crate::consistency::checker::specification::has_observation;
use crate::consistency::checker::specifications::Store;
use crate::consistency::checker::transactions::{self, Isolation, TransactionHistory};
use crate::consistency::checker::{Bar, MapCalls, Order, Specification, Verdict, check_run};
use crate::consistency::history::History;
use crate::nodes::client::{KeyValueOperation, KeyValueResponse};
use crate::nodes::value::{Value, without_modules};
use crate::observe::record::Observer;
use std::any::type_name;
use std::sync::Arc;

impl<'a> Promise<'a> {
    /// Promises that the history is linearizable. Only operations of the specification's type are considered.
    pub fn linearizable<S>(specification: S) -> Self
    where
        S: Specification<Operation: Value, Response: Value> + Send + Sync + 'a,
    {
        Self::of_specification("the history is linearizable", specification, Order::RealTime)
    }

    /// Promises that the [built-in requests](crate::service::map) with keys `K` and values `V` are linearizable.
    pub fn linearizable_map<K: Value + Eq, V: Value + Eq>() -> Self {
        Self::linearizable_as(MapCalls::<K, V>::built_in)
    }

    /// Promises that calls are linearizable as accesses to a map. `meaning` is a function so that a printed test can name it.
    pub fn linearizable_as<K: Value + Eq, V: Value + Eq>(meaning: impl FnOnce() -> MapCalls<K, V>) -> Self {
        let calls = Arc::new(meaning());
        let observed = calls.clone();
        let types = without_modules(&format!("{calls:?}"));
        Promise {
            needs: format!("completed read among calls of the types {types}"),
            has_enough: of_history(move |history, _| observed.is_observed(history)),
            ..Self::of_every_moment("the calls are linearizable", move |it, skips_minimizing| {
                calls.linearizable(it, skips_minimizing)
            })
        }
    }

    /// Promises that the history is sequentially consistent.
    pub fn sequentially_consistent<S>(specification: S) -> Self
    where
        S: Specification<Operation: Value, Response: Value> + Send + Sync + 'a,
    {
        Self::of_specification("the history is sequentially consistent", specification, Order::Program)
    }

    fn of_specification<S>(name: &str, specification: S, order: Order) -> Self
    where
        S: Specification<Operation: Value, Response: Value> + Send + Sync + 'a,
    {
        let specification = Arc::new(specification);
        let shared = specification.clone();
        Promise {
            has_enough: of_history(move |history, _| has_observation(&*shared, history)),
            ..Self::of_every_moment(name, move |history, skips_minimizing| {
                check_run(&*specification, history, order, skips_minimizing)
            })
        }
    }

    /// Promises that clients of a key-value store observe a [session guarantee](sessions).
    pub fn keeps(guarantee: Guarantee) -> Self {
        let name = format!("the history keeps {}", guarantee.name());
        let judge = move |history: &History<KeyValueOperation, KeyValueResponse>, _| {
            sessions::check_store(history, guarantee).expect("values of the workload differ")
        };
        Promise {
            needs: "completed read of a key-value store, or no two accesses of a client to a key that the guarantee orders".to_string(),
            has_enough: of_history(move |history, _| sessions::is_exercised(history, guarantee)),
            ..Self::of_every_moment(&name, judge)
        }
    }

    /// Promises that transactions keep a level of [isolation](transactions). Only operations that are lists of
    /// [`Step`](transactions::Step)s are considered.
    pub fn isolated(isolation: Isolation) -> Self {
        let name = format!("the isolation of transactions is {}", isolation.name());
        let judge = move |history: &TransactionHistory, _| {
            transactions::check(history, isolation).expect("values of the workload differ")
        };
        Promise {
            has_enough: of_history(|history, _| transactions::has_read(history)),
            ..Self::of_every_moment(&name, judge)
        }
    }

    /// Promises that the reads of a key-value store [converge](converges).
    ///
    /// For a condition on the state of the nodes, use [`Sweep::converges_to`](crate::check::Sweep::converges_to).
    pub fn converges(convergence: Convergence) -> Self {
        let name = format!("all reads of a key agree {convergence} after its last write and the last fault");
        let judge = move |history: &History<KeyValueOperation, KeyValueResponse>, healed| {
            converges(&Store, history, healed, convergence, sessions::store_access, sessions::store_value)
        };
        Promise {
            // Reads must have time to differ.
            watch: 3 * convergence.within,
            needs: "two reads of a key that long after its last write and the last fault".to_string(),
            has_enough: of_history(move |history, healed| compares_reads(history, healed, convergence)),
            ..Self::of(&name, judge)
        }
    }

    /// Promises that `judge` accepts the history of operations `O` and responses `R`. `judge` also receives the
    /// time at which all faults were repaired.
    pub fn of<O: Value, R: Value>(
        name: &str,
        judge: impl Fn(&History<O, R>, Time) -> Verdict + Send + Sync + 'a,
    ) -> Self {
        Self::of_named(name, move |history, ended| Ok(judge(history, ended.healed)))
    }

    /// Counts a run as evidence only if its history `has_enough` for the promise to compare. `needs` names that, as in "completed
    /// read". The types must be those of the promise's own history.
    #[must_use]
    pub fn exercised_if<O: Value, R: Value>(
        self,
        needs: &str,
        has_enough: impl Fn(&History<O, R>) -> bool + Send + Sync + 'a,
    ) -> Self {
        Promise {
            needs: needs.to_string(),
            has_enough: of_history(move |history, _| has_enough(history)),
            ..self
        }
    }

    /// Like [`of`](Self::of), but `judge` also receives the end of the run, which tells open operations from overdue ones.
    pub fn of_run<O: Value, R: Value>(
        name: &str,
        judge: impl Fn(&History<O, R>, Time, Time) -> Verdict + Send + Sync + 'a,
    ) -> Self {
        Self::of_named(name, move |history, ended| Ok(judge(history, ended.healed, ended.now)))
    }

    /// `judges` is the name of the user's function, for a printed test.
    fn of_named<O: Value, R: Value>(
        name: &str,
        judge: impl Fn(&History<O, R>, &Ended<'_>) -> Result<Verdict, String> + Send + Sync + 'a,
    ) -> Self {
        Promise {
            name: name.to_string(),
            part: None,
            holds_before: false,
            watch: Duration::MAX,
            observer: |keeps_server_calls| {
                let history = History::<O, R>::new();
                Box::new(if keeps_server_calls { history.with_server_calls() } else { history })
                    as Box<dyn Observer>
            },
            keeps_server_calls: false,
            copy: copy_of::<History<O, R>>,
            verdict: Box::new(move |seen, ended| {
                let history = seen.downcast_ref().expect("a history of these types was observed");
                let verdict = judge(history, ended);
                breach(verdict.map_err(|why| Lack::Readable.because(why))?, ended.now)
            }),
            needs: format!("operation of type `{}`", type_name::<O>()),
            has_enough: of_history(|history: &History<O, R>, _| !history.is_empty()),
            may_be_empty: false,
            is_optional: false,
        }
    }

    /// `judge` is also told whether to [skip minimizing](Ended::skips_minimizing) a witness.
    fn of_every_moment<O: Value, R: Value>(
        name: &str,
        judge: impl Fn(&History<O, R>, bool) -> Verdict + Send + Sync + 'a,
    ) -> Self {
        let needs = format!(
            "operation of type `{}` with a response of type `{}` that shows the state, as a read does",
            type_name::<O>(),
            type_name::<R>()
        );
        let promise = Self::of_named(name, move |history, ended| Ok(judge(history, ended.skips_minimizing)));
        Promise { holds_before: true, watch: Duration::ZERO, needs, ..promise }
    }
}

/// Like [`of`](Promise::of), for a history that programs print. `judge` fails with the reason if it cannot read the history.
pub fn promise_of_printed<'a, O: Value, R: Value>(
    name: &str,
    judge: impl Fn(&History<O, R>) -> Result<Verdict, String> + Send + Sync + 'a,
) -> Promise<'a> {
    Promise {
        needs: "printed event of the type \"ok\"".to_string(),
        has_enough: of_history(|history: &History<O, R>, _| {
            history.operations().iter().any(|it| it.response.is_some())
        }),
        ..Promise::of_named(name, move |history, _| judge(history))
    }
}

fn of_history<'a, O: Value, R: Value>(
    has_enough: impl Fn(&History<O, R>, Time) -> bool + Send + Sync + 'a,
) -> HasEnough<'a> {
    Arc::new(move |seen, healed| seen.downcast_ref().is_some_and(|history| has_enough(history, healed)))
}

fn breach(verdict: Verdict, now: Time) -> Decision {
    let witness = match verdict {
        Verdict::Holds => return Ok(None),
        Verdict::Violated(witness) => witness,
        Verdict::Unknown(progress) => {
            return Err(Lack::Budget.because(format!("the checker gave up: {progress}")));
        }
    };

    let (wrong, others): (Vec<&Bar>, Vec<&Bar>) = witness.bars.iter().partition(|bar| bar.impossible);
    let at = wrong.first().and_then(|bar| bar.responded?.time);
    let pending = |bar: &Bar| Some(bar.invoked.time? + Duration::from_nanos(1));
    let time = |bar: &Bar| bar.responded.map_or_else(|| pending(bar), |moment| moment.time);
    let seen = |bar: &Bar| Some((NodeId::new(bar.client.node as usize), time(bar)?));
    let moments = others.into_iter().chain(wrong).filter_map(seen).collect();
    let drawing = witness.draw_whole().unwrap_or_else(|| witness.list()).trim_end().to_string();
    let breach = Breach::new(Origin::new(ViolationKind::History), witness.sentence, at.unwrap_or(now));
    Ok(Some(Breach { drawing, moments, ..breach }))
}
