//! A key changes the effective value that it names, and nothing else.

use crate::support::{empty_directory, netsplit};
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, shipped};
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::internal::short_forms::{of_model, with_short_keys, with_short_keys_as_written};
use netsplit_tests::sample;
use std::path::Path;
use toml::{Table, Value};

/// Each form of a distribution, as keys and values.
const FORMS: [&[(&str, &str)]; 6] = [
    &[("uniform", r#"["2ms", "3ms"]"#)],
    &[("exponential", r#""3ms""#)],
    &[("log_normal.median", r#""3ms""#), ("log_normal.sigma", "0.5")],
    &[("pareto.minimum", r#""3ms""#), ("pareto.alpha", "2.5")],
    &[("measured", r#"["2ms", "3ms"]"#)],
    &[("mixture", r#"[{ weight = 1.0, of = "3ms" }]"#)],
];

fn read_text(models: &Models, text: &str, flags: &[&str]) -> Result<Scenario, String> {
    let flags = Vec::from_iter(flags.iter().map(|flag| flag.to_string()));
    let parse = |settings: &[Setting]| {
        let text = format!("duration = '1s'\n{text}");
        Scenario::parse("s.toml".to_string(), String::new(), text, settings, |_| unreachable!("no topology"))
    };
    let scenario = with_short_keys(models, &Setting::all(&flags), &parse);
    let checked =
        scenario.and_then(|scenario| models.of(&scenario)?.parameters(Some(&scenario)).map(|_| scenario));
    checked.map_err(|error| format!("{error:#}"))
}

/// Returns the values of all parameters.
fn parameters(models: &Models, scenario: &Scenario) -> Value {
    let all =
        models.of(scenario).and_then(|model| model.parameters(Some(scenario))).expect("valid parameters");
    Table::from_iter(all.into_iter().filter_map(|it| Some((it.name, it.value.parse().ok()?)))).into()
}

/// Returns each key inside a value, with its value.
fn keys_inside(key: &str, value: &Value) -> Vec<(String, Value)> {
    let children = match value {
        Value::Table(table) => {
            Vec::from_iter(table.iter().map(|(name, value)| (format!("{key}.{name}"), value)))
        }
        Value::Array(items) => {
            Vec::from_iter(items.iter().enumerate().map(|(at, item)| (format!("{key}.{at}"), item)))
        }
        _ => Vec::new(),
    };
    let with_inner =
        |(key, value): (String, &Value)| [keys_inside(&key, value), vec![(key, value.clone())]].concat();
    children.into_iter().flat_map(with_inner).collect()
}

fn run(directory: &Path, flags: &[&str]) -> String {
    let output = netsplit(directory, &[&["run", "--duration", "300ms"], flags].concat());
    output.text()
}

fn digest(directory: &Path, flags: &[&str]) -> String {
    let text = run(directory, flags);
    text.lines().find(|line| line.starts_with("digest")).expect(&text).to_string()
}

#[test]
fn setting_a_parameter_to_its_default_changes_nothing() {
    let models = netsplit_models::all();
    for model in models.iter().filter(|model| !model.runs_programs()) {
        let read = |flags: &[String]| {
            let scenario = with_short_keys(&models, &Setting::all(flags), &|it| of_model(model.name(), it));
            parameters(&models, &scenario.expect("a scenario"))
        };
        let defaults = read(&[]);

        // Keys inside a parameter are those that have siblings.
        for (key, value) in keys_inside("parameters", &defaults) {
            if netsplit_tests::is_full() || key.matches('.').count() > 1 {
                assert_eq!(read(&[format!("{key}={value}")]), defaults, "{} {key}", model.name());
            }
        }
    }
}

#[test]
fn each_scenario_takes_each_form_of_a_distribution() {
    let models = netsplit_models::all();
    shipped::provide(models.scenarios());
    let files = Vec::from_iter(models.scenarios().into_iter().filter(|(file, _)| file.ends_with(".toml")));

    for (index, (file, text)) in sample(12, files).into_iter().enumerate() {
        let read = |flags: &[String]| {
            let read =
                |settings: &[Setting]| Scenario::read(Path::new(file.trim_end_matches(".toml")), settings);
            with_short_keys(&models, &Setting::all(flags), &read)
                .unwrap_or_else(|error| panic!("{file}: {error:#}"))
        };
        let own: Table = text.parse().expect("TOML");
        let role = own.get("processing").and_then(|roles| roles.as_table()?.keys().next());

        let mut keys = Vec::from(["network.delay", "storage.sync_latency"].map(String::from));
        keys.push(format!("processing.{}", role.map_or("any", String::as_str)));
        for (section, key) in [("links", "links.0.delay"), ("topology", "topology.jitter")] {
            if own.contains_key(section) {
                keys.push(key.to_string());
            }
        }
        if parameters(&models, &read(&[])).get("client").is_some() {
            keys.push("client.arrivals.open".to_string());
        }

        let mut dotted = Vec::new();
        let mut whole = Vec::new();
        for (key, form) in keys.iter().zip(FORMS.iter().cycle().skip(index)) {
            let entries = Vec::from_iter(form.iter().map(|(name, value)| format!("{name}={value}")));
            dotted.extend(entries.iter().map(|entry| format!("{key}.{entry}")));
            whole.push(format!("{key}={{ {} }}", entries.join(", ")));
        }

        let [dotted, whole] = [dotted, whole].map(|flags| read(&flags).text.to_table());
        assert_eq!(dotted, whole, "{file}");
    }
}

#[test]
fn tables_in_every_style_take_the_same_keys() {
    let styles = [
        "parameters = { client = { attempts = 3, arrivals = { closed = { uniform = ['1ms', '2ms'] } }, backoff = { initial = '1ms' } } }",
        "parameters = { client.attempts = 3, client.arrivals.closed.uniform = ['1ms', '2ms'], client.backoff.initial = '1ms' }",
        "parameters.client = {\n attempts = 3, # three\n arrivals.closed = '1ms..2ms',\n backoff.initial = '1ms',\n}",
        "[parameters]\nclient.attempts = 3\nclient.arrivals.closed = '1ms..2ms'\nclient.backoff.initial = '1ms'",
        "[parameters.client]\r\n'attempts' = 3\r\narrivals = { closed = '1ms..2ms' }\r\n\"backoff\" . initial = '1ms'",
        "[parameters.client.arrivals.closed]\nuniform = [\n'1ms',\n'2ms']\n  [parameters.client.backoff]\ninitial = '1ms'\n[parameters.client]\nattempts = 3",
    ];
    // The flags, and the one key of `client` that they change.
    let changes: [(&[&str], &str); 7] = [
        (&["client.timeout=1s"], "timeout = '1s'"),
        (&["client.backoff.jitter=0.5"], "backoff = { initial = '1ms', jitter = 0.5, maximum = '1s' }"),
        (&["client.arrivals.open=5ms"], "arrivals.open = '5ms'"),
        (&["client.arrivals={ open = '5ms' }"], "arrivals.open = '5ms'"),
        (&["client.arrivals.closed.exponential=5ms"], "arrivals.closed.exponential = '5ms'"),
        (&["client.arrivals.closed.uniform.1=5ms"], "arrivals.closed.uniform = ['1ms', '5ms']"),
        (
            &[
                "client.arrivals.bursty.on=1s",
                "client.arrivals.bursty.off=2s",
                "client.arrivals.bursty.interval=3ms",
            ],
            "arrivals.bursty = { on = '1s', off = '2s', interval = '3ms' }",
        ),
    ];

    let models = netsplit_models::all();
    for style in styles {
        let text = format!("model = 'paxos-commit'\n{style}");
        let read = |flags| parameters(&models, &read_text(&models, &text, flags).expect(style));
        for (flags, change) in changes {
            let mut expected = read(&[]);
            expected["client"]
                .as_table_mut()
                .expect("a table")
                .extend(change.parse::<Table>().expect("TOML"));
            assert_eq!(read(flags), expected, "{style} {flags:?}");
        }
    }
}

#[test]
fn a_list_of_sections_can_be_replaced() {
    let models = netsplit_models::all();
    let text = "model = 'raft'\n[[network.delay.mixture]]\nweight = 1\nof = '1ms'\n[[faults]]\nat = '0s'\ncrash = 'replica'\n\
                [variables.faulty]\nno = { faults = [] }";
    let scenario = read_text(&models, text, &["network.delay.exponential=5ms"]).expect("a scenario");

    assert!(scenario.content.faults.is_empty());
    assert_eq!(
        scenario.setup.link.delay,
        netsplit::distribution::exponential(netsplit::simulation::time::milliseconds(5))
    );
}

#[test]
fn the_defaults_are_those_of_the_last_model_and_do_not_count_as_set() {
    let models = netsplit_models::all();
    let flags = ["client.attempts=3", "client.operations=7", "model=paxos-commit"];
    let scenario = read_text(&models, "model = 'raft'", &flags).expect("a scenario");

    assert_eq!(parameters(&models, &scenario)["client"]["timeout"].as_str(), Some("500ms"));
    assert!(!scenario.text.states(&["parameters", "client", "timeout"]));
    assert!(scenario.text.states(&["parameters", "client", "attempts"]));
}

#[test]
fn files_and_earlier_sweeps_keep_the_defaults_of_the_type() {
    let models = netsplit_models::all();
    let flags = [Setting::new("--set", "client.attempts=3")];
    let earlier = with_short_keys_as_written(&models, &flags, &|it| of_model("paxos-commit", it));
    let with_set = "model = 'paxos-commit'\n[variables.tries]\nthree = { client.attempts = 3 }";

    for scenario in
        [earlier.expect("a scenario"), read_text(&models, with_set, &["seed=2"]).expect("a scenario")]
    {
        assert_eq!(parameters(&models, &scenario)["client"]["timeout"].as_str(), Some("200ms"));
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_key_gives_the_run_of_the_whole_value() {
    let directory = empty_directory("runs");
    let pairs: [(&[&str], &[&str]); 8] = [
        (&["paxos-commit", "--set", "client.timeout=500ms"], &["paxos-commit"]),
        (&["raft", "--set", "network.delay.uniform.1=5ms"], &["raft", "--delay", "1ms..5ms"]),
        (
            &["heartbeat", "--set", "detector.timeout=150ms"],
            &["heartbeat", "--set", "detector={timeout='150ms'}"],
        ),
        (
            &["abd", "--fault", "crash replica-0", "--set", "faults.0.pause=replica-1"],
            &["abd", "--fault", "pause replica-1"],
        ),
        (
            &["abd", "--fault", "loss 0.3", "--set", "faults.0.loss.node=client-0"],
            &["abd", "--fault", "loss 0.3 on client-0"],
        ),
        (
            &["abd", "--fault", "slow replica-0 | replica-1 +9ms", "--set", "faults.0.slow.node=client-0"],
            &["abd", "--fault", "slow client-0 +9ms"],
        ),
        (
            &["2pc", "--fault", "crash coordinator", "--set", "faults.0.when=coordinator receives Vote"],
            &["2pc", "--fault", "crash coordinator when coordinator receives Vote"],
        ),
        (
            &[
                "abd",
                "--fault",
                "isolate replica-0",
                "--set",
                "faults.0.partition=replica-1 replica-2 > the rest",
            ],
            &["abd", "--fault", "partition replica-1 replica-2 > the rest"],
        ),
    ];
    for (by_key, whole) in pairs {
        assert_eq!(digest(&directory, by_key), digest(&directory, whole), "{by_key:?}");
    }
}

#[test]
fn a_flag_that_another_form_replaces_gets_a_warning() {
    let directory = empty_directory("superseded");
    let warns = |key| {
        run(&directory, &["abd", "--delay", "1ms..2ms", "--set", key]).contains("1ms..2ms has no effect")
    };
    assert!(warns("network.delay.exponential=5ms"));
    assert!(!warns("network.delay.uniform.1=5ms"));
}

#[test]
fn errors_name_their_key_in_the_words_of_scenarios() {
    let models = netsplit_models::all();
    let keys = "network.delay network.delay.log_normal network.delay.uniform.2 client client.arrivals client.backoff.jitter \
                client.arrivals.bursty workload.keys.zipf mistake mistake.none seed.x storage.sync_latency.x";
    let of_parser =
        ["struct ", "variant", "wanted", "map", "sequence", "unexpected key", "duplicate key", "found"];

    for key in keys.split(' ') {
        for value in ["-1", "open", "{ x = 1 }", "{ a = 1, b = 2 }", "[true]"] {
            let error = read_text(&models, "model = 'raft'", &[&format!("{key}={value}")]).err().expect(key);
            assert!(error.contains(key) && !of_parser.iter().any(|word| error.contains(word)), "{error}");
        }
    }

    // A line can have several keys.
    for (line, expected) in [
        ("network = { ordered = 1, delay = '1ms' }", "s.toml:3: network.ordered: "),
        ("parameters.client = { attempts = 'x' }", "s.toml:3: client.attempts: "),
        ("faults = [{ at = 1, crash = 'a' }]", "s.toml:3: faults.0.at: "),
        ("model = 'abd'", "s.toml:3: the key model is set twice"),
    ] {
        let error = read_text(&models, &format!("model = 'raft'\n{line}"), &[]).err().expect(line);
        assert!(error.starts_with(expected), "{error}");
    }
}

#[test]
fn a_fraction_of_too_few_nodes_says_so() {
    let directory = empty_directory("fraction");
    let error =
        |nodes: &str| run(&directory, &["abd", "--set", "replicas=2", "--fault", &format!("crash {nodes}")]);

    assert!(
        error("replica:20%").contains("faults.0.crash: \"replica:20%\": 20% of 2 rounds down to no node")
    );
    assert!(error("replica:3").contains("expected a number from 1 to 2"));
    assert!(error("replcia:50%").contains("did you mean \"replica\"?"));
}
