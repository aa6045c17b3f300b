//! A form with files.

use crate::ApiRefusal;
use axum::extract::Multipart;
use axum::extract::multipart::MultipartError;
use bytes::Bytes;
use spalla_api::ErrorCode;
use std::collections::BTreeMap;

/// The fields by name. The limit of request bodies bounds them.
pub struct Upload(BTreeMap<String, Bytes>);

impl Upload {
    pub async fn read(mut form: Multipart) -> Result<Self, ApiRefusal> {
        let unreadable = |error: MultipartError| ApiRefusal {
            status: error.status().as_u16(),
            ..ApiRefusal::new(ErrorCode::Invalid, format!("cannot read the file: {}", error.body_text()))
        };
        let mut fields = BTreeMap::new();
        while let Some(field) = form.next_field().await.map_err(unreadable)? {
            let name = field.name().unwrap_or_default().to_owned();
            fields.insert(name, field.bytes().await.map_err(unreadable)?);
        }
        Ok(Self(fields))
    }

    pub fn text(&self, name: &str) -> String {
        self.0.get(name).map(|bytes| String::from_utf8_lossy(bytes).trim().to_owned()).unwrap_or_default()
    }

    /// Not trimmed. `None` if it is empty.
    pub fn exact_text(&self, name: &str) -> Option<String> {
        self.file(name).map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
    }

    /// `None`: no file was chosen, or it is empty.
    pub fn file(&self, name: &str) -> Option<Bytes> {
        self.0.get(name).filter(|bytes| !bytes.is_empty()).cloned()
    }
}
