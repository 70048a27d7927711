# Names of the release whose deprecated aliases work.
s/netsplit::plot::sweep::Sweep\b/netsplit::plot::sweep::SweepData/g
# They moved to the module `models` of netsplit-scenario, and netsplit-command re-exports them.
/^pub use /!s/netsplit_command::\(Models\|KnownBug\)\b/netsplit_command::models::\1/g
# The lifetime of an `impl` has a name now.
/^impl .*spread::Spread</s/.*/impl<'e> netsplit::check::spread::Spread<'e>/
s/^\(pub fn netsplit::check::spread::Spread\)<'_>/\1<'e>/
# They moved to the private module `request`, and `client` re-exports them.
s/netsplit::protocol::client::\(RequestId\|Reply\|NoReply\)\b/netsplit::protocol::request::\1/g
# They moved between two `impl` blocks, of which only one names its lifetime.
s/\(check::Sweep\)<'_>::time(/\1<'a>::time(/
s/\(check::Sweep\)<'a>::\(report\|run\)(/\1<'_>::\2(/
# Signatures name types by their private modules, and these have moved.
s/netsplit::protocol::/netsplit::nodes::/g
s/netsplit::judging::/netsplit::properties::/g
s/netsplit::check::script::/netsplit::run::script::/g
s/netsplit::check::sweep::/netsplit::testing::sweep::/g
s/netsplit::plot::measure::/netsplit::measure::quantity::/g
# Listings of Rust 1.91 have the patterns of parameters, which callers do not see.
s/\((\|, \)([a-z, ]*): /\1/g
s/\([A-Z]\w\+\): \(netsplit_models[a-z0-9_:]*::\1\b\)/\2/g
