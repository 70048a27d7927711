//! The imports of a [story](netsplit::guide::stories) about replicated stores.

#[doc(no_inline)]
pub use crate::{
    cache::{self, Cache},
    chord::{self, Chord},
    editing::{self, Editing},
    replication::{self, Replication},
    scuttlebutt::{self, Scuttlebutt},
    sharding::{self, Sharding},
    store::{self, Abd, Dynamo, Replica},
};
#[doc(no_inline)]
pub use netsplit_models_common::key_value::{StoreSteps, StoredValue};
#[doc(no_inline)]
pub use netsplit_scenario::prelude::*;

netsplit_scenario::define_scenario!(crate::models);
