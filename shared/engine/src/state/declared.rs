//! Finds declared resources by kind and name.

use super::State;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::{Organisation, Resource, ResourceKey, ResourceKind};

impl State {
    /// The resource as it is declared; `None` if it is not.
    pub fn declared(&self, resource: &ResourceKey) -> Option<Resource> {
        let name = &*resource.name;
        Some(match resource.kind {
            ResourceKind::Profile => Resource::Profile((**self.profiles.get(name)?).clone()),
            ResourceKind::Device => Resource::Device(self.devices.get(&DeviceId::new(name))?.device.clone()),
            ResourceKind::Pool => Resource::Pool(self.pools.get(name)?.pool.clone()),
            ResourceKind::Area => Resource::Area(self.areas.get(name)?.clone()),
            ResourceKind::Person => Resource::Person(self.people.get(name)?.clone()),
            ResourceKind::Client => Resource::Client(self.clients.get(name)?.clone()),
            ResourceKind::Site => Resource::Site((**self.sites.get(name)?).clone()),
            ResourceKind::Organisation => {
                Resource::Organisation(self.organisation.as_deref().filter(|_| name == Organisation::NAME)?.clone())
            }
            ResourceKind::Role => Resource::Role(self.roles.get(name)?.clone()),
            ResourceKind::Settings => Resource::Settings(self.settings.get(name)?.clone()),
            ResourceKind::Policy => Resource::Policy((**self.policies.get(name)?).clone()),
            ResourceKind::Webhook => Resource::Webhook(self.webhooks.get(name)?.clone()),
            ResourceKind::Connector => Resource::Connector((**self.connector(name)?).clone()),
            ResourceKind::Connection => Resource::Connection((**self.connections.get(name)?).clone()),
        })
    }
}
