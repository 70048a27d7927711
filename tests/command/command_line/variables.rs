//! Variables of scenarios: formulas, sets of settings, and their errors.

use crate::support::{Output, empty_directory, netsplit, netsplit_line};
use std::fs;
use std::path::{Path, PathBuf};

const COMMIT: &str = r#"model = "two-phase-commit"
duration = "= 200 * delay"
storage.sync_latency = "0ms"
network.delay = "= delay"

[variables]
delay = "5ms"
patience = "= 5 * delay"
n = 2

[variables.start]
"at a participant" = { hops = 6 }
"at the coordinator" = { start_at = "coordinator", hops = 4 }

[parameters]
participants = "= n + 1"
vote_timeout = "= patience"
client_timeout = "= 4 * patience"
inquiry_interval = "= 4 * patience"
clients = 1
"#;

fn directory(name: &str, scenario: &str) -> PathBuf {
    let path = empty_directory(name);
    fs::write(path.join("it.toml"), scenario.replace("n = 2\n", "n = 2\nhops = 0\n")).expect("a file");
    path
}

fn run(directory: &Path, settings: &[&str]) -> Output {
    let flags = settings.iter().flat_map(|setting| ["--set", setting]);
    netsplit(directory, &Vec::from_iter(["run", "it.toml", "--json"].into_iter().chain(flags)))
}

#[test]
fn a_formula_gives_the_run_of_its_value() {
    let directory = directory("formulas", COMMIT);
    let plain = "run 2pc --json --duration 16s --delay 80ms --set storage.sync_latency=0ms --set participants=4 --set clients=1 \
                 --set vote_timeout=400ms --set client_timeout=1.6s --set inquiry_interval=1.6s --set start_at=coordinator";
    let expected = netsplit_line(&directory, plain).assert_code(0).json()["digest"].clone();

    let with = |settings: &[&str]| run(&directory, settings).assert_code(0).json()["digest"].clone();
    assert_eq!(with(&["delay=80ms", "n=3", "start=at the coordinator"]), expected);
    assert_ne!(with(&["delay=80ms", "n=3"]), expected);
    // A flag takes precedence over a formula.
    assert_eq!(with(&["delay=80ms", "participants=4", "start_at=coordinator"]), expected);

    let conflict = run(&directory, &["start_at=participant", "start=at the coordinator"]);
    conflict
        .assert_code(2)
        .assert_contains("--set start_at=participant: the variable start also sets start_at, at it.toml:14");
}

#[test]
fn figures_and_references_take_the_names_of_variables() {
    let directory = directory("sweep", COMMIT);
    let sweep = [
        "sweep",
        "it.toml",
        "--seeds=1",
        "--search-states=0",
        "--vary=delay=10ms,40ms,80ms",
        "--vary=start",
        "--out=out",
    ];
    let plot = "--plot=name=f,x=delay,y=mean,lines=start,reference=theory: hops * delay";
    netsplit(&directory, &[&sweep[..], &[plot]].concat()).assert_code(0);

    let read = |file: &str| fs::read_to_string(directory.join("out").join(file)).expect(file);
    assert!(
        read("f.csv").contains("80ms,at a participant,480,")
            && read("f.csv").contains("80ms,at the coordinator,320,")
    );
    let svg = read("f.svg");
    assert!(
        [">Delay (ms)<", ">at a participant<", ">at the coordinator<", ">theory<"]
            .iter()
            .all(|it| svg.contains(it))
    );

    // Each line has a dashed curve in a darker shade of its colour, which runs through its points.
    let points = |colour: &str| {
        let lines = svg.lines().filter(|line| {
            line.starts_with("<polyline") && line.contains(&format!("{colour}\" stroke-width=\"3"))
        });
        let lists = lines.filter_map(|line| line.split("points=\"").nth(1)?.split('"').next());
        let pairs = lists.flat_map(str::split_whitespace).filter_map(|pair| pair.split_once(','));
        Vec::from_iter(pairs.map(|(x, y)| [x, y].map(|it| it.parse::<f64>().expect("a number"))))
    };
    for (line, curve) in [("#0072B2", "#004C76"), ("#D55E00", "#8E3E00")] {
        let [[x0, y0], _, [x1, y1]] = points(line)[..] else { panic!("expected three points") };
        let is_on_line = |[x, y]: &[f64; 2]| (y - y0 - (x - x0) * (y1 - y0) / (x1 - x0)).abs() < 0.3;
        assert!(points(curve).len() > 20 && points(curve).iter().all(is_on_line), "{curve}");
    }

    let wrong = netsplit(&directory, &[&sweep[..], &["--plot=y=mean,reference=6 * dealy"]].concat());
    wrong.assert_code(2).assert_contains("unknown variable \"dealy\"; did you mean \"delay\"?");
}

