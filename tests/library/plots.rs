//! Tests of figures: equal data gives equal bytes, the expected texts are there, and labels do not overlap.

#[path = "plots/described.rs"]
mod described;
#[path = "plots/layout.rs"]
mod layout;
#[path = "plots/over_seeds.rs"]
mod over_seeds;

use netsplit::client::RequestId;
use netsplit::fault::Fault;
use netsplit::internal::figures::SweepData;
use netsplit::network::links::Links;
use netsplit::observe::metrics::{Limit, Metrics};
use netsplit::observe::record::{Observer, Record, What};
use netsplit::plot::{Drawing, NAMES, Plot, PlotError, Runs};
use netsplit::prelude::*;
use netsplit::process::{Mark, Outcome};
use netsplit::simulation::NodeId;
use netsplit::simulation::time::{Duration, Time};
use netsplit_tests::sized;

const CLIENT: usize = 3;

/// Metrics fed with the records of a run with three replicas and one client, in the order of time.
#[derive(Default)]
struct Run {
    metrics: Metrics,
    operations: u64,
}

impl Run {
    fn new() -> Run {
        let mut run = Run::default();
        for node in 0..CLIENT {
            let name = format!("replica-{node}");
            run.record(Duration::ZERO, What::Added { node: NodeId::new(node), name: &name, client: false });
        }
        run.record(Duration::ZERO, What::Added { node: NodeId::new(CLIENT), name: "client", client: true });
        run
    }

    fn record(&mut self, after: Duration, what: What<'_>) {
        self.metrics.observe(Record { time: Time::ZERO + after, what });
    }

    fn fault(&mut self, after: Duration, fault: &Fault) {
        self.record(after, What::Fault { fault, lost_writes: 0, lost_state: false });
    }

    fn operation(&mut self, invoked: Duration, response: Option<(Duration, Outcome)>) {
        self.operations += 1;
        let (client, operation) = (NodeId::new(CLIENT), self.operations);
        self.record(invoked, What::Invoked { client, operation, value: &() });
        self.metrics.observe_mark(Time::ZERO + invoked, RequestId { client, operation }, Mark::OpenLoop);
        if let Some((latency, outcome)) = response {
            self.record(invoked + latency, What::Responded { client, operation, outcome, value: &() });
        }
    }

    /// Sets the gauge `line` of a replica.
    fn line(&mut self, after: Duration, replica: usize, value: u64) {
        self.record(after, What::Gauge { node: NodeId::new(replica), name: "line", value });
    }

    fn figures(&self, duration: Duration) -> Vec<Drawing> {
        let figure = |name: &&str| preset(name).draw(&self.metrics, "Title", duration, seconds(1));
        NAMES.iter().map(figure).collect::<Result<_, _>>().expect("a figure")
    }
}

fn preset(name: &str) -> Plot {
    Plot::default().preset(name)
}

fn partition() -> Fault {
    Fault::Partition(Links { from: vec![NodeId::new(0)], to: vec![NodeId::new(1)], one_way: false })
}

/// Returns a pseudorandom number for `index`.
fn scattered(index: u64) -> u64 {
    index.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 40
}

/// Returns a minute of operations with latencies of 80 to 300 ms, a crash that stops them, and a partition.
fn a_minute() -> Run {
    let mut run = Run::new();
    run.fault(seconds(20), &Fault::Crash(NodeId::new(0)));
    run.fault(seconds(23), &Fault::Restart(NodeId::new(0)));
    run.fault(seconds(35), &partition());
    run.fault(seconds(45), &Fault::Heal);
    for index in 0..600 {
        let invoked = milliseconds(100 * index);
        let response = match invoked.as_secs() {
            20..23 => (seconds(1), Outcome::Unknown),
            35..45 if index % 3 == 0 => (milliseconds(5), Outcome::Failed),
            _ => (milliseconds(80 + scattered(index) % 220), Outcome::Ok),
        };
        run.operation(invoked, Some(response));
    }
    run
}

