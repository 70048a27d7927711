//! Prints values up to a length, in bounded time.

use std::fmt::{self, Debug, Write};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

struct Bounded<'t> {
    text: &'t mut String,
    longest: usize,
}

/// What [`Bounded`] unwinds with.
struct Full;

impl Write for Bounded<'_> {
    fn write_str(&mut self, part: &str) -> fmt::Result {
        if self.text.len() + part.len() > self.longest {
            return self.cut_off(part);
        }
        self.text.push_str(part);
        Ok(())
    }
}

impl Bounded<'_> {
    #[cold]
    fn cut_off(&mut self, part: &str) -> fmt::Result {
        let room = self.longest.saturating_sub(self.text.len());
        self.text.push_str(&part[..part.floor_char_boundary(room)]);
        // After an error, lists and maps still visit all their entries. Unwinding ends that.
        if cfg!(panic = "unwind") { resume_unwind(Box::new(Full)) } else { Err(fmt::Error) }
    }
}

/// Replaces `text` with the `Debug` output of a value, cut off after `longest` bytes. Returns whether it is whole.
pub(crate) fn print(value: &dyn Debug, text: &mut String, longest: usize) -> bool {
    text.clear();
    let mut bounded = Bounded { text, longest };
    // Unwind safe: the text is valid up to where it ends.
    match catch_unwind(AssertUnwindSafe(|| write!(bounded, "{value:?}"))) {
        Ok(written) => written.is_ok(),
        Err(payload) if payload.is::<Full>() => false,
        Err(panic) => resume_unwind(panic),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    #[test]
    fn what_does_not_fit_is_not_visited() {
        struct Counted<'c>(&'c Cell<usize>);
        impl Debug for Counted<'_> {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                let entries = (0..1_000_000).inspect(|_| self.0.set(self.0.get() + 1));
                f.debug_list().entries(entries).finish()
            }
        }
        let (visited, mut text) = (Cell::new(0), "before".to_string());
        assert!(!print(&Counted(&visited), &mut text, 10));
        assert_eq!((text.as_str(), visited.get()), ("[0, 1, 2, ", 4));
        assert!(print(&"é", &mut text, 4) && text == "\"é\"");
        assert!(!print(&"é", &mut text, 2) && text == "\"");
    }
}
