//! The effects of visits: the comparison with the watch list, and messages. A message is written when it is sent, from the visit as it is then.
//! It goes by the channels of its recipient, otherwise to the webhook of the operator.

use super::channels::{MESSAGES_AT_ONCE, Reason, Sent};
use super::context::ExecutorContext;
use super::messenger::{self, Note, Post, Route, Ways};
use super::{links, work_notice};
use crate::auth::credential_token::{self, Content};
use crate::auth::visit_link::VisitLink;
use crate::auth::work_item_link::Question;
use crate::provisioning::survey::Groups;
use crate::provisioning::system_codes::SystemCodes;
use crate::visits::{Meeting, Reception, emergency_at, guest_view, open_entries, system_codes, unconfirmed_doors};
use base64::prelude::{BASE64_STANDARD, Engine};
use futures::StreamExt;
use serde_json::json;
use spalla_api::access::visits::guests::{GuestView, SystemCode};
use spalla_api::letters::{Draft, Mail, MailBrand, PICTURE, system_picture};
use spalla_consensus::GroupRef;
use spalla_engine::core::duty;
use spalla_engine::state::journey::StepKind;
use spalla_engine::state::visit::Visit;
use spalla_engine::state::work_item::WorkItem;
use spalla_engine::{Effect, Outcome};
use spalla_shared::id::{DeviceId, InstanceId};
use spalla_shared::outside_text::{Texts, unmark};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{Organisation, Picture};
use spalla_shared::value::Value;
use spalla_systems::mail::{Attachment, Letter, Mailer, NotSent, Occasion};
use spalla_systems::outcome::{done, failed};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// The flow of invitations repeats these for hours. In the queue for mail, an invitation could arrive after its cancellation.
const REPEATED_BY_FLOW: [&str; 3] = ["invitation", "change", "cancellation"];
/// The visitor waits for the pass, which may open other doors already.
const CONFIRMATION_WAIT_MAX: Duration = Duration::from_secs(3);
const CONFIRMATION_PAUSE: Duration = Duration::from_millis(100);

/// Returns `{entries}`, and `standIn` if no one could decide about them.
pub fn screen(context: &ExecutorContext, id: &InstanceId) -> Outcome {
    let Some(visit) = context.group.state().read().visit(id).cloned() else { return failed(not_found(id)) };
    let entries = open_entries(context.mesh(), &context.group, &visit);
    let mesh = context.mesh().state().read();
    let lacks_security = !entries.is_empty() && Reception::of_visit(&mesh, &visit).is_some_and(|reception| !reception.has_security(&mesh));
    let mut output = vec![("entries", Value::array(entries.into_iter().map(Value::String).collect()))];
    output.extend(lacks_security.then(|| ("standIn", Value::from("role:operator"))));
    Outcome::Done { output: Value::object(output) }
}

/// Returns `{delivered, via}`, `notReached` if some did not get it, and the `reason` if there is no way to deliver it. With a channel, also `ways`.
/// `to`: `None` for the visitor.
pub async fn send(context: &ExecutorContext, effect: &Effect, id: &InstanceId, about: &str, to: Option<&str>, until: Instant) -> Outcome {
    let unconfirmed = if about == "pass" { await_systems(context, id, until).await } else { Vec::new() };
    let Some(visit) = context.group.state().read().visit(id).cloned() else { return failed(not_found(id)) };
    let mut message = Message::new(context, id, &visit, about);
    if let Some(pass) = &mut message.view.pass {
        pass.unconfirmed = unconfirmed;
    }
    if message.view.pass.as_ref().is_some_and(|pass| pass.token.is_some() && !pass.other_code.is_empty()) {
        message.system_codes = Box::pin(fetch_codes(context, &visit, until)).await.unwrap_or_default();
    }
    let recipients = match to {
        Some(to) => match message.to_staff(effect, to).await {
            Ok(recipients) => recipients,
            Err(problem) => return failed(problem),
        },
        None => message.to_visitor().into_iter().collect(),
    };
    message.step = (recipients.len() == 1).then(|| format!("{about} {}", to.unwrap_or("visitor")).into());
    let is_texted = to.is_none_or(|to| {
        let mesh = context.mesh().state().read();
        !to.starts_with("role:") && Reception::of_visit(&mesh, &visit).is_some_and(|reception| reception.texts_hosts())
    });
    let ways = context.deps.messenger.ways(context.mesh(), if is_texted { Route::WITH_TEXT } else { Route::USUAL });
    let mut sending = Vec::new();
    for (number, recipient) in recipients.iter().enumerate() {
        sending.push(message.deliver(format!("{}.{number}", effect.key), recipient, &ways, until));
    }
    let deliveries: Vec<Delivery> = futures::stream::iter(sending).buffered(MESSAGES_AT_ONCE).collect().await;
    if to.is_none() && deliveries.iter().all(|delivery| delivery.via().is_none()) && message.is_overtaken(effect) {
        // Without a way, the visit records no failure after the newer message.
        return done([("delivered", Value::Bool(false)), ("ways", Value::array(Vec::new()))]);
    }
    let reason = match () {
        () if recipients.is_empty() => "no-recipient",
        () if recipients.iter().all(|recipient| recipient.person.address.is_err()) => "no-address",
        () => "no-mail-server",
    };
    outcome(&deliveries, reason)
}

