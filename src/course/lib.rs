//! Courses in which students write a distributed system: exercises, starter code and grading.
//!
//! A test of an exercise is a scenario of the model [`Maelstrom`](maelstrom::Maelstrom) with points. This crate serves the command
//! `netsplit`, and can change in any version.
#![allow(missing_docs, reason = "the crate has no stable API")]
#![warn(unreachable_pub)]

pub mod class;
pub mod compiler;
pub mod control;
pub mod copy;
pub mod executable;
pub mod exercise;
pub mod language;
pub mod maelstrom;
pub mod privacy;
pub mod solution;
pub mod starter;
pub mod submission;
pub mod test;
