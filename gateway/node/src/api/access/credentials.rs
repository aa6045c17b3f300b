//! The tokens of credentials: to show them, and to check one that somebody presents. The log contains none of them: they are signed on request.

use super::visits::rights::Rights;
use crate::api::sight::own_sites;
use crate::api::{App, Routes, propose_to};
use crate::auth::Principal;
use crate::auth::credential_token::Verified;
use crate::mesh::secrets::badge_key::{Secret, is_short_code};
use spalla_api::access::credentials::{CheckCredential, CheckedCredential, CredentialToken, PassValidity, ReadCredentialToken, ShowPass};
use spalla_api::people::sessions::SiteElsewhere;
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_engine::core::permission::Place;
use spalla_engine::doors::restrictions;
use spalla_engine::people::badges::lookup;
use spalla_engine::state::credential::Credential;
use spalla_engine::state::visit::Visit;
use spalla_engine::visits::conditions;
use spalla_engine::{ClientAuditAction, ClientAuditEntry, Command};
use spalla_shared::id::{CredentialId, InstanceId};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;

pub fn routes() -> Routes {
    Routes::default().serve(token).serve(check).serve(pass)
}

async fn token(app: App, principal: Principal, ReadCredentialToken { id }: ReadCredentialToken) -> Result<Data<CredentialToken>, ApiError> {
    Ok(Data { data: read(&app, &principal, &CredentialId::new(id)).await? })
}

/// Whoever has the token can open the doors of the credential. Reception shows visitors their passes; for all others, one needs to be allowed to
/// open doors.
pub(crate) async fn read(app: &App, principal: &Principal, id: &CredentialId) -> Result<CredentialToken, ApiError> {
    let may_open = principal.decide(&app.group.state().read(), Verb::Open, &Place::Everywhere).is_ok();
    let visit = visit_of(app, id).map(|(_, visit)| visit);
    match &visit {
        _ if may_open => {}
        Some(visit) => principal.require(app, Verb::Passes, &visit.site.clone().map_or(Place::Everywhere, Place::Site))?,
        None => principal.require(app, Verb::Open, &Place::Everywhere)?,
    }
    let credential = find(app, id).or_else(|| visit?.pass_credential());
    let credential = credential.ok_or_else(|| ApiError::not_found(format!("there is no credential `{id}`")))?;
    if credential.revoked_at.is_some() {
        let message = format!("credential `{id}` was revoked, so its token opens nothing");
        return Err(ApiError::new(ErrorCode::Conflict, message));
    }
    let token = app.authenticator.credential_token(&credential, &app.config.mesh).map_err(ApiError::internal)?;
    // One record for each: an aggregate would not name the credentials.
    let entry = ClientAuditEntry {
        client: principal.actor.clone(),
        action: ClientAuditAction::CredentialTokenRead,
        first_target: id.as_str().into(),
        count: 1,
    };
    let key = format!("{:032x}", rand::random::<u128>()).into();
    propose_to(&app.reachable_group(), Command::AuditClients { node: app.config.node, entries: vec![entry], key }).await?;
    let (valid_from, valid_until) = (credential.valid_from.into(), credential.valid_until.into());
    Ok(CredentialToken { token, holder: credential.holder.to_string(), valid_from, valid_until })
}

fn find(app: &App, id: &CredentialId) -> Option<Credential> {
    app.local_groups().iter().find_map(|group| group.state().read().credential(id).cloned())
}

fn visit_of(app: &App, id: &CredentialId) -> Option<(InstanceId, Visit)> {
    let register = app.visits();
    let found = register.of_pass(id);
    found.or_else(|| register.find_by(|state| state.find_visit_with_credential(id).map(|(id, _)| id)))
}

/// The pass of a visit that has this short code. Only the gateways of its building find it.
pub(super) fn pass_of_short_code(app: &App, text: &str) -> Option<(Credential, InstanceId, Visit)> {
    let code = Some(text.trim()).filter(|text| is_short_code(text))?;
    let (hash, now) = (app.badge_key.get().ok()?.hash(Secret::Code, code), app.group.time_of_day().now);
    app.local_groups().iter().find_map(|group| {
        let state = group.state().read();
        let credential = lookup::credential(&state, &hash, now)?;
        state.visit_of_pass(&credential.id).map(|(id, visit)| (credential.clone(), id.clone(), visit.clone()))
    })
}

