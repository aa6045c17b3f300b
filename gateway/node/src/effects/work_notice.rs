//! What the message about a work item says, on each channel and in each language.

use super::links;
use super::messenger::{Answer, Content, Note, Post, Recipient, Ways, Writer};
use crate::auth::work_item_link::Question;
use crate::open_alarms;
use crate::plain_text::with_names;
use crate::visits::{Reception, building_view};
use spalla_api::letters::{Letters, WorkDraft};
use spalla_api::segment;
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::state::effect::Owner;
use spalla_engine::state::reach::Channel;
use spalla_engine::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::health::Problem;
use spalla_shared::id::{Actor, PersonId, SiteId};
use spalla_shared::outside_text::unmark;
use spalla_systems::mail::{Letter, Occasion};
use std::collections::BTreeMap;
use std::sync::Arc;

pub struct WorkNotice<'a> {
    writer: &'a Writer,
    item: &'a WorkItem,
    title: String,
    building: Option<String>,
    organisation: String,
    time_zone: String,
    is_change: bool,
    /// That of the building.
    pub language: String,
    pub link: String,
    pub is_alarm: bool,
    pub problem: Option<&'a Problem>,
    /// That problem has ended.
    pub is_over: bool,
    pub occasion: Option<Occasion>,
    /// The links with which people answer without a login.
    own_links: BTreeMap<PersonId, String>,
    /// By language. Without one, each recipient has a mail of their own, which waits in the queue while the server is down.
    shared_letters: BTreeMap<String, Arc<Letter>>,
}

impl<'a> WorkNotice<'a> {
    pub fn new(writer: &'a Writer, mesh: &State, item: &'a WorkItem, site: Option<&SiteId>, is_alarm: bool) -> Self {
        let building = site.map(|site| building_view(mesh, site, &writer.organisation));
        let path = match site {
            Some(site) if is_alarm => format!("/doors?site={}", segment(site.as_str())),
            _ => format!("/my-work/{}", item.id),
        };
        Self {
            writer,
            item,
            title: with_names(mesh, unmark(item.title()).as_deref().unwrap_or(item.title())),
            time_zone: building.as_ref().map_or_else(|| "UTC".into(), |building| building.time_zone.clone()),
            building: building.map(|building| building.title),
            organisation: mesh.organisation_title().unwrap_or(&writer.organisation).to_owned(),
            is_change: mesh.change_of(&item.id).is_some(),
            language: language_at(mesh, site),
            link: format!("{}{path}", writer.public_url),
            is_alarm,
            problem: None,
            is_over: false,
            occasion: None,
            own_links: BTreeMap::new(),
            shared_letters: BTreeMap::new(),
        }
    }

    /// Gives those who get the question in a chat its answers, after the audit trail has recorded their links. If that fails, they get the
    /// page that needs a login. `groups`: the one with the work item, and the mesh group.
    pub async fn add_answers(&mut self, [group, mesh]: [&GroupRef; 2], ways: &Ways<'_>, recipients: &[Recipient], key: &str) {
        if self.is_alarm || choices(self.item).is_empty() {
            return;
        }
        let question = Question::of(&group.state().read(), self.item);
        let own_links: BTreeMap<PersonId, String> = {
            let mesh = mesh.state().read();
            let own_link = |recipient: &Recipient| {
                let path = links::path(&self.writer.signing_key, &mesh, &question, &recipient.person)?;
                Some((recipient.person.clone(), format!("{}{path}", self.writer.public_url)))
            };
            recipients.iter().filter(|recipient| ways.may_use(recipient, Channel::Chat)).filter_map(own_link).collect()
        };
        let people: Vec<PersonId> = own_links.keys().cloned().collect();
        if links::record_as(group, (Actor::system(), key), &question, &people).await.is_ok() {
            self.own_links = own_links;
        }
    }

    /// For a role of any size.
    pub fn share_letters(&mut self, recipients: &[Recipient]) {
        for recipient in recipients {
            let language = recipient.language(&self.language).to_owned();
            if !self.shared_letters.contains_key(&language) {
                let letter = Arc::new(self.letter(&language));
                self.shared_letters.insert(language, letter);
            }
        }
    }

    /// The organisation and the building.
    pub fn sender(&self) -> String {
        match self.building.as_ref().filter(|building| **building != self.organisation) {
            Some(building) => format!("{}, {building}", self.organisation),
            None => self.organisation.clone(),
        }
    }

    pub fn letter(&self, language: &str) -> Letter {
        let happened_at = open_alarms::happened_at(self.item);
        let alarm_at = self.is_alarm.then(|| happened_at.unwrap_or(self.item.created_at).to_rfc3339());
        let (subject, text, html) = (self.writer.letters.work)(&WorkDraft {
            language,
            organisation: &self.organisation,
            building: self.building.as_deref(),
            title: &self.title,
            is_change: self.is_change,
            problem: self.problem,
            is_over: self.is_over,
            is_refused: false,
            is_overdue: self.item.is_overdue(),
            alarm_at: alarm_at.as_deref(),
            time_zone: &self.time_zone,
            late_minutes: happened_at.map(|at| self.item.created_at.since(at).div_ceil(60_000)),
            link: &self.link,
        });
        let letter = Letter { subject, text, html: Some(html), occasion: self.occasion.clone(), ..Letter::default() };
        // The usual text speaks of pages that need an account.
        if self.item.outside_address().is_some() {
            return Letter { text: format!("{}\n{}", self.sender(), self.link), html: None, ..letter };
        }
        letter
    }
}

impl Content for WorkNotice<'_> {
    fn note(&self, recipient: &Recipient) -> Note {
        let language = recipient.language(&self.language);
        let own_link = self.own_links.get(&recipient.person);
        Note {
            title: self.letter(language).subject,
            text: self.sender(),
            link: Some(own_link.unwrap_or(&self.link).clone()),
            answers: own_link.map(|link| answers(&self.writer.letters, language, self.item, link)).unwrap_or_default(),
            topic: Some(self.item.id.to_string()),
            is_urgent: self.is_alarm,
        }
    }

    fn post(&self, recipient: &Recipient) -> Post {
        let language = recipient.language(&self.language);
        self.shared_letters.get(language).map_or_else(|| Post::Queued(self.letter(language)), |letter| Post::Shared(letter.clone()))
    }
}

/// Whether the work item is an alarm of a flow, or one that the engine itself has raised. `state`: of its group.
pub fn is_alarm(state: &State, item: &WorkItem) -> bool {
    state.is_alarm(item) || (item.owner == Owner::Detached && open_alarms::kind_of(item).is_some())
}

/// One for each choice. It leads to the page of `link`, which proposes that choice.
pub fn answers(letters: &Letters, language: &str, item: &WorkItem, link: &str) -> Vec<Answer> {
    let choices: Vec<&str> = choices(item).iter().map(AsRef::as_ref).collect();
    let titles = (letters.choices)(language, &choices);
    choices.iter().zip(titles).map(|(choice, title)| Answer { title, url: format!("{link}?choice={}", segment(choice)) }).collect()
}

fn choices(item: &WorkItem) -> &[Arc<str>] {
    match &item.kind {
        WorkItemKind::Approval { choices, .. } => choices,
        WorkItemKind::Task { .. } => &[],
    }
}

/// That of the building's messages to visitors.
pub(crate) fn language_at(mesh: &State, site: Option<&SiteId>) -> String {
    let speaks = site.cloned().or_else(|| mesh.site_names().into_iter().next());
    let language = speaks.and_then(|site| Reception::all_at(mesh, &site).first().map(|reception| reception.language().to_owned()));
    language.unwrap_or_else(|| "en".into())
}
