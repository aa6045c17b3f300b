//! The effects of visits: the comparison with the watch list, and messages. A message is written when it is sent, from the visit as it is then.
//! It goes by e-mail and to the phone, otherwise to the webhook of the operator.

use super::channels::{Channels, Contact, MESSAGES_AT_ONCE, PHONE, Reason, Sent};
use super::context::ExecutorContext;
use super::links;
use crate::auth::credential_token::{self, Content};
use crate::auth::visit_link::VisitLink;
use crate::auth::work_item_link::Question;
use crate::provisioning::survey::Groups;
use crate::provisioning::system_codes::SystemCodes;
use crate::visits::{Method, Reception, calendar_file, emergency_at, guest_view, open_entries, system_codes, unconfirmed_doors};
use base64::prelude::{BASE64_STANDARD, Engine};
use futures::StreamExt;
use lettre::Address;
use serde_json::json;
use spalla_api::access::visits::guests::{GuestView, SystemCode};
use spalla_api::letters::{Draft, Mail, PICTURE, system_picture};
use spalla_consensus::GroupRef;
use spalla_engine::core::duty;
use spalla_engine::state::journey::StepKind;
use spalla_engine::state::visit::Visit;
use spalla_engine::state::work_item::WorkItemKind;
use spalla_engine::{Effect, Outcome};
use spalla_shared::id::{DeviceId, InstanceId, WorkItemId};
use spalla_shared::outside_text::{Texts, unmark};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use spalla_systems::mail::{self, Attachment, Letter, Mailer, NotSent, Occasion};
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
    let mailer = context.mailer();
    let channels = Channels::of(&context.deps.connections, &context.mesh().state().read());
    let mut sending = Vec::new();
    for (number, recipient) in recipients.iter().enumerate() {
        sending.push(message.deliver(format!("{}.{number}", effect.key), recipient, mailer.as_ref(), &channels, until));
    }
    let deliveries: Vec<Delivery> = futures::stream::iter(sending).buffered(MESSAGES_AT_ONCE).collect().await;
    if to.is_none() && deliveries.iter().all(|delivery| delivery.via().is_none()) && message.is_overtaken(effect) {
        // Without a way, the visit records no failure after the newer message.
        return done([("delivered", Value::Bool(false)), ("ways", Value::array(Vec::new()))]);
    }
    let reason = match () {
        () if recipients.is_empty() => "no-recipient",
        () if recipients.iter().all(|recipient| recipient.address.is_none()) => "no-address",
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
    text: Option<Sent>,
}

impl Delivery {
    fn via(&self) -> Option<&str> {
        let text = self.text.as_ref().filter(|sent| sent.failure.is_none()).map(|sent| &*sent.connection);
        self.letter.as_ref().and_then(|letter| letter.as_ref().ok().copied()).or(text)
    }

