//! The devices that a list of doors declares. Whatever the list leaves open is a question, which the page asks with a choice.

use crate::access::editor::{digest, readable_name_of};
use crate::devices::device_parameters::OF_BUS;
use serde::Serialize;
use serde_json::{Value, json};
use spalla_api::devices::installation::{DeviceType, DeviceTypeParameter};
use spalla_api::lists::{Row, Sheet, SheetRow};
use spalla_api::search_text::folded;
use std::collections::{BTreeMap, BTreeSet};

/// The column with the type of each device of a door, and the end of the name of that device.
const ROLES: [(&str, &str); 3] = [("lock", ""), ("reader", "-reader"), ("exit_reader", "-exit-reader")];
/// The answer that there is no such device, or no such column.
const NONE: &str = "none";

pub struct Installation {
    pub types: Vec<DeviceType>,
    /// The ids of those that exist.
    pub devices: BTreeSet<String>,
    /// The parameters of each bridge, by its id.
    pub bridges: BTreeMap<String, BTreeMap<String, String>>,
    /// Name and title.
    pub buildings: Vec<(String, String)>,
}

#[derive(Default, Serialize)]
pub struct Plan {
    questions: Vec<Question>,
    doors: Vec<Door>,
    /// The titles of the doors that exist, and stay as they are.
    existing: Vec<String>,
    problems: Vec<Problem>,
    #[serde(skip)]
    pub devices: Vec<Value>,
}

#[derive(Serialize)]
struct Question {
    /// The name of the field of the form.
    name: String,
    /// `site`, or one of [`ROLES`].
    of: &'static str,
    /// The text of the list that it is about, or the title of a parameter.
    about: String,
    /// It asks for the column with a parameter.
    is_parameter: bool,
    /// Empty: it is open.
    answer: String,
}

#[derive(Serialize)]
struct Door {
    title: String,
    id: String,
    /// The titles of the types of its devices.
    types: Vec<String>,
}

#[derive(Debug, PartialEq, Serialize)]
struct Problem {
    row: usize,
    /// The key of a message, and its `about`.
    why: &'static str,
    about: String,
}

struct Planner<'a> {
    plan: Plan,
    sheet: &'a Sheet,
    installation: &'a Installation,
    typed: &'a dyn Fn(&str) -> String,
    reader_title: &'a dyn Fn(&str, &str) -> String,
    /// The row that has each new id.
    rows: BTreeMap<String, usize>,
}

impl Plan {
    /// `typed`: the value of a field of the form. `reader_title`: from the key of a message and the title of the door.
    pub fn new(
        sheet: &Sheet,
        installation: &Installation,
        typed: &dyn Fn(&str) -> String,
        reader_title: &dyn Fn(&str, &str) -> String,
    ) -> Self {
        let mut planner = Planner { plan: Self::default(), sheet, installation, typed, reader_title, rows: BTreeMap::new() };
        for source in sheet.rows.iter().filter(|row| !row.is_marked) {
            if let Some(row) = sheet.row(source) {
                planner.add(source, &row);
            }
        }
        planner.plan
    }

    pub fn is_complete(&self) -> bool {
        self.problems.is_empty() && self.questions.iter().all(|question| !question.answer.is_empty())
    }
}

impl<'a> Planner<'a> {
    fn add(&mut self, source: &SheetRow, row: &Row) {
        let Some(title) = row.line("title").or_else(|| row.line("number")) else { return self.refuse(row, "doors-why-no-name", "") };
        let site = self.site(row);
        let kinds = ROLES.map(|(role, _)| self.kind(role, row));
        let id = format!("{site}/{}", readable_name_of(&row.line("number").unwrap_or_else(|| title.clone())));
        if self.installation.devices.contains(&id) {
            return self.plan.existing.push(title);
        }
        let has_exit_reader = kinds[2].is_some();
        let mut types = Vec::new();
        for ((role, suffix), kind) in ROLES.into_iter().zip(kinds) {
            let Some(kind) = kind else { continue };
            let own = format!("{id}{suffix}");
            if let Some(earlier) = self.rows.insert(own.clone(), row.number) {
                return self.refuse(row, "doors-why-twice", &earlier.to_string());
            }
            if self.installation.devices.contains(&own) {
                return self.refuse(row, "doors-why-taken", &own);
            }
            let mut parameters = self.parameters(role, kind, source, row);
            let bridge = self.bridge(kind, &site, row, &mut parameters);
            let mut device = json!({ "kind": "device", "id": own, "profile": kind.name, "title": title, "parameters": parameters });
            if role != "lock" {
                let (key, direction) = if role == "reader" { ("door-reader-title", "in") } else { ("doors-exit-reader-title", "out") };
                device["title"] = json!((self.reader_title)(key, &title));
                device["opens"] = json!(id);
                device["direction"] = json!(has_exit_reader.then_some(direction));
            }
            device["bridge"] = json!(bridge);
            device["zone"] = json!(row.line("zone"));
            if let Some(fields) = device.as_object_mut() {
                fields.retain(|_, value| !value.is_null());
            }
            self.plan.devices.push(device);
            types.push(kind.title.clone());
        }
        self.plan.doors.push(Door { title, id, types });
    }

