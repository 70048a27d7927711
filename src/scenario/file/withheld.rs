//! All that stays out of the shared output of a scenario: its declared secrets, and the private files that it reads.

use super::credentials::{Credentials, is_common};
use super::nodes::small_text;
use super::private::{is_secret, secrets_in};
use super::secrets::{Secret, Values};
use super::{Scenario, dotenv};
use crate::trust::Resource;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

/// The number of bytes of a file that are searched. A larger one has data, and a sweep searches it for each row.
const SEARCHED: u64 = 2_000_000;

/// The secrets of a scenario.
#[derive(Default)]
pub(crate) struct Withheld {
    /// The texts that are taken out wherever they occur.
    pub(crate) values: Values,
    /// The texts that are taken out only as a whole variable or a whole embedded file, since they may be as common as `true`.
    pub(crate) wholes: Values,
    /// The names of the secret files that its nodes get.
    pub(crate) files: BTreeSet<String>,
}

impl Withheld {
    /// Finds the secrets of a scenario whose nodes get `reads`.
    pub(crate) fn of(scenario: &Scenario, reads: &BTreeSet<Resource>) -> Withheld {
        let mut withheld = Withheld { wholes: scenario.restored.clone(), ..Withheld::default() };
        // A submission must not choose what its grader hides.
        if reads.is_empty() && scenario.content.nodes.is_empty()
            || scenario.boundary.as_ref().is_some_and(|boundary| boundary.own.is_some())
        {
            return withheld;
        }

        for read in reads {
            let Resource::File(path) = read else { continue };
            let files = secrets_in(path).into_iter().filter(|file| file.is_file());
            withheld.files.extend(files.map(|file| scenario.name_of(&file)));
        }
        for entry in &scenario.content.files {
            let path = scenario.directory.join(&entry.name);
            let text = entry.text.trim();
            if !text.is_empty()
                && small_text(&path).is_some_and(|real| real.trim() == text)
                && is_secret(&path)
            {
                withheld.wholes.insert(Secret::File(entry.name.clone()), text.into());
                withheld.files.insert(entry.name.clone());
            }
        }
        let declared = scenario.content.nodes.values().flat_map(|node| node.secrets.values());
        withheld.files.extend(declared.filter_map(Secret::file).map(str::to_string));

        // The values of these have reached the scenario before any node starts.
        let sources = scenario.inputs.iter().chain(&scenario.env_files).filter(|file| is_secret(file));
        let sources = BTreeSet::from_iter(sources.map(|file| scenario.name_of(file)));
        let known = scenario.secrets.keys().chain(scenario.restored.keys()).filter_map(Secret::file);

        let own = scenario.own_name();
        let mut unnamed = Values::new();
        for file in
            withheld.files.iter().chain(&sources).map(String::as_str).chain(known).collect::<BTreeSet<_>>()
        {
            let Some(text) = searched_text(&scenario.directory.join(file)) else { continue };
            let found = Credentials::in_file(file, text.trim());
            withheld.values.extend(found.named);
            // A failure file has its scenario even if that is a secret, and should not need it for each id.
            if own.as_deref() != Some(file) {
                unnamed.extend(found.unnamed);
            }
            if sources.contains(file) {
                withheld.wholes.extend(variables(file, &text));
            }
        }

        // With a placeholder for the setting `us-east-1`, a replay with other settings would run another script.
        if !unnamed.is_empty() {
            let public = public_texts(scenario, reads);
            unnamed.retain(|_, value| !public.iter().any(|text| text.contains(&**value)));
        }
        withheld.values.extend(unnamed);
        withheld.values.retain(|_, value| !scenario.has_node(value));
        withheld.values.extend(scenario.secrets_so_far());
        withheld
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.values.is_empty() && self.wholes.is_empty() && self.files.is_empty()
    }

    /// Masks the values in all output of this process from now on. `names` are those of the nodes.
    pub(crate) fn hide(&self, scenario: &Scenario, names: &[&str]) {
        // A mask in place of the image `postgres` would give away this password, and one in a path would make it useless.
        let images = scenario.content.nodes.values().filter_map(|node| node.image.as_deref());
        let public = Vec::from_iter(images.chain(names.iter().copied()).chain([&*scenario.name]));
        let is_public = |value: &str| {
            public.iter().any(|name| name.contains(value)) || scenario.directory.join(value).exists()
        };

        // Output is shown line by line. Those lines of a file that count are values of their own.
        let is_long_file =
            |source: &Secret, value: &str| matches!(source, Secret::File(_)) && value.contains('\n');
        let values = self.values.iter().filter(|(source, value)| !is_long_file(source, value));
        for line in values.flat_map(|(_, value)| value.lines()) {
            let value = line.trim_matches(['"', ',', ' ']);
            // Output can have the bytes that are no UTF-8 in any form.
            let parts = value.split(char::REPLACEMENT_CHARACTER).chain([value]);
            parts
                .filter(|part| !is_common(part) && !is_public(part))
                .for_each(netsplit::internal::mask::hide);
        }
    }
}

