//! Reads the pages of a feed: what changed, and where the next page and the next run start.

use super::booking;
use super::decode::View;
use super::record::without_repetitions;
use super::request::{Answer, OutgoingRequest, evaluate, outputs};
use super::{CompiledConnector, CompiledFeed, ErrorRule, Failure, FeedRecord, RECORDS_MAX, SkippedRecord};
use crate::expression::{Budget, Expression, Variables};
use crate::time::Timestamp;
use crate::value::Value;
use std::sync::Arc;

/// Where a run of a feed is.
#[derive(Clone, Debug, Default)]
pub struct PageContext {
    pub parameters: Value,
    /// Null: everything is read.
    pub cursor: Value,
    /// Null: the first page.
    pub page: Value,
    pub now: Timestamp,
    /// IANA name of the time zone for times without one.
    pub zone: Arc<str>,
}

impl PageContext {
    fn variables(&self) -> Vec<(&'static str, Value)> {
        vec![
            ("cursor", self.cursor.clone()),
            ("now", Value::from(self.now.to_rfc3339())),
            ("page", self.page.clone()),
            ("parameters", self.parameters.clone()),
            ("zone", Value::String(self.zone.clone())),
        ]
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct FeedPage {
    pub records: Vec<FeedRecord>,
    pub skipped: Vec<SkippedRecord>,
    /// The id, which can be empty, and the full name of each person who has left.
    pub leavers: Vec<(Arc<str>, Arc<str>)>,
    /// An address, or the next value for `$page`. Null: this was the last page.
    pub next: Value,
    /// The greatest cursor of the page, or the token for the next run. Null: none.
    pub cursor: Value,
}

impl FeedPage {
    /// Leaves out the records for which the filter of a connection is not true, as if the system did not list them.
    pub fn filter(&mut self, filter: &str) -> Result<(), String> {
        let filter = Expression::parse(filter).map_err(|error| format!("the filter of the connection is not valid: {error}"))?;
        self.records.retain(|record| match record.data.as_ref().map(|data| filter.eval(data, &[], &mut Budget::default())) {
            None => true,
            Some(Ok(result)) => result.is_truthy(),
            Some(Err(_)) => {
                self.skipped
                    .push(SkippedRecord { name: record.name().clone(), problem: "the filter of the connection fails for it".into() });
                false
            }
        });
        Ok(())
    }
}

/// A response that is not a page.
#[derive(Clone, Debug, PartialEq)]
pub struct FeedFailure {
    pub failure: Failure,
    /// Of the rule that has recognised it.
    pub message: Option<Arc<str>>,
}

impl From<String> for FeedFailure {
    fn from(problem: String) -> Self {
        Self { failure: Failure::Unreadable(problem), message: None }
    }
}

impl From<&ErrorRule> for FeedFailure {
    fn from(rule: &ErrorRule) -> Self {
        Self { failure: rule.failure(), message: rule.message.clone() }
    }
}

impl CompiledConnector {
    pub fn page_request(&self, feed: &CompiledFeed, context: &PageContext) -> Result<OutgoingRequest, String> {
        let variables = context.variables();
        let mut request = self.render(&feed.request, &Value::Null, &variables, &context.parameters, &context.parameters)?;
        // The address of a page contains its whole query. Some systems also state an address for the next run.
        let next = if context.page.is_null() && feed.feed.resume.is_some() { &context.cursor } else { &context.page };
        let is_link = matches!(feed.feed.next_page.as_deref(), Some("link" | "odata"));
        if let Some(address) = next.as_str().filter(|next| is_address(next) || is_link && (next.starts_with('/') || next.contains('?'))) {
            request.url = resolve(&request.url, address);
            request.query.clear();
        }
        Ok(request)
    }
}

impl CompiledFeed {
    /// A record that cannot be read is skipped: the others must still arrive.
    pub fn read(&self, answer: &Answer, context: &PageContext) -> Result<FeedPage, FeedFailure> {
        if let Some(rule) = self.errors.common(answer, &context.parameters) {
            return Err(rule.into());
        }
        let (zone, has_bookings) = (booking::zone(&context.zone), self.feed.emit.as_deref() == Some(booking::EVENT));
        let zone = if has_bookings { zone? } else { zone.unwrap_or(jiff::tz::TimeZone::UTC) };
        // Before it is decoded, because a page can also be valid XML.
        if answer.is_success() && answer.body.as_str().is_some_and(begins_as_page) {
            check_content(answer)?;
        }
        let answer = &*self.request.decode_in(answer, &View::new(zone.clone(), context.now))?;
        let mut variables = context.variables();
        variables.extend(answer.variables(&context.parameters));
        if answer.is_success() {
            check_content(answer)?;
        }
        if let Some(rule) = self.errors.own(answer, &variables)? {
            return Err(rule.into());
        }
        if !answer.is_success() {
            return Err(FeedFailure { failure: Failure::Status, message: None });
        }
        let records = match &self.records {
            Some(records) => outputs("records", records, &answer.body, &variables, RECORDS_MAX + 1)?,
            None => Vec::new(),
        };
        if records.len() > RECORDS_MAX {
            return Err(format!("a page has more than {RECORDS_MAX} records; limit the query").into());
        }
        let mut page = FeedPage { next: self.next(answer, &variables)?, ..FeedPage::default() };
        for record in &records {
            page.leavers.extend(self.leaver(record, &variables).unwrap_or_default());
            match self.record(record, &variables).and_then(|record| if has_bookings { booking::in_utc(record, &zone) } else { Ok(record) })
            {
                Ok(record) => {
                    // Records without a time are new in some systems; they do not move the cursor back.
                    if is_greater(&record.cursor, &page.cursor) {
                        page.cursor = record.cursor.clone();
                    }
                    page.records.push(record);
                }
                Err(skipped) => page.skipped.push(skipped),
            }
        }
        page.records = without_repetitions(page.records);
        if let Some(resume) = &self.resume {
            page.cursor = evaluate("resume", resume, &answer.body, &variables)?;
        }
        Ok(page)
    }

    fn next(&self, answer: &Answer, variables: &Variables<'static>) -> Result<Value, String> {
        let number = |name: &str| answer.body.get(name).and_then(Value::as_i64);
        Ok(match (self.feed.next_page.as_deref(), &self.next_page) {
            (_, Some(next)) => evaluate("next_page", next, &answer.body, variables)?,
            (Some("link"), _) => {
                next_link(answer.headers.get("link").and_then(Value::as_str).unwrap_or_default()).map_or(Value::Null, Value::from)
            }
            (Some("odata"), _) => answer.body.get("@odata.nextLink").cloned().unwrap_or_default(),
            (Some("scim"), _) => match (number("startIndex"), number("itemsPerPage"), number("totalResults")) {
                (start, Some(count @ 1..), Some(total)) if start.unwrap_or(1).saturating_add(count) <= total => {
                    Value::Int(start.unwrap_or(1) + count)
                }
                _ => Value::Null,
            },
            _ => Value::Null,
        })
    }
}

/// Whether `next` follows `known`. Only text and numbers can be compared.
pub fn is_greater(next: &Value, known: &Value) -> bool {
    match (next, known) {
        (Value::Null, _) => false,
        (_, Value::Null) => true,
        (Value::String(next), Value::String(known)) => next > known,
        _ => next.as_f64().zip(known.as_f64()).is_some_and(|(next, known)| next > known),
    }
}

fn begins_as_page(text: &str) -> bool {
    let start = format!("{text:.500}").to_ascii_lowercase();
    start.contains("<html") || start.contains("<!doctype html")
}

/// A proxy or a login page that answers with 200 must not count as a list without records.
fn check_content(answer: &Answer) -> Result<(), String> {
    let is_html = answer.headers.get("content-type").and_then(Value::as_str).is_some_and(|kind| kind.starts_with("text/html"));
    match &answer.body {
        Value::Null if answer.status != 204 => Err("the response is empty".into()),
        Value::String(text) if is_html && text.trim_start().starts_with('<') => {
            Err("the response is a web page instead of data; check the address and the login".into())
        }
        _ => Ok(()),
    }
}

/// A link in the response to `request` as a complete address (RFC 3986, section 5.2).
fn resolve(request: &str, link: &str) -> String {
    let (origin, request) = (origin(request), request.split('?').next().unwrap_or_default());
    match link.chars().next() {
        _ if is_address(link) => link.into(),
        Some('/') => format!("{origin}{link}"),
        Some('?') => format!("{request}{link}"),
        _ => format!(
            "{}/{link}",
            request.rsplit_once('/').map(|(folder, _)| folder).filter(|folder| folder.len() > origin.len()).unwrap_or(origin)
        ),
    }
}

fn is_address(page: &str) -> bool {
    page.starts_with("https://") || page.starts_with("http://")
}

/// `https://host:port` of an address.
fn origin(address: &str) -> &str {
    let host = address.find("://").map_or(0, |at| at + 3);
    let end = address.get(host..).and_then(|rest| rest.find('/')).map_or(address.len(), |length| host + length);
    address.get(..end).unwrap_or(address)
}

/// The address with `rel="next"` in a `Link` header (RFC 8288).
fn next_link(header: &str) -> Option<&str> {
    // Addresses can contain commas, but no brackets.
    header.split('<').skip(1).find_map(|link| {
        let (address, parameters) = link.split_once('>')?;
        let is_next = parameters.split([';', ',']).any(|parameter| matches!(parameter.trim(), r#"rel="next""# | "rel=next"));
        is_next.then_some(address)
    })
}
