//! The files of fields: photos, signatures and documents.

use crate::Access::{LoggedIn, Public};
use crate::content::{File, Raw};
use crate::{Data, endpoints};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Stores a file of at most 4 MiB, and returns the value for a field of the type photo, signature or file. It is deleted unless an
    /// input, an answer or an entry names it within an hour.
    UploadAttachment {
        route: PUT "/api/v1/attachments",
        query: AttachmentQuery,
        body: File,
        response: Data<UploadedAttachment>,
        errors: { 429: "The caller has uploaded too much within an hour, or the disk is nearly full" },
        access: LoggedIn,
    }

    /// A file that a field names. It needs `view` in its building, for an entry the right to see that, or an open work item of the caller that shows it.
    ShowAttachment {
        route: GET "/api/v1/attachments/{file}",
        path: {
            /// `file` of the value.
            file: String,
        },
        query: AttachmentQuery,
        response: Raw,
        media_types: ["image/jpeg", "image/png", "image/webp", "application/pdf", "application/octet-stream"],
        errors: { 404: "No such file for this caller, or no reachable gateway has it" },
        access: LoggedIn,
    }

    /// Stores a file for the answer to the open work item of a link. No login: the token in the path authenticates the request.
    UploadLinkAttachment {
        route: PUT "/api/v1/links/{token}/attachments",
        path: { token: String },
        query: AttachmentQuery,
        body: File,
        response: Data<UploadedAttachment>,
        errors: { 404: "The link is not valid, or its work item is closed", 429: "Too much was uploaded within an hour" },
        access: Public,
    }

    /// A file that the open work item of a link shows.
    ShowLinkAttachment {
        route: GET "/api/v1/links/{token}/attachments/{file}",
        path: { token: String, file: String },
        query: AttachmentQuery,
        response: Raw,
        media_types: ["image/jpeg", "image/png", "image/webp", "application/pdf", "application/octet-stream"],
        errors: { 404: "The link is not valid, or its work item does not show this file" },
        access: Public,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct AttachmentQuery {
    /// The name under which people see and save the file.
    pub name: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct UploadedAttachment {
    /// The SHA-256 of the content.
    pub file: String,
    pub name: String,
    /// The media type, which is taken from the content.
    #[serde(rename = "type")]
    pub media_type: String,
    /// Bytes.
    pub size: u32,
}
