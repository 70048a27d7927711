//! The private set of a replica's requests. The library has no unit tests, which would compile it twice.

#[path = "../../src/store/seen.rs"]
mod private;

use netsplit::client::RequestId;
use netsplit::process::fingerprint;
use netsplit::simulation::NodeId;
use private::Seen;
use std::collections::BTreeSet;

#[test]
fn it_agrees_with_a_set() {
    let mut seen = Seen::default();
    let mut set = BTreeSet::new();
    for step in 0..2_000 {
        let id = RequestId { client: NodeId::new(0), operation: fingerprint(&step) as u64 % 1_000 };
        let before = fingerprint(&seen);
        let is_new = set.insert(id);
        assert_eq!(seen.insert(id), is_new);
        assert_eq!(fingerprint(&seen) != before, is_new);
        if set.len() == 100 {
            assert_eq!(format!("{seen:?}"), format!("{set:?}"));
        }
    }
    assert_eq!(format!("{seen:?}"), format!("{} requests", set.len()));
}
