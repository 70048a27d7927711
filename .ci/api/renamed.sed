# Names of the release whose deprecated aliases work.
s/netsplit::check::Check\b/netsplit::check::Sweep/g
s/::opening_states(/::search_states(/
/kafka::controller::/s/SessionOver/ControllerTimer/g
