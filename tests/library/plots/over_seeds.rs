//! Tests of the figures of sweeps.

use super::{Run, assert_nothing_overlaps, assert_well_formed, partition, preset, scattered, texts};
use netsplit::fault::Fault;
use netsplit::internal::figures;
use netsplit::internal::figures::{Key, SweepData};
use netsplit::observe::record::What;
use netsplit::plot::{Drawing, Runs};
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::simulation::NodeId;
use netsplit::simulation::time::Duration;

fn suitable_for(sweep: &SweepData) -> Vec<&'static str> {
    figures::suitable(sweep, sweep.keys.iter().any(|key| figures::sets_load(&key.name)))
}

/// Returns runs of ten seconds that invoke `load` operations per second. Either all operations succeed and some reads
/// are stale, or operations fail during the crash. The crash is at the same time in all runs, the partition is not.
pub fn runs(values: &[&str], load: u64, stale: bool, seeds: impl Iterator<Item = u64>) -> Runs {
    let values: Vec<String> = values.iter().map(|value| value.to_string()).collect();
    let mut runs = Runs::new(&values, seconds(10), Some(seconds(1)));
    for seed in seeds {
        let mut run = Run::new();
        run.fault(milliseconds(100 * seed), &partition());
        run.fault(milliseconds(100 * seed + 50), &Fault::Heal);
        run.fault(seconds(4), &Fault::Crash(NodeId::new(0)));
        run.fault(seconds(6), &Fault::Restart(NodeId::new(0)));
        for index in 0..10 * load {
            let invoked = milliseconds(1000 * index / load);
            let latency = microseconds(1000 * load + scattered(seed * 1000 + index) % 100_000);
            let down = (4..6).contains(&invoked.as_secs()) && !stale;
            let outcome = if down { Outcome::Unknown } else { Outcome::Ok };
            run.operation(invoked, Some((latency, outcome)));
        }
        runs.add(&run.metrics, Some(if stale { 0.1 + seed as f64 / 1000.0 } else { 0.0 }));
    }
    runs
}

/// Returns the rows of a table without the ends of bands, after checking that these are on both sides of their value.
fn values(csv: &str) -> Vec<String> {
    let head = Vec::from_iter(csv.lines().next().expect("a header").split(','));
    let row = |line: &str| {
        let mut cells = Vec::from_iter(line.split(','));
        for low in (0..head.len()).rev().filter(|at| head[*at].contains("low")) {
            if let [Ok(value), Ok(low), Ok(high)] = [low - 1, low, low + 1].map(|at| cells[at].parse::<f64>())
            {
                assert!(low < high && (low..=high).contains(&value), "{line}");
            }
            cells.drain(low..low + 2);
        }
        cells.join(",")
    };
    csv.lines().skip(1).map(row).collect()
}

pub fn key(name: &str, values: &[&str]) -> Key {
    Key { name: name.to_string(), values: values.iter().map(|value| value.to_string()).collect() }
}

