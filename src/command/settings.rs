//! The flags that change a scenario. Each is short for a `--set`, and only that form is kept.

use crate::system::terminal::{note_once, quoted, warn_once};
use clap::error::ErrorKind;
use clap::{ArgMatches, Args, Command, Error, FromArgMatches};
use netsplit_scenario::internal::file::changes::is_same;
use netsplit_scenario::internal::file::overrides::{ADD_FAULT, path_of};
use netsplit_scenario::internal::file::{Content, Scenario};
use netsplit_scenario::internal::models::AnyModel;

#[derive(Args)]
struct Flags {
    /// Set a parameter of the model (replicas=5) or a key of the scenario (storage.sync_latency=5ms)
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<String>,
    /// The probability that a message is lost, such as 0.1 or 10%. Sets network.loss_probability
    #[arg(long, value_name = "PROBABILITY")]
    loss: Option<String>,
    /// The delay of messages, such as 10ms or 5ms..50ms. Sets network.delay, so regions and links keep their own
    #[arg(long, value_name = "DURATION")]
    delay: Option<String>,
    /// Add a fault as reports print it: 'crash replica-0 at 1s for 2s', 'partition replica-0 client-0 | the rest at 1s'
    #[arg(long, value_delimiter = ';')]
    fault: Vec<String>,
    /// Generate random faults for each seed, such as crashes,partitions or all. Sets nemesis.kinds
    #[arg(long, value_name = "KINDS", value_delimiter = ',')]
    nemesis: Vec<String>,
    /// The length of a run in simulated time, such as 30s or 1m30s
    #[arg(long)]
    duration: Option<String>,
}

/// Changes of a scenario as `KEY=VALUE`, in the order in which they apply.
#[derive(Clone)]
pub(crate) struct Settings(pub(crate) Vec<String>);

impl Settings {
    /// Returns the number of faults that `--fault` adds.
    pub(crate) fn added_faults(&self) -> usize {
        self.0.iter().filter(|setting| setting.starts_with(ADD_FAULT)).count()
    }
}

impl From<Flags> for Settings {
    fn from(Flags { set, loss, delay, fault, nemesis, duration }: Flags) -> Settings {
        let kinds = (!nemesis.is_empty()).then(|| toml::Value::from(nemesis).to_string());
        let keys = [
            ("network.loss_probability", loss),
            ("network.delay", delay),
            ("nemesis.kinds", kinds),
            ("duration", duration),
        ];
        let keys = keys.into_iter().filter_map(|(key, value)| Some(format!("{key}={}", value?)));

        // `--set` comes last, so that it can refine the others: `--set faults.0.for=1s`.
        let faults = fault.iter().map(|line| format!("{ADD_FAULT}{}", line.trim()));
        Settings(faults.chain(keys).chain(set).collect())
    }
}

/// Returns the problem if a setting would undo an earlier one. A table can be refined by later keys.
pub(crate) fn contradiction(settings: &[String]) -> Option<String> {
    let names = Content::names();
    let values =
        settings.iter().filter(|setting| !setting.starts_with(ADD_FAULT)).filter_map(|it| it.split_once('='));
    let values = Vec::from_iter(values.map(|(key, value)| (path_of(key, &names), key.trim(), value.trim())));

    for (index, (path, key, value)) in values.iter().enumerate() {
        let is_undone = |(earlier, _, other): &&(Vec<&str>, &str, &str)| {
            earlier.starts_with(path) && !is_same(other, value)
        };
        if let Some((_, earlier, other)) = values[..index].iter().find(is_undone) {
            return Some(format!(
                "the flags set both {earlier}={other} and {key}={value}; leave one of them out"
            ));
        }
    }
    None
}

/// Returns the flag for a setting, after a space.
pub(crate) fn flag(setting: &str) -> String {
    if let Some(line) = setting.strip_prefix(ADD_FAULT) {
        return format!(" --fault {}", quoted(line));
    }
    let setting = if cfg!(windows) { with_single_quotes(setting) } else { setting.to_string() };
    format!(" --set {}", quoted(&setting))
}

/// Returns a setting with single quotes around its texts, if that means the same. PowerShell 5.1 removes double quotes.
fn with_single_quotes(setting: &str) -> String {
    let changed = setting.replace('"', "'");
    let [before, after] = [setting, &changed].map(|text| text.parse::<toml::Table>().ok());
    if before.is_some() && before == after { changed } else { setting.to_string() }
}

/// Warns of the settings over which other keys of the scenario take precedence.
pub(crate) fn warn_of_overridden(Scenario { text, content, .. }: &Scenario) {
    for (earlier, later) in &text.superseded {
        warn_once(&format!("{earlier} has no effect: {later} replaces it"));
    }
    for (key, owner) in &text.left_out {
        note_foreign_key(key, owner, content.model.get_ref());
    }

    let mut faults = (0..).map_while(|index: usize| text.find(&["faults", &index.to_string()]));
    if content.no_faults
        && (text.is_key_set(&["nemesis", "kinds"]) || faults.any(|entry| text.is_set(entry.start)))
    {
        warn_once("no_faults=true also disables the faults of --fault and --nemesis");
    }

    let loss = ["network", "loss_probability"];
    if text.is_key_set(&loss) && text.written(&loss).is_some_and(|value| value == "1") {
        warn_once(
            "a loss of 1 is every message; write 1% for one in a hundred, or 100% to say that you mean it",
        );
    }
}

/// Says once that a parameter applies only to some of the compared models.
pub(crate) fn note_foreign_key(key: &str, owners: &str, others: &str) {
    note_once(&format!("{key} applies to {owners}; it is no parameter of {others}"));
}

/// Warns of the settings that miss a parameter of the model.
pub(crate) fn warn_of_parameters(model: &dyn AnyModel, scenario: &Scenario) -> anyhow::Result<()> {
    let keys = Content::names();
    for default in model.parameters(None)? {
        let name = &default.name;
        let is_hidden = path_of(name, &keys) == [name];
        if is_hidden && scenario.text.is_key_set(&[name]) && !scenario.text.is_key_set(&["parameters", name])
        {
            warn_once(&format!(
                "{name} sets the key of the scenario; for the parameter of {}, set parameters.{name}",
                model.name()
            ));
        }
    }
    Ok(())
}

impl FromArgMatches for Settings {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Settings, Error> {
        let settings = Settings::from(Flags::from_arg_matches(matches)?);
        let seed = matches.try_get_one::<u64>("seed").ok().flatten().map(|seed| format!("seed={seed}"));
        match contradiction(&Vec::from_iter(seed.into_iter().chain(settings.0.iter().cloned()))) {
            Some(problem) => Err(Error::raw(ErrorKind::ArgumentConflict, problem)),
            None => Ok(settings),
        }
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        self.0.extend(Settings::from_arg_matches(matches)?.0);
        Ok(())
    }
}

impl Args for Settings {
    fn augment_args(command: Command) -> Command {
        Flags::augment_args(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Flags::augment_args_for_update(command)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_change_only_if_the_value_stays() {
        assert_eq!(with_single_quotes(r#"nemesis.kinds=["a", "b"]"#), "nemesis.kinds=['a', 'b']");
        assert_eq!(with_single_quotes(r#"delay={exponential="3ms"}"#), "delay={exponential='3ms'}");
        for setting in [r#"a=say "hi""#, r#"a="it's""#, r#"a="1\n2""#, r#"a='"'"#] {
            assert_eq!(with_single_quotes(setting), setting);
        }
    }
}
