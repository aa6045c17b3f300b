//! A warden's message to the people on a roll call, and the links in it.
//!
//! ```text
//! POST /muster/SITE/links -> one message for each person who is not safe yet, with /safe/TOKEN
//! GET  /safe/TOKEN        -> changes nothing, because mail scanners open every link
//! POST /safe/TOKEN        -> a mark, by the person themselves
//! ```

use super::muster::{commit, has_channel, own_row, whole_list};
use crate::api::group_selection::ask_elsewhere;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::auth::safe_link::{SafeLink, address_hash};
use crate::effects::messenger::{Content, Note, Post, Recipient, Route};
use crate::effects::roll_call_links::RollCallLinks;
use crate::effects::work_notice::language_at;
use crate::ingress::log_offset::offset_between;
use async_trait::async_trait;
use bytes::Bytes;
use lettre::Address;
use serde::{Deserialize, Serialize};
use spalla_api::access::muster::{MusterPerson, NotReachedPerson};
use spalla_api::access::muster_links::{AnswerSafeLink, SafeLinkView, SafeLinksSent, SafeMessage, SendSafeLinks, ShowSafeLink};
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_broker::rpc::{self, Request, RpcError, Service};
use spalla_engine::command::{MusterCommand, NewMark};
use spalla_engine::emergencies::muster::IDLE_MAX_MS;
use spalla_engine::emergencies::people_inside::Known;
use spalla_engine::state::muster::{MarkState, NotReached};
use spalla_shared::id::{Actor, GroupId, NodeId, PersonId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_systems::mail::Letter;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::time::Instant;

const SUBJECT_LEN_MAX: usize = 200;
const TEXT_LEN_MAX: usize = 2_000;
/// The warden waits for the outcome.
const SEND_TIME_MAX: Duration = Duration::from_secs(25);
/// So that two wardens with the same idea send one message.
const PAUSE_MS: u64 = 60_000;
/// So long after a message, a corrected address gets it too. Later, its instructions would mislead.
const FOLLOW_TIME_MAX: Duration = Duration::from_secs(60 * 60);
const FOLLOW_INTERVAL: Duration = Duration::from_secs(2);
/// For each gateway to which a link is forwarded. The person waits, and may need help.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const FORWARD_TIMEOUT: Duration = Duration::from_secs(5);

pub fn routes() -> Routes {
    Routes::default().serve(send).serve(show).serve(answer)
}

async fn send(app: App, principal: Principal, SendSafeLinks { site, body }: SendSafeLinks) -> Result<Data<SafeLinksSent>, ApiError> {
    for (name, text, len_max) in [("subject", &body.subject, SUBJECT_LEN_MAX), ("text", &body.text, TEXT_LEN_MAX)] {
        if text.trim().is_empty() || text.chars().count() > len_max {
            return Err(ApiError::invalid(format!("nothing was sent: the {name} must have 1 to {len_max} characters")));
        }
    }
    let site = SiteId::new(site);
    let list = whole_list(&app, &site)?.data;
    if !has_channel(&app) {
        let message = "nothing was sent: this gateway has no mail server and no other channel; set one under Settings";
        return Err(ApiError::new(ErrorCode::NoMailServer, message));
    }
    let now = app.local_group(&GroupId::of_site(&site))?.now();
    if !list.can_send_links {
        return Err(ApiError::new(ErrorCode::Conflict, "nothing was sent: update all gateways of the building first"));
    }
    if list.links.is_some_and(|sent| sent.reached > 0 && now.since(sent.at.0) < PAUSE_MS) {
        return Err(ApiError::new(ErrorCode::Conflict, "nothing was sent: a message went to everybody less than a minute ago"));
    }
    let people: Vec<MusterPerson> =
        list.people.into_iter().filter(|person| person.mark.as_ref().is_none_or(|mark| mark.state != "safe")).collect();
    let recipients = find_recipients(&app, &site, people.iter().map(|person| person.id.as_str()))?;
    let names = people.iter().map(|person| (PersonId::from(person.id.as_str()), person.name.clone())).collect();
    let addresses = recipients.iter().map(|recipient| (recipient.person.to_string(), recipient.address.clone().ok())).collect();
    let mailing = Mailing { site: site.clone(), message: body, sent_at: now, names, addresses };
    let outcomes = mailing.deliver(&app, Route::ALL, &recipients).await;
    let missed = people.iter().zip(outcomes).filter_map(|(person, reason)| {
        Some(NotReachedPerson { id: person.id.clone(), name: person.name.clone(), reason: reason?.as_str().into() })
    });
    let not_reached: Vec<NotReachedPerson> = missed.collect();
    let (reached, count) = (people.len() - not_reached.len(), |count: usize| u32::try_from(count).unwrap_or(u32::MAX));
    let record = MusterCommand::RecordLinks { recipients: count(people.len()), reached: count(reached), by: principal.actor };
    // The messages have left, so an error would make the warden send them again.
    if let Err(error) = commit(&app, site.as_str(), record).await {
        tracing::warn!(%site, reason = error.message, "cannot record the message of a fire warden");
    }
    tokio::spawn(mailing.follow_corrections(app));
    Ok(Data { data: SafeLinksSent { reached, not_reached } })
}

/// A message that was sent. Only this gateway has it, in memory.
struct Mailing {
    site: SiteId,
    message: SafeMessage,
    sent_at: Timestamp,
    names: BTreeMap<PersonId, String>,
    /// By person: the address that was used last.
    addresses: BTreeMap<String, Option<Address>>,
}

/// The message with the link of each recipient.
struct Words<'a> {
    mailing: &'a Mailing,
    links: RollCallLinks<'a>,
    language: String,
}

