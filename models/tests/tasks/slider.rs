//! A key `slider` gives a page with one run for each value, or says what is wrong with it.

use netsplit_command::internal::Portable;
use serde_json::{Value as Json, json};

fn stops(slider: &str) -> Result<Vec<Json>, String> {
    let head = "model = 'paxos'\nduration = '150ms'\nparameters.proposers = 1\nnetwork.delay = '10ms'";
    let text = format!("{head}\nstorage.sync_latency = '0ms'\nslider = {slider}");
    let page = Portable { name: "own".to_string(), text, matrix: None }.page(&netsplit_models::all());
    let runs = page.map_err(|error| format!("{error:#}"))?.runs;
    Ok(runs
        .iter()
        .map(|run| serde_json::from_str::<Json>(&run.to_json()).expect("JSON")["stop"].take())
        .collect())
}

#[test]
fn one_key_gives_the_mean_latency_of_each_value() {
    let stops = stops("{ vary = 'network.delay=5ms,10ms,30ms' }").expect("a valid slider");
    let points = Vec::from_iter(stops.iter().map(|stop| json!([stop["x"], stop["readings"][0]["y"]])));
    assert_eq!(points, [json!([0.005, 20]), json!([0.01, 40]), json!([0.03, 120])], "four delays each");
    assert_eq!([&stops[0]["yLabel"], &stops[0]["unit"]], ["mean latency", "ms"]);
}

#[test]
fn several_curves_share_the_label_of_their_axis() {
    let stops = stops("{ vary = 'acceptors=1..2', y = ['mean', 'p99'] }").expect("a valid slider");
    assert_eq!([&stops[0]["yLabel"], &stops[0]["readings"][1]["label"]], ["latency", "p99 latency"]);
}

#[test]
fn a_label_loses_the_quotes_around_it_and_keeps_an_apostrophe() {
    let stops = stops(r#"{ vary = "description=users','a, b',\"'80s\"" }"#).expect("a valid slider");
    assert_eq!(Vec::from_iter(stops.iter().map(|stop| &stop["value"])), ["users'", "a, b", "'80s"]);
}

#[test]
fn a_wrong_slider_names_its_line_and_the_problem() {
    for (slider, problem) in [
        ("{ vary = 'acceptors' }", "expected a key with 2 to 30 values"),
        ("{ vary = 'acceptors=1..99' }", "expected a key with 2 to 30 values"),
        ("{ vary = 'aceptors=1..3' }", "did you mean \"acceptors\"?"),
        ("{ vary = 'acceptors=0..3' }", "acceptors is 0"),
        ("{ vary = 'acceptors=1..3', y = 'speed' }", "y is \"speed\""),
        ("{ vary = 'acceptors=1..3', y = ['mean', 'availability'] }", "different units"),
        ("{ vary = 'acceptors=1..3', y = 'stale-reads' }", "no run has a value"),
        ("{ vary = 'acceptors=1..3', of = 'doubt' }", "unknown duration \"doubt\""),
    ] {
        let error = stops(slider).expect_err(slider);
        assert!(error.starts_with("own.toml:6: slider: ") && error.contains(problem), "{error}");
    }
}
