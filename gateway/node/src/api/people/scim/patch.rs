//! `PATCH` of RFC 7644, section 3.5.2, with what Entra ID and Okta really send: operations in any case, paths with a filter, and several values
//! without a path.

use super::syntax::{self, ENTERPRISE, spelling};
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

/// Operations of one request.
const OPERATIONS_MAX: usize = 1_000;

/// `emails[type eq "work"].value`: attribute, filter and part.
struct Target<'a> {
    attribute: &'a str,
    filter: Option<(&'a str, String)>,
    part: Option<&'a str>,
}

/// Changes `document`. The error says what is wrong with `patch`; `document` then has the other operations, which can end access.
pub fn apply(document: &mut Value, patch: &Value) -> Result<(), String> {
    let operations = patch["Operations"].as_array().ok_or("`Operations` is missing")?;
    if operations.len() > OPERATIONS_MAX {
        return Err(format!("at most {OPERATIONS_MAX} operations are possible in one request"));
    }
    first_error(operations.iter().map(|operation| apply_one(document, operation)).collect())
}

fn apply_one(document: &mut Value, operation: &Value) -> Result<(), String> {
    let kind = operation["op"].as_str().unwrap_or_default().to_lowercase();
    if !["add", "replace", "remove"].contains(&kind.as_str()) {
        return Err(format!("`{}` is not an operation; use add, replace or remove", operation["op"]));
    }
    if let Some(path) = operation["path"].as_str() {
        return change(document, &kind, &Target::parse(path)?, &operation["value"]);
    }
    let values = operation["value"].as_object().ok_or("an operation without a `path` needs an object as `value`")?;
    first_error(values.iter().map(|(path, value)| change(document, &kind, &Target::parse(path)?, value)).collect())
}

fn first_error(outcomes: Vec<Result<(), String>>) -> Result<(), String> {
    outcomes.into_iter().collect()
}

impl<'a> Target<'a> {
    fn parse(path: &'a str) -> Result<Self, String> {
        let invalid = || format!("cannot use the path `{path}`");
        if let Some(rest) = syntax::strip_prefix(path, ENTERPRISE) {
            return Ok(Self { attribute: ENTERPRISE, filter: None, part: rest.strip_prefix([':', '.']) });
        }
        let path = syntax::without_core_schema(path);
        // `active` of another extension is not `active`.
        if syntax::strip_prefix(path, "urn:").is_some() {
            return Ok(Self { attribute: path, filter: None, part: None });
        }
        let Some((attribute, rest)) = path.split_once('[') else {
            let (attribute, part) = path.split_once('.').map_or((path, None), |(attribute, part)| (attribute, Some(part)));
            return Ok(Self { attribute, filter: None, part });
        };
        let (filter, part) = rest.split_once(']').ok_or_else(invalid)?;
        let mut words = filter.splitn(3, ' ');
        let (Some(key), Some(operator), Some(value)) = (words.next(), words.next(), words.next()) else { return Err(invalid()) };
        if !operator.eq_ignore_ascii_case("eq") {
            return Err(invalid());
        }
        Ok(Self { attribute, filter: Some((key, value.trim().trim_matches('"').to_owned())), part: part.strip_prefix('.') })
    }
}

fn change(document: &mut Value, kind: &str, target: &Target, value: &Value) -> Result<(), String> {
    let Some(fields) = document.as_object_mut() else { return Err("the resource is not an object".into()) };
    let name = spelling(target.attribute);
    match (&target.filter, target.part) {
        (Some((key, wanted)), part) => change_entry(fields, &name, kind, (&spelling(key), wanted), part.map(spelling).as_deref(), value),
        (None, Some(part)) => {
            let inner = fields.entry(name).or_insert_with(|| json!({}));
            change(inner, kind, &Target { attribute: part, filter: None, part: None }, value)?;
        }
        // The parts that the value leaves out stay as they are.
        (None, None) if (name == ENTERPRISE || name == "name") && kind != "remove" && !value.is_null() => {
            let inner = fields.entry(name).or_insert_with(|| json!({}));
            for (part, value) in value.as_object().ok_or("an attribute with parts needs an object as `value`")? {
                change(inner, kind, &Target { attribute: part, filter: None, part: None }, value)?;
            }
        }
        (None, None) => change_attribute(fields, &name, kind, value),
    }
    Ok(())
}

