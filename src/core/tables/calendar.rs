//! Dates and times of day, as programs and spreadsheets write them. All results are in nanoseconds.

use std::ops::RangeInclusive;

pub(super) const SECOND: i128 = 1_000_000_000;
const HOUR: i128 = 3_600 * SECOND;
pub(super) const DAY: i128 = 24 * HOUR;

const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
const WEEKDAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

/// The zero of a time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum TimeZero {
    Epoch,
    Midnight,
    #[default]
    Start,
}

/// The meaning of `03/04/2026`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Order {
    MonthFirst,
    DayFirst,
}

/// Returns whether a text begins with a date whose meaning depends on the [`Order`].
pub(super) fn needs_order(text: &str) -> bool {
    text.bytes().take(3).any(|byte| byte == b'/') && text.split('/').take(2).all(|field| field.len() <= 2)
}

/// Parses a date with an optional time. Without a time zone, it is in UTC.
pub(super) fn since_1970(text: &str, order: Order) -> Option<i128> {
    let text = text.strip_suffix("UTC").or(text.strip_suffix("GMT")).unwrap_or(text);
    // A web server's log has brackets.
    let mut rest = Rest(text.trim_end().trim_matches(['[', ']']));
    let midnight = rest.date(order)? * DAY;
    if rest.0.is_empty() {
        return Some(midnight);
    }

    rest.skip(b"Tt :,")?;
    rest.skip_all(b" @");
    Some(midnight + rest.time(23)? - rest.zone()?)
}

/// Parses a time such as `10:15:00.5`. Spreadsheets write durations in the same way, also with more than 24 hours.
pub(super) fn time_of_day(text: &str) -> Option<i128> {
    // `10:15` can also be minutes and seconds.
    let mut rest = Rest(text);
    rest.time(9_999).filter(|_| rest.0.is_empty() && text.matches(':').count() == 2)
}

/// Parses a duration of Python or pandas: `1 day, 2:00:00` or `0 days 00:00:01.5`.
pub(super) fn days_and_time(text: &str) -> Option<i128> {
    let (days, time) = text.split_once(" day")?;
    let time = time_of_day(time.trim_start_matches(['s', ',', ' ']))?;
    Some(i128::from(days.parse::<u32>().ok()?) * DAY + time)
}

/// Returns the part of a unit that the digits after a decimal mark stand for, rounded.
pub(super) fn fraction_of(unit: i128, digits: &str) -> i128 {
    let digits = &digits[..digits.len().min(18)];
    let denominator = 10i128.pow(digits.len() as u32);
    (digits.parse::<i128>().unwrap_or_default() * unit + denominator / 2) / denominator
}

/// Returns the days since 1970 of a date, if it exists.
fn days_since_1970(year: i128, month: i128, day: i128) -> Option<i128> {
    let first_of = |month: i128| {
        // A year that begins in March ends with the leap day.
        let (year, month) = if month > 2 { (year, month - 3) } else { (year - 1, month + 9) };
        let leap_days = year.div_euclid(4) - year.div_euclid(100) + year.div_euclid(400);
        365 * year + leap_days + (153 * month + 2) / 5 - 719_468
    };
    let days = first_of(month) + day - 1;
    ((1..=12).contains(&month) && day >= 1 && days < first_of(month + 1)).then_some(days)
}

/// One of the three parts of a date.
enum Field {
    Year(i128),
    Month(i128),
    /// A day or a month.
    Number(i128),
}

/// The unread part of a date and a time.
struct Rest<'t>(&'t str);

impl<'t> Rest<'t> {
    /// Reads one of these ASCII characters.
    fn skip(&mut self, marks: &[u8]) -> Option<&mut Self> {
        self.0.bytes().next().filter(|first| marks.contains(first))?;
        self.0 = &self.0[1..];
        Some(self)
    }

    fn skip_all(&mut self, marks: &[u8]) {
        while self.skip(marks).is_some() {}
    }

