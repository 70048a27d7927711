//! Captions for the first events of a run. The trace viewer steps from one to the next.

use super::json::Json;
use super::lesson::Caption;
use super::recording::{Kind, Recording, Row};

impl Recording {
    /// Describes each arrival or loss of a message, each timer and each fault: `broker receives Ping from client-0 at 10ms`.
    #[doc(hidden)]
    pub fn events(&self) -> impl Iterator<Item = String> {
        self.rows
            .iter()
            .filter(|row| is_event(row))
            .map(|row| format!("{} at {}", self.sentence(row), row.time))
    }

    /// Gives the first events their captions.
    #[doc(hidden)]
    pub fn set_captions(&mut self, captions: Vec<Caption>) {
        self.captions = captions;
    }

    fn sentence(&self, row: &Row) -> String {
        let name = |row: &Row| &self.nodes[row.node.index()].name;
        let text = |row: &Row| {
            self.with_ids.get(&row.text).map_or(&*self.texts.all[row.text as usize], String::as_str)
        };
        let sent = row.of.map_or(row, |of| &self.rows[of]);
        match row.kind {
            Kind::Delivered => format!("{} receives {} from {}", name(row), text(sent), name(sent)),
            Kind::Dropped => format!("{} misses {} from {}", name(row), text(sent), name(sent)),
            Kind::Fired => format!("{} has the timer {}", name(row), text(row)),
            _ => text(row).to_string(),
        }
    }

    pub(super) fn write_captions(&self, json: &mut Json) {
        json.list(&self.captions, |json, caption| {
            let mut events = self.rows.iter().enumerate().filter(|(_, row)| is_event(row));
            let rows = events.nth(caption.events).map_or(self.rows.len(), |(next, _)| next);
            json.object(&[
                ("rows", &|json| json.plain(rows)),
                ("text", &|json| json.text(&caption.text)),
                ("states", &|json| {
                    json.list(&caption.states, |json, (node, state)| {
                        json.object(&[
                            ("node", &|json| json.plain(node.index())),
                            ("text", &|json| json.text(state)),
                        ]);
                    });
                }),
                ("question", &|json| json.text(&caption.question)),
                ("choices", &|json| json.list(&caption.choices, |json, choice| json.text(choice))),
            ]);
        });
    }
}

fn is_event(row: &Row) -> bool {
    matches!(row.kind, Kind::Delivered | Kind::Dropped | Kind::Fired | Kind::Fault)
}
