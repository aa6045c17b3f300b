//! Mail through relays and services. The services are played here, after their API references.

use super::Browser;
use crate::PROGRAM;
use axum::http::{HeaderMap, StatusCode, Uri};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE, URL_SAFE_NO_PAD};
use parking_lot::Mutex;
use serde_json::{Value, json};
use spalla_api::systems::mail::SetMailServer;
use spalla_systems::mail::{Letter, Mailer, Outbox, ServerInFile, ServerInForce};
use spalla_systems::secrets::SecretFolder;
use spalla_tests::smtp_server::SmtpServer;
use spalla_tests::{Api, Mesh, until};
use std::sync::Arc;
use tokio::net::{TcpListener, TcpStream};

const PAGE: &str = "/settings/mail";
const RESOURCES: &str = "
{ kind: person, id: olga, roles: [ operator ] }
---
document: { dsl: '1.0.3', namespace: it, name: mail, version: '1.0.0' }
do:
  - send: { call: notify.send, with: { to: 'role:night', template: door-forced, data: { text: Tür in München } } }
";

async fn start() -> (Mesh, Browser) {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    mesh.nodes[0].api.declare(RESOURCES).await;
    let olga = Browser::log_in(&mesh.nodes[0].api, "olga").await;
    (mesh, olga)
}

async fn notify(api: &Api, addresses: impl IntoIterator<Item = String>) -> Value {
    let person = |id| json!({ "kind": "person", "id": id, "roles": ["night"] }).to_string();
    api.declare(&addresses.into_iter().map(person).collect::<Vec<_>>().join("\n---\n")).await;
    let instance = format!("/instances/{}", api.start_flow("it/mail", &json!({})).await);
    until("the flow ends", async || Some(api.try_get(&instance).await?.data()["output"].clone()).filter(Value::is_object)).await
}

async fn test_answer(api: &Api, to: &str) -> String {
    api.post("/mail/test", &json!({ "to": to })).await.data()["answer"].as_str().expect("an answer").to_owned()
}

/// TLS in front of `server`. Returns its port and the certificate of its authority.
async fn with_tls(server: u16) -> (String, String) {
    let mut authority = rcgen::CertificateParams::default();
    authority.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    authority.distinguished_name.push(rcgen::DnType::CommonName, "Own authority");
    let [own_key, key] = [(); 2].map(|()| rcgen::KeyPair::generate().expect("a key"));
    let authority = rcgen::CertifiedIssuer::self_signed(authority, own_key).expect("an authority");
    let issued = rcgen::CertificateParams::new(["127.0.0.1".to_owned()]).and_then(|own| own.signed_by(&key, &authority)).expect("issued");
    spalla_broker::tls::install_provider();
    let key = rustls::pki_types::PrivateKeyDer::Pkcs8(key.serialize_der().into());
    let config = rustls::ServerConfig::builder_with_provider(spalla_broker::tls::provider())
        .with_safe_default_protocol_versions()
        .expect("versions")
        .with_no_client_auth()
        .with_single_cert(vec![issued.der().clone()], key)
        .expect("TLS");
    let (acceptor, listener) = (tokio_rustls::TlsAcceptor::from(Arc::new(config)), TcpListener::bind("127.0.0.1:0").await.expect("a port"));
    let port = listener.local_addr().expect("an address").port();
    tokio::spawn(async move {
        while let Ok((socket, _)) = listener.accept().await {
            let accepted = acceptor.accept(socket);
            tokio::spawn(async move {
                tokio::io::copy_bidirectional(&mut accepted.await?, &mut TcpStream::connect(("127.0.0.1", server)).await?).await
            });
        }
    });
    (port.to_string(), authority.pem())
}

