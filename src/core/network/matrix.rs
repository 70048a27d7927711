//! Tables of round-trip times, as people measure and publish them.

use crate::base::table::{Row, remove_index, rows};
use crate::base::time::nanoseconds_in;
use std::time::Duration;

/// The round-trip times between regions.
#[derive(Debug)]
pub(super) struct Matrix {
    pub(super) regions: Vec<String>,
    /// By two regions. `None` if the time is missing.
    pub(super) times: Vec<Vec<Option<Duration>>>,
}

/// The line of a problem, and the problem.
type Flaw = (usize, String);

/// A cell with the pair of regions that it belongs to.
struct Cell<'t> {
    line: usize,
    pair: (usize, usize),
    text: &'t str,
}

/// The longest time that is accepted, in nanoseconds: about eleven days.
const LONGEST: f64 = 1e15;

impl Matrix {
    /// Parses a matrix, or a list of pairs with the header `from,to,ms`.
    pub(super) fn parse(text: &str) -> Result<Matrix, Flaw> {
        let mut rows = rows(text);
        if rows.first().is_some_and(|header| header.cells.get(1..).is_some_and(is_list)) {
            remove_index(&mut rows, 3);
        }
        let Some(first) = rows.first() else {
            return Err((1, "the table is empty: expected a row with the names of the regions".to_string()));
        };
        // Above the header, there may be a title.
        let Some(header) = rows.iter().position(|row| row.cells.len() > 1) else {
            return Err((first.line, "no regions: expected `region,Oregon,Virginia,...`".to_string()));
        };
        let title = Vec::from_iter(rows[..header].iter().flat_map(|row| row.cells[0].split_whitespace()));
        let (header, rows) = (&rows[header], &rows[header + 1..]);
        let own_unit = unit_of(if is_list(&header.cells) { &header.cells[2] } else { &header.cells[0] });
        // Elsewhere in a title, `us` can be a country.
        let unit_of_title = title
            .windows(2)
            .filter(|pair| pair[0] == "in")
            .find_map(|pair| unit_of(pair[1]).filter(|_| !pair[1].contains('-')));
        let unit = own_unit.or(unit_of_title).unwrap_or("ms");
        let (regions, cells) = match is_list(&header.cells) {
            true => pairs(rows)?,
            false => square(header, rows)?,
        };
        let has_decimal_comma = has_decimal_comma(&cells)?;
        let mut times = vec![vec![None; regions.len()]; regions.len()];
        for Cell { line, pair, text } in cells {
            if let Some(time) =
                parse_time(text, has_decimal_comma, unit).map_err(|problem| (line, problem))?
                && times[pair.0][pair.1].replace(time).is_some()
            {
                let (from, to) = (&regions[pair.0], &regions[pair.1]);
                return Err((line, format!("a second time from {from} to {to}: expected one")));
            }
        }
        Ok(Matrix { regions, times })
    }
}

/// Returns the unit in the header of times, such as `RTT (s)` or `rtt_us`.
fn unit_of(header: &str) -> Option<&'static str> {
    const UNITS: [(&str, &str); 9] = [
        ("ms", "ms"),
        ("s", "s"),
        ("sec", "s"),
        ("seconds", "s"),
        ("us", "us"),
        ("µs", "us"),
        ("microseconds", "us"),
        ("ns", "ns"),
        ("nanoseconds", "ns"),
    ];
    let mut words = header.split(|c: char| !c.is_alphanumeric());
    words.find_map(|word| UNITS.iter().find(|(name, _)| *name == word)).map(|(_, unit)| *unit)
}

/// Returns whether the table has a row for each pair of regions.
fn is_list(header: &[String]) -> bool {
    const NAMES: [[&str; 2]; 3] = [["from", "to"], ["source", "destination"], ["src", "dst"]];
    let is_pair = |names: &[&str; 2]| names.iter().zip(header).all(|(a, b)| b.eq_ignore_ascii_case(a));
    header.len() == 3 && NAMES.iter().any(is_pair)
}

fn pairs(rows: &[Row]) -> Result<(Vec<String>, Vec<Cell<'_>>), Flaw> {
    let mut regions: Vec<String> = Vec::new();
    let mut index = |name: &String| {
        let known = regions.iter().position(|known| known == name);
        known.unwrap_or_else(|| {
            regions.push(name.clone());
            regions.len() - 1
        })
    };
    let mut cells = Vec::new();
    for Row { line, cells: row } in rows {
        let [from, to, text] = &row[..] else {
            return Err((*line, format!("{} cells: expected from, to and a time", row.len())));
        };
        cells.push(Cell { line: *line, pair: (index(from), index(to)), text });
    }
    Ok((regions, cells))
}

