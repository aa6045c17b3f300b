//! The buildings of the mesh: title, time zone and address.

use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::deploy;
use spalla_api::devices::sites::{Building, BuildingChange, ChangeBuilding, ShowBuilding};
use spalla_api::{ApiError, Data, Read};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::{Resource, Site, Variant};
use spalla_shared::suggest;
use std::collections::BTreeSet;

/// Characters of a title.
const TITLE_LEN_MAX: usize = 200;

/// The declared sites, and those that only have a gateway.
pub(crate) fn names(state: &spalla_engine::State) -> BTreeSet<&str> {
    state.declared_sites().map(|site| &*site.name).chain(state.sites_with_gateway().into_iter().map(SiteId::as_str)).collect()
}

/// One line for each site of `devices` that does not exist, also with `resources`. Devices may be declared before their gateway joins.
pub(crate) fn unknown<'a>(
    state: &spalla_engine::State,
    resources: &[Resource],
    devices: impl Iterator<Item = &'a DeviceId>,
) -> Vec<String> {
    let mut known = names(state);
    known.extend(resources.iter().filter_map(Site::of).map(|site| &*site.name));
    let missing: BTreeSet<SiteId> = devices.map(DeviceId::site).filter(|site| !known.contains(site.as_str())).collect();
    let finding = |site: SiteId| {
        let hint = suggest::hint(site.as_str(), known.iter().copied()).unwrap_or_else(|| "declare it, or correct their ids".into());
        format!("devices belong to the site `{site}`, which is not declared and has no gateway; {hint}")
    };
    missing.into_iter().map(finding).collect()
}

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(change)
}

async fn show(app: App, ShowBuilding { site }: ShowBuilding) -> Result<Read<Building>, ApiError> {
    let building = building(&app.group.state().read(), &site)?;
    Ok(app.read(building))
}

async fn change(
    app: App,
    principal: Principal,
    ChangeBuilding { site: name, body: change }: ChangeBuilding,
) -> Result<Data<Building>, ApiError> {
    let changed = |state: &spalla_engine::State| {
        let resources = vec![Resource::Site(changed(state, &name, &change)?)];
        Ok::<_, ApiError>((resources, ()))
    };
    deploy::update(&app.group, &principal.actor, changed).await?;
    Ok(Data { data: building(&app.group.state().read(), &name)? })
}

fn building(state: &spalla_engine::State, name: &str) -> Result<Building, ApiError> {
    if !names(state).contains(name) {
        return Err(ApiError::not_found(format!("there is no site `{name}`; `spalla site list` shows all")));
    }
    let site = state.declared_site(name);
    Ok(Building {
        name: name.into(),
        title: site.map(|site| site.title.to_string()).unwrap_or_default(),
        time_zone: site.map(|site| site.time_zone.to_string()),
        address: site.map(|site| site.address_lines().collect::<Vec<_>>().join("\n")).unwrap_or_default(),
    })
}

fn changed(state: &spalla_engine::State, name: &str, change: &BuildingChange) -> Result<Site, ApiError> {
    let time_zone = change.time_zone.as_deref().map(str::trim);
    let mut site = match (state.declared_site(name), time_zone) {
        // A declaration without floors keeps them.
        (Some(site), _) => Site { floors: None, time_zone: time_zone.map_or(site.time_zone.clone(), Into::into), ..Site::clone(site) },
        (None, _) if name.contains(|letter: char| letter == ':' || letter.is_whitespace()) => {
            return Err(ApiError::invalid("the name of a site has no spaces and no `:`; use `title` for the name that people read"));
        }
        (None, Some(time_zone)) => Site::new(name, time_zone),
        (None, None) => return Err(ApiError::invalid(format!("site `{name}` has no time zone yet; set that too, e.g. `Europe/London`"))),
    };
    if let Some(title) = change.title.as_deref().map(str::trim) {
        if title.chars().count() > TITLE_LEN_MAX || title.contains(char::is_control) {
            return Err(ApiError::invalid(format!("`title` must be one line of at most {TITLE_LEN_MAX} characters")));
        }
        site.title = title.into();
    }
    // A site that never had an address does not get an empty one.
    if let Some(address) = change.address.as_deref().map(str::trim).filter(|address| !address.is_empty() || site.address.is_some()) {
        let address = address.lines().map(str::trim).collect::<Vec<_>>().join("\n");
        if address.chars().count() > Site::ADDRESS_LEN_MAX {
            return Err(ApiError::invalid(format!("`address` is too long: at most {} characters fit on a pass", Site::ADDRESS_LEN_MAX)));
        }
        site.address = Some(address.into());
    }
    Ok(site)
}