    /// Reads up to `max` ASCII characters of a class.
    fn take(&mut self, max: usize, is_in_class: fn(&u8) -> bool) -> &'t str {
        let taken;
        (taken, self.0) = self.0.split_at(self.0.bytes().take(max).take_while(is_in_class).count());
        taken
    }

    fn two_digits(&mut self, range: RangeInclusive<i128>) -> Option<i128> {
        let digits = self.take(2, u8::is_ascii_digit);
        digits.parse::<u8>().ok().map(i128::from).filter(|number| digits.len() == 2 && range.contains(number))
    }

    fn field(&mut self) -> Option<Field> {
        let digits = self.take(4, u8::is_ascii_digit);
        let number = digits.parse::<u16>().ok().map(i128::from);
        match digits.len() {
            0 => {
                let name = self.take(9, u8::is_ascii_alphabetic);
                MONTHS
                    .iter()
                    .zip(1..)
                    .find(|(month, _)| name.starts_with(*month))
                    .map(|(_, month)| Field::Month(month))
            }
            1 | 2 => number.map(Field::Number),
            4 => number.map(Field::Year),
            _ => None,
        }
    }

    /// Reads a date, and returns the days since 1970.
    fn date(&mut self, order: Order) -> Option<i128> {
        if WEEKDAYS.iter().any(|day| self.0.starts_with(day)) {
            self.take(9, u8::is_ascii_alphabetic);
            self.skip_all(b", ");
        }
        let first = self.field()?;
        let mark = self.0.bytes().next()?;
        let second = self.skip(b"-/. ")?.field()?;
        self.skip(&[mark, b','])?.skip(b" ");
        let third = self.field()?;

        use Field::{Month, Number, Year};
        match (first, second, third, mark) {
            (Number(month), Number(day), Year(year), b'/') if order == Order::MonthFirst => {
                days_since_1970(year, month, day)
            }
            (Year(year), Number(month) | Month(month), Number(day), _)
            | (Month(month), Number(day), Year(year), _)
            | (Number(day), Month(month), Year(year), _)
            | (Number(day), Number(month), Year(year), b'/' | b'.') => days_since_1970(year, month, day),
            _ => None,
        }
    }

    /// Reads hours, minutes, optional seconds, and an optional `AM` or `PM`. A leap second is number 60.
    fn time(&mut self, max_hour: i128) -> Option<i128> {
        let hour = self
            .take(4, u8::is_ascii_digit)
            .parse::<u16>()
            .ok()
            .map(i128::from)
            .filter(|hour| *hour <= max_hour)?;
        let mut time = self.skip(b":")?.two_digits(0..=59)? * 60 * SECOND;
        if self.skip(b":").is_some() {
            time += self.two_digits(0..=60)? * SECOND;
            if self.skip(b".,").is_some() {
                let digits =
                    Some(self.take(usize::MAX, u8::is_ascii_digit)).filter(|digits| !digits.is_empty())?;
                time += fraction_of(SECOND, digits);
            }
        }

        for (half, offset) in [("AM", 0), ("PM", 12)] {
            if let Some(rest) = self.0.trim_start().strip_prefix(half) {
                self.0 = rest;
                return (1..=12).contains(&hour).then_some((hour % 12 + offset) * HOUR + time);
            }
        }
        Some(hour * HOUR + time)
    }

    /// Reads all that is left as a time zone, such as `Z`, `+01`, `+0100` or `+01:00`. Returns how far it is ahead of UTC.
    fn zone(mut self) -> Option<i128> {
        if matches!(self.0, "" | "Z" | "z") {
            return Some(0);
        }
        self.skip(b" ");
        let sign = if self.0.starts_with('-') { -1 } else { 1 };
        let mut minutes = 60 * self.skip(b"+-")?.two_digits(0..=23)?;
        if !self.0.is_empty() {
            self.skip(b":");
            minutes += self.two_digits(0..=59)?;
        }
        self.0.is_empty().then_some(sign * minutes * 60 * SECOND)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_days_since_1970() {
        for (text, days) in
            [("1970-01-01", 0), ("2000-02-29", 11_016), ("2000-03-01", 11_017), ("2026-12-24", 20_811)]
        {
            assert_eq!(
                since_1970(&format!("{text}T00:00:00Z"), Order::MonthFirst),
                Some(days * 86_400_000_000_000),
                "{text}"
            );
        }
    }

    #[test]
    fn the_same_dates_are_valid_as_in_toml() {
        for valid in ["2024-02-29T23:59:60.1234567891-01:30", "2100-12-31 00:00Z", "2000-02-29t10:15:00.5"] {
            for (at, other) in
                (0..valid.len()).flat_map(|at| "0123469xé".chars().map(move |other| (at, other)))
            {
                let text = format!("{}{other}{}", &valid[..at], &valid[at + 1..]);
                assert_eq!(
                    since_1970(&text, Order::MonthFirst).is_some(),
                    text.parse::<toml::value::Datetime>().is_ok(),
                    "{text}"
                );
            }
        }
    }
}
