//! The words that models declare for names that are not English.

use std::collections::BTreeMap;
use std::sync::Arc;

/// The words of figures and tables for some keys, values and measures.
///
/// Each is found by what a user types for it: `fan_out`, `model=abd`, or `y=errors`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Words(Arc<BTreeMap<String, String>>);

impl Words {
    /// Returns the words for a key, or for a key with its value.
    pub fn get(&self, typed: &str) -> Option<&str> {
        self.0.get(typed.trim_start_matches("parameters.")).map(String::as_str)
    }
}

impl FromIterator<(String, String)> for Words {
    fn from_iter<I: IntoIterator<Item = (String, String)>>(pairs: I) -> Words {
        Words(Arc::new(BTreeMap::from_iter(pairs)))
    }
}
