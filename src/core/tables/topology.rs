//! Reads a [`Topology`] from a table of round-trip times.

use super::matrix::Matrix;
use super::{Flaw, Keys, Reading};
use crate::base::warning::warn_once;
use crate::network::topology::{Topology, TopologyError};
use std::panic::Location;
use std::time::Duration;

impl Topology {
    /// Parses a table of round-trip times in milliseconds, as spreadsheets export it: separated by commas, semicolons
    /// or tabs.
    ///
    /// The first row has an arbitrary cell followed by the names of the regions. Each other row has the name of a
    /// region followed by its times, which may have a unit. A list with the header `from,to,ms` is read, too.
    ///
    /// A time that is missing (an empty cell, `-` or `N/A`) is that of the other direction. Within a region, it is zero. If
    /// both directions are missing, the regions are one of the [`unknown_pairs`](Self::unknown_pairs).
    ///
    /// # Errors
    /// Returns an error if a region is misspelt or repeated, if the unit is unknown, or if a time is negative, not a
    /// number or ambiguous. A [doubtful table](crate::guide::tables#doubtful-tables), such as one with a placeholder, is refused,
    /// too. The error names a key that only scenario files have, so change the table.
    #[track_caller]
    pub fn from_csv(text: &str) -> Result<Topology, TopologyError> {
        let mut reading = Reading::new("the table");
        let mut topology = read_topology(text, None, &Keys::default(), &mut reading);
        if let Some(refusal) = reading.refusals.first() {
            topology = Err(refusal.clone());
        }
        let topology = topology.map_err(|(line, problem)| TopologyError { line, problem })?;

        for warning in reading.warnings() {
            warn_once(Location::caller(), &warning);
        }
        Ok(topology)
    }
}

/// Like [`from_csv`](Topology::from_csv), with the keys of a scenario.
pub fn read_topology(
    text: &str,
    columns: Option<&[String; 3]>,
    keys: &Keys,
    reading: &mut Reading,
) -> Result<Topology, Flaw> {
    let Matrix { regions, times } = Matrix::parse(text, columns, keys, reading)?;
    let one_way = |from: usize, to: usize| match times[from][to].or(times[to][from]) {
        Some(delay) if keys.is_one_way == Some(true) => Some(delay),
        Some(round_trip) => Some(round_trip / 2),
        None => (from == to).then_some(Duration::ZERO),
    };
    let all = 0..regions.len();
    let one_way = all.clone().map(|from| all.clone().map(|to| one_way(from, to)).collect()).collect();
    Ok(Topology::without_jitter(regions, one_way))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::milliseconds;

    #[test]
    fn a_table_is_read_as_people_save_it() {
        let times = |text: &str| {
            let topology = Topology::from_csv(text).unwrap_or_else(|error| panic!("{text}: {error}"));
            let round_trip = |(a, b)| topology.round_trip(a, b);
            [("Köln", "Köln"), ("Köln", "East"), ("East", "East")].map(round_trip)
        };
        let expected =
            [Some(Duration::from_micros(500)), Some(milliseconds(81)), Some(Duration::from_millis(2))];
        for text in [
            "r,Köln,East\nKöln,0.5,81\nEast,81,2\n",
            "r;Köln;East\r\nKöln;0,5;81\r\nEast;81;2\r\n",
            "r\tKöln\tEast\nKöln\t0.5\t81\nEast\t81\t2\n",
            "\"r\",\"Köln\",\"East\"\n\"Köln\",\"0.5\",\"81\"\n\"East\",\"81\",\"2\"\n",
            "\u{feff}Round-trip times in May\n\n,Köln,East,\nKöln,0.5,81,\nEast,81,2,\n,,,\nSource: ping,,,\n",
            "r,Köln,East\nKöln,500us,0.081 s\nEast,81.0ms,2E+00\n",
            "r,Köln,East\nEast,81,2\nKöln,0.5,\n",
            "From,To,ms\nKöln,Köln,0.5\nKöln,East,81\nEast,East,2\n",
        ] {
            assert_eq!(times(text), expected, "{text}");
        }
    }

    #[test]
    fn a_missing_time_is_that_of_the_other_direction_and_zero_within_a_region() {
        let topology = Topology::from_csv("r,A,B\nA,,20\nB,-,N/A\nC,7.1234567891,\n").expect("a table");
        let between = |a, b| topology.round_trip(a, b);
        assert_eq!([between("A", "A"), between("B", "A")], [Some(Duration::ZERO), Some(milliseconds(20))]);
        assert_eq!([between("A", "C"), between("B", "C")], [Some(Duration::from_nanos(7_123_456)), None]);
        assert_eq!(topology.unknown_pairs().collect::<Vec<_>>(), [("B", "C")]);
    }

    #[test]
    fn a_separator_of_thousands_is_read_where_it_is_clear() {
        for text in ["r;A;B\nA;0;1.234,5\nB;;0\n", "r,A,B\nA,0,\"1,234.5\"\nB,,0\n"] {
            let time = Topology::from_csv(text).expect(text).round_trip("A", "B");
            assert_eq!(time, Some(Duration::from_micros(1_234_500)), "{text}");
        }
    }

    #[test]
    fn the_header_can_have_a_unit() {
        for table in
            ["from,to,ms\nA,B,80\n", "from,to,rtt_s\nA,B,0.08\n", "RTT (us),A,B\nA,0,80000\nB,80000,0\n"]
        {
            let topology = Topology::from_csv(table).expect(table);
            assert_eq!(topology.round_trip("A", "B"), Some(milliseconds(80)), "{table}");
        }
    }

    #[test]
    fn a_column_without_a_row_has_the_times_of_the_other_direction() {
        let with_row = Topology::from_csv("r,A,B\nA,0,8\nB,8,0\n").expect("a whole table");
        assert_eq!(Topology::from_csv("r,A,B\nA,0,8\n"), Ok(with_row));
    }

    #[test]
    fn a_bad_table_is_refused_with_its_line() {
        for (text, line, expected) in [
            ("", 1, "empty"),
            ("region\n", 1, "no rows"),
            ("r,A,A\nA,0,1\nA,1,0\n", 1, "not repeated"),
            ("r,A,,B\nA,0,,1\n", 1, "not empty"),
            ("r,A,B\nA,0,1,2\nB,1,0\n", 2, "more cells than the header"),
            ("r,A,B\nA,0,1\nA,1,0\n", 3, "row `A`: expected a name that is not empty and not repeated"),
            ("r,A,B\n", 1, "no rows"),
            ("r,A,B\nA,0,-1\nB,1,0\n", 2, "`-1` is negative"),
            ("r,A,B\nA,0,fast\nB,1,0\n", 2, "`fast` is not a time"),
            ("r,A,B\nA,0,inf\nB,1,0\n", 2, "`inf` is not a time"),
            ("r;A;B\nA;0;1,234\nB;1;0\n", 2, "`1,234` can mean 1234 or 1.234: write it without the comma"),
            ("r;A;B\nA;0;1,2,3.4\nB;1;0\n", 2, "`1,2,3.4` is not a time"),
            ("r;A;B\nA;0;1,2\nB;1.300;0\n", 3, "`1.300` can mean 1300 or 1.300"),
            ("from,to,ms\nA,B,1\nA,B,2\n", 3, "a second time from A to B"),
            ("from,to,ms\nA,,1\n", 2, "the names of two regions"),
        ] {
            let error = Topology::from_csv(text).expect_err(text);
            assert_eq!(error.line, line, "{text}: {error}");
            assert!(error.problem.contains(expected), "{text}: {error}");
        }
    }
}
