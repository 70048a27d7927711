//! Cases as Rust code: calls on a simulation called `sim`, and tests that contain them.

use super::{Base, Case, Drawn, Redraw};
use crate::base::clock::Offset;
use crate::base::node::NodeId;
use crate::base::time::{Time, nanoseconds_of};
use crate::faults::fault::{Change, DiskFault, DnsFault, Edit, Fault, LinkFault};
use crate::network::links::Links;
use std::time::Duration;

/// Returns the calls that apply a case, one per line.
#[deprecated(note = "use `Sweep::case`")]
pub fn commands(case: &Case) -> Vec<String> {
    let mut lines = Vec::new();
    match case.base {
        Base::Drawn => {}
        Base::Lossless => lines.push("sim.network_mut().lose_nothing();".to_string()),
        Base::Constant(delay) => {
            lines.push("*sim.network_mut() = Network::default();".to_string());
            lines.push(format!("sim.set_delay({});", span(delay)));
        }
    }
    let schedule =
        |at: Time, it: &Fault| format!("sim.schedule({}, {});", span(at.since(Time::ZERO)), fault(it));
    for id in &case.absent {
        lines.push(format!("sim.leave_out({});", node(*id)));
    }
    for planned in case.plan().iter() {
        lines.push(schedule(planned.at, &planned.fault));
    }
    for it in &case.edits {
        lines.push(format!("sim.edit({});", edit(it)));
    }
    for (client, operations) in &case.operations {
        let all: Vec<String> = operations
            .iter()
            .map(|(number, at)| format!("({number}, {})", span(at.since(Time::ZERO))))
            .collect();
        lines.push(format!("sim.only_operations({}, &[{}]);", node(*client), all.join(", ")));
    }
    if case.cancels_triggers {
        lines.push("sim.cancel_triggers();".to_string());
    }
    for Redraw { what, seed } in &case.redraws {
        lines.push(match what {
            Drawn::From(at) => format!("sim.redraw_from({}, {seed});", span(*at - Time::ZERO)),
            Drawn::Number(id, number) => format!("sim.redraw_number({}, {number}, {seed});", node(*id)),
            Drawn::Operation(id, number) => {
                format!("sim.redraw_operation({}, {number}, {seed});", node(*id))
            }
        });
    }
    lines
}

/// Returns a test. `name` becomes the name of its function and `how` its comment. `lines` are its body, from
/// which the needed imports are derived.
pub fn test(name: &str, how: &str, lines: &[String]) -> String {
    let are_used = |used: &[&str]| used.iter().any(|used| lines.iter().any(|line| line.contains(used)));
    let paths: [(&str, &[&str]); 9] = [
        ("fault::DiskFault", &["DiskFault::"]),
        ("fault::DnsFault", &["DnsFault::"]),
        ("fault::Edit", &["Edit::"]),
        ("fault::Fault", &["Fault::"]),
        ("fault::LinkFault", &["LinkFault::"]),
        ("network::Network", &["Network::"]),
        ("network::links::Links", &["Links {"]),
        ("prelude::*", &["seconds(", "NodeId::"]),
        ("simulation::clock::Offset", &["Offset::"]),
    ];
    // A drawing of the history may follow the first line.
    let mut test = format!("/// {}.\n", how.lines().next().unwrap_or_default());
    test += &format!("#[test]\nfn {}() {{\n", function_name(name));
    for (path, _) in paths.iter().filter(|(_, used)| are_used(used)) {
        test += &format!("    use netsplit::{path};\n");
    }
    for line in lines {
        test += &format!("    {line}\n");
    }
    test + "}\n"
}

/// Turns a text into the name of a function.
fn function_name(text: &str) -> String {
    let mut name = String::new();
    for word in text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()) {
        name += if name.is_empty() { "" } else { "_" };
        name += &word.to_ascii_lowercase();
    }
    match name.starts_with(|c: char| c.is_ascii_alphabetic()) {
        true => name,
        false => format!("it_{name}"),
    }
}

/// Formats a span with the function of its largest whole unit, such as `milliseconds(5)`.
pub fn span(span: Duration) -> String {
    let nanoseconds = nanoseconds_of(span);
    let units = [("seconds", 1_000_000_000), ("milliseconds", 1_000_000), ("microseconds", 1_000)];
    let whole = |(_, unit): &(&str, u64)| nanoseconds.is_multiple_of(*unit) && nanoseconds > 0;
    let (name, unit) = units.into_iter().find(whole).unwrap_or(("nanoseconds", 1));
    format!("{name}({})", nanoseconds / unit)
}

fn node(node: NodeId) -> String {
    format!("NodeId::new({})", node.index())
}

fn links(links: &Links) -> String {
    let side = |nodes: &[NodeId]| nodes.iter().map(|id| node(*id)).collect::<Vec<_>>().join(", ");
    let (from, to) = (side(&links.from), side(&links.to));
    format!("Links {{ from: vec![{from}], to: vec![{to}], one_way: {} }}", links.one_way)
}

