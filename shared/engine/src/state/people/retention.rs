//! What is still to be removed from the files of the gateways: erased people, and visitors whose retention period is over.

use super::provenance::has_left;
use crate::state::State;
use crate::state::visit::Visit;
use serde::{Deserialize, Serialize};
use spalla_shared::erasure::{Erasure, is_specific};
use spalla_shared::id::{AreaName, InstanceId, RoleName, derived_u64};
use spalla_shared::resource::BadgeKind;
use spalla_shared::time::{DAY_MS, Timestamp};
use std::collections::BTreeSet;
use std::sync::Arc;

/// How long after an erasure the late data of a site is searched for the person: the longest offline lease.
pub const CUT_OFF_MAX_MS: u64 = 30 * DAY_MS;
/// As long as [`CUT_OFF_MAX_MS`], so that the late data of a site meets few salts.
const SALT_PERIOD_MS: i64 = 30 * DAY_MS as i64;
/// Records about a visit begin before it is entered, and go on after its end.
const MARGIN_MS: u64 = 60 * 60 * 1000;
/// Texts of one expiry: those of about 3,000 visitors. More begin another one.
const MARKS_MAX: usize = 20_000;

/// Since semantics version 3.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Retention {
    /// The log up to this index, and earlier snapshots, have personal data that the state no longer has. Gateways delete them.
    pub purge_upto: u64,
    pub swept_at: Timestamp,
    /// When a sweep last raised `purge_upto`.
    pub purged_at: Timestamp,
    /// Something has expired since then.
    pub has_removed: bool,
    /// When the group got semantics version 3, if it had visits then.
    pub upgraded_at: Option<Timestamp>,
    /// Pseudonyms of erasures from before that version, which outbox, log and control plane still lack.
    pub earlier_erasures: BTreeSet<Arc<str>>,
    pub expiries: Vec<Expiry>,
}

/// The visitors whose visits were removed on one day. Gateways erase them from the history of the time of these visits.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Expiry {
    pub erasure: Erasure,
    /// `None`: more visitors can be added, and gateways do not use it yet.
    pub closed_at: Option<Timestamp>,
}

impl Retention {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn closed_expiries(&self) -> impl Iterator<Item = &Erasure> {
        self.expiries.iter().filter(|expiry| expiry.closed_at.is_some()).map(|expiry| &expiry.erasure)
    }
}

impl State {
    /// The salt for a new erasure, if the current period has one. A search costs a hash for each text and salt, so erasures share it.
    pub fn erasure_salt(&self, now: Timestamp) -> Option<Arc<str>> {
        let period = |at: Timestamp| at.millis().div_euclid(SALT_PERIOD_MS);
        self.erasures.values().find(|erasure| period(erasure.at) == period(now)).map(|erasure| erasure.salt.clone())
    }

    /// Whether `id` is that of the erased person, and no one has been declared with it since.
    pub(crate) fn is_still_erased(&self, erasure: &Erasure, id: &str) -> bool {
        erasure.is_id(id) && !self.people.contains_key(id.strip_prefix("user:").unwrap_or(id))
    }

    /// Adds the visitor to the open expiry. The records from before an upgrade stay until an operator has set the retention period.
    pub(crate) fn expire_visitor(&mut self, id: &InstanceId, visit: &Visit) {
        let is_chosen = self.organisation.as_ref().is_some_and(|organisation| organisation.visits_kept_days.is_some());
        let earliest = self.retention.upgraded_at.filter(|_| !is_chosen);
        if earliest.is_some_and(|upgraded_at| visit.created_at <= upgraded_at) {
            return;
        }
        let since = Timestamp(visit.created_at.millis().saturating_sub_unsigned(MARGIN_MS)).max(earliest.unwrap_or_default());
        // A host who has left since can have entered their own address.
        let details: Vec<&Arc<str>> = visit.details().filter(|text| !has_left(self, text)).collect();
        let knows_cases = self.rules().erases_names_in_own_cases();
        let expiries = &mut self.retention.expiries;
        if expiries.last().is_none_or(|last| last.closed_at.is_some() || last.erasure.marks.len() >= MARKS_MAX) {
            let number = derived_u64(&self.group, self.applied, u32::try_from(expiries.len()).unwrap_or(u32::MAX), "expiry");
            let erasure = Erasure::empty(format!("erased-{number:016x}"), format!("{number:016x}"), Timestamp::default());
            expiries.push(Expiry { erasure, closed_at: None });
        }
        let Some(Expiry { erasure, .. }) = expiries.last_mut() else { return };
        erasure.at = erasure.at.max(visit.changed_at.plus(MARGIN_MS));
        erasure.since = Some(erasure.since.map_or(since, |earlier| earlier.min(since)));
        erasure.add_text(&visit.visitor_id(id));
        for name in visit.names() {
            match (is_specific(name), knows_cases) {
                (true, _) => erasure.add_text(name),
                (false, true) => erasure.add_shared_name(name),
                (false, false) => erasure.add_shared(name),
            }
        }
        if knows_cases {
            visit.case_ids(id).for_each(|case| erasure.add_case(case));
        }
        let plate = visit.visitor.plate.as_deref().and_then(|plate| BadgeKind::Plate.id_of(plate));
        details.into_iter().chain(&plate).filter(|text| is_specific(text)).for_each(|text| erasure.add_text(text));
    }

    /// Kind and name of what records name besides people. No erasure may replace these.
    pub(crate) fn names_of_things(&self) -> BTreeSet<(&'static str, Arc<str>)> {
        let mut names: BTreeSet<(&'static str, Arc<str>)> = self.devices.keys().map(|id| ("device", id.as_str().into())).collect();
        let mut add = |kind: &'static str, of_kind: Vec<&Arc<str>>| names.extend(of_kind.into_iter().map(|name| (kind, name.clone())));
        add("site", self.sites.keys().collect());
        add("area", self.areas.keys().map(AreaName::as_text).collect());
        add("role", self.roles.keys().chain(self.people.values().flat_map(|person| &person.roles)).map(RoleName::as_text).collect());
        add("access-rule", self.access_rules.rules.keys().collect());
        add("access-group", self.access_rules.groups.keys().collect());
        add("policy", self.policies.keys().collect());
        add("pool", self.pools.keys().collect());
        add("connection", self.connections.keys().collect());
        add("flow", self.flows.keys().map(|key| &key.name).collect());
        add("token", self.identity.api_tokens.values().map(|token| &token.name).collect());
        names.extend(self.nodes.values().map(|node| ("site", node.site.as_str().into())));
        names
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::GroupId;

    #[test]
    fn only_the_erasures_of_one_period_share_a_salt() {
        let mut state = State::new(GroupId::mesh());
        state.erasures.insert("erased-1".into(), Erasure::empty("erased-1", "salt", Timestamp(SALT_PERIOD_MS + 5)));
        for (now, salt) in [(SALT_PERIOD_MS - 1, None), (2 * SALT_PERIOD_MS - 1, Some("salt")), (2 * SALT_PERIOD_MS, None)] {
            assert_eq!(state.erasure_salt(Timestamp(now)).as_deref(), salt);
        }
    }
}
