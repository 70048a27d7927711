//! Storage for the states of one depth.

/// States and their fingerprints.
#[derive(Default)]
pub(super) struct States {
    pub(super) words: Vec<u32>,
    ends: Vec<usize>,
    fingerprints: Vec<u128>,
}

impl States {
    pub(super) fn len(&self) -> usize {
        self.fingerprints.len()
    }

    /// Completes a state whose numbers have been appended to `words`.
    pub(super) fn finish(&mut self, fingerprint: u128) {
        self.ends.push(self.words.len());
        self.fingerprints.push(fingerprint);
    }

    #[inline]
    pub(super) fn get(&self, at: usize) -> (&[u32], u128) {
        let begin = at.checked_sub(1).map_or(0, |before| self.ends[before]);
        (&self.words[begin..self.ends[at]], self.fingerprints[at])
    }

    fn bytes(&self) -> usize {
        self.words.len() * size_of::<u32>() + self.len() * (size_of::<usize>() + size_of::<u128>())
    }
}

/// All states of one depth, in order. They stay where the threads have written them: copying them into one list would
/// be sequential work.
#[derive(Default)]
pub(super) struct DepthLevel {
    pieces: Vec<States>,
    /// The place of the first state of each piece.
    starts: Vec<usize>,
    len: usize,
}

impl DepthLevel {
    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// Appends the first `count` states of a piece.
    pub(super) fn append(&mut self, mut piece: States, count: usize) {
        // Free what is reserved for more states.
        piece.words.shrink_to_fit();
        piece.ends.shrink_to_fit();
        piece.fingerprints.shrink_to_fit();
        self.pieces.push(piece);
        self.starts.push(self.len);
        self.len += count;
    }

    #[inline]
    pub(super) fn get(&self, place: usize) -> (&[u32], u128) {
        let piece = self.starts.partition_point(|start| *start <= place) - 1;
        self.pieces[piece].get(place - self.starts[piece])
    }

    pub(super) fn bytes(&self) -> usize {
        self.pieces.iter().map(States::bytes).sum()
    }
}

/// How a state was found: the place of its predecessor in the level, and the index of the step among its successors.
pub(super) type StepOrigin = (u32, u32);

/// Returns the index of the initial state that leads to state `number`, and the index of each step on the way.
/// `origins` has the number of each predecessor, or `u32::MAX` and the index for an initial state.
pub(super) fn path_to(origins: &[StepOrigin], mut number: u32) -> (usize, Vec<u32>) {
    let mut steps = Vec::new();
    loop {
        let (parent, step) = origins[number as usize];
        if parent == u32::MAX {
            steps.reverse();
            return (step as usize, steps);
        }
        steps.push(step);
        number = parent;
    }
}
