//! Decides whether an audit record matches a filter. The index plays no part in it, so a wrong key can never show a wrong record.

use super::brief::is_brief;
use crate::audit::mentions::names;
use crate::audit::related::{Relations, names_site};
use crate::audit::trail::{Decoded, quoted};
use crate::queries::rows::AuditFilter;
use crate::writing::recent::View;
use spalla_shared::id::GroupId;
use spalla_shared::names::{RecordText, Search};
use std::collections::BTreeSet;

/// A person or a device.
struct Named<'a> {
    id: &'a str,
    /// As in `user:anna`.
    with_kind: String,
    /// The end of both forms in JSON. Most records are ruled out by it, before their data is parsed.
    json_end: String,
}

impl<'a> Named<'a> {
    fn new(kind: &str, id: &'a str) -> Self {
        Self { id, with_kind: format!("{kind}{id}"), json_end: quoted(id)[1..].to_owned() }
    }

    fn is_in(&self, record: &Decoded<'_>) -> bool {
        if record.subject == self.id || record.actor == self.with_kind {
            return true;
        }
        if !record.json.contains(&self.json_end) {
            return false;
        }
        let names = names(record);
        names.contains(self.id) || names.contains(self.with_kind.as_str())
    }
}

/// All of a filter, except its group and its page.
pub struct Conditions<'a> {
    filter: &'a AuditFilter,
    relations: Relations<'a>,
    named: Vec<Named<'a>>,
    search: Option<Search>,
    terms: Vec<Vec<Search>>,
    /// The numbers of the records of the case.
    pub case: Option<BTreeSet<u64>>,
}

impl<'a> Conditions<'a> {
    pub fn new(view: &'a View<'a>, group: &GroupId, filter: &'a AuditFilter) -> rusqlite::Result<Self> {
        let mut relations = Relations::new(view, group);
        let case = if filter.case.is_empty() { None } else { Some(relations.case(&filter.case)?) };
        let named = filter.named().map(|(kind, id)| Named::new(kind, id)).collect();
        let terms = filter.terms.iter().map(|texts| texts.iter().map(|text| Search::new(text)).collect()).collect();
        Ok(Self { filter, relations, named, search: filter.search.as_deref().map(Search::new), terms, case })
    }

    pub fn matches(&mut self, record: &Decoded<'_>) -> rusqlite::Result<bool> {
        let filter = self.filter;
        let is_action = |action: &String| {
            let is_part = record.action.strip_prefix(action.as_str()).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
            is_part || filter.action_aliases.iter().any(|alias| *alias == record.action)
        };
        let matches_by_itself = filter.from.is_none_or(|from| record.at >= from)
            && filter.until.is_none_or(|until| record.at < until)
            && self.case.as_ref().is_none_or(|seqs| seqs.contains(&record.seq))
            && filter.actor.as_ref().is_none_or(|actor| *actor == record.actor)
            && filter.subject.as_ref().is_none_or(|subject| *subject == record.subject)
            && filter.action.as_ref().is_none_or(is_action)
            && self.named.iter().all(|named| named.is_in(record))
            && filter.site.as_ref().is_none_or(|site| names_site(record, site))
            && filter.decisions.as_ref().is_none_or(|decisions| decisions.matches(record));
        if !matches_by_itself || !self.has_texts(record)? || filter.is_brief && !is_brief(record) {
            return Ok(false);
        }
        filter.building.as_ref().map_or(Ok(true), |(site, running)| self.relations.is_at_building(record, site, running))
    }

    fn has_texts(&mut self, record: &Decoded<'_>) -> rusqlite::Result<bool> {
        if self.search.is_none() && self.terms.is_empty() {
            return Ok(true);
        }
        let parts: [&str; 4] = [&record.actor, &record.action, &record.subject, record.json];
        let own = RecordText::new(&parts);
        if self.search.as_ref().is_some_and(|search| !search.finds_in_record(&own)) {
            return Ok(false);
        }
        let is_in = |texts: &[Search], line: &RecordText| texts.iter().any(|text| text.finds_in_record(line));
        let mut missing = self.terms.iter().filter(|texts| !is_in(texts, &own)).peekable();
        if missing.peek().is_none() {
            return Ok(true);
        }
        if !matches!(&*record.action, "work-item.voted" | "work-item.completed") {
            return Ok(false);
        }
        let Some(question) = self.relations.question(record)? else { return Ok(false) };
        let asked = format!("{} {}", question.text.unwrap_or_default(), question.actor);
        let asked = [asked.as_str()];
        let asked = RecordText::new(&asked);
        Ok(missing.all(|texts| is_in(texts, &asked)))
    }
}

impl AuditFilter {
    /// The person and the device, each with its kind.
    pub(super) fn named(&self) -> impl Iterator<Item = (&'static str, &str)> {
        [("user:", &self.person), ("device:", &self.device)].into_iter().filter_map(|(kind, id)| Some((kind, id.as_deref()?)))
    }
}
