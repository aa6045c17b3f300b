//! Times the openings of an output without a timer. If the gateway fails meanwhile, what the profile names in `bounded_by` ends them.

use spalla_shared::device::{Bound, CommandClass, CommandSpec};
use std::time::Duration;
use tokio::time::Instant;

/// Until the peripheral reports the output as off.
const REPEAT_DELAY: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Pulse {
    /// It outlasts a session.
    off_at: Option<Instant>,
    /// A mode has switched the output on.
    is_held: bool,
}

impl Pulse {
    /// Call it before the command is sent. A pulse does not end a mode that holds the output.
    pub fn command(&mut self, command: &CommandSpec, now: Instant) {
        (self.off_at, self.is_held) = match (command.class, &command.bound) {
            (CommandClass::Opening, Some(Bound::Device { pulse_ms })) if !self.is_held => {
                (Some(now + Duration::from_millis(*pulse_ms)), false)
            }
            (CommandClass::Opening, _) => (None, true),
            _ => (Some(now + REPEAT_DELAY), false),
        };
    }

    pub fn report(&mut self, is_on: bool) {
        if !is_on {
            *self = Self::default();
        }
    }

    /// Whether the output is to be switched off now.
    pub fn take_end(&mut self, now: Instant) -> bool {
        let is_due = self.off_at.is_some_and(|at| at <= now);
        if is_due {
            self.off_at = Some(now + REPEAT_DELAY);
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn opening(bound: &str) -> CommandSpec {
        serde_json::from_str(&format!(r#"{{"class": "opening", "ack": "done", "bound": {bound}}}"#)).unwrap()
    }

    #[test]
    fn a_pulse_is_ended_until_the_output_is_off_and_a_release_never() {
        let (unlock, release) = (opening(r#"{"device": {"pulse_ms": 3000}}"#), opening(r#"{"mode": {"ended_by": "resume"}}"#));
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut pulse = Pulse::default();
        pulse.command(&unlock, at(0));
        assert_eq!([2, 3, 3, 4].map(|seconds| pulse.take_end(at(seconds))), [false, true, false, true]);
        pulse.report(false);
        assert!(!pulse.take_end(at(9)));
        // It was on when the gateway started, and then a command to lock is lost.
        pulse.report(true);
        pulse.command(&unlock, at(10));
        assert!(pulse.take_end(at(13)));
        pulse.command(&serde_json::from_str(r#"{"class": "securing", "ack": "done"}"#).unwrap(), at(13));
        assert!(pulse.take_end(at(14)));
        for commands in [[&unlock, &release], [&release, &unlock]] {
            let mut pulse = Pulse::default();
            for command in commands {
                pulse.command(command, at(0));
            }
            assert!(!pulse.take_end(at(60)));
        }
    }
}
