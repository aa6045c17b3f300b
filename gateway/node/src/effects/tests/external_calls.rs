//! Tests HTTP calls, notifications and credentials against a local TCP server.

use super::*;
use crate::auth::work_item_link::WorkItemLink;
use spalla_engine::state::credential::Credential;
use spalla_engine::state::effect::HttpRequest;
use spalla_engine::state::identity::SigningKey;
use spalla_engine::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::flow::plan::{Authentication, AuthenticationScheme, Credentials, HttpOutput};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Answers each connection with the next reply and passes the requests to the returned channel.
pub(super) async fn serve(replies: Vec<&'static str>) -> (String, mpsc::UnboundedReceiver<String>) {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    let (sender, requests) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        for reply in replies {
            let (mut socket, _) = listener.accept().await.unwrap();
            let mut request = Vec::new();
            let mut piece = [0; 4096];
            loop {
                let read = socket.read(&mut piece).await.unwrap();
                request.extend_from_slice(&piece[..read]);
                let text = String::from_utf8_lossy(&request);
                let whole = text.split_once("\r\n\r\n").is_some_and(|(head, body)| {
                    let length = head.lines().find_map(|line| line.to_ascii_lowercase().strip_prefix("content-length: ")?.parse().ok());
                    body.len() >= length.unwrap_or(0)
                });
                if whole || read == 0 {
                    break;
                }
            }
            let _ = sender.send(String::from_utf8_lossy(&request).into_owned());
            socket.write_all(reply.as_bytes()).await.unwrap();
        }
    });
    (address, requests)
}

pub(super) fn secret(scheme: AuthenticationScheme, name: &str) -> Authentication<Value> {
    Authentication { scheme, credentials: Credentials::Secret(name.into()) }
}

pub(super) fn inline(scheme: AuthenticationScheme, properties: &str) -> Authentication<Value> {
    Authentication { scheme, credentials: Credentials::Inline(Value::from_json(properties).unwrap()) }
}

/// A folder with secrets for this machine.
pub(super) fn secret_folder(secrets: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, keys) in secrets {
        std::fs::write(folder.path().join(name), format!("hosts: [ 127.0.0.1 ]\n{keys}\n")).unwrap();
    }
    folder
}

pub(super) fn http(method: &str, uri: String, output: HttpOutput) -> HttpRequest {
    HttpRequest {
        method: method.into(),
        uri: uri.into(),
        query: vec![("plate".into(), "AB 1&2".into())],
        headers: vec![("x-site".into(), "hq".into())],
        body: Some(Value::object([("n", Value::Int(1))])),
        authentication: Some(secret(AuthenticationScheme::Bearer, "erp")),
        output,
        redirect: false,
        opens: false,
    }
}

#[tokio::test]
async fn an_http_call_has_its_key_and_secret_and_is_retried_after_a_broken_connection() {
    let folder = secret_folder(&[("erp", "token: s3cret")]);
    // The first connection is closed without an answer.
    let reply = "HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: 11\r\nconnection: close\r\n\r\n{\"ok\":true}";
    let (address, mut requests) = serve(vec!["", reply]).await;
    let group = LocalGroup::new(1, &[]);
    let _gateway = Gateway::start_with(&group, 1, SecretFolder::new(Some(folder.path().into())), None);
    let request = http("delete", format!("{address}/orders"), HttpOutput::Response);
    let id = group.open_effect(EffectClass::Neutral, 10_000, Request::Http(request));
    let Outcome::Done { output } = outcome_of(&group, id).await else { panic!() };
    assert_eq!(output.get("content"), Some(&Value::object([("ok", Value::Bool(true))])));
    assert_eq!(output.get("statusCode"), Some(&Value::Int(200)));
    assert!(!output.to_json().contains("s3cret"), "a secret never enters the log");
    let (first, second) = (requests.recv().await.unwrap(), requests.recv().await.unwrap());
    assert_eq!(first, second, "the same call");
    assert!(second.starts_with("DELETE /orders?plate=AB+1%262 HTTP/1.1"), "{second}");
    assert!(second.contains(&format!("idempotency-key: mesh.{id}")) && second.contains("authorization: Bearer s3cret"), "{second}");
    assert!(second.ends_with("{\"n\":1}"), "{second}");
}

