//! Draws selected lines of a story for a failure report, with a sentence for each row.

use super::drawing::lanes;
use super::{Story, StoryEvent, StoryLine};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::{Map, Set};
use crate::base::time::{Duration, Time};
use crate::faults::fault::Fault;
use crate::network::Address;
use crate::observe::diagram::{Diagram, Row, Shape};
use crate::observe::named::transmission;
use crate::observe::state::{cut, fitting};

/// The max length of a message or a timer.
const MAX_EVENT: usize = 110;
/// Further effects of an event are left out if the text of its row would be longer.
const MAX_TEXT: usize = 130;
/// However long the event is, its changes get this much room.
const MIN_CHANGES: usize = 70;
/// Longer names take turns in two lines of the heading.
const MAX_SPACING: usize = 16;
/// A message is late if it takes this many times the median delay.
const LATE: u32 = 4;

/// Describes what has changed at a node from its first to its last line in a row, the most important change first.
type Effects<'e> = &'e dyn Fn(usize, usize) -> Vec<String>;

impl Story {
    /// Draws all lines that are kept, without their effects.
    pub(crate) fn last_events(&self) -> Diagram {
        self.excerpt(&(0..self.len()).collect(), &Set::new(), &|_, _| Vec::new())
    }

    /// Draws all lines but the minor ones, without their effects.
    pub(crate) fn major_events(&self) -> Diagram {
        let major = (0..self.len()).filter(|place| !self.lines[*place].is_minor);
        self.excerpt(&major.collect(), &Set::new(), &|_, _| Vec::new())
    }

    /// Draws these lines, with a lane for each `named` node.
    pub(super) fn excerpt(&self, drawn: &Set<usize>, named: &Set<NodeId>, effects: Effects<'_>) -> Diagram {
        let mut lanes = lanes(drawn.iter().map(|place| &self.lines[*place]), named);
        let names = self.merge_lanes(&mut lanes);
        let late = self.median_delay() * LATE;
        let row = |places: &Vec<usize>| {
            let mut row = self.row(places, &lanes, late);
            if let more @ 1.. = self.senders_left_out(places, drawn) {
                row.text += &format!(" ({more} more not shown)");
            }

            let room = MAX_TEXT.saturating_sub(row.text.chars().count()).max(MIN_CHANGES);
            let events = places.iter().map(|place| self.lines[*place].number).collect();
            Row { events, changes: self.effects(places, effects, room), ..row }
        };

        let longest = names.iter().map(|name| name.chars().count()).max().unwrap_or(0);
        Diagram {
            lanes: names,
            spacing: (longest + 1).clamp(6, MAX_SPACING),
            rows: self.rows(drawn).iter().map(row).collect(),
            ..Diagram::default()
        }
    }

    fn row(&self, places: &[usize], lanes: &Map<NodeId, usize>, late: Duration) -> Row {
        let &StoryLine { time, ref event, .. } = &self.lines[places[0]];
        let StoryEvent::Arrow { address, copy, message, lost } = event else {
            let plain = cut(&event.with_address(), MAX_TEXT);
            let text = match event {
                // A shrunk case leaves nodes out in this way.
                StoryEvent::Fault { fault: Fault::Crash(node), .. } if time == Time::ZERO => {
                    format!("{node} is down from the start")
                }
                StoryEvent::Fault { fault: Fault::Partition(links), .. } if links.one_way => {
                    format!("{plain} (in this direction only)")
                }
                _ => plain,
            };
            return Row::new(time, event.shape(lanes), text);
        };

        let addresses: Vec<Address> =
            places.iter().filter_map(|place| self.lines[*place].address()).collect();
        let senders: Set<NodeId> = addresses.iter().map(|address| address.from).collect();
        let receivers: Set<NodeId> = addresses.iter().map(|address| address.to).collect();
        let [from, to] = [&senders, &receivers]
            .map(|nodes| nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(", "));

        let to = if receivers.len() > 1 { format!("each of {to}") } else { to };
        let mut text = transmission([from, to], &cut(&format!("{message:?}"), MAX_EVENT), *copy, *lost);
        if let Some(sent) =
            self.sent_at.get(address).filter(|sent| lost.is_none() && time.since(**sent) > late)
        {
            text += &format!(", sent at {}", sent.brief());
        }

        let ends = addresses.iter().map(|address| (lanes[&address.from], lanes[&address.to])).collect();
        Row::new(time, Shape::Arrows { ends, label: String::new(), is_lost: lost.is_some() }, text)
    }