impl Content for Words<'_> {
    fn note(&self, recipient: &Recipient) -> Note {
        let SafeMessage { subject, text } = &self.mailing.message;
        let note = Note { text: text.trim().into(), is_urgent: true, ..Note::titled(subject) };
        self.links.add_to(note, recipient, recipient.language(&self.language))
    }

    fn post(&self, recipient: &Recipient) -> Post {
        let SafeMessage { subject, text } = &self.mailing.message;
        // Several people can have one address, and each link answers for one of them.
        let name = self.mailing.names.get(&recipient.person).map_or("", String::as_str);
        let text = format!("{}\n\n{name}:\n{}\n", text.trim(), self.links.link(recipient).unwrap_or_default());
        Post::Once(Letter { subject: subject.clone(), text, ..Letter::default() })
    }
}

impl Mailing {
    /// For each recipient, why the message has not reached them.
    async fn deliver(&self, app: &App, route: Route<'_>, recipients: &[Recipient]) -> Vec<Option<NotReached>> {
        let language = language_at(&app.group.state().read(), Some(&self.site));
        let words = Words { mailing: self, links: RollCallLinks::new(&app.writer, &self.site, self.sent_at), language };
        let key = format!("{:032x}.{}", rand::random::<u128>(), app.config.node);
        let ways = app.messenger.ways(&app.group, route);
        let deliveries = Box::pin(ways.deliver(&key, recipients, &words, Instant::now() + SEND_TIME_MAX)).await;
        deliveries.iter().zip(recipients).map(|(delivery, recipient)| delivery.not_reached(recipient)).collect()
    }

    /// Addresses change at the desk, on the pages of people, and in feeds, at any gateway. Ends when the message is out of date.
    async fn follow_corrections(mut self, app: App) {
        let (end, occasion) = (Instant::now() + FOLLOW_TIME_MAX, self.occasion(&app));
        loop {
            tokio::time::sleep(FOLLOW_INTERVAL).await;
            if end <= Instant::now() || occasion.is_none() || self.occasion(&app) != occasion {
                return;
            }
            if let Err(error) = self.send_to_corrected(&app).await {
                tracing::debug!(site = %self.site, reason = error.message, "cannot send roll call links to corrected addresses");
            }
        }
    }

