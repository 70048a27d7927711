//! Checks over all servers: the guarantees of Figure 3 of the paper, and liveness.

use super::{Administrator, Entry, Index, Operator, Requests, Server, Service, Term};
use crate::key_value::{self, StateMachine};
use netsplit::check::Property;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit::simulation::{Checkpoint, Group};

/// Returns the safety properties of the servers for which `is_own` is true.
pub(super) fn safety<S: Service>(
    is_own: impl Fn(NodeId) -> bool + Copy + Send + Sync + 'static,
) -> Vec<Property<'static>> {
    let one_leader = move |leaders: &mut Leaders, world: &World| check_leaders::<S>(leaders, is_own, world);
    let stay = move |commits: &mut Commits<S>, world: &World| check_commits(commits, is_own, world);
    vec![
        Property::always_remembering(
            "at most one leader is elected in a term",
            Leaders::default(),
            one_leader,
        ),
        Property::always_remembering("what is committed stays committed", Commits::default(), stay),
    ]
}

/// The leader of each term so far, for [`one_leader_per_term`].
#[derive(Clone, Debug, Default, Hash)]
pub struct Leaders {
    by_term: Map<Term, NodeId>,
    seen: Checkpoint,
}

/// Election Safety: "At most one leader can be elected in a given term."
pub fn one_leader_per_term(leaders: &mut Leaders, world: &World) -> Result<(), String> {
    check_leaders::<StateMachine>(leaders, |_| true, world)
}

fn check_leaders<S: Service>(
    leaders: &mut Leaders,
    is_own: impl Fn(NodeId) -> bool,
    world: &World,
) -> Result<(), String> {
    for node in world.changed::<Server<S>>(&mut leaders.seen).filter(|node| is_own(node.id())) {
        let Some(term) = world.get::<Server<S>>(node).and_then(|server| server.leads()) else { continue };
        let (leader, first) = (node.id(), *leaders.by_term.entry(term).or_insert(node.id()));
        if first != leader {
            return Err(format!("{first} and {leader} were elected in term {term}"));
        }
    }
    Ok(())
}

/// The entries that were committed so far, for [`committed_entries_stay`].
#[derive(Clone, Debug, Default, Hash)]
pub struct Committed {
    commits: Commits<StateMachine>,
}

#[derive(Clone, Debug, Hash)]
struct Commits<S: Service> {
    /// Each entry, with the leader that committed it and its term.
    log: Vec<(Entry<S>, NodeId, Term)>,
    /// How much each server has committed.
    read: Map<NodeId, Index>,
    /// How much of the log was looked for in the log of each leader.
    compared: Map<Term, Index>,
    seen: Checkpoint,
}

impl<S: Service> Default for Commits<S> {
    fn default() -> Self {
        Commits { log: Vec::new(), read: Map::new(), compared: Map::new(), seen: Checkpoint::default() }
    }
}

/// State Machine Safety: no two servers commit different entries at one index. And Leader Completeness: "If a log entry is
/// committed in a given term, then that entry will be present in the logs of the leaders for all higher-numbered terms."
pub fn committed_entries_stay(committed: &mut Committed, world: &World) -> Result<(), String> {
    check_commits(&mut committed.commits, |_| true, world)
}

fn check_commits<S: Service>(
    commits: &mut Commits<S>,
    is_own: impl Fn(NodeId) -> bool,
    world: &World,
) -> Result<(), String> {
    let Commits { log, read, compared, seen } = commits;
    let count = log.len();
    let mut has_new_leader = false;
    for node in world.changed::<Server<S>>(seen).filter(|node| is_own(node.id())) {
        let Some(server) = world.get::<Server<S>>(node) else {
            // After its restart, it learns again what is committed.
            read.remove(&node.id());
            continue;
        };
        has_new_leader |= server.leads().is_some_and(|term| !compared.contains_key(&term));
        // While it waits for a sync, nobody knows yet what it has committed, and it may lose the entry.
        if world.is_syncing(node) {
            continue;
        }
        let known = read.insert(node.id(), server.commit_index()).unwrap_or(0);
        for index in known + 1..=server.commit_index() {
            // A snapshot may have replaced the entry.
            let Some(entry) = server.log().get(index) else { continue };
            // The leader of the term is the first to commit an entry.
            let Some((first, leader, term)) = log.get(index - 1) else {
                log.push((entry.clone(), node.id(), server.term()));
                continue;
            };
            if entry != first {
                let id = node.id();
                return Err(format!("{leader} has committed {first:?} in term {term}, and {id} {entry:?}"));
            }
        }
    }
    if log.len() == count && !has_new_leader {
        return Ok(());
    }
    for (term, leader) in leading::<S>(world).filter(|(_, leader)| is_own(*leader)) {
        let Some(server) = world.get::<Server<S>>(leader) else { continue };
        let known = compared.insert(term, log.len()).unwrap_or(0);
        let (_, start) = server.log().snapshot().last_included;
        for (index, (entry, by, earlier)) in log.iter().enumerate().skip(known.max(start)) {
            if *earlier < term && server.log().get(index + 1) != Some(entry) {
                return Err(format!(
                    "{by} has committed {entry:?} in term {earlier}, and {leader} leads in term {term} without it"
                ));
            }
        }
    }
    Ok(())
}

