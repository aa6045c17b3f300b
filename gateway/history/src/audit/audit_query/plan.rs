//! Decides from its head and its mentions whether a query has to read a block.

use crate::audit::decisions::{DecisionCounts, Estimate};
use crate::audit::mentions::{Key, Lookup};
use crate::audit::trail::Head;
use crate::queries::rows::AuditFilter;
use rusqlite::Connection;
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;

pub struct Plan<'a> {
    from: Timestamp,
    until: Timestamp,
    case: Option<BTreeSet<u64>>,
    /// A record that matches is counted by each of them.
    lookups: Vec<Lookup<'a>>,
    decisions: Option<DecisionCounts<'a>>,
    /// Whether the filter has at most one condition besides its times, and the index counts exactly the records of that one.
    is_counted: bool,
}

impl<'a> Plan<'a> {
    pub fn new(connection: &'a Connection, filter: &'a AuditFilter, case: Option<BTreeSet<u64>>) -> Self {
        let mut keys: Vec<Vec<Key>> = filter.named().map(|(kind, id)| Key::named(kind, id).to_vec()).collect();
        keys.extend(
            filter.action.iter().map(|action| filter.action_aliases.iter().chain([action]).map(|text| Key::action(text)).collect()),
        );
        if filter.decisions.is_none() {
            keys.extend(filter.subject.iter().map(|subject| vec![Key::subject(subject)]));
        }
        let mut wider: Vec<Vec<Key>> = filter.decisions.iter().flat_map(|decisions| decisions.names()).collect();
        let actor = filter.actor.as_deref().unwrap_or_default();
        wider.extend(["user:", "device:"].into_iter().filter_map(|kind| Some(Key::named(kind, actor.strip_prefix(kind)?).to_vec())));

        let has_texts = filter.actor.is_some() || filter.site.is_some() || filter.search.is_some() || !filter.terms.is_empty();
        let has_relations = filter.is_brief || filter.building.is_some() || case.is_some();
        // Such a subject has the key of a whole site, or that of all doors.
        let is_odd_door = filter.decisions.is_some() && filter.subject.as_ref().is_some_and(|door| door.is_empty() || door.ends_with('/'));
        let is_exact = !has_texts && !has_relations && !is_odd_door && wider.is_empty() && filter.action_aliases.is_empty();
        Self {
            from: filter.from.unwrap_or(Timestamp(i64::MIN)),
            until: filter.until.unwrap_or(Timestamp::MAX),
            case,
            is_counted: is_exact && keys.len() + usize::from(filter.decisions.is_some()) <= 1,
            lookups: keys.into_iter().chain(wider).map(|keys| Lookup::new(connection, keys)).collect(),
            decisions: filter.decisions.as_ref().map(|decisions| DecisionCounts::new(connection, decisions, filter.subject.as_deref())),
        }
    }

    /// How many records of the block match.
    pub fn estimate(&mut self, head: &Head) -> rusqlite::Result<Estimate> {
        const NONE: Estimate = Estimate::Exactly(0);
        let is_outside_case =
            self.case.as_ref().is_some_and(|seqs| seqs.range(head.first_seq..).next().is_none_or(|seq| *seq > head.last_seq));
        if is_outside_case || head.max_at < self.from || head.min_at >= self.until {
            return Ok(NONE);
        }
        let mut estimate = Estimate::Exactly(head.records());
        for lookup in &mut self.lookups {
            estimate = lookup.count(head)?.map_or(Estimate::Unknown, Estimate::Exactly);
            if estimate == NONE {
                return Ok(NONE);
            }
        }
        if let Some(decisions) = &mut self.decisions {
            estimate = decisions.estimate(head)?;
        }
        let is_within = self.from <= head.min_at && head.max_at < self.until;
        Ok(if estimate == NONE || self.is_counted && is_within { estimate } else { Estimate::Unknown })
    }
}
