//! The first figure of `netsplit plot` is fit for a slide: it and its table show what was asked, in English.

use crate::support::{Output, empty_directory, netsplit_line, netsplit_quoted};
use netsplit::internal::figures::{Key, SweepData, Table};
use netsplit::observe::metrics::Words;
use netsplit::plot::{Measure, Plot, Runs};
use netsplit::simulation::time::seconds;
use netsplit_scenario::internal::file::Content;
use netsplit_scenario::internal::models::Registry;
use std::fs;
use std::path::PathBuf;

struct Plotted {
    output: Output,
    out: PathBuf,
}

/// Runs `netsplit plot` with arguments that may have quotes.
fn plot(name: &str, arguments: &str) -> Plotted {
    let directory = empty_directory(&format!("slides-{name}"));
    let output = netsplit_quoted(&directory, &format!("plot {arguments} --out out"));
    Plotted { output, out: directory.join("out") }
}

impl Plotted {
    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.out.join(file)).unwrap_or_else(|_| panic!("no {file}: {:?}", self.output))
    }

    /// Returns the texts of a figure, joined by spaces.
    fn texts(&self, figure: &str) -> String {
        let svg = self.read(&format!("{figure}.svg"));
        let texts = svg.split("<text").skip(1).filter_map(|element| element.split(['>', '<']).nth(1));
        Vec::from_iter(texts.map(str::trim)).join(" ")
    }

    /// Returns the lines of the table in the terminal, each with its cells.
    fn table(&self) -> Vec<Vec<&str>> {
        let table = self.output.stdout.split("\n\n").nth(1).expect("a table after the heading");
        table
            .lines()
            .map(|line| line.split("  ").map(str::trim).filter(|it| !it.is_empty()).collect())
            .collect()
    }

    fn column(&self, figure: &str, name: &str) -> Vec<f64> {
        let csv = self.read(&format!("{figure}.csv"));
        let place = csv.lines().next().unwrap().split(',').position(|it| it == name).expect(&csv);
        csv.lines().skip(1).map(|line| line.split(',').nth(place).unwrap().parse().unwrap()).collect()
    }
}

