//! XML as a value. An element is an object with a list for each name of its children, `@name` for each attribute, and its text as `#text`; an element with
//! text only is this text. Prefixes of namespaces are left out.
//!
//! ```text
//! <d:list size="1"><d:item>a</d:item></d:list> -> { "list": { "@size": "1", "item": [ "a" ] } }
//! ```
//! Entities that a document defines itself are refused, so that a small response cannot become a large one.

use crate::value::{Object, Value};
use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Elements inside of each other.
const DEPTH_MAX: usize = 48;

#[derive(Default)]
struct Element {
    name: Arc<str>,
    attributes: Object,
    children: BTreeMap<Arc<str>, Vec<Value>>,
    text: String,
}

/// `embedded` can replace a text with what it contains.
pub fn read(text: &str, embedded: impl Fn(&str) -> Result<Option<Value>, String>) -> Result<Value, String> {
    let mut reader = Reader::from_str(text);
    // The first one is the document.
    let mut open = vec![Element::default()];
    loop {
        let event =
            reader.read_event().map_err(|error| format!("the response is not valid XML at byte {}: {error}", reader.error_position()))?;
        let depth = open.len();
        let Some(innermost) = open.last_mut() else { break };
        match event {
            Event::Start(_) if depth > DEPTH_MAX => {
                return Err(format!("the XML of the response is nested deeper than {DEPTH_MAX} levels"));
            }
            Event::Start(tag) => open.push(Element::new(&tag)?),
            Event::Empty(tag) => innermost.add(Element::new(&tag)?, &embedded)?,
            Event::End(_) => {
                if let (Some(ended), Some(parent)) = (open.pop(), open.last_mut()) {
                    parent.add(ended, &embedded)?;
                }
            }
            Event::Text(text) => innermost.text += &text.xml10_content(),
            Event::CData(text) => innermost.text += &text.xml10_content(),
            Event::GeneralRef(reference) => {
                let name = reference.xml10_content();
                let known = quick_xml::escape::resolve_predefined_entity(&name).map(str::to_owned);
                let resolved = known.or_else(|| reference.resolve_char_ref().ok().flatten().map(String::from));
                innermost.text += &resolved.ok_or_else(|| format!("the response uses the XML entity `{name}`, which is not supported"))?;
            }
            Event::Eof => break,
            Event::Comment(_) | Event::Decl(_) | Event::PI(_) | Event::DocType(_) => {}
        }
    }
    match (open.pop(), open.is_empty()) {
        (Some(document), true) if !document.children.is_empty() => {
            // There is one root.
            let root = |(name, values): (Arc<str>, Vec<Value>)| Some((name, values.into_iter().next()?));
            Ok(Value::object(document.children.into_iter().filter_map(root)))
        }
        _ => Err("the response is not complete XML".into()),
    }
}

impl Element {
    fn new(tag: &BytesStart) -> Result<Self, String> {
        let mut attributes = Object::new();
        for attribute in tag.attributes() {
            let attribute = attribute.map_err(|error| format!("the response has an invalid XML attribute: {error}"))?;
            if attribute.key.as_ref() == "xmlns" || attribute.key.as_ref().starts_with("xmlns:") {
                continue;
            }
            let value = attribute.normalized_value(XmlVersion::Implicit1_0);
            let value = value.map_err(|error| format!("the response has an invalid XML attribute: {error}"))?;
            attributes.insert(format!("@{}", attribute.key.local_name().as_ref()).into(), Value::from(&*value));
        }
        Ok(Self { name: tag.local_name().as_ref().into(), attributes, ..Self::default() })
    }

    fn add(&mut self, child: Self, embedded: &impl Fn(&str) -> Result<Option<Value>, String>) -> Result<(), String> {
        let text = child.text.trim();
        let content = if text.is_empty() { None } else { Some(embedded(text)?.unwrap_or_else(|| Value::from(text))) };
        let value = if child.attributes.is_empty() && child.children.is_empty() {
            content.unwrap_or_else(|| Value::from(""))
        } else {
            let children = child.children.into_iter().map(|(name, values)| (name.into(), Value::array(values)));
            let text = content.map(|content| ("#text".into(), content));
            Value::object(child.attributes.into_iter().chain(children).chain(text))
        };
        self.children.entry(child.name).or_default().push(value);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn json(text: &str) -> Result<String, String> {
        read(text, |_| Ok(None)).map(|value| value.to_json())
    }

    #[test]
    fn elements_attributes_and_texts_are_kept() {
        for (xml, expected) in [
            (
                r#"<?xml version="1.0"?><d:list xmlns:d="DAV:" size="1"><d:item>a &amp; &#98;</d:item></d:list>"#,
                r#"{"list":{"@size":"1","item":["a & b"]}}"#,
            ),
            ("<a><b/><b><![CDATA[<c>]]></b> text </a>", r##"{"a":{"#text":"text","b":["","<c>"]}}"##),
        ] {
            assert_eq!(json(xml).unwrap(), expected);
        }
    }

    #[test]
    fn broken_deep_and_growing_documents_are_refused() {
        let deep = |depth: usize| "<a>".repeat(depth) + &"</a>".repeat(depth);
        assert!(json(&deep(DEPTH_MAX)).is_ok());
        let entity = r#"<!DOCTYPE a [<!ENTITY b "bbbb">]><a>&b;</a>"#;
        for (xml, expected) in
            [(&*deep(100_000), "nested deeper than"), ("<a><b></a>", "not valid XML"), ("<a>", "XML"), ("", "XML"), (entity, "entity `b`")]
        {
            let error = json(xml).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
