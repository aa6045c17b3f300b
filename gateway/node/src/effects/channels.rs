//! Messages to one person through connections, such as text messages and WhatsApp. A connector with `reaches: KEY` is a channel to everybody
//! whose contact data has that key.
//!
//! Each message costs money, so one that may have been accepted is not sent through the same connection again.

use super::connection::Connections;
use spalla_api::phone;
use spalla_broker::clock::wall_now;
use spalla_engine::State;
use spalla_shared::connector::Failure::{Means, Unreadable};
use spalla_shared::connector::{CallContext, CompiledConnector, Connection, Idempotency, Meaning, Operation, SEND};
use spalla_shared::field::{Field, FieldType, Locale};
use spalla_shared::outside_text::unmark;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use spalla_systems::http::ExchangeError;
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
/// The parameter of a connection that completes numbers without a country.
const COUNTRY_CODE: &str = "country_code";
/// Pauses before further attempts, if a service cannot be reached or asks to slow down.
const RETRY_DELAYS: [Duration; 2] = [Duration::from_millis(500), Duration::from_secs(2)];

/// As that of a person.
pub type Contact = BTreeMap<Arc<str>, Arc<str>>;

/// In the order of their names.
pub struct Channels<'a> {
    connections: &'a Connections,
    all: Vec<Channel>,
}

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
    pub async fn send(&self, key: &str, contact: &Contact, text: &str, until: Instant) -> Option<Sent> {
        let mut sent = None;
        for channel in &self.all {
            let Some(address) = contact.get(&channel.reaches) else { continue };
            let connection = channel.connection.name.clone();
            let Err(failure) = self.send_through(channel, key, address, text, until).await else {
                return Some(Sent { connection, failure: None });
            };
            tracing::warn!(%connection, reason = failure.reason.as_str(), "a message was not accepted; a test message shows the response");
            sent = Some(Sent { connection, failure: Some(failure) });
        }
        sent
    }

    async fn send_through(&self, channel: &Channel, key: &str, address: &str, text: &str, until: Instant) -> Result<(), Failure> {
        let call = channel.call(key, address, text)?;
        let mut delays = RETRY_DELAYS.into_iter();
        loop {
            match (self.attempt(channel, &call, until).await, delays.next()) {
                (Err(Failure { reason: Reason::Unavailable, .. }), Some(delay)) if Instant::now() + delay < until => {
                    tokio::time::sleep(delay).await
                }
                (result, _) => {
                    let problem = "the last message was not accepted; send a test message, which shows the response";
                    self.connections.note_result(&channel.connection, channel.operation, result.is_err().then(|| problem.to_owned()));
                    return result;
                }
            }
        }
    }

    async fn attempt(&self, channel: &Channel, call: &CallContext, until: Instant) -> Result<(), Failure> {
        let Channel { connection, connector, .. } = channel;
        if Instant::now() >= until {
            return Err(Reason::Unavailable.because("the time for the notification is over"));
        }
        let operation = connector.operation(channel.operation).ok_or_else(|| Reason::Refused.because("the connector cannot send"))?;
        operation.check_arguments(&call.with).map_err(|detail| Reason::Refused.because(detail))?;
        let mut request = connector.call_request(&operation.request, call).map_err(|detail| Reason::Refused.because(detail))?;
        if let Idempotency::Key(header) = operation.operation.idempotency() {
            request.headers.insert(header.clone(), call.key.to_string());
        }
        let exchange = self.connections.send(connection, connector, &request, &[], until).await.map_err(|error| {
            let reason = match error {
                ExchangeError::Refused(_) => Reason::Refused,
                ExchangeError::Unreachable(_) => Reason::Unavailable,
                ExchangeError::Lost(_) | ExchangeError::Unusable(_) => Reason::Silent,
            };
            reason.because(error.problem().detail.as_deref().unwrap_or_default())
        })?;
        let reason = match (operation.result(&exchange.answer, call), exchange.answer.status) {
            (Ok(_), _) => return Ok(()),
            (Err(Means(Meaning::TryAgain)), _) | (_, 429) => Reason::Unavailable,
            (Err(Means(Meaning::UnknownOutcome) | Unreadable(_)), _) | (_, 500..) => Reason::Silent,
            _ => Reason::Refused,
        };
        Err(reason.because(format!("status {}: {}", exchange.answer.status, exchange.excerpt)))
    }
}

impl Channel {
    fn call(&self, key: &str, address: &str, text: &str) -> Result<CallContext, Failure> {
        let connector = &self.connector.connector;
        let parameters = self.connection.parameters(connector);
        let [mut to, text] = [address, text].map(|text| unmark(text).unwrap_or_else(|| text.to_owned()));
        if *self.reaches == *PHONE {
            let number = phone_number(&to, parameters.get(COUNTRY_CODE).and_then(Value::as_str));
            to = number.ok_or_else(|| Reason::BadNumber.because("write the number with its country, as +49 151 12345678"))?;
        }
        let argument = |name: &str| connector.operations.get(self.operation)?.with.get("properties")?.get(name);
        let len_max = argument("text").and_then(|text| text.get("maxLength")?.as_i64());
        let text = shortened(text.trim(), len_max.and_then(|len| len.try_into().ok()).unwrap_or(usize::MAX));
        let language = argument("language").and(self.language.as_deref()).map(|language| ("language", Value::from(language)));
        let with = Value::object([("to", Value::from(to)), ("text", Value::from(text))].into_iter().chain(language));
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
            Self::Refused => "service-refused",
            Self::Unavailable => "service-unavailable",
            Self::Silent => "service-silent",
        }
    }

    fn because(self, detail: impl Into<String>) -> Failure {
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
