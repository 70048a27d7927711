//! M/G/1 with the shortest job first (Phipps, 1956), and with the shortest remaining time first (Schrage and Miller, 1966).

use super::{Means, second_moment};
use netsplit::distribution::Distribution;
use netsplit::process::station::Order;

/// The number of sizes that stand for a continuous distribution.
const POINTS: u32 = 6_000;

pub(super) fn means(order: Order, load: f64, work: &Distribution) -> Option<Means> {
    let all_squares = second_moment(work)?;
    let mut sizes = sizes(work)?;
    sizes.sort_by(|one, other| one.0.total_cmp(&other.0));

    let mut waiting = 0.0;
    let mut preempted = 0.0;

    // Sums over the sizes so far: the time that they leave idle, the jobs that are longer, and the second moment.
    let mut idle = 1.0;
    let mut longer = 1.0;
    let mut squares = 0.0;
    let mut previous = 0.0;
    for (size, probability) in sizes {
        let mut ahead = all_squares;
        if order == Order::ShortestRemaining {
            // A longer job is in the way only for its last `size`. Each passes through this range, and shorter ones then preempt it.
            ahead = squares + longer * size * size;
            preempted += longer * (size - previous) * (1.0 / idle - 1.0);
        }
        let idle_after = idle - load * probability * size;
        waiting += probability * load * ahead / (2.0 * idle * idle_after);

        idle = idle_after;
        longer -= probability;
        squares += probability * size * size;
        previous = size;
    }

    let busy = load * work.mean().as_secs_f64();
    Some(Means { load, queue_length: load * (waiting + preempted), busy, preempted, ..Means::default() })
}

/// Returns sizes with their probabilities.
fn sizes(distribution: &Distribution) -> Option<Vec<(f64, f64)>> {
    let mean = distribution.mean().as_secs_f64();
    let grid = |from: f64, to: f64| {
        (0..POINTS).map(move |point| from + (to - from) * (f64::from(point) + 0.5) / f64::from(POINTS))
    };

    let weighted: Vec<(f64, f64)> = match distribution {
        Distribution::Constant(_) => vec![(mean, 1.0)],
        Distribution::Exponential(_) => grid(0.0, 30.0).map(|x| (mean * x, libm::exp(-x))).collect(),
        Distribution::Uniform(low, high) => {
            grid(low.as_secs_f64(), high.as_secs_f64()).map(|x| (x, 1.0)).collect()
        }
        Distribution::Measured(measured) => {
            measured.spans().iter().map(|size| (size.as_secs_f64(), 1.0)).collect()
        }
        Distribution::Mixture(mixture) => {
            let mut all = Vec::new();
            for (weight, part) in mixture.parts() {
                all.extend(
                    sizes(part)?
                        .into_iter()
                        .map(|(size, probability)| (size, probability * f64::from(*weight))),
                );
            }
            all
        }
        _ => return None,
    };
    let total: f64 = weighted.iter().map(|(_, weight)| weight).sum();
    Some(weighted.into_iter().map(|(size, weight)| (size, weight / total)).collect())
}
