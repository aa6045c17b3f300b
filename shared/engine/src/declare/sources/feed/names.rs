//! Asks the operators about people whom no record of a feed accounts for.

use crate::core::context::ApplyContext;
use crate::core::findings::Question;
use crate::people::doubts::{ask_if_left, label};
use crate::people::inquiry;
use crate::state::feed::connection_of;
use spalla_shared::connector::RECORDS_MAX;
use std::sync::Arc;

/// Digests of the names of leavers in one run. A name of three words has three.
const DIGESTS_MAX: usize = 4 * RECORDS_MAX;

/// Follows the record of a leaver. `id` can be empty.
pub(super) fn note_leaver(context: &mut ApplyContext, key: &str, id: &str, name: &str) {
    let digests = inquiry::ask_for_digests(context, Question::LeaverName { feed: key, id, name });
    if let Some(feed) = context.state.feeds.get_mut(key).filter(|feed| feed.leaver_names.len() < DIGESTS_MAX) {
        feed.leaver_names.extend(digests);
    }
}

/// At the end of a run: asks about the people who are named like one of its leavers.
pub(super) fn check_leavers(context: &mut ApplyContext, key: &str) {
    let Some(feed) = context.state.feeds.get_mut(key).filter(|feed| !feed.leaver_names.is_empty()) else { return };
    let digests = std::mem::take(&mut feed.leaver_names);
    inquiry::ask(context, Question::Namesakes { feed: key, digests: &digests });
}

/// At the end of a run: asks about the active people whose only possible record was left out, and is gone now.
pub(super) fn check_doubted(context: &mut ApplyContext, key: &str) {
    let Some(feed) = context.state.feeds.get_mut(key).filter(|feed| feed.is_full) else { return };
    for id in Arc::make_mut(&mut feed.keys).end_doubts(feed.run) {
        let unlisted = context.state.people.get(&id).filter(|person| person.is_active() && !context.state.feed_lists(key, &id));
        if let Some(who) = unlisted.map(label) {
            ask_if_left(
                context,
                &id,
                &format!("The connection {} no longer has an employee with the address of {who}", connection_of(key)),
            );
        }
    }
}

/// Before the first run of a feed of people is complete: asks about the active people whom only a deleted connection has listed.
pub(super) fn check_orphans(context: &mut ApplyContext, key: &str) {
    let state = &*context.state;
    if !state.feeds_of_people().any(|(own, feed)| **own == *key && feed.completed_at.is_none()) {
        return;
    }
    let retired = state.feeds.iter().filter(|(other, _)| state.is_feed_retired(other)).flat_map(|(_, feed)| feed.records.iter());
    let people = retired.filter(|(_, record)| !record.is_deleted).filter_map(|(id, _)| state.people.get(&**id));
    let orphans = people.filter(|person| person.is_active() && !state.feeds.keys().any(|other| state.feed_lists(other, &person.id)));
    let orphans: Vec<_> = orphans.map(|person| (person.id.clone(), label(person))).collect();
    for (id, who) in orphans {
        ask_if_left(context, &id, &format!("Only a deleted connection has listed {who}"));
    }
}
