//! What an emergency means for one reader: a person who is logged in, a visitor, or whoever stands at the tablet.

use super::emergencies::in_force;
use super::muster::own_row;
use crate::api::App;
use crate::api::sight::own_sites;
use crate::auth::Principal;
use crate::auth::safe_link::SafeLink;
use crate::gravest_emergency::{self, kind_of};
use crate::ingress::log_offset::offset_between;
use spalla_api::access::guidance::{EmergencyKind, Guidance, Reader};
use spalla_engine::core::permission::Place;
use spalla_engine::emergencies::people_inside::{Known, person_of_visit};
use spalla_engine::state::emergency::Emergency;
use spalla_engine::state::visit::Visit;
use spalla_engine::visits::hours::Hours;
use spalla_shared::id::{GroupId, InstanceId, PersonId, SiteId};
use spalla_shared::outside_text::as_entered;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;

/// Few buildings record exits, so an older passage does not show where somebody is now.
const PASSAGE_AGE_MAX_MS: u64 = 12 * 60 * 60 * 1000;
/// A link stays the same for this long, so that a page which is read again keeps its buttons.
const LINK_PERIOD_MS: i64 = 60 * 60 * 1000;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Presence {
    Inside,
    InAnotherBuilding,
    Unknown,
}

/// One for each building, the one that concerns the caller most first. It includes buildings in which a person has no role if these are on
/// fire, or if the person is inside.
pub(crate) fn of_caller(app: &App, principal: &Principal) -> Vec<Guidance> {
    let own = own_sites(app, principal);
    let mut found = Vec::new();
    let all = in_force(app);
    for emergency in gravest_emergency::by_site(all.clone()).into_values() {
        let site = &emergency.site;
        let presence = principal.person().map_or(Presence::Unknown, |person| presence_of(app, site, person));
        let may_be_there = principal.person().is_some() && (emergency.is_fire || presence == Presence::Inside);
        if !own.contains(Some(site)) && !may_be_there {
            continue;
        }
        let may = |verb| principal.decide(&app.group.state().read(), verb, &Place::Site(site.clone())).is_ok();
        let is_responder = may(Verb::View) && (may(Verb::Lockdown) || principal.person().is_none());
        let at_doors = if is_responder { gravest_emergency::at_doors(&all, site) } else { None };
        let emergency = at_doors.as_ref().unwrap_or(&emergency);
        let mut guidance = describe(app, emergency);
        if is_responder {
            guidance.reader = Reader::Responder;
        } else if may(Verb::View) && may(Verb::Muster) && guidance.has_roll_call {
            guidance.reader = Reader::Warden;
        } else if presence == Presence::InAnotherBuilding {
            guidance.reader = Reader::Away;
        }
        if may(Verb::View) {
            guidance.others = gravest_emergency::others(&all, emergency);
        }
        if let Some(person) = principal.person() {
            add_answer(app, &mut guidance, person);
        }
        found.push((presence, guidance));
    }
    // Pages unfold only the first, so neither a drill nor a building that the person has left may cover one that they must leave.
    found.sort_by_key(|(presence, one)| {
        let is_unconcerned = matches!(one.reader, Reader::Away | Reader::Bystander);
        let is_done = one.reader == Reader::Occupant && one.state.as_deref() == Some("safe");
        let is_foreign = !own.contains(Some(&one.site));
        let distance = (*presence != Presence::Inside, is_foreign, one.site != app.config.site);
        (is_unconcerned, is_done, one.is_drill, one.kind != EmergencyKind::Fire, distance)
    });
    found.into_iter().map(|(_, guidance)| guidance).collect()
}

/// The emergency of a building, if it has an instruction for the people inside.
pub(crate) fn at_site(app: &App, site: &SiteId) -> Option<Guidance> {
    let emergency = gravest_emergency::by_site(in_force(app)).remove(site)?;
    Some(describe(app, &emergency)).filter(|guidance| guidance.reader == Reader::Occupant)
}

/// A link outlives its visit, and then reveals nothing about the building. Neither does one for another day.
pub(super) fn site_of_today<'v>(app: &App, visit: &'v Visit) -> Option<&'v SiteId> {
    let now = app.group.time_of_day().now;
    let is_today = visit.state.is_present() || Hours::of(&app.group.state().read(), visit).is_on_day_of(now);
    if is_today && !visit.state.has_ended() { visit.site.as_ref() } else { None }
}

