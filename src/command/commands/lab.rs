//! `netsplit lab`: serves the page of a scenario, on which one can change the run.
//!
//! | request | answer |
//! |---|---|
//! | `GET /`, `GET /NAME.html` | the front page and the lessons, as on the site; figures are at their own paths |
//! | `GET /guide-NAME.html` | a page of the manual |
//! | `GET /NAME/` | the page of the scenario with this name |
//! | `GET /bug-7/` | a known bug as an exercise, under a neutral name |
//! | `POST /NAME/run` with `{"settings": ["replicas=5"], "seed": "8"}` | the run of a seed, as [JSON](netsplit::page) |
//! | the same with `"case": "seed 7\ndrop n3>n1#4"` instead | the run of a [`Case`](netsplit::shrink::Case) |
//!
//! Errors are answered as text. The server listens on loopback only, and refuses requests that name another host, so that
//! no web site can reach it through the browser.

use super::exercises::{Listed, contents, exercise, exercise_page, number_of};
use super::list::scenario_files;
use crate::Exit;
use crate::consent::Consent;
use crate::resolve::{self, resolve};
use crate::results::change::{Change, page};
use crate::results::document::document;
use crate::results::lessons::Lesson;
use crate::results::text::{Course, manual_page};
use crate::settings::Settings;
use crate::system::terminal::say;
use anyhow::{Context, Result, anyhow, bail};
use netsplit_scenario::did_you_mean::unknown;
use netsplit_scenario::file::Scenario;
use netsplit_scenario::file::overrides::Setting;
use netsplit_scenario::file::shipped;
use netsplit_scenario::models::Models;
use netsplit_scenario::runner::Runner;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use tiny_http::{Method, Request, Server};

/// The arguments of `netsplit lab`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// A lesson such as paxos or cap, a model, a scenario, or a failure file [default: all of them]
    #[arg(value_name = "NAME")]
    scenario: Option<PathBuf>,
    #[command(flatten)]
    set: Settings,
    #[command(flatten)]
    consent: Consent,
    /// The port [default: a free one]
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    port: u16,
}

/// The longest request.
const LONGEST: u64 = 1 << 20;

struct Lab<'m> {
    models: &'m Models,
    files: Vec<PathBuf>,
    settings: Vec<String>,
    consent: Consent,
    /// The pages of exercises, by number: a failure can take half a minute to find.
    exercises: RefCell<BTreeMap<usize, String>>,
}

pub(crate) fn lab(models: &Models, options: &Options) -> Result<Exit> {
    let (scenario, lesson) = match options.scenario.as_deref().map(|name| (name, shipped::resolve(name))) {
        None => (None, None),
        Some((name, file)) => match Lesson::find(models, &name.to_string_lossy()) {
            // A directory of results can have the name of a lesson.
            Some(lesson) if file.as_ref().map_or(true, |file| file.is_dir()) => (None, Some(lesson)),
            _ if resolve(models, name).is_ok() => (Some(name.to_path_buf()), None),
            _ => return Err(misspelt(models, name)),
        },
    };
    let files = match scenario {
        Some(file) => vec![file],
        None => scenario_files(Path::new(shipped::DIRECTORY)).unwrap_or_default(),
    };
    let lab = Lab {
        models,
        files,
        settings: options.set.0.clone(),
        consent: options.consent.clone(),
        exercises: RefCell::default(),
    };
    if let [only] = &lab.files[..] {
        Runner::new(models, lab.read(only, &[])?)?;
    }
    let server = Server::http(("127.0.0.1", options.port))
        .map_err(|error| anyhow!("cannot listen on port {}: {error}", options.port))?;
    let port = server.server_addr().to_ip().map_or(options.port, |address| address.port());
    let only = if let [only] = &lab.files[..] { stem(only) + "/" } else { String::new() };
    let only = lesson.map_or(only, |lesson| format!("{}.html", lesson.file));
    say(&format!("http://127.0.0.1:{port}/{only}\n\nOpen this address in a browser. Ctrl-C ends the lab."));
    for mut request in server.incoming_requests() {
        let (status, kind, body) = match lab.answer(&mut request, port) {
            Ok((kind, body)) => ("200 OK", kind, body),
            Err(error) => ("400 Bad Request", "text/plain", format!("{error:#}")),
        };
        // The browser may have gone away.
        let _ = respond(request, status, kind, &body);
    }
    Ok(Exit::Success)
}

/// Returns the error for a name that is neither a lesson nor a scenario.
fn misspelt(models: &Models, name: &Path) -> anyhow::Error {
    let scenarios = shipped::names();
    let lessons = Lesson::all(models).map(|lesson| lesson.name());
    let known: Vec<&str> = lessons.chain(scenarios.iter().filter_map(|name| name.to_str())).collect();
    anyhow!(unknown("lesson or scenario", &name.to_string_lossy(), &known))
}