#[test]
fn a_line_for_each_setting_has_its_name_and_the_faults_of_all_runs() {
    let settings = [runs(&["abd"], 20, false, 0..8), runs(&["dynamo"], 20, true, 0..8)];
    let keys = [key("model", &["abd", "dynamo"])];
    let sweep = SweepData { title: "Two stores", keys: &keys, settings: settings.iter().collect() };
    let suitable =
        ["latency-cdf", "latency-over-time", "availability", "throughput", "availability-against-staleness"];
    assert_eq!(suitable_for(&sweep), suitable);
    for name in suitable {
        let figure = sweep.draw(&preset(name)).expect(name);
        assert_well_formed(&figure.svg());
        assert_nothing_overlaps(&figure.svg());
        for text in ["Two stores", "abd", "dynamo"] {
            assert!(figure.svg().contains(text), "{name}: {text}");
        }
        let over_time = ["latency-over-time", "availability", "throughput"].contains(&name);
        assert_eq!(figure.svg().contains("crash replica-0"), over_time, "{name}");
        assert!(!figure.svg().contains("partition"), "{name}: what is drawn is different in each run");
    }
    let availability = sweep.draw(&preset("availability")).expect("a figure").csv;
    assert!(availability.starts_with("model,window_start_s,share,share_low,share_high,seeds\n"));
    assert_eq!(
        [0, 4, 14].map(|row| values(&availability).remove(row)),
        ["abd,0,1,8", "abd,4,0,8", "dynamo,4,1,8"]
    );
    let trade = sweep.draw(&preset("availability-against-staleness")).expect("a figure").csv;
    assert!(trade.starts_with(
        "model,stale_share,stale_low,stale_high,availability,availability_low,availability_high\n"
    ));
    assert_eq!(values(&trade), ["abd,0,0.8", "dynamo,0.1035,1"]);
    // Without a successful operation there is no latency.
    let latency = sweep.draw(&preset("latency-over-time")).expect("a figure").csv;
    assert!(!latency.contains("\nabd,4,") && latency.contains("\ndynamo,4,"), "{latency}");
}

#[test]
fn the_order_of_runs_changes_no_figure() {
    let figures = |seeds: Vec<u64>| {
        let runs = runs(&[], 20, true, seeds.into_iter());
        let sweep = SweepData { title: "Title", keys: &[], settings: vec![&runs] };
        let names = suitable_for(&sweep);
        names.into_iter().map(|name| sweep.draw(&preset(name)).expect(name)).collect::<Vec<_>>()
    };
    assert_eq!(figures(vec![1, 2, 3, 4, 5, 6, 7]), figures(vec![7, 3, 1, 5, 2, 6, 4]));
}

#[test]
fn percentiles_are_ordered_by_the_measured_load() {
    let settings = [runs(&["3"], 30, true, 0..6), runs(&["1"], 10, true, 0..6)];
    let keys = [key("clients", &["3", "1"])];
    let sweep = SweepData { title: "Load", keys: &keys, settings: settings.iter().collect() };
    let figure = sweep.draw(&preset("latency-against-load")).expect("a figure");
    assert_nothing_overlaps(&figure.svg());
    let cells: Vec<Vec<&str>> = figure.csv.lines().map(|line| line.split(',').collect()).collect();
    assert_eq!(cells[0][..5], ["clients", "invocations_per_s", "p50_ms", "p50_low_ms", "p50_high_ms"]);
    assert_eq!((&cells[1][..2], &cells[2][..2]), (&["1", "10"][..], &["3", "30"][..]));
    for text in ["p50", "p90", "p99", "Offered load (ops/s)", "95 % confidence"] {
        assert!(figure.svg().contains(text), "{text}");
    }
}

#[test]
fn a_heat_map_has_a_cell_with_its_number_for_each_pair_of_values() {
    let (across, up) = (["1", "2", "3"], ["{ exponential = \"40ms\" }", "20ms"]);
    let pairs = across.iter().flat_map(|one| up.iter().map(move |other| [*one, *other]));
    let settings: Vec<Runs> =
        pairs.enumerate().map(|(place, pair)| runs(&pair, 5 + place as u64, place > 2, 0..6)).collect();
    let keys = [key("clients", &across), key("think_time", &up)];
    let sweep = SweepData { title: "Two keys", keys: &keys, settings: settings.iter().collect() };
    for (name, cells) in [
        ("heat-map-availability", ["80", "100"]),
        ("heat-map-staleness", ["0", "10.2"]),
        ("heat-map-latency", ["ms", "1"]),
    ] {
        let figure = sweep.draw(&preset(name)).expect(name);
        assert_well_formed(&figure.svg());
        assert_nothing_overlaps(&figure.svg());
        let written: Vec<String> = texts(&figure.svg()).into_iter().map(|(text, _)| text).collect();
        for text in ["exponential 40 ms", "Clients"].into_iter().chain(cells) {
            assert!(written.iter().any(|all| all.contains(text)), "{name}: {text} is not in {written:?}");
        }
        assert_eq!(figure.csv.lines().count(), 7);
        assert!(figure.csv.contains("\n1,\"{ exponential = \"\"40ms\"\" }\","), "{}", figure.csv);
    }
}

