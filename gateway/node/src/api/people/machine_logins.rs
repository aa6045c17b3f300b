//! Logins of machines without a browser: the machine asks, a person answers in the web interface, the machine takes its session.

use super::sessions::started;
use crate::api::{App, Routes};
use crate::auth::Principal;
use axum::Extension;
use spalla_api::people::machine_logins::{
    AnswerMachineLogin, RequestMachineLogin, ShowMachineLogin, StartedMachineLogin, TakeMachineSession, WaitingMachine,
};
use spalla_api::people::sessions::{IdentityChanged, StartedSession};
use spalla_api::{ApiError, Data};
use std::net::SocketAddr;

/// How often the machine asks for its session.
const POLL_INTERVAL_S: u32 = 2;

pub fn routes() -> Routes {
    Routes::default().serve(request).serve(take_session).serve(show).serve(answer)
}

async fn request(
    app: App,
    Extension(from): Extension<SocketAddr>,
    RequestMachineLogin { body: new }: RequestMachineLogin,
) -> Result<Data<StartedMachineLogin>, ApiError> {
    let login = app.authenticator.request_machine_login(&new.name, from.ip()).await?;
    let url = format!("{}/machine", app.config.public_url());
    let (code, secret, expires_at) = (login.code, login.secret, login.expires_at.into());
    Ok(Data { data: StartedMachineLogin { code, url, secret, expires_at, interval_s: POLL_INTERVAL_S } })
}

async fn take_session(
    app: App,
    TakeMachineSession { body: machine }: TakeMachineSession,
) -> Result<Data<Option<StartedSession>>, ApiError> {
    let login = app.authenticator.take_machine_session(&machine.code, &machine.secret).await?;
    Ok(Data { data: login.map(|login| started(&login).data) })
}

async fn show(
    app: App,
    (principal, Extension(from)): (Principal, Extension<SocketAddr>),
    ShowMachineLogin { code }: ShowMachineLogin,
) -> Result<Data<WaitingMachine>, ApiError> {
    let (_, login) = app.authenticator.find_machine_login(&code, principal.require_person()?, from.ip()).await?;
    let (name, address) = (login.name.to_string(), login.address.to_string());
    Ok(Data { data: WaitingMachine { name, address, requested_at: login.requested_at.into(), expires_at: login.expires_at.into() } })
}

async fn answer(
    app: App,
    (principal, Extension(from)): (Principal, Extension<SocketAddr>),
    AnswerMachineLogin { code, body: answer }: AnswerMachineLogin,
) -> Result<Data<IdentityChanged>, ApiError> {
    app.authenticator.answer_machine_login(&code, principal.require_person()?, answer.allow, from.ip()).await?;
    Ok(Data { data: IdentityChanged {} })
}
