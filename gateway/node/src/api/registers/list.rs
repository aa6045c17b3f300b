//! The registers that the caller can see, with the numbers of their open entries.

use super::rights::Seen;
use super::selection;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use spalla_api::flows::versions::RunningEntries;
use spalla_api::registers::list::{ListRegisters, RegisterRow, ShowRegister, StageRow};
use spalla_api::{ApiError, Page, Read};
use spalla_shared::diagram::stages::Stage;
use spalla_shared::flow::plan::Plan;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show)
}

async fn list(app: App, principal: Principal, _: ListRegisters) -> Result<Page<RegisterRow>, ApiError> {
    let mesh = app.group.state().read();
    let seen: Vec<Seen> = mesh.declared_registers().values().filter_map(|register| Seen::of(&mesh, &principal, register)).collect();
    let mut rows = seen.iter().map(|seen| row(&app, &principal, seen)).collect::<Result<Vec<_>, _>>()?;
    rows.sort_by_key(|row| spalla_api::search_text::folded(&row.title));
    let without_sites = app.sites_missing(|site| seen.iter().any(|seen| seen.sites.contains(site)));
    let total = rows.len();
    Ok(Page { without_sites, ..pagination::page(&app, rows, total, None) })
}

async fn show(app: App, principal: Principal, ShowRegister { name }: ShowRegister) -> Result<Read<RegisterRow>, ApiError> {
    let data = row(&app, &principal, &Seen::find(&app, &principal, &name)?)?;
    Ok(Read { data, freshness: app.group.state_freshness() })
}

pub(super) fn stages(seen: &Seen) -> Vec<StageRow> {
    let stages = seen.plan.iter().flat_map(|plan| Stage::all(plan));
    stages.map(|stage| StageRow { title: stage.title.to_string(), target_ms: stage.target_ms(), is_optional: stage.is_optional }).collect()
}

/// What new versions of flows mean for the entries that are running.
pub fn running_entries(app: &App, plans: &[Plan]) -> Vec<String> {
    let finding = |plan: &Plan| {
        let RunningEntries { count, before_new_step: before } = count_running_entries(app, plan)?;
        Some(format!("flow {}: {count} running entries take it at their next stage; {before} of them come to a new step", plan.key))
    };
    plans.iter().filter_map(finding).collect()
}

/// `None` if the flow has no register, or none of its entries is running.
pub fn count_running_entries(app: &App, plan: &Plan) -> Option<RunningEntries> {
    plan.process.as_ref()?;
    let counts: Vec<(usize, usize)> = app.local_groups().iter().map(|group| group.state().read().entries_before_new_steps(plan)).collect();
    let (count, before_new_step) = counts.into_iter().fold((0, 0), |sum, count| (sum.0 + count.0, sum.1 + count.1));
    (count > 0).then_some(RunningEntries { count, before_new_step })
}

fn row(app: &App, principal: &Principal, seen: &Seen) -> Result<RegisterRow, ApiError> {
    let open = selection::open(app, &selection::filter(app, seen, None, (None, None), None)?);
    let register = &seen.register;
    let now = selection::now(app);
    let form = seen.form_fields(&app.group.state().read(), principal);
    Ok(RegisterRow {
        name: register.name.to_string(),
        title: register.label().to_owned(),
        owner: register.owner.as_deref().unwrap_or("operator").to_owned(),
        key: register.key.to_string(),
        fields: register.fields.clone(),
        form: form.iter().map(|field| field.name.to_string()).collect(),
        flow: seen.plan.as_ref().map(|plan| plan.key.full_name()),
        stages: stages(seen),
        target_ms: register.target_ms(),
        sites: seen.sites.iter().cloned().collect(),
        adds_at: seen.buildings_to_add(&app.group.state().read(), principal),
        may_export: seen.may_export(&app.group.state().read(), principal),
        open: open.len(),
        late: open.iter().filter(|found| found.entry.is_late(now)).count(),
        stopped: open.iter().filter(|found| found.stopped.is_some()).count(),
    })
}
