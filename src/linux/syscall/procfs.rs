//! The files of `/proc`. Those that would tell something about the real machine are generated when they are opened.

use super::system::{RELEASE, RESIDENT, VERSION, VIRTUAL};
use super::time::TICK;
use super::{Call, Reply, address, stat};
use crate::arch::layout::Pod;
use crate::disk::Mounts;
use crate::errno::{ENOENT, Result};
use crate::kernel::Tid;
use crate::kernel::process::Wait;
use crate::net::netlink::interfaces;
use crate::net::{EPHEMERAL_PORTS, SOMAXCONN};
use crate::sys::fs::path_of;
use crate::sys::start::USER;
use crate::sys::{field, page_size};
use crate::{Note, SECOND, limits};
use std::fs::File;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::os::unix::fs::FileExt;
use std::path::Path;

const CONSTANT: [(&str, &str); 27] = [
    ("cgroups", "#subsys_name\thierarchy\tnum_cgroups\tenabled\n"),
    ("cmdline", "\n"),
    ("diskstats", ""),
    ("filesystems", "nodev\tsysfs\nnodev\ttmpfs\nnodev\tproc\n\text4\nnodev\toverlay\n"),
    ("loadavg", "0.00 0.00 0.00 1/10 1\n"),
    ("swaps", "Filename\tType\tSize\tUsed\tPriority\n"),
    ("vmstat", "pgpgin 0\npgpgout 0\npswpin 0\npswpout 0\npgfault 0\npgmajfault 0\n"),
    ("sys/crypto/fips_enabled", "0\n"),
    ("sys/fs/file-max", "1048576\n"),
    ("sys/fs/file-nr", "64\t0\t1048576\n"),
    ("sys/fs/nr_open", "1048576\n"),
    ("sys/fs/pipe-max-size", "1048576\n"),
    ("sys/kernel/cap_last_cap", "40\n"),
    ("sys/kernel/core_pattern", "core\n"),
    ("sys/kernel/ngroups_max", "65536\n"),
    ("sys/kernel/ostype", "Linux\n"),
    ("sys/kernel/pid_max", "4194304\n"),
    ("sys/kernel/random/entropy_avail", "256\n"),
    ("sys/kernel/threads-max", "32768\n"),
    ("sys/net/core/rmem_max", "212992\n"),
    ("sys/net/core/wmem_max", "212992\n"),
    ("sys/net/ipv4/tcp_fastopen", "0\n"),
    ("sys/net/ipv6/bindv6only", "0\n"),
    ("sys/vm/max_map_count", "262144\n"),
    ("sys/vm/overcommit_memory", "1\n"),
    ("sys/vm/swappiness", "0\n"),
    ("sys/vm/zone_reclaim_mode", "0\n"),
];

/// The real files of a process that are the same in all runs.
const REPEATABLE: [&str; 6] = ["cmdline", "comm", "environ", "auxv", "children", "mem"];

/// Opens `file`, whose path below `/proc` is `name`.
pub(super) fn open(call: &mut Call<'_>, name: &str, file: &File, flags: i32) -> Result<Reply> {
    let names: Vec<&str> = name.split('/').collect();
    let (tid, name) = match names[..] {
        [_, "task", tid, ref rest @ ..] | [tid, ref rest @ ..] if tid.parse::<Tid>().is_ok() => {
            (tid.parse().ok(), rest.join("/"))
        }
        _ => (None, name.to_string()),
    };
    let real = || std::fs::read(path_of(file)).map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    let text = match (tid, name.as_str()) {
        (Some(_), name) if REPEATABLE.contains(&name) => return Ok(Reply::Native),
        (Some(_), name) if name.starts_with("net/") => {
            Some(network(call, name).ok_or_else(|| call.unsupported(format_args!("/proc/{name}"), ENOENT))?)
        }
        (Some(tid), "stat") => Some(process_stat(call, tid, &real()?)),
        (Some(tid), "status") => Some(process_status(call, tid, &real()?)),
        (Some(_), "maps") => Some(real()?.lines().map(anonymous_mapping).collect()),
        (Some(tid), name) => process(call, tid, name),
        (None, name) => machine(call, name),
    };
    let Some(text) = text else {
        let directory = if tid.is_some() { "PID/" } else { "" };
        call.kernel.note(Note::Unrepeatable(format!("reads /proc/{directory}{name}")));
        return Ok(Reply::Native);
    };
    open_text(call, &text, flags)
}

