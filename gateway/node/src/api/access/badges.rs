//! Badges: the cards and number plates of people, the state of any badge, and the enrolment of a card at a reader.

use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use crate::declare::change_control;
use crate::ingress::RecentCard;
use crate::mesh::secrets::badge_key::KeyError;
use spalla_api::access::badges::{
    BadgeChange, BadgeRefusal, BadgeRow, CardReader, GiveBadge, ListBadges, ListCardReaders, NewBadge, PresentedCard, ReaderStatus,
    SetBadgeState, ShowPresentedCard,
};
use spalla_api::find::MatchingBadge;
use spalla_api::people::card_list;
use spalla_api::{ApiError, Data, ErrorCode, Page, Read};
use spalla_broker::clock::wall_now;
use spalla_engine::State;
use spalla_engine::core::local_time;
use spalla_engine::people::badges::lookup::{self, Standing};
use spalla_shared::card_format::NUMBER_LEN_MAX;
use spalla_shared::device::PRESENTED;
use spalla_shared::id::{DeviceId, PersonId};
use spalla_shared::resource::{Badge, BadgeKind, BadgeState, Device, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::WallTime;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

const UNFIT_READERS_MAX: usize = 3;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(give).serve(set_state).serve(readers).serve(presented_card)
}

async fn list(app: App, ListBadges { person }: ListBadges) -> Result<Read<Vec<BadgeRow>>, ApiError> {
    let now = app.group.time_of_day().now;
    let rows = {
        let state = app.group.state().read();
        require_person(&state, &person)?;
        rows(&state, &person, now)
    };
    Ok(app.read(rows))
}

pub(crate) fn rows(state: &State, person: &str, now: Timestamp) -> Vec<BadgeRow> {
    let title = |reader: &Device| if reader.title.is_empty() { reader.id.name().to_owned() } else { reader.title.to_string() };
    let row = |(id, badge): (Arc<str>, Badge)| BadgeRow {
        kind: badge.kind(),
        number: badge.number().map(ToString::to_string),
        state: badge.state_at(now),
        valid_until: badge.valid_until.is_some().then(|| badge.ends_at().into()),
        listed: lookup::listing(state, &id).any(|listing| *listing.id == *person),
        alone: badge.alone,
        has_duress_code: badge.duress_hash.is_some(),
        is_spare: badge.spare,
        is_replaced: lookup::find(state, &id, now).is_some_and(|claim| claim.standing == Standing::Replaced),
        is_in_conflict: lookup::find(state, &id, now).is_some_and(|claim| claim.standing == Standing::Conflict),
        unfit_readers: badge.card.iter().flat_map(|card| lookup::unfit_readers(state, card)).take(UNFIT_READERS_MAX).map(title).collect(),
        id: id.to_string(),
    };
    lookup::of_person(state, person).into_iter().map(row).collect()
}

/// The cards and number plates with this number, as the lists of their holders have them.
pub(in crate::api) fn find_by_number(app: &App, number: &str) -> Vec<MatchingBadge> {
    let now = app.group.time_of_day().now;
    let state = app.group.state().read();
    let mut found = Vec::new();
    for id in [BadgeKind::Card, BadgeKind::Plate].into_iter().filter_map(|kind| kind.id_of(number)) {
        let mut holders: BTreeSet<PersonId> = lookup::holders(&state, &id, now).into_iter().collect();
        // Also the person who has lost it, or has left.
        holders.extend(lookup::find(&state, &id, now).and_then(|claim| claim.holder));
        for person in holders.iter().filter_map(|holder| state.person(holder.as_str())) {
            for badge in rows(&state, person.id.as_str(), now) {
                if badge.id == *id {
                    found.push(MatchingBadge { holder: person.id.to_string(), holder_name: person.name.to_string(), badge });
                }
            }
        }
    }
    found
}

