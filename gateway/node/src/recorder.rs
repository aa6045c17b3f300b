//! Collects what devices or other systems send while somebody records them, and costs nothing otherwise. Samples are not redacted yet, so
//! they stay in memory.

use parking_lot::Mutex;
use spalla_drivers::Sample;
use spalla_shared::connector::{Answer, SequenceRun};
use spalla_shared::value::Value;
use std::sync::{Arc, Weak};

const SAMPLES_MAX: usize = 500;
/// Bytes of all samples of a recording.
const SIZE_MAX: usize = 4 * 1024 * 1024;
const RECORDINGS_MAX: usize = 4;

#[derive(Default)]
pub struct Recorder(Mutex<Vec<(String, Weak<Tape>)>>);

/// It is filled until it is dropped.
#[derive(Default)]
pub struct Tape(Mutex<(Vec<Sample>, usize)>);

impl Recorder {
    /// `source`: the id of a device, or the name of a connection. `None`: too many recordings run.
    pub fn start(&self, source: &str) -> Option<Arc<Tape>> {
        let (mut running, tape) = (self.0.lock(), Arc::<Tape>::default());
        running.retain(|(_, tape)| tape.strong_count() > 0);
        if running.len() >= RECORDINGS_MAX {
            return None;
        }
        running.push((source.into(), Arc::downgrade(&tape)));
        Some(tape)
    }

    pub fn record(&self, source: &str, sample: impl Fn() -> Sample) {
        let tapes: Vec<Arc<Tape>> = self.0.lock().iter().filter(|(own, _)| own == source).filter_map(|(_, tape)| tape.upgrade()).collect();
        tapes.iter().for_each(|tape| tape.add(sample()));
    }

    /// The response that `run` is about to accept.
    pub fn record_step(&self, connection: &str, run: &SequenceRun<'_>, answer: &Answer) {
        self.record(connection, || of_answer(run.position(), answer, run.input()));
    }
}

impl Tape {
    /// Leaves out the repetitions of polling.
    pub fn add(&self, sample: Sample) {
        let (samples, size) = &mut *self.0.lock();
        let is_repeated = samples.iter().rfind(|last| last.about == sample.about) == Some(&sample);
        if !is_repeated && samples.len() < SAMPLES_MAX && *size + sample.content.size() <= SIZE_MAX {
            *size += sample.content.size();
            samples.push(sample);
        }
    }

    pub fn take(&self) -> Vec<Sample> {
        std::mem::take(&mut self.0.lock().0)
    }
}

/// `with`: what the connector knew before.
pub fn of_answer(about: String, Answer { status, headers, body }: &Answer, with: Value) -> Sample {
    let status = Value::Int((*status).into());
    Sample::new(about, Value::object([("with", with), ("status", status), ("headers", headers.clone()), ("body", body.clone())]))
}
