//! What the demo is doing before its company opens.

use parking_lot::Mutex;
use serde_json::{Value, json};
use spalla_broker::clock;
use spalla_shared::time::DAY_MS;

pub struct Progress {
    history_days: u32,
    step: Mutex<String>,
}

impl Progress {
    pub fn new(history_days: u32) -> Self {
        Self { history_days, step: Mutex::default() }
    }

    pub fn begin(&self, step: &str) {
        *self.step.lock() = step.into();
    }

    /// What `waiting.html` shows.
    pub fn view(&self, is_ready: bool) -> Value {
        let days_left = clock::behind().as_secs().div_ceil(DAY_MS / 1_000);
        json!({ "is_ready": is_ready, "step": self.step.lock().clone(), "days": self.history_days, "days_left": days_left })
    }
}
