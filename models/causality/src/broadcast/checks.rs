//! What the guarantees promise, as conditions on what processes have delivered.

use super::{Guarantee, Member, Post};
use netsplit::check::Property;
use netsplit::prelude::*;
use std::collections::BTreeSet;

impl Member {
    /// Returns the messages that it has delivered, in order.
    pub fn delivered(&self) -> &[Post] {
        &self.delivered
    }
}

/// Checks that a process has delivered the messages of each sender in order, and each after those that its sender had delivered, as far
/// as that is promised.
///
/// # Errors
/// Names the first message that was too early.
pub fn delivered_in_order(member: &Member) -> Result<(), String> {
    let guarantee = member.parameters.guarantee;
    let mut counts = vec![0; member.counts.len()];
    for post in member.delivered() {
        let Post { from, number, past, .. } = post;
        let next = counts[from.index()] + 1;
        if guarantee >= Guarantee::Fifo && *number != next {
            return Err(format!("message {number} of {from} was delivered when {next} was missing"));
        }
        let missing = past.iter().zip(&counts).position(|(past, count)| past > count);
        if let Some(sender) = missing.filter(|_| guarantee >= Guarantee::Causal) {
            let (of, cause) = (NodeId::new(sender), counts[sender] + 1);
            return Err(format!(
                "message {number} of {from} was delivered before message {cause} of {of}, which {from} knew when it sent its own"
            ));
        }
        counts[from.index()] += 1;
    }
    Ok(())
}

/// Checks that of the messages that two processes have delivered, the shorter list is the beginning of the longer one, if a total order is
/// promised.
pub(super) fn one_order(world: &World) -> Result<(), String> {
    let members: Vec<&Member> = world.each::<Member>().collect();
    let Some(longest) = members.iter().max_by_key(|member| member.delivered.len()) else { return Ok(()) };
    if longest.parameters.guarantee != Guarantee::Total {
        return Ok(());
    }
    let name = |post: &Post| (post.from, post.number);
    for member in &members {
        let mut both = member.delivered.iter().zip(&longest.delivered);
        if let Some((one, other)) = both.find(|(one, other)| name(one) != name(other)) {
            let ((a, first), (b, second)) = (name(one), name(other));
            return Err(format!(
                "one process has delivered message {first} of {a} where another has message {second} of {b}"
            ));
        }
    }
    Ok(())
}

/// A message at one of its receivers.
#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
struct Delivery {
    from: NodeId,
    number: u64,
    to: NodeId,
}

/// Returns the processes that have never crashed.
fn correct(world: &World) -> impl Iterator<Item = (NodeId, &Member)> {
    let members = world.ids().filter_map(|node| Some((node, world.get::<Member>(node)?)));
    members.filter(|(_, member)| !member.is_out)
}

/// Returns the deliveries of all messages that a correct process has sent (validity) and, with `agreement`, delivered.
fn promised(world: &World, agreement: bool) -> Vec<Delivery> {
    let mut posts = BTreeSet::new();
    for (id, member) in correct(world) {
        posts.extend((1..=member.posts).map(|number| (id, number)));
        if agreement {
            posts.extend(member.delivered.iter().map(|post| (post.from, post.number)));
        }
    }

    let at_all = |(from, number)| correct(world).map(move |(to, _)| Delivery { from, number, to });
    posts.into_iter().flat_map(at_all).collect()
}

fn delivered(world: &World) -> Vec<Delivery> {
    let posts = correct(world).flat_map(|(to, member)| member.delivered.iter().map(move |post| (to, post)));
    posts.map(|(to, post)| Delivery { from: post.from, number: post.number, to }).collect()
}

pub(super) fn all_deliver() -> Property<'static> {
    let items = |world: &World| promised(world, guarantee(world) > Some(Guarantee::BestEffort));
    Property::leads_to_recorded("everybody delivers what is promised", items, delivered).exercised_if(
        |world| match correct(world).count() {
            0 => Err("all processes have crashed".to_string()),
            count
                if count < world.nodes_of::<Member>().count()
                    && guarantee(world) == Some(Guarantee::Total) =>
            {
                Err("a process has crashed, and total order waits for all".to_string())
            }
            _ => Ok(()),
        },
    )
}

fn guarantee(world: &World) -> Option<Guarantee> {
    world.each::<Member>().next().map(|member| member.parameters.guarantee)
}