    /// For the flow, which may try again. A text that was refused, or may have left, is not worth that.
    fn problem(&self) -> Option<NotSent> {
        let text = self.text.as_ref().filter(|sent| sent.failure.as_ref().is_some_and(|failure| failure.reason == Reason::Unavailable));
        self.letter.clone().and_then(Result::err).or_else(|| text?.problem().map(NotSent::from))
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
    if deliveries.iter().any(|delivery| delivery.text.is_some()) && (via.is_none() || not_reached == 0) {
        output.push(("ways", ways(deliveries)));
    }
    Outcome::Done { output: Value::object(output) }
}

/// One entry for each way and result. Failures are first, so that the last step of the visit shows whether the message has left.
fn ways(deliveries: &[Delivery]) -> Value {
    let mut ways = BTreeMap::new();
    for Delivery { letter, text } in deliveries {
        ways.extend(
            letter
                .as_ref()
                .map(|letter| ((letter.is_ok(), None), letter.as_ref().err().and_then(|not_sent| not_sent.problem.detail.as_deref()))),
        );
        if let Some(Sent { connection, failure }) = text {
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
    address: Option<Address>,
    contact: Contact,
    /// Gets a text message also if the e-mail is accepted.
    is_always_texted: bool,
    link: Option<String>,
    /// The title of the work item that the link leads to.
    question: Option<Arc<str>>,
    work_item: Option<WorkItemId>,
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
        let token = pass.and_then(|pass| credential_token::sign(&Content::of(&pass, &options.issuer), &options.signing_key.current()).ok());
        let token = token.map(|token| code.unwrap_or(token));
        let is_elsewhere = mesh.started_gateway(&options.node).is_some_and(|own| Some(&own.site) != visit.site.as_ref());
        let of_building = if is_elsewhere { visit.site.as_ref().and_then(|site| mesh.api_of_site(site)) } else { None };
        Self {
            context,
            id,
            visit,
            about,
            view: GuestView {
                emergency,
                ..guest_view(&mesh, series.first().map_or(visit, |(_, first)| first), &options.organisation, now).with_token(token)
            },
            system_codes: Vec::new(),
            language: Reception::of_visit(&mesh, visit).map_or_else(|| "en".into(), |reception| reception.language().into()),
            base_url: of_building.map_or_else(|| options.public_url.clone(), ToString::to_string),
            series,
            step: None,
        }
    }

    fn to_visitor(&self) -> Option<Recipient> {
        let visitor = &self.visit.visitor;
        let (id, first) = self.series.first().map_or((self.id, self.visit), |(id, first)| (id, first));
        let token =
            VisitLink::lasting(id, first).token(&self.context.options.signing_key.current()).filter(|_| self.about != "cancellation");
        Some(Recipient {
            name: visitor.phone.as_ref().or(visitor.email.as_ref())?.to_string(),
            address: visitor.email.as_ref().and_then(|email| email.parse().ok()),
            contact: visitor.phone.iter().map(|phone| (PHONE.into(), phone.clone())).collect(),
            is_always_texted: true,
            link: token.map(|token| format!("{}/guest/{token}", self.base_url)),
            question: None,
            work_item: None,
        })
    }

    /// Each person gets a link of their own to the newest question of the flow for `to`.
    async fn to_staff(&self, effect: &Effect, to: &str) -> Result<Vec<Recipient>, Problem> {
        let question = {
            let state = self.context.group.state().read();
            let asked = state.open_work_items().filter(|item| item.owner.instance() == effect.owner.instance() && *item.to == *to);
            asked.filter(|_| self.about == "question").max_by_key(|item| item.created_at).map(|item| Question::of(&state, item))
        };
        let title = question.as_ref().map(|question| match &question.item.kind {
            WorkItemKind::Approval { question: title, .. } | WorkItemKind::Task { title, .. } => title.clone(),
        });
        let (mut recipients, mut linked) = (Vec::new(), Vec::new());
        {
            let mesh = self.context.mesh().state().read();
            let texts_hosts = Reception::of_visit(&mesh, self.visit).is_some_and(|reception| reception.texts_hosts());
            for person in duty::reached(&mesh, to, self.visit.site.as_ref(), self.context.group.time_of_day().now) {
                let link = question.as_ref().and_then(|question| links::path(self.context, &mesh, question, &person.id));
                linked.extend(link.as_ref().map(|_| person.id.clone()));
                let path = link.or_else(|| question.as_ref().map(links::page)).unwrap_or_else(|| format!("/visits/{}", self.id));
                recipients.push(Recipient {
                    address: mail::address_of(&mesh, &person.id),
                    contact: person.contact.clone(),
                    is_always_texted: texts_hosts && !to.starts_with("role:"),
                    name: format!("user:{}", person.id),
                    link: Some(format!("{}{path}", self.base_url)),
                    question: title.clone(),
                    work_item: question.as_ref().map(|question| question.item.id.clone()),
                });
            }
        }
        if let Some(question) = &question {
            links::record(&self.context.group, effect, question, &linked).await?;
        }
        Ok(recipients)
    }

    async fn deliver(
        &self,
        key: String,
        recipient: &Recipient,
        mailer: Option<&Mailer>,
        channels: &Channels<'_>,
        until: Instant,
    ) -> Delivery {
        let (now, has_channel) = (Instant::now(), channels.reach(&recipient.contact));
        // A mail server that hangs must leave time for the text message.
        let mail_until = if has_channel { now + until.saturating_duration_since(now) / 2 } else { until };
        let mail = async {
            let (mailer, address) = mailer.zip(recipient.address.clone())?;
            let letter = self.letter(recipient, mailer);
            let sent = match REPEATED_BY_FLOW.contains(&self.about) {
                true => Box::pin(mailer.send_letter(&key, address, &letter, mail_until, || self.is_current())).await.map_err(NotSent::from),
                false => Box::pin(mailer.send_or_queue(&key, address, &letter, mail_until)).await,
            };
            Some(sent.map(|_| "mail"))
        };
        let text =
            async { Box::pin(channels.send(&key, &recipient.contact, &has_channel.then(|| self.draft(recipient).short)?, until)).await };
        let (letter, text) = if recipient.is_always_texted {
            tokio::join!(mail, text)
        } else {
            let letter = mail.await;
            let text = if matches!(letter, Some(Ok(_))) { None } else { text.await };
            (letter, text)
        };
        let mut delivery = Delivery { letter, text };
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

    fn draft(&self, recipient: &Recipient) -> Mail {
        let dates = self.series.iter().filter(|_| self.series.len() > 1).filter_map(|(_, visit)| visit.from.map(|from| from.to_rfc3339()));
        (self.context.options.write_visit_mail)(&Draft {
            language: &self.language,
            about: self.about,
            visit: &self.view,
            system_codes: &self.system_codes,
            dates: &dates.collect::<Vec<_>>(),
            link: recipient.link.as_deref(),
            question: recipient.question.as_deref(),
        })
    }

    fn letter(&self, recipient: &Recipient, mailer: &Mailer) -> Letter {
        let mail = self.draft(recipient);
        let method = match self.about {
            "cancellation" => Some(Method::Cancel),
            "invitation" | "change" => Some(if self.series.len() > 1 { Method::Publish } else { Method::Request }),
            _ => None,
        };
        let calendar = method.map(|method| {
            let texts = (&*mail.calendar_summary, &*mail.calendar_description);
            let organizer = mailer.from().map(|from| from.email.to_string()).unwrap_or_default();
            let file = calendar_file(method, &self.series, texts, &self.view.building, &organizer);
            let media_type = format!("text/calendar; method={}; charset=utf-8", method.as_str());
            Attachment { name: "visit.ics".into(), media_type, bytes: file.into_bytes() }
        });
        let codes = self.system_codes.iter().enumerate();
        let others = codes.filter_map(|(index, code)| Some((system_picture(index), BASE64_STANDARD.decode(code.png.as_ref()?).ok()?)));
        let pictures = mail.picture.map(|bytes| (PICTURE.to_owned(), bytes)).into_iter().chain(others);
        let pictures = pictures.map(|(name, bytes)| Attachment { name, media_type: "image/png".into(), bytes });
        let (images, attachments) = (pictures.collect(), calendar.into_iter().collect());
        Letter {
            subject: mail.subject,
            text: mail.text,
            html: Some(mail.html),
            images,
            attachments,
            occasion: Some(self.occasion(recipient)),
        }
    }

    fn occasion(&self, recipient: &Recipient) -> Occasion {
        Occasion {
            group: self.context.group.id().clone(),
            index: self.context.group.applied_index(),
            work_item: recipient.work_item.clone(),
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