async fn give(app: App, principal: Principal, GiveBadge { person, body }: GiveBadge) -> Result<Data<BadgeChange>, ApiError> {
    let NewBadge { card, plate, valid_until } = body;
    let [card, plate] = [card, plate].map(|number| number.map(|number| Arc::from(number.trim())));
    if card.is_some() == plate.is_some() {
        return Err(ApiError::invalid("give either `card` or `plate`"));
    }
    let valid_until = valid_until.map(|text| end_of(&app, &text)).transpose()?;
    let new = Badge { holder: person.as_str().into(), card, plate, state: Some(BadgeState::Active), valid_until, ..Badge::default() };
    let id = new.id();
    let derive = |state: &State| {
        require_person(state, &person)?;
        check_number(state, &new)?;
        // Whoever fills the key `cards` can still end the card by removing it there.
        Ok(Badge { listed: lookup::of_person(state, &person).iter().any(|(own, badge)| *own == id && badge.listed), ..new.clone() })
    };
    change(&app, &principal, &id, derive).await
}

/// A deploy checks the same. This adds the details that pages put into words.
pub(super) fn check_number(state: &State, badge: &Badge) -> Result<(), ApiError> {
    let (kind, number) = (badge.kind().as_str(), badge.number().map_or("", |number| &**number));
    if let Some(Err(mangled)) = badge.card.as_deref().map(card_list::check) {
        return Err(refusal("mangled", None, mangled.to_string()));
    }
    let Some(id) = badge.kind().id_of(number) else {
        let length =
            if badge.card.is_some() { format!("at most {NUMBER_LEN_MAX} characters") } else { "2 to 16 letters and digits".into() };
        let message = format!("`{number:.80}` is not the number of a {kind}; write it as the reader reports it, with {length}");
        return Err(refusal("number", None, message));
    };
    if state.is_badge_lost(&id) {
        return Err(refusal("lost", None, format!("the {kind} `{number}` was reported lost, and opens nothing any more; use another one")));
    }
    let Some(other) = lookup::holders(state, &id, state.time_of_day()).into_iter().find(|other| *other != badge.holder) else {
        return Ok(());
    };
    let message = format!("`{other}` has the {kind} `{number}`; take it from them first, or use another one");
    Err(refusal("taken", Some(state.person_name(&other)), message))
}

pub(super) fn refusal(fault: &str, holder_name: Option<String>, message: String) -> ApiError {
    ApiError::invalid(message).with_details(BadgeRefusal { fault: fault.into(), holder_name })
}

async fn set_state(
    app: App,
    principal: Principal,
    SetBadgeState { person, id, body }: SetBadgeState,
) -> Result<Data<BadgeChange>, ApiError> {
    let now = app.group.time_of_day().now;
    let derive = |state: &State| {
        let missing = || ApiError::not_found(format!("`{person}` has no badge `{id}`; list their badges with `spalla badge list`"));
        let (_, badge) = lookup::of_person(state, &person).into_iter().find(|(own, _)| **own == *id).ok_or_else(missing)?;
        let is_renewed = body.state == BadgeState::Active && badge.ends_at() <= now;
        Ok(Badge { state: Some(body.state), valid_until: badge.valid_until.clone().filter(|_| !is_renewed), ..badge })
    };
    change(&app, &principal, &id, derive).await
}

pub(super) async fn change(
    app: &App,
    principal: &Principal,
    id: &str,
    derive: impl Fn(&State) -> Result<Badge, ApiError>,
) -> Result<Data<BadgeChange>, ApiError> {
    let deployed = change_control::declare_derived(&app.group, &principal.actor, |state| derive(state).map(Resource::Badge)).await;
    // The id of a badge means nothing to somebody who has typed its number.
    let prefix = format!("badge {id}: ");
    let deployed = deployed.map_err(|mut error: ApiError| {
        error.message = error.message.trim_start_matches(&prefix).to_owned();
        error
    })?;
    Ok(Data { data: BadgeChange { id: id.into(), pending: deployed.pending, pin: None, index: deployed.index } })
}

