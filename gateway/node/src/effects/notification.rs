//! `notify.send` and `notify.broadcast`. A message can arrive twice, but is never lost without an error or a name in the result.
//!
//! ```text
//! person, role, address -> the chat channel of the role, otherwise e-mail, otherwise a channel to the person, otherwise the webhook
//! buildings, `all` ------> e-mail or a channel, and the webhook -> for an evacuation, all of them, and the roll calls record who was not reached
//! ```

use super::audience::{self, Audience};
use super::channels::{Channels, Contact, MESSAGES_AT_ONCE, PHONE, Sent};
use super::connection_call;
use super::context::ExecutorContext;
use super::evacuation_message::{EVACUATION, Evacuation};
use crate::ingress::log_offset::offset_between;
use futures::StreamExt;
use lettre::Address;
use spalla_engine::emergencies::people_inside::Known;
use spalla_engine::state::effect::{ConnectionRequest, Repeat};
use spalla_engine::state::muster::NotReached;
use spalla_engine::{Effect, Outcome, State};
use spalla_shared::connector::SEND;
use spalla_shared::id::{PersonId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use spalla_systems::mail::{self, Mailer};
use spalla_systems::outcome::{done, failed};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// After this time, a message that the chat has not accepted is sent by e-mail.
const CHAT_TIME_MAX: Duration = Duration::from_secs(20);
/// Characters of a chat message: the limit of Slack.
const CHAT_TEXT_LEN_MAX: usize = 4_000;
/// People whom the result names. It counts all, and a roll call names all.
const NAMED_MAX: usize = 100;
/// A webhook that does not respond must not hold back the outcome of the e-mails.
const WEBHOOK_TIME_MAX: Duration = Duration::from_secs(50);
/// Messages to the phones of guests that are posted at the same time.
const POSTS_MAX: usize = 8;

#[derive(Clone, Copy)]
struct Notification<'a> {
    key: &'a str,
    to: &'a str,
    template: &'a str,
    data: &'a Value,
    /// The channel that is tried before e-mail.
    via: Option<&'a str>,
    until: Instant,
}

struct Delivery {
    recipients: usize,
    not_reached: BTreeMap<PersonId, NotReached>,
    /// One of the problems with the mail server or a channel.
    problem: Option<Problem>,
    /// A connection that has reached somebody whom no e-mail has.
    channel: Option<Arc<str>>,
}

/// Returns `{delivered, via}`, and after e-mails whom they have reached. `None`: another gateway continues the effect.
pub async fn send(
    context: &ExecutorContext,
    effect: &Effect,
    to: &str,
    template: &str,
    data: &Value,
    via: Option<&str>,
    until: Instant,
) -> Option<Outcome> {
    let notification = Notification { key: &effect.key, to, template, data, via, until };
    let sites = audience::sites(&context.mesh().state().read(), to);
    match sites {
        Ok(None) => {
            let log_time = context.group.now();
            let audience = {
                let state = context.group.state().read();
                Audience::at(&state, to, effect.owner.instance(), state.time_of_day_at(log_time))
            };
            send_to_named(context, effect, &audience, notification).await
        }
        Ok(Some(sites)) => Some(send_to_buildings(context, &sites, notification).await),
        Err(problem) => Some(failed(problem)),
    }
}

/// As [`send`], for a message about a work item. `to`: what is addressed, and whom that reaches.
pub(super) async fn send_about_work(
    context: &ExecutorContext,
    effect: &Effect,
    (to, audience): (&str, &Audience),
    data: &Value,
    via: Option<&str>,
    until: Instant,
) -> Option<Outcome> {
    send_to_named(context, effect, audience, Notification { key: &effect.key, to, template: "work-item", data, via, until }).await
}

