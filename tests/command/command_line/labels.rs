//! Names and labels reach every output as they were typed. PNG and PDF draw the same canvas as SVG.

use crate::support::{empty_directory, netsplit, netsplit_line};
use netsplit::internal::figures::{Key, SweepData};
use netsplit::plot::{Plot, Runs};
use netsplit::simulation::time::seconds;
use rand::SeedableRng;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;
use serde_json::json;
use std::fs;

/// Returns a text of pieces that have a meaning in TOML, flags, legends, CSV or XML.
fn generated(random: &mut ChaCha8Rng) -> String {
    let pieces = "R+W|<=|>|!=|n = 1|_|\"|'|\\|{|}|[|]|a, b|a: b|a (b)|@|&amp;|<b>|5ms|%|#|$&|é|e\u{301}|ρ";
    Vec::from_iter(pieces.split('|')).sample(random, 3).copied().collect()
}

fn unescaped(xml: &str) -> String {
    let entities = [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&apos;", "'"), ("&amp;", "&")];
    entities.iter().fold(xml.to_string(), |text, (entity, plain)| text.replace(entity, plain))
}

#[track_caller]
fn assert_draws(svg: &str, label: &str) {
    let texts = svg.split("<text").skip(1).filter_map(|element| element.split(['>', '<']).nth(1));
    let texts = Vec::from_iter(texts.map(unescaped));
    assert!(texts.iter().any(|text| text.trim() == label), "{label} is not in {texts:?}");
}

#[test]
fn figures_draw_the_strings_of_rust_as_typed() {
    let mut random = ChaCha8Rng::seed_from_u64(0);
    for _ in 0..20 {
        let name = generated(&mut random);
        let keys = [Key { name: "design".to_string(), values: vec![format!("{name:?}")] }];
        let runs =
            Runs::new(&keys[0].values, seconds(1), None).with_counted(vec![("commits".to_string(), 1)]);

        let plot: Plot = "x=design,y=counts,kind=bars,y_label=[1]".parse().expect("a description");
        let figure =
            SweepData { title: "", keys: &keys, settings: vec![&runs] }.draw(&plot).expect("a figure");
        assert_draws(&figure.svg(), &name);
        assert_draws(&figure.svg(), "[1]");
    }
}

#[test]
fn single_quotes_enclose_a_text_and_apostrophes_stay() {
    let directory = empty_directory("quotes");
    let texts = "title='It's slow, but safe',x_label=Little's law,y_label='90s";
    let plot = format!("name=it,y=mean,{texts}");
    let flags = ["--duration", "200ms", "--vary", "servers=1,2", "--seeds", "1", "--out", "out"];
    netsplit(&directory, &[&["plot", "mm1", "--plot", &plot], &flags[..]].concat()).assert_code(0);

    let svg = fs::read_to_string(directory.join("out/it.svg")).expect("a figure");
    for label in ["It's slow, but safe", "Little's law", "'90s"] {
        assert_draws(&svg, label);
    }
}

#[test]
fn versions_and_inch_marks_are_drawn_as_typed() {
    let directory = empty_directory("versions");
    let scenario = r#"
        model = "mm1"
        duration = "200ms"
        variables.version = { "1.9" = { servers = 1 }, "1.10" = { servers = 2 } }
        plots = ['name=it,x=version,y=mean,title=3.5" disks,x_label=2.5" disks']
    "#;
    fs::write(directory.join("it.toml"), scenario).expect("a file");
    netsplit_line(&directory, "plot it.toml --vary version --seeds 1 --out out").assert_code(0);

    let svg = fs::read_to_string(directory.join("out/it.svg")).expect("a figure");
    for label in ["1.9", "1.10", "3.5\" disks", "2.5\" disks"] {
        assert_draws(&svg, label);
    }
}

/// Sweeps over two sets with these names, and gives its figures generated labels.
fn check_outputs(names: [&str; 2], seed: u64) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let labels = std::array::from_fn(|_| generated(&mut random));
    let [title, x_label, y_label, reference, renamed] = &labels;
    let scenario = json!({
        "model": "mm1",
        "duration": "200ms",
        "variables": { "design": { names[0]: { "servers": 1 }, names[1]: { "servers": 2 } } },
        "plots": [
            { "name": "lines", "x": "service_time", "y": "mean" },
            {
                "name": "bars", "x": "design", "y": "mean", "kind": "bars",
                "title": title, "x_label": x_label, "y_label": y_label,
                "reference": format!("{reference}: 1"),
                "rename": format!("{}: {renamed}", names[0]),
            },
        ],
    });
    let directory = empty_directory(&format!("labels-{seed}"));
    fs::write(directory.join("it.toml"), toml::to_string(&scenario).expect("TOML")).expect("a file");

    let line = "sweep it.toml --vary design --vary service_time=5ms,9ms --seeds 1 --search-states 0 --out out --junit junit.xml";
    let output = netsplit_line(&directory, line);
    output.assert_code(0);

    let read = |file: &str| fs::read_to_string(directory.join(file)).expect(file);
    for label in labels.iter().map(String::as_str).chain([names[1]]) {
        assert_draws(&read("out/bars.svg"), label);
    }
    for name in names {
        assert_draws(&read("out/lines.svg"), name);
        assert!(output.stdout.contains(name), "{name}: {}", output.stdout);

        let setting = format!("design={name} service_time=5ms");
        assert!(unescaped(&read("junit.xml")).contains(&setting), "{name}");
        let on_page =
            format!("Design: {}, Service time: 5 ms", if name == names[0] { renamed } else { name });
        for (file, expected) in [
            ("out/lines.csv", name.replace('"', "\"\"")),
            ("out/sweep.csv", name.replace('"', "\"\"")),
            ("out/summary.json", json!(name).to_string()),
            ("out/index.html", json!(on_page).to_string().replace('<', "\\u003c")),
        ] {
            assert!(read(file).contains(&expected), "{file} lacks {expected}");
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn all_outputs_have_names_as_typed() {
    check_outputs(["R+W<=N", "3.5\""], 0);
    check_outputs(["n = 3, r = 1", "n = 3, r = 2"], 1);
    check_outputs(["no_retries", "\"no_retries\""], 2);

    let mut random = ChaCha8Rng::seed_from_u64(0);
    for seed in 3..12 {
        check_outputs([&generated(&mut random), &generated(&mut random)], seed);
    }
}
