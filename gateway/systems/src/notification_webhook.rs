//! The webhook that receives the notifications of flows, and the signature with which it recognises them. The signature follows
//! [Standard Webhooks](https://www.standardwebhooks.com), so receivers can verify it with an existing library.

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use spalla_broker::blocking;
use spalla_shared::problem::Problem;
use spalla_shared::text_file::decode_unicode;
use spalla_shared::time::Timestamp;
use std::path::{Path, PathBuf};

/// Marks the secret of a webhook. Optional, as in the libraries for receivers.
const SECRET_PREFIX: &str = "whsec_";
/// Length of the decoded secret, bytes.
const SECRET_LEN: std::ops::RangeInclusive<usize> = 24..=64;

#[derive(Clone, Debug)]
pub struct Webhook {
    pub url: String,
    /// Without it, notifications are not signed.
    pub secret_file: Option<PathBuf>,
}

/// Reads the file with the secret: base64, with or without `whsec_`. The error names the file.
pub fn read_secret(path: &Path) -> Result<Vec<u8>, String> {
    let text = std::fs::read(path).and_then(decode_unicode).map_err(|error| format!("cannot read {}: {error}", path.display()))?;
    let text = text.trim();
    let secret = BASE64.decode(text.strip_prefix(SECRET_PREFIX).unwrap_or(text)).ok().filter(|secret| SECRET_LEN.contains(&secret.len()));
    secret.ok_or_else(|| format!("{} does not contain 24 to 64 bytes in base64", path.display()))
}

impl Webhook {
    /// The headers that identify and sign a request, by their names. Empty if no secret is configured. The file is read each time, so that
    /// the secret can be replaced without a restart.
    pub async fn signature_headers(&self, key: &str, body: &str, now: Timestamp) -> Result<Vec<(&'static str, String)>, Problem> {
        let Some(path) = self.secret_file.clone() else { return Ok(Vec::new()) };
        let secret = blocking::spawn(move || read_secret(&path)).await.map_err(|error| error.to_string()).flatten();
        let secret = secret.map_err(|error| Problem::standard("configuration", 500, format!("notify.secret_file: {error}")))?;
        // A full stop separates the signed parts.
        let id = key.replace('.', "-");
        let timestamp = now.millis() / 1000;
        let signature = sign(&secret, &id, timestamp, body)?;
        Ok(vec![("webhook-id", id), ("webhook-timestamp", timestamp.to_string()), ("webhook-signature", signature)])
    }
}

fn sign(secret: &[u8], id: &str, timestamp: i64, body: &str) -> Result<String, Problem> {
    let mut mac = Hmac::<Sha256>::new_from_slice(secret).map_err(|error| Problem::standard("configuration", 500, error.to_string()))?;
    mac.update(format!("{id}.{timestamp}.{body}").as_bytes());
    Ok(format!("v1,{}", BASE64.encode(mac.finalize().into_bytes())))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example of the Standard Webhooks libraries.
    #[test]
    fn signatures_follow_the_standard() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("webhook.secret");
        std::fs::write(&file, "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\n").unwrap();
        let secret = read_secret(&file).unwrap();
        let signature = sign(&secret, "msg_p5jXN8AQM9LWM0D4loKWxJek", 1_614_265_330, r#"{"test": 2432232314}"#);
        assert_eq!(signature.unwrap(), "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
        for invalid in ["", "whsec_", "c2hvcnQ=", "not base64 at all, but long enough to be a secret"] {
            std::fs::write(&file, invalid).unwrap();
            assert!(read_secret(&file).is_err_and(|error| error.contains("webhook.secret")), "{invalid}");
        }
    }
}