/// Small relays act on the request and close the connection without a response.
#[tokio::test]
async fn request_that_may_have_opened_a_door_is_not_repeated() {
    for (method, opens, expected) in [("post", false, "communication"), ("get", true, "unknown")] {
        let (address, mut requests) = serve(vec!["", OK]).await;
        let group = LocalGroup::new(1, &[]);
        let _gateway = Gateway::start_with(&group, 1, SecretFolder::new(None), None);
        let request = HttpRequest { opens, authentication: None, ..http(method, format!("{address}/door/open"), HttpOutput::Content) };
        let class = if opens { EffectClass::Opening } else { EffectClass::Neutral };
        let id = group.open_effect(class, 5_000, Request::Http(request));
        let outcome = match outcome_of(&group, id).await {
            Outcome::Unknown { .. } => "unknown".to_owned(),
            Outcome::Failed { problem } => problem.title.to_string(),
            Outcome::Done { .. } => "done".to_owned(),
        };
        assert_eq!(outcome, expected, "{method}");
        assert!(requests.recv().await.is_some() && requests.try_recv().is_err(), "{method}: one request");
    }
}

#[tokio::test]
async fn what_the_other_side_does_wrong_is_a_problem_with_its_status() {
    let (address, _requests) = serve(vec![
        "HTTP/1.1 503 Service Unavailable\r\ncontent-length: 0\r\nconnection: close\r\n\r\n",
        "HTTP/1.1 200 OK\r\ncontent-length: 70000\r\nconnection: close\r\n\r\n",
        "HTTP/1.1 302 Found\r\nlocation: /x\r\ncontent-length: 0\r\nconnection: close\r\n\r\n",
    ])
    .await;
    let group = LocalGroup::new(1, &[]);
    let gateway = Gateway::start(&group, 1);
    for (expected, deadline_ms) in [(503, 10_000), (408, 1_000), (302, 10_000)] {
        let request = HttpRequest { authentication: None, ..http("get", address.clone(), HttpOutput::Content) };
        let id = group.open_effect(EffectClass::Neutral, deadline_ms, Request::Http(request));
        let Outcome::Failed { problem } = outcome_of(&group, id).await else { panic!() };
        // The second body never arrives: the deadline ends the call.
        assert!(problem.status == expected || (expected == 408 && problem.status == 502), "{problem:?}");
    }
    // Without a secrets folder the call fails as an authentication problem and sends nothing.
    let id = group.open_effect(EffectClass::Neutral, 10_000, Request::Http(http("get", address, HttpOutput::Content)));
    assert_eq!(status(&outcome_of(&group, id).await), "authentication");
    drop(gateway);
}

pub(super) const OK: &str =
    "HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: 11\r\nconnection: close\r\n\r\n{\"ok\":true}";

