//! The files of the web interface (`gateway/ui/assets`). Release builds contain them; development builds read them from the folder, so that an
//! edit is visible after a reload.

use crate::Ui;
use axum::Router;
use axum::extract::Path;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use std::time::SystemTime;
use tower_http::compression::CompressionLayer;

/// A packaged program does not contain the path.
const FOLDER: &str = if cfg!(debug_assertions) { concat!(env!("CARGO_MANIFEST_DIR"), "/assets") } else { "" };

#[derive(rust_embed::RustEmbed)]
#[folder = "assets/"]
struct Files;

pub fn routes() -> Router<Ui> {
    Router::new().route("/ui/{*path}", get(serve).layer(CompressionLayer::new()))
}

/// The text of a file, for templates, catalogues and icons.
pub fn text(path: &str) -> Option<String> {
    String::from_utf8(Files::get(path)?.data.into_owned()).ok()
}

/// Paths of all files that start with `prefix`.
pub fn list(prefix: &str) -> impl Iterator<Item = String> {
    Files::iter().filter(move |path| path.starts_with(prefix)).map(|path| path.into_owned())
}

/// When a template or a text was last changed in the folder. For development builds.
pub fn last_edit() -> SystemTime {
    fn newest(path: &std::path::Path) -> Option<SystemTime> {
        let about = path.metadata().ok()?;
        let inside = about.is_dir().then(|| path.read_dir().ok()).flatten().into_iter().flatten().flatten();
        inside.filter_map(|entry| newest(&entry.path())).chain(about.modified().ok()).max()
    }
    let folder = std::path::Path::new(FOLDER);
    ["pages", "parts", "words"].into_iter().filter_map(|name| newest(&folder.join(name))).max().unwrap_or(SystemTime::UNIX_EPOCH)
}

/// Serves style sheets, scripts and pictures. Browsers keep a file, and ask each time whether it is still the same.
pub async fn serve(Path(path): Path<String>, headers: HeaderMap) -> Response {
    let Some((file, kind)) = public_type(&path).and_then(|kind| Some((Files::get(&path)?, kind))) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    // Weak, because the compressed file has the same one.
    let etag = format!("W/\"{}\"", hex::encode(&file.metadata.sha256_hash()[..16]));
    let known = headers.get(header::IF_NONE_MATCH).is_some_and(|known| known.as_bytes() == etag.as_bytes());
    let headers = [(header::CONTENT_TYPE, kind.to_owned()), (header::ETAG, etag), (header::CACHE_CONTROL, "no-cache".to_owned())];
    if known { (StatusCode::NOT_MODIFIED, headers).into_response() } else { (headers, file.data.into_owned()).into_response() }
}

/// The media type of a file that browsers may load; `None` for templates and everything else.
fn public_type(path: &str) -> Option<&'static str> {
    match path.rsplit_once('.')?.1 {
        "css" => Some("text/css; charset=utf-8"),
        "js" => Some("text/javascript; charset=utf-8"),
        "svg" => Some("image/svg+xml"),
        "png" => Some("image/png"),
        // The builder translates the titles in ready flows.
        "json" if path.starts_with("words/library.") && !path.contains("..") => Some("application/json"),
        "webmanifest" => Some("application/manifest+json"),
        _ => None,
    }
}