async fn check(
    app: App,
    principal: Principal,
    CheckCredential { body: presented }: CheckCredential,
) -> Result<Data<CheckedCredential>, ApiError> {
    // Short codes can be found by trying, so only those who may show the pass anyway learn that one is right.
    let may_show = |visit: &Visit| {
        principal.decide(&app.group.state().read(), Verb::Passes, &visit.site.clone().map_or(Place::Everywhere, Place::Site)).is_ok()
    };
    let Checked { verified, state, visit, mut sites_elsewhere } =
        match pass_of_short_code(&app, &presented.token).filter(|(.., visit)| may_show(visit)) {
            Some((Credential { id, holder, kind, valid_from, valid_until, .. }, ..)) => {
                check_state(&app, Verified { credential: id, holder: holder.to_string(), kind: kind.to_string(), valid_from, valid_until })
            }
            None => read_token(&app, presented.token.trim())?,
        };
    sites_elsewhere.retain(|site| own_sites(&app, &principal).contains(Some(&site.name)));
    let rights = Rights::of(&app, &principal);
    let visit = visit.filter(|id| app.visits().find(id).is_some_and(|visit| rights.sees(&visit)));
    let Verified { credential, holder, kind, valid_from, valid_until } = verified;
    let (valid_from, valid_until) = (valid_from.into(), valid_until.into());
    Ok(Data { data: CheckedCredential { credential, holder, kind, valid_from, valid_until, state: state.into(), visit, sites_elsewhere } })
}

async fn pass(app: App, ShowPass { token }: ShowPass) -> Result<Data<PassValidity>, ApiError> {
    let Checked { verified, state, visit, .. } = read_token(&app, &token)?;
    // A pass that was replaced may be in the hands of a stranger.
    let visit = if matches!(state, "valid" | "unconfirmed" | "not-yet") { visit } else { None };
    let guidance = visit.and_then(|id| super::guidance::of_visitor(&app, &id, &app.visits().find(&id)?));
    let (valid_from, valid_until) = (verified.valid_from.into(), verified.valid_until.into());
    // Its holder reads this without a login, and must not learn of a block.
    let state = if state == "blocked" { "revoked" } else { state };
    Ok(Data { data: PassValidity { state: state.into(), valid_from, valid_until, guidance } })
}

struct Checked {
    verified: Verified,
    /// valid, not-yet, expired, revoked, blocked or unconfirmed.
    state: &'static str,
    visit: Option<InstanceId>,
    sites_elsewhere: Vec<SiteElsewhere>,
}

fn read_token(app: &App, token: &str) -> Result<Checked, ApiError> {
    let read = app.authenticator.read_credential(token);
    let verified = read.map_err(|error| ApiError::invalid(format!("this is not the code of a pass of this organisation: {error}")))?;
    Ok(check_state(app, verified))
}

fn check_state(app: &App, mut verified: Verified) -> Checked {
    let now = app.group.time_of_day().now;
    let visit = visit_of(app, &verified.credential);
    let known = find(app, &verified.credential);
    let sites_elsewhere = app.sites_elsewhere(|site| {
        known.is_none() && visit.as_ref().is_none_or(|(_, visit)| !visit.state.has_ended() && visit.site.as_ref() == Some(site))
    });
    match known.or_else(|| visit.as_ref()?.1.pass_credential()).filter(|credential| credential.revoked_at.is_none()) {
        // The visit may have been moved since the code was made.
        Some(credential) => (verified.valid_from, verified.valid_until) = (credential.valid_from, credential.valid_until),
        // A credential that no group knows any longer opens nothing.
        None if sites_elsewhere.is_empty() => {
            return Checked { verified, state: "revoked", visit: visit.map(|(id, _)| id), sites_elsewhere };
        }
        None => {}
    }
    let is_between_days = visit.as_ref().is_some_and(|(_, visit)| is_between_days(app, visit, now));
    let (holder, medium) = (verified.holder.trim_start_matches("user:"), verified.credential.as_str());
    let is_blocked =
        app.local_groups().iter().any(|group| restrictions::find_block(&group.state().read(), Some(holder), Some(medium)).is_some());
    let state = match () {
        () if is_blocked => "blocked",
        () if now >= verified.valid_until => "expired",
        () if now < verified.valid_from || is_between_days => "not-yet",
        () if !sites_elsewhere.is_empty() => "unconfirmed",
        () => "valid",
    };
    Checked { verified, state, visit: visit.map(|(id, _)| id), sites_elsewhere }
}

fn is_between_days(app: &App, visit: &Visit, now: Timestamp) -> bool {
    let pass = visit.journey.as_ref().and_then(|journey| journey.pass.as_ref());
    pass.is_some() && conditions::next_opening(&app.group.state().read(), visit, now) != Some(now)
}
