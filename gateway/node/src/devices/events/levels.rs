//! Decides when the alarm of a level is due, and when its device is asked. Owns no clock and no task.
//!
//! ```text
//! current reading --+-> comes on, or is on in a new session --+
//! no reading -------+   (as the value `unknown`)              +-> due -> committed (settle)
//! a fire is still on, and one has ended or none is in force --+
//! ```
//! A level that goes off withdraws nothing: its alarm stays due.

use super::age::ALARM_HISTORICAL_AFTER_MS;
use crate::devices::telemetry::STALE_AFTER_DEFAULT_MS;
use spalla_shared::device::{Profile, UNKNOWN_LEVEL};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::{Device, EmergencyPlan};
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// A level that comes on again this soon after its alarm is a contact that bounces.
const BOUNCE_TIME: Duration = Duration::from_secs(2);
/// Between two alarms of a fire that starts nothing, as in a building without a plan. It doubles each time.
const REPEAT_AFTER_MIN: Duration = Duration::from_secs(5);
const REPEAT_AFTER_MAX: Duration = Duration::from_secs(60);
/// Between two questions in a session without a reading. A device that has just connected may not have subscribed yet.
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(1);

/// Has an entry for each declared device with levels.
#[derive(Default)]
pub struct Levels {
    devices: BTreeMap<DeviceId, Watched>,
}

/// What has become of the fires of a device's building since the previous review.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Fires {
    InForce,
    /// Others may go on, such as that of another wing.
    OneHasEnded,
    None,
}

#[derive(Clone, Debug)]
pub struct DueAlarm {
    pub device: DeviceId,
    pub name: Arc<str>,
    /// The same for each attempt, so that the log takes it once.
    pub id: Arc<str>,
    pub zone: Option<Arc<str>>,
    /// The level is off, and the log could not take its alarm for minutes.
    pub is_historical: bool,
}

struct Watched {
    /// `None`: it is not connected to this gateway.
    session: Option<u64>,
    session_since: Instant,
    /// Of this session, by property.
    readings: BTreeMap<Arc<str>, (Value, Instant)>,
    /// In this session, by property.
    asked_at: BTreeMap<Arc<str>, Instant>,
    alarms: BTreeMap<Arc<str>, Alarm>,
}

#[derive(Default)]
struct Alarm {
    is_on: bool,
    /// Its id, and when the level was last known to be on.
    due: Option<(Arc<str>, Instant)>,
    raised_at: Option<Instant>,
    repeats: u32,
}

impl Levels {
    /// Takes a current reading, and returns the alarms of the device that are due.
    pub fn observe(
        &mut self,
        device: &Device,
        profile: &Profile,
        session: Option<u64>,
        reading: (&str, &Value),
        now: Instant,
    ) -> Vec<DueAlarm> {
        let (property, value) = reading;
        let watched = self.follow(&device.id, session, now);
        watched.readings.insert(property.into(), (value.clone(), now));
        watched.review(device, profile, Fires::InForce, now)
    }

    /// Returns the alarms of the device that are due, also for what no reading announces.
    pub fn review(&mut self, device: &Device, profile: &Profile, session: Option<u64>, fires: Fires, now: Instant) -> Vec<DueAlarm> {
        self.follow(&device.id, session, now).review(device, profile, fires, now)
    }

    /// Whether the device reports a fire. `None`: it is not connected to this gateway, or still has time to answer.
    pub fn fire_level(&mut self, device: &Device, profile: &Profile, session: Option<u64>, now: Instant) -> Option<bool> {
        let watched = self.follow(&device.id, session, now);
        let mut is_in_alarm = false;
        for (_, level) in profile.levels_for(&device.parameters).filter(|(name, _)| &***name == EmergencyPlan::FIRE_EVENT) {
            is_in_alarm |= watched.value(profile, &level.property, now)? == level.is;
        }
        Some(is_in_alarm)
    }

