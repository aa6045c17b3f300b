//! The value of a photo, a signature or a file. The bytes are stored outside the log, under their hash.

use super::spelling::is_invisible;
use super::{FILE_LEN_MAX, FieldType, Reason};
use crate::value::Value;
use std::sync::Arc;

/// The media types of photos and signatures. None of them can contain a script.
pub const PICTURE_TYPES: [&str; 3] = ["image/jpeg", "image/png", "image/webp"];
/// Bytes of a name or a media type, as file systems allow for a name.
const NAME_LEN_MAX: usize = 255;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attachment {
    /// The SHA-256 of the content, in lower-case hexadecimal digits.
    pub file: Arc<str>,
    pub name: Arc<str>,
    /// The key `type`.
    pub media_type: Arc<str>,
    /// Bytes.
    pub size: u32,
}

impl Attachment {
    /// `None` unless the value has exactly the shape of an attachment.
    pub fn of(value: &Value) -> Option<Self> {
        if value.as_object()?.len() != 4 {
            return None;
        }
        let text = |key: &str| match value.get(key) {
            Some(Value::String(text)) if (1..=NAME_LEN_MAX).contains(&text.len()) => Some(text.clone()),
            _ => None,
        };
        let size = u32::try_from(value.get("size")?.as_i64()?).ok()?;
        let found = Self { file: text("file")?, name: text("name")?, media_type: text("type")?, size };
        let is_hash = found.file.len() == 64 && found.file.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
        let is_name = !found.name.contains(is_unfit_for_name);
        (is_hash && is_name && (1..=FILE_LEN_MAX).contains(&(size as usize))).then_some(found)
    }

    /// The attachments anywhere in a value.
    pub fn all_in(value: &Value) -> Vec<Self> {
        match value {
            Value::Array(items) => items.iter().flat_map(Self::all_in).collect(),
            Value::Object(fields) => Self::of(value).map_or_else(|| fields.values().flat_map(Self::all_in).collect(), |found| vec![found]),
            _ => Vec::new(),
        }
    }

    /// The name of an uploaded file without its folder, and without characters that can disguise its ending.
    pub fn plain_name(uploaded: &str) -> Arc<str> {
        let name = uploaded.rsplit(['/', '\\']).next().unwrap_or_default().replace(is_unfit_for_name, "");
        // The rest is for the marks of `outside_text`, and for an ending.
        let name = name[..name.floor_char_boundary(NAME_LEN_MAX / 2)].trim();
        if name.is_empty() { "file".into() } else { name.into() }
    }

    pub fn is_picture(&self) -> bool {
        PICTURE_TYPES.contains(&&*self.media_type)
    }

    pub fn to_value(&self) -> Value {
        let [file, name, media_type] = [&self.file, &self.name, &self.media_type].map(|text| Value::String(text.clone()));
        Value::object([("file", file), ("name", name), ("type", media_type), ("size", Value::from(self.size))])
    }
}

/// A form sends the value as JSON text.
pub(super) fn parse(typed: &Value, kind: FieldType) -> Result<Value, Reason> {
    let decoded = typed.as_str().and_then(|text| Value::from_json(text).ok());
    let attachment = Attachment::of(decoded.as_ref().unwrap_or(typed)).ok_or(Reason::NotFile)?;
    if kind != FieldType::File && !attachment.is_picture() {
        return Err(Reason::NotPicture);
    }
    Ok(attachment.to_value())
}

fn is_unfit_for_name(letter: char) -> bool {
    letter.is_control() || is_invisible(letter) || matches!(letter, '/' | '\\')
}
