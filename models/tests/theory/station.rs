//! The closed forms of the model `mm1`, derived in other ways than its own. The mean service time is 10 ms.

#![allow(clippy::disallowed_methods, reason = "expected values are compared with a tolerance")]

use crate::forms::{Case, Sampler};
use crate::queueing::erlang_c;
use crate::support::{Capture, command, empty_directory};

fn case(figure: &'static str, parameters: &str) -> Case {
    Case::new(figure, &format!("model = 'mm1'\nwarm_up = '2s'\nduration = '40s'\n[parameters]\n{parameters}"))
}

/// Pollaczek and Khinchine.
fn waiting(load: f64, variability: f64) -> f64 {
    10.0 * load / (1.0 - load) * (1.0 + variability) / 2.0
}

pub fn variability(sampler: &mut Sampler) -> Case {
    let (load, variability) = (sampler.real(0.3, 0.5), sampler.real(0.0, 3.0));
    let order = ["first_come", "last_come", "priority"][sampler.integer(0, 2) as usize];
    case("mean", &format!("utilization = {load:.4}\nvariability = {variability:.3}\norder = '{order}'"))
        .relative("mean_ms", 10.0 + waiting(load, variability), 0.06)
        .relative("waiting_time_mean_ms", waiting(load, variability), 0.1)
}

pub fn distribution(sampler: &mut Sampler) -> Case {
    let (rate, spread) = (sampler.integer(30, 60), sampler.integer(1, 9));
    let keys = format!("rate = {rate}\nservice_time.uniform = ['{}ms', '{}ms']", 10 - spread, 10 + spread);
    let variability = f64::from(spread * spread) / 300.0;
    case("mean", &keys).relative("mean_ms", 10.0 + waiting(f64::from(rate) / 100.0, variability), 0.03)
}

pub fn servers(sampler: &mut Sampler) -> Case {
    let (servers, load) = (sampler.integer(2, 3), sampler.real(0.5, 0.6));
    let waits = erlang_c(servers as usize, load);
    let spare = f64::from(servers) * (1.0 - load) / 10.0;
    case("mean", &format!("servers = {servers}\nutilization = {load:.4}"))
        .relative("mean_ms", 10.0 + waits / spare, 0.03)
        .relative("waiting_time_p99_ms", (100.0 * waits).ln() / spare, 0.08)
}

pub fn sharing(sampler: &mut Sampler) -> Case {
    let (servers, load, variability) = (sampler.integer(1, 2), sampler.real(0.3, 0.6), sampler.integer(0, 2));
    let keys =
        format!("order = 'ps'\nservers = {servers}\nutilization = {load:.4}\nvariability = {variability}");
    let slowdown = erlang_c(servers as usize, load) / (f64::from(servers) * (1.0 - load));
    case("mean", &keys).relative("mean_ms", 10.0 * (1.0 + slowdown), 0.06)
}

/// It is Cobham's formula for a thousand classes of equal probability.
pub fn shortest_first(sampler: &mut Sampler) -> Case {
    let load = sampler.real(0.5, 0.7);
    let mut idle = 1.0;
    let mut mean = 10.0;
    for class in 0..1000 {
        let before = idle;
        idle -= load * -(1.0 - (f64::from(class) + 0.5) / 1000.0).ln() / 1000.0;
        mean += 10.0 * load / (before * idle) / 1000.0;
    }
    case("mean", &format!("order = 'shortest_first'\nutilization = {load:.4}"))
        .relative("mean_ms", mean, 0.04)
}

/// Schrage and Miller, with the partial moments of the exponential distribution in closed form.
pub fn shortest_remaining(sampler: &mut Sampler) -> Case {
    const STEP: f64 = 0.001;
    let load = sampler.real(0.5, 0.7);
    let mut waiting = 0.0;
    let mut residence = 0.0;
    for step in 0..25_000 {
        let size = (f64::from(step) + 0.5) * STEP;
        let shorter = load * (1.0 - (-size).exp() * (1.0 + size));
        waiting += STEP * (-size).exp() * shorter / (1.0 - shorter).powi(2);
        residence += STEP * (-size).exp() / (1.0 - shorter);
    }
    case("mean", &format!("order = 'srpt'\nutilization = {load:.4}"))
        .relative("mean_ms", 10.0 * (waiting + residence), 0.03)
        .relative("waiting_time_mean_ms", 10.0 * waiting, 0.08)
}

/// For batches of two, the ratio of the geometric queue length is the root of a quadratic equation.
pub fn batches(sampler: &mut Sampler) -> Case {
    let load = sampler.real(0.5, 1.1);
    let ratio = ((1.0 + 4.0 * load).sqrt() - 1.0) / 2.0;
    let empty = 1.0 / (1.0 / load + 1.0 / (1.0 - ratio));
    let mean = 10.0 + 10.0 / load * empty * ratio / (1.0 - ratio).powi(2);
    case("mean", &format!("batch_size = 2\nutilization = {load:.4}")).relative("mean_ms", mean, 0.05)
}

