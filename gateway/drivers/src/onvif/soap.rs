//! Calls one camera. The password is sent only as a digest, and only to the declared address.

use super::notifications::{body, clock, find, text};
use crate::reports::Gateway;
use crate::secret::DeviceSecret;
use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use http_auth::{DigestClient, PasswordClient, PasswordParams};
use quick_xml::escape::escape;
use quick_xml::events::Event;
use quick_xml::name::ResolveResult;
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, WWW_AUTHENTICATE};
use reqwest::{Client, Response, StatusCode, Url};
use sha1::{Digest, Sha1};
use spalla_shared::device::wiring::{Host, OnvifWiring};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;
use std::time::Duration;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Longer than a pull waits for events.
const CALL_TIMEOUT: Duration = Duration::from_secs(20);
const RESPONSE_LEN_MAX: usize = 512 * 1024;
const REFERENCE_PARAMETERS_MAX: usize = 8;
const WSS: &str = "http://docs.oasis-open.org/wss/2004/01/oasis-200401-wss";
const DEVICE: &str = "http://www.onvif.org/ver10/device/wsdl";
const EVENTS: &str = "http://www.onvif.org/ver10/events/wsdl";

pub(super) enum Failure {
    Unreachable(String),
    /// The camera has accepted the connection, and ended it before any response.
    Closed(String),
    Login,
    Fault(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    GetSystemDateAndTime,
    GetCapabilities,
    CreatePullPointSubscription,
    PullMessages,
    Renew,
    Unsubscribe,
}

impl Operation {
    /// Its namespace and its action.
    fn names(self) -> (&'static str, String) {
        match self {
            Self::GetSystemDateAndTime | Self::GetCapabilities => (DEVICE, format!("{DEVICE}/{self:?}")),
            Self::CreatePullPointSubscription => (EVENTS, format!("{EVENTS}/EventPortType/{self:?}Request")),
            Self::PullMessages => (EVENTS, format!("{EVENTS}/PullPointSubscription/{self:?}Request")),
            Self::Renew | Self::Unsubscribe => {
                ("http://docs.oasis-open.org/wsn/b-2", format!("http://docs.oasis-open.org/wsn/bw-2/SubscriptionManager/{self:?}Request"))
            }
        }
    }
}

pub(super) struct Soap {
    gateway: Arc<dyn Gateway>,
    client: Client,
    host: Host,
    login: Option<DeviceSecret>,
    /// Of the service that is called.
    url: Url,
    /// As the camera has named that service.
    address: String,
    /// Headers by which some cameras recognise a subscription.
    references: String,
    /// A camera refuses a login that is not dated by its own clock.
    clock_ahead_ms: i64,
    challenge: Option<DigestClient>,
}

impl Soap {
    pub async fn connect(gateway: &Arc<dyn Gateway>, wiring: &OnvifWiring, login: Option<DeviceSecret>) -> Result<Self, Failure> {
        let OnvifWiring { host, is_https, certificate_sha256 } = wiring;
        let addresses = gateway.resolve(host).await.map_err(Failure::Unreachable)?;
        let client = match certificate_sha256 {
            Some(sha256) => gateway.pinned_client(sha256).ok_or_else(|| Failure::Unreachable("this gateway cannot use HTTPS".into()))?,
            None if *is_https => Client::builder(),
            None => Client::builder().tls_certs_only([]),
        };
        let scheme = if *is_https { "https" } else { "http" };
        let client = client.no_proxy().redirect(reqwest::redirect::Policy::none()).pool_max_idle_per_host(0);
        let client = client.resolve_to_addrs(&host.name, &addresses).connect_timeout(CONNECT_TIMEOUT).timeout(CALL_TIMEOUT);
        let (client, address) = (client.http1_title_case_headers().build()?, format!("{scheme}://{host}/onvif/device_service"));
        let url = Url::parse(&address).map_err(|error| Failure::Unreachable(error.to_string()))?;
        let (gateway, host) = (gateway.clone(), host.clone());
        let mut soap = Self { gateway, client, host, login, url, address, references: String::new(), clock_ahead_ms: 0, challenge: None };
        match soap.call(Operation::GetSystemDateAndTime, "").await {
            Ok(response) => soap.clock_ahead_ms = clock(&response).map_or(0, |time| time.millis() - soap.gateway.now().millis()),
            Err(failure @ (Failure::Unreachable(_) | Failure::Closed(_))) => return Err(failure),
            Err(Failure::Login | Failure::Fault(_)) => {}
        }
        Ok(soap)
    }

