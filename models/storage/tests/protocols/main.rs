//! Tests of the models.

mod cache;
mod replication;
mod seen;
mod sharding;
mod stores;