impl From<KeyError> for ApiError {
    fn from(error: KeyError) -> Self {
        match error {
            KeyError::Rejected(rejection) => rejection.into(),
            KeyError::Propose(error) => error.into(),
            unreadable @ KeyError::Unreadable => Self::new(ErrorCode::Conflict, unreadable.to_string()),
        }
    }
}

pub(super) fn require_person(state: &State, person: &str) -> Result<(), ApiError> {
    let missing = || ApiError::not_found(format!("there is no person `{person}`; declare the person first"));
    state.person(person).map(drop).ok_or_else(missing)
}

/// A time, or the end of a day in the building of this gateway.
fn end_of(app: &App, text: &str) -> Result<Arc<str>, ApiError> {
    let rules = local_time::of_site(&app.group.state().read(), &app.config.site).rules;
    let end_of_day = || WallTime::parse(&format!("{text}T23:59:59")).map(|wall| rules.first_instant(wall));
    match end_of_day().or_else(|| Timestamp::parse_rfc3339(text)) {
        Some(end) if end > app.group.time_of_day().now => Ok(end.to_rfc3339().into()),
        _ => Err(refusal(
            "until",
            None,
            format!("`valid_until` is `{text}`; enter a day or a time in the future, as YYYY-MM-DD or in RFC 3339"),
        )),
    }
}

async fn readers(app: App, principal: Principal, ListCardReaders { query }: ListCardReaders) -> Result<Page<CardReader>, ApiError> {
    let rows = {
        let state = app.group.state().read();
        let sites = principal.sites(&state, Verb::People);
        let devices = state.all_devices().filter(|device| sites.contains(Some(&device.id.site())));
        devices.filter_map(|device| Some((device.id.to_string(), as_reader(&state, device)?))).collect()
    };
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

fn as_reader(state: &State, device: &Device) -> Option<CardReader> {
    let title = if device.title.is_empty() { device.id.name().to_string() } else { device.title.to_string() };
    state.can_report(device, PRESENTED).then(|| CardReader { id: device.id.clone(), site: device.id.site(), title })
}

async fn presented_card(app: App, ShowPresentedCard { site, name, query }: ShowPresentedCard) -> Result<Data<ReaderStatus>, ApiError> {
    let id = DeviceId::new(format!("{site}/{name}"));
    let (reader, node) = {
        let state = app.group.state().read();
        let found =
            state.device_state(&id).and_then(|known| Some((as_reader(&state, &known.device)?, known.attached.as_ref().map(|at| at.node))));
        found.ok_or_else(|| ApiError::not_found(format!("`{id}` is not a reader; list devices with `spalla device list`")))?
    };
    // Before the ages are read, so that a card rather counts as too old than as new.
    let now = wall_now();
    let others = if node == Some(app.config.node) { Vec::new() } else { app.remote_devices.last_cards(node, &id).await };
    let last = others.into_iter().chain(app.devices.cards.last(&id)).min_by_key(|card| card.age_ms);
    let card = last.map(|card| describe(&app.group.state().read(), card, now));
    let card = card.filter(|card| query.since.is_none_or(|since| card.at > since));
    Ok(Data { data: ReaderStatus { reader, now: now.into(), card } })
}

fn describe(state: &State, RecentCard { age_ms, number, frame }: RecentCard, now: Timestamp) -> PresentedCard {
    let id = number.as_ref().ok().map(|number| BadgeKind::Card.id(number));
    let holder = id.as_ref().and_then(|id| lookup::holders(state, id, now).into_iter().next());
    let (bits, length) = frame.unzip();
    PresentedCard {
        bits,
        length,
        at: Timestamp(now.millis() - age_ms as i64).into(),
        fault: number.as_ref().err().map(|error| error.reason().into()),
        message: number.as_ref().err().map(ToString::to_string),
        number: number.ok(),
        holder_name: holder.as_ref().map(|holder| state.person_name(holder)),
        holder: holder.as_ref().map(ToString::to_string),
        is_lost: id.is_some_and(|id| state.is_badge_lost(&id)),
    }
}
