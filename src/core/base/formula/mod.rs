//! Evaluates formulas of numbers, durations and names, with the same result on every machine.

mod real;

pub(crate) use real::Real;

use crate::base::time::nanoseconds_in;
use std::cmp::Ordering;
use std::fmt;

/// Longer formulas could overflow the stack.
const LONGEST: usize = 500;

/// A function of one argument, and what it makes of the power of time. `None` takes only numbers.
type Function = (&'static str, fn(Real) -> Real, Option<f64>);

const FUNCTIONS: [Function; 9] = [
    ("", |x| x, Some(1.0)),
    ("ln", |x| x.log(libm::log), None),
    ("log2", |x| x.log(libm::log2), None),
    ("log10", |x| x.log(libm::log10), None),
    ("exp", |x| x.approximate(libm::exp), None),
    ("sqrt", Real::sqrt, Some(0.5)),
    ("floor", Real::floor, None),
    ("ceil", Real::ceil, None),
    ("round", Real::round, None),
];

/// A number with its unit, which is a power of seconds.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Amount {
    /// The value in that unit.
    pub value: f64,
    /// 0 for a number, 1 for a duration, and -1 for a rate.
    pub power: f64,
    /// The value before it is rounded to an `f64`.
    real: Real,
}

impl Amount {
    /// Stands in for a name while only the syntax is checked. It agrees with every unit.
    #[cfg(feature = "plot")]
    pub(crate) const ANY: Amount = Amount { value: 1.0, power: f64::NAN, real: Real::Approximate(1.0) };

    pub(crate) fn new(real: Real, power: f64) -> Amount {
        Amount { value: real.to_f64(), power, real }
    }

    pub(crate) fn number(value: Real) -> Amount {
        Amount::new(value, 0.0)
    }

    pub(crate) fn of_nanoseconds(count: Real) -> Amount {
        Amount::new(count / Real::whole(1_000_000_000), 1.0)
    }

    /// Returns whether its unit is this power of seconds.
    pub fn has_power(self, power: f64) -> bool {
        self.power.is_nan() || power.is_nan() || (self.power - power).abs() < 1e-9
    }

    /// Describes its unit: `a duration`.
    pub fn kind(self) -> String {
        let named = [(0.0, "a number"), (1.0, "a duration"), (-1.0, "a rate")];
        let name = named.iter().find(|(power, _)| self.has_power(*power));
        name.map_or(format!("a value in s^{}", self.power), |(_, name)| name.to_string())
    }
}

/// The reason why a formula has no value.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum FormulaError {
    /// It uses this name, which has no value.
    Unknown(String),
    /// Its syntax or a unit is wrong.
    Invalid(String),
}

impl fmt::Display for FormulaError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FormulaError::Unknown(name) => write!(f, "unknown variable `{name}`"),
            FormulaError::Invalid(why) => f.write_str(why),
        }
    }
}

type Evaluated = Result<Amount, FormulaError>;

/// Returns the value of a formula. `lookup` returns that of a name.
pub(crate) fn evaluate(formula: &str, lookup: &dyn Fn(&str) -> Option<Amount>) -> Evaluated {
    if formula.len() > LONGEST {
        return Err(FormulaError::Invalid(format!("expected a formula of at most {LONGEST} characters")));
    }
    let mut reader = Reader { rest: formula, lookup };
    let value = reader.sum()?;
    if reader.rest.trim().is_empty() { Ok(value) } else { Err(reader.syntax_error()) }
}

struct Reader<'a> {
    rest: &'a str,
    lookup: &'a dyn Fn(&str) -> Option<Amount>,
}

