//! The figures of visits: each is counted as an entry with two stages, by the code that counts those of registers.

use super::rights::Rights;
use super::{selection, whole};
use crate::api::registers::Count;
use crate::api::{App, Routes};
use crate::auth::Principal;
use spalla_api::access::visits::list::{ShowVisitFigures, VisitQuery};
use spalla_api::registers::figures::EntryFigures;
use spalla_api::registers::list::StageRow;
use spalla_api::{ApiError, Read};
use spalla_engine::State;
use spalla_engine::record::InstanceStatus;
use spalla_engine::state::journey::StepKind;
use spalla_engine::state::register::{RegisterEntry, Stay};
use spalla_engine::state::visit::{Visit, VisitState};
use spalla_shared::field::{Field, FieldType};
use spalla_shared::id::Actor;
use spalla_shared::resource::Register;
use spalla_shared::value::Value;
use std::sync::Arc;

const STAGES: [&str; 2] = ["waiting", "inside"];
const FIELDS: [&str; 3] = ["kind", "host", "company"];

pub fn routes() -> Routes {
    Routes::default().serve(show)
}

async fn show(app: App, principal: Principal, ShowVisitFigures { query }: ShowVisitFigures) -> Result<Read<EntryFigures>, ApiError> {
    let (rights, mesh) = (Rights::of(&app, &principal), app.group.state().read());
    let sites = mesh.site_names().into_iter().filter(|site| rights.is_staff_at(Some(site))).collect();
    let fields = FIELDS.map(|name| Field::new(name, FieldType::Text)).into();
    let register = Arc::new(Register { name: "visits".into(), fields, ..Register::default() });
    let mut count = Count::new(&app, &register, &sites, &query)?;
    let [day, last_day] = count.days().map(Some);
    let selected = VisitQuery { site: query.site, day, last_day, ..VisitQuery::default() };
    for ids in selection::select(&app, &rights, selected, None).await?.ids.chunks(whole::VISITS_AT_ONCE) {
        whole::read(&app, ids).await.iter().filter_map(|found| as_entry(&mesh, &found.visit)).for_each(|entry| count.add(&entry));
        tokio::task::yield_now().await;
    }
    let stages = STAGES.map(|title| StageRow { title: title.into(), target_ms: None, is_optional: false });
    Ok(Read { data: count.finish(stages.into(), Vec::new()), freshness: app.group.state_freshness() })
}

/// `None`: the visitor has not come. A visit that nobody has checked out counts as broken off, because its length is unknown.
fn as_entry(mesh: &State, visit: &Visit) -> Option<RegisterEntry> {
    let arrived_at = visit.arrived_at?;
    let journey = visit.journey.as_deref();
    let admitted_at = journey.and_then(|journey| journey.last(StepKind::Admitted)).map(|at| at.max(arrived_at));
    let left_at = visit.left_at.or(visit.state.has_ended().then_some(visit.changed_at));
    let is_unknown = left_at.is_some() && journey.is_some_and(|journey| journey.last(StepKind::DayEnded) == left_at);
    let stay = |stage: &str, entered_at, left_at, due| Stay { stage: stage.into(), entered_at, left_at, due, by: None, result: None };
    let mut stays = vec![stay(STAGES[0], arrived_at, admitted_at.or(left_at), None)];
    stays.extend(admitted_at.map(|at| stay(STAGES[1], at, left_at, visit.until.filter(|_| !is_unknown))));
    let status = if is_unknown || visit.state == VisitState::Cancelled { InstanceStatus::Cancelled } else { InstanceStatus::Completed };
    let texts = [
        mesh.kind_of_visit(visit).map(|kind| kind.label().to_owned()),
        visit.host.as_ref().map(|host| mesh.person_name(host)),
        visit.visitor.company.as_deref().map(str::to_owned),
    ];
    Some(RegisterEntry {
        register: "visits".into(),
        site: visit.site.clone(),
        values: Value::object(FIELDS.into_iter().zip(texts).filter_map(|(name, text)| Some((name, Value::from(text?))))),
        label: visit.visitor.name.clone(),
        search: "".into(),
        opened_at: visit.created_at,
        opened_by: Actor::system(),
        began_at: Some(arrived_at),
        due: None,
        stays,
        changes: Vec::new(),
        revision: 0,
        run: None,
        closed: left_at.filter(|_| visit.state.has_ended()).map(|at| (at, status)),
        is_refused: visit.state == VisitState::Refused,
    })
}