/// Gives other access control systems a moment to confirm the pass. Returns the titles of the doors for which they have not.
async fn await_systems(context: &ExecutorContext, id: &InstanceId, until: Instant) -> Vec<String> {
    let now = Instant::now();
    let end = now + CONFIRMATION_WAIT_MAX.min(until.saturating_duration_since(now) / 4);
    let site_of = |door: &DeviceId| site_group(context, door);
    loop {
        let visit = context.group.state().read().visit(id).cloned();
        let doors = visit.map(|visit| unconfirmed_doors(context.mesh(), site_of, &visit)).unwrap_or_default();
        if doors.is_empty() || Instant::now() >= end {
            return doors;
        }
        tokio::time::sleep(CONFIRMATION_PAUSE).await;
    }
}

fn site_group(context: &ExecutorContext, door: &DeviceId) -> Option<GroupRef> {
    if context.group.id().site().is_some() { Some(context.group.clone()) } else { context.other_group_of(door) }
}

/// The codes that other systems deliver in time.
async fn fetch_codes(context: &ExecutorContext, visit: &Visit, until: Instant) -> Option<Vec<SystemCode>> {
    let door = visit.journey.as_ref()?.pass.as_ref()?.doors().next()?.clone();
    let (groups, codes) = (Groups { site: site_group(context, &door)?, mesh: context.mesh().clone() }, SystemCodes::default());
    let time = until.saturating_duration_since(Instant::now()) / 4;
    let found = tokio::time::timeout(time, system_codes(&codes, &context.deps.connections, &groups, visit)).await.ok()?;
    Some(found.into_iter().filter(|code| code.png.is_some()).collect())
}

/// What became of the message to one recipient. `None`: this way was not tried.
struct Delivery {
    /// `mail` or `webhook`.
    letter: Option<Result<&'static str, NotSent>>,
    /// Text, chat and push, as far as they were tried.
    others: Vec<Sent>,
}

impl Delivery {
    fn via(&self) -> Option<&str> {
        let other = self.others.iter().find(|sent| sent.failure.is_none()).map(|sent| &*sent.connection);
        self.letter.as_ref().and_then(|letter| letter.as_ref().ok().copied()).or(other)
    }

    /// For the flow, which may try again. A text that was refused, or may have left, is not worth that.
    fn problem(&self) -> Option<NotSent> {
        let other = self.others.iter().find(|sent| sent.failure.as_ref().is_some_and(|failure| failure.reason == Reason::Unavailable));
        self.letter.clone().and_then(Result::err).or_else(|| other?.problem().map(NotSent::from))
    }
}

/// `reason`: why there is no way, if there is none.
fn outcome(deliveries: &[Delivery], reason: &str) -> Outcome {
    let not_reached = deliveries.iter().filter(|delivery| delivery.via().is_none()).count();
    let via = deliveries.iter().find_map(Delivery::via);
    let mut output = vec![("delivered", Value::Bool(via.is_some() && not_reached == 0))];
    output.extend(via.map(|via| ("via", Value::from(via))));
    match (via, deliveries.iter().find_map(Delivery::problem)) {
        // No error, or the flow would send it too.
        (None, Some(NotSent { is_queued: true, .. })) => output.push(("reason", Value::from("queued"))),
        (None, Some(NotSent { problem, .. })) => return failed(problem),
        (None, None) => output.push(("reason", Value::from(reason))),
        (Some(_), _) if not_reached > 0 => {
            output.extend([("reason", Value::from("not-all")), ("notReached", Value::Int(not_reached as i64))])
        }
        (Some(_), _) => {}
    }
    if deliveries.iter().any(|delivery| !delivery.others.is_empty()) && (via.is_none() || not_reached == 0) {
        output.push(("ways", ways(deliveries)));
    }
    Outcome::Done { output: Value::object(output) }
}

