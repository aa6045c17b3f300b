//! Checks that the key `driver` of a profile provides what its capabilities promise, and that the device ends each opening by itself.

use super::convention::BoundedBy;
use super::driver_spec::{DriverSpec, Protocol, RegisterRead, RegisterWrite, Setpoint, Table};
use super::event_admission::{ADMITTED, EXIT_REQUESTED, PRESENTED};
use super::profile::{Bound, CommandClass, CommandSpec, Profile, ProfileError};
use super::wiring::is_standard_parameter;

/// Under each key of `driver`.
const ENTRIES_MAX: usize = 64;

/// Where below `/driver`, what is wrong, and how to fix it.
type Problem = (String, String, String);

fn problem(at: impl Into<String>, what: impl Into<String>, fix: impl Into<String>) -> Problem {
    (at.into(), what.into(), fix.into())
}

/// Returns all errors, not only the first.
pub(super) fn check(profile: &Profile) -> Vec<ProfileError> {
    let Some(driver) = &profile.driver else { return Vec::new() };
    let mut found = match driver.protocol {
        Protocol::Osdp => check_osdp(profile),
        Protocol::Modbus => check_modbus(profile, driver),
        Protocol::Onvif | Protocol::Sia => check_reports(profile, driver),
        Protocol::Zkteco => check_zkteco(profile),
    };
    let is_modbus = driver.protocol == Protocol::Modbus;
    let misplaced = [
        ("parameters", !matches!(driver.protocol, Protocol::Modbus | Protocol::Osdp) && !driver.parameters.is_empty()),
        ("poll_ms", !is_modbus && driver.poll_ms.is_some()),
        ("reads", !is_modbus && !driver.reads.is_empty()),
        ("writes", !is_modbus && !driver.writes.is_empty()),
        ("reported_as", !matches!(driver.protocol, Protocol::Onvif | Protocol::Sia) && !driver.reported_as.is_empty()),
        ("ignored_codes", !matches!(driver.protocol, Protocol::Onvif | Protocol::Sia) && !driver.ignored_codes.is_empty()),
        ("bounded_by", driver.protocol != Protocol::Osdp && driver.bounded_by.is_some()),
    ];
    for (key, _) in misplaced.into_iter().filter(|(_, is_misplaced)| *is_misplaced) {
        found.push(problem(format!("/{key}"), format!("the protocol `{}` has no such key", driver.protocol.as_str()), "remove it"));
    }
    if [driver.parameters.len(), driver.reads.len(), driver.writes.len(), driver.reported_as.len()].iter().any(|len| *len > ENTRIES_MAX) {
        found.push(problem("", format!("a key has more than {ENTRIES_MAX} entries"), "split the profile, and declare two devices"));
    }
    for name in driver.parameters.keys().filter(|name| is_standard_parameter(driver.protocol, name)) {
        found.push(problem(
            format!("/parameters/{name}"),
            "every device of this protocol has this parameter already",
            "choose another name",
        ));
    }
    if profile.convention.is_some() {
        found.push(problem("", "a device speaks either MQTT or the protocol of a driver", "remove `convention` or `driver`"));
    }
    let error = |(at, problem, fix): Problem| ProfileError {
        profile: profile.name.to_string(),
        location: format!("driver{}", at.replace('/', ", ")),
        pointer: format!("/driver{at}"),
        problem,
        fix,
    };
    found.into_iter().map(error).collect()
}

fn properties(profile: &Profile) -> impl Iterator<Item = &str> {
    profile.capabilities.iter().flat_map(|capability| capability.state.keys()).map(|name| &**name)
}

/// Those that the driver must provide: not the levels, which the gateway raises.
fn events(profile: &Profile) -> impl Iterator<Item = &str> {
    profile.capabilities.iter().flat_map(|capability| capability.events.keys()).map(|name| &**name).filter(|name| !profile.is_level(name))
}

fn commands(profile: &Profile) -> impl Iterator<Item = (&str, &CommandSpec)> {
    profile.capabilities.iter().flat_map(|capability| &capability.commands).map(|(name, spec)| (&**name, spec))
}