pub(super) fn redirect(path: &'static str, host: &str, status: &str) -> &'static str {
    format!("HTTP/1.1 {status}\r\nlocation: {host}{path}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n").leak()
}

#[tokio::test]
async fn credentials_are_not_sent_to_another_host_after_a_redirect() {
    let folder = secret_folder(&[("erp", "token: s3cret")]);
    let (other_host, mut other_requests) = serve(vec![OK, OK]).await;
    let (address, mut requests) = serve(vec![
        redirect("/moved", "", "307 Temporary Redirect"),
        redirect("/there", &other_host, "307 Temporary Redirect"),
        redirect("/there", &other_host, "303 See Other"),
    ])
    .await;
    let group = LocalGroup::new(1, &[]);
    let _gateway = Gateway::start_with(&group, 1, SecretFolder::new(Some(folder.path().into())), None);
    let request = |redirect| HttpRequest { redirect, ..http("post", format!("{address}/orders"), HttpOutput::Content) };
    let id = group.open_effect(EffectClass::Neutral, 10_000, Request::Http(request(true)));
    assert_eq!(status(&outcome_of(&group, id).await), "done without status");
    let (first, second, third) = (requests.recv().await.unwrap(), requests.recv().await.unwrap(), other_requests.recv().await.unwrap());
    assert!(first.contains("authorization: Bearer s3cret") && first.contains("x-site: hq"), "{first}");
    assert!(second.starts_with("POST /moved") && second.contains("authorization: Bearer s3cret"), "the same host: {second}");
    assert!(third.starts_with("POST /there") && third.ends_with("{\"n\":1}"), "307 keeps method and body: {third}");
    assert!(!third.contains("authorization") && !third.contains("s3cret") && !third.contains("x-site"), "{third}");
    assert!(third.contains(&format!("idempotency-key: mesh.{id}")), "{third}");
    // 303: the redirect target is fetched with GET.
    let id = group.open_effect(EffectClass::Neutral, 10_000, Request::Http(request(true)));
    assert_eq!(status(&outcome_of(&group, id).await), "done without status");
    let fetched = other_requests.recv().await.unwrap();
    assert!(fetched.starts_with("GET /there") && fetched.ends_with("\r\n\r\n"), "{fetched}");
}

#[tokio::test]
async fn a_redirect_never_reaches_the_gateway_itself() {
    let (api, mut api_requests) = serve(vec![OK, OK]).await;
    let api_port: u16 = api.rsplit_once(':').unwrap().1.parse().unwrap();
    let by_name = format!("http://localhost:{api_port}");
    let (address, _requests) = serve(vec![redirect("/metrics", &api, "302 Found"), redirect("/metrics", &by_name, "302 Found")]).await;
    let request = HttpRequest { redirect: true, authentication: None, ..http("get", address, HttpOutput::Content) };
    let except_api = HttpClient::new(LocalCalls::ExceptPorts([api_port].into()));
    for client in [&except_api, &except_api, &HttpClient::new(LocalCalls::Refused)] {
        let until = tokio::time::Instant::now() + STEP_TIMEOUT;
        let Outcome::Failed { problem } = client.run(&request, "key", &SecretFolder::default(), until).await else { panic!() };
        assert!(problem.detail.as_ref().unwrap().contains("never allowed"), "{problem:?}");
    }
    assert!(api_requests.try_recv().is_err());
}

#[tokio::test]
async fn disallowed_and_endless_redirects_end_as_the_specification_requires() {
    let redirects: Vec<&'static str> = (0..7).map(|_| redirect("/again", "", "302 Found")).collect();
    let (address, mut requests) = serve(redirects).await;
    let group = LocalGroup::new(1, &[]);
    let _gateway = Gateway::start(&group, 1);
    let call = |redirect| {
        let request = HttpRequest { redirect, authentication: None, ..http("get", address.clone(), HttpOutput::Response) };
        group.open_effect(EffectClass::Neutral, 10_000, Request::Http(request))
    };
    let Outcome::Failed { problem } = outcome_of(&group, call(false)).await else { panic!() };
    assert_eq!((problem.status, &*problem.title), (302, "communication"));
    // After the maximum number of redirects the 3xx response itself is the result, which `redirect: true` allows.
    let Outcome::Done { output } = outcome_of(&group, call(true)).await else { panic!() };
    assert_eq!(output.get("statusCode"), Some(&Value::Int(302)));
    let mut seen = 0;
    while requests.try_recv().is_ok() {
        seen += 1;
    }
    assert_eq!(seen, 7);
}

#[tokio::test]
async fn error_responses_map_to_the_error_types_of_the_specification() {
    let reply = |status: &str| -> &'static str { format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n").leak() };
    let cases = [
        ("401 Unauthorized", "authentication"),
        ("403 Forbidden", "authorization"),
        ("404 Not Found", "communication"),
        ("500 No", "communication"),
    ];
    let (address, _requests) = serve(cases.map(|(status, _)| reply(status)).into()).await;
    let group = LocalGroup::new(1, &[]);
    let _gateway = Gateway::start(&group, 1);
    for (status, name) in cases {
        let request = HttpRequest { authentication: None, ..http("get", address.clone(), HttpOutput::Content) };
        let id = group.open_effect(EffectClass::Neutral, 5_000, Request::Http(request));
        let Outcome::Failed { problem } = outcome_of(&group, id).await else { panic!() };
        assert_eq!(&*problem.kind, format!("https://serverlessworkflow.io/spec/1.0.0/errors/{name}"));
        assert_eq!(problem.status.to_string(), status[..3]);
    }
}

#[tokio::test]
async fn an_error_response_is_quoted_unless_it_contains_a_secret_of_the_request() {
    let folder = secret_folder(&[("erp", "token: s3cret")]);
    let reply = |body: &str| -> &'static str {
        format!("HTTP/1.1 422 No\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}", body.len()).leak()
    };
    let (address, _requests) =
        serve(vec![reply("{\"plate\":\n \"is unknown\"}"), reply("who is s3cret?"), reply(&"x".repeat(5_000))]).await;
    let group = LocalGroup::new(1, &[]);
    let _gateway = Gateway::start_with(&group, 1, SecretFolder::new(Some(folder.path().into())), None);
    let plain = "the service responded with 422 Unprocessable Entity";
    let expected = [format!("{plain}: {{\"plate\": \"is unknown\"}}"), plain.to_owned(), format!("{plain}: {}", "x".repeat(256))];
    for expected in expected {
        let id = group.open_effect(EffectClass::Neutral, 5_000, Request::Http(http("get", address.clone(), HttpOutput::Content)));
        let Outcome::Failed { problem } = outcome_of(&group, id).await else { panic!() };
        assert_eq!(problem.detail.as_deref(), Some(&*expected));
    }
}

