//! Fits reports to the width of the terminal. Only what a terminal shows is changed: files, pipes and the messages of panics
//! are the same everywhere.

use crate::base::node::NodeId;
use crate::observe::story::{MARGIN, WIDTH};
use std::io::{IsTerminal, stderr};
use std::panic::{Location, resume_unwind};
use std::process::{Command, Stdio};

/// Narrower terminals count as this wide.
const MIN_WIDTH: usize = 40;
/// The columns of a drawing become narrow if they leave less room for the text beside them.
const MIN_TEXT: usize = 50;
/// The distance of narrow columns.
const NARROW: usize = 4;

// Environment: `COLUMNS=N` sets the width of reports on a terminal.
/// Returns the width of the terminal that `stream` writes to, or `None` if it is not a terminal. `COLUMNS` overrides it.
pub fn width(stream: impl IsTerminal + Into<Stdio>) -> Option<usize> {
    if !stream.is_terminal() {
        return None;
    }
    let number = |text: &str| text.split_whitespace().last()?.parse().ok().filter(|columns| *columns > 0);
    // The standard library cannot ask a terminal for its size.
    let measured = || {
        number(str::from_utf8(&Command::new("stty").arg("size").stdin(stream).output().ok()?.stdout).ok()?)
    };
    Some(std::env::var("COLUMNS").ok().and_then(|columns| number(&columns)).or_else(measured).unwrap_or(80))
}

/// Prints a report to stderr.
pub(crate) fn say(report: &str) {
    eprintln!("{}", width(stderr()).map_or_else(|| report.to_string(), |width| fit(report, width)));
}

/// Panics with a report, which a terminal shows fitted to its width.
#[track_caller]
pub(crate) fn fail(report: String) -> ! {
    let Some(width) = width(stderr()) else { panic!("{report}") };
    eprintln!("\n{}", fit(&format!("failed at {}:\n{report}", Location::caller()), width));
    // Unlike `panic!`, this does not print the message again.
    resume_unwind(Box::new(report))
}

/// Narrows the drawings in a report and wraps its lines at spaces. Code and commands can still be pasted. A word that is wider
/// than the terminal, such as a path, stays whole.
pub fn fit(report: &str, width: usize) -> String {
    let width = width.max(MIN_WIDTH);
    let (mut fitted, mut columns) = (Vec::new(), 0);
    let is_narrow = |columns| MARGIN + columns * WIDTH + MIN_TEXT > width;
    for line in report.split('\n') {
        let letters: Vec<char> = line.chars().collect();
        let indent = line.len() - line.trim_start_matches(' ').len();
        let is_row = line.get(..MARGIN - 1).and_then(|time| time.trim().strip_suffix('s'));
        if indent == MARGIN && line[indent..].split(' ').next().is_some_and(|id| id.parse::<NodeId>().is_ok())
        {
            let names: Vec<String> = letters[MARGIN..].chunks(WIDTH).map(String::from_iter).collect();
            columns = names.len();
            if is_narrow(columns) {
                let legend: Vec<&str> = names.iter().map(|name| name.trim_end()).collect();
                let ids = legend
                    .iter()
                    .map(|name| format!("{:NARROW$}", name.split(' ').next().unwrap_or_default()));
                wrap(&format!("    {}", legend.join(", ")), 4, width, &mut fitted);
                wrap(
                    format!("{:MARGIN$}{}", "", ids.collect::<String>()).trim_end(),
                    MARGIN,
                    width,
                    &mut fitted,
                );
                continue;
            }
        } else if is_row.is_some_and(|time| time.parse::<f64>().is_ok())
            && letters.len() > MARGIN + columns * WIDTH
        {
            let (lanes, text) = letters[MARGIN..].split_at(columns * WIDTH);
            let lanes: String = match is_narrow(columns) {
                true => lanes.chunks(WIDTH).flat_map(narrow).collect(),
                false => lanes.iter().collect(),
            };
            let start = String::from_iter(&letters[..MARGIN]) + &lanes;
            wrap(&(start.clone() + &String::from_iter(text)), start.chars().count() + 3, width, &mut fitted);
            continue;
        }
        wrap(line, indent + 4, width, &mut fitted);
    }
    fitted.join("\n")
}

