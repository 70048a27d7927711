//! `docs/gallery.md` has the current text and diagram of one story for each subject. `NETSPLIT_BLESS=1` rewrites the diagrams.

use netsplit_tests::root;
use std::process::Command;
use std::{env, fs};

#[test]
fn the_stories_of_the_gallery_are_current() {
    let gallery = fs::read_to_string(root().join("docs/gallery.md")).unwrap();
    let blocks = gallery.split("```rust,ignore\n").skip(1).map(|rest| rest.split_once("```").unwrap().0);

    for (subject, story) in ["queue", "two_phase_commit", "paxos", "cap"].into_iter().zip(blocks) {
        let source = fs::read_to_string(root().join(format!("tests/scenarios/{subject}.rs"))).unwrap();
        assert!(source.contains(story), "the gallery has an old story of {subject}");

        // The story may be running on another thread, too, so this run gets a directory of its own.
        let name = &story["fn ".len()..story.find('(').unwrap()];
        let directory = format!("{}/gallery", env!("CARGO_TARGET_TMPDIR"));
        let mut test = Command::new(env::current_exe().unwrap());
        let output =
            test.args(["--exact", &format!("{subject}::{name}")]).env("SLIDES", &directory).output().unwrap();
        assert!(output.status.success(), "{output:?}");

        let drawn = fs::read(format!("{directory}/{name}.svg")).unwrap();
        let path = root().join(format!("docs/figures/{name}.svg"));
        if env::var_os("NETSPLIT_BLESS").is_some() {
            fs::write(&path, &drawn).unwrap();
        }
        assert!(
            fs::read(&path).is_ok_and(|kept| kept == drawn),
            "{name}.svg is stale; NETSPLIT_BLESS=1 rewrites it"
        );
    }
}
