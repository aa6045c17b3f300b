//! Hands a message to the push service of a browser (RFC 8030). The service can neither read nor forge it.
//!
//! The address of a subscription comes from a browser, so it is user input. It must be on the internet, unless the operator has listed its
//! service. Names are checked when they are resolved for the connection, no redirect is followed, and no response body is read.

mod encryption;
mod keys;

pub use encryption::PAYLOAD_LEN_MAX;
pub use keys::PushKeys;

use crate::http::root_cause;
use crate::local_addresses::{PublicResolver, is_public};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use reqwest::header::{AUTHORIZATION, CONTENT_ENCODING, CONTENT_TYPE, RETRY_AFTER};
use reqwest::{Client, StatusCode, Url, redirect};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::Instant;

/// Characters. The longest addresses, those of Windows, have about 600.
const ENDPOINT_LEN_MAX: usize = 2_048;
const ATTEMPT_TIME_MAX: Duration = Duration::from_secs(10);
const CONNECT_TIME_MAX: Duration = Duration::from_secs(5);
/// Pauses before further attempts. The first is for a kept connection that the service has closed.
const RETRY_DELAYS: [Duration; 2] = [Duration::from_millis(100), Duration::from_secs(2)];
const IDLE_TIME_MAX: Duration = Duration::from_secs(30);

/// What a browser returns from `PushManager.subscribe`. Not `Debug`, so that its secret cannot be logged.
#[derive(Clone, PartialEq, Eq)]
pub struct Subscription {
    endpoint: Url,
    /// P-256, uncompressed.
    public_key: [u8; 65],
    auth_secret: [u8; 16],
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PushError {
    #[error("the push service no longer knows this device")]
    Gone,
    #[error("{0}")]
    Refused(String),
    #[error("{0}")]
    Unavailable(String),
}

pub struct PushMessage<'a> {
    /// At most [`PAYLOAD_LEN_MAX`] bytes.
    pub payload: &'a [u8],
    /// For so long, the service keeps it for a device that is switched off.
    pub lifetime: Duration,
    /// Wakes a phone that saves its battery.
    pub is_urgent: bool,
}

/// Cheap to clone.
#[derive(Clone)]
pub struct PushClient {
    /// The origins of push services that may be in the operator's own network.
    listed: Arc<[String]>,
    /// Tells a service who is sending.
    contact: Arc<str>,
    for_internet: Arc<OnceLock<Result<Client, String>>>,
    for_listed: Arc<OnceLock<Result<Client, String>>>,
}

impl Subscription {
    /// The keys are in base64url. The error names the field.
    pub fn parse(endpoint: &str, p256dh: &str, auth: &str) -> Result<Self, String> {
        let decode = |text: &str| BASE64_URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).unwrap_or_default();
        let Some(endpoint) = Url::parse(endpoint).ok().filter(|url| url.as_str().len() <= ENDPOINT_LEN_MAX) else {
            return Err(format!("`endpoint` must be a URL of at most {ENDPOINT_LEN_MAX} characters"));
        };
        let public_key = <[u8; 65]>::try_from(decode(p256dh)).ok().filter(|key| p256::PublicKey::from_sec1_bytes(key).is_ok());
        let public_key = public_key.ok_or("`p256dh` must be an uncompressed public key of the curve P-256, in base64url")?;
        let auth_secret = decode(auth).try_into().map_err(|_| "`auth` must be 16 bytes in base64url")?;
        Ok(Self { endpoint, public_key, auth_secret })
    }

    /// The same for the same browser. It does not reveal the address.
    pub fn id(&self) -> String {
        hex::encode(&ring::digest::digest(&ring::digest::SHA256, self.endpoint.as_str().as_bytes()).as_ref()[..16])
    }
}

impl PushClient {
    /// Fails for an entry of `listed` that is no web address.
    pub fn new(listed: &[String], contact: &str) -> Result<Self, String> {
        let origin = |text: &String| match Url::parse(text) {
            Ok(url) if matches!(url.scheme(), "http" | "https") => Ok(url.origin().ascii_serialization()),
            _ => Err(format!("`{text}` is not the address of a service; write it as https://push.example.com")),
        };
        let listed = listed.iter().map(origin).collect::<Result<_, _>>()?;
        Ok(Self { listed, contact: contact.into(), for_internet: Arc::default(), for_listed: Arc::default() })
    }