/// One entry for each way and result. Failures are first, so that the last step of the visit shows whether the message has left.
fn ways(deliveries: &[Delivery]) -> Value {
    let mut ways = BTreeMap::new();
    for Delivery { letter, others } in deliveries {
        ways.extend(
            letter
                .as_ref()
                .map(|letter| ((letter.is_ok(), None), letter.as_ref().err().and_then(|not_sent| not_sent.problem.detail.as_deref()))),
        );
        for Sent { connection, failure } in others {
            ways.insert((failure.is_none(), Some(&**connection)), failure.as_ref().map(|failure| failure.reason.as_str()));
        }
    }
    let ways = ways
        .into_iter()
        .map(|((delivered, connection), reason)| json!({ "delivered": delivered, "connection": connection, "reason": reason }));
    Value::from(&ways.collect::<serde_json::Value>())
}

struct Message<'a> {
    context: &'a ExecutorContext,
    id: &'a InstanceId,
    visit: &'a Visit,
    about: &'a str,
    view: GuestView,
    system_codes: Vec<SystemCode>,
    language: String,
    /// For its brand. `None` in a message to the staff.
    organisation: Option<Arc<Organisation>>,
    /// Of the pages: those of the building, which work while it is cut off, if this gateway knows them.
    base_url: String,
    /// The visits of the series that this message is about; else only this one.
    series: Vec<(InstanceId, Visit)>,
    /// See [`Occasion::step`]. `None` with several recipients, because one letter does not reach all.
    step: Option<Arc<str>>,
}

struct Recipient {
    /// For the webhook: `user:ID`, a phone number or an address.
    name: String,
    person: messenger::Recipient,
    link: Option<String>,
    /// The work item that the link leads to.
    question: Option<WorkItem>,
    /// The link answers it without a login.
    is_own_link: bool,
}

/// The message to one recipient.
struct Addressed<'a> {
    message: &'a Message<'a>,
    recipient: &'a Recipient,
    mailer: Option<&'a Mailer>,
}

impl messenger::Content for Addressed<'_> {
    fn note(&self, _: &messenger::Recipient) -> Note {
        let Self { message, recipient, .. } = self;
        let short = message.draft(recipient).short;
        let (title, text) = short.split_once('\n').unwrap_or((&short, ""));
        let answers = match (&recipient.question, &recipient.link) {
            (Some(item), Some(link)) if recipient.is_own_link => {
                work_notice::answers(&message.context.options.writer.letters, message.language_of(recipient), item, link)
            }
            _ => Vec::new(),
        };
        // Somebody is waiting.
        let is_urgent = matches!(message.about, "question" | "arrival");
        Note {
            title: title.into(),
            text: text.into(),
            link: recipient.link.clone(),
            answers,
            topic: Some(message.id.to_string()),
            is_urgent,
        }
    }

    fn post(&self, _: &messenger::Recipient) -> Post {
        let letter = self.message.letter(self.recipient, self.mailer);
        if REPEATED_BY_FLOW.contains(&self.message.about) { Post::Repeated(letter) } else { Post::Queued(letter) }
    }

    fn is_current(&self) -> bool {
        self.message.is_current()
    }
}

/// `None` for the formats that many mail programs do not show.
fn enclose(name: &str, picture: Option<Picture>) -> Option<Attachment> {
    let Picture { media_type, bytes } = picture?;
    let ending = match media_type.as_str() {
        "image/png" => "png",
        "image/jpeg" => "jpg",
        _ => return None,
    };
    Some(Attachment { name: format!("{name}.{ending}"), media_type, bytes })
}

