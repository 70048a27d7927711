//! The files that every node has.

use crate::net::dns;
use crate::sys::start::USER;
use crate::{Hosts, limits};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// The real directories with programs and libraries.
pub(super) const DIRECTORIES: [&str; 7] = ["/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/opt"];
pub(super) const DEVICES: [&str; 6] =
    ["/dev/null", "/dev/zero", "/dev/full", "/dev/tty", "/dev/random", "/dev/urandom"];
pub(super) const LINKS: [(&str, &str); 7] = [
    ("/dev/fd", "/proc/self/fd"),
    ("/dev/stdin", "/proc/self/fd/0"),
    ("/dev/stdout", "/proc/self/fd/1"),
    ("/dev/stderr", "/proc/self/fd/2"),
    ("/etc/mtab", "/proc/self/mounts"),
    ("/var/run", "/run"),
    ("/var/lock", "/run/lock"),
];

/// The prefixes of names in `/etc` that describe the real machine and its users, or hold credentials. Nodes see the rest.
const PRIVATE: &str = "adjtime aliases apparmor apt bash cloud containerd cron crypttab dbus debconf default dhcp docker dpkg \
    environment fstab gitconfig group grub gshadow host init kernel krb5 kubernetes localtime logrotate machine- modprobe modules \
    motd mtab netplan network Network npmrc passwd pip polkit profile rancher rc resolv shadow skel ssh sub sudo sysctl systemd \
    timezone tmpfiles udev update- wgetrc wireguard X11 .";

/// Directories of `/etc` with which installed servers would listen on the loopback only, and use the real machine's data.
pub(crate) const HIDDEN_SETTINGS: [&str; 3] = ["/etc/mysql", "/etc/postgresql", "/etc/rabbitmq"];

/// The real files and directories that every node sees. They are listed once for each process.
pub(super) static REAL_FILES: LazyLock<Vec<PathBuf>> = LazyLock::new(|| {
    let is_public = |entry: &fs::DirEntry| {
        let name = entry.file_name().to_string_lossy().into_owned();
        !PRIVATE.split(' ').any(|prefix| name.starts_with(prefix))
            && !HIDDEN_SETTINGS.iter().any(|hidden| entry.path() == Path::new(hidden))
            && entry.metadata().is_ok_and(|metadata| metadata.mode() & 0o004 != 0)
    };
    let settings = fs::read_dir("/etc").into_iter().flatten().flatten().filter(is_public);
    DIRECTORIES.iter().chain(&DEVICES).map(PathBuf::from).chain(settings.map(|entry| entry.path())).collect()
});

/// The directories that installed packages expect to exist, such as `/var/lib/nginx`. They are empty in a node.
pub(super) static STATE_DIRECTORIES: LazyLock<Vec<PathBuf>> = LazyLock::new(|| {
    let parents = ["/var/lib", "/var/log", "/var/cache", "/var/spool"];
    let entries = parents.iter().flat_map(fs::read_dir).flatten().flatten();
    let directories = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
    let mut paths: Vec<PathBuf> = directories.map(|entry| entry.path()).chain(["/run/lock".into()]).collect();
    // A real system creates these when it boots (tmpfiles.d(5)).
    for rules in fs::read_dir("/usr/lib/tmpfiles.d").into_iter().flatten().flatten() {
        for rule in fs::read_to_string(rules.path()).unwrap_or_default().lines() {
            if let ["d" | "D", path, ..] = rule.split_whitespace().collect::<Vec<_>>()[..] {
                let name = path.trim_start_matches("/var").strip_prefix("/run/");
                paths.extend(name.map(|name| Path::new("/run").join(name)));
            }
        }
    }
    paths.sort();
    paths
});

/// Returns the files that describe the node: its name, users, network and hardware.
pub(super) fn own_files(hosts: &Hosts) -> Vec<(PathBuf, Vec<u8>)> {
    let passwd = format!(
        "root:x:0:0:root:/root:/bin/sh\nuser:x:{USER}:{USER}:user:/home/user:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n"
    );
    let mac = crate::net::netlink::mac(hosts.address()).map(|byte| format!("{byte:02x}")).join(":");
    let files = [
        ("/etc/hosts", hosts.file()),
        ("/etc/hostname", hosts.name().into()),
        ("/etc/resolv.conf", format!("nameserver {}\n", dns::SERVER.ip())),
        ("/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n".into()),
        ("/etc/passwd", passwd),
        ("/etc/group", format!("root:x:0:\nuser:x:{USER}:\nnogroup:x:65534:\n")),
        ("/etc/machine-id", format!("{:032x}\n", u32::from(hosts.address()))),
        ("/sys/class/net/eth0/address", format!("{mac}\n")),
        ("/sys/devices/system/node/node0/meminfo", format!("Node 0 MemTotal: {} kB\n", limits::MEMORY >> 10)),
    ];
    let constant = SYS.iter().map(|(path, line)| (PathBuf::from("/sys").join(path), format!("{line}\n")));
    let files = files.into_iter().map(|(path, text)| (PathBuf::from(path), text)).chain(constant);
    files.map(|(path, text)| (path, text.into_bytes())).collect()
}

/// The files of `/sys` that runtimes and allocators read.
const SYS: [(&str, &str); 23] = [
    ("class/net/eth0/mtu", "1500"),
    ("class/net/eth0/operstate", "up"),
    ("class/net/lo/address", "00:00:00:00:00:00"),
    ("class/net/lo/mtu", "65536"),
    ("class/net/lo/operstate", "unknown"),
    ("devices/system/cpu/cpu0/cache/index0/coherency_line_size", "64"),
    ("devices/system/cpu/cpu0/topology/core_id", "0"),
    ("devices/system/cpu/cpu0/topology/core_siblings", "1"),
    ("devices/system/cpu/cpu0/topology/physical_package_id", "0"),
    ("devices/system/cpu/cpu0/topology/thread_siblings", "1"),
    ("devices/system/cpu/cpu0/topology/thread_siblings_list", "0"),
    ("devices/system/cpu/kernel_max", "0"),
    ("devices/system/cpu/online", "0"),
    ("devices/system/cpu/possible", "0"),
    ("devices/system/cpu/present", "0"),
    ("devices/system/node/node0/cpulist", "0"),
    ("devices/system/node/node0/cpumap", "1"),
    ("devices/system/node/online", "0"),
    ("devices/system/node/possible", "0"),
    ("fs/cgroup/cpu.max", "max 100000"),
    ("fs/cgroup/memory.max", "max"),
    ("kernel/mm/transparent_hugepage/defrag", "always defer defer+madvise madvise [never]"),
    ("kernel/mm/transparent_hugepage/enabled", "always madvise [never]"),
];

/// Returns the mode of a file that netsplit adds to a node. Those in `/dev` are scripts for a harness.
pub(super) fn permissions(path: &Path) -> u32 {
    if path.starts_with("/dev") { 0o755 } else { 0o644 }
}
