//! The table that `netsplit sweep` prints: a line for each row of the sweep, and the columns in which the rows differ.

use super::blocks::{self, Align, Block};
use super::cell::{Cell, Interval};
use super::row::Row;
use super::values::{Stated, Topic, basis, counted, gauges, latency, method};
use crate::results::received::Per;
use crate::system::terminal::{say, say_fitted, say_wrapped};
use netsplit::internal::metrics::gauge_label;
use netsplit_scenario::internal::file::format_long;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZero;

/// The max size of the table of received messages. The kinds that are received most come first.
const MAX_LINES: usize = 24;
const MAX_KINDS: usize = 3;

/// A column with a cell for each line, which is empty if there is no value.
struct Column {
    name: String,
    cells: Vec<Cell>,
    topic: Topic,
    /// Whether it has an availability that is not 100 % in every line.
    has_unserved: bool,
}

impl Column {
    fn new<T, C: Into<Cell>>(name: &str, lines: &[T], cell: impl Fn(&T) -> Option<C>) -> Column {
        let cells = lines.iter().map(|line| cell(line).map(Into::into).unwrap_or_default()).collect();
        Column { name: name.to_string(), cells, topic: Topic::Detail, has_unserved: false }
    }

    fn of(self, topic: Topic) -> Column {
        Column { topic, ..self }
    }

    fn is_empty(&self) -> bool {
        self.cells.iter().all(Cell::is_empty)
    }

    /// Returns the value of all cells, if there are several and they are equal.
    fn common(&self) -> Option<&Cell> {
        let (first, others) = self.cells.split_first()?;
        if others.is_empty() || others.iter().any(|cell| cell != first) {
            return None;
        }
        Some(first)
    }
}

/// Prints one table without confidence intervals. Of the measures in which the rows differ, it has those that
/// fit, beginning with those that the figures of the scenario show. Outages and errors are always there.
pub(crate) fn print_brief(rows: &[Row]) {
    let plots = &rows[0].runner.scenario.content.plots;
    let first_figure = |column: &Column| {
        let keyword = column.topic.keyword()?;
        plots.iter().position(|plot| plot.get_ref().to_string().contains(keyword))
    };
    let mut columns = measured(rows);
    columns.retain(|column| !column.is_empty() && column.topic != Topic::Detail);
    for cell in columns.iter_mut().flat_map(|column| &mut column.cells) {
        cell.omit_interval();
    }

    let has_errors = columns.iter().any(|column| column.topic == Topic::Errors);
    let has_unserved = columns.iter().any(|column| column.has_unserved);
    let has_outage = |column: &Column| match column.topic {
        // Without the second, the fractions would not add up.
        Topic::Errors | Topic::Unanswered => has_errors,
        Topic::Served => has_unserved,
        _ => false,
    };
    columns.sort_by_key(|column| {
        let place = first_figure(column).unwrap_or(plots.len());
        (column.topic != Topic::Verdict, !has_outage(column), column.topic != Topic::Processing, place)
    });

    if columns.iter().any(|column| column.common().is_none()) {
        columns.retain(|column| column.common().is_none() || has_outage(column));
    }
    let keys = blocks_of(&keys(rows, |row| row));
    columns.truncate(blocks::fitting(&keys, &blocks_of(&columns)));
    blocks::print(&keys, &blocks_of(&columns));
    let needs_method = [Topic::Served, Topic::Availability, Topic::Latency];
    if columns.iter().any(|column| needs_method.contains(&column.topic)) {
        explain(rows, columns.iter().flat_map(|column| &column.cells));
    }
    say("  --verbose adds confidence intervals and all other measures");
}

/// Prints all measures.
pub(crate) fn print(rows: &[Row]) {
    let mut columns = measured(rows);
    columns.retain(|column| !column.is_empty());
    let (common, different): (Vec<Column>, Vec<Column>) =
        columns.into_iter().partition(|column| column.common().is_some());
    blocks::print(&blocks_of(&keys(rows, |row| row)), &blocks_of(&different));
    if !common.is_empty() {
        say("\n  the same in every row:");
        let values = common.iter().filter_map(|column| Some(format!("{} {}", column.name, column.common()?)));
        say_wrapped("    ", ";", &values.collect::<Vec<_>>());
    }
    say("");
    explain(rows, different.iter().chain(&common).flat_map(|column| &column.cells));
    print_received(rows);
}

/// Says how to read these cells.
pub(super) fn explain<'c>(rows: &[Row], cells: impl Iterator<Item = &'c Cell> + Clone) {
    method(rows).iter().for_each(|method| say_fitted(&format!("  {method}")));

    let intervals = cells.map(|cell| &cell.interval);
    if intervals.clone().any(|interval| matches!(interval, Interval::Closed(..) | Interval::Open(_))) {
        say("  in brackets: 95 % confidence interval");
    }
    let open = "the data gives no upper bound";
    if intervals.clone().any(|interval| matches!(interval, Interval::Open(_))) {
        say(&format!("  open: {open}"));
    }
    if intervals.clone().any(|interval| *interval == Interval::Marked) {
        say(&format!("  *: {open}"));
    }
}

/// Returns the columns with the values of `--vary`.
fn keys<T>(lines: &[T], row: impl Fn(&T) -> &Row) -> Vec<Column> {
    let first = lines.first().map(|line| &row(line).values[..]).unwrap_or_default();
    let key = |(place, (name, _)): (usize, &(String, String))| {
        Column::new(name, lines, |line| Some(row(line).values[place].1.clone()))
    };
    first.iter().enumerate().map(key).collect()
}

