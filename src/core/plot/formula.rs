//! Evaluates the formula of a reference curve, with the same result on every machine.

/// Longer formulas could overflow the stack.
const LONGEST: usize = 500;

/// The rest of a formula, and the value of its variable.
struct Reader<'a>(&'a str, f64);

/// Returns the value of a formula at `x`. Whether it is an error does not depend on `x`.
pub(super) fn evaluate(formula: &str, x: f64) -> Result<f64, String> {
    if formula.len() > LONGEST {
        return Err(format!("expected a formula of at most {LONGEST} characters"));
    }
    let mut reader = Reader(formula, x);
    let value = reader.sum().filter(|_| reader.0.trim().is_empty());
    let place =
        if reader.0.trim().is_empty() { "its end".to_string() } else { format!("`{}`", reader.0.trim()) };
    value.ok_or(format!(
        "the formula is invalid at {place}: expected numbers, x, + - * / ^, brackets, ln, log2, log10, exp, sqrt, min or max"
    ))
}

impl Reader<'_> {
    fn takes(&mut self, token: &str) -> bool {
        self.0.trim_start().strip_prefix(token).map(|rest| self.0 = rest).is_some()
    }

    fn sum(&mut self) -> Option<f64> {
        let mut sum = self.product()?;
        while let Some(sign) = ["+", "-"].into_iter().find(|sign| self.takes(sign)) {
            sum += if sign == "+" { self.product()? } else { -self.product()? };
        }
        Some(sum)
    }

    fn product(&mut self) -> Option<f64> {
        let mut product = self.power()?;
        while let Some(sign) = ["*", "/"].into_iter().find(|sign| self.takes(sign)) {
            product = if sign == "*" { product * self.power()? } else { product / self.power()? };
        }
        Some(product)
    }

    fn power(&mut self) -> Option<f64> {
        if self.takes("-") {
            return Some(-self.power()?);
        }
        let base = self.operand()?;
        Some(if self.takes("^") { libm::pow(base, self.power()?) } else { base })
    }

    fn operand(&mut self) -> Option<f64> {
        let functions: [fn(f64) -> f64; 6] =
            [|x| x, libm::log, libm::log2, libm::log10, libm::exp, f64::sqrt];
        let names = ["(", "ln(", "log2(", "log10(", "exp(", "sqrt("];
        if let Some(place) = names.iter().position(|name| self.takes(name)) {
            return self.sum().filter(|_| self.takes(")")).map(functions[place]);
        }
        if let Some(name) = ["min(", "max("].into_iter().find(|name| self.takes(name)) {
            let (a, b) = (self.sum().filter(|_| self.takes(","))?, self.sum().filter(|_| self.takes(")"))?);
            return Some(if name == "min(" { a.min(b) } else { a.max(b) });
        }
        if self.takes("x") {
            return Some(self.1);
        }
        let rest = self.0.trim_start();
        let number =
            |end| Some((rest.get(..end)?.parse().ok().filter(|it: &f64| it.is_finite())?, &rest[end..]));
        let value;
        (value, self.0) = (1..=rest.len().min(32)).rev().find_map(number)?;
        Some(value)
    }
}