/// Checks that tags are nested, text is escaped and no number is infinite or NaN.
fn assert_well_formed(svg: &str) {
    let mut open = Vec::new();
    for piece in svg.split('<').skip(1) {
        let (tag, text) = piece.split_once('>').expect("a tag ends");
        assert!(!text.contains('>') && !tag.contains('&'), "{piece}");
        let ends = ["&lt;", "&gt;", "&amp;", "&quot;", "&apos;"];
        assert!(
            text.match_indices('&').all(|(at, _)| ends.iter().any(|e| text[at..].starts_with(e))),
            "{text}"
        );
        assert_eq!(tag.matches('"').count() % 2, 0, "{tag}");
        match tag.strip_prefix('/') {
            Some(name) => assert_eq!(open.pop(), Some(name)),
            None if tag.ends_with('/') => {}
            None => open.push(tag.split_whitespace().next().expect("a name")),
        }
    }
    assert!(open.is_empty(), "not closed: {open:?}");
    assert!(!svg.contains("NaN") && !svg.contains("inf"), "a number is not finite");
}

#[test]
fn the_same_data_gives_the_same_bytes() {
    assert_eq!(a_minute().figures(seconds(60)), a_minute().figures(seconds(60)));
}

#[test]
fn every_figure_has_its_title_axes_and_faults() {
    let mut run = a_minute();
    for (after, replica, value) in [(10, 1, 1), (20, 2, 2), (25, 2, 0)] {
        run.line(seconds(after), replica, value);
    }
    let figures = run.figures(seconds(60));
    let expected: [&[&str]; 5] = [
        &["Title", "Latency (ms)", "Operations completed (%)", "p50 "],
        &[
            "Title",
            "Time (s)",
            "Response time (ms)",
            "unknown (30)",
            "failed (33)",
            "crash replica-0",
            "partition",
        ],
        &["Title", "Time (s)", "Requests answered within 1 s (%)", "crash replica-0"],
        &["Title", "Time (s)", "Throughput (ops/s)", "crash replica-0"],
        &["Title", "Time (s)", ">Queue length<", "crash replica-0"],
    ];
    for (figure, texts) in figures.iter().zip(expected) {
        assert_well_formed(&figure.svg());
        for text in texts {
            assert!(figure.svg().contains(text), "{}: {text}", figure.name);
        }
    }
    assert_eq!(figures.iter().map(|figure| &figure.name).collect::<Vec<_>>(), NAMES);
}

#[test]
fn the_data_of_a_figure_is_complete_and_exact() {
    let mut run = Run::new();
    run.operation(Duration::ZERO, Some((microseconds(80_500), Outcome::Ok)));
    run.operation(milliseconds(500), Some((milliseconds(3), Outcome::Failed)));
    run.operation(milliseconds(1500), Some((milliseconds(120), Outcome::Ok)));
    run.operation(milliseconds(1600), Some((milliseconds(120), Outcome::Ok)));
    run.operation(milliseconds(1700), Some((milliseconds(250), Outcome::Unknown)));
    run.operation(milliseconds(3100), Some((nanoseconds(200_000_001), Outcome::Ok)));
    run.operation(milliseconds(3200), None);
    for (after, replica, value) in [(5, 1, 2), (6, 2, 1), (7, 1, 0)] {
        run.line(seconds(after), replica, value);
    }
    let [cdf, over_time, availability, throughput, gauges] =
        run.figures(seconds(4)).try_into().expect("five figures");
    assert_eq!(gauges.csv, "gauge,from_s,value\nline,5,2\nline,6,3\nline,7,1\n");
    assert_eq!(
        cdf.csv,
        "latency_ms,share\n80.5,0.14285714285714285\n120,0.42857142857142855\n200.000001,0.5714285714285714\n",
        "operations without an answer count as slower than all others"
    );
    assert_eq!(throughput.csv, "window_start_s,operations_per_s\n0,1\n1,2\n2,0\n3,1\n");
    assert_eq!(
        over_time.csv,
        "invoked_s,waited_ms,outcome\n0,80.5,ok\n0.5,3,failed\n1.5,120,ok\n1.6,120,ok\n1.7,250,unknown\n\
         3.1,200.000001,ok\n3.2,3800,open\n"
    );
    assert_eq!(availability.csv, "window_start_s,share\n0,0.5\n1,0.6666666666666666\n3,0.5\n");
    assert!(availability.svg().contains("gaps: nothing finished"), "from 2s to 3s there is no operation");
}

