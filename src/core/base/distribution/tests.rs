//! Tests of distributions: distribution functions, means and pinned samples.

use super::*;
use crate::base::random::{Domain, Random};
use crate::base::time::{microseconds, milliseconds, seconds};

fn samples(distribution: &Distribution, count: u64) -> Vec<f64> {
    let random = Random::new(3);
    let mut all: Vec<f64> =
        (0..count).map(|n| distribution.sample(random.at(Domain::Message, 0, n)[0]).as_secs_f64()).collect();
    all.sort_by(f64::total_cmp);
    all
}

/// Returns the Kolmogorov-Smirnov distance between sorted samples and a distribution function.
fn distance(samples: &[f64], cdf: impl Fn(f64) -> f64) -> f64 {
    let n = samples.len() as f64;
    samples.iter().enumerate().fold(0.0, |worst: f64, (i, &x)| {
        let p = cdf(x);
        worst.max((p - i as f64 / n).abs()).max(((i + 1) as f64 / n - p).abs())
    })
}

/// The 99.9% quantile of the Kolmogorov-Smirnov distance is 1.95 / sqrt(n).
const QUANTILE: f64 = 1.95;

/// A distribution function for a value of its parameter.
type Cdf<'a> = &'a dyn Fn(f64, f64) -> f64;

