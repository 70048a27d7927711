//! The section `grade` of a scenario file: what a student's program gets for it.

use super::keys::section;

section! {
    /// A run that is a test of a student's program. Its title is the description of the scenario.
    #[derive(Clone, Debug)]
    pub struct GradeEntry {
        /// The points for a program that passes all runs. Required.
        pub points: u32,
        /// The number of runs, each with the next seed. Default: 1.
        #[serde(default = "one")]
        pub runs: u32,
        /// Hints for a failing program, from vague to clear.
        #[serde(default)]
        pub hints: Vec<String>,
    }
}

fn one() -> u32 {
    1
}
