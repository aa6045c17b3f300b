//! Areas: their doors and, with anti-passback, the people inside and the reset ("forgive") of their position.

use crate::api::{App, Routes, pagination, propose};
use crate::auth::Principal;
use spalla_api::access::areas::{
    AreaDetails, AreaRow, ConfirmAreaRule, ForgiveInArea, Forgiven, ListAreas, PersonInArea, RuleConfirmed, ShowArea,
};
use spalla_api::{ApiError, Data, PAGE_LEN_MAX, Page, Read};
use spalla_engine::core::permission::{Place, Sites};
use spalla_engine::{Accepted, AntiPassbackCommand, Command, State};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::Area;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show).serve(forgive).serve(confirm)
}

async fn list(app: App, principal: Principal, ListAreas { query }: ListAreas) -> Result<Page<AreaRow>, ApiError> {
    let rows = {
        let state = app.group.state().read();
        let sites = principal.sites(&state, Verb::View);
        let areas = state.all_areas().filter_map(|area| seen(area, &sites));
        areas.map(|area| (area.name.to_string(), row(&app, &state, &area))).collect()
    };
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn show(app: App, principal: Principal, ShowArea { name, query }: ShowArea) -> Result<Read<AreaDetails>, ApiError> {
    let details = {
        let state = app.group.state().read();
        let missing = || ApiError::not_found(format!("area `{name}` does not exist; list areas with `spalla area list`"));
        let area = state.area(&name).and_then(|area| seen(area, &principal.sites(&state, Verb::View))).ok_or_else(missing)?;
        let inside = state.people_in_area(&area.name).map(|(person, passage)| (person.to_string(), (person, passage))).collect();
        let (inside, next) = pagination::cut(inside, query.after.as_deref(), pagination::limit(query.limit.or(Some(PAGE_LEN_MAX))))?;
        let people = inside
            .into_iter()
            .map(|(person, passage)| PersonInArea {
                person: person.to_string(),
                since: passage.at.into(),
                is_in_doubt: passage.is_in_doubt(),
            })
            .collect();
        AreaDetails { area: row(&app, &state, &area), people, next }
    };
    Ok(app.read(details))
}

async fn forgive(app: App, principal: Principal, ForgiveInArea { name, body }: ForgiveInArea) -> Result<Data<Forgiven>, ApiError> {
    let doors = app.group.state().read().area(name.as_str()).map(|area| area.doors.clone()).unwrap_or_default();
    doors.iter().map(DeviceId::site).try_for_each(|site| principal.require(&app, Verb::Open, &Place::Site(site)))?;
    if body.person.is_some() == body.all {
        return Err(ApiError::invalid("give either `person` or `all: true`"));
    }
    let command = AntiPassbackCommand::Forgive { area: name.into(), person: body.person.map(Into::into), by: principal.actor };
    let (receipt, accepted) = propose(&app, Command::AntiPassback(command)).await?;
    let forgiven = if let Accepted::Forgiven { people } = accepted { people } else { 0 };
    Ok(Data { data: Forgiven { forgiven, index: receipt.index } })
}

async fn confirm(app: App, principal: Principal, ConfirmAreaRule { name }: ConfirmAreaRule) -> Result<Data<RuleConfirmed>, ApiError> {
    let command = AntiPassbackCommand::Confirm { area: name.into(), by: principal.actor };
    let (receipt, _) = propose(&app, Command::AntiPassback(command)).await?;
    Ok(Data { data: RuleConfirmed { index: receipt.index } })
}

/// The area with its doors at `sites`. `None`: all its doors are in other buildings.
pub(in crate::api) fn seen(area: &Area, sites: &Sites) -> Option<Area> {
    let doors = area.doors.iter().filter(|door| sites.contains(Some(&door.site()))).cloned().collect();
    Some(Area { doors, ..area.clone() }).filter(|seen| area.doors.is_empty() || !seen.doors.is_empty())
}

fn row(app: &App, state: &State, area: &Area) -> AreaRow {
    let unreachable_sites = area.anti_passback.map(|_| {
        // A gateway without a leader cannot reach any other site.
        let isolated = app.group.freshness().stale;
        let sites: BTreeSet<SiteId> = area.doors.iter().map(DeviceId::site).collect();
        sites.into_iter().filter(|site| state.lacks_passages_of(site) || isolated && *site != app.config.site).collect()
    });
    AreaRow {
        name: area.name.to_string(),
        title: area.shown_title(),
        doors: area.doors.clone(),
        anti_passback: area.anti_passback,
        interlock: area.interlock,
        awaits_confirmation: state.awaits_confirmation(area),
        inside: area.anti_passback.map(|_| state.people_in_area(&area.name).count()),
        unreachable_sites,
    }
}
