//! The bugs of RabbitMQ.

use netsplit_scenario::KnownBug;

pub(super) const CONFIRMS_EARLY: KnownBug = bug!(
    "rabbitmq_confirms_early",
    "--timers 4 --set publishers=1 --set consumers=0 --set messages=1",
    "RabbitMQ 4.3, guide to quorum queues: confirms are issued \"once a published message has been successfully \
     replicated to a quorum of members\".",
    ["the leader is cut off from the other nodes"],
    "The publisher has its confirm, and the old leader still has the message. Why is the message lost when \
     the two sides meet again?"
);

pub(super) const AUTOMATIC_ACK: KnownBug = bug!(
    "rabbitmq_automatic_ack" correct "auto_ack=false",
    "--timers 3 --max-states 100000",
    "RabbitMQ 4.3, guide to confirms: automatic acknowledgement \"should be considered unsafe and not suitable for all \
     workloads\".",
    ["a consumer fails with a message that it has not processed"],
    "The publisher has its confirm, and the broker has done nothing wrong. Which guarantee did each of them give?"
);

pub(super) const DROPS_HEAD: KnownBug = bug!(
    "rabbitmq_drops_head" correct "overflow=reject_publish",
    "--timers 3 --max-states 100000",
    "RabbitMQ 4.3, guide to queue length limits: the default is to drop \"messages from the front of the queue (i.e. the \
     oldest messages in the queue)\", and these were confirmed.",
    ["a consumer is away while the queue fills"],
    "Which publisher hears that its message is gone? Who has to wait with `reject_publish`?"
);

pub(super) const UNLIMITED_PREFETCH: KnownBug = bug!(
    "rabbitmq_unlimited_prefetch" correct "prefetch=10",
    "--timers 3 --max-states 100000",
    "RabbitMQ 4.3, guide to quorum queues: with a larger prefetch, \"all outstanding unacknowledged deliveries can be discarded \
     ... if they all were requeued as a group multiple times, due to, say, consumer application instance failures\".",
    ["a consumer is away until more messages wait than fit into its memory"],
    "The consumer restarts and gets the same messages again. Why does it not go on like this for ever?"
);

pub(super) const KEEPS_TIMED_OUT: KnownBug = bug!(
    "rabbitmq_keeps_timed_out",
    "--timers 3",
    "[RabbitMQ](https://github.com/rabbitmq/rabbitmq-server/issues/17317) 4.3.0 to 4.3.5, 2026: once every consumer of a queue \
     with a single active one has timed out, \"the queue permanently stops dispatching\".",
    ["each consumer is silent for longer than the timeout"],
    "The queue has messages, and its consumers ask for them. Who would notice in production, and how?"
);
