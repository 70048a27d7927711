//! Prepares the tree of a scenario for a dotted key, so that the key changes only what it names.
//!
//! The meaning of a text is fixed, because stored files depend on it: a table has the defaults of its type,
//! not those of the model. So the differing defaults are copied into the tree, and the values that the key
//! replaces are removed.

use crate::file::document::errors::{Error, Problem, shown};
use crate::file::setting::Defaults;
use crate::file::{Content, Document, Node, Scenario};
use anyhow::{Result, anyhow, bail};
use netsplit::distribution::Distribution;
use toml::{Table, Value};

/// The keys that say what an entry of `[[faults]]` does.
const ACTIONS: &str = "crash kill terminate reset silence readdress dns threads throttle restart pause resume isolate \
                       partition clock set_clock slow loss duplication drop delay duplicate disk heal";

/// The keys that say what fails in an entry of `[[failures]]`.
const FAILING: &str = "crash kill pause links";

/// Makes room for the key at `path`, which `flag` sets. `model` has the types and defaults of parameters.
pub(super) fn prepare(
    text: &mut Document,
    path: &[&str],
    flag: &str,
    model: Option<&dyn Defaults>,
) -> Result<()> {
    // The effective value of the table at the current depth, if the text lacks that table.
    let mut default: Option<Value> = None;

    for depth in 1..path.len() {
        let table = &path[..depth];
        let key = path[depth];
        let is_index = key.parse::<usize>().is_ok();

        match (text.get(table).map(Node::to_value), &default) {
            (None, Some(list @ Value::Array(_))) if is_index => {
                text.write_default(table, list, flag)?;
                default = None;
            }
            (None | Some(Value::Table(_) | Value::Array(_)), _) => {}
            (Some(scalar), _) => open_scalar(text, table, scalar, flag)?,
        }

        let entries = match text.get(table).map(Node::to_value) {
            Some(Value::Array(items)) if key.parse().is_ok_and(|index: usize| index < items.len()) => {
                continue;
            }
            Some(Value::Array(items)) => {
                let list = shown(table);
                let length = items.len();
                bail!("{flag}: {list} is a list of length {length}: expected an index below that, not {key}")
            }
            Some(Value::Table(entries)) if entries.contains_key(key) => continue,
            Some(Value::Table(entries)) => Some(entries),
            _ => None,
        };

        // The keys of a section are independent, and reading the model takes time.
        if path.len() == 2 {
            break;
        }

        let omitted = when_empty(text, table, model);
        let is_choice = omitted.as_ref().is_err_and(needs_one_form);
        let omitted = omitted.ok().flatten();

        match (entries, &default) {
            (Some(entries), _) if is_choice && !entries.is_empty() => {
                text.supersede(table, flag);
                text.write(table, "{}", flag)?;
            }
            (None, Some(Value::Table(defaults))) if !is_choice => {
                for (name, value) in defaults.iter().filter(|(name, _)| *name != key) {
                    if omitted.as_ref().and_then(|omitted| omitted.get(name)) != Some(value) {
                        text.write_default(&[table, &[name]].concat(), value, flag)?;
                    }
                }
            }
            _ => {}
        }
        default = default.or(omitted).and_then(|table| table.get(key).cloned());
    }
    Ok(())
}

/// Removes the parameters of the file's `own` model that `model`, which takes its place, does not have.
pub(in crate::file) fn leave_out_foreign(
    text: &mut Document,
    own: Option<&dyn Defaults>,
    model: &dyn Defaults,
) {
    let Some(own) = own.filter(|own| own.model() != model.model()) else { return };
    let known = model.parameter_names();

    for name in own.parameter_names() {
        let path = ["parameters", &name];
        if !known.contains(&name) && text.find(&path).is_some() {
            text.remove_at(&path, "--set model");
            text.left_out.push((name, own.model()));
        }
    }
}

/// Removes the keys of a fault that exclude the one at `path`.
pub(super) fn remove_rivals(text: &mut Document, path: &[&str], flag: &str) {
    for depth in 2..path.len() {
        let table = &path[..depth];
        let key = path[depth];
        let rivals = match (table, key) {
            // A time would take precedence.
            (["faults", _], "when") => "when at",
            (["faults", _], _) => ACTIONS,
            (["faults", _, _], _) => "node between",
            (["failures", _], _) => FAILING,
            _ => continue,
        };
        if !rivals.split(' ').any(|rival| rival == key) {
            continue;
        }

        for rival in rivals.split(' ').filter(|rival| *rival != key) {
            let rival = [table, &[rival]].concat();
            if text.find(&rival).is_some() {
                text.supersede(&rival, flag);
                text.remove_at(&rival, flag);
            }
        }
    }
}

/// Replaces a scalar by the table that it is short for, or else by an empty one.
fn open_scalar(text: &mut Document, path: &[&str], scalar: Value, flag: &str) -> Result<()> {
    let long_form = match path {
        ["faults", _, "loss" | "duplication"] => Some(nested("probability", scalar)),
        _ => scalar.try_into::<Distribution>().ok().and_then(|parsed| Value::try_from(parsed).ok()),
    };
    match long_form {
        Some(table @ Value::Table(_)) => text.write(path, &table.to_string(), flag),
        _ => {
            text.supersede(path, flag);
            text.write(path, "{}", flag)
        }
    }
}

/// Reads a scenario in which the table at `path` is empty, and returns its defaults. Fails if it needs a key.
fn when_empty(text: &Document, path: &[&str], model: Option<&dyn Defaults>) -> Result<Option<Value>> {
    let mut inner = Value::from(Table::new());
    for depth in (1..path.len()).rev() {
        inner = match text.get(&path[..depth]).and_then(Node::as_list) {
            Some(_) => Value::from(vec![inner]),
            None => nested(path[depth], inner),
        };
    }
    let mut probe = toml::toml! { model = "" duration = "1s" };
    probe.insert(path[0].to_string(), inner);
    let probe = probe.to_string();

    match (path, model) {
        (["network"], Some(model)) => Ok(Some(nested("delay", Value::try_from(model.delay())?))),
        (["parameters", inside @ ..], Some(model)) => {
            let no_file = |named: &str| Err(anyhow!("parameters cannot use the file {named}"));
            let scenario = Scenario::parse(String::new(), String::new(), probe, &[], no_file)?;
            let values = Value::from(model.values_in(&scenario)?);
            Ok(inside.iter().try_fold(&values, child).cloned())
        }
        _ => {
            Document::parse("", &probe)?.deserialize::<Content>("")?;
            Ok(None)
        }
    }
}

/// Returns whether an empty table has failed because one key must choose its form.
fn needs_one_form(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(Error { problem: Problem::NotOneForm(_), .. }))
}

/// Returns the value of a key, or the first item of a list, which is the only one in a probe.
fn child<'v>(parent: &'v Value, key: &&str) -> Option<&'v Value> {
    parent.get(key).or(parent.get(0))
}

fn nested(key: &str, value: Value) -> Value {
    Table::from_iter([(key.to_string(), value)]).into()
}
