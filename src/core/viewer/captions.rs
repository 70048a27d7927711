//! Captions for the first events of a run. The trace viewer steps from one to the next.

use super::json::Json;
use super::recording::Recording;
use crate::base::node::NodeId;
use crate::observe::trace::Kind;

impl Recording {
    fn listed(&self) -> impl Iterator<Item = usize> {
        let events = self.trace.events.iter().copied();
        events.filter(|row| !matches!(self.trace.rows[*row].kind, Kind::Started | Kind::Synced))
    }

    fn as_listed(&self, row: usize) -> String {
        let text = self.with_ids.get(&row).map_or(self.trace.text(row), String::as_str);
        self.trace.naming().scope(|| match (self.trace.rows[row].kind, &self.trace.nodes_of(row)[..]) {
            (Kind::Delivered, [from, to]) => format!("{to} receives {text} from {from}"),
            (Kind::Dropped, [from, to]) => format!("{to} misses {text} from {from}"),
            (Kind::Fired, [node]) => format!("{node} fires {text}"),
            _ => text.to_string(),
        })
    }

    pub(super) fn write_captions(&self, json: &mut Json) {
        let write_state = |json: &mut Json, (node, state): &(NodeId, String)| {
            json.object(&[("node", &|json| json.plain(node.index())), ("text", &|json| json.text(state))]);
        };
        json.list(&self.annotations.captions, |json, caption| {
            let rows = self.listed().nth(caption.events).unwrap_or(self.trace.rows.len());
            json.object(&[
                ("rows", &|json| json.plain(rows)),
                ("text", &|json| json.text(&caption.text)),
                ("states", &|json| json.list(&caption.states, write_state)),
                ("question", &|json| json.text(&caption.question)),
                ("choices", &|json| json.list(&caption.choices, |json, choice| json.text(choice))),
                ("answer", &|json| json.text(&caption.answer)),
            ]);
        });
    }
}

/// Returns each arrival or loss of a message, each timer and each fault in the syntax of `steps.events`:
/// `broker receives Ping from client-0 at 10ms`.
pub fn events(recording: &Recording) -> impl Iterator<Item = String> {
    let sentence = |row| format!("{} at {}", recording.as_listed(row), recording.trace.rows[row].time);
    recording.listed().map(sentence)
}
