//! The legend: its entries, what they share, and a place for it inside the plot.

use super::canvas::{Anchor, Canvas, Pixel, Shape};
use super::chart::{Chart, Mark, Series, capitalized};
use super::colour::WHITE;
use super::free_space::FreeSpace;
use super::labels::Rect;
use super::marks::sample;
use super::text::{EM, shorten, text_width};

/// The room for a sample of a series.
const SAMPLE: i32 = 38;
/// The type sizes to try in free space.
const INSIDE: [i32; 3] = [EM, 18, 16];
/// The same above the data, where any number of entries must fit.
const ABOVE: [i32; 6] = [18, 16, 14, 12, 10, 8];
/// Wider blocks are hard to read, unless they are a single row.
const MAX_COLUMNS: usize = 3;

pub(super) struct Legend<'s> {
    /// The words that the names of all lines share.
    title: String,
    entries: Vec<(String, &'s Series)>,
}

/// A legend in columns.
#[derive(Clone)]
pub(super) struct Block<'s> {
    type_size: i32,
    /// Each text with its series, and the middle of its left edge in the block.
    cells: Vec<(String, Option<&'s Series>, Pixel)>,
    pub size: Pixel,
}

impl<'s> Legend<'s> {
    /// Returns `None` if no series has a name. What the names of the first `lines` series share becomes the title.
    pub(super) fn of(chart: &'s Chart, lines: usize) -> Option<Legend<'s>> {
        let all = &chart.series;
        let is_listed =
            |it: &&Series| !it.name.is_empty() && !matches!(it.mark, Mark::Named | Mark::Cell | Mark::Band);
        let mut entries = Vec::from_iter(all.iter().filter(is_listed).map(|it| (it.name.clone(), it)));

        let lines = all[..lines].iter().filter(is_listed).count();
        let is_drawn = |(_, series): &&mut (String, &Series)| !series.points.is_empty();
        let mut names = Vec::from_iter(entries[..lines].iter_mut().filter(is_drawn).map(|(name, _)| name));
        let title = take_title(&mut names, chart);
        (!entries.is_empty()).then_some(Legend { title, entries })
    }

    /// Returns the largest block that covers nothing in `plot`, with its upper left corner.
    pub(super) fn inside(&self, plot: Rect, free: &FreeSpace) -> Option<(Block<'s>, Pixel)> {
        // Three entries in two columns would be read in the wrong order.
        let max_columns = if self.entries.len() > MAX_COLUMNS { MAX_COLUMNS } else { 1 };
        let counts = (1..=max_columns).chain([self.entries.len()]);
        let mut blocks =
            INSIDE.iter().flat_map(|size| counts.clone().map(|columns| self.block(*size, columns, i32::MAX)));
        blocks.find_map(|block| {
            let corner = free.find(block.size, plot)?;
            Some((block, corner))
        })
    }

    /// Returns a low block of this width. Its type is the largest for which it stays within `height`.
    pub(super) fn above(&self, width: i32, height: i32) -> Block<'s> {
        let widest = |size: i32| {
            let mut blocks =
                (2..=self.entries.len().min(40)).rev().map(|columns| self.block(size, columns, width));
            blocks.find(|block| block.size.0 <= width).unwrap_or_else(|| self.block(size, 1, width))
        };
        let fitting = ABOVE.into_iter().map(widest).find(|block| block.size.1 <= height);
        fitting.unwrap_or_else(|| widest(ABOVE[ABOVE.len() - 1]))
    }

    /// Fills columns from top to bottom. The title has a row of its own, unless there is only one.
    fn block(&self, type_size: i32, columns: usize, max_width: i32) -> Block<'s> {
        let rows = self.entries.len().div_ceil(columns);
        let row_height = type_size * 13 / 10;
        let title = shorten(&self.title, type_size, max_width);
        let title_width = text_width(&title, type_size);
        let (mut left, top) = match rows {
            _ if title.is_empty() => (0, 0),
            1 => (title_width + type_size, 0),
            _ => (0, row_height),
        };

        let mut cells = Vec::from_iter((!title.is_empty()).then_some((title, None, (0, row_height / 2))));
        for column in self.entries.chunks(rows) {
            let mut width = 0;
            for (row, (name, series)) in (0..).zip(column) {
                let name = shorten(name, type_size, max_width - SAMPLE);
                width = width.max(indent(Some(series)) + text_width(&name, type_size));
                cells.push((name, Some(*series), (left, top + row * row_height + row_height / 2)));
            }
            left += width + type_size;
        }
        Block { type_size, cells, size: (title_width.max(left - type_size), top + rows as i32 * row_height) }
    }
}

fn indent(series: Option<&Series>) -> i32 {
    if series.is_some_and(|series| series.mark != Mark::Text) { SAMPLE } else { 0 }
}

