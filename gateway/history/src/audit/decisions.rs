//! Selects decisions at doors, and counts them with the index of mentions.

use crate::audit::mentions::{Key, Lookup};
use crate::audit::trail::{Block, Decision, Decoded, Direction, Head, happened, site_of};
use crate::queries::rows::DecisionFilter;
use crate::writing::recent::View;
use rusqlite::Connection;
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

impl DecisionFilter {
    pub(crate) fn matches(&self, record: &Decoded<'_>) -> bool {
        let Some(decision) = Decision::of(record) else { return false };
        let of_access = |name: &str| if record.action.starts_with("access.") { record.text(name) } else { None };
        let is_holder = |holder: &String| {
            let mut named = [of_access("holder"), of_access("person")].into_iter().flatten();
            named.any(|named| named == holder || named.strip_prefix("user:") == Some(holder))
        };
        let is_badge = |badge: &String| [of_access("badge"), of_access("numberId"), record.text("credentialId")].contains(&Some(badge));
        let has_number = |ids: &Vec<String>| of_access("numberId").or(of_access("badge")).is_some_and(|own| ids.iter().any(|id| id == own));
        self.is_granted.is_none_or(|is_granted| is_granted == decision.is_granted)
            && self.sites.as_ref().is_none_or(|sites| sites.iter().any(|site| site.as_str() == decision.site()))
            && self.holder.as_ref().is_none_or(is_holder)
            && self.badge.as_ref().is_none_or(is_badge)
            && self.number_ids.as_ref().is_none_or(has_number)
            && self.from.is_none_or(|from| happened(record) >= from)
            && self.until.is_none_or(|until| happened(record) < until)
            && self.without_copies.as_ref().is_none_or(|copies| !decision.is_copy(copies))
    }

    /// A record that matches has a key of each list.
    pub(crate) fn names(&self) -> Vec<Vec<Key>> {
        let one = [&self.holder, &self.badge].into_iter().flatten().map(|id| Key::named("user:", id).to_vec());
        one.chain(self.number_ids.iter().map(|ids| ids.iter().flat_map(|id| Key::named("user:", id)).collect())).collect()
    }
}

/// What the index says about the records of a block that match a filter.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Estimate {
    Exactly(u64),
    Unknown,
}

/// Counts the decisions of a filter in each block, whoever their holder is. A list without the repetitions of the only building thus
/// finds nothing in the trail of the mesh without reading it.
pub struct DecisionCounts<'a> {
    filter: &'a DecisionFilter,
    all: Lookup<'a>,
    copies: Lookup<'a>,
}

impl<'a> DecisionCounts<'a> {
    pub fn new(connection: &'a Connection, filter: &'a DecisionFilter, door: Option<&str>) -> Self {
        let places: Vec<String> = match (door, &filter.sites) {
            (Some(door), Some(sites)) if sites.iter().all(|site| site.as_str() != site_of(door)) => Vec::new(),
            (Some(door), _) => vec![door.to_owned()],
            (None, Some(sites)) => sites.iter().map(|site| format!("{site}/")).collect(),
            (None, None) => vec![String::new()],
        };
        let outcomes = filter.is_granted.map_or(vec![true, false], |is_granted| vec![is_granted]);
        let lookup = |decided_by: Option<&str>| {
            let keys = places.iter().flat_map(|place| outcomes.iter().map(move |outcome| Key::decisions(place, *outcome, decided_by)));
            Lookup::new(connection, keys)
        };
        Self { filter, all: lookup(None), copies: lookup(filter.without_copies.as_ref().map(|(group, _)| group.as_str())) }
    }

    pub fn estimate(&mut self, head: &Head) -> rusqlite::Result<Estimate> {
        let from = self.filter.from.unwrap_or(Timestamp(i64::MIN));
        let until = self.filter.until.unwrap_or(Timestamp::MAX);
        if head.max_decided < from || head.min_decided >= until {
            return Ok(Estimate::Exactly(0));
        }
        let Some(mut count) = self.all.count(head)? else { return Ok(Estimate::Unknown) };
        if let Some((_, since)) = self.filter.without_copies.as_ref().filter(|(_, since)| head.max_at >= *since) {
            let copies = self.copies.count(head)?.unwrap_or_default();
            if copies > 0 && head.min_decided < *since {
                return Ok(Estimate::Unknown);
            }
            count = count.saturating_sub(copies);
        }
        let is_within = from <= head.min_decided && head.max_decided < until;
        Ok(if is_within || count == 0 { Estimate::Exactly(count) } else { Estimate::Unknown })
    }
}

/// When each of `people` was last admitted at one of `doors`, in RFC 3339.
pub fn last_admissions(view: &View, doors: &[DeviceId], people: &[String], since: Timestamp) -> rusqlite::Result<Vec<(String, String)>> {
    let doors: BTreeSet<&str> = doors.iter().map(DeviceId::as_str).collect();
    let people: BTreeSet<&str> = people.iter().map(String::as_str).collect();
    let earliest = since.to_rfc3339();
    let mut last = BTreeMap::<String, String>::new();
    let mut add = |block: Block| {
        for record in block.records().filter(|record| record.at >= since && doors.contains(&*record.subject)) {
            let Some((person, happened)) = admission(&record) else { continue };
            if people.contains(person) && happened >= last.get(person).unwrap_or(&earliest).as_str() {
                last.insert(person.to_owned(), happened.to_owned());
            }
        }
        Ok(true)
    };
    for trail in view.trails()? {
        let Some(first) = trail.first_seq_since(since)? else { continue };
        let mut at_doors = Lookup::new(view, doors.iter().map(|door| Key::decisions(door, true, None)));
        let mut of_people = Lookup::new(view, people.iter().flat_map(|person| Key::named("user:", person)));
        let is_wanted = |head: &Head| Ok(at_doors.can_have(head)? && of_people.can_have(head)?);
        trail.chosen_blocks(first.., Direction::OldestFirst, is_wanted, &mut add)?;
    }
    Ok(last.into_iter().collect())
}

/// Who has entered, and when.
fn admission<'a>(record: &'a Decoded<'_>) -> Option<(&'a str, &'a str)> {
    if !matches!(&*record.action, "access.granted" | "access.admitted") || record.text("direction") == Some("out") {
        return None;
    }
    let named = record.text("holder").or(record.text("person"))?;
    Some((named.strip_prefix("user:").unwrap_or(named), record.text("at").or(record.text("presentedAt"))?))
}