/// The capabilities and the entries under `key` must name the same things.
fn check_same(key: &str, declared: Vec<&str>, entries: Vec<&str>) -> Vec<Problem> {
    let missing = declared.iter().filter(|name| !entries.contains(name));
    let missing = missing.map(|name| problem("", format!("`{name}` has no entry"), format!("add one under `{key}`")));
    let surplus = entries.iter().filter(|name| !declared.contains(name));
    missing.chain(surplus.map(|name| problem(format!("/{key}/{name}"), "no capability declares it", "declare it, or remove it"))).collect()
}

fn check_osdp(profile: &Profile) -> Vec<Problem> {
    let neutral = commands(profile).filter(|(_, spec)| spec.class == CommandClass::Neutral).map(|(name, _)| name);
    let kinds: [(&str, Vec<&str>, &[&str]); 3] = [
        ("property", properties(profile).collect(), &["input", "lock", "open", "tamper"]),
        ("event", events(profile).collect(), &[PRESENTED, EXIT_REQUESTED, "tampered"]),
        ("neutral command", neutral.collect(), &["identify"]),
    ];
    let mut found = Vec::new();
    for (kind, declared, known) in kinds {
        let unknown = declared.into_iter().filter(|name| !known.contains(name));
        found.extend(unknown.map(|name| problem("", format!("OSDP has no {kind} `{name}`"), format!("use only: {}", known.join(", ")))));
    }
    // A timer of 0 never ends.
    for (name, _) in commands(profile).filter(|(_, spec)| spec.opening_ms().is_some() && spec.pulse_in(100).is_none()) {
        found.push(problem("", format!("a reader cannot time the pulse of `{name}`"), "use a multiple of 100 as `pulse_ms`"));
    }
    found
}

fn check_reports(profile: &Profile, driver: &DriverSpec) -> Vec<Problem> {
    let declared = properties(profile).chain(events(profile)).collect();
    let mut found = check_same("reported_as", declared, driver.reported_as.keys().map(|name| &**name).collect());
    let of_doors = events(profile).filter(|name| [PRESENTED, EXIT_REQUESTED, ADMITTED].contains(name));
    let states = properties(profile).filter(|_| driver.protocol == Protocol::Sia);
    for name in commands(profile).map(|(name, _)| name).chain(of_doors).chain(states) {
        found.push(problem("", format!("the protocol `{}` cannot provide `{name}`", driver.protocol.as_str()), "remove it"));
    }
    found
}

/// The serial number is the only login of a terminal, and it fetches commands late.
fn check_zkteco(profile: &Profile) -> Vec<Problem> {
    let opening = events(profile).filter(|name| [PRESENTED, EXIT_REQUESTED].contains(name));
    let refuse = |name| problem("", format!("the protocol `zkteco` cannot provide `{name}`"), "remove it");
    commands(profile).map(|(name, _)| name).chain(opening).map(refuse).collect()
}

fn check_modbus(profile: &Profile, driver: &DriverSpec) -> Vec<Problem> {
    let declared = properties(profile).chain(events(profile)).collect();
    let mut found = check_same("reads", declared, driver.reads.keys().map(|name| &**name).collect());
    let declared = commands(profile).map(|(name, _)| name).collect();
    found.extend(check_same("writes", declared, driver.writes.keys().map(|name| &**name).collect()));
    if properties(profile).next().is_none() {
        found.push(problem("", "nothing shows whether the device is connected", "declare a property, such as the state of its relay"));
    }
    let offsets = driver.reads.values().map(|read| &read.offset_by).chain(driver.writes.values().map(|write| &write.offset_by));
    for name in offsets.flatten().filter(|name| !driver.parameters.contains_key(*name)) {
        found.push(problem("", format!("`offset_by` names `{name}`, which is no parameter"), "declare it under `parameters`"));
    }
    for (name, read) in &driver.reads {
        found.extend(check_read(profile, name, read).map(|(what, fix)| problem(format!("/reads/{name}"), what, fix)));
    }
    for (name, write) in &driver.writes {
        found.extend(check_write(profile, name, write).map(|(what, fix)| problem(format!("/writes/{name}"), what, fix)));
    }
    found
}

