//! An emergency plan: what starts it, what the doors of its building do, who gets which text, whose roll call is taken, and who ends it.

use super::Declaration;
use crate::event::{DEVICE_EVENTS, Event};
use crate::flow::Diagnostic;
use crate::id::{AreaName, DeviceId, RoleName, SiteId};
use crate::outside_text::{Edit, Texts, unmark};
use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EmergencyPlan {
    /// `NAME` for every building, or `SITE/NAME`, which replaces it in one.
    pub name: Arc<str>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<Arc<str>>,
    /// It outranks every plan that is no fire.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub fire: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub started_by: Vec<Trigger>,
    /// Who can start it with the button although they may not lock the building down.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub starters: Vec<RoleName>,
    /// For each door, the first row whose area has it applies, or else the row without an area.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doors: Vec<DoorRow>,
    /// `role:NAME` and `group:NAME`: whose rights still count at the doors that it locks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub admits: Vec<Arc<str>>,
    /// Each exit through a door that it locks raises an alarm.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub exit_alarm: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outputs: Vec<Output>,
    /// What the people inside read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instruction: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tell: Vec<Message>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub roll_call: Option<RollCall>,
    /// Without it, whoever may lock the building down ends the plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_by: Option<AllClear>,
}

/// An event of a device, which can be in another building.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Trigger {
    pub device: DeviceId,
    pub event: Arc<str>,
    /// A number or a text. Without it, every zone counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<Value>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DoorRow {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub area: Option<AreaName>,
    pub mode: DoorAction,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum DoorAction {
    /// Against entry. The way out stays open.
    Lock,
    Release,
    Leave,
}

/// A command for a device that is no door, such as a siren or a lift.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Output {
    /// Without it, every device of the building that has the command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device: Option<DeviceId>,
    pub command: Arc<str>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_end: Option<Arc<str>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Message {
    /// [`EmergencyPlan::INSIDE`], `role:…`, `duty:…` or `user:…`.
    pub to: Arc<str>,
    /// Without it, the instruction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub text: Option<Arc<str>>,
    /// The channel, in place of those that each person has chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub via: Option<Arc<str>>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RollCall {
    /// Empty: the whole building.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub areas: Vec<AreaName>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub muster_point: Option<Arc<str>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AllClear {
    pub role: RoleName,
    /// Default 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approvals: Option<u32>,
}

impl EmergencyPlan {
    /// Every lockdown of a building follows the plan with this name, whoever orders it.
    pub const LOCKDOWN: &str = "lockdown";
    /// The recipient that stands for the people in the building.
    pub const INSIDE: &str = "inside";
    /// The event with which a device reports a fire.
    pub const FIRE_EVENT: &str = "fire-confirmed";

    /// `None`: the plan with this name is for every building.
    pub fn site_of(name: &str) -> Option<SiteId> {
        name.split_once('/').map(|(site, _)| SiteId::new(site))
    }

    pub fn site(&self) -> Option<SiteId> {
        Self::site_of(&self.name)
    }

    /// The name within a building.
    pub fn short_name(&self) -> &str {
        self.name.split_once('/').map_or(&self.name, |(_, name)| name)
    }

    pub fn shown_title(&self) -> String {
        self.title.as_deref().map_or_else(|| crate::diagram::sentence_case(self.short_name()), str::to_owned)
    }

    pub fn is_lockdown(&self) -> bool {
        self.short_name() == Self::LOCKDOWN
    }

    pub fn does(&self, action: DoorAction) -> bool {
        self.doors.iter().any(|row| row.mode == action)
    }

    /// Those of the doors and of the roll call.
    pub fn areas(&self) -> impl Iterator<Item = &AreaName> {
        let of_roll_call = self.roll_call.iter().flat_map(|roll_call| &roll_call.areas);
        self.doors.iter().filter_map(|row| row.area.as_ref()).chain(of_roll_call)
    }