pub(crate) fn of_visitor(app: &App, id: &InstanceId, visit: &Visit) -> Option<Guidance> {
    let mut guidance = at_site(app, site_of_today(app, visit)?)?;
    let site_group = app.loaded_group(&GroupId::of_site(&guidance.site)).ok().filter(|group| group.state().read().visit(id).is_some());
    let person = person_of_visit(&site_group.as_ref().unwrap_or(&app.group).state().read(), id, visit);
    add_answer(app, &mut guidance, &person);
    let is_on_roll_call = guidance.state.is_some() || presence_of(app, &guidance.site, &person) == Presence::Inside;
    // Whoever has left since the alarm still has to answer.
    let has_left_since = visit.arrived_at.is_some() && visit.changed_at >= guidance.since.0;
    if !visit.state.is_present() && !is_on_roll_call && !has_left_since {
        return Some(Guidance { reader: Reader::Away, instruction: None, muster_point: None, token: None, ..guidance });
    }
    Some(guidance)
}

/// For somebody without an account, such as a driver, who is in a building under this phone number or e-mail address.
pub(crate) fn of_outsider(app: &App, address: &str) -> Option<Guidance> {
    let sites = gravest_emergency::by_site(in_force(app));
    if sites.is_empty() {
        return None;
    }
    let plain = |text: &str| as_entered(text).to_lowercase().replace(' ', "");
    let is_theirs = |visit: &Visit| visit.visitor.phone.iter().chain(&visit.visitor.email).any(|own| plain(own) == plain(address));
    let is_concerned = |visit: &Visit| visit.state.is_present() && visit.site.as_ref().is_some_and(|site| sites.contains_key(site));
    let visits = app.visits().select_open(|id, visit| (is_concerned(visit) && is_theirs(visit)).then(|| (id.clone(), visit.clone())));
    let (id, visit) = visits.first()?;
    let guidance = of_visitor(app, id, visit)?;
    // Several drivers can have the number of their dispatcher, and no one may answer for another.
    Some(if visits.len() > 1 { Guidance { state: None, token: None, ..guidance } } else { guidance })
}

fn describe(app: &App, emergency: &Emergency) -> Guidance {
    let mesh = app.group.state().read();
    let kind = kind_of(emergency);
    let areas = &emergency.roll_call_areas;
    let has_instruction = match kind {
        EmergencyKind::Fire => true,
        EmergencyKind::Lockdown => areas.is_empty() || emergency.instruction.is_some(),
        EmergencyKind::Plan => emergency.has_roll_call || emergency.instruction.is_some(),
    };
    Guidance {
        site: emergency.site.clone(),
        building: mesh.site_title(emergency.site.as_str()).into(),
        areas: areas.iter().map(|name| mesh.area(name).map_or_else(|| name.to_string(), |area| area.shown_title())).collect(),
        kind,
        title: gravest_emergency::title_of(emergency),
        is_drill: emergency.is_drill,
        since: emergency.since.into(),
        instruction: emergency.instruction.as_deref().map(as_entered),
        muster_point: emergency.muster_point.as_deref().map(as_entered),
        has_roll_call: emergency.has_roll_call,
        is_after_fire: emergency.is_after_fire,
        others: Vec::new(),
        reader: if has_instruction { Reader::Occupant } else { Reader::Bystander },
        state: None,
        token: None,
    }
}

fn add_answer(app: &App, guidance: &mut Guidance, person: &PersonId) {
    if !guidance.has_roll_call {
        return;
    }
    let site = &guidance.site;
    let sent_at = match app.loaded_group(&GroupId::of_site(site)) {
        Ok(replica) => {
            let now = replica.now().millis();
            let after_last = replica.state().read().roll_call_finished_at().map(|finished| finished.plus(1));
            Timestamp(now - now.rem_euclid(LINK_PERIOD_MS)).max(after_last.unwrap_or_default())
        }
        Err(_) => app.group.now(),
    };
    guidance.token = app.authenticator.safe_token(&SafeLink { site: site.clone(), person: person.clone(), sent_at, sent_to: None });
    guidance.state = own_row(app, site, person).ok().flatten().and_then(|row| row.mark).map(|mark| mark.state);
}

fn presence_of(app: &App, site: &SiteId, person: &PersonId) -> Presence {
    let mut known = Known::of_person(&app.group.state().read(), site, person);
    let mut now = app.group.now();
    if let Ok(replica) = app.loaded_group(&GroupId::of_site(site)) {
        let local = Known::of_person(&replica.state().read(), site, person);
        (known, now) = (known.merge(local, offset_between(&replica, &app.group)), replica.now());
    }
    if known.people_at(site).next().is_some() {
        return Presence::Inside;
    }
    match known.seen.get(person) {
        Some(seen) if seen.inside && seen.site != *site && now.since(seen.at) <= PASSAGE_AGE_MAX_MS => Presence::InAnotherBuilding,
        _ => Presence::Unknown,
    }
}
