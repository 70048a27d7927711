//! Finds out why the system refuses a step of starting a program, and what cures that.

use super::field;
use libc::{EACCES, EAGAIN, EINVAL, ENOSPC, ENOSYS, EPERM};
use std::io;

/// The steps of starting a program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Namespaces,
    Trace,
    Users,
    Volume,
    Mounts,
    Proc,
    Root,
    Addresses,
    Process,
    Filter,
    Execute,
}

impl Step {
    /// In the order of their numbers.
    pub(super) const ALL: [(Step, &str); 11] = [
        (Step::Namespaces, "create namespaces"),
        (Step::Trace, "trace the program"),
        (Step::Users, "set up a user namespace"),
        (Step::Volume, "mount a tmpfs"),
        (Step::Mounts, "mount the system's files"),
        (Step::Proc, "mount /proc"),
        (Step::Root, "change the root directory"),
        (Step::Addresses, "disable address randomization"),
        (Step::Process, "prepare the process"),
        (Step::Filter, "filter syscalls"),
        (Step::Execute, "execute the program"),
    ];

    /// Returns the error of this step, with its cause and its cure if the system is to blame.
    pub(super) fn failed(self, error: io::Error) -> io::Error {
        let system = System(&|path| Some(String::from_utf8_lossy(&std::fs::read(path).ok()?).into_owned()));
        let advice = error.raw_os_error().and_then(|errno| system.diagnose(self, errno));
        let advice = advice.map(|advice| format!("; {advice}")).unwrap_or_default();
        io::Error::new(error.kind(), format!("cannot {}: {error}{advice}", Step::ALL[self as usize].1))
    }
}

/// The first version of Linux with `mount_setattr`.
const MIN_LINUX: [u32; 2] = [5, 12];
/// A limit on namespaces that is enough for any sweep.
const ENOUGH_NAMESPACES: u64 = 15_000;
const UBUNTU_SETTING: &str = "kernel.apparmor_restrict_unprivileged_userns";
const DEBIAN_SETTING: &str = "kernel.unprivileged_userns_clone";
const CAP_SETFCAP: u32 = 31;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Engine {
    Docker,
    Podman,
    Kubernetes,
}

/// The real system, as a function that reads its files.
struct System<'a>(&'a dyn Fn(&str) -> Option<String>);