fn check_read(profile: &Profile, name: &str, read: &RegisterRead) -> Option<(&'static str, &'static str)> {
    let is_number = read.data_type.is_some() || read.word_order.is_some() || read.scale.is_some();
    Some(if read.is_binary() && is_number || read.table.has_bits() && read.bit_mask.is_some() {
        ("a bit is either on or off", "remove `data_type`, `word_order` and `scale`, and use `bit_mask` only for registers")
    } else if !read.is_binary() && (profile.declares_event(name) || read.when_on.is_some() || read.when_off.is_some()) {
        ("a number is neither on nor off", "read a coil or a discrete input, or add `bit_mask`")
    } else if read.width() > 1 && read.word_order.is_none() {
        ("devices differ in the order of the registers of one number", "add `word_order: high-first` or `low-first`")
    } else {
        return None;
    })
}

fn check_write(profile: &Profile, name: &str, write: &RegisterWrite) -> Option<(&'static str, &'static str)> {
    let spec = profile.command(name)?;
    let sets_mode =
        profile.modes.iter().flat_map(|modes| [&modes.released, &modes.unlocked]).any(|mode| mode.set_by.as_deref() == Some(name));
    let is_bounded = match spec.bound {
        Some(Bound::Device { .. }) => write.timer_unit_ms.is_some() || matches!(write.bounded_by, Some(BoundedBy::Setting(_))),
        Some(Bound::Mode { .. }) => sets_mode,
        None => false,
    };
    Some(if !matches!(write.table, Table::Coil | Table::Holding) {
        ("inputs cannot be written", "use `table: coil` or `table: holding`")
    } else if [write.value.is_some(), write.timer_unit_ms.is_some(), write.setpoint.is_some()].iter().filter(|is_given| **is_given).count()
        != 1
    {
        ("it is not clear what to write", "give either `value` or `timer_unit_ms` or `setpoint`")
    } else if let Some(setpoint) = &write.setpoint {
        return check_setpoint(setpoint, write.table, spec.class);
    } else if write.table == Table::Coil && (write.value > Some(1) || write.write_multiple) {
        ("a coil is a single bit", "use `value: 0` or `value: 1`, without `write_multiple`")
    } else if write.timer_unit_ms.is_some_and(|unit| spec.pulse_in(unit).is_none_or(|count| count > 0x7fff)) {
        ("the timer cannot hold the pulse", "use an opening whose `pulse_ms` is 1 to 32,767 times `timer_unit_ms`")
    } else if spec.class == CommandClass::Opening && !is_bounded {
        (
            "nothing in the device ends this opening, so the door would stay open if the gateway failed",
            "use `bound: {device: …}` and write to a timer with `timer_unit_ms`, or name the pulse setting of the device in \
             `bounded_by: {setting: NAME}`; only the modes `released` and `unlocked` may hold a relay",
        )
    } else {
        return None;
    })
}

fn check_setpoint(setpoint: &Setpoint, table: Table, class: CommandClass) -> Option<(&'static str, &'static str)> {
    let fits = |value| setpoint.words(value).is_some();
    Some(if table != Table::Holding || class != CommandClass::Neutral {
        ("a setpoint is a number, and neither opens nor secures", "use `table: holding`, and a command with `class: neutral`")
    } else if setpoint.width() > 1 && setpoint.word_order.is_none() {
        ("devices differ in the order of the registers of one number", "add `word_order: high-first` or `low-first`")
    } else if setpoint.lowest > setpoint.highest || !fits(setpoint.lowest) || !fits(setpoint.highest) {
        ("the register cannot hold the range from `lowest` to `highest`", "correct the range, `scale` or `data_type`")
    } else {
        return None;
    })
}
