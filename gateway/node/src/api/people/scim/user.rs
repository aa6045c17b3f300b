//! Users of SCIM as people, and back. What SCIM does not know, such as card numbers and roles, stays as it is.

use super::syntax::{ENTERPRISE, USER};
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use serde_json::{Value, json};
use spalla_engine::state::person_names::is_same;
use spalla_shared::resource::Person;
use std::sync::Arc;

/// Characters, as in the schema of a person.
const DEPARTMENT_LEN_MAX: usize = 200;
const NAME_PARTS: [&str; 3] = ["givenName", "familyName", "formatted"];

pub fn to_json(person: &Person) -> Value {
    let contact = |key: &str| person.contact.get(key);
    let at_work = |value: &Arc<str>| json!({ "type": "work", "primary": true, "value": value });
    let mobile = contact("mobile").map(|number| json!({ "type": "mobile", "value": number }));
    let phones: Vec<Value> =
        contact("phone").filter(|phone| Some(*phone) != contact("mobile")).map(at_work).into_iter().chain(mobile).collect();
    let parts = contact(Person::NAME_PARTS).and_then(|parts| serde_json::from_str(parts).ok()).unwrap_or_else(|| usual_parts(&person.name));
    let name: Value = NAME_PARTS.into_iter().zip(parts).filter(|(_, part)| !part.is_empty()).collect();
    let mut user = json!({
        "schemas": [USER], "id": person.id, "userName": person.user_name(), "active": person.is_active(),
        "groups": person.roles.iter().map(|role| json!({ "value": role, "display": role })).collect::<Vec<_>>(),
        "meta": { "resourceType": "User", "location": location(&person.id) },
    });
    if !person.name.is_empty() {
        (user["displayName"], user["name"]) = (json!(person.name), name);
    }
    for (key, value) in [
        ("externalId", contact(Person::EXTERNAL_ID).map(|id| json!(id))),
        ("emails", contact("email").map(|address| json!([at_work(address)]))),
        ("phoneNumbers", (!phones.is_empty()).then_some(Value::Array(phones))),
    ] {
        if let Some(value) = value {
            user[key] = value;
        }
    }
    if let Some(department) = person.department() {
        (user["schemas"], user[ENTERPRISE]) = (json!([USER, ENTERPRISE]), json!({ "department": department }));
    }
    user
}

/// In the order of [`NAME_PARTS`].
fn usual_parts(name: &str) -> [String; 3] {
    let family_first = name.split_once(", ").map(|(family, given)| (given, family));
    let (given, family) = family_first.or_else(|| name.rsplit_once(' ')).unwrap_or((name, ""));
    [given, family, name].map(str::to_owned)
}

fn joined_name(user: &Value) -> String {
    ["givenName", "familyName"].iter().filter_map(|part| text(&user["name"][part])).collect::<Vec<_>>().join(" ")
}

/// Completes the patched user. A form of the name that the patch has left alone follows its parts, if it consisted of them.
pub fn finish_patch(before: &Value, user: &mut Value) {
    let formatted = &before["name"]["formatted"];
    if user["displayName"].is_null() && user["name"] == before["name"] && before["displayName"] == *formatted {
        // The name was removed. Its parts are only another form of it.
        user["name"] = Value::Null;
    }
    if user["name"]["formatted"] == *formatted && formatted.as_str() == Some(joined_name(before).as_str()) {
        user["name"]["formatted"] = json!(joined_name(user));
    }
    if user["displayName"] == before["displayName"] && before["displayName"] == *formatted && user["name"]["formatted"].is_string() {
        user["displayName"] = user["name"]["formatted"].clone();
    }
    if user[ENTERPRISE].get("department").is_none() {
        user[ENTERPRISE] = json!({ "department": null });
    }
}

pub fn text(value: &Value) -> Option<Arc<str>> {
    value.as_str().map(str::trim).filter(|text| !text.is_empty()).map(Arc::from)
}

/// The address of a user.
pub fn location(id: &str) -> String {
    const RESERVED: &AsciiSet = &CONTROLS.add(b' ').add(b'#').add(b'%').add(b'/').add(b'?');
    format!("/scim/v2/Users/{}", utf8_percent_encode(id, RESERVED))
}