impl<'a> Message<'a> {
    fn new(context: &'a ExecutorContext, id: &'a InstanceId, visit: &'a Visit, about: &'a str) -> Self {
        let series = series(context, id, visit, about);
        let (options, now) = (&context.options, context.group.time_of_day().now);
        let code = options.badge_key.as_ref().and_then(|key| key.code_of_pass(visit));
        let site = visit.site.as_ref().filter(|_| about == "pass" && visit.state.is_present());
        let emergency = site.and_then(|site| emergency_at(context.mesh(), std::slice::from_ref(&context.group), site)).map(str::to_owned);
        let mesh = context.mesh().state().read();
        let pass = visit.pass_credential().filter(|pass| about == "pass" && pass.revoked_at.is_none());
        let token =
            pass.and_then(|pass| credential_token::sign(&Content::of(&pass, &options.issuer), &options.writer.signing_key.current()).ok());
        let token = token.map(|token| code.unwrap_or(token));
        let is_elsewhere = mesh.started_gateway(&options.node).is_some_and(|own| Some(&own.site) != visit.site.as_ref());
        let of_building = if is_elsewhere { visit.site.as_ref().and_then(|site| mesh.api_of_site(site)) } else { None };
        let is_for_staff = matches!(about, "question" | "arrival");
        Self {
            context,
            id,
            visit,
            about,
            organisation: if is_for_staff { None } else { mesh.declared_organisation().cloned() },
            view: GuestView {
                emergency,
                ..guest_view(&mesh, series.first().map_or(visit, |(_, first)| first), &options.writer.organisation, now).with_token(token)
            },
            system_codes: Vec::new(),
            language: Reception::of_visit(&mesh, visit).map_or_else(|| "en".into(), |reception| reception.language().into()),
            base_url: of_building.map_or_else(|| options.writer.public_url.clone(), ToString::to_string),
            series,
            step: None,
        }
    }

    fn to_visitor(&self) -> Option<Recipient> {
        let visitor = &self.visit.visitor;
        let (id, first) = self.series.first().map_or((self.id, self.visit), |(id, first)| (id, first));
        let token = VisitLink::lasting(id, first)
            .token(&self.context.options.writer.signing_key.current())
            .filter(|_| self.about != "cancellation");
        let name = visitor.phone.as_ref().or(visitor.email.as_ref())?.to_string();
        Some(Recipient {
            person: messenger::Recipient::outsider(&name, visitor.email.as_deref(), visitor.phone.as_deref()),
            name,
            link: token.map(|token| format!("{}/guest/{token}", self.base_url)),
            question: None,
            is_own_link: false,
        })
    }

    /// Each person gets a link of their own to the newest question of the flow for `to`.
    async fn to_staff(&self, effect: &Effect, to: &str) -> Result<Vec<Recipient>, Problem> {
        let question = {
            let state = self.context.group.state().read();
            let asked = state.open_work_items().filter(|item| item.owner.instance() == effect.owner.instance() && *item.to == *to);
            asked.filter(|_| self.about == "question").max_by_key(|item| item.created_at).map(|item| Question::of(&state, item))
        };
        let (mut recipients, mut linked) = (Vec::new(), Vec::new());
        {
            let mesh = self.context.mesh().state().read();
            let signing_key = &self.context.options.writer.signing_key;
            for person in duty::reached(&mesh, to, self.visit.site.as_ref(), self.context.group.time_of_day().now) {
                let link = question.as_ref().and_then(|question| links::path(signing_key, &mesh, question, &person.id));
                linked.extend(link.as_ref().map(|_| person.id.clone()));
                let is_own_link = link.is_some();
                let path = link.or_else(|| question.as_ref().map(links::page)).unwrap_or_else(|| format!("/visits/{}", self.id));
                recipients.push(Recipient {
                    person: messenger::Recipient::of(&mesh, &person.id, None),
                    name: format!("user:{}", person.id),
                    link: Some(format!("{}{path}", self.base_url)),
                    question: question.as_ref().map(|question| question.item.clone()),
                    is_own_link,
                });
            }
        }
        if let Some(question) = &question {
            links::record(&self.context.group, effect, question, &linked).await?;
        }
        Ok(recipients)
    }

