//! An area: doors that are granted together, with their anti-passback rule and interlock.

use super::Declaration;
use crate::id::{AreaName, DeviceId, RoleName};
use crate::outside_text::{Edit, Texts};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::sync::Arc;

/// A named set of doors that `access.grant` can grant as one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Area {
    pub name: AreaName,
    /// What pages, passes and messages show.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<Arc<str>>,
    /// The devices that open (doors, barriers), not the readers next to them.
    pub doors: Vec<DeviceId>,
    /// The role that decides in an access review who keeps access.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner_role: Option<RoleName>,
    /// The anti-passback rule of the area. `None`: the area has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub anti_passback: Option<AntiPassback>,
    /// At most one door of the area is open or unlocked at any time (mantrap, airlock).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub interlock: bool,
}

/// What happens when a person who is inside an area enters it again. Leaving is never denied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AntiPassback {
    pub rule: PassbackRule,
    /// Applies while a site with doors of the area is unreachable, and until all events of that site have arrived.
    #[serde(default)]
    pub when_unreachable: WhenUnreachable,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PassbackRule {
    /// Access is denied.
    Hard,
    /// Access is granted and the violation is recorded in the audit trail.
    Soft,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum WhenUnreachable {
    /// A hard rule denies access to everyone.
    #[default]
    Deny,
    /// Access is granted to everyone and recorded in the audit trail.
    Warn,
}

impl Declaration for Area {
    fn schema() -> String {
        include_str!("area.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn edit_outside_texts(&mut self, edit: Edit) {
        self.title.edit_texts(edit);
    }
}

impl Area {
    /// An area whose name begins with this is a room that hosts can choose for a visit.
    pub const ROOM_PREFIX: &str = "room/";

    /// The title, or else the name in words, without [`Self::ROOM_PREFIX`].
    pub fn shown_title(&self) -> String {
        let name = self.name.strip_prefix(Self::ROOM_PREFIX).unwrap_or(&self.name);
        self.title.as_deref().map_or_else(|| crate::diagram::sentence_case(name), str::to_owned)
    }
}