#[tokio::test]
async fn a_relay_with_its_own_authority_gets_valid_mail_and_a_deferred_recipient_delays_no_one() {
    let ((_mesh, olga), server) = (start().await, SmtpServer::start(None).await);
    let (port, authority) = with_tls(server.port).await;
    let save = async |more: &[(&str, &str)]| {
        let relay = [("host", "127.0.0.1"), ("port", &*port), ("encryption", "tls"), ("sender", "Tür <tor@bücher.example>"), ("user", "u")];
        olga.submit(PAGE, PAGE, &[&relay[..], more].concat()).await.location.ends_with("done=mail-saved")
    };
    assert!(save(&[("password", "p")]).await);
    assert!(test_answer(&olga.api, "a@example.com").await.contains("enter the certificate of that authority"));
    assert!(olga.page(PAGE).await.contains("The last message could not be sent"));
    assert!(!save(&[("certificate_authority", &authority)]).await, "another authority needs the password again");
    assert!(save(&[("certificate_authority", &authority), ("password", "p")]).await);

    server.defer(Some("full@example.com"));
    let output = notify(&olga.api, ["full@example.com", "j@müller.example", "zoë@example.com"].map(String::from)).await;
    assert_eq!(json!([output["delivered"], output["reached"], output["notReached"]]), json!([false, 1, 2]), "{output}");
    let message = server.message_to("j@xn--mller-kva.example").await;
    for header in ["MIME-Version: 1.0", "Auto-Submitted: auto-generated", "<tor@xn--bcher-kva.example>"] {
        assert!(message.is_ascii() && message.contains(header), "{header}: {message}");
    }
    assert!(test_answer(&olga.api, "zoë@example.com").await.contains("SMTPUTF8"));
    let page = olga.page(PAGE).await;
    assert!(page.contains("1 × full@example.com") && page.contains("mailbox is full") && !page.contains("zoë"), "{page}");
    assert!(!page.contains("could not be sent"), "one recipient is no outage: {page}");
    server.defer(None);
    server.message_to("full@example.com").await;
    a_deferred_invitation_leaves_no_warning_after_its_cancellation(&olga.api, &server).await;
}

async fn a_deferred_invitation_leaves_no_warning_after_its_cancellation(api: &Api, server: &SmtpServer) {
    for flow in ["flows/visitor.yaml", "flows/invitation.yaml"] {
        api.declare(&std::fs::read_to_string(spalla_tests::mesh::config_folder().join(flow)).expect("a flow")).await;
    }
    server.defer(Some("vera@example.com"));
    let now = spalla_broker::clock::wall_now();
    let visit = json!({ "site": "hq", "visitor": { "name": "Vera", "email": "vera@example.com" }, "host": "olga",
        "from": now.to_rfc3339(), "until": now.plus(3_600_000).to_rfc3339() });
    let address = format!("/visits/{}", api.post("/visits", &visit).await.data()["id"].as_str().expect("an id"));
    until("the invitation is deferred", async || server.has_deferred().then_some(())).await;
    server.defer(None);
    api.post(&format!("{address}/cancel"), &json!({})).await;
    let finished = "/instances?status=finished&flow=spalla/invitation";
    until("both messages are handled", async || api.try_get(finished).await.filter(|found| found.body["total"] == 2)).await;
    assert!(server.message_to("vera@example.com").await.contains("CANCEL"));
    assert_eq!(api.get(&address).await.data()["journey"]["message_failed"], false);
}

#[derive(Default)]
struct Service {
    token_requests: Vec<String>,
    messages: Vec<String>,
    /// The status of the next message.
    trouble: Option<StatusCode>,
}

impl Service {
    fn answer(&mut self, path: &str, headers: &HeaderMap, body: String) -> (StatusCode, String) {
        if ["/token", "/acme.example/oauth2/v2.0/token"].contains(&path) {
            if body.contains("client_secret=expired") {
                return (StatusCode::UNAUTHORIZED, json!({ "error": "invalid_client" }).to_string());
            }
            self.token_requests.push(body);
            return (StatusCode::OK, json!({ "access_token": "granted", "expires_in": 3599 }).to_string());
        }
        assert_eq!(headers["authorization"], "Bearer granted");
        if let Some(status) = self.trouble.take() {
            return (status, "{}".into());
        }
        let raw = || serde_json::from_str::<Value>(&body).expect("JSON")["raw"].as_str().expect("a text").to_owned();
        let (status, message) = match (path, headers["content-type"].as_bytes()) {
            ("/v1.0/users/door%40acme.example/sendMail", b"text/plain") => (StatusCode::ACCEPTED, STANDARD.decode(&body)),
            ("/gmail/v1/users/me/messages/send", b"application/json") => (StatusCode::OK, URL_SAFE.decode(raw())),
            _ => return (StatusCode::NOT_FOUND, "{}".into()),
        };
        self.messages.push(String::from_utf8(message.expect("Base64")).expect("UTF-8"));
        (status, String::new())
    }
}

