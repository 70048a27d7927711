//! A machine that takes known answers from the table, and runs its programs only from the first new input on.

use super::table::{Answer, Past};
use netsplit::process::fingerprint;
use netsplit_linux::{Input, Machine, Running, Turn, is_cancelled};
use std::hash::Hash;
use std::io;

/// An input that changes a machine.
#[derive(Clone, Hash)]
pub(super) enum Step {
    AbortLoops,
    Boot(u64),
    Turn(Input),
    Stop,
    Age(u64),
    WriteBack,
}

/// A machine without the table.
pub(super) struct Real {
    pub(super) machine: Machine,
    pub(super) running: Option<Running>,
}

impl Real {
    fn take(&mut self, step: Step) -> io::Result<Option<Turn>> {
        match step {
            Step::AbortLoops => self.machine.abort_endless_loops(),
            Step::Boot(seed) => self.running = Some(self.machine.boot(seed)?),
            Step::Stop => self.running = None,
            Step::Turn(input) => return self.running.as_mut().map(|it| it.turn(input)).transpose(),
            Step::Age(now) => self.machine.age_disk(now)?,
            Step::WriteBack => self.machine.write_back_all()?,
        }
        Ok(None)
    }
}

pub(super) struct Lazy {
    real: Real,
    /// `None` if it does not use the table.
    past: Option<Past>,
    /// The steps that `real` has not taken, each with the fingerprint of its turn. `None` once it has caught up.
    skipped: Option<Vec<(Step, Option<u128>)>>,
}

impl Lazy {
    pub(super) fn new(machine: Machine, past: Option<Past>) -> Lazy {
        Lazy { real: Real { machine, running: None }, skipped: past.as_ref().map(|_| Vec::new()), past }
    }

    /// Returns a copy without processes.
    pub(super) fn copy(&self) -> Lazy {
        Lazy { skipped: self.skipped.clone(), ..Lazy::new(self.real.machine.clone(), self.past.clone()) }
    }

    /// Takes a step that has no result.
    pub(super) fn apply(&mut self, step: Step) -> io::Result<()> {
        self.past = self.past_and(&step);
        match &mut self.skipped {
            Some(skipped) => skipped.push((step, None)),
            None => _ = self.real.take(step)?,
        }
        Ok(())
    }

    pub(super) fn turn(&mut self, input: Input) -> io::Result<Turn> {
        let step = Step::Turn(input);
        self.past = self.past_and(&step);
        if let Some(skipped) = &mut self.skipped
            && let Some(turn) = self.past.as_ref().and_then(Past::recall::<Turn>)
        {
            skipped.push((step, Some(fingerprint(&turn))));
            return Ok(turn);
        }
        self.find_out(self.past.clone(), |real| real.take(step).map(Option::unwrap_or_default))
    }

    /// Answers a question that changes nothing.
    pub(super) fn ask<T: Answer>(&mut self, question: impl Hash, answer: impl FnOnce(&Real) -> T) -> T {
        let past = self.past_and(&question);
        match past.as_ref().filter(|_| self.skipped.is_some()).and_then(Past::recall) {
            Some(known) => known,
            None => self.find_out(past, |real| Ok(answer(real))).unwrap_or_default(),
        }
    }

    /// Returns whether its answers are real, and go into the table.
    pub(super) fn is_recording(&self) -> bool {
        self.past.is_some() && self.skipped.is_none()
    }

    /// Kills the processes. This changes no answer, so it is no part of the past.
    pub(super) fn stop(&mut self) {
        self.skipped.iter_mut().for_each(|skipped| skipped.push((Step::Stop, None)));
        self.real.running = None;
    }

    /// Takes the skipped steps. If one fails or has another result than before, the run is void.
    pub(super) fn catch_up(&mut self) -> &mut Real {
        let mut skipped = self.skipped.take().into_iter().flatten();
        let repeats = |(step, expected)| {
            self.real.take(step).is_ok_and(|turn| turn.as_ref().map(fingerprint) == expected)
        };
        if !skipped.all(repeats) {
            self.past.iter().for_each(|past| past.memo.spoil());
        }
        &mut self.real
    }

    fn find_out<T: Answer>(
        &mut self,
        past: Option<Past>,
        answer: impl FnOnce(&mut Real) -> io::Result<T>,
    ) -> io::Result<T> {
        let real = self.catch_up();
        let Some(past) = past else { return answer(real) };
        // The programs may contradict what their host has seen. Silence ends a void run soon, and harms nothing.
        if past.memo.is_spoiled() {
            return Ok(T::default());
        }

        let answer = answer(real)?;
        if !is_cancelled() {
            past.record(&answer);
        }
        Ok(answer)
    }

    fn past_and(&self, input: &impl Hash) -> Option<Past> {
        self.past.as_ref().map(|past| past.and(input))
    }
}
