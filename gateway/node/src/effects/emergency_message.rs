//! The messages of an emergency plan: who gets them, in which words, and with which link to answer the roll call.

use super::audience::{Audience, Scope};
use super::context::ExecutorContext;
use super::evacuation_message;
use super::messenger::{Content, Note, Post, Recipient, Route};
use super::notification::{self, Notification};
use super::roll_call_links::RollCallLinks;
use super::work_notice::language_at;
use spalla_api::letters::{EmergencyDraft, Letters};
use spalla_engine::emergencies::plans::messages::TEMPLATE;
use spalla_engine::{Effect, Outcome, State};
use spalla_shared::id::SiteId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_systems::mail::Letter;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// With more staff than this, they share one mail whose link needs a login. A mail server takes minutes for a thousand single mails.
const OWN_MAILS_MAX: usize = 100;

/// `to`: `site:SITE` for the people inside, or else a role, a team on duty or a person. `None`: another gateway continues the effect.
pub async fn send(
    context: &ExecutorContext,
    effect: &Effect,
    to: &str,
    data: &Value,
    via: Option<&str>,
    until: Instant,
) -> Option<Outcome> {
    let site = SiteId::new(data.get("site").and_then(Value::as_str).unwrap_or_default());
    if is_set(data, "hasEnded") && !is_set(data, "isAfterFire") {
        wait_for_mesh(context, &site).await;
    }
    let areas: Vec<&str> = data.get("areas").and_then(Value::as_array).unwrap_or_default().iter().filter_map(Value::as_str).collect();
    let is_for_inside = to.strip_prefix("site:") == Some(site.as_str());
    let at = context.group.now();
    let audience = if is_for_inside {
        let alarm_at = data.get("since").and_then(Value::as_i64).map_or(at, Timestamp);
        notification::find_in_buildings(context, &BTreeSet::from([site.clone()]), Scope::Arrived { areas: &areas, alarm_at }, at)
    } else {
        let people = {
            let state = context.group.state().read();
            Audience::find(&state, to, None, Some(&site), state.time_of_day_at(at))
        };
        Audience::of(&context.mesh().state().read(), to, &people)
    };
    let writer = &context.options.writer;
    let has_links = is_for_inside && is_set(data, "hasRollCall");
    let sent_at = context.replica_of(&site).map_or(at, |group| group.now());
    let mut notice = {
        let mesh = context.mesh().state().read();
        let mut notice = EmergencyNotice {
            language: language_at(&mesh, Some(&site)),
            words: BTreeMap::new(),
            links: has_links.then(|| RollCallLinks::new(writer, &site, sent_at)),
            shares_mail: audience.recipients.iter().filter(|recipient| !recipient.is_outsider).count() > OWN_MAILS_MAX,
            start_page: format!("{}/", writer.public_url),
        };
        notice.write(&writer.letters, &mesh, (&site, &areas), data, is_for_inside, &audience.recipients);
        notice
    };
    let topic = format!("{site}/{}/{to}", data.get("plan").and_then(Value::as_str).unwrap_or_default());
    notice.words.values_mut().for_each(|(note, _)| note.topic = Some(topic.clone()));

    // The chat of a role and the webhook get the words of the building.
    let (note, _) = &notice.words[&notice.language];
    let others = data.as_object().into_iter().flatten().filter(|(key, _)| &***key != "text").map(|(key, value)| (&**key, value.clone()));
    let data = &Value::object(others.chain([("subject", Value::from(note.title.as_str())), ("text", Value::from(note.text_with_link()))]));
    let route = Route::ALL.via(via);
    let notification = Notification { key: &effect.key, to, template: TEMPLATE, data, content: &notice, route, until };
    if !is_for_inside {
        return notification::send_to_named(context, effect, &audience, notification).await;
    }
    let result = notification::send_to_buildings(context, &audience, notification).await;
    if !is_set(data, "hasEnded") {
        evacuation_message::record(context, &audience, &result.not_reached, at, is_set(data, "isDrill")).await;
    }
    Some(result.outcome(notification.template))
}

/// The group of a building does not know what the mesh group runs there. The deadline of the effect ends the wait, and the all-clear.
async fn wait_for_mesh(context: &ExecutorContext, site: &SiteId) {
    while context.mesh().state().read().runs_emergency_for(site) {
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

fn is_set(data: &Value, key: &str) -> bool {
    data.get(key).and_then(Value::as_bool) == Some(true)
}

struct EmergencyNotice<'a> {
    /// That of the building.
    language: String,
    /// By language: the message with a link to the start page, also as a mail.
    words: BTreeMap<String, (Note, Arc<Letter>)>,
    /// `None`: there is nothing to answer.
    links: Option<RollCallLinks<'a>>,
    shares_mail: bool,
    /// It shows the emergency to whoever has a login.
    start_page: String,
}

impl EmergencyNotice<'_> {
    fn write(&mut self, letters: &Letters, mesh: &State, place: (&SiteId, &[&str]), data: &Value, is_inside: bool, people: &[Recipient]) {
        let (site, areas) = place;
        let text = |key: &str| data.get(key).and_then(Value::as_str).filter(|text| !text.trim().is_empty());
        let areas: Vec<String> = areas.iter().map(|area| mesh.place_title(area)).collect();
        let languages: BTreeSet<&str> = people.iter().map(|person| person.language(&self.language)).chain([&*self.language]).collect();
        for language in languages {
            let (title, text) = (letters.emergency)(&EmergencyDraft {
                language,
                title: text("title").unwrap_or_default(),
                building: mesh.site_title(site.as_str()),
                areas: &areas,
                text: text("text"),
                muster_point: text("musterPoint"),
                is_inside,
                is_fire: is_set(data, "isFire"),
                is_drill: is_set(data, "isDrill"),
                was_drill: is_set(data, "wasDrill"),
                is_after_fire: is_set(data, "isAfterFire"),
                has_ended: is_set(data, "hasEnded"),
            });
            let note = Note { title, text, link: Some(self.start_page.clone()), is_urgent: true, ..Note::default() };
            let letter = Arc::new(Letter { subject: note.title.clone(), text: note.text_with_link(), ..Letter::default() });
            self.words.insert(language.to_owned(), (note, letter));
        }
    }
}

impl Content for EmergencyNotice<'_> {
    fn note(&self, recipient: &Recipient) -> Note {
        let language = recipient.language(&self.language);
        let note = self.words[language].0.clone();
        match &self.links {
            Some(links) => links.add_to(note, recipient, language),
            None if recipient.is_outsider => Note { link: None, ..note },
            None => note,
        }
    }

    fn post(&self, recipient: &Recipient) -> Post {
        if !recipient.is_outsider && (self.links.is_none() || self.shares_mail) {
            return Post::Shared(self.words[recipient.language(&self.language)].1.clone());
        }
        let note = self.note(recipient);
        Post::Repeated(Letter { text: note.text_with_link(), subject: note.title, ..Letter::default() })
    }
}
