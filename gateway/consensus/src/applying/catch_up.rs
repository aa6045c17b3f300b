//! How old the state of a follower is. Contact with the leader does not tell: a follower can still be minutes behind.

use tokio::time::Instant;

#[derive(Default)]
pub struct CatchUp {
    /// A commit index that the leader has reported, and when. It stays until it is applied, since a busy follower never has the newest.
    awaited: Option<(u64, Instant)>,
    current_at: Option<Instant>,
}

impl CatchUp {
    pub fn note_commit(&mut self, committed: u64, applied: u64) {
        self.current_at(applied);
        self.awaited.get_or_insert_with(|| (committed, Instant::now()));
    }

    /// The state has all that was committed until this time.
    pub fn current_at(&mut self, applied: u64) -> Option<Instant> {
        if let Some((_, reported_at)) = self.awaited.take_if(|(committed, _)| *committed <= applied) {
            self.current_at = Some(reported_at);
        }
        self.current_at
    }
}
