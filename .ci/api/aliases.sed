# A signature names a type by any one of its public paths, and the choice changes with re-exports and with hidden items. This script
# picks one path. It skips the name that a line declares, unless that is an associated item, so each released path must still exist.
/^pub (type|const) [a-z_:]*[A-Z]\w*(<[^=]*>)?::/!s/^((#\S+ )*pub (struct|enum|trait|type|const|use) netsplit)::/\1@/

s/netsplit::observe::(digest|impact|metrics|record|staleness|story)::([A-Z])/netsplit::\1::\2/g
s/netsplit::process::(driver|foreign|sorted|storage)::([A-Z])/netsplit::\1::\2/g
s/netsplit::simulation::(clock|page|time)::([A-Z])/netsplit::\1::\2/g
s/netsplit::(check|network)::(shrink|links|topology)::([A-Z])/netsplit::\2::\3/g
s/netsplit::checker::(history(::recorded)?::[A-Z])/netsplit::\1/g
s/netsplit::(property|promise)::(Answer|Phase|Promise|Property|When)\b/netsplit::check::\2/g
s/netsplit::check::scene::Scene\b/netsplit::check::Scene/g
s/netsplit::check::(timed::[A-Z])/netsplit::\1/g
s/netsplit::viewer::([A-Z])/netsplit::page::\1/g
s/netsplit::(node|prelude|world)::(Checkpoint|Group|Handle|NodeId|Nodes|World)\b/netsplit::simulation::\2/g
s/netsplit::(prelude|service)::(AnyMessage|Context|Process|Status)\b/netsplit::process::\2/g
s/netsplit::consistency::checker::specifications::mutex::/netsplit::checker::specifications::/g

s/netsplit@/netsplit::/

# Versions of Rust differ in how they write derived items, and in where they define I/O errors.
s/(::(clone\(&self\)|default\(\)) -> ).*/\1Self/
s/(::(eq|cmp|partial_cmp)\(&self, )&.*\) ->/\1\&Self) ->/
s/^impl.* (core::marker::StructuralPartialEq for [^ <]*).*/impl \1/
s/std::io::error::/core::io::error::/g
/::assert_(receiver_is_total_eq|fields_are_eq)\(/d
