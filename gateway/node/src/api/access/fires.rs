//! The fires that every page of a person shows, each with the link with which the person answers its roll call.

use super::muster::own_row;
use crate::api::App;
use crate::auth::safe_link::SafeLink;
use spalla_api::access::muster_links::Fire;
use spalla_engine::emergencies::evacuation::evacuations;
use spalla_shared::id::{GroupId, PersonId, SiteId};
use std::collections::BTreeSet;

pub(crate) fn buildings(app: &App) -> BTreeSet<SiteId> {
    let mut sites: BTreeSet<SiteId> = evacuations(&app.group.state().read()).into_keys().collect();
    for group in app.local_groups() {
        sites.extend(group.id().site().filter(|site| group.state().read().has_fire_release(site)));
    }
    sites
}

/// Also of buildings in which the person has no role: they may be there all the same.
pub(crate) fn of_person(app: &App, person: &PersonId) -> Vec<Fire> {
    let mut fires: Vec<Fire> = buildings(app).into_iter().map(|site| fire(app, site, person)).collect();
    // Pages unfold only the first, so neither a drill nor a building that the person has left may cover one that they must leave.
    fires.sort_by_key(|fire| (fire.is_drill, fire.state.is_none(), fire.state.as_deref() == Some("safe"), fire.site != app.config.site));
    fires
}

fn fire(app: &App, site: SiteId, person: &PersonId) -> Fire {
    let replica = app.loaded_group(&GroupId::of_site(&site)).ok();
    let sent_at = replica.as_ref().unwrap_or(&app.group).now();
    let link = SafeLink { site: site.clone(), person: person.clone(), sent_at, sent_to: None };
    let row = own_row(app, &site, person).ok().flatten();
    Fire {
        site,
        is_drill: replica.is_some_and(|replica| replica.state().read().is_drill()),
        state: row.map(|row| row.mark.map_or_else(|| "open".into(), |mark| mark.state)),
        token: app.authenticator.safe_token(&link),
    }
}
