//! Calls the guards when another access control system has let somebody in whose access has ended, or anybody during a lockdown.

use super::system;
use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::doors::door_control::openings::new_event;
use crate::doors::modes::{self, DoorMode};
use crate::doors::{presence, restrictions};
use crate::people::badges::lookup::{self, Standing};
use crate::people::last_day;
use crate::state::State;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::{CredentialId, DeviceId};
use spalla_shared::resource::BadgeState;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// For the event `admitted`, before it is recorded. Returns the reason for the audit trail. Only the group of the site raises the alarm.
pub(crate) fn check(context: &mut ApplyContext, event: &Event) -> Option<&'static str> {
    let door = event.source_device().filter(|_| context.state.rules().has_doors_of_other_systems())?;
    if presence::is_entry(context.state, event) == Some(false) {
        return None;
    }
    let is_in_lockdown = is_locked_down(context.state, &door, event.time);
    if is_in_lockdown && context.state.rules().admissions_refute_lockdowns() {
        let entered = context.state.door_opened_by(&door).unwrap_or(&door).clone();
        modes::sync::record_admission(context, &entered);
    }
    let (reason, kind) = if system::has_door(context.state, &door) && has_ended(context, &door, event) {
        ("ended-access", OwnEvent::EndedAccessUsed)
    } else {
        is_in_lockdown.then_some(("during-lockdown", OwnEvent::AdmittedDuringLockdown))?
    };
    if context.state.group.site().is_some() {
        let fields = [("door", Value::from(door.as_str())), ("at", Value::from(context.state.date_of_event(event.time).to_rfc3339()))];
        let data = Value::object(fields.into_iter().chain(entrant(context, &door, event)));
        let alarm = new_event(context, kind, &door, &door, data);
        let alarm = Event { time: event.time.min(context.now), ..alarm };
        relay::raise(context, alarm, Receivers::All(OutboxClass::Alarm));
    }
    Some(reason)
}

fn is_locked_down(state: &State, door: &DeviceId, at: Timestamp) -> bool {
    let door = state.devices.get(door).and_then(|reader| reader.device.opens.as_ref()).unwrap_or(door);
    modes::wanted(state, door, at) == DoorMode::LockedDown
        && state.door_modes.orders_for(door, DoorMode::LockedDown).any(|order| order.since <= at)
}

/// The field that identifies whose access it was: a declared person, or else a pass.
fn entrant(context: &ApplyContext, door: &DeviceId, event: &Event) -> Option<(&'static str, Value)> {
    let state = &*context.state;
    let named = presence::person(context, &event.data, None).filter(|person| state.people.contains_key(person));
    let person = named.or_else(|| {
        let card = lookup::number_id(state, door, &event.data)?;
        let claim = lookup::find(state, &card, state.date_of_event(event.time))?;
        Some(state.people.get(claim.holder.as_ref()?)?.id.clone())
    });
    person
        .map(|person| ("holder", Value::String(person.to_text())))
        .or_else(|| Some(("credentialId", event.data.get("credentialId")?.clone())))
}

/// The state does not know since when a person has left or a card is lost, so these count whenever the entry was. It knows a last day.
fn has_ended(context: &ApplyContext, door: &DeviceId, event: &Event) -> bool {
    let (state, is_earlier) = (&*context.state, |at: Timestamp| at < event.time);
    let (person, card) = (presence::person(context, &event.data, None), lookup::number_id(state, door, &event.data));
    let date = state.date_of_event(event.time);
    let pass = event.data.get("credentialId").and_then(Value::as_str);
    let is_revoked = pass.map(CredentialId::new).is_some_and(|id| {
        let visit = state.kept_visit_of_pass(&id).filter(|visit| visit.state.has_ended());
        let revoked_at = state.credentials.get(&id).and_then(|credential| credential.revoked_at);
        revoked_at
            .or_else(|| visit.map(|visit| state.civil_clock.log_time(visit.left_at.unwrap_or(visit.changed_at))))
            .is_some_and(is_earlier)
    });
    let claim = card.as_deref().and_then(|card| lookup::find(state, card, date));
    let holder = person.as_deref().and_then(|person| state.people.get(person));
    let holder = holder.or_else(|| restrictions::find_leaver(state, person.as_deref()?));
    let holder = holder.or_else(|| state.people.get(claim.as_ref()?.holder.as_ref()?));
    let is_elsewhere = card.as_deref().and_then(|card| state.declared_badge(card)).is_some_and(|badge| !badge.works_at(&door.site()));
    let is_out = is_elsewhere
        || claim.is_some_and(|claim| !matches!(claim.standing, Standing::Active | Standing::Conflict))
        || holder.is_some_and(|holder| !holder.is_active())
        || card.is_none() && pass.is_none() && holder.is_some_and(|holder| has_only_ended_cards(state, &holder.id, date));
    is_revoked
        || is_out && !holder.is_some_and(|holder| last_day::has_ended_since(state, holder, date))
        || restrictions::find_block(state, person.as_deref(), pass.or(card.as_deref())).is_some_and(|block| is_earlier(block.at))
}

