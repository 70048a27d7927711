//! The diagram of a script.

use super::{SpaceTime, drawing};
use crate::base::time::Time;
use crate::base::warning::warn;
use crate::check::Played;
use crate::check::experiment::{Experiment, Trial};
use crate::page::Recording;
use crate::plot::drawing::Drawing;
use std::fs;
use std::path::Path;

impl Played<'_> {
    /// Saves the events of the script as a space-time diagram, in SVG, PNG or PDF. It shows the first seed, or the first with the
    /// expected violation, without repetitions such as heartbeats. (Feature `plot`.)
    ///
    /// # Panics
    /// Panics if the script does not fit on a page, or if the file cannot be written.
    #[track_caller]
    pub fn save_diagram(&self, path: impl AsRef<Path>) {
        let path = path.as_ref();
        let Some((experiment, seed)) = &self.run else {
            return warn(&format!("a replay does not save {}", path.display()));
        };
        let is_image = ["svg", "png", "pdf"]
            .iter()
            .any(|it| path.extension().unwrap_or_default().eq_ignore_ascii_case(it));
        assert!(is_image, "{}: expected the extension svg, png or pdf", path.display());

        let drawing = match draw(experiment, *seed) {
            Ok(drawing) => drawing,
            Err(problem) => panic!("{}: {problem}", path.display()),
        };
        let directory = path.parent().unwrap_or(Path::new(""));
        if let Err(error) = fs::create_dir_all(directory).and_then(|()| drawing.save(path)) {
            panic!("{}: {error}", path.display());
        }
    }
}

fn draw(experiment: &Experiment<'_>, seed: u64) -> Result<Drawing, String> {
    let mut recording = None;
    let run = experiment.run(&Trial::of(seed), &mut |sim| {
        sim.detach_all();
        recording = Some(sim.observe(Recording::default()));
    });
    let (run, recording) = run.ok().zip(recording).expect("the seed has run before");
    let ready = run.sim.world().ready_at().expect("the script has passed");
    let script = Time::ZERO..=Time::from_nanoseconds(ready.as_nanoseconds() - 1);

    let violation = run.violated().and_then(|check| Some((check.breach.as_ref()?.at, &*check.name)));
    let recording = run.sim.observer(recording);
    if let Some(full) = recording.full_since().filter(|full| *full < ready) {
        return Err(format!("the script is too long to record beyond {full}"));
    }
    let sequence = recording.sequence_without(&script, &recording.trace.repetitions());
    if sequence.events.is_empty() {
        return Err("nothing happens in the script".to_string());
    }

    let messages = sequence.messages.len();
    let canvas = SpaceTime::new(recording, violation).canvas(sequence, &script);
    canvas.map(drawing).ok_or_else(|| {
        format!("the {messages} messages of the script do not fit on a page; use fewer steps or nodes")
    })
}