#[test]
fn throughput_has_a_line_over_the_first_parameter_for_each_value_of_the_others() {
    let pairs = [["1", "a"], ["1", "b"], ["2", "a"], ["2", "b"]];
    let settings: Vec<Runs> =
        pairs.iter().zip([10, 20, 15, 40]).map(|(pair, load)| runs(pair, load, true, 0..6)).collect();
    let keys = [key("window", &["1", "2"]), key("protocol", &["a", "b"])];
    let sweep = SweepData { title: "Two keys", keys: &keys, settings: settings.iter().collect() };
    let figure = sweep.draw(&preset("throughput-against-parameter")).expect("a figure");
    assert_nothing_overlaps(&figure.svg());
    assert!(figure.csv.starts_with("window,protocol,operations_per_s,operations_low,operations_high\n"));
    // The last operations succeed after the end.
    assert_eq!(values(&figure.csv), ["1,a,9.983333333", "1,b,19.9", "2,a,14.966666667", "2,b,39.75"]);
    let written: Vec<String> = texts(&figure.svg()).into_iter().map(|(text, _)| text).collect();
    assert!(["Window", "a", "b"].iter().all(|text| written.iter().any(|all| all == text)), "{written:?}");
}

#[test]
fn forty_settings_of_long_names_still_have_a_readable_key() {
    let names: Vec<String> = (0..40).map(|index| format!("a setting with the number {index}")).collect();
    let settings: Vec<Runs> = names.iter().map(|name| runs(&[name], 2, true, 0..2)).collect();
    let keys = [key("setting", &names.iter().map(String::as_str).collect::<Vec<_>>())];
    let sweep = SweepData { title: "Many", keys: &keys, settings: settings.iter().collect() };
    let figure = sweep.draw(&preset("availability")).expect("a figure");
    assert_nothing_overlaps(&figure.svg());
    let written = Vec::from_iter(texts(&figure.svg()).into_iter().map(|(text, _)| text));
    assert!(names.iter().all(|name| written.contains(name)), "{written:?}");
    assert_eq!(suitable_for(&sweep), ["availability-against-staleness"]);
}

#[test]
fn a_figure_without_data_says_so() {
    let nothing = Runs::new(&["1".to_string()], seconds(1), Some(seconds(1)));
    let other = Runs::new(&["1".to_string(), "2".to_string()], seconds(1), Some(seconds(1)));
    let (one, two) = ([key("a", &["1"])], [key("a", &["1"]), key("b", &["2"])]);
    for name in figures::names() {
        let (keys, runs) = if name.starts_with("heat") { (&two[..], &other) } else { (&one[..], &nothing) };
        let figure =
            SweepData { title: "Title", keys, settings: vec![runs] }.draw(&preset(name)).expect(name);
        assert_well_formed(&figure.svg());
        assert!(
            figure.why_empty.is_some_and(|why| figure.svg().contains(&format!(">{why}</text>"))),
            "{name}"
        );
    }
}

#[test]
fn a_figure_that_does_not_apply_says_what_it_needs() {
    let error = |name: &str, keys: &[Key]| figures::check(&preset(name), keys).expect_err(name).to_string();
    let two = [key("a", &["1"]), key("b", &["1"])];
    assert_eq!(error("heat-map-latency", &[]), "the figure `heat-map-latency` needs two varied keys");
    assert!(error("latency-against-load", &[key("model", &["abd", "dynamo"])]).contains("numbers"));
    assert!(error("pie", &two).starts_with("unknown figure `pie`: expected one of latency-cdf, "));
    assert_eq!(
        figures::check(&preset("latency-against-load"), &[key("a", &["{ constant = \"1ms\" }", "2"])])
            .as_deref(),
        Ok("latency-against-load")
    );
}