    async fn deliver(&self, key: String, recipient: &Recipient, ways: &Ways<'_>, until: Instant) -> Delivery {
        let content = Addressed { message: self, recipient, mailer: ways.mailer.as_ref() };
        let deliveries = Box::pin(ways.deliver(&key, std::slice::from_ref(&recipient.person), &content, until)).await;
        let messenger::Delivery { push, chat, text, mail } = deliveries.into_iter().next().unwrap_or_default();
        let mut delivery =
            Delivery { letter: mail.map(|sent| sent.map(|()| "mail")), others: [text, chat, push].into_iter().flatten().collect() };
        if delivery.letter.is_none() && delivery.via().is_none() && self.context.options.webhook.is_some() {
            delivery.letter = Some(Box::pin(self.post(&key, recipient, until)).await.map(|()| "webhook").map_err(NotSent::from));
        }
        delivery
    }

    /// Otherwise, it could arrive after the message about a change or a cancellation.
    fn is_current(&self) -> bool {
        let version = |visit: &Visit| (visit.state.has_ended(), visit.journey.as_ref().map(|journey| journey.revision));
        let state = self.context.group.state().read();
        self.series.iter().all(|(id, written)| state.visit(id).is_some_and(|visit| version(visit) == version(written)))
    }

    /// The visit has changed since this was written, and has ended or has a newer message to the visitor.
    fn is_overtaken(&self, effect: &Effect) -> bool {
        if !REPEATED_BY_FLOW.contains(&self.about) || self.is_current() {
            return false;
        }
        let state = self.context.group.state().read();
        let Some(visit) = state.visit(self.id) else { return false };
        let has_newer = visit
            .journey
            .iter()
            .flat_map(|journey| &journey.steps)
            .any(|step| step.kind.is_sent() && step.at > effect.issued_at && step.message().is_some_and(|(_, to)| to == "visitor"));
        has_newer || visit.state.has_ended() && self.about != "cancellation"
    }

    fn language_of<'r>(&'r self, recipient: &'r Recipient) -> &'r str {
        recipient.person.language(&self.language)
    }

    fn draft(&self, recipient: &Recipient) -> Mail {
        self.draft_with(recipient, &MailBrand::default())
    }

    fn draft_with(&self, recipient: &Recipient, brand: &MailBrand) -> Mail {
        let dates = self.series.iter().filter(|_| self.series.len() > 1).filter_map(|(_, visit)| visit.from.map(|from| from.to_rfc3339()));
        (self.context.options.writer.letters.visit)(&Draft {
            language: self.language_of(recipient),
            about: self.about,
            visit: &self.view,
            brand,
            system_codes: &self.system_codes,
            dates: &dates.collect::<Vec<_>>(),
            link: recipient.link.as_deref(),
            question: recipient.question.as_ref().map(|item| &**item.title()),
        })
    }

    fn letter(&self, recipient: &Recipient, mailer: Option<&Mailer>) -> Letter {
        let organisation = self.organisation.as_deref();
        let logo = enclose("logo", organisation.and_then(Organisation::logo_picture));
        let welcome = enclose("welcome", organisation.and_then(Organisation::welcome_picture));
        let brand = MailBrand {
            colour: organisation.and_then(|own| own.colour.as_deref()).map(str::to_owned),
            logo: logo.as_ref().map(|file| file.name.clone()),
            picture: welcome.as_ref().map(|file| file.name.clone()),
        };
        let mail = self.draft_with(recipient, &brand);
        let calendar = REPEATED_BY_FLOW.contains(&self.about).then(|| {
            let organizer = mailer.and_then(|mailer| mailer.from().ok()).map(|from| from.email.to_string()).unwrap_or_default();
            let meeting = Meeting {
                summary: &mail.calendar_summary,
                description: &mail.calendar_description,
                building: &self.view.building,
                organizer: &organizer,
            };
            let (method, file) = if self.about == "cancellation" {
                meeting.cancel(&self.series, &self.rest_of_series())
            } else {
                meeting.request(&self.series)
            };
            let media_type = format!("text/calendar; method={method}; charset=utf-8");
            Attachment { name: "visit.ics".into(), media_type, bytes: file.into_bytes() }
        });
        let codes = self.system_codes.iter().enumerate();
        let others = codes.filter_map(|(index, code)| Some((system_picture(index), BASE64_STANDARD.decode(code.png.as_ref()?).ok()?)));
        let pictures = mail.picture.map(|bytes| (PICTURE.to_owned(), bytes)).into_iter().chain(others);
        let pictures = pictures.map(|(name, bytes)| Attachment { name, media_type: "image/png".into(), bytes });
        let (images, attachments) = (pictures.chain(logo).chain(welcome).collect(), calendar.into_iter().collect());
        Letter {
            subject: mail.subject,
            text: mail.text,
            html: Some(mail.html),
            images,
            attachments,
            occasion: Some(self.occasion(recipient)),
        }
    }

