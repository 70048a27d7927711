//! Reading images from archives and from engines.

use super::images::place;
use super::{Place, expect};
use crate::support::{Capture, command};
use std::process::Command;

const SCENARIO: &str =
    "duration = \"1s\"\n[nodes.node]\nimage = \"tiny\"\ncommand = [\"test ! -e /deleted\"]";

fn prepare(place: &Place, script: &str) {
    place.write("s.toml", SCENARIO);
    let status = Command::new("sh").current_dir(&place.0).args(["-ec", script]).status();
    assert!(status.is_ok_and(|status| status.success()), "{script}");
}

#[test]
fn linked_layers_are_followed_and_other_archives_are_skipped() {
    let Some(place) = place("archive-links") else { return };
    let script = "mv two.tar first.tar; ln -s ../first.tar below/link; ln -s below/link two.tar
        tar -cf images/tiny.tar *.json *.tar below
        tar -cf images/backup.tar two; echo text > images/broken.tar";
    prepare(&place, script);

    expect(place.netsplit("run s.toml --images images"), 0, "holds");
    expect(
        place.netsplit("run s.toml --images images --set nodes.node.image=x"),
        2,
        "skipped images/broken.tar",
    );
    expect(place.netsplit("run s.toml --images images/backup.tar"), 2, "backup.tar: expected images");
}

#[test]
fn a_compressed_archive_is_not_read_again_until_it_changes() {
    let Some(place) = place("archive-compressed") else { return };
    prepare(&place, "gzip -1 < images/tiny.tar > a.tgz; touch -r one.tar a.tgz");
    expect(place.netsplit("run s.toml --images a.tgz"), 0, "holds");

    // Only decompression would notice this damage.
    prepare(
        &place,
        "dd if=/dev/zero of=a.tgz bs=16 seek=1 count=64 conv=notrunc status=none; touch -r one.tar a.tgz",
    );
    expect(place.netsplit("run s.toml --images a.tgz"), 0, "holds");
    prepare(&place, "touch -d 2001-01-01 a.tgz");
    expect(place.netsplit("run s.toml --images a.tgz"), 2, "a.tgz: ");
}

#[test]
fn a_full_cache_is_named_and_keeps_no_partial_image() {
    let Some(place) = place("archive-full") else { return };
    prepare(&place, "mkdir -p cache/netsplit/images-1; ln -s /dev/full cache/netsplit/images-1/partial");

    expect(place.netsplit("run s.toml --images images"), 2, "cannot write to the cache");
    assert!(!place.0.join("cache/netsplit/images-1/partial").exists());
}

#[test]
fn an_engine_that_fails_is_quoted() {
    let Some(place) = place("engine") else { return };
    let saves = "if [ $1 = save ]; then /bin/cat images/tiny.tar; else printf %064d 1; fi";
    for (engine, status, expected) in [
        ("echo permission denied >&2; exit 1", 2, "`docker image inspect` fails: permission denied"),
        ("echo Error: No such image: tiny >&2; exit 1", 2, "neither docker nor podman has the image"),
        (saves, 0, ""),
    ] {
        prepare(&place, &format!("echo '#!/bin/sh\n{engine}' > below/docker; chmod +x below/docker"));
        let mut run = command(&place.0, &["run", "s.toml"]);
        let output =
            run.env("PATH", place.0.join("below")).env("XDG_CACHE_HOME", place.0.join("cache")).capture();
        expect((output.code(), output.stderr), status, expected);
    }
}
