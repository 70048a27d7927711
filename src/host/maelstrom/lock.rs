//! Checks the answers of a lock with leases and fencing tokens.
//!
//! The specification `mutex` of the checker has no leases, which need the times of requests.

use super::seen::{Asked, Seen, at, began, ended};
use netsplit::checker::Verdict;
use netsplit::process::Outcome;
use netsplit::simulation::time::format_span;

/// A request that has succeeded, with its index and its token.
type Done<'a> = (usize, &'a Asked, u64);

fn done<'a>(seen: &'a Seen<'_>, f: &'a str) -> Vec<Done<'a>> {
    seen.done(f).filter_map(|(index, asked, token)| Some((index, asked, token.as_u64()?))).collect()
}

/// Returns the first two requests that are wrong together. The second is not the one with the earlier answer.
fn pair<'a>(all: &[Done<'a>], is_wrong: impl Fn(Done<'a>, Done<'a>) -> bool) -> Option<[Done<'a>; 2]> {
    let pairs = all.iter().flat_map(|second| all.iter().map(move |first| [*first, *second]));
    let mut in_order =
        pairs.filter(|[first, second]| first.0 != second.0 && ended(first.1) <= ended(second.1));
    in_order.find(|[first, second]| is_wrong(*first, *second))
}

fn releases<'a>(seen: &'a Seen<'_>, token: u64) -> impl Iterator<Item = &'a Asked> {
    seen.all.iter().filter(move |asked| asked.operation.f() == "release" && asked.operation.value() == token)
}

pub(super) fn tokens_grow(seen: &Seen<'_>) -> Verdict {
    let found = pair(&done(seen, "acquire"), |(_, first, old), (_, second, new)| {
        new == old || (new < old && ended(first) < Some(began(second)))
    });
    let Some([(other, first, old), (index, second, new)]) = found else { return Verdict::Holds };
    let earlier = format!("{} had granted {old} at {}", seen.server(first), at(first));
    let sentence = format!("{} grants the token {new} at {}, but {earlier}", seen.server(second), at(second));
    seen.violated(sentence, &[other], index)
}

/// A lease lasts at least from the request, since the client does not know when it was granted.
pub(super) fn one_holder(seen: &Seen<'_>) -> Verdict {
    let found = pair(&done(seen, "acquire"), |one, other| {
        let ((_, holder, token), (_, next, _)) = if one.2 <= other.2 { (one, other) } else { (other, one) };
        ended(next) < Some(began(holder) + seen.test.lease)
            && !releases(seen, token).any(|release| Some(began(release)) < ended(next))
    });
    let Some([(other, first, old), (index, second, new)]) = found else { return Verdict::Holds };
    let grants = format!("the tokens {old} and {new} are granted at {} and {}", at(first), at(second));
    let lease = format_span(seen.test.lease);
    let sentence = format!("{grants}, within a lease of {lease} and without a release");
    seen.violated(sentence, &[other], index)
}

pub(super) fn fenced(seen: &Seen<'_>) -> Verdict {
    let found = pair(&done(seen, "use"), |(_, first, newer), (_, second, older)| {
        older < newer && ended(first) < Some(began(second))
    });
    // A release comes too late as soon as a newer token is granted.
    let granted = done(seen, "acquire");
    let found = found.or_else(|| {
        done(seen, "release").into_iter().find_map(|release| {
            let is_newer = |grant: &&Done<'_>| grant.2 > release.2 && ended(grant.1) < Some(began(release.1));
            Some([*granted.iter().find(is_newer)?, release])
        })
    });
    let Some([(other, first, newer), (index, second, older)]) = found else { return Verdict::Holds };
    let how = if second.operation.f() == "use" { "accepted" } else { "released" };
    let earlier = format!("the newer token {newer} at {}", at(first));
    let sentence = format!("the token {older} is {how} at {}, after {earlier}", at(second));
    seen.violated(sentence, &[other], index)
}

/// Returns whether the token of a request certainly has half of its lease left.
pub(super) fn is_held(seen: &Seen<'_>, request: &Asked) -> bool {
    let token = request.operation.value();
    let is_recent = |grant: &Asked| began(request) < began(grant) + seen.test.lease / 2;
    seen.done("acquire").any(|(_, grant, granted)| granted == token && is_recent(grant))
}

/// Returns whether nobody can hold the lock during a request. A lease may last half as long again, for nodes with coarse timers.
pub(super) fn is_free(seen: &Seen<'_>, index: usize) -> bool {
    let request = &seen.all[index];
    let may_hold = |other: &Asked| {
        let token = other.response.as_ref().and_then(|response| response.value().as_u64());
        let is_released = token
            .into_iter()
            .flat_map(|token| releases(seen, token))
            .any(|release| release.outcome == Outcome::Ok && ended(release) < Some(began(request)));
        began(other) <= seen.given_up(request)
            && began(request) < seen.given_up(other) + seen.test.lease * 3 / 2
            && !is_released
    };
    !seen.possible("acquire").any(|(other, asked)| other != index && may_hold(asked))
}