#[tokio::test]
async fn microsoft_and_google_get_mail_with_a_token_and_their_errors_name_the_remedy() {
    let ((_mesh, olga), service) = (start().await, Arc::<Mutex<Service>>::default());
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let (port, shared) = (listener.local_addr().expect("an address").port(), service.clone());
    let answer = move |uri: Uri, headers: HeaderMap, body: String| std::future::ready(shared.lock().answer(uri.path(), &headers, body));
    tokio::spawn(axum::serve(listener, axum::Router::new().fallback(answer)).into_future());
    let key = json!({ "client_email": "spalla@project.example", "private_key": include_str!("mail_key.pem") }).to_string();
    let providers = [
        ("google", "key_file", "{}", "key of a service account", &*key),
        ("microsoft", "client_secret", "0a1b2c3d-0000-1111-2222-0a1b2c3d4e5f", "enter its value", "s3cret"),
    ];
    for (provider, field, mistake, remedy, secret) in providers {
        let save = async |secret: &str| {
            let fields = [("provider", provider), ("sender", "door@acme.example"), ("tenant", "acme.example"), ("application", "app")];
            olga.submit(PAGE, PAGE, &[&fields[..], &[(field, secret)]].concat()).await
        };
        assert!(save(mistake).await.text.contains(remedy));
        assert!(save(secret).await.location.ends_with("done=mail-saved"));
        use_stand_in(&olga.api, port, secret).await;

        let output = notify(&olga.api, (0..30).map(|number| format!("p{number}@müller.example"))).await;
        assert_eq!(json!([output["delivered"], output["reached"]]), json!([true, 30]), "{output}");
        let message = service.lock().messages.pop().expect("a message");
        assert!(message.starts_with("Bcc: ") && message.matches("@xn--mller-kva.example").count() == 30, "{message}");
        // Exchange garbles bare line feeds and 8-bit parts.
        assert!(message.contains("\r\nTo: door@acme.example\r\n") && message.is_ascii() && !message.replace("\r\n", "").contains('\n'));
        for (status, expected) in [(401, "accepted;"), (429, "429"), (403, if provider == "google" { "Gmail API" } else { "Mail.Send" })] {
            service.lock().trouble = StatusCode::from_u16(status).ok();
            let answer = test_answer(&olga.api, "a@example.com").await;
            assert!(answer.contains(expected), "{answer}");
        }
    }
    let [google, _, microsoft, _] = &service.lock().token_requests.clone()[..] else { panic!("a token is kept until it is rejected") };
    let claims = URL_SAFE_NO_PAD.decode(google.split('.').nth(1).expect("a JWT")).expect("Base64");
    let claims: Value = serde_json::from_slice(&claims).expect("claims");
    assert_eq!([&claims["sub"], &claims["scope"]], ["door@acme.example", "https://www.googleapis.com/auth/gmail.send"]);
    assert!(["graph.microsoft.com%2F.default", "client_id=app", "client_secret=s3cret"].iter().all(|part| microsoft.contains(part)));
    use_stand_in(&olga.api, port, "expired").await;
    assert!(test_answer(&olga.api, "a@example.com").await.contains("has not expired"));
}

/// Keeps what the form has saved, and sends to this port instead of the vendor.
async fn use_stand_in(api: &Api, port: u16, secret: &str) {
    let mut server = api.get("/mail").await.data()["server"].clone();
    assert_eq!(server.as_object_mut().and_then(|fields| fields.remove("has_password")), Some(json!(true)));
    (server["host"], server["port"], server["password"]) = (json!("127.0.0.1"), json!(port), json!(secret));
    api.call(SetMailServer { body: serde_json::from_value(server).expect("settings") }).await.expect("saved");
}

#[tokio::test]
async fn a_letter_is_repeated_only_while_it_is_current() {
    let is_sent = async |is_current: bool| {
        let server = SmtpServer::start(None).await;
        let file = ServerInFile { server: format!("smtp://127.0.0.1:{}", server.port), from: "door@example.com".into(), login: None };
        let mailer = Mailer::new(ServerInForce::File(file), SecretFolder::default(), Outbox::default());
        let letter = Letter { subject: "Invitation".into(), text: "Welcome".into(), ..Letter::default() };
        let deadline = tokio::time::Instant::now() + std::time::Duration::from_secs(60);
        server.defer(Some("vera@example.com"));
        let meanwhile = || {
            server.defer(None);
            is_current
        };
        mailer.send_letter("1", "vera@example.com".parse().expect("an address"), &letter, deadline, meanwhile).await.is_ok()
    };
    assert_eq!(tokio::join!(is_sent(true), is_sent(false)), (true, false));
}
