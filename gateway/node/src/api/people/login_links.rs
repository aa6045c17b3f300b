//! One-time links with which a person logs in and chooses a password: returned to the caller, or sent to the person by mail.

use crate::api::systems::mail;
use crate::api::{App, Routes, propose};
use crate::auth::Principal;
use spalla_api::people::login_links::{CreateLoginCode, LoginLink, SendLoginMail};
use spalla_api::systems::mail::Delivery;
use spalla_api::{ApiError, Data};
use spalla_engine::Command;
use spalla_engine::command::IdentityCommand;
use spalla_service::random_secret::{hash_secret, new_secret};
use spalla_systems::mail::{Letter, address_of};

/// Time for an invited person to read their mail.
const VALID_DAYS: u64 = 3;

pub fn routes() -> Routes {
    Routes::default().serve(login_code).serve(login_mail)
}

async fn login_code(app: App, principal: Principal, CreateLoginCode { person }: CreateLoginCode) -> Result<Data<LoginLink>, ApiError> {
    Ok(Data { data: create(&app, principal, &person, false).await? })
}

async fn login_mail(
    app: App,
    principal: Principal,
    SendLoginMail { person, body: request }: SendLoginMail,
) -> Result<Data<Delivery>, ApiError> {
    let language = request.language.as_deref().unwrap_or("en");
    let mailer = mail::mailer(&app)?;
    let (to, organisation) = {
        let state = app.group.state().read();
        if !state.has_person(person.as_str()) {
            return Err(ApiError::not_found(format!("there is no person `{person}`; declare the person first")));
        }
        (address_of(&state, &person), state.organisation_title().unwrap_or("Spalla").to_owned())
    };
    let to =
        to.ok_or_else(|| ApiError::invalid(format!("{person} has no e-mail address; add one, or create a link and pass it on yourself")))?;
    let (subject, text) = (app.write_login_mail)(language, &organisation, &person, VALID_DAYS)
        .ok_or_else(|| ApiError::invalid(format!("there are no texts in the language `{language}`; use `en` or `de`")))?;
    let link = create(&app, principal, &person, true).await?;
    let letter = Letter { subject, text: format!("{text}\n\n{}\n", link.url), ..Letter::default() };
    Ok(Data { data: mail::send_now(&app, &mailer, to, &letter).await })
}

async fn create(app: &App, principal: Principal, person: &str, is_mailed: bool) -> Result<LoginLink, ApiError> {
    {
        let state = app.group.state().read();
        if let Some((verb, place)) = principal.lacks_of_login(&state, person) {
            principal.require_in(app, &state, verb, &place)?;
        }
    }
    let code = new_secret("");
    let until = app.group.now().plus(VALID_DAYS * 86_400_000);
    let by = principal.actor;
    let command = IdentityCommand::AddLoginCode { code: hash_secret(&code).into(), person: person.into(), until, by, is_mailed };
    propose(app, Command::Identity(command)).await?;
    let person: String = form_urlencoded::byte_serialize(person.as_bytes()).collect();
    Ok(LoginLink { url: format!("{}/login?person={person}&code={code}", app.config.public_url()), code, until: until.into() })
}