/// Returns the leaders that are up, with their terms.
fn leading<S: Service>(world: &World) -> impl Iterator<Item = (Term, NodeId)> {
    world.nodes_of::<Server<S>>().filter_map(|node| Some((world.get::<Server<S>>(node)?.leads()?, node.id())))
}

/// Returns the leader of the highest term, even if the others do not follow it.
pub fn latest_leader(world: &World) -> Option<NodeId> {
    leader_of::<StateMachine>(world)
}

/// Returns the [latest leader](latest_leader) of the servers that replicate another service.
pub fn leader_of<S: Service>(world: &World) -> Option<NodeId> {
    leading::<S>(world).max().map(|(_, leader)| leader)
}

/// Returns the [latest leader](latest_leader) among some servers.
pub fn leader_among<S: Service>(servers: Group, world: &World) -> Option<NodeId> {
    leading::<S>(world).filter(|(_, leader)| servers.contains(*leader)).max().map(|(_, leader)| leader)
}

/// Returns true if all members that are up follow one leader, and clients are served.
pub fn works(world: &World) -> bool {
    let Some(leader) = latest_leader(world) else { return false };
    let members = world.get::<Server>(leader).map_or(&[][..], |server| server.log().members());
    let follows = |server: &Server| server.leader() == Some(leader);
    members.iter().filter_map(|member| world.get(*member)).all(follows)
        && key_value::serves::<Requests>(world)
}

/// Returns the term of a server, and for a leader the end of its log, which moves whenever its members change.
pub(super) fn office(server: &Server) -> (Term, Option<Index>) {
    (server.term(), server.leads().map(|_| server.log().last().1))
}

/// Returns true if all members are in the term of a leader, and have applied each request in its log.
pub(super) fn has_settled(world: &World) -> bool {
    let Some(leader) = latest_leader(world).and_then(|id| world.get::<Server>(id)) else { return false };
    let mut members = leader.log().members().iter().filter_map(|member| world.get::<Server>(*member));
    members.all(|member| member.term() == leader.term() && member.commit_index() == leader.log().last().1)
}

/// Checks that a majority is in the term of a leader. Each election makes this false for a while, but a late heartbeat does not.
pub(super) fn has_leader_in_office(world: &World) -> Result<(), String> {
    let term_of = |node: &NodeId| world.get::<Server>(*node).map(Server::term);
    let is_followed = |leader: &Server| leader.majority(|member| term_of(member) == leader.leads());
    if world.each::<Server>().any(|server| server.leads().is_some() && is_followed(server)) {
        return Ok(());
    }

    let term = world.each::<Server>().map(Server::term).max().unwrap_or(0);
    Err(format!("no majority follows a leader, and elections have reached term {term}"))
}

/// Returns the latest leader, unless it is cut off from a majority and so ought to be replaced.
pub(super) fn connected_leader(world: &World) -> Option<NodeId> {
    let leader = latest_leader(world)?;
    let is_linked = |member: &NodeId| {
        *member == leader || world.connected(leader, *member) && world.connected(*member, leader)
    };
    world.get::<Server>(leader)?.majority(is_linked).then_some(leader)
}

/// Requires that nobody replaces leaders on purpose.
pub(super) fn has_no_planned_elections(world: &World) -> Result<(), String> {
    if world.nodes_of::<Operator>().next().is_some() {
        Err("an operator moves the leadership".into())
    } else if world.nodes_of::<Administrator>().next().is_some() {
        Err("an administrator replaces the members".into())
    } else {
        Ok(())
    }
}