/// Returns whether a file lists the CPUs. Its content on the disk is that for a single one.
pub(super) fn is_list_of_cpus(path: &Path) -> bool {
    let name = path.strip_prefix("/sys/devices/system/cpu").ok().and_then(Path::to_str);
    matches!(name, Some("online" | "possible" | "present"))
}

pub(super) fn open_text(call: &mut Call<'_>, text: &str, flags: i32) -> Result<Reply> {
    let flags = if flags & libc::O_CLOEXEC != 0 { libc::MFD_CLOEXEC } else { 0 };
    let fd = call
        .with_scratch(b"proc\0", |call, name| call.syscall(libc::SYS_memfd_create, [name, flags.into()]))?;
    call.duplicate(fd as i32)?.write_all_at(text.as_bytes(), 0)?;
    Ok(fd.into())
}

fn uuid(bytes: &[u8]) -> String {
    let digits: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    let [a, b, c, d, e] = [0..8, 8..12, 13..16, 17..20, 20..digits.len()].map(|group| &digits[group]);
    format!("{a}-{b}-4{c}-8{d}-{e}\n")
}

fn machine(call: &mut Call<'_>, name: &str) -> Option<String> {
    let (kernel, memory) = (&mut *call.kernel, limits::MEMORY >> 10);
    Some(match name {
        "meminfo" => {
            let sizes = [
                ("MemTotal", memory),
                ("MemFree", memory / 2),
                ("MemAvailable", memory / 4 * 3),
                ("Hugepagesize", 2_048),
            ];
            let unused = ["Buffers", "Cached", "Active", "Inactive", "Shmem", "SwapTotal", "SwapFree"];
            let rows = sizes.into_iter().chain(unused.map(|name| (name, 0)));
            rows.map(|(name, size)| format!("{:<16}{size:>8} kB\n", format!("{name}:"))).collect()
        }
        "stat" => {
            let times = format!("100 0 100 {} 0 0 0 0 0 0", 1_000 + kernel.now / TICK);
            let each: String = (0..kernel.cpus()).map(|cpu| format!("cpu{cpu} {times}\n")).collect();
            let boot_time = kernel.wall_offset / SECOND;
            format!("cpu  {times}\n{each}intr 0\nctxt 0\nbtime {boot_time}\nprocesses 1\n")
        }
        "cpuinfo" => {
            let of_cpu = |cpu| crate::arch::CPUINFO.replacen(": 0", &format!(": {cpu}"), 1);
            (0..kernel.cpus()).map(of_cpu).collect()
        }
        "uptime" => format!("{0}.{1:02} {0}.{1:02}\n", kernel.now / SECOND, kernel.now % SECOND / TICK),
        "version" => format!("Linux version {RELEASE} {VERSION}\n"),
        "sys/kernel/osrelease" => format!("{RELEASE}\n"),
        "sys/kernel/hostname" => format!("{}\n", kernel.net.hosts.name()),
        "sys/kernel/random/boot_id" => uuid(&kernel.boot_id),
        "sys/kernel/random/uuid" => uuid(&kernel.random.bytes(16)),
        "sys/net/core/somaxconn" => format!("{SOMAXCONN}\n"),
        "sys/net/ipv4/ip_local_port_range" => {
            format!("{}\t{}\n", EPHEMERAL_PORTS.start(), EPHEMERAL_PORTS.end())
        }
        _ => CONSTANT.iter().find(|(known, _)| *known == name)?.1.into(),
    })
}