/// Reads a matrix. Its rows can be in any order, and a region can have only a row or only a column.
fn square<'t>(header: &Row, rows: &'t [Row]) -> Result<(Vec<String>, Vec<Cell<'t>>), Flaw> {
    let mut regions: Vec<String> = header.cells[1..].to_vec();
    let columns = regions.len();
    let expected = "expected a name that is not empty and not repeated";
    for (index, region) in regions.iter().enumerate() {
        if region.is_empty() || regions[..index].contains(region) {
            return Err((header.line, format!("region `{region}`: {expected}")));
        }
    }
    let mut lines = vec![None; columns];
    let mut cells = Vec::new();
    for Row { line, cells: row } in rows {
        let (name, times) = (&row[0], &row[1..]);
        let region = regions.iter().position(|known| known == name);
        if region.is_none() && times.is_empty() {
            continue; // a remark
        }
        if times.len() > columns {
            return Err((*line, format!("{} times: expected {columns}, as in the first row", times.len())));
        }
        let region = region.unwrap_or_else(|| {
            regions.push(name.clone());
            lines.push(None);
            regions.len() - 1
        });
        if name.is_empty() || lines[region].replace(*line).is_some() {
            return Err((*line, format!("row `{name}`: {expected}")));
        }
        let cell = |(to, text): (usize, &'t String)| Cell { line: *line, pair: (region, to), text };
        cells.extend(times.iter().enumerate().map(cell));
    }
    if cells.is_empty() {
        return Err((header.line, "no times: expected a row for each region below the header".to_string()));
    }
    Ok((regions, cells))
}

/// Returns whether commas are decimal marks. Refuses a table in which they can have another meaning.
fn has_decimal_comma(cells: &[Cell<'_>]) -> Result<bool, Flaw> {
    if !cells.iter().any(|cell| cell.text.contains(',')) {
        return Ok(false);
    }
    let ends_with_mark =
        |text: &str, mark: char| text.rfind([',', '.']).is_some_and(|at| text[at..].starts_with(mark));
    // `1,234` can have a separator of thousands, but not `0,234`, `1,23` or `1.234,5`.
    let is_decimal = |text: &str| {
        let (whole, fraction) = text.rsplit_once(',').unwrap_or_default();
        let digits = fraction.chars().take_while(char::is_ascii_digit).count();
        ends_with_mark(text, ',') && (digits != 3 || whole == "0" || whole.contains('.') || whole.len() > 3)
    };
    let find = |is: &dyn Fn(&str) -> bool| cells.iter().find(|cell| is(cell.text));
    let point = find(&|text| ends_with_mark(text, '.'));
    match (find(&is_decimal), point, find(&|text| ends_with_mark(text, ','))) {
        (Some(Cell { text: comma, .. }), Some(Cell { line, text, .. }), _) => {
            Err((*line, format!("`{text}` and `{comma}`: expected the same decimal mark in all cells")))
        }
        (None, _, Some(Cell { line, text, .. })) => {
            let (whole, point) = (text.replace(',', ""), text.replace(',', "."));
            Err((*line, format!("`{text}` can mean {whole} or {point}: write it without the comma")))
        }
        (comma, ..) => Ok(comma.is_some()),
    }
}

/// Parses a number that can have separators of thousands: `1,234.5`, or `1.234,5` with a decimal comma.
fn parse_number(text: &str, has_decimal_comma: bool) -> Option<f64> {
    if !has_decimal_comma && !text.contains(',') {
        return text.parse().ok();
    }
    let (decimal, thousands) = if has_decimal_comma { (',', '.') } else { ('.', ',') };
    let whole = text.split(decimal).next().unwrap_or_default();
    let groups: Vec<&str> = whole.split(thousands).skip(1).collect();
    let plain = text.replacen(thousands, "", groups.len()).replace(decimal, ".");
    plain.parse().ok().filter(|_| groups.iter().all(|group| group.len() == 3))
}

/// Parses a time such as `81`, `0.25`, `2E+00` or `0.08 s`. Without a unit, it is in `unit`. Returns `None` if the time
/// is missing.
fn parse_time(cell: &str, has_decimal_comma: bool, unit: &str) -> Result<Option<Duration>, String> {
    const MISSING: [&str; 8] = ["", "-", "–", "—", "n/a", "#n/a", "na", "nan"];
    if MISSING.iter().any(|missing| cell.eq_ignore_ascii_case(missing)) {
        return Ok(None);
    }
    let is_number = |c: char| c.is_ascii_digit() || "+-.,eE".contains(c);
    let (number, own) = cell.split_at(cell.find(|c| !is_number(c)).unwrap_or(cell.len()));
    let scale = match own.trim_start() {
        "" => nanoseconds_in(unit),
        own => nanoseconds_in(own),
    };
    let number = parse_number(number, has_decimal_comma);
    let time = number.zip(scale).map(|(number, scale)| number * scale as f64);
    match time.filter(|time| (0.0..=LONGEST).contains(time)) {
        Some(time) => Ok(Some(Duration::from_nanos(time.round() as u64))),
        None => Err(format!(
            "`{cell}` is not a round-trip time: expected milliseconds, such as 81 or 0.25, in a matrix or in a list with the header from,to,ms"
        )),
    }
}
