//! The site of a user's lesson: its page, and all that it refers to inside its directory.

use super::site::{File, INDEX, Item, Lab, Run, Site};
use super::{playground, wasm};
use crate::resolve::{Named, resolve};
use crate::results::markdown::playground::{Command, Files, PAGE, with_links};
use crate::results::markdown::{Addresses, Call, Reference, render};
use crate::results::url;
use crate::system::terminal::warn_once;
use anyhow::{Context, Result, bail, ensure};
use netsplit::process::fingerprint;
use netsplit_scenario::internal::file::inputs::check_inside;
use netsplit_scenario::internal::file::withheld::has_credentials;
use netsplit_scenario::internal::file::{LARGEST_SCENARIO, inputs, read_text_up_to, shipped};
use std::collections::VecDeque;
use std::fmt::Display;
use std::path::{Path, PathBuf};

pub(super) fn is_markdown(file: &Path) -> bool {
    file.extension().is_some_and(|it| it.eq_ignore_ascii_case("md") || it.eq_ignore_ascii_case("markdown"))
}

/// Reads a lesson and those that it links to. The error lists all of their mistakes.
pub(super) fn site(lab: &Lab<'_>, file: &Path) -> Result<Site> {
    let directory = file.parent().unwrap_or(Path::new(""));
    let root = directory.join(".").canonicalize();
    let mut reader = Reader {
        lab,
        directory,
        root: root.with_context(|| format!("{}: cannot read the lesson", file.display()))?,
        lesson: String::new(),
        unread: VecDeque::new(),
        site: Site::default(),
        mistakes: Vec::new(),
    };
    let front = reader.add_file(&file.file_name().unwrap_or_default().to_string_lossy())?;

    let mut pages = Vec::new();
    while let Some(lesson) = reader.unread.pop_front() {
        reader.lesson.clone_from(&lesson);
        match read_text_up_to(LARGEST_SCENARIO, &directory.join(&lesson), "the lesson") {
            Ok(text) => {
                let text = reader.linked(text);
                pages.push((path_of(&lesson), render(&lesson, &text, &mut reader).document()));
            }
            Err(error) => reader.mistakes.push(format!("{error:#}")),
        }
    }
    ensure!(reader.mistakes.is_empty(), "{}", reader.mistakes.join("\n"));

    let mut site = Site { front, ..reader.site };
    pages.into_iter().for_each(|(path, page)| site.add_text(&path, page));
    if !site.items.contains_key(INDEX) {
        site.items.insert(INDEX.to_string(), site.items[&site.front].clone());
    }
    if !lab.has_playground && !site.items.values().any(|item| matches!(item, Item::Run(_))) {
        warn_once(&format!("{}: the lesson has no run; {HOW_TO_EMBED}", file.display()));
    }
    Ok(site)
}

const HOW_TO_EMBED: &str = "a paragraph of only `netsplit lab SCENARIO`, with the backticks, shows one";

/// Returns the path of a file on the site.
fn path_of(file: &str) -> String {
    let path = match file.rsplit_once('.') {
        Some((name, _)) if is_markdown(Path::new(file)) => format!("{name}.html"),
        _ => file.to_string(),
    };
    // Web servers look for this spelling.
    if path.eq_ignore_ascii_case(INDEX) { INDEX.to_string() } else { path }
}

/// Returns whether two paths have a file or a directory that is the same only on macOS and Windows.
fn differ_in_case(one: &str, other: &str) -> bool {
    let first = one.split('/').zip(other.split('/')).find(|(one, other)| one != other);
    first.is_some_and(|(one, other)| one.to_lowercase() == other.to_lowercase())
}

/// Collects the references of lessons. Files that are strings are relative to `directory`.
struct Reader<'a> {
    lab: &'a Lab<'a>,
    /// The directory of the first lesson as the user has named it, for messages.
    directory: &'a Path,
    /// The same, but canonical.
    root: PathBuf,
    /// The lesson that is being read.
    lesson: String,
    unread: VecDeque<String>,
    /// Until all are read, the item of a lesson is its Markdown file.
    site: Site,
    mistakes: Vec<String>,
}

