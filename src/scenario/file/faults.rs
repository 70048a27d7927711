//! Turns the section `faults` of a scenario into faults of its nodes.

use super::Scenario;
use super::entries::{
    Action, ClockEntry, DiskEntry, DnsEntry, FaultEntry, Names, SlowEntry, ThreadsEntry, ThrottleEntry,
    UnreliableEntry,
};
use super::file_fault::{FileFault, MakeFaults};
use super::node_names::{FindNodes, Targets};
use anyhow::Result;
use netsplit::fault::{DiskFault, DnsFault, Fault, FaultKind};
use netsplit::internal::event_triggers::{EventTrigger, Reaction};
use netsplit::network::links::Links;
use netsplit::simulation::time::{Duration, Time, parse_span};
use netsplit::simulation::{NodeId, World};
use std::collections::BTreeSet;
use std::sync::Arc;
use toml::Spanned;

/// One end of some links.
enum Side {
    Nodes(FindNodes),
    /// All nodes that are not at the other end.
    Rest,
}

const ONE_OF: &str = "expected either `node` or `between`";

impl Scenario {
    /// Returns the entries of `[[faults]]`.
    pub(crate) fn file_faults(&self, world: &World, targets: &Targets) -> Result<Vec<FileFault>> {
        let entries = self.content.faults.iter().map(|entry| self.file_fault(entry, world, targets));
        let entries = entries.collect::<Result<Vec<_>>>()?;
        Ok(super::file_fault::with_repairs(&entries))
    }

    fn file_fault(&self, entry: &Spanned<FaultEntry>, world: &World, targets: &Targets) -> Result<FileFault> {
        let fault = entry.get_ref();
        let mut file_fault = self.timed_fault(entry, world, targets)?;
        let Some(when) = fault.event() else { return Ok(file_fault) };

        let reaction = match fault.actions()[0] {
            Action::Edit(key, duration, change) => {
                let value = duration.map(|duration| format!(" {duration}")).unwrap_or_default();
                file_fault.edit = Some(format!("{key}{value} when {when}"));
                Reaction::Edit(change(duration.map_or(Ok(Duration::ZERO), |text| self.span(text))?))
            }
            _ => {
                let FileFault { faults, aimed, until, .. } = file_fault.clone();
                let find = aimed.unwrap_or_else(|| Arc::new(move |_| faults.clone()));
                Reaction::Faults { find, lasting: until.map(|until| until - Time::ZERO) }
            }
        };
        let trigger = EventTrigger::new(when.get_ref(), reaction, world);
        file_fault.trigger =
            Some(trigger.map_err(|problem| self.error(when.span(), format!("when: {problem}")))?);
        Ok(file_fault)
    }

