//! The signals of Linux by name.

use std::fmt;
use std::str::FromStr;

/// The signals from 1 on.
const NAMES: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP \
    TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";
const RTMIN: i32 = 34;
const RTMAX: i32 = 64;

/// The number of a signal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Signal(pub(crate) i32);

impl Signal {
    pub(crate) const KILL: Signal = Signal(9);
    pub(crate) const TERM: Signal = Signal(15);
}

/// Parses the forms that Docker takes: `SIGQUIT`, `quit`, `3` and `SIGRTMIN+3`.
impl FromStr for Signal {
    type Err = String;

    fn from_str(text: &str) -> Result<Signal, String> {
        let upper = text.to_ascii_uppercase();
        let name = upper.strip_prefix("SIG").unwrap_or(&upper);
        let real_time = |base: &str, number: i32| match name.strip_prefix(base)? {
            "" => Some(number),
            offset => number.checked_add(offset.parse().ok()?).filter(|number| *number >= RTMIN),
        };

        let listed = NAMES.split(' ').zip(1..).find(|(known, _)| *known == name).map(|(_, number)| number);
        let number = listed.or(real_time("RTMIN", RTMIN)).or(real_time("RTMAX", RTMAX)).or(text.parse().ok());
        let signal = number.filter(|number| (1..=RTMAX).contains(number)).map(Signal);
        signal.ok_or_else(|| format!("unknown stop signal {text:?}; expected one such as \"SIGQUIT\""))
    }
}

impl fmt::Display for Signal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match NAMES.split(' ').zip(1..).find(|(_, number)| *number == self.0) {
            Some((name, _)) => write!(f, "SIG{name}"),
            None => write!(f, "signal {}", self.0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signals_are_parsed_in_all_forms() {
        for (text, number) in [("SIGQUIT", 3), ("winch", 28), ("2", 2), ("SIGRTMIN+3", 37), ("RTMAX", 64)] {
            assert_eq!(text.parse(), Ok(Signal(number)));
        }
        for text in ["", "0", "65", "SIG3", "SIGQIT", "RTMIN-1", "RTMAX+1"] {
            assert!(text.parse::<Signal>().is_err(), "{text}");
        }
    }
}