impl<'a> Reader<'a> {
    fn takes(&mut self, token: &str) -> bool {
        self.rest.trim_start().strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    fn expect(&mut self, token: &str) -> Result<(), FormulaError> {
        if self.takes(token) { Ok(()) } else { Err(self.syntax_error()) }
    }

    fn syntax_error(&self) -> FormulaError {
        let rest = self.rest.trim();
        let place = if rest.is_empty() { "its end".to_string() } else { format!("`{rest}`") };
        FormulaError::Invalid(format!(
            "the formula is invalid at {place}: expected numbers, durations, names, + - * / ^, brackets, ln, log2, log10, exp, \
             sqrt, floor, ceil, round, min or max"
        ))
    }

    fn sum(&mut self) -> Evaluated {
        let mut sum = self.product()?;
        while let Some(sign) = ["+", "-"].into_iter().find(|sign| self.takes(sign)) {
            let term = alike(sign, sum, self.product()?)?;
            sum = Amount::new(sum.real + if sign == "+" { term } else { -term }, sum.power);
        }
        Ok(sum)
    }

    fn product(&mut self) -> Evaluated {
        let mut product = self.power()?;
        while let Some(sign) = ["*", "/"].into_iter().find(|sign| self.takes(sign)) {
            let Amount { real, power, .. } = self.per_unit(sign).map_or_else(|| self.power(), Ok)?;
            product = match sign {
                "*" => Amount::new(product.real * real, product.power + power),
                _ => Amount::new(product.real / real, product.power - power),
            };
        }
        Ok(product)
    }

    /// Takes the unit of a rate such as `50/s`, unless a variable has its name.
    fn per_unit(&mut self, sign: &str) -> Option<Amount> {
        let mut ahead = Reader { rest: self.rest.trim_start(), lookup: self.lookup };
        let unit = ahead.name();
        let nanoseconds = nanoseconds_in(unit).filter(|_| sign == "/" && !ahead.takes("("))?;
        // Except as in `3/d`, the letter `d` is more often a variable that is not defined.
        if (self.lookup)(unit).is_some() || unit == "d" && self.rest != "d" {
            return None;
        }
        self.rest = ahead.rest;
        Some(Amount::of_nanoseconds(Real::whole(nanoseconds.into())))
    }

    fn power(&mut self) -> Evaluated {
        if self.takes("-") {
            return self.power().map(|positive| Amount::new(-positive.real, positive.power));
        }
        let base = self.operand()?;
        if !self.takes("^") {
            return Ok(base);
        }

        let exponent = number("an exponent", self.power()?)?;
        let power = if base.power == 0.0 { 0.0 } else { base.power * exponent.to_f64() };
        Ok(Amount::new(base.real.pow(exponent), power))
    }

    fn operand(&mut self) -> Evaluated {
        self.rest = self.rest.trim_start();
        let start = self.rest;
        let name = self.name();
        if name.is_empty() && !self.rest.starts_with('(') {
            return self.literal();
        }
        if !self.takes("(") {
            return (self.lookup)(name).ok_or_else(|| FormulaError::Unknown(name.to_string()));
        }

        if let "min" | "max" = name {
            let first = self.sum()?;
            self.expect(",")?;
            let second = alike(name, first, self.sum()?)?;
            self.expect(")")?;
            let wanted = if name == "min" { Ordering::Less } else { Ordering::Greater };
            return Ok(Amount::new(first.real.extreme(second, wanted), first.power));
        }

        let Some((_, function, factor)) = FUNCTIONS.iter().find(|(known, ..)| *known == name) else {
            self.rest = start;
            return Err(self.syntax_error());
        };
        let argument = self.sum()?;
        self.expect(")")?;
        Ok(match factor {
            Some(factor) => Amount::new(function(argument.real), argument.power * factor),
            None => Amount::number(function(number(&format!("the argument of {name}"), argument)?)),
        })
    }

    /// Takes the name at the start, which may be empty. That of a key can have dots.
    fn name(&mut self) -> &'a str {
        if !self.rest.starts_with(|first: char| first.is_alphabetic() || first == '_') {
            return "";
        }
        let end = self.rest.find(|c: char| !c.is_alphanumeric() && !"_.".contains(c));
        let name;
        (name, self.rest) = self.rest.split_at(end.unwrap_or(self.rest.len()));
        name
    }

    /// Takes a number with its unit: `3`, `10%` or `1.5ms`.
    fn literal(&mut self) -> Evaluated {
        let start = self.rest;
        let prefix = |end| Some((Real::parse(start.get(..end)?)?, end));
        let Some((value, end)) = (1..=start.len().min(32)).rev().find_map(prefix) else {
            return Err(self.syntax_error());
        };
        self.rest = &start[end..];
        if self.takes("%") {
            return Ok(Amount::number(value / Real::whole(100)));
        }

        let unit = self.name();
        if unit.is_empty() {
            return Ok(Amount::number(value));
        }

        // With a variable `d`, `6d` is hardly six days.
        let is_variable = (self.lookup)(unit).is_some_and(|amount| !amount.power.is_nan());
        match nanoseconds_in(unit).filter(|_| !is_variable) {
            Some(nanoseconds) => Ok(Amount::of_nanoseconds(value * Real::whole(nanoseconds.into()))),
            None => Err(FormulaError::Invalid(format!(
                "the formula is invalid at `{}`: a product needs its sign, as in {} * {unit}",
                start.trim_end(),
                &start[..end]
            ))),
        }
    }
}

