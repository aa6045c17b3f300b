//! Messages to one person through connections, such as text messages and direct messages in a chat. A connector with `reaches: KEY` is a
//! channel to everybody whose contact data has that key. It is a chat if its `send` takes `answers`.
//!
//! Each message costs money, so one that may have been accepted is not sent through the same connection again.

use super::connection::Connections;
use spalla_api::phone;
use spalla_broker::clock::wall_now;
use spalla_engine::State;
use spalla_engine::state::reach::Channel as Kind;
use spalla_shared::connector::Failure::{Declared, Means, Unreadable};
use spalla_shared::connector::{
    CallContext, CompiledConnector, Connection, Idempotency, Meaning, Operation, OutgoingRequest, Prepared, SEND,
};
use spalla_shared::field::{Field, FieldType, Locale};
use spalla_shared::outside_text::as_entered;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use spalla_systems::http::{Exchange, ExchangeError};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Addresses with this key are passed on as `+4915112345678`.
pub const PHONE: &str = "phone";
/// Messages of one notification that are under way at the same time.
pub const MESSAGES_AT_ONCE: usize = 8;
/// The operation of a channel that makes a voice call.
const CALL: &str = "call";
/// The argument of a chat with the links below a message.
const ANSWERS: &str = "answers";
/// The type of the error with which a connector reports that the service does not know the recipient.
const UNKNOWN_RECIPIENT: &str = "unknown-recipient";
/// The parameter of a connection that completes numbers without a country.
const COUNTRY_CODE: &str = "country_code";
/// Pauses before further attempts, if a service cannot be reached or asks to slow down.
const RETRY_DELAYS: [Duration; 2] = [Duration::from_millis(500), Duration::from_secs(2)];

/// As that of a person.
pub type Contact = BTreeMap<Arc<str>, Arc<str>>;

/// A message as a phone shows it.
#[derive(Clone, Default)]
pub struct Note {
    /// The news.
    pub title: String,
    pub text: String,
    /// The page to open. The text may contain it.
    pub link: Option<String>,
    /// Chats and browsers show these in place of the link.
    pub answers: Vec<Answer>,
    /// On a device, a newer message with the same topic replaces this one.
    pub topic: Option<String>,
    pub is_urgent: bool,
}

/// Opening its link changes nothing: previews and scanners open links too.
#[derive(Clone)]
pub struct Answer {
    pub title: String,
    pub url: String,
}

impl Note {
    pub fn titled(title: &str) -> Self {
        Self { title: title.to_owned(), ..Self::default() }
    }

    pub fn text_with_link(&self) -> String {
        match self.link.as_ref().filter(|link| !self.text.contains(*link)) {
            Some(link) => format!("{}\n{link}", self.text).trim_start().to_owned(),
            None => self.text.clone(),
        }
    }

    pub fn text_without_link(&self) -> &str {
        let text = self.text.trim_end();
        self.link.as_ref().and_then(|link| text.strip_suffix(link)).unwrap_or(text).trim_end()
    }
}

/// In the order of their names.
#[derive(Clone)]
pub struct Channels<'a> {
    connections: &'a Connections,
    all: Vec<Channel>,
}

#[derive(Clone)]
struct Channel {
    connection: Arc<Connection>,
    connector: Arc<CompiledConnector>,
    reaches: Arc<str>,
    /// `send`, or `call`.
    operation: &'static str,
    /// In which a call speaks.
    language: Option<String>,
}

pub struct Sent {
    /// The last one that was tried.
    pub connection: Arc<str>,
    /// `None`: the service has accepted the message. Whether it arrives is not known.
    pub failure: Option<Failure>,
}