/// Returns everything that the runs have measured. Counts are sums over all seeds.
fn measured(rows: &[Row]) -> Vec<Column> {
    let column = |name: &str, cell: &dyn Fn(&Row) -> Option<String>| Column::new(name, rows, cell);
    let of_seeds = |name: &str, count: fn(&Row) -> u64| column(name, &|row| Some(count(row).to_string()));
    let of_operations = |name: &str, cell: &dyn Fn(&Row) -> Option<String>| {
        column(name, &|row| if row.measured.operations == Default::default() { None } else { cell(row) })
    };
    let has_checks = rows.iter().any(Row::has_checks);
    let mut columns = vec![
        of_seeds("seeds", |row| row.tally.seeds),
        column("failing", &|row| has_checks.then(|| row.tally.failing.to_string())).of(Topic::Verdict),
        column("inconclusive", &|row| Some(NonZero::new(row.tally.unjudged())?.to_string()))
            .of(Topic::Verdict),
        of_operations("ok", &|row| Some(row.measured.operations.ok.to_string())),
        of_operations("failed", &|row| Some(row.measured.operations.failed.to_string())),
        of_operations("unknown", &|row| Some(row.measured.operations.unknown.to_string())),
        of_operations("open", &|row| Some(row.measured.operations.open.to_string())),
    ];
    if rows.iter().any(|row| row.settling.is_some()) {
        let duration = column("duration", &|row| Some(format_long(row.runner.scenario.content.duration)));
        let warm_up = column("warm-up", &|row| Some(format_long(row.runner.scenario.content.warm_up)));
        columns.splice(1..1, [duration, warm_up]);
    }
    for stated in Stated::for_readers(rows) {
        columns.push(column_of(&stated, rows));
    }
    if basis(rows).is_uneven {
        let deadlines = |row: &Row| Some(row.measured.runs.deadlines()?.to_string());
        columns.push(column("answered", &deadlines).of(Topic::Verdict));
    }
    for name in gauges(rows) {
        let time = |row: &Row| row.measured.runs.gauges().find(|(other, _)| *other == name)?.1.above_zero;
        let label = format!("{} (median time above zero)", gauge_label(name));
        columns.push(Column::new(&label, rows, |row| Some(Cell::of_estimate(time(row)?, latency))));
    }
    for name in counted(rows) {
        let count = |row: &Row| row.measured.counts.get(name).map(u64::to_string);
        columns.push(column(name, &count).of(Topic::Other("counted")));
    }
    columns.push(of_seeds("all messages", |row| row.measured.sent).of(Topic::Other("messages")));
    columns.push(of_seeds("dropped", |row| row.measured.dropped));
    columns
}

fn column_of(stated: &Stated, rows: &[Row]) -> Column {
    let values = Vec::from_iter(rows.iter().map(|row| stated.value(&row.measured.runs)));
    let column = Column::new(&stated.label, &values, |value| {
        Some(Cell::of_estimate((*value)?, |number| stated.text(number)))
    });

    let are_all_served = values.iter().all(|value| value.is_some_and(|value| value.value() >= 1.0));
    Column { topic: stated.topic, has_unserved: stated.topic == Topic::Served && !are_all_served, ..column }
}

/// Prints how many messages each node has received, of the most frequent kinds in which the rows differ.
fn print_received(rows: &[Row]) {
    let mut totals: BTreeMap<&str, u64> = BTreeMap::new();
    let mut nodes: BTreeSet<&str> = BTreeSet::new();
    for (node, kind, count) in rows.iter().flat_map(|row| &row.measured.received).flat_map(|it| it.iter()) {
        *totals.entry(kind).or_default() += count;
        nodes.insert(node);
    }
    let of_row = |row: &Row| Per::of(row.measured.operations, row.tally.seeds);
    let has_operations = rows.iter().all(|row| matches!(of_row(row), Per::Operation(_)));
    let per = |row: &Row| if has_operations { of_row(row) } else { Per::Run(row.tally.seeds) };
    let cell = |node: &str, kind: &str, row: &Row| {
        Some(per(row).divide(row.measured.received.as_ref()?.get(node, kind)?))
    };
    let differs =
        |kind: &str, row: &Row| nodes.iter().any(|it| cell(it, kind, row) != cell(it, kind, &rows[0]));
    let mut kinds: Vec<&str> = totals.keys().copied().collect();
    kinds.retain(|kind| rows.len() == 1 || rows.iter().any(|row| differs(kind, row)));
    kinds.sort_by_key(|kind| Reverse(totals[kind]));
    kinds.truncate(MAX_KINDS.min(MAX_LINES / rows.len()));

    let lines: Vec<(&str, &Row)> =
        kinds.iter().flat_map(|kind| rows.iter().map(|row| (*kind, row))).collect();
    let Some((_, first)) = lines.first() else { return };
    say(&format!("\n  messages received per {}:", per(first).name()));
    let mut keys = keys(&lines, |(_, row)| row);
    keys.insert(0, Column::new("message", &lines, |(kind, _)| Some(kind.to_string())));
    let column = |node: &&str| Column::new(node, &lines, |(kind, row)| cell(node, kind, row));
    let columns: Vec<Column> = nodes.iter().map(column).filter(|column| !column.is_empty()).collect();
    blocks::print(&blocks_of(&keys), &blocks_of(&columns));
}

fn blocks_of(columns: &[Column]) -> Vec<Block> {
    let text = |cell: &Cell| if cell.is_empty() { "-".to_string() } else { cell.to_string() };
    let lines =
        |column: &Column| [column.name.clone()].into_iter().chain(column.cells.iter().map(text)).collect();
    columns.iter().map(|column| Block::new(lines(column), Align::Left)).collect()
}