    /// Every role that it names.
    pub fn roles(&self) -> impl Iterator<Item = &str> {
        let recipients = self.admits.iter().chain(self.tell.iter().map(|message| &message.to));
        recipients.filter_map(|to| crate::recipient::role_of(to)).chain(self.deciding_roles())
    }

    /// The roles that start or end it.
    pub fn deciding_roles(&self) -> impl Iterator<Item = &str> {
        self.starters.iter().chain(self.ended_by.iter().map(|all_clear| &all_clear.role)).map(RoleName::as_str)
    }

    pub fn admitted_groups(&self) -> impl Iterator<Item = &str> {
        self.admits.iter().filter_map(|name| name.strip_prefix("group:"))
    }

    /// Whether it starts for each fire of the building that no other fire plan names. The plan `fire` keeps doing so if it also names the
    /// panels of neighbours.
    pub fn takes_every_fire(&self, site: &SiteId) -> bool {
        let is_of_neighbour = |trigger: &Trigger| self.short_name() == "fire" && trigger.device.site() != *site;
        self.fire && self.started_by.iter().all(is_of_neighbour)
    }

    fn check_doors(&self) -> Vec<Diagnostic> {
        let mut mistakes = Vec::new();
        for (index, row) in self.doors.iter().enumerate() {
            let pointer = format!("/doors/{index}");
            if self.doors[..index].iter().any(|earlier| earlier.area == row.area) {
                let place = row.area.as_ref().map_or_else(|| "the rest of the building".into(), |area| format!("the area `{area}`"));
                mistakes.push(mistake(&pointer, &format!("{place} has two rows"), "remove one of them"));
            }
            if self.fire && row.mode == DoorAction::Lock {
                mistakes.push(mistake(&pointer, "a plan for a fire cannot lock doors", "release them, or leave them as they are"));
            }
        }
        if self.fire && !self.does(DoorAction::Release) {
            mistakes.push(mistake("/doors", "this plan for a fire releases no door", "release the building, or an area of it"));
        }
        for (key, is_set) in [("admits", !self.admits.is_empty()), ("exit_alarm", self.exit_alarm)] {
            if is_set && !self.does(DoorAction::Lock) {
                let problem = format!("`{key}` is about locked doors, and this plan locks none");
                mistakes.push(mistake(&format!("/{key}"), &problem, "lock some doors, or remove it"));
            }
        }
        mistakes
    }

    fn check_lockdown(&self) -> Vec<Diagnostic> {
        let mut mistakes = Vec::new();
        if self.doors != [DoorRow { area: None, mode: DoorAction::Lock }] {
            let problem = "the plan `lockdown` locks the building, or the area that is chosen at its button";
            mistakes.push(mistake("/doors", problem, "give it one row that locks, without an area; for other doors, add a plan"));
        }
        if self.ended_by.is_some() {
            let problem = "policies decide who ends a lockdown";
            mistakes.push(mistake("/ended_by", problem, "remove this, and ask for approvals in a policy for `end-lockdown`"));
        }
        mistakes
    }

    fn check_building(&self) -> Vec<Diagnostic> {
        let mut devices = self.outputs.iter().filter_map(|output| output.device.as_ref());
        let Some(site) = self.site() else {
            if self.areas().next().is_none() && self.started_by.is_empty() && devices.next().is_none() {
                return Vec::new();
            }
            let fix = format!("choose its building: name it `SITE/{}`", self.name);
            return vec![mistake("/name", "a plan for every building cannot name areas or devices", &fix)];
        };
        let foreign = devices.filter(|device| device.site() != site);
        let problem = |device| format!("`{device}` is not in `{site}`, and a plan acts only in its own building");
        foreign.map(|device| mistake("/outputs", &problem(device), "give that building a plan with the same `started_by`")).collect()
    }
}

impl Trigger {
    pub fn matches(&self, event: &Event) -> bool {
        let is_of_zone = |zone: &Value| event.data.get("zone").is_some_and(|reported| zone_text(reported) == zone_text(zone));
        event.kind.strip_prefix(DEVICE_EVENTS) == Some(&self.event)
            && event.source_device().as_ref() == Some(&self.device)
            && self.zone.as_ref().is_none_or(is_of_zone)
    }
}

