//! Hands a message to Microsoft 365 (`sendMail` of Graph) or Google Workspace (`users.messages.send`). Both take the same MIME text as an SMTP
//! server, and read the recipients from its headers.

use super::failure::Failure;
use super::reasons;
use crate::http::{Exchange, ExchangeError, HttpClient};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD as BASE64, URL_SAFE as BASE64_URL};
use lettre::Address;
use spalla_shared::flow::plan::{Authentication, AuthenticationScheme, Credentials};
use spalla_shared::resource::{MailProvider, MailServer};
use spalla_shared::value::Value;
use std::time::Duration;
use tokio::time::Instant;

/// Not `Debug`, so that the secret cannot be logged.
#[derive(Clone)]
pub(super) struct WebService {
    http: HttpClient,
    is_google: bool,
    url: String,
    /// The properties of its OAuth client.
    client: Value,
}

impl WebService {
    /// `secret`: the client secret, or the key file of the service account. The error does not contain it.
    pub fn new(http: HttpClient, server: &MailServer, sender: &Address, secret: &str) -> Result<Self, String> {
        let origin = |usual: &str| match &*server.host {
            "" => format!("https://{usual}"),
            stand_in => format!("http://{stand_in}:{}", server.port()),
        };
        let client = |authority: String, (id, secret): (&str, &str), scope: &str, more: &[(&'static str, &str)]| {
            let usual = [
                ("authority", Value::from(authority)),
                ("endpoints", Value::object([("token", Value::from("/token"))])),
                ("client", Value::object([("id", Value::from(id)), ("secret", Value::from(secret))])),
                ("scopes", Value::array(vec![Value::from(scope)])),
            ];
            Value::object(usual.into_iter().chain(more.iter().map(|(key, text)| (*key, Value::from(*text)))))
        };
        let (is_google, sender) = (server.provider == MailProvider::Google, sender.to_string());
        let (url, client) = if is_google {
            let (account, key) = service_account(secret)?;
            let grant = [("grant", "urn:ietf:params:oauth:grant-type:jwt-bearer"), ("username", &*sender)];
            let client = client(origin("oauth2.googleapis.com"), (&account, &key), "https://www.googleapis.com/auth/gmail.send", &grant);
            (format!("{}/gmail/v1/users/me/messages/send", origin("gmail.googleapis.com")), client)
        } else {
            let [tenant, id] = [&server.tenant, &server.user].map(|text| text.as_deref().unwrap_or_default());
            let authority = format!("{}/{tenant}/oauth2/v2.0", origin("login.microsoftonline.com"));
            let mailbox: String = form_urlencoded::byte_serialize(sender.as_bytes()).collect();
            let client = client(authority, (id, secret.trim()), "https://graph.microsoft.com/.default", &[]);
            (format!("{}/v1.0/users/{mailbox}/sendMail", origin("graph.microsoft.com")), client)
        };
        Ok(Self { http, is_google, url, client })
    }

    /// A single recipient is in the headers of `message` already.
    pub async fn send(&self, recipients: &[Address], message: &[u8], until: Instant) -> Result<String, Failure> {
        let hidden = match recipients {
            [_] => String::new(),
            all => format!("Bcc: {}\r\n", all.iter().map(Address::to_string).collect::<Vec<_>>().join(",\r\n ")),
        };
        let message = [hidden.as_bytes(), message].concat();
        let body = match self.is_google {
            true => ("application/json", Value::object([("raw", Value::from(BASE64_URL.encode(message)))]).to_json()),
            false => ("text/plain", BASE64.encode(message)),
        };
        let login = Authentication { scheme: AuthenticationScheme::OAuth2, credentials: Credentials::Inline(self.client.clone()) };
        match self.http.post_as(&login, &self.url, body, until).await {
            Ok(exchange) if exchange.answer.is_success() => {
                Ok("accepted; a mailbox that refuses it later reports that to the sender".into())
            }
            Ok(exchange) => Err(self.refusal(&exchange)),
            Err(ExchangeError::Refused(problem)) => Err(self.permanent(problem.status, &[], problem.detail.as_deref().unwrap_or_default())),
            Err(error) => Err(Failure::temporary(error.problem().detail.as_deref().unwrap_or_default())),
        }
    }

    fn refusal(&self, Exchange { answer, excerpt, retry_after_ms, .. }: &Exchange) -> Failure {
        let (status, reasons) = (answer.status, reasons::in_response(&answer.body));
        let said = if matches!(status, 401 | 403) { reasons.join(", ") } else { excerpt.clone() };
        let cause = format!("the service responded with {status}: {said}");
        let cause = cause.trim_end_matches([':', ' ']);
        let is_deferral =
            matches!(status, 423 | 429 | 509) || retry_after_ms.is_some() || reasons.iter().copied().any(reasons::asks_to_wait);
        if is_deferral || matches!(status, 408 | 500..) {
            return Failure { is_deferral, pause: Duration::from_millis(retry_after_ms.unwrap_or(0)), ..Failure::temporary(cause) };
        }
        self.permanent(status.into(), &reasons, cause)
    }

    fn permanent(&self, status: i64, reasons: &[&str], cause: &str) -> Failure {
        let remedy = match (status, self.is_google) {
            _ if reasons.contains(&"ErrorQuotaExceeded") => "the mailbox of the sender is full; delete its sent mail",
            _ if reasons.contains(&"domainPolicy") => "an administrator of the domain must allow access to Gmail for this application",
            _ if reasons.contains(&"failedPrecondition") => "the sender must be a user of the domain who has Gmail",
            (401, false) => "check the tenant and the application id, and that the client secret has not expired",
            (403, false) => "the application needs the permission Mail.Send for the mailbox of the sender",
            (404, false) => "the sender must be a mailbox of this tenant",
            (401, true) => "the sender must be a user of the domain, and the service account needs domain-wide delegation for gmail.send",
            (403, true) => "enable the Gmail API in the project of the service account",
            _ => return Failure { may_be_about_recipient: true, ..Failure::permanent(cause) },
        };
        Failure::permanent(&format!("{cause}; {remedy}"))
    }
}

/// The address and the private key. The addresses of servers in the file are not used.
pub(super) fn service_account(key_file: &str) -> Result<(String, String), String> {
    let file = Value::from_json(key_file).unwrap_or_default();
    let text = |key: &str| file.get(key).and_then(Value::as_str).map(str::to_owned);
    let problem = "this is not the key of a service account; enter the whole JSON file, with `client_email` and `private_key`";
    text("client_email").zip(text("private_key")).ok_or_else(|| problem.into())
}
