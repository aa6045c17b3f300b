//! Devices. Each belongs to the site in its id.

use super::device_control;
use super::device_wiring;
use super::{AfterDeploy, Deployable, Export, Index, Kind, Mirror, Permission, Placement, Stage};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::declare::flow_text::{any_text, contains_word};
use crate::declare::{held_doors, running};
use crate::doors::interlock;
use crate::state::effect::{Effect, Request};
use crate::state::{DeviceState, State};
use spalla_shared::device::convention::{Codec, CompiledConvention};
use spalla_shared::device::{ClassError, Profile, check_messages};
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::{Actor, DeviceId, SiteId};
use spalla_shared::resource::{Area, Device, Egress, Floor, ResourceKey, ResourceKind, Site};
use spalla_shared::semantics::BASELINE;
use spalla_shared::topic::is_level;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

impl Deployable for Device {
    fn stage(&self) -> Stage {
        Stage::Equipment
    }

    /// A device can send and receive for those that it refers to. An unlock schedule opens the door.
    fn permissions_to_declare(&self, state: &State) -> Vec<Permission> {
        let devices = [Some(&self.id), self.bridge.as_ref(), self.opens.as_ref(), self.contact.as_ref()];
        let to_open = device_control::changes_unlocking(state, self).then(|| Permission::Verb(Verb::Open, Place::Site(self.id.site())));
        // Whoever knows the password of a bridge can speak for its devices.
        let known = state.devices.get(&self.id).filter(|known| self.has_password() && known.device.password_hash != self.password_hash);
        let others = known.into_iter().flat_map(|_| state.devices.values()).map(|other| &other.device);
        let bridged = others.filter(|other| other.bridge.as_ref() == Some(&self.id)).map(|other| &other.id);
        let sites: BTreeSet<_> = devices.into_iter().flatten().chain(bridged).map(DeviceId::site).collect();
        // The login of a connection may open doors in any building.
        let is_new = |door: &_| state.devices.get(&self.id).and_then(|known| known.device.system_door()) != Some(*door);
        let to_connect = self.system_door().filter(is_new).map(|_| Permission::everywhere(Verb::Connections));
        sites.into_iter().map(|site| Permission::Verb(Verb::Devices, Place::Site(site))).chain(to_open).chain(to_connect).collect()
    }

    fn check_alone(&self) -> Result<u32, String> {
        match self.id.as_str().split_once('/') {
            Some((site, name)) if is_level(site) && is_level(name) => Ok(BASELINE),
            _ => Err("the id must have the form `site/name`, without `+`, `#` and `$`, each part of at most 128 bytes".into()),
        }
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        let Some(profile) = after.get::<Profile>(&self.profile) else {
            return Err(format!("there is no profile `{}`; declare it first or in the same deploy", self.profile));
        };
        check_convention(after, profile, self)?;
        profile.check_choices(&self.parameters)?;
        if !self.admits.is_empty() && !is_bridge(profile) {
            return Err(format!("`admits` is only for bridges, and the profile `{}` has no `bridge: true`", self.profile));
        }
        if let Some(kind) = self.admits.iter().find(|kind| !kind.allows_automatic_admission()) {
            return Err(format!(
                "`admits: [{kind:?}]` is not allowed: devices that open something or identify people need a person's approval"
            ));
        }
        if let Some(bridge) = &self.bridge {
            let Some(declared) = after.get::<Device>(bridge.as_str()) else {
                return Err(format!("its bridge `{bridge}` is not a declared device"));
            };
            if !after.get::<Profile>(&declared.profile).is_some_and(is_bridge) {
                return Err(format!("`{bridge}` is not a bridge: its profile `{}` has no `bridge: true`", declared.profile));
            }
            if profile.convention.is_none() {
                return Err(format!("a device behind a bridge needs a profile with a `convention`; `{}` has none", self.profile));
            }
        }
        check_door(after, self, profile)?;
        check_camera(after, self)?;
        self.check_treatments(profile)?;
        device_control::check(after, self, profile)?;
        if after.index::<InterlockedDoors>().0.contains(&self.id) {
            check_interlocked_door(after, self)?;
        }
        match &self.opens {
            Some(door) if after.get::<Device>(door.as_str()).is_none() => {
                Err(format!("`opens` names `{door}`, which is not a declared device"))
            }
            _ => Ok(()),
        }
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        let devices = &mut context.state.devices;
        let declared = devices.get(&self.id);
        // Files contain no passwords; applying a file again must not lock out its devices.
        let password_hash = self.password_hash.clone().or_else(|| declared?.device.password_hash.clone());
        let device = Self { password_hash, ..self.clone() };
        if declared.is_some_and(|declared| declared.device == device) {
            return false;
        }
        let (attached, outage) = declared.map(|declared| (declared.attached.clone(), declared.outage.clone())).unwrap_or_default();
        devices.insert(device.id.clone(), DeviceState { device, attached, changed_at: context.now, outage });
        true
    }

    fn audit_detail(&self) -> Value {
        let login = login_change(self.is_revoked(), self.has_password());
        Value::object([("profile", Value::String(self.profile.clone())), ("login", Value::from(login))])
    }

