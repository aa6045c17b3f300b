//! Connectors: how the HTTP API of a product is used, as data. A [`Connection`] is one configured system that speaks it.
//!
//! ```text
//! flow: call: tickets.create -> connection `tickets` -> connector `roundup`, operation `create` -> HTTP requests
//! feed: every 5 minutes      -> connection `hrms`    -> connector `scim`, feed `people`         -> people, events
//! ```
//! Nothing here sends a request: the gateway does, with what [`CompiledConnector`] renders. `apply` never evaluates an expression of a
//! connector.

mod access_record;
mod access_system;
mod booking;
mod compile;
mod connection;
pub(crate) mod decode;
mod error_rule;
mod errors;
mod example;
mod feed;
mod levels;
mod login;
mod odata;
mod preparation;
mod record;
mod request;
mod role_sources;
mod sequence_run;

use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

pub use access_record::{AccessCapabilities, AccessRecord};
pub use access_system::{AccessSection, DoorsSection, STATUS_STREAM, Sequence, SequenceExample, Step, Stream, Transport};
pub use compile::sequences::{CompiledAccess, CompiledSequence, CompiledStream, Sequences};
pub use compile::{
    CompiledConnector, CompiledFeed, CompiledLogin, CompiledLookup, CompiledOperation, CompiledPreparation, CompiledRequest, ConnectorError,
};
pub use connection::Connection;
pub use decode::xml::read as read_xml;
pub use decode::{CalendarHolidays, read_anything, read_holidays};
pub use error_rule::{ErrorRule, Meaning};
pub use example::{Example, ExampleResult, FeedExample, RecordedResponse, run_examples};
pub use feed::{FeedFailure, FeedPage, PageContext, is_greater};
pub use levels::{ConnectionAccess, IdRange, OnDrift};
pub use login::{Authentication, Login, NO_SECRET, TokenLogin};
pub use preparation::{Preparation, Prepared};
pub use record::{FeedRecord, SkippedRecord};
pub use request::{Answer, Body, CallContext, Failure, OutgoingRequest};
pub use sequence_run::{Next, SequenceRun, StepFailure};

/// The operation that sends a notification. Its argument `text` is the message.
pub const SEND: &str = "send";
/// Largest response that is read, bytes.
pub const RESPONSE_LEN_MAX: usize = 16 * 1024 * 1024;
/// Pages of one run of a feed.
pub const PAGES_MAX: u32 = 1_000;
/// Records that a feed remembers. They are part of the replicated state.
pub const RECORDS_MAX: usize = 50_000;
/// Shortest interval of a feed, milliseconds.
pub const EVERY_MIN_MS: u64 = 30_000;
/// Time for one request without a limit of its own, milliseconds.
pub const TIMEOUT_DEFAULT_MS: u64 = 15_000;
pub const TIMEOUT_MAX_MS: u64 = 120_000;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, crate::SendSync)]
#[serde(deny_unknown_fields)]
pub struct Connector {
    pub name: Arc<str>,
    /// Increases with each change. Calls that are under way continue with the version that they started with.
    pub version: u32,
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub title: Arc<str>,
    /// The key of a person's `contact`, such as `phone`, to which its operation `send` delivers notifications.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reaches: Option<Arc<str>>,
    /// What a connection must state, e.g. the address of the system.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub parameters: BTreeMap<Arc<str>, Parameter>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authentication: Option<Authentication>,
    /// Instead of `authentication`: several ways to log in, the recommended one first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub logins: Vec<Login>,
    /// Beginning of all addresses. `{name}` is replaced with a parameter.
    pub base: Arc<str>,
    /// Headers of all requests. `{name}` is replaced with a parameter.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<Arc<str>, Arc<str>>,
    #[serde(default, skip_serializing_if = "Limits::is_default")]
    pub limits: Limits,
    /// Rules for every response, before those of an operation or a feed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<ErrorRule>,
    /// A request without consequences that shows whether the connection works.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub check: Option<RequestTemplate>,
    /// Expression over the response to `check`, for systems that report errors with status 200: false if the connection does not work.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub check_passed: Option<Arc<str>>,
    /// Definitions in jq for all expressions of the operations.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub functions: Arc<str>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub operations: BTreeMap<Arc<str>, Operation>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub feeds: BTreeMap<Arc<str>, Feed>,
    /// For an access control system: its doors, the records of its people, and its events.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub doors: Option<Arc<DoorsSection>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access: Option<Arc<AccessSection>>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub streams: BTreeMap<Arc<str>, Stream>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Parameter {
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub title: Arc<str>,
    /// `None`: each connection must state it, unless it is optional.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default: Option<Arc<str>>,
    /// Without a value it is null, and a header that names it is left out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub optional: bool,
    /// Its value in the examples.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub example: Option<Arc<str>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Limits {
    /// Requests that run at the same time. More calls wait, so that a slow system does not delay others.
    pub concurrent: u32,
    /// Time for one request, milliseconds.
    pub timeout_ms: u64,
    /// Requests that a gateway starts in one second.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_second: Option<u32>,
    /// Requests that follow each other closely share a TCP connection.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keep_alive: bool,
}

