//! Tests of the simulator with the models as their subjects. Tests that need none are in `tests/library` of the workspace.

mod aimed_faults;
mod consistent_stores;
mod determinism;
mod explorer_counts;
mod explorer_reductions;
mod explorer_walks;
mod folding;
mod ignored_syncs;
mod inert_faults;
mod late_findings;
mod opening;
mod parts;
mod published_state_counts;
mod reasons;
mod words;
mod work;
