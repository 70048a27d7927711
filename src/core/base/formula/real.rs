//! The numbers of formulas: exact fractions where possible, so that `floor(0.3 / 0.1)` is 3.

use std::cmp::Ordering;
use std::ops::{Add, Div, Mul, Neg};

/// The relative error that a few logarithms or roots can cause. It applies only to numbers that are not exact.
const TOLERANCE: f64 = 4.0 * f64::EPSILON;

/// A fraction in lowest terms, with a positive denominator. Operations return `None` if they overflow or divide by zero.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Fraction {
    numerator: i128,
    denominator: i128,
}

impl Fraction {
    fn new(numerator: i128, denominator: i128) -> Option<Fraction> {
        let divisor = gcd(numerator.checked_abs()?, denominator.checked_abs()?) * denominator.signum();
        Some(Fraction { numerator: numerator.checked_div(divisor)?, denominator: denominator / divisor })
    }

    /// Reads `1.25` or `3e-4`.
    fn parse(text: &str) -> Option<Fraction> {
        let (digits, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (whole, decimals) = digits.split_once('.').unwrap_or((digits, ""));
        let exponent = exponent.parse::<i128>().ok()?.checked_sub(decimals.len() as i128)?;
        let digits = Fraction::new(format!("{whole}{decimals}").parse().ok()?, 1)?;
        digits.times(Fraction::new(10, 1)?.pow(Fraction::new(exponent, 1)?)?)
    }

    fn plus(self, other: Fraction) -> Option<Fraction> {
        let common = gcd(self.denominator, other.denominator);
        let denominator = self.denominator.checked_mul(other.denominator / common)?;
        let first = self.numerator.checked_mul(other.denominator / common)?;
        let second = other.numerator.checked_mul(self.denominator / common)?;
        Fraction::new(first.checked_add(second)?, denominator)
    }

    fn times(self, other: Fraction) -> Option<Fraction> {
        // Reducing crosswise first avoids an overflow whenever the result fits.
        let first = Fraction::new(self.numerator, other.denominator)?;
        let second = Fraction::new(other.numerator, self.denominator)?;
        let numerator = first.numerator.checked_mul(second.numerator)?;
        Fraction::new(numerator, first.denominator.checked_mul(second.denominator)?)
    }

    fn inverse(self) -> Option<Fraction> {
        Fraction::new(self.denominator, self.numerator)
    }

    fn pow(self, exponent: Fraction) -> Option<Fraction> {
        if exponent.denominator != 1 {
            return None;
        }
        let base = if exponent.numerator < 0 { self.inverse()? } else { self };
        let count = u32::try_from(exponent.numerator.abs()).ok()?;
        Fraction::new(base.numerator.checked_pow(count)?, base.denominator.checked_pow(count)?)
    }

    fn sqrt(self) -> Option<Fraction> {
        let root = Fraction::new(self.numerator.checked_isqrt()?, self.denominator.isqrt())?;
        if root.times(root)? == self { Some(root) } else { None }
    }
}

fn gcd(one: i128, other: i128) -> i128 {
    if other == 0 { one } else { gcd(other, one % other) }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Real {
    Exact(Fraction),
    /// The result of a function such as `ln`, or one with too many digits for a fraction.
    Approximate(f64),
}

impl Real {
    pub(crate) fn whole(numerator: i128) -> Real {
        Real::Exact(Fraction { numerator, denominator: 1 })
    }

    /// Reads a finite number in decimal notation.
    pub(crate) fn parse(text: &str) -> Option<Real> {
        let approximate = text.parse().ok().filter(|it: &f64| it.is_finite())?;
        Some(Fraction::parse(text).map_or(Real::Approximate(approximate), Real::Exact))
    }

    pub(crate) fn to_f64(self) -> f64 {
        match self {
            Real::Exact(it) => it.numerator as f64 / it.denominator as f64,
            Real::Approximate(value) => value,
        }
    }

    pub(crate) fn approximate(self, function: fn(f64) -> f64) -> Real {
        Real::Approximate(function(self.to_f64()))
    }

    fn combine(
        self,
        other: Real,
        exact: fn(Fraction, Fraction) -> Option<Fraction>,
        approximate: fn(f64, f64) -> f64,
    ) -> Real {
        if let (Real::Exact(one), Real::Exact(other)) = (self, other)
            && let Some(result) = exact(one, other)
        {
            return Real::Exact(result);
        }
        Real::Approximate(approximate(self.to_f64(), other.to_f64()))
    }

    pub(crate) fn pow(self, exponent: Real) -> Real {
        self.combine(exponent, Fraction::pow, libm::pow)
    }

    pub(crate) fn sqrt(self) -> Real {
        if let Real::Exact(square) = self
            && let Some(root) = square.sqrt()
        {
            return Real::Exact(root);
        }
        self.approximate(f64::sqrt)
    }

    /// Applies a logarithm of any base.
    pub(crate) fn log(self, logarithm: fn(f64) -> f64) -> Real {
        // Near 1, as for an availability of 0.999, rounding the argument would cost many digits of the result.
        let distance = (self + Real::whole(-1)).to_f64();
        if distance.abs() < 0.5 {
            return Real::Approximate(libm::log1p(distance) * logarithm(std::f64::consts::E));
        }
        self.approximate(logarithm)
    }

    /// Returns `other` if it is `Less` or `Greater`, as wanted, or if this is no number.
    pub(crate) fn extreme(self, other: Real, wanted: Ordering) -> Real {
        let order = (other + -self).to_f64().partial_cmp(&0.0);
        if order == Some(wanted) || self.to_f64().is_nan() { other } else { self }
    }

    pub(crate) fn floor(self) -> Real {
        match self {
            Real::Exact(it) => Real::whole(it.numerator.div_euclid(it.denominator)),
            Real::Approximate(value) if value.abs() < i128::MAX as f64 => {
                let is_whole = (value - value.round()).abs() <= TOLERANCE * value.abs();
                Real::whole(if is_whole { value.round() } else { value.floor() } as i128)
            }
            Real::Approximate(_) => self,
        }
    }

    pub(crate) fn ceil(self) -> Real {
        -(-self).floor()
    }

    /// Rounds halves away from zero.
    pub(crate) fn round(self) -> Real {
        if self.to_f64() < 0.0 {
            return -(-self).round();
        }
        if self.floor() == self.ceil() {
            return self.floor();
        }
        (self + Real::whole(1) / Real::whole(2)).floor()
    }
}

impl Add for Real {
    type Output = Real;

    fn add(self, other: Real) -> Real {
        self.combine(other, Fraction::plus, f64::add)
    }
}

impl Mul for Real {
    type Output = Real;

    fn mul(self, other: Real) -> Real {
        self.combine(other, Fraction::times, f64::mul)
    }
}

impl Div for Real {
    type Output = Real;

    fn div(self, other: Real) -> Real {
        self.combine(other, |one, other| one.times(other.inverse()?), f64::div)
    }
}

impl Neg for Real {
    type Output = Real;

    fn neg(self) -> Real {
        self.mul(Real::whole(-1))
    }
}
