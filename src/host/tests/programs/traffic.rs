//! Labels and operations that are derived from traffic.

use super::*;
use netsplit::checker::history::History;
use netsplit::observe::metrics::Metrics;
use netsplit::observe::story::Story;
use netsplit::process::Outcome;
use netsplit_host::ClientEvent;

const SERVER: &str = "
import http.server
http.server.HTTPServer(('', 8000), http.server.SimpleHTTPRequestHandler).serve_forever()";

/// Prints whether each request succeeds, and its duration in microseconds. The server does not implement `DELETE`.
const CLIENT: &str = "
import http.client, time
for method in ['GET', 'HEAD', 'DELETE'] * 8:
    time.sleep(0.1)
    start, connection = time.monotonic(), http.client.HTTPConnection('server', 8000, timeout=0.3)
    try:
        connection.request(method, '/')
        response = connection.getresponse()
        response.read()
        is_ok = response.status == 200
    except OSError:
        is_ok = False
    print(is_ok, round((time.monotonic() - start) * 1e6), flush=True)
    connection.close()";

#[test]
fn operations_are_those_that_the_client_counts_itself() {
    need_python!();
    let mut sim = Simulation::<Packet>::new(1);
    sim.set_delay(uniform(milliseconds(1)..=milliseconds(10)));
    let (metrics, story) = (sim.observe(Metrics::default()), sim.observe(Story::whole()));
    let history = sim.observe(History::<ClientEvent, ClientEvent>::default());
    let server = sim.add("server", python(SERVER));
    let client = sim.add("client", python(CLIENT).derive_operations());
    sim.run_for(seconds(1));
    sim.crash(server);
    sim.run_for(seconds(1));
    let before = sim.world()[client].last_success().expect("a request has succeeded");
    assert!(before.as_nanoseconds() < 1_020_000_000, "{before}");
    sim.restart(server);
    sim.run_for(milliseconds(700));
    sim.kill(server);
    sim.run_for(seconds(5));
    assert!(sim.world()[client].last_success() > Some(before));

    let (metrics, printed) = (sim.observer(metrics), sim.world()[client].lines());
    assert_eq!((metrics.operations().len(), printed.len()), (24, 24));
    for (operation, line) in metrics.operations().iter().zip(printed) {
        let (is_ok, microseconds) = line.text.split_once(' ').expect("two words");
        let outcome = if is_ok == "True" { Outcome::Ok } else { Outcome::Failed };
        assert_eq!(operation.responded.map(|(_, outcome)| outcome), Some(outcome), "{line:?}");
        let difference =
            metrics.waited(operation).as_micros().abs_diff(microseconds.parse().expect("a number"));
        assert!(difference < 1_000, "{operation:?} against {line:?}");
    }
    assert!(sim.observer(history).is_empty());

    let drawing = sim.observer(story).draw();
    for shown in ["GET /", "Reply 200 OK", "Error 501", "lost: crash", "(connection refused)"] {
        assert!(drawing.contains(shown), "{shown} in {drawing}");
    }
    assert!(!drawing.contains("Accept") && !drawing.contains("timer"), "{drawing}");
}
