//! Writes the account of a failure as JSON.

use super::json::Json;
use crate::observe::account::Entry;

impl Entry {
    pub(super) fn write(json: &mut Json, entry: &Entry) {
        json.object(&[
            ("at", &|json| json.plain(entry.at.as_nanoseconds())),
            ("kind", &|json| json.text(&format!("{:?}", entry.kind).to_lowercase())),
            ("node", &|json| json.text(&entry.node)),
            ("text", &|json| json.text(&entry.text)),
            ("details", &|json| json.list(&entry.details, |json, detail| json.text(detail))),
        ]);
    }
}
