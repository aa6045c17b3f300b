//! Mails each work item to the people who can answer it. This is no effect of the log: the leader of a group sends the mails from its state.
//! After a change of leader, those of the last half minute can arrive twice; they then have the same Message-ID.

use super::mail_server::MailSettings;
use crate::plain_text::with_names;
use crate::visits::{Reception, building_view};
use futures::StreamExt;
use lettre::Address;
use spalla_api::letters::{WorkDraft, WorkLetter};
use spalla_consensus::{GroupRef, Mesh};
use spalla_engine::State;
use spalla_engine::core::permission;
use spalla_engine::state::effect::Owner;
use spalla_engine::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::health::Problem;
use spalla_shared::id::{Actor, GroupId, SiteId, WorkItemId};
use spalla_shared::outside_text::unmark;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use spalla_systems::mail::{self, Letter, Mailer, NotSent, Occasion};
use spalla_systems::secrets::SecretFolder;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;
use std::time::Duration;
use tokio::time::Instant;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// What is answered within this time needs no mail.
const DELAY_MS: u64 = 2_000;
/// A new leader assumes that the previous one has mailed what is older than this.
const TAKEOVER_MS: i64 = 30_000;
/// Work items of a group in one round. The others wait for the next one.
const ITEMS_MAX: usize = 20;
/// A role with more people gets no mail: one of them would do the work, and all would be disturbed.
const RECIPIENTS_MAX: usize = 50;
const SENDS_MAX: usize = 4;
/// For all mails of a round. The queue takes those that remain.
const ROUND_TIME_MAX: Duration = Duration::from_secs(120);

#[derive(Clone)]
pub struct WorkItemMail {
    pub mesh: Weak<Mesh>,
    pub mail: MailSettings,
    pub secrets: SecretFolder,
    pub organisation: String,
    pub public_url: String,
    pub write: WorkLetter,
}

/// A problem that a mail is about.
#[derive(Clone, Copy)]
pub enum News<'a> {
    Lasts(&'a Problem),
    IsOver(&'a Problem),
}

impl<'a> News<'a> {
    fn problem(self) -> &'a Problem {
        let (Self::Lasts(problem) | Self::IsOver(problem)) = self;
        problem
    }
}

/// What this gateway has handled since it leads a group.
struct Term {
    since: Timestamp,
    handled: BTreeSet<WorkItemId>,
}

