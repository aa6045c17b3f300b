//! A system that flows can call: which connector it uses, and where it is.

use super::levels::ConnectionAccess;
use super::{Authentication, Connector, ConnectorError, Parameter, SEND};
use crate::expression::Expression;
use crate::id::RoleName;
use crate::json_pointer::join;
use crate::time::Timestamp;
use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Headers that carry a secret, or that the gateway sets.
const RESERVED_HEADERS: [&str; 7] =
    ["authorization", "connection", "content-length", "cookie", "host", "proxy-authorization", "transfer-encoding"];

/// One system: which connector it uses, where it is, and with which secrets.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Connection {
    /// Flows call `NAME.OPERATION`.
    pub name: Arc<str>,
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub title: Arc<str>,
    pub connector: Arc<str>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub parameters: BTreeMap<Arc<str>, Arc<str>>,
    /// Slot of the connector -> name of a secret: a file on a gateway, which takes precedence over the login that the mesh stores.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub secrets: BTreeMap<Arc<str>, Arc<str>>,
    /// The day on which the secret stops working, `2027-04-30`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_expires: Option<Arc<str>>,
    /// Sent with each request.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<Arc<str>, Arc<str>>,
    /// Sites whose gateways can reach the system, in order of preference. Empty: every gateway can.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reachable_from: Vec<Arc<str>>,
    /// Secret with the certificate authorities of the system (PEM). `None`: those of the operating system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_authority: Option<Arc<str>>,
    /// Fingerprint of the only certificate that the system may present: hex digits, with or without colons.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_sha256: Option<Arc<str>>,
    /// Secret with the certificate and the key (PEM) by which the system recognises Spalla.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_certificate: Option<Arc<str>>,
    /// Feeds that are switched on.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub feeds: Vec<Arc<str>>,
    /// Feed -> expression over what `map` returns: whether the record counts.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub filters: BTreeMap<Arc<str>, Arc<str>>,
    /// Group of a person in the other system, or `department:NAME` -> roles here. Other groups are ignored.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub roles: BTreeMap<Arc<str>, Vec<RoleName>>,
    /// Role -> arguments of the operation `send` that name its channel. Notifications for the role are sent there.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub channels: BTreeMap<Arc<str>, Value>,
    /// For an access control system. `None`: Spalla writes no people to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access: Option<ConnectionAccess>,
}

impl Connection {
    /// The parameters as an object, with the defaults of the connector.
    pub fn parameters(&self, connector: &Connector) -> Value {
        let value = |(name, declared): (&Arc<str>, &Parameter)| {
            Some((name.clone(), Value::String(self.parameters.get(name).or(declared.default.as_ref())?.clone())))
        };
        Value::object(connector.parameters.iter().filter_map(value))
    }

    /// Beginning of the addresses of the system, as its requests have it.
    pub fn base(&self, connector: &Connector) -> Option<String> {
        super::request::fill(&connector.base, &self.parameters(connector)).ok()
    }

