//! Decides about a presentation under semantics versions 1 and 2, which know only credentials and grants. Never changes: old logs replay
//! through it.

use crate::core::context::ApplyContext;
use crate::doors::control::{check_age, credential, is_verified, opening, record};
use crate::doors::presence::{self, EntryCheck};
use crate::legacy::v3;
use crate::state::access_snapshot::AccessSnapshot;
use crate::state::admission::{Denial, Permit, Presentation};
use spalla_shared::event::Event;

pub(crate) fn decide(
    context: &mut ApplyContext,
    event: &Event,
    historical: bool,
    presentation: &Presentation,
    snapshot: Option<&AccessSnapshot>,
) {
    let decision = admit(context, event, historical, presentation, snapshot);
    if !historical {
        record::in_visit(context, presentation, &decision);
    }
    record::in_trail(context, presentation, event.source.clone(), decision, None);
}

/// Checks the presentation, the credential, its grants and the anti-passback rules, in this order, and opens the door.
fn admit(
    context: &mut ApplyContext,
    event: &Event,
    historical: bool,
    presentation: &Presentation,
    snapshot: Option<&AccessSnapshot>,
) -> Result<Permit, Denial> {
    check_age(context, event, historical)?;
    let mut permit = credential::check(context, presentation, is_verified(event), snapshot)?;
    if !permit.is_emergency {
        match presence::check_entry(context, presentation, snapshot.map(|snapshot| &*snapshot.areas)) {
            EntryCheck::Allowed => {}
            EntryCheck::Warned(warning, area) => (permit.warning, permit.area) = (Some(warning.into()), Some(area)),
            EntryCheck::Denied(reason, area) => return Err(Denial { area: Some(area), ..reason.into() }),
        }
    }
    let until = opening::open(context, presentation, permit.is_emergency, snapshot)?;
    v3::passages::record_opening(context, presentation, permit.is_emergency, until);
    Ok(permit)
}
