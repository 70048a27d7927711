//! Reads the section `topology`: regions, the delays between them, and the nodes in each.

use super::content::TopologyEntry;
use super::{Scenario, tables};
use crate::did_you_mean::unknown;
use anyhow::Result;
use netsplit::internal::tables::{Reading, read_topology};
use netsplit::network::topology::Topology;
use std::borrow::Cow;
use std::collections::BTreeSet;
use unicode_normalization::UnicodeNormalization;

impl Scenario {
    /// Returns the file of `topology.round_trip_times`, as the scenario names it.
    pub(crate) fn matrix_name(&self) -> Option<&str> {
        Some(self.content.topology.as_ref()?.round_trip_times.get_ref())
    }

    pub(crate) fn uses_nearest_servers(&self) -> bool {
        self.content.topology.as_ref().is_some_and(|topology| topology.nearest)
    }

    /// Adds the topology and the regions of the roles to the setup.
    pub(super) fn read_topology(&mut self) -> Result<()> {
        let (Some(entry), Some(matrix)) = (&self.content.topology, &self.matrix) else { return Ok(()) };
        let parse = || {
            let mut reading = Reading::new(&matrix.file);
            let text = composed(&matrix.text);
            let parsed = read_topology(&text, entry.columns.as_ref(), &entry.keys(), &mut reading);
            Ok((tables::located(parsed, &reading)?, reading))
        };
        let key = format!("{} {:?} {:?}", matrix.file, entry.columns, entry.keys());
        let (mut topology, reading) = Clone::clone(&*self.text.memo.get(key, parse)?);

        // The wrong columns can be the cause of a missing region or time.
        let source = format!("{reading}; the key `columns` chooses those of a list");
        self.tables.push(reading);
        self.check_regions(entry, &topology, &source)?;

        if let Some(jitter) = &entry.jitter {
            for region in topology.regions().to_vec() {
                topology.set_jitter(&region, jitter.clone());
            }
        }
        for (region, jitter) in &entry.jitter_by_region {
            topology.set_jitter(&composed(region.get_ref()), jitter.clone());
        }

        for (role, regions) in &entry.place {
            if regions.is_empty() {
                return Err(self.error(role.span(), "expected at least one region"));
            }
            let regions = regions.iter().map(|region| composed(region.get_ref()).into_owned()).collect();
            self.setup.placement.insert(role.get_ref().clone(), regions);
        }
        self.setup.topology = Some(topology);
        Ok(())
    }

    /// Checks that the table that `source` describes has the regions of the entry, and their times.
    fn check_regions(&self, entry: &TopologyEntry, topology: &Topology, source: &str) -> Result<()> {
        for region in entry.jitter_by_region.keys().chain(entry.place.values().flatten()) {
            if topology.find(&composed(region.get_ref())).is_none() {
                let problem = unknown("region", region.get_ref(), topology.regions());
                return Err(self.error(region.span(), format!("{problem} (read from {source})")));
            }
        }

        let placed = BTreeSet::from_iter(entry.place.values().flatten().map(|it| composed(it.get_ref())));
        for (a, b) in topology.unknown_pairs() {
            if placed.contains(a) && placed.contains(b) {
                // A misspelt row can be the cause.
                self.check_tables()?;
                let problem = format!("no round-trip time between {a} and {b} in {source}");
                return Err(self.error(entry.round_trip_times.span(), problem));
            }
        }
        Ok(())
    }
}

/// Returns a text with composed characters, so that names with accents are equal if they look so.
fn composed(text: &str) -> Cow<'_, str> {
    if text.is_ascii() { Cow::from(text) } else { text.nfc().collect() }
}
