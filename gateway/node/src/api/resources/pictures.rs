//! Serves pictures that people have uploaded.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use sha2::{Digest, Sha256};
use spalla_shared::resource::Picture;

/// A drawing may have styles and embedded pictures, but can neither run scripts nor load anything.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; sandbox";

/// For the address of a picture: a new picture has a new address, so that browsers can keep the old one.
pub fn version(picture: &str) -> String {
    hex::encode(&Sha256::digest(picture.as_bytes())[..8])
}

/// `has_version`: the address of the request stands for this picture for ever.
pub fn response(picture: Picture, has_version: bool) -> Response {
    let caching = if has_version { "private, max-age=31536000, immutable" } else { "no-cache" };
    let headers = [
        (header::CONTENT_TYPE, &*picture.media_type),
        (header::CACHE_CONTROL, caching),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (headers, picture.bytes).into_response()
}
