//! Compiles `spalla/settings`, and checks that expressions read only settings that are declared there.

use super::super::diagnostic::Diagnostic;
use super::super::settings::{SETTINGS_MAX, Setting, SettingKind, SettingsSchema};
use super::Compiler;
use crate::json_pointer::join;
use crate::schema;
use crate::suggest;
use crate::value::{Object, Value};
use std::sync::Arc;

const POINTER: &str = "/document/metadata/spalla~1settings";
/// Keywords of a single value, also of the items of a list.
const VALUE_KEYS: [&str; 9] = ["type", "format", "enum", "labels", "pattern", "minLength", "maxLength", "minimum", "maximum"];
const LIST_KEYS: [&str; 5] = ["type", "items", "minItems", "maxItems", "uniqueItems"];
const SETTING_KEYS: [&str; 5] = ["title", "description", "default", "examples", "order"];
/// Formats that all schemas have.
const PLAIN_FORMATS: [&str; 6] = ["duration", "email", "uri", "date", "plate", "phone"];

/// The type of a single value.
struct ValueType {
    kind: SettingKind,
    choices: Vec<(Value, Arc<str>)>,
    schema: Value,
}

impl Compiler {
    /// Must run before expressions are compiled.
    pub(super) fn read_settings(&mut self, value: &Value) {
        self.uses_settings = true;
        let Some(fields) = self.object(value, POINTER, "`spalla/settings`", &["type", "required", "properties"]) else { return };
        if let Some(kind) = fields.get("type") {
            self.one_of(kind, &join(POINTER, "type"), "`type`", &["object"]);
        }
        let at = join(POINTER, "properties");
        let Some(properties) = self.required(fields, "properties", POINTER, "`spalla/settings`") else { return };
        let Some(properties) = properties.as_object().filter(|properties| properties.len() <= SETTINGS_MAX) else {
            return self.error("bad-type", &at, format!("`properties` must map at most {SETTINGS_MAX} names to schemas"), "");
        };
        self.setting_names = properties.keys().map(|name| name.clone().into()).collect();
        let required = self.required_settings(fields.get("required"));
        let mut settings = Vec::new();
        for (name, definition) in properties {
            let order = definition.get("order").and_then(Value::as_i64).unwrap_or(i64::MAX);
            let is_required = required.iter().any(|known| **known == **name);
            settings.extend(self.setting(name, definition, is_required, &join(&at, name)).map(|setting| (order, setting)));
        }
        // Stable: settings with the same `order` stay sorted by name.
        settings.sort_by_key(|(order, _)| *order);
        self.settings = SettingsSchema { settings: settings.into_iter().map(|(_, setting)| setting).collect() };
    }

    fn required_settings(&mut self, value: Option<&Value>) -> Vec<Arc<str>> {
        let at = join(POINTER, "required");
        let Some(names) = value.and_then(|value| self.non_empty_list(value, &at, "`required`")) else { return Vec::new() };
        let mut required = Vec::new();
        for (index, name) in names.iter().enumerate() {
            let Some(name) = self.text(name, &join(&at, index), "the name of a setting") else { continue };
            if let Some(unknown) = self.unknown_setting(&name, &join(&at, index)) {
                self.diagnostics.push(unknown);
            }
            required.push(name);
        }
        required
    }

    fn setting(&mut self, name: &str, definition: &Value, is_required: bool, pointer: &str) -> Option<Setting> {
        if name.len() > 63 || !name.starts_with(|first: char| first.is_ascii_alphabetic()) || !name.chars().all(is_name_part) {
            let hint = "use at most 63 letters, digits and `_`, so that expressions can write `$settings.NAME`";
            self.error_on_key("bad-value", pointer, format!("`{name}` is not a valid name of a setting"), hint);
        }
        let is_list = definition.get("type").and_then(Value::as_str) == Some("array");
        let keys = [&SETTING_KEYS[..], if is_list { &LIST_KEYS } else { &VALUE_KEYS }].concat();
        let fields = self.object(definition, pointer, "a setting", &keys)?;
        let mut text = |key: &str| fields.get(key).and_then(|text| self.text(text, &join(pointer, key), &format!("`{key}`")));
        let (title, description) = (text("title").unwrap_or_else(|| name.into()), text("description").unwrap_or_default());
        if fields.get("order").is_some_and(|order| order.as_i64().is_none()) {
            self.error("bad-type", &join(pointer, "order"), "`order` must be a whole number", "the form shows the lowest number first");
        }
        let ValueType { kind, choices, schema } = if is_list { self.list_type(fields, pointer) } else { self.value_type(fields, pointer) }?;
        self.note_formats_of_fields(&schema);
        if let Err(violations) = schema::check_with_fields(&schema) {
            violations.into_iter().for_each(|found| self.error("bad-value", &format!("{pointer}{}", found.pointer), found.message, ""));
            return None;
        }
        let default = fields.get("default").cloned().unwrap_or_default();
        let setting = Setting { name: name.into(), title, description, kind, is_list, is_required, default, choices, schema };
        if let Err(problem) = setting.check(&setting.default) {
            self.error("bad-value", &join(pointer, "default"), format!("invalid default of `{name}`: {problem}"), "");
        }
        Some(setting)
    }

