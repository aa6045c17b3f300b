//! Reads the current still picture of a camera. Nothing is stored: the picture exists only in the response to the person who asked.

use super::{BASE64, Call, Credentials, HttpClient, parse_url, read_body, status_problem, timeout_problem};
use crate::secrets::SecretFolder;
use base64::Engine;
use reqwest::Method;
use reqwest::header::{CONTENT_TYPE, HeaderMap};
use spalla_shared::flow::plan::{self, Authentication, AuthenticationScheme};
use spalla_shared::problem::Problem;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Largest picture, bytes. As Base64, it has to fit into the response to another gateway.
const STILL_LEN_MAX: usize = 640 * 1024;
pub const STILL_TIMEOUT: Duration = Duration::from_secs(4);
/// What browsers show as a picture and never run as a document.
const TYPES: [&str; 3] = ["image/jpeg", "image/png", "image/webp"];

/// A picture and its media type.
#[derive(Clone, Debug, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct Still {
    pub content_type: String,
    /// Base64.
    pub picture: String,
}

impl HttpClient {
    /// `secret`: name of the login. Cameras ask for a digest authentication, old ones for the basic one.
    pub async fn still(&self, url: &str, secret: Option<&str>, secrets: &SecretFolder) -> Result<Still, Problem> {
        let until = Instant::now() + STILL_TIMEOUT;
        let schemes: &[_] = match secret {
            Some(_) => &[Some(AuthenticationScheme::Digest), Some(AuthenticationScheme::Basic)],
            None => &[None],
        };
        let mut refused = None;
        for scheme in schemes {
            let url = parse_url(url)?;
            let credentials = match (scheme, secret) {
                (Some(scheme), Some(secret)) => {
                    let authentication = Authentication { scheme: *scheme, credentials: plan::Credentials::Secret(secret.into()) };
                    Some(Credentials::new(&authentication, &url, secrets, self, until).await?)
                }
                _ => None,
            };
            let mut call = Call {
                method: Method::GET,
                url,
                headers: HeaderMap::new(),
                body: None,
                is_repeatable: true,
                opens: false,
                credentials,
                credentials_withheld: false,
                client: None,
            };
            // A camera without digest authentication has no challenge for it.
            match self.send_authenticated(&mut call, until).await {
                Ok(response) if response.status().is_success() => {
                    let kind = response.headers().get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
                    let kind = kind.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
                    if !TYPES.contains(&&*kind) {
                        let detail = format!("the camera sent `{kind}`; `still_url` must be the address of a JPEG, PNG or WebP picture");
                        return Err(Problem::standard("communication", 502, detail));
                    }
                    let bytes = timeout_at(until, read_body(response, STILL_LEN_MAX)).await.unwrap_or_else(|_| Err(timeout_problem()))?;
                    return Ok(Still { content_type: kind, picture: BASE64.encode(&bytes) });
                }
                Ok(response) if response.status() != 401 => return Err(status_problem(&response)),
                Ok(response) => refused = Some(status_problem(&response)),
                Err(problem) if problem.status == 401 => refused = Some(problem),
                Err(problem) => return Err(problem),
            }
        }
        Err(refused.unwrap_or_else(timeout_problem))
    }
}