impl Default for Limits {
    fn default() -> Self {
        Self { concurrent: 4, timeout_ms: TIMEOUT_DEFAULT_MS, per_second: None, keep_alive: false }
    }
}

impl Limits {
    fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

/// A request. Expressions are jq; `.` is the input of the call.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RequestTemplate {
    #[serde(default, skip_serializing_if = "Method::is_get")]
    pub method: Method,
    /// A URI template (RFC 6570) that follows the base address. It can also result in a complete address of the same system.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub path: Arc<str>,
    /// Expression that returns the query as an object. Null values are left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub query: Option<Arc<str>>,
    /// `{name}` is replaced with a parameter, a field of the input or one of `prepare`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<Arc<str>, Arc<str>>,
    /// Expression that returns the body.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "BodyEncoding::is_json")]
    pub encoding: BodyEncoding,
    /// How the response is read. `None`: as its type says, JSON or text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub decode: Option<Decoding>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Method {
    #[default]
    Get,
    Post,
    Put,
    Patch,
    Delete,
    /// Reads, for CalDAV (RFC 3253).
    Report,
    /// Reads, for WebDAV (RFC 4918).
    Propfind,
}

impl Method {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Patch => "PATCH",
            Self::Delete => "DELETE",
            Self::Report => "REPORT",
            Self::Propfind => "PROPFIND",
        }
    }
    fn is_get(&self) -> bool {
        *self == Self::Get
    }
    /// Whether requests with this method change nothing.
    pub fn is_read(self) -> bool {
        matches!(self, Self::Get | Self::Report | Self::Propfind)
    }
    /// Whether a request with this method can be one that only reads: many products search with POST.
    pub fn can_read(self) -> bool {
        self.is_read() || self == Self::Post
    }
    /// Whether HTTP defines that a second request has no further effect.
    pub fn is_idempotent(self) -> bool {
        !matches!(self, Self::Post | Self::Patch)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum BodyEncoding {
    #[default]
    Json,
    Form,
    /// The expression returns text, e.g. XML or iCalendar. Set the header `content-type`.
    Text,
}

impl BodyEncoding {
    fn is_json(&self) -> bool {
        *self == Self::Json
    }
}

/// Responses that need more than their type to be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Decoding {
    Xml,
    /// iCalendar, or XML that contains it.
    Icalendar,
    /// JSON of OData 2, in the form of OData 4.
    Odata,
}

/// Something that flows can call: `call: CONNECTION.OPERATION`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Operation {
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub title: Arc<str>,
    /// JSON Schema of the arguments.
    #[serde(default = "any_object")]
    pub with: Value,
    /// Requests before the actual one, e.g. for a token against forged requests. Their cookies are sent with the later requests.
    #[serde(default, skip_serializing_if = "Vec::is_empty", with = "crate::encoding::one_or_list")]
    pub prepare: Vec<Preparation>,
    pub request: RequestTemplate,
    /// Required for POST and PATCH. The default for other methods is `safe`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub idempotency: Option<Idempotency>,
    /// How long the system remembers the key of `idempotency`. ISO 8601 duration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_lifetime: Option<Arc<str>>,
    /// The operation opens a door: it is sent at most once, and never late.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub opens: bool,
    /// Expression that returns the result of the call; `.` is the body of the response. `None`: the body.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub response: Option<Arc<str>>,
    /// JSON Schema of the result.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub result: Value,
    /// Responses to the request, or to `prepare`, that are errors of a particular type. The first rule that fits applies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<ErrorRule>,
    /// Recorded calls, for `spalla connector test` and for flow tests.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub examples: Vec<Example>,
}