    /// Counts the messages that are missing from a row with several senders, which a reader would take for a whole quorum.
    fn senders_left_out(&self, places: &[usize], drawn: &Set<usize>) -> usize {
        let first = &self.lines[places[0]];
        let receiver = |place: &usize| self.lines[*place].address().map(|address| address.to);
        if places.get(1).is_none_or(|second| receiver(second) != receiver(&places[0])) {
            return 0;
        }

        let instant =
            (0..self.lines_until(first.time)).rev().take_while(|place| self.lines[*place].time == first.time);
        instant.filter(|place| !drawn.contains(place) && self.fits_row(*place, places)).count()
    }

    /// Describes the effects of a row in about `room` characters. Receivers are named if they react differently.
    fn effects(&self, places: &[usize], effects: Effects<'_>, room: usize) -> String {
        let mut spans: Map<Option<NodeId>, (usize, usize)> = Map::new();
        for &place in places {
            let (_, last) = spans.entry(self.lines[place].handler()).or_insert((place, place));
            *last = place;
        }
        let describe = |(node, (first, last))| (node, fitting(&effects(first, last), room));
        let of_nodes: Map<Option<NodeId>, String> = spans.into_iter().map(describe).collect();

        let distinct: Set<&String> = of_nodes.values().collect();
        if distinct.len() == 1 {
            return distinct.into_iter().cloned().collect();
        }
        let changed = of_nodes.iter().filter(|(_, text)| !text.is_empty());
        let named = changed.filter_map(|(node, text)| {
            let name = format!("{} ", (*node)?);
            Some(if text.starts_with(&name) { text.clone() } else { format!("at {name}{text}") })
        });
        cut(&named.collect::<Vec<_>>().join("; "), MAX_TEXT)
    }

    fn median_delay(&self) -> Duration {
        let delivered = self.lines.iter().filter(|line| line.handler().is_some());
        let mut delays: Vec<Duration> = delivered
            .filter_map(|line| Some(line.time.since(*self.sent_at.get(&line.address()?)?)))
            .collect();
        delays.cold_sort();
        delays.get(delays.len() / 2).copied().unwrap_or_default()
    }

    /// Puts lines into rows: equal messages that arrive together, from one node or at one node, share a row.
    pub(super) fn rows(&self, places: &Set<usize>) -> Vec<Vec<usize>> {
        let mut rows: Vec<Vec<usize>> = Vec::new();
        for &place in places {
            match rows.last_mut() {
                Some(row) if self.fits_row(place, row) => row.push(place),
                _ => rows.push(vec![place]),
            }
        }
        rows
    }

    fn fits_row(&self, place: usize, row: &[usize]) -> bool {
        row.iter().all(|other| go_together(&self.lines[*other], &self.lines[place]))
    }
}

/// Returns whether two messages can share a row.
fn go_together(one: &StoryLine, other: &StoryLine) -> bool {
    let StoryEvent::Arrow { address: a, copy: false, message, lost } = &one.event else { return false };
    let StoryEvent::Arrow { address: b, copy: false, message: equal, lost: same } = &other.event else {
        return false;
    };
    let (is_broadcast, is_collected) = (a.from == b.from && a.to != b.to, a.to == b.to && a.from != b.from);
    one.time == other.time
        && (is_broadcast || is_collected)
        && lost == same
        && message.fingerprint() == equal.fingerprint()
}