    /// Returns the times of the fault and of its repair, from the start or from its event.
    fn times(&self, entry: &Spanned<FaultEntry>) -> Result<(Time, Option<Time>)> {
        let fault = entry.get_ref();
        let end = Time::ZERO + self.content.duration;
        let within_run = |what: &str, start: Time, key: &Spanned<String>| {
            let time = start + self.span(key)?;
            if time <= end {
                return Ok(time);
            }
            let advice = if self.text.is_set(key.span().start) { "; add a longer --duration" } else { "" };
            Err(self.error(key.span(), format!("the {what} is after the end of the run, at {end}{advice}")))
        };

        let at = match (&fault.at, &fault.when) {
            (Some(at), _) => within_run("fault", Time::ZERO, at)?,
            (None, Some(_)) => Time::ZERO,
            (None, None) => return Err(self.error(entry.span(), "missing key \"at\" or \"when\"")),
        };
        Ok((at, fault.r#for.as_ref().map(|key| within_run("repair", at, key)).transpose()?))
    }

    /// Returns an entry without its event.
    fn timed_fault(
        &self,
        entry: &Spanned<FaultEntry>,
        world: &World,
        targets: &Targets,
    ) -> Result<FileFault> {
        let fault = entry.get_ref();
        let (at, until) = self.times(entry)?;
        let kind = fault.kind();
        let action = self.only_action(entry)?;
        if let Some(problem) = misplaced_key(fault) {
            return Err(self.error(entry.span(), problem));
        }

        let (mut make, is_aimed) = self.make_faults(entry, action, world, targets)?;
        if fault.repair {
            use Action::{Clock, Edit, Heal, Nodes, Terminate, Threads};
            if matches!(action, Nodes(..) | Terminate(_) | Clock(_) | Edit(..) | Heal | Threads(_)) {
                return Err(self.error(entry.span(), "`repair` needs a fault of links, disks or DNS"));
            }
            make = repairs(make);
        }

        let timed = FileFault {
            label: fault.label(),
            kind,
            counted_as: fault.counted_as(),
            may_be_inert: fault.may_be_inert() || kind.is_none(),
            is_zero: fault.is_zero(),
            at,
            until,
            ..FileFault::default()
        };
        if is_aimed {
            // Skips faults that make no sense with this target, such as separating the leader from itself.
            let makes_sense = |fault: &Fault| fault.flaw().is_none();
            let aimed = move |world: &World| make(world).into_iter().filter(makes_sense).collect();
            return Ok(FileFault { aimed: Some(Arc::new(aimed)), ..timed });
        }

        let faults = make(world);
        if let Some(problem) = flaw_in(&faults, fault, world) {
            return Err(self.error(entry.span(), problem));
        }
        Ok(FileFault { nodes: faults.iter().flat_map(Fault::nodes).collect(), faults, ..timed })
    }

    /// Returns the action of an entry. Fails unless it has exactly one, which goes with its `one_way`.
    fn only_action<'e>(&self, entry: &'e Spanned<FaultEntry>) -> Result<Action<'e>> {
        let actions = entry.get_ref().actions();
        let [action] = actions[..] else {
            let expected = "expected one of crash, kill, pause, isolate, partition, clock, slow, disk, terminate, \
                            reset, silence, readdress, dns, threads, throttle, loss, duplication, drop, delay, duplicate, \
                            restart, resume, set_clock and heal = true";
            return Err(self.error(entry.span(), format!("{expected}, not {}", actions.len())));
        };
        let has_two_sides = matches!(
            action,
            Action::Partition(_)
                | Action::Slow(SlowEntry { between: Some(_), .. })
                | Action::Throttle(ThrottleEntry { between: Some(_), .. })
                | Action::Unreliable(UnreliableEntry { between: Some(_), .. }, _)
        );
        if entry.get_ref().one_way && !has_two_sides {
            let problem = "`one_way` needs a partition, or a fault of links with `between`";
            return Err(self.error(entry.span(), problem));
        }
        Ok(action)
    }