/// Returns the value of the second operand of `operator`, if it has the unit of the first.
fn alike(operator: &str, first: Amount, second: Amount) -> Result<Real, FormulaError> {
    match first.has_power(second.power) {
        true => Ok(second.real),
        false => Err(FormulaError::Invalid(format!(
            "`{operator}` needs equal units, but has {} and {}",
            first.kind(),
            second.kind()
        ))),
    }
}

fn number(role: &str, amount: Amount) -> Result<Real, FormulaError> {
    match amount.has_power(0.0) {
        true => Ok(amount.real),
        false => Err(FormulaError::Invalid(format!("{role} is {}: expected a number", amount.kind()))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(formula: &str) -> Result<(f64, f64), String> {
        let lookup = |name: &str| match name {
            "d" => Some(Amount::of_nanoseconds(Real::whole(250_000_000))),
            "n" => Some(Amount::number(Real::whole(5))),
            _ => None,
        };
        evaluate(formula, &lookup).map(|it| (it.value, it.power)).map_err(|error| error.to_string())
    }

    #[test]
    fn units_follow_the_operations() {
        for (formula, expected) in [
            ("floor(n / 2) + 1", (3.0, 0.0)),
            ("4 * d + 500ms", (1.5, 1.0)),
            ("50% / d", (2.0, -1.0)),
            ("120/min * 1/min(n, 1)", (2.0, -1.0)),
            ("sqrt(d^2) / 1s", (0.25, 0.0)),
            ("max(d, 1min)", (60.0, 1.0)),
            ("-2^2 + 1e1", (6.0, 0.0)),
        ] {
            assert_eq!(of(formula), Ok(expected), "{formula}");
        }
    }

    #[test]
    fn rounded_quotients_are_those_of_whole_numbers() {
        for a in 0..80_u32 {
            for b in 1..12 {
                for (formula, expected) in [
                    (format!("floor({a}00ms / {b}00ms)"), a / b),
                    (format!("ceil(0.{a:02} / {b}%)"), a.div_ceil(b)),
                    (format!("-round(-{a}e-1 / {b}e-1)"), (2 * a + b) / (2 * b)),
                    (format!("({a}ms - {b}ms * floor({a}ms / {b}ms)) / 1ms"), a % b),
                ] {
                    assert_eq!(of(&formula), Ok((f64::from(expected), 0.0)), "{formula}");
                }
            }
        }
    }

    #[test]
    fn only_rounding_errors_are_ignored() {
        for (formula, expected) in [
            ("floor(2.99999999999999999999)", 2.0),
            ("ceil((8760h + 1ns) / 8760h)", 2.0),
            ("floor(min(1, 1 - 0.1^30))", 0.0),
            ("ceil(max(1, 1 + 1e-30))", 2.0),
            ("ceil(0.1 + 0.2 - 0.3)", 0.0),
            ("ceil(sqrt(1.21) - 1.1)", 0.0),
            ("floor(ln(0.001) / ln(0.1))", 3.0),
            ("ceil(ln(0.999^2) / ln(0.999)) + floor(ln(0.999^2) / ln(0.999))", 4.0),
            ("floor(1000^(1/3))", 10.0),
            ("floor(log2(2^40 - 1))", 39.0),
            ("round(1e60 / 4e59)", 3.0),
            ("floor(1 / 0)", f64::INFINITY),
        ] {
            assert_eq!(of(formula), Ok((expected, 0.0)), "{formula}");
        }
    }

    #[test]
    fn errors_name_their_cause() {
        for (formula, cause) in [
            ("d + 1", "`+` needs equal units, but has a duration and a number"),
            ("ln(d)", "the argument of ln is a duration"),
            ("2^d", "an exponent is a duration"),
            ("6d", "as in 6 * d"),
            ("2 * m", "unknown variable `m`"),
            ("sin(n)", "invalid at `sin(n)`"),
            ("(n", "invalid at its end"),
        ] {
            assert!(of(formula).expect_err(formula).contains(cause), "{formula}: {:?}", of(formula));
        }
    }
}
