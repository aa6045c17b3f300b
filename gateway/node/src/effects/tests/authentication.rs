//! Tests the authentication of HTTP calls against a local server: digest challenges, access tokens, and the hosts of a secret.

use super::external_calls::{OK, http, inline, redirect, secret, secret_folder, serve};
use super::*;
use spalla_engine::state::effect::HttpRequest;
use spalla_shared::flow::plan::{Authentication, AuthenticationScheme, HttpOutput};
use spalla_shared::problem::Problem;

fn reply(status: &str, headers: &str, body: &str) -> &'static str {
    format!("HTTP/1.1 {status}\r\ncontent-length: {}\r\nconnection: close\r\n{headers}\r\n{body}", body.len()).leak()
}

fn challenge(parameters: &str) -> &'static str {
    reply(
        "401 Unauthorized",
        &format!("www-authenticate: Basic realm=\"door\"\r\nwww-authenticate: Digest realm=\"door\", {parameters}\r\n"),
        "",
    )
}

/// Runs one call, as a gateway with these secrets.
async fn run(client: &HttpClient, request: &HttpRequest, secrets: &tempfile::TempDir) -> Result<Value, Problem> {
    let until = tokio::time::Instant::now() + STEP_TIMEOUT;
    match client.run(request, "key", &SecretFolder::new(Some(secrets.path().into())), until).await {
        Outcome::Done { output } => Ok(output),
        Outcome::Failed { problem } => Err(problem),
        Outcome::Unknown { detail } => panic!("unknown outcome: {detail}"),
    }
}

fn request(uri: String, authentication: Authentication<Value>) -> HttpRequest {
    HttpRequest { authentication: Some(authentication), body: None, ..http("get", uri, HttpOutput::Content) }
}

#[tokio::test]
async fn a_digest_challenge_is_answered_once_also_for_an_opening() {
    let digest = || secret(AuthenticationScheme::Digest, "station");
    let folder = secret_folder(&[("station", "username: admin\npassword: s3cret")]);
    let client = HttpClient::new(LocalCalls::Allowed);
    for (replies, requests_expected, expected) in [
        (vec![challenge("qop=\"auth\", nonce=\"n1\""), OK], 2, Ok("algorithm=MD5")),
        (vec![challenge("qop=\"auth\", algorithm=SHA-256, nonce=\"n1\""), OK], 2, Ok("algorithm=SHA-256")),
        (vec![challenge("qop=\"auth\", nonce=\"n1\""), challenge("qop=\"auth\", nonce=\"n2\", stale=true"), OK], 3, Ok("nonce=\"n2\"")),
        // A wrong password.
        (vec![challenge("qop=\"auth\", nonce=\"n1\""), challenge("qop=\"auth\", nonce=\"n2\""), OK], 2, Err("401 Unauthorized")),
        (vec![challenge("qop=\"auth-int\", nonce=\"n1\""), OK], 1, Err("qop")),
        // The service needs no login, so the first request is the call.
        (vec![OK, OK], 1, Ok("GET /open")),
    ] {
        let (address, mut requests) = serve(replies).await;
        let request = HttpRequest { opens: true, ..request(format!("{address}/open"), digest()) };
        let outcome = run(&client, &request, &folder).await;
        let mut sent = Vec::new();
        while let Ok(request) = requests.try_recv() {
            sent.push(request);
        }
        assert_eq!(sent.len(), requests_expected, "{sent:?}");
        assert!(!sent[0].contains("authorization") && !sent.concat().contains("s3cret"), "{sent:?}");
        match (outcome, expected) {
            (Ok(_), Ok(part)) => assert!(sent.last().unwrap().contains(part), "{part}: {sent:?}"),
            (Err(problem), Err(part)) => assert!(problem.detail.as_ref().unwrap().contains(part), "{part}: {problem:?}"),
            (outcome, expected) => panic!("{outcome:?} instead of {expected:?}"),
        }
        if sent.len() > 1 {
            assert!(sent[1].contains("nc=00000001") && sent[1].contains("uri=\"/open?plate=AB+1%262\""), "{}", sent[1]);
        }
    }
}

