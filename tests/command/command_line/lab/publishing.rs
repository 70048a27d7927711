//! A teacher's own lessons, served and exported. `tests/page/published.js` runs the real WebAssembly.

use super::Lab;
use crate::support::{Capture, command, empty_directory, netsplit};
use netsplit_command::internal::Portable;
use serde_json::Value;
use std::fs;
use std::path::PathBuf;

const BALLOT: &str = "model = 'paxos'\ndescription = 'My ballot'\nduration = '50ms'\n";

/// A directory with the lessons in `course`, and a WebAssembly module that has only a version.
struct Desk(PathBuf);

impl Desk {
    fn new(name: &str, lesson: &str) -> Desk {
        let desk = Desk(empty_directory(name));
        desk.write("course/my.md", lesson);
        desk.write("course/ballot.toml", BALLOT);
        desk.write("empty.wasm", module(env!("CARGO_PKG_VERSION"), netsplit::ENGINE));
        desk
    }

    fn write(&self, file: &str, content: impl AsRef<[u8]>) {
        let path = self.0.join(file);
        fs::create_dir_all(path.parent().expect(file)).and_then(|()| fs::write(&path, content)).expect(file);
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.0.join(file)).expect(file)
    }

    /// Runs `netsplit lab`, and returns its stderr.
    #[track_caller]
    fn lab(&self, status: i32, arguments: &[&str]) -> String {
        command(&self.0, &["lab"]).args(arguments).capture().assert_code(status).stderr.clone()
    }

    #[track_caller]
    fn export(&self, status: i32, arguments: &[&str]) -> String {
        self.lab(status, &[arguments, &["--out", "site", "--wasm", "empty.wasm"]].concat())
    }

    fn has(&self, file: &str) -> bool {
        self.0.join(file).exists()
    }
}

fn module(version: &str, engine: u32) -> Vec<u8> {
    let section = |name: &str, content: &[u8]| {
        [&[0, (1 + name.len() + content.len()) as u8, name.len() as u8], name.as_bytes(), content].concat()
    };
    let head = b"\0asm\x01\0\0\0".to_vec();
    [head, section("netsplit-version", version.as_bytes()), section("netsplit-engine", &engine.to_le_bytes())]
        .concat()
}

/// Returns the first value of a key in the data of a page.
fn data(page: &str, key: &str) -> Value {
    let (_, rest) = page.split_once(&format!("\"{key}\":")).expect(key);
    serde_json::Deserializer::from_str(rest).into_iter().next().expect(key).expect(key)
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "expected {part} in\n{text}");
    }
}

