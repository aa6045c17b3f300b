//! The form of an emergency plan. A row has one choice for a device with its event or command, and the row without an area is a field.

use super::field::Control::{Check, Checks, Number, Paragraph, Radio, Select, Text};
use super::field::{Field, set};
use super::plan_choices::{EVERY_DEVICE, PlanChoices, output_value, trigger_value};
use serde_json::{Value, json};
use spalla_shared::resource::EmergencyPlan;

const MODES: [&str; 3] = ["lock", "release", "leave"];
const CHANNELS: [&str; 4] = ["push", "chat", "text", "mail"];

pub fn sections(title: Field, form: &Value, choices: PlanChoices) -> Vec<(&'static str, Vec<Field>)> {
    let name = form["name"].as_str().unwrap_or_default();
    // Its button chooses the doors, and policies decide about its end.
    let is_lockdown = name.rsplit('/').next() == Some(EmergencyPlan::LOCKDOWN);
    let unless_lockdown = |fields: Vec<Field>| if is_lockdown { Vec::new() } else { fields };
    let mut main = vec![title];
    if EmergencyPlan::site_of(name).is_none() {
        main.push(Field::at("/site", Select).choices("", choices.sites));
    }
    main.extend(unless_lockdown(vec![Field::at("/fire", Check)]));
    let triggers = vec![Field::at("/trigger", Select).choices("", choices.triggers), Field::at("/zone", Text)];
    let areas = vec![Field::at("/area", Select).choices("", choices.areas.clone()), mode("/mode", Select)];
    let recipients = vec![
        Field::at("/to", Select).choices("", choices.recipients),
        Field::at("/text", Text),
        Field::at("/via", Select).one_of("plan-via-", &CHANNELS),
    ];
    let roll_call = vec![
        Field::at("/has_roll_call", Check),
        Field::at("/roll_call/muster_point", Text),
        Field::at("/roll_call/areas", Checks).choices("", choices.areas),
    ];
    let end = vec![Field::at("/ended_by/role", Select).choices("", choices.roles.clone()), Field::at("/ended_by/approvals", Number)];
    let outputs =
        vec![Field::at("/output", Select).choices("", choices.outputs), Field::at("/at_end", Select).choices("", choices.commands)];
    vec![
        ("main", main),
        ("start", vec![Field::table("/started_by", triggers)]),
        ("more-starters", vec![Field::at("/starters", Checks).choices("", choices.roles)]),
        ("doors", unless_lockdown(vec![Field::table("/doors", areas), mode("/rest", Radio)])),
        ("more-locked", vec![Field::at("/admits", Checks).choices("", choices.admitted), Field::at("/exit_alarm", Check)]),
        ("tell", vec![Field::at("/instruction", Paragraph), Field::table("/tell", recipients)]),
        ("roll-call", roll_call),
        ("end", unless_lockdown(end)),
        ("more-outputs", vec![Field::table("/outputs", outputs)]),
    ]
}

fn mode(pointer: &str, control: super::field::Control) -> Field {
    Field::at(pointer, control).one_of("plan-mode-", &MODES).required()
}

/// What a new form begins with.
pub fn defaults() -> Value {
    json!({ "rest": "leave", "tell": [{ "to": "role:guard" }, { "to": "inside" }] })
}

/// `name`, in the building that the form has chosen.
pub fn name_at_site(form: &Value, name: &str) -> String {
    match form["site"].as_str() {
        Some(site) if EmergencyPlan::site_of(name).is_none() => format!("{site}/{name}"),
        _ => name.to_owned(),
    }
}

/// The usual mistakes, each with its field and its text. The API refuses them too, in the terms of the document.
pub fn mistakes(form: &Value) -> Vec<(&'static str, &'static str)> {
    let has_mode = |mode: &str| form["rest"] == mode || rows(form, "doors").any(|row| row["mode"] == mode);
    let is_fire = form["fire"] == true;
    let is_for_all = form["site"].is_null() && EmergencyPlan::site_of(form["name"].as_str().unwrap_or_default()).is_none();
    let is_device = |row: &Value| row["output"].as_str().is_some_and(|output| !output.starts_with(EVERY_DEVICE));
    let names_areas = form["doors"][0].is_object() || form["roll_call"]["areas"].is_array();
    let names_devices = form["started_by"][0].is_object() || rows(form, "outputs").any(is_device);
    let has_roll_call_keys = form["roll_call"].as_object().is_some_and(|keys| !keys.is_empty());
    let checks = [
        (is_for_all && (names_areas || names_devices), "site", "plan-why-building"),
        (is_fire && has_mode("lock"), "doors", "plan-why-fire-locks"),
        (is_fire && !has_mode("release"), "rest", "plan-why-fire-releases-none"),
        (!has_mode("lock") && form["admits"].is_array(), "admits", "plan-why-locks-none"),
        (!has_mode("lock") && form["exit_alarm"] == true, "exit_alarm", "plan-why-locks-none"),
        (form["has_roll_call"] != true && has_roll_call_keys, "has_roll_call", "plan-why-no-roll-call"),
        (form["ended_by"]["role"].is_null() && !form["ended_by"]["approvals"].is_null(), "role", "form-why-required"),
    ];
    checks.into_iter().filter(|(is_mistake, ..)| *is_mistake).map(|(_, field, key)| (field, key)).collect()
}

