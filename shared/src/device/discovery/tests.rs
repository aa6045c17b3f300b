use super::*;
use crate::device::convention::{Codec, CompiledConvention, OutgoingCommand, RawMessage, TemplateRenderer};
use crate::device::{CommandClass, FailMode};
use crate::time::Timestamp;
use crate::unicode::Case;

const LOCK: &str = r#"{"~": "esp/front", "name": "Front", "stat_t": "~/lock/state", "cmd_t": "~/lock/command", "avty_t": "~/status",
    "uniq_id": "front1", "ret": true, "dev": {"ids": "aa", "name": "Front door"}}"#;

fn announced(topic: &str, payload: &str) -> Announcement {
    read("homeassistant", topic, payload.as_bytes()).unwrap().unwrap()
}

/// The codec of an admitted device, with the values that an operator must add.
fn codec(mut profile: Profile) -> Codec {
    Announcement::complete(&mut profile, Some(FailMode::Secure), Some(5_000));
    assert_eq!(profile.check(), Ok(()));
    Codec::bind(Arc::new(CompiledConvention::of(&profile).unwrap().unwrap()), &"hq/it".into(), &Parameters::new()).unwrap()
}

/// Renders templates of the form `{{ value_json.FIELD }}`. The real template engine is part of the gateway.
struct FieldRenderer;
impl TemplateRenderer for FieldRenderer {
    fn render(&self, template: &str, value: &str) -> Result<String, String> {
        let field = template.trim_start_matches("{{ value_json.").trim_end_matches(" }}").trim_end_matches("}}");
        Ok(Value::from_json(value)?.get(field).map_or_else(String::new, Value::to_json))
    }

    fn evaluate(&self, template: &str, value: &str) -> Result<Option<Value>, String> {
        let text = self.render(template, value)?;
        if text.is_empty() { Ok(None) } else { Value::from_json(&text).map(Some) }
    }
}

fn decode(codec: &Codec, topic: &str, payload: &str) -> String {
    let decoded = codec.decode_with(&RawMessage { topic, payload: payload.as_bytes(), retained: false }, &FieldRenderer);
    format!("{:?} {:?}", decoded.messages, decoded.errors)
}

#[test]
fn lock_with_abbreviated_keys_becomes_a_safe_profile() {
    let found = announced("homeassistant/lock/node1/front/config", LOCK);
    assert_eq!((&*found.name, &*found.title, &*found.profile.name), ("node1-front", "Front door", "ha-node1-front"));
    assert!(Announcement::needs_fail_mode(&found.profile));
    // Although the announcement sets `retain`.
    let convention = found.profile.convention.as_ref().unwrap();
    assert!(convention.commands.values().all(|to| !to.publish.retain));
    let unlock = found.profile.command("unlock-node1-front").unwrap();
    assert_eq!((unlock.class, unlock.confirm.is_some()), (CommandClass::Opening, true));
    let lock = codec(found.profile);
    assert!(decode(&lock, "esp/front/lock/state", "LOCKED").contains("locked"));
    assert!(decode(&lock, "esp/front/status", "offline").contains("online: false"));
    // A lock that moves, is blocked or sends an unknown word is not in its last end position.
    for (state, expected) in
        [("LOCKING", "locking"), ("JAMMED", "jammed"), ("UNLOCKING", "unlocking"), ("NONE", "unknown"), ("", "unknown")]
    {
        assert!(decode(&lock, "esp/front/lock/state", state).contains(&format!("String(\"{expected}\")")), "{state}");
    }
    let order = |name| OutgoingCommand { id: "k", name, args: &Value::Null, issued_at: Timestamp(0), expires_at: Timestamp(1) };
    let encoded = lock.encode(&order("unlock-node1-front")).unwrap();
    assert_eq!((&*encoded.topic, &encoded.payload[..]), ("esp/front/lock/command", &b"UNLOCK"[..]));
}