pub struct Failure {
    pub reason: Reason,
    /// Services repeat the number and the text in their errors, so this is never stored or logged.
    pub detail: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Reason {
    BadNumber,
    /// The service has no account or device for the person. The connection itself works.
    UnknownRecipient,
    Refused,
    Unavailable,
    /// It may have been accepted.
    Silent,
}

impl<'a> Channels<'a> {
    pub fn of(connections: &'a Connections, state: &State) -> Self {
        let channel = |declared: &Arc<Connection>| {
            let reaches = state.connector(&declared.connector)?.reaches.clone()?;
            let (connection, connector) = connections.find(state, &declared.name, None).ok()?;
            Some(Channel { connection, connector, reaches, operation: SEND, language: None })
        };
        Self { connections, all: state.all_connections().filter_map(channel).collect() }
    }

    /// Only the connection with this name, or those that reach this key.
    pub fn named(mut self, name: &str) -> Self {
        self.all.retain(|channel| *channel.connection.name == *name || *channel.reaches == *name);
        self
    }

    /// Only those that make voice calls. [`Self::send`] then rings the person, and speaks the text in `language`.
    pub fn calling(mut self, language: &str) -> Self {
        self.all.retain(|channel| channel.connector.connector.operations.get(CALL).is_some_and(Operation::can_reach_people));
        for channel in &mut self.all {
            channel.operation = CALL;
            channel.language = Some(language.to_owned());
        }
        self
    }

    /// The chats, and the others.
    pub fn split_chats(self) -> (Self, Self) {
        let (chats, others) = self.all.into_iter().partition(Channel::is_chat);
        (Self { connections: self.connections, all: chats }, Self { connections: self.connections, all: others })
    }

    /// The kind of the first one that reaches this person.
    pub fn channel_to(&self, contact: &Contact) -> Option<Kind> {
        let first = self.all.iter().find(|channel| contact.contains_key(&channel.reaches))?;
        Some(if first.is_chat() { Kind::Chat } else { Kind::Text })
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub fn reach(&self, contact: &Contact) -> bool {
        self.all.iter().any(|channel| contact.contains_key(&channel.reaches))
    }

    /// Contact data that has this address for every channel.
    pub fn contact_with(&self, address: &str) -> Contact {
        self.all.iter().map(|channel| (channel.reaches.clone(), address.into())).collect()
    }

    /// Tries the channels until one accepts the message. `None`: none of them reaches this person.
    pub async fn send(&self, key: &str, contact: &Contact, note: &Note, until: Instant) -> Option<Sent> {
        let mut sent = None;
        for channel in &self.all {
            let Some(address) = contact.get(&channel.reaches) else { continue };
            let connection = channel.connection.name.clone();
            let Err(failure) = self.send_through(channel, key, address, note, until).await else {
                return Some(Sent { connection, failure: None });
            };
            if failure.reason != Reason::UnknownRecipient {
                tracing::warn!(%connection, reason = failure.reason.as_str(), "a message was not accepted; a test message shows the response");
            }
            sent = Some(Sent { connection, failure: Some(failure) });
        }
        sent
    }

    async fn send_through(&self, channel: &Channel, key: &str, address: &str, note: &Note, until: Instant) -> Result<(), Failure> {
        let call = channel.call(key, address, note)?;
        let mut delays = RETRY_DELAYS.into_iter();
        loop {
            match (self.attempt(channel, call.clone(), until).await, delays.next()) {
                (Err(Failure { reason: Reason::Unavailable, .. }), Some(delay)) if Instant::now() + delay < until => {
                    tokio::time::sleep(delay).await
                }
                (result @ Err(Failure { reason: Reason::UnknownRecipient, .. }), _) => return result,
                (result, _) => {
                    let problem = "the last message was not accepted; send a test message, which shows the response";
                    self.connections.note_result(&channel.connection, channel.operation, result.is_err().then(|| problem.to_owned()));
                    return result;
                }
            }
        }
    }

    async fn attempt(&self, channel: &Channel, mut call: CallContext, until: Instant) -> Result<(), Failure> {
        let connector = &channel.connector;
        if Instant::now() >= until {
            return Err(Reason::Unavailable.because("the time for the notification is over"));
        }
        let operation = connector.operation(channel.operation).ok_or_else(|| Reason::Refused.because("the connector cannot send"))?;
        operation.check_arguments(&call.with).map_err(|detail| Reason::Refused.because(detail))?;
        for preparation in &operation.prepare {
            let request = connector.call_request(&preparation.request, &call).map_err(|detail| Reason::Refused.because(detail))?;
            let exchange = self.exchange(channel, &request, until).await.map_err(Failure::before_sending)?;
            match operation.keep(preparation, &exchange.answer, &mut call) {
                Ok(Prepared::Continue) => {}
                Ok(Prepared::Done(_)) => return Ok(()),
                Ok(Prepared::Refused { kind, explanation }) => return Err(Reason::of_error(&kind).because(explanation)),
                Err(failure) => return Err(Failure::of_response(&failure, &exchange).before_sending()),
            }
        }
        let mut request = connector.call_request(&operation.request, &call).map_err(|detail| Reason::Refused.because(detail))?;
        if let Idempotency::Key(header) = operation.operation.idempotency() {
            request.headers.insert(header.clone(), call.key.to_string());
        }
        let exchange = self.exchange(channel, &request, until).await?;
        operation.result(&exchange.answer, &call).map(drop).map_err(|failure| Failure::of_response(&failure, &exchange))
    }

    async fn exchange(&self, channel: &Channel, request: &OutgoingRequest, until: Instant) -> Result<Exchange, Failure> {
        self.connections.send(&channel.connection, &channel.connector, request, &[], until).await.map_err(|error| {
            let reason = match error {
                ExchangeError::Refused(_) => Reason::Refused,
                ExchangeError::Unreachable(_) => Reason::Unavailable,
                ExchangeError::Lost(_) | ExchangeError::Unusable(_) => Reason::Silent,
            };
            reason.because(error.problem().detail.as_deref().unwrap_or_default())
        })
    }
}

impl Failure {
    fn of_response(failure: &spalla_shared::connector::Failure, exchange: &Exchange) -> Self {
        let reason = match (failure, exchange.answer.status) {
            (Means(Meaning::TryAgain), _) | (_, 429) => Reason::Unavailable,
            (Means(Meaning::UnknownOutcome) | Unreadable(_), _) | (_, 500..) => Reason::Silent,
            (Declared(kind), _) => Reason::of_error(kind),
            _ => Reason::Refused,
        };
        reason.because(format!("status {}: {}", exchange.answer.status, exchange.excerpt))
    }

