//! Random fault schedule for chaos runs. The same seed gives the same faults in the same order, so a run can be reproduced.

use super::faulty_link::LinkCondition;
use std::fmt;
use std::time::{Duration, Instant};

const CLOCK_JUMP_S_MAX: i64 = 3 * 60 * 60;

/// A fault to inject. Gateways are identified by their index in the mesh.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// SIGKILL to several gateways at once.
    Kill(Vec<usize>),
    /// SIGTERM, then a new start.
    Restart(usize),
    /// Removes the gateway from the mesh, after killing it if `dead`, and adds a new one with a new node id at the same site.
    Replace { index: usize, dead: bool },
    /// SIGSTOP: the process keeps its connections and responds to nothing.
    Pause(usize),
    /// All links between these gateways and the others.
    LinksOf(Vec<usize>, LinkCondition),
    /// One direction of one link.
    OneLink { from: usize, to: usize, condition: LinkCondition },
    /// All links.
    AllLinks(LinkCondition),
    /// Power failure of several gateways: log data that was not yet durable is lost, except for up to `kept_bytes`. `truncated` ends the
    /// file there instead of leaving zeros.
    PowerCut { indices: Vec<usize>, kept_bytes: u64, truncated: bool },
    /// Every write fails if the disk is `full`, otherwise every fsync; the gateway must stop by itself.
    Disk { index: usize, full: bool },
    /// Sets the wall clocks of several gateways ahead (or back, if negative) and corrects them at the end.
    Clock { indices: Vec<usize>, ahead_s: i64 },
}

/// What a fault affects. Two faults of the same target cannot be active at the same time.
#[derive(PartialEq)]
enum Target {
    /// Requires a healthy mesh, so no other fault may be active.
    Membership,
    Process,
    Links,
    Clock,
}

/// Faults that are active at the same time, for `duration`, followed by a `pause` without faults.
#[derive(Clone, Debug)]
pub struct Step {
    pub faults: Vec<Fault>,
    pub duration: Duration,
    pub pause: Duration,
}

/// When a fault was injected, when it had taken effect, and when it was removed.
#[derive(Clone, Copy)]
pub struct FaultTimes {
    pub began: Instant,
    pub in_effect: Instant,
    pub ended: Instant,
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Kill(indices) => write!(f, "kill {indices:?}"),
            Self::Restart(index) => write!(f, "restart {index}"),
            Self::Replace { index, dead: true } => write!(f, "replace {index} after killing it"),
            Self::Replace { index, dead: false } => write!(f, "replace {index} while it runs"),
            Self::Pause(index) => write!(f, "pause {index}"),
            Self::LinksOf(indices, condition) => write!(f, "{condition:?} between {indices:?} and the others"),
            Self::OneLink { from, to, condition } => write!(f, "{condition:?} from {from} to {to}"),
            Self::AllLinks(condition) => write!(f, "{condition:?} on all links"),
            Self::PowerCut { indices, .. } => write!(f, "power cut at {indices:?}"),
            Self::Disk { index, full: true } => write!(f, "disk of {index} full"),
            Self::Disk { index, full: false } => write!(f, "fsync of {index} fails"),
            Self::Clock { indices, ahead_s } => write!(f, "clock of {indices:?} {ahead_s:+} s"),
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let faults: Vec<String> = self.faults.iter().map(ToString::to_string).collect();
        write!(f, "{} for {:.1} s", faults.join(" and "), self.duration.as_secs_f32())
    }
}

/// An endless random sequence of steps.
pub struct FaultPlan {
    random: fastrand::Rng,
    gateways: usize,
}

impl FaultPlan {
    pub fn new(seed: u64, gateways: usize) -> Self {
        Self { random: fastrand::Rng::with_seed(seed), gateways }
    }

    pub fn step(&mut self) -> Step {
        let mut faults = vec![self.fault()];
        // Some steps combine two faults.
        if self.random.u8(..3) == 0 {
            let second = self.fault();
            if !faults.iter().any(|first| first.conflicts_with(&second)) {
                faults.push(second);
            }
        }
        Step {
            faults,
            duration: Duration::from_millis(self.random.u64(200..6_000)),
            pause: Duration::from_millis(self.random.u64(0..3_000)),
        }
    }

