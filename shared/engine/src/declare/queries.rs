//! What gateways ask about declarations that belong to no other subject, and about changes that wait for approval.

use crate::command::Checked;
use crate::state::State;
use crate::state::connection_alarm::ConnectionAlarm;
use crate::state::feed::{FeedState, feed_key};
use crate::state::pending_change::{Change, PendingChange};
use crate::state::secret::{GatewayKeys, StoredSecret};
use spalla_shared::connector::{Connection, Connector};
use spalla_shared::id::{Actor, NodeId};
use spalla_shared::resource::{Client, FileId, Organisation, Resource, Site};
use spalla_shared::webhook::Webhook;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Changes of declarations.
impl State {
    /// The index of the newest entry that changed a declared resource, or which flows are enabled.
    pub fn declarations_index(&self) -> u64 {
        self.declared_index
    }

    /// As [`Self::declarations_index`], without changes of people and their badges. It can also rise when a snapshot is loaded.
    pub fn equipment_changed_index(&self) -> u64 {
        self.equipment_index
    }

    /// The newest version of an item of the library that an operator has decided not to use.
    pub fn declined_version(&self, name: &str) -> Option<&str> {
        self.declined_versions.get(name).map(AsRef::as_ref)
    }

    /// The proof for a command that it was validated against this state. `semantics`: the version that the command needs.
    pub fn checked_now(&self, semantics: u32) -> Checked {
        Checked { semantics, declared_index: self.declared_index }
    }

    pub fn pending_change(&self, id: &str) -> Option<&PendingChange> {
        self.pending_changes.get(id)
    }

    pub fn pending_changes_by_id(&self) -> impl Iterator<Item = (&Arc<str>, &PendingChange)> {
        self.pending_changes.iter()
    }

    /// Whether parts of this large deploy are in the state.
    pub fn is_deploy_staged(&self, id: &str) -> bool {
        self.staged_deploys.contains_key(id)
    }

    /// Whether declaring this connection or webhook would need an approval if it did not exist yet. Other resources never do.
    pub fn would_need_approval_as_new(&self, resource: &Resource, by: &Actor) -> bool {
        let mut without = self.snapshot();
        match resource {
            Resource::Connection(connection) => drop(without.connections.remove(&connection.name)),
            Resource::Webhook(webhook) => drop(without.webhooks.remove(&webhook.name)),
            _ => return false,
        }
        !super::change_control::approvals_for(&without, &Change::Resources(vec![resource.clone()]), by).is_empty()
    }

    /// The stored files that a declaration or a waiting change names.
    pub fn files_in_use(&self) -> BTreeSet<FileId> {
        let waiting = self.pending_changes.values().flat_map(|pending| match &pending.change {
            Change::Resources(resources) => resources.as_slice(),
            _ => &[],
        });
        let waiting = waiting.filter_map(|resource| if let Resource::Site(site) = resource { Some(site) } else { None });
        let photos = self.people.values().filter_map(|person| person.photo());
        self.sites.values().map(AsRef::as_ref).chain(waiting).flat_map(Site::files).chain(photos).collect()
    }
}

/// The organisation and its buildings.
impl State {
    pub fn declared_organisation(&self) -> Option<&Arc<Organisation>> {
        self.organisation.as_ref()
    }

    /// `None` also for a site that has a gateway or devices, but no declaration.
    pub fn declared_site(&self, name: &str) -> Option<&Arc<Site>> {
        self.sites.get(name)
    }

    pub fn declared_sites(&self) -> impl Iterator<Item = &Arc<Site>> {
        self.sites.values()
    }

    /// The title of a site, or else its name.
    pub fn site_title<'a>(&'a self, name: &'a str) -> &'a str {
        self.declared_site(name).map(|site| &*site.title).filter(|title| !title.is_empty()).unwrap_or(name)
    }

    /// The name of the time zone of a declared site.
    pub fn time_zone_of(&self, site: &str) -> Option<&str> {
        self.declared_site(site).map(|site| &*site.time_zone)
    }
}

/// Other systems and programs.
impl State {
    pub fn connection(&self, name: &str) -> Option<&Arc<Connection>> {
        self.connections.get(name)
    }

    pub fn all_connections(&self) -> impl Iterator<Item = &Arc<Connection>> {
        self.connections.values()
    }

    /// The newest version of the connector that a connection uses.
    pub fn connector_of(&self, connection: &str) -> Option<&Arc<Connector>> {
        self.connector(&self.connection(connection)?.connector)
    }

    /// An earlier version of a connector is kept as long as an open call uses it.
    pub fn connector_version(&self, name: &str, version: u32) -> Option<&Arc<Connector>> {
        self.connectors.get(name)?.get(&version)
    }

    /// How far a feed was read. `None`: it has never run.
    pub fn feed_progress(&self, connection: &str, feed: &str) -> Option<&FeedState> {
        self.feeds.get(&feed_key(connection, feed))
    }

    pub fn open_connection_alarms(&self) -> impl Iterator<Item = &ConnectionAlarm> {
        self.connection_alarms.iter().map(|(alarm, _)| alarm)
    }

    pub fn webhook(&self, name: &str) -> Option<&Webhook> {
        self.webhooks.get(name)
    }

    pub fn all_webhooks(&self) -> impl Iterator<Item = &Webhook> {
        self.webhooks.values()
    }

    /// An MQTT client that is not a device.
    pub fn service_client(&self, name: &str) -> Option<&Client> {
        self.clients.get(name)
    }

    pub fn service_clients(&self) -> impl Iterator<Item = &Client> {
        self.clients.values()
    }

    pub fn has_service_clients(&self) -> bool {
        !self.clients.is_empty()
    }
}

/// Sealed secrets. Only the mesh group has them.
impl State {
    pub fn stored_secret(&self, name: &str) -> Option<&StoredSecret> {
        self.secrets.stored.get(name)
    }

    /// The stored secret, unless it was entered for another destination.
    pub fn secret_for(&self, name: &str, destination: &str) -> Option<&StoredSecret> {
        self.stored_secret(name).filter(|stored| *stored.sealed.destination == *destination)
    }

    pub fn secrets_by_name(&self) -> impl Iterator<Item = (&Arc<str>, &StoredSecret)> {
        self.secrets.stored.iter()
    }

    /// The public keys for which secrets are sealed, in the order of the gateways' numbers.
    pub fn sealing_keys(&self) -> impl Iterator<Item = (&NodeId, &GatewayKeys)> {
        self.secrets.keys.iter()
    }

    pub fn sealing_keys_of(&self, gateway: NodeId) -> Option<&GatewayKeys> {
        self.secrets.keys.get(&gateway)
    }

    pub fn newest_secret_version(&self) -> Option<u64> {
        self.secrets.stored.values().map(|stored| stored.version).max()
    }

    /// All secrets by name, as a backup stores them.
    pub fn export_secrets(&self) -> BTreeMap<Arc<str>, StoredSecret> {
        self.secrets.stored.clone()
    }
}
