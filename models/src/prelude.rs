//! The imports of a [story](netsplit::guide::stories) about any model.

#[doc(no_inline)]
pub use {
    netsplit_models_commit::prelude::*, netsplit_models_consensus::prelude::*,
    netsplit_models_messaging::prelude::*, netsplit_models_storage::prelude::*,
};

#[doc(no_inline)]
pub use crate::{
    arq::Arq,
    balancing::Balancing,
    broadcast::Broadcast,
    calls::Calls,
    chandy_lamport::ChandyLamport,
    chubby::Chubby,
    clocks::LogicalClocks,
    detector::{Heartbeats, Membership},
    election::{BullyElection, LeaseElection, RingElection},
    handshake::Handshake,
    http::Http,
    lock::LockService,
    mm1::Mm1,
    redlock::Redlock,
    serverless::Serverless,
    tcp::Tcp,
};

use netsplit_scenario::internal::models::Registry;
use std::process::ExitCode;
use std::sync::Arc;

netsplit_scenario::define_scenario!(crate::all);

/// Runs the command line of this process, with your protocols beside the built-in models.
///
/// # Panics
/// Panics if two models have the same name.
pub fn command(protocols: impl IntoIterator<Item = Protocol>) -> ExitCode {
    let mut models = crate::all().topic("Your protocols");
    for protocol in protocols {
        models = models.with_any(Arc::new(protocol));
    }
    netsplit_command::main(models)
}
