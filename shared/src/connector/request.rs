//! Renders the requests of a connector, and reads the responses. Pure: the gateway sends the requests.

use super::compile::placeholders;
use super::{BodyEncoding, CompiledConnector, CompiledLookup, CompiledOperation, CompiledRequest, Meaning, Method};
use crate::expression::{Budget, Expression};
use crate::schema;
use crate::time::Timestamp;
use crate::uri_template;
use crate::value::{Object, Value};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// What an expression may use for each byte of its input, besides the usual budget.
const STEPS_PER_BYTE: u64 = 8;
const BYTES_PER_BYTE: u64 = 32;

/// A request without its credentials.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OutgoingRequest {
    pub method: Method,
    /// Without the query. The gateway must refuse an address of another system than that of `base`.
    pub url: String,
    /// Beginning of the addresses of the system.
    pub base: String,
    pub query: Vec<(Arc<str>, Arc<str>)>,
    pub headers: BTreeMap<Arc<str>, String>,
    pub body: Option<Body>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Body {
    Json(Value),
    Form(Vec<(Arc<str>, Arc<str>)>),
    Text(Arc<str>),
}

/// A response, as expressions read it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Answer {
    pub status: u16,
    /// By name in lower case.
    pub headers: Value,
    /// JSON, or text.
    pub body: Value,
}

impl Answer {
    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }
    pub(super) fn variables(&self, parameters: &Value) -> [(&'static str, Value); 3] {
        [("headers", self.headers.clone()), ("parameters", parameters.clone()), ("status", Value::Int(self.status.into()))]
    }
    pub(super) fn to_value(&self) -> Value {
        Value::object([("status", Value::Int(self.status.into())), ("headers", self.headers.clone()), ("body", self.body.clone())])
    }
}

/// What the requests of one call are rendered from. It is the same for each attempt.
#[derive(Clone, Debug)]
pub struct CallContext {
    /// Identifies the call.
    pub key: Arc<str>,
    pub issued_at: Timestamp,
    pub parameters: Value,
    pub with: Value,
    /// What was kept of the preparing request.
    pub prepared: Value,
}

/// A response that is not a result.
#[derive(Clone, Debug, PartialEq)]
pub enum Failure {
    /// The connector declares this response as an error of this type.
    Declared(Arc<str>),
    /// The connector declares what this response means for the gateway.
    Means(Meaning),
    /// The status is not successful.
    Status,
    /// The connector cannot read the response.
    Unreadable(String),
}

impl CallContext {
    fn variables(&self) -> [(&'static str, Value); 3] {
        let call = Value::object([("key", Value::String(self.key.clone())), ("issuedAt", Value::from(self.issued_at.to_rfc3339()))]);
        [("call", call), ("parameters", self.parameters.clone()), ("prepared", self.prepared.clone())]
    }

    pub(super) fn response_variables(&self, answer: &Answer) -> Vec<(&'static str, Value)> {
        let response = [("with", self.with.clone()), ("status", Value::Int(answer.status.into())), ("headers", answer.headers.clone())];
        self.variables().into_iter().chain(response).collect()
    }

    /// The values for `{name}` in addresses and headers.
    fn fields(&self) -> Value {
        let [call, ..] = self.variables();
        let mut fields = Object::new();
        for source in [&self.parameters, &self.with, &self.prepared] {
            fields.extend(source.as_object().into_iter().flatten().map(|(name, value)| (name.clone(), value.clone())));
        }
        fields.insert("call".into(), call.1);
        Value::Object(Arc::new(fields))
    }
}

impl CompiledConnector {
    /// Without those that name an optional parameter which has no value.
    fn headers(&self, templates: &BTreeMap<Arc<str>, Arc<str>>, fields: &Value) -> Result<BTreeMap<Arc<str>, String>, String> {
        let is_unset = |name: &str| self.connector.is_optional(name) && fields.get(name).is_none();
        let stated = templates.iter().filter(|(_, value)| !placeholders(value).any(is_unset));
        stated.map(|(name, value)| Ok((name.clone(), fill(value, fields)?))).collect()
    }

