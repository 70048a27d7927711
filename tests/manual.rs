//! The manual is plain Markdown that works on a code host and in a terminal. mdBook makes a book of it.

#[path = "manual/how_a_run_works.rs"]
mod how_a_run_works;

use netsplit_tests::root;
use netsplit_tests::skip;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

/// The page with which a newcomer begins, for each of the three uses, and the rules of a run.
const SHORT_PAGES: [&str; 5] = ["stories", "test", "replay", "figures", "how-a-run-works"];

fn read(path: impl AsRef<Path>) -> String {
    let path = root().join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Asserts that a generated file has this text. `NETSPLIT_BLESS=1` rewrites it.
fn assert_current(path: &str, text: &str) {
    if env::var_os("NETSPLIT_BLESS").is_some() {
        fs::write(root().join(path), text).expect("it can be written");
    }
    assert!(read(path) == text, "{path} is stale; NETSPLIT_BLESS=1 rewrites it");
}

fn entries(directory: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(root().join(directory)).expect("a directory");
    entries.map(|entry| entry.expect("an entry").path()).collect()
}

/// Returns the name and the text of each page in `docs/`.
fn pages() -> Vec<(String, String)> {
    let files = entries("docs").into_iter().filter(|path| path.extension().is_some_and(|end| end == "md"));
    let pages = files.filter(|path| !path.ends_with("SUMMARY.md"));
    pages.map(|path| (path.file_stem().expect("a name").display().to_string(), read(&path))).collect()
}

/// Returns the parts of the manual, each with the names of its pages. `docs/README.md` lists them.
fn parts() -> Vec<(String, Vec<String>)> {
    let mut parts = Vec::new();
    for section in read("docs/README.md").split("\n## ").skip(1) {
        let (title, table) = section.split_once('\n').expect("a table of pages");
        let rows = table.lines().filter_map(|row| row.strip_prefix("| [")?.split_once(']'));
        parts.push((title.to_string(), rows.map(|(name, _)| name.to_string()).collect()));
    }
    parts
}

/// Returns the READMEs below `directory`, without those of installed packages.
fn readmes(directory: &str) -> Vec<String> {
    let mut found = Vec::new();
    for path in entries(directory).iter().filter(|path| !path.is_symlink()) {
        let name = path.file_name().expect("a name").display().to_string();
        if name == "README.md" {
            found.push(format!("{directory}/{name}"));
        } else if path.is_dir() && !["target", "node_modules", "versions"].contains(&name.as_str()) {
            found.extend(readmes(&format!("{directory}/{name}")));
        }
    }
    found
}

/// Returns each line with the language of the code block that it is in, if any. Fences are left out.
fn lines(text: &str) -> Vec<(Option<&str>, &str)> {
    let (mut language, mut lines) = (None, Vec::new());
    for line in text.lines() {
        match line.trim_start().strip_prefix("```") {
            Some(info) => language = language.is_none().then_some(info),
            None => lines.push((language, line)),
        }
    }
    lines
}

/// Returns the text without code blocks and code spans.
fn prose(text: &str) -> String {
    let lines: Vec<_> = lines(text).into_iter().filter(|line| line.0.is_none()).map(|line| line.1).collect();
    lines.join("\n").split('`').step_by(2).collect()
}

/// Returns the targets of inline links and of link definitions.
fn targets(prose: &str) -> impl Iterator<Item = &str> {
    let inline = prose.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    let defined = prose.lines().filter_map(|line| line.strip_prefix('[')?.split_once("]: "));
    inline.chain(defined.map(|(_, target)| target).filter(|target| !target.contains(' ')))
}

/// Returns the anchors that a code host gives to the headings of `text`.
fn anchors(text: &str) -> Vec<String> {
    let headings = lines(text).into_iter().filter(|(code, line)| code.is_none() && line.starts_with('#'));
    let anchor = |heading: &str| {
        let words = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        words.replace(|c: char| !c.is_alphanumeric() && !"-_".contains(c), "")
    };
    headings.map(|(_, heading)| anchor(heading)).collect()
}

#[test]
fn each_page_has_one_title_and_is_listed() {
    let index = read("docs/README.md");
    for (name, text) in pages() {
        let titles = prose(&text).lines().filter(|line| line.starts_with("# ")).count();
        assert!(text.starts_with("# ") && titles == 1, "docs/{name}.md must begin with its only title");
        let row = format!("\n| [{name}]({name}.md) | ");
        assert!(name == "README" || index.contains(&row), "docs/README.md has no row for {name}");
    }
}

#[test]
fn the_readme_links_each_page() {
    let readme = read("README.md");
    let mut missing = Vec::from_iter(pages().into_iter().map(|(name, _)| format!("(docs/{name}.md)")));
    missing.retain(|link| !readme.contains(link));
    assert!(missing.is_empty(), "README.md lacks links to {missing:?}");
}

#[test]
fn the_sidebar_of_the_book_is_current() {
    let mut summary = "<!-- tests/manual.rs generates this file from README.md. -->\n\n".to_string();
    summary += "# Summary\n\n[Contents](README.md)\n";
    for (part, names) in parts() {
        summary += &format!("\n# {part}\n\n");
        for name in names {
            let text = read(format!("docs/{name}.md"));
            let title = text.lines().next().and_then(|line| line.strip_prefix("# ")).expect("a title");
            summary += &format!("- [{title}]({name}.md)\n");
        }
    }
    assert_current("docs/SUMMARY.md", &summary);
}

#[test]
fn the_parts_before_real_programs_only_link_to_them() {
    let parts = parts();
    let first = parts.iter().position(|(title, _)| title == "Real programs").expect("the part");
    for name in parts[..first].iter().flat_map(|(_, names)| names) {
        let prose = prose(&read(format!("docs/{name}.md")));
        for line in prose.lines().filter(|line| line.to_lowercase().contains("program")) {
            assert!(line.contains("[program"), "docs/{name}.md: move this to a page on programs: {line}");
        }
    }
}

#[test]
fn the_first_pages_are_short() {
    for name in SHORT_PAGES {
        let text = read(format!("docs/{name}.md"));
        let words = text.split_whitespace().count();
        assert!(words <= 1_500, "docs/{name}.md has {words} words");
        assert!(!text.contains("program"), "docs/{name}.md mentions real programs");
    }
}

#[test]
fn code_blocks_have_a_language_and_no_hidden_lines() {
    for (name, text) in pages() {
        for (language, line) in lines(&text) {
            assert_ne!(language, Some(""), "docs/{name}.md: this block needs a language: {line}");
            let is_hidden = line.trim() == "#" || line.trim_start().starts_with("# ");
            let is_rust = language.is_some_and(|language| language.starts_with("rust"));
            assert!(!(is_rust && is_hidden), "docs/{name}.md: only rustdoc hides this line: {line}");
        }
    }
}

#[test]
fn references_to_pages_are_defined() {
    let pages = pages();
    for (name, text) in &pages {
        let prose = prose(text);
        assert!(!prose.replace("[](", "").contains("[]"), "docs/{name}.md has a rustdoc link, [`Item`]");
        for (other, _) in &pages {
            let is_used = prose.split(&format!("[{other}]")).skip(1).any(|rest| !rest.starts_with('('));
            let definition = format!("[{other}]: {other}.md");
            assert!(!is_used || prose.contains(&definition), "docs/{name}.md must end with `{definition}`");
        }
    }
}

#[test]
fn relative_links_resolve() {
    let mut files = vec!["README.md".to_string(), "CHANGELOG.md".to_string()];
    let lessons =
        ["reports", "reports/studies"].into_iter().flat_map(entries).map(|path| path.display().to_string());
    files.extend(lessons.filter(|file| file.ends_with(".md")));
    files.extend(pages().iter().map(|(name, _)| format!("docs/{name}.md")));
    files.extend(["benches", "examples", "models", "reports", "src", "tests"].into_iter().flat_map(readmes));
    let mut broken = Vec::new();
    for file in files {
        for target in targets(&prose(&read(&file))).filter(|target| !target.contains("://")) {
            let (path, anchor) = target.split_once('#').unwrap_or((target, ""));
            let from = root().join(&file);
            let path = if path.is_empty() { from } else { from.parent().expect("a directory").join(path) };
            if !path.exists() || !(anchor.is_empty() || anchors(&read(&path)).iter().any(|a| a == anchor)) {
                broken.push(format!("{file}: {target}"));
            }
        }
    }
    assert!(broken.is_empty(), "broken links: {broken:#?}");
}

#[test]
fn pages_contain_the_files_that_other_tests_run() {
    let jobs = entries("docs/clusters").into_iter().map(|file| ("output", file));
    for (page, file) in jobs.chain([("programs", "examples/programs/redis_client.py".into())]) {
        let is_current = read(format!("docs/{page}.md")).contains(&read(&file));
        assert!(is_current, "docs/{page}.md does not contain the current {}", file.display());
    }
}

/// Clippy warns about a rule whose path does not exist, unless the rule is about another crate.
#[test]
fn the_clippy_rules_for_services_are_valid() {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let source = directory.join("escapes.rs");
    fs::write(&source, "pub fn escape() { _ = std::fs::read(\"a\"); }").expect("it can be written");

    let mut clippy = Command::new("clippy-driver");
    clippy.env("CLIPPY_CONF_DIR", root().join("docs/services")).current_dir(directory);
    let output = clippy.args(["--crate-type=lib", "--emit=metadata"]).arg(source).output();
    let Some(output) =
        output.ok().filter(|it| !String::from_utf8_lossy(&it.stderr).contains("not installed"))
    else {
        return skip::announce("Clippy is not installed");
    };

    let said = String::from_utf8_lossy(&output.stderr);
    assert!(said.contains("use node.read()") && said.contains("warning: 1 warning emitted"), "{said}");
}
