//! What a run tells about the network of programs.

use super::{Place, expect};

fn python(name: &str, code: &str, keys: &str) -> String {
    format!("[nodes.{name}]\ncommand = ['python3', '-c', \"\"\"{code}\"\"\"]\n{keys}\n")
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_reset_of_the_client_is_no_timeout() {
    let Some(place) = Place::new("reset-client") else { return };
    let server = python(
        "server",
        "import socket, time; c = socket.create_server(('', 80)).accept(); time.sleep(99)",
        "ready.port = 80",
    );
    let client = python(
        "client",
        "import urllib.request as u; u.urlopen('http://server/')",
        "client = true\nafter = ['server']",
    );
    place.write(
        "s.toml",
        &format!("duration = '5s'\nfaults = [{{ at = '1s', reset = 'client' }}]\n{server}{client}"),
    );
    expect(place.netsplit("run s.toml --no-shrink"), 1, ": connection reset");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn addresses_and_options_that_are_not_simulated_are_reported() {
    let Some(place) = Place::new("not-simulated") else { return };
    let code = "from socket import *\nsocket(AF_INET, SOCK_DGRAM).sendto(b'?', ('192.0.2.1', 9))\n\
                socket(AF_INET6).connect_ex(('2001:db8::1', 9))\nsocket().getsockopt(IPPROTO_TCP, TCP_INFO, 99)\n\
                print(len(getaddrinfo('web', 1, AF_INET, SOCK_STREAM)))";
    let web = "[nodes.web]\ncount = 32\ncommand = ['sleep', '9']\n";
    place.write("s.toml", &format!("duration = '1s'\n{web}{}", python("app", code, "")));
    let output = place.netsplit("run s.toml --logs");
    for expected in ["192.0.2.1", "2001:db8::1", "TCP_INFO", "web resolves to only 30", "| 30"] {
        expect(output.clone(), 0, expected);
    }
}