impl Operation {
    /// Whether it changes nothing in the other system.
    pub fn is_read(&self) -> bool {
        self.request.method.is_read() && !self.opens
    }
    /// Whether it can send a notification to one person.
    pub fn can_reach_people(&self) -> bool {
        let required = self.with.get("required").and_then(Value::as_array).unwrap_or_default();
        let has_arguments = required.len() == 2 && ["to", "text"].iter().all(|name| required.contains(&Value::from(*name)));
        has_arguments && !self.opens
    }
    /// Its own rules that end a call with an error.
    pub fn error_rules(&self) -> impl Iterator<Item = &ErrorRule> {
        self.prepare.iter().flat_map(|preparation| &preparation.refuses).chain(&self.errors)
    }
    /// What may happen after a response was lost.
    pub fn idempotency(&self) -> &Idempotency {
        match &self.idempotency {
            _ if self.opens => &Idempotency::None,
            Some(declared) => declared,
            None => &Idempotency::Safe,
        }
    }
}

fn any_object() -> Value {
    Value::object([("type", Value::from("object"))])
}

/// What the gateway does if it does not know whether a request was carried out.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Idempotency {
    /// It sends the request again: a second one has no further effect.
    Safe,
    /// It sends the request again. The system recognises it by the key in this header.
    Key(Arc<str>),
    /// It looks whether the system has the result, and sends the request again only if not.
    Lookup(Lookup),
    /// It never sends the request again. The flow receives the error `unknown-outcome`.
    None,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lookup {
    pub request: RequestTemplate,
    /// Expression over the body of the response: what the system has, in the form of the response to the original request. Null: nothing.
    pub found: Arc<str>,
    /// How long the system can take until a search finds something new. ISO 8601 duration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settle: Option<Arc<str>>,
}

/// Records that the gateway reads regularly. Only changes reach flows and people.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Feed {
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub title: Arc<str>,
    /// ISO 8601 duration.
    pub every: Arc<str>,
    /// Expressions read `$cursor` (null: read everything) and `$page` (null: the first page).
    pub request: RequestTemplate,
    /// Pages that are requested in one minute.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requests_per_minute: Option<u32>,
    /// Responses that are not a page. The first rule that fits applies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<ErrorRule>,
    /// Expression that returns the records of a response, one output each.
    pub records: Arc<str>,
    /// `link` (the header `link`), `odata` (`@odata.nextLink`), `scim` (`$page` is the next start index), or an expression over the
    /// response that returns an address or a value for `$page`; null: this was the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_page: Option<Arc<str>>,
    /// Expression over a record. The next run continues after the greatest value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Arc<str>>,
    /// Expression over the last page: where the next run continues, as the system itself states it. Replaces `cursor`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resume: Option<Arc<str>>,
    /// Expression over a record. Returns what Spalla keeps: an object with an `id`.
    pub map: Arc<str>,
    /// Expression over a record: its id in the other system. One person can have several records.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<Arc<str>>,
    /// Expression over a record: whether it no longer exists, or is no longer active.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleted: Option<Arc<str>>,
    /// Expression over a record: whether it is reported a last time, and then forgotten.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closed: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing: Option<Missing>,
    /// How often everything is read, to find records that are missing. ISO 8601 duration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub full_sync_every: Option<Arc<str>>,
    /// Percentage of the records that can disappear in one run. More need the confirmation of a person.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_deletions_percent: Option<u8>,
    /// The records are people of this mesh. Whoever disappears loses their access.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub into: Option<RecordKind>,
    /// Type of the events that report each change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub emit: Option<Arc<str>>,
    /// Also report the records that the first run finds. Otherwise, only later changes are news.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub emit_existing: bool,
    /// Recorded pages, for `spalla connector test`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub examples: Vec<FeedExample>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum RecordKind {
    Person,
}

/// What it means if a full run no longer finds a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Missing {
    /// As if it were reported as deleted: a person has left, whatever other feeds list.
    Delete,
    /// It has only left the query: no event reports it.
    Forget,
}

#[cfg(test)]
mod tests;
