//! Which buildings an event is for.
//!
//! The same site flow runs in every building, and its filters rarely name one. So an event of the type `spalla.*` that is about one building
//! must not reach the flows of another: it would end that building's lockdown, or raise an alarm for a door that is not there. Events of other
//! types are the company's own, and reach every site that listens, within the reach of the flow that has emitted them.

use crate::state::State;
use crate::state::lineage::Lineage;
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::value::Value;

const OWN_EVENTS: &str = "spalla.";

/// Whether the flows of `site` get an event from outside their group. `from`: the group that has relayed it to the group of `state`.
pub(crate) fn includes(state: &State, site: &SiteId, event: &Event, from: Option<&GroupId>) -> bool {
    if !Lineage::of_event(state, event).reach.includes(site) {
        return false;
    }
    if !state.rules().keeps_events_at_their_site() || !event.kind.starts_with(OWN_EVENTS) {
        return true;
    }
    let is_from_site = from.is_some_and(|group| group.site().is_some());
    let source = event.source.strip_prefix("/sites/").and_then(|path| path.split('/').next());
    // A reader can open a door of another building.
    let site_of_door = event.subject.as_deref().and_then(|door| door.split_once('/')).map(|(site, _)| site);
    let is_here = source.is_none_or(|source| source == site.as_str()) || site_of_door == Some(site.as_str());
    !is_from_site && is_here && !is_for_other_sites(state, site, event)
}

/// Whether the event ends a lockdown or a fire release, and names only buildings other than `site`.
pub(crate) fn is_for_other_sites(state: &State, site: &SiteId, event: &Event) -> bool {
    let ends_mode = matches!(event.own_kind(), Some(OwnEvent::LockdownEnded | OwnEvent::AreaLockdownEnded | OwnEvent::AllClear));
    if !state.rules().keeps_events_at_their_site() || !ends_mode {
        return false;
    }
    if let Some(buildings) = event.data.get("buildings").and_then(Value::as_array) {
        return buildings.iter().all(|building| building.as_str() != Some(site.as_str()));
    }
    let is_site = |name: &&str| state.sites.contains_key(*name) || state.nodes.values().any(|node| node.site.as_str() == *name);
    let named = event.data.get("site").and_then(Value::as_str).or_else(|| event.subject.as_deref().filter(is_site));
    named.is_some_and(|named| named != site.as_str())
}
