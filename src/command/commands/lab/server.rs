//! Serves a site, and runs the changes of its readers.
//!
//! | request | answer |
//! |---|---|
//! | `GET /PATH` | the item of the site; a run is at `/NAME/` |
//! | `POST /NAME/run` with `{"settings": ["replicas=5"], "seed": "8"}` | the run of a seed, as [JSON](netsplit::simulation::page) |
//! | the same with `"case": "seed 7\ndrop n3>n1#4"` instead | the run of a [`Case`](netsplit::check::shrink::Case) |
//!
//! Errors are answered as text. The server listens on loopback only, and refuses requests that name another host or come
//! from another origin, so that no web site can reach it through the browser.

use super::site::{INDEX, Item, Lab, Run, Site};
use crate::results::change::Change;
use crate::results::document::document;
use crate::results::url;
use crate::system::terminal::say;
use anyhow::{Result, anyhow, bail};
use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use tiny_http::{Method, Request};

/// The longest request.
const LONGEST: u64 = 1 << 20;

const HTML: &str = "text/html; charset=utf-8";
const TEXT: &str = "text/plain; charset=utf-8";
const JSON: &str = "application/json";

/// A media type and a body.
type Answer = (&'static str, Vec<u8>);

struct Server<'a> {
    lab: &'a Lab<'a>,
    read_site: &'a dyn Fn() -> Result<Site>,
    site: Site,
    port: u16,
    /// The pages of exercises, by path: a failure can take half a minute to find.
    exercises: BTreeMap<String, String>,
}

/// Serves until the process ends.
pub(super) fn serve(lab: &Lab<'_>, read_site: &dyn Fn() -> Result<Site>, port: u16) -> Result<()> {
    let site = read_site()?;
    let listener = tiny_http::Server::http(("127.0.0.1", port))
        .map_err(|error| anyhow!("cannot listen on port {port}: {error}"))?;
    let port = listener.server_addr().to_ip().map_or(port, |address| address.port());
    let front = url::encoded(&site.front);
    say(&format!("http://127.0.0.1:{port}/{front}\n\nOpen this address in a browser. Ctrl-C ends the lab."));

    let mut server = Server { lab, read_site, site, port, exercises: BTreeMap::new() };
    for mut request in listener.incoming_requests() {
        let (status, answer) = match server.answer(&mut request) {
            Ok(answer) => ("200 OK", answer),
            Err(error) => ("400 Bad Request", (TEXT, format!("{error:#}").into())),
        };
        // The browser may have gone away.
        let _ = respond(request, status, answer);
    }
    Ok(())
}

/// Answers, and tells the browser to close the connection. Of several new connections, `tiny_http` can leave one waiting until another
/// ends, and its own responses cannot have this header.
fn respond(request: Request, status: &str, (kind, body): Answer) -> io::Result<()> {
    let head = format!(
        "HTTP/1.1 {status}\r\nContent-Type: {kind}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    );
    let mut writer = request.into_writer();
    writer.write_all(head.as_bytes())?;
    writer.write_all(&body)?;
    writer.flush()
}

impl Server<'_> {
    fn answer(&mut self, request: &mut Request) -> Result<Answer> {
        self.check_sender(request)?;

        let path = url::decoded(url::split(request.url()).0.trim_start_matches('/'));
        match (request.method(), path.strip_suffix("run").and_then(|page| self.site.items.get(page))) {
            (Method::Get, _) => self.get(if path.is_empty() { INDEX } else { &path }),
            (Method::Post, Some(Item::Run(run))) => {
                let mut body = String::new();
                request.as_reader().take(LONGEST).read_to_string(&mut body)?;
                let changed =
                    Change::parse(&body)?.run(&|settings| self.lab.changed_runner(run, settings))?;
                Ok((JSON, changed.into()))
            }
            (method, _) => {
                bail!("{method} /{path}: expected GET, or POST /NAME/run for a scenario of this lab")
            }
        }
    }

    /// A browser names the page that sends a request, unless the reader has opened the address.
    fn check_sender(&self, request: &Request) -> Result<()> {
        let port = self.port;
        let host = header(request, "Host").unwrap_or_default();
        if host != format!("127.0.0.1:{port}") && host != format!("localhost:{port}") {
            bail!("this server answers only to http://127.0.0.1:{port}/, not to {host:?}");
        }
        match header(request, "Origin") {
            Some(origin) if origin != format!("http://{host}") => {
                bail!("this server answers only its own pages, not those of {origin:?}")
            }
            _ => Ok(()),
        }
    }

    fn get(&mut self, path: &str) -> Result<Answer> {
        // A lesson may have been edited. Scenarios and figures are read for each request anyway.
        if !self.site.inputs.is_empty() && media_type(path) == HTML {
            self.site = (self.read_site)()?;
        }
        if let Some(page) = self.exercises.get(path) {
            return Ok((HTML, page.clone().into()));
        }

        match self.site.items.get(path) {
            Some(Item::File(file)) => Ok((media_type(path), file.content()?)),
            Some(Item::Run(run)) => {
                let page = self.lab.page(run, &self.lab.runner(run, &[])?)?.to_html();
                if let Run::Exercise(_) = run {
                    self.exercises.insert(path.to_string(), page.clone());
                }
                Ok((HTML, page.into()))
            }
            None if self.site.items.contains_key(&self.lab.path_of(path)) => {
                let address = self.lab.address_of(path, path);
                let link = format!("<meta http-equiv=\"refresh\" content=\"0; url={address}\">");
                Ok((HTML, document(path, &link).into()))
            }
            None => bail!("this lab has no page /{path}"),
        }
    }
}

fn header<'r>(request: &'r Request, name: &'static str) -> Option<&'r str> {
    request.headers().iter().find(|header| header.field.equiv(name)).map(|header| header.value.as_str())
}

fn media_type(path: &str) -> &'static str {
    match &*path.rsplit('.').next().unwrap_or_default().to_ascii_lowercase() {
        "html" | "htm" => HTML,
        "csv" | "md" | "toml" | "txt" | "py" | "rs" => TEXT,
        "json" => JSON,
        "css" => "text/css",
        "js" | "mjs" => "text/javascript",
        "svg" => "image/svg+xml",
        "png" => "image/png",
        "jpg" | "jpeg" => "image/jpeg",
        "gif" => "image/gif",
        "webp" => "image/webp",
        "pdf" => "application/pdf",
        // Browsers recognize other images and videos by their content.
        _ => "application/octet-stream",
    }
}