/// Answers, and tells the browser to close the connection. Of several new connections, `tiny_http` can leave one waiting until another
/// ends, and its own responses cannot have this header.
fn respond(request: Request, status: &str, kind: &str, body: &str) -> io::Result<()> {
    let head = format!(
        "HTTP/1.1 {status}\r\nContent-Type: {kind}; charset=utf-8\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    );
    let mut writer = request.into_writer();
    writer.write_all(head.as_bytes())?;
    writer.write_all(body.as_bytes())?;
    writer.flush()
}

impl Lab<'_> {
    /// Returns the type and the text of an answer.
    fn answer(&self, request: &mut Request, port: u16) -> Result<(&'static str, String)> {
        let host = request.headers().iter().find(|header| header.field.equiv("Host"));
        let host = host.map(|host| host.value.as_str().to_string()).unwrap_or_default();
        if ![format!("127.0.0.1:{port}"), format!("localhost:{port}")].contains(&host) {
            bail!("this server answers only to http://127.0.0.1:{port}/, not to {host:?}");
        }
        let url = request.url().to_string();
        let mut path = url.trim_matches('/').split('/');
        let name = path.next().unwrap_or_default();
        if let (Method::Get, Some(lesson)) = (request.method(), self.lesson(url.trim_start_matches('/'))) {
            return Ok(lesson);
        }
        if name.is_empty() {
            let head = "<h1>Scenarios</h1>\n<p>Open one to watch its run and to change it, or read the \
                        <a href=\"guide-README.html\">manual</a>.</p>\n";
            return Ok(("text/html", document("netsplit lab", &format!("{head}{}", self.contents()))));
        }
        match (request.method(), path.next()) {
            (Method::Get, None) if !url.ends_with('/') => {
                // The page asks for `run`, relative to its own address.
                let link = format!("<meta http-equiv=\"refresh\" content=\"0; url=/{name}/\">");
                Ok(("text/html", document(name, &link)))
            }
            (Method::Get, None) => {
                let Some(number) = number_of(name) else {
                    return Ok(("text/html", page(&self.runner(name, &[])?)?.to_html()));
                };
                let mut exercises = self.exercises.borrow_mut();
                if let Entry::Vacant(entry) = exercises.entry(number) {
                    entry.insert(exercise_page(self.models, number)?.to_html());
                }
                Ok(("text/html", exercises[&number].clone()))
            }
            (Method::Post, Some("run")) => {
                let mut body = String::new();
                request.as_reader().take(LONGEST).read_to_string(&mut body)?;
                let change = Change::parse(&body)?;
                Ok(("application/json", change.run(&self.runner(name, &change.settings)?)?))
            }
            (method, _) => bail!("{method} {url}: expected GET /{name}/ or POST /{name}/run"),
        }
    }

    /// Returns the type and the text of a lesson, or of a file that it links to. A lab of one scenario has no lessons.
    fn lesson(&self, path: &str) -> Option<(&'static str, String)> {
        let file = |path: &str| {
            let found = self.models.lessons().iter().find(|(known, _)| *known == path);
            found.map(|(_, text)| *text).filter(|_| self.files.len() > 1)
        };
        if let Some(page) = manual_page(path) {
            return Some(("text/html", page));
        }
        let name = match (path, path.strip_suffix(".html")) {
            ("" | "index.html", _) => "README",
            (_, Some(name)) => name,
            _ if path.ends_with(".svg") => return Some(("image/svg+xml", file(path)?.to_string())),
            _ => return Some(("text/plain", file(path)?.to_string())),
        };
        let markdown = file(&format!("{name}.md"))?;
        let address = |scenario: &str| match scenario.strip_prefix("zoo/") {
            Some(name) => {
                let place = self.models.zoo().iter().position(|bug| bug.name == name)?;
                Some(format!("/bug-{}/", place + 1))
            }
            None => self.files.iter().any(|file| stem(file) == scenario).then(|| format!("/{scenario}/")),
        };
        let contents = if name == "README" { self.contents() } else { String::new() };
        Some(("text/html", Course { contents: &contents, address: &address }.page(name, markdown).0))
    }

    /// Returns a list with a link to each scenario, as HTML.
    fn contents(&self) -> String {
        let listed = self.files.iter().map(|file| {
            let name = stem(file);
            // Opening the scenario shows what is wrong with it.
            let scenario = self.read(file, &[]).ok();
            let title = scenario.as_ref().map_or(name.clone(), |it| it.title().to_string());
            let model = scenario.as_ref().map(|it| it.content.model.get_ref().clone()).unwrap_or_default();
            Listed { name, model, title, tasks: scenario.map_or(0, |it| it.content.tasks.len()) }
        });
        let listed: Vec<Listed> = listed.collect();
        contents(self.models, &listed, &|name| format!("/{name}/"))
    }

    /// Returns the scenario or the exercise with this name.
    fn runner(&self, name: &str, settings: &[String]) -> Result<Runner> {
        if let Some(number) = number_of(name) {
            return Runner::new(self.models, exercise(self.models, number)?.scenario(settings)?);
        }
        let file = self.files.iter().find(|file| stem(file) == name);
        Runner::new(
            self.models,
            self.read(file.with_context(|| format!("there is no scenario {name:?}"))?, settings)?,
        )
    }

    fn read(&self, file: &Path, settings: &[String]) -> Result<Scenario> {
        let settings: Vec<String> = self.settings.iter().chain(settings).cloned().collect();
        resolve::read(self.models, file, &Setting::all(&settings), &self.consent)
    }
}

/// Returns the name of a scenario file without its extension.
fn stem(file: &Path) -> String {
    file.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}
