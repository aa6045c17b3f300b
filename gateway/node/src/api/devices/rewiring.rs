//! Refuses to move a door to another output while it is held.

use crate::api::App;
use spalla_api::ApiError;
use spalla_engine::declare::held_doors::check_rewiring;
use spalla_shared::id::GroupId;
use spalla_shared::resource::Device;

/// The holds of a site are known only to gateways with a replica of its group.
pub(in crate::api) fn check(app: &App, device: &Device) -> Result<(), ApiError> {
    check_rewiring(&app.group.state().read(), device)?;
    let Ok(site) = app.local_group(&GroupId::of_site(&device.id.site())) else { return Ok(()) };
    check_rewiring(&site.state().read(), device).map_err(ApiError::from)
}
