//! Logs with offsets: what is lost, repeated or out of order.

use super::seen::{Seen, at, may_affect};
use netsplit::checker::Verdict;
use netsplit::checker::history::ClientId;
use netsplit::process::sorted::{LargeMap, LargeSet, Map, Set};
use serde_json::{Value, json};

/// The content of a log, as answers show it: the message at each offset, with the operation that was the first to show it.
type Log = Map<u64, (String, usize)>;

pub(super) fn logs(seen: &Seen<'_>) -> Verdict {
    let checks = [known, polls, sends, commits, invented, unseen];
    let mut logs = Map::new();
    checks.iter().find_map(|check| check(seen, &mut logs)).unwrap_or(Verdict::Holds)
}

/// Returns the pairs of an offset and a message in an answer to `poll`, by log.
fn polled(answer: &Value) -> impl Iterator<Item = (&String, Vec<(u64, String)>)> {
    let pair = |pair: &Value| Some((pair[0].as_u64()?, pair[1].to_string()));
    let log = move |log: &Value| log.as_array().into_iter().flatten().filter_map(pair).collect();
    answer.as_object().into_iter().flatten().map(move |(key, entries)| (key, log(entries)))
}

/// Collects what the logs contain. An offset has one message, and a message one offset.
fn known(seen: &Seen<'_>, logs: &mut Map<String, Log>) -> Option<Verdict> {
    let mut entries: Vec<(usize, String, u64, String)> = Vec::new();
    for (index, _, answer) in seen.done("send") {
        let key = answer[0].as_str().unwrap_or_default().to_string();
        entries.push((index, key, answer[1][0].as_u64()?, answer[1][1].to_string()));
    }
    for (index, _, answer) in seen.done("poll") {
        let all =
            polled(&answer).flat_map(|(key, log)| log.into_iter().map(move |entry| (key.clone(), entry)));
        entries.extend(all.map(|(key, (offset, message))| (index, key, offset, message)));
    }
    entries.sort_by_key(|(index, ..)| *index);
    let mut offsets: LargeMap<(String, String), (u64, usize)> = LargeMap::new();
    for (index, key, offset, message) in entries {
        let log = logs.entry(key.clone()).or_default();
        let (first, other) = log.entry(offset).or_insert((message.clone(), index));
        if *first != message {
            let node = seen.server(&seen.all[index]);
            let sentence =
                format!("{node} has {message} at offset {offset} of log {key}, where {first} was before");
            return Some(seen.violated(sentence, &[*other], index));
        }
        let (earlier, other) = *offsets.entry((key.clone(), message.clone())).or_insert((offset, index));
        if earlier != offset {
            let sentence =
                format!("message {message} is in log {key} twice, at the offsets {earlier} and {offset}");
            return Some(seen.violated(sentence, &[other], index));
        }
    }
    None
}

/// A poll begins where it should, and its offsets rise without skipping a message.
fn polls(seen: &Seen<'_>, logs: &mut Map<String, Log>) -> Option<Verdict> {
    for (index, asked, answer) in seen.done("poll") {
        let (from, node, time) = (asked.operation.value(), seen.server(asked), at(asked));
        for (key, log) in polled(&answer) {
            let Some(begin) = from[key].as_u64() else { continue };
            let offsets: Vec<u64> = log.iter().map(|(offset, _)| *offset).collect();
            let wrong = |what: String, others: &[usize]| {
                let sentence = format!("the poll of log {key} on {node} at {time} {what}");
                Some(seen.violated(sentence, others, index))
            };
            if let Some(pair) = offsets.windows(2).find(|pair| pair[0] >= pair[1]) {
                return wrong(format!("has offset {} after {}", pair[1], pair[0]), &[]);
            }
            let (Some(first), Some(last)) = (offsets.first(), offsets.last()) else { continue };
            if *first < begin {
                return wrong(format!("begins at offset {first}, and not at {begin}"), &[]);
            }
            let returned: Set<&u64> = offsets.iter().collect();
            let mut known = logs.get(key).into_iter().flat_map(|log| log.range(begin..*last));
            if let Some((offset, (message, shown))) = known.find(|(offset, _)| !returned.contains(offset)) {
                return wrong(format!("loses {message}: it skips offset {offset}"), &[*shown]);
            }
        }
    }
    None
}