/// For a system that names the person, but not the card.
fn has_only_ended_cards(state: &State, person: &str, at: Timestamp) -> bool {
    let mut cards = lookup::of_person(state, person);
    cards.retain(|(_, badge)| badge.card.is_some());
    !cards.is_empty() && cards.iter().all(|(_, badge)| badge.state_at(at) != BadgeState::Active)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::event;
    use crate::state::block::{Block, BlockTarget};
    use spalla_shared::id::{Actor, GroupId};
    use spalla_shared::resource::{Badge, BadgeKind, Person};
    use spalla_shared::semantics::{DOORS, VERSION};

    #[test]
    fn an_entry_without_a_number_is_an_alarm_if_every_card_of_the_person_is_lost() {
        for (cards, is_alarm) in [(vec!["7"], true), (vec!["7", "8"], false), (vec![], false)] {
            let (mut state, now) = (State::new(GroupId::mesh()), Timestamp(1_000));
            (state.semantics, state.clock) = (DOORS, now);
            let person = Person { id: "kai".into(), cards: cards.iter().map(|card| (*card).into()).collect(), ..Person::default() };
            if let Some(card) = person.cards.first() {
                let lost = Badge { state: Some(BadgeState::Lost), ..Badge::of_listed_card(&person.id, card) };
                state.badges.declared.insert(BadgeKind::Card.id_of(card).unwrap(), lost);
            }
            state.index.badges.set_person(&person, true);
            state.people.insert("kai".into(), person);
            let admitted = event("spalla.device.admitted", "/devices/hq/door", now, r#"{"holder":"kai"}"#);
            assert_eq!(has_ended(&ApplyContext::new(&mut state, 1, now), &DeviceId::new("hq/door"), &admitted), is_alarm, "{cards:?}");
        }
    }

    #[test]
    fn an_entry_under_the_address_of_somebody_who_has_left_or_is_blocked_is_an_alarm() {
        for (is_active, is_blocked) in [(true, false), (false, false), (true, true)] {
            let (mut state, now) = (State::new(GroupId::mesh()), Timestamp(1_000));
            (state.semantics, state.clock) = (VERSION, now);
            let contact = [("email".into(), "kai@example.com".into())].into();
            state.people.insert("e17".into(), Person { id: "e17".into(), contact, active: Some(is_active), ..Person::default() });
            if is_blocked {
                let target = BlockTarget::person("e17");
                let block =
                    Block { id: "b".into(), target, reason: "test".into(), by: Actor::system(), at: Timestamp(0), site: "hq".into() };
                state.blocks.insert(block);
            }
            let admitted = event("spalla.device.admitted", "/devices/hq/door", now, r#"{"holder":"kai@example.com"}"#);
            let is_alarm = has_ended(&ApplyContext::new(&mut state, 1, now), &DeviceId::new("hq/door"), &admitted);
            assert_eq!(is_alarm, !is_active || is_blocked, "active: {is_active}, blocked: {is_blocked}");
        }
    }

    #[test]
    fn an_entry_on_the_last_day_is_no_alarm_if_it_is_reported_later() {
        let at = |text: &str| Timestamp::parse_rfc3339(text).unwrap();
        let now = at("2027-04-01T08:00:00Z");
        for (last_day, entry, is_alarm) in [
            ("2027-03-31", "2027-03-31T23:59:59Z", false),
            ("2027-03-31", "2027-04-01T00:00:00Z", true),
            // Dismissed before the last day.
            ("2027-06-30", "2027-03-31T23:59:59Z", true),
        ] {
            let mut state = State::new(GroupId::mesh());
            (state.semantics, state.clock) = (DOORS, now);
            let (cards, valid_until) = (vec!["7".into()], Some(last_day.into()));
            let person = Person { id: "kai".into(), cards, valid_until, active: Some(false), ..Person::default() };
            state.index.badges.set_person(&person, true);
            state.people.insert("kai".into(), person);
            let admitted = event("spalla.device.admitted", "/devices/hq/door", at(entry), r#"{"card":"7"}"#);
            assert_eq!(has_ended(&ApplyContext::new(&mut state, 1, now), &DeviceId::new("hq/door"), &admitted), is_alarm, "{entry}");
        }
    }
}
