//! Checks a connector and parses its expressions. Reports everything that is wrong with it.

pub(super) mod sequences;

use super::{
    Connector, EVERY_MIN_MS, ErrorRule, Feed, Idempotency, Lookup, Method, Operation, RecordKind, RequestTemplate, TIMEOUT_MAX_MS,
};
use crate::event::is_reserved;
use crate::expression::Expression;
use crate::json_pointer::join;
use crate::schema;
use crate::semantics::{CONNECTIONS, CONNECTOR_RULES, CONNECTOR_STEPS};
use crate::time::parse_duration_ms;
use crate::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Longest wait before a lookup, milliseconds.
const SETTLE_MAX_MS: u64 = 10 * 60_000;
pub(super) const REQUEST_VARIABLES: [&str; 3] = ["call", "parameters", "prepared"];
pub(super) const RESPONSE_VARIABLES: [&str; 6] = ["call", "headers", "parameters", "prepared", "status", "with"];
const ANSWER_VARIABLES: [&str; 3] = ["headers", "parameters", "status"];
const FEED_VARIABLES: [&str; 5] = ["cursor", "now", "page", "parameters", "zone"];
const PAGE_VARIABLES: [&str; 7] = ["cursor", "headers", "now", "page", "parameters", "status", "zone"];

/// A mistake in a connector or a connection, with the JSON pointer to it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{pointer}: {problem}")]
pub struct ConnectorError {
    pub pointer: String,
    pub problem: String,
}

/// A connector with its parsed expressions.
#[derive(Clone, Debug)]
pub struct CompiledConnector {
    pub connector: Arc<Connector>,
    /// The logins that request a token, by slot.
    pub logins: BTreeMap<Arc<str>, CompiledLogin>,
    pub(super) errors: Rules,
    pub check: Option<CompiledRequest>,
    pub(super) check_passed: Option<Expression>,
    pub operations: BTreeMap<Arc<str>, CompiledOperation>,
    pub feeds: BTreeMap<Arc<str>, CompiledFeed>,
    pub sequences: sequences::Sequences,
}

#[derive(Clone, Debug)]
pub struct CompiledRequest {
    pub template: RequestTemplate,
    pub(super) query: Option<Expression>,
    pub(super) body: Option<Expression>,
}

#[derive(Clone, Debug)]
pub struct CompiledOperation {
    pub operation: Operation,
    pub request: CompiledRequest,
    pub prepare: Vec<CompiledPreparation>,
    pub lookup: Option<CompiledLookup>,
    pub(super) response: Option<Expression>,
    pub(super) errors: Rules,
    pub key_lifetime_ms: Option<u64>,
}

#[derive(Clone, Debug)]
pub struct CompiledPreparation {
    pub request: CompiledRequest,
    pub(super) keep: Option<Expression>,
    pub(super) done: Option<Expression>,
    pub(super) refuses: Vec<CompiledRule>,
}

#[derive(Clone, Debug)]
pub struct CompiledLookup {
    pub request: CompiledRequest,
    pub(super) found: Option<Expression>,
    /// How long the system can take until a search finds something new, milliseconds.
    pub settle_ms: u64,
}

#[derive(Clone, Debug)]
pub struct CompiledFeed {
    pub feed: Feed,
    pub request: CompiledRequest,
    pub every_ms: u64,
    pub full_sync_every_ms: Option<u64>,
    pub(super) records: Option<Expression>,
    pub(super) next_page: Option<Expression>,
    pub(super) cursor: Option<Expression>,
    pub(super) resume: Option<Expression>,
    pub(super) map: Option<Expression>,
    pub(super) deleted: Option<Expression>,
    pub(super) key: Option<Expression>,
    pub(super) closed: Option<Expression>,
    pub(super) errors: Rules,
}

#[derive(Clone, Debug)]
pub struct CompiledLogin {
    pub(super) request: CompiledRequest,
    pub(super) token: Option<Expression>,
    pub lifetime_ms: u64,
}

#[derive(Clone, Debug)]
pub(super) struct CompiledRule {
    pub when: Expression,
    pub explanation: Option<Expression>,
    pub rule: ErrorRule,
}

/// The rules of the connector, and those of one operation or feed.
#[derive(Clone, Debug, Default)]
pub(super) struct Rules {
    pub common: Vec<CompiledRule>,
    pub own: Vec<CompiledRule>,
}

