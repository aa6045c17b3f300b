//! The body of a webhook call as a value: JSON, the fields of a form, or text.

use bytes::Bytes;
use futures::FutureExt;
use spalla_shared::text_file::decode_unicode;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::convert::Infallible;

const FORM: &str = "application/x-www-form-urlencoded";
/// Parts of a multipart form. A camera sends an event and up to three pictures.
const PARTS_MAX: usize = 256;

pub fn is_multipart(content_type: &str) -> bool {
    has_type(content_type, "multipart/form-data")
}

pub fn parse(content_type: &str, body: &[u8]) -> Result<Value, String> {
    if has_type(content_type, FORM) {
        return Ok(Value::object(form_urlencoded::parse(body).map(|(name, value)| (name, Value::from(&*value)))));
    }
    if is_multipart(content_type) {
        // The whole body is there, so the parser never waits.
        let fields = text_fields(content_type, body).now_or_never().unwrap_or_else(|| Err("it is incomplete".into()));
        return fields.map_err(|error| format!("the body is not a valid multipart form: {error}"));
    }
    let text = decode_unicode(body).map_err(|_| "the body is neither JSON nor text")?;
    match Value::from_json(&text) {
        Ok(value) => Ok(value),
        Err(error) if content_type.contains("json") => Err(format!("the body is not valid JSON: {error}")),
        Err(_) => Ok(Value::from(text.as_str())),
    }
}

/// Names and values of a form, sorted and joined without separators, as Twilio signs them.
pub fn sorted_form(content_type: &str, body: &[u8]) -> Result<String, String> {
    if !has_type(content_type, FORM) {
        return Err(format!("the signature covers the fields of a form, but the content type is not {FORM}"));
    }
    let fields: BTreeSet<_> = form_urlencoded::parse(body).collect();
    Ok(fields.into_iter().flat_map(|(name, value)| [name, value]).collect())
}

/// Leaves out files, except XML and JSON: cameras send their event as a file.
async fn text_fields(content_type: &str, body: &[u8]) -> Result<Value, Box<dyn std::error::Error>> {
    let stream = futures::stream::iter([Ok::<_, Infallible>(Bytes::copy_from_slice(body))]);
    let mut form = multer::Multipart::new(stream, multer::parse_boundary(content_type)?);
    let mut fields = Vec::new();
    while let Some(field) = form.next_field().await? {
        if field.index() >= PARTS_MAX {
            return Err(format!("it has more than {PARTS_MAX} parts").into());
        }
        let is_data = |name: &str| name.ends_with("xml") || name.ends_with("json");
        let is_text = field.file_name().is_none_or(is_data) || field.content_type().is_some_and(|kind| is_data(kind.essence_str()));
        let name = field.name().map_or_else(|| field.index().to_string(), str::to_owned);
        if is_text && let Ok(text) = decode_unicode(&field.bytes().await?) {
            fields.push((name, Value::from(text.as_str())));
        }
    }
    Ok(Value::object(fields))
}

fn has_type(content_type: &str, expected: &str) -> bool {
    content_type.get(..expected.len()).is_some_and(|start| start.eq_ignore_ascii_case(expected))
}