#[test]
fn figures_show_the_selected_types_of_operations() {
    #[derive(Clone, Debug, Hash)]
    enum Operation {
        Read,
        Write,
    }
    let mut run = Run::new();
    for (operation, value) in (0..).zip([Operation::Read, Operation::Write, Operation::Read]) {
        let (client, at) = (NodeId::new(CLIENT), milliseconds(100 * operation));
        run.record(at, What::Invoked { client, operation, value: &value });
        let responded = What::Responded { client, operation, outcome: Outcome::Ok, value: &() };
        run.record(at + milliseconds(operation + 1), responded);
    }
    assert_eq!(run.metrics.types().collect::<Vec<_>>(), ["Read", "Write"]);
    assert!(run.metrics.of_types(&["Scan"]).operations().is_empty());
    run.metrics = run.metrics.of_clients(&[NodeId::new(CLIENT)]).of_types(&["Read"]);
    let figures = run.figures(seconds(1));
    assert_eq!(figures[1].csv, "invoked_s,waited_ms,outcome\n0,1,ok\n0.2,3,ok\n");
    assert!(figures[..4].iter().all(|figure| figure.svg().contains("operations: Read")));
}

#[test]
fn each_figure_draws_its_own_limit_even_beyond_the_data() {
    let mut run = a_minute();
    run.line(seconds(10), 1, 3);
    let plain = run.figures(seconds(60));
    let limits =
        [Limit::Latency(seconds(2)), Limit::Availability(0.999), Limit::Throughput(500.0), Limit::Gauge(70)];
    run.metrics = limits.into_iter().fold(run.metrics, Metrics::with_limit);
    let (figures, texts) = (run.figures(seconds(60)), ["2s", "2s", "99.9 %", "500 per second", "70"]);
    for ((figure, plain), text) in figures.iter().zip(plain).zip(texts) {
        assert_well_formed(&figure.svg());
        assert!(figure.svg().contains(&format!("limit: {text}")), "{}", figure.name);
        assert_eq!(figure.svg().matches("limit: ").count(), 1, "{}", figure.name);
        assert_eq!(figure.csv, plain.csv);
        let lines = |figure: &Drawing| figure.svg().matches("<polyline").count();
        assert!(lines(figure) > lines(&plain) + 10, "{} has no dashes", figure.name);
    }
    assert!(figures[3].svg().contains("400"), "the axis reaches the limit");
}

#[test]
fn availability_counts_operations_that_succeed_within_the_deadline() {
    let mut run = a_minute();
    let all = run.figures(seconds(60))[2].clone();
    run.metrics = run.metrics.with_deadline(milliseconds(150));
    let figure = run.figures(seconds(60))[2].clone();
    assert!(figure.svg().contains("Requests answered within 150 ms (%)"));
    let first = |figure: &Drawing| -> f64 {
        let line = figure.csv.lines().nth(1).expect("a first window");
        line.split_once(',').expect("two columns").1.parse().expect("a share")
    };
    assert_eq!((first(&all), first(&figure)), (1.0, 0.4));
}

#[test]
fn a_run_in_which_nothing_finished_says_so() {
    let mut run = Run::new();
    for figure in run.figures(Duration::ZERO) {
        assert_well_formed(&figure.svg());
        let nothing = ["no operations finished", "no node has a gauge"];
        assert!(nothing.iter().any(|text| figure.svg().contains(text)), "{}", figure.name);
        assert_eq!(figure.csv.lines().count(), 1, "{}", figure.name);
    }
    run.operation(seconds(1), Some((seconds(1), Outcome::Unknown)));
    let figures = run.figures(seconds(60));
    assert!(figures[0].svg().contains("no operation succeeded"));
    assert!(!figures[2].svg().contains("no operation"), "an availability of zero is data");
}

