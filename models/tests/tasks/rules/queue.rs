//! The rules about a station in `reports/queue.md`.

use super::changes::{Offer, with_fault};
use super::{Rule, Run, Setup, all, assert_refuted, check, check_explanation};
use netsplit::check::shrink::Case;
use netsplit::fault::Fault;
use netsplit::internal::engine;
use netsplit::process::station::Order;
use netsplit::simulation::NodeId;
use netsplit::simulation::time::{Time, milliseconds};
use netsplit_models::mm1::Message;

const ORDERS: [(&str, Order); 5] = [
    ("order=first_come", Order::FirstCome),
    ("order=last_come", Order::LastCome),
    ("order=shortest_first", Order::ShortestFirst),
    ("order=shortest_remaining", Order::ShortestRemaining),
    ("order=processor_sharing", Order::ProcessorSharing),
];

/// Processor sharing rounds to nanoseconds at each event.
const ROUNDING: f64 = 100.0;

/// Returns the jobs that `web/controls/station.js` can send: at each millisecond without another event. A second job is tried at every
/// tenth, and on both sides of each event.
pub(super) fn offers(setup: &Setup, case: &Case, end: Time) -> Vec<Offer> {
    let node = NodeId::new(1);
    let mut run = setup.run(case, end);
    let requests = engine::manual_requests(&mut run.sim, node);
    let instants = &run.log().instants;
    let last = instants.iter().copied().fold(setup.end, Time::max);

    let mut offers = Vec::new();
    for count in 1..=(last - Time::ZERO).as_millis() as u64 + 1 {
        let [before, at, after] = [count - 1, count, count + 1].map(|count| Time::ZERO + milliseconds(count));
        let is_near = instants.iter().any(|instant| (before..=after).contains(instant));
        let is_tried = *case == setup.own || is_near || count % 10 == 0;
        if !is_tried || instants.contains(&at) {
            continue;
        }
        for request in requests.iter() {
            let case = with_fault(case, Fault::Request { node, request: request.to_string() }, at);
            offers.push(Offer { control: "manual requests".to_string(), case });
        }
    }
    offers
}

/// In nanoseconds.
#[derive(Clone, Copy)]
struct Job {
    arrived: f64,
    work: f64,
    done: f64,
    is_added: bool,
}

impl Job {
    fn latency(&self) -> f64 {
        self.done - self.arrived
    }
}

/// Returns the jobs in the order of their arrival.
fn jobs(run: &Run) -> Vec<Job> {
    let messages = run.received::<Message>();
    let mut jobs = Vec::new();
    for arrival in &messages {
        let Message::Request(id, job) = arrival.message else { continue };
        let answer =
            messages.iter().find(|it| it.message == Message::Served(id)).expect("each job is served");
        jobs.push(Job {
            arrived: arrival.at.as_nanoseconds() as f64,
            work: job.work.as_nanos() as f64,
            done: answer.at.as_nanoseconds() as f64,
            is_added: run.case.faults.iter().any(|interval| interval.at == arrival.at),
        });
    }
    jobs
}

/// Returns the jobs of a run that has this order.
fn jobs_in(order: Order, run: &Run) -> Option<Vec<Job>> {
    let chosen = ORDERS.iter().find(|(setting, _)| run.settings == [*setting]);
    let own = if run.scenario == "mm1_order" { Order::ShortestRemaining } else { Order::FirstCome };
    if chosen.map_or(own, |(_, order)| *order) == order { Some(jobs(run)) } else { None }
}

fn is_close(one: f64, other: f64) -> bool {
    (one - other).abs() < ROUNDING
}

/// Serves the same jobs as the table of the lesson says, without the simulator.
fn served(order: Order, jobs: &[Job]) -> Vec<Job> {
    let mut jobs = jobs.to_vec();
    let mut left: Vec<f64> = Vec::new();
    let mut serving: Vec<usize> = Vec::new();
    let mut now = 0.0;
    while left.len() < jobs.len() || !serving.is_empty() {
        let sharers = serving.len() as f64;
        let arrival = jobs.get(left.len()).map_or(f64::INFINITY, |job| job.arrived);
        let next = serving.iter().map(|job| now + left[*job] * sharers).fold(arrival, f64::min);
        for job in &serving {
            left[*job] -= (next - now) / sharers;
            jobs[*job].done = next;
        }
        now = next;

        // A job leaves before another arrives at the same time.
        let goes_on = serving.iter().all(|job| left[*job] >= 1.0);
        if goes_on {
            left.push(jobs[left.len()].work);
        }

        let present = (0..left.len()).filter(|job| left[*job] >= 1.0);
        let shortest = Vec::from_iter(present.clone().min_by_key(|job| left[*job] as u64));
        serving = match order {
            Order::ProcessorSharing => present.collect(),
            Order::ShortestRemaining => shortest,
            _ if goes_on && !serving.is_empty() => serving,
            Order::ShortestFirst => shortest,
            Order::LastCome => Vec::from_iter(present.max()),
            _ => Vec::from_iter(present.min()),
        };
    }
    jobs
}

