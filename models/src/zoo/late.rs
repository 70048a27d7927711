//! Bugs that were found years after the protocol was published.

use netsplit_scenario::KnownBug;

pub(super) const KEEPS_ONE_BALLOT: KnownBug = bug!(
    "paxos_keeps_one_ballot",
    "--timers 2 --set proposers=3",
    "Sutra, \"On the correctness of Egalitarian Paxos\", Information Processing Letters 2020: an acceptor needs two ballots, that \
     of its promise and that of its vote. EPaxos has one, in its specification in TLA+ and in its implementation of 2013.",
    ["a prepare is late"],
    "The vote is old, but the acceptor reports it as new. Which other vote does it hide?"
);

pub(super) const VOTES_WITHOUT_PROMISE: KnownBug = bug!(
    "paxos_votes_without_promise",
    "--timers 3 --max-states 100000",
    "[Brooker](https://brooker.co.za/blog/2021/11/16/paxos.html), \"The Bug in Paxos Made Simple\", 2021: the text of 2001 can be \
     read so that a vote promises nothing. He shows the consequence with the model checker of P.",
    ["an older accept is late"],
    "The acceptor breaks no promise. What does it report to the next proposer, and what has it forgotten?"
);

pub(super) const COMMITS_ACROSS_VIEWS: KnownBug = bug!(
    "hotstuff_commits_across_views" correct "consecutive_views=true",
    "--timers 5 --max-states 100000",
    "Bano et al., \"Twins: BFT Systems Made Robust\", OPODIS 2021: a safety flaw in Fast-HotStuff of 2020, shown with a generator \
     of leaders and partitions for each round.",
    ["one leader is slow", "another one pauses before it has the votes"],
    "Both blocks have a certified child. Which certificate was made between the first block and its child?"
);

pub(super) const SKIPS_INSTALLATION: KnownBug = bug!(
    "reconfiguration_skips_installation",
    "--timers 5 --max-states 100000",
    "Schultz, Dardik and Tripakis, OPODIS 2021: before a change, a majority must have installed the last one. MongoDB's earlier \
     protocol was known to be unsafe.",
    ["the primary does not reach the others"],
    "Any majorities of two successive configurations have a member in common. What about the first and the third?"
);

pub(super) const IGNORES_CRASHES: KnownBug = bug!(
    "diskless_ignores_crashes" correct "crash_vectors=true",
    "--timers 1 --crashes 2 --max-states 100000",
    "Michael, Ports, Sharma and Szekeres, \"Recovering Shared Objects Without Stable Storage\", DISC 2017: an operation that a \
     majority has acknowledged can be lost if some of its members crash and recover.",
    ["a replica crashes after its acknowledgement, before the others have the value"],
    "A majority has acknowledged the value. From whom does the replica that has crashed recover?"
);

pub(super) const OMITS_NAME: KnownBug = bug!(
    "handshake_omits_name" correct "names_responder=true",
    "--timers 1",
    "Lowe, \"An Attack on the Needham-Schroeder Public-Key Authentication Protocol\", Information Processing Letters 1995: 17 years \
     after its publication.",
    [],
    "The liar cannot read the answer of the responder. Who reads it instead, and why?"
);

pub(super) const JOINS_WITH_ONE_SUCCESSOR: KnownBug = bug!(
    "chord_joins_with_one_successor",
    "--timers 5 --max-states 100000",
    "Zave, \"Reasoning about Identifier Spaces: How to Make Chord Correct\", IEEE Transactions on Software Engineering 2017: no \
     published version of Chord keeps the ring whole. In the first one of 2001, a new member knows only its successor.",
    [],
    "How long does the new member know only one other? Would it help if nodes said goodbye?"
);

pub(super) const USES_FRACTIONS: KnownBug = bug!(
    "editing_uses_fractions",
    "--timers 4 --set writers=2 --set words=1 --set letters=2",
    "Kleppmann, Gomes, Mulligan and Beresford, \"Interleaving Anomalies in Collaborative Text Editors\", PaPoC 2019: Logoot of 2009 \
     and LSEQ of 2013 mix what two people write at the same point.",
    [],
    "All replicas have the same text. Which guarantee about the letters of one person would make it readable?"
);

pub(super) const LISTENS_TO_ALL: KnownBug = bug!(
    "scuttlebutt_listens_to_all",
    "--timers 5 --max-states 100000",
    "[chitchat](https://github.com/quickwit-oss/chitchat/issues/110), 2024: after a partition, \"a node can think a key is still \
     alive\", although it was deleted.",
    [],
    "The peer has forgotten its old copy. From whom does it get the deleted key?"
);

pub(super) const TRUNCATES_LOG: KnownBug = bug!(
    "viewstamped_truncates_log",
    "--timers 4 --max-states 100000",
    "[Vanlightly](https://github.com/Vanlightly/vsr-tlaplus), 2022: state transfer of Liskov and Cowling, \"Viewstamped Replication \
     Revisited\", 2012, can lose committed operations. For exhaustive search with TLC, he advises 500 GB of disk.",
    [
        "a replica does not hear that a view begins",
        "the answer with the log is lost",
        "the new primary is cut off",
    ],
    "The replica removes only what it does not know to be committed. Who knows more?"
);