    /// The login that it has chosen. `None`: one without a secret.
    pub fn authentication<'a>(&self, connector: &'a Connector) -> Option<&'a Authentication> {
        connector.authentications().find(|authentication| self.secrets.contains_key(authentication.slot()))
    }

    /// The beginning of that day in UTC.
    pub fn secret_expires_at(&self) -> Option<Timestamp> {
        Timestamp::parse_rfc3339(&format!("{}T00:00:00Z", self.secret_expires.as_ref()?))
    }

    /// The pinned fingerprint in lower case, without colons.
    pub fn fingerprint(&self) -> Option<String> {
        Some(self.certificate_sha256.as_ref()?.replace(':', "").to_ascii_lowercase())
    }

    /// The mistakes that show without the connector.
    pub fn mistakes(&self) -> Vec<ConnectorError> {
        let mut mistakes = Vec::new();
        let mut report = |pointer: &str, problem: &str| mistakes.push(ConnectorError { pointer: pointer.into(), problem: problem.into() });
        if self.fingerprint().is_some_and(|digits| digits.len() != 64 || !digits.bytes().all(|digit| digit.is_ascii_hexdigit())) {
            report("/certificate_sha256", "a SHA-256 fingerprint has 64 hex digits, with or without colons");
        }
        if self.secret_expires.is_some() && self.secret_expires_at().is_none() {
            report("/secret_expires", "write a day such as 2027-04-30");
        }
        for (name, value) in &self.headers {
            let is_name = !name.is_empty() && name.bytes().all(|letter| letter.is_ascii_alphanumeric() || b"-_.".contains(&letter));
            if !is_name || value.contains(char::is_control) {
                report(&join("/headers", name), "a header has a name of letters, digits and hyphens, and one line of text");
            } else if RESERVED_HEADERS.contains(&name.to_ascii_lowercase().as_str()) {
                report(&join("/headers", name), &format!("`{name}` cannot be set here; a login belongs into the secret"));
            }
        }
        for (feed, filter) in &self.filters {
            match Expression::parse(filter) {
                Ok(filter) if filter.variables().is_empty() => {}
                Ok(_) => report(&join("/filters", feed), "a filter has no variables; `.` is the record"),
                Err(error) => report(&join("/filters", feed), &error.to_string()),
            }
        }
        mistakes
    }

    /// Names of all secrets that it uses.
    pub fn secret_names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.secrets.values().chain(&self.certificate_authority).chain(&self.client_certificate)
    }

    /// The arguments of `send` for a notification, if people with this role have a channel here.
    pub fn message(&self, role: &str, text: &str) -> Option<Value> {
        let mut arguments = self.channels.get(role)?.as_object().cloned().unwrap_or_default();
        arguments.insert("text".into(), Value::from(text));
        Some(Value::Object(Arc::new(arguments)))
    }

    /// What does not fit the connector, with the JSON pointer to it.
    pub fn check(&self, connector: &Connector) -> Result<(), ConnectorError> {
        let error = |pointer: &str, problem: String| Err(ConnectorError { pointer: pointer.into(), problem });
        if let Some(unknown) = self.parameters.keys().find(|name| !connector.parameters.contains_key(*name)) {
            let known: Vec<&str> = connector.parameters.keys().map(AsRef::as_ref).collect();
            return error("/parameters", format!("connector `{}` has no parameter `{unknown}`; it has {}", connector.name, list(&known)));
        }
        let is_missing = |(name, parameter): &(&Arc<str>, &Parameter)| {
            parameter.default.is_none() && !parameter.optional && !self.parameters.contains_key(*name)
        };
        if let Some((missing, parameter)) = connector.parameters.iter().find(is_missing) {
            return error("/parameters", format!("`{missing}` is missing ({})", parameter.title));
        }
        let slots: Vec<&str> = connector.authentications().map(|authentication| &**authentication.slot()).collect();
        let needs_secret = connector.logins.iter().all(|login| login.authentication.is_some());
        if let Some(slot) = slots.first().filter(|_| needs_secret && self.authentication(connector).is_none()) {
            let missing = slots.join("` or `");
            return error(
                "/secrets",
                format!("`{missing}` is missing: write the name of the secret with which Spalla logs in, `{slot}: NAME`"),
            );
        }
        if let Some(unknown) = self.secrets.keys().find(|name| !slots.contains(&&***name)) {
            return error("/secrets", format!("connector `{}` uses no secret `{unknown}`", connector.name));
        }
        if self.secrets.len() > 1 {
            return error("/secrets", format!("a connection has one login; keep one of {}", list(&slots)));
        }
        if self.certificate_sha256.is_some() && !self.base(connector).is_some_and(|base| base.starts_with("https://")) {
            return error("/certificate_sha256", "a certificate can be pinned only for an address that begins with https://".into());
        }
        if let Some(unknown) = self.feeds.iter().chain(self.filters.keys()).find(|feed| !connector.feeds.contains_key(*feed)) {
            let known: Vec<&str> = connector.feeds.keys().map(AsRef::as_ref).collect();
            return error("/feeds", format!("connector `{}` has no feed `{unknown}`; it has {}", connector.name, list(&known)));
        }
        for message in self.channels.keys().filter_map(|role| Some((role, self.message(role, "Hello")?))) {
            let (role, arguments) = message;
            let Some(send) = connector.operations.get(SEND) else {
                return error("/channels", format!("connector `{}` cannot send messages: it has no operation `{SEND}`", connector.name));
            };
            if let Err(violations) = crate::schema::validate(&send.with, &arguments) {
                let list: Vec<String> = violations.iter().map(ToString::to_string).collect();
                return error(&format!("/channels/{role}"), format!("`{SEND}` does not accept this: {}", list.join("; ")));
            }
        }
        Ok(())
    }
}

fn list(names: &[&str]) -> String {
    if names.is_empty() { "none".into() } else { names.join(", ") }
}