/// A panel writes the zone 3 as `3`, `"3"` or `"003"`.
fn zone_text(zone: &Value) -> String {
    let text = zone.to_text().to_string();
    let text = unmark(&text).unwrap_or(text);
    text.trim().trim_start_matches('0').to_ascii_lowercase()
}

impl DoorAction {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Lock => "lock",
            Self::Release => "release",
            Self::Leave => "leave",
        }
    }
}

impl Declaration for EmergencyPlan {
    fn schema() -> String {
        include_str!("emergency_plan.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let mut mistakes = self.check_doors();
        mistakes.extend(self.check_building());
        if self.is_lockdown() {
            mistakes.extend(self.check_lockdown());
        }
        mistakes
    }

    fn edit_outside_texts(&mut self, edit: Edit) {
        self.title.edit_texts(edit);
        self.instruction.edit_texts(edit);
        for message in &mut self.tell {
            message.text.edit_texts(edit);
        }
        if let Some(roll_call) = &mut self.roll_call {
            roll_call.muster_point.edit_texts(edit);
        }
    }
}

fn mistake(pointer: &str, problem: &str, fix: &str) -> Diagnostic {
    Diagnostic::error("bad-value", pointer, problem).suggest(fix)
}

#[cfg(test)]
mod tests {
    use crate::resource::read;

    #[test]
    fn a_plan_that_could_not_do_what_it_says_is_refused_at_its_key() {
        let many =
            |count: usize, item: &str| (0..count).map(|number| item.replace('#', &number.to_string())).collect::<Vec<_>>().join(", ");
        let large = [
            (format!("started_by: [ {} ]", many(501, "{ device: hq/p#, event: panic }")), "/started_by"),
            (format!("doors: [ {} ]", many(101, "{ area: a#, mode: lock }")), "/doors"),
            (format!("outputs: [ {} ]", many(101, "{ command: c# }")), "/outputs"),
            (format!("starters: [ {} ]", many(51, "r#")), "/starters"),
            (format!("tell: [ {} ]", many(21, "{ to: 'role:r#' }")), "/tell"),
            (format!("title: {}", "a".repeat(101)), "/title"),
            (format!("instruction: {}", "a".repeat(2_001)), "/instruction"),
        ];
        let large = large.map(|(keys, pointer)| (format!("name: hq/a, {keys}"), pointer));
        let wrong = [
            ("name: hq/a, fire: true, doors: [ { mode: release }, { area: lab, mode: lock } ]", "/doors/1"),
            ("name: hq/a, fire: true, doors: [ { mode: leave } ]", "/doors"),
            ("name: hq/a, doors: [ { area: lab, mode: lock }, { area: lab, mode: release } ]", "/doors/1"),
            ("name: hq/a, doors: [ { mode: release } ], admits: [ 'role:guard' ]", "/admits"),
            ("name: hq/a, exit_alarm: true", "/exit_alarm"),
            ("name: hq/a, outputs: [ { device: plant/siren, command: 'on' } ]", "/outputs"),
            ("name: a, doors: [ { area: lab, mode: lock } ]", "/name"),
            ("name: a, started_by: [ { device: hq/panel, event: panic } ]", "/name"),
            ("name: hq/lockdown, doors: [ { area: lab, mode: lock } ]", "/doors"),
            ("name: lockdown, doors: [ { mode: lock } ], ended_by: { role: guard }", "/ended_by"),
        ];
        for (keys, pointer) in wrong.map(|(keys, pointer)| (keys.to_owned(), pointer)).into_iter().chain(large) {
            let errors = read(&format!("{{ kind: emergency-plan, {keys} }}")).unwrap_err();
            assert!(format!("{errors:?}").contains(&format!("{pointer}\"")), "{keys}: {errors:?}");
        }
    }
}
