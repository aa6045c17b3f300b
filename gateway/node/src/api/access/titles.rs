//! What the rows about access refer to, as people read it.

use spalla_api::access::rules::Titled;
use spalla_api::names::Search;
use spalla_engine::State;
use spalla_shared::id::{DeviceId, SiteId};

/// An empty or missing title is replaced by the id.
pub(in crate::api) fn titled(id: &str, title: Option<&str>) -> Titled {
    Titled { id: id.into(), title: title.filter(|title| !title.is_empty()).unwrap_or(id).into() }
}

pub(in crate::api) fn person(mesh: &State, id: &str) -> Titled {
    titled(id, mesh.distinct_name(id).as_deref())
}

pub(in crate::api) fn door(mesh: &State, id: &DeviceId) -> Titled {
    titled(id.as_str(), mesh.device_title(id))
}

pub(in crate::api) fn site(mesh: &State, id: &SiteId) -> Titled {
    titled(id.as_str(), mesh.declared_site(id.as_str()).map(|site| &*site.title))
}

pub(in crate::api) fn rule(mesh: &State, name: &str) -> Titled {
    titled(name, mesh.access_rule(name).map(|rule| &*rule.title))
}

pub(in crate::api) fn group(mesh: &State, name: &str) -> Titled {
    titled(name, mesh.access_group(name).map(|group| &*group.title))
}

pub(super) fn schedule(mesh: &State, name: &str) -> Titled {
    titled(name, mesh.schedule(name).map(|schedule| &*schedule.title))
}

/// The position in a list by title, if the id or the title contains `search`.
pub(super) fn position(titled: &Titled, search: Option<&str>) -> Option<String> {
    let key = format!("{} {}", titled.title.to_lowercase(), titled.id);
    search.is_none_or(|search| Search::new(search).finds(&key)).then_some(key)
}
