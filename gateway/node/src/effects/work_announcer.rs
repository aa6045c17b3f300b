//! Announces each work item to the people who can answer it. This is no effect of the log: the leader of a group sends the messages from
//! its state. After a change of leader, those of the last half minute can arrive twice; mails then have the same Message-ID.

use super::messenger::{Messenger, Recipient, Route, Writer};
use super::work_notice::{self, WorkNotice};
use futures::StreamExt;
use spalla_consensus::{GroupRef, Mesh};
use spalla_engine::State;
use spalla_engine::core::{duty, permission, work_items};
use spalla_engine::state::effect::Owner;
use spalla_engine::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::health::Problem;
use spalla_shared::id::{Actor, GroupId, SiteId, WorkItemId};
use spalla_shared::recipient::{DUTY, role_of};
use spalla_shared::resource::Person;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use spalla_systems::mail::{NotSent, Occasion};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::Instant;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// What is answered within this time needs no message. An alarm does not wait.
const DELAY_MS: u64 = 2_000;
/// A new leader assumes that the previous one has announced what is older than this.
const TAKEOVER_MS: i64 = 30_000;
/// Work items that are announced at the same time. The others wait. Alarms have as many places again, so that a mail server that hangs
/// does not hold them back.
const ITEMS_MAX: usize = 20;
/// A role with more people gets no message: one of them would do the work, and all would be disturbed. An alarm goes to so many.
const RECIPIENTS_MAX: usize = 50;
const PROBLEM_MAILS_AT_ONCE: usize = 4;
/// For all messages about one work item. The queue takes the mails that remain.
const TIME_MAX: Duration = Duration::from_secs(120);

#[derive(Clone)]
pub struct WorkAnnouncer {
    pub mesh: Weak<Mesh>,
    pub mesh_group: GroupRef,
    pub messenger: Messenger,
    pub writer: Writer,
}

