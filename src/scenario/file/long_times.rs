//! Times and durations for people, who do not count days in seconds.

use netsplit::internal::units::in_words;
use netsplit::simulation::time::{Duration, Time, format_span, seconds};

/// Formats a duration exactly, from an hour on with several units: `2d1h30min`. Scenarios and flags accept the result.
pub fn format_long(duration: Duration) -> String {
    if duration < seconds(3_600) {
        return format_span(duration);
    }
    in_words(duration).replace(' ', "")
}

/// Formats a time of a run like its [`Display`](std::fmt::Display), and from an hour on like [`format_long`].
pub(crate) fn format_time(time: Time) -> String {
    match time - Time::ZERO {
        long if long >= seconds(3_600) => format_long(long),
        _ => time.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use netsplit::simulation::time::parse_span;

    #[test]
    fn a_long_duration_is_printed_as_it_can_be_typed() {
        for text in ["40ms", "3599s", "1h", "349d", "108d1h53min20.5s", "1h500ms"] {
            assert_eq!(format_long(parse_span(text).expect(text)), text);
        }
    }
}
