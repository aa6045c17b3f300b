//! The channels that a person has chosen, and their devices for push messages.

use crate::command::{Accepted, ReachChange, Reply};
use crate::core::context::ApplyContext;
use crate::state::reach::{PushDevice, Reach};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::value::Value;
use std::sync::Arc;

/// Devices of one person. A further one replaces the oldest, because browsers drop subscriptions without notice.
pub const PUSH_DEVICES_MAX: usize = 5;

pub(super) fn change(context: &mut ApplyContext, person: &PersonId, change: &ReachChange) -> Reply {
    match change {
        ReachChange::Choose { channels, language } => {
            super::require_person(context, person)?;
            let reach = reach_mut(context, person);
            reach.channels = Some(channels.clone());
            reach.language = language.clone().or(reach.language.take());
        }
        ReachChange::AddDevice { device, language } => {
            super::require_person(context, person)?;
            add_device(context, person, device);
            let reach = reach_mut(context, person);
            reach.language = language.clone().or(reach.language.take());
        }
        ReachChange::RemoveDevices { ids, by } => ids.iter().for_each(|id| remove_device(context, person, id, by)),
    }
    Ok(Accepted::Applied)
}

fn add_device(context: &mut ApplyContext, person: &PersonId, device: &PushDevice) {
    // A browser has one subscription, which belongs to whoever has turned it on last.
    let accounts = &context.state.identity.accounts;
    let owner = accounts.iter().find(|(_, account)| account.push_devices().iter().any(|known| known.id == device.id));
    if let Some(owner) = owner.map(|(owner, _)| owner.clone()) {
        remove_device(context, &owner, &device.id, &Actor::system());
    }
    let devices = &reach_mut(context, person).devices;
    if devices.len() >= PUSH_DEVICES_MAX {
        let oldest = devices[0].id.clone();
        remove_device(context, person, &oldest, &Actor::system());
    }
    reach_mut(context, person).devices.push(device.clone());
    audit(context, person, AuditAction::PushDeviceAdded, device, &Actor::user(person));
}

fn remove_device(context: &mut ApplyContext, person: &PersonId, id: &str, by: &Actor) {
    let account = context.state.identity.accounts.get(person);
    let Some(index) = account.and_then(|account| account.push_devices().iter().position(|device| *device.id == *id)) else { return };
    let removed = reach_mut(context, person).devices.remove(index);
    audit(context, person, AuditAction::PushDeviceRemoved, &removed, by);
}

fn reach_mut<'a>(context: &'a mut ApplyContext, person: &PersonId) -> &'a mut Reach {
    Arc::make_mut(context.state.identity.account_mut(person).reach.get_or_insert_default())
}

fn audit(context: &mut ApplyContext, person: &PersonId, action: AuditAction, device: &PushDevice, by: &Actor) {
    context.audit(by.clone(), action, format!("user:{person}"), Value::object([("name", Value::String(device.name.clone()))]));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::IdentityCommand;
    use crate::flow_test::World;
    use crate::{Command, declare::validation};
    use spalla_shared::time::Timestamp;

    fn declare(world: &mut World, yaml: &str) {
        let resources = spalla_shared::resource::read(yaml).unwrap();
        world.apply(validation::deploy(&world.state, resources, Actor::system()).unwrap()).reply.unwrap();
    }

    fn add(world: &mut World, person: &str, id: &str) -> Reply {
        let device = PushDevice { id: id.into(), name: "phone".into(), sealed: "".into(), created_at: Timestamp(0) };
        let change = ReachChange::AddDevice { device, language: None };
        world.apply(Command::Identity(IdentityCommand::ChangeReach { person: person.into(), change })).reply
    }

    fn devices(world: &World, person: &str) -> String {
        world.state.account_of(person).iter().flat_map(|account| account.push_devices()).map(|device| &*device.id).collect()
    }

    #[test]
    fn a_device_has_one_owner_and_ends_with_their_sessions_or_their_login() {
        let mut world = World::new(Timestamp(0));
        declare(&mut world, "{ kind: person, id: anna }\n---\n{ kind: person, id: ben }\n---\n{ kind: person, id: cem }");
        for id in ["a", "b", "c", "d", "e", "e", "f"] {
            add(&mut world, "anna", id).unwrap();
        }
        add(&mut world, "ben", "c").unwrap();
        add(&mut world, "cem", "g").unwrap();
        assert_eq!([devices(&world, "anna"), devices(&world, "ben")], ["bdef", "c"]);

        let by = Actor::system();
        world.apply(Command::Identity(IdentityCommand::EndSessions { person: "anna".into(), by: by.clone() })).reply.unwrap();
        world.apply(Command::Identity(IdentityCommand::SetPassword { person: "ben".into(), password_hash: None, by })).reply.unwrap();
        declare(&mut world, "{ kind: person, id: cem, active: false }");
        assert!(add(&mut world, "ben", "late").is_err() && add(&mut world, "cem", "late").is_err());
        assert_eq!(["anna", "ben", "cem"].map(|person| devices(&world, person)), ["", "", ""]);
    }
}