    /// Returns what makes the faults of an entry, and whether it is aimed at a target.
    fn make_faults(
        &self,
        entry: &Spanned<FaultEntry>,
        action: Action<'_>,
        world: &World,
        targets: &Targets,
    ) -> Result<(MakeFaults, bool)> {
        let one_way = entry.get_ref().one_way;
        let mut is_aimed = false;
        let mut find = |names: &Names| {
            is_aimed |= names.get_ref().as_slice().iter().any(|name| name.starts_with('@'));
            self.find_nodes(names, world, targets)
        };
        let make = match action {
            Action::Nodes(names, make) if entry.get_ref().wipe => {
                each(find(names)?, move |node| vec![make(node), Fault::Wipe(node)])
            }
            Action::Nodes(names, make) => each(find(names)?, move |node| vec![make(node)]),
            Action::Isolate(names) => isolations(find(names)?),
            Action::Partition(between) => {
                links_between(find_sides(between, find)?, one_way, Fault::Partition)
            }
            Action::Clock(clock) => each(find(&clock.node)?, self.clock_faults(clock)?),
            Action::Terminate(names) => {
                let own = entry.get_ref().grace.as_ref().map(|grace| self.span(grace)).transpose()?;
                let of_nodes = self.graces(world);
                let grace = move |node| own.or(of_nodes.get(&node).copied()).unwrap_or(Fault::GRACE);
                each(find(names)?, move |node| vec![Fault::Terminate { node, grace: grace(node) }])
            }
            Action::Slow(SlowEntry { node, between, by }) => {
                let neither = || self.error(by.span(), format!("slow: {ONE_OF}"));
                let by = self.span(by)?;
                let sides = sides(node, between, find)?.ok_or_else(neither)?;
                links_between(sides, one_way, move |links| Fault::SlowLinks { links, by })
            }
            Action::Throttle(&ThrottleEntry { ref node, ref between, bytes_per_second }) => {
                let sides = sides(node, between, find)?
                    .ok_or_else(|| self.error(entry.span(), format!("throttle: {ONE_OF}")))?;
                links_between(sides, one_way, move |links| Fault::Throttle { links, bytes_per_second })
            }
            Action::Unreliable(UnreliableEntry { node, between, .. }, fault) => {
                let sides = match (node, between) {
                    (None, None) => [all_nodes(), all_nodes()],
                    _ => sides(node, between, find)?.ok_or_else(|| self.error(entry.span(), ONE_OF))?,
                };
                links_between(sides, one_way, move |links| Fault::Link { links, fault })
            }
            Action::Edit(key, ..) if entry.get_ref().event().is_none() || entry.get_ref().r#for.is_some() => {
                let problem = format!(
                    "`{key}` changes one message, so it needs `when`, and has no `at` or `for`; for an interval, use \
                     `loss`, `slow` or `duplication`"
                );
                return Err(self.error(entry.span(), problem));
            }
            Action::Edit(..) => Arc::new(|_: &World| Vec::new()),
            Action::Disk(disk) => {
                let faults = self.disk_faults(disk)?;
                each(find(&disk.node)?, move |node| {
                    faults.iter().map(|&fault| Fault::Disk { node, fault }).collect()
                })
            }
            Action::Threads(ThreadsEntry { node, fault }) => {
                let nodes = find(node)?;
                let fault = fault.get_ref().parse().map_err(|why: String| self.error(fault.span(), why))?;
                each(nodes, move |node| vec![Fault::Threads { node, fault }])
            }
            Action::Dns(dns) => {
                let nodes = find(&dns.node)?;
                let faults = self.dns_faults(dns)?;
                each(nodes, move |node| faults.iter().map(|&fault| Fault::Dns { node, fault }).collect())
            }
            Action::Heal => Arc::new(|_: &World| vec![Fault::Heal]),
        };
        Ok((make, is_aimed))
    }

    /// Returns what makes the clock faults of a node.
    fn clock_faults(
        &self,
        entry: &ClockEntry,
    ) -> Result<impl Fn(NodeId) -> Vec<Fault> + Send + Sync + 'static> {
        let ClockEntry { node, jump, drift } = entry;
        if jump.is_none() && drift.is_none() {
            return Err(self.error(node.span(), "clock: expected a `jump`, a `drift`, or both"));
        }
        let drifts = |node, parts_per_million| Fault::DriftClock { node, parts_per_million };
        let drift = drift.as_ref().filter(|drift| *drift.get_ref() != 0);
        if let Some(drift) = drift
            && let Some(flaw) = drifts(NodeId::new(0), *drift.get_ref()).flaw()
        {
            return Err(self.error(drift.span(), flaw));
        }

        let jump = *jump;
        let drift = drift.map(|drift| *drift.get_ref());
        Ok(move |node| {
            let jump = jump.map(|by| Fault::JumpClock { node, by });
            jump.into_iter().chain(drift.map(|drift| drifts(node, drift))).collect()
        })
    }

    /// Refuses the faults that only programs can notice.
    pub(crate) fn refuse_faults_of_programs(&self) -> Result<()> {
        use FaultKind::{Dns, Readdress, Reset, Silence, Terminate, Threads, Throttle};

        for entry in &self.content.faults {
            if let Some(kind) = entry.get_ref().kind()
                && [Terminate, Reset, Throttle, Silence, Readdress, Dns, Threads].contains(&kind)
            {
                let problem = format!("{kind}: only programs have this fault, and models do not");
                return Err(self.error(entry.span(), problem));
            }
        }

        let mut disks = self.content.faults.iter().filter_map(|entry| entry.get_ref().disk.as_ref());
        if let Some(disk) = disks.find(|disk| disk.errors().next().is_some()) {
            let problem = "disk: only programs get errors from their disks; for a model, expected `slow`";
            return Err(self.error(disk.node.span(), problem));
        }
        Ok(())
    }

    fn disk_faults(&self, entry: &DiskEntry) -> Result<Vec<DiskFault>> {
        let slow = entry.slow.as_ref().map(|by| self.span(by)).transpose()?;
        let mut faults: Vec<DiskFault> =
            slow.map(DiskFault::Slow).into_iter().chain(entry.errors()).collect();
        if faults.is_empty() {
            let problem =
                "disk: expected `slow`, or one of `write_errors`, `sync_errors` and `full` set to true";
            return Err(self.error(entry.node.span(), problem));
        }
        faults.retain(|fault| *fault != DiskFault::Slow(Duration::ZERO));
        Ok(faults)
    }

    fn dns_faults(&self, entry: &DnsEntry) -> Result<Vec<DnsFault>> {
        let slow = entry.slow.as_ref().map(|by| self.span(by)).transpose()?;
        let problem = match (entry.missing, slow, entry.unanswered) {
            (false, None, false) => "dns: expected `slow`, or `missing` or `unanswered` set to true",
            (false, None, true) => return Ok(vec![DnsFault::Unanswered]),
            (_, _, true) => "dns: `missing` and `slow` change an answer, and `unanswered` leaves none",
            (_, Some(Duration::ZERO), false) => "dns: expected `slow` to be above 0s",
            (true, None, false) => return Ok(vec![DnsFault::Missing]),
            (true, Some(by), false) => return Ok(vec![DnsFault::Missing, DnsFault::Slow(by)]),
            (false, Some(by), false) => return Ok(vec![DnsFault::Slow(by)]),
        };
        Err(self.error(entry.node.span(), problem))
    }

    /// Returns the kinds of the file's faults that must have an effect under some seed, such as `crash`.
    pub(crate) fn fault_kinds(&self) -> BTreeSet<String> {
        let faults = self.content.faults.iter().map(Spanned::get_ref);
        let written = faults
            .filter(|fault| !fault.may_be_inert() && !fault.is_zero())
            .filter_map(FaultEntry::counted_as);
        written.chain(self.required_failures()).collect()
    }

    pub fn span(&self, text: &Spanned<String>) -> Result<Duration> {
        parse_span(text.get_ref()).map_err(|error| self.error(text.span(), error))
    }
}

