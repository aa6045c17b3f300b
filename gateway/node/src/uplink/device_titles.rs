//! Adds the titles of devices to events when they are sent: the cloud has no list of devices.

use spalla_api::records::names::id_in;
use spalla_engine::State;
use spalla_shared::cloud_messages::{OutboxClass, OutboxItem};
use spalla_shared::id::DeviceId;
use spalla_shared::value::Value;

/// Sets the extension attributes `subjecttitle` and, for another device that is the actor of an audit record, `actortitle`.
pub fn add(state: &State, items: &mut [OutboxItem]) {
    for OutboxItem { class, event, .. } in items {
        let subject = event.subject.as_deref().map(id_in);
        let actor = event.data.get("actor").and_then(Value::as_str).map(id_in);
        let actor = actor.filter(|actor| *class == OutboxClass::Audit && Some(actor) != subject.as_ref());
        for (name, id) in [("subjecttitle", subject), ("actortitle", actor)] {
            let title = id.and_then(|id| state.device_state(&DeviceId::new(id))).map(|known| known.device.title.clone());
            if let Some(title) = title.filter(|title| !title.is_empty()) {
                event.extensions.insert(name.into(), Value::String(title));
            }
        }
    }
}
