//! The bugs of Paxos.

use netsplit_scenario::KnownBug;

pub(super) const FORGETS_PROMISE: KnownBug = bug!(
    "paxos_forgets_promise",
    "--timers 1 --crashes 1 --set acceptors=1",
    "An acceptor must remember its promise \"even if it fails and then restarts\" (Lamport, \"Paxos Made \
     Simple\", 2001, section 2.2). Chandra, Griesemer and Redstone (\"Paxos Made Live\", PODC 2007, section \
     5.1) describe disks that lost it.",
    ["an acceptor restarts after its promise", "an accept of the lower ballot is late"],
    "Votes survive the crash here. Why must promises survive it, too?"
);

pub(super) const ACCEPTS_BELOW_PROMISE: KnownBug = bug!(
    "paxos_accepts_below_promise",
    "--timers 1",
    "Phase 2b of Lamport, \"Paxos Made Simple\" (2001): an acceptor accepts \"unless it has already responded \
     to a prepare request having a number greater\".",
    [],
    "Which two majorities share the acceptor that votes twice? In which order does it vote?"
);

pub(super) const IGNORES_ACCEPTED: KnownBug = bug!(
    "paxos_ignores_accepted",
    "--timers 1",
    "Condition P2c of Lamport, \"Paxos Made Simple\" (2001): a proposer must propose the value of the \
     highest-numbered proposal among the promises.",
    [],
    "With a single proposer, nothing ever goes wrong. How do two proposers get two values chosen?"
);

pub(super) const SMALL_QUORUM: KnownBug = bug!(
    "paxos_small_quorum",
    "--timers 1 --set acceptors=2",
    "Any two quorums must intersect (Lamport, \"The Part-Time Parliament\", TOCS 1998, condition B2; Howard, \
     Malkhi and Spiegelman, \"Flexible Paxos\", OPODIS 2016, only require it of quorums of different phases). \
     Taking half of an even number of nodes for a majority is a classic mistake.",
    ["the network splits the acceptors into two halves"],
    "There are four acceptors, and quorums have two. Which quorums do not intersect? Does it also happen with \
     five acceptors and quorums of two?"
);

pub(super) const MIXED_BALLOTS: KnownBug = bug!(
    "paxos_mixed_ballots",
    "--timers 2 --set proposers=1",
    "A value is chosen by a majority in one ballot (Lamport, \"The Part-Time Parliament\", TOCS 1998). Figure 8 \
     of Raft warns of counting votes across ballots (Ongaro and Ousterhout, USENIX ATC 2014, section 5.4.2).",
    [
        "an accept reaches only one acceptor",
        "its acceptance is late",
        "an accept of the next ballot reaches only another acceptor",
    ],
    "Two acceptors have voted in different ballots. Why may a third ballot still choose another value?"
);
