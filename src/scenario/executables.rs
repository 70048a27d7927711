//! What a run of programs depends on besides its scenario: the simulated kernel and the executables.

use crate::file::Scenario;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::env::consts::ARCH;
use std::io;
use std::path::PathBuf;

/// An end of a program that is not its own doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Ending {
    /// It was ended for its CPU time.
    Endless,
    /// It has got `SIGKILL` for another reason.
    Killed,
}

/// The part of a failure file that describes its programs. The default stands for a file that has no such part.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Executables {
    /// The version of the simulated kernel.
    kernel: u32,
    /// The architecture of the machine, as in `uname`.
    #[serde(default = "first_architecture")]
    architecture: String,
    /// The directory of the scenario, as it was named on the command line.
    pub(crate) directory: String,
    /// The hash of each executable, by its name in the scenario.
    executables: BTreeMap<String, String>,
    /// The id of each image, by its name in the scenario.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub images: BTreeMap<String, String>,
}

/// Returns the architecture of files that name none: programs ran on no other.
fn first_architecture() -> String {
    "x86_64".into()
}

impl Default for Executables {
    fn default() -> Executables {
        Executables {
            kernel: 1,
            architecture: first_architecture(),
            directory: String::new(),
            executables: BTreeMap::new(),
            images: BTreeMap::new(),
        }
    }
}

impl Executables {
    /// Describes the programs that these commands of a scenario start, as they are now. `find` returns the executable at a path,
    /// and its interpreter if it is a script.
    pub fn of<'c>(
        scenario: &Scenario,
        commands: impl Iterator<Item = &'c [String]>,
        kernel: u32,
        find: impl Fn(String) -> io::Result<(PathBuf, Option<PathBuf>)>,
    ) -> Executables {
        let mut files = BTreeMap::new();
        for name in commands.filter_map(<[String]>::first) {
            let Ok((file, interpreter)) = find(scenario.program(name)) else { continue };
            files.insert(name.to_string(), file);
            files.extend(interpreter.map(|file| (format!("the interpreter of {name}"), file)));
        }
        let hash = |(name, file)| {
            let content = std::fs::read(file).ok()?;
            Some((name, format!("{:032x}", netsplit::process::fingerprint(&content))))
        };
        Executables {
            kernel,
            architecture: ARCH.into(),
            directory: scenario.directory.display().to_string(),
            executables: files.into_iter().filter_map(hash).collect(),
            images: BTreeMap::new(),
        }
    }

    /// Changes the names of the executables and images.
    pub(crate) fn rename(&mut self, mut change: impl FnMut(&str) -> String) {
        for hashes in [&mut self.executables, &mut self.images] {
            *hashes = hashes.iter().map(|(name, hash)| (change(name), hash.clone())).collect();
        }
    }

    /// Says that these saved programs ran on another architecture, if they did.
    pub(crate) fn other_architecture(&self) -> Option<String> {
        let was = &self.architecture;
        (was != ARCH).then(|| {
            format!(
                "was saved on {was}, and this machine is {ARCH}, where programs give other runs; \
            replay it on {was}, or find the failure here with `netsplit sweep`"
            )
        })
    }

    /// Describes how `now` differs from these saved programs, one line for each difference.
    pub(crate) fn differences(&self, now: &Executables) -> Vec<String> {
        let mut lines = Vec::new();
        if now.kernel != self.kernel {
            let (now, was) = (now.kernel, self.kernel);
            lines.push(format!("kernel {now}, was {was}: another version of the simulated kernel gives other runs and digests"));
        }
        for (name, was) in &self.executables {
            match now.executables.get(name) {
                Some(hash) if hash == was => {}
                Some(hash) => lines.push(format!("{name} is another executable: hash {hash}, was {was}")),
                None => lines.push(format!("{name} cannot be read, and had the hash {was}")),
            }
        }
        for (name, was) in &self.images {
            let id = now.images.get(name).filter(|id| *id != was);
            lines.extend(id.map(|id| format!("{name} is another image: {id}, was {was}")));
        }
        lines
    }
}
