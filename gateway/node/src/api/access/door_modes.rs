//! Lockdowns and fire releases of a site, and the covers and confirmations of its doors.

use super::fire_readiness::FireReadiness;
use crate::api::{App, Routes, pagination};
use spalla_api::access::door_modes::{DoorModeList, DoorModeRow, ModeInForce, ShowDoorModes, SiteModes};
use spalla_api::{ApiError, Read, Time};
use spalla_engine::State;
use spalla_engine::doors::modes::controller_holds::{self, Outlook};
use spalla_engine::doors::modes::summary::{self, DoorSummary};
use spalla_engine::state::door_mode::{DoorMode, ModeOrder};
use spalla_shared::device::Cover;
use spalla_shared::id::{GroupId, SiteId};
use std::collections::BTreeSet;

pub fn routes() -> Routes {
    Routes::default().serve(show)
}

/// In a lockdown or a fire, somebody has to lock or open it by hand.
pub(crate) fn is_uncovered(door: &DoorSummary) -> bool {
    door.lockdown_cover == Cover::None || door.fire_cover == Cover::None
}

async fn show(app: App, ShowDoorModes { site, query }: ShowDoorModes) -> Result<Read<DoorModeList>, ApiError> {
    let is_wanted: fn(&DoorSummary, bool) -> bool = match query.only.as_deref() {
        None => |_, _| true,
        Some("unconfirmed") => |door, is_stale| door.doubt.is_some() || is_stale && door.mode != DoorMode::Normal,
        Some("uncovered") => |door, _| is_uncovered(door),
        Some(other) => return Err(ApiError::invalid(format!("invalid `only` `{other}`; use unconfirmed or uncovered"))),
    };
    let named: Option<BTreeSet<&str>> = query.doors.as_deref().map(|doors| doors.split(',').collect());
    let site = SiteId::new(site);
    let group = app.loaded_group(&GroupId::of_site(&site))?;
    let freshness = app.site_freshness(&group);
    let (modes, mut all) = {
        let state = group.state().read();
        (site_modes(&state, &site, freshness.stale), summary::doors(&state, &site).collect::<Vec<_>>())
    };
    let fire = FireReadiness::of(&app.group.state().read(), &site);
    fire.uncover_spared_doors(&app.group.state().read(), &site, &mut all);
    let (uncovered_in_lockdown, uncovered_titles) = count_and_name(&all, |door| door.lockdown_cover == Cover::None);
    let (offline, offline_titles) = count_and_name(&all, |door| door.is_offline && door.lockdown_cover != Cover::None);
    let uncovered_in_fire = all.iter().filter(|door| door.fire_cover == Cover::None).count();
    let selected =
        all.iter().filter(|door| is_wanted(door, freshness.stale) && named.as_ref().is_none_or(|named| named.contains(door.id.as_str())));
    let selected: Vec<(String, &DoorSummary)> = selected.map(|door| (door.id.to_string(), door)).collect();
    let total = selected.len();
    let (doors, next) = pagination::cut(selected, query.after.as_deref(), pagination::limit(query.limit))?;
    let doors = doors.into_iter().map(row).collect();
    let Outlook { staying_shut, losing_holds } = controller_holds::outlook(&group.state().read(), &site);
    let data = DoorModeList {
        modes,
        uncovered_in_lockdown,
        uncovered_titles,
        offline,
        offline_titles,
        uncovered_in_fire,
        lacks_fire_flow: !fire.has_release,
        lacks_fire_panel: !fire.has_panel,
        fire_flow_gap: fire.gap,
        staying_shut,
        losing_holds,
        total,
        doors,
        next,
    };
    Ok(Read { data, freshness })
}

fn count_and_name(doors: &[DoorSummary], is_wanted: fn(&DoorSummary) -> bool) -> (usize, Vec<String>) {
    let found = doors.iter().filter(|door| is_wanted(door));
    (found.clone().count(), found.take(summary::NAMED_MAX).map(|door| door.title.to_string()).collect())
}

/// `state`: that of the site's group.
pub(crate) fn site_modes(state: &State, site: &SiteId, is_stale: bool) -> SiteModes {
    let summary = summary::summary(state, site);
    SiteModes {
        site: site.clone(),
        lockdowns: summary.lockdowns.iter().map(|order| in_force(state, order)).collect(),
        releases: summary.releases.iter().map(|order| in_force(state, order)).collect(),
        doors: summary.doors,
        confirmed: summary.confirmed,
        unconfirmed: summary.unconfirmed.iter().map(row).collect(),
        sought: state.count_sought_people(),
        needing_help: state.count_people_needing_help(),
        is_stale,
    }
}

fn in_force(state: &State, order: &ModeOrder) -> ModeInForce {
    ModeInForce {
        area: order.area.as_deref().map(Into::into),
        area_title: order.area.as_ref().and_then(|name| state.area(name)).map(|area| area.shown_title()),
        since: Time(order.since),
        by: order.by.clone(),
        reason: order.reason.as_deref().map(Into::into),
        until: order.until.map(Time),
        instance: order.instance.clone(),
        is_evacuation: order.is_evacuation(),
        plan: order.plan.as_ref().map(|plan| plan.name.to_string()),
    }
}

fn row(door: &DoorSummary) -> DoorModeRow {
    DoorModeRow {
        id: door.id.clone(),
        title: door.title.to_string(),
        mode: door.mode.as_str().into(),
        unconfirmed: door.doubt.map(|doubt| doubt.as_str().into()),
        lockdown_cover: door.lockdown_cover.as_str().into(),
        fire_cover: door.fire_cover.as_str().into(),
    }
}
