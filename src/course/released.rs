//! Reads the text of a released `Failure`, which cannot get another field.

use crate::test::Failure;

impl Failure {
    pub(crate) fn without_time(&self) -> &str {
        self.how.rsplit_once(", at ").map_or(&self.how, |(how, _)| how)
    }

    #[doc(hidden)]
    #[deprecated(note = "use `Test::ending`")]
    pub fn is_endless(&self) -> bool {
        self.has_ended()
            && ["is in an endless loop", "s of CPU time"].iter().any(|text| self.how.contains(text))
    }
}
