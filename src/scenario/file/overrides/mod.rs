//! `--set KEY=VALUE` and `--vary KEY=A,B,C`: changes to the tree of a scenario before it is deserialized.
//!
//! So flags are read and checked like the rest of the file. Errors name the line of the file, or the flag.

pub(super) mod effective;

pub use super::setting::{ADD_FAULT, Defaults, KnownModels, SHORT_KEYS, Setting, path_of};

use super::{Content, Document, FaultLine, Node};
use anyhow::{Context, Result, bail};
use netsplit::internal::report::shell;
use toml::de::DeValue;

/// The old and the new names of keys. Both are accepted.
const RENAMED: [[&str; 2]; 3] =
    [["time_out", "timeout"], ["sees", "read_only_mounts"], ["most_changes", "max_changes"]];

/// The top-level keys that take only a table.
const SECTIONS: [&str; 8] =
    ["parameters", "network", "topology", "requests", "storage", "processing", "nemesis", "grade"];

impl Document {
    /// Applies a setting. `keys` are the top-level keys of a scenario.
    pub(crate) fn set(&mut self, setting: &Setting, keys: &[&str]) -> Result<()> {
        self.set_for(None, setting, keys)
    }

    /// Like [`Document::set`], for a scenario of `model`.
    pub(super) fn set_for(
        &mut self,
        model: Option<&dyn Defaults>,
        setting: &Setting,
        keys: &[&str],
    ) -> Result<()> {
        if let Some(line) = setting.added_fault() {
            let flag = format!("--fault {}", shell::quoted(line));
            return self.add_fault(line, &flag).context(flag);
        }

        let flag = setting.place();
        if !setting.has_value() {
            bail!("{flag}: expected KEY=VALUE, such as replicas=5 or network.loss_probability=0.01");
        }
        let path = self.with_name_in_file(path_of(setting.key(), keys));
        if setting.is_default() && self.states(&path) {
            return Ok(());
        }
        let value = value_of(setting, &path)?;
        match path[..] {
            // Unlike a flag, a set of settings can replace a whole list.
            [list @ ("faults" | "links")] if !setting.is_flag() => self.remove(list),
            _ => self.check_path(&path, &value, &flag)?,
        }

        self.remove_counterpart(&path, &flag);
        if setting.models.is_some() && value != "false" {
            effective::remove_rivals(self, &path, &flag);
        }
        effective::prepare(self, &path, &flag, model)?;
        if let ["faults", _, "partition"] = path[..]
            && let Ok(toml::Value::String(words)) = value.parse()
        {
            self.write_partition(&path[..2], &words, &flag)?;
        } else {
            self.write(&path, &value, &flag)?;
        }

        let path = owned(&path);
        self.defaults.retain(|default| !default.starts_with(&path) && !path.starts_with(default));
        if setting.is_flag() {
            self.flags.push((path, setting.clone()));
        } else if setting.is_default() {
            self.defaults.push(path);
        }
        Ok(())
    }

    /// Returns whether the file or a setting has chosen the key at `path`. A copied default does not count.
    pub fn states(&self, path: &[&str]) -> bool {
        self.get(path).is_some() && !self.is_default(path)
    }

    /// Returns whether the value at `path` is a copied default, or a time that has followed the timers.
    pub(super) fn is_derived(&self, path: &[&str]) -> bool {
        let keys = Content::names();
        self.is_default(path) || self.time_scale.settings.iter().any(|it| path_of(it.key(), &keys) == path)
    }

    fn is_default(&self, path: &[&str]) -> bool {
        let path = owned(path);
        self.defaults.iter().any(|default| path.starts_with(default))
    }

