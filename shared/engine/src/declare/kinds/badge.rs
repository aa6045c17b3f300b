//! Badges. `people::badges` says whom they identify.

use super::{Deployable, Export, Kind, Permission, Placement, Stage};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::people::badges::{changes, checks};
use crate::people::draft;
use crate::state::State;
use spalla_shared::id::Actor;
use spalla_shared::resource::{Badge, BadgeKind, BadgeState, Resource, ResourceKey};
use spalla_shared::semantics::DOORS;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::sync::Arc;

impl Deployable for Badge {
    fn stage(&self) -> Stage {
        Stage::Independent
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::People)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        let kind = self.kind();
        if [&self.card, &self.plate, &self.pin_hash].into_iter().flatten().count() != 1 {
            return Err("a badge has either a `card` or a `plate`; set a PIN with `spalla badge pin`".into());
        }
        if let Some(number) = self.number().filter(|number| kind.id_of(number).is_none()) {
            return Err(format!("`{number}` is not the number of a {}; write it as the reader reports it", kind.as_str()));
        }
        let is_in_stock = self.spare && self.state == Some(BadgeState::Expired);
        if self.holder.is_empty() && !(kind == BadgeKind::Card && (self.is_lost() || is_in_stock)) {
            return Err("`holder` is missing; only a lost card and a spare card that is not lent need none".into());
        }
        if (self.alone && kind != BadgeKind::Pin) || (self.listed && kind != BadgeKind::Card) {
            return Err("`alone` is only for PINs, and `listed` only for cards; remove it".into());
        }
        if self.duress_hash.is_some() && (kind != BadgeKind::Pin || self.duress_hash == self.pin_hash) {
            return Err("a duress code belongs to a PIN, and differs from it; choose another one".into());
        }
        if (self.spare && (kind != BadgeKind::Card || self.listed)) || (!self.spare && !self.sites.is_empty()) {
            return Err("`spare` is only for a card that no person lists, and `sites` only for a spare card; remove it".into());
        }
        if self.spare && self.valid_until.is_none() && !is_in_stock && !self.is_lost() {
            return Err("a spare card is lent for a limited time; lend it again, or set `valid_until`".into());
        }
        if let Some(text) = self.valid_until.as_ref().filter(|text| Timestamp::parse_rfc3339(text).is_none()) {
            return Err(format!("`valid_until` is `{text}`; write a time such as 2027-03-31T22:00:00Z"));
        }
        Ok(DOORS)
    }

    fn declare(&self, context: &mut ApplyContext, by: &Actor) -> bool {
        let is_changed = changes::declare(context.state, self);
        // A site group copies what the mesh group has decided.
        if context.state.group.site().is_none() {
            draft::take_from_leavers(context, &self.id(), by);
        }
        is_changed
    }

    fn audit_detail(&self) -> Value {
        let state = self.state.map_or(Value::Null, |state| Value::from(state.as_str()));
        let valid_until = self.valid_until.clone().map_or(Value::Null, Value::String);
        let fields = [("holder", Value::String(self.holder.to_text())), ("state", state), ("validUntil", valid_until)];
        Value::object(fields.into_iter().chain(self.spare.then_some(("spare", Value::Bool(true)))))
    }
}

impl Kind for Badge {
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = false;
    /// Whoever reads the hash of a PIN could set their own PIN until it has the same.
    const EXPORT: Export = Export { internal_keys: &["pin_hash", "duress_hash"], kept_keys: &["state"], ..Export::PLAIN };

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.badges.declared.values()
    }

    fn unlike<'a>(state: &'a State, other: &'a State) -> impl Iterator<Item = &'a Self> {
        state.badges.declared.unmatched(&other.badges.declared, |own, other| own == other).into_iter()
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.badges.declared.get(name)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        Some((Verb::People, Place::Everywhere))
    }

    fn is_shown_to_reviewers(key: &str) -> bool {
        !matches!(key, "card" | "plate" | "pin_hash" | "duress_hash")
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        checks::check_badges(state, deploy)
    }

    /// The badges of a person are deleted with the person.
    fn references_to(&self, _: &ResourceKey) -> Vec<String> {
        Vec::new()
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        changes::remove(context.state, name).is_some()
    }
}