impl Block<'_> {
    pub(super) fn draw(&self, canvas: &mut Canvas, (left, top): Pixel) {
        // The grid would cross the texts.
        let ground = Shape::rectangle((left - 4, top), (left + self.size.0 + 4, top + self.size.1));
        canvas.shapes.push((ground, WHITE, 0.85));

        for (text, series, (x, y)) in &self.cells {
            series.inspect(|series| sample(canvas, series, (left + x + 15, top + y)));
            canvas.write(text, self.type_size, (left + x + indent(*series), top + y), Anchor::Start);
        }
    }
}

/// Like [`take_shared`], but changes nothing if that would cut a name that the user has given.
fn take_title(names: &mut [&mut String], chart: &Chart) -> String {
    let whole = Vec::from_iter(names.iter().map(|name| name.to_string()));
    let title = take_shared(names, &chart.heading);

    let is_cut = whole.iter().zip(&*names).any(|(whole, rest)| {
        chart.given_names.iter().any(|given| whole.contains(given) && !rest.contains(given))
    });
    if !is_cut {
        return title;
    }
    names.iter_mut().zip(whole).for_each(|(name, whole)| **name = whole);
    capitalized(&chart.heading)
}

/// Removes what several names share, and returns it: whole parts between commas, a remark in brackets, and the key before a value.
/// `heading` stands for keys that the names do not have.
fn take_shared(names: &mut [&mut String], heading: &str) -> String {
    let [first, _, ..] = &*names else { return String::new() };
    let first = first.to_string();
    let mut shared = Vec::new();
    let mut take = |words: &str, without: &dyn Fn(&str) -> Option<String>| {
        let rests: Option<Vec<String>> =
            names.iter().map(|name| without(name).filter(|it| !it.is_empty())).collect();
        let Some(rests) = rests else { return };
        names.iter_mut().zip(rests).for_each(|(name, rest)| **name = rest);
        shared.push(words.to_string());
    };

    for part in first.split(", ") {
        take(part, &|name| {
            let others = Vec::from_iter(name.split(", ").filter(|other| *other != part)).join(", ");
            (others != name).then_some(others)
        });
    }
    if let Some(remark) = first.rfind(" (").map(|start| &first[start..]).filter(|it| it.ends_with(')')) {
        take(&remark[2..remark.len() - 1], &|name| name.strip_suffix(remark).map(String::from));
    }

    // The key comes last, directly above its values.
    let key = take_key(names);
    if key.is_none() && !heading.is_empty() {
        let remark = if shared.is_empty() { String::new() } else { format!(" ({})", shared.join("; ")) };
        return capitalized(heading) + &remark;
    }

    shared.extend(key);
    capitalized(&shared.join("; "))
}

/// Removes the words before the value of each name, if these are the same, and returns them. Names of several parts keep all their
/// keys, since a bare value would not say which it belongs to.
fn take_key(names: &mut [&mut String]) -> Option<String> {
    let is_value = |text: &str| {
        text.starts_with(|c: char| c.is_ascii_digit()) || ["true", "false", "on", "off"].contains(&text)
    };
    let key_of = |name: &str| {
        // Results follow a colon, and keep their names.
        let setting = name.split(": ").next().filter(|setting| !setting.contains(", "))?;
        let (end, _) = setting.match_indices(' ').find(|(end, _)| is_value(&setting[end + 1..]))?;
        Some(setting[..end].to_string())
    };
    let key = key_of(names[0]).filter(|key| names.iter().all(|name| key_of(name).as_ref() == Some(key)))?;

    names.iter_mut().for_each(|name| name.replace_range(..=key.len(), ""));
    Some(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_all_names_share_is_said_once() {
        for (names, title, rests) in [
            (["read quorum 1", "read quorum 3"], "Read quorum", ["1", "3"]),
            (["abd, replicas 3", "abd, replicas 5"], "Abd; replicas", ["3", "5"]),
            (["open loop (100 ms)", "closed loop (100 ms)"], "100 ms", ["open loop", "closed loop"]),
            (["reads 1, writes 3", "reads 2, writes 1"], "", ["reads 1, writes 3", "reads 2, writes 1"]),
            (["quorum 1, Read", "quorum 2, Write"], "", ["quorum 1, Read", "quorum 2, Write"]),
            (["n 1: p50 2, p99 3", "n 2: p50 4, p99 5"], "n", ["1: p50 2, p99 3", "2: p50 4, p99 5"]),
            (["read repair on", "read repair off"], "Read repair", ["on", "off"]),
            (["no retries", "no timeout"], "", ["no retries", "no timeout"]),
            (["p99", "p99"], "", ["p99", "p99"]),
        ] {
            let mut names = names.map(String::from);
            assert_eq!(take_shared(&mut names.each_mut(), ""), title);
            assert_eq!(names, rests);
        }

        let mut names = ["open loop (100 ms)", "closed loop (100 ms)"].map(String::from);
        assert_eq!(take_shared(&mut names.each_mut(), "arrivals"), "Arrivals (100 ms)");
    }
}
