//! What a person needs to declare a resource.

use crate::api::App;
use crate::auth::Principal;
use spalla_api::ApiError;
use spalla_engine::core::permission::Place;
use spalla_engine::declare::kinds::{Permission, permissions_to_declare};
use spalla_shared::resource::{Resource, Role};
use spalla_shared::verb::Verb;

impl Principal {
    /// Rejects the declaration with 403 if a permission is missing. `state`: what is declared now.
    pub fn require_declaration(&self, app: &App, state: &spalla_engine::State, resource: &Resource) -> Result<(), ApiError> {
        // As for the mail server: whoever chooses where messages go can read passes and the links of approvers.
        if reaches_people(state, resource) {
            self.require_in(app, state, Verb::Mesh, &Place::Everywhere)?;
        }
        permissions_to_declare(state, resource).iter().try_for_each(|needed| match needed {
            Permission::Verb(verb, place) => self.require_in(app, state, *verb, place),
            Permission::Role(role) => self.require_role(app, state, role),
        })
    }

    /// Puts what `resources` refer to in the library in front of them. Whoever may declare a device may use any profile of the library.
    pub fn add_from_library(&self, app: &App, state: &spalla_engine::State, resources: &mut Vec<Resource>) -> Result<(), ApiError> {
        let added = spalla_library::missing(state, resources)?;
        for resource in added.iter().filter(|resource| !matches!(resource, Resource::Profile(_))) {
            self.require_declaration(app, state, resource)?;
        }
        resources.splice(0..0, added);
        Ok(())
    }

    /// Requires everything that the role allows: otherwise, whoever manages people could give themselves any permission.
    pub fn require_role(&self, app: &App, state: &spalla_engine::State, role: &Role) -> Result<(), ApiError> {
        self.lacks_of_role(state, role).map_or(Ok(()), |(verb, place)| self.require_in(app, state, verb, &place))
    }
}

/// A connector that is new in the same deploy is checked by itself.
fn reaches_people(state: &spalla_engine::State, resource: &Resource) -> bool {
    match resource {
        Resource::Connector(connector) => connector.reaches.is_some(),
        Resource::Connection(connection) => state.connector(&connection.connector).is_some_and(|connector| connector.reaches.is_some()),
        _ => false,
    }
}