fn process(call: &Call<'_>, tid: Tid, name: &str) -> Option<String> {
    Some(match name {
        "statm" => format!("{} {1} 1024 256 0 {1} 0\n", VIRTUAL / page_size(), RESIDENT / page_size()),
        // Redis checks there for a bug of ARM64 kernels, and exits unless a page that it has written before `fork` is dirty.
        "smaps" if cfg!(target_arch = "aarch64") => {
            let maps = std::fs::read(call.tracees.real(tid).ok()?.proc("maps")).ok()?;
            let dirty = |line: &str| if line.contains(" rw") { page_size() >> 10 } else { 0 };
            let entry = |line: &str| format!("{}Shared_Dirty: {} kB\n", anonymous_mapping(line), dirty(line));
            String::from_utf8_lossy(&maps).lines().map(entry).collect()
        }
        "smaps" | "smaps_rollup" | "numa_maps" => String::new(),
        "io" => ["rchar", "wchar", "syscr", "syscw", "read_bytes", "write_bytes", "cancelled_write_bytes"]
            .map(|name| format!("{name}: 0\n"))
            .concat(),
        "cgroup" => "0::/\n".into(),
        "cpuset" => "/\n".into(),
        "oom_score_adj" | "oom_adj" => "0\n".into(),
        "loginuid" => u32::MAX.to_string(),
        "coredump_filter" => "00000033\n".into(),
        "attr/current" => "unconfined\n".into(),
        "mounts" => mount_lines(&call.kernel.disk.mounts).map(|[line, _]| line).collect(),
        "mountinfo" => mount_lines(&call.kernel.disk.mounts).map(|[_, line]| line).collect(),
        "limits" => {
            let limits = call.kernel.processes.get(&call.kernel.threads.get(&tid)?.pid)?.limits;
            let names = [
                "cpu time",
                "file size",
                "data size",
                "stack size",
                "core file size",
                "resident set",
                "processes",
                "open files",
                "locked memory",
                "address space",
            ];
            let text = |limit: u64| {
                if limit == libc::RLIM_INFINITY { "unlimited".into() } else { limit.to_string() }
            };
            let rows = names.iter().zip(limits).map(|(name, [soft, hard])| {
                format!("Max {name:<21} {:<20} {:<20}\n", text(soft), text(hard))
            });
            let header = format!("{:<25} {:<20} {:<20} Units\n", "Limit", "Soft Limit", "Hard Limit");
            header + &rows.collect::<String>()
        }
        _ => return None,
    })
}

/// Returns the lines of each mount in `mounts` and in `mountinfo`.
fn mount_lines(mounts: &Mounts) -> impl Iterator<Item = [String; 2]> {
    mounts.iter().map(|(path, mount)| {
        let (id, parent) = (mount.id, mounts.around(path.parent().unwrap_or(path)).id);
        let (major, minor) = (libc::major(mount.device()), libc::minor(mount.device()));
        let [source, kind] = mount.file_system.names();
        let access = if mount.is_read_only { "ro" } else { "rw" };
        let escape = |c: char| if " \t\n\\".contains(c) { format!("\\{:03o}", c as u8) } else { c.into() };
        let path: String = path.to_string_lossy().chars().map(escape).collect();
        // Volumes are directories of one partition.
        let root = if major == 0 { "/" } else { &path };
        [
            format!("{source} {path} {kind} {access},noatime 0 0\n"),
            format!("{id} {parent} {major}:{minor} {root} {path} {access},noatime - {kind} {source} rw\n"),
        ]
    })
}

