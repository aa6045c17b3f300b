//! Moves a device to another building. The building is part of its id and its login, so it is added there and deleted here. Nothing
//! that depends on its place comes along: a reader must not go on opening its former door.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::words::translations;
use spalla_api::ErrorCode;
use spalla_api::devices::declared::{AddDevice, AddedDevice, NewDevice, ShowDevice};
use spalla_api::resources::deletions::{DeleteResource, DeleteResourceQuery};

/// Returns the new device, and whether the deletion of the old one waits for an approval.
pub async fn relocate(client: &Client, site: &str, name: &str, to: &str) -> Result<(AddedDevice, bool), ApiRefusal> {
    let refused = |key: &str| ApiRefusal::new(ErrorCode::Conflict, translations::text(&client.language, key, &[]));
    let mut old = client.call(ShowDevice { site: site.into(), name: name.into() }).await?.data;
    if old.bridge.is_some() || old.connection.is_some() {
        return Err(refused("device-move-dependent"));
    }
    if !client.me().await?.sites.iter().any(|known| known.name.as_str() == to) {
        return Err(refused("device-move-no-building"));
    }
    // Adding a device that exists would replace its password.
    match client.call(ShowDevice { site: to.into(), name: name.into() }).await {
        Err(refusal) if refusal.status == 404 => {}
        Err(refusal) => return Err(refusal),
        Ok(_) => return Err(refused("device-move-taken")),
    }
    if old.driver.is_some() {
        old.parameters.remove("gateway");
    }
    let (profile, title, parameters) = (Some(old.profile), Some(old.title), Some(old.parameters));
    let body = NewDevice { id: format!("{to}/{name}"), profile, title, parameters, ..NewDevice::default() };
    let added = client.call(AddDevice { body }).await?.data;
    let deletion =
        |site: &str| DeleteResource { kind: "device".into(), name: format!("{site}/{name}"), query: DeleteResourceQuery::default() };
    match client.call(deletion(site)).await {
        Ok(deleted) => Ok((added, !deleted.data.pending.is_empty())),
        Err(refusal) => {
            // If the old one may be gone, the new one stays.
            let is_undone = refusal.code != ErrorCode::UnknownOutcome
                && client.call(deletion(to)).await.is_ok_and(|deleted| deleted.data.pending.is_empty());
            let key = if is_undone { "device-not-moved" } else { "device-move-unfinished" };
            let message = translations::text(&client.language, key, &[("why", refusal.message.clone())]);
            Err(ApiRefusal { message, ..refusal })
        }
    }
}
