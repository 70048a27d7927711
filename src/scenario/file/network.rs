//! Reads the sections `network`, `links`, `storage` and `processing`.

use super::Scenario;
use super::content::LinksEntry;
use crate::setup::Setup;
use anyhow::Result;
use netsplit::network::Link;
use netsplit::simulation::Engine;

impl Scenario {
    pub(crate) fn sets_delay(&self) -> bool {
        self.content.network.delay.is_some()
    }

    /// Applies the keys `delay`, `delay_of` and `ordered` to a simulation that has its nodes.
    pub(crate) fn configure_links(&self, sim: &mut Engine) {
        // The search must respect a delay that the user has set, also if it equals the default.
        if self.sets_delay() {
            let delay = sim.network_mut().default_link_mut().delay.clone();
            sim.set_delay(delay);
        }
        for (kind, delay) in &self.content.network.delay_of {
            sim.set_delay_of_kind(kind, delay.clone());
        }

        if self.content.network.ordered {
            sim.keep_order();
        }
        for links in &self.content.links {
            if links.ordered.as_ref().is_some_and(|ordered| *ordered.get_ref()) {
                let from = Vec::from_iter(sim.world().role(links.from.get_ref()));
                let to = Vec::from_iter(sim.world().role(links.to.get_ref()));
                sim.keep_order_of(from, to);
            }
        }
    }

    /// Returns the setup without its topology.
    pub(super) fn read_links_and_storage(&self) -> Result<Setup> {
        let mut setup = Setup::default();

        let network = &self.content.network;
        setup.link = Link {
            delay: network.delay.clone().unwrap_or(Link::default().delay),
            loss_probability: network.loss_probability,
            duplication_probability: network.duplication_probability,
        };
        for entry in &self.content.links {
            let Some(link) = self.read_link(entry, &setup.link)? else { continue };
            let roles = (entry.from.get_ref().clone(), entry.to.get_ref().clone());
            if setup.links.insert(roles, link).is_some() {
                return Err(self.error(entry.from.span(), "the links between these roles are set twice"));
            }
        }

        let storage = &self.content.storage;
        setup.ignore_syncs = storage.ignore_syncs;
        if let Some(latency) = &storage.sync_latency {
            setup.sync_latency = latency.clone();
        }

        for (role, time) in &self.content.processing {
            setup.processing.insert(role.get_ref().clone(), time.clone());
        }
        Ok(setup)
    }

    /// Returns the link of an entry of `[[links]]`, or `None` if the entry only sets `ordered`.
    fn read_link(&self, entry: &LinksEntry, default: &Link) -> Result<Option<Link>> {
        if let Some(ordered) = &entry.ordered
            && !ordered.get_ref()
            && self.content.network.ordered
        {
            let problem = "network.ordered applies to all links; set `ordered` in [[links]] instead";
            return Err(self.error(ordered.span(), problem));
        }

        let Some(delay) = entry.delay.clone() else {
            let has_probability = entry.loss_probability.is_some() || entry.duplication_probability.is_some();
            if entry.ordered.is_some() && !has_probability {
                return Ok(None);
            }
            return Err(self.error(entry.from.span(), "missing key \"delay\""));
        };
        Ok(Some(Link {
            delay,
            loss_probability: entry.loss_probability.unwrap_or(default.loss_probability),
            duplication_probability: entry.duplication_probability.unwrap_or(default.duplication_probability),
        }))
    }
}
