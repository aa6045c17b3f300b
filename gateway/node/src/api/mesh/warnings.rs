//! What `/whoami` puts at the top of every page, whatever the roles of its reader. Pages read it again when this changes.

use crate::api::App;
use crate::api::access::emergencies::in_force;
use spalla_api::mesh::overview::Outages;
use spalla_engine::core::permission::Sites;
use spalla_engine::state::emergency::Emergency;
use spalla_shared::id::SiteId;

#[derive(Default, PartialEq)]
pub struct Warnings {
    outages: Option<Outages>,
    emergencies: Vec<Emergency>,
    lockdowns_elsewhere: Vec<SiteId>,
}

impl Warnings {
    /// Reads all instances, so it is not for each page.
    pub fn of(app: &App) -> Self {
        Self { outages: super::outages::of(app, &Sites::All), emergencies: in_force(app), lockdowns_elsewhere: app.lockdowns_elsewhere() }
    }
}