    /// The time of the newest message, and whether it is a drill. `None`: the roll call is over.
    fn occasion(&self, app: &App) -> Option<(Timestamp, bool)> {
        let group = app.local_group(&GroupId::of_site(&self.site)).ok()?;
        let state = group.state().read();
        Some((state.roll_call_links_sent_at()?, state.is_drill()))
    }

    /// The earlier link has ended with its address, so the new one takes all channels again.
    async fn send_to_corrected(&mut self, app: &App) -> Result<(), ApiError> {
        for recipient in find_recipients(app, &self.site, self.addresses.keys().map(String::as_str))? {
            let person = recipient.person.to_string();
            let address = recipient.address.clone().ok();
            if address.is_none() || self.addresses.get(&person) == Some(&address) {
                continue;
            }
            let Some(row) = own_row(app, &self.site, &recipient.person)? else { continue };
            self.names.insert(recipient.person.clone(), row.name);
            if self.deliver(app, Route::ALL, &[recipient]).await == [Some(NotReached::Unavailable)] {
                break;
            }
            self.addresses.insert(person, address);
        }
        Ok(())
    }
}

fn find_recipients<'p>(app: &App, site: &SiteId, people: impl Iterator<Item = &'p str>) -> Result<Vec<Recipient>, ApiError> {
    let group = app.local_group(&GroupId::of_site(site))?;
    let local = Known::of(&group.state().read(), site);
    let offset = offset_between(&group, &app.group);
    let mesh = app.group.state().read();
    let known = Known::of(&mesh, site).merge(local, offset);
    Ok(people.map(|person| Recipient::of(&mesh, person, known.visits.get(person).map(AsRef::as_ref))).collect())
}

async fn show(app: App, ShowSafeLink { token }: ShowSafeLink) -> Result<Data<SafeLinkView>, ApiError> {
    use_link(&app, &UseLink { token, answer: None }).await
}

async fn answer(app: App, AnswerSafeLink { token, body }: AnswerSafeLink) -> Result<Data<SafeLinkView>, ApiError> {
    use_link(&app, &UseLink { token, answer: Some(body.state) }).await
}

/// Reads or answers a link. A repetition changes nothing.
#[derive(Serialize, Deserialize)]
struct UseLink {
    token: String,
    answer: Option<String>,
}

impl Request for UseLink {
    const METHOD: &'static str = "muster.link";
    type Response = Result<SafeLinkView, (ErrorCode, String)>;
}

/// Weak, so that the mesh does not keep the API alive at shutdown.
struct LinkService(Weak<App>);

#[async_trait]
impl Service for LinkService {
    async fn call(&self, _peer: NodeId, _method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        let app = self.0.upgrade().ok_or_else(|| RpcError::Rejected("the gateway is stopping".into()))?;
        let handle = async |request: UseLink| match use_link_here(&app, &request).await {
            Err(error) if error.status.is_server_error() => Err(RpcError::Failed(error.message)),
            result => Ok(result.map(|view| view.data).map_err(|error| (error.code, error.message))),
        };
        rpc::respond(&body, handle).await
    }
}

/// Serves the links that gateways without a replica forward, until it is dropped.
pub async fn serve_forwarded(app: App) {
    let app = Arc::new(app);
    if let Some(mesh) = app.members.mesh.upgrade() {
        mesh.register(UseLink::METHOD, Arc::new(LinkService(Arc::downgrade(&app))));
    }
    std::future::pending::<()>().await;
}

