//! Lets only one group open a door for a presentation that both may decide.
//!
//! If the mesh group does not answer, the site group gets the event. The first proposal can still be committed, before or after that, and
//! neither log knows of the other. Both openings pass through this gateway, so it sends the first one only.

use parking_lot::{Mutex, MutexGuard};
use spalla_engine::core::dedupe;
use spalla_engine::doors::control::PRESENTED_EVENT;
use spalla_engine::{Effect, Owner, Request, State};
use spalla_shared::event::Event;
use spalla_shared::id::{DeviceId, GroupId};
use spalla_shared::value::Value;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Well above the age at which a presentation is denied, plus the time in which its opening expires.
const KEPT_FOR: Duration = Duration::from_secs(60);

/// The oldest first. The rate limit of each reader bounds their number.
#[derive(Default)]
pub struct PresentedPasses(Mutex<VecDeque<Presentation>>);

struct Presentation {
    at: Instant,
    event_key: Arc<str>,
    reader: DeviceId,
    credential: Value,
    opened_by: Option<GroupId>,
}

impl PresentedPasses {
    /// Call it before the event is proposed. Ignores everything but the presentation of a pass.
    pub fn record(&self, reader: &DeviceId, event: &Event) {
        let Some(credential) = event.data.get("credentialId").filter(|_| &*event.kind == PRESENTED_EVENT) else { return };
        let (event_key, mut recent) = (dedupe::event_key(event), self.recent());
        if recent.iter().all(|known| known.event_key != event_key) {
            let (reader, credential) = (reader.clone(), credential.clone());
            recent.push_back(Presentation { at: Instant::now(), event_key, reader, credential, opened_by: None });
        }
    }

    /// Whether the group with `state` may send this opening. If so, no other group may send one for the same presentation.
    pub fn claim_opening(&self, state: &State, opening: &Effect) -> bool {
        let mut recent = self.recent();
        let mut causes = recent.iter_mut().filter(|presentation| presentation.has_caused(state, opening));
        causes.all(|cause| *cause.opened_by.get_or_insert_with(|| state.group_id().clone()) == *state.group_id())
    }

    fn recent(&self) -> MutexGuard<'_, VecDeque<Presentation>> {
        let mut recent = self.0.lock();
        while recent.front().is_some_and(|oldest| oldest.at.elapsed() > KEPT_FOR) {
            recent.pop_front();
        }
        recent
    }
}

impl Presentation {
    /// An opening does not name its event, but has the same time in the log.
    fn has_caused(&self, state: &State, opening: &Effect) -> bool {
        let (Owner::Door { device }, Request::DeviceCommand { args, .. }) = (&opening.owner, &opening.request) else { return false };
        args.get("credentialId") == Some(&self.credential)
            && state.door_opened_by(&self.reader) == Some(device)
            && state.event_taken_at(&self.event_key) == Some(opening.issued_at)
    }
}
