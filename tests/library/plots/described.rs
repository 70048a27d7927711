//! Tests of descriptions: each key has its effect, bad ones are errors, and the numbers agree with closed forms.

use super::over_seeds::{key, runs};
use super::{Run, assert_nothing_overlaps, assert_well_formed, texts};
use netsplit::fault::Fault;
use netsplit::internal::figures;
use netsplit::internal::figures::SweepData;
use netsplit::plot::{Drawing, Measure, Plot, PlotError, Reference, Runs, Sweep};
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::simulation::NodeId;
use netsplit::simulation::time::Duration;
use std::sync::LazyLock;

/// Draws two designs under three loads. Only `b` is always available.
fn draw(plot: &Plot) -> Result<Drawing, PlotError> {
    static SETTINGS: LazyLock<Vec<Runs>> = LazyLock::new(|| {
        let pairs = [5, 10, 20].into_iter().flat_map(|load| [(load, "a"), (load, "b")]);
        pairs.map(|(load, design)| runs(&[&load.to_string(), design], load, design == "b", 0..6)).collect()
    });
    let keys = [key("clients", &["5", "10", "20"]), key("design", &["a", "b"])];
    SweepData { title: "Default", keys: &keys, settings: SETTINGS.iter().collect() }.draw(plot)
}

fn svg(description: &str) -> String {
    let svg = draw(&description.parse().expect(description)).expect(description).svg();
    assert_well_formed(&svg);
    assert_nothing_overlaps(&svg);
    svg
}

/// Returns the points of the lines that have this attribute.
fn lines(svg: &str, attribute: &str) -> Vec<Vec<(f64, f64)>> {
    let number = |text: &str| text.parse::<f64>().expect("a number");
    let points = |line: &str| {
        let list = line.split("points=\"").nth(1).and_then(|rest| rest.split('"').next()).expect("points");
        list.split_whitespace()
            .filter_map(|point| point.split_once(','))
            .map(|(x, y)| (number(x), number(y)))
            .collect()
    };
    svg.lines().filter(|line| line.starts_with("<polyline") && line.contains(attribute)).map(points).collect()
}

