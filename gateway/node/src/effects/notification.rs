//! `notify.send` and `notify.broadcast`. A message can arrive twice, but is never lost without an error or a name in the result.
//!
//! ```text
//! person, role, address -> the chat channel of the role, otherwise the channels of each person, otherwise the webhook
//! buildings, `all` ------> the channels of each person, and the webhook -> for an evacuation, the roll calls record who was not reached
//! ```

use super::audience::{self, Audience, Scope};
use super::channels::PHONE;
use super::connection_call;
use super::context::ExecutorContext;
use super::evacuation_message::{self, EVACUATION, Evacuation};
use super::messenger::{Content, Note, Route, Uniform, Ways};
use crate::ingress::log_offset::offset_between;
use futures::StreamExt;
use spalla_engine::emergencies::people_inside::Known;
use spalla_engine::state::effect::{ConnectionRequest, Repeat};
use spalla_engine::state::muster::NotReached;
use spalla_engine::state::reach::Channel;
use spalla_engine::{Effect, Outcome, State};
use spalla_shared::connector::SEND;
use spalla_shared::id::{PersonId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_systems::mail;
use spalla_systems::outcome::{done, failed};
use std::collections::{BTreeMap, BTreeSet};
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
pub(super) struct Notification<'a> {
    pub key: &'a str,
    pub to: &'a str,
    /// With `data`, what the chat channel of a role and the webhook get.
    pub template: &'a str,
    pub data: &'a Value,
    /// What each person gets.
    pub content: &'a dyn Content,
    pub route: Route<'a>,
    pub until: Instant,
}

/// What became of a notification to all its recipients.
pub(super) struct Tally {
    recipients: usize,
    pub not_reached: BTreeMap<PersonId, NotReached>,
    /// One of the problems with a channel.
    problem: Option<Problem>,
    /// A channel that has reached somebody whom no e-mail has.
    via: Option<String>,
    /// The webhook has accepted it.
    is_posted: bool,
}

/// Returns `{delivered, via}`, and after messages to people whom they have reached. `None`: another gateway continues the effect.
pub async fn send(
    context: &ExecutorContext,
    effect: &Effect,
    to: &str,
    template: &str,
    data: &Value,
    via: Option<&str>,
    until: Instant,
) -> Option<Outcome> {
    let route = if template == EVACUATION { Route::ALL } else { Route::USUAL.via(via) };
    let content = &uniform(template, data, route);
    let notification = Notification { key: &effect.key, to, template, data, content, route, until };
    let sites = audience::sites(&context.mesh().state().read(), to);
    match sites {
        Ok(None) => {
            let log_time = context.group.now();
            let sender = effect.owner.instance();
            let people = {
                let state = context.group.state().read();
                let site = sender.map_or_else(|| state.group_id().site(), |sender| state.building_of_instance(sender));
                Audience::find(&state, to, sender, site.as_ref(), state.time_of_day_at(log_time))
            };
            let audience = Audience::of(&context.mesh().state().read(), to, &people);
            send_to_named(context, effect, &audience, notification).await
        }
        Ok(Some(sites)) => Some(broadcast(context, &sites, notification).await),
        Err(problem) => Some(failed(problem)),
    }
}

fn uniform(template: &str, data: &Value, route: Route) -> Uniform {
    let (title, text) = mail::text(template, data);
    let link = data.get("link").and_then(Value::as_str).filter(|link| text.contains(link)).map(str::to_owned);
    Uniform::new(Note { title, text, link, is_urgent: route.is_urgent(), ..Note::default() })
}

pub(super) async fn send_to_named(
    context: &ExecutorContext,
    effect: &Effect,
    audience: &Audience,
    notification: Notification<'_>,
) -> Option<Outcome> {
    let Notification { to, template, data, route, until, .. } = notification;
    let messages = if route.via.is_none() { chat_messages(&context.group.state().read(), to, template, data) } else { Vec::new() };
    let ways = context.deps.messenger.ways(context.mesh(), route);
    let is_direct = audience.recipients.iter().any(|recipient| ways.can_reach(recipient));
    let has_other_way = is_direct || context.options.webhook.is_some();
    let chat_until = if has_other_way { until.min(Instant::now() + CHAT_TIME_MAX) } else { until };
    let to_chat = post_to_chat(context, effect, &messages, chat_until);
    let to_people = async {
        if !is_direct {
            return post(context, notification).await;
        }
        let mut tally = deliver(&ways, audience, notification).await;
        // The webhook stands in for e-mail, also for whom a channel has missed.
        let has_mail = audience.recipients.iter().any(|recipient| ways.has(recipient, Channel::Mail));
        if !has_mail && !tally.not_reached.is_empty() && context.options.webhook.is_some() {
            tally.is_posted = matches!(post(context, notification).await, Outcome::Done { .. });
        }
        tally.outcome(template)
    };
    let (in_chat, outcome) = if route.is_urgent() && is_direct {
        let (in_chat, outcome) = tokio::join!(to_chat, to_people);
        (in_chat?, outcome)
    } else {
        match to_chat.await? {
            InChat::Posted(outcome) => return Some(outcome),
            InChat::Queued(outcome) | InChat::Refused(outcome) if !has_other_way => return Some(outcome),
            in_chat => (in_chat, to_people.await),
        }
    };
    Some(match in_chat {
        // After an error, the flow would repeat a message that has most likely arrived.
        InChat::Posted(of_chat) | InChat::Queued(of_chat) if !matches!(outcome, Outcome::Done { .. }) => of_chat,
        _ => outcome,
    })
}