impl System<'_> {
    /// Returns the cause and the cure. Several obstacles give the same errno, so the most specific one comes first.
    fn diagnose(&self, step: Step, errno: i32) -> Option<String> {
        use Step::{Execute, Mounts, Namespaces, Proc, Process, Trace, Users, Volume};
        let (covered, profile) = (self.covered(), self.profile());
        Some(match (step, errno) {
            (Execute, _) | (Mounts | Process, EACCES) => return None,
            (Namespaces, ENOSPC) => self.too_few_namespaces(),
            (Namespaces, EAGAIN) => {
                let limit = if self.engine().is_some() { "the container's `--pids-limit`" } else { "`ulimit -u`" };
                format!("there are too many processes. Raise {limit}, or lower `--jobs`")
            }
            (_, ENOSYS | EINVAL) if self.is_too_old() => self.upgrade(),
            (Namespaces, EINVAL) => "this kernel has no user namespaces, or its CPU is emulated. In a container, use an \
                                     image for the machine's own architecture"
                .to_string(),
            (Trace, EPERM) if self.setting("kernel.yama.ptrace_scope") == Some(3) => {
                "Yama forbids ptrace until the next boot. Set `kernel.yama.ptrace_scope=1` in the host's /etc/sysctl.d, \
                 and reboot"
                    .to_string()
            }
            (Trace, EPERM) if self.status("TracerPid").is_some_and(|tracer| tracer != "0") => {
                "a debugger traces netsplit's children. Run netsplit without it, or `strace` without `-f`".to_string()
            }
            (Proc, EPERM) if !covered.is_empty() => {
                let cure = self.restart().unwrap_or_else(|| format!("Run `sudo umount {}`", covered.join(" ")));
                format!("a mount covers {}. {cure}", covered[0])
            }
            (Namespaces, EPERM) if self.setting(DEBIAN_SETTING) == Some(0) => {
                format!("only root may create user namespaces. {}", self.sysctl(DEBIAN_SETTING, 1))
            }
            (Users, EPERM) if self.is_root_without(CAP_SETFCAP) => {
                "root needs the capability SETFCAP for that. Run netsplit as another user, or start the container with \
                 `--cap-add SETFCAP`"
                    .to_string()
            }
            // Under Ubuntu's setting, `clone` itself succeeds or fails with `EACCES`.
            (Namespaces, EACCES) | (Users | Volume, EPERM | EACCES)
                if profile.is_none() && self.setting(UBUNTU_SETTING) == Some(1) =>
            {
                format!("AppArmor restricts user namespaces. {}", self.sysctl(UBUNTU_SETTING, 0))
            }
            (_, EACCES) if profile.is_some() => {
                let cure = self.restart().unwrap_or("Run netsplit outside of the sandbox that has it".to_string());
                format!("the security profile {} forbids that. {cure}", profile?)
            }
            (_, EPERM | ENOSYS) if self.has_filter() => {
                let outside = "Run netsplit outside of the sandbox or service that has it";
                format!("a seccomp filter forbids that. {}", self.restart().unwrap_or(outside.to_string()))
            }
            (_, EPERM | EACCES | ENOSYS) => "`netsplit guide program-setup` lists what the system must allow".to_string(),
            _ => return None,
        })
    }

    fn too_few_namespaces(&self) -> String {
        let names = ["user", "mnt", "pid", "uts", "ipc"].map(|kind| format!("user.max_{kind}_namespaces"));
        let limits = names.iter().filter_map(|name| Some((self.setting(name)?, name)));
        match limits.min_by_key(|(limit, _)| *limit) {
            Some((limit, name)) if limit < ENOUGH_NAMESPACES => {
                format!("{name} is {limit}. {}", self.sysctl(name, ENOUGH_NAMESPACES))
            }
            // A user namespace does not show the limits of those around it.
            _ => format!("a limit on namespaces is reached. {}", self.sysctl(&names[0], ENOUGH_NAMESPACES)),
        }
    }

    fn release(&self) -> String {
        (self.0)("/proc/sys/kernel/osrelease").unwrap_or_default().trim().to_string()
    }

    fn is_too_old(&self) -> bool {
        let numbers: Vec<u32> =
            self.release().split(['.', '-']).map_while(|part| part.parse().ok()).collect();
        numbers.len() >= 2 && numbers[..2] < MIN_LINUX[..]
    }

    fn upgrade(&self) -> String {
        let ([major, minor], release) = (MIN_LINUX, self.release());
        let cure = match () {
            () if release.ends_with("-Microsoft") => {
                "This is WSL 1; in Windows, run `wsl --set-version DISTRIBUTION 2`"
            }
            () if release.contains("-microsoft") => "In Windows, run `wsl --update`",
            () => "Upgrade the kernel, or use a virtual machine",
        };
        format!("programs need Linux {major}.{minor} or later, not {release}. {cure}")
    }

    /// Returns how to start the container without any of its obstacles, so that one attempt is enough.
    fn restart(&self) -> Option<String> {
        let engine = self.engine()?;
        let profile = self.profile();
        let is_selinux = profile.as_ref().is_some_and(|profile| profile.contains(':'));
        let has_apparmor = profile.is_some() && !is_selinux;
        let unmask = if engine == Engine::Podman { "unmask=ALL" } else { "systempaths=unconfined" };
        let options = [
            (self.has_filter(), "seccomp=unconfined"),
            (has_apparmor, "apparmor=unconfined"),
            (is_selinux, "label=disable"),
            (!self.covered().is_empty(), unmask),
        ];
        let needed = options.iter().filter(|(is_needed, _)| *is_needed);
        let flags =
            needed.map(|(_, option)| format!("--security-opt {option}")).collect::<Vec<_>>().join(" ");
        let cure = match engine {
            Engine::Docker => format!("Add `{flags}` to `docker run`"),
            Engine::Podman => format!("Add `{flags}` to `podman run`"),
            Engine::Kubernetes => "Set `privileged: true` in the container's `securityContext`".to_string(),
        };
        // The setting applies to a container once that is unconfined.
        Some(match has_apparmor && self.setting(UBUNTU_SETTING) == Some(1) {
            true => format!("{cure}. {}", self.sysctl(UBUNTU_SETTING, 0)),
            false => cure,
        })
    }

    fn sysctl(&self, name: &str, value: u64) -> String {
        let run = if self.engine().is_some() { "On the host, run" } else { "Run" };
        format!("{run} `sudo sysctl -w {name}={value}`")
    }

    fn engine(&self) -> Option<Engine> {
        let markers = [
            ("/run/.containerenv", Engine::Podman),
            ("/var/run/secrets/kubernetes.io/serviceaccount/namespace", Engine::Kubernetes),
            ("/.dockerenv", Engine::Docker),
        ];
        markers.into_iter().find_map(|(file, engine)| (self.0)(file).map(|_| engine))
    }

    fn setting(&self, name: &str) -> Option<u64> {
        (self.0)(&format!("/proc/sys/{}", name.replace('.', "/")))?.trim().parse().ok()
    }

    fn status(&self, name: &str) -> Option<String> {
        field(&(self.0)("/proc/thread-self/status")?, name).map(String::from)
    }

    fn has_filter(&self) -> bool {
        self.status("Seccomp").is_some_and(|mode| mode != "0")
    }

    fn is_root_without(&self, capability: u32) -> bool {
        let is_root = self.status("Uid").is_some_and(|ids| ids.split_whitespace().nth(1) == Some("0"));
        let set = self.status("CapEff").and_then(|set| u64::from_str_radix(&set, 16).ok());
        is_root && set.is_some_and(|set| set >> capability & 1 == 0)
    }

    /// Returns the profile of AppArmor that confines this thread, or its label if SELinux treats it as a container.
    fn profile(&self) -> Option<String> {
        let label = (self.0)("/proc/thread-self/attr/current")?;
        let label = label.trim_end_matches(['\n', '\0']);
        let enforced = label.strip_suffix(" (enforce)");
        enforced.or(label.contains(":container_t:").then_some(label)).map(String::from)
    }

    /// Returns the mount points that hide a part of `/proc`. Linux refuses a new `/proc` then, which would reveal it.
    fn covered(&self) -> Vec<String> {
        const ALWAYS_EMPTY: [&str; 2] = ["/proc/sys/fs/binfmt_misc", "/proc/fs/nfsd"];
        let mounts = (self.0)("/proc/thread-self/mountinfo").unwrap_or_default();
        let points = mounts.lines().filter_map(|line| line.split(' ').nth(4));
        let covering = points.filter(|point| point.starts_with("/proc/") && !ALWAYS_EMPTY.contains(point));
        covering.map(String::from).collect()
    }
}

