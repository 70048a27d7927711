//! The bugs of logical clocks, snapshots and broadcast.

use netsplit_scenario::KnownBug;

pub(super) const KEEPS_OWN_TIME: KnownBug = bug!(
    "clocks_keeps_own_time",
    "--timers 2",
    "Implementation rule IR2(b) of Lamport, \"Time, Clocks, and the Ordering of Events in a Distributed System\" \
     (CACM 1978): a process that receives a message advances its clock to more than the time in it.",
    [],
    "Which two events have their times in the wrong order? Would it help to compare the times of day?"
);

pub(super) const UNORDERED_LINKS: KnownBug = bug!(
    "chandy_lamport_unordered_links",
    "--timers 2 --set accounts=2",
    "Chandy and Lamport, \"Distributed Snapshots\" (ACM TOCS 1985), section 2.1: channels \"deliver messages in the order \
     sent\".",
    [],
    "The marker has overtaken money, or money the marker. Which of the two makes the sum too large?"
);

pub(super) const IGNORES_OTHERS: KnownBug = bug!(
    "broadcast_ignores_others",
    "--timers 2 --set posts=1",
    "Cachin, Guerraoui and Rodrigues, \"Introduction to Reliable and Secure Distributed Programming\" (2011), algorithm \
     3.15: a message waits until everything has been delivered that its sender had delivered.",
    [],
    "Whose message is the question, and whose is the answer? Who reads them in the wrong order?"
);
