//! Each provider meets each trouble, and sends each of its errors. What can pass later is queued; only a final refusal is given up.

#[path = "../../../../tests/troubles/mod.rs"]
mod suite;

use super::{Letter, Mailer, NotSent, Outbox, ServerInForce};
use crate::secrets::SecretFolder;
use spalla_shared::resource::MailServer;
use spalla_shared::value::Value;
use std::net::SocketAddr;
use std::time::Duration;
use suite::{HttpReply, Trouble};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::Instant;

const JSON: &str = "content-type: application/json\r\n";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Provider {
    Smtp,
    Google,
    Microsoft,
}

#[derive(Clone, Copy, Debug)]
enum Behaviour {
    With(Trouble),
    /// With a status and a reason.
    Refuses(u16, &'static str),
    RefusesLogin(u16, &'static str),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Ending {
    Accepted,
    Queued,
    GivenUp,
}

async fn play_smtp(stream: TcpStream, behaviour: Behaviour) -> Option<()> {
    let (mut lines, mut is_data) = (BufReader::new(stream).lines(), false);
    let greeting = match behaviour {
        Behaviour::With(Trouble::Silent) => "",
        Behaviour::With(Trouble::Busy) => "421 4.4.5 Server busy\r\n",
        _ => "220 ready\r\n",
    };
    lines.get_mut().write_all(greeting.as_bytes()).await.ok()?;
    while let Some(line) = lines.next_line().await.ok()? {
        let reply = match (&*line, behaviour) {
            (".", Behaviour::With(Trouble::RateLimited)) => "450 4.2.1 Peak SMTP relay limit exceeded".to_owned(),
            (".", Behaviour::Refuses(code, reason)) => format!("{code} {reason}"),
            (".", Behaviour::With(Trouble::ClosedWhileIdle)) => return lines.get_mut().write_all(b"250 queued\r\n").await.ok(),
            _ if is_data => continue,
            ("DATA", _) => "354 go on".into(),
            _ => "250 ok".into(),
        };
        is_data = line == "DATA";
        lines.get_mut().write_all(format!("{reply}\r\n").as_bytes()).await.ok()?;
    }
    Some(())
}

fn play_service(provider: Provider, behaviour: Behaviour, path: &str) -> HttpReply {
    let error = |status: u16, reason: &str| {
        let body = match provider {
            Provider::Google => format!(r#"{{"error": {{"code": {status}, "errors": [{{"reason": "{reason}"}}]}}}}"#),
            _ => format!(r#"{{"error": {{"code": "generalException", "innerError": {{"code": "{reason}"}}}}}}"#),
        };
        HttpReply::With(status, JSON, body.into())
    };
    match behaviour {
        Behaviour::With(Trouble::Silent) => HttpReply::Never,
        Behaviour::RefusesLogin(status, code) => HttpReply::With(status, JSON, format!(r#"{{"error": "{code}"}}"#).into()),
        _ if path.ends_with("/token") => HttpReply::With(200, JSON, br#"{"access_token": "granted"}"#.into()),
        Behaviour::With(Trouble::Busy) => HttpReply::With(503, "retry-after: 30\r\n", Vec::new()),
        Behaviour::With(Trouble::RateLimited) => HttpReply::With(429, "", Vec::new()),
        Behaviour::With(Trouble::ClosedWhileIdle) => HttpReply::With(202, "", Vec::new()),
        Behaviour::With(Trouble::NeverDone) => HttpReply::Never,
        Behaviour::Refuses(status, reason) => error(status, reason),
    }
}

async fn mailer(provider: Provider, behaviour: Behaviour, outbox: &Outbox) -> Mailer {
    let address: SocketAddr = match provider {
        Provider::Smtp => suite::serve(move |stream| play_smtp(stream, behaviour)).await,
        _ => suite::serve_http(move |path, _| play_service(provider, behaviour, path)).await,
    };
    let key = include_str!("../../../../tests/it/pages/mail_key.pem");
    let key_file = Value::object([("client_email", Value::from("spalla@project.example")), ("private_key", Value::from(key))]).to_json();
    let (name, port) = (format!("{provider:?}").to_lowercase(), address.port());
    let server =
        format!(r#"{{"provider": "{name}", "host": "127.0.0.1", "port": {port}, "encryption": "none", "sender": "desk@example.com"}}"#);
    let mut server: MailServer = serde_json::from_str(&server).unwrap();
    if provider == Provider::Microsoft {
        (server.tenant, server.user) = (Some("example.com".into()), Some("app".into()));
    }
    Mailer::new(ServerInForce::Mesh { server, password: Some(Ok(key_file)) }, SecretFolder::default(), outbox.clone())
}

async fn send(mailer: &Mailer) -> Ending {
    let until = Instant::now() + Duration::from_secs(20);
    match mailer.send_or_queue("1", "vera@example.com".parse().unwrap(), &Letter::default(), until).await {
        Ok(_) => Ending::Accepted,
        Err(NotSent { is_queued: true, .. }) => Ending::Queued,
        Err(_) => Ending::GivenUp,
    }
}

#[tokio::test(start_paused = true)]
async fn every_provider_meets_every_trouble() {
    suite::pace(Duration::from_millis(5));
    let outbox = Outbox::default();
    for provider in [Provider::Smtp, Provider::Google, Provider::Microsoft] {
        for trouble in Trouble::ALL {
            let expected = match trouble {
                Trouble::Silent | Trouble::Busy | Trouble::RateLimited | Trouble::NeverDone => Ending::Queued,
                Trouble::ClosedWhileIdle => Ending::Accepted,
            };
            let mailer = mailer(provider, Behaviour::With(trouble), &outbox).await;
            assert_eq!([send(&mailer).await, send(&mailer).await], [expected; 2], "{provider:?} {trouble:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_reason_of_the_provider_decides_whether_an_error_is_final() {
    use Behaviour::{Refuses, RefusesLogin};
    use Ending::{GivenUp, Queued};
    use Provider::{Google, Microsoft, Smtp};
    suite::pace(Duration::from_millis(5));
    let outbox = Outbox::default();
    for (provider, behaviour, expected) in [
        (Google, Refuses(400, "badRequest"), GivenUp),
        (Google, Refuses(400, "failedPrecondition"), GivenUp),
        (Google, Refuses(401, "authError"), GivenUp),
        (Google, Refuses(403, "accessNotConfigured"), GivenUp),
        (Google, Refuses(403, "domainPolicy"), GivenUp),
        (Google, Refuses(403, "insufficientPermissions"), GivenUp),
        (Google, Refuses(403, "dailyLimitExceeded"), Queued),
        (Google, Refuses(403, "rateLimitExceeded"), Queued),
        (Google, Refuses(403, "userRateLimitExceeded"), Queued),
        (Google, Refuses(403, "concurrentLimitExceeded"), Queued),
        (Google, Refuses(500, "backendError"), Queued),
        (Google, RefusesLogin(400, "invalid_grant"), GivenUp),
        (Google, RefusesLogin(400, "internal_failure"), Queued),
        (Microsoft, Refuses(400, "ErrorInvalidRecipients"), GivenUp),
        (Microsoft, Refuses(403, "ErrorAccessDenied"), GivenUp),
        (Microsoft, Refuses(403, "ErrorQuotaExceeded"), GivenUp),
        (Microsoft, Refuses(403, "ErrorExceededMessageLimit"), Queued),
        (Microsoft, Refuses(403, "activityLimitReached"), Queued),
        (Microsoft, Refuses(404, "itemNotFound"), GivenUp),
        (Microsoft, Refuses(404, "ErrorMailboxMoveInProgress"), Queued),
        (Microsoft, Refuses(409, "ErrorIrresolvableConflict"), Queued),
        (Microsoft, Refuses(423, "lockMismatch"), Queued),
        (Microsoft, RefusesLogin(401, "invalid_client"), GivenUp),
        (Microsoft, RefusesLogin(400, "temporarily_unavailable"), Queued),
        (Smtp, Refuses(550, "5.1.1 no such user"), GivenUp),
        (Smtp, Refuses(550, "5.4.1 Recipient address rejected: Access denied"), GivenUp),
        (Smtp, Refuses(552, "5.3.4 message too large"), GivenUp),
        (Smtp, Refuses(554, "5.2.0 STOREDRV.Submission.Exception:SendAsDeniedException"), GivenUp),
        (Smtp, Refuses(554, "5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException"), Queued),
        (Smtp, Refuses(550, "5.4.5 Daily user sending limit exceeded"), Queued),
        (Smtp, Refuses(550, "5.7.1 Daily SMTP relay limit exceeded for customer"), Queued),
        (Smtp, Refuses(552, "5.2.2 mailbox full"), Queued),
    ] {
        assert_eq!(send(&mailer(provider, behaviour, &outbox).await).await, expected, "{provider:?} {behaviour:?}");
    }
}
