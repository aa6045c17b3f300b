//! What flows have granted at the doors of a system. These are copies, because they come from two groups that are never locked together.

use crate::doors::rules::policies::is_granted;
use crate::state::State;
use crate::state::badge::IssuedNumber;
use crate::state::credential::{Credential, Grant};
use crate::state::ledger::Holder;
use spalla_shared::id::{DeviceId, GrantId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::ops::Range;

pub struct Pass {
    pub credential: Credential,
    pub number: Option<IssuedNumber>,
    /// Within the validity of the credential.
    pub grants: Vec<(DeviceId, Range<Timestamp>)>,
}

/// Whoever has a grant of this group for one of the doors.
pub fn holders(state: &State, doors: &BTreeSet<DeviceId>) -> BTreeSet<Holder> {
    let grants = state.grants.values().filter(|grant| granted(state, grant, doors).next().is_some());
    grants.filter_map(|grant| state.credentials.get(&grant.credential)).map(|credential| holder_of(state, credential)).collect()
}

/// The credentials of this group whose grants belong into the record of the holder.
pub fn of(state: &State, holder: &Holder, doors: &BTreeSet<DeviceId>) -> Vec<Pass> {
    let credentials: Vec<&Credential> = match holder {
        Holder::Person(person) => state.cards_of(person).collect(),
        Holder::Pass(id) => Vec::from_iter(state.credentials.get(id)),
        Holder::Erased(_) => Vec::new(),
    };
    let pass = |credential: &Credential| {
        let mut grants = Vec::new();
        for grant in state.grants_for(&credential.id) {
            let times = grant.from.max(credential.valid_from)..grant.until.min(credential.valid_until);
            grants.extend(granted(state, grant, doors).map(|door| (door.clone(), times.clone())));
        }
        (!grants.is_empty()).then(|| Pass {
            credential: credential.clone(),
            number: state.badges.numbers.get(&credential.id).cloned(),
            grants,
        })
    };
    let counts = |credential: &&Credential| credential.revoked_at.is_none() && holder_of(state, credential) == *holder;
    credentials.into_iter().filter(counts).filter_map(pass).collect()
}

/// Whether a record can have a number for the credential. A token is too long, and of a card that a flow has issued only a hash is kept.
pub(crate) fn has_number(state: &State, credential: &Credential) -> bool {
    matches!(holder_of(state, credential), Holder::Person(_))
        || matches!(state.badges.numbers.get(&credential.id), Some(IssuedNumber::Requested | IssuedNumber::Code { .. }))
}

/// The output of `access.grant` at doors of other systems.
pub fn grant_output(grant: &GrantId, unconfirmed: &[DeviceId]) -> Value {
    let doors = Value::array(unconfirmed.iter().map(|door| Value::from(door.as_str())).collect());
    Value::object([("grantId", Value::from(grant.as_str())), ("unconfirmed", doors)])
}

/// Into whose record the grants of the credential belong.
pub fn holder_of(state: &State, credential: &Credential) -> Holder {
    let person = credential.card_holder().and_then(|person| state.people.get(person));
    person.map_or_else(|| Holder::Pass(credential.id.clone()), |person| Holder::Person(person.id.clone()))
}

fn granted<'a>(state: &'a State, grant: &'a Grant, doors: &'a BTreeSet<DeviceId>) -> impl Iterator<Item = &'a DeviceId> {
    let named = grant.area.as_ref().and_then(|area| state.areas.get(area)).map_or(&grant.doors, |area| &area.doors);
    named.iter().filter(move |door| doors.contains(*door) && is_granted(state, grant, door))
}
