//! Reads secrets by name from a folder, only when they are used. Secrets are never logged and never part of a problem.
//!
//! The file of a secret is either one line, or YAML with the keys of the authentication and the hosts that may receive them:
//!
//! ```yaml
//! hosts: [ erp.example.com ]
//! token: 5f2c0b7e
//! ```

use reqwest::Url;
use sha2::{Digest, Sha256};
use spalla_shared::connector::Authentication;
use spalla_shared::flow::oauth2::OAuth2;
use spalla_shared::flow::plan::{AuthenticationScheme, Plan};
use spalla_shared::flow::{Host, SecretUse, document};
use spalla_shared::text_file::decode_unicode;
use spalla_shared::topic::is_level;
use spalla_shared::value::{Object, Value};
use std::path::PathBuf;
use std::sync::Arc;

/// Largest secret, bytes: a password or a token, not a document.
const SECRET_LEN_MAX: u64 = 16 * 1024;
/// Largest file with certificates, bytes.
const PEM_LEN_MAX: u64 = 512 * 1024;

#[derive(Clone, Debug, Default)]
pub struct SecretFolder {
    folder: Option<PathBuf>,
    /// Whether a secret without `hosts` can be sent to every host.
    unlimited: bool,
    entered: Option<Entered>,
}

/// A secret that the mesh stores, for one call.
#[derive(Clone)]
struct Entered {
    name: Arc<str>,
    content: Value,
}

impl std::fmt::Debug for Entered {
    fn fmt(&self, formatter: &mut std::fmt::Formatter) -> std::fmt::Result {
        formatter.debug_struct("Entered").field("name", &self.name).finish_non_exhaustive()
    }
}

/// The content of a file. Not `Debug`, so that it cannot be logged.
pub struct Secret {
    name: String,
    /// Text, or the keys of the file except `hosts`.
    content: Value,
    /// `None`: every host.
    hosts: Option<Vec<HostRule>>,
}

/// An entry of `hosts`: `host` or `host:port`.
#[derive(Debug, PartialEq, Eq)]
struct HostRule {
    name: String,
    port: Option<u16>,
}

impl SecretError {
    /// Whether the file exists, but does not allow the use.
    pub fn is_refusal(&self) -> bool {
        matches!(self, Self::Invalid { .. } | Self::HostNotAllowed { .. })
    }
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SecretError {
    #[error("no secrets folder is configured; set `secrets.folder` in the gateway's configuration")]
    NoFolder,
    #[error("`{0}` is not a valid name of a secret")]
    BadName(String),
    #[error("cannot read secret `{0}` on this gateway; check the file in `secrets.folder`")]
    Unreadable(String),
    #[error("the file of secret `{name}` is invalid: {reason}")]
    Invalid { name: String, reason: String },
    #[error("secret `{name}` may not be sent to `{host}`; if this is intended, add the host to `hosts` in the file of the secret")]
    HostNotAllowed { name: String, host: String },
}

impl SecretFolder {
    /// The secrets of a gateway. Each is sent only to the hosts that its file names.
    pub fn new(folder: Option<PathBuf>) -> Self {
        Self { folder, unlimited: false, entered: None }
    }

    /// The secrets of a person who runs a flow without a gateway. Those without `hosts` are sent wherever the flow sends them.
    pub fn of_author(folder: Option<PathBuf>) -> Self {
        Self { folder, unlimited: true, entered: None }
    }

    /// These secrets, and `content` for `name` unless that has a file. It has no `hosts`: the caller has checked where it is sent.
    pub fn or_entered(&self, name: &str, content: Value) -> Self {
        Self { entered: Some(Entered { name: name.into(), content }), ..self.clone() }
    }

    /// Also if the file cannot be read or is invalid.
    pub async fn has_file(&self, name: &str) -> bool {
        let Ok(path) = self.path(name) else { return false };
        tokio::fs::symlink_metadata(path).await.is_ok()
    }

    pub async fn read(&self, name: &str) -> Result<Secret, SecretError> {
        if let Some(entered) = self.entered.as_ref().filter(|entered| *entered.name == *name)
            && !self.has_file(name).await
        {
            return Ok(Secret { name: name.into(), content: entered.content.clone(), hosts: None });
        }
        let text = self.read_text(name, SECRET_LEN_MAX).await?;
        let (content, hosts) = parse(text.trim()).map_err(|reason| SecretError::Invalid { name: name.into(), reason })?;
        let hosts = if self.unlimited { hosts } else { Some(hosts.unwrap_or_default()) };
        Ok(Secret { name: name.into(), content, hosts })
    }

    /// Certificates, or a certificate with its key. They are used for TLS and never sent as text.
    pub async fn read_pem(&self, name: &str) -> Result<String, SecretError> {
        self.read_text(name, PEM_LEN_MAX).await
    }

    fn path(&self, name: &str) -> Result<PathBuf, SecretError> {
        let folder = self.folder.as_ref().ok_or(SecretError::NoFolder)?;
        if !is_level(name) || name.starts_with('.') || name.contains('\\') {
            return Err(SecretError::BadName(name.chars().take(64).collect()));
        }
        Ok(folder.join(name))
    }