pub fn capacity(sampler: &mut Sampler) -> Case {
    let (capacity, load) = (sampler.integer(2, 6), sampler.real(1.1, 1.5));
    let refused = (1.0 - load) * load.powi(capacity) / (1.0 - load.powi(capacity + 1));
    case("errors", &format!("capacity = {capacity}\nutilization = {load:.4}")).absolute(
        "errors_share",
        refused,
        0.01,
    )
}

pub fn loss(sampler: &mut Sampler) -> Case {
    let (servers, variability) = (sampler.integer(1, 3), sampler.integer(0, 3));
    let offered = f64::from(servers) * 0.7;
    let refused = (1..=servers).fold(1.0, |b, k| offered * b / (f64::from(k) + offered * b));
    let keys =
        format!("servers = {servers}\ncapacity = {servers}\nutilization = 0.7\nvariability = {variability}");
    case("errors", &keys).absolute("errors_share", refused, 0.01)
}

/// If patience is distributed like the service time, the number of jobs is that of M/M/∞.
pub fn patience(sampler: &mut Sampler) -> Case {
    let load = sampler.real(0.8, 1.6);
    let left = 1.0 - (1.0 - (-load).exp()) / load;
    let keys = format!("patience.exponential = '10ms'\nutilization = {load:.4}");
    case("unanswered", &keys).absolute("unanswered_share", left, 0.01)
}

/// Mean value analysis (Reiser and Lavenberg, 1980).
pub fn closed(sampler: &mut Sampler) -> Case {
    let (clients, think) = (sampler.integer(3, 10), sampler.integer(50, 150));
    let latency = (2..=clients).fold(10.0, |latency, clients| {
        10.0 * (1.0 + f64::from(clients - 1) * latency / (f64::from(think) + latency))
    });
    case("mean", &format!("system = 'closed'\nclients = {clients}\nthink_time = '{think}ms'"))
        .relative("mean_ms", latency, 0.04)
        .relative("operations_per_s", 1000.0 * f64::from(clients) / (f64::from(think) + latency), 0.02)
}

/// Returns the CSV file of a figure of the built-in scenario.
fn figure(name: &str, flags: &str) -> String {
    let directory = empty_directory(name);
    let output = command(&directory, &["sweep", "mm1", "--out", "out"]).args(flags.split(' ')).capture();
    assert!(output.status.success(), "{}", output.text());
    std::fs::read_to_string(directory.join(format!("out/{name}.csv"))).unwrap()
}

#[test]
fn the_first_figure_has_the_mean_beside_its_theory() {
    let csv =
        figure("latency-against-utilization", "--seeds 2 --vary utilization=0.5,0.9,1.2 --set overload=true");
    let theory = Vec::from_iter(csv.lines().filter_map(|line| line.rsplit(',').next()));
    assert_eq!(theory, ["theory_mean_ms", "20", "100", ""]);
}

/// Cobham: the mean residual work is 8 ms, and the classes leave 80 % and 20 % of the time idle.
#[test]
fn each_priority_class_has_its_own_theory() {
    let settings = "--set order=priority --set classes=[1,3] --set utilization=0.8";
    let csv = figure("classes", &format!("--seeds 20 {settings} --plot name=classes,x=operation,y=mean"));
    for (line, expected) in csv.lines().skip(1).zip([10.0 + 8.0 / 0.8, 10.0 + 8.0 / 0.8 / 0.2]) {
        let cells: Vec<f64> = line.split(',').skip(1).map(|cell| cell.parse().unwrap()).collect();
        assert!((cells[0] / expected - 1.0).abs() < 0.06 && cells.last() == Some(&expected), "{csv}");
    }
}

#[test]
fn there_is_no_theory_with_a_delay_or_a_fault() {
    for (name, flag) in [("delay", "--delay 1ms"), ("fault", "--nemesis pauses")] {
        let csv = figure(name, &format!("--seeds 1 --vary servers=1,2 --plot name={name},y=mean {flag}"));
        assert!(!csv.contains("theory"), "{csv}");
    }
}

#[test]
fn clients_that_do_not_think_keep_the_server_busy() {
    let flags =
        "--seeds 1 --set system=closed --set think_time=0ms --vary clients=2,4 --plot name=batch,y=mean";
    let csv = figure("batch", flags);
    assert_eq!(
        Vec::from_iter(csv.lines().filter_map(|line| line.rsplit(',').next())),
        ["theory_mean_ms", "20", "40"]
    );
}

#[test]
fn the_theory_is_that_of_the_selected_operations() {
    let settings = "--set order=priority --set utilization=0.8 --set figures.operations=[\"Class1\"]";
    let csv =
        figure("selected", &format!("--seeds 1 {settings} --vary servers=1,2 --plot name=selected,y=mean"));
    assert!(csv.lines().nth(1).unwrap().ends_with(",23.3333"), "{csv}");
}
