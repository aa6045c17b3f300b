//! The fields of an input that a flow declares under `spalla/input`: whom a person may name in them, and what their form offers.
//!
//! Tokens are programs that an operator has set up, so their input stays as it is.

use crate::api::access::visits::input::{self, refusal};
use crate::auth::Principal;
use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};
use spalla_api::access::visits::booking::RefusedField;
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::State;
use spalla_engine::core::permission::Place;
use spalla_shared::diagram::sentence_case;
use spalla_shared::flow::input_kinds::{self, InputKind};
use spalla_shared::id::{CredentialId, SiteId};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

/// Choices of one field. With more, it stays a text.
const CHOICES_MAX: usize = 500;

/// One person's input for one flow.
pub(in crate::api) struct StartInput<'a> {
    mesh: &'a State,
    starter: &'a str,
    acts_for_others: bool,
    kinds: BTreeMap<String, InputKind>,
}

impl<'a> StartInput<'a> {
    /// `flow`: `namespace/name`. `None`: the caller is no person.
    pub fn of(mesh: &'a State, principal: &'a Principal, flow: &str) -> Option<Self> {
        let has = |verb, place| principal.decide(mesh, verb, &place).is_ok();
        // Of all versions, because the caller can name an older one.
        let versions = mesh.versions_of_flow(flow);
        Some(Self {
            mesh,
            starter: principal.person()?,
            acts_for_others: has(Verb::Passes, Place::Anywhere)
                || has(Verb::People, Place::Anywhere)
                || has(Verb::Flows, Place::Everywhere),
            kinds: versions.flat_map(|(_, flow)| input_kinds::of(&flow.document)).collect(),
        })
    }

    /// Whether there is any input with which this person can start the flow.
    pub fn is_possible(&self) -> bool {
        self.acts_for_others || self.kinds.values().all(|kind| *kind != InputKind::Employee)
    }

    /// Fills in the requester and the number, and replaces names by ids. `key`: of the request, so that a repetition gets the same number.
    pub fn complete(&self, input: &mut Value, key: &str) -> Result<(), ApiError> {
        if self.kinds.is_empty() {
            return Ok(());
        }
        let fields = input.as_object_mut().ok_or_else(|| ApiError::invalid("the input of this flow must be an object"))?;
        for (field, kind) in &self.kinds {
            let given = match fields.get(field) {
                None | Some(Value::Null) => None,
                Some(Value::String(text)) => Some(text.as_str()),
                Some(_) => return Err(refusal(field, "not-text", "must be a text")),
            };
            if let Some(value) = self.value(field, *kind, given, key)? {
                fields.insert(field.clone(), value.into());
            }
        }
        Ok(())
    }

    /// `None`: the field stays as it is.
    fn value(&self, field: &str, kind: InputKind, given: Option<&str>, key: &str) -> Result<Option<String>, ApiError> {
        let forbidden = |reason: &str, what: &str| {
            let message = format!("`{field}`: {what} needs one of the permissions `passes`, `people` and `flows`; ask reception");
            Err(ApiError::new(ErrorCode::Forbidden, message).with_details(RefusedField::new(field, reason)))
        };
        match (kind, given) {
            (InputKind::Number, None) => Ok(Some(number(key))),
            (InputKind::Employee, _) if !self.acts_for_others => forbidden("for-others", "this flow acts on an employee, and"),
            (InputKind::Requester, None) if !self.acts_for_others => Ok(Some(self.starter.into())),
            (InputKind::Requester, Some(text)) if !self.acts_for_others => match text == self.starter {
                true => Ok(None),
                false => forbidden("for-others", "starting this flow for somebody else"),
            },
            (InputKind::Credential, Some(id)) if !self.acts_for_others => {
                let is_own = self.mesh.credential(&CredentialId::new(id)).is_some_and(|own| *own.holder == *self.starter);
                if is_own { Ok(None) } else { forbidden("for-others", "naming the credential of somebody else") }
            }
            // A new employee may not be declared yet.
            (InputKind::Employee, Some(text)) => Ok(self.person(field, text).ok()),
            (InputKind::Requester | InputKind::Approver | InputKind::Person, Some(text)) => {
                let person = self.person(field, text)?;
                if kind == InputKind::Approver && person == self.starter && !self.acts_for_others {
                    return forbidden("own-approval", "signing one's own request");
                }
                Ok(Some(person))
            }
            _ => Ok(None),
        }
    }

    fn person(&self, field: &str, text: &str) -> Result<String, ApiError> {
        if self.mesh.has_person(text) {
            return Ok(text.to_owned());
        }
        let found = input::host(self.mesh, text, |_| true);
        found
            .map(|id| id.to_string())
            .map_err(|_| refusal(field, "person", "matches no one, or several people; use the full name or the id"))
    }