#[tokio::test]
async fn an_access_token_is_used_until_it_expires_or_is_rejected() {
    let token = |token: &str, seconds: u32| {
        reply(
            "200 OK",
            "content-type: application/json\r\n",
            &format!(r#"{{"access_token": "{token}", "token_type": "Bearer", "expires_in": {seconds}}}"#),
        )
    };
    let (authority, mut token_requests) = serve(vec![token("t1", 3_600), token("t2", 3_600), token("t3", 5), token("t4", 5)]).await;
    let rejected = reply("401 Unauthorized", "", "");
    let (address, mut requests) = serve(vec![OK, OK, rejected, OK, rejected, rejected, OK]).await;
    let folder =
        secret_folder(&[("crm", &format!("authority: {authority}\nscopes: [ a, b ]\nclient: {{ id: spalla, secret: 's3/cret' }}"))]);
    let client = HttpClient::new(LocalCalls::Allowed);
    let request = request(address, secret(AuthenticationScheme::OAuth2, "crm"));
    for (succeeds, tokens) in
        [(true, vec!["t1"]), (true, vec!["t1"]), (true, vec!["t1", "t2"]), (false, vec!["t2", "t3"]), (true, vec!["t4"])]
    {
        assert_eq!(run(&client, &request, &folder).await.is_ok(), succeeds, "{tokens:?}");
        for token in tokens {
            let sent = requests.recv().await.unwrap();
            assert!(sent.contains(&format!("authorization: Bearer {token}\r\n")), "{token}: {sent}");
        }
    }
    let sent = token_requests.recv().await.unwrap();
    assert!(sent.starts_with("POST /oauth2/token "), "{sent}");
    assert!(sent.ends_with("grant_type=client_credentials&scope=a+b&client_id=spalla&client_secret=s3%2Fcret"), "{sent}");
}

#[tokio::test]
async fn a_rejected_token_request_names_the_error_code() {
    let (authority, mut requests) =
        serve(vec![reply("401 No", "", r#"{"error": "invalid_client", "error_description": "s3cret?"}"#)]).await;
    let client = format!(
        r#"{{"authority": "{authority}", "endpoints": {{"token": "/t"}}, "request": {{"encoding": "application/json"}},
            "client": {{"id": "a:b", "secret": "s3cret", "authentication": "client_secret_basic"}}}}"#
    );
    let request = request("http://127.0.0.1:1/".into(), inline(AuthenticationScheme::OAuth2, &client));
    let problem = run(&HttpClient::new(LocalCalls::Allowed), &request, &secret_folder(&[])).await.unwrap_err();
    let detail = problem.detail.unwrap();
    assert!(detail.ends_with("401 Unauthorized: invalid_client"), "{detail}");
    let sent = requests.recv().await.unwrap();
    assert!(sent.starts_with("POST /t ") && sent.ends_with(r#"{"grant_type":"client_credentials"}"#), "{sent}");
    // base64 of `a%3Ab:s3cret`
    assert!(sent.contains("authorization: Basic YSUzQWI6czNjcmV0"), "{sent}");
}

#[tokio::test]
async fn a_secret_is_not_sent_to_a_host_that_its_file_does_not_name() {
    let client = HttpClient::new(LocalCalls::Allowed);
    let (address, mut requests) = serve(vec![OK]).await;
    let folder = secret_folder(&[("crm", "authority: http://localhost:1\nclient: { id: a, secret: b }")]);
    std::fs::write(folder.path().join("plain"), "s3cret").unwrap();
    for (uri, authentication, host) in [
        (address.replace("127.0.0.1", "localhost"), secret(AuthenticationScheme::Bearer, "plain"), "localhost"),
        (address.clone(), secret(AuthenticationScheme::Bearer, "plain"), "127.0.0.1"),
        // The authorization server receives the secret, too.
        (address.clone(), secret(AuthenticationScheme::OAuth2, "crm"), "localhost"),
    ] {
        let problem = run(&client, &request(uri, authentication), &folder).await.unwrap_err();
        let detail = problem.detail.unwrap();
        assert!(detail.contains(&format!("may not be sent to `{host}`")) && detail.contains("`hosts`"), "{detail}");
    }
    assert!(requests.try_recv().is_err(), "nothing was sent");
}

#[tokio::test]
async fn an_error_after_a_redirect_explains_that_the_credentials_were_not_sent() {
    let (other, mut requests) = serve(vec![reply("401 Unauthorized", "", "")]).await;
    let (address, _requests) = serve(vec![redirect("/there", &other, "302 Found")]).await;
    let request = HttpRequest { redirect: true, ..request(address, secret(AuthenticationScheme::Bearer, "erp")) };
    let problem = run(&HttpClient::new(LocalCalls::Allowed), &request, &secret_folder(&[("erp", "token: s3cret")])).await.unwrap_err();
    assert!(problem.detail.as_ref().unwrap().contains("credentials are sent only to the host"), "{problem:?}");
    assert!(!requests.recv().await.unwrap().contains("s3cret"));
}

#[tokio::test]
async fn the_picture_of_a_camera_is_read_with_either_login_and_nothing_else_is_shown() {
    let folder = secret_folder(&[("camera", "username: admin\npassword: s3cret")]);
    let secrets = SecretFolder::new(Some(folder.path().into()));
    let client = HttpClient::new(LocalCalls::Allowed);
    let picture = |kind: &str| reply("200 OK", &format!("content-type: {kind}\r\n"), "picture");
    let basic = reply("401 Unauthorized", "www-authenticate: Basic realm=\"camera\"\r\n", "");
    for (replies, expected) in [
        (vec![challenge("qop=\"auth\", nonce=\"n1\""), picture("image/jpeg")], Ok("image/jpeg")),
        (vec![basic, picture("image/png; a=b")], Ok("image/png")),
        (vec![picture("text/html")], Err("JPEG, PNG or WebP")),
        (vec![picture("image/svg+xml")], Err("JPEG, PNG or WebP")),
        (vec![reply("302 Found", "location: http://127.0.0.1:1/\r\n", "")], Err("302")),
        (vec![basic, basic], Err("401")),
    ] {
        let (address, _requests) = serve(replies).await;
        match (client.still(&format!("{address}/still"), Some("camera"), &secrets).await, expected) {
            (Ok(still), Ok(kind)) => assert_eq!((&*still.content_type, &*still.picture), (kind, "cGljdHVyZQ==")),
            (Err(problem), Err(part)) => assert!(problem.detail.as_ref().unwrap().contains(part), "{part}: {problem:?}"),
            (outcome, expected) => panic!("{outcome:?} instead of {expected:?}"),
        }
    }
}
