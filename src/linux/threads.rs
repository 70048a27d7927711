//! The faults of a node's threads, and the reports about them.

/// The faults of the threads of one boot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ThreadFaults {
    /// The number of CPUs that programs see, if it is not one. Threads still run one at a time.
    pub cpus: Option<u32>,
    /// The [`ThreadEvent::Schedule`] of another boot, which this one repeats. It counts only in the first turn.
    pub schedule: Option<u64>,
    /// The seed of random stalls, for as long as they go on.
    pub random_stalls: Option<u64>,
    /// Stalls at given places.
    pub stalls: Vec<Stall>,
}

/// A thread loses its CPU for a while, as if Linux had preempted it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Stall {
    /// The id of the thread, as programs see it.
    pub thread: i32,
    /// A syscall of the thread, counted from one. Zero is its start.
    pub syscall: u64,
    /// The way from the return of that syscall, or `None` for a stall on entry to it.
    pub after: Option<Route>,
    /// In nanoseconds.
    pub duration: u64,
}

/// The way from a syscall to an instruction before the next one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Route {
    /// A place in the code, and how often the thread arrives there. The place does not depend on where its file is mapped.
    pub breakpoint: Option<(u64, u32)>,
    /// The instructions after that.
    pub steps: u32,
}

/// A thread, and its place in the program.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Position {
    /// The id of the thread, as programs see it.
    pub thread: i32,
    /// The name of the thread.
    pub name: String,
    /// Its function, and then the callers, as far as files have symbols for them.
    pub functions: Vec<String>,
}

/// A report about the threads of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ThreadEvent {
    /// The node has got its second thread. Has the state of the random numbers at the start of the boot.
    Schedule(u64),
    /// A stall begins. The last few of [`ThreadFaults::stalls`] are described.
    Stalls {
        /// Its address, which repeats it.
        stall: Stall,
        /// The place of the thread, and its latest syscall.
        description: Option<(Position, Option<String>)>,
    },
    /// A thread makes a syscall during a stall that is described.
    Meanwhile {
        /// The stalled thread.
        stalled: i32,
        /// The other thread.
        position: Position,
        /// The number of the syscall.
        number: i64,
        /// The syscall, with its arguments.
        call: String,
        /// Whether it only sleeps, synchronizes, or ends its thread.
        is_minor: bool,
    },
    /// A thread is in a loop that changes nothing, or has computed for very long without a syscall.
    Spins(Position),
    /// It follows `Spins` for a thread that computes. From now on, simulated time passes no faster than real time.
    ComputesOn(Position),
    /// That thread has got further, or has ended.
    StopsSpinning(i32),
}
