//! A check for transports: numbered data is delivered in order, each once.

/// What a property remembers of the data that a receiver has delivered.
#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct Delivery {
    /// How many items of the receiver's list it has seen.
    seen: usize,
    /// The number that follows the last one.
    next: u64,
}

impl Delivery {
    /// Returns the number after the last delivered one.
    pub(crate) fn next(&self) -> u64 {
        self.next
    }

    /// Checks what was delivered since the last call: 0, 1, 2 and so on. A receiver that restarts begins a new list. A
    /// connection that breaks may lose the rest of its `batch`, so that the next batch follows.
    ///
    /// # Errors
    /// Names the first item that is out of place.
    pub(crate) fn check(&mut self, delivered: &[u64], batch: u64) -> Result<(), String> {
        self.seen = if delivered.len() < self.seen { 0 } else { self.seen };
        for &number in &delivered[self.seen..] {
            if number < self.next || (number > self.next && !number.is_multiple_of(batch)) {
                return Err(format!("{number} is delivered in place of {}", self.next));
            }
            self.next = number + 1;
        }
        self.seen = delivered.len();
        Ok(())
    }
}