fn change_attribute(fields: &mut Map<String, Value>, name: &str, kind: &str, value: &Value) {
    let key = |item: &Value| item["value"].to_string().to_lowercase();
    let stated = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    let named: BTreeSet<String> = stated.iter().map(key).collect();
    match (fields.get_mut(name), kind) {
        // Entra ID removes members with a list of them; without one, all are removed.
        (Some(Value::Array(items)), "remove") if !value.is_null() => items.retain(|item| !named.contains(&key(item))),
        (_, "remove") => _ = fields.remove(name),
        (Some(Value::Array(items)), "add") => {
            items.retain(|item| !named.contains(&key(item)));
            items.extend_from_slice(stated);
        }
        _ => _ = fields.insert(name.to_owned(), value.clone()),
    }
}

/// Changes the entries of a list that match the filter, for example the e-mail address at work.
fn change_entry(fields: &mut Map<String, Value>, name: &str, kind: &str, (key, wanted): (&str, &str), part: Option<&str>, value: &Value) {
    let entries = fields.entry(name.to_owned()).or_insert_with(|| json!([]));
    let Some(entries) = entries.as_array_mut() else { return };
    let matches = |entry: &Value| match &entry[key] {
        Value::String(text) => text.eq_ignore_ascii_case(wanted),
        Value::Null => false,
        other => other.to_string().eq_ignore_ascii_case(wanted),
    };
    if kind == "remove" {
        return entries.retain(|entry| !matches(entry) || part.is_some_and(|part| part != "value"));
    }
    if !entries.iter().any(matches) {
        entries.push(json!({ key: wanted }));
    }
    for entry in entries.iter_mut().filter(|entry| matches(entry)) {
        match part {
            Some(part) => entry[part] = value.clone(),
            None => entry.clone_from(value),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::user::{finish_patch, to_json, to_person};
    use super::*;
    use spalla_shared::resource::Person;

    /// Requests as the documentation of the providers shows them.
    fn patched(person: Person, patch: &str) -> Person {
        let mut user = to_json(&person);
        apply(&mut user, &serde_json::from_str(patch).unwrap()).unwrap_or_else(|error| panic!("{error}: {patch}"));
        finish_patch(&to_json(&person), &mut user);
        to_person(&user, person).unwrap()
    }

    fn vera() -> Person {
        let user = json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User", "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"],
            "externalId": "0a21f0f2-8d2a-4f8e-bf98-7363c4aed4ef", "userName": "Vera@example.com", "active": true,
            "emails": [{ "primary": true, "type": "work", "value": "vera@example.com" }], "meta": { "resourceType": "User" },
            "name": { "formatted": "Vera Vogel", "familyName": "Vogel", "givenName": "Vera" }, "roles": [],
        });
        to_person(&user, Person { id: "vera@example.com".into(), cards: vec!["7".into()], ..Person::default() }).unwrap()
    }

    #[test]
    fn everybody_whom_a_provider_deactivates_loses_access() {
        assert!(vera().is_active() && &*vera().id == "vera@example.com" && &*vera().name == "Vera Vogel");
        for patch in [
            // Entra ID, without and with its flag for RFC 7644.
            r#"{ "schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": [{ "op": "Replace", "path": "active", "value": "False" }] }"#,
            r#"{ "schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": [{ "op": "replace", "path": "active", "value": false }] }"#,
            // Okta.
            r#"{ "schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": [{ "op": "replace", "value": { "active": false } }] }"#,
            r#"{ "Operations": [{ "op": "Add", "path": "urn:ietf:params:scim:schemas:core:2.0:User:active", "value": "false" }] }"#,
        ] {
            let left = patched(vera(), patch);
            assert!(!left.is_active() && left.cards == vera().cards, "{patch}");
        }
    }

    #[test]
    fn names_and_addresses_change_as_entra_id_sends_them() {
        let married = patched(
            vera(),
            r#"{ "Operations": [
                { "op": "Replace", "path": "emails[type eq \"work\"].value", "value": "vera.meier@example.com" },
                { "op": "Replace", "path": "name.familyName", "value": "Meier" },
                { "op": "Add", "path": "phoneNumbers[type eq \"work\"].value", "value": "+49 1" } ] }"#,
        );
        assert_eq!(
            (&*married.name, &*married.contact["email"], &*married.contact["phone"]),
            ("Vera Meier", "vera.meier@example.com", "+49 1")
        );
    }

    #[test]
    fn a_patch_changes_what_it_names_and_a_repeated_request_nothing() {
        let user = |display_name: Option<&str>| {
            json!({
                "userName": "ida", "displayName": display_name, "name": { "givenName": "Ida", "familyName": "van der Berg" },
                "phoneNumbers": [{ "type": "fax", "value": "0" }, { "type": "mobile", "value": "1" }],
            })
        };
        for (display_name, path, value, expected) in [
            (None, "name.familyName", json!("Meier"), "Ida Meier 1"),
            (None, "name", json!({ "givenName": "Ina" }), "Ina van der Berg 1"),
            (None, "DISPLAYNAME", json!("Berg, Ida"), "Berg, Ida 1"),
            (Some("Berg, Ida"), "name.formatted", json!("Dr. Ida van der Berg"), "Berg, Ida 1"),
            (Some("Ida"), r#"phoneNumbers[type eq "mobile"].value"#, json!("2"), "Ida 2"),
            (Some("Ida"), r#"phoneNumbers[Type eq "work"].Value"#, json!("3"), "Ida 3"),
            (Some("Ida"), r#"schemas[a eq null].b"#, json!("3"), "Ida 1"),
            (Some("Ida"), "urn:ietf:params:scim:schemas:extension:acme:2.0:User:displayName", json!("Other"), "Ida 1"),
            (Some("Ida"), "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:manager", json!("vera"), "Ida 1"),
        ] {
            let created = to_person(&user(display_name), Person::default()).unwrap();
            assert_eq!(to_person(&user(display_name), created.clone()).unwrap(), created);
            let patch = json!({ "Operations": [{ "op": "Replace", "path": path, "value": value }] }).to_string();
            let person = patched(created, &patch);
            assert_eq!(format!("{} {}", person.name, person.contact["phone"]), expected, "{path}");
            assert_eq!(patched(person.clone(), &patch), person, "{path}");
        }
    }

    #[test]
    fn a_name_with_a_comma_starts_with_the_family_name() {
        let user = to_json(&to_person(&json!({ "userName": "ida", "displayName": "van der Berg, Ida" }), Person::default()).unwrap());
        assert_eq!([&user["name"]["givenName"], &user["name"]["familyName"]], ["Ida", "van der Berg"]);
    }

    #[test]
    fn members_are_added_and_removed_in_every_form() {
        let members = |patch: &str| {
            let mut group = json!({ "displayName": "guard", "members": [{ "value": "anna" }, { "value": "ben" }] });
            apply(&mut group, &serde_json::from_str(patch).unwrap()).unwrap();
            let members = group["members"].as_array().cloned().unwrap_or_default();
            members.iter().map(|member| member["value"].as_str().unwrap().to_owned()).collect::<Vec<_>>().join(" ")
        };
        for (patch, expected) in [
            (r#"{ "Operations": [{ "op": "Add", "path": "members", "value": [{ "$ref": null, "value": "cem" }] }] }"#, "anna ben cem"),
            (r#"{ "Operations": [{ "op": "Remove", "path": "members", "value": [{ "$ref": null, "value": "anna" }] }] }"#, "ben"),
            (r#"{ "Operations": [{ "op": "remove", "path": "members[value eq \"ben\"]" }] }"#, "anna"),
            (r#"{ "Operations": [{ "op": "replace", "path": "members", "value": [{ "value": "cem", "display": "c" }] }] }"#, "cem"),
            (r#"{ "Operations": [{ "op": "remove", "path": "members", "value": { "value": "Anna" } }] }"#, "ben"),
            (r#"{ "Operations": [{ "op": "remove", "path": "members", "value": [] }] }"#, "anna ben"),
            (r#"{ "Operations": [{ "op": "remove", "path": "members" }] }"#, ""),
        ] {
            assert_eq!(members(patch), expected, "{patch}");
        }
        assert!(apply(&mut json!({}), &json!({ "Operations": [{ "op": "move" }] })).is_err());
    }
}
