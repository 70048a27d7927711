//! The diagram of a script: which part of its run is drawn, and the file.

use super::slide::{Slide, Told};
use super::{SpaceTime, drawing};
use crate::base::names::quoted;
use crate::base::node::NodeId;
use crate::base::sorted::Set;
use crate::base::warning::warn;
use crate::plot::drawing::Drawing;
use crate::run::experiment::{Experiment, Trial};
use crate::simulation::pattern::find_nodes;
use crate::testing::execution::script::Played;
use crate::world::World;
use std::fs;
use std::ops::Range;
use std::path::Path;

/// The space-time diagram of a script, or of a part of it. Created by [`Played::diagram`].
#[derive(Clone, Debug)]
#[must_use = "call `save`"]
pub struct Diagram<'p> {
    played: &'p Played<'p>,
    part: Option<String>,
    nodes: Option<String>,
}

impl Played<'_> {
    /// Saves the whole [`diagram`](Self::diagram), in SVG, PNG or PDF. (Feature `plot`.)
    ///
    /// # Panics
    /// Panics like [`Diagram::save`].
    #[track_caller]
    pub fn save_diagram(&self, path: impl AsRef<Path>) {
        self.diagram().save(path);
    }

    /// Returns the space-time diagram of the script. It shows the first seed, or the first with the expected violation. It leaves out
    /// idle nodes, the waits before the first other step, and repetitions such as heartbeats. (Feature `plot`.)
    pub fn diagram(&self) -> Diagram<'_> {
        Diagram { played: self, part: None, nodes: None }
    }
}

impl Diagram<'_> {
    /// Shows only the first [part](crate::check::Script::part) whose caption begins with this text.
    pub fn part(self, caption: &str) -> Self {
        Diagram { part: Some(caption.to_string()), ..self }
    }

    /// Shows only these nodes or roles, and the messages among them: `"client-0 replica"`.
    pub fn nodes(self, nodes: &str) -> Self {
        Diagram { nodes: Some(nodes.to_string()), ..self }
    }

    /// Saves it in SVG, PNG or PDF. The picture grows with the story.
    ///
    /// # Panics
    /// Panics if nothing happens in it, if its part or one of its nodes is unknown, or if the file cannot be written.
    #[track_caller]
    pub fn save(&self, path: impl AsRef<Path>) {
        self.save_at(path.as_ref());
    }

    #[track_caller]
    fn save_at(&self, path: &Path) {
        let Some((experiment, seed)) = &self.played.run else {
            return warn(&format!("a replay does not save {}", path.display()));
        };
        let extension = path.extension().unwrap_or_default();
        let is_image = ["svg", "png", "pdf"].iter().any(|it| extension.eq_ignore_ascii_case(it));
        assert!(is_image, "{}: expected the extension svg, png or pdf", path.display());

        let drawing = match self.draw(experiment, *seed) {
            Ok(drawing) => drawing,
            Err(problem) => panic!("{}: {problem}", path.display()),
        };
        for warning in &drawing.warnings {
            warn(&format!("{}: {warning}", path.display()));
        }

        let directory = path.parent().unwrap_or(Path::new(""));
        if let Err(error) = fs::create_dir_all(directory).and_then(|()| drawing.save(path)) {
            panic!("{}: {error}", path.display());
        }
    }

    fn draw(&self, experiment: &Experiment<'_>, seed: u64) -> Result<Drawing, String> {
        let mut told = None;
        let run = experiment.run(&Trial::of(seed), &mut |sim| {
            sim.detach_all();
            told = Some(sim.observe(Told::default()));
        });
        let (run, told) = run.ok().zip(told).expect("the seed has run before");
        let told = run.sim.observer(told);

        let slide = Slide::new(told, self.rows(told)?, self.shown_nodes(run.sim.world())?);
        if slide.sequence.events.is_empty() {
            return Err("nothing happens in the script".to_string());
        }

        let violation = run.violated().and_then(|check| Some((check.breach.as_ref()?.at, &*check.name)));
        let canvas =
            SpaceTime::new(&told.recording, violation).canvas_of_any_size(slide.sequence, &slide.interval);
        let mut drawing = drawing(canvas);
        if let Some(end) = slide.is_cut.then(|| slide.interval.end()) {
            drawing.warnings.push(format!(
                "the diagram ends at {end}, since the story is too long for one; choose a `part`"
            ));
        }
        Ok(drawing)
    }

    fn rows(&self, told: &Told) -> Result<Range<usize>, String> {
        let end = told.recording.trace.rows.len();
        let Some(wanted) = &self.part else {
            return Ok(told.first_act.filter(|row| *row < end).unwrap_or(0)..end);
        };

        let mut parts = told.parts.iter().skip_while(|part| !part.text.starts_with(wanted));
        let Some(part) = parts.next() else {
            let known = quoted(told.parts.iter().map(|part| part.text.as_str()));
            let hint = match known.as_str() {
                "" => "`run.part(..)` begins one",
                _ => &format!("the parts are {known}"),
            };
            return Err(format!("no part begins with \"{wanted}\"; {hint}"));
        };
        Ok(part.row..parts.next().map_or(end, |next| next.row))
    }

    fn shown_nodes(&self, world: &World) -> Result<Set<NodeId>, String> {
        let Some(names) = &self.nodes else { return Ok(world.ids().collect()) };
        let mut nodes = Set::new();
        for name in names.replace(',', " ").split_whitespace() {
            nodes.extend(find_nodes(world, name)?);
        }
        Ok(nodes)
    }
}