async fn use_link(app: &App, request: &UseLink) -> Result<Data<SafeLinkView>, ApiError> {
    let site = SafeLink::verify(&request.token, &app.group.state().read()).ok_or_else(invalid)?.site;
    if app.loaded_group(&GroupId::of_site(&site)).is_ok() {
        return use_link_here(app, request).await;
    }
    let gateways: Vec<NodeId> =
        app.group.state().read().started_gateways().filter(|(_, node)| node.site == site).map(|(id, _)| *id).collect();
    for node in gateways.into_iter().filter(|node| *node != app.config.node) {
        let Some(mesh) = app.members.mesh.upgrade() else { break };
        if !mesh.can_reach(node, CONNECT_TIMEOUT).await {
            continue;
        }
        match rpc::send(request, |method, body| mesh.call(node, method, body, FORWARD_TIMEOUT)).await {
            Ok(result) => return result.map(|data| Data { data }).map_err(|(code, message)| ApiError::new(code, message)),
            Err(error) => tracing::debug!(%node, %error, "cannot forward a roll call link"),
        }
    }
    let problem = "the building does not respond, so assume that no answer was recorded";
    Err(ask_elsewhere(ErrorCode::NoQuorum, problem, &app.sites_elsewhere(|other| *other == site)))
}

async fn use_link_here(app: &App, UseLink { token, answer }: &UseLink) -> Result<Data<SafeLinkView>, ApiError> {
    let link = verify(app, token)?;
    let Some(answer) = answer else { return view(app, &link) };
    let state = MarkState::parse(answer).filter(|state| *state != MarkState::Missing);
    let state = state.ok_or_else(|| ApiError::invalid("invalid `state`; use safe or needs-help"))?;
    let before = view(app, &link)?;
    if before.data.state == state.as_str() {
        return Ok(before);
    }
    let at = app.local_group(&GroupId::of_site(&link.site))?.now();
    let mark =
        NewMark { id: format!("{:032x}", rand::random::<u128>()).into(), person: link.person.clone(), name: None, state: Some(state), at };
    commit(app, link.site.as_str(), MusterCommand::Mark { marks: vec![mark], by: Actor::user(&link.person) }).await?;
    view(app, &link)
}

fn is_drill(app: &App, site: &SiteId) -> bool {
    app.local_group(&GroupId::of_site(site)).is_ok_and(|group| group.state().read().is_drill())
}

fn invalid() -> ApiError {
    ApiError::not_found("this link is incomplete or withdrawn, or its roll call is over; report to a fire warden in person")
}

/// A link ends with its roll call and its emergency, after the time for which a mark counts, and when its address is replaced: a stranger
/// may have it.
fn verify(app: &App, token: &str) -> Result<SafeLink, ApiError> {
    let link = SafeLink::verify(token, &app.group.state().read()).ok_or_else(invalid)?;
    let group = app.loaded_group(&GroupId::of_site(&link.site)).map_err(|error| ApiError::new(ErrorCode::NoQuorum, error.message))?;
    let is_over = !group.state().read().is_roll_call_link_current(link.sent_at) || group.now().since(link.sent_at) > IDLE_MAX_MS;
    let local = Known::of_person(&group.state().read(), &link.site, &link.person);
    let offset = offset_between(&group, &app.group);
    let mesh = app.group.state().read();
    let known = Known::of_person(&mesh, &link.site, &link.person).merge(local, offset);
    let address = Recipient::of(&mesh, &link.person, known.visits.get(&link.person).map(AsRef::as_ref)).address.ok();
    let is_readdressed = link.sent_to.is_some() && link.sent_to != address.as_ref().map(address_hash);
    if is_over || is_readdressed { Err(invalid()) } else { Ok(link) }
}

fn view(app: &App, link: &SafeLink) -> Result<Data<SafeLinkView>, ApiError> {
    let (name, mark) = match own_row(app, &link.site, &link.person)? {
        Some(MusterPerson { name, mark, .. }) => (name, mark),
        // The doors do not see everybody. But after an erasure, an answer would write the id into the records again.
        None => (app.group.state().read().person(&link.person).ok_or_else(invalid)?.name.to_string(), None),
    };
    let title = app.group.state().read().declared_site(link.site.as_str()).map(|site| site.title.to_string());
    let building = title.filter(|title| !title.is_empty()).unwrap_or_else(|| link.site.to_string());
    let is_drill = is_drill(app, &link.site);
    let state = mark.map_or_else(|| "open".into(), |mark| mark.state);
    let guidance = super::guidance::at_site(app, &link.site);
    Ok(Data { data: SafeLinkView { name, building, is_drill, state, guidance } })
}
