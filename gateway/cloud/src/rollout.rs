//! Decides how a change of the configuration spreads over the meshes of an organisation: one mesh first, then 1 %, 10 % and the rest. It halts by
//! itself when meshes refuse the change, or have more problems afterwards.
//!
//! ```text
//! wave 0: every mesh checks the change, and changes nothing
//! wave 1, 2, …: apply -> wait for approvals in the meshes -> wait for new problems -> next wave
//! ```

pub(crate) mod driver;

use serde::{Deserialize, Serialize};
use spalla_shared::time::Timestamp;

/// In place of a label, followed by names of meshes, separated by commas.
pub const NAMED_MESHES: &str = "mesh:";
/// Requests that run at the same time.
const CONCURRENT_MAX: usize = 20;
/// How long a mesh that did not answer is left alone.
const AWAY_MS: u64 = 60_000;
/// Size of the waves after the first mesh, in percent of all meshes. The rest follows.
const WAVES_PERCENT: [usize; 2] = [1, 10];
/// Up to this wave, a single failure halts.
const CAREFUL_WAVES: u32 = 2;
/// Later, this many failures per hundred meshes that were reached.
const FAILURES_MAX_PERCENT: usize = 2;
/// Meshes with more problems than before the change, per hundred that have it.
const WORSE_MAX_PERCENT: usize = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum RolloutState {
    Running,
    /// Until an operator continues or cancels it.
    Halted,
    Done,
    /// By an operator, or because a newer one has started.
    Cancelled,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TargetState {
    New,
    /// The mesh would accept the change.
    Checked,
    Applied,
    /// The mesh has refused the change.
    Failed,
    /// People in the mesh must approve the change first.
    Waiting,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Target {
    pub mesh: String,
    pub wave: u32,
    pub state: TargetState,
    /// Why the mesh has refused the change, or what it has answered.
    pub detail: String,
    /// When the mesh did not answer the last request.
    pub away_at: Option<Timestamp>,
    pub changed_at: Timestamp,
    /// Before the change.
    pub problems: i64,
    /// What was changed in the mesh since: `role guard, policy night`.
    pub differs: String,
    /// The work items that the change waits for, between blanks.
    pub awaited: String,
}

impl Target {
    fn may_be_asked(&self, now: Timestamp) -> bool {
        self.away_at.is_none_or(|at| now.since(at) >= AWAY_MS)
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Progress {
    pub wave: u32,
    /// When the wave started, or an operator continued it.
    pub since: Timestamp,
    /// How long to wait for new problems after each wave.
    pub soak_ms: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Send the change to these meshes: positions in the list of targets.
    Send(Vec<usize>),
    /// Each pair exchanges its waves: a mesh of the current wave that is away, and a later one.
    Swap(Vec<(usize, usize)>),
    Wait,
    /// Continue with this wave.
    Wave(u32),
    Halt(String),
    Done,
}

/// The wave of each of `count` meshes, in their order.
pub fn waves(count: usize) -> Vec<u32> {
    let mut waves = vec![1; count.min(1)];
    for (wave, percent) in (2..).zip(WAVES_PERCENT) {
        let size = (count * percent).div_ceil(100).min(count - waves.len());
        waves.extend(std::iter::repeat_n(wave, size));
    }
    let last = waves.last().map_or(1, |wave| wave + 1);
    waves.resize(count, last);
    waves
}

/// `problems`: how many problems each target has now.
pub fn next_step(progress: Progress, targets: &[Target], problems: &[i64], now: Timestamp) -> Step {
    let Progress { wave, since, soak_ms } = progress;
    // Failures that an operator has seen and accepted do not count again.
    let is_new = |target: &Target| target.changed_at >= since;
    let failed: Vec<&Target> = targets.iter().filter(|target| target.state == TargetState::Failed && is_new(target)).collect();
    let goal = if wave == 0 { TargetState::Checked } else { TargetState::Applied };
    let open = |target: &Target| match target.state {
        TargetState::New => wave == 0 || target.wave <= wave,
        TargetState::Checked => wave > 0 && target.wave <= wave,
        TargetState::Applied | TargetState::Failed | TargetState::Waiting => false,
    };
    let reached =
        targets.iter().filter(|target| is_new(target) && matches!(target.state, TargetState::Applied | TargetState::Failed)).count();
    if wave > 0 && !failed.is_empty() && (wave <= CAREFUL_WAVES || failed.len() * 100 > reached * FAILURES_MAX_PERCENT) {
        return Step::Halt(refused(&failed));
    }
    let applied = targets.iter().zip(problems).filter(|(target, _)| target.state == TargetState::Applied);
    let worse: Vec<&str> = applied.clone().filter(|(target, now)| **now > target.problems).map(|(target, _)| &*target.mesh).collect();
    let applied = applied.count();
    if wave > 0
        && worse.len() * 100 > applied * WORSE_MAX_PERCENT
        && targets.iter().any(|target| target.state == TargetState::Applied && is_new(target))
    {
        let (count, first) = (worse.len(), worse[0]);
        return Step::Halt(format!(
            "{count} of {applied} meshes have more problems than before the change; see `{first}` on the page Buildings"
        ));
    }
    let is_due = |target: &Target| open(target) && target.may_be_asked(now);
    let due: Vec<usize> = (0..targets.len()).filter(|position| is_due(&targets[*position])).take(CONCURRENT_MAX).collect();
    if !due.is_empty() {
        return Step::Send(due);
    }
    if wave == 0 && !failed.is_empty() {
        return Step::Halt(refused(&failed));
    }
    // Such a mesh has not tried the change yet.
    if targets.iter().any(|target| target.state == TargetState::Waiting) {
        return Step::Wait;
    }
    let last = targets.iter().map(|target| target.wave).max().unwrap_or(0);
    if wave >= last {
        // Meshes that are away get the change when they return.
        return if targets.iter().any(open) { Step::Wait } else { Step::Done };
    }
    let has_wave = |target: &&Target| wave == 0 || target.wave == wave;
    if !targets.iter().filter(has_wave).any(|target| target.state == goal || target.state == TargetState::Applied) {
        return match targets.iter().filter(has_wave).all(|target| target.state == TargetState::Failed) {
            // An operator has accepted these failures.
            true if wave > 0 => Step::Wave(wave + 1),
            true => Step::Halt("every mesh has refused the change; cancel it, correct the cause, and roll it out again".into()),
            false if wave > 0 => replace_wave(wave, targets, now),
            false => Step::Halt("no mesh responds; continue the change when one is connected again".into()),
        };
    }
    let changed_at = targets.iter().filter(|target| target.wave == wave).map(|target| target.changed_at).max().unwrap_or(since);
    if wave > 0 && now.since(changed_at.max(since)) < soak_ms { Step::Wait } else { Step::Wave(wave + 1) }
}

/// For a wave whose meshes are all away. It keeps its size, because they can all return at the same time.
fn replace_wave(wave: u32, targets: &[Target], now: Timestamp) -> Step {
    let unsent = (0..targets.len()).filter(|position| matches!(targets[*position].state, TargetState::New | TargetState::Checked));
    let mut later: Vec<usize> =
        unsent.clone().filter(|position| targets[*position].wave > wave && targets[*position].may_be_asked(now)).collect();
    later.sort_by_key(|position| targets[*position].away_at);
    let pairs: Vec<(usize, usize)> = unsent.filter(|position| targets[*position].wave == wave).zip(later).collect();
    if pairs.is_empty() { Step::Wait } else { Step::Swap(pairs) }
}

fn refused(failed: &[&Target]) -> String {
    let first = failed.first().map(|target| format!("{}: {}", target.mesh, target.detail)).unwrap_or_default();
    match failed.len() {
        1 => format!("a mesh refuses the change. {first}"),
        count => format!("{count} meshes refuse the change. {first}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOAK_MS: u64 = 600_000;

    struct Simulation {
        targets: Vec<Target>,
        progress: Progress,
        now: Timestamp,
    }

    impl Simulation {
        fn new(count: usize) -> Self {
            let target = |(number, wave)| Target {
                mesh: format!("mesh-{number}"),
                wave,
                state: TargetState::New,
                detail: String::new(),
                away_at: None,
                changed_at: Timestamp(0),
                problems: 1,
                differs: String::new(),
                awaited: String::new(),
            };
            let targets = waves(count).into_iter().enumerate().map(target).collect();
            Self { targets, progress: Progress { wave: 0, since: Timestamp(0), soak_ms: SOAK_MS }, now: Timestamp(0) }
        }

        /// Runs until the rollout ends or only waits. `mesh`: whether a mesh is away, refuses the change, and has more problems afterwards.
        fn run(&mut self, mesh: impl Fn(usize) -> (bool, bool, bool)) -> Step {
            let mut idle_since = None;
            loop {
                let has_change = |target: &Target| i64::from(target.state == TargetState::Applied);
                let problems: Vec<i64> =
                    self.targets.iter().enumerate().map(|(number, target)| 1 + has_change(target) * i64::from(mesh(number).2)).collect();
                self.now = self.now.plus(1_000);
                match next_step(self.progress, &self.targets, &problems, self.now) {
                    Step::Send(positions) => {
                        for position in positions {
                            let (is_away, refuses, _) = mesh(position);
                            let target = &mut self.targets[position];
                            if is_away {
                                target.away_at = Some(self.now);
                                continue;
                            }
                            (target.away_at, target.changed_at) = (None, self.now);
                            idle_since = None;
                            target.state = match (self.progress.wave, refuses) {
                                (0, _) => TargetState::Checked,
                                (_, true) => TargetState::Failed,
                                (_, false) => TargetState::Applied,
                            };
                        }
                    }
                    Step::Wave(wave) => (self.progress.wave, self.progress.since, idle_since) = (wave, self.now, None),
                    Step::Swap(pairs) => {
                        for (away, later) in pairs {
                            (self.targets[away].wave, self.targets[later].wave) = (self.targets[later].wave, self.targets[away].wave);
                        }
                    }
                    Step::Wait => {}
                    end => return end,
                }
                if self.now.since(*idle_since.get_or_insert(self.now)) > 2 * SOAK_MS {
                    return Step::Wait;
                }
            }
        }

        fn touched(&self) -> usize {
            self.targets.iter().filter(|target| matches!(target.state, TargetState::Applied | TargetState::Failed)).count()
        }
    }

    #[test]
    fn waves_grow_and_contain_every_mesh() {
        let sizes = |count: usize| (1..=4).map(|wave| waves(count).iter().filter(|own| **own == wave).count()).collect::<Vec<_>>();
        assert_eq!(sizes(1_000), [1, 10, 100, 889]);
        assert_eq!(sizes(3), [1, 1, 1, 0]);
        assert_eq!((sizes(1), waves(0).len()), (vec![1, 0, 0, 0], 0));
    }

    #[test]
    fn a_good_change_reaches_all_meshes_one_wave_after_the_other() {
        let mut simulation = Simulation::new(1_000);
        assert_eq!(simulation.run(|_| (false, false, false)), Step::Done);
        assert_eq!(simulation.touched(), 1_000);
        assert!(simulation.now.millis() as u64 > 3 * SOAK_MS, "each wave but the last has time to show problems");
    }

    /// The figures of the requirements: 2 % and 12 % of 1,000 meshes.
    #[test]
    fn a_bad_change_halts_before_it_reaches_many_meshes() {
        for is_refused in [true, false] {
            for (breaks_every, touched_max) in [(3, 20), (25, 120)] {
                let mut simulation = Simulation::new(1_000);
                let end =
                    simulation.run(|number| (false, is_refused && number % breaks_every == 1, !is_refused && number % breaks_every == 1));
                // 4 % with more problems are within the tolerance, because problems also come and go without a change.
                if is_refused || breaks_every == 3 {
                    assert!(matches!(end, Step::Halt(_)), "{end:?}");
                    assert!(simulation.touched() <= touched_max, "{} meshes were touched", simulation.touched());
                }
            }
        }
    }

    #[test]
    fn meshes_that_are_away_neither_block_nor_count_and_get_the_change_later() {
        let mut simulation = Simulation::new(1_000);
        assert_eq!(simulation.run(|number| (number % 10 == 5, false, false)), Step::Wait);
        assert_eq!(simulation.touched(), 900);
        assert_eq!(simulation.run(|_| (false, false, false)), Step::Done);
        assert_eq!(simulation.touched(), 1_000);
    }

    #[test]
    fn whichever_meshes_are_away_the_others_get_the_change() {
        const COUNT: usize = 5;
        for away in 1..(1_u32 << COUNT) - 1 {
            let mut simulation = Simulation::new(COUNT);
            assert_eq!(simulation.run(|number| (away & (1 << number) != 0, false, false)), Step::Wait, "{away:b}");
            assert_eq!(simulation.touched(), COUNT - away.count_ones() as usize, "{away:b}");
            assert_eq!((simulation.run(|_| (false, false, false)), simulation.touched()), (Step::Done, COUNT), "{away:b}");
        }
    }

    #[test]
    fn meshes_that_return_together_still_get_a_bad_change_one_wave_at_a_time() {
        for state in [TargetState::New, TargetState::Checked] {
            let mut simulation = Simulation::new(50);
            simulation.progress.wave = 1;
            simulation.targets.iter_mut().for_each(|target| target.state = state);
            simulation.run(|_| (true, false, false));
            simulation.now = simulation.now.plus(AWAY_MS);
            assert!(matches!(simulation.run(|_| (false, false, true)), Step::Halt(_)), "{state:?}");
            assert_eq!(simulation.touched(), 1, "{state:?}");
        }
    }

    #[test]
    fn a_mesh_that_waits_for_an_approval_holds_back_the_next_wave_and_the_end() {
        for (count, waiting) in [(1, 0), (3, 0), (3, 2), (1_000, 5)] {
            let mut simulation = Simulation::new(count);
            let wave = simulation.targets[waiting].wave;
            simulation.progress.wave = wave;
            for target in &mut simulation.targets {
                target.state = if target.wave <= wave { TargetState::Applied } else { TargetState::Checked };
            }
            simulation.targets[waiting].state = TargetState::Waiting;
            let touched = simulation.touched();
            assert_eq!((simulation.run(|_| (false, false, false)), simulation.touched()), (Step::Wait, touched));
            simulation.targets[waiting].state = TargetState::Applied;
            assert_eq!((simulation.run(|_| (false, false, false)), simulation.touched()), (Step::Done, count));
        }
    }

    #[test]
    fn a_change_that_all_have_refused_does_not_blame_the_connection() {
        let Simulation { mut targets, progress, now } = Simulation::new(2);
        targets.iter_mut().for_each(|target| target.state = TargetState::Failed);
        let step = next_step(Progress { since: now.plus(1), ..progress }, &targets, &[1, 1], now.plus(2));
        assert!(matches!(&step, Step::Halt(reason) if reason.starts_with("every mesh has refused")), "{step:?}");
    }

    #[test]
    fn an_operator_can_continue_after_a_failure() {
        let mut simulation = Simulation::new(3);
        let refuses = |number: usize| (false, number == 0, false);
        assert!(matches!(simulation.run(refuses), Step::Halt(_)));
        simulation.progress.since = simulation.now.plus(1);
        assert_eq!(simulation.run(refuses), Step::Done);
        assert_eq!(simulation.touched(), 3);
    }
}