/// A problem that a mail is about.
#[derive(Clone, Copy)]
pub enum News<'a> {
    Lasts(&'a Problem),
    IsOver(&'a Problem),
}

/// What this gateway has handled since it leads a group.
struct Term {
    since: Timestamp,
    handled: BTreeSet<WorkItemId>,
}

impl WorkAnnouncer {
    /// Runs until dropped; spawn it once.
    pub async fn run(self) {
        let mut terms: BTreeMap<GroupId, Term> = BTreeMap::new();
        let mut alarms = JoinSet::new();
        let mut others = JoinSet::new();
        while let Some(groups) = self.mesh.upgrade().map(|mesh| mesh.groups()) {
            for group in groups {
                if !group.current_leadership().is_self {
                    terms.remove(group.id());
                    continue;
                }
                let term = terms.entry(group.id().clone()).or_insert_with(|| Term { since: Timestamp::MAX, handled: BTreeSet::new() });
                for (is_alarm, running) in [(true, &mut alarms), (false, &mut others)] {
                    while let Some(ended) = running.try_join_next() {
                        if let Err(error) = ended {
                            tracing::error!(%error, "the message about a work item was not sent");
                        }
                    }
                    for item in term.take_due(&group, is_alarm, ITEMS_MAX - running.len()) {
                        running.spawn(self.clone().announce(group.clone(), item, is_alarm));
                    }
                }
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    /// For problems that no log can take. The operators get the mail that the work item would have, with a link to the list.
    /// Returns false if the server has taken none of the letters. They are not queued: when it answers again, the problem may be over.
    pub async fn mail_problem(&self, news: News<'_>) -> bool {
        let (News::Lasts(problem) | News::IsOver(problem)) = news;
        let Some(mailer) = &self.messenger.mailer() else { return false };
        let id = WorkItemId::new(format!("{:032x}", rand::random::<u128>()));
        let kind = WorkItemKind::task(problem.text.as_str().into());
        let item = WorkItem::new(id, Owner::Detached, "role:operator".into(), kind, Value::Null, problem.since);
        let until = Instant::now() + TIME_MAX;
        let mut sends = Vec::new();
        {
            let mesh = self.mesh_group.state().read();
            let mut notice = WorkNotice::new(&self.writer, &mesh, &item, problem.site.as_ref(), false);
            notice.problem = Some(problem);
            notice.is_over = matches!(news, News::IsOver(_));
            notice.link = format!("{}/buildings", self.writer.public_url);
            let people = asked(&mesh, &item, problem.site.as_ref(), None).map(|person| Recipient::of(&mesh, &person.id, None));
            for (number, recipient) in people.filter(|recipient| recipient.address.is_ok()).take(RECIPIENTS_MAX).enumerate() {
                let id = format!("work.{}.{number}", item.id);
                let letter = notice.letter(recipient.language(&notice.language));
                let Ok(address) = recipient.address else { continue };
                sends.push(async move { mailer.send_if_connected(&id, address, &letter, until).await });
            }
        }
        let results: Vec<bool> = futures::stream::iter(sends).buffer_unordered(PROBLEM_MAILS_AT_ONCE).collect().await;
        results.contains(&true)
    }

    async fn announce(self, group: GroupRef, item: WorkItem, is_alarm: bool) {
        let (site, problem) = {
            let state = group.state().read();
            (state.building_of_work_item(&item), state.problem_of_work_item(&item.id).cloned())
        };
        let ways = self.messenger.ways(&self.mesh_group, if is_alarm { Route::USUAL } else { Route::ROUTINE });
        let now = group.time_of_day().now;
        let (recipients, mut notice) = {
            let mesh = self.mesh_group.state().read();
            // If an alarm escalates, it first disturbs only those on duty.
            let duty_at = (is_alarm && item.due().is_some()).then_some(now);
            let people = asked(&mesh, &item, site.as_ref(), duty_at).map(|person| Recipient::of(&mesh, &person.id, None));
            let mut recipients: Vec<Recipient> = people.filter(|recipient| ways.can_reach(recipient)).take(RECIPIENTS_MAX + 1).collect();
            if recipients.is_empty() || (recipients.len() > RECIPIENTS_MAX && !is_alarm) {
                return;
            }
            recipients.truncate(RECIPIENTS_MAX);
            (recipients, WorkNotice::new(&self.writer, &mesh, &item, site.as_ref(), is_alarm))
        };
        let key = format!("work.{}", item.id);
        let work_item = Some(item.id.clone());
        notice.problem = problem.as_ref();
        notice.occasion =
            Some(Occasion { group: group.id().clone(), index: group.applied_index(), work_item, visit: None, pass: None, step: None });
        notice.add_answers([&group, &self.mesh_group], &ways, &recipients, &key).await;
        for delivery in ways.deliver(&key, &recipients, &notice, Instant::now() + TIME_MAX).await {
            if let Some(Err(NotSent { problem, is_queued: false })) = &delivery.mail {
                tracing::warn!(
                    key,
                    problem = problem.detail.as_deref().unwrap_or_default(),
                    "cannot mail a work item; it stays under My work"
                );
            }
        }
    }
}

/// Those who can answer the work item. With `duty_at`, only those on duty at that time of day, unless it excludes them all.
fn asked<'a>(
    mesh: &'a State,
    item: &'a WorkItem,
    site: Option<&'a SiteId>,
    duty_at: Option<Timestamp>,
) -> impl Iterator<Item = &'a Person> {
    let team =
        role_of(&item.to).zip(duty_at).map(|(role, at)| (work_items::widened(mesh, item, &format!("{DUTY}{role}").into(), site, at), at));
    let place = permission::place_of_answer(mesh, &item.to, site);
    let proposer = mesh.change_of(&item.id).map(|(_, change)| &change.by);
    mesh.all_people().filter(move |person| {
        permission::is_recipient(mesh, person, &item.to, site)
            && !item.excludes(&person.id)
            && permission::decide(mesh, &person.roles, Verb::Approve, &place).is_ok()
            && proposer != Some(&Actor::user(&person.id))
            && team.as_ref().is_none_or(|(team, at)| duty::reaches(mesh, person, team, site, *at))
    })
}

impl Term {
    /// Up to `count_max` alarms, or other work items, to announce now.
    fn take_due(&mut self, group: &GroupRef, are_alarms: bool, count_max: usize) -> Vec<WorkItem> {
        let log_time = group.now();
        let state = group.state().read();
        let now = state.time_of_day_at(log_time);
        // The time of day can go back, and what is created then must still be announced.
        self.since = self.since.min(Timestamp(now.millis() - TAKEOVER_MS));
        self.handled.retain(|id| state.is_work_item_open(id));
        let is_due = |item: &&WorkItem| {
            let has_waited = are_alarms || now.millis().abs_diff(item.created_at.millis()) >= DELAY_MS;
            item.created_at >= self.since
                && has_waited
                && !self.handled.contains(&item.id)
                && work_notice::is_alarm(&state, item) == are_alarms
        };
        let due: Vec<&WorkItem> = state.open_work_items().filter(is_due).take(count_max).collect();
        self.handled.extend(due.iter().map(|item| item.id.clone()));
        let is_ours = |item: &&WorkItem| !item.is_announced_by_effect() && !item.is_next_round() && !is_mailed_by_flow(&state, item);
        due.into_iter().filter(is_ours).cloned().collect()
    }
}

/// Whether the flow decides by itself who gets a message about its questions.
fn is_mailed_by_flow(state: &State, item: &WorkItem) -> bool {
    let flow = state.flow_of_work_item(item).and_then(|key| state.flow(key));
    let sends_questions = |text: String| text.contains("spalla-link[") || text.contains("\"visit.notify");
    item.data.get("mail").and_then(Value::as_bool) == Some(false) || flow.is_some_and(|flow| sends_questions(flow.document.to_json()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::work_messages::addressees;
    use spalla_engine::declare::validation;

    #[test]
    fn no_message_goes_to_whom_a_work_item_excludes_and_their_colleagues_get_it_instead() {
        let mut world = spalla_engine::flow_test::World::new(Timestamp(0));
        let shift = "{ days: [ mon, tue, wed, thu, fri, sat, sun ], from: '06:00', until: '18:00', people: [ nora ] }";
        let people = ["nora", "gus"].map(|id| format!("{{ kind: person, id: {id}, roles: [ guard ] }}\n---\n")).concat();
        let mut resources = spalla_shared::resource::read(&format!("{people}{{ kind: rota, name: guard, shifts: [ {shift} ] }}")).unwrap();
        spalla_library::add_missing(&world.state, &mut resources).unwrap();
        world.apply(validation::deploy(&world.state, resources, Actor::system()).unwrap()).reply.unwrap();
        let (state, noon) = (&world.state, Timestamp(12 * 3_600_000));
        for (not_by, expected) in [("gus", "nora"), ("nora", "gus")] {
            let kind = WorkItemKind::task("Alarm".into());
            let mut item = WorkItem::new(WorkItemId::new("1"), Owner::Detached, "role:guard".into(), kind, Value::Null, noon);
            item.not_by = vec![not_by.into()];
            for duty_at in [None, Some(noon)] {
                assert_eq!(Vec::from_iter(asked(state, &item, None, duty_at).map(|person| person.id.as_str())), [expected]);
            }
            // Reminders, escalations and calls.
            for to in ["role:guard", "duty:guard"] {
                let to = work_items::widened(state, &item, &to.into(), None, noon);
                assert_eq!(Vec::from_iter(addressees(state, &item, &to, None, noon).iter().map(|id| id.as_str())), [expected], "{to}");
            }
            assert!(addressees(state, &item, &format!("user:{not_by}"), None, noon).is_empty());
        }
    }
}
