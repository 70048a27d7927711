//! Virtual nodes, which protocols are written as: processes, async nodes and clients, with their timers, calls and storage.

pub(crate) mod calls;
pub mod client;
mod delegate;
pub(crate) mod disk;
pub mod driver;
mod durations;
pub(crate) mod effect;
pub(crate) mod exchange;
pub(crate) mod forecast;
pub mod foreign;
pub(crate) mod mail;
pub(crate) mod process;
mod request;
pub(crate) mod schedule;
pub mod service;
pub mod station;
pub mod storage;
pub(crate) mod timers;
pub(crate) mod timing;
pub(crate) mod value;