    /// The open visits of this visitor in the same series, except those that the message is about.
    fn rest_of_series(&self) -> Vec<(InstanceId, Visit)> {
        let Some(series) = self.visit.journey.as_ref().and_then(|journey| journey.series.as_ref()) else { return Vec::new() };
        let state = self.context.group.state().read();
        let is_rest = |(id, visit): &(&InstanceId, &Visit)| {
            let is_of_series = visit.journey.as_ref().is_some_and(|journey| journey.series.as_ref() == Some(series));
            let is_open = is_of_series && !visit.state.has_ended();
            is_open && visit.visitor.email == self.visit.visitor.email && self.series.iter().all(|(meant, _)| meant != *id)
        };
        state.visits_by_id().filter(is_rest).map(|(id, visit)| (id.clone(), visit.clone())).collect()
    }

    fn occasion(&self, recipient: &Recipient) -> Occasion {
        Occasion {
            group: self.context.group.id().clone(),
            index: self.context.group.applied_index(),
            work_item: recipient.question.as_ref().map(|item| item.id.clone()),
            visit: Some(self.id.clone()),
            pass: self.visit.credential.clone().filter(|_| self.about == "pass"),
            step: self.step.clone(),
        }
    }

    async fn post(&self, key: &str, recipient: &Recipient, until: Instant) -> Result<(), Problem> {
        let (mail, view) = (self.draft(recipient), &self.view);
        let template = match self.about {
            "pass" => "visit-ready".to_owned(),
            "question" => "visitor-waiting".to_owned(),
            about => format!("visit-{about}"),
        };
        let reference = self.visit.journey.as_ref().and_then(|journey| journey.reference.as_deref()).unwrap_or(self.id.as_str());
        let mut data =
            json!({ "visit": reference, "visitor": view.name, "subject": mail.subject, "text": mail.text, "link": recipient.link });
        if let Some(token) = view.pass.as_ref().and_then(|pass| pass.token.as_ref()) {
            (data["qr"], data["credentialId"]) = (json!(token), json!(self.visit.credential));
            (data["spot"], data["room"]) = (json!(view.space), json!(self.visit.room));
        }
        let (http, webhook) = (&self.context.deps.http, self.context.options.webhook.as_ref());
        let mut data = Value::from(&data);
        data.edit_texts(&unmark);
        match http.notify(webhook, key, &recipient.name, &template, &data, until).await {
            Outcome::Failed { problem } => Err(problem),
            Outcome::Done { .. } | Outcome::Unknown { .. } => Ok(()),
        }
    }
}

/// The visits that were invited or cancelled together with this one, by their start.
fn series(context: &ExecutorContext, id: &InstanceId, visit: &Visit, about: &str) -> Vec<(InstanceId, Visit)> {
    let kind = if about == "cancellation" { StepKind::Cancelled } else { StepKind::Invited };
    let key = |visit: &Visit| {
        let journey = visit.journey.as_ref()?;
        let last = journey.steps.iter().rfind(|step| step.kind == kind || step.kind == StepKind::Reminded);
        Some((journey.series.clone()?, last.filter(|step| step.kind == kind)?.at))
    };
    let Some(own) = key(visit).filter(|_| matches!(about, "invitation" | "cancellation")) else { return vec![(id.clone(), visit.clone())] };
    let state = context.group.state().read();
    let is_meant = |other: &Visit| key(other).as_ref() == Some(&own) && (kind == StepKind::Cancelled || !other.state.has_ended());
    let mut visits: Vec<_> =
        state.visits_by_id().filter(|(_, other)| is_meant(other)).map(|(id, visit)| (id.clone(), visit.clone())).collect();
    visits.sort_by_key(|(_, visit)| visit.from);
    visits
}

fn not_found(id: &InstanceId) -> Problem {
    Problem::spalla("not-found", 404, format!("there is no visit `{id}`"))
}