    /// Returns the path with that name of a renamed key which the file uses.
    fn with_name_in_file<'p>(&self, mut path: Vec<&'p str>) -> Vec<&'p str> {
        let last = path.len() - 1;
        let Some(names) = RENAMED.iter().find(|names| names.contains(&path[last])) else { return path };
        for name in names {
            if self.get(&[&path[..last], &[name]].concat()).is_some() {
                path[last] = name;
            }
        }
        path
    }

    /// Checks that a setting can give the key at `path` this value.
    fn check_path(&self, path: &[&str], value: &str, flag: &str) -> Result<()> {
        match *path {
            [list @ ("faults" | "failures" | "links"), ..]
                if path.len() < 3 || self.get(&path[..2]).is_none() =>
            {
                let example = if list == "failures" { "failures.0.mttr" } else { "faults.0.for" };
                bail!(
                    "{flag}: only keys of {list} that are in the file can be set, such as {example}; \
                     no_faults=true disables all faults, and --fault adds one"
                )
            }
            [list] | [list, _] if self.get(&[list]).and_then(Node::list_header).is_some() => {
                bail!("{flag}: {list} has sections; set a key of one of them, such as {list}.0.at")
            }
            [section] if SECTIONS.contains(&section) && !value.starts_with('{') => {
                bail!(
                    "{flag}: {section} is a section; set one of its keys, as in {section}.KEY=VALUE, or \
                     parameters.{section}, if the model has a parameter of this name"
                )
            }
            _ if path.iter().any(|key| Document::key(key) != *key) => {
                bail!("{flag}: expected a key such as replicas or network.delay before the =")
            }
            _ => Ok(()),
        }
    }

    /// Removes the file's `mttf` for a `down_probability`, and the reverse. Each determines the other.
    fn remove_counterpart(&mut self, path: &[&str], flag: &str) {
        let counterpart = match *path {
            ["failures", index, "mttf"] => ["failures", index, "down_probability"],
            ["failures", index, "down_probability"] => ["failures", index, "mttf"],
            _ => return,
        };
        if self.get(path).is_none() && !self.is_key_set(&counterpart) {
            self.remove_at(&counterpart, flag);
        }
    }

    /// Gives the fault at `entry` the sides that `--fault 'partition WORDS'` describes.
    fn write_partition(&mut self, entry: &[&str], words: &str, flag: &str) -> Result<()> {
        let mut keys = match FaultLine::parse(&format!("partition {words} at 0s")).map(FaultLine::entry) {
            Ok(keys) if !keys.contains_key("when") && !keys.contains_key("for") => keys,
            _ => bail!("{flag}: expected two sides, such as 'replica-0 replica-1 | the rest'"),
        };

        keys.remove("at");
        for (key, value) in &keys {
            self.write(&[entry, &[key]].concat(), &value.to_string(), flag)?;
        }
        Ok(())
    }

    fn add_fault(&mut self, line: &str, flag: &str) -> Result<()> {
        let entry = FaultLine::parse(line)?.entry();
        let keys = String::from_iter(entry.iter().map(|(key, value)| format!("{key} = {value}\n")));
        self.append(&format!("[[faults]]\n{keys}"), flag)
    }

    /// Copies a default into the tree.
    fn write_default(&mut self, path: &[&str], value: &toml::Value, flag: &str) -> Result<()> {
        self.defaults.push(owned(path));
        self.write(path, &value.to_string(), flag)
    }

    /// Records that `flag` undoes the flags that have set the value at `path`, or a part of it.
    fn supersede(&mut self, path: &[&str], flag: &str) {
        let path = owned(path);
        let undone = self.flags.extract_if(.., |(earlier, _)| earlier.starts_with(&path));
        self.superseded.extend(undone.map(|(_, earlier)| (earlier.place(), flag.to_string())));
    }
}

/// Returns the value of a setting in TOML.
fn value_of(setting: &Setting, path: &[&str]) -> Result<String> {
    let typed = setting.value().trim();
    if path == ["description"] && !typed.starts_with(['"', '\'']) {
        return Ok(quoted(typed));
    }

    let value = literal(typed);
    if typed.starts_with('{') && typed.ends_with('}') && value != typed {
        bail!("{}: text in braces needs quotes, as in \"KEY={{ exponential = '5ms' }}\"", setting.place());
    }
    Ok(value)
}