    /// Of a preparing request, after which the message has certainly not left.
    fn before_sending(self) -> Self {
        if self.reason == Reason::Silent { Self { reason: Reason::Unavailable, ..self } } else { self }
    }
}

impl Channel {
    fn is_chat(&self) -> bool {
        self.argument(ANSWERS).is_some()
    }

    /// Its schema, if the operation takes it.
    fn argument(&self, name: &str) -> Option<&Value> {
        self.connector.connector.operations.get(self.operation)?.with.get("properties")?.get(name)
    }

    fn call(&self, key: &str, address: &str, note: &Note) -> Result<CallContext, Failure> {
        let connector = &self.connector.connector;
        let parameters = self.connection.parameters(connector);
        let limit = |argument: &str, keyword: &str| {
            let limit = self.argument(argument).and_then(|schema| schema.get(keyword)?.as_i64());
            limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(usize::MAX)
        };
        // With too many answers, the link leads to all of them.
        let has_answers = self.is_chat() && (1..=limit(ANSWERS, "maxItems")).contains(&note.answers.len());
        let text = if has_answers { note.text_without_link().to_owned() } else { note.text_with_link() };
        let text = shortened(as_entered(&format!("{}\n{text}", note.title)).trim(), limit("text", "maxLength"));
        let mut to = as_entered(address);
        if *self.reaches == *PHONE {
            let number = phone_number(&to, parameters.get(COUNTRY_CODE).and_then(Value::as_str));
            to = number.ok_or_else(|| Reason::BadNumber.because("write the number with its country, as +49 151 12345678"))?;
        }
        let answer = |one: &Answer| Value::object([("title", Value::from(as_entered(&one.title))), ("url", Value::from(one.url.as_str()))]);
        let answers = has_answers.then(|| (ANSWERS, Value::array(note.answers.iter().map(answer).collect())));
        let language = self.argument("language").and(self.language.as_deref()).map(|language| ("language", Value::from(language)));
        let with = Value::object([("to", Value::from(to)), ("text", Value::from(text))].into_iter().chain(language).chain(answers));
        Ok(CallContext { key: key.into(), issued_at: wall_now(), parameters, with, prepared: Value::Null })
    }
}

impl Sent {
    /// For a flow. `None`: it was accepted.
    pub fn problem(&self) -> Option<Problem> {
        let reason = self.failure.as_ref()?.reason;
        let detail = format!("`{}` has not accepted the message ({}); send a test message from its page", self.connection, reason.as_str());
        Some(Problem::standard("communication", if reason == Reason::Unavailable { 503 } else { 502 }, detail))
    }
}

impl Reason {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::BadNumber => "bad-number",
            Self::UnknownRecipient => UNKNOWN_RECIPIENT,
            Self::Refused => "service-refused",
            Self::Unavailable => "service-unavailable",
            Self::Silent => "service-silent",
        }
    }

