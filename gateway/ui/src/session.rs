//! Login, logout, language and the account of the person.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::{PageError, Ui};
use axum::extract::{Form, Query};
use axum::http::{HeaderMap, header};
use axum::response::{AppendHeaders, IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use axum::{Router, http::StatusCode};
use cookie::{Cookie, SameSite};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::PageQuery;
use spalla_api::access::pins::ShowOwnPin;
use spalla_api::people::messages::{ChannelResult, RemovePushDevice, ShowOwnChannels};
use spalla_api::people::passkeys::ListPasskeys;
use spalla_api::people::sessions::{ChangePassword, LogIn, LogOut, LoginRequest, LogoutQuery, PasswordRequest, StartedSession};
use spalla_api::people::single_sign_on::{FinishSignOn, ShowLoginWays, SignOn, SignOnAnswer, StartSignOn};
use spalla_service::cookies::{LANGUAGE_COOKIE, SESSION_COOKIE};

/// The login at the identity provider that this browser has started, and where it leads.
const SIGN_ON_COOKIE: &str = "spalla_sign_on";
/// Time to log in at the identity provider.
const SIGN_ON_TIME_MAX: cookie::time::Duration = cookie::time::Duration::minutes(10);

pub fn routes() -> Router<Ui> {
    login_routes()
        .route("/account", get(account))
        .route("/account/password", post(change_password))
        .route("/account/end-sessions", post(end_sessions))
}

/// What every server with pages needs.
pub fn login_routes() -> Router<Ui> {
    Router::new()
        .route("/login", get(show_login).post(log_in))
        .route("/login/single-sign-on/start", get(start_single_sign_on))
        .route("/login/single-sign-on", get(finish_single_sign_on))
        .route("/logout", post(log_out))
        .route("/language", post(choose_language))
}

#[derive(Deserialize)]
struct LoginForm {
    /// Where the person wanted to go.
    #[serde(default)]
    next: String,
    /// A one-time code, from an invitation or from `spalla init`.
    #[serde(default)]
    code: String,
    #[serde(default)]
    person: String,
    /// Never in a link.
    #[serde(default)]
    password: String,
}

/// Shows the form. A link with a code never logs anybody in by itself, because mail scanners open every link.
async fn show_login(client: Client, Query(form): Query<LoginForm>) -> Result<Response, PageError> {
    let LoginForm { next, code, person, .. } = form;
    login_page(&client, json!({ "next": next, "code": code, "person": person })).await
}

async fn login_page(client: &Client, mut values: Value) -> Result<Response, PageError> {
    values["ways"] = json!(client.call(ShowLoginWays {}).await?.data);
    client.public_page("pages/login.html", values).await
}

async fn log_in(client: Client, Form(form): Form<LoginForm>) -> Result<Response, PageError> {
    let given = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
    let password = Some(form.password.clone());
    let body = match given(&form.code) {
        Some(code) => LoginRequest { code: Some(code), person: given(&form.person), password: password.filter(|typed| !typed.is_empty()) },
        None => LoginRequest { code: None, person: Some(form.person.trim().to_owned()), password },
    };
    match client.call(LogIn { body }).await {
        Ok(login) => Ok((session_cookie(&client, login.data), Redirect::to(local_path(&form.next))).into_response()),
        Err(refusal) if refusal.status >= 500 => Err(refusal.into()),
        Err(ApiRefusal { status, message, .. }) => {
            let values = json!({ "next": form.next, "code": form.code, "person": form.person, "problem": message });
            let status = StatusCode::from_u16(status).unwrap_or(StatusCode::BAD_REQUEST);
            Ok((status, login_page(&client, values).await?).into_response())
        }
    }
}

#[derive(Deserialize)]
struct SignOnQuery {
    #[serde(default)]
    next: String,
    /// Not empty: the browser was sent to the address of this gateway. Once is enough, also behind a proxy that changes the host.
    #[serde(default)]
    moved: String,
}

/// Sends the browser to the identity provider. A link and not a form, because the content policy forbids forms to lead to other addresses.
async fn start_single_sign_on(client: Client, Query(query): Query<SignOnQuery>) -> Result<Response, PageError> {
    let SignOn { url, state, secret, returns_to } = match client.call(StartSignOn {}).await {
        Ok(started) => started.data,
        Err(refusal) => return refused_sign_on(&client, &query.next, &refusal.message).await,
    };
    // The browser returns to this address, and sends its cookies only there.
    if query.moved.is_empty() && !client.is_at(&returns_to) {
        let page = format!("{returns_to}/login/single-sign-on/start?moved=yes&next={}", crate::segment(&query.next));
        return Ok(Redirect::to(&page).into_response());
    }
    let value = json!([state, secret, local_path(&query.next)]).to_string();
    let cookie = Cookie::build((SIGN_ON_COOKIE, crate::segment(&value))).path("/login").http_only(true).same_site(SameSite::Lax);
    let cookie = cookie.secure(client.is_secure).max_age(SIGN_ON_TIME_MAX).build();
    Ok((set_cookie(cookie), Redirect::to(&url)).into_response())
}

#[derive(Deserialize)]
struct ProviderAnswer {
    #[serde(default)]
    state: String,
    #[serde(default)]
    code: String,
    /// Why the provider refused.
    #[serde(default)]
    error: String,
    #[serde(default)]
    error_description: String,
}

/// The browser returns from the identity provider. Only the browser that started the login can finish it: otherwise a link could log somebody
/// in as another person.
async fn finish_single_sign_on(client: Client, headers: HeaderMap, Query(answer): Query<ProviderAnswer>) -> Result<Response, PageError> {
    let cookie = spalla_service::cookies::cookie(&headers, SIGN_ON_COOKIE).unwrap_or_default();
    let cookie = percent_encoding::percent_decode_str(&cookie).decode_utf8_lossy();
    let (state, secret, next): (String, String, String) = serde_json::from_str(&cookie).unwrap_or_default();
    let is_own = !state.is_empty() && state == answer.state;
    if is_own && !answer.error.is_empty() {
        let message = format!("{} {}", answer.error, answer.error_description);
        return refused_sign_on(&client, &next, message.trim()).await;
    }
    // The API refuses a login without its secret.
    let secret = if is_own { secret } else { String::new() };
    match client.call(FinishSignOn { body: SignOnAnswer { code: answer.code, secret } }).await {
        Ok(login) => {
            let done = set_cookie(Cookie::build((SIGN_ON_COOKIE, "")).path("/login").max_age(cookie::time::Duration::ZERO).build());
            Ok((session_cookie(&client, login.data), done, Redirect::to(local_path(&next))).into_response())
        }
        Err(refusal) => refused_sign_on(&client, &next, &refusal.message).await,
    }
}

/// A password works also while the provider does not.
async fn refused_sign_on(client: &Client, next: &str, message: &str) -> Result<Response, PageError> {
    login_page(client, json!({ "next": next, "code": "", "person": "", "problem": message })).await
}

#[derive(Deserialize)]
struct Leaving {
    /// This browser, if it gets push messages.
    device: Option<String>,
}

async fn log_out(client: Client, Query(Leaving { device }): Query<Leaving>) -> Response {
    // If this fails, the next page ends the subscription at the push service.
    if let Some(id) = device
        && let Err(refusal) = client.call(RemovePushDevice { id }).await
    {
        tracing::debug!(refusal = refusal.message, "the device for push messages was not removed");
    }
    // Without a quorum the session ends by its expiry; this browser forgets it in any case.
    let ended = client.call(LogOut { query: LogoutQuery::default() }).await;
    if let Err(refusal) = ended.as_ref().map_err(|refusal| &refusal.message) {
        tracing::debug!(refusal, "the session was not ended at all gateways");
    }
    (set_cookie(expired(SESSION_COOKIE)), Redirect::to("/login")).into_response()
}

#[derive(Deserialize)]
struct LanguageForm {
    language: String,
    #[serde(default)]
    next: String,
}

async fn choose_language(Form(form): Form<LanguageForm>) -> Response {
    (language_cookie(form.language), Redirect::to(local_path(&form.next))).into_response()
}

pub fn language_cookie(code: String) -> SetCookie {
    let cookie = Cookie::build((LANGUAGE_COOKIE, code)).path("/").same_site(SameSite::Lax).max_age(cookie::time::Duration::days(365));
    set_cookie(cookie.build())
}

async fn account(client: Client) -> Result<Response, PageError> {
    account_page(&client, None, None).await
}

/// `problem`: of the new password. `tested`: the results of a test of the channels.
pub(crate) async fn account_page(
    client: &Client,
    problem: Option<String>,
    tested: Option<Vec<ChannelResult>>,
) -> Result<Response, PageError> {
    let passkeys = client.call(ListPasskeys { query: PageQuery::default() }).await?.data;
    let ways = client.call(ShowLoginWays {}).await?.data;
    let messages = client.call(ShowOwnChannels {}).await?.data;
    let pin = client.call(ShowOwnPin {}).await?.data;
    let values = json!({ "problem": problem, "pin": pin, "passkeys": passkeys, "ways": ways, "messages": messages, "tested": tested });
    client.page("pages/account.html", values).await
}

async fn change_password(client: Client, Form(body): Form<PasswordRequest>) -> Result<Response, PageError> {
    match client.call(ChangePassword { body }).await {
        Ok(login) => Ok((session_cookie(&client, login.data), Redirect::to("/account?done=password-changed")).into_response()),
        Err(refusal) if refusal.status >= 500 => Err(refusal.into()),
        Err(refusal) => account_page(&client, Some(refusal.message), None).await,
    }
}

async fn end_sessions(client: Client) -> Result<Response, PageError> {
    client.call(LogOut { query: LogoutQuery { all: true } }).await?;
    Ok((set_cookie(expired(SESSION_COOKIE)), Redirect::to("/login")).into_response())
}

pub type SetCookie = AppendHeaders<[(header::HeaderName, String); 1]>;

/// The session ends with its token, at the latest with the browser. That of a tablet, which lasts for months, also survives a restart of
/// the tablet.
pub fn session_cookie(client: &Client, StartedSession { token, expires_at, .. }: StartedSession) -> SetCookie {
    let cookie = Cookie::build((SESSION_COOKIE, token)).path("/").http_only(true).same_site(SameSite::Lax).secure(client.is_secure);
    let days = (expires_at.0.millis() - jiff::Timestamp::now().as_millisecond()) / 86_400_000;
    set_cookie(if days > 7 { cookie.max_age(cookie::time::Duration::days(days)).build() } else { cookie.build() })
}

fn expired(name: &'static str) -> Cookie<'static> {
    Cookie::build((name, "")).path("/").max_age(cookie::time::Duration::ZERO).build()
}

pub fn set_cookie(cookie: Cookie<'_>) -> SetCookie {
    AppendHeaders([(header::SET_COOKIE, cookie.to_string())])
}

/// A path of this gateway; anything else, such as the address of another site, leads to the start page.
pub fn local_path(next: &str) -> &str {
    let is_local = next.starts_with('/') && !next.starts_with("//") && !next.contains(['\\', '\r', '\n', '\t']) && next.is_ascii();
    if is_local { next } else { "/" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_login_leads_only_to_pages_of_this_gateway() {
        assert_eq!(local_path("/visits?state=waiting"), "/visits?state=waiting");
        for foreign in ["", "https://evil.example", "//evil.example", "/\\evil.example", "/\t/evil.example", "javascript:alert(1)"] {
            assert_eq!(local_path(foreign), "/", "{foreign}");
        }
    }
}