    fn list_type(&mut self, fields: &Object, pointer: &str) -> Option<ValueType> {
        let at = join(pointer, "items");
        let items = self.required(fields, "items", pointer, "a setting with `type: array`")?;
        let items = self.object(items, &at, "`items`", &VALUE_KEYS)?;
        let item = self.value_type(items, &at)?;
        if matches!(item.kind, SettingKind::Boolean | SettingKind::Text) {
            self.error("bad-value", &at, format!("a list cannot have items of the type `{}`", item.kind.as_str()), "");
        }
        let mut schema = only_keys(fields, &LIST_KEYS);
        schema.insert("items".into(), item.schema);
        Some(ValueType { schema: Value::Object(Arc::new(schema)), ..item })
    }

    fn value_type(&mut self, fields: &Object, pointer: &str) -> Option<ValueType> {
        let mut schema = only_keys(fields, &VALUE_KEYS);
        schema.remove("labels");
        if !schema.contains_key("type") && (schema.contains_key("enum") || schema.contains_key("format")) {
            schema.insert("type".into(), Value::from("string"));
        }
        let kind = self.required(&schema, "type", pointer, "a setting")?;
        let mut kind = match self.one_of(kind, &join(pointer, "type"), "`type`", &["string", "boolean", "integer", "number"])? {
            "boolean" => SettingKind::Boolean,
            "integer" => SettingKind::Integer,
            "number" => SettingKind::Number,
            _ => SettingKind::Line,
        };
        if let Some(format) = fields.get("format") {
            let at = join(pointer, "format");
            let formats: Vec<&str> = SettingKind::formats().map(|(name, _)| name).chain(PLAIN_FORMATS).collect();
            let format = self.one_of(format, &at, "`format`", &formats)?;
            if kind != SettingKind::Line {
                self.error("bad-value", &at, "`format` requires `type: string`", "");
            }
            if let Some((_, own)) = SettingKind::formats().find(|(name, _)| *name == format) {
                kind = own;
                schema.remove("format");
            }
        }
        let schema = Value::Object(Arc::new(schema));
        Some(ValueType { kind, choices: self.choices(fields, &schema, pointer), schema })
    }

    /// The values of `enum` with their `labels`.
    fn choices(&mut self, fields: &Object, schema: &Value, pointer: &str) -> Vec<(Value, Arc<str>)> {
        let values = fields.get("enum").and_then(Value::as_array).unwrap_or_default();
        if let Some(index) = values.iter().position(|value| schema::validate(schema, value).is_err()) {
            self.error("bad-value", &join(&join(pointer, "enum"), index), "this value does not fit the setting", "check its `type`");
        }
        let texts: Vec<Arc<str>> = values.iter().map(Value::to_text).collect();
        let (at, keys) = (join(pointer, "labels"), texts.iter().map(AsRef::as_ref).collect::<Vec<_>>());
        let labels = fields.get("labels").and_then(|labels| self.object(labels, &at, "`labels`", &keys));
        let mut label = |text: &Arc<str>| labels?.get(text).and_then(|label| self.text(label, &join(&at, text), "a label"));
        values.iter().cloned().zip(texts.iter().map(|text| label(text).unwrap_or_else(|| text.clone()))).collect()
    }

    /// Reports each `$settings.NAME` in `source` that is not declared. `before`: the characters in front of `source` in its text.
    pub(super) fn check_setting_names(&mut self, source: &str, pointer: &str, before: usize) {
        for (start, variable) in source.match_indices("$settings") {
            let rest = source.get(start + variable.len()..).unwrap_or_default();
            let name = match rest.strip_prefix(".\"").or_else(|| rest.strip_prefix("[\"")) {
                Some(quoted) => quoted.split_once('"').map(|(name, _)| name).filter(|name| !name.contains('\\')),
                None => rest.strip_prefix('.').and_then(|rest| rest.split(|next| !is_name_part(next)).next()),
            };
            if let Some(unknown) = name.filter(|name| !name.is_empty()).and_then(|name| self.unknown_setting(name, pointer)) {
                self.diagnostics.push(unknown.at_character(before + source.get(..start).map_or(0, |lead| lead.chars().count())));
            }
        }
    }

    fn unknown_setting(&self, name: &str, pointer: &str) -> Option<Diagnostic> {
        if self.setting_names.iter().any(|known| **known == *name) {
            return None;
        }
        let near = suggest::nearest(name, self.setting_names.iter().map(AsRef::as_ref));
        let hint =
            near.map_or_else(|| "declare it under `spalla/settings` in the metadata".into(), |near| format!("did you mean `{near}`?"));
        Some(Diagnostic::error("unknown-setting", pointer, format!("the flow has no setting `{name}`")).suggest(hint))
    }
}

fn is_name_part(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

fn only_keys(fields: &Object, keys: &[&str]) -> Object {
    let mut kept = fields.clone();
    kept.retain(|key, _| keys.contains(&&**key));
    kept
}
