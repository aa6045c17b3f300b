//! Names of attributes and filters (RFC 7644, section 3.4.2.2), as far as providers use them: `eq`, joined by `and`.

use serde_json::Value;

pub const USER: &str = "urn:ietf:params:scim:schemas:core:2.0:User";
pub const GROUP: &str = "urn:ietf:params:scim:schemas:core:2.0:Group";
/// RFC 7643, section 4.3. Of its attributes, only `department` is kept.
pub const ENTERPRISE: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";
/// Comparisons in one filter.
pub const CONDITIONS_MAX: usize = 8;
/// The attributes that are read and have capitals.
const MIXED_CASE: [&str; 8] =
    ["Operations", "displayName", "externalId", "familyName", "givenName", "phoneNumbers", "userName", ENTERPRISE];

/// An attribute in lower case and without a final `.value`, and the value that it must have.
pub type Condition = (String, String);

/// Names of attributes ignore case. This is the spelling in which they are read.
pub fn spelling(name: &str) -> String {
    MIXED_CASE.iter().find(|known| known.eq_ignore_ascii_case(name)).map_or_else(|| name.to_ascii_lowercase(), |known| (*known).to_owned())
}

/// Writes all keys in their [`spelling`]. The parser has limited the depth.
pub fn respelled(value: Value) -> Value {
    match value {
        Value::Object(fields) => fields.into_iter().map(|(name, value)| (spelling(&name), respelled(value))).collect(),
        Value::Array(items) => items.into_iter().map(respelled).collect(),
        other => other,
    }
}

pub fn strip_prefix<'a>(text: &'a str, prefix: &str) -> Option<&'a str> {
    text.split_at_checked(prefix.len()).filter(|(start, _)| start.eq_ignore_ascii_case(prefix)).map(|(_, rest)| rest)
}

pub fn without_core_schema(path: &str) -> &str {
    [USER, GROUP].into_iter().find_map(|schema| strip_prefix(path, schema)?.strip_prefix(':')).unwrap_or(path)
}

/// `None`: the filter is not valid, or has another operator.
pub fn conditions(filter: &str) -> Option<Vec<Condition>> {
    let mut found = Vec::new();
    read_conditions(filter, "", &mut found)?.is_empty().then_some(found)
}

/// Returns the text after them. `list`: the attribute in whose brackets they are.
fn read_conditions<'a>(mut text: &'a str, list: &str, found: &mut Vec<Condition>) -> Option<&'a str> {
    while found.len() < CONDITIONS_MAX {
        text = without_core_schema(text.trim_start());
        let (attribute, rest) = text.split_at(text.find([' ', '['])?);
        text = match rest.strip_prefix('[') {
            // `members[value eq "…"]`, or `emails[type eq "work"].value eq "…"`.
            Some(inner) if list.is_empty() && !attribute.is_empty() => {
                let rest = read_conditions(inner, attribute, found)?.strip_prefix(']')?;
                strip_prefix(rest, ".value").map_or(Some(rest), |rest| read_comparison(attribute, rest, found))?
            }
            _ => read_comparison(format!("{list}.{attribute}").trim_start_matches('.'), rest, found)?,
        }
        .trim_start();
        let Some(next) = strip_prefix(text, "and ") else { return Some(text) };
        text = next;
    }
    None
}

fn read_comparison<'a>(attribute: &str, text: &'a str, found: &mut Vec<Condition>) -> Option<&'a str> {
    let text = strip_prefix(text.trim_start(), "eq ")?;
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<Value>();
    let value = values.next()?.ok()?;
    let attribute = attribute.to_ascii_lowercase().trim_end_matches(".value").to_owned();
    found.push((attribute, value.as_str().map_or_else(|| value.to_string(), str::to_owned)));
    text.get(values.byte_offset()..)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_are_understood_or_refused() {
        for (filter, expected) in [
            (r#"UserName EQ "a \" and b""#, Some(r#"username=a " and b"#)),
            (r#"urn:ietf:params:scim:schemas:core:2.0:User:userName eq "a" and active eq true"#, Some("username=a active=true")),
            (r#"emails[type eq "work"].value eq "a""#, Some("emails.type=work emails=a")),
            (r#"emails[primary eq true and value eq "a"]"#, Some("emails.primary=true emails=a")),
            (r#"id eq "g" and members[value eq "a]"]"#, Some("id=g members=a]")),
            (r#"userName sw "a""#, None),
            (r#"userName eq "a" or userName eq "b""#, None),
            (r#"a[b[c eq "ä"]]"#, None),
            ("[[[", None),
        ] {
            let found =
                conditions(filter).map(|all| all.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" "));
            assert_eq!(found.as_deref(), expected, "{filter}");
        }
    }
}
