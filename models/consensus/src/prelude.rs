//! The imports of a [story](netsplit::guide::stories) about consensus.

#[cfg(feature = "models")]
#[doc(no_inline)]
pub use crate::{
    diskless::{self, Diskless},
    hotstuff::{self, HotStuff},
    reconfiguration::{self, Reconfiguration},
    viewstamped::{self, Viewstamped},
};
#[doc(no_inline)]
pub use crate::{
    multi_paxos::{self, MultiPaxos},
    paxos::{self, Acceptor, Paxos, PaxosSteps, Proposer},
    raft::{self, Raft},
    steps::ElectionSteps,
};
#[doc(no_inline)]
pub use netsplit_models_common::key_value::{StoreSteps, StoredValue};
#[doc(no_inline)]
pub use netsplit_scenario::prelude::*;

netsplit_scenario::define_scenario!(crate::models);
