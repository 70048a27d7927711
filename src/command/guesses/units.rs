//! Reads numbers whose units are missing or spelt out.

use super::synonyms;

/// Units, and other words for them.
pub(super) const UNITS: [(&str, &str); 4] = [
    ("ms", "ms msec millis milliseconds"),
    ("s", "s sec secs second seconds"),
    ("m", "min mins minute minutes"),
    ("h", "hr hour hours"),
];

/// Splits `1.5ms` into its number and its unit.
pub(super) fn quantity(text: &str) -> Option<(f64, &str)> {
    let (number, unit) =
        text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len()));
    Some((number.parse().ok()?, synonyms(&UNITS, unit.trim()).pop().unwrap_or(unit)))
}

/// Gives each number of a list or a range a unit: its own, that of the last number, or else the `usual` one.
pub(super) fn with_units(value: &str, usual: &str) -> String {
    let ranged = value.replace("..=", "..").replace(['-', ':'], "..");
    let separator = if value.contains(',') { "," } else { ".." };
    let Some(all) = ranged.split(separator).map(quantity).collect::<Option<Vec<_>>>() else {
        return value.to_string();
    };

    // Probabilities up to 1 are fractions.
    let usual = if usual == "%" && all.iter().all(|(number, _)| *number <= 1.0) { "" } else { usual };
    let common = all.iter().map(|(_, unit)| *unit).rfind(|unit| !unit.is_empty()).unwrap_or(usual);
    let spelt =
        |(number, unit): &(f64, &str)| format!("{number}{}", if unit.is_empty() { common } else { unit });
    Vec::from_iter(all.iter().map(spelt)).join(separator)
}