/// Returns runs in which the only operation never ends.
fn without_an_end(value: &str) -> Runs {
    let mut runs = Runs::new(&[value.to_string()], seconds(10), Some(seconds(1)));
    for _ in 0..6 {
        let mut run = Run::new();
        run.operation(Duration::ZERO, None);
        runs.add(&run.metrics, None);
    }
    runs
}

fn figure(name: &str, key: Key, settings: &[Runs]) -> Drawing {
    let sweep = SweepData { title: "Load 0.8", keys: &[key], settings: settings.iter().collect() };
    let figure = sweep.draw(&preset(name)).expect(name);
    assert_well_formed(&figure.svg());
    assert_nothing_overlaps(&figure.svg());
    figure
}

#[test]
fn percentiles_among_the_operations_that_timed_out_are_arrows() {
    let load = |light: bool| {
        let settings = [runs(&["1"], 10, light, 0..6), runs(&["3"], 30, true, 0..6)];
        figure("latency-against-load", key("clients", &["1", "3"]), &settings)
    };
    let (timeouts, all) = (load(false), load(true));
    assert!(timeouts.svg().contains("timed out") && !timeouts.svg().contains("% available"));
    assert!(!all.svg().contains("timed out"));

    // A fifth of the operations time out, which includes p90 and p99.
    assert_eq!(timeouts.csv.matches(",inf,").count(), 2);
    let rows: Vec<&str> = timeouts.csv.lines().collect();
    assert!(rows[0].ends_with(",p99_high_ms,availability,availability_low,availability_high"));
    let rows = values(&timeouts.csv);
    assert!(rows[0].ends_with(",0.8") && rows[1].ends_with(",1"), "{rows:?}");
}

#[test]
fn latency_against_load_is_suitable_if_the_key_sets_the_load() {
    let suits = |name: &str| {
        let keys = [key(name, &["1", "3"])];
        let settings = [runs(&["1"], 20, true, 0..2), runs(&["3"], 40, true, 0..2)];
        let sweep = SweepData { title: "Title", keys: &keys, settings: settings.iter().collect() };
        suitable_for(&sweep).contains(&"latency-against-load")
    };
    assert_eq!(["back_off", "clients", "client.arrivals.open"].map(suits), [false, true, true]);
}

#[test]
fn a_setting_in_which_nothing_ended_and_a_gap_are_named() {
    let back_off = || key("back_off", &["5ms", "80ms"]);
    for name in ["latency-cdf", "latency-over-time", "availability", "latency-against-load"] {
        let settings = [without_an_end("5ms"), runs(&["80ms"], 20, false, 0..6)];
        let figure = figure(name, back_off(), &settings);
        assert!(figure.svg().contains("5 ms: nothing finished"), "{name}");
        let gap = figure.svg().contains("gaps: nothing succeeded");
        assert_eq!(gap, name == "latency-over-time", "{name}: the crash leaves nothing to measure");
        assert_eq!(figure.svg().contains("Time (s)"), figure.csv.contains("window_start_s"));
    }
    let settings = [runs(&["5ms"], 20, true, 0..6), runs(&["80ms"], 20, true, 0..6)];
    let whole = figure("latency-over-time", back_off(), &settings);
    assert!(!whole.svg().contains("no line") && !whole.svg().contains("nothing"));
}

