//! The ways in which a connector logs in. A connection chooses one by the slot to which it assigns its secret.

use super::compile::{Checker, unknown_parameter};
use super::request::{evaluate, fill};
use super::{Answer, CompiledConnector, CompiledLogin, Connector, OutgoingRequest, RequestTemplate};
use crate::flow::oauth2::OAuth2;
use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The name of a login without a secret.
pub const NO_SECRET: &str = "none";
const LIFETIME_DEFAULT_MS: u64 = 3_600_000;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Login {
    pub title: Arc<str>,
    /// `None`: the system needs no secret, e.g. because it knows the certificate of the connection.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authentication: Option<Authentication>,
}

impl Login {
    pub fn name(&self) -> &str {
        self.authentication.as_ref().map_or(NO_SECRET, |authentication| authentication.slot())
    }
}

/// How the requests authenticate. `use` is the name of a slot; the connection assigns a secret to each slot.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase", deny_unknown_fields)]
pub enum Authentication {
    Basic {
        #[serde(rename = "use")]
        slot: Arc<str>,
    },
    Bearer {
        #[serde(rename = "use")]
        slot: Arc<str>,
    },
    Digest {
        #[serde(rename = "use")]
        slot: Arc<str>,
    },
    /// The secret contains the properties that the language defines: `authority`, `client`, …
    OAuth2 {
        #[serde(rename = "use")]
        slot: Arc<str>,
        /// Properties that the secret need not state. `{name}` is replaced with a parameter.
        #[serde(default, skip_serializing_if = "Value::is_null")]
        defaults: Value,
    },
    Login(Box<TokenLogin>),
    /// A key in the address: `{ use: key, name: sig }`. For systems that offer nothing better, because addresses enter their logs.
    Query {
        #[serde(rename = "use")]
        slot: Arc<str>,
        name: Arc<str>,
    },
    /// A key in a header: `{ use: key, name: x-api-key }`.
    Header {
        #[serde(rename = "use")]
        slot: Arc<str>,
        name: Arc<str>,
        /// Text before the key, e.g. `token `.
        #[serde(default, skip_serializing_if = "str::is_empty")]
        prefix: Arc<str>,
    },
}

impl Authentication {
    /// Its key in a connector.
    pub fn scheme(&self) -> &'static str {
        match self {
            Self::Basic { .. } => "basic",
            Self::Bearer { .. } => "bearer",
            Self::Digest { .. } => "digest",
            Self::OAuth2 { .. } => "oauth2",
            Self::Login(_) => "login",
            Self::Query { .. } => "query",
            Self::Header { .. } => "header",
        }
    }

    /// The properties of a secret, with the defaults of the connector for those that it does not state.
    pub fn complete(&self, secret: &Value, parameters: &Value) -> Value {
        match self {
            Self::OAuth2 { defaults, .. } => merge(filled(defaults, parameters).as_ref(), secret),
            _ => secret.clone(),
        }
    }

    pub fn slot(&self) -> &Arc<str> {
        match self {
            Self::Basic { slot } | Self::Bearer { slot } | Self::Digest { slot } | Self::OAuth2 { slot, .. } => slot,
            Self::Login(login) => &login.slot,
            Self::Header { slot, .. } | Self::Query { slot, .. } => slot,
        }
    }
}

/// A request that exchanges a password for a token.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TokenLogin {
    #[serde(rename = "use")]
    pub slot: Arc<str>,
    /// Its expressions read `.username` and `.password`.
    pub request: RequestTemplate,
    /// Expression over `{status, headers, body, cookies}`. Null: the login was refused.
    pub token: Arc<str>,
    /// The header in which requests carry the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub header: Option<Arc<str>>,
    /// Text before the token in that header.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub prefix: Arc<str>,
    /// Instead of `header`: the place of the token in each JSON body, e.g. `params.credentials`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field: Option<Arc<str>>,
    /// ISO 8601 duration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lifetime: Option<Arc<str>>,
}

impl Connector {
    /// At least one, the recommended one first.
    pub fn all_logins(&self) -> Vec<Login> {
        if self.logins.is_empty() {
            vec![Login { title: "".into(), authentication: self.authentication.clone() }]
        } else {
            self.logins.clone()
        }
    }

    pub fn authentications(&self) -> impl Iterator<Item = &Authentication> {
        self.authentication.iter().chain(self.logins.iter().filter_map(|login| login.authentication.as_ref()))
    }
}

