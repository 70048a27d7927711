//! `netsplit guide`: prints a page of the manual, or writes the manual, a man page and shell completions.

use crate::Exit;
use crate::results::manual::{self, PAGES};
use crate::system::terminal::say;
use anyhow::{Context, Result};
use clap_complete::Shell;
use netsplit_scenario::Models;
use netsplit_scenario::internal::did_you_mean::unknown;
use std::cmp::Reverse;
use std::fs;
use std::path::{Path, PathBuf};

/// The arguments of `netsplit guide`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// The page, or a lesson such as paxos [default: the list of all pages]
    topic: Option<String>,
    /// Write the manual, a man page and shell completions below this directory, such as ~/.local/share
    #[arg(long, value_name = "DIR", conflicts_with = "topic")]
    export: Option<PathBuf>,
}

pub(crate) fn guide(models: &Models, options: &Options, command: clap::Command) -> Result<Exit> {
    if let Some(share) = &options.export {
        return export(share, command).map(|()| Exit::Success);
    }
    let topic = options.topic.as_deref().unwrap_or("README");
    let mut pages = PAGES.to_vec();
    // An error lists the pages first that use the word most.
    pages.sort_by_cached_key(|(_, text)| Reverse(text.matches(topic).count() * 100_000 / text.len().max(1)));
    let known: Vec<&str> = pages.iter().map(|(name, _)| *name).filter(|name| *name != "README").collect();
    let text = manual::topic(models, topic).with_context(|| unknown("topic", topic, &known))?;
    // In a terminal, the name of a page in brackets is its link.
    let plain = |text: String, name: &&str| {
        text.replace(&format!("[{name}]: {name}.md\n"), "").replace(&format!("]({name}.md)"), "]")
    };
    say(known.iter().fold(text.to_string(), plain).trim_end());
    Ok(Exit::Success)
}

fn export(share: &Path, mut command: clap::Command) -> Result<()> {
    let write = |file: &str, content: &[u8]| {
        let path = share.join(file);
        let written =
            path.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::write(&path, content));
        written.with_context(|| format!("{}: cannot write the file", path.display()))
    };
    PAGES.iter().try_for_each(|(name, text)| write(&format!("doc/netsplit/{name}.md"), text.as_bytes()))?;
    let man = share.join("man/man1");
    let written = fs::create_dir_all(&man).and_then(|()| clap_mangen::generate_to(command.clone(), &man));
    written.with_context(|| format!("{}: cannot write the man pages", man.display()))?;
    for (shell, file) in [
        (Shell::Bash, "bash-completion/completions/netsplit"),
        (Shell::Zsh, "zsh/site-functions/_netsplit"),
        (Shell::Fish, "fish/vendor_completions.d/netsplit.fish"),
    ] {
        let mut script = Vec::new();
        clap_complete::generate(shell, &mut command, "netsplit", &mut script);
        write(file, &script)?;
    }
    say(&format!(
        "wrote the manual, man pages and completions for bash, zsh and fish below {}",
        share.display()
    ));
    Ok(())
}
