//! Tests of the models.

mod kafka;
mod kafka_transactions;
mod mqtt;
mod pubsub;
mod queue_model;
mod rabbitmq;
mod stories;
mod streams;
