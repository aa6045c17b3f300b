//! The list of visits, and one visit with its steps.

use super::rights::{self, Rights};
use super::rows::{self, recipient_name};
use super::selection::{self, Selection};
use super::whole::{self, Found};
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use spalla_api::access::visits::list::{ListVisits, ShowVisit, VisitQuestion, VisitResponse};
use spalla_api::access::visits::rows::VisitRow;
use spalla_api::{ApiError, Page};
use spalla_engine::record::InstanceStatus;
use spalla_engine::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::resource::Person;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show)
}

pub async fn list(app: App, principal: Principal, ListVisits { query }: ListVisits) -> Result<Page<VisitRow>, ApiError> {
    let rights = Rights::of(&app, &principal);
    let limit = pagination::limit(query.limit);
    let Selection { ids, next, total, totals } = selection::select(&app, &rights, query, Some(limit)).await?;
    let row = |found: &Found| {
        let may_change = Some(rights.changes(&found.visit));
        let may_receive = Some(rights.receives(&found.visit));
        VisitRow { may_change, may_receive, ..rows::of_whole(&app, &rights, found) }
    };
    let data = whole::read(&app, &ids).await.iter().map(row).collect();
    Ok(Page { totals: Some(totals), ..pagination::page(&app, data, total, next) })
}

async fn show(app: App, principal: Principal, ShowVisit { id }: ShowVisit) -> Result<VisitResponse, ApiError> {
    let (id, rights, register) = (InstanceId::new(id), Rights::of(&app, &principal), app.visits());
    let found = whole::read(&app, std::slice::from_ref(&id)).await.pop().filter(|found| rights.sees(&found.visit));
    let found = found.ok_or_else(|| rights::not_found(&id))?;
    let data = rows::of_whole(&app, &rights, &found);
    let visit = found.visit;
    let instance = visit.journey.as_ref().map_or(Some(&id), |journey| journey.instance.as_ref());
    let (mut items, mut has_incident, mut instance_status) = (Vec::<WorkItem>::new(), false, None);
    for group in app.local_groups() {
        let state = group.state().read();
        let Some(running) = instance.and_then(|instance| state.instance(instance)) else { continue };
        has_incident = running.incident.is_some();
        instance_status = Some(if running.status == InstanceStatus::Suspended { "suspended" } else { "running" }.to_owned());
        items.extend(state.open_work_items_of(&running.id).cloned());
    }
    if let (None, Some(instance)) = (&instance_status, instance) {
        // Reception must see the visit also while the history is busy or broken.
        let stored = app.history.instance(instance.clone()).await.ok().flatten();
        instance_status = stored.filter(|stored| stored.ended_at.is_some()).map(|stored| stored.status);
    }
    let mut others = visit.journey.as_ref().map(|journey| register.of_visitor(&journey.visitor_id)).unwrap_or_default();
    others.retain(|(other, of)| *other != id && rights.sees(of));
    let (is_cut_off, freshness) = (register.is_cut_off(visit.site.as_ref()), app.group.state_freshness());
    let is_pass_revoked = register.is_pass_revoked(&visit);
    let systems = crate::api::access::systems::of_visit(&app, &visit);
    let printers = super::printing::choices(&app, &principal, &visit);
    let mesh = app.group.state().read();
    let questions = items.iter().map(|item| question(&mesh, &principal, item, visit.site.as_ref()));
    Ok(VisitResponse {
        data,
        steps: rows::steps(&mesh, &rights, &visit),
        questions: questions.filter(|question| question.is_mine || rights.is_staff(&visit)).collect(),
        has_incident,
        instance_status,
        is_pass_revoked,
        systems,
        other_visits: others.len(),
        group_len: register.select_open(|_, other| selection::is_same_group(&visit, other).then_some(())).len(),
        is_cut_off,
        may_change: rights.changes(&visit),
        may_receive: rights.receives(&visit),
        printers,
        freshness,
    })
}

fn question(mesh: &spalla_engine::State, principal: &Principal, item: &WorkItem, site: Option<&SiteId>) -> VisitQuestion {
    let is_asked = |person: &Person| spalla_engine::core::work_items::recipient_for(mesh, item, person, site).is_some();
    let (title, choices) = match &item.kind {
        WorkItemKind::Approval { question, choices, .. } => (question, choices.iter().map(ToString::to_string).collect()),
        WorkItemKind::Task { title, .. } => (title, Vec::new()),
    };
    VisitQuestion {
        id: item.id.to_string(),
        title: title.to_string(),
        to_name: recipient_name(mesh, &item.to),
        choices,
        has_details: item.data.get("watchList").is_some(),
        is_mine: principal.person().and_then(|person| mesh.person(person)).is_some_and(is_asked),
        is_unassigned: !mesh.all_people().any(is_asked),
    }
}