    fn named_sites(&self) -> Vec<Arc<str>> {
        vec![self.id.site().as_str().into()]
    }
}

impl Kind for Device {
    const PLACEMENT: Placement<Self> = Placement::OwnSites(devices_of_site);
    const IS_IN_FLOW_TESTS: bool = true;
    const EXPORT: Export = Export { internal_keys: &["password_hash"], ..Export::PLAIN };

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.devices.values().map(|declared| &declared.device)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.devices.get(&DeviceId::new(name)).map(|declared| &declared.device)
    }

    fn permission_to_read(name: &str) -> Option<(Verb, Place)> {
        Some((Verb::View, Place::Site(DeviceId::new(name).site())))
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    /// Without its password, which only the broker needs, and without references to other sites.
    fn copy_for_site(&self, mirror: &Mirror) -> Cow<'_, Self> {
        let at_site = |other: &Option<DeviceId>| other.clone().filter(|other| other.site() == mirror.id);
        let (opens, bridge, contact) = (at_site(&self.opens), at_site(&self.bridge), at_site(&self.contact));
        Cow::Owned(Self { password_hash: None, opens, bridge, contact, ..self.clone() })
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let (id, name) = (&self.id, &*target.name);
        match target.kind {
            ResourceKind::Profile if *self.profile == *name => {
                vec![format!("device {id} has this profile; delete it, or give it another profile")]
            }
            ResourceKind::Connection if self.connection.as_deref() == Some(name) => {
                vec![format!("device {id} is one of its doors; delete the device first")]
            }
            ResourceKind::Site if id.site().as_str() == name => vec![format!("device {id} is there; delete the device first")],
            ResourceKind::Device if id.as_str() != name => {
                let keys = [("opens", &self.opens), ("bridge", &self.bridge), ("contact", &self.contact), ("watched_by", &self.watched_by)];
                let keys = keys.into_iter().filter(|(_, other)| other.as_ref().is_some_and(|other| other.as_str() == name));
                keys.map(|(key, _)| format!("device {id} names it under `{key}`; change or delete that device first")).collect()
            }
            _ => device_control::references_to(self, target),
        }
    }

    fn is_named_by_flow(&self, document: &Value, _: Option<&Plan>) -> bool {
        let source = format!("/sites/{}/devices/{}", self.id.site(), self.id.name());
        any_text(document, &|_, text| contains_word(text, self.id.as_str()) || contains_word(text, &source))
    }

    /// A door that is kept open or locked would stay so: its gateway ends the connection of a deleted device.
    fn running_users(state: &State, name: &Arc<str>) -> Vec<String> {
        let device = &DeviceId::new(name);
        let commands = |effect: &Effect| matches!(&effect.request, Request::DeviceCommand { device: target, .. } if target == device);
        let commands = running::effects(state, commands, "sends it a command; wait until the command has ended");
        held_doors::holds(state, device)
            .chain(commands)
            .chain(running::grants(state, |grant| grant.area.is_none() && grant.doors.contains(device)))
            .collect()
    }

    /// Flows of the site can keep a door open or locked.
    fn site_with_users(_: &State, name: &str) -> Option<SiteId> {
        Some(DeviceId::new(name).site())
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        let (state, device) = (&mut *context.state, &DeviceId::new(name));
        state.watched_readings.remove(device);
        state.device_commands.holds.remove(device);
        state.door_modes.last_switches.remove(device);
        if state.door_modes.doors.remove(device).is_some() {
            state.timers.insert(crate::state::Timer { due: context.now, kind: crate::state::TimerKind::DoorModeReview });
        }
        state.interlock.contacts.remove(device);
        state.interlock.unlocked.remove(device);
        // Otherwise the floor plans could not be declared again.
        for site in state.sites.values_mut() {
            let shows = |floor: &Floor| floor.places.contains_key(device);
            if site.floors.iter().flatten().any(shows) {
                let mut changed = Site::clone(site);
                for floor in changed.floors.iter_mut().flatten() {
                    floor.places.remove(device);
                }
                *site = Arc::new(changed);
            }
        }
        state.devices.remove(device).is_some()
    }
}

/// Doors and bridges come before the devices that refer to them.
fn devices_of_site<'a>(mirror: &Mirror<'a>) -> Vec<&'a Device> {
    let mut devices: Vec<&Device> = Device::all(mirror.mesh).filter(|device| device.id.site() == mirror.id).collect();
    devices.sort_by_key(|device| device.opens.iter().chain(&device.bridge).any(|other| other.site() == mirror.id));
    devices
}

/// How a declaration changes the login.
pub(super) fn login_change(revoked: bool, password: bool) -> &'static str {
    match (revoked, password) {
        (true, _) => "revoked",
        (_, true) => "new password",
        _ => "unchanged",
    }
}

pub(super) fn can_open(after: &AfterDeploy, device: &Device) -> bool {
    after.get::<Profile>(&device.profile).is_some_and(Profile::can_open)
}

fn is_bridge(profile: &Profile) -> bool {
    profile.convention.as_ref().is_some_and(|convention| convention.bridge)
}