/// Returns the beginning of a file in any encoding, unless it is binary.
fn searched_text(path: &Path) -> Option<String> {
    // A pipe can be read only once.
    if !path.is_file() {
        return None;
    }
    let mut bytes = Vec::new();
    File::open(path).ok()?.take(SEARCHED).read_to_end(&mut bytes).ok()?;
    let is_binary = bytes.contains(&0) && str::from_utf8(&bytes).is_err();
    (!is_binary).then(|| String::from_utf8_lossy(&bytes).into_owned())
}

/// Returns what the user has written into the files of a scenario that are no secrets.
fn public_texts(scenario: &Scenario, reads: &BTreeSet<Resource>) -> Vec<String> {
    // Compose has put the variables into a project in JSON.
    let written = scenario.inputs.iter().filter(|file| file.extension().is_none_or(|it| it != "json"));
    let embedded = scenario.content.files.iter().map(|entry| scenario.directory.join(&entry.name));
    let mut files = BTreeSet::from_iter(written.cloned().chain(embedded));
    for read in reads {
        if let Resource::File(path) = read {
            files.insert(path.clone());
        }
    }

    let texts = files.iter().filter(|file| !is_secret(file)).filter_map(|file| small_text(file));
    texts.chain([scenario.stored_text.clone()]).collect()
}

/// Returns the variables of a file, except the empty ones.
fn variables(file: &str, text: &str) -> Values {
    let mut values = Values::new();
    for (name, value) in dotenv::variables(text) {
        // In a compose file, the other lines are keys such as `user: redis`.
        let is_variable = file.contains("env") || !name.contains(char::is_lowercase);
        let value = value.as_deref().unwrap_or_default().trim();
        if is_variable && !value.is_empty() {
            values.insert(Secret::Dotenv { file: file.into(), variable: name.into() }, value.into());
        }
    }
    values
}

/// Returns whether a file is a secret with something like a password or a key in it.
pub fn has_credentials(file: &Path) -> bool {
    let Some(text) = searched_text(file) else { return false };
    if !is_secret(file) {
        return false;
    }

    let found = Credentials::in_file(&file.file_name().unwrap_or_default().to_string_lossy(), text.trim());
    found
        .named
        .iter()
        .chain(&found.unnamed)
        .any(|(source, value)| !matches!(source, Secret::File(_)) || !value.contains(char::is_whitespace))
}

impl Scenario {
    /// Returns whether one of its tables is a secret, so that its text must not be shared with the tables in it.
    pub fn has_secret_table(&self) -> bool {
        // A failure file names its tables only then.
        let is_of_failure = self.inputs.is_empty();
        self.table_files.iter().any(|(_, file)| is_of_failure || is_secret(file))
    }

    /// Returns the name of its own file, unless Compose has read that.
    fn own_name(&self) -> Option<String> {
        if self.is_from_compose {
            return None;
        }
        self.inputs.first().map(|file| self.name_of(file))
    }

    /// Returns whether this is the name of a role, or of one of its nodes.
    fn has_node(&self, name: &str) -> bool {
        let numbered = name.rsplit_once('-').and_then(|(role, index)| Some((role, index.parse().ok()?)));
        self.nodes().into_iter().any(|(own, node)| {
            own == name || numbered.is_some_and(|(role, index)| role == own && Some(index) < node.count)
        })
    }

    /// Returns the path of a file relative to the scenario, so that it also fits another checkout.
    pub(crate) fn name_of(&self, file: &Path) -> String {
        let directory = self.directory.join(".").canonicalize().unwrap_or_default();
        let parent = file.parent().and_then(|parent| parent.join(".").canonicalize().ok());
        let real =
            parent.zip(file.file_name()).map_or(file.to_path_buf(), |(parent, name)| parent.join(name));

        let mut name = PathBuf::new();
        for above in directory.ancestors() {
            if let Ok(rest) = real.strip_prefix(above) {
                return name.join(rest).display().to_string();
            }
            name.push("..");
        }
        real.display().to_string()
    }
}
