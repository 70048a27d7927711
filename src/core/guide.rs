//! How to do things with netsplit: a page for each task.
//!
//! 1. [Write a protocol](protocol)
//! 2. [Test it](mod@test) with a scripted scenario
//! 3. [Sweep seeds](sweep) under faults
//! 4. [Replay a failure](replay), and keep it as a regression test
//! 5. [Explain a run](explain): what caused a failure, and what a run would not survive
//! 6. [Watch a run](watch) in the browser, and change it
//! 7. [Search every order of events](search)
//! 8. [Draw figures](figures)
//! 9. [Add a model](model) to the command
//! 10. [Run a sweep on many machines](clusters)
//! 11. [Test a published crate](crates), as it is
//! 12. [Test programs](programs) in any language, as they are
//! 13. [Test the binaries of your crate](binaries) from `cargo test`
//! 14. [Test programs that speak Maelstrom's protocol](maelstrom)
//! 15. [Give a course](course) in which students write a distributed system
//!
//! Two pages are references for programs as nodes: the model of [crashes] and disk faults, and the supported [syscalls].

pub mod protocol {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/protocol.md"))]
}

pub mod test {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/test.md"))]
}

pub mod sweep {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/sweep.md"))]
}

pub mod replay {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/replay.md"))]
}

pub mod explain {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/explain.md"))]
}

pub mod watch {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/watch.md"))]
}

#[cfg(feature = "explorer")]
pub mod search {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/search.md"))]
}

#[cfg(feature = "plot")]
pub mod figures {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/figures.md"))]
}

pub mod model {
    //! Add a model to the command.
    //!
    //! The command line is a library, [`netsplit-command`](https://docs.rs/netsplit-command), which runs the models of your
    //! own crate, too. The page of its module `model` shows how to write one.
}

pub mod clusters {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/clusters.md"))]
    //!
    //! # Slurm
    //!
    //! ```sh
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/clusters/slurm.sh"))]
    //! ```
    //!
    //! # Kubernetes
    //!
    //! ```yaml
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/clusters/kubernetes.yaml"))]
    //! ```
    //!
    //! # HyperQueue
    //!
    //! ```python
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/clusters/hq.py"))]
    //! ```
    //!
    //! # GNU parallel
    //!
    //! ```sh
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/clusters/parallel.sh"))]
    //! ```
}

pub mod programs {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/programs.md"))]
}

pub mod crashes {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/crashes.md"))]
}

pub mod syscalls {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/syscalls.md"))]
}

pub mod binaries {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/binaries.md"))]
}

pub mod maelstrom {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/maelstrom.md"))]
}

pub mod course {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/course.md"))]
}

pub mod crates {
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/crates.md"))]
    //!
    //! # Connections
    //!
    //! A crate that asks for connections, like those of TCP, can have these:
    //!
    //! ```
    #![cfg_attr(any(doc, doctest), doc = include_str!("../../docs/crates/connection.rs"))]
    //! ```
}