/// Describes a key that does not go with the kind of its entry.
fn misplaced_key(fault: &FaultEntry) -> Option<String> {
    use FaultKind::{Crash, Kill, Readdress, Reset, Silence, Terminate, Threads};

    let has_for = fault.r#for.is_some();
    Some(match fault.kind() {
        None if has_for => "`for` needs a fault, and this is a repair".into(),
        Some(Threads) if has_for => "a fault of threads has no repair, so it has no `for`".into(),
        Some(kind @ Silence) if has_for => format!("a {kind} lasts for good, so it has no `for`"),
        Some(kind @ (Reset | Readdress)) if has_for => format!("a {kind} takes no time, so it has no `for`"),
        None if fault.inert.is_some() => "`inert` needs a fault, and this is a repair".into(),
        kind if fault.grace.is_some() && kind != Some(Terminate) => "`grace` needs `terminate`".into(),
        kind if fault.wipe && !matches!(kind, Some(Crash | Kill)) => "`wipe` needs `crash` or `kill`".into(),
        _ => return None,
    })
}

/// Describes a node that a partition leaves out by mistake, or else the first fault that makes no sense.
fn flaw_in(faults: &[Fault], entry: &FaultEntry, world: &World) -> Option<String> {
    if let ([Action::Partition(_)], [Fault::Partition(links)]) = (&entry.actions()[..], faults)
        && !entry.partial
        && !entry.one_way
        && let Some(node) = world.ids().find(|node| !links.from.contains(node) && !links.to.contains(node))
    {
        return Some(format!(
            "{} is on neither side of the partition and would connect both; add it to a side, write \"rest\" \
             for a side, or set partial = true",
            world.name(node)
        ));
    }

    let (fault, flaw) = faults.iter().find_map(|fault| Some((fault, fault.flaw()?)))?;
    let names = Vec::from_iter(world.ids().map(|id| world.name(id))).join(", ");
    Some(format!("{fault}: {flaw}; n0, n1, ... are {names}"))
}

