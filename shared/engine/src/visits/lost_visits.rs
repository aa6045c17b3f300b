//! A new incarnation of a building's group can lack visits, or their last steps. It takes them from the copies of the mesh group.
//!
//! ```text
//! start of the incarnation: find -> lost_visits -> its leader, once it has the flows: command -> recover
//! ```
//! Until then the building sends no copy of such a visit, which would replace the newer one.

use super::actions::submit;
use super::{copies, register};
use crate::command::VisitCommand;
use crate::core::context::ApplyContext;
use crate::people::credentials;
use crate::state::State;
use crate::state::journey::Step;
use crate::state::relay::RelayPayload;
use crate::state::visit::Visit;
use spalla_shared::id::{Actor, CredentialId, InstanceId};
use std::collections::BTreeSet;

/// Visits in one command. Each can start a flow, and cards wait meanwhile.
const BATCH_LEN: usize = 8;

/// The visits of which the mesh knows more than this replica of a site group.
pub(crate) fn find(site: &State, mesh: &State) -> BTreeSet<InstanceId> {
    let (name, mut unsent, mut requested) = (site.group.site(), BTreeSet::new(), BTreeSet::new());
    for payload in queued(site, mesh).chain(queued(mesh, site)) {
        match payload {
            RelayPayload::VisitCopy { id, .. } => unsent.insert(id),
            RelayPayload::VisitRequest { id, request: Some(request), .. } => requested.insert((id, request.at, &request.by)),
            _ => continue,
        };
    }
    let is_lost = |id: &InstanceId, copy: &Visit| {
        let Some(own) = site.visits.get(id) else { return !copy.state.has_ended() };
        // Without the steps of waiting requests, which the building may still refuse.
        let settled: Vec<&Step> = steps(copy).iter().filter(|step| !requested.contains(&(id, step.at, &step.by))).collect();
        !own.state.has_ended() && is_ahead(&settled, steps(own))
    };
    let copies = mesh.visits.iter().filter(|(id, copy)| copy.journey.is_some() && copy.site == name && !unsent.contains(id));
    copies.filter(|(id, copy)| is_lost(id, copy)).map(|(id, _)| id.clone()).collect()
}

fn queued<'a>(from: &'a State, to: &State) -> impl Iterator<Item = &'a RelayPayload> {
    from.relay.outboxes.get(&to.group).into_iter().flat_map(|outbox| &outbox.items).map(|item| &item.payload)
}

fn steps(visit: &Visit) -> &[Step] {
    visit.journey.as_ref().map_or(&[], |journey| &journey.steps)
}

/// The times alone do not tell, because two groups record steps. Nor do the steps, because some make room for later ones.
fn is_ahead(copy: &[&Step], own: &[Step]) -> bool {
    copy.last().is_some_and(|last| !own.contains(last) && own.last().is_none_or(|known| copy.contains(&known) || known.at < last.at))
}

/// The lost visits that are next.
pub fn next_batch(site: &State) -> Vec<InstanceId> {
    site.lost_visits.iter().take(BATCH_LEN).cloned().collect()
}

pub fn command(mesh: &State, batch: &[InstanceId]) -> VisitCommand {
    VisitCommand::Recover { copies: batch.iter().map(|id| (id.clone(), mesh.visits.get(id).cloned())).collect() }
}

/// Does nothing unless the visit is lost.
pub(crate) fn recover(context: &mut ApplyContext, id: &InstanceId, copy: Option<&Visit>) {
    if !context.state.lost_visits.remove(id) {
        return;
    }
    match (context.state.visits.get(id).cloned(), copy) {
        (None, None) => {}
        (None, Some(copy)) => copies::adopt(context, id, copy),
        (Some(own), Some(copy)) if !has_overtaken(&own, copy) => catch_up(context, id, &own, copy.clone()),
        (Some(own), _) => submit(context, id, own, None, Vec::new()),
    }
}

/// Whether the visitor has left or come since the incarnation began. An end by a timer does not count: the copy may have later times.
fn has_overtaken(own: &Visit, copy: &Visit) -> bool {
    let is_ended_by_person = own.state.has_ended() && steps(own).last().is_some_and(|step| step.by != Actor::system());
    !copy.state.has_ended() && (is_ended_by_person || own.arrived_at.is_some() && copy.arrived_at.is_none())
}

/// Continues with the copy, and with the flow and the pass that the building has.
fn catch_up(context: &mut ApplyContext, id: &InstanceId, own: &Visit, mut visit: Visit) {
    let Some(known) = own.journey.as_deref().filter(|known| known.instance.is_some() && !own.state.has_ended()) else {
        return copies::adopt(context, id, &visit);
    };
    let has_same_pass = visit.credential == own.credential;
    if let Some(replaced) = own.credential.as_ref().filter(|_| !has_same_pass || register::is_pass_revoked(&visit)) {
        credentials::revoke_credential(context, &CredentialId::new(replaced), &Actor::system());
    }
    let steps = if has_same_pass { Vec::new() } else { Vec::from_iter(copies::forget_pass(context, &mut visit)) };
    let Some(journey) = visit.journey.as_deref_mut() else { return };
    (journey.instance, journey.confirmed) = (known.instance.clone(), journey.requested);
    if has_same_pass {
        journey.pass.clone_from(&known.pass);
    }
    submit(context, id, visit, None, steps);
}