impl CompiledConnector {
    pub fn new(connector: &Connector) -> Result<Self, Vec<ConnectorError>> {
        let mut checker = Checker::default();
        if let Some(name) = unknown_parameter(connector, &connector.base) {
            checker.report("/base", format!("`{{{name}}}` is not a parameter; declare it under `parameters`"));
        }
        if let Some(name) = placeholders(&connector.base).find(|name| connector.is_optional(name)) {
            checker.report("/base", format!("`{{{name}}}` is optional, but the address needs it; give it a `default` instead"));
        }
        let logins = checker.logins(connector);
        let errors = Rules { common: checker.rules("/errors", &connector.errors, &ANSWER_VARIABLES), own: Vec::new() };
        checker.common_rules = errors.clone();
        checker.headers("/headers", &connector.headers);
        for (name, value) in &connector.headers {
            if let Some(unknown) = unknown_parameter(connector, value) {
                checker.report(&join("/headers", name), format!("`{{{unknown}}}` is not a parameter; declare it under `parameters`"));
            }
        }
        if !(1_000..=TIMEOUT_MAX_MS).contains(&connector.limits.timeout_ms) || !(1..=64).contains(&connector.limits.concurrent) {
            checker.report("/limits", format!("`timeout_ms` must be 1000 to {TIMEOUT_MAX_MS}, and `concurrent` 1 to 64"));
        }
        if connector.reaches.is_some() && !connector.operations.get(super::SEND).is_some_and(Operation::can_reach_people) {
            checker.report("/reaches", "needs an operation `send` that requires exactly `to` and `text`, without `opens`".into());
        }
        let check = connector.check.as_ref().map(|check| {
            if !check.method.can_read() {
                checker.report("/check/method", "a check must not change anything; use GET, or POST for a search".into());
            }
            checker.request("/check", check, &REQUEST_VARIABLES)
        });
        let check_passed = checker.expression("/check_passed", connector.check_passed.as_ref(), &ANSWER_VARIABLES);
        let operations = checker.operations(connector);
        let feeds = connector.feeds.iter().map(|(name, feed)| (name.clone(), checker.feed(&join("/feeds", name), feed))).collect();
        let sequences = sequences::compile(&mut checker, connector);
        if checker.errors.is_empty() {
            Ok(Self { connector: Arc::new(connector.clone()), logins, errors, check, check_passed, operations, feeds, sequences })
        } else {
            Err(checker.errors)
        }
    }

    pub fn operation(&self, name: &str) -> Option<&CompiledOperation> {
        self.operations.get(name)
    }

    /// The version for what the names of its keys do not show: keys and variables that earlier versions knew only in other places.
    pub fn semantics(&self) -> u32 {
        let has_steps =
            |operation: &Operation| operation.prepare.len() > 1 || operation.examples.iter().any(|example| example.prepare.len() > 1);
        if !self.connector.functions.is_empty() || self.connector.operations.values().any(has_steps) {
            return CONNECTOR_STEPS;
        }
        let reads_more = |expression: &Option<Expression>, known: &[&str]| {
            expression.iter().flat_map(Expression::variables).any(|name| !known.contains(&name.as_str()))
        };
        let is_new_operation = |operation: &CompiledOperation| {
            operation.prepare.iter().any(|preparation| reads_more(&preparation.keep, &[]))
                || operation.operation.examples.iter().any(|example| !example.headers.is_null())
        };
        let is_new_feed = |feed: &CompiledFeed| {
            feed.key.is_some()
                || !feed.feed.errors.is_empty()
                || feed
                    .feed
                    .examples
                    .iter()
                    .any(|example| example.status.is_some() || example.error.is_some() || !example.request.is_null())
                || [&feed.request.query, &feed.request.body].iter().any(|one| reads_more(one, &["cursor", "now", "page", "parameters"]))
                || [&feed.records, &feed.cursor, &feed.resume, &feed.map, &feed.deleted]
                    .iter()
                    .any(|one| reads_more(one, &["headers", "parameters"]))
                || reads_more(&feed.next_page, &["headers", "page", "parameters"])
        };
        let is_new = !self.connector.errors.is_empty()
            || reads_more(&self.check_passed, &[])
            || self.operations.values().any(is_new_operation)
            || self.feeds.values().any(is_new_feed);
        if is_new { CONNECTOR_RULES } else { CONNECTIONS }
    }
}

impl Connector {
    pub(super) fn is_optional(&self, parameter: &str) -> bool {
        self.parameters.get(parameter).is_some_and(|parameter| parameter.optional && parameter.default.is_none())
    }
}

/// The first `{name}` in `text` that is not a parameter.
pub(super) fn unknown_parameter<'t>(connector: &Connector, text: &'t str) -> Option<&'t str> {
    placeholders(text).find(|name| !connector.parameters.contains_key(*name))
}

pub(super) fn placeholders(text: &str) -> impl Iterator<Item = &str> {
    text.split('{').skip(1).filter_map(|part| part.split('}').next())
}

