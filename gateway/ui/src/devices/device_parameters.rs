//! The parameters of a type of device as fields of a form. They appear when the form comes back with the type chosen.

use crate::client::Client;
use serde::Serialize;
use spalla_api::PageQuery;
use spalla_api::devices::installation::{DeviceType, DeviceTypeParameter};
use spalla_api::devices::proposals::{DeviceProposal, ListDeviceProposals};
use std::collections::BTreeMap;

/// The same for all devices on one port.
pub const OF_BUS: [&str; 4] = ["baud", "format", "framing", "gateway"];
/// The field for the bridge of a device. No parameter can have this name.
const BRIDGE: &str = "@bridge";

#[derive(Serialize)]
pub struct Parameter {
    /// The field with the type. That of the parameter is named `OF.NAME`.
    pub of: &'static str,
    pub name: String,
    pub title: String,
    pub value: String,
    pub choices: Vec<String>,
    pub has_driver: bool,
    /// Left empty, it has the value of the door.
    pub follows_door: bool,
}

/// Where a device is added.
pub struct Building {
    site: String,
    /// The devices that its bridges know, and that are not declared.
    proposals: Vec<DeviceProposal>,
}

impl Building {
    pub async fn read(client: &Client, site: &str) -> Self {
        let proposals = client.call_optional(ListDeviceProposals { query: PageQuery::default() }).await;
        let mut proposals = proposals.map(|found| found.data).unwrap_or_default();
        proposals.retain(|proposal| proposal.id.site().as_str() == site && !proposal.own_login);
        Self { site: site.into(), proposals }
    }
}

/// A device that speaks MQTT is set to its defaults afterwards. With a driver, they must match what is installed, as must any choice,
/// and the name that a device has in its bridge.
pub fn fields(of: &'static str, kind: &DeviceType, building: &Building, typed: impl Fn(&str) -> String) -> Vec<Parameter> {
    let has_driver = kind.protocol.is_some();
    let field = |name: &str, title: &str, default: Option<&str>, choices: Vec<String>| {
        let typed = Some(typed(&format!("{of}.{name}"))).filter(|text| !text.is_empty());
        let value = typed.or_else(|| default.map(str::to_owned)).unwrap_or_default();
        Parameter { of, name: name.into(), title: title.into(), value, choices, has_driver, follows_door: false }
    };
    let mut fields = Vec::new();
    let bridges = kind.bridge.iter().flat_map(|bridge| &bridge.devices).filter(|bridge| bridge.site().as_str() == building.site);
    let bridges: Vec<String> = bridges.map(ToString::to_string).collect();
    if bridges.len() > 1 {
        fields.push(field(BRIDGE, "Connected through", None, bridges));
    }
    for DeviceTypeParameter { name, title, default, choices } in &kind.parameters {
        if kind.bridge.is_some() && default.as_deref() == Some("{name}") {
            let proposed = building.proposals.iter().filter(|proposal| proposal.profile == kind.name);
            fields.push(field(name, title, None, proposed.filter_map(|proposal| proposal.parameters.get(name).cloned()).collect()));
        } else if has_driver || default.is_none() || !choices.is_empty() {
            fields.push(field(name, title, default.as_deref(), choices.clone()));
        }
    }
    fields
}

/// The bridge that was chosen for one device. `None`: its building has no choice.
pub fn bridge(fields: &[Parameter], of: &str) -> Option<String> {
    fields.iter().find(|field| field.of == of && field.name == BRIDGE).map(|field| field.value.clone())
}

pub fn are_complete(fields: &[Parameter]) -> bool {
    fields.iter().all(|field| field.follows_door || !field.value.is_empty())
}

/// The parameters of one device. The fields of the door come first.
pub fn values(fields: &[Parameter], of: &str) -> BTreeMap<String, String> {
    let value = |field: &Parameter| {
        let of_door = fields.iter().find(|first| first.name == field.name).filter(|_| field.value.is_empty());
        (field.name.clone(), of_door.unwrap_or(field).value.clone())
    };
    fields.iter().filter(|field| field.of == of && field.name != BRIDGE).map(value).collect()
}
