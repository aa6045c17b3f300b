//! Who uses the control plane: roles in each organisation, and passwords.

use super::{Answer, App, Routes, Session, data, rows};
use crate::endpoints::Done;
use crate::endpoints::operators::{GiveRole, GivenRole, ListOperators, OperatorRow, OrganisationQuery, RoleRequest, TakeRole};
use crate::store::{Operator, Role, Store};
use anyhow::Result;
use spalla_api::ApiError;
use spalla_service::passwords;
use spalla_shared::topic::{NAME_RULE, is_name};

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(give_role).serve(take_role)
}

pub fn check_name(name: &str) -> Result<(), String> {
    let is_valid = (1..=100).contains(&name.chars().count()) && !name.chars().any(char::is_control);
    if is_valid { Ok(()) } else { Err("invalid name of an operator; use 1 to 100 characters".into()) }
}

/// Sets a new password and returns it. A new operator administers all organisations.
pub async fn reset(store: &Store, name: &str) -> Result<String> {
    let is_new = store.operator_password(name).await?.is_none();
    let password = set_new_password(store, name).await.map_err(|error| anyhow::anyhow!(error.message.to_owned()))?;
    if is_new {
        store.set_role(name, "", Some(Role::Administrator)).await?;
    }
    Ok(password)
}

async fn set_new_password(store: &Store, name: &str) -> Result<String, ApiError> {
    let password = hex::encode(rand::random::<[u8; 12]>());
    let hash = passwords::hash_in_background(&password).await.map_err(ApiError::internal)?;
    store.set_operator(name, &hash).await?;
    Ok(password)
}

async fn list(app: App, session: Session, _: ListOperators) -> Answer<Vec<OperatorRow>> {
    data(rows(app.control_plane.store.operators(&session.operator.name).await?))
}

async fn give_role(app: App, session: Session, GiveRole { body }: GiveRole) -> Answer<GivenRole> {
    let RoleRequest { name, organisation, role } = body;
    check_name(&name).map_err(ApiError::invalid)?;
    if !organisation.is_empty() && !is_name(&organisation) {
        return Err(ApiError::invalid(format!("invalid name of the organisation; {NAME_RULE}")));
    }
    require_other(&session, &name, &organisation)?;
    let store = &app.control_plane.store;
    let password = match store.operator_password(&name).await? {
        Some(_) => None,
        None => Some(set_new_password(store, &name).await?),
    };
    store.set_role(&name, &organisation, Some(role)).await?;
    tracing::info!(name, organisation, ?role, by = session.operator.name, "role given");
    data(GivenRole { name, password })
}

async fn take_role(app: App, session: Session, TakeRole { name, query }: TakeRole) -> Answer<Done> {
    let OrganisationQuery { organisation } = query;
    require_other(&session, &name, &organisation)?;
    app.control_plane.store.set_role(&name, &organisation, None).await?;
    tracing::info!(name, organisation, by = session.operator.name, "role taken away");
    data(Done {})
}

/// The last administrator must not lock everybody out by mistake.
fn require_other(session: &Session, name: &str, organisation: &str) -> Result<(), ApiError> {
    session.require(Role::Administrator, organisation)?;
    if name == session.operator.name {
        return Err(ApiError::invalid("you cannot change your own roles; ask another administrator"));
    }
    Ok(())
}

impl From<Operator> for OperatorRow {
    fn from(stored: Operator) -> Self {
        let Operator { name, roles } = stored;
        Self { name, roles }
    }
}
