//! Who verified claims are about, and which roles their groups give.

use super::settings::Settings;
use serde_json::Value;
use spalla_shared::id::{PersonId, RoleName};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Longest id of a person, bytes: the longest e-mail address.
const PERSON_LEN_MAX: usize = 254;

/// Somebody whom the provider has authenticated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProvidedIdentity {
    /// The issuer, and the id of the person there, which never changes.
    pub subject: Arc<str>,
    pub person: PersonId,
    /// Principal name and address. The provider may not have verified them.
    pub other_names: Vec<Arc<str>>,
    pub name: Arc<str>,
    /// From their groups.
    pub roles: Vec<RoleName>,
    /// Why the groups are not known. `roles` is then empty, which must not take any away.
    pub groups_problem: Option<String>,
}

pub fn lacks_groups(config: &Settings, claims: &Value) -> bool {
    !config.roles.is_empty() && claim(claims, &config.groups_claim).is_null()
}

/// Adds the response of the user information endpoint. The signed claims have priority.
pub fn complete(claims: &mut Value, user_info: Value) -> Result<(), String> {
    if user_info["sub"] != claims["sub"] {
        return Err("its user information is about somebody else".into());
    }
    let is_same_address = claims["email"].is_null() || claims["email"] == user_info["email"];
    if let (Value::Object(claims), Value::Object(more)) = (claims, user_info) {
        for (name, value) in more.into_iter().filter(|(name, _)| is_same_address || name != "email_verified") {
            claims.entry(name).or_insert(value);
        }
    }
    Ok(())
}

/// `verifies_addresses`: the provider lists `email_verified` among its claims, so an address without it is not verified.
pub fn identity(config: &Settings, claims: &Value, verifies_addresses: bool) -> Result<ProvidedIdentity, String> {
    let name = &config.person_claim;
    let person = texts(claim(claims, name)).first().map(|person| person.trim().to_lowercase()).filter(|person| !person.is_empty());
    let person = person.ok_or_else(|| format!("it does not contain the claim `{name}`"))?;
    if person.len() > PERSON_LEN_MAX || person.contains(|letter: char| letter.is_whitespace() || letter.is_control()) {
        return Err(format!("its claim `{name}` is not a user name"));
    }
    // Whoever can choose their address at the provider could otherwise become somebody else here. Entra ID has a claim of its own.
    let verified = [&claims["email_verified"], &claims["xms_edov"]].into_iter().find(|stated| !stated.is_null());
    if name == "email" && !verified.map_or(!verifies_addresses, is_true) {
        return Err(format!("the address {person} is not verified there (`email_verified`)"));
    }
    let is_left_out =
        !claims["_claim_names"][&config.groups_claim].is_null() || config.groups_claim == "groups" && is_true(&claims["hasgroups"]);
    if is_left_out && lacks_groups(config, claims) {
        return Err(
            "it leaves out your groups, because you are in too many. It must send only the groups that are assigned to the application"
                .into(),
        );
    }
    let groups = texts(claim(claims, &config.groups_claim));
    // Keycloak writes paths. Only a group at the top is also known by its name: anybody's subgroup could have the same one.
    let roles_of = |group: &&str| config.roles.get(*group).or_else(|| config.roles.get(group.strip_prefix('/')?));
    let roles: BTreeSet<&String> = groups.iter().filter_map(roles_of).flatten().collect();
    Ok(ProvidedIdentity {
        subject: format!("{} {}", config.issuer, claims["sub"].as_str().unwrap_or_default()).into(),
        person: person.into(),
        other_names: ["preferred_username", "upn", "email"].into_iter().filter_map(|name| claims[name].as_str()).map(Arc::from).collect(),
        name: claims["name"].as_str().unwrap_or_default().into(),
        roles: roles.into_iter().map(|role| role.as_str().into()).collect(),
        groups_problem: None,
    })
}

/// The claim with this name, which at Auth0 is an address with dots. Otherwise dots lead into objects: `realm_access.roles`.
fn claim<'a>(claims: &'a Value, name: &str) -> &'a Value {
    claims.get(name).unwrap_or_else(|| name.split('.').fold(claims, |outer, part| &outer[part]))
}