#[test]
fn the_table_has_the_keys_and_the_measures_of_the_figure_in_its_words_and_units() {
    let plotted =
        plot("table", "dynamo --seeds 1 --duration 2s --vary read_quorum=1,3 --plot name=it,y=p90,y_unit=s");
    let table = plotted.table();
    assert_eq!(table[0], ["read_quorum", "Latency, p90 (s)"]);
    let words = ["Read quorum", table[0][1]];
    assert!(words.iter().all(|heading| plotted.texts("it").contains(heading)));
    for (row, milliseconds) in table[1..].iter().zip(plotted.column("it", "p90_ms")) {
        assert!((row[1].parse::<f64>().unwrap() * 1e3 / milliseconds - 1.0).abs() < 0.005, "{row:?}");
    }
    assert!(!plotted.output.stdout.to_lowercase().contains("availab"), "{:?}", plotted.output);

    let page = plotted.read("index.html");
    let data: serde_json::Value =
        serde_json::from_str(page.split("id=\"data\">").nth(1).unwrap().split("</script>").next().unwrap())
            .unwrap();
    let unexplained = data["table"].as_array().unwrap().iter().filter(|column| column["meaning"].is_null());
    assert_eq!(Vec::from_iter(unexplained.map(|column| column["name"].as_str().unwrap())), words);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_table_follows_groups_distributions_and_new_names() {
    for (flags, headings) in [
        ("--plot kind=cdf", &["Latency, p50 (ms)", "Latency, p99 (ms)"][..]),
        ("--plot x=time,y=throughput", &["Throughput (ops/s)"]),
        ("--plot x=operation,y=mean", &["Mean latency, Read (ms)", "Mean latency, Write (ms)"]),
        ("--plot 'x=time,y=mean,of=time until visible'", &["Mean time until visible (ms)"]),
        ("--plot 'x=time,y=[errors,stale-reads],rename=errors: lost'", &["Lost (%)", "Stale reads (%)"]),
        (
            "--vary delay=1ms,9ms --plot 'x=p50,y=messages,y_label=Cost'",
            &["delay", "Median latency (ms)", "Cost"],
        ),
        ("--fault 'pause replica-0 at 0s' --vary faults.0.for=1ms,9ms --plot y=p50", &["Pause duration"]),
    ] {
        assert_eq!(plot("headings", &format!("dynamo --seeds 1 --duration 1s {flags}")).table()[0], headings);
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn models_nodes_and_outcomes_have_their_words() {
    let sides = "replica-0 client-0 | the rest,replica-0 replica-1 client-0 | the rest";
    let partitions =
        format!("abd --fault 'partition replica-0 | the rest at 0s' --vary 'faults.0.partition={sides}'");
    for (arguments, expected) in [
        ("2pc --vary participants=2,3 --plot y=p50", "Two-phase commit: latency against participants"),
        (
            "calls --vary fan_out=1,2 --plot y=unanswered",
            "Service calls: late or unanswered requests against fan-out",
        ),
        ("abd --vary model=abd,multi-paxos --plot y=p50", "ABD Multi-Paxos"),
        ("abd --vary model=abd,multi-paxos --plot 'y=p50,rename=multi-paxos: leader'", "ABD leader"),
        ("2pc --vary participants=2,3 --plot 'y=max,of=time in doubt'", "Longest time in doubt (ms)"),
        ("raft --vary pre_vote=true,false --plot kind=cdf", "PreVote on"),
        ("abd --fault 'crash replica-0 at 0s' --vary faults.0.at=0s,1ms --plot y=p50", "Time of the crash"),
        (
            "abd --fault 'crash replica-0 replica-1 at 0s' --vary replicas=3,5 --plot y=p50",
            "No value for replicas 3",
        ),
        ("multi-paxos --fault 'pause @follower at 800ms' --plot x=time,y=throughput", "pause replica-"),
        ("raft --plot x=time,y=throughput", "warm-up"),
        (
            "raft --vary replicas=4,7 --vary model=raft,hotstuff --plot y=messages",
            "No value for Fast-HotStuff:",
        ),
        ("calls_tail --vary hedging_delay=0s,50ms --plot y=p50", "no hedging"),
        ("calls_tail --set fan_out=1 --plot kind=cdf", "Service calls: distribution of the latency"),
        ("2pc --vary model=2pc,3pc,paxos-commit --plot y=errors", "Aborts by faults or conflicts (%)"),
        ("mm1 --set warm_up=0s --vary capacity=1,2 --plot y=errors", "Refused jobs (%)"),
        ("dynamo --vary read_quorum=1,2 --plot kind=cdf,lines=operation", "read quorum 1, Write"),
        (&format!("{partitions} --plot y=availability"), "2 replicas and 1 client"),
    ] {
        let texts = plot("words", &format!("{arguments} --seeds 1 --duration 1s --plot name=it")).texts("it");
        assert!(texts.contains(expected), "{texts}");
    }
}

#[track_caller]
fn assert_is_english(text: &str) {
    const RAW: [&str; 12] =
        ["mm1", "abd", "arq", "qos", "msl", "rto", "ttl", "cwnd", "ssthresh", "fcfs", "srpt", "insync"];
    let has_path = text.split('.').skip(1).any(|rest| rest.starts_with(char::is_alphabetic));
    let has_raw_word = text.split([' ', ':', ',']).any(|word| RAW.contains(&word));
    assert!(
        !text.is_empty() && !text.contains(['_', '=', '"', '{', '[']) && !has_path && !has_raw_word,
        "{text}"
    );
}

#[test]
fn no_model_measure_or_key_has_a_raw_identifier() {
    let expected = Measure::named("?").unwrap_err();
    let measures = Vec::from_iter(expected.split([' ', ',']).filter_map(|word| Measure::named(word).ok()));
    assert!(measures.len() > 20, "{expected}");

    for model in netsplit_models::all().iter().filter(|model| !model.runs_programs()) {
        let words = Words::from_iter(model.words());
        let system = words.get(&format!("model={}", model.name())).expect("a title");
        let mut runs = Runs::new(&[], seconds(1), None);
        runs.set_words(&words);

        let mut keys = vec![Key { name: "model".to_string(), values: vec![model.name().to_string()] }];
        let parameters = model.parameters(None).unwrap();
        keys.extend(parameters.iter().map(|it| Key { name: it.name.clone(), values: it.choices.clone() }));
        let common =
            ["client.timeout", "workload.read_share", "storage.sync_latency", "network.delay.exponential"];
        keys.extend(
            Content::names()
                .into_iter()
                .chain(common)
                .map(|name| Key { name: name.to_string(), values: Vec::new() }),
        );

        for key in &keys {
            let sweep = SweepData { title: "", keys: std::slice::from_ref(key), settings: vec![&runs] };
            let values = Vec::from_iter(key.values.iter().map(|value| value.trim_matches('"')));
            let (heading, values) = Table::default().names(&sweep, key, &values);
            values.iter().chain([&heading]).for_each(|text| assert_is_english(text));
            assert_is_english(&sweep.title_of(&Plot::new(key.name.as_str(), Measure::Mean), system).unwrap());
        }

        let own = model.anomaly_gauges().into_iter().map(|name| Measure::Gauge(name.to_string()));
        let sweep = SweepData { title: "", keys: &keys[..1], settings: vec![&runs] };
        for measure in measures.iter().cloned().chain(own) {
            assert_is_english(&measure.label_in(&words));
            assert_is_english(&sweep.title_of(&Plot::new("model", measure), system).unwrap());
        }

        // A misspelt declaration would have no effect.
        for (typed, _) in model.words() {
            let name = typed.split('=').next().unwrap();
            assert!(name == "y" || keys.iter().any(|key| key.name == name), "{}: {typed}", model.name());
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_figure_of_availability_says_what_ended_the_waits() {
    for (settings, expected) in [
        (
            "--set client.attempts=1",
            "Answers count within 1 s, but clients give up after one attempt of 200 ms.",
        ),
        ("--set client.timeout=100ms --set client.attempts=3", "clients give up after 3 attempts of 100 ms."),
        ("--vary client.attempts=1,9", "clients give up after 1 to 9 attempts of 200 ms."),
        ("--set client.timeout=100ms", "Requests answered within 1 s (%)"),
        ("--set client.timeout=200ms --set deadline=150ms", "Requests answered within 150 ms (%)"),
    ] {
        let crash = "--fault 'crash replica-0 replica-1 at 1s for 2s'";
        let arguments =
            format!("raft --seeds 1 --duration 4s {crash} {settings} --plot name=it,x=time,y=availability");
        let texts = plot("waits", &arguments).texts("it");
        assert!(texts.contains(expected), "{settings}: {texts}");
        assert_ne!(texts.contains("give up"), texts.contains("answered within"), "{settings}: {texts}");
    }
}

#[test]
fn a_figure_of_availability_says_how_failures_and_refusals_count() {
    for (settings, expected) in [
        ("2pc --set refusal_percent=50", "Aborts by a no vote count as answered."),
        ("mm1 --set warm_up=0s --set capacity=1", "Refused jobs do not count as answered."),
        ("2pc", ""),
    ] {
        let arguments = format!("{settings} --seeds 1 --duration 1s --plot name=it,x=time,y=availability");
        let texts = plot("negative", &arguments).texts("it");
        assert!(texts.contains(expected), "{texts}");
        assert_eq!(texts.contains("as answered"), !expected.is_empty(), "{texts}");
    }
}

#[test]
fn a_patient_client_does_not_make_the_first_election_an_outage() {
    for model in ["raft", "multi-paxos"] {
        let arguments =
            format!("{model} --seeds 6 --vary client.timeout=2s,3s --plot name=it,y=availability");
        assert_eq!(plot("patient", &arguments).column("it", "availability"), [1.0, 1.0], "{model}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_knee_has_a_linear_axis_unless_that_hides_a_line() {
    let ticks = |keys: &str| {
        let arguments = format!("mm1 --seeds 1 --set overload=true {keys} --plot name=it,y=mean");
        plot("knee", &arguments).texts("it")
    };
    let knee = "--vary utilization=0.1,0.5,0.8,1.1";
    assert!(ticks(knee).contains(" 2000 3000 "), "{}", ticks(knee));

    let hidden = "--vary utilization=0.1,0.5,0.8,1.1 --vary capacity=10,500";
    assert!(ticks(hidden).contains(" 10 20 50 100 "), "{}", ticks(hidden));
}

#[test]
fn a_backlog_drains_on_a_linear_axis() {
    let settings = "--duration 20s --set warm_up=0s --set availability_window=250ms --fault 'pause station at 5s for 3s'";
    let ticks = |keys: &str| {
        plot("drain", &format!("mm1 --seeds 1 {settings} --plot name=it,x=time,y=p50{keys}")).texts("it")
    };
    assert!(ticks("").contains("0 500 1000 1500"), "{}", ticks(""));
    assert!(ticks(",y_scale=log").contains("10 20 50 100"), "{}", ticks(",y_scale=log"));
}

/// In M/M/1, a job waits at most t with the probability 1 - ρ exp(-(1 - ρ) t / s).
#[test]
fn the_availability_of_a_named_duration_is_the_fraction_within_the_deadline() {
    let of = |name: &str| format!("--plot 'name={name},y={name},of=waiting time'");
    let figures = ["availability", "unanswered"].map(of).join(" ");
    let plotted =
        plot("duration", &format!("mm1 --seeds 4 --set utilization=0.5 --vary deadline=5ms,30ms {figures}"));
    assert!(plotted.texts("availability").contains("Waiting time within 5 ms to 30 ms (%)"));

    let [within, late] = [("availability", "availability"), ("unanswered", "unanswered_share")]
        .map(|(figure, column)| plotted.column(figure, column));
    for (row, theory) in [0.611, 0.888].into_iter().enumerate() {
        assert!((within[row] - theory).abs() < 0.02, "{within:?}");
        assert!((within[row] + late[row] - 1.0).abs() < 1e-6);
    }
}

#[test]
fn a_named_duration_that_is_late_is_an_outage_while_it_runs() {
    let of = |name: &str| format!("--plot 'name={name},y={name},of=time without a leader'");
    let figures = ["time-served", "longest-outage", "p100"].map(of).join(" ");
    let crash = "--fault 'crash replica-0 replica-1 replica-2 at 3s for 1s' --vary faults.0.for=100ms,2s";
    let plotted = plot("outage", &format!("raft --seeds 1 --set warm_up=0s {crash} {figures}"));

    let longest = plotted.column("p100", "p100_ms");
    assert!(longest[0] < 1_000.0 && longest[1] > 2_000.0, "{longest:?}");
    let outages = plotted.column("longest-outage", "longest_outage_ms");
    assert!(outages[0] == 0.0 && (outages[1] - longest[1]).abs() < 1.0, "{outages:?}");
    let served = plotted.column("time-served", "time_served");
    assert!(served[0] == 1.0 && (served[1] - (1.0 - longest[1] / 10_000.0)).abs() < 0.001, "{served:?}");
}

#[test]
fn a_figure_that_cannot_be_drawn_is_refused_before_the_runs() {
    for (description, expected) in [
        ("y=throughput,of=waiting_time", "has no throughput"),
        ("y=mean,y_unit=%", "expected a unit of time"),
        ("y=mean,y_range=[5,1]", "expected two ascending numbers"),
        ("y=mean,size=[4,3]", "An inch has 72 points"),
        ("y=mean,rename=fast", "expected \"OLD: NEW\""),
        ("y=mean,x_names=[few,many]", "this axis has numbers"),
        ("y=mean,lines=side", "needs a partition"),
        ("y=mean,lines=region", "needs clients that a topology places"),
        ("y=mean,of=waiting-time", "did you mean \"waiting time\"?"),
        ("y=gauge:queue-length", "did you mean \"queue length\"?"),
    ] {
        let directory = empty_directory("slides-refused");
        let line =
            format!("plot mm1 --seeds 10 --duration 20s --vary servers=1,2 --plot {description} --out out");
        let output = netsplit_line(&directory, &line);
        assert!(output.assert_code(2).assert_contains(expected).stdout.is_empty(), "{output:?}");
        assert!(!directory.join("out").exists(), "{description}");
    }
}
