//! What a person needs to declare a resource.

use crate::api::App;
use crate::auth::Principal;
use spalla_api::ApiError;
use spalla_engine::people::permission::{self, Place};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::{Resource, Role};
use spalla_shared::verb::Verb;

impl Principal {
    /// Rejects the declaration with 403 if a permission is missing. `state`: what is declared now.
    pub fn require_declaration(&self, app: &App, state: &spalla_engine::State, resource: &Resource) -> Result<(), ApiError> {
        let everywhere = |verb| self.require_in(app, state, verb, &Place::Everywhere);
        match resource {
            // A device can send and receive for those that it refers to.
            Resource::Device(device) => [Some(&device.id), device.bridge.as_ref(), device.opens.as_ref(), device.contact.as_ref()]
                .into_iter()
                .flatten()
                .map(DeviceId::site)
                .try_for_each(|site| self.require_in(app, state, Verb::Devices, &Place::Site(site))),
            Resource::Site(site) => self.require_in(app, state, Verb::Devices, &Place::Site(SiteId::new(&site.name))),
            Resource::Profile(_) | Resource::Pool(_) | Resource::Area(_) => everywhere(Verb::Devices),
            Resource::Organisation(_) => everywhere(Verb::Mesh),
            Resource::Flow(_) => everywhere(Verb::Flows),
            Resource::Settings(settings) => {
                self.require_in(app, state, Verb::Flows, &settings.site.clone().map_or(Place::Everywhere, Place::Site))
            }
            // Policies limit flows, so the authors of flows cannot change them.
            Resource::Policy(_) => everywhere(Verb::People),
            Resource::Client(_) | Resource::Webhook(_) | Resource::Connector(_) => everywhere(Verb::Connections),
            Resource::Connection(connection) => {
                everywhere(Verb::Connections)?;
                // Its feeds give these roles to people, and take their access away.
                if !connection.feeds.is_empty() || !connection.roles.is_empty() {
                    everywhere(Verb::People)?;
                }
                let roles = connection.roles.values().flatten();
                roles.map(|role| permission::role(state, role)).try_for_each(|role| self.require_role(app, state, &role))
            }
            Resource::Person(person) => {
                everywhere(Verb::People)?;
                let before = state.people.get(&person.id).map_or(&[][..], |known| &known.roles);
                let granted = person.roles.iter().filter(|role| !before.contains(role));
                granted.map(|role| permission::role(state, role)).try_for_each(|role| self.require_role(app, state, &role))
            }
            Resource::Role(role) => {
                everywhere(Verb::People)?;
                self.require_role(app, state, role)
            }
        }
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
        let sites = role.sites.iter().map(|site| Place::Site(SiteId::new(site)));
        let places: Vec<Place> = if role.sites.is_empty() { vec![Place::Everywhere] } else { sites.collect() };
        // Everybody who is declared can complete work items, and be a host.
        let verbs = role.allows.iter().filter(|verb| !matches!(verb, Verb::Approve | Verb::Invite));
        // Tokens and roles that could give the default roles before these had the newer permissions still can.
        let is_covered = |verb: Verb, place: &Place| match verb {
            Verb::Kiosk => self.decide(state, Verb::Start, place).is_ok(),
            Verb::Watchlist => self.decide(state, Verb::Lockdown, place).is_ok(),
            _ => false,
        };
        verbs
            .flat_map(|verb| places.iter().map(move |place| (*verb, place)))
            .filter(|(verb, place)| !is_covered(*verb, place))
            .try_for_each(|(verb, place)| self.require_in(app, state, verb, place))
    }
}
