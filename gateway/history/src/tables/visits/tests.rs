use super::*;
use spalla_consensus::RecordSink;
use spalla_engine::state::journey::{Journey, Step, StepKind, Visitor};
use spalla_engine::state::visit::VisitState;
use spalla_engine::{Command, apply};
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::semantics::VERSION;
use spalla_shared::time::DAY_MS;
use tempfile::TempDir;

const START: Timestamp = Timestamp(1_795_424_400_000);

struct Gateway {
    state: State,
    history: History,
    _folder: TempDir,
}

impl Gateway {
    /// Rita has received Vera and Will. Their visits have left the state, and the history has not committed them yet.
    fn new() -> Self {
        let mut state = State::new(GroupId::mesh());
        state.semantics = VERSION;
        for name in ["vera", "will"] {
            let steps = vec![Step::new(StepKind::Arrived, START, Actor::user("rita"))];
            let journey = Some(Box::new(Journey { visitor_id: format!("visitor-{name}").into(), steps, ..Journey::default() }));
            let visitor = Visitor { name: name.into(), ..Visitor::default() };
            state.visits.insert(name.into(), Visit { state: VisitState::Gone, visitor, journey, ..Visit::new(START) });
        }
        state.rebuild_plans(VERSION).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let history = History::open(folder.path(), Box::new(|reason| panic!("{reason}"))).unwrap();
        let mut gateway = Self { state, history, _folder: folder };
        gateway.apply(9, Command::Sweep);
        gateway
    }

    fn apply(&mut self, day: u64, command: Command) {
        let index = self.state.applied + 1;
        let applied = apply(&mut self.state, &spalla_engine::Entry { index, at: START.plus(day * DAY_MS), command });
        applied.reply.unwrap();
        self.history.append(&GroupId::mesh(), index, applied.records);
    }

    fn erase(&mut self, id: &str) {
        let mut erasure = Erasure::empty(format!("erased-{}", self.state.applied), "salt", START);
        erasure.add_id(id);
        self.apply(10, Command::Erase { erasure, by: Actor::system() });
    }

    fn follow(&self) -> usize {
        self.history.follow_stubs(&Stubs::of(&self.state)).unwrap()
    }

    /// The visitor and the author of the step of each visit.
    async fn stored(&self, batch: u64) -> Vec<String> {
        let visits = self.history.reader().ended_visits(vec![(batch, "vera".into()), (batch, "will".into())]).await.unwrap();
        visits.into_values().map(|visit| format!("{} {}", visit.visitor.name, visit.journey.unwrap().steps[0].by)).collect()
    }

    fn batch(&self) -> u64 {
        self.state.ended_visits().batches().next().unwrap().id
    }
}

#[tokio::test]
async fn the_table_follows_erasures_and_the_end_of_the_retention_period() {
    let mut gateway = Gateway::new();
    let batch = gateway.batch();
    assert_eq!(gateway.stored(batch).await, ["vera user:rita", "will user:rita"]);
    // Only the history knows that she has recorded a step.
    gateway.erase("rita");
    assert_eq!([gateway.follow(), gateway.follow()], [1, 0]);
    assert_eq!(gateway.stored(batch).await, ["vera user:erased-1", "will user:erased-1"]);
    gateway.erase("visitor-vera");
    gateway.follow();
    assert_eq!(gateway.stored(batch).await, ["will user:erased-1"]);
    gateway.apply(91, Command::Sweep);
    gateway.follow();
    assert_eq!(gateway.stored(batch).await, [""; 0]);
}

#[tokio::test]
async fn a_state_that_is_behind_the_history_deletes_nothing() {
    let gateway = Gateway::new();
    gateway.history.flush(&GroupId::mesh(), gateway.state.applied).unwrap();
    assert_eq!(gateway.history.follow_stubs(&Stubs::of(&State::new(GroupId::mesh()))).unwrap(), 0);
    assert_eq!(gateway.stored(gateway.batch()).await.len(), 2);
}