async fn send_to_named(context: &ExecutorContext, effect: &Effect, audience: &Audience, notification: Notification<'_>) -> Option<Outcome> {
    let Notification { to, template, data, until, .. } = notification;
    let messages = if notification.via.is_none() { chat_messages(&context.group.state().read(), to, template, data) } else { Vec::new() };
    let mailer = context.mailer().filter(|_| audience.recipients.values().any(|recipient| recipient.address.is_ok()));
    let phones = Phones::of(context, audience, notification.via);
    let is_direct = mailer.is_some() || !phones.contacts.is_empty();
    let has_other_way = is_direct || context.options.webhook.is_some();
    let chat_until = if has_other_way { until.min(Instant::now() + CHAT_TIME_MAX) } else { until };
    let (mut refused, mut queued) = (None, None);
    for message in &messages {
        match connection_call::run(context, effect, message, chat_until).await? {
            // The chat will not report whether it has posted the message.
            Outcome::Done { output } if output.get("queued").and_then(Value::as_bool) == Some(true) => {
                let via = Value::String(message.function.clone());
                queued = Some(done([("delivered", Value::Bool(false)), ("via", via), ("reason", Value::from("queued"))]));
                break;
            }
            Outcome::Done { .. } => {
                return Some(done([("delivered", Value::Bool(true)), ("via", Value::String(message.function.clone()))]));
            }
            outcome => {
                tracing::warn!(template, function = %message.function, outcome = ?outcome, "the chat did not accept a notification");
                refused = Some(outcome);
            }
        }
    }
    if !has_other_way && !messages.is_empty() {
        return queued.or(refused);
    }
    // After an error, the flow would repeat a message that has most likely arrived.
    let or_queued = |outcome: Outcome| queued.filter(|_| !matches!(outcome, Outcome::Done { .. })).unwrap_or(outcome);
    if !is_direct {
        return Some(or_queued(post(context, notification).await));
    }
    let has_mail = mailer.is_some();
    let delivery = deliver(mailer, &phones, audience, notification).await;
    // The webhook stands in for e-mail, also for whom a channel has missed.
    let needs_post = !has_mail && !delivery.not_reached.is_empty() && context.options.webhook.is_some();
    let is_posted = needs_post && matches!(post(context, notification).await, Outcome::Done { .. });
    Some(or_queued(delivery.outcome(template, is_posted)))
}

async fn send_to_buildings(context: &ExecutorContext, sites: &BTreeSet<SiteId>, notification: Notification<'_>) -> Outcome {
    let evacuation = match notification.template {
        EVACUATION => match Evacuation::begin(context, sites, notification.data).await {
            None => return done([("delivered", Value::Bool(false)), ("reason", Value::from("not-needed"))]),
            needed => needed,
        },
        _ => None,
    };
    let to = evacuation.as_ref().map_or(notification.to, |evacuation| evacuation.audience(notification.to));
    let (at, mut audience) = (context.group.now(), Audience::default());
    for site in sites {
        let mut known = Known::of(&context.mesh().state().read(), site);
        // In doubt, the group of another site would claim a person for its own building.
        let mut groups = std::iter::once(&context.group).chain(&context.other_group);
        if let Some(own) = groups.find(|group| group.id().site().as_ref() == Some(site)) {
            let local = Known::of(&own.state().read(), site);
            known = known.merge(local, offset_between(own, context.mesh()));
        }
        audience.add_building(&context.mesh().state().read(), to, site, &known, at);
    }
    let data = evacuation.as_ref().map(|evacuation| evacuation.data(&context.mesh().state().read(), sites, notification.data));
    let notification = Notification { data: data.as_ref().unwrap_or(notification.data), ..notification };
    // The last tenth of the time is for the roll calls.
    let until = notification.until - notification.until.saturating_duration_since(Instant::now()) / 10;
    let phones = Phones::of(context, &audience, notification.via);
    let (mut delivery, (is_posted, guests)) = tokio::join!(
        deliver(context.mailer(), &phones, &audience, Notification { until, ..notification }),
        post_to_audience(context, &audience, Notification { until: until.min(Instant::now() + WEBHOOK_TIME_MAX), ..notification }),
    );
    delivery.not_reached.retain(|person, _| !guests.contains(person));
    if let Some(evacuation) = &evacuation {
        evacuation.record(context, &audience, &delivery.not_reached, at).await;
    }
    delivery.outcome(notification.template, is_posted)
}