    /// Whether the form of this person leaves out the field, because it is generated, optional, or can only name themselves.
    pub fn fills(&self, field: &str) -> bool {
        match self.kinds.get(field) {
            Some(InputKind::Number | InputKind::Credential) => true,
            Some(InputKind::Requester) => !self.acts_for_others,
            _ => false,
        }
    }

    /// Turns the schema of the input into that of this person's form. `sites`: the buildings in which they can start the flow.
    pub fn adapt(&self, schema: &mut Value, sites: &[SiteId]) {
        let is_asked = |field: &str| !self.fills(field);
        if let Some(required) = schema.get_mut("required").and_then(Value::as_array_mut) {
            required.retain(|field| field.as_str().is_none_or(is_asked));
        }
        let Some(properties) = schema.get_mut("properties").and_then(Value::as_object_mut) else { return };
        properties.retain(|field, _| is_asked(field));
        for (field, kind) in &self.kinds {
            if let Some(property) = properties.get_mut(field).and_then(Value::as_object_mut) {
                self.adapt_field(property, *kind, sites);
            }
        }
    }

    fn adapt_field(&self, property: &mut Map<String, Value>, kind: InputKind, sites: &[SiteId]) {
        let mesh = self.mesh;
        property.remove("examples");
        let mut choices: Vec<(String, &str)> = match kind {
            InputKind::Area => {
                let near = mesh.all_areas().filter(|area| sites.is_empty() || area.doors.iter().all(|door| sites.contains(&door.site())));
                near.map(|area| (mesh.place_title(&area.name), &*area.name)).collect()
            }
            InputKind::Pool => {
                let near = mesh.all_pools().filter(|known| known.pool.site.as_ref().is_none_or(|site| sites.contains(site)));
                near.map(|known| (pool_title(mesh, &known.pool.name), &*known.pool.name)).collect()
            }
            InputKind::Requester => {
                let name = mesh.name_for_guests(self.starter);
                property.insert("default".into(), if mesh.is_shared_name(&name) { self.starter.into() } else { name.into() });
                Vec::new()
            }
            _ => Vec::new(),
        };
        choices.sort();
        if (1..=CHOICES_MAX).contains(&choices.len()) {
            property.insert("oneOf".into(), choices.into_iter().map(|(title, name)| json!({ "const": name, "title": title })).collect());
        }
    }
}

pub(super) fn pool_title(mesh: &State, name: &str) -> String {
    mesh.pool(name).map_or_else(|| sentence_case(name), |known| known.pool.shown_title())
}

/// `4839-2017`.
fn number(key: &str) -> String {
    let number = Sha256::digest(key.as_bytes()).iter().fold(0_u64, |sum, byte| (sum * 256 + u64::from(*byte)) % 100_000_000);
    format!("{:04}-{:04}", number / 10_000, number % 10_000)
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::Person;

    #[test]
    fn a_person_acts_for_others_only_with_the_permission() {
        let mut mesh = State::new(GroupId::mesh());
        for (id, name) in [("anna", "Anna Host"), ("ben", "Ben Baker")] {
            mesh.people.insert(id.into(), Person { id: id.into(), name: name.into(), ..Person::default() });
        }
        let outcome = |kind, acts_for_others, mut input: Value| {
            let start = StartInput { mesh: &mesh, starter: "anna", acts_for_others, kinds: [("who".to_owned(), kind)].into() };
            start.complete(&mut input, "key").map(|()| input["who"].as_str().unwrap().to_owned()).map_err(|error| error.status.as_u16())
        };
        for (kind, acts_for_others, input, expected) in [
            (InputKind::Requester, false, json!({}), Ok("anna")),
            (InputKind::Requester, false, json!({ "who": "ben" }), Err(403)),
            (InputKind::Requester, false, json!({ "who": ["ben"] }), Err(400)),
            (InputKind::Requester, true, json!({ "who": "Ben Baker" }), Ok("ben")),
            (InputKind::Requester, true, json!({ "who": "Nobody" }), Err(400)),
            (InputKind::Employee, false, json!({ "who": "anna" }), Err(403)),
            (InputKind::Credential, false, json!({ "who": "of-ben" }), Err(403)),
            (InputKind::Approver, false, json!({ "who": "Anna Host" }), Err(403)),
            (InputKind::Approver, false, json!({ "who": "baker" }), Ok("ben")),
        ] {
            assert_eq!(outcome(kind, acts_for_others, input.clone()), expected.map(str::to_owned), "{kind:?} {input}");
        }
    }
}