    async fn read_text(&self, name: &str, len_max: u64) -> Result<String, SecretError> {
        let path = self.path(name)?;
        let unreadable = || SecretError::Unreadable(name.to_owned());
        let length = tokio::fs::metadata(&path).await.map_err(|_| unreadable())?.len();
        if length > len_max {
            return Err(unreadable());
        }
        tokio::fs::read(&path).await.and_then(decode_unicode).map_err(|_| unreadable())
    }

    /// The secrets that a flow uses, each with the error that a call would have, as far as it is known before the flow runs.
    pub async fn check_flow(&self, plan: &Plan) -> Vec<(SecretUse, Option<SecretError>)> {
        let mut checked = Vec::new();
        for secret_use in plan.secret_uses() {
            let error = match (self.read(&secret_use.secret).await, &secret_use.host) {
                (Err(error), _) => Some(error),
                (Ok(secret), Some(host)) => secret.check_host(host).err(),
                (Ok(_), None) => None,
            };
            checked.push((secret_use, error));
        }
        checked
    }
}

impl Secret {
    /// Whether the secret, or a token that was obtained with it, may be sent to this URL.
    pub fn check_url(&self, url: &Url) -> Result<(), SecretError> {
        self.check_host(&Host { name: url.host_str().unwrap_or_default().into(), port: url.port_or_known_default() })
    }

    /// Whether it states where it may be sent. A password that the mesh stores does not: it is only for the address of its connection.
    pub fn names_servers(&self) -> bool {
        self.hosts.is_some() || self.content.get("authority").is_some()
    }

    /// As [`Self::check_url`]. An unknown port is accepted.
    pub fn check_host(&self, host: &Host) -> Result<(), SecretError> {
        let fits = |rule: &HostRule| rule.name == host.name && (rule.port.is_none() || host.port.is_none() || rule.port == host.port);
        match &self.hosts {
            Some(hosts) if !hosts.iter().any(fits) => Err(SecretError::HostNotAllowed { name: self.name.clone(), host: host.name.clone() }),
            _ => Ok(()),
        }
    }

    /// The secret as text: the line of the file, or its key `token`.
    pub fn text(&self) -> Result<Arc<str>, SecretError> {
        let text = self.content.as_str().or_else(|| self.content.get("token")?.as_str());
        text.map(Arc::from)
            .ok_or_else(|| SecretError::Invalid { name: self.name.clone(), reason: "it must be one line, or have the key `token`".into() })
    }

    /// The user and the password.
    pub fn account(&self) -> Result<(String, String), SecretError> {
        let properties = self.properties(AuthenticationScheme::Basic)?;
        let text = |key| properties.get(key).and_then(Value::as_str).map(str::to_owned);
        let reason = "it must have `username` and `password` as text; put numbers in quotes";
        text("username").zip(text("password")).ok_or_else(|| SecretError::Invalid { name: self.name.clone(), reason: reason.into() })
    }

    /// Whether it has the keys that this login needs.
    pub fn fits(&self, authentication: &Authentication, parameters: &Value) -> bool {
        match authentication {
            Authentication::OAuth2 { .. } => OAuth2::read(&authentication.complete(&self.content, parameters))
                .is_ok_and(|client| client.needed().iter().all(|(key, value)| (*key == "client.key") == value.contains("PRIVATE KEY"))),
            Authentication::Basic { .. } | Authentication::Digest { .. } | Authentication::Login(_) => {
                self.account().is_ok() && self.content.get("client").is_none()
            }
            Authentication::Bearer { .. } | Authentication::Header { .. } | Authentication::Query { .. } => self.text().is_ok(),
        }
    }