#[derive(Default)]
pub(super) struct Checker {
    errors: Vec<ConnectorError>,
    common_rules: Rules,
    /// Precedes each expression.
    functions: Arc<str>,
}

impl Checker {
    pub(super) fn report(&mut self, pointer: &str, problem: String) {
        self.errors.push(ConnectorError { pointer: pointer.into(), problem });
    }

    /// `None` if there is none, or if it has an error.
    pub(super) fn expression(&mut self, pointer: &str, source: Option<&Arc<str>>, variables: &[&str]) -> Option<Expression> {
        match Expression::parse_after(&self.functions, source?) {
            Ok(expression) => {
                if let Some(unknown) = expression.variables().iter().find(|name| !variables.contains(&name.as_str())) {
                    self.report(pointer, format!("unknown variable `${unknown}`; available are ${}", variables.join(", $")));
                }
                Some(expression)
            }
            Err(error) => {
                self.report(pointer, error.to_string());
                None
            }
        }
    }

    pub(super) fn duration(&mut self, pointer: &str, text: &str) -> u64 {
        parse_duration_ms(text).unwrap_or_else(|| {
            self.report(pointer, format!("`{text}` is not an ISO 8601 duration; write e.g. PT5M"));
            0
        })
    }

    fn headers(&mut self, pointer: &str, headers: &BTreeMap<Arc<str>, Arc<str>>) {
        if let Some(name) = headers.keys().find(|name| ["authorization", "cookie", "host"].contains(&name.to_ascii_lowercase().as_str())) {
            self.report(
                &join(pointer, name),
                format!("`{name}` cannot be set here; use `authentication`, which keeps secrets out of files"),
            );
        }
    }

    pub(super) fn request(&mut self, pointer: &str, template: &RequestTemplate, variables: &[&str]) -> CompiledRequest {
        self.headers(&join(pointer, "headers"), &template.headers);
        if template.body.is_some() && template.method == Method::Get {
            self.report(&join(pointer, "body"), "a GET request has no body; set `method`".into());
        }
        let query = self.expression(&join(pointer, "query"), template.query.as_ref(), variables);
        let body = self.expression(&join(pointer, "body"), template.body.as_ref(), variables);
        CompiledRequest { template: template.clone(), query, body }
    }

    fn operations(&mut self, connector: &Connector) -> BTreeMap<Arc<str>, CompiledOperation> {
        self.functions = connector.functions.clone();
        let errors_before = self.errors.len();
        self.expression("/functions", Some(&".".into()), &REQUEST_VARIABLES[..2]);
        // Otherwise every expression would repeat the mistake.
        let checked = if self.errors.len() > errors_before { &BTreeMap::new() } else { &connector.operations };
        let compile = |(name, operation): (&Arc<str>, &Operation)| (name.clone(), self.operation(&join("/operations", name), operation));
        let operations = checked.iter().map(compile).collect();
        self.functions = Arc::default();
        operations
    }

    pub(super) fn operation(&mut self, at: &str, operation: &Operation) -> CompiledOperation {
        for violation in schema::check(&operation.with).err().unwrap_or_default() {
            self.report(&format!("{at}/with{}", violation.pointer), violation.message);
        }
        let request = self.request(&join(at, "request"), &operation.request, &REQUEST_VARIABLES);
        if operation.idempotency.is_none() && !operation.request.method.is_idempotent() && !operation.opens {
            let method = operation.request.method.as_str();
            let problem = format!(
                "`idempotency` is missing: state what happens if the response to a {method} request is lost. `none`: the flow receives an error; \
                 `{{ key: HEADER }}`: the system recognises repetitions; `{{ lookup: … }}`: Spalla looks before it repeats; `safe`: it can be repeated"
            );
            self.report(at, problem);
        }
        let prepare = self.preparations(at, &operation.prepare);
        let lookup = match operation.idempotency() {
            Idempotency::Lookup(lookup) => Some(self.lookup(&join(at, "idempotency/lookup"), lookup, operation)),
            _ => None,
        };
        let errors = Rules { own: self.rules(&join(at, "errors"), &operation.errors, &RESPONSE_VARIABLES), ..self.common_rules.clone() };
        for violation in schema::check(&operation.result).err().filter(|_| !operation.result.is_null()).unwrap_or_default() {
            self.report(&format!("{at}/result{}", violation.pointer), violation.message);
        }
        let key_lifetime_ms = operation.key_lifetime.as_ref().map(|lifetime| self.duration(&join(at, "key_lifetime"), lifetime));
        if key_lifetime_ms.is_some() && !matches!(operation.idempotency(), Idempotency::Key(_)) {
            self.report(&join(at, "key_lifetime"), "it needs `idempotency: { key: HEADER }`".into());
        }
        let response = self.expression(&join(at, "response"), operation.response.as_ref(), &RESPONSE_VARIABLES);
        CompiledOperation { operation: operation.clone(), request, prepare, lookup, response, errors, key_lifetime_ms }
    }