    /// The commands with which the device is to be asked now: in each new session, and three times before a reading is stale.
    pub fn take_questions(&mut self, device: &DeviceId, profile: &Profile, session: Option<u64>, now: Instant) -> BTreeSet<Arc<str>> {
        let watched = self.follow(device, session, now);
        let mut commands = BTreeSet::new();
        for (property, spec) in profile.capabilities.iter().flat_map(|capability| &capability.state) {
            let Some(command) = &spec.read_by else { continue };
            let interval = if watched.readings.contains_key(property) { stale_after(profile, property) / 3 } else { ASK_AGAIN_AFTER };
            if session.is_some() && watched.asked_at.get(property).is_none_or(|at| now - *at >= interval) {
                watched.asked_at.insert(property.clone(), now);
                commands.insert(command.clone());
            }
        }
        commands
    }

    /// The log has taken the alarm, or has refused it for good.
    pub fn settle(&mut self, settled: &DueAlarm, now: Instant) {
        if let Some(alarm) = self.devices.get_mut(&settled.device).and_then(|watched| watched.alarms.get_mut(&settled.name))
            && alarm.due.take_if(|(id, _)| *id == settled.id).is_some()
        {
            alarm.raised_at = Some(now);
        }
    }

    pub fn retain(&mut self, is_declared: impl Fn(&DeviceId) -> bool) {
        self.devices.retain(|id, _| is_declared(id));
    }

    /// What was read in another session says nothing about this one.
    fn follow(&mut self, device: &DeviceId, session: Option<u64>, now: Instant) -> &mut Watched {
        let watched = self.devices.entry(device.clone()).or_insert_with(|| Watched::new(session, BTreeMap::new(), now));
        if watched.session != session {
            *watched = Watched::new(session, std::mem::take(&mut watched.alarms), now);
        }
        watched
    }
}

impl Watched {
    fn new(session: Option<u64>, mut alarms: BTreeMap<Arc<str>, Alarm>, now: Instant) -> Self {
        alarms.values_mut().for_each(|alarm| alarm.is_on = false);
        Self { session, session_since: now, readings: BTreeMap::new(), asked_at: BTreeMap::new(), alarms }
    }

    /// `None`: the device is lost, which has its own alarm, or still has time to answer.
    fn value(&self, profile: &Profile, property: &str, now: Instant) -> Option<Value> {
        let reading = self.readings.get(property);
        let since = reading.map_or(self.session_since, |(_, at)| *at);
        if now - since <= stale_after(profile, property) {
            return reading.map(|(value, _)| value.clone());
        }
        self.session.map(|_| Value::from(UNKNOWN_LEVEL))
    }

    fn review(&mut self, device: &Device, profile: &Profile, fires: Fires, now: Instant) -> Vec<DueAlarm> {
        let mut levels = BTreeMap::<&Arc<str>, bool>::new();
        for (name, level) in profile.levels_for(&device.parameters) {
            *levels.entry(name).or_default() |= self.value(profile, &level.property, now).as_ref() == Some(&level.is);
        }
        let mut due = Vec::new();
        for (name, is_on) in levels {
            let alarm = self.alarms.entry(name.clone()).or_default();
            alarm.update(is_on, if &**name == EmergencyPlan::FIRE_EVENT { fires } else { Fires::InForce }, now);
            due.extend(alarm.due.as_ref().map(|(id, on_at)| DueAlarm {
                device: device.id.clone(),
                name: name.clone(),
                id: id.clone(),
                zone: device.zone.clone(),
                is_historical: now - *on_at > Duration::from_millis(ALARM_HISTORICAL_AFTER_MS),
            }));
        }
        due
    }
}