/// Returns the part of a row from one column to the next, without the label of its arrow.
fn narrow(lane: &[char]) -> [char; NARROW] {
    let stroke =
        |letter: char, heads: &str| if letter == ' ' || heads.contains(letter) { letter } else { '-' };
    [
        stroke(lane[0], "|*@"),
        stroke(lane[1], "<x"),
        stroke(lane[WIDTH / 2], ""),
        stroke(lane[WIDTH - 1], ">x"),
    ]
}

/// Appends a line to `lines`, in pieces of at most `width` characters. Later pieces are indented.
fn wrap(line: &str, indent: usize, width: usize, lines: &mut Vec<String>) {
    let content = line.trim_start();
    let is_code = content.starts_with("sim.") || content.starts_with('.') && content.contains('(');
    let is_command = content.starts_with("replay ");
    let start = match content.split(' ').next().filter(|word| word.starts_with("//")) {
        Some(slashes) => format!("{}{slashes} ", &line[..line.len() - content.len()]),
        None => " ".repeat(indent.min(width / 2)),
    };
    let (mut rest, mut is_in_string) = (line.to_string(), false);
    let room = if is_code || is_command { width - 2 } else { width };
    while rest.chars().count() > width {
        let text = start.len().max(rest.len() - rest.trim_start().len());
        let spaces: Vec<(usize, usize)> = rest
            .char_indices()
            .enumerate()
            .filter(|(_, (at, letter))| *letter == ' ' && *at > text)
            .filter(|(_, (at, _))| !is_command || is_between_words(&rest[..*at]))
            .map(|(column, (at, _))| (column, at))
            .collect();
        let Some(&(_, at)) = spaces.iter().rfind(|(column, _)| *column <= room).or(spaces.first()) else {
            break;
        };
        is_in_string ^= is_code && rest[..at].replace("\\\"", "").matches('"').count() % 2 == 1;
        lines.push(rest[..at].trim_end().to_string() + if is_in_string || is_command { " \\" } else { "" });
        rest = format!("{start}{}", rest[at..].trim_start());
    }
    lines.push(rest);
}

/// Returns whether a shell is outside of quotes and comments at the end of `command`, so that it would join the next line to it.
fn is_between_words(command: &str) -> bool {
    let (mut is_quoted, mut previous) = (false, ' ');
    for letter in command.chars() {
        match letter {
            '\'' if is_quoted || previous != '\\' => is_quoted = !is_quoted,
            '#' if !is_quoted && previous == ' ' => return false,
            _ => {}
        }
        previous = letter;
    }
    !is_quoted
}

#[cfg(test)]
mod tests {
    use super::*;

    const DRAWING: &str = "              n0 shop       n1 billing    n2 relay-0
    0.070000s |-Fetched------------------>|              n0>n2#1 Fetched { call: 1, order: Some(1) }
    0.080000s |             |x----Publish-|              n2>n1#1 Publish lost: partition
    1.000000s |             |             *              n2 timer Poll";

    #[test]
    fn a_drawing_is_narrowed_only_for_a_narrow_terminal() {
        assert_eq!(fit(DRAWING, 120), DRAWING);
        let narrow = "    n0 shop, n1 billing, n2 relay-0
              n0  n1  n2
    0.070000s |------>|    n0>n2#1 Fetched { call: 1, order:
                             Some(1) }
    0.080000s |   |x--|    n2>n1#1 Publish lost: partition
    1.000000s |   |   *    n2 timer Poll";
        assert_eq!(fit(DRAWING, 60), narrow);
    }

    #[test]
    fn wrapped_comments_strings_and_commands_keep_their_meaning() {
        let words = "one two three four five six seven eight nine ten";
        assert_eq!(
            fit(&format!("/// {words}"), 40),
            "/// one two three four five six seven\n/// eight nine ten"
        );
        let call = fit(&format!(".always(\"{words}\", holds)"), 40);
        assert_eq!(call, ".always(\"one two three four five six \\\n    seven eight nine ten\", holds)");
        let replay = fit("  replay  NETSPLIT_SEED=7 cargo test a_long_name_of_a_test", 40);
        assert_eq!(replay, "  replay  NETSPLIT_SEED=7 cargo test \\\n      a_long_name_of_a_test");
        let quoted = fit(
            r"  replay  netsplit run x --set 'title=it'\''s one two three' --seed 1 # a b c d e f g h i j k l m n o",
            40,
        );
        let lines = [
            r"  replay  netsplit run x --set \",
            r"      'title=it'\''s one two three' \",
            r"      --seed 1 \",
            "      # a b c d e f g h i j k l m n o",
        ];
        assert_eq!(quoted, lines.join("\n"));
    }
}
