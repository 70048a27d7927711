//! Writes a site into a directory. Its pages run the simulator as WebAssembly.

use super::playground;
use super::site::{INDEX, Item, Lab, Site};
use super::wasm::{self, why_not_in_browser};
use crate::results::change::Portable;
use crate::results::markdown::playground::PAGE;
use crate::results::url;
use crate::system::output::Directory;
use crate::system::terminal::{progress_bar, say, warn};
use anyhow::{Result, bail};
use netsplit::internal::viewer::{Simulator, base64};
use netsplit_scenario::internal::file::{Scenario, inputs};
use std::path::Path;

pub(super) fn export(lab: &Lab<'_>, mut site: Site, out: &Path, wasm: Option<&Path>) -> Result<()> {
    if lab.has_playground {
        playground::add(&mut site, &wasm::path(wasm)?)?;
    }

    let (mut files, mut runs) = (Vec::new(), Vec::new());
    for (path, item) in &site.items {
        match item {
            Item::File(file) => files.push((path, file)),
            Item::Run(run) => runs.push((path, run, lab.runner(run, &[])?)),
        }
    }

    // All checks come before the runs, which can take minutes.
    if let Some(input) = inputs::below(out) {
        bail!(
            "--out {} contains the input {}; give the site a directory of its own",
            out.display(),
            input.display()
        );
    }
    let mut directory = Directory::for_site(out, site.items.keys())?;
    if lab.has_playground || runs.iter().any(|(.., runner)| why_not_in_browser(runner).is_none()) {
        let module = wasm::read(wasm)?;
        directory.add(wasm::SCRIPT, format!("netsplitEngine=\"{}\"", base64(&module)))?;
        directory.add(wasm::FILE, module)?;
    }
    files.into_iter().try_for_each(|(path, file)| directory.add(path, file.content()?))?;

    let progress = progress_bar(Some(runs.len() as u64), "{pos} of {len} runs");
    for (path, run, runner) in runs {
        let mut page = lab.page(run, &runner)?;
        if let Some(why) = why_not_in_browser(&runner) {
            warn(&format!("{}: readers can watch this run, but not change it: {why}", runner.scenario.file));
            page.parameters.clear();
        } else {
            page.simulator = Some(engine(path, &runner.scenario));
        }
        directory.add(path, page.to_html())?;
        progress.inc(1);
    }
    progress.finish_and_clear();

    directory.finish()?;
    let front = out.join(if site.front.is_empty() { INDEX } else { &site.front });
    say(&format!(
        "{}\n\nOpen this file in a browser, or copy its directory to any web server.",
        front.display()
    ));
    if lab.has_playground {
        say(&format!("The playground, {PAGE}, needs a web server."));
    }
    Ok(())
}

/// Returns the simulator of the page at `path`, with the fields of a [`Portable`].
fn engine(path: &str, scenario: &Scenario) -> Simulator {
    let Portable { name, text, matrix } = Portable::of(scenario);
    let mut fields = vec![("name", name), ("text", text)];
    fields.extend(matrix.map(|matrix| ("matrix", matrix)));
    Simulator { url: url::relative(path, wasm::FILE), fields }
}
