//! A building can have several emergencies. Pages and the report to the cloud name one: a real one before a drill, and a fire first.

use crate::ingress::log_offset::offset_between;
use spalla_api::access::guidance::{EmergencyKind, EmergencyName};
use spalla_consensus::GroupRef;
use spalla_engine::state::emergency::Emergency;
use spalla_engine::state::muster::MarkState;
use spalla_shared::cloud_messages::{ReportedEmergency, ReportedRollCall};
use spalla_shared::id::{AreaName, SiteId};
use spalla_shared::outside_text::as_entered;
use spalla_shared::resource::EmergencyPlan;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

/// Each has the areas of all emergencies of its kind in `roll_call_areas`.
pub fn by_site(mut all: Vec<Emergency>) -> BTreeMap<SiteId, Emergency> {
    all.sort_by_key(|one| (one.is_drill, !one.is_fire, one.instruction.is_none(), one.area.is_some(), one.plan.is_none()));
    let mut gravest = BTreeMap::new();
    for emergency in all {
        match gravest.entry(emergency.site.clone()) {
            Entry::Vacant(entry) => {
                entry.insert(Emergency { roll_call_areas: areas_of(&emergency), ..emergency });
            }
            Entry::Occupied(entry) => widen(entry.into_mut(), &emergency),
        }
    }
    gravest
}

/// For those who respond: a fire comes first also if it is a drill, because it keeps the doors released.
pub fn at_doors(all: &[Emergency], site: &SiteId) -> Option<Emergency> {
    let mut own: Vec<Emergency> = all.iter().filter(|one| one.site == *site).cloned().collect();
    let has_roll_call = own.iter().any(|one| one.has_roll_call);
    if own.iter().any(|one| one.is_fire) {
        own.retain(|one| one.is_fire);
    }
    by_site(own).remove(site).map(|gravest| Emergency { has_roll_call, ..gravest })
}

/// A fire in a second wing must reach its people too, and must not send them the way of the first.
fn widen(first: &mut Emergency, other: &Emergency) {
    first.has_roll_call |= other.has_roll_call;
    first.is_after_fire |= other.is_after_fire && !first.is_fire;
    let is_alike = kind_of(first) == kind_of(other) && kind_of(first) != EmergencyKind::Plan && first.is_drill == other.is_drill;
    if !is_alike || first.roll_call_areas.is_empty() {
        return;
    }
    let areas = areas_of(other);
    if areas.is_empty() {
        first.roll_call_areas.clear();
    }
    first.roll_call_areas.extend(areas);
    first.roll_call_areas.sort();
    first.roll_call_areas.dedup();
    first.instruction.take_if(|own| other.instruction.as_ref() != Some(own));
    first.muster_point.take_if(|own| other.muster_point.as_ref() != Some(own));
}

fn areas_of(emergency: &Emergency) -> Vec<AreaName> {
    emergency.area.clone().map_or_else(|| emergency.roll_call_areas.clone(), |area| vec![area])
}

pub fn kind_of(emergency: &Emergency) -> EmergencyKind {
    if emergency.is_fire {
        EmergencyKind::Fire
    } else if emergency.plan.as_deref().is_none_or(|name| name == EmergencyPlan::LOCKDOWN) {
        EmergencyKind::Lockdown
    } else {
        EmergencyKind::Plan
    }
}

/// The other emergencies in the building of `gravest`, each name once.
pub fn others(all: &[Emergency], gravest: &Emergency) -> Vec<EmergencyName> {
    let name_of = |one: &Emergency| EmergencyName { kind: kind_of(one), title: title_of(one), is_drill: one.is_drill };
    let mut names = Vec::new();
    for name in all.iter().filter(|one| one.site == gravest.site).map(name_of) {
        if name != name_of(gravest) && !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// Pages have their own words for a fire and a lockdown.
pub fn title_of(emergency: &Emergency) -> Option<String> {
    if kind_of(emergency) == EmergencyKind::Plan { emergency.title.as_deref().map(as_entered) } else { None }
}

/// `groups`: the mesh group and the group of the site.
pub fn report(groups: &[GroupRef; 2], site: &SiteId) -> Option<ReportedEmergency> {
    let [mesh, own] = groups;
    let emergency = at_doors(&own.state().read().emergencies(), site)?;
    let now = own.now();
    let offset = offset_between(own, mesh);
    let of_site = own.state().read().site_roll_call(site);
    let list = mesh.state().read().roll_call_list(of_site, now, offset);
    let to_u32 = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    let count = |state| list.entries.iter().filter(|entry| entry.mark.as_ref().is_some_and(|mark| mark.state == Some(state))).count();
    let roll_call = ReportedRollCall {
        people: to_u32(list.entries.len()),
        safe: to_u32(count(MarkState::Safe)),
        sought: to_u32(count(MarkState::Missing) + count(MarkState::NeedsHelp)),
    };
    Some(ReportedEmergency {
        kind: kind_of(&emergency).as_str().into(),
        title: title_of(&emergency),
        is_drill: emergency.is_drill,
        // As the start of its door modes. The time of day would differ from one report to the next.
        since: emergency.since,
        roll_call: (emergency.has_roll_call || list.started_at.is_some()).then_some(roll_call),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::time::Timestamp;

    fn fire(area: Option<&str>, muster_point: &str) -> Emergency {
        Emergency {
            is_fire: true,
            roll_call_areas: area.into_iter().map(Into::into).collect(),
            muster_point: Some(muster_point.into()),
            ..Emergency::new("hq".into(), Timestamp(0))
        }
    }

    #[test]
    fn no_one_is_left_out_or_sent_the_wrong_way_when_a_building_has_several_emergencies() {
        let shown = |all: &[Emergency]| {
            let one = by_site(all.to_vec()).into_values().next().unwrap();
            format!("{} {} {:?}", kind_of(&one).as_str(), one.roll_call_areas.len(), one.muster_point)
        };
        let west = fire(Some("west"), "Yard");
        let lockdown = Emergency::new("hq".into(), Timestamp(0));
        assert_eq!(shown(&[lockdown.clone(), west.clone()]), r#"fire 1 Some("Yard")"#);
        assert_eq!(shown(&[west.clone(), fire(Some("east"), "Yard")]), r#"fire 2 Some("Yard")"#);
        assert_eq!(shown(&[west.clone(), fire(None, "Street")]), "fire 0 None");
        let during_drill = [Emergency { is_drill: true, ..west }, lockdown];
        assert_eq!(shown(&during_drill), "lockdown 0 None");
        assert!(at_doors(&during_drill, &"hq".into()).unwrap().is_fire, "a guard must not take released doors for locked ones");
    }
}