    /// Continues at a service that the camera has named. Behind NAT it names a host that is not its own, so the declared one stays, and
    /// another port counts only with that host.
    pub async fn follow(&mut self, address: Option<&str>) -> Result<(), Failure> {
        let named = address.and_then(|address| Url::parse(address).ok()).ok_or_else(|| Failure::Fault("it offers no events".into()))?;
        if let Some(port) = named.port()
            && Some(port) != self.url.port_or_known_default()
            && named.scheme() == self.url.scheme()
            && self.is_declared_host(&named).await
        {
            self.gateway.resolve(&Host { port, ..self.host.clone() }).await.map_err(Failure::Unreachable)?;
            _ = self.url.set_port(Some(port));
        }
        self.url.set_path(named.path());
        self.url.set_query(named.query());
        self.address = address.unwrap_or_default().into();
        Ok(())
    }

    /// Also if one is a name, and the other one of its addresses.
    async fn is_declared_host(&self, named: &Url) -> bool {
        if named.host() == self.url.host() {
            return true;
        }
        let other = Host { name: named.host_str().unwrap_or_default().into(), port: self.host.port };
        let (Ok(own), Ok(others)) = (self.gateway.resolve(&self.host).await, self.gateway.resolve(&other).await) else { return false };
        own.iter().any(|address| others.contains(address))
    }

    /// Returns the element of the response.
    pub async fn call(&mut self, operation: Operation, arguments: &str) -> Result<Value, Failure> {
        let mut response = self.post(operation, arguments).await?;
        let challenges = response.headers().get_all(WWW_AUTHENTICATE).iter().filter_map(|value| value.to_str().ok());
        let challenge = challenges.fold(PasswordClient::builder(), |builder, value| builder.challenges(value)).build();
        if let (StatusCode::UNAUTHORIZED, Some(_), Ok(PasswordClient::Digest(challenge))) = (response.status(), &self.login, challenge) {
            self.challenge = Some(challenge);
            response = self.post(operation, arguments).await?;
        }
        let (status, mut bytes) = (response.status(), Vec::new());
        if matches!(status.as_u16(), 429 | 503) {
            return Err(Failure::Unreachable(format!("it is busy (HTTP {})", status.as_u16())));
        }
        while let Some(chunk) = response.chunk().await? {
            if bytes.len() + chunk.len() > RESPONSE_LEN_MAX {
                return Err(Failure::Fault(format!("its response is larger than {RESPONSE_LEN_MAX} bytes")));
            }
            bytes.extend(chunk);
        }
        let body = body(&bytes).unwrap_or_default();
        let code = text(&body, &["Fault", "Code", "Subcode", "Value"]).unwrap_or_default();
        if matches!(status.as_u16(), 401 | 403)
            || ["NotAuthorized", "FailedAuthentication", "InvalidSecurity"].iter().any(|known| code.contains(known))
        {
            return Err(Failure::Login);
        }
        if operation == Operation::CreatePullPointSubscription {
            self.references = reference_parameters(&String::from_utf8_lossy(&bytes));
        }
        let fault = || Failure::Fault(format!("{operation:?} got no ONVIF response (HTTP {})", status.as_u16()));
        find(&body, &[&format!("{operation:?}Response")]).cloned().ok_or_else(fault)
    }

