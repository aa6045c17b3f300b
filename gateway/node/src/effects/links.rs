//! The links to work items that leave the gateway in messages. Whoever has one answers as its person, so it goes only to that person, and
//! only after the audit trail has recorded it.

use crate::auth::GatewayKey;
use crate::auth::work_item_link::{Question, WorkItemLink};
use spalla_consensus::GroupRef;
use spalla_engine::command::WorkItemAction;
use spalla_engine::{Command, Effect, State};
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::problem::Problem;
use spalla_systems::mail::address_of;

/// People in one log entry.
const RECORDED_MAX: usize = 500;

/// Whether a notification for `to` reaches only this person.
pub fn is_own_address(mesh: &State, person: &str, to: &str) -> bool {
    let phone = mesh.contact_of(person, "phone");
    let is_number = to.starts_with(|first: char| first == '+' || first.is_ascii_digit());
    to.strip_prefix("user:") == Some(person)
        || address_of(mesh, person).is_some_and(|address| address.to_string().eq_ignore_ascii_case(to))
        || is_number && phone.is_some_and(|phone| **phone == *to)
}

/// The path of the page that needs a login, for everybody who gets no link.
pub fn page(question: &Question) -> String {
    format!("/my-work/{}", question.item.id)
}

/// The path of the person's link. `None`: they cannot answer by link.
pub fn path(key: &GatewayKey, mesh: &State, question: &Question, person: &str) -> Option<String> {
    let link = WorkItemLink { work_item: question.item.id.clone(), person: person.into() };
    question.is_open_to(mesh, person).then(|| link.path(&key.current())).flatten()
}

/// Commits that `effect` sends links to these people. `group`: the one that has the question.
pub async fn record(group: &GroupRef, effect: &Effect, question: &Question, people: &[PersonId]) -> Result<(), Problem> {
    record_as(group, (effect.owner.instance().map_or_else(Actor::system, Actor::flow), &effect.key), question, people).await
}

/// `message`: its sender and its key.
pub async fn record_as(group: &GroupRef, message: (Actor, &str), question: &Question, people: &[PersonId]) -> Result<(), Problem> {
    if !crate::legacy::records_links(&group.state().read()) {
        return Ok(());
    }
    let (id, (by, message_key)) = (&question.item.id, message);
    for people in people.chunks(RECORDED_MAX) {
        let key = format!("{id}/{message_key}/{}", Actor::user(&people[0])).into();
        let action = WorkItemAction::RecordLinks { people: people.to_vec(), is_handed: false };
        let receipt = group.propose(Command::WorkItem { id: id.clone(), action, by: by.clone(), key }).await;
        let receipt = receipt.map_err(|error| Problem::standard("communication", 503, format!("cannot record the link: {error}")))?;
        receipt.reply.map_err(|rejection| Problem::spalla("not-found", 404, rejection.message))?;
    }
    Ok(())
}
