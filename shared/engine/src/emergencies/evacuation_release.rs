//! Keeps the doors of a building released while a flow of the mesh group evacuates it.
//!
//! ```text
//! mesh group: running evacuations -> report, at the leader of the site group -> Command::EvacuationReport -> order `released`
//! cut off from the mesh: the order stays, and the fire chiefs at the site can end it
//! ```

use super::all_clear;
use super::evacuation::evacuation_of;
use super::orders;
use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::core::work_items;
use crate::doors::modes::DoorMode;
use crate::doors::modes::wanted::has_modes;
use crate::state::State;
use crate::state::changes::Topic;
use crate::state::door_mode::{Evacuation, EvacuationReport, ModeOrder};
use crate::state::work_item::WorkItemKind;
use spalla_shared::audit::AuditAction;
use spalla_shared::event::OwnEvent;
use spalla_shared::id::{Actor, SiteId, WorkItemId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// What a replica of the mesh group says about the evacuation of `site`.
pub fn report(mesh: &State, site: &SiteId, is_cut_off: bool) -> EvacuationReport {
    EvacuationReport { as_of: (mesh.clock, mesh.applied), evacuation: evacuation_of(mesh, site), is_cut_off, offset_ms: 0 }
}

/// Whether the report changes anything in the group of the site.
pub fn is_news(site: &State, report: &EvacuationReport) -> bool {
    let (evacuation, known) = (in_force_after(site, report), &site.door_modes.evacuation);
    has_modes(site) && (evacuation != known.in_force || known.question.is_some() != (evacuation.is_some() && report.is_cut_off))
}

/// A replica that is behind changes nothing. One that is cut off starts nothing: the evacuation may be over.
fn in_force_after(site: &State, report: &EvacuationReport) -> Option<Evacuation> {
    let known = &site.door_modes.evacuation;
    if report.as_of < known.as_of || report.is_cut_off && known.in_force.is_none() {
        return known.in_force.clone();
    }
    report.evacuation.clone()
}

/// Handles `Command::EvacuationReport`. Rejected with `invalid` outside of site groups.
pub(crate) fn handle(context: &mut ApplyContext, report: &EvacuationReport) -> Reply {
    let Some(site) = context.state.group.site().filter(|_| has_modes(context.state)) else {
        return Err(Rejection::new("invalid", "only the group of a site keeps the modes of its doors"));
    };
    if !is_news(context.state, report) {
        return Ok(Accepted::Duplicate);
    }
    let evacuation = in_force_after(context.state, report);
    let known = &mut context.state.door_modes.evacuation;
    known.as_of = known.as_of.max(report.as_of);
    let has_changed = known.in_force.is_some() != evacuation.is_some();
    known.in_force.clone_from(&evacuation);
    if let Some(item) = known.question.take().and_then(|question| work_items::close(context, &question)) {
        context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, item.id.as_str(), Value::empty_object());
    }
    context.changed(Topic::WorkItems);
    context.changed(Topic::Devices);
    context.changed(Topic::Instances);
    match evacuation {
        Some(evacuation) => {
            release(context, &site, Timestamp(evacuation.since.millis().saturating_add(report.offset_ms)));
            super::muster::announce_sought(context, evacuation.since);
            if report.is_cut_off {
                ask(context, &site, evacuation);
            }
        }
        None => orders::end(context, &Actor::system(), ModeOrder::is_evacuation),
    }
    if has_changed {
        announce(context, OwnEvent::EvacuationChanged);
    }
    Ok(Accepted::Applied)
}

/// The event stays in the group of the site.
fn announce(context: &mut ApplyContext, kind: OwnEvent) {
    let Some(site) = context.state.group.site() else { return };
    let event = context.new_event(
        kind,
        format!("/sites/{site}"),
        Some(site.as_str().into()),
        Value::object([("buildings", Value::array(vec![Value::from(site.as_str())]))]),
    );
    relay::raise(context, event, Receivers::Group);
}

fn release(context: &mut ApplyContext, site: &SiteId, since: Timestamp) {
    if let Some(order) = context.state.door_modes.orders.iter_mut().find(|order| order.is_evacuation()) {
        order.since = since;
        return;
    }
    let target = orders::Target { mode: DoorMode::Released, site: site.clone(), area: None };
    orders::begin(context, ModeOrder { is_implied: true, ..target.order(since, Actor::system()) });
}

/// Pages build the question from the data, in the language of the reader.
fn ask(context: &mut ApplyContext, site: &SiteId, Evacuation { to, quorum, .. }: Evacuation) {
    let title = context.state.sites.get(site.as_str()).map(|site| &*site.title).filter(|title| !title.is_empty());
    let building = title.unwrap_or(site.as_str()).to_owned();
    let question: Arc<str> =
        format!("{building} is cut off, so the all-clear of the evacuation cannot arrive. End the evacuation in this building?").into();
    let kind = WorkItemKind::Approval { question, choices: vec![all_clear::CHOICE.into()], quorum };
    let data = Value::object([("cutOffBuilding", Value::from(building))]);
    let id = work_items::open_without_flow(context, to, kind, data);
    all_clear::fit_open(context.state, &id);
    context.state.door_modes.evacuation.question = Some(id);
}

/// A further alarm in a building that is cut off: its all-clear also ends the fire release, so votes from before the alarm must not count.
pub(crate) fn ask_again(context: &mut ApplyContext) {
    let known = &context.state.door_modes.evacuation;
    let answered = known.question.clone().filter(|id| context.state.work_items.get(id).is_some_and(|item| !item.votes.is_empty()));
    let (Some(id), Some(evacuation), Some(site)) = (answered, known.in_force.clone(), context.state.group.site()) else { return };
    work_items::close(context, &id);
    context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, id.as_str(), Value::empty_object());
    ask(context, &site, evacuation);
    context.changed(Topic::WorkItems);
}

/// Ends the release if the answer has decided the all-clear of a building that is cut off.
pub(crate) fn work_item_answered(context: &mut ApplyContext, id: &WorkItemId, by: &Actor, reply: &Accepted) {
    let is_decided = matches!(reply, Accepted::Applied) && !context.state.work_items.contains_key(id);
    let known = &mut context.state.door_modes.evacuation;
    if is_decided && known.question.take_if(|question| *question == *id).is_some() {
        known.in_force = None;
        orders::end(context, by, ModeOrder::is_evacuation);
        // One fire needs one all-clear, so this also ends the building's own fire release.
        announce(context, OwnEvent::AllClear);
        announce(context, OwnEvent::EvacuationChanged);
    }
}