#[test]
fn device_announcement_with_several_components_becomes_one_profile() {
    let payload = r#"{"dev": {"ids": "ea33", "name": "Kitchen"}, "o": {"name": "bla2mqtt"}, "state_topic": "kitchen/state", "cmps": {
        "temp": {"p": "sensor", "unit_of_measurement": "Cel", "value_template": "{{ value_json.temperature}}", "unique_id": "t"},
        "win": {"p": "binary_sensor", "stat_t": "kitchen/window", "pl_on": "1", "pl_off": "0"},
        "gone": {"p": "sensor"}, "light": {"p": "light", "cmd_t": "kitchen/light"},
        "bell": {"p": "event", "stat_t": "kitchen/bell", "evt_typ": ["press"]}}}"#;
    let found = announced("homeassistant/device/kitchen/config", payload);
    assert_eq!(found.ignored, ["`light`: components of the platform `light` are not supported"]);
    assert!(!Announcement::needs_fail_mode(&found.profile));
    let kitchen = codec(found.profile);
    assert!(decode(&kitchen, "kitchen/state", r#"{"temperature": 23.2}"#).contains("Float(23.2)"));
    assert!(decode(&kitchen, "kitchen/window", "1").contains("Bool(true)"), "the payload is JSON");
    assert!(decode(&kitchen, "kitchen/bell", r#"{"event_type": "press"}"#).contains("bell-press"));
    assert_eq!(decode(&kitchen, "kitchen/bell", r#"{"event_type": "other"}"#), "[] []");
}

/// Decodes `payload` with an announcement whose payloads are `on` and `off`.
fn decode_binary_sensor(on: &str, off: &str, payload: &str) -> String {
    let config = format!(r#"{{"stat_t": "a/b", "pl_on": {on}, "pl_off": {off}}}"#);
    decode(&codec(announced("homeassistant/binary_sensor/w/config", &config).profile), "a/b", payload)
}

#[test]
fn payloads_match_in_json_and_python_notation() {
    // An announcement contains JSON (`true`), but a template renders the value in Python notation (`True`).
    for (on, off, yes, no) in [
        ("\"ON\"", "\"OFF\"", "ON", "OFF"),
        ("true", "false", "true", "false"),
        ("\"True\"", "\"False\"", "True", "false"),
        ("true", "false", "True", "False"),
        ("1", "0", "1", "0"),
        ("\"open door\"", "\"shut door\"", "open door", "shut door"),
    ] {
        assert!(decode_binary_sensor(on, off, yes).contains("Bool(true)"), "{on} {yes}");
        assert!(decode_binary_sensor(on, off, no).contains("Bool(false)"), "{off} {no}");
        assert_eq!(decode_binary_sensor(on, off, "neither"), "[] []");
    }
}

/// Commands with their class and payload: `open-left opening "OPEN"`.
fn commands(profile: &Profile) -> Vec<String> {
    let all = profile.capabilities.iter().flat_map(|capability| &capability.commands);
    let payload = |name: &str| profile.convention.as_ref().unwrap().commands[name].publish.payload.clone().unwrap();
    all.map(|(name, spec)| format!("{name} {:?} {}", spec.class, payload(name)).lower_case()).collect()
}

#[test]
fn command_that_sends_what_opens_is_an_opening_or_missing() {
    let command = |platform: &str, config: &str| announced(&format!("homeassistant/{platform}/x/config"), config);
    // A strike with one action.
    let strike = command("lock", r#"{"stat_t": "a/s", "cmd_t": "a/c", "pl_unlk": "{cmd:'opendoor'}", "pl_lock": "{cmd:'OpenDoor'}"}"#);
    assert_eq!(commands(&strike.profile), [r#"unlock-x opening "{cmd:'opendoor'}""#]);
    assert!(strike.ignored[0].contains("`lock-x` sends the same message as the command that opens"), "{:?}", strike.ignored);
    assert!(Announcement::needs_pulse(&strike.profile));
    // The template sends the same text for both.
    let constant = command("lock", r#"{"stat_t": "a/s", "cmd_t": "a/c", "cmd_tpl": "PRESS"}"#);
    assert_eq!(commands(&constant.profile), [r#"unlock-x opening "unlock""#]);
    // A gate with one button: the end position decides.
    let gate = command("cover", r#"{"dev_cla": "gate", "stat_t": "a/s", "cmd_t": "a/c", "pl_open": "1", "pl_cls": "1", "pl_stop": "1"}"#);
    assert_eq!(commands(&gate.profile), [r#"close-x opening "1""#, r#"open-x opening "1""#]);
    let only_if = |name| gate.profile.command(name).unwrap().only_if.as_ref().unwrap().is.clone();
    assert_eq!((only_if("open-x"), only_if("close-x")), (Value::from("closed"), Value::from("open")));
    assert!(read("homeassistant", "homeassistant/cover/x/config", br#"{"cmd_t": "a/c", "pl_open": "1", "pl_cls": "1"}"#).is_err());
    // A switch that is a pulse.
    let pulse = command("switch", r#"{"stat_t": "a/s", "cmd_t": "a/c", "pl_on": "ON", "pl_off": "on"}"#);
    assert_eq!(commands(&pulse.profile), [r#"press-x opening "on""#]);
    // A cover without a class can be a gate.
    assert!(command("cover", r#"{"cmd_t": "a/c"}"#).profile.can_open());
    assert!(!command("cover", r#"{"cmd_t": "a/c", "dev_cla": "shutter"}"#).profile.can_open());
}

#[test]
fn cover_is_never_shown_in_its_last_end_position() {
    let door = codec(announced("homeassistant/cover/x/config", r#"{"dev_cla": "garage", "stat_t": "a/s", "pos_t": "a/p"}"#).profile);
    for (state, expected) in
        [("closed", "closed"), ("opening", "opening"), ("stopped", "stopped"), ("closing", "closing"), ("blocked", "unknown")]
    {
        assert!(decode(&door, "a/s", state).contains(&format!("\"x\", value: String(\"{expected}\")")), "{state}");
    }
    assert!(decode(&door, "a/p", "40").contains("\"x-position\", value: Int(40)"));
    let door = codec(announced("homeassistant/cover/x/config", r#"{"pos_t": "a/p", "pos_clsd": 100, "pos_open": 0}"#).profile);
    for (position, expected) in [("100", "closed"), ("40", "open"), ("0", "open")] {
        assert!(decode(&door, "a/p", position).contains(expected), "{position}");
    }
    // Words that stand for both states say nothing.
    let lock = codec(announced("homeassistant/lock/x/config", r#"{"stat_t": "a/s", "stat_locked": "1", "stat_unlocked": "1"}"#).profile);
    assert!(decode(&lock, "a/s", "1").contains("unknown"));
}

#[test]
fn readers_panels_buttons_triggers_and_sirens_are_supported() {
    let reader = announced("homeassistant/tag/r/config", r#"{"topic": "a/card", "value_template": "{{ value_json.uid }}"}"#).profile;
    assert!(!reader.can_be_admitted_automatically(&[CapabilityKind::Reader, CapabilityKind::Sensor]));
    assert!(decode(&codec(reader), "a/card", r#"{"uid": "0042"}"#).contains(r#"{"card": String("0042")}"#));
    let panel = announced("homeassistant/alarm_control_panel/p/config", r#"{"stat_t": "a/s", "cmd_t": "a/c"}"#).profile;
    assert!(commands(&panel).contains(&"disarm-p opening \"disarm\"".to_owned()), "{:?}", commands(&panel));
    assert!(decode(&codec(panel), "a/s", "armed_away").contains("armed_away"));
    let button = announced("homeassistant/button/b/config", r#"{"cmd_t": "a/c"}"#).profile;
    assert_eq!(commands(&button), ["press-b opening \"press\""]);
    assert!(Announcement::needs_pulse(&button));
    let restart = announced("homeassistant/button/b/config", r#"{"cmd_t": "a/c", "dev_cla": "restart"}"#).profile;
    assert!(!restart.can_open());
    let trigger = r#"{"atype": "trigger", "t": "a/ring", "pl": "on", "type": "card", "stype": "unknown"}"#;
    let station = codec(announced("homeassistant/device_automation/s/config", trigger).profile);
    assert!(decode(&station, "a/ring", "on").contains("card-unknown"));
    assert_eq!(decode(&station, "a/ring", "off"), "[] []");
    let siren = announced("homeassistant/siren/s/config", r#"{"stat_t": "a/s", "cmd_t": "a/c"}"#).profile;
    assert_eq!(commands(&siren), [r#"off-s neutral {"state":"off"}"#, r#"on-s neutral {"state":"on"}"#]);
    assert!(decode(&codec(siren), "a/s", r#"{"state": "ON"}"#).contains("Bool(true)"));
}

#[test]
fn announcement_cannot_inject_expressions() {
    // Quotes, jq and parameters inside words are treated as text.
    for word in ["\" or true", "\\\"", "${x}", "\\(env)", "line\nbreak"] {
        let text = Value::from(word).to_json();
        assert!(decode_binary_sensor(&text, "\"OFF\"", word).contains("Bool(true)"), "{word}");
        assert_eq!(decode_binary_sensor(&text, "\"OFF\"", "anything"), "[] []", "{word}");
    }
    let many: Vec<String> = (0..=COMPONENTS_MAX).map(|n| format!(r#""c{n}": {{"p": "sensor", "stat_t": "a/{n}"}}"#)).collect();
    let device = format!(r#"{{"dev": {{"ids": "x"}}, "cmps": {{{}}}}}"#, many.join(","));
    assert!(read("homeassistant", "homeassistant/device/x/config", device.as_bytes()).unwrap_err().contains("more than the limit"));
    let long = format!(r#"{{"stat_t": "{}"}}"#, "x".repeat(70_000));
    assert!(read("homeassistant", "homeassistant/sensor/x/config", long.as_bytes()).is_err());
}

#[test]
fn invalid_announcements_are_rejected_with_a_reason() {
    for (topic, expected) in [
        ("homeassistant/lock/a/config", true),
        ("homeassistant/lock/n/a/config", true),
        ("homeassistant/device/a/config", true),
        ("homeassistant/status", false),
        ("homeassistant/lock/a/b/c/config", false),
        ("other/lock/a/config", false),
    ] {
        assert_eq!(is_announcement("homeassistant", topic), expected, "{topic}");
    }
    assert_eq!(read("homeassistant", "homeassistant/lock/a/config", b""), Ok(None));
    for (payload, expected) in [
        ("{", "not JSON"),
        ("[]", "not an object"),
        (r#"{"cmd_t": "spalla/v1/hq/door/command"}"#, "reserved for the gateway"),
        (r##"{"cmd_t": "#"}"##, "wildcard"),
        (r#"{"cmd_t": "a/{x}"}"#, "unknown parameter `x`"),
        (r#"{"name": "x"}"#, "neither a state_topic nor a command_topic"),
    ] {
        let error = read("homeassistant", "homeassistant/lock/a/config", payload.as_bytes()).unwrap_err();
        assert!(error.contains(expected), "{payload}: {error}");
    }
}