impl Reader<'_> {
    /// Adds an item, and returns whether it is new.
    fn add(&mut self, path: &str, item: Item) -> Result<bool> {
        let reserved = [wasm::FILE, wasm::SCRIPT];
        let paths = self.site.items.keys().map(String::as_str);
        if let Some(other) = paths.chain(reserved).find(|other| differ_in_case(path, other)) {
            bail!(
                "{path} and {other} have names that differ only in case, which macOS and Windows ignore; use one spelling, or rename one"
            );
        }

        let is_free =
            self.site.items.get(path).is_none_or(|known| *known == item) && !reserved.contains(&path);
        ensure!(is_free, "the site has another file at {path}; rename this one");
        Ok(self.site.items.insert(path.to_string(), item).is_none())
    }

    /// Adds a lesson or another file, and returns its path on the site.
    fn add_file(&mut self, file: &str) -> Result<String> {
        let (path, input) = (path_of(file), self.directory.join(file));
        // Git often ignores figures and pages, because commands write them.
        let is_page = input.extension().is_some_and(|it| it == "svg" || it == "html") || is_markdown(&input);
        ensure!(
            is_page || !has_credentials(&input),
            "{file} seems to have a password or a key, and Git ignores it or only its owner may read it; link to a public copy"
        );
        if self.add(&path, Item::File(File::Copy(input.clone())))? {
            self.unread.extend(is_markdown(&input).then(|| file.to_string()));
            inputs::record(&input);
            self.site.inputs.push(input);
        }
        Ok(path)
    }

    /// Resolves a path in the current lesson.
    fn beside(&self, path: &str) -> Result<String> {
        url::joined(&self.lesson, path).with_context(|| {
            format!("{path} is outside the directory of the lesson; copy it there, and use a relative path")
        })
    }

    fn link(&mut self, url: &str, reference: Reference) -> Result<String> {
        let (path, anchor) = url::split(url);
        let file = self.beside(&url::decoded(path))?;
        if self.lab.has_playground && file == PAGE {
            return Ok(url.to_string());
        }

        check_inside(&self.root, &self.directory.join(&file))?;
        ensure!(
            !(reference.is_embedded && file.ends_with(".toml")),
            "an image cannot be a run; {HOW_TO_EMBED}"
        );

        let path = self.add_file(&file)?;
        Ok(url::relative(&self.lesson, &path) + anchor)
    }

    /// Finds a file beside the lesson, or else a built-in name. Returns its name on the site, and for the command.
    fn scenario(&self, typed: &str) -> Result<(String, PathBuf)> {
        let beside = self.beside(typed)?;
        let own = [self.directory.join(&beside), self.directory.join(format!("{beside}.toml"))];
        if let Some(file) = own.iter().find(|file| file.is_file()) {
            check_inside(&self.root, file)?;
            ensure!(!is_markdown(file), "{typed} is not a scenario; link to it as [title]({typed})");
            return Ok((beside.trim_end_matches(".toml").to_string(), file.clone()));
        }

        let name = typed.trim_end_matches(".toml");
        let built_in = Path::new(shipped::DIRECTORY).join(format!("{name}.toml"));
        if name == typed && shipped::text(&built_in).is_some() {
            return Ok((name.to_string(), built_in));
        }
        match resolve(self.lab.models, Path::new(typed))? {
            Named::Model(model) => Ok((model.to_string(), model.into())),
            Named::Scenario(file) if name == typed && shipped::text(&file).is_some() => Ok((beside, file)),
            _ => bail!("there is no file {}", own[0].display()),
        }
    }

    /// Gives each command the page that it opens in a terminal, so its flags do not count as a reader's changes in tasks.
    fn run(&mut self, code: &str) -> Result<Option<String>> {
        let Some(Call { scenario, mut settings, seed, .. }) = Call::parse(code)? else { return Ok(None) };
        settings.extend(seed.map(|seed| format!("seed={seed}")));

        let (mut page, name) = self.scenario(&scenario)?;
        if !settings.is_empty() {
            // Unlike a counter, this keeps readers' links valid when the lesson is edited.
            page += &format!("-{:08x}", fingerprint(&settings) as u32);
        }

        let run = Run::OfLesson { name, settings, root: self.root.clone() };
        self.lab.check(&run)?;
        self.add(&self.lab.path_of(&page), Item::Run(run))?;
        Ok(Some(self.lab.address_of(&page, &self.lesson)))
    }

    /// Returns the current lesson, whose figures link to the playground if the site has it.
    fn linked(&self, text: String) -> String {
        if !self.lab.has_playground {
            return text;
        }
        with_links(&text, &url::relative(&self.lesson, PAGE), &|command| {
            let inputs = self.inputs(command);
            if let Err(error) = &inputs {
                warn_once(&format!(
                    "{}: `{}` gets no link to the playground: {error:#}",
                    self.lesson, command.line
                ));
            }
            inputs.ok()
        })
    }

    /// Returns the user's files that a command of the current lesson needs.
    fn inputs(&self, command: &Command) -> Result<Files> {
        ensure!(!command.needs_shell(), "it has no pipes and no redirections");
        ensure!(!command.is_merge(), "no command above it has its directory as --out");
        let call = Call::of_command(&command.line)?.context("it names no scenario")?;

        let mut files = Files::new();
        for scenario in call.others.iter().chain([&call.scenario]) {
            files.extend(self.inputs_of(scenario, &call.settings, &command.blocks)?);
        }
        Ok(files)
    }

    fn inputs_of(&self, scenario: &str, settings: &[String], blocks: &Files) -> Result<Files> {
        let lesson = self.root.join(&self.lesson);
        let directory = lesson.parent().unwrap_or(&self.root);
        if let Some(text) = blocks.get(scenario) {
            let read = || playground::inputs_of_text(self.lab.models, directory, scenario, text, settings);
            return inputs::within_lesson(&self.root, read);
        }

        let (_, name) = self.scenario(scenario)?;
        let run = Run::OfLesson { name: name.clone(), settings: settings.to_vec(), root: self.root.clone() };
        playground::inputs(&self.lab.runner(&run, &[])?, &name, directory)
    }

    fn placed(&self, line: usize, problem: impl Display) -> String {
        format!("{}:{line}: {problem:#}", self.directory.join(&self.lesson).display())
    }
}

impl Addresses for Reader<'_> {
    fn of_file(&mut self, url: &str, reference: Reference) -> Option<String> {
        self.link(url, reference).map_err(|error| self.mistakes.push(self.placed(reference.line, error))).ok()
    }

    fn of_run(&mut self, code: &str, Reference { line, is_embedded }: Reference) -> Option<String> {
        match self.run(code) {
            Ok(None) if is_embedded && code.starts_with("netsplit ") => {
                self.warn(line, &format!("this command shows no run; {HOW_TO_EMBED}"));
            }
            Ok(address) => return address,
            Err(error) if is_embedded => self.mistakes.push(self.placed(line, error)),
            // Prose can name a file that the reader is to write.
            Err(error) => self.warn(line, &format!("the command gets no link: {error:#}")),
        }
        None
    }

    fn warn(&self, line: usize, problem: &str) {
        warn_once(&self.placed(line, problem));
    }
}
