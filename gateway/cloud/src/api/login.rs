//! Sessions of operators: with a password, or through an identity provider.

use super::{Answer, App, Routes, Session, data};
use crate::endpoints::Done;
use crate::endpoints::login::{
    AlarmNotice, Caller, CallerSite, ChangePassword, FinishSignOn, LogIn, LogOut, LoginRequest, LoginWays, NewSession, PasswordRequest,
    ShowLoginWays, SignOnStart, StartSignOn, Whoami,
};
use crate::store::Role;
use crate::{account, digest};
use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use serde_json::json;
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_broker::clock::wall_now;
use spalla_service::passwords::{self, PasswordCheck};
use spalla_service::random_secret::new_secret;
use spalla_service::single_sign_on::{SingleSignOnError, StartedSignOn};
use spalla_shared::id::RoleName;
use std::collections::BTreeMap;

const SESSION_TIME_MS: u64 = 12 * 3_600_000;
/// Accounts with one name whose passwords a login tries. Beyond that, people name their organisation.
const NAMESAKES_MAX: usize = 8;

pub fn routes() -> Routes {
    Routes::default()
        .serve(ways)
        .serve(log_in)
        .serve(start_sign_on)
        .serve(finish_sign_on)
        .serve(log_out)
        .serve(change_password)
        .serve(whoami)
}

async fn ways(app: App, _: ShowLoginWays) -> Answer<LoginWays> {
    data(LoginWays { passkeys: false, single_sign_on: app.single_sign_on.as_ref().map(|provider| provider.title().to_owned()) })
}

async fn log_in(app: App, LogIn { body }: LogIn) -> Answer<NewSession> {
    let mut accounts = app.control_plane.store.accounts_named(&body.person).await?;
    if accounts.len() > NAMESAKES_MAX {
        accounts.retain(|(login, _)| *login == body.person);
    }
    let login = check_password(&app, accounts, &body.password).await?;
    start_session(&app, &login).await
}

/// The same login, below the address of a mesh.
pub async fn log_in_at_mesh(State(app): State<App>, Json(body): Json<LoginRequest>) -> Result<Json<Data<NewSession>>, ApiError> {
    log_in(app, LogIn { body }).await.map(Json)
}

/// The first of `accounts`, each a login and a hash, that has this password.
async fn check_password(app: &App, accounts: Vec<(String, String)>, password: &str) -> Result<String, ApiError> {
    let busy = || ApiError::new(ErrorCode::Busy, "too many logins at the same time; try again");
    if accounts.is_empty() && matches!(app.passwords.check_unknown_login(password.as_bytes()).await, PasswordCheck::Busy) {
        return Err(busy());
    }
    for (login, hash) in accounts {
        match app.passwords.check(&login, &hash, password.as_bytes()).await {
            PasswordCheck::Correct => return Ok(login),
            PasswordCheck::Wrong => {}
            PasswordCheck::Busy => return Err(busy()),
        }
    }
    Err(ApiError::new(ErrorCode::Unauthorized, "wrong name or password"))
}

async fn start_session(app: &App, name: &str) -> Answer<NewSession> {
    let (token, expires_at) = (new_secret(""), wall_now().plus(SESSION_TIME_MS));
    app.control_plane.store.add_session(digest(&token), name, expires_at).await?;
    data(NewSession { token, person: account::parts(name).1.to_owned(), expires_at: expires_at.into() })
}

async fn log_out(app: App, session: Session, _: LogOut) -> Answer<Done> {
    app.control_plane.store.end_session(digest(&session.token)).await?;
    data(Done {})
}

async fn whoami(app: App, Session { operator, .. }: Session, _: Whoami) -> Answer<Caller> {
    let zone = jiff::tz::TimeZone::system();
    let open = app.control_plane.store.open_alarms(&operator.name, 0, wall_now()).await?;
    data(Caller {
        alarms: open.urgent.map(|urgent| AlarmNotice { total: open.total, urgent: urgent.into(), newest_waiting: open.newest_waiting }),
        name: account::parts(&operator.name).1.to_owned(),
        actor: operator.name,
        organisation: String::new(),
        permissions: Vec::new(),
        site: String::new(),
        sites: vec![CallerSite { name: String::new(), time_zone: zone.iana_name().unwrap_or("UTC").to_owned() }],
        highest_role: operator.roles.values().max().copied(),
        roles: operator.roles,
    })
}

async fn start_sign_on(app: App, _: StartSignOn) -> Answer<SignOnStart> {
    let provider = app.single_sign_on.as_ref().ok_or(SingleSignOnError::NotConfigured).map_err(refusal)?;
    let StartedSignOn { url, state, secret } = provider.start().await.map_err(refusal)?;
    data(SignOnStart { url, state, secret, returns_to: app.public_url.to_string() })
}

async fn finish_sign_on(app: App, FinishSignOn { body: answer }: FinishSignOn) -> Answer<NewSession> {
    let provider = app.single_sign_on.as_ref().ok_or(SingleSignOnError::NotConfigured).map_err(refusal)?;
    let identity = provider.finish(&answer.code, &answer.secret).await.map_err(refusal)?;
    let role = |text: &RoleName| {
        let (organisation, role) = text.split_once(':').unwrap_or(("", text));
        Some((organisation.to_owned(), serde_json::from_value(json!(role)).ok()?))
    };
    let roles: BTreeMap<String, Role> = identity.roles.iter().filter_map(role).collect();
    if roles.is_empty() {
        let message = "your groups have no role here; ask an administrator of the control plane";
        return Err(ApiError::new(ErrorCode::Forbidden, message));
    }
    // Never an account of an organisation, whose administrator may know its password.
    let login = account::login("", &identity.person);
    app.control_plane.store.set_provided_roles(&login, roles).await?;
    start_session(&app, &login).await
}

fn refusal(error: SingleSignOnError) -> ApiError {
    match error {
        SingleSignOnError::Unreachable(_) => {
            ApiError::new(ErrorCode::Unreachable, error.to_string()).with_status(StatusCode::SERVICE_UNAVAILABLE)
        }
        _ => ApiError::new(ErrorCode::Forbidden, error.to_string()),
    }
}

async fn change_password(app: App, session: Session, ChangePassword { body }: ChangePassword) -> Answer<NewSession> {
    let PasswordRequest { old, new } = body;
    let own = app.control_plane.store.operator_password(&session.operator.name).await?;
    check_password(&app, own.map(|hash| (session.operator.name.clone(), hash)).into_iter().collect(), &old).await?;
    passwords::check_length(&new).map_err(ApiError::invalid)?;
    let hash = passwords::hash_in_background(&new).await.map_err(ApiError::internal)?;
    app.control_plane.store.set_operator(&session.operator.name, &hash).await?;
    start_session(&app, &session.operator.name).await
}
