//! The interface that protocols are written against, with storage and clients.

pub mod client;
pub(crate) mod disk;
pub mod driver;
pub(crate) mod effect;
pub mod foreign;
pub(crate) mod mail;
pub mod process;
pub mod storage;
pub(crate) mod timers;
pub(crate) mod value;