    fn lookup(&mut self, at: &str, lookup: &Lookup, operation: &Operation) -> CompiledLookup {
        if !lookup.request.method.can_read() {
            self.report(&join(at, "request/method"), "a lookup must not change anything; use GET, or POST for a search".into());
        }
        let texts = [Some(&lookup.request.path), lookup.request.query.as_ref(), lookup.request.body.as_ref()];
        let names = |word: &str| texts.iter().flatten().any(|text| text.contains(word));
        let required = operation.with.get("required").and_then(Value::as_array).unwrap_or_default();
        if !names("call.key") && !lookup.found.contains("$call.key") && !required.iter().filter_map(Value::as_str).any(names) {
            let problem = "it would find the result of another call: use `$call.key`, which the original request must contain, or a required argument";
            self.report(at, problem.into());
        }
        let settle_ms = lookup.settle.as_ref().map_or(0, |settle| self.duration(&join(at, "settle"), settle));
        if settle_ms > SETTLE_MAX_MS {
            self.report(&join(at, "settle"), "at most PT10M; use `idempotency: none` if a search finds new entries later than that".into());
        }
        CompiledLookup {
            request: self.request(&join(at, "request"), &lookup.request, &REQUEST_VARIABLES),
            found: self.expression(&join(at, "found"), Some(&lookup.found), &RESPONSE_VARIABLES),
            settle_ms,
        }
    }

    fn feed(&mut self, at: &str, feed: &Feed) -> CompiledFeed {
        if !feed.request.method.can_read() {
            self.report(&join(at, "request/method"), "a feed only reads; use GET, or POST for a search".into());
        }
        let every_ms = self.duration(&join(at, "every"), &feed.every);
        if every_ms < EVERY_MIN_MS {
            self.report(&join(at, "every"), format!("at least PT{}S", EVERY_MIN_MS / 1_000));
        }
        let full_sync_every_ms = feed.full_sync_every.as_ref().map(|every| self.duration(&join(at, "full_sync_every"), every));
        match (&feed.into, &feed.emit) {
            (Some(RecordKind::Person), None) => {
                if feed.closed.is_some() || feed.missing == Some(super::Missing::Forget) {
                    self.report(at, "`closed` and `missing: forget` need `emit`: people who are forgotten would keep their access".into());
                }
                for (key, is_missing, why) in [
                    ("deleted", feed.deleted.is_none(), "whoever leaves must lose their access"),
                    ("full_sync_every", feed.full_sync_every.is_none(), "people who were removed from the system would keep their access"),
                    ("max_deletions_percent", feed.max_deletions_percent.is_none(), "a faulty response could lock everyone out"),
                ] {
                    if is_missing {
                        self.report(at, format!("`{key}` is required with `into: person`: {why}"));
                    }
                }
            }
            (None, Some(kind)) if is_reserved(kind) => {
                self.report(
                    &join(at, "emit"),
                    format!("`{kind}` is reserved for devices and flows; use a name of your own, e.g. `ticket.changed`"),
                );
            }
            (None, Some(_)) => {}
            _ => self.report(at, "a feed needs either `into: person` or `emit: TYPE`".into()),
        }
        let next_page = match feed.next_page.as_deref() {
            None | Some("link" | "odata" | "scim") => None,
            Some(_) => self.expression(&join(at, "next_page"), feed.next_page.as_ref(), &PAGE_VARIABLES),
        };
        CompiledFeed {
            feed: feed.clone(),
            request: self.request(&join(at, "request"), &feed.request, &FEED_VARIABLES),
            every_ms,
            full_sync_every_ms,
            records: self.expression(&join(at, "records"), Some(&feed.records), &PAGE_VARIABLES),
            next_page,
            cursor: self.expression(&join(at, "cursor"), feed.cursor.as_ref(), &PAGE_VARIABLES),
            resume: self.expression(&join(at, "resume"), feed.resume.as_ref(), &PAGE_VARIABLES),
            map: self.expression(&join(at, "map"), Some(&feed.map), &PAGE_VARIABLES),
            deleted: self.expression(&join(at, "deleted"), feed.deleted.as_ref(), &PAGE_VARIABLES),
            key: self.expression(&join(at, "key"), feed.key.as_ref(), &PAGE_VARIABLES),
            closed: self.expression(&join(at, "closed"), feed.closed.as_ref(), &PAGE_VARIABLES),
            errors: Rules { own: self.rules(&join(at, "errors"), &feed.errors, &PAGE_VARIABLES), ..self.common_rules.clone() },
        }
    }
}