fn follows(order: Order, run: &Run) -> Option<bool> {
    let jobs = jobs_in(order, run)?;
    all(served(order, &jobs).iter().zip(&jobs).map(|(expected, job)| is_close(expected.done, job.done)))
}

/// Returns whether a run costs at least as much as its jobs would in the `best` order.
fn is_no_better(best: Order, combine: fn(f64, f64) -> f64, run: &Run) -> Option<bool> {
    let cost = |jobs: &[Job]| jobs.iter().map(Job::latency).fold(0.0, combine);
    let jobs = jobs(run);
    Some(cost(&jobs) + ROUNDING >= cost(&served(best, &jobs)))
}

fn lone_jobs_do_not_wait(run: &Run) -> Option<bool> {
    let jobs = jobs(run);
    if jobs.windows(2).any(|pair| pair[0].done > pair[1].arrived) {
        return None;
    }
    all(jobs.iter().map(|job| is_close(job.latency(), job.work)))
}

fn waits_for_the_work_ahead(run: &Run) -> Option<bool> {
    let jobs = jobs_in(Order::FirstCome, run)?;
    all(jobs.iter().enumerate().map(|(place, job)| {
        let ahead = jobs[..place].iter().map(|other| (other.done - job.arrived).clamp(0.0, other.work));
        is_close(job.latency(), ahead.sum::<f64>() + job.work)
    }))
}

/// Each busy period ends when its work is done, which no order can change.
fn is_busy_at_the_same_times(run: &Run) -> Option<bool> {
    let mut work_ends = 0.0;
    let mut last_done = 0.0;
    for job in jobs(run) {
        if job.arrived > work_ends && !is_close(work_ends, last_done) {
            return Some(false);
        }
        work_ends = job.arrived.max(work_ends) + job.work;
        last_done = job.done.max(last_done);
    }
    Some(is_close(work_ends, last_done))
}

fn added_jobs_pass_the_first(run: &Run) -> Option<bool> {
    let jobs = jobs(run);
    Some(jobs.iter().filter(|job| job.is_added && job.done < jobs[0].done).count() == 2)
}

#[test]
#[ignore = "takes seconds; `.ci/run reports` runs it"]
fn the_rules_about_a_station_hold() {
    let rules = [
        Rule {
            says: "If each job is done before the next one arrives, no job waits",
            holds: lone_jobs_do_not_wait,
        },
        Rule {
            says: "With *first come, first served*, a job waits for all the work that it finds at the station",
            holds: waits_for_the_work_ahead,
        },
        Rule { says: "finishes its job, then takes the oldest", holds: |run| follows(Order::FirstCome, run) },
        Rule { says: "finishes its job, then takes the newest", holds: |run| follows(Order::LastCome, run) },
        Rule {
            says: "finishes its job, then takes the shortest",
            holds: |run| follows(Order::ShortestFirst, run),
        },
        Rule {
            says: "always works on the job with the least work left",
            holds: |run| follows(Order::ShortestRemaining, run),
        },
        Rule {
            says: "divides its speed equally among all jobs",
            holds: |run| follows(Order::ProcessorSharing, run),
        },
        Rule {
            says: "A single server is busy at the same times in all these orders",
            holds: is_busy_at_the_same_times,
        },
        Rule {
            says: "none has a lower mean latency than shortest remaining time",
            holds: |run| is_no_better(Order::ShortestRemaining, |sum, latency| sum + latency, run),
        },
        Rule {
            says: "No order has a lower longest latency than first come, first served",
            holds: |run| is_no_better(Order::FirstCome, f64::max, run),
        },
    ];
    let settings = ORDERS.map(|(setting, _)| setting);
    check("queue", &["mm1_even", "mm1_burst", "mm1_order"].map(|name| (name, &settings[..])), &rules);
}

#[test]
fn the_tasks_about_a_station_explain_all_their_solutions() {
    let says = "the work that it found at the station, plus its own";
    check_explanation("mm1_burst", Rule { says, holds: waits_for_the_work_ahead });
    check_explanation(
        "mm1_order",
        Rule { says: "Both of your jobs passed job 1", holds: added_jobs_pass_the_first },
    );
}

#[test]
fn one_job_refutes_false_rules_about_a_station() {
    let nobody_waits = |run: &Run| all(jobs(run).iter().map(|job| is_close(job.latency(), job.work)));
    assert_refuted("mm1_even", &["(send a long job)"], nobody_waits);
    assert_refuted("mm1_even", &["(send a long job)"], |run| is_no_better(Order::LastCome, f64::max, run));
}