/// By e-mail and through channels. The second way takes those whom the first has missed; an evacuation takes both at once.
async fn deliver(mailer: Option<Mailer>, phones: &Phones<'_>, audience: &Audience, notification: Notification<'_>) -> Delivery {
    let (now, nobody) = (Instant::now(), BTreeSet::new());
    let halfway = now + notification.until.saturating_duration_since(now) / 2;
    let first = if phones.contacts.is_empty() { notification } else { Notification { until: halfway, ..notification } };
    let (mut delivery, texts) = if notification.template == EVACUATION {
        tokio::join!(send_mail(mailer, audience, &nobody, notification), phones.send(|_| true, notification))
    } else if notification.via.is_some() {
        let texts = phones.send(|_| true, first).await;
        let reached = texts.iter().filter(|(_, sent)| sent.failure.is_none()).map(|(person, _)| person.clone()).collect();
        (send_mail(mailer, audience, &reached, notification).await, texts)
    } else {
        let delivery = send_mail(mailer, audience, &nobody, first).await;
        let texts = phones.send(|person| delivery.not_reached.contains_key(person), notification).await;
        (delivery, texts)
    };
    for (person, sent) in texts {
        match sent.problem() {
            Some(problem) => _ = delivery.problem.get_or_insert(problem),
            None if delivery.not_reached.remove(&person).is_some() || notification.via.is_some() => {
                delivery.channel = Some(sent.connection)
            }
            None => {}
        }
    }
    delivery
}

/// Those of the audience whom one of the channels reaches.
pub(super) fn contacts(mesh: &State, audience: &Audience, channels: &Channels) -> Vec<(PersonId, Contact)> {
    if channels.is_empty() {
        return Vec::new();
    }
    let contacts = audience.recipients.iter().filter_map(|(person, recipient)| {
        let contact = match (&recipient.phone, mesh.person(person)) {
            (Some(phone), _) => [(PHONE.into(), phone.as_str().into())].into(),
            (None, known) => known.filter(|known| known.is_active())?.contact.clone(),
        };
        channels.reach(&contact).then(|| (person.clone(), contact))
    });
    contacts.collect()
}

/// The recipients whom a channel reaches.
struct Phones<'a> {
    channels: Channels<'a>,
    contacts: Vec<(PersonId, Contact)>,
}

impl<'a> Phones<'a> {
    fn of(context: &'a ExecutorContext, audience: &Audience, via: Option<&str>) -> Self {
        let mesh = context.mesh().state().read();
        let mut channels = Channels::of(&context.deps.connections, &mesh);
        if let Some(via) = via {
            channels = channels.named(via);
        }
        Self { contacts: contacts(&mesh, audience, &channels), channels }
    }

    async fn send(&self, is_meant: impl Fn(&str) -> bool, notification: Notification<'_>) -> Vec<(PersonId, Sent)> {
        let (subject, text) = mail::text(notification.template, notification.data);
        let text = &format!("{subject}\n{text}");
        let mut messages = Vec::new();
        for (number, (person, contact)) in self.contacts.iter().enumerate().filter(|(_, (person, _))| is_meant(person)) {
            messages.push(async move {
                let key = format!("{}.{number}", notification.key);
                Some((person.clone(), Box::pin(self.channels.send(&key, contact, text, notification.until)).await?))
            });
        }
        let sent: Vec<_> = futures::stream::iter(messages).buffer_unordered(MESSAGES_AT_ONCE).collect().await;
        sent.into_iter().flatten().collect()
    }
}

/// `reached`: they need no e-mail.
async fn send_mail(mailer: Option<Mailer>, audience: &Audience, reached: &BTreeSet<PersonId>, notification: Notification<'_>) -> Delivery {
    let Notification { key, template, data, until, .. } = notification;
    let mut failures = HashMap::new();
    if let Some(mailer) = &mailer {
        let addresses: BTreeSet<&Address> = audience
            .recipients
            .iter()
            .filter(|(person, _)| !reached.contains(*person))
            .filter_map(|(_, recipient)| recipient.address.as_ref().ok())
            .collect();
        let addresses = addresses.into_iter().cloned().collect();
        failures.extend(mailer.send(key, addresses, template, data, until).await);
    }
    let reason = |address: &Result<Address, NotReached>| match address {
        Err(reason) => Some(*reason),
        Ok(_) if mailer.is_none() => Some(NotReached::NoMailServer),
        Ok(address) => {
            failures.get(address).map(|problem| if mail::is_refusal(problem) { NotReached::Refused } else { NotReached::Unavailable })
        }
    };
    let not_reached =
        audience.recipients.iter().filter_map(|(person, recipient)| Some((person.clone(), reason(&recipient.address)?))).collect();
    Delivery { recipients: audience.recipients.len(), not_reached, problem: failures.into_values().next(), channel: None }
}

