//! The things that the error of a property names, such as `order 17`, and whether a text is about them.

use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::sorted::Set;

/// A number after one of these words counts things, and names none.
const BEFORE_COUNTS: [&str; 12] =
    ["and", "are", "but", "for", "from", "has", "have", "not", "only", "than", "the", "with"];

/// Words count as equal if so many of their first letters are, as in `voted` and `votes`.
const STEM: usize = 4;

/// The values and words of a violation, by which a report selects events and fields.
pub(crate) struct Topic<'t> {
    pub(super) subjects: Vec<Subject<'t>>,
    stems: Set<String>,
}

impl<'t> Topic<'t> {
    /// Returns the topic of a check with this name and error. Nodes are not part of it.
    pub(crate) fn new(check: &str, error: &'t str, names: &Names) -> Self {
        let mut subjects = Subject::all(error);
        subjects.retain(|subject| names.iter().all(|name| name != subject.value));
        Topic { subjects, stems: stems(check).chain(stems(error)).collect() }
    }

    /// Returns whether the name of a field has one of the words.
    pub(crate) fn has_field(&self, path: &str) -> bool {
        stems(path.rsplit('.').next().unwrap_or(path)).any(|stem| self.stems.contains(&stem))
    }

    /// Returns whether a text has one of the values.
    pub(crate) fn is_in(&self, text: &str) -> bool {
        self.subjects.iter().any(|subject| subject.is_in(text, true))
    }
}

fn stems(text: &str) -> impl Iterator<Item = String> {
    let words = text.split(|letter: char| !letter.is_alphabetic());
    let words = words.filter(|word| word.len() > 2 && !BEFORE_COUNTS.contains(word));
    words.map(|word| word.to_lowercase().chars().take(STEM).collect())
}

/// A value that an error names.
#[derive(Debug, PartialEq)]
pub(super) struct Subject<'t> {
    value: &'t str,
    /// The word before a bare number, which would often be equal to others by chance.
    noun: Option<&'t str>,
}

impl<'t> Subject<'t> {
    /// Returns the values in an error: those with digits, numbers after a word, and quoted strings.
    fn all(error: &'t str) -> Vec<Subject<'t>> {
        let quoted = error.split('"').skip(1).step_by(2).filter(|text| !text.is_empty());
        let mut all: Vec<_> =
            values(error).into_iter().chain(quoted).map(|value| Subject { value, noun: None }).collect();
        let words: Vec<&str> = error.split(' ').collect();
        for pair in words.windows(2) {
            let (noun, value) = (pair[0], pair[1].trim_end_matches([',', '.', ':', ';']));
            let is_word = noun.len() > 2 && noun.chars().all(char::is_alphabetic);
            if value.parse::<u64>().is_ok() && is_word && !BEFORE_COUNTS.contains(&noun) {
                all.push(Subject { value, noun: Some(noun) });
            }
        }
        all
    }

    /// Returns whether a text has the value. If `is_strict`, a number must follow its noun, as in `order: Some(17)`.
    pub(super) fn is_in(&self, text: &str, is_strict: bool) -> bool {
        places(text, self.value).any(|at| self.follows_noun(&text[..at]) || !is_strict)
    }

    /// Returns how often a text has the value, with any noun.
    pub(super) fn count_in(&self, text: &str) -> usize {
        places(text, self.value).count()
    }

    fn follows_noun(&self, before: &str) -> bool {
        let mut words = before.rsplit(|letter: char| !letter.is_alphabetic() && letter != '_');
        let word = words.find(|word| !["", "Some"].contains(word)).unwrap_or_default();
        self.noun.is_none_or(|noun| word.to_lowercase().contains(&noun.to_lowercase()))
    }
}

/// Returns the values in a sentence: words, bracketed groups and entries of maps that have a digit. Ids of nodes and short numbers
/// are left out, because they are often equal by chance.
fn values(text: &str) -> Set<&str> {
    let (mut depth, mut last) = (0i32, [' '; 2]);
    let words = text.split(|letter| {
        depth += i32::from("([{".contains(letter)) - i32::from(")]}".contains(letter));
        let follows_key = last[0].is_ascii_digit() && last[1] == ':';
        last = [last[1], letter];
        letter == ' ' && depth <= 0 && !follows_key
    });
    let words = words.map(|word| word.trim_end_matches([',', '.', ':', ';']));
    let is_value = |word: &&str| {
        word.parse::<NodeId>().is_err() && !word.parse::<u64>().is_ok_and(|number| number < 10_000)
    };
    words.filter(|word| word.contains(|letter: char| letter.is_ascii_digit())).filter(is_value).collect()
}

/// Returns whether `text` has this value, and not only as a part of a longer word.
pub(crate) fn mentions(text: &str, value: &str) -> bool {
    places(text, value).next().is_some()
}

/// Returns where `text` [`mentions`] a value.
fn places(text: &str, value: &str) -> impl Iterator<Item = usize> {
    let is_word = |letter: char| letter.is_alphanumeric() || ".-".contains(letter);
    let places = text.match_indices(value).map(|(at, _)| at);
    places.filter(move |&at| !text[..at].ends_with(is_word) && !text[at + value.len()..].starts_with(is_word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_words_and_groups_with_digits_but_not_nodes_or_bare_numbers() {
        let found = values("n1 has committed (7, 12) as operation 13, in ballot 2.n4, and has 3: (5, true).");
        assert_eq!(found.into_iter().collect::<Vec<_>>(), ["(7, 12)", "2.n4", "3: (5, true)"]);
    }

    #[test]
    fn a_value_is_not_mentioned_by_a_longer_one() {
        assert!(
            mentions("log: removed (4, 12), now 3 entries", "(4, 12)") && mentions("vote: n3@1.n5", "1.n5")
        );
        assert!(!mentions("committed: b41", "b4") && !mentions("vote: n3@11.n5", "1.n5"));
    }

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
    }
}
