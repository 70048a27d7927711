//! How each key of a service is treated: implemented, ignored, warned about or refused.

use serde_json::Value;

/// The keys that `service.rs` translates, or that Compose has resolved. `*` is any name, or any entry of a list.
const IMPLEMENTED: &str = "build command configs.*.source configs.*.target container_name depends_on deploy.replicas \
    deploy.restart_policy.condition deploy.restart_policy.max_attempts entrypoint environment extends extra_hosts \
    healthcheck hostname image init links networks.*.aliases networks.*.ipv4_address profiles restart scale \
    secrets.*.source secrets.*.target tmpfs user volumes.*.read_only volumes.*.source volumes.*.target volumes.*.type \
    group_add read_only stop_grace_period stop_signal working_dir \
    volumes.*.volume.nocopy volumes.*.volume.subpath volumes_from";

/// The keys that cannot change a run.
const IGNORED: &str = "annotations attach blkio_config cgroup cgroup_parent cpu_count cpu_percent cpu_period cpu_quota \
    cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset deploy.endpoint_mode deploy.labels deploy.mode deploy.placement \
    deploy.resources deploy.rollback_config deploy.update_config develop expose isolation label_file labels logging \
    mem_reservation mem_swappiness networks.*.gw_priority networks.*.priority oom_kill_disable oom_score_adj ports \
    pull_policy pull_refresh_after storage_opt userns_mode volumes.*.bind volumes.*.consistency volumes.*.volume.labels";

/// The keys that have no effect here although they have one in Docker, with the reason.
const WARNED: [(&str, &str); 6] = [
    (
        "cap_add cap_drop privileged security_opt configs.*.gid configs.*.mode configs.*.uid \
         secrets.*.gid secrets.*.mode secrets.*.uid volumes.*.tmpfs",
        "root has all capabilities, and mounts have fixed owners and modes",
    ),
    (
        "mem_limit memswap_limit pids_limit shm_size sysctls ulimits",
        "all nodes have the same kernel and limits",
    ),
    ("stdin_open tty", "services have no terminal and no input"),
    (
        "dns dns_opt dns_search domainname mac_address networks.*.driver_opts networks.*.interface_name \
         networks.*.ipv6_address networks.*.link_local_ips networks.*.mac_address",
        "all nodes are in one IPv4 network with its own name server",
    ),
    ("pre_stop", "hooks are not run"),
    ("deploy.restart_policy.delay deploy.restart_policy.window", "restarts have Docker's default delays"),
];

/// The keys without which a service would be a different one, with the reason.
const REFUSED: [(&str, &str); 7] = [
    ("ipc network_mode pid uts", "a node shares no namespace with the host or another node"),
    ("device_cgroup_rules devices gpus deploy.resources.reservations.devices", "nodes have no devices"),
    (
        "credential_spec platform runtime",
        "services run as Linux programs for the architecture of this machine",
    ),
    ("external_links models provider use_api_socket", "nothing outside the compose file is reachable"),
    ("post_start pre_start", "hooks are not run; use a service that depends on this one"),
    ("env_file", "this file is not resolved; use the output of `docker compose config --format json`"),
    ("volumes.*.image", "only volumes and files of the host can be mounted"),
];

/// The names of this machine's platform.
const PLATFORMS: &str = match cfg!(target_arch = "aarch64") {
    true => "linux arm64 aarch64 linux/arm64 linux/aarch64 linux/arm64/v8",
    false => "linux amd64 x86_64 linux/amd64 linux/x86_64 linux/amd64/v1 linux/amd64/v2",
};

/// Values with which a key changes nothing.
const HARMLESS: [(&str, &str); 4] = [
    ("ipc", "private shareable"),
    ("network_mode", "bridge default"),
    ("platform", PLATFORMS),
    ("runtime", "runc crun"),
];

/// The keys of a service that are not simulated, each with the reason.
#[derive(Default)]
pub(crate) struct Findings {
    pub(crate) warned: Vec<(String, &'static str)>,
    pub(crate) refused: Vec<(String, &'static str)>,
}

fn has(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|listed| listed == word)
}

/// Returns whether a value sets nothing.
fn is_unset(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => true,
        Value::Array(entries) => entries.is_empty(),
        Value::Object(entries) => entries.is_empty(),
        _ => false,
    }
}

impl Findings {
    pub(crate) fn of(service: &Value) -> Findings {
        let mut findings = Findings::default();
        service.as_object().into_iter().flatten().for_each(|(key, value)| findings.add(key, value));
        findings
    }

    fn add(&mut self, path: &str, value: &Value) {
        let is_harmless =
            |(key, values): &(&str, &str)| *key == path && value.as_str().is_some_and(|it| has(values, it));
        let is_extension = path.split('.').any(|key| key.starts_with("x-"));
        if is_unset(value) || is_extension || has(IMPLEMENTED, path) || HARMLESS.iter().any(is_harmless) {
            return;
        }
        let reason = |table: &[(&str, &'static str)]| table.iter().find(|it| has(it.0, path)).map(|it| it.1);
        let shown = path.replace(".*", "");
        let lists = WARNED.iter().chain(&REFUSED).map(|(keys, _)| *keys).chain([IMPLEMENTED, IGNORED]);
        let inner =
            lists.flat_map(str::split_whitespace).find_map(|key| key.strip_prefix(path)?.strip_prefix('.'));
        if let Some(reason) = reason(&REFUSED) {
            self.refused.push((shown, reason));
        } else if let Some(reason) = reason(&WARNED) {
            self.warned.push((shown, reason));
        } else if let Some(inner) = inner {
            let named = value.as_object().into_iter().flatten().map(|(key, value)| (key.as_str(), value));
            for (key, value) in named.chain(value.as_array().into_iter().flatten().map(|it| ("*", it))) {
                self.add(&format!("{path}.{}", if inner.starts_with('*') { "*" } else { key }), value);
            }
        } else if !IGNORED.split_whitespace().any(|key| format!("{path}.").starts_with(&format!("{key}."))) {
            self.warned.push((shown, "netsplit does not know this key"));
        }
    }
}
