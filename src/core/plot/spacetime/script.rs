//! The diagram of a script.

use super::{SpaceTime, Undrawable};
use crate::base::time::Time;
use crate::base::warning::warn;
use crate::check::Played;
use crate::check::experiment::Trial;
use crate::page::Recording;
use std::fs;
use std::path::Path;

impl Played<'_> {
    /// Saves the events of the script as a space-time diagram, in SVG, PNG or PDF. It shows the first seed, or the first with the
    /// expected violation. (Feature `plot`.)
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

        let mut recording = None;
        let run = experiment.run(&Trial::of(*seed), &mut |sim| {
            sim.detach_all();
            recording = Some(sim.observe(Recording::default()));
        });
        let (run, recording) = run.ok().zip(recording).expect("the seed has run before");
        let ready = run.sim.world().ready_at().expect("the script has passed");
        let script = Time::ZERO..=Time::from_nanoseconds(ready.as_nanoseconds() - 1);

        let violation = run.violated().and_then(|check| Some((check.breach.as_ref()?.at, &*check.name)));
        let drawing = match SpaceTime::new(run.sim.observer(recording), violation).draw(&script) {
            Ok(drawing) => drawing,
            Err(Undrawable::Empty) => panic!("{}: nothing happens in the script", path.display()),
            Err(_) => panic!(
                "{}: the script has too many events for a legible diagram; wait less, or use fewer nodes",
                path.display()
            ),
        };

        let directory = path.parent().unwrap_or(Path::new(""));
        if let Err(error) = fs::create_dir_all(directory).and_then(|()| drawing.save(path)) {
            panic!("{}: {error}", path.display());
        }
    }
}