#[test]
fn a_lesson_is_served_with_only_its_files_and_follows_edits() {
    let desk = Desk::new("served", "# One\n\n`netsplit lab ballot`\n\n![A figure](<mein Bild ä.svg>)\n");
    desk.write("course/mein Bild ä.svg", "<svg/>");
    desk.write("course/exam.md", "# Exam");
    let lab = Lab::of(&desk.0.join("course/my.md").to_string_lossy());
    let get = |path: &str| lab.ask(&format!("GET /{path}"), &lab.host(), "");

    let figure = "mein%20Bild%20%C3%A4.svg";
    assert_has(&get("").1, &["<main>", "<iframe src=\"ballot/\"", figure]);
    assert_eq!(get(figure), (200, "<svg/>".to_string()));
    assert_eq!(lab.ask("POST /ballot/run", &lab.host(), r#"{"seed": "2"}"#).0, 200);
    for hidden in ["exam.md", "exam.html", "ballot.toml", "../empty.wasm", "%2e%2e/empty.wasm"] {
        assert_eq!(get(hidden).0, 400, "{hidden}");
    }

    desk.write("course/ballot.toml", BALLOT.replace("My ballot", "Edited ballot"));
    assert!(get("ballot/").1.contains("Edited ballot"));
    desk.write("course/my.md", "# Two\n\n[Next](exan.md)");
    assert_has(&get("my.html").1, &["my.md:3: cannot read"]);
    desk.write("course/my.md", "# Two\n\n[Next](exam.md)");
    assert_has(&get("my.html").1, &["<title>Two</title>"]);
    assert_eq!((get("exam.html").0, get(figure).0), (200, 400));
}

#[test]
fn ordinary_markdown_is_exported_with_relative_addresses() {
    let lesson = "\u{feff}---\ntitle: \"A <b> {body}\"\nlang: de\nauthor: Hidden\n---\n\
                  [Next](week%202/b.md#top), <a@b.example>, [web](https://b.example/x.md)\n\n\
                  <img alt='src=x'\n src=a.png>\n\n<!--\n<a href=\"exam.md\">Hidden</a>\n-->\n\n\
                  ```\n![x](a b)\n**Watch** `netsplit lab nothing`\n```\n";
    let desk = Desk::new("ordinary", &lesson.replace('\n', "\r\n"));
    desk.write(
        "course/week 2/b.md",
        "[Back](../my.md)\n\n- **Watch:** this\n  `netsplit lab ../ballot.toml`",
    );
    desk.write("course/a.png", b"\x89PNG\0\xff");
    desk.write("course/exam.md", "");
    assert_eq!(desk.export(0, &["course/my.md"]), "");

    let front = desk.read("site/index.html");
    assert_has(&front, &["lang=\"de\"", "<title>A &lt;b&gt; {body}</title>", "href=\"week%202/b.html#top\""]);
    assert_has(&front, &["mailto:a@b.example", "https://b.example/x.md", "<pre tabindex=\"0\">"]);
    assert!(!front.contains("Hidden") && !desk.has("site/exam.html"));
    assert_eq!(fs::read(desk.0.join("site/a.png")).expect("a copy"), b"\x89PNG\0\xff");
    assert_has(
        &desk.read("site/week 2/b.html"),
        &["href=\"../my.html\"", "<iframe src=\"../scenarios/ballot.html\""],
    );
    assert_eq!(data(&desk.read("site/scenarios/ballot.html"), "lab")["engine"]["url"], "../netsplit.wasm");
}

#[cfg(unix)]
#[test]
fn all_mistakes_are_reported_with_their_lines() {
    let mistakes = [
        ("![](gone.png)", "cannot read course/gone.png"),
        ("[x](../times.csv)", "../times.csv is outside"),
        ("<img src='link.png'>", "course/link.png is outside"),
        ("`netsplit lab far.toml`", "course/far.toml:4: course/../times.csv is outside"),
        ("`netsplit lab outer.toml`", "there is no file course/outer.toml"),
        ("`netsplit lab paxos_balot`", "unknown scenario \"paxos_balot\"; did you mean"),
        ("`netsplit lab bad.toml`", "course/bad.toml:4: "),
        ("`netsplit lab ballot --sett a=1`", "unexpected argument '--sett'"),
        ("[x](my.html)", "the site has another file at my.html"),
        ("![](ballot.toml)", "an image cannot be a run"),
        ("Write `netsplit run yours.toml`.", "the command gets no link"),
        ("![](ä/a.png) ![](Ä/b.png)", "Ä/b.png and ä/a.png have names that differ only in case"),
        ("![](ä/A.png)", "ä/A.png and ä/a.png have names that differ only in case"),
        ("![](file:///a.png)", "file:///a.png is outside"),
        ("<object data='gone.svg'></object>", "cannot read course/gone.svg"),
        ("`$ netsplit lab ballot --seed 7`", "unexpected argument '--seed' found; write --set seed=N"),
        ("`netsplit lab ballot –set a=1`", "unexpected argument '–set' found; replace –"),
        (r"<div>$\rho$</div>", r"\rho is shown as text"),
        ("![x](my figure.png)", "this image is shown as text"),
        ("netsplit lab ballot", "this command shows no run"),
        ("    `netsplit lab ballot`", "this command shows no run"),
        ("**Watch** `netsplit explain ballot`", "this command shows no run"),
        ("<!-- A note", "this comment hides the text after it"),
    ];
    let desk = Desk::new("mistakes", &format!("---\na: b\n---\n{}", mistakes.map(|it| it.0).join("\n\n")));
    desk.write("times.csv", "0s\n1ms\n");
    desk.write("outer.toml", BALLOT);
    for file in ["my.html", "ä/a.png", "ä/A.png", "Ä/b.png"] {
        desk.write(&format!("course/{file}"), "");
    }
    desk.write("course/far.toml", format!("{BALLOT}requests.times = '../times.csv'"));
    desk.write("course/bad.toml", format!("{BALLOT}sed = 1"));
    std::os::unix::fs::symlink("../times.csv", desk.0.join("course/link.png")).expect("a link");

    let said = desk.export(2, &["course/my.md"]);
    for (place, (_, problem)) in mistakes.iter().enumerate() {
        assert_has(&said, &[&format!("course/my.md:{}: {problem}", 4 + 2 * place)]);
    }
    assert!(!desk.has("site"));
}

#[test]
fn the_front_page_has_the_name_that_servers_expect_and_keeps_prose_between_rules() {
    let desk = Desk::new("front", "");
    desk.write("course/Index.md", "---\nRead this first, all of it\n---\n");
    desk.export(0, &["course/Index.md"]);
    assert_has(&desk.read("site/index.html"), &["Read this first"]);

    desk.write("course/my.md.txt", "Some text");
    assert_has(&desk.export(2, &["course/my.md.txt"]), &["needs the extension .md"]);
}

#[test]
fn a_page_gives_the_browser_the_run_of_its_flags_and_tables() {
    let fault = "crash replica-0 at 5ms";
    let desk = Desk::new("flags", &format!("`netsplit run --seed 7 \"my store.toml\" --fault='{fault}'`"));
    let scenario = "model = 'abd'\nduration = '1s'\nrequests.times = 'times.csv'\n\
                    [topology]\nround_trip_times = 'rtt.csv'\nplace = { replica = ['A'], client = ['B'] }";
    desk.write("course/my store.toml", scenario);
    desk.write("course/times.csv", "0s\n100ms\n");
    desk.write("course/rtt.csv", "region,A,B\nA,1,20\nB,20,1");
    desk.export(0, &["course/my.md", "--set", "replicas=7"]);

    let file = fs::read_dir(desk.0.join("site/scenarios")).expect("runs").flatten().next().expect("a run");
    let page = fs::read_to_string(file.path()).expect("a page");
    let field = |name: &str| data(&page, "lab")["engine"]["fields"][name].as_str().expect(name).to_string();
    let portable = Portable { name: field("name"), text: field("text"), matrix: Some(field("matrix")) };
    let again = portable.run(&netsplit_models::all(), r#"{"seed": "7"}"#).expect("a run without files");
    assert_eq!(data(&again, "digest"), data(&page, "digest"));

    let run = ["run", "course/my store.toml", "--json", "--seed=7", "--set=replicas=7", "--fault", fault];
    assert_eq!(data(&netsplit(&desk.0, &run).stdout, "digest"), data(&page, "digest"));
}

#[test]
fn an_export_replaces_and_removes_only_its_own_files() {
    let desk = Desk::new("again", "`netsplit lab ballot`\n\n[Solution](old/solution.txt)");
    desk.write("course/old/solution.txt", "42");
    desk.write("site/scenarios/mine.txt", "mine");
    desk.export(0, &["course/my.md"]);
    assert!(desk.has("site/old/solution.txt"));

    desk.write("course/my.md", "`netsplit lab ballot`");
    desk.export(0, &["course/my.md"]);
    assert!(!desk.has("site/old/solution.txt") && desk.has("site/scenarios/mine.txt"));

    desk.write("site/scenarios/ballot.html", "edited");
    assert_has(&desk.export(2, &["course/my.md"]), &["has changed since netsplit wrote it"]);
    assert_eq!(desk.read("site/scenarios/ballot.html"), "edited");
    assert_has(&desk.lab(2, &["course/my.md", "--out", "course"]), &["contains the input"]);
}

#[cfg(unix)]
#[test]
fn an_export_does_not_follow_a_link_to_another_directory() {
    let desk = Desk::new("linked", "`netsplit lab ballot`");
    desk.write("site/mine.txt", "");
    std::os::unix::fs::symlink("../course", desk.0.join("site/scenarios")).expect("a link");
    assert_has(&desk.export(2, &["course/my.md"]), &["without links"]);
    assert!(!desk.has("course/ballot.html"));
}

#[test]
fn a_built_in_lesson_or_a_scenario_is_exported_alone() {
    let desk = Desk::new("built-in", "");
    desk.export(0, &["clocks"]);
    let page = desk.read("site/index.html");
    assert_has(&page, &["<iframe", "<img"]);
    for rest in page.split(" href=\"").skip(1).chain(page.split(" src=\"").skip(1)) {
        let target = rest.split(['"', '#']).next().unwrap_or_default();
        assert!(target.contains(':') || desk.has(&format!("site/{target}")), "{target}");
    }

    desk.export(0, &["paxos_ballot"]);
    assert_eq!(data(&desk.read("site/index.html"), "lab")["engine"]["url"], "netsplit.wasm");
}

#[test]
fn webassembly_that_is_missing_damaged_or_of_another_version_is_refused() {
    let desk = Desk::new("wasm", "");
    assert_has(&desk.lab(2, &["paxos_ballot", "--out", "site"]), &["is not installed", "cargo build"]);

    let version = env!("CARGO_PKG_VERSION");
    let truncated = [module(version, netsplit::ENGINE), vec![10, 0x80, 1, 0]].concat();
    for wrong in [module("0.0.1", netsplit::ENGINE), module(version, 1), truncated, Vec::new()] {
        desk.write("empty.wasm", wrong);
        assert_has(&desk.export(2, &["paxos_ballot"]), &["expected the WebAssembly of", version]);
    }
    assert!(!desk.has("site"));
}

#[test]
fn a_file_outside_the_lesson_is_refused_before_it_is_read() {
    let desk =
        Desk::new("outside-table", "`netsplit lab ballot --set topology.round_trip_times=../times.csv`\n");
    desk.write("times.csv", "from,to,ms\nA,B,PRIVATE\n");
    let error = desk.export(2, &["course/my.md"]);
    assert!(error.contains("outside the directory") && !error.contains("PRIVATE"), "{error}");
}

#[test]
#[cfg(unix)]
fn a_secret_is_not_published() {
    use std::os::unix::fs::PermissionsExt;

    let desk = Desk::new("secret", "[Settings](my.env)\n");
    for (file, text) in
        [("course/my.env", "TOKEN=dummy-value"), ("course/times.csv", "from,to,ms\nA,Hidden,1\n")]
    {
        desk.write(file, text);
        fs::set_permissions(desk.0.join(file), fs::Permissions::from_mode(0o600)).expect(file);
    }
    assert!(desk.export(2, &["course/my.md"]).contains("my.md:1: my.env seems to have a password"));

    desk.write("course/ballot.toml", format!("{BALLOT}topology.round_trip_times = 'times.csv'"));
    assert!(desk.export(0, &["course/ballot.toml"]).contains("its table is a secret"));
    assert!(!desk.read("site/index.html").contains("A,Hidden"));
}

#[test]
fn formulas_are_typeset_and_keep_their_source() {
    let formulas = [r"3*p^2*(1-p)", r"\{a, b\}", "R<N", r"\frac{\rho}{1-\rho}", "x_1 * x_2", r"\sum_i a_i"];
    let [one, two, three, four, five, six] = formulas;
    let lesson = format!(
        "${one}$ and ${two}$ cost $5-$10 in $HOME/$USER \\[1\\], if \\( {three} \\) and not `\\(x\\)`.\n\n$${four}$$\n\n\\[{five}\\]\n\n\
         ```math\n{six}\n```\n\n$\\nosuch{{x}}$\n\n$$\na\n=\n- b\n$$\n\n`netsplit lab ballot`\n"
    );
    let desk = Desk::new("formulas", &lesson);
    let warnings = desk.export(0, &["course/my.md"]);
    assert!(
        warnings.lines().count() == 1 && warnings.contains("my.md:11: this formula is shown as code"),
        "{warnings}"
    );

    let page = desk.read("site/my.html");
    assert!(!page.contains("<N"), "{page}");
    let page = page.replace("&lt;", "<");
    assert_has(&page, &formulas);
    assert_has(
        &page,
        &["cost $5-$10 in $HOME/$USER [1]", r"<code>\(x\)</code>", "<mfrac>", r"<code>\nosuch{x}</code>"],
    );
    assert_eq!((page.matches("<math").count(), page.matches("<math display=\"block\"").count()), (7, 4));
}

#[test]
fn text_that_markdown_swallows_gets_a_warning() {
    let swallowed = [
        "Send <Prepare> to all.",
        "If a<b and c>d.",
        "It is 3*p*q.",
        "[1]: Lamport",
        "| a |\n|---|\n| |x| |",
        "$9%$",
        "So $$a\n=\nb$$",
        r"$\frac{a}{b$",
    ];
    let shown = "A <b>bold</b><br>line, *stress*, `<T>` and [a link][2].\n\n[2]: https://example.org";
    let desk =
        Desk::new("swallowed", &format!("{}\n\n{shown}\n\n`netsplit lab ballot`\n", swallowed.join("\n\n")));

    let warnings = desk.export(0, &["course/my.md"]);
    assert_has(
        &warnings,
        &[
            "my.md:1: <Prepare>",
            "my.md:3: <b and c>",
            "my.md:5: *p*",
            "my.md:7: [1]",
            "my.md:11: ",
            "my.md:13: ",
            "my.md:15: ",
            r"my.md:19: \frac",
        ],
    );
    assert_eq!(warnings.lines().count(), swallowed.len(), "{warnings}");
}

#[test]
fn front_matter_is_never_published() {
    for front in [
        "---\ncourse name: DS\ntitle: \"Paxos\" # week 3\nsolution: SECRET\n---",
        "---\n\ntitle: Paxos # week 3\nsolution: SECRET\n---",
        "\n+++\ntitle = 'Paxos'\nsolution = 'SECRET'\n+++",
        "---\ntitle: Paxos\nsolution: SECRET",
    ] {
        let desk = Desk::new("front-matter", &format!("{front}\n\nText\n\n`netsplit lab ballot`\n"));
        desk.export(0, &["course/my.md"]);
        let page = desk.read("site/my.html");
        assert!(!page.contains("SECRET"), "{front}");
        assert_has(&page, &["<title>Paxos</title>", "<p>Text</p>"]);
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_link_to_the_playground_has_the_files_of_its_command_or_a_warning_says_why_not() {
    let regions = "model = 'abd'\nduration = '1s'\n[topology]\nround_trip_times = 'rtt.csv'\n\
                   place = { replica = ['a'], client = ['b'] }";
    let lesson = |command: &str| {
        let outside = regions.replace("rtt.csv", "../rtt.csv");
        let blocks = format!("```\n# in.toml\n{regions}\n```\n```\n# out.toml\n{outside}\n```\n");
        format!("{blocks}```\nnetsplit {command}\n```\n\n![](x.svg)\n")
    };
    let desk = Desk::new("playground-links", "");
    for file in ["course/x.svg", "playground/index.html"] {
        desk.write(file, "");
    }
    for file in ["course/rtt.csv", "rtt.csv"] {
        desk.write(file, "from,a,b\na,1,20\nb,20,1\n");
    }

    let sweep = ["sweep", "zoo/commit_presumed", "--seeds", "0..10", "--fail-fast", "--out", "found"];
    command(&desk.0, &sweep).capture().assert_code(1);
    let mut found = fs::read_dir(desk.0.join("found")).unwrap().map(|entry| entry.unwrap().path());
    let failure = found.find(|file| netsplit_scenario::internal::failure::file::is_failure(file)).unwrap();
    fs::rename(failure, desk.0.join("course/failure.json")).unwrap();

    for (command, files) in [
        ("run in.toml --trace x.svg", &["file:in.toml=", "file:rtt.csv="][..]),
        ("plot in.toml ballot.toml", &["file:in.toml=", "file:rtt.csv=", "file:ballot.toml="]),
        ("replay failure.json --trace x.svg", &["file:failure.json="]),
    ] {
        desk.write("course/my.md", lesson(command));
        assert_eq!(desk.export(0, &["course/my.md", "--playground"]).matches("no link").count(), 0);
        assert_has(&desk.read("site/my.html"), files);
    }

    for (command, reason) in [
        ("run in.toml --trace x.svg | head", "no pipes"),
        ("run out.toml --trace x.svg", "outside"),
        ("replay missing.json --trace x.svg", "missing.json"),
        ("merge runs", "no command above it"),
    ] {
        desk.write("course/my.md", lesson(command));
        assert_has(&desk.export(0, &["course/my.md", "--playground"]), &["gets no link", reason]);
        assert!(!desk.read("site/my.html").contains("Change this figure"), "{command}");
    }
}