impl CompiledLogin {
    /// The error gives no reason, because that could quote the password.
    pub fn request(&self, connector: &CompiledConnector, account: &Value, parameters: &Value) -> Result<OutgoingRequest, String> {
        let request = connector.render(&self.request, account, &[("parameters", parameters.clone())], parameters, parameters);
        request.map_err(|_| "`request` of the connector's login failed; check its expressions and the parameters".into())
    }

    /// `None`: the response has no token.
    pub fn token(&self, answer: &Answer, cookies: &[String]) -> Option<Value> {
        let mut response = self.request.decode(answer).ok()?.to_value().as_object()?.clone();
        response.insert("cookies".into(), Value::from(cookies.join("; ")));
        let token = evaluate("token", self.token.as_ref()?, &Value::Object(Arc::new(response)), &[]).ok()?;
        (token.is_truthy() && token.as_str() != Some("")).then_some(token)
    }
}

impl TokenLogin {
    /// `body` with the token in `field`.
    pub fn body_with(&self, body: &Value, token: &Value) -> Value {
        let Some(field) = &self.field else { return body.clone() };
        merge(Some(body), &field.rsplit('.').fold(token.clone(), |inner, key| Value::object([(key, inner)])))
    }
}

impl Checker {
    /// Returns the logins that request a token, by slot.
    pub(super) fn logins(&mut self, connector: &Connector) -> BTreeMap<Arc<str>, CompiledLogin> {
        if connector.authentication.is_some() && !connector.logins.is_empty() {
            self.report("/logins", "use either `authentication` or `logins`".into());
        }
        let (mut names, mut compiled) = (BTreeSet::new(), BTreeMap::new());
        for (index, login) in connector.all_logins().iter().enumerate() {
            let at = if connector.logins.is_empty() { String::new() } else { format!("/logins/{index}") };
            if !names.insert(login.name().to_owned()) {
                self.report(&at, format!("two logins use `{}`; a connection chooses by that name, so give each its own", login.name()));
            }
            match &login.authentication {
                Some(Authentication::Login(login)) => {
                    compiled.insert(login.slot.clone(), self.token_login(&format!("{at}/authentication/login"), login));
                }
                Some(Authentication::OAuth2 { defaults, .. }) => {
                    self.defaults(&format!("{at}/authentication/oauth2/defaults"), defaults, connector)
                }
                _ => {}
            }
        }
        compiled
    }

    fn token_login(&mut self, at: &str, login: &TokenLogin) -> CompiledLogin {
        if login.header.is_some() == login.field.is_some() {
            self.report(at, "state where requests carry the token: either `header` or `field`".into());
        }
        CompiledLogin {
            request: self.request(&format!("{at}/request"), &login.request, &["parameters"]),
            token: self.expression(&format!("{at}/token"), Some(&login.token), &[]),
            lifetime_ms: login.lifetime.as_ref().map_or(LIFETIME_DEFAULT_MS, |text| self.duration(&format!("{at}/lifetime"), text)),
        }
    }

    fn defaults(&mut self, at: &str, defaults: &Value, connector: &Connector) {
        if let Some(name) = texts(defaults).into_iter().find_map(|text| unknown_parameter(connector, text)) {
            self.report(at, format!("`{{{name}}}` is not a parameter; declare it under `parameters`"));
        }
        let required = Value::object([("authority", Value::from("")), ("client", Value::object([("id", Value::from(""))]))]);
        match OAuth2::parse(&merge(Some(defaults), &required)) {
            Ok(client) if client.secrets().next().is_some() => self.report(at, "passwords and keys belong into the secret".into()),
            Ok(_) => {}
            Err(problem) => self.report(at, problem),
        }
    }
}

fn texts(value: &Value) -> Vec<&str> {
    match value {
        Value::Object(fields) => fields.values().flat_map(texts).collect(),
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        other => other.as_str().into_iter().collect(),
    }
}

/// Leaves out what names a parameter without a value.
fn filled(template: &Value, parameters: &Value) -> Option<Value> {
    Some(match template {
        Value::String(text) => Value::from(fill(text, parameters).ok()?),
        Value::Array(items) => Value::array(items.iter().filter_map(|item| filled(item, parameters)).collect()),
        Value::Object(fields) => Value::object(fields.iter().filter_map(|(key, value)| Some((&**key, filled(value, parameters)?)))),
        other => other.clone(),
    })
}

/// Objects are merged key by key; otherwise `own` wins.
fn merge(base: Option<&Value>, own: &Value) -> Value {
    let (Some(base), Some(fields)) = (base.and_then(Value::as_object), own.as_object()) else { return own.clone() };
    let mut merged = base.clone();
    merged.extend(fields.iter().map(|(key, value)| (key.clone(), merge(base.get(key), value))));
    Value::Object(Arc::new(merged))
}