    /// Refuses what is known without resolving its name.
    pub fn check(&self, subscription: &Subscription) -> Result<(), String> {
        let url = &subscription.endpoint;
        if !url.username().is_empty() || url.password().is_some() {
            return Err("`endpoint` must not contain a login".into());
        }
        if self.is_listed(url) {
            return Ok(());
        }
        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        let is_internal = host.parse().is_ok_and(|address| !is_public(address));
        if url.scheme() != "https" || url.port().is_some() || is_internal {
            return Err("`endpoint` must be on the internet, with HTTPS on port 443; an operator can list another service in \
                        `push_services` of [notify]"
                .into());
        }
        Ok(())
    }

    /// `Ok`: the service has accepted the message. A lost response is repeated, so a message can arrive twice.
    pub async fn send(&self, keys: &PushKeys, to: &Subscription, message: &PushMessage<'_>, until: Instant) -> Result<(), PushError> {
        self.check(to).map_err(PushError::Refused)?;
        if Instant::now() >= until {
            return Err(PushError::Unavailable("earlier messages have left no time for this one".into()));
        }
        let body = encryption::encrypt(to, message.payload).ok_or_else(|| PushError::Refused("cannot encrypt the message".into()))?;
        let authorization = keys.authorization(&to.endpoint.origin().ascii_serialization(), &self.contact, jiff::Timestamp::now());
        let mut delays = RETRY_DELAYS.into_iter();
        loop {
            let request = self
                .client_for(&to.endpoint)?
                .post(to.endpoint.clone())
                .timeout(ATTEMPT_TIME_MAX.min(until.saturating_duration_since(Instant::now())))
                .header(AUTHORIZATION, &*authorization)
                .header(CONTENT_ENCODING, "aes128gcm")
                .header(CONTENT_TYPE, "application/octet-stream")
                .header("ttl", message.lifetime.as_secs())
                .header("urgency", if message.is_urgent { "high" } else { "normal" })
                .body(body.clone());
            let (cause, asked_delay) = match request.send().await {
                Ok(response) if is_temporary(response.status()) => {
                    let seconds = response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse::<u32>().ok());
                    (describe(response.status()), Duration::from_secs(seconds.unwrap_or(0).into()))
                }
                Ok(response) => return result_of(response.status()),
                // The address is a secret of the browser.
                Err(error) => (format!("cannot reach the push service: {}", root_cause(&error.without_url())), Duration::ZERO),
            };
            match delays.next().map(|delay| Instant::now() + delay.max(asked_delay)) {
                Some(next) if next < until => tokio::time::sleep_until(next).await,
                _ => return Err(PushError::Unavailable(cause)),
            }
        }
    }

    fn is_listed(&self, url: &Url) -> bool {
        self.listed.contains(&url.origin().ascii_serialization())
    }

    fn client_for(&self, url: &Url) -> Result<&Client, PushError> {
        let is_listed = self.is_listed(url);
        let client = if is_listed { &self.for_listed } else { &self.for_internet };
        let client = client.get_or_init(|| {
            spalla_broker::tls::install_provider();
            // A proxy would resolve the name itself, without the check.
            let builder = Client::builder().no_proxy().redirect(redirect::Policy::none());
            let builder = builder.connect_timeout(CONNECT_TIME_MAX).pool_idle_timeout(IDLE_TIME_MAX);
            let builder = if is_listed { builder } else { builder.dns_resolver(Arc::new(PublicResolver)) };
            builder.build().map_err(|error| root_cause(&error))
        });
        client.as_ref().map_err(|cause| PushError::Unavailable(format!("this gateway cannot make HTTP calls: {cause}")))
    }
}

fn is_temporary(status: StatusCode) -> bool {
    status == StatusCode::TOO_MANY_REQUESTS || status.is_server_error()
}