/// What became of the message in the chat channel of a role.
enum InChat {
    NoChannel,
    Posted(Outcome),
    /// The chat will not report whether it has posted the message.
    Queued(Outcome),
    Refused(Outcome),
}

/// `None`: another gateway continues the effect.
async fn post_to_chat(context: &ExecutorContext, effect: &Effect, messages: &[ConnectionRequest], until: Instant) -> Option<InChat> {
    let mut result = InChat::NoChannel;
    for message in messages {
        let via = ("via", Value::String(message.function.clone()));
        match Box::pin(connection_call::run(context, effect, message, until)).await? {
            Outcome::Done { output } if output.get("queued").and_then(Value::as_bool) == Some(true) => {
                return Some(InChat::Queued(done([("delivered", Value::Bool(false)), via, ("reason", Value::from("queued"))])));
            }
            Outcome::Done { .. } => return Some(InChat::Posted(done([("delivered", Value::Bool(true)), via]))),
            outcome => {
                tracing::warn!(function = %message.function, outcome = ?outcome, "the chat did not accept a notification");
                result = InChat::Refused(outcome);
            }
        }
    }
    Some(result)
}

async fn broadcast(context: &ExecutorContext, sites: &BTreeSet<SiteId>, notification: Notification<'_>) -> Outcome {
    let Notification { to, template, route, .. } = notification;
    let scope = if to == audience::ALL { Scope::Everybody } else { Scope::MayBeInside };
    if template != EVACUATION {
        let audience = find_in_buildings(context, sites, scope, context.group.now());
        return send_to_buildings(context, &audience, notification).await.outcome(template);
    }
    let Some(evacuation) = Evacuation::begin(context, sites, notification.data).await else {
        return done([("delivered", Value::Bool(false)), ("reason", Value::from("not-needed"))]);
    };
    let at = context.group.now();
    let audience = find_in_buildings(context, sites, if evacuation.is_correction() { Scope::Everybody } else { scope }, at);
    let data = &evacuation.data(&context.mesh().state().read(), sites, notification.data);
    let content = &uniform(template, data, route);
    let tally = send_to_buildings(context, &audience, Notification { data, content, ..notification }).await;
    evacuation_message::record(context, &audience, &tally.not_reached, at, evacuation.is_drill).await;
    tally.outcome(template)
}

/// By what the mesh group and the group of each building know. `at`: now, in the log.
pub(super) fn find_in_buildings(context: &ExecutorContext, sites: &BTreeSet<SiteId>, scope: Scope, at: Timestamp) -> Audience {
    let mut buildings = Vec::new();
    for site in sites {
        let mut known = Known::of(&context.mesh().state().read(), site);
        // In doubt, the group of another site would claim a person for its own building.
        let mut groups = std::iter::once(&context.group).chain(&context.other_group);
        if let Some(own) = groups.find(|group| group.id().site().as_ref() == Some(site)) {
            let local = Known::of(&own.state().read(), site);
            known = known.merge(local, offset_between(own, context.mesh()));
        }
        buildings.push((site.clone(), known));
    }
    Audience::in_buildings(&context.mesh().state().read(), &buildings, scope, at)
}

/// Leaves the last tenth of the time, so that the roll calls can record the result.
pub(super) async fn send_to_buildings(context: &ExecutorContext, audience: &Audience, notification: Notification<'_>) -> Tally {
    let until = notification.until - notification.until.saturating_duration_since(Instant::now()) / 10;
    let ways = context.deps.messenger.ways(context.mesh(), notification.route);
    let (mut tally, (is_posted, guests)) = tokio::join!(
        deliver(&ways, audience, Notification { until, ..notification }),
        post_to_audience(context, audience, Notification { until: until.min(Instant::now() + WEBHOOK_TIME_MAX), ..notification }),
    );
    tally.not_reached.retain(|person, _| !guests.contains(person));
    Tally { is_posted, ..tally }
}

async fn deliver(ways: &Ways<'_>, audience: &Audience, Notification { key, content, until, .. }: Notification<'_>) -> Tally {
    let deliveries = Box::pin(ways.deliver(key, &audience.recipients, content, until)).await;
    let mut tally = Tally { recipients: deliveries.len(), not_reached: BTreeMap::new(), problem: None, via: None, is_posted: false };
    for (recipient, delivery) in audience.recipients.iter().zip(&deliveries) {
        tally.not_reached.extend(delivery.not_reached(recipient).map(|reason| (recipient.person.clone(), reason)));
        tally.problem = tally.problem.or_else(|| delivery.problem());
        if delivery.is_delivered() && !matches!(delivery.mail, Some(Ok(()))) {
            tally.via = delivery.via().map(str::to_owned);
        }
    }
    tally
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
    for (number, recipient) in audience.recipients.iter().enumerate().filter(|(_, recipient)| recipient.is_outsider) {
        let Some(phone) = recipient.contact.get(PHONE) else { continue };
        posts.push(async move {
            let key = format!("{}.{number}", notification.key);
            let outcome = post(context, Notification { key: &key, to: phone, ..notification }).await;
            matches!(outcome, Outcome::Done { .. }).then(|| recipient.person.clone())
        });
    }
    let accepted: Vec<Option<PersonId>> = futures::stream::iter(posts).buffer_unordered(POSTS_MAX).collect().await;
    (is_posted, accepted.into_iter().flatten().collect())
}

impl Tally {
    /// An error if there were recipients and the message has left on no way.
    pub fn outcome(self, template: &str) -> Outcome {
        let is_posted = self.is_posted;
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
            ("via", Value::from(if reached == 0 && is_posted { "webhook" } else { self.via.as_deref().unwrap_or("mail") })),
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
