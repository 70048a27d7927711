//! Decides which of the typed words are the values of flags.

use super::line::{Argument, Line};
use super::{faults, is_among, rehearsal, required};

impl Line<'_> {
    /// Groups the words after the command.
    pub(super) fn group(&self, words: &[String]) -> Vec<Argument> {
        let (words, passed) = words.split_at(words.iter().position(|it| it == "--").unwrap_or(words.len()));
        let mut arguments: Vec<Argument> = Vec::new();
        for word in words {
            let is_flag =
                word.starts_with('-') && word.trim_start_matches('-').starts_with(char::is_alphabetic);
            let name = arguments.last().map_or("", Argument::name);
            let (is_fault, is_setting) = (faults::is_fault(name), is_among("set vary", name));
            let is_value = !is_flag && self.continues(&arguments, word);

            match arguments.last_mut() {
                Some(Argument::Flag(_, Some(fault))) if is_fault && is_among("--at --for --until", word) => {
                    *fault += &word.replace("--", " ");
                }
                Some(Argument::Flag(_, value @ None)) if is_value => *value = Some(word.clone()),
                // The quotes are missing.
                Some(Argument::Flag(_, Some(fault))) if is_value && is_fault => *fault += &format!(" {word}"),
                Some(Argument::Flag(_, Some(key))) if is_value && is_setting && !key.contains('=') => {
                    *key += &format!("={word}");
                }
                _ if !is_flag => arguments.push(Argument::Word(word.clone())),
                _ => arguments.push(match word.split_once('=') {
                    Some((flag, value)) => Argument::Flag(flag.to_string(), Some(value.to_string())),
                    None => Argument::Flag(word.clone(), None),
                }),
            }
        }

        arguments.extend((!passed.is_empty()).then(|| Argument::Passed(passed.to_vec())));
        arguments
    }

    /// Returns whether a word can belong to the flag before it, rather than name the input of the command.
    fn continues(&self, earlier: &[Argument], word: &str) -> bool {
        let Some(last) = earlier.last() else { return false };
        let takes_value = self.flag(last.name()).map(|flag| flag.get_action().takes_values());
        let has_input = earlier.iter().any(|argument| argument.word().is_some());

        match (takes_value, last.value()) {
            (Some(true), None) => true,
            (Some(false), _) => has_input && !rehearsal::is_scenario(self.models, word),
            (None, None) if has_input || required::names_input(last) => true,
            _ => !rehearsal::is_scenario(self.models, word),
        }
    }
}