#[test]
fn an_axis_has_the_unit_of_its_variable() {
    let scenario = "model = \"queue\"\nduration = \"2s\"\nnetwork.loss_probability = \"= loss\"\n\
                    parameters.arrivals = \"= 1 / rate\"\nvariables = { rate = \"10/s\", loss = 0 }";
    let directory = directory("units", scenario);
    for (varied, label) in [("rate=5/s,600/min,20/s", ">Rate (1/s)<"), ("loss=0%,2%", ">Loss (%)<")] {
        let flags = "--seeds 1 --search-states 0 --plot name=f,y=throughput,reference=2*rate --out out";
        netsplit_line(&directory, &format!("sweep it.toml --vary {varied} {flags}")).assert_code(0);
        let svg = fs::read_to_string(directory.join("out/f.svg")).expect("a figure");
        assert!(svg.contains(label) && svg.contains(">2*rate<"), "{varied}");
    }
}

#[test]
fn a_figure_against_a_variable_can_have_the_name_of_a_preset() {
    let scenario =
        "model = 'queue'\nduration = '2s'\nparameters.arrivals = '= 50ms / load'\nvariables.load = 0.5";
    let directory = directory("preset", scenario);
    netsplit_line(&directory, "sweep it.toml --seeds 1 --search-states 0 --vary load=0.2,0.8 --out out")
        .assert_code(0);
    assert!(
        directory.join("out/latency-against-load.svg").exists() && directory.join("out/index.html").exists()
    );
}

#[test]
fn errors_name_the_formula_and_its_line() {
    for (old, new, expected) in [
        (
            "= 5 * delay",
            "= 5 * patience",
            "it.toml:8: the formula `5 * patience` of patience: the variables form a cycle: patience → patience",
        ),
        (
            "\"5ms\"",
            "\"= patience / 5\"",
            "it.toml:7: the formula `patience / 5` of delay: the variables form a cycle: delay → patience → delay",
        ),
        (
            "= 5 * delay",
            "= 5 + delay",
            "it.toml:8: the formula `5 + delay` of patience: `+` needs equal units",
        ),
        ("= n + 1", "= m + 1", "it.toml:17: the formula `m + 1`: unknown variable \"m\""),
        ("= n + 1", "= n / 4", "it.toml:17, where the formula `n / 4` is 0.5: participants: "),
        ("= n + 1", "= n / 0", "it.toml:17: the formula `n / 0`: its value is inf"),
        ("= patience", "= n", "it.toml:18, where the formula `n` is 2: vote_timeout: "),
        ("= patience", "= 1 / delay", "it.toml:18, where the formula `1 / delay` is \"200/s\": vote_timeout"),
        ("= patience", "patience", "it.toml:18, where `patience` is a text, since a formula begins with =: "),
        ("n = 2", "attempts = 9\nn = 2", "it.toml:9: the variable attempts does not set the parameter"),
        ("n = 2", "other.a = { hops = 1 }\nn = 2", "the variable other also sets hops"),
        ("= patience", "= start", "start chooses settings"),
        (
            "hops = 6",
            "participans = 6",
            "it.toml:13: unknown key \"participans\"; did you mean \"participants\"?",
        ),
        (
            "[parameters]",
            "[[variables.f.a.faults]]\n[parameters]",
            "it.toml:16: in a set of settings, expected a list",
        ),
        ("n = 2", "seed = 3\nn = 2", "it.toml:9: the variable \"seed\" has the name of a key"),
    ] {
        run(&directory("errors", &COMMIT.replacen(old, new, 1)), &[])
            .assert_code(2)
            .assert_contains(expected);
    }

    let directory = directory("errors", COMMIT);
    for (setting, expected) in [
        ("start=at the cordinator", "did you mean \"at the coordinator\"?"),
        ("hops=3", "--set hops=3: no key depends on the variable hops"),
        ("delay=10", "--set delay=10: delay is a number: expected a duration"),
        ("patince=1s", "did you mean \"patience\"?"),
    ] {
        run(&directory, &[setting]).assert_code(2).assert_contains(expected);
    }
    netsplit_line(&directory, "sweep it.toml --vary n").assert_code(2).assert_contains("expected KEY=A,B,C");
}

#[test]
fn a_failure_of_a_scenario_with_variables_replays() {
    let scenario = "model = \"paxos\"\nduration = \"2s\"\nnetwork.delay = \"= hop\"\nvariables.hop = \"1ms\"\n\
                    plots = [\"kind=cdf, reference=hop / 1ms\"]";
    let directory = directory("replay", scenario);
    let failed =
        netsplit_line(&directory, "run it.toml --set hop=100ms --set timeout=200ms --json --no-shrink");
    let file = failed.assert_code(1).json()["failure_file"].as_str().expect("a file").to_string();
    fs::remove_file(directory.join("it.toml")).expect("the scenario");
    netsplit(&directory, &["replay", &file]).assert_code(0).assert_contains("a value is chosen");
}

#[test]
fn a_text_is_no_formula_without_variables() {
    let directory = directory("plain", "model = \"paxos\"\nduration = \"= 2 * 1s\"\n");
    run(&directory, &[]).assert_code(2).assert_contains("a formula needs a section [variables]");
}