#[test]
fn samples_pass_kolmogorov_smirnov_and_an_error_of_one_percent_does_not() {
    let normal = |z: f64| 0.5 * libm::erfc(-z / std::f64::consts::SQRT_2);
    let parts = [(0.9, uniform(milliseconds(0)..=milliseconds(10))), (0.1, exponential(milliseconds(50)))];
    let of_mixture =
        |x: f64, weight: f64| weight * (x / 0.01).min(1.0) + (1.0 - weight) * (1.0 - libm::exp(-x / 0.05));
    // Each with the number of samples and the value of the parameter.
    let cases: [(Distribution, u64, f64, Cdf<'_>); 5] = [
        (uniform(milliseconds(1)..=milliseconds(10)), 100_000, 0.009, &|x, width| (x - 0.001) / width),
        (exponential(milliseconds(5)), 1_000_000, 0.005, &|x, mean| 1.0 - libm::exp(-x / mean)),
        (log_normal(milliseconds(5), 0.5), 400_000, 0.005, &|x, median| normal(libm::log(x / median) / 0.5)),
        (pareto(milliseconds(1), 1.5), 1_000_000, 1.5, &|x, alpha| 1.0 - libm::pow(0.001 / x, alpha)),
        (mixture(parts), 400_000, 0.9, &of_mixture),
    ];
    for (distribution, count, parameter, cdf) in cases {
        let limit = QUANTILE / (count as f64).sqrt();
        let drawn = samples(&distribution, count);
        assert!(distance(&drawn, |x| cdf(x, parameter)) < limit, "{distribution}");
        assert!(distance(&drawn, |x| cdf(x, 1.01 * parameter)) > limit, "{distribution}");
    }
}

#[test]
fn measured_samples_pass_a_chi_square_test_and_an_error_of_five_percent_does_not() {
    // With four degrees of freedom, the 99.9% quantile is 18.5.
    let spans = [1, 2, 3, 5, 8].map(milliseconds);
    let drawn = samples(&measured(spans), 100_000);
    let chi = |expected: [f64; 5]| -> f64 {
        let seen = spans.map(|span| drawn.iter().filter(|&&x| x == span.as_secs_f64()).count() as f64);
        seen.iter().zip(expected).map(|(seen, expected)| (seen - expected).powi(2) / expected).sum()
    };
    assert!(chi([20_000.0; 5]) < 18.5);
    assert!(chi([19_000.0, 21_000.0, 19_000.0, 21_000.0, 20_000.0]) > 18.5);
}

#[test]
fn samples_are_pinned() {
    let numbers = [0, 1, u64::MAX / 3, u64::MAX / 2, u64::MAX - 1, u64::MAX];
    let sample = |d: &Distribution| numbers.map(|n| d.sample(n).as_nanos() as u64);
    assert_eq!(sample(&constant(milliseconds(5))), [5_000_000; 6]);
    assert_eq!(
        sample(&uniform(milliseconds(1)..=milliseconds(10))),
        [1_000_000, 1_000_000, 4_000_000, 5_500_000, 10_000_000, 10_000_000]
    );
    assert_eq!(sample(&exponential(milliseconds(5))), [221_807_097, 218_341_361, 5_493_061, 3_465_735, 0, 0]);
    assert_eq!(
        sample(&log_normal(milliseconds(5), 0.5)),
        [53_362, 55_422, 4_031_240, 4_999_999, 451_077_830, 468_490_336]
    );
    assert_eq!(
        sample(&pareto(milliseconds(1), 1.5)),
        [1_000_000, 1_000_000, 1_310_370, 1_587_401, 315_360_000_000_000_000, 315_360_000_000_000_000]
    );
    let parts = [(0.9, constant(milliseconds(1))), (0.1, exponential(milliseconds(5)))];
    assert_eq!(sample(&mixture(parts)), [1_000_000, 1_000_000, 1_000_000, 1_000_000, 0, 0]);
    assert_eq!(
        sample(&measured([3, 1, 2].map(milliseconds))),
        [1_000_000, 1_000_000, 1_000_000, 2_000_000, 3_000_000, 3_000_000]
    );
}

/// The mixture has ordered, increasing parts. Other mixtures are not monotone.
#[test]
fn samples_are_monotone_in_the_random_number() {
    let random = Random::new(9);
    let parts = [(0.5, measured([1, 2].map(milliseconds))), (0.5, pareto(milliseconds(2), 3.0))];
    for distribution in [
        log_normal(seconds(1), 0.000_001),
        log_normal(seconds(1), 4.0),
        pareto(seconds(1), 1000.0),
        pareto(seconds(1), 0.5),
        mixture(parts),
        measured([5, 3, 9].map(milliseconds)),
    ] {
        let mut numbers: Vec<u64> = (0..20_000)
            .map(|count| random.at(Domain::Message, 5, count)[0] >> (count % 64))
            .flat_map(|number| [number, number + 1, !number])
            .collect();
        numbers.sort_unstable();
        let spans = numbers.iter().map(|&number| distribution.sample(number));
        assert!(spans.is_sorted(), "{distribution}");
    }
}

#[test]
fn the_mean_is_the_mean_of_the_samples() {
    let parts = [(3.0, constant(milliseconds(1))), (1.0, exponential(milliseconds(5)))];
    for (distribution, mean) in [
        (log_normal(milliseconds(5), 0.5), 0.005 * libm::exp(0.125)),
        (pareto(milliseconds(1), 3.0), 0.0015),
        (mixture(parts), 0.002),
        (measured([1, 2, 6].map(milliseconds)), 0.003),
    ] {
        assert!((distribution.mean().as_secs_f64() - mean).abs() < 2e-9, "{distribution}");
        let drawn = samples(&distribution, 200_000);
        let average = drawn.iter().sum::<f64>() / 200_000.0;
        assert!((average / mean - 1.0).abs() < 0.01, "{distribution}: {average}");
    }
}

#[test]
fn the_tail_ends_at_ten_years() {
    let ten_years = seconds(10 * 365 * 24 * 3600);
    for distribution in [pareto(seconds(1), 0.1), log_normal(seconds(1), 100.0)] {
        assert_eq!(distribution.sample(u64::MAX), ten_years);
        assert_eq!(distribution.mean(), ten_years);
    }
    assert_eq!(pareto(seconds(1), 0.000_001).sample(u64::MAX), ten_years);
    assert_eq!(pareto(seconds(1), 1.0).mean(), ten_years);
    assert_eq!(pareto(seconds(1), 2.0).sample(0), seconds(1));
}

#[test]
fn a_part_of_a_mixture_gets_a_random_number_of_full_range() {
    let parts = [(1.0, uniform(seconds(0)..=seconds(1))), (3.0, uniform(seconds(2)..=seconds(3)))];
    let mixture = mixture(parts);
    let quarter = 1u64 << 62;
    assert_eq!(mixture.sample(quarter / 2), milliseconds(500));
    assert_eq!(mixture.sample(quarter), seconds(2));
    assert_eq!(mixture.sample(quarter / 2 * 5), milliseconds(2500));
    assert!(mixture.sample(u64::MAX) >= seconds(3) - microseconds(1));
}

#[test]
fn exponential_samples_equal_those_from_the_exact_logarithm() {
    let random = Random::new(4);
    for mean in [0, 1, 999, 5_000_000, 1 << 30, 1 << 40, 1 << 41, 1 << 50, u64::MAX] {
        for count in 0..100_000 {
            let number = random.at(Domain::Message, mean, count)[0] >> (count % 64);
            let exact = exact_exponential_of_mean(mean, number);
            assert_eq!(exponential_of_mean(mean, number), exact, "{mean} {number}");
        }
    }
}
