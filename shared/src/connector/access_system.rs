//! The keys of a connector for an access control system: `doors` has their commands, `streams` their events and states, and `access` the
//! records of people. All consist of [`Sequence`]s.

use super::{AccessCapabilities, Connector, RequestTemplate};
use crate::device::codes::{CodeTable, Meaning};
use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The stream that reports which doors are online.
pub const STATUS_STREAM: &str = "status";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DoorsSection {
    /// The profile that its doors get by default.
    pub door_profile: Arc<str>,
    /// JSON Schema of the id of a door in the system. Its `title` explains where to find it.
    pub door_id: Value,
    /// jq functions for all expressions of sequences.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub functions: Arc<str>,
    /// Expression over the body of each response: the code of the error that it reports, or null.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refusal: Option<Arc<str>>,
    /// The `code` of an event, by the event of the profile that it stands for.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub reported_as: CodeTable,
    /// The codes that have no effect, by the reason.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub ignored_codes: CodeTable,
    /// By the name in the profile. Input: `door`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub commands: BTreeMap<Arc<str>, Sequence>,
}

/// `put` and `remove` are repeated as a whole after any failure, so they look before they write.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AccessSection {
    pub limits: AccessCapabilities,
    /// Input: a record.
    pub put: Sequence,
    /// Input: `id`.
    pub remove: Sequence,
    /// Input: `id`. Returns a record, or null.
    pub read: Sequence,
    /// Input: `page`. Returns `records`, each at least with its `id`, and `next`.
    pub list: Sequence,
    /// For a system that accepts only its own QR codes. Input: `id`. Returns a PNG in Base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub qr_code: Option<Sequence>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Stream {
    pub transport: Transport,
    /// For `poll`: ISO 8601 duration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub every: Option<Arc<str>>,
    /// Input: `doors`, `since`, `until` and `cursor`. Returns `events`, `states`, `cursor` and `more`.
    pub read: Sequence,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Transport {
    Poll,
    /// The system responds when it has news.
    LongPoll,
    /// The response to the last step never ends. Each of its JSON parts counts as a response.
    Multipart,
}

/// Requests that build on each other. In its expressions, `.` is the input together with what earlier steps have kept.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Sequence {
    pub steps: Vec<Step>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub returns: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub examples: Vec<SequenceExample>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    /// Expression: the step is skipped if it is false or null.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when: Option<Arc<str>>,
    /// Expression: one request for each output, which is `.item`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub each: Option<Arc<str>>,
    pub request: RequestTemplate,
    /// A POST that changes nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub searches: bool,
    /// Statuses that are no failure here.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tolerate: Vec<u16>,
    /// Expression over the body of the response, which returns fields to add. `$with` has the fields so far.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep: Option<Arc<str>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SequenceExample {
    #[serde(default = "Value::empty_object")]
    pub with: Value,
    /// All requests: `request` is the method and the end of the address; `body`, `status`, `headers` and `response` are optional.
    pub exchanges: Vec<Value>,
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub output: Value,
    /// A part of the text with which the sequence fails.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<Arc<str>>,
}

impl DoorsSection {
    pub fn meaning(&self, code: &str) -> Meaning {
        Meaning::find(&self.reported_as, &self.ignored_codes, code)
    }
}

impl Step {
    pub fn is_write(&self) -> bool {
        !self.searches && !self.request.method.is_read()
    }
}

impl Connector {
    /// `None`: it cannot send people to its system.
    pub fn access_capabilities(&self) -> Option<AccessCapabilities> {
        self.access.as_ref().map(|access| AccessCapabilities { makes_codes: access.qr_code.is_some(), ..access.limits })
    }
}