#[tokio::test]
async fn all_methods_output_formats_and_authentication_schemes_work() {
    let folder = secret_folder(&[("login", "username: ada\npassword: pw")]);
    let text = "HTTP/1.1 200 OK\r\ncontent-type: text/plain\r\nx-count: 2\r\ncontent-length: 2\r\nconnection: close\r\n\r\nhi";
    let bytes = "HTTP/1.1 201 Created\r\ncontent-length: 2\r\nconnection: close\r\n\r\nhi";
    let empty = "HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n";
    let head = "HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: 11\r\nconnection: close\r\n\r\n";
    let (address, mut requests) = serve(vec![text, bytes, empty, head, OK, OK]).await;
    let group = LocalGroup::new(1, &[]);
    let _gateway = Gateway::start_with(&group, 1, SecretFolder::new(Some(folder.path().into())), None);
    let basic = inline(AuthenticationScheme::Basic, r#"{"username": "ada", "password": "pw"}"#);
    let bearer = inline(AuthenticationScheme::Bearer, r#"{"token": "t"}"#);
    for (method, output, authentication, expected, sent) in [
        ("put", HttpOutput::Content, None, r#""hi""#, "PUT /?"),
        ("patch", HttpOutput::Raw, Some(basic), r#""aGk=""#, "authorization: Basic YWRhOnB3"),
        ("delete", HttpOutput::Content, None, "null", "DELETE /?"),
        ("head", HttpOutput::Content, Some(secret(AuthenticationScheme::Basic, "login")), "null", "authorization: Basic YWRhOnB3"),
        ("options", HttpOutput::Content, Some(bearer), r#"{"ok":true}"#, "authorization: Bearer t"),
        ("get", HttpOutput::Content, None, r#"{"ok":true}"#, "GET /?plate=AB+1%262"),
    ] {
        let body = matches!(method, "put" | "patch").then_some(Value::Int(1));
        let request = HttpRequest { authentication, body, ..http(method, address.clone(), output) };
        let id = group.open_effect(EffectClass::Neutral, 5_000, Request::Http(request));
        let outcome = outcome_of(&group, id).await;
        let Outcome::Done { output } = &outcome else { panic!("{method}: {outcome:?}") };
        assert_eq!(output.to_json(), expected, "{method}");
        let request = requests.recv().await.unwrap();
        assert!(request.contains(sent), "{method}: {request}");
    }
}

/// Captures the complete log output at the most verbose level while a call with a secret runs.
#[derive(Clone, Default)]
struct CapturedLog(Arc<parking_lot::Mutex<Vec<u8>>>);

impl std::io::Write for CapturedLog {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().extend_from_slice(bytes);
        Ok(bytes.len())
    }
    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[tokio::test]
async fn a_secret_appears_only_in_the_request() {
    const FLOW: &str = "document: { dsl: '1.0.3', namespace: test, name: fetch-orders, version: '1.0.0' }
use: { secrets: [ erp ] }
do:
  - fetch:
      call: http
      with: { method: get, endpoint: { uri: 'ADDRESS/orders', authentication: { bearer: { use: erp } } }, output: response }
      export: { as: '${ { output: $output, by: $authorization, task: $task } }' }
  - report: { raise: { error: { type: 'https://x/done', status: 400, detail: '${ $context | tojson }' } } }
";
    let captured = CapturedLog::default();
    let writer = captured.clone();
    let subscriber = tracing_subscriber::fmt().with_max_level(tracing::Level::TRACE).with_writer(move || writer.clone()).finish();
    let _guard = tracing::subscriber::set_default(subscriber);
    // With a single subscriber, tracing caches per call site whether it is enabled, as decided by the first thread that reaches it,
    // which may run another test.
    let _second = tracing::Dispatch::new(tracing_subscriber::registry());
    let folder = secret_folder(&[("erp", "token: Tr0ub4dor-and-3")]);
    let (address, mut requests) = serve(vec![OK]).await;
    let group = LocalGroup::new(1, &[]);
    let _gateway = Gateway::start_with(&group, 1, SecretFolder::new(Some(folder.path().into())), None);
    let checked = spalla_shared::flow::check(&FLOW.replace("ADDRESS", &address)).unwrap();
    let flow = spalla_shared::resource::Resource::Flow(spalla_shared::resource::FlowDocument::new(checked.document));
    let deploy = spalla_engine::declare::validation::deploy(&group.state().read(), vec![flow], "user:test".into()).unwrap();
    group.propose(deploy).await.unwrap().reply.unwrap();
    let flow = spalla_engine::command::FlowSelector { namespace: "test".into(), name: "fetch-orders".into(), version: None };
    group
        .propose(Command::StartInstance {
            flow,
            input: Value::Null,
            key: "".into(),
            by: "user:test".into(),
            on_behalf_of: None,
            reach: Default::default(),
        })
        .await
        .unwrap()
        .reply
        .unwrap();
    let done = group.logged(|command| matches!(command, Command::EffectDone { .. }).then(|| command.clone())).await;
    assert!(matches!(done, Command::EffectDone { outcome: Outcome::Done { .. }, .. }), "{done:?}");
    assert!(requests.recv().await.unwrap().contains("Bearer Tr0ub4dor-and-3"));
    let state = spalla_shared::envelope::encode(&*group.state().read());
    let log = spalla_shared::envelope::encode(&*group.log.lock());
    let records = format!("{:?}", group.records.lock());
    assert!(records.contains("secret:erp"), "the final record contains the name of the secret: {records}");
    let logged = captured.0.lock().clone();
    assert!(logged.len() > 200, "nothing was captured");
    for (name, bytes) in [("state", &state), ("log", &log), ("records", &records.into_bytes()), ("output", &logged)] {
        let text = String::from_utf8_lossy(bytes);
        assert!(!text.contains("Tr0ub4dor") && !text.contains(&base64("Tr0ub4dor-and-3")), "the secret is in the {name}");
    }
}

fn base64(text: &str) -> String {
    use ::base64::Engine;
    ::base64::engine::general_purpose::STANDARD.encode(text)
}

fn webhook(url: String, secret_file: Option<std::path::PathBuf>) -> Webhook {
    Webhook { url, secret_file }
}

#[tokio::test]
async fn notifications_are_signed_for_their_receiver() {
    let (address, mut requests) = serve(vec!["HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n"]).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("secret");
    std::fs::write(&file, base64(&"k".repeat(32))).unwrap();
    let group = LocalGroup::new(1, &[]);
    let _gateway = Gateway::start_with(&group, 1, SecretFolder::default(), Some(webhook(address, Some(file))));
    let request = Request::Notify { to: "+41 79 000 00 00".into(), via: None, template: "visit-ready".into(), data: Value::Null };
    let id = group.open_effect(EffectClass::Neutral, 5_000, request);
    assert_eq!(status(&outcome_of(&group, id).await), "done without status");
    let request = requests.recv().await.unwrap().to_lowercase();
    for header in [&format!("webhook-id: mesh-{id}\r\n"), "webhook-timestamp: ", "webhook-signature: v1,"] {
        assert!(request.contains(header), "{header} in {request}");
    }
}

#[tokio::test]
async fn notifications_reach_the_webhook_and_credentials_are_signed() {
    let (address, mut requests) = serve(vec!["HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n"]).await;
    let group = LocalGroup::new(1, &[]);
    let _gateway = Gateway::start_with(&group, 1, SecretFolder::default(), Some(webhook(address, None)));
    let request = Request::Notify { to: "role:reception".into(), via: None, template: "visit-ready".into(), data: Value::Int(1) };
    let id = group.open_effect(EffectClass::Neutral, 5_000, request);
    assert_eq!(status(&outcome_of(&group, id).await), "done without status");
    assert!(
        requests
            .recv()
            .await
            .unwrap()
            .ends_with(&format!(r#"{{"data":1,"key":"mesh.{id}","template":"visit-ready","to":"role:reception"}}"#))
    );
    let request = Request::SignCredential {
        credential: "aa".into(),
        holder: "Ada".into(),
        kind: "qr".into(),
        valid_from: Timestamp(0),
        valid_until: Timestamp(9_000),
        claims: Value::Null,
    };
    let id = group.open_effect(EffectClass::Neutral, 5_000, request);
    let Outcome::Done { output } = outcome_of(&group, id).await else { panic!() };
    assert_eq!(output.get("token"), Some(&Value::from("spalla-token-aa")), "the log does not contain the token");
}

/// Otherwise a visitor could enter the placeholder of another person's credential as their name, and receive its token.
#[tokio::test]
async fn only_the_flow_that_issued_a_credential_can_send_its_token() {
    let (address, mut requests) = serve(vec!["HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n"]).await;
    let group = LocalGroup::new(1, &[]);
    let _gateway = Gateway::start_with(&group, 1, SecretFolder::default(), Some(webhook(address, None)));
    let owner = |instance: &str| Owner::Token { instance: instance.into(), token: 0, generation: 1 };
    let credential = Credential {
        id: "0123456789abcdef".into(),
        owner: owner("visit"),
        holder: "vera".into(),
        kind: "qr".into(),
        valid_from: Timestamp(0),
        valid_until: Timestamp(9_000),
        claims: Value::Null,
        revoked_at: None,
    };
    group.change(|state| state.credentials.insert(credential.id.clone(), credential));
    let notify = |instance: &str| {
        let data = Value::object([("text", Value::from("Your code: spalla-token-0123456789abcdef. Or open spalla-pass-0123456789abcdef"))]);
        let request = Request::Notify { to: "vera".into(), via: None, template: "t".into(), data };
        group.change(|state| {
            let (index, now) = (state.applied, wall_now());
            ApplyContext::new(state, index, now).open_effect(owner(instance), EffectClass::Neutral, now.plus(5_000), request)
        })
    };
    assert_eq!(status(&outcome_of(&group, notify("other")).await), "authorization");
    assert_eq!(status(&outcome_of(&group, notify("visit")).await), "done without status");
    let request = requests.recv().await.unwrap();
    let (token, link) =
        request.split_once("Your code: ").and_then(|(_, rest)| rest.split_once(". Or open https://hq.example.com/pass/")).unwrap();
    let from_link = percent_encoding::percent_decode_str(link.split_once('"').unwrap().0).decode_utf8().unwrap();
    assert_eq!(from_link, token, "spaces and slashes of the token do not break the link");
    let key = signed_claims::signing_key(&"07".repeat(32)).unwrap().verifying_key();
    let verified = crate::auth::credential_token::decode(token, |_| vec![key]).unwrap();
    assert_eq!(verified.credential.as_str(), "0123456789abcdef");
}

/// The link answers for a person, so it goes only to that person, and never into the log.
#[tokio::test]
async fn a_message_contains_the_link_to_the_work_item_of_its_own_flow() {
    let (address, mut requests) = serve(vec!["HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n"]).await;
    let group = LocalGroup::new(1, &[]);
    let _gateway = Gateway::start_with(&group, 1, SecretFolder::default(), Some(webhook(address, None)));
    let owner = |instance: &str| Owner::Token { instance: instance.into(), token: 0, generation: 1 };
    let kind = WorkItemKind::Approval { question: "Admit Vera?".into(), choices: vec!["approve".into()], quorum: 1 };
    let item =
        |id: &str, instance: &str, to: &str| WorkItem::new(id.into(), owner(instance), to.into(), kind.clone(), Value::Null, Timestamp(0));
    let items = [item("1", "visit", "user:anna"), item("2", "visit", "user:ben"), item("3", "other", "user:ben")];
    group.change(|state| state.work_items.extend(items.map(|item| (item.id.clone(), item))));
    let anna = spalla_shared::resource::Person { id: "anna".into(), roles: vec!["host".into()], ..Default::default() };
    group.change(|state| state.people.insert("anna".into(), anna));
    let notify = |instance: &str| {
        let data = Value::object([("text", Value::from("Answer at spalla-link[anna]."))]);
        let request = Request::Notify { to: "user:anna".into(), via: None, template: "t".into(), data };
        group.change(|state| {
            let (index, now) = (state.applied, wall_now());
            ApplyContext::new(state, index, now).open_effect(owner(instance), EffectClass::Neutral, now.plus(5_000), request)
        })
    };
    assert_eq!(status(&outcome_of(&group, notify("other")).await), "not-found");
    assert_eq!(status(&outcome_of(&group, notify("visit")).await), "done without status");
    let request = requests.recv().await.unwrap();
    let token = request.split_once("Answer at https://hq.example.com/a/").and_then(|(_, rest)| rest.split_once(".\"")).unwrap().0;
    let key = signed_claims::public_key(&signed_claims::signing_key(&"07".repeat(32)).unwrap());
    group.change(|state| state.identity.signing_keys.insert(key.into(), SigningKey { node: NODE, since: Timestamp(0) }));
    let link = WorkItemLink::verify(token, &group.state().read()).unwrap();
    assert_eq!((link.work_item.as_str(), &*link.person), ("1", "anna"));
}

#[tokio::test]
async fn an_outcome_is_committed_once_after_the_quorum_returns() {
    let (address, mut requests) = serve(vec!["HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n"]).await;
    let group = LocalGroup::new(1, &[]);
    let _gateway = Gateway::start_with(&group, 1, SecretFolder::default(), Some(webhook(address, None)));
    *group.failing.lock() = Some(ProposeError::NoQuorum("mesh".into()));
    let id = group.open_effect(
        EffectClass::Neutral,
        20_000,
        Request::Notify { to: "a".into(), via: None, template: "t".into(), data: Value::Null },
    );
    requests.recv().await.unwrap();
    assert!(tokio::time::timeout(Duration::from_millis(150), outcome_of(&group, id)).await.is_err());
    *group.failing.lock() = None;
    assert_eq!(status(&outcome_of(&group, id).await), "done without status");
    assert!(requests.try_recv().is_err(), "the effect was executed once; only its outcome had to wait");
}