    /// The properties of the authentication, as a flow would contain them.
    pub fn properties(&self, scheme: AuthenticationScheme) -> Result<Value, SecretError> {
        let Value::String(text) = &self.content else { return Ok(self.content.clone()) };
        let invalid = |reason: &str| SecretError::Invalid { name: self.name.clone(), reason: reason.into() };
        match scheme {
            AuthenticationScheme::Bearer => Ok(Value::object([("token", Value::from(&**text))])),
            AuthenticationScheme::Basic | AuthenticationScheme::Digest => {
                let (username, password) = text.split_once(':').ok_or_else(|| invalid("it must contain `user:password`"))?;
                Ok(Value::object([("username", Value::from(username)), ("password", Value::from(password))]))
            }
            AuthenticationScheme::OAuth2 => Err(invalid("it must contain the keys `authority` and `client`")),
        }
    }
}

/// Compares digests, so that the duration reveals nothing about the expected text.
pub fn equals_secret(presented: &str, expected: &str) -> bool {
    Sha256::digest(presented.as_bytes()) == Sha256::digest(expected.as_bytes())
}

/// The content of a file and its hosts. Errors never quote the file.
fn parse(text: &str) -> Result<(Value, Option<Vec<HostRule>>), String> {
    if text.is_empty() {
        return Err("it is empty".into());
    }
    if !text.starts_with('{') && !text.contains('\n') {
        return Ok((Value::from(text), None));
    }
    let document = document::read(text).map_err(|errors| {
        let line = errors.first().map_or(1, |error| error.line);
        format!("line {line} is not valid YAML; a secret that is not YAML must be one line, without `{{` at the start")
    })?;
    let Value::Object(fields) = document.value else {
        return Err("it must be one line, or YAML with keys such as `hosts` and `token`".into());
    };
    let mut fields = Object::clone(&fields);
    let hosts = match fields.remove("hosts") {
        None => None,
        Some(hosts) => {
            let hosts = hosts.as_array().ok_or("`hosts` must be a list")?;
            Some(hosts.iter().map(|host| host.as_str().and_then(HostRule::parse).ok_or_else(|| bad_host(host))).collect::<Result<_, _>>()?)
        }
    };
    Ok((Value::Object(Arc::new(fields)), hosts))
}

fn bad_host(host: &Value) -> String {
    format!("{host} under `hosts` is not a host; use e.g. `erp.example.com` or `10.0.0.7:8080`, without `https://` and path")
}

impl HostRule {
    fn parse(text: &str) -> Option<Self> {
        let (name, port) = match text.rsplit_once(':') {
            Some((name, port)) if !port.ends_with(']') => (name, Some(port.parse().ok()?)),
            _ => (text, None),
        };
        if name.contains(['/', '\\', '?', '#', '@', '*']) {
            return None;
        }
        // Normalises the name in the same way as that of a request.
        let url = Url::parse(&format!("http://{name}/")).ok()?;
        Some(Self { name: url.host_str()?.into(), port })
    }
}

/// For fuzzing: reads the text as the file of a secret.
pub fn read_anything(text: &str) {
    drop(parse(text));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_name_cannot_escape_the_folder() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("in")).unwrap();
        std::fs::write(folder.path().join("outside"), "x").unwrap();
        std::fs::write(folder.path().join("in/erp"), " hidden \n").unwrap();
        let secrets = SecretFolder::new(Some(folder.path().join("in")));
        assert_eq!(secrets.read("erp").await.ok().map(|secret| secret.content), Some("hidden".into()));
        for name in ["../outside", "..", "", "a/b"] {
            assert_eq!(secrets.read(name).await.err(), Some(SecretError::BadName(name.into())));
        }
        assert_eq!(secrets.read("none").await.err(), Some(SecretError::Unreadable("none".into())));
    }

    #[tokio::test]
    async fn a_secret_is_sent_only_to_the_hosts_in_its_file() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("plain"), "a:b").unwrap();
        std::fs::write(folder.path().join("erp"), "hosts: [ ERP.example.com, '10.0.0.7:8080', '[::1]' ]\ntoken: x\n").unwrap();
        let gateway = SecretFolder::new(Some(folder.path().into()));
        let author = SecretFolder::of_author(Some(folder.path().into()));
        for (name, url, by_gateway, by_author) in [
            ("plain", "http://10.0.0.7/", false, true),
            ("erp", "https://erp.example.com:8443/x", true, true),
            ("erp", "http://10.0.0.7:8080/", true, true),
            ("erp", "http://10.0.0.7/", false, false),
            ("erp", "http://[0:0::1]/", true, true),
            ("erp", "https://erp.example.com.evil.example/", false, false),
            ("erp", "https://erp.example.com@evil.example/", false, false),
        ] {
            let url = Url::parse(url).unwrap();
            for (secrets, expected) in [(&gateway, by_gateway), (&author, by_author)] {
                let secret = secrets.read(name).await.ok().unwrap();
                assert_eq!(secret.check_url(&url).is_ok(), expected, "{name} {url}");
            }
        }
    }

    #[tokio::test]
    async fn a_file_takes_precedence_over_what_was_entered() {
        let folder = tempfile::tempdir().unwrap();
        let secrets = SecretFolder::new(Some(folder.path().into())).or_entered("erp", Value::object([("token", Value::from("hidden"))]));
        assert_eq!(secrets.read("erp").await.and_then(|secret| secret.text()), Ok("hidden".into()));
        assert!(secrets.read("other").await.is_err() && !format!("{secrets:?}").contains("hidden"));
        std::fs::write(folder.path().join("erp"), "from the file").unwrap();
        assert_eq!(secrets.read("erp").await.and_then(|secret| secret.text()), Ok("from the file".into()));
    }

    #[test]
    fn errors_in_a_file_are_explained_without_its_content() {
        for (text, expected) in [
            ("hosts: [ erp ]\ntoken: 's3cret", "is not valid YAML"),
            ("s3cret\ns3cret", "one line"),
            ("{s3cret", "one line"),
            ("", "is empty"),
            ("hosts: erp\ntoken: s3cret", "must be a list"),
            ("hosts: [ 'https://erp.example.com' ]\ntoken: s3cret", "without `https://`"),
            ("hosts: [ '*.example.com' ]\ntoken: s3cret", "is not a host"),
        ] {
            let error = parse(text).err().unwrap();
            assert!(error.contains(expected) && !error.contains("s3cret"), "{text}: {error}");
        }
    }
}