    /// The failure of one thing: a gateway, its disk, clock or cable, or the line of a building. It outlasts a takeover in most steps.
    /// `sites` has the building of each gateway.
    pub fn single_step(&mut self, sites: &[String]) -> Step {
        let index = self.random.usize(..self.gateways);
        let building = (0..self.gateways).filter(|other| sites[*other] == sites[index]).collect();
        let condition = if self.random.bool() { LinkCondition::Cut } else { LinkCondition::HalfOpen };
        let fault = match self.random.u8(..9) {
            0 => Fault::Kill(vec![index]),
            1 => Fault::Restart(index),
            2 => Fault::Pause(index),
            3 => Fault::PowerCut { indices: vec![index], kept_bytes: self.kept_bytes(), truncated: self.random.bool() },
            4 => Fault::Disk { index, full: self.random.bool() },
            5 => Fault::LinksOf(vec![index], condition),
            6 => Fault::LinksOf(building, condition),
            _ => Fault::Clock { indices: vec![index], ahead_s: self.clock_jump_s() },
        };
        Step {
            faults: vec![fault],
            duration: Duration::from_millis(self.random.u64(2_000..30_000)),
            pause: Duration::from_millis(self.random.u64(5_000..10_000)),
        }
    }

    fn fault(&mut self) -> Fault {
        let index = self.random.usize(..self.gateways);
        let other = (index + 1 + self.random.usize(..self.gateways - 1)) % self.gateways;
        match self.random.u8(..19) {
            12 => Fault::PowerCut { indices: vec![index], kept_bytes: self.kept_bytes(), truncated: self.random.bool() },
            13 => Fault::PowerCut { indices: (0..self.gateways).collect(), kept_bytes: self.kept_bytes(), truncated: self.random.bool() },
            14 => Fault::Disk { index, full: self.random.bool() },
            15 | 16 => Fault::Clock { indices: vec![index], ahead_s: self.clock_jump_s() },
            18 => Fault::Replace { index, dead: self.random.bool() },
            17 => Fault::Clock { indices: (0..self.gateways).collect(), ahead_s: self.clock_jump_s() },
            0..3 => Fault::Kill(vec![index]),
            3 => Fault::Kill(vec![index, other]),
            4 => Fault::Kill((0..self.gateways).collect()),
            5 => Fault::Restart(index),
            6 => Fault::Pause(index),
            7 | 8 => Fault::LinksOf(vec![index], if self.random.bool() { LinkCondition::Cut } else { LinkCondition::HalfOpen }),
            9 => Fault::OneLink {
                from: index,
                to: other,
                condition: if self.random.bool() { LinkCondition::Cut } else { LinkCondition::OneWay },
            },
            10 => Fault::AllLinks(LinkCondition::Throttled { delay: Duration::from_millis(self.random.u64(5..80)) }),
            _ => Fault::AllLinks(LinkCondition::Lossy { one_in: self.random.u32(4..40) }),
        }
    }

    /// Zero, or less than one write of the log.
    fn kept_bytes(&mut self) -> u64 {
        if self.random.bool() { 0 } else { self.random.u64(1..2_000) }
    }

    /// From half a minute to three hours in either direction. Longer jumps could expire idempotency keys, which are kept for a day.
    fn clock_jump_s(&mut self) -> i64 {
        let seconds = self.random.i64(30..CLOCK_JUMP_S_MAX);
        if self.random.bool() { seconds } else { -seconds }
    }
}

impl Fault {
    fn conflicts_with(&self, other: &Self) -> bool {
        self.target() == other.target() || [self.target(), other.target()].contains(&Target::Membership)
    }

    fn target(&self) -> Target {
        match self {
            Self::Replace { .. } => Target::Membership,
            Self::Kill(_) | Self::Restart(_) | Self::Pause(_) | Self::PowerCut { .. } | Self::Disk { .. } => Target::Process,
            Self::LinksOf(..) | Self::OneLink { .. } | Self::AllLinks(_) => Target::Links,
            Self::Clock { .. } => Target::Clock,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_always_gives_the_same_steps_and_every_kind_of_fault_occurs() {
        let debug_output = |seed: u64| {
            let mut plan = FaultPlan::new(seed, 3);
            (0..200).map(|_| format!("{:?}", plan.step())).collect::<Vec<_>>()
        };
        assert_eq!(debug_output(7), debug_output(7));
        assert_ne!(debug_output(7), debug_output(8));
        let all = debug_output(7).join("\n");
        for kind in [
            "Kill([0, 1, 2])",
            "Restart",
            "dead: true",
            "dead: false",
            "Pause",
            "Cut",
            "HalfOpen",
            "OneWay",
            "Throttled",
            "Lossy",
            "PowerCut",
            "full: true",
            "full: false",
            "ahead_s: -",
        ] {
            assert!(all.contains(kind), "{kind}");
        }
    }
}