#[test]
fn better_cells_are_lighter_and_an_empty_cell_says_none() {
    let clients = ["1", "3"];
    let mut settings: Vec<Runs> = Vec::new();
    for (place, up) in ["a", "b"].iter().enumerate() {
        settings.push(runs(&["1", up], 5, place == 1, 0..6));
    }
    settings.push(runs(&["3", "a"], 90, true, 0..6));
    let none = Runs::new(&["3".to_string(), "b".to_string()], seconds(10), Some(seconds(1)));
    settings.push(none);
    let keys = [key("clients", &clients), key("kind", &["a", "b"])];
    let sweep = SweepData { title: "Two keys", keys: &keys, settings: settings.iter().collect() };
    // Checks the number in the lightest cell. The slowest setting takes more than 180 ms.
    for (name, best) in [("availability", 100.0..101.0), ("latency", 100.0..110.0), ("staleness", 0.0..0.1)] {
        let figure = sweep.draw(&preset(&format!("heat-map-{name}"))).expect(name);
        let svg = figure.svg();
        assert_nothing_overlaps(&svg);
        let inside = &texts(svg.split("#FDE725").nth(1).expect(name))[0].0;
        assert!(
            best.contains(&inside.trim_matches(['(', '*', ')']).parse().expect("a number")),
            "{name}: {inside}"
        );
        assert_eq!(texts(&figure.svg()).iter().filter(|(text, _)| text == "none").count(), 1, "{name}");
    }
}

#[test]
fn with_many_points_only_the_pareto_optimal_ones_are_labelled() {
    let names: Vec<String> = (0..13).map(|index| format!("q{index}")).collect();
    let trade = |count: usize| {
        // The first setting has no stale reads, the next two are equal and always available, the others are worse.
        let setting = |(place, name): (usize, &String)| runs(&[name], 20, (1..3).contains(&place), 0..1);
        let mut settings: Vec<Runs> = names[..count].iter().enumerate().map(setting).collect();
        for (place, name) in names[..count].iter().enumerate().skip(3) {
            settings[place] = Runs::new(std::slice::from_ref(name), seconds(10), Some(seconds(1)));
            let mut run = Run::new();
            run.operation(Duration::ZERO, Some((milliseconds(1), Outcome::Ok)));
            run.operation(seconds(1), Some((milliseconds(1), Outcome::Failed)));
            settings[place].add(&run.metrics, Some(0.2 + place as f64 / 100.0));
        }
        let keys = key("quorum", &names[..count].iter().map(String::as_str).collect::<Vec<_>>());
        figure("availability-against-staleness", keys, &settings).svg()
    };
    let written = |svg: &str| -> Vec<String> {
        texts(svg).into_iter().map(|(text, _)| text).filter(|text| text.starts_with('q')).collect()
    };
    assert_eq!(written(&trade(12)).len(), 12);
    assert_eq!(written(&trade(13)), ["q0", "q1 and 1 more"]);
    assert!(trade(13).contains("labelled: the Pareto front") && !trade(12).contains("named"));
}

#[test]
fn gauges_have_a_line_for_each_setting() {
    let setting = |value: &str, height: u64| {
        let mut runs = Runs::new(&[value.to_string()], seconds(4), Some(seconds(1)));
        for seed in 0..6 {
            let mut run = Run::new();
            run.line(milliseconds(500), 0, height);
            run.line(seconds(1), 1, height + seed);
            run.line(seconds(3), 1, 0);
            runs.add(&run.metrics, None);
        }
        runs
    };
    let settings = [setting("1", 2), setting("2", 10), without_an_end("3")];
    let figure = figure("gauges-over-time", key("clients", &["1", "2", "3"]), &settings);
    assert!(figure.csv.starts_with("clients,gauge,window_start_s,mean,mean_low,mean_high,seeds\n"));
    let expected = "1,line,0,1,6 1,line,1,6.5,6 1,line,2,6.5,6 1,line,3,2,6 \
                    2,line,0,5,6 2,line,1,22.5,6 2,line,2,22.5,6 2,line,3,10,6";
    assert_eq!(values(&figure.csv).join(" "), expected);
    for text in [">Queue length<", "Time (s)", "3: no values"] {
        assert!(figure.svg().contains(text), "{text}");
    }
    let keys = [key("clients", &["1", "2", "3"])];
    let sweep = SweepData { title: "Title", keys: &keys, settings: settings.iter().collect() };
    assert!(suitable_for(&sweep).contains(&"gauges-over-time"));
}

