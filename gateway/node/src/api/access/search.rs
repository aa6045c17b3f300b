//! Finds devices and people in all buildings of the mesh, for operators who do not know the building.

use super::muster::people_at;
use crate::api::devices::reachability::Reachability;
use crate::api::{App, Routes};
use crate::auth::Principal;
use spalla_api::access::muster::MusterPerson;
use spalla_api::access::search::{FoundDevice, FoundPerson, SearchBuildings, SearchResults};
use spalla_api::names::Search;
use spalla_api::{ApiError, Read};
use spalla_engine::state::DeviceState;
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

/// Shortest text: a single letter would find everything.
const TEXT_LEN_MIN: usize = 2;
const LIMIT_DEFAULT: usize = 20;
const LIMIT_MAX: usize = 100;

pub fn routes() -> Routes {
    Routes::default().serve(find)
}

async fn find(app: App, principal: Principal, SearchBuildings { query }: SearchBuildings) -> Result<Read<SearchResults>, ApiError> {
    let text = query.text.trim();
    if text.chars().count() < TEXT_LEN_MIN {
        return Err(ApiError::invalid(format!("`text` needs at least {TEXT_LEN_MIN} characters")));
    }
    let limit = query.limit.unwrap_or(LIMIT_DEFAULT).clamp(1, LIMIT_MAX);
    let search = Search::new(text);
    let contains = |field: &str| search.finds(field);
    let reachability = Reachability::of(&app).await;
    let (devices, sites) = {
        let state = app.group.state().read();
        let visible = principal.sites(&state, Verb::View);
        let is_found = |entry: &&DeviceState| {
            let device = &entry.device;
            // The name of the building would find all its devices.
            let id = if text.contains('/') { device.id.as_str() } else { device.id.name() };
            visible.contains(Some(&device.id.site())) && [id, &device.title, &device.profile].into_iter().any(contains)
        };
        let device = |entry: &DeviceState| FoundDevice {
            id: entry.device.id.to_string(),
            site: entry.device.id.site().to_string(),
            title: entry.device.title.to_string(),
            online: reachability.is_online(entry),
        };
        let devices: Vec<_> = state.device_states().filter(is_found).take(limit).map(device).collect();
        let sites = state.sites_with_started_gateway().into_iter().filter(|site| visible.contains(Some(site))).cloned();
        (devices, sites.collect::<BTreeSet<SiteId>>())
    };
    let is_found = |person: &MusterPerson| {
        [Some(&person.name), person.company.as_ref(), person.host.as_ref()].into_iter().flatten().any(|field| contains(field))
    };
    let mut people = Vec::new();
    for site in sites {
        // Locked for one site at a time, so that `apply` waits only briefly.
        let inside = people_at(&app.group.state().read(), &site);
        let found = inside.into_iter().filter(is_found).take(limit - people.len());
        people.extend(found.map(|person| FoundPerson { site: site.to_string(), person }));
    }
    Ok(app.read(SearchResults { devices, people }))
}