impl WorkItemMail {
    /// Runs until dropped; spawn it once.
    pub async fn run(self) {
        let mut terms: BTreeMap<GroupId, Term> = BTreeMap::new();
        while let Some(groups) = self.mesh.upgrade().map(|mesh| mesh.groups()) {
            let (mailer, mut letters) = (self.mail.mailer(&self.secrets), Vec::new());
            for group in groups {
                if !group.current_leadership().is_self {
                    terms.remove(group.id());
                    continue;
                }
                let due = terms
                    .entry(group.id().clone())
                    .or_insert_with(|| Term { since: Timestamp::MAX, handled: BTreeSet::new() })
                    .take_due(&group);
                for (item, site) in due.iter().filter(|_| mailer.is_some()) {
                    letters.extend(self.letters(&group, item, site.as_ref()));
                }
            }
            if let Some(mailer) = mailer {
                send(&mailer, letters).await;
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    /// For problems that no log can take. The operators get the mail that the work item would have, with a link to the list.
    /// Returns false if the server has taken none of the letters. They are not queued: when it answers again, the problem may be over.
    pub async fn mail_problem(&self, news: News<'_>) -> bool {
        let problem = news.problem();
        let Some(mailer) = self.mail.mailer(&self.secrets) else { return false };
        let id = WorkItemId::new(format!("{:032x}", rand::random::<u128>()));
        let kind = WorkItemKind::task(problem.text.as_str().into());
        let item = WorkItem::new(id, Owner::Detached, "role:operator".into(), kind, Value::Null, problem.since);
        let letters = self.write_letters(&item, problem.site.as_ref(), Some(news), &format!("{}/buildings", self.public_url), None);
        let until = Instant::now() + ROUND_TIME_MAX;
        let mailer = &mailer;
        let send_one =
            |(id, address, letter): (String, Address, Letter)| async move { mailer.send_if_connected(&id, address, &letter, until).await };
        let results: Vec<bool> = futures::stream::iter(letters).map(send_one).buffer_unordered(SENDS_MAX).collect().await;
        results.contains(&true)
    }

    fn letters(&self, group: &GroupRef, item: &WorkItem, site: Option<&SiteId>) -> Vec<(String, Address, Letter)> {
        let problem = group.state().read().problem_of_work_item(&item.id).cloned();
        let index = group.applied_index();
        let work_item = Some(item.id.clone());
        let occasion = Occasion { group: group.id().clone(), index, work_item, visit: None, pass: None, step: None };
        self.write_letters(
            item,
            site,
            problem.as_ref().map(News::Lasts),
            &format!("{}/my-work/{}", self.public_url, item.id),
            Some(&occasion),
        )
    }

    fn write_letters(
        &self,
        item: &WorkItem,
        site: Option<&SiteId>,
        news: Option<News<'_>>,
        link: &str,
        occasion: Option<&Occasion>,
    ) -> Vec<(String, Address, Letter)> {
        let mesh = self.mail.mesh.state().read();
        let (place, proposer) =
            (permission::place_of_answer(&mesh, &item.to, site), mesh.change_of(&item.id).map(|(_, change)| &change.by));
        let asked = mesh.all_people().filter(|person| {
            permission::is_recipient(&mesh, person, &item.to, site)
                && !item.excludes(&person.id)
                && permission::decide(&mesh, &person.roles, Verb::Approve, &place).is_ok()
                && proposer != Some(&Actor::user(&person.id))
        });
        let addresses: Vec<Address> = asked.filter_map(|person| mail::address_of(&mesh, &person.id)).take(RECIPIENTS_MAX + 1).collect();
        if addresses.is_empty() || addresses.len() > RECIPIENTS_MAX {
            return Vec::new();
        }
        let title = plain_title(&mesh, item);
        let language = language_at(&mesh, site);
        let building = site.map(|site| building_view(&mesh, site, &self.organisation).title);
        let organisation = mesh.organisation_title().unwrap_or(&self.organisation).to_owned();
        let is_change = proposer.is_some();
        drop(mesh);
        let (subject, text, html) = (self.write)(&WorkDraft {
            language: &language,
            organisation: &organisation,
            building: building.as_deref(),
            title: &title,
            is_change,
            problem: news.map(News::problem),
            is_over: matches!(news, Some(News::IsOver(_))),
            is_refused: false,
            is_overdue: false,
            late_minutes: crate::open_alarms::happened_at(item).map(|at| item.created_at.since(at).div_ceil(60_000)),
            link,
        });
        let letter = || Letter {
            subject: subject.clone(),
            text: text.clone(),
            html: Some(html.clone()),
            occasion: occasion.cloned(),
            ..Letter::default()
        };
        addresses.into_iter().enumerate().map(|(number, address)| (format!("work.{}.{number}", item.id), address, letter())).collect()
    }
}

impl Term {
    /// The work items to mail now, with their buildings.
    fn take_due(&mut self, group: &GroupRef) -> Vec<(WorkItem, Option<SiteId>)> {
        let log_time = group.now();
        let state = group.state().read();
        let now = state.time_of_day_at(log_time);
        // The time of day can go back, and what is created then must still be mailed.
        self.since = self.since.min(Timestamp(now.millis() - TAKEOVER_MS));
        self.handled.retain(|id| state.is_work_item_open(id));
        let is_due = |item: &&WorkItem| {
            item.created_at >= self.since && now.millis().abs_diff(item.created_at.millis()) >= DELAY_MS && !self.handled.contains(&item.id)
        };
        let due: Vec<&WorkItem> = state.open_work_items().filter(is_due).take(ITEMS_MAX).collect();
        self.handled.extend(due.iter().map(|item| item.id.clone()));
        due.into_iter()
            .filter(|item| !item.is_announced_by_effect() && !item.is_next_round() && !is_mailed_by_flow(&state, item))
            .map(|item| (item.clone(), state.building_of_work_item(item)))
            .collect()
    }
}

pub(super) fn plain_title(mesh: &State, item: &WorkItem) -> String {
    with_names(mesh, unmark(item.title()).as_deref().unwrap_or(item.title()))
}

/// That of the building's messages to visitors.
pub(crate) fn language_at(mesh: &State, site: Option<&SiteId>) -> String {
    let speaks = site.cloned().or_else(|| mesh.site_names().into_iter().next());
    let language = speaks.and_then(|site| Reception::all_at(mesh, &site).first().map(|reception| reception.language().to_owned()));
    language.unwrap_or_else(|| "en".into())
}

/// Whether the flow decides by itself who gets a message about its questions.
fn is_mailed_by_flow(state: &State, item: &WorkItem) -> bool {
    let flow = state.flow_of_work_item(item).and_then(|key| state.flow(key));
    let sends_questions = |text: String| text.contains("spalla-link[") || text.contains("\"visit.notify");
    item.data.get("mail").and_then(Value::as_bool) == Some(false) || flow.is_some_and(|flow| sends_questions(flow.document.to_json()))
}

async fn send(mailer: &Mailer, letters: Vec<(String, Address, Letter)>) {
    let until = Instant::now() + ROUND_TIME_MAX;
    let send_one = |(id, address, letter): (String, Address, Letter)| async move {
        if let Err(NotSent { problem, is_queued: false }) = mailer.send_or_queue(&id, address, &letter, until).await {
            tracing::warn!(id, problem = problem.detail.as_deref().unwrap_or_default(), "cannot mail a work item; it stays under My work");
        }
    };
    futures::stream::iter(letters).for_each_concurrent(SENDS_MAX, send_one).await;
}