/// `known`: the person as declared so far, whose id stays. The error says what is wrong.
pub fn to_person(user: &Value, known: Person) -> Result<Person, String> {
    let user_name = text(&user["userName"]).ok_or("`userName` is missing")?;
    let mut person = known;
    // As it was sent: a provider that reads another spelling sends its own again.
    let user_name = Some(user_name).filter(|name| name != person.id.as_text());
    set(&mut person, Person::USER_NAME, user_name);
    // Left out, they stay as they are when the declaration is applied, which can be after they have changed.
    let department = match user[ENTERPRISE].get("department") {
        // An HRMS may be its source.
        None => None,
        Some(Value::Null) => Some(""),
        Some(Value::String(name)) if name.chars().count() <= DEPARTMENT_LEN_MAX => Some(name.trim()),
        Some(_) => return Err(format!("`department` must be a text of at most {DEPARTMENT_LEN_MAX} characters")),
    };
    (person.department, person.access_groups) = (department.filter(|name| *name != person.department().unwrap_or("")).map(Arc::from), None);
    (person.attributes, person.photo_file) = (None, None);
    let mut parts = NAME_PARTS.map(|part| text(&user["name"][part]).unwrap_or_default().to_string());
    if parts[2].is_empty() {
        parts[2] = joined_name(user);
    }
    person.name = text(&user["displayName"]).unwrap_or_else(|| parts[2].as_str().into());
    let are_unusual = !parts[2].is_empty() && parts != usual_parts(&person.name);
    set(&mut person, Person::NAME_PARTS, are_unusual.then(|| json!(parts).to_string().into()));
    set(&mut person, "email", main_entry(&user["emails"], |_| true));
    set(&mut person, "phone", main_entry(&user["phoneNumbers"], |entry| !has_type(entry, "fax")));
    set(&mut person, "mobile", main_entry(&user["phoneNumbers"], |entry| has_type(entry, "mobile")));
    set(&mut person, Person::EXTERNAL_ID, text(&user["externalId"]));
    person.active = active(user)?.or(person.active);
    Ok(person)
}

/// The value of the entry that became primary last, else of that for work, else of the first.
fn main_entry(list: &Value, is_wanted: impl Fn(&Value) -> bool) -> Option<Arc<str>> {
    let entries = || list.as_array().into_iter().flatten().filter(|entry| is_wanted(entry) && text(&entry["value"]).is_some());
    let primary = entries().rfind(|entry| is_true(&entry["primary"]) == Some(true));
    text(&primary.or_else(|| entries().find(|entry| has_type(entry, "work"))).or_else(|| entries().next())?["value"])
}

fn has_type(entry: &Value, kind: &str) -> bool {
    entry["type"].as_str().is_some_and(|own| own.eq_ignore_ascii_case(kind))
}

/// The attribute `active`, if the user has it. The error says what is wrong.
pub fn active(user: &Value) -> Result<Option<bool>, &'static str> {
    let stated = Some(&user["active"]).filter(|active| !active.is_null());
    stated.map(|active| is_true(active).ok_or("`active` must be true or false")).transpose()
}

fn set(person: &mut Person, key: &str, value: Option<Arc<str>>) {
    match value {
        Some(value) => _ = person.contact.insert(key.into(), value),
        None => _ = person.contact.remove(key),
    }
}

/// Entra ID sends `"False"` as a text.
fn is_true(value: &Value) -> Option<bool> {
    match value {
        Value::Bool(value) => Some(*value),
        Value::String(text) if text.eq_ignore_ascii_case("true") => Some(true),
        Value::String(text) if text.eq_ignore_ascii_case("false") => Some(false),
        _ => None,
    }
}

/// `attribute` in lower case.
pub fn matches(person: &Person, attribute: &str, value: &str) -> bool {
    match attribute {
        "id" => is_same(&person.id, value),
        "username" => is_same(person.user_name(), value),
        "externalid" => person.contact.get(Person::EXTERNAL_ID).is_some_and(|own| **own == *value),
        "displayname" => is_same(&person.name, value),
        "active" => value.eq_ignore_ascii_case(&person.is_active().to_string()),
        "emails" => person.email().is_some_and(|own| is_same(own, value)),
        "emails.type" => person.email().is_some() && value.eq_ignore_ascii_case("work"),
        "emails.primary" => person.email().is_some() && value.eq_ignore_ascii_case("true"),
        _ => false,
    }
}