    /// Renders a request. `fields`: the values for `{name}`. The error says which part of the connector or which argument is wrong.
    pub(super) fn render(
        &self,
        request: &CompiledRequest,
        input: &Value,
        variables: &[(&'static str, Value)],
        fields: &Value,
        parameters: &Value,
    ) -> Result<OutgoingRequest, String> {
        let base = fill(&self.connector.base, parameters)?;
        let mut headers = self.headers(&self.connector.headers, parameters)?;
        headers.extend(self.headers(&request.template.headers, fields)?);
        let path = uri_template::expand(&request.template.path, fields)?;
        let url = if path.starts_with("http://") || path.starts_with("https://") { path } else { join_url(&base, &path) };
        let query = match &request.query {
            Some(query) => pairs("query", &evaluate("query", query, input, variables)?)?,
            None => Vec::new(),
        };
        let body = match &request.body {
            None => None,
            Some(body) => {
                let body = evaluate("body", body, input, variables)?;
                Some(match (request.template.encoding, body) {
                    (BodyEncoding::Json, body) => Body::Json(body),
                    (BodyEncoding::Form, body) => Body::Form(pairs("body", &body)?),
                    (BodyEncoding::Text, body) => Body::Text(body.to_text()),
                })
            }
        };
        Ok(OutgoingRequest { method: request.template.method, url, base, query, headers, body })
    }

    /// The request that shows whether a connection works. `None`: the connector declares none.
    pub fn check_request(&self, parameters: &Value) -> Option<Result<OutgoingRequest, String>> {
        let check = self.check.as_ref()?;
        let call = CallContext {
            key: "check".into(),
            issued_at: Timestamp::default(),
            parameters: parameters.clone(),
            with: Value::Null,
            prepared: Value::Null,
        };
        Some(self.call_request(check, &call))
    }

    /// Whether this response to `check` shows that the connection works.
    pub fn has_passed(&self, answer: &Answer, parameters: &Value) -> Result<bool, String> {
        let judges_status = self.check_passed.iter().flat_map(Expression::variables).any(|name| name == "status");
        if answer.status == 401 || !answer.is_success() && !judges_status || self.common_error(answer, parameters).is_some() {
            return Ok(false);
        }
        let (Some(passed), Some(check)) = (&self.check_passed, &self.check) else { return Ok(true) };
        let answer = check.decode(answer)?;
        Ok(evaluate("check_passed", passed, &answer.body, &answer.variables(parameters))?.is_truthy())
    }

    pub fn call_request(&self, request: &CompiledRequest, call: &CallContext) -> Result<OutgoingRequest, String> {
        self.render(request, &call.with, &call.variables(), &call.fields(), &call.parameters)
    }
}

impl CompiledOperation {
    /// Checks the arguments of a call. The error names the argument.
    pub fn check_arguments(&self, with: &Value) -> Result<(), String> {
        schema::validate(&self.operation.with, with).map_err(|violations| {
            let list: Vec<String> = violations.iter().map(ToString::to_string).collect();
            list.join("; ")
        })
    }

    /// The result that the flow receives.
    pub fn result(&self, answer: &Answer, call: &CallContext) -> Result<Value, Failure> {
        self.check_common_errors(answer, call)?;
        let answer = self.request.decode(answer).map_err(Failure::Unreadable)?;
        let variables = call.response_variables(&answer);
        self.check_errors(&answer, &variables)?;
        self.output(&answer.body, &variables)
    }

    /// What the rule that fits this response says to people.
    pub fn message(&self, answer: &Answer, call: &CallContext) -> Option<&str> {
        let own = || self.errors.own(&*self.request.decode(answer).ok()?, &call.response_variables(answer)).ok()?;
        self.errors.common(answer, &call.parameters).or_else(own)?.message.as_deref()
    }

    /// What `explanation` of the rule that fits this response returns.
    pub fn explanation(&self, answer: &Answer, call: &CallContext) -> Option<String> {
        self.check_common_errors(answer, call).ok()?;
        let answer = self.request.decode(answer).ok()?;
        let variables = call.response_variables(&answer);
        self.errors.find_own(&answer, &variables).ok()??.explain(&answer.body, &variables)
    }

    pub(super) fn check_common_errors(&self, answer: &Answer, call: &CallContext) -> Result<(), Failure> {
        self.errors.common(answer, &call.parameters).map_or(Ok(()), |rule| Err(rule.failure()))
    }

    pub(super) fn check_errors(&self, answer: &Answer, variables: &[(&'static str, Value)]) -> Result<(), Failure> {
        match self.errors.own(answer, variables).map_err(Failure::Unreadable)? {
            Some(rule) => Err(rule.failure()),
            None if answer.is_success() => Ok(()),
            None => Err(Failure::Status),
        }
    }

    fn output(&self, body: &Value, variables: &[(&'static str, Value)]) -> Result<Value, Failure> {
        let result = self.response.as_ref().map_or_else(|| Ok(body.clone()), |response| evaluate("response", response, body, variables));
        result.and_then(|result| self.checked(result)).map_err(Failure::Unreadable)
    }

    pub(super) fn checked(&self, result: Value) -> Result<Value, String> {
        if !self.operation.result.is_null()
            && let Err(violations) = schema::validate(&self.operation.result, &result)
        {
            let list: Vec<String> = violations.iter().map(ToString::to_string).collect();
            return Err(format!("the result does not fit `result` of the connector: {}", list.join("; ")));
        }
        Ok(result)
    }

    /// The result, if `answer` to a lookup shows that an earlier request was carried out.
    pub fn found(&self, lookup: &CompiledLookup, answer: &Answer, call: &CallContext) -> Result<Option<Value>, Failure> {
        match self.check_common_errors(answer, call) {
            Ok(()) | Err(Failure::Declared(_)) if answer.status == 404 => return Ok(None),
            checked => checked?,
        }
        if !answer.is_success() {
            return Err(Failure::Status);
        }
        let answer = lookup.request.decode(answer).map_err(Failure::Unreadable)?;
        let variables = call.response_variables(&answer);
        let found = match &lookup.found {
            Some(found) => evaluate("found", found, &answer.body, &variables).map_err(Failure::Unreadable)?,
            None => answer.body.clone(),
        };
        if found.is_truthy() { self.output(&found, &variables).map(Some) } else { Ok(None) }
    }
}

pub(super) fn evaluate(what: &str, expression: &Expression, input: &Value, variables: &[(&'static str, Value)]) -> Result<Value, String> {
    Ok(outputs(what, expression, input, variables, 1)?.pop().unwrap_or_default())
}

/// The first `count` outputs. The gateway evaluates them outside the log, so the budget can grow with the input.
pub(super) fn outputs(
    what: &str,
    expression: &Expression,
    input: &Value,
    variables: &[(&'static str, Value)],
    count: usize,
) -> Result<Vec<Value>, String> {
    let (usual, size) = (Budget::per_evaluation(), input.size() as u64);
    let budget = Budget { steps: usual.steps + size * STEPS_PER_BYTE, bytes: usual.bytes + size * BYTES_PER_BYTE };
    expression.eval_large(input, variables, budget, count).map_err(|error| format!("`{what}` of the connector failed: {error}"))
}

/// Replaces `{name}` and `{outer.inner}` with the text of a field, without encoding it.
pub(super) fn fill(template: &str, fields: &Value) -> Result<String, String> {
    let mut filled = String::with_capacity(template.len());
    let mut rest = template;
    while let Some((text, after)) = rest.split_once('{') {
        let (name, after) = after.split_once('}').ok_or_else(|| format!("a brace in `{template}` is not closed"))?;
        let value = uri_template::field(fields, name).ok_or_else(|| format!("`{name}` in `{template}` has no value"))?;
        filled += text;
        let value = value.to_text();
        // People copy addresses with a final slash.
        filled += if after.starts_with('/') && value.contains("://") { value.trim_end_matches('/') } else { &*value };
        rest = after;
    }
    Ok(filled + rest)
}

fn join_url(base: &str, path: &str) -> String {
    if path.is_empty() || path.starts_with('?') {
        return format!("{base}{path}");
    }
    format!("{}/{}", base.trim_end_matches('/'), path.trim_start_matches('/'))
}

/// Names with their text, as in a query string or in headers.
type Pairs = Vec<(Arc<str>, Arc<str>)>;

/// The fields of an object as name and text. A list yields one pair per item; null values are left out.
fn pairs(what: &str, fields: &Value) -> Result<Pairs, String> {
    let Some(object) = fields.as_object() else {
        return Err(format!("`{what}` of the connector must return an object, not {}", fields.type_name()));
    };
    let mut pairs = Vec::new();
    for (name, value) in object {
        let items = value.as_array().unwrap_or(std::slice::from_ref(value));
        pairs.extend(items.iter().filter(|item| !item.is_null()).map(|item| (name.clone().into(), item.to_text())));
    }
    Ok(pairs)
}
