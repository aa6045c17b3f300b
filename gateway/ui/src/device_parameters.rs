//! The parameters of a type of device as fields of a form. They appear when the form comes back with the type chosen.

use serde::Serialize;
use spalla_api::devices::installation::{DeviceType, DeviceTypeParameter};
use std::collections::BTreeMap;

/// The same for all devices on one port.
pub const OF_BUS: [&str; 4] = ["baud", "format", "framing", "gateway"];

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

/// A device that speaks MQTT is set to its defaults afterwards. With a driver, they must match what is installed, as must any choice.
pub fn fields(of: &'static str, kind: &DeviceType, typed: impl Fn(&str) -> String) -> Vec<Parameter> {
    let has_driver = kind.protocol.is_some();
    let asked = kind.parameters.iter().filter(|parameter| has_driver || parameter.default.is_none() || !parameter.choices.is_empty());
    asked
        .map(|parameter| {
            let typed = Some(typed(&format!("{of}.{}", parameter.name))).filter(|text| !text.is_empty());
            let value = typed.or_else(|| parameter.default.clone()).unwrap_or_default();
            let DeviceTypeParameter { name, title, choices, .. } = parameter.clone();
            Parameter { of, name, title, value, choices, has_driver, follows_door: false }
        })
        .collect()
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
    fields.iter().filter(|field| field.of == of).map(value).collect()
}
