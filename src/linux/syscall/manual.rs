//! Generates the manual's page of syscalls from the tables, and checks that the committed page is current.

use super::table::{Action, FAMILIES};
use crate::net::options::{Known, NOT_SIMULATED, SIMULATED, WITHOUT_EFFECT};

const MARKER: &str = "<!-- The rest of this page is generated from the tables in netsplit-linux. -->\n";

fn list(names: impl Iterator<Item = &'static str>) -> String {
    names.map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

fn tables() -> String {
    let mut page = String::from("\n## Syscalls\n");
    for (family, syscalls) in &FAMILIES {
        page += &format!("\n### {family}\n\n");
        for label in ["Simulated", "Real", "Without effect", "Unsupported"] {
            let label_of = |action: &Action| match action {
                Action::Handle { .. } => "Simulated",
                Action::Native => "Real",
                Action::NoEffect => "Without effect",
                Action::Unsupported(_) => "Unsupported",
            };
            let labelled = syscalls.iter().filter(|syscall| label_of(&syscall.action) == label);
            let names = list(labelled.map(|syscall| syscall.name()));
            if !names.is_empty() {
                page += &format!("- **{label}**: {names}\n");
            }
        }
    }
    let options = |known: &'static [Known]| list(known.iter().map(|option| option.name));
    page + &format!(
        "\n## Socket options with integer values\n\n- **Simulated**: {}\n- **Without effect**: {}\n\
         - **Without effect, and listed under \"not simulated\"**: {}\n",
        options(SIMULATED),
        options(WITHOUT_EFFECT),
        options(NOT_SIMULATED)
    )
}

#[test]
fn the_page_of_syscalls_is_current() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/syscalls.md");
    let page = std::fs::read_to_string(path).expect("the guide has the page");
    let (written, generated) = page.split_once(MARKER).expect("the page has the marker");
    // Environment: `NETSPLIT_BLESS=1` makes netsplit's own tests rewrite the generated pages of the manual.
    if std::env::var_os("NETSPLIT_BLESS").is_some() {
        return std::fs::write(path, [written, MARKER, &tables()].concat()).expect("the page can be written");
    }
    assert!(
        generated == tables(),
        "run `NETSPLIT_BLESS=1 cargo test --release -p netsplit-linux` to update {path}"
    );
}