pub fn unfold(form: &mut Value) {
    let (areas, rest): (Vec<Value>, Vec<Value>) = rows(form, "doors").cloned().partition(|row| row["area"].is_string());
    form["rest"] = rest.first().map_or_else(|| json!("leave"), |row| row["mode"].clone());
    form["doors"] = areas.into();
    form["has_roll_call"] = form["roll_call"].is_object().into();
    for row in rows_mut(form, "started_by") {
        row["trigger"] = trigger_value(row["device"].as_str().unwrap_or_default(), row["event"].as_str().unwrap_or_default()).into();
    }
    for row in rows_mut(form, "outputs") {
        row["output"] = output_value(row["device"].as_str(), row["command"].as_str().unwrap_or_default()).into();
    }
}

pub fn fold(form: &mut Value) {
    let rest = form.get("rest").filter(|mode| *mode != "leave").map(|mode| json!({ "mode": mode }));
    let doors: Vec<Value> = rows(form, "doors").cloned().chain(rest).collect();
    set(form, "/doors", (!doors.is_empty()).then(|| doors.into()));
    let roll_call = (form["has_roll_call"] == true).then(|| form.get("roll_call").cloned().unwrap_or_else(|| json!({})));
    set(form, "/roll_call", roll_call);
    if form["ended_by"]["role"].is_null() {
        set(form, "/ended_by", None);
    }
    for (table, column, key) in [("started_by", "trigger", "event"), ("outputs", "output", "command")] {
        for row in rows_mut(form, table) {
            let chosen = row[column].as_str().unwrap_or_default().to_owned();
            let (device, name) = chosen.rsplit_once(' ').unwrap_or_default();
            set(row, "/device", (device != EVERY_DEVICE).then(|| json!(device)));
            row[key] = json!(name);
            set(row, &format!("/{column}"), None);
        }
    }
    for pointer in ["/site", "/rest", "/has_roll_call"] {
        set(form, pointer, None);
    }
}

fn rows<'a>(form: &'a Value, table: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    form[table].as_array().into_iter().flatten()
}

fn rows_mut<'a>(form: &'a mut Value, table: &str) -> impl Iterator<Item = &'a mut Value> + use<'a> {
    form.get_mut(table).and_then(Value::as_array_mut).into_iter().flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plan_with_every_key_is_the_same_after_its_form_and_the_form_has_each_key() {
        let declared = json!({
            "name": "hq/infant", "title": "Infant", "fire": false, "starters": ["guard"], "admits": ["role:guard"], "exit_alarm": true,
            "started_by": [{ "device": "hq/tags", "event": "panic", "zone": 3 }],
            "doors": [{ "area": "ward", "mode": "lock" }, { "mode": "release" }],
            "outputs": [{ "device": "hq/siren", "command": "on", "at_end": "off" }, { "command": "recallToGround" }],
            "instruction": "Stay.", "tell": [{ "to": "inside", "text": "Wait.", "via": "mail" }],
            "roll_call": { "areas": ["ward"], "muster_point": "Yard" }, "ended_by": { "role": "guard", "approvals": 2 },
        });
        let mut form = declared.clone();
        unfold(&mut form);
        assert!(mistakes(&form).is_empty());
        let fields: Vec<Field> =
            sections(Field::at("/title", Text), &form, PlanChoices::default()).into_iter().flat_map(|(_, all)| all).collect();
        let schema: Value = serde_json::from_str(include_str!("../../../../shared/src/resource/emergency_plan.json")).unwrap();
        for key in schema["properties"].as_object().unwrap().keys().filter(|key| !["kind", "name"].contains(&key.as_str())) {
            assert!(fields.iter().any(|field| field.pointer.split('/').nth(1) == Some(key)), "the form lacks `{key}`");
        }
        fold(&mut form);
        assert_eq!(form, declared);
    }
}