fn offset(offset: Offset) -> String {
    let text = offset.to_string();
    let size = text.trim_start_matches(['+', '-']);
    let size = span(crate::base::time::parse_span(size).unwrap_or_default());
    format!("Offset::{}({size})", if text.starts_with('-') { "behind" } else { "ahead" })
}

fn dns(name: &str, id: NodeId, fault: DnsFault) -> String {
    let fault = match fault {
        DnsFault::Slow(by) => format!("Slow({})", span(by)),
        other => format!("{other:?}"),
    };
    format!("Fault::{name} {{ node: {}, fault: DnsFault::{fault} }}", node(id))
}

fn fault(fault: &Fault) -> String {
    let one = |name: &str, id: &NodeId| format!("Fault::{name}({})", node(*id));
    let disk = |name: &str, id: &NodeId, fault: &DiskFault| {
        let fault = match fault {
            DiskFault::Slow(by) => format!("Slow({})", span(*by)),
            other => format!("{other:?}"),
        };
        format!("Fault::{name} {{ node: {}, fault: DiskFault::{fault} }}", node(*id))
    };
    let throttle = |name: &str, slow: &Links, rate: &u32| {
        format!("Fault::{name} {{ links: {}, bytes_per_second: {rate} }}", links(slow))
    };
    let link = |name: &str, faulty: &Links, fault: &LinkFault| {
        let fault = format!("LinkFault::{}({:?})", fault.kind(), fault.probability());
        format!("Fault::{name} {{ links: {}, fault: {fault} }}", links(faulty))
    };
    match fault {
        Fault::Link { links, fault } => link("Link", links, fault),
        Fault::HealLink { links, fault } => link("HealLink", links, fault),
        Fault::Wipe(id) => one("Wipe", id),
        Fault::Request { node: id, request } => {
            format!("Fault::Request {{ node: {}, request: {request:?}.into() }}", node(*id))
        }
        Fault::FireEarly { node: id, timer } => {
            format!("Fault::FireEarly {{ node: {}, timer: {timer:?}.into() }}", node(*id))
        }
        Fault::Disk { node: id, fault } => disk("Disk", id, fault),
        Fault::RepairDisk { node: id, fault } => disk("RepairDisk", id, fault),
        Fault::Partition(cut) => format!("Fault::Partition({})", links(cut)),
        Fault::HealPartition(cut) => format!("Fault::HealPartition({})", links(cut)),
        Fault::Heal => "Fault::Heal".to_string(),
        Fault::Crash(id) => one("Crash", id),
        Fault::Kill(id) => one("Kill", id),
        Fault::Threads { node: id, fault } => {
            format!("Fault::Threads {{ node: {}, fault: \"{fault}\".parse().unwrap() }}", node(*id))
        }
        Fault::Reset(id) => one("Reset", id),
        Fault::Silence(id) => one("Silence", id),
        Fault::Readdress(id) => one("Readdress", id),
        &Fault::Dns { node, fault } => dns("Dns", node, fault),
        &Fault::RepairDns { node, fault } => dns("RepairDns", node, fault),
        Fault::Terminate { node: id, grace } => {
            format!("Fault::Terminate {{ node: {}, grace: {} }}", node(*id), span(*grace))
        }
        Fault::Throttle { links: slow, bytes_per_second } => throttle("Throttle", slow, bytes_per_second),
        Fault::HealThrottle { links: slow, bytes_per_second } => {
            throttle("HealThrottle", slow, bytes_per_second)
        }
        Fault::Restart(id) => one("Restart", id),
        Fault::Pause(id) => one("Pause", id),
        Fault::Resume(id) => one("Resume", id),
        Fault::SetClock(id) => one("SetClock", id),
        Fault::JumpClock { node: id, by } => {
            format!("Fault::JumpClock {{ node: {}, by: {} }}", node(*id), offset(*by))
        }
        Fault::DriftClock { node: id, parts_per_million } => {
            format!("Fault::DriftClock {{ node: {}, parts_per_million: {parts_per_million} }}", node(*id))
        }
        Fault::SlowLinks { links: slow, by } => {
            format!("Fault::SlowLinks {{ links: {}, by: {} }}", links(slow), span(*by))
        }
        Fault::HealSlowLinks { links: slow, by } => {
            format!("Fault::HealSlowLinks {{ links: {}, by: {} }}", links(slow), span(*by))
        }
    }
}

fn edit(Edit { address, kind, change }: &Edit) -> String {
    let made = match change {
        Change::Drop => format!("Edit::drop(\"{address}\")"),
        Change::Delay(after) => format!("Edit::delay(\"{address}\", {})", span(*after)),
        Change::Duplicate(after) => format!("Edit::duplicate(\"{address}\", {})", span(*after)),
    };
    match kind {
        Some(kind) => format!("{made}.of_kind({kind:?})"),
        None => made,
    }
}