/// Returns `value` if it is a value of TOML, or else as a string.
fn literal(value: &str) -> String {
    // It is not a value if a comment or another key follows.
    let is_whole = DeValue::parse(value).is_ok_and(|parsed| parsed.span() == (0..value.len()));
    // The parser leaves the range of numbers unchecked.
    if is_whole && value.parse::<toml::Value>().is_ok() { value.to_string() } else { quoted(value) }
}

fn quoted(text: &str) -> String {
    toml::Value::from(text).to_string()
}

fn owned(path: &[&str]) -> Vec<String> {
    path.iter().map(|key| key.to_string()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "model = \"m\"\nduration = \"60s\"\n[parameters]\nreplicas = 3\n[network]\ndelay = { uniform = [\n  \"1ms\",\n  \"2ms\" ] }\nloss_probability = 0.1\n";

    fn parse(text: &str) -> Document {
        Document::parse("f.toml", text).expect("TOML")
    }

    fn after(settings: &[&str]) -> Document {
        let mut text = parse(FILE);
        for setting in settings {
            let keys = ["duration", "model", "network", "storage"];
            text.set(&Setting::new("--set", setting), &keys).expect(setting);
        }
        text
    }

    fn place_of(text: &Document, key: &str) -> String {
        let path = Vec::from_iter(key.split('.'));
        text.place("f.toml", text.find(&path).expect(key).start)
    }

    #[test]
    fn a_value_is_replaced_where_it_stands_and_other_lines_keep_their_numbers() {
        assert_eq!(after(&[]).to_string(), FILE);
        let text = after(&["replicas=5", "duration=5s", "network.delay=7ms"]);
        assert!(text.to_string().contains("replicas = 5\n"));
        assert!(text.to_string().contains("duration = \"5s\"\n"));
        assert!(text.to_string().contains("delay = \"7ms\"\n"));
        assert_eq!(place_of(&text, "parameters.replicas"), "--set replicas=5");
        assert_eq!(place_of(&text, "network.loss_probability"), "f.toml:9");
        assert_eq!(place_of(&text, "model"), "f.toml:1");
    }

    #[test]
    fn a_missing_key_is_added_in_the_style_of_its_table() {
        let text = after(&["clients=2", "client.timeout=1s", "storage.sync_latency=0ms", "model=other"]);
        assert!(text.to_string().contains("[parameters]\nclient.timeout = \"1s\"\nclients = 2\n"), "{text}");
        assert!(text.to_string().starts_with("storage.sync_latency = \"0ms\"\nmodel = \"other\"\n"));
        assert_eq!(place_of(&text, "parameters.clients"), "--set clients=2");
        assert_eq!(place_of(&text, "network.loss_probability"), "f.toml:9");
        assert_eq!(place_of(&text, "storage.sync_latency"), "--set storage.sync_latency=0ms");
        let text = after(&["client={}", "client.a=1", "client.b.c=2", "client.b.d=3", "storage.a=4"]);
        assert!(text.to_string().contains("client = { b.d = 3, b.c = 2, a = 1 }\n"), "{text}");
    }

    #[test]
    fn a_fault_in_the_file_can_get_another_key() {
        let mut text = parse("[[faults]]\nat = \"1s\"\n\n[[faults]]\nat = \"2s\"\n");
        let mut set = |setting| text.set(&Setting::new("--vary", setting), &["faults"]);
        set("faults.1.for=3s").expect("the second fault");
        assert!(set("faults.2.for=3s").is_err());
        let expected = "[[faults]]\nat = \"1s\"\n\n[[faults]]\nfor = \"3s\"\nat = \"2s\"\n";
        assert_eq!(text.to_string(), expected);
    }

    #[test]
    fn a_table_replaces_a_section_and_all_sections_inside() {
        let file = "model = \"m\"\n[parameters.load]\nkeys = 3 # many\n[parameters.load.reads]\nshare = [\n1]\n\
                    [parameters]\nclients = 1\nother.share = 2";
        let mut text = parse(file);
        let mut set = |setting| {
            text.set(&Setting::new("--set", setting), &["model"]).expect("a setting");
            (text.to_string(), place_of(&text, "parameters.clients"))
        };
        let (with_load, place) = set("load={ keys = 5 }");
        let expected = "model = \"m\"\n[parameters]\nload = { keys = 5 }\nclients = 1\nother.share = 2\n";
        assert_eq!((&*with_load, &*place), (expected, "f.toml:8"));
        let (with_both, _) = set("other={}");
        let expected = "model = \"m\"\n[parameters]\nother = {}\nload = { keys = 5 }\nclients = 1\n";
        assert_eq!(with_both, expected);
    }

    #[test]
    fn values_of_several_lines_can_be_set_and_replaced() {
        let strings = ["a\n\n\n\nb", "\"\"\"\n\n\n\nx\"\"\"", "'''\n'", "é\r\n", ""];
        let values = [&strings[..], &["[1,\n 2,\n]", "{ a = 1 }", "5 # five", "5\nx = 1"]].concat();
        for key in ["duration", "replicas", "client", "network.delay", "storage.a.b"] {
            for (first, second) in values.iter().flat_map(|one| values.iter().map(move |two| (one, two))) {
                let text = after(&[&format!("{key}={first}"), &format!("{key}={second}"), "model=n"]);
                let parsed: toml::Table = text.to_string().parse().expect("TOML");
                assert_eq!(parsed["model"].as_str(), Some("n"));
                assert_eq!(place_of(&text, "network.loss_probability"), "f.toml:9", "{text}");
            }
        }
    }

    #[test]
    fn the_printed_text_has_the_values_of_the_tree_in_any_layout() {
        let files = [
            "faults = [{ at = '1s' }]\nparameters = { a.b = 1, c = [{ d = 1 }, { d = 2 }] }",
            "parameters.a.b = 1 # one\r\nparameters.c = [\r\n{ d = 1 },\r\n{ d = 2 }]\r\n",
            "[parameters.a]\nb = 1\n[[parameters.c]]\n[parameters.c.e.f]\n[[parameters.c]]\n[[faults]]",
            "[parameters]\na.b = 1\n[parameters.a.x]\n[[parameters.c]]\nd = 1\n[[parameters.c]]\n",
        ];
        let settings = [
            "a=1",
            "a.b=2",
            "a.b.c=3",
            "a.z=4",
            "c.0={}",
            "c.0.e.g=5",
            "c.1.d=6",
            "z=7",
            "faults+=heal at 1s",
        ];
        for file in files {
            for (first, second) in settings.iter().flat_map(|one| settings.map(|two| (one, two))) {
                let mut text = parse(file);
                for setting in [first, second] {
                    text.set(&Setting::new("--set", setting), &[]).expect(setting);
                }
                assert_eq!(text.to_string().parse(), Ok(text.to_table()), "{first} {second}:\n{text}");
            }
        }
    }

    #[test]
    fn text_needs_no_quotes() {
        for (value, expected) in
            [("1_000ms", "\"1_000ms\""), ("1_000", "1_000"), ("5%", "\"5%\""), ("-1", "-1")]
        {
            assert_eq!(literal(value), expected);
        }
    }

    #[test]
    fn a_setting_that_is_no_setting_is_refused() {
        let mut text = parse(FILE);
        for setting in ["replicas", "=5", "a..b=1", "a b=1", "a={b=5ms}"] {
            assert!(text.set(&Setting::new("--set", setting), &[]).is_err(), "{setting}");
        }
        assert!(text.set(&Setting::new("--set", &format!("{}a=1", "a.".repeat(100))), &[]).is_err());
        assert!(text.set(&Setting::new("--set", "a=\"{b}\""), &[]).is_ok());
    }
}
