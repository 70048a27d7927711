//! The things that a test can run, and how they become scenarios.

use crate::did_you_mean::unknown;
use crate::file::overrides::Setting;
use crate::file::{Scenario, ScenarioFile, shipped};
use crate::following::with_following_times;
use crate::function::Protocol;
use crate::model::Model;
use crate::models::{AnyModel, Models, Registry};
use crate::short_forms::{of_model, with_short_keys};
use anyhow::{Result, bail};
use std::path::Path;
use std::sync::Arc;

/// The argument of `scenario`: a model, a [`Protocol`], or the name of a model, a built-in scenario or a file.
pub trait Subject {
    /// Only a name calls `built_in`, so other tests do not compile all models.
    #[doc(hidden)]
    #[track_caller]
    fn into_test(self, built_in: impl FnOnce() -> Models) -> super::Scenario;
}

/// Reads a scenario with settings, and adds the defaults that follow from them.
type WithDefaults = fn(&Models, &[Setting], &dyn Fn(&[Setting]) -> Result<Scenario>) -> Result<Scenario>;

/// A name, with the models among which it is looked up.
#[derive(Debug)]
pub(super) struct Named {
    name: String,
    pub(super) models: Models,
    /// Whether a file or a built-in scenario of this name comes before a model.
    may_be_file: bool,
    /// The text of the scenario, if the test has it.
    pub(super) text: Option<String>,
    pub(super) with_defaults: WithDefaults,
}

impl<M: Model> Subject for M {
    fn into_test(self, _: impl FnOnce() -> Models) -> super::Scenario {
        super::Scenario::new(Named::model(Arc::new(self)))
    }
}

impl Subject for Protocol {
    fn into_test(self, _: impl FnOnce() -> Models) -> super::Scenario {
        super::Scenario::new(Named::model(Arc::new(self)))
    }
}

impl Subject for &str {
    fn into_test(self, built_in: impl FnOnce() -> Models) -> super::Scenario {
        super::Scenario::new(Named {
            name: self.to_string(),
            models: built_in(),
            may_be_file: true,
            text: None,
            with_defaults: with_following_times,
        })
    }
}

impl Named {
    pub(super) fn model(model: Arc<dyn AnyModel>) -> Named {
        Named {
            name: model.name().to_string(),
            models: Models::default().with_any(model),
            may_be_file: false,
            text: None,
            with_defaults: with_following_times,
        }
    }

    /// Reads the scenario. A text that comes with a case was printed from a failure, and keeps its timers.
    pub(super) fn read(&self, settings: &[Setting], has_case: bool) -> Result<Scenario> {
        let Named { name, models, may_be_file, text, with_defaults } = self;
        if let Some(text) = text {
            let read = |settings: &[Setting]| {
                let no_file = |named: &str| bail!("the text of a scenario cannot use the file {named}");
                Scenario::parse("scenario".to_string(), name.clone(), text.clone(), settings, no_file)
            };
            let with_settings = if has_case { with_short_keys } else { *with_defaults };
            return with_settings(models, settings, &read);
        }

        let scenarios = models.scenarios();
        shipped::provide(scenarios.clone());

        // The command finds this subject in its lesson, which a test does not have.
        let file = shipped::find(Path::new(name));
        let file = if name == "cap" { file.or(shipped::find(Path::new("store_partition"))) } else { file };
        if *may_be_file
            && let Some(file) = file
            && !file.is_dir()
        {
            let file = ScenarioFile::read(&file)?;
            return with_defaults(models, settings, &|settings| file.scenario(settings));
        }
        if let Some(model) = models.find(name) {
            return with_defaults(models, settings, &|settings| of_model(model.name(), settings));
        }

        let mut known = Vec::from_iter(models.iter().map(AnyModel::name));
        known.extend(scenarios.iter().filter_map(|(file, _)| file.strip_suffix(".toml")));
        bail!(unknown("scenario", name, &known))
    }
}
