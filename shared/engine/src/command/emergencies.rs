//! Commands about emergency plans. `plan` is the name of one within its building.

use crate::state::emergency::Emergency;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, DeviceId, SiteId};
use spalla_shared::time::Timestamp;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum EmergencyCommand {
    /// For the group of a site. A repeated `key` has no effect.
    Start { plan: Arc<str>, reason: Arc<str>, is_drill: bool, by: Actor, key: Arc<str> },
    /// For the group of a site: ends a drill, or a plan that asks for no all-clear.
    End { plan: Arc<str>, reason: Arc<str>, by: Actor },
    /// For the group of a site: the level of an input that has started a plan.
    Level { input: DeviceId, is_in_alarm: bool },
    /// For the group of a site: the mesh group has had an alarm at this time of the site's log.
    TakeOver { plan: Arc<str>, alarm_at: Timestamp, by: Actor },
    /// For the mesh group: the site has had that command. `id`: of the running plan in the mesh group.
    HandOver { id: Arc<str>, is_in_force: bool },
    /// For the mesh group.
    Report { site: SiteId, in_force: Vec<Emergency> },
}
