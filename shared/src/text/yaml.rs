//! Writes a stored document as YAML, in the order in which people write flows.

use serde::ser::{Serialize, SerializeMap, SerializeSeq, Serializer};
use serde_json::Value;

/// Keys that come first, in this order. All others follow by name.
const ORDER: [&str; 34] = [
    "kind",
    "document",
    "dsl",
    "namespace",
    "name",
    "version",
    "title",
    "summary",
    "tags",
    "metadata",
    "schedule",
    "input",
    "use",
    "if",
    "call",
    "set",
    "wait",
    "listen",
    "emit",
    "run",
    "raise",
    "switch",
    "for",
    "fork",
    "try",
    "catch",
    "with",
    "when",
    "timeout",
    "do",
    "output",
    "export",
    "then",
    "type",
];

pub fn text(document: &Value) -> String {
    serde_saphyr::to_string(&Ordered(document)).unwrap_or_else(|error| format!("# The document cannot be shown: {error}"))
}

struct Ordered<'a>(&'a Value);

impl Serialize for Ordered<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Value::Object(fields) => {
                let mut keys: Vec<&String> = fields.keys().collect();
                keys.sort_by_key(|key| (ORDER.iter().position(|known| known == key).unwrap_or(ORDER.len()), *key));
                let mut map = serializer.serialize_map(Some(fields.len()))?;
                for key in keys {
                    map.serialize_entry(key, &Ordered(&fields[key]))?;
                }
                map.end()
            }
            Value::Array(items) => {
                let mut list = serializer.serialize_seq(Some(items.len()))?;
                for item in items {
                    list.serialize_element(&Ordered(item))?;
                }
                list.end()
            }
            value => value.serialize(serializer),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flow_comes_back_as_it_was() {
        let source = include_str!("../../../config/flows/visitor.yaml");
        let checked = crate::flow::check(source).unwrap();
        let document = serde_json::to_value(&checked.document).unwrap();
        let text = text(&document);
        assert!(text.starts_with("document:\n"), "{text}");
        let again = crate::flow::check(&text).unwrap_or_else(|errors| panic!("{errors:?}\n{text}"));
        assert_eq!(again.hash, checked.hash);
    }
}
