//! Hands a message to an SMTP server.

use super::failure::{Failure, configuration};
use super::reasons::{self, Limited};
use lettre::address::Envelope;
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, Tls, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use lettre::transport::smtp::{AsyncSmtpTransportBuilder, Error};
use lettre::{AsyncSmtpTransport, AsyncTransport, Tokio1Executor};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{MailEncryption, MailServer};
use std::time::Duration;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);
/// Replies that are about the session or the login, and would be the same for every recipient.
const ABOUT_SESSION: [u16; 8] = [421, 432, 454, 521, 530, 534, 535, 538];
/// A part of an error, and what to do about it.
const REMEDIES: [(&str, &str); 9] = [
    ("STARTTLS is not supported", "choose the port and the encryption that the provider of the server names"),
    ("Connection refused", "check the name of the server and its port"),
    ("failed to lookup address", "check the name of the server"),
    ("5.7.139", "Microsoft 365 does not accept this password over SMTP; choose the provider Microsoft 365"),
    ("Application-specific password", "enter an app password, or choose the provider Google Workspace"),
    ("UnknownIssuer", "if your own authority has issued the certificate of the server, enter the certificate of that authority"),
    ("CaUsedAsEndEntity", "the server presents the certificate of an authority; issue one for the server itself"),
    ("InvalidContentType", "the server does not speak TLS from the first byte on this port; choose STARTTLS"),
    ("No compatible authentication", "the server offers neither PLAIN nor LOGIN; if it needs no login, remove the user name"),
];
/// How lettre begins an error without a reply code, and what that means.
const KINDS: [(&str, &str); 5] = [
    ("internal client error", "the mail server lacks a feature that is needed"),
    ("response error", "the response is not that of a mail server"),
    ("network error", "the connection to the mail server was lost"),
    ("Connection error", "cannot connect to the mail server"),
    ("tls error", "cannot encrypt the connection to the mail server"),
];

type Connector = AsyncSmtpTransport<Tokio1Executor>;

#[derive(Clone)]
pub(super) struct Smtp(Connector);

impl Smtp {
    /// The gateway greets the server with the path of `url`, otherwise with `domain`: relays refuse the address of a loopback interface.
    pub fn of_url(url: &str, domain: &str, login: Option<Credentials>) -> Result<Self, Problem> {
        let builder = Connector::from_url(url).map_err(|error| configuration(format!("`server` in [notify.mail]: {error}")))?;
        let url = reqwest::Url::parse(url).ok();
        let path = url.as_ref().map(|url| url.path().trim_matches('/')).filter(|path| !path.is_empty());
        Ok(Self::build(builder, path.unwrap_or(domain), login))
    }

    pub fn of_mesh(server: &MailServer, domain: &str, password: Option<String>) -> Result<Self, Problem> {
        let parameters = || tls(server).map_err(|error| configuration(format!("cannot set up TLS for the mail server: {error}")));
        let tls = match server.encryption {
            MailEncryption::Starttls => Tls::Required(parameters()?),
            MailEncryption::Tls => Tls::Wrapper(parameters()?),
            MailEncryption::None => Tls::None,
        };
        let builder = Connector::builder_dangerous(&*server.host).port(server.port()).tls(tls);
        let login = server.user.as_deref().zip(password).map(|(user, password)| Credentials::new(user.into(), password));
        Ok(Self::build(builder, server.greeting.as_deref().unwrap_or(domain), login))
    }

    fn build(builder: AsyncSmtpTransportBuilder, greeting: &str, login: Option<Credentials>) -> Self {
        let builder = builder.hello_name(ClientId::Domain(greeting.into())).timeout(Some(CONNECT_TIMEOUT));
        Self(login.into_iter().fold(builder, |builder, login| builder.credentials(login)).build())
    }

    /// Returns the response of the server: `250 2.0.0 queued as 4F2A`.
    pub async fn send(&self, envelope: &Envelope, message: &[u8]) -> Result<String, Failure> {
        let response = self.0.send_raw(envelope, message).await.map_err(|error| failure(&error))?;
        Ok(format!("{} {}", response.code(), response.message().collect::<Vec<_>>().join(" ")))
    }
}

pub(super) fn tls(server: &MailServer) -> Result<TlsParameters, Error> {
    let mut builder = TlsParameters::builder(server.host.to_string());
    if let Some(pem) = &server.certificate_authority {
        builder = builder.add_root_certificate(Certificate::from_pem(pem.as_bytes())?);
    }
    builder.build()
}

fn failure(error: &Error) -> Failure {
    let cause = explain(&error.to_string());
    // The client refuses an address outside of ASCII by itself if the server does not support those.
    let is_foreign = error.is_client() && cause.contains("non-ascii");
    let is_reply = error.status().is_some_and(|code| !ABOUT_SESSION.contains(&u16::from(code)));
    if let Some(limited) = reasons::of_smtp(&cause)
        && error.is_permanent()
    {
        return Failure { may_be_about_recipient: limited == Limited::Recipient, is_deferral: true, ..Failure::temporary(&cause) };
    }
    let failure = if error.is_permanent() || is_foreign { Failure::permanent(&cause) } else { Failure::temporary(&cause) };
    Failure { may_be_about_recipient: is_reply || is_foreign, is_deferral: error.is_transient(), ..failure }
}

fn explain(error: &str) -> String {
    let cause = KINDS.iter().find_map(|(start, meaning)| Some(format!("{meaning}{}", error.strip_prefix(*start)?)));
    let remedy = REMEDIES.iter().find(|(part, _)| error.contains(part)).map(|(_, remedy)| format!("; {remedy}"));
    cause.unwrap_or_else(|| error.to_owned()) + &remedy.unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_has_its_meaning_and_its_remedy() {
        let text = explain("internal client error: STARTTLS is not supported on this server");
        assert!(text.starts_with("the mail server lacks") && text.contains("this server; choose the port"), "{text}");
        assert_eq!(explain("permanent error (550): no such user"), "permanent error (550): no such user");
    }
}
