//! The things that the error of a property names, such as `order 17`, and whether a text is about them.

use super::decisive::{places, values};

/// A number after one of these words counts things, and names none.
const BEFORE_COUNTS: [&str; 12] =
    ["and", "are", "but", "for", "from", "has", "have", "not", "only", "than", "the", "with"];

/// A value that an error names.
#[derive(Debug, PartialEq)]
pub(super) struct Subject<'t> {
    value: &'t str,
    /// The word before a bare number, which would often be equal to others by chance.
    noun: Option<&'t str>,
}

impl<'t> Subject<'t> {
    /// Returns the values in an error: those with digits, numbers after a word, and quoted strings.
    pub(super) fn all(error: &'t str) -> Vec<Subject<'t>> {
        let quoted = error.split('"').skip(1).step_by(2).filter(|text| !text.is_empty());
        let mut all: Vec<_> =
            values(error).into_iter().chain(quoted).map(|value| Subject { value, noun: None }).collect();
        let words: Vec<&str> = error.split(' ').collect();
        for pair in words.windows(2) {
            let (noun, value) = (pair[0], pair[1].trim_end_matches([',', '.', ':', ';']));
            if value.parse::<u64>().is_ok()
                && noun.len() > 2
                && noun.chars().all(char::is_alphabetic)
                && !BEFORE_COUNTS.contains(&noun)
            {
                all.push(Subject { value, noun: Some(noun) });
            }
        }
        all
    }

    /// Returns whether a text has the value. If `is_strict`, a number must follow its noun, as in `order: Some(17)`.
    pub(super) fn is_in(&self, text: &str, is_strict: bool) -> bool {
        places(text, self.value).any(|at| self.follows_noun(&text[..at]) || !is_strict)
    }

    /// Returns whether the description of a change adds or removes the value.
    pub(super) fn is_changed_by(&self, change: &str, is_strict: bool) -> bool {
        let change = change.split(", now ").next().unwrap_or(change);
        let (field, values) = change.split_once(": ").unwrap_or(("", change));
        let (old, new) = values.split_once(" -> ").unwrap_or(("", values));
        self.is_in(old, false) != self.is_in(new, false) && (self.follows_noun(field) || !is_strict)
    }

    fn follows_noun(&self, before: &str) -> bool {
        let mut words = before.rsplit(|letter: char| !letter.is_alphabetic() && letter != '_');
        let word = words.find(|word| !["", "Some"].contains(word)).unwrap_or_default();
        self.noun.is_none_or(|noun| word.to_lowercase().contains(&noun.to_lowercase()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_is_recognized_by_the_word_before_it() {
        let [order] = &Subject::all("order 17 is not charged by n1, which has 3 of 5 keys")[..] else {
            panic!("one subject")
        };
        for text in ["Publish { call: 3, order: 17 }", "Fetched { order_id: Some(17) }", "Mark(OrderId(17))"]
        {
            assert!(order.is_in(text, true), "{text}");
        }
        assert!(!order.is_in("Publish { call: 17, order: 170 }", true) && order.is_in("Publish(17)", false));
        assert!(order.is_changed_by("orders: {1} -> {1, 17}", true));
        assert!(!order.is_changed_by("orders: {17} -> {17, 18}", true));
        assert!(!order.is_changed_by("orders: added 20, now 17 entries", true));
    }
}