/// Makes the repairs of these faults.
fn repairs(make: MakeFaults) -> MakeFaults {
    Arc::new(move |world| make(world).iter().filter_map(Fault::repair).collect())
}

/// Makes faults of each node.
fn each(nodes: FindNodes, make: impl Fn(NodeId) -> Vec<Fault> + Send + Sync + 'static) -> MakeFaults {
    Arc::new(move |world| nodes(world).into_iter().flatten().flat_map(&make).collect())
}

/// Cuts each node off from all others.
fn isolations(nodes: FindNodes) -> MakeFaults {
    Arc::new(move |world| {
        let isolate = |node| {
            let others = world.ids().filter(|other| *other != node).collect();
            Fault::Partition(Links { from: vec![node], to: others, one_way: false })
        };
        nodes(world).into_iter().flatten().map(isolate).collect()
    })
}

/// Returns the other ends of all links of some nodes. Several nodes have links to each other, too.
fn peers(nodes: FindNodes) -> FindNodes {
    Box::new(move |world| {
        let nodes = nodes(world)?;
        Some(world.ids().filter(|other| nodes.iter().any(|node| node != other)).collect())
    })
}

/// Returns whether a side is `"rest"`: all nodes that are not on the other side.
pub(super) fn is_rest(names: &Names) -> bool {
    names.get_ref().as_slice() == ["rest"]
}

fn all_nodes() -> Side {
    Side::Nodes(Box::new(|world| Some(world.ids().collect())))
}

/// Returns the sides of the keys `node` and `between`, unless both or neither are given.
fn sides(
    node: &Option<Names>,
    between: &Option<[Names; 2]>,
    mut find: impl FnMut(&Names) -> Result<FindNodes>,
) -> Result<Option<[Side; 2]>> {
    Ok(match (node, between) {
        (Some(names), None) => Some([Side::Nodes(find(names)?), Side::Nodes(peers(find(names)?))]),
        (None, Some(between)) => Some(find_sides(between, find)?),
        _ => None,
    })
}

fn find_sides(names: &[Names; 2], mut find: impl FnMut(&Names) -> Result<FindNodes>) -> Result<[Side; 2]> {
    let side = |names| if is_rest(names) { Ok(Side::Rest) } else { find(names).map(Side::Nodes) };
    let [from, to] = names.each_ref().map(side);
    Ok([from?, to?])
}

/// Makes a fault of the links between two sides.
fn links_between(
    [from, to]: [Side; 2],
    one_way: bool,
    make: impl Fn(Links) -> Fault + Send + Sync + 'static,
) -> MakeFaults {
    let fault = move |world: &World| {
        let rest = |others: &[NodeId]| world.ids().filter(|node| !others.contains(node)).collect();
        let (from, to) = match (&from, &to) {
            (Side::Nodes(from), Side::Nodes(to)) => (from(world)?, to(world)?),
            (Side::Nodes(from), Side::Rest) => from(world).map(|from| (from.clone(), rest(&from)))?,
            (Side::Rest, Side::Nodes(to)) => to(world).map(|to| (rest(&to), to))?,
            (Side::Rest, Side::Rest) => return None,
        };
        Some(make(Links { from, to, one_way }))
    };
    Arc::new(move |world| fault(world).into_iter().collect())
}
