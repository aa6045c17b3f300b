//! One-time links with which a person logs in and chooses a password: returned to the caller, or sent to the person by mail.

use crate::api::systems::mail::{self, Delivery};
use crate::api::{App, Changed, propose};
use crate::auth::Principal;
use axum::Json;
use axum::extract::{Path, State};
use serde::{Deserialize, Serialize};
use spalla_api::ApiError;
use spalla_engine::Command;
use spalla_engine::command::IdentityCommand;
use spalla_engine::people::permission;
use spalla_service::random_secret::{hash_secret, new_secret};
use spalla_systems::mail::{Letter, recipients};
use utoipa::ToSchema;

/// Time for an invited person to read their mail.
const VALID_DAYS: u64 = 3;

#[derive(Serialize, ToSchema)]
pub struct LoginLink {
    code: String,
    /// RFC 3339.
    until: String,
    /// The page that takes the code.
    url: String,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LoginMail {
    /// Of the message: `en` (default) or `de`.
    language: Option<String>,
}

/// Creates a one-time code with which the person logs in and chooses a password. It is returned only once.
#[utoipa::path(post, path = "/api/v1/people/{person}/login-code", params(("person" = String, Path)),
    responses((status = 200, description = "The code", body = Changed<LoginLink>), (status = 404, description = "No such person")))]
pub async fn login_code(
    State(app): State<App>,
    principal: Principal,
    Path(person): Path<String>,
) -> Result<Json<Changed<LoginLink>>, ApiError> {
    Ok(Changed::json(create(&app, principal, &person).await?))
}

/// Sends the person a one-time link with which they log in and choose a password. The caller does not get the link.
#[utoipa::path(post, path = "/api/v1/people/{person}/login-mail", params(("person" = String, Path)), request_body = LoginMail,
    responses((status = 200, description = "The answer of the mail server, also if it refused the message", body = Changed<Delivery>),
        (status = 400, description = "The person has no e-mail address"), (status = 404, description = "No such person"),
        (status = 409, description = "This gateway has no mail server")))]
pub async fn login_mail(
    State(app): State<App>,
    principal: Principal,
    Path(person): Path<String>,
    Json(request): Json<LoginMail>,
) -> Result<Json<Changed<Delivery>>, ApiError> {
    let language = request.language.as_deref().unwrap_or("en");
    let mailer = mail::mailer(&app)?;
    let (to, organisation) = {
        let state = app.group.state().read();
        if !state.people.contains_key(person.as_str()) {
            return Err(ApiError::not_found(format!("there is no person `{person}`; declare the person first")));
        }
        (recipients(&state, &format!("user:{person}")).pop(), state.organisation_title().unwrap_or("Spalla").to_owned())
    };
    let to =
        to.ok_or_else(|| ApiError::invalid(format!("{person} has no e-mail address; add one, or create a link and pass it on yourself")))?;
    let (subject, text) = (app.write_login_mail)(language, &organisation, &person, VALID_DAYS)
        .ok_or_else(|| ApiError::invalid(format!("there are no texts in the language `{language}`; use `en` or `de`")))?;
    let link = create(&app, principal, &person).await?;
    let letter = Letter { subject, text: format!("{text}\n\n{}\n", link.url), ..Letter::default() };
    Ok(Changed::json(mail::send_now(&app, &mailer, to, &letter).await))
}

async fn create(app: &App, principal: Principal, person: &str) -> Result<LoginLink, ApiError> {
    {
        // Whoever has the code can act as the person.
        let state = app.group.state().read();
        let roles = state.people.get(person).map_or(&[][..], |person| &person.roles);
        roles.iter().try_for_each(|role| principal.require_role(app, &state, &permission::role(&state, role)))?;
    }
    let code = new_secret("");
    let until = app.group.now().plus(VALID_DAYS * 86_400_000);
    let command = IdentityCommand::AddLoginCode { code: hash_secret(&code).into(), person: person.into(), until, by: principal.actor };
    propose(app, Command::Identity(command)).await?;
    let person: String = form_urlencoded::byte_serialize(person.as_bytes()).collect();
    Ok(LoginLink { url: format!("{}/login?person={person}&code={code}", app.config.public_url()), code, until: until.to_rfc3339() })
}
