//! Records an access decision: in the register of visits, in the audit trail, as an event for flows, and later in the mesh group.

use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::doors::{passage, presence};
use crate::legacy::v3;
use crate::state::admission::{Denial, Permit, Presentation};
use crate::state::presence::Evidence;
use spalla_shared::audit::{AccessData, AuditAction, PASSAGE_IN_DOUBT, Who};
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::{Actor, DeviceId, GroupId};
use spalla_shared::value::Value;
use std::sync::Arc;

/// An old presentation is no news about a visitor, so the caller leaves this out for it.
pub(crate) fn in_visit(context: &mut ApplyContext, presentation: &Presentation, decision: &Result<Permit, Denial>) {
    let Presentation { door, credential, .. } = presentation;
    context.reactions.access_decided(context, credential, door, decision.as_ref().err().map(|denial| denial.reason.clone()));
    if let Ok(permit) = decision
        && !context.state.rules().has_one_passage()
    {
        v3::passages::assume_in_visit(context, presentation, permit);
    }
}

/// `source`: that of the reader's events. `evidence`: what the grant shows about the passage, for the mesh group.
pub(crate) fn in_trail(
    context: &mut ApplyContext,
    presentation: &Presentation,
    source: Arc<str>,
    decision: Result<Permit, Denial>,
    evidence: Option<Evidence>,
) {
    let Presentation { reader, door, .. } = presentation;
    let is_entry = if context.state.rules().audits_direction() { presentation.is_entry } else { None };
    let presented = AccessData {
        credential_id: Some(presentation.credential.as_str().into()),
        holder: Who::of(presentation.holder.clone()),
        reader: Some(reader.as_str().into()),
        door: Some(door.as_str().into()),
        presented_at: Some(context.state.date_of_event(presentation.at)),
        badge: presentation.badge.clone(),
        is_spare: presentation.badge.as_deref().and_then(|id| context.state.declared_badge(id)).is_some_and(|badge| badge.spare),
        number_id: presentation.number_id.clone().filter(|id| presentation.badge.as_ref() != Some(id)),
        passage: (evidence == Some(Evidence::InDoubt)).then(|| PASSAGE_IN_DOUBT.into()),
        direction: is_entry.map(|enters| presence::direction_name(enters).into()),
        ..AccessData::default()
    };
    let (action, kind, data) = match decision {
        Ok(Permit { grant, warning, area, rule, is_holder_in_doubt, .. }) => {
            let grant_id = grant.map(|grant| grant.as_str().into());
            (
                AuditAction::AccessGranted,
                OwnEvent::AccessGranted,
                AccessData { grant_id, warning, area, rule, is_holder_in_doubt, ..presented },
            )
        }
        Err(Denial { reason, area, rule, .. }) => {
            (AuditAction::AccessDenied, OwnEvent::AccessDenied, AccessData { reason: Some(reason), area, rule, ..presented })
        }
    };
    let data = data.to_value();
    context.audit(Actor::device(reader), action, door.as_str(), data.clone());
    let mut event = context.new_event(kind, source, Some(door.as_str().into()), data);
    if let Some(evidence) = evidence {
        passage::attach_evidence(&mut event, evidence);
    }
    relay::raise(context, event, Receivers::AllGroups);
}

/// Repeats a decision of a site group in the mesh group: in its audit trail, and in where people are. Flows can emit events of the same type,
/// but no `reader` sends them.
pub(crate) fn record_decision_of_site(context: &mut ApplyContext, site: &GroupId, event: &Event, offset_ms: i64) {
    let reader = event.source_device().filter(|reader| Some(reader.site()) == site.site());
    let (Some(reader), Some(door), Some(fields)) = (reader, &event.subject, event.data.as_object()) else { return };
    let mut fields = fields.clone();
    fields.insert("decidedBy".into(), Value::from(site.as_str()));
    let is_granted = event.is(OwnEvent::AccessGranted);
    let action = if is_granted { AuditAction::AccessGranted } else { AuditAction::AccessDenied };
    context.audit(Actor::device(&reader), action, door, Value::Object(Arc::new(fields)));

    let (door, text) = (DeviceId::new(door), |name: &str| event.data.get(name).and_then(Value::as_str));
    if !is_granted {
        // The mesh group may have kept the door for this person.
        presence::cancel_opening(context, &door, text("badge").or(text("credentialId")).unwrap_or_default());
    } else if context.state.rules().has_one_passage() && passage::evidence_in(event).is_some() {
        passage::receive(context, event, offset_ms);
    } else if let Some(holder) = text("holder").filter(|_| event.data.get("holderInDoubt").is_none()) {
        // One of the two groups has an older semantics version.
        let is_entry = text("direction").map(|direction| direction == presence::direction_name(true));
        if v3::passages::counts_at_once(context.state, &door, &reader, text("badge").is_some(), is_entry) {
            let time = presence::PassageTime::new(event.time, offset_ms, context.now);
            presence::record_last_seen(context, &reader, &holder.into(), is_entry, time);
        }
    }
}