    fn of_error(kind: &str) -> Self {
        if kind == UNKNOWN_RECIPIENT { Self::UnknownRecipient } else { Self::Refused }
    }

    pub fn because(self, detail: impl Into<String>) -> Failure {
        Failure { reason: self, detail: detail.into() }
    }
}

/// Whether `text` is written like a phone number.
pub fn is_phone_number(text: &str) -> bool {
    text.contains(|letter: char| letter.is_ascii_digit())
        && !text.contains(|letter: char| letter.is_alphabetic() || "@,;#*".contains(letter))
}

/// The values of the parameter `country_code` of the channels to phones.
pub fn country_codes(state: &State) -> BTreeSet<String> {
    let country = |connection: &Arc<Connection>| {
        let connector = state.connector(&connection.connector).filter(|connector| connector.reaches.as_deref() == Some(PHONE))?;
        let parameters = connection.parameters(connector);
        Some(parameters.get(COUNTRY_CODE)?.as_str()?.trim().trim_start_matches(['+', '0']).to_owned())
    };
    state.all_connections().filter_map(country).collect()
}

/// The number in E.164, as a field of the type phone reads it.
pub fn phone_number(text: &str, country: Option<&str>) -> Option<String> {
    let locale = Locale { country, phone: Some(phone::to_e164), ..Locale::plain() };
    let number = Field::new(PHONE, FieldType::Phone).parse(&Value::from(text), &locale).ok()?;
    number.as_str().map(str::to_owned)
}

/// At most `len_max` characters. A link at the end stays whole if it fits.
fn shortened(text: &str, len_max: usize) -> String {
    if text.chars().count() <= len_max {
        return text.to_owned();
    }
    let link = text.split_whitespace().next_back().filter(|word| word.starts_with("http") && word.len() + 2 <= len_max);
    let end = link.map_or_else(|| "…".to_owned(), |link| format!("…\n{link}"));
    text.chars().take(len_max.saturating_sub(end.chars().count())).chain(end.chars()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_goes_to_one_whole_number() {
        assert_eq!(phone_number("０１５１\u{a0}12345678", Some("49")).as_deref(), Some("+4915112345678"));
        for text in ["+1 212 555 0123 ext. 4", "+49 151 +49 152", "0151 12345678, 0152 1", ""] {
            assert_eq!(phone_number(text, Some("49")), None, "{text}");
        }
    }

    #[test]
    fn a_long_text_keeps_its_link() {
        assert_eq!(shortened("Grüße aus Köln\nhttps://a.b/c", 20), "Grüße…\nhttps://a.b/c");
        assert_eq!(shortened("Grüße aus Köln", 6), "Grüße…");
        assert_eq!(shortened("Grüße", 5), "Grüße");
    }
}
