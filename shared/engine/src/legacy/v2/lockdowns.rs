//! Lockdowns before door modes: a building is locked down while a flow with `form: lockdown` runs.

use crate::state::State;
use spalla_shared::time::Timestamp;

pub(crate) fn locked_since(site: &State) -> Option<Timestamp> {
    let flows = site.flows_with_form("lockdown");
    site.instances.values().filter(|instance| flows.contains(&instance.flow)).map(|instance| instance.started_at).min()
}