fn check_camera(after: &AfterDeploy, device: &Device) -> Result<(), String> {
    if device.still_secret.is_some() && device.still_url.is_none() {
        return Err("`still_secret` needs `still_url`, the address of the picture".into());
    }
    match &device.watched_by {
        Some(camera) if after.get::<Device>(camera.as_str()).is_none_or(|camera| camera.still_url.is_none()) => {
            Err(format!("`watched_by` names `{camera}`, which is not a declared device with `still_url`"))
        }
        _ => Ok(()),
    }
}

/// What an installer declares about a door: its contact, and how people leave without software.
fn check_door(after: &AfterDeploy, device: &Device, profile: &Profile) -> Result<(), String> {
    if let Some(contact) = &device.contact {
        let profile = after.get::<Device>(contact.as_str()).and_then(|contact| after.get::<Profile>(&contact.profile));
        if contact.site() != device.id.site() || !profile.is_some_and(|profile| profile.has_property(interlock::CONTACT_PROPERTY)) {
            return Err(format!("`contact` names `{contact}`, which is not a device of this site with the property `open`"));
        }
    }
    if device.inner && !profile.can_open() && device.opens.is_some() {
        return Err("`inner` is only for doors; set it at the door, not at its reader".into());
    }
    if let Some(modes) = device.modes {
        if !profile.can_open() {
            return Err("`modes` is only for doors, and this device cannot open anything; set it at the door, not at its reader".into());
        }
        if !modes.are_possible() {
            return Err(
                "`modes` can declare `released: wiring` or `none`, `locked_down: gateway`, `wiring` or `none`, and `unlocked: none`".into(),
            );
        }
    }
    let Some(egress) = device.egress else { return Ok(()) };
    if !profile.can_open() {
        return Err("`egress` is only for doors, and this device cannot open anything".into());
    }
    if egress == Egress::Wired && profile.stays_locked_without_power() {
        return Err(format!(
            "`egress: wired` cuts the power of the lock, but the profile `{}` has `fail_mode: secure` and stays locked without power; \
             install a lock that opens without power, or use `egress: mechanical` if a handle always opens it from the inside",
            device.profile
        ));
    }
    Ok(())
}

/// An interlock keeps doors locked on purpose: it must know all contacts, and must not trap a person between two doors.
pub(super) fn check_interlocked_door(after: &AfterDeploy, device: &Device) -> Result<(), String> {
    let profile = after.get::<Profile>(&device.profile);
    if !profile.is_some_and(Profile::can_open) {
        return Err(format!("`{}` cannot open anything; with `interlock`, list the doors and not their readers", device.id));
    }
    if device.contact.is_none() && !profile.is_some_and(|profile| profile.has_property(interlock::CONTACT_PROPERTY)) {
        return Err(format!("`{}` is in an interlock, but nothing reports whether it is open; set `contact` of the door", device.id));
    }
    if matches!(device.egress, None | Some(Egress::None)) {
        let fix = "set `egress: mechanical` or `egress: wired` after you have tested it on site";
        return Err(format!("`{}` is in an interlock, which could trap people between two doors; {fix}", device.id));
    }
    Ok(())
}

/// Whether the device sets the parameters that the profile's convention requires.
pub(super) fn check_convention(after: &AfterDeploy, profile: &Profile, device: &Device) -> Result<(), String> {
    if device.connection.is_some() {
        return super::system_door::check(after, device, profile);
    }
    if profile.driver.is_some() {
        return device_wiring::check(after, profile, device);
    }
    if profile.convention.is_none() && !device.parameters.is_empty() {
        return Err(format!("profile `{}` uses the native contract, which has no parameters", profile.name));
    }
    let Some(compiled) = convention(after, profile) else { return Ok(()) };
    let codec = Codec::bind(compiled, &device.id, &device.parameters)?;
    // The parameters can make the messages of two commands equal.
    match check_messages(profile, &codec).into_iter().next() {
        Some(ClassError { problem, fix, .. }) => Err(format!("{problem}; {fix}")),
        None => Ok(()),
    }
}

/// The compiled convention of a profile of `after`. `None`: it has none, or one that only the build that declared it accepts.
pub(super) fn convention(after: &AfterDeploy, profile: &Profile) -> Option<Arc<CompiledConvention>> {
    let compile = || CompiledConvention::of(profile).ok().flatten().map(Arc::new);
    after.index::<Conventions>().0.borrow_mut().entry(profile.name.clone()).or_insert_with(compile).clone()
}

/// By profile. Each is compiled when the first device needs it.
struct Conventions(RefCell<BTreeMap<Arc<str>, Option<Arc<CompiledConvention>>>>);

impl Index for Conventions {
    fn build(_: &AfterDeploy) -> Self {
        Self(RefCell::default())
    }
}

struct InterlockedDoors(BTreeSet<DeviceId>);

impl Index for InterlockedDoors {
    fn build(after: &AfterDeploy) -> Self {
        Self(after.all::<Area>().filter(|area| area.interlock).flat_map(|area| area.doors.iter().cloned()).collect())
    }
}
