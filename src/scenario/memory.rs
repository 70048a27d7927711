//! The memory of this process, in bytes. It is known only on Linux.

use std::fs::read_to_string;
use std::path::Path;
use std::sync::LazyLock;

static LIMIT: LazyLock<Option<Limit>> = LazyLock::new(read_limit);

#[derive(Clone, Copy)]
struct Limit {
    bytes: u64,
    /// The line of the process's status that counts against it.
    counter: &'static str,
    /// The fraction of it beyond which further growth can end the process.
    safe: f64,
}

/// Returns the most that the process can get: the least of what the machine, its control groups and `ulimit -v` allow.
pub fn limit() -> Option<u64> {
    LIMIT.map(|limit| limit.bytes)
}

/// Returns how much of the [`limit`] its data takes.
pub fn used() -> Option<u64> {
    Some(1024 * number_after(LIMIT.as_ref()?.counter, "/proc/self/status")?)
}

/// Describes how much memory is in use, if the process cannot safely get more.
pub fn shortage() -> Option<String> {
    let Limit { bytes, safe, .. } = (*LIMIT)?;
    let used = used()? as f64;
    if used <= safe * bytes as f64 {
        return None;
    }
    Some(format!("{} are in use, and the limit is {}", format(used), format(bytes as f64)))
}

/// Formats bytes: `350 MB` or `2.1 GB`.
pub fn format(bytes: f64) -> String {
    match bytes {
        ..1e9 => format!("{:.0} MB", bytes / 1e6),
        ..1e11 => format!("{:.1} GB", bytes / 1e9),
        _ => format!("{:.0} GB", bytes / 1e9),
    }
}

fn read_limit() -> Option<Limit> {
    let installed = 1024 * number_after("MemTotal:", "/proc/meminfo")?;
    let swap = 1024 * number_after("SwapTotal:", "/proc/meminfo")?;
    let physical = limits_of_groups().into_iter().fold(installed, u64::min) + swap;

    // Address space is also taken by memory that is never touched, and a vector that grows doubles its part at once.
    Some(match number_after("Max address space", "/proc/self/limits") {
        Some(bytes) if bytes < physical => Limit { bytes, counter: "VmData:", safe: 0.5 },
        _ => Limit { bytes: physical, counter: "RssAnon:", safe: 0.9 },
    })
}

/// Returns the limits of the process's control groups and their parents, in both versions of cgroups.
fn limits_of_groups() -> Vec<u64> {
    let mut limits = Vec::new();
    for line in read_to_string("/proc/self/cgroup").unwrap_or_default().lines() {
        let (root, group, file) = match Vec::from_iter(line.splitn(3, ':'))[..] {
            [_, "", group] => ("/sys/fs/cgroup", group, "memory.max"),
            [_, "memory", group] => ("/sys/fs/cgroup/memory", group, "memory.limit_in_bytes"),
            _ => continue,
        };
        for group in Path::new(group).ancestors() {
            limits.extend(number_after("", &format!("{root}{}/{file}", group.display())));
        }
    }
    limits
}

/// Returns the number after `label` at the start of a line. There is none for `unlimited` or `max`.
fn number_after(label: &str, file: &str) -> Option<u64> {
    let text = read_to_string(file).ok()?;
    let rest = text.lines().find_map(|line| line.strip_prefix(label))?;
    rest.split_whitespace().next()?.parse().ok()
}