async fn post(context: &ExecutorContext, Notification { key, to, template, data, until, .. }: Notification<'_>) -> Outcome {
    context.deps.http.notify(context.options.webhook.as_ref(), key, to, template, data, until).await
}

/// Posts the message once for the audience, and for each guest with a phone number, whom the operator's service cannot know. Returns whether
/// the first was accepted, and the guests for whom theirs was.
async fn post_to_audience(context: &ExecutorContext, audience: &Audience, notification: Notification<'_>) -> (bool, BTreeSet<PersonId>) {
    if context.options.webhook.is_none() {
        return (false, BTreeSet::new());
    }
    let is_posted = matches!(post(context, notification).await, Outcome::Done { .. });
    let mut posts = Vec::new();
    for (number, (person, recipient)) in audience.recipients.iter().enumerate() {
        let Some(phone) = &recipient.phone else { continue };
        posts.push(async move {
            let key = format!("{}.{number}", notification.key);
            let outcome = post(context, Notification { key: &key, to: phone, ..notification }).await;
            matches!(outcome, Outcome::Done { .. }).then(|| person.clone())
        });
    }
    let accepted: Vec<Option<PersonId>> = futures::stream::iter(posts).buffer_unordered(POSTS_MAX).collect().await;
    (is_posted, accepted.into_iter().flatten().collect())
}

impl Delivery {
    /// An error if there were recipients and the message has left on no way. `is_posted`: the webhook has accepted it.
    fn outcome(self, template: &str, is_posted: bool) -> Outcome {
        let reached = self.recipients - self.not_reached.len();
        if !self.not_reached.is_empty() {
            let problem = self.problem.as_ref().and_then(|problem| problem.detail.as_deref()).unwrap_or_default();
            tracing::warn!(template, reached, not_reached = self.not_reached.len(), problem, "a notification has not reached everybody");
        }
        if reached == 0 && self.recipients > 0 && !is_posted {
            let detail = format!("the message reached none of {} people; set up a mail server and enter their addresses", self.recipients);
            return failed(self.problem.unwrap_or_else(|| Problem::standard("configuration", 500, detail)));
        }
        let name = |(person, reason): (&PersonId, &NotReached)| {
            Value::object([("person", Value::String(person.to_text())), ("reason", Value::from(reason.as_str()))])
        };
        done([
            ("delivered", Value::Bool(if reached == 0 { is_posted } else { self.not_reached.is_empty() })),
            ("via", Value::from(if reached == 0 && is_posted { "webhook" } else { self.channel.as_deref().unwrap_or("mail") })),
            ("reached", Value::Int(reached as i64)),
            ("notReached", Value::Int(self.not_reached.len() as i64)),
            ("missed", Value::array(self.not_reached.iter().take(NAMED_MAX).map(name).collect())),
        ])
    }
}

/// One message for each connection where the role has a channel. The first one that is accepted is enough.
fn chat_messages(state: &State, to: &str, template: &str, data: &Value) -> Vec<ConnectionRequest> {
    let Some(role) = to.strip_prefix("role:") else { return Vec::new() };
    let (subject, text) = mail::text(template, data);
    let text: String = format!("{subject}\n{text}").trim_end().chars().take(CHAT_TEXT_LEN_MAX).collect();
    let message = |connection: &spalla_shared::connector::Connection| {
        let connector = state.connector(&connection.connector)?;
        Some(ConnectionRequest {
            function: format!("{}.{SEND}", connection.name).into(),
            connector: connector.name.clone(),
            version: connector.version,
            with: connection.message(role, &text)?,
            repeat: Repeat::Always,
            timeout_ms: connector.limits.timeout_ms,
        })
    };
    state.all_connections().filter_map(|connection| message(connection)).collect()
}