#[test]
fn a_single_operation_of_no_duration_is_drawn() {
    let mut run = Run::new();
    run.operation(seconds(1), Some((Duration::ZERO, Outcome::Ok)));
    for figure in run.figures(seconds(1)) {
        assert_well_formed(&figure.svg());
        assert!(!figure.svg().contains("no operation"), "{}", figure.name);
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_hundred_thousand_operations_and_ten_thousand_faults_make_a_figure_below_five_megabytes() {
    let mut run = Run::new();
    for index in 0..10_000 {
        let node = NodeId::new(index as usize % CLIENT);
        run.fault(milliseconds(10 * index), &Fault::Pause(node));
        run.fault(milliseconds(10 * index + 2), &Fault::Resume(node));
    }
    for index in 0..100_000 {
        let slow = if index == 77_777 { seconds(2) } else { Duration::ZERO };
        let latency = slow + microseconds(100_000 + scattered(index) % 900_000);
        run.operation(milliseconds(index), Some((latency, Outcome::Ok)));
    }
    for figure in run.figures(seconds(100)) {
        assert!(figure.svg().len() < 5_000_000, "{}: {} bytes", figure.name, figure.svg().len());
        assert_well_formed(&figure.svg());
    }
    let window = microseconds(sized(1_000, 1));
    let narrow = preset("availability").draw(&run.metrics, "Title", seconds(100), window).expect("a figure");
    assert!(narrow.svg().len() < 500_000, "{} bytes", narrow.svg().len());
    assert_eq!(run.figures(seconds(100))[1].csv.lines().count(), 100_001);
}

/// Returns the availability of one operation at 3 ms, as the figure of a run and as that of a sweep.
fn of_run_and_sweep(duration: Duration, window: Duration) -> [Drawing; 2] {
    let mut run = Run::new();
    run.operation(milliseconds(3), Some((microseconds(1), Outcome::Ok)));
    let mut runs = Runs::new(&[], duration, Some(window));
    runs.add(&run.metrics, None);

    let plot = preset("availability");
    let of_run = plot.draw(&run.metrics, "Title", duration, window);
    let of_sweep = SweepData { title: "Title", keys: &[], settings: vec![&runs] }.draw(&plot);
    [of_run, of_sweep].map(|figure| figure.expect("a figure"))
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn more_than_a_million_windows_are_widened_with_a_warning() {
    for figure in of_run_and_sweep(seconds(1_002), milliseconds(1)) {
        assert!(figure.svg().contains("Windows are widened to 2"));
        let starts_at = |time| figure.csv.lines().any(|row| row.starts_with(time));
        assert_eq!(["0.002,", "0.003,"].map(starts_at), [true, false]);
    }
}

#[test]
fn a_figure_says_if_it_has_only_one_window() {
    let says_so = |figure: Drawing| figure.svg().contains("covers the whole run");
    assert_eq!(of_run_and_sweep(seconds(9), seconds(1)).map(says_so), [false, false]);
    assert_eq!(of_run_and_sweep(seconds(9), seconds(20)).map(says_so), [true, true]);
}

#[test]
fn availability_says_if_it_has_no_deadline() {
    let says_so = |deadline| {
        let figure = preset("availability").draw(
            &a_minute().metrics.with_deadline(deadline),
            "Title",
            seconds(9),
            seconds(1),
        );
        figure.expect("a figure").svg().contains("without a deadline")
    };
    assert!(says_so(None));
    assert!(!says_so(Some(seconds(1))));
}

#[test]
fn titles_and_names_of_any_kind_leave_the_figure_well_formed() {
    let mut run = Run::new();
    let name = "<a> & \"b\" \u{7}";
    run.record(Duration::ZERO, What::Added { node: NodeId::new(9), name, client: false });
    run.fault(seconds(1), &Fault::Crash(NodeId::new(9)));
    let long = "Überlang & <unbounded> ".repeat(30);
    let figure = preset("availability").draw(&run.metrics, &long, seconds(9), seconds(1)).expect("a figure");
    assert_well_formed(&figure.svg());
    assert!(figure.svg().contains("crash &lt;a&gt; &amp;") && !figure.svg().contains('\u{7}'));
    assert!(figure.svg().contains('…'), "an endless title is cut");
}

#[test]
fn an_unknown_name_and_an_empty_window_are_errors() {
    let metrics = Metrics::default();
    let figure = |name, window| preset(name).draw(&metrics, "Title", seconds(1), window);
    let unknown = figure("histogram", seconds(1)).expect_err("no such figure");
    assert!(unknown.to_string().starts_with("unknown figure `histogram`: expected one of latency-cdf, "));
    assert_eq!(figure("availability", Duration::ZERO), Err(PlotError::EmptyWindow));
}

/// Returns each text of a figure with its left, top, right and bottom edge, assuming a narrow font.
fn texts(svg: &str) -> Vec<(String, [f64; 4])> {
    let text = |piece: &str| {
        let (tag, rest) = piece.split_once('>').expect("a tag ends");
        let value = |name: &str| {
            let (_, value) = tag.split_once(&format!(" {name}=\"")).expect(name);
            value.split_once('"').expect("a value ends").0
        };
        let number = |name: &str| value(name).parse::<f64>().expect("a number");
        let written = rest.split_once('<').expect("an end").0.trim().to_string();
        let (size, width) = (number("font-size"), 0.5 * written.chars().count() as f64 * number("font-size"));
        let left = number("x")
            - match value("text-anchor") {
                "start" => 0.0,
                "middle" => width / 2.0,
                _ => width,
            };
        let top = number("y") - 0.75 * size;
        (!tag.contains("rotate")).then_some((written, [left, top, left + width, top + 0.8 * size]))
    };
    svg.split("<text").skip(1).filter_map(text).collect()
}

fn assert_nothing_overlaps(svg: &str) {
    let texts = texts(svg);
    let view = svg.split("viewBox=\"0 0 ").nth(1).and_then(|rest| rest.split_once('"')?.0.split_once(' '));
    let [width, height] =
        <[&str; 2]>::from(view.expect("a size")).map(|it| it.parse::<f64>().expect("a number"));
    for (place, (one, a)) in texts.iter().enumerate() {
        assert!(a[0] >= 0.0 && a[2] <= width && a[1] >= 0.0 && a[3] <= height, "`{one}` is cut off");
        for (other, b) in &texts[..place] {
            let apart = a[0] >= b[2] || b[0] >= a[2] || a[1] >= b[3] || b[1] >= a[3];
            assert!(apart, "`{one}` and `{other}` overlap");
        }
    }
}

#[test]
fn the_png_has_two_pixels_for_each_pixel_of_the_svg() {
    for figure in a_minute().figures(seconds(60)) {
        let png = figure.file("png").expect("a format");
        assert_eq!(png[..8], *b"\x89PNG\r\n\x1a\n", "{}", figure.name);
        let size = |from: usize| u32::from_be_bytes(png[from..from + 4].try_into().expect("four bytes"));
        assert_eq!((size(16), size(20)), (2000, 1280));
        assert!(png.len() < 100_000, "{}: {} bytes", figure.name, png.len());
        assert_nothing_overlaps(&figure.svg());
    }
}

/// Writes the figures of this file to look at them: `NETSPLIT_FIGURES=folder cargo test --release --test library plots`.
#[test]
fn the_figures_can_be_looked_at() {
    let Some(folder) = std::env::var_os("NETSPLIT_FIGURES") else { return };
    for figure in a_minute().figures(seconds(60)) {
        let path = std::path::Path::new(&folder).join(format!("{}.png", figure.name));
        std::fs::write(path, figure.file("png").expect("a format")).expect("a writable folder");
    }
}