    fn site(&mut self, row: &Row) -> String {
        let (text, buildings) = (row.line("site").unwrap_or_default(), &self.installation.buildings);
        let named = buildings.iter().find(|(name, title)| is_same(name, &text) || is_same(title, &text));
        let only = buildings.first().filter(|_| buildings.len() == 1 && text.is_empty());
        let guess = named.or(only).map(|(name, _)| name.clone());
        self.ask(format!("site.{:.12}", digest(&text)), "site", text, false, guess)
    }

    /// `None`: the door has no such device, or its type is an open question.
    fn kind(&mut self, role: &'static str, row: &Row) -> Option<&'a DeviceType> {
        let text = row.line(role).unwrap_or_default();
        let is_lock = role == "lock";
        let types: &'a [DeviceType] = &self.installation.types;
        let mut fitting = types.iter().filter(|kind| if is_lock { kind.is_door } else { kind.is_reader });
        let named = fitting.clone().find(|kind| is_same(&kind.name, &text) || is_same(&kind.title, &text));
        let guess = named.map(|kind| kind.name.clone()).or_else(|| (text.is_empty() && !is_lock).then(|| NONE.to_owned()));
        let answer = self.ask(format!("{role}.{:.12}", digest(&text)), role, text, false, guess);
        let kind = fitting.find(|kind| kind.name == answer);
        if is_lock && kind.is_none() && !answer.is_empty() {
            self.refuse(row, "doors-why-no-lock", "");
        }
        kind
    }

    fn parameters(&mut self, role: &'static str, kind: &DeviceType, source: &SheetRow, row: &Row) -> BTreeMap<String, String> {
        let mut values = BTreeMap::new();
        for parameter in &kind.parameters {
            let about = if parameter.title.is_empty() { &parameter.name } else { &parameter.title };
            let is_name_in_bridge = kind.bridge.is_some() && parameter.default.as_deref() == Some("{name}");
            let guess = self.column_of(role, parameter).map_or_else(|| NONE.to_owned(), |at| at.to_string());
            let column = self.ask(format!("{role}.parameter.{}", parameter.name), role, about.clone(), true, Some(guess));
            match column.parse().ok().and_then(|at: usize| source.cells.get(at)).filter(|cell| !cell.is_empty()) {
                Some(cell) => _ = values.insert(parameter.name.clone(), cell.clone()),
                None if parameter.default.is_none() || is_name_in_bridge => self.refuse(row, "doors-why-parameter", about),
                None => {}
            }
        }
        values
    }

    /// For a device that cannot connect by itself: the bridge that the row names, or the only one of its building. It has the topics.
    fn bridge(&mut self, kind: &DeviceType, site: &str, row: &Row, parameters: &mut BTreeMap<String, String>) -> Option<String> {
        let needed = kind.bridge.as_ref().filter(|_| !site.is_empty())?;
        let is_named = |name: &str| row.cell("bridge").is_none_or(|text| is_same(text, name));
        let found: Vec<_> = needed.devices.iter().filter(|id| id.site().as_str() == site && is_named(id.name())).collect();
        let [bridge] = found[..] else {
            self.refuse(row, "doors-why-bridge", &kind.title);
            return None;
        };
        let of_bridge = self.installation.bridges.get(bridge.as_str()).into_iter().flatten();
        for (name, value) in of_bridge.filter(|(name, _)| needed.parameters.contains(name)) {
            parameters.entry(name.clone()).or_insert_with(|| value.clone());
        }
        Some(bridge.to_string())
    }

    /// "Reader address" is that of the reader. A heading without a device belongs to the lock, or to the bus that all of them are on.
    fn column_of(&self, role: &str, parameter: &DeviceTypeParameter) -> Option<usize> {
        let position = |name: &str| self.sheet.columns.iter().position(|column| column.field.is_none() && is_same(&column.heading, name));
        let is_shared = role == "lock" || parameter.name == "port" || OF_BUS.contains(&parameter.name.as_str());
        position(&format!("{role} {}", parameter.name)).or_else(|| if is_shared { position(&parameter.name) } else { None })
    }

    /// The answer in the form, or else the guess.
    fn ask(&mut self, name: String, of: &'static str, about: String, is_parameter: bool, guess: Option<String>) -> String {
        let typed = (self.typed)(&name);
        let answer = if typed.is_empty() { guess.unwrap_or_default() } else { typed };
        if !self.plan.questions.iter().any(|question| question.name == name) {
            self.plan.questions.push(Question { name, of, about, is_parameter, answer: answer.clone() });
        }
        answer
    }

    fn refuse(&mut self, row: &Row, why: &'static str, about: &str) {
        self.plan.problems.push(Problem { row: row.number, why, about: about.to_owned() });
    }
}

/// Only letters and digits count. Nothing is the same as an empty text.
fn is_same(one: &str, other: &str) -> bool {
    let key = |text: &str| folded(text).replace(|letter: char| !letter.is_alphanumeric(), "");
    !key(one).is_empty() && key(one) == key(other)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(rows: &[[&str; 5]], answers: &[(String, &str)]) -> Plan {
        let column = |(heading, field): (&str, Option<&str>)| json!({ "heading": heading, "field": field });
        let columns =
            [("Door", Some("title")), ("Lock", Some("lock")), ("Reader", Some("reader")), ("Port", None), ("Reader address", None)];
        let rows: Vec<Value> = (2..).zip(rows).map(|(number, cells)| json!({ "number": number, "cells": cells })).collect();
        let sheet = serde_json::from_value(json!({ "columns": columns.map(column), "rows": rows })).unwrap();
        let kind = |name: &str, is_door: bool, parameters: Value| {
            let kind = json!({
                "name": name, "title": name, "is_door": is_door, "is_reader": !is_door, "stays_locked_without_power": false, "parameters": parameters,
            });
            serde_json::from_value(kind).unwrap()
        };
        let of_bus = json!([{ "name": "port", "title": "" }, { "name": "address", "title": "" }]);
        let installation = Installation {
            types: vec![kind("strike", true, json!([])), kind("osdp-reader", false, of_bus)],
            devices: ["hq/front".to_owned()].into(),
            bridges: BTreeMap::new(),
            buildings: vec![("hq".into(), String::new())],
        };
        let typed =
            |field: &str| answers.iter().find(|(name, _)| name == field).map(|(_, answer)| (*answer).to_owned()).unwrap_or_default();
        Plan::new(&sheet, &installation, &typed, &|_, door| door.to_owned())
    }

    #[test]
    fn a_list_becomes_devices_once_its_types_are_known() {
        let rows = [["Front", "Strike", "", "", ""], ["Ward 3", "HES 1006", "OSDP Reader", "/dev/ttyUSB0", "2"]];
        assert!(!plan(&rows, &[]).is_complete());
        let plan = plan(&rows, &[(format!("lock.{:.12}", digest("HES 1006")), "strike")]);
        assert!(plan.is_complete());
        assert_eq!(plan.existing, ["Front"]);
        assert_eq!(plan.devices.iter().map(|device| &device["id"]).collect::<Vec<_>>(), ["hq/ward-3", "hq/ward-3-reader"]);
        assert_eq!(plan.devices[1]["parameters"], json!({ "port": "/dev/ttyUSB0", "address": "2" }));
        assert_eq!(plan.devices[1]["opens"], "hq/ward-3");
    }

    #[test]
    fn each_row_that_gives_no_door_is_named() {
        let rows = [
            ["Lab", "strike", "", "", ""],
            ["LAB", "strike", "", "", ""],
            ["", "strike", "", "", ""],
            ["Store", "strike", "osdp-reader", "a", ""],
        ];
        let problems: Vec<_> = plan(&rows, &[]).problems.into_iter().map(|problem| (problem.row, problem.why)).collect();
        assert_eq!(problems, [(3, "doors-why-twice"), (4, "doors-why-no-name"), (5, "doors-why-parameter")]);
    }
}
