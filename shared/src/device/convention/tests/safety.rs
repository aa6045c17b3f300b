//! The safety rules for conventions, which `gateway/docs/reference/devices.md` lists under Profiles.

use crate::resource::{Resource, read};

/// A valid profile of a door strike on a relay. Each test breaks one rule.
const VALID: &str = r#"
kind: profile
name: relay
version: 1
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state: { lock: {} }
    commands:
      unlock: { class: opening, bound: { device: { pulse_ms: 3000 } }, ack: accepted }
  - id: reader
    type: reader
    events: { presented: {} }
convention:
  parameters: { prefix: {} }
  state:
    lock: [{ topic: '{prefix}/lock', value: . }]
  events:
    presented: [{ topic: '{prefix}/card', id: .id }]
  commands:
    unlock:
      publish: { topic: '{prefix}/set', payload: '{ on: true, off_after: 3 }' }
      bounded_by: { payload: off_after }
      acks: [{ topic: '{prefix}/reply', id: .id, status: '"accepted"' }]
"#;

/// Errors of the profile after `from` was replaced with `to`.
fn errors_with(from: &str, to: &str) -> String {
    assert!(VALID.contains(from), "{from}");
    match read(&VALID.replace(from, to)) {
        Ok(resources) => panic!("`{to}` was accepted: {resources:?}"),
        Err(found) => found.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"),
    }
}

/// Text to replace, replacement, part of the expected error.
type Case = (&'static str, &'static str, &'static str);

fn assert_rejected(cases: &[Case]) {
    for (from, to, expected) in cases {
        let errors = errors_with(from, to);
        assert!(errors.contains(expected), "`{to}`: `{expected}` is not in: {errors}");
    }
}

#[test]
fn valid_profile_is_accepted() {
    let resources = read(VALID).unwrap();
    assert!(matches!(&resources[..], [Resource::Profile(profile)] if profile.convention.is_some()));
}

#[test]
fn opening_commands_expire_within_ten_seconds() {
    assert_rejected(&[("class: opening,", "class: opening, expiry_ms: 10001,", "expire within 10,000 ms")]);
}

#[test]
fn commands_are_never_retained() {
    assert_rejected(&[("off_after: 3 }' }", "off_after: 3 }', retain: true }", "delivers a retained command again")]);
}

#[test]
fn toggles_are_rejected_and_the_device_ends_each_pulse() {
    assert_rejected(&[
        ("{prefix}/set'", "{prefix}/toggle'", "a toggle command has the opposite effect"),
        ("on: true, off_after: 3", "method: \"Switch.Toggle\", off_after: 3", "a toggle command has the opposite effect"),
        ("      bounded_by: { payload: off_after }\n", "", "what makes the device end this opening"),
        ("bounded_by: { payload: off_after }", "bounded_by: { payload: timer }", "`timer` is not in the payload"),
        (" bound: { device: { pulse_ms: 3000 } },", "", "the gateway never closes by itself"),
    ]);
    // `toggle_after` is a pulse, not a toggle.
    assert!(read(&VALID.replace("off_after", "toggle_after")).is_ok());
}

#[test]
fn locks_declare_their_behaviour_without_power() {
    assert_rejected(&[("    fail_mode: secure\n", "", "needs a `fail_mode`")]);
}

#[test]
fn commands_declare_how_they_are_acknowledged() {
    assert_rejected(&[
        ("ack: accepted", "ack: none", "the convention reads acks"),
        ("      acks: [{ topic: '{prefix}/reply', id: .id, status: '\"accepted\"' }]\n", "", "has no `acks`"),
        (", ack: accepted", "", "`ack` is missing"),
    ]);
}

#[test]
fn reader_events_have_an_id() {
    assert_rejected(&[(", id: .id }]\n  commands", " }]\n  commands", "would open the door twice")]);
}

#[test]
fn conventions_cannot_use_reserved_or_overly_broad_topics() {
    assert_rejected(&[
        ("'{prefix}/lock'", "'#'", "a wildcard must be a whole level"),
        ("'{prefix}/lock'", "'+/lock'", "a wildcard must be a whole level"),
        ("'{prefix}/lock'", "spalla/v1/hq/door-1/state/lock", "reserved for the gateway"),
        ("'{prefix}/lock'", "$SYS/x", "reserved for the gateway"),
        ("'{prefix}/set'", "'{prefix}/+'", "cannot contain wildcards"),
        ("'{prefix}/lock'", "'{perfix}/lock'", "unknown parameter `perfix`"),
        ("  parameters: { prefix: {} }", "  home_assistant: homeassistant\n  parameters: { prefix: {} }", "only a bridge can discover"),
        (
            "  parameters: { prefix: {} }",
            "  bridge: true\n  home_assistant: 'a/#'\n  parameters: { prefix: {} }",
            "cannot contain parameters or wildcards",
        ),
        (
            "  parameters: { prefix: {} }",
            "  bridge: true\n  home_assistant: spalla\n  parameters: { prefix: {} }",
            "reserved for the gateway",
        ),
    ]);
}

#[test]
fn capabilities_and_convention_must_match() {
    assert_rejected(&[
        ("state: { lock: {} }", "state: { lock: {}, open: {} }", "the property `open` has no entry"),
        ("state: { lock: {} }", "state: {}", "no capability declares this property"),
        ("events: { presented: {} }", "events: { presented: {}, gone: {} }", "the event `gone` has no entry"),
        ("    unlock:\n      publish", "    open:\n      publish", "the command `unlock` has no entry"),
        ("value: . }", "value: '.[' }", "column"),
        ("value: . }", "value: $payload }", "unknown variable `$payload`"),
        ("value: . }", "value: ., wehn: . }", "unknown key"),
    ]);
}