fn texts(claim: &Value) -> Vec<&str> {
    match claim {
        Value::String(text) => vec![text],
        Value::Array(items) => items.iter().filter_map(Value::as_str).collect(),
        // The roles of Zitadel, each with the organisations that have granted it.
        Value::Object(fields) => fields.iter().filter(|(_, grants)| grants.is_object()).map(|(name, _)| name.as_str()).collect(),
        _ => Vec::new(),
    }
}

fn is_true(value: &Value) -> bool {
    value.as_bool().unwrap_or_else(|| value.as_str().is_some_and(|text| text.eq_ignore_ascii_case("true") || text == "1"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn config() -> Settings {
        let text =
            "issuer = 'https://login.example.com'\nclient_id = 'spalla'\n[roles]\nguards = ['guard']\nchiefs = ['guard', 'security']\n";
        toml::from_str(text).unwrap()
    }

    #[test]
    fn groups_become_roles_through_the_table() {
        for (groups, expected) in [
            (json!(["guards", "chiefs", "others"]), &["guard", "security"][..]),
            (json!("guards"), &["guard"]),
            (json!(["others"]), &[]),
            (json!(null), &[]),
        ] {
            let found =
                identity(&config(), &json!({ "sub": "7", "email": "Anna@Example.com", "name": "Anna", "groups": groups }), false).unwrap();
            assert_eq!(found.roles, expected.iter().map(|role| RoleName::from(*role)).collect::<Vec<_>>());
            assert_eq!((&*found.person, &*found.subject), ("anna@example.com", "https://login.example.com 7"));
        }
    }

    #[test]
    fn an_address_that_is_missing_or_not_verified_is_refused() {
        for (claims, expected) in [
            (json!({ "email": "anna@example.com", "email_verified": false }), "not verified"),
            (json!({ "email": "anna@example.com", "email_verified": "false" }), "not verified"),
            (json!({ "name": "Anna" }), "does not contain the claim `email`"),
            (json!({ "email": "anna example" }), "not a user name"),
        ] {
            let error = identity(&config(), &claims, false).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn groups_are_found_where_each_provider_puts_them_and_left_out_is_not_none() {
        for (name, mut claims, expected) in [
            ("realm_access.roles", json!({ "realm_access": { "roles": ["guards"] } }), Some("guard")),
            ("groups", json!({ "groups": ["/guards", "/club/chiefs"] }), Some("guard")),
            ("https://example.com/groups", json!({ "https://example.com/groups": ["guards"] }), Some("guard")),
            ("cognito:groups", json!({ "cognito:groups": ["guards"], "email_verified": "true" }), Some("guard")),
            (
                "urn:zitadel:iam:org:project:roles",
                json!({ "urn:zitadel:iam:org:project:roles": { "guards": { "1": "a" } } }),
                Some("guard"),
            ),
            ("roles", json!({ "_claim_names": { "groups": "src1" } }), Some("")),
            ("groups", json!({ "_claim_names": { "groups": "src1" } }), None),
            ("groups", json!({ "hasgroups": true }), None),
        ] {
            claims["email"] = json!("anna@example.com");
            let found = identity(&Settings { groups_claim: name.into(), ..config() }, &claims, false);
            assert_eq!(found.ok().map(|found| found.roles.join(" ")).as_deref(), expected, "{claims}");
        }
    }

    #[test]
    fn a_provider_that_verifies_addresses_must_confirm_this_one() {
        for (user_info, is_accepted) in [
            (json!({ "sub": "7", "email": "anna@example.com", "email_verified": true }), true),
            (json!({ "sub": "7", "email": "other@example.com", "email_verified": true }), false),
            (json!({ "sub": "8", "email": "anna@example.com", "email_verified": true }), false),
            (json!({ "sub": "7", "email": "anna@example.com" }), false),
        ] {
            let mut claims = json!({ "sub": "7", "email": "anna@example.com" });
            let found = complete(&mut claims, user_info.clone()).and_then(|()| identity(&config(), &claims, true));
            assert_eq!(found.is_ok(), is_accepted, "{user_info}");
        }
        assert!(identity(&config(), &json!({ "email": "anna@example.com", "xms_edov": false }), false).is_err());
    }
}