#[test]
fn settings_whose_lines_would_hide_each_other_have_panels() {
    let setting = |value: &str, height: u64| {
        let mut runs = Runs::new(&[value.to_string()], seconds(4), Some(seconds(1)));
        let mut run = Run::new();
        run.line(seconds(1), 0, height);
        runs.add(&run.metrics, None);
        runs
    };
    let vertical_axes = |heights: [u64; 2]| {
        let settings = [setting("a", heights[0]), setting("b", heights[1])];
        let svg = figure("gauges-over-time", key("policy", &["a", "b"]), &settings).svg();
        texts(&svg).iter().filter(|(text, _)| text == "0").count() - 1
    };
    assert_eq!([vertical_axes([2, 2]), vertical_axes([2, 1])], [2, 1]);
}

#[test]
fn the_second_gauge_has_a_dashed_line_in_the_colour_of_its_setting() {
    let setting = |value: Option<&str>| {
        let values: Vec<String> = value.into_iter().map(String::from).collect();
        let mut runs = Runs::new(&values, seconds(4), Some(seconds(1)));
        let mut run = Run::new();
        run.line(seconds(1), 0, 2);
        let node = NodeId::new(1);
        run.record(seconds(2), What::Gauge { node, name: "handed out", value: 1 });
        runs.add(&run.metrics, None);
        runs
    };
    let dashed = |figure: &Drawing, colour: &str| {
        let line = format!(r##"stroke="#{colour}""##);
        figure.svg().matches(&line).count() > 20
    };
    let settings = ["1", "2"].map(|value| setting(Some(value)));
    let varied = figure("gauges-over-time", key("clients", &["1", "2"]), &settings);
    assert!(dashed(&varied, "0072B2") && dashed(&varied, "D55E00"), "each setting has a dashed line");
    let alone = setting(None);
    let sweep = SweepData { title: "Title", keys: &[], settings: vec![&alone] };
    let alone = sweep.draw(&preset("gauges-over-time")).expect("a figure");
    assert!(!dashed(&alone, "0072B2") && !dashed(&alone, "D55E00"), "each count has a colour");
    for text in ["unacknowledged", "queue length", ">Count<"] {
        assert!(varied.svg().contains(text) && alone.svg().contains(text), "{text}");
    }
}

#[test]
fn a_gauge_against_another_has_a_point_for_each_setting() {
    let setting = |value: &str, height: u64| {
        let mut runs = Runs::new(&[value.to_string()], seconds(4), Some(seconds(1)));
        for _ in 0..6 {
            let mut run = Run::new();
            run.line(seconds(2), 0, height);
            run.record(seconds(3), What::Gauge { node: NodeId::new(1), name: "handed out", value: 8 });
            runs.add(&run.metrics, None);
        }
        runs
    };
    let settings = [setting("1", 2), setting("2", 10)];
    let figure = figure("gauge-against-gauge", key("clients", &["1", "2"]), &settings);
    let expected = "clients,line,line low,line high,handed out,handed out low,handed out high\n\
                    1,1,,,2,,\n2,5,,,2,,\n";
    assert_eq!(figure.csv, expected);
    assert_nothing_overlaps(&figure.svg());
    for text in ["Queue length", "Unacknowledged", "clients 2"] {
        assert!(figure.svg().contains(text), "{text}");
    }
}

#[test]
fn an_empty_summary_with_a_widened_window_takes_the_plain_one_of_saved_runs() {
    let saved = runs(&[], 1, false, 0..1);
    let mut merged = Runs::new(&[], seconds(10), Some(Duration::from_nanos(1)));
    assert!(format!("{merged:?}").contains("is_window_widened: true"));
    merged.merge(&saved);
    assert!(format!("{merged:?}").contains("window: Some(1s), is_window_widened: false"));
}
