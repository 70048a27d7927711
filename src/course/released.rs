//! Released items that nothing here uses any longer.

use crate::test::Failure;

impl Failure {
    /// A failure cannot get another field, so this reads its text.
    #[doc(hidden)]
    #[deprecated(note = "use `Test::ending`")]
    pub fn is_endless(&self) -> bool {
        self.has_ended()
            && ["is in an endless loop", "s of CPU time"].iter().any(|text| self.how.contains(text))
    }
}