impl Alarm {
    fn update(&mut self, is_on: bool, fires: Fires, now: Instant) {
        let was_on = std::mem::replace(&mut self.is_on, is_on);
        if !is_on {
            return;
        }
        let has_passed = |time: Duration| self.raised_at.is_none_or(|at| now - at >= time);
        let repeat_after = REPEAT_AFTER_MIN.saturating_mul(2_u32.saturating_pow(self.repeats)).min(REPEAT_AFTER_MAX);
        if let Some((_, on_at)) = &mut self.due {
            *on_at = now;
        } else if fires == Fires::OneHasEnded || (!was_on && has_passed(BOUNCE_TIME)) {
            self.repeats = 0;
            self.due = Some((new_id(), now));
        } else if fires == Fires::None && has_passed(repeat_after) {
            self.repeats = self.repeats.saturating_add(1);
            self.due = Some((new_id(), now));
        }
    }
}

fn new_id() -> Arc<str> {
    hex::encode(rand::random::<[u8; 16]>()).into()
}

fn stale_after(profile: &Profile, property: &str) -> Duration {
    Duration::from_millis(profile.property(property).and_then(|spec| spec.stale_after_ms).unwrap_or(STALE_AFTER_DEFAULT_MS))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plays steps of the form `SECOND SESSION WHAT`, and returns the alarms with their seconds. Session 0 is none. `WHAT` is a reading or
    /// the state of the fires. With `!` after it, the log takes nothing.
    fn play(steps: &str) -> String {
        let profile = spalla_library::profile("shelly-fire-input").unwrap();
        let device = Device { parameters: [("contact".into(), "normally-open".into())].into(), ..Device::new("hq/panel".into()) };
        let mut levels = Levels::default();
        let start = Instant::now();
        let mut raised = Vec::new();
        for step in steps.split(", ") {
            let [second, session, what] = step.split(' ').collect::<Vec<_>>()[..] else { panic!("{step}") };
            let now = start + Duration::from_secs(second.parse().unwrap());
            let session = session.parse().ok().filter(|session| *session != 0);
            let due = match what.trim_end_matches('!') {
                "burning" => levels.review(&device, profile, session, Fires::InForce, now),
                "ended" => levels.review(&device, profile, session, Fires::OneHasEnded, now),
                "calm" => levels.review(&device, profile, session, Fires::None, now),
                value => levels.observe(&device, profile, session, ("input", &Value::from(value)), now),
            };
            for alarm in due.iter().filter(|_| !what.ends_with('!')) {
                levels.settle(alarm, now);
                raised.push(format!("{second} {}{}", alarm.name, if alarm.is_historical { " late" } else { "" }));
            }
        }
        raised.join(", ")
    }

    #[test]
    fn a_level_is_raised_when_it_is_news() {
        for (what, steps, expected) in [
            ("a bounce", "0 1 active, 0 1 inactive, 1 1 active, 9 1 active, 9 1 burning", "0 fire-confirmed"),
            ("on again", "0 1 active, 1 1 inactive, 5 1 active", "0 fire-confirmed, 5 fire-confirmed"),
            ("a new session", "0 1 active, 5 2 burning, 6 2 active", "0 fire-confirmed, 6 fire-confirmed"),
            ("an all-clear", "0 1 active, 1 1 ended, 2 1 inactive, 3 1 ended, 20 1 calm", "0 fire-confirmed, 1 fire-confirmed"),
            ("no plan", "0 1 active, 4 1 calm, 5 1 calm, 14 1 calm, 15 1 calm", "0 fire-confirmed, 5 fire-confirmed, 15 fire-confirmed"),
            ("a pulse without a quorum", "0 1 active!, 1 1 inactive!, 9 0 calm, 20 0 calm", "9 fire-confirmed"),
            ("an old pulse", "0 1 active!, 1 1 inactive!, 301 0 calm", "301 fire-confirmed late"),
            ("a stale value", "0 1 active, 31 1 ended, 40 1 calm", "0 fire-confirmed, 31 input-fault"),
            ("a lost device", "0 1 active, 5 0 ended, 99 0 calm", "0 fire-confirmed"),
            ("no answer", "0 1 calm, 30 1 calm, 31 1 calm, 32 1 calm", "31 input-fault"),
        ] {
            assert_eq!(play(steps), expected, "{what}");
        }
    }
}
