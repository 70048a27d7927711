//! The jobs and phases that the page of a run has for the figure of a station. Times are nanoseconds.

use netsplit::process::Outcome;
use netsplit_command::internal::Portable;
use serde_json::Value as Json;

struct Job {
    work: f64,
    done: f64,
    arrived: f64,
    ending: Option<(f64, u8)>,
}

struct Phase {
    from: f64,
    serving: Vec<usize>,
    waiting: Vec<usize>,
}

/// Returns `None` if the run has no station.
fn station(run: &Json) -> Option<(Vec<Job>, Vec<Phase>)> {
    let jobs: Vec<Vec<f64>> = serde_json::from_value(run["station"]["jobs"].clone()).ok()?;
    let job = |fields: Vec<f64>| Job {
        work: fields[0],
        done: fields[1],
        arrived: fields[2],
        ending: fields.get(3).map(|ended| (*ended, fields[4] as u8)),
    };
    let phases: Vec<_> = serde_json::from_value(run["station"]["phases"].clone()).ok()?;
    let phase = |(from, serving, waiting)| Phase { from, serving, waiting };
    Some((jobs.into_iter().map(job).collect(), phases.into_iter().map(phase).collect()))
}

/// Returns the times for which clients have waited for the jobs with this outcome.
fn waits(jobs: &[Job], wanted: Outcome) -> Vec<f64> {
    let wait = |job: &Job| {
        job.ending.filter(|(_, outcome)| *outcome == wanted as u8).map(|(at, _)| at - job.arrived)
    };
    jobs.iter().filter_map(wait).collect()
}

/// Returns what the figure shows of its jobs, as evidence for claims.
pub fn facts(run: &Json) -> Vec<String> {
    let Some((jobs, phases)) = station(run) else { return Vec::new() };
    let [served, refused, given_up] =
        [Outcome::Ok, Outcome::Failed, Outcome::Unknown].map(|it| waits(&jobs, it).len());
    let tenths = 10.0 * refused as f64 / jobs.len() as f64;

    let rate = 1e9 * jobs.len() as f64 / (jobs[jobs.len() - 1].arrived - jobs[0].arrived);
    let present = phases.iter().map(|it| it.serving.len() + it.waiting.len()).max().unwrap_or(0);
    let longest = waits(&jobs, Outcome::Ok).into_iter().fold(0.0, f64::max);
    let milliseconds = (longest / 1e7).ceil() * 10.0;
    vec![
        format!("jobs: {served} served, {refused} refused, {given_up} given up;"),
        format!("{tenths:.0} tenths are refused;"),
        format!(
            "{rate:.0} arrive in a second, up to {present} are present, and none is served after {milliseconds} ms;"
        ),
    ]
}

/// Returns the runs of a slider of `mm1` with a warm-up of 50 s.
fn stops(keys: &str) -> Vec<Json> {
    let text = format!("model = 'mm1'\nduration = '250s'\nwarm_up = '50s'\nchecks = []\n{keys}");
    let page = Portable { name: "own".to_string(), text, matrix: None }.page(&netsplit_models::all());
    let runs = page.expect("a valid slider").runs;
    runs.iter().map(|run| serde_json::from_str(&run.to_json()).expect("JSON")).collect()
}

#[test]
#[ignore = "takes seconds; `.ci/run reports` runs it"]
fn a_slider_begins_after_its_warm_up_with_the_work_that_is_left() {
    let slider = "slider.vary = 'order=first_come,shortest_remaining,processor_sharing'";
    for run in stops(&format!("{slider}\nparameters = {{ servers = 2, utilization = 2, capacity = 20 }}")) {
        let (jobs, phases) = station(&run).expect("a station");
        assert!(phases[0].from <= 50e9 && 50e9 < phases[1].from);

        let present = [&phases[0].serving[..], &phases[0].waiting].concat();
        assert!(present.len() > 10, "{present:?}");
        for job in present.into_iter().filter(|job| jobs[*job].ending.is_some()) {
            let mut service = jobs[job].done;
            for pair in phases.windows(2).filter(|pair| pair[0].serving.contains(&job)) {
                let speed = (2.0 / pair[0].serving.len() as f64).min(1.0);
                service += (pair[1].from - pair[0].from) * speed;
            }
            assert!(
                (service - jobs[job].work).abs() < 1e3,
                "job {job} has had {service} of {}",
                jobs[job].work
            );
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run reports` runs it"]
fn a_slider_shows_as_many_lost_jobs_as_its_run_and_theory_have() {
    let parameters = "parameters = { utilization = 1.25, patience = { exponential = '50ms' } }";
    for (measure, outcome) in [("errors", Outcome::Failed), ("unanswered", Outcome::Unknown)] {
        for run in stops(&format!("slider = {{ vary = 'capacity=2,5', y = '{measure}' }}\n{parameters}")) {
            let (jobs, _) = station(&run).expect("a station");
            let percent = 100.0 * waits(&jobs, outcome).len() as f64 / jobs.len() as f64;
            for expected in ["y", "theory"].map(|key| &run["stop"]["readings"][0][key]) {
                let expected = expected.as_f64().expect("a value");
                assert!(
                    expected > 5.0 && (percent - expected).abs() < 3.0,
                    "{measure}: {percent}, {expected}"
                );
            }
        }
    }
}
