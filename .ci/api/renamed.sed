# Names of the release whose deprecated aliases work.
s/netsplit::plot::sweep::Sweep\b/netsplit::plot::sweep::SweepData/g