/// `tests/command/command_line/refusals.rs` provokes real refusals. These tests have the systems that it cannot imitate.
#[cfg(test)]
mod tests {
    use super::*;

    type File = (&'static str, &'static str);
    const DOCKER: File = ("/.dockerenv", "");
    const PODMAN: File = ("/run/.containerenv", "");
    const FILTER: File = ("/proc/thread-self/status", "Uid:\t1\t1\t1\t1\nTracerPid:\t0\nSeccomp:\t2\n");
    const MASKED: File =
        ("/proc/thread-self/mountinfo", "1 0 0:1 / /proc rw\n2 1 0:2 /null /proc/kcore rw\n");
    const APPARMOR: File = ("/proc/thread-self/attr/current", "docker-default (enforce)\n");
    const UBUNTU: File = ("/proc/sys/kernel/apparmor_restrict_unprivileged_userns", "1\n");

    fn advice(files: &[File], step: Step, errno: i32) -> String {
        let read =
            |path: &str| files.iter().find(|(known, _)| *known == path).map(|(_, text)| text.to_string());
        System(&read).diagnose(step, errno).unwrap_or_default()
    }

    #[test]
    fn steps_are_listed_by_their_numbers() {
        assert!(Step::ALL.iter().enumerate().all(|(number, (step, _))| *step as usize == number));
    }

    #[test]
    fn a_container_gets_all_flags_that_it_needs_and_no_others() {
        assert_eq!(
            advice(&[DOCKER, FILTER, MASKED, APPARMOR, UBUNTU], Step::Namespaces, EPERM),
            "a seccomp filter forbids that. Add `--security-opt seccomp=unconfined --security-opt apparmor=unconfined \
             --security-opt systempaths=unconfined` to `docker run`. On the host, run `sudo sysctl -w \
             kernel.apparmor_restrict_unprivileged_userns=0`"
        );
        assert_eq!(
            advice(&[DOCKER, APPARMOR], Step::Volume, EACCES),
            "the security profile docker-default forbids that. Add `--security-opt apparmor=unconfined` to `docker run`"
        );
        let selinux = ("/proc/thread-self/attr/current", "system_u:system_r:container_t:s0:c1,c2\0");
        assert_eq!(
            advice(&[PODMAN, MASKED, selinux], Step::Proc, EPERM),
            "a mount covers /proc/kcore. Add `--security-opt label=disable --security-opt unmask=ALL` to `podman run`"
        );
        let pod = ("/var/run/secrets/kubernetes.io/serviceaccount/namespace", "default");
        assert!(advice(&[pod, MASKED], Step::Proc, EPERM).contains("`privileged: true`"));
    }

    #[test]
    fn a_plain_system_gets_a_command() {
        assert_eq!(
            advice(&[UBUNTU], Step::Users, EACCES),
            "AppArmor restricts user namespaces. Run `sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0`"
        );
        let binfmt = "1 0 0:1 / /proc/sys/fs/binfmt_misc rw\n2 1 0:2 / /proc/meminfo rw\n";
        assert_eq!(
            advice(&[UBUNTU, (MASKED.0, binfmt)], Step::Proc, EPERM),
            "a mount covers /proc/meminfo. Run `sudo umount /proc/meminfo`"
        );
    }

    #[test]
    fn an_old_kernel_is_named() {
        let on = |release| advice(&[("/proc/sys/kernel/osrelease", release), FILTER], Step::Mounts, ENOSYS);
        assert!(on("4.4.0-19041-Microsoft\n").contains("`wsl --set-version"));
        assert!(on("5.10.16.3-microsoft-standard-WSL2\n").contains("`wsl --update`"));
        assert!(on("5.4.0-42-generic\n").contains("5.12 or later, not 5.4.0-42-generic. Upgrade"));
        assert!(on("6.1.0\n").starts_with("a seccomp filter"));
    }

    #[test]
    fn the_system_is_not_blamed_for_the_files_of_a_program() {
        let all = [DOCKER, FILTER, MASKED, APPARMOR, UBUNTU];
        for (step, errno) in [(Step::Execute, EACCES), (Step::Mounts, EACCES), (Step::Mounts, libc::ENOENT)] {
            assert_eq!(advice(&all, step, errno), "");
        }
    }
}