/// A proxy with a login page answers with 200, which no push service does.
fn result_of(status: StatusCode) -> Result<(), PushError> {
    match status {
        StatusCode::CREATED | StatusCode::ACCEPTED => Ok(()),
        StatusCode::NOT_FOUND | StatusCode::GONE => Err(PushError::Gone),
        _ => Err(PushError::Refused(describe(status))),
    }
}

fn describe(status: StatusCode) -> String {
    format!("the push service has responded with status {}", status.as_u16())
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    /// Of the receiver in RFC 8291, section 5.
    const PUBLIC_KEY: &str = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";
    const AUTH: &str = "BTBZMqHH6r4Tts7J_aSIgg";

    pub(super) fn subscription(endpoint: &str) -> Subscription {
        Subscription::parse(endpoint, PUBLIC_KEY, AUTH).unwrap()
    }

    #[test]
    fn only_addresses_on_the_internet_and_listed_services_are_accepted() {
        let client = PushClient::new(&["http://127.0.0.1:8000/path".into()], "").unwrap();
        for (endpoint, is_accepted) in [
            ("https://push.example.com/a", true),
            ("https://push.example.com:443/a", true),
            ("http://127.0.0.1:8000/a", true),
            ("http://127.0.0.1:8001/a", false),
            ("http://push.example.com/a", false),
            ("https://push.example.com:8443/a", false),
            ("https://anna:secret@push.example.com/a", false),
            ("https://10.0.0.1/a", false),
            ("https://2130706433/a", false),
            ("https://[::ffff:192.168.0.1]/a", false),
            ("file:///a", false),
        ] {
            assert_eq!(client.check(&subscription(endpoint)).is_ok(), is_accepted, "{endpoint}");
        }
        let off_curve = PUBLIC_KEY.replace("BCVx", "BCVy");
        for (endpoint, key, auth) in
            [("push", PUBLIC_KEY, AUTH), ("https://a.example", &off_curve, AUTH), ("https://a.example", PUBLIC_KEY, "")]
        {
            assert!(Subscription::parse(endpoint, key, auth).is_err(), "{endpoint} {key} {auth}");
        }
    }

    /// The result of a message to a service that gives these responses, all of which must be asked for.
    async fn send_to(statuses: &'static [u16]) -> Result<(), PushError> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let location = url.clone();
        let service = tokio::spawn(async move {
            for status in statuses {
                let (mut stream, _) = listener.accept().await.unwrap();
                assert!(stream.read(&mut [0; 4096]).await.unwrap() > 0);
                let response = format!("HTTP/1.1 {status} X\r\nlocation: {location}/b\r\ncontent-length: 0\r\nconnection: close\r\n\r\n");
                stream.write_all(response.as_bytes()).await.unwrap();
            }
        });
        let client = PushClient::new(std::slice::from_ref(&url), "https://hq.example.com").unwrap();
        let message = PushMessage { payload: b"{}", lifetime: Duration::from_secs(60), is_urgent: false };
        let keys = PushKeys::new([1; 32], [2; 32]).unwrap();
        let result = client.send(&keys, &subscription(&url), &message, Instant::now() + Duration::from_secs(60)).await;
        service.await.unwrap();
        result
    }

    #[tokio::test]
    async fn a_message_is_accepted_only_if_the_service_says_so() {
        assert_eq!(send_to(&[429, 201]).await, Ok(()));
        assert_eq!((send_to(&[404]).await, send_to(&[410]).await), (Err(PushError::Gone), Err(PushError::Gone)));
        for statuses in [&[200], &[307], &[403]] {
            assert!(matches!(send_to(statuses).await, Err(PushError::Refused(_))), "{statuses:?}");
        }
    }

    #[tokio::test]
    async fn a_name_of_an_internal_host_gets_no_connection() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = Url::parse(&format!("http://localhost:{}", listener.local_addr().unwrap().port())).unwrap();
        let client = PushClient::new(&[], "").unwrap();
        let error = client.client_for(&url).unwrap().post(url).timeout(ATTEMPT_TIME_MAX).send().await.unwrap_err();
        assert!(root_cause(&error).contains("is not on the internet"), "{error:?}");
    }
}
