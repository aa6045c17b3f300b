//! One declared device at a peripheral: its reader, or a door on its output and inputs.

use super::keypad::Keypad;
use super::messages::{Capabilities, Reply};
use super::pulse::Pulse;
use crate::reporter::Reporter;
use crate::reports::{Code, Trouble};
use crate::secret::DeviceSecret;
use spalla_shared::device::codes::Meaning;
use spalla_shared::device::wiring::{Input, OsdpWiring};
use spalla_shared::device::{EXIT_REQUESTED, PRESENTED, UNKNOWN_LEVEL};
use spalla_shared::value::Value;
use tokio::time::Instant;

pub(super) struct Member {
    pub reporter: Reporter,
    pub wiring: OsdpWiring,
    pub secret: Option<DeviceSecret>,
    pub keypad: Keypad,
    pub pulse: Pulse,
    /// Of the last presentation.
    pub presented_at: Option<Instant>,
}

impl Member {
    pub fn key(&self) -> Option<[u8; 16]> {
        self.secret.as_ref()?.key.as_slice().try_into().ok()
    }

    /// Why the device cannot work with this peripheral.
    pub fn misfit(&self, has: Capabilities) -> Option<Trouble> {
        let output = self.wiring.output;
        let lacks_input = self.wiring.inputs().any(|input| input.number >= has.inputs.into());
        if lacks_input || output.is_some_and(|output| output >= has.outputs) {
            let text = format!("the reader has {} outputs and {} inputs, numbered from 0; correct the parameters", has.outputs, has.inputs);
            return Some(Trouble::new("wiring", text));
        }
        let is_bounded = has.has_timer || self.reporter.profile.driver.as_ref().is_some_and(|driver| driver.bounded_by.is_some());
        let text = "the outputs of the reader have no timer, so a door could stay open; use another relay, or name what ends an opening \
                    under `driver.bounded_by` of the profile";
        (output.is_some() && !is_bounded).then(|| Trouble::new("no-timer", text))
    }

    /// `since`: when the peripheral last had nothing to report. `None`: not in this session, so the reply can have any age.
    pub fn receive(&mut self, reply: &Reply, since: Option<Instant>) {
        match reply {
            Reply::Card { reader, data } if self.wiring.reader == Some(*reader) => {
                self.keypad = Keypad::default();
                self.present(data.clone(), since);
            }
            Reply::Keys { reader, keys } if self.wiring.reader == Some(*reader) => {
                let Some(pressed_at) = since else { return };
                for key in keys {
                    if let Some(pin) = self.keypad.press(*key, pressed_at) {
                        self.present(Value::object([("pin", Value::from(pin))]), since);
                    }
                }
            }
            Reply::Tamper(is_open) => {
                self.reporter.input("tampered", *is_open, since);
                self.reporter.reading("tamper", Value::Bool(*is_open));
            }
            Reply::Inputs(states) if since.is_some() => {
                if let Some(exit) = self.wiring.exit {
                    self.reporter.input(EXIT_REQUESTED, is_active(states, exit) == Some(true), since);
                }
                if let Some(contact) = self.wiring.contact {
                    self.reporter.reading("open", is_active(states, contact).map_or(Value::from("unknown"), Value::Bool));
                }
                if let Some(input) = self.wiring.input {
                    let word = is_active(states, input).map_or(UNKNOWN_LEVEL, |is_on| if is_on { "active" } else { "inactive" });
                    self.reporter.reading("input", Value::from(word));
                }
            }
            Reply::Outputs(states) => {
                if let Some(state) = self.wiring.output.and_then(|output| states.get(usize::from(output))) {
                    self.pulse.report(*state != 0);
                    self.reporter.reading("lock", Value::from(if *state == 0 { "locked" } else { "unlocked" }));
                }
            }
            Reply::Readers(states) => {
                if let Some(state) = self.wiring.reader.and_then(|reader| states.get(usize::from(reader))) {
                    self.reporter.flag(Code::unknown("reader/not-connected"), *state == 1, since);
                    self.reporter.flag(Code::new("reader/tampered", Meaning::of("tampered")), *state == 2, since);
                }
            }
            Reply::Other(code) => self.reporter.code(Code::unknown(&format!("reply/{code:#04x}")), since),
            _ => {}
        }
    }

    /// Reports what concerns a reader or an input that none of `declared` has.
    pub fn receive_spare(&mut self, reply: &Reply, declared: &[OsdpWiring], since: Option<Instant>) {
        match reply {
            Reply::Card { reader, .. } | Reply::Keys { reader, .. } if declared.iter().all(|wiring| wiring.reader != Some(*reader)) => {
                self.reporter.code(Code::unknown(&format!("reader/{reader}")), since);
            }
            Reply::Inputs(states) => {
                for (number, state) in states.iter().enumerate() {
                    if declared.iter().flat_map(OsdpWiring::inputs).all(|input| usize::from(input.number) != number) {
                        self.reporter.flag(Code::unknown(&format!("input/{number}")), *state != 0, since);
                    }
                }
            }
            _ => {}
        }
    }

    fn present(&mut self, data: Value, since: Option<Instant>) {
        self.presented_at = since;
        self.reporter.event(PRESENTED, data, since);
    }
}

/// `None`: a supervised input reports a fault of its wire.
fn is_active(states: &[u8], input: Input) -> Option<bool> {
    states.get(usize::from(input.number)).filter(|state| **state <= 1).map(|state| (*state == 1) != input.is_inverted)
}