fn state(call: &Call<'_>, tid: Tid) -> &'static str {
    let thread = call.kernel.threads.get(&tid);
    match thread.map(|thread| (&thread.wait, call.kernel.processes[&thread.pid].stopped_by)) {
        None | Some((Some(Wait::Exited), _)) => "Z (zombie)",
        Some((_, Some(_))) => "T (stopped)",
        Some((None, _)) => "R (running)",
        Some(_) => "S (sleeping)",
    }
}

fn process_stat(call: &Call<'_>, tid: Tid, real: &str) -> String {
    let (name, rest) = real.rsplit_once(") ").unwrap_or_default();
    let process = call.kernel.threads.get(&tid).map(|thread| &call.kernel.processes[&thread.pid]);
    // The numbers are those of proc(5).
    let fields = (3..).zip(rest.split_whitespace()).map(|(number, real)| match number {
        3 => state(call, tid)[..1].into(),
        4..=6 | 20 | 26..=28 | 45..=51 => real.into(),
        14 => process.map_or(0, |process| process.cpu_time / TICK).to_string(),
        18 => process.map_or(20, |process| 20 + process.nice).to_string(),
        19 => process.map_or(0, |process| process.nice).to_string(),
        23 => VIRTUAL.to_string(),
        24 => (RESIDENT / page_size()).to_string(),
        _ => "0".to_string(),
    });
    format!("{name}) {}\n", fields.collect::<Vec<_>>().join(" "))
}

fn process_status(call: &Call<'_>, tid: Tid, real: &str) -> String {
    let copy = |names: &[&str]| {
        names.iter().filter_map(|name| Some(format!("{name}:\t{}\n", field(real, name)?))).collect::<String>()
    };
    let ids = call.kernel.ids_of(call.kernel.threads.get(&tid).map_or(tid, |thread| thread.pid));
    let ([uids, gids], size, resident) =
        (ids.map(|id| format!("{id}\t{id}\t{id}\t{id}")), VIRTUAL >> 10, RESIDENT >> 10);
    [
        copy(&["Name", "Umask"]),
        format!("State:\t{}\n", state(call, tid)),
        copy(&["Tgid", "Pid", "PPid"]),
        format!("TracerPid:\t0\nUid:\t{uids}\nGid:\t{gids}\nGroups:\t\n"),
        format!("VmPeak:\t{size} kB\nVmSize:\t{size} kB\nVmHWM:\t{resident} kB\nVmRSS:\t{resident} kB\nVmSwap:\t0 kB\n"),
        copy(&["Threads", "SigPnd", "ShdPnd", "SigBlk", "SigIgn", "SigCgt", "CapInh", "CapPrm", "CapEff"]),
        "Cpus_allowed:\t1\nCpus_allowed_list:\t0\nMems_allowed:\t1\nMems_allowed_list:\t0\n".into(),
        "voluntary_ctxt_switches:\t0\nnonvoluntary_ctxt_switches:\t0\n".into(),
    ]
    .concat()
}

/// Removes the device and the inode from a line of `maps`.
fn anonymous_mapping(line: &str) -> String {
    let fields: Vec<&str> = line.splitn(6, ' ').collect();
    let file = if fields[4] == "0" { "00:00 0" } else { "08:02 1" };
    let path = fields.get(5).map_or("", |path| path.trim_start());
    format!("{} {file} {path}\n", fields[..3].join(" "))
}

fn network(call: &Call<'_>, name: &str) -> Option<String> {
    let word = |ip: Ipv4Addr| format!("{:08X}", u32::from_ne_bytes(ip.octets()));
    let [_, eth0] = interfaces(call.kernel.net.hosts.address());
    Some(match name {
        "net/tcp" | "net/tcp6" | "net/udp" | "net/udp6" => {
            sockets(call, name.contains("tcp"), name.ends_with('6'))
        }
        "net/unix" => "Num       RefCount Protocol Flags    Type St Inode Path\n".into(),
        "net/if_inet6" => format!("{:032x} 01 80 10 80       lo\n", 1),
        "net/ipv6_route" => String::new(),
        "net/dev" => format!(
            "Inter-|   Receive |  Transmit\n face |bytes packets|bytes packets\n    lo:{0}\n  eth0:{0}\n",
            " 0".repeat(16)
        ),
        "net/route" => format!(
            "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n\
             eth0\t00000000\t{}\t0003\t0\t0\t0\t00000000\t0\t0\t0\neth0\t{}\t00000000\t0001\t0\t0\t0\t{}\t0\t0\t0\n",
            word(eth0.gateway()),
            word(eth0.address & eth0.netmask()),
            word(eth0.netmask()),
        ),
        _ => return None,
    })
}

fn sockets(call: &Call<'_>, is_tcp: bool, is_v6: bool) -> String {
    let text = |address: Option<SocketAddr>| {
        let octets = match address.map(|address| address.ip()) {
            None => vec![0; if is_v6 { 16 } else { 4 }],
            Some(IpAddr::V4(ip)) if !is_v6 => ip.octets().into(),
            Some(ip) => address::to_v6(ip).octets().into(),
        };
        let words = octets.chunks(4).map(|word| format!("{:08X}", u32::from_bytes(word)));
        format!("{}:{:04X}", words.collect::<String>(), address.map_or(0, |address| address.port()))
    };
    let rows = call.kernel.net.rows(is_tcp, is_v6).enumerate().map(|(index, row)| {
        let inode = call.kernel.socket_files.get(&row.id).map_or(0, |file| stat::identify(call, *file).1);
        let (local, remote, state) = (text(Some(row.local)), text(row.remote), row.state);
        format!("{index:4}: {local} {remote} {state:02X} 00000000:00000000 00:00000000 00000000 {USER:5}        0 {inode} 1 0000000000000000 100 0 0 10 0\n")
    });
    let header =
        "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n";
    [header.to_string()].into_iter().chain(rows).collect()
}