/// The offsets that a client gets for its messages rise.
fn sends(seen: &Seen<'_>, _: &mut Map<String, Log>) -> Option<Verdict> {
    let mut latest: Map<(ClientId, String), (u64, usize)> = Map::new();
    for (index, asked, answer) in seen.done("send") {
        let (key, offset) = (answer[0].to_string(), answer[1][0].as_u64()?);
        if let Some((before, other)) = latest.insert((asked.client, key.clone()), (offset, index))
            && before >= offset
        {
            let node = seen.server(asked);
            let sentence = format!("{node} gives a message in log {key} the offset {offset}, after {before}");
            return Some(seen.violated(sentence, &[other], index));
        }
    }
    None
}

/// Nobody is told to go on after messages that no client has processed.
fn commits(seen: &Seen<'_>, _: &mut Map<String, Log>) -> Option<Verdict> {
    let committed = |key: &str, before: u64| {
        let all = seen.all.iter().filter(|asked| asked.operation.f() == "commit_offsets");
        let earlier = all.filter(|asked| asked.invoked.order < before);
        earlier.filter_map(|asked| asked.operation.value()[key].as_u64()).max()
    };
    for (index, asked, answer) in seen.done("list_committed_offsets") {
        let order = asked.responded.map_or(u64::MAX, |moment| moment.order);
        for (key, offset) in answer.as_object().into_iter().flatten() {
            let most = committed(key, order);
            // Some begin with offset 0 for a log without commits.
            if offset.as_u64().is_some_and(|offset| offset > most.unwrap_or(0)) {
                let most = most
                    .map_or("nobody has committed one".to_string(), |most| format!("clients got to {most}"));
                let node = seen.server(asked);
                let sentence =
                    format!("{node} says that offset {offset} of log {key} is committed, but {most}");
                return Some(seen.violated(sentence, &[], index));
            }
        }
    }
    None
}

/// Each message of a log was sent to that log.
fn invented(seen: &Seen<'_>, logs: &mut Map<String, Log>) -> Option<Verdict> {
    let sends: LargeMap<_, _> =
        seen.possible("send").map(|(_, send)| (send.operation.value().to_string(), send)).collect();

    for (key, log) in logs {
        for (offset, (message, index)) in log {
            let (asked, send) = (&seen.all[*index], sends.get(&format!("[{},{message}]", json!(key))));
            if !send.is_some_and(|send| may_affect(send, asked)) {
                let node = seen.server(asked);
                let sentence = format!(
                    "{node} has {message} at offset {offset} of log {key}, but no node had accepted it"
                );
                return Some(seen.violated(sentence, &[], *index));
            }
        }
    }
    None
}

/// Polls may lag, but in the end some poll has returned each accepted message. Jepsen's checker calls the others "unseen".
fn unseen(seen: &Seen<'_>, _: &mut Map<String, Log>) -> Option<Verdict> {
    let mut returned = LargeSet::new();
    // For each client, its last poll, if that says that there is no more.
    let mut ends = Map::new();
    for (index, asked, answer) in seen.done("poll") {
        if seen.is_last(asked) {
            ends.insert(asked.client, polled(&answer).all(|(_, log)| log.is_empty()).then_some(index));
        }
        for (key, log) in polled(&answer) {
            returned.extend(log.into_iter().map(|(offset, _)| (key.clone(), offset)));
        }
    }
    // A client that is still reading may yet get the message.
    let ends: Vec<usize> = ends.into_values().collect::<Option<_>>()?;

    for (send, _, answer) in seen.done("send") {
        let (key, offset, message) = (answer[0].as_str()?, answer[1][0].as_u64()?, &answer[1][1]);
        let asks_for_it = |poll: &&usize| seen.all[**poll].operation.value().get(key).is_some();
        if !returned.contains(&(key.to_string(), offset))
            && let Some(poll) = ends.iter().find(asks_for_it)
        {
            let (node, time) = (seen.server(&seen.all[*poll]), at(&seen.all[*poll]));
            let sentence = format!(
                "no poll returns {message} at offset {offset} of log {key}, not even the last on {node} at {time}"
            );
            return Some(seen.violated(sentence, &[send], *poll));
        }
    }
    None
}