    async fn post(&mut self, operation: Operation, arguments: &str) -> Result<Response, Failure> {
        let (namespace, action) = operation.names();
        let token = self.login.as_ref().filter(|_| operation != Operation::GetSystemDateAndTime).map(|login| self.token(login));
        let (token, to, references) = (token.unwrap_or_default(), escape(&*self.address), &self.references);
        let envelope = format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?><s:Envelope xmlns:s=\"http://www.w3.org/2003/05/soap-envelope\" \
             xmlns:a=\"http://www.w3.org/2005/08/addressing\"><s:Header><a:Action>{action}</a:Action><a:To>{to}</a:To>{references}{token}\
             </s:Header><s:Body><{operation:?} xmlns=\"{namespace}\">{arguments}</{operation:?}></s:Body></s:Envelope>"
        );
        let mut request =
            self.client.post(self.url.clone()).header(CONTENT_TYPE, format!("application/soap+xml; charset=utf-8; action=\"{action}\""));
        if let (Some(challenge), Some(DeviceSecret { username, password, .. })) = (&mut self.challenge, &self.login) {
            let uri = self.url.query().map_or_else(|| self.url.path().to_owned(), |query| format!("{}?{query}", self.url.path()));
            let parameters = PasswordParams { username, password, uri: &uri, method: "POST", body: None };
            request = request.header(AUTHORIZATION, challenge.respond(&parameters).map_err(|_| Failure::Login)?);
        }
        Ok(request.body(envelope).send().await?)
    }

    /// The UsernameToken of WS-Security.
    fn token(&self, login: &DeviceSecret) -> String {
        let (nonce, created) = (rand::random::<[u8; 16]>(), Timestamp(self.gateway.now().millis() + self.clock_ahead_ms).to_rfc3339());
        let digest = BASE64.encode(Sha1::digest([&nonce[..], created.as_bytes(), login.password.as_bytes()].concat()));
        let (username, nonce) = (escape(&*login.username), BASE64.encode(nonce));
        format!(
            "<Security xmlns=\"{WSS}-wssecurity-secext-1.0.xsd\"><UsernameToken><Username>{username}</Username>\
             <Password Type=\"{WSS}-username-token-profile-1.0#PasswordDigest\">{digest}</Password>\
             <Nonce EncodingType=\"{WSS}-soap-message-security-1.0#Base64Binary\">{nonce}</Nonce>\
             <Created xmlns=\"{WSS}-wssecurity-utility-1.0.xsd\">{created}</Created></UsernameToken></Security>"
        )
    }
}

impl From<reqwest::Error> for Failure {
    fn from(error: reqwest::Error) -> Self {
        let causes = std::iter::successors(Some(&error as &dyn std::error::Error), |error| error.source());
        let cause = causes.last().map(ToString::to_string).unwrap_or_default();
        if error.is_request() && !error.is_connect() && !error.is_timeout() { Self::Closed(cause) } else { Self::Unreachable(cause) }
    }
}

/// The `ReferenceParameters` of a subscription as headers, with their namespaces.
pub(super) fn reference_parameters(response: &str) -> String {
    let (mut reader, mut headers, mut is_inside) = (quick_xml::NsReader::from_str(response), Vec::new(), false);
    while headers.len() < REFERENCE_PARAMETERS_MAX {
        match reader.read_resolved_event() {
            Ok((_, Event::Start(tag))) if tag.local_name().as_ref() == "ReferenceParameters" => is_inside = true,
            Ok((_, Event::End(tag))) if tag.local_name().as_ref() == "ReferenceParameters" => is_inside = false,
            Ok((ResolveResult::Bound(namespace), Event::Start(tag))) if is_inside => {
                let (name, namespace) = (tag.local_name().as_ref().to_owned(), escape(namespace.as_ref()).into_owned());
                if let Ok(Event::Text(text)) = reader.read_event() {
                    let text = escape(text.xml10_content());
                    headers.push(format!("<{name} xmlns=\"{namespace}\" a:IsReferenceParameter=\"true\">{text}</{name}>"));
                }
            }
            Ok((_, Event::Eof)) | Err(_) => break,
            Ok(_) => {}
        }
    }
    headers.concat()
}
