//! A [`Connector`] in a resource file.

use super::Declaration;
use crate::connector::{CompiledConnector, Connector};
use crate::flow::Diagnostic;
use std::borrow::Cow;

/// Requests before the actual one of an operation.
const PREPARATIONS_MAX: usize = 8;

impl Declaration for Connector {
    fn schema() -> String {
        // The validator has no `$ref`.
        let recorded = r#""additionalProperties": false, "properties": {"status": {"type": "integer", "minimum": 100, "maximum": 599}, "headers": {"type": "object"}, "response": {}, "output": {}}"#;
        let preparation = r#""required": ["request", "keep"], "additionalProperties": false, "properties": {"request": "REQUEST", "keep": {"type": "string", "minLength": 1}, "done": {"type": "string", "minLength": 1}, "refuses": "ERRORS"}"#;
        let text = include_str!("connector.json").replace("\"RECORDED\"", &format!(r#"{{"type": "object", {recorded}}}"#));
        let text = text.replace("\"RECORDINGS\"", &one_or_list(recorded));
        let text = text.replace("\"PREPARATIONS\"", &one_or_list(preparation));
        let text = text.replace("\"SEQUENCE\"", include_str!("connector.sequence.json"));
        let text = text.replace("\"AUTHENTICATION\"", include_str!("connector.authentication.json"));
        let text = text.replace("\"ERRORS\"", include_str!("connector.errors.json"));
        text.replace("\"REQUEST\"", include_str!("connector.request.json"))
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let errors = CompiledConnector::new(self).err().unwrap_or_default();
        errors.into_iter().map(|error| Diagnostic::error("bad-value", error.pointer, error.problem)).collect()
    }
}

/// The schema of an object with these keywords, or of a list of such objects.
fn one_or_list(keywords: &str) -> String {
    let list = format!(r#""minItems": 1, "maxItems": {PREPARATIONS_MAX}, "items": {{"type": "object", {keywords}}}"#);
    format!(r#"{{"type": ["object", "array"], {keywords}, {list}}}"#)
}