#[test]
fn each_key_has_its_effect() {
    for (keys, has, lacks) in [
        ("", "Default|Clients|Requests answered (%)|a|b|100", "simulation"),
        ("title=", "Clients", "Default"),
        (
            "title=\"ρ = λ/μ, <b>\", x_label=N, y_label=",
            "ρ = λ/μ, &lt;b&gt;|N",
            "Clients|Requests answered (%)",
        ),
        ("legend=[Paxos, \"Two, phases\"]", "Paxos|Two, phases", "a|b"),
        ("rename=[b: Raft, c: absent]", "a|Raft", "b|absent"),
        ("x=design, rename=[clients 5: few]", "few|clients 10", "5"),
        ("legend=[]", "Clients", "a|b"),
        ("y_unit=fraction", "Requests answered|0.8", "100"),
        ("y_range=[70, 100]", "70|75|100", "60"),
        ("x_unit=20, x_scale=log", "Clients (× 20)|0.5|1", "0.4"),
        ("x=design, x_names=[First]", "First|b|Clients|5|80", "a"),
        ("size=column", "Clients", "Default"),
        ("size=slide, reference=[goal: 99, 4 * x]", "Default|goal|4 * x", "99"),
    ] {
        let svg = svg(&format!("y=availability, {keys}"));
        let is_there = |text: &str| svg.contains(&format!(">{text}</text>"));
        assert!(has.split('|').all(is_there) && !lacks.split('|').any(is_there), "{keys}: {:?}", texts(&svg));
    }
    let band = r#"<polygon opacity="0.2""#;
    assert!(svg("x=load, y=p50").contains(band));
    assert!(svg("x=load, y=p50").contains("Bands: 95 % confidence."));
    assert!(!svg("x=load, y=p50, bands=false").contains(band));
    assert!(
        svg("y=p99, size=[400, 300], font_size=10")
            .contains(r#"width="400pt" height="300pt" stroke-linejoin="round" viewBox="0 0 800 600""#)
    );
    for size in ["slide", "column"] {
        for name in figures::names().into_iter().filter(|name| !name.contains("-against-st")) {
            assert_well_formed(
                &draw(&format!("{name}, size={size}, legend=[]").parse().expect(name)).expect(name).svg(),
            );
        }
    }
}

#[test]
fn curves_from_formulas_and_files_pass_through_the_points_that_they_describe() {
    // Design `b` completes each of the `x` operations that it is offered per second.
    for reference in
        ["x", "2 ^ log2(x) + 0e3", "-(1 - sqrt(x^2)) + exp(ln(1))", "max(1, min(x, 8 * 10 / 2))", "it.csv"]
    {
        let mut plot: Plot =
            format!("x=load, y=throughput, y_range=[2, 25], reference={reference}").parse().expect("valid");
        plot.read_files(|_| Ok("Measured\nx;y\n20;20\n2,5;2,5\n".into())).expect("a table");
        let svg = draw(&plot).expect(reference).svg();
        let data = lines(&svg, r##"#D55E00" stroke-width="3""##).concat();
        let ((x0, y0), (x1, y1)) = (data[0], data[2]);
        let dashes = lines(&svg, r##"#000000" stroke-width="3""##).concat();
        assert!(dashes.len() > 40, "{reference}");
        for (x, y) in dashes {
            assert!((y0 + (x - x0) * (y1 - y0) / (x1 - x0) - y).abs() < 3.0, "{reference}: {x}, {y}");
        }
    }
}

#[test]
fn bad_descriptions_are_errors_that_name_the_cause() {
    for (description, cause) in [
        ("y=availabilty", "unknown measure `availabilty`: expected one of load, "),
        ("y=p101", "unknown measure `p101`"),
        ("x=clients", "y is missing"),
        ("x=cleints, y=p99", "the sweep varies clients design"),
        ("y=[p99, availability]", "cannot share an axis"),
        ("y=p50, p99", "a list needs brackets"),
        ("y=[p50", "has no partner"),
        ("y=p50, y=p99", "set twice"),
        ("y=gauge:line", "unknown gauge `line`"),
        ("x=time, y=messages", "one value for a whole run"),
        ("y=p99, only=Read", "only needs region"),
        ("y=p99, rename=a", "OLD: NEW"),
        ("y=p99, titel=a", "unknown key `titel`"),
        ("y=p99, y_unit=%", "expected a unit of time"),
        ("y=p99, x_unit=0", "above 0"),
        ("y=p99, y_range=[5, 5]", "ascending"),
        ("y=p99, y_range=[nan, inf]", "ascending"),
        ("y=p99, y_range=[0, 5], y_scale=log", "above 0"),
        ("y=p99, x=design, x_scale=log", "has names"),
        ("y=p99, font_size=0", "font_size"),
        ("y=p99, size=[1e9, 5]", "font_size"),
        ("y=p99, font_size=60", "no room"),
        ("y=p99, legend=[a, b, c, d, e]", "legend has 5 names"),
        ("y=p99, reference=2x", "as in 2 * x"),
        ("y=p99, reference=1/(1-rho)", "`rho` is unknown"),
    ] {
        let error = description.parse().and_then(|plot| draw(&plot)).expect_err(description).to_string();
        assert!(error.contains(cause), "{description}: {error}");
    }
    for (keys, warning) in [
        ("reference=far: 1e6", "far: no point"),
        ("title=\u{10fffd}", "no font for PNG"),
        ("reference=a.csv", "a.csv"),
    ] {
        let warnings = draw(&format!("y=p99, {keys}").parse().expect(keys)).expect(keys).warnings;
        assert!(warnings.concat().contains(warning), "{warnings:?}");
    }
}

/// In half of the runs, exponential latencies have a mean of 10 ms, and in the others of 15 ms. A band that took operations for
/// independent would be far too narrow.
#[test]
fn the_band_of_a_pooled_percentile_covers_the_true_value() {
    let mut state = 1u64;
    let mut uniform = || {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        ((state >> 11) + 1) as f64 / (1u64 << 53) as f64
    };
    let above = |ms: f64| (libm::exp(-ms / 10.0) + libm::exp(-ms / 15.0)) / 2.0;
    let exact = |rank: f64| {
        (0..).map(|step| f64::from(step) / 100.0).find(|ms| above(*ms) <= 1.0 - rank).expect("a value")
    };
    let measures = [(Measure::P50, exact(0.5)), (Measure::P90, exact(0.9)), (Measure::Mean, 12.5)];
    let mut covered = [0; 3];
    for _ in 0..100 {
        let mut halves = [0, 1].map(|_| Runs::new(&[], seconds(1), None));
        for seed in 0..12 {
            let (mut run, mean) = (Run::new(), if uniform() < 0.5 { 0.010 } else { 0.015 });
            for _ in 0..100 {
                run.operation(
                    Duration::ZERO,
                    Some((Duration::from_secs_f64(-mean * libm::log(uniform())), Outcome::Ok)),
                );
            }
            halves[seed % 2].add(&run.metrics, None);
        }
        let [mut all, others] = halves;
        all.merge(&others);
        assert_eq!(all.value(&Measure::P99).map(|it| Duration::from_secs_f64(it.value())), all.latency(0.99));
        for (covered, (measure, exact)) in covered.iter_mut().zip(&measures) {
            let [low, high] = all.value(measure).and_then(|value| value.band()).expect("a band");
            *covered += u32::from((low..=high).contains(&(exact / 1e3)));
        }
    }
    assert!(covered.iter().all(|covered| (89..100).contains(covered)), "{covered:?} of 100");
}

#[test]
fn each_setting_shows_its_own_fault() {
    let setting = |length: u64| {
        let (mut runs, mut run) =
            (Runs::new(&[format!("{length}s")], seconds(10), Some(seconds(1))), Run::new());
        run.fault(seconds(2), &Fault::Crash(NodeId::new(0)));
        run.fault(seconds(2 + length), &Fault::Restart(NodeId::new(0)));
        run.operation(seconds(9), Some((milliseconds(1), Outcome::Ok)));
        runs.add(&run.metrics, None);
        runs
    };
    let (settings, keys) = ([setting(1), setting(5)], [key("faults.0.for", &["1s", "5s"])]);
    let sweep = SweepData { title: "", keys: &keys, settings: settings.iter().collect() };
    for (y, lengths) in [(Measure::Availability, &[1.0, 5.0][..]), (Measure::P99, &[1.0])] {
        let svg = sweep.draw(&Plot::new(Measure::Time, y)).expect("a figure").svg();
        assert!(
            ["1 s", "5 s"].iter().all(|it| svg.contains(&format!("crash replica-0 (fault duration {it})")))
        );
        let shades = lines(&svg.replace("<polygon opacity", "<polyline"), "#E69F00");
        let widths = Vec::from_iter(shades.iter().map(|corners| corners[1].0 - corners[0].0));
        assert_eq!(Vec::from_iter(widths.iter().map(|width| (width / widths[0]).round())), lengths);
    }
}

#[test]
fn the_manual_has_the_description_of_each_preset() {
    let manual = include_str!("../../../docs/plots.md");
    for name in figures::names() {
        let row = manual.split(&format!("\n| `{name}` | `")).nth(1).expect(name);
        let described: Plot = row.split('`').next().and_then(|text| text.parse().ok()).expect(name);
        assert!(draw(&described.name(name)) == draw(&Plot::default().preset(name)), "{name}");
    }
}

#[test]
fn a_single_line_can_be_named_and_equal_lines_are_reported() {
    let sweep = |copies: &[u32]| {
        Sweep::over("size", [1, 2]).and("copy", copies.to_vec()).run(
            0..1,
            seconds(1),
            |_, _: &mut Simulation<()>| {},
        )
    };
    let plot = Plot::new("size", Measure::Throughput);
    let warnings = sweep(&[1, 2]).draw(&plot).expect("a figure").warnings;
    assert_eq!(warnings, ["copy 1 is hidden behind copy 2, which has the same values"]);
    let single = Sweep::over("size", [1, 2]).run(0..1, seconds(1), |_, _: &mut Simulation<()>| {});
    let plot = plot.reference(Reference::formula("theory", "x")).legend(["measured"]);
    let svg = single.draw(&plot).expect("a figure").svg();
    assert!(svg.contains(">measured<") && svg.contains(">theory<"), "{svg}");
}
