//! The function `visit.findRoom`: the room that the place of a booking names. A wrong match opens a door, so a doubt gives no room.

use super::arguments::Arguments;
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::state::State;
use crate::state::effect::Owner;
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::Area;
use spalla_shared::value::Value;
use std::collections::BTreeSet;

struct Room {
    /// That of its area without the prefix, or the place as the settings of a visitor flow name it.
    name: String,
    /// Its name and title as [`words`].
    spellings: Vec<String>,
}

pub fn find(context: &mut ApplyContext, _owner: Owner, _caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let place = words(with.get("place").and_then(Value::as_str).unwrap_or_default());
    let site = with.get("site").and_then(Value::as_str);
    let (declared, mut found) = ([rooms(context.state, site), offered_places(context.state, site)], Vec::new());
    for entry in with.texts("among")? {
        let name = entry.strip_prefix(Area::ROOM_PREFIX).unwrap_or(&entry);
        let spelling = words(name);
        let mut matches = declared.iter().map(|rooms| Vec::from_iter(rooms.iter().filter(|room| room.spellings.contains(&spelling))));
        let areas = matches.find(|rooms| !rooms.is_empty()).unwrap_or_default();
        let without_doors = areas.is_empty().then(|| Room { name: name.into(), spellings: vec![spelling] });
        for room in areas.into_iter().chain(without_doors.as_ref()) {
            let named = room.spellings.iter().filter(|one| !one.trim().is_empty() && place.contains(one.as_str()));
            found.extend(named.map(|one| (one.clone(), room.name.clone(), entry.clone())));
        }
    }
    // "Orion West" is not "Orion", but "Orion or Vega" is neither.
    let best =
        found.iter().find(|best| found.iter().all(|other| other.1 == best.1 || other.0 != best.0 && best.0.contains(other.0.as_str())));
    let (room, entry) = best.map_or((Value::Null, Value::Null), |best| (Value::from(best.1.as_str()), Value::String(best.2.clone())));
    Ok(CallOutcome::Done(Ok(Value::object([("room", room), ("entry", entry)]))))
}

fn rooms(state: &State, site: Option<&str>) -> Vec<Room> {
    let here = state.areas.values().filter(|area| site.is_none() || area.doors.iter().any(|door| door.as_str().split('/').next() == site));
    here.filter_map(|area| {
        let name = area.name.strip_prefix(Area::ROOM_PREFIX)?;
        Some(Room { name: name.into(), spellings: std::iter::once(name).chain(area.title.as_deref()).map(words).collect() })
    })
    .collect()
}

/// The doors and areas that hosts can choose as a room.
fn offered_places(state: &State, site: Option<&str>) -> Vec<Room> {
    let sites: BTreeSet<SiteId> =
        site.map_or_else(|| state.devices.keys().map(DeviceId::site).collect(), |site| [SiteId::new(site)].into());
    let mut offered = Vec::new();
    for flow in state.flows_with_form("visit").iter().filter(|flow| state.current_flows.contains(*flow)) {
        for site in &sites {
            let settings = state.flow_settings(flow, Some(site));
            let places = settings.get("rooms").and_then(Value::as_array).unwrap_or_default().iter().filter_map(Value::as_str);
            offered.extend(places.filter_map(|place| place_at(state, site, place)));
        }
    }
    offered
}

fn place_at(state: &State, site: &SiteId, place: &str) -> Option<Room> {
    let title = match state.areas.get(place) {
        Some(area) => area.doors.iter().any(|door| door.site() == *site).then(|| area.shown_title())?,
        None => state.devices.get(&DeviceId::new(place)).filter(|door| door.device.id.site() == *site)?.device.title.to_string(),
    };
    Some(Room { name: place.into(), spellings: vec![words(place), words(&title)] })
}

/// Without case and accents, and with a blank before and after each word.
fn words(text: &str) -> String {
    let ascii = any_ascii::any_ascii(text).to_ascii_lowercase();
    format!(
        " {} ",
        ascii.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
    )
}
