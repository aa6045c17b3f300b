//! One system: sends the requests of a sequence, each once, and finds out whether a failure can have changed something.

use crate::effects::Connections;
use spalla_broker::clock::wall_now;
use spalla_engine::State;
use spalla_engine::core::local_time;
use spalla_shared::connector::{CompiledConnector, CompiledSequence, Connection, Next, OutgoingRequest, SequenceRun, StepFailure};
use spalla_shared::id::SiteId;
use spalla_shared::problem::Problem;
use spalla_shared::time_zone::TimeZoneRules;
use spalla_shared::value::Value;
use spalla_systems::http::ExchangeError;
use std::sync::Arc;
use tokio::time::Instant;

/// The texts contain no names, card numbers or PINs.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecordError {
    /// The system cannot be used now. No write is under way; earlier steps may have written.
    #[error("{0}")]
    Unreachable(String),
    /// A write has no clear response, and may still take effect.
    #[error("{0}")]
    Uncertain(String),
    /// The system or its connector does not accept this.
    #[error("{0}")]
    Refused(String),
}

pub(crate) struct System {
    pub connections: Connections,
    pub connection: Arc<Connection>,
    pub connector: Arc<CompiledConnector>,
    pub zone: Arc<TimeZoneRules>,
}

impl System {
    pub fn find(connections: &Connections, state: &State, name: &str, site: &SiteId) -> Result<Self, String> {
        let (connection, connector) = connections.find(state, name, None).map_err(|problem| text_of(&problem))?;
        Ok(Self { connections: connections.clone(), connection, connector, zone: local_time::of_site(state, site).rules })
    }

    pub fn start<'a>(&'a self, sequence: &'a CompiledSequence, input: &Value) -> SequenceRun<'a> {
        SequenceRun::new(&self.connector, sequence, self.connection.parameters(&self.connector.connector), (wall_now(), &self.zone), input)
    }

    pub async fn run(&self, sequence: &CompiledSequence, input: &Value, until: Instant) -> Result<Value, RecordError> {
        let mut run = self.start(sequence, input);
        loop {
            match run.advance().inspect_err(|problem| self.log_failure(&run, problem)).map_err(RecordError::Refused)? {
                Next::Send { request, is_write, .. } => self.exchange(&mut run, &request, is_write, until).await?,
                Next::Done(result) => return Ok(result),
            }
        }
    }

    /// Nothing is sent after `until`.
    pub async fn exchange(
        &self,
        run: &mut SequenceRun<'_>,
        request: &OutgoingRequest,
        is_write: bool,
        until: Instant,
    ) -> Result<(), RecordError> {
        if Instant::now() >= until {
            return Err(RecordError::Unreachable("the system responds too slowly".into()));
        }
        let unclear = if is_write { RecordError::Uncertain } else { RecordError::Unreachable };
        let exchange =
            self.connections.send(&self.connection, &self.connector, request, &[], until).await.map_err(|error| match error {
                ExchangeError::Refused(problem) | ExchangeError::Unreachable(problem) => RecordError::Unreachable(text_of(&problem)),
                ExchangeError::Lost(problem) | ExchangeError::Unusable(problem) => unclear(text_of(&problem)),
            })?;
        self.connections.recorder.record_step(&self.connection.name, run, &exchange.answer);
        run.accept(&exchange.answer).inspect_err(|failure| self.log_failure(run, &failure.to_string())).map_err(|failure| match failure {
            StepFailure::NotTaken(text) => RecordError::Unreachable(text),
            StepFailure::Refused(text) => RecordError::Refused(text),
            StepFailure::Unclear(text) => unclear(text),
        })
    }

    fn log_failure(&self, run: &SequenceRun<'_>, problem: &str) {
        tracing::debug!(connection = %self.connection.name, position = %run.position(), problem, "a step of a connector has failed");
    }
}

pub(super) fn text_of(problem: &Problem) -> String {
    problem.detail.as_deref().unwrap_or(&problem.title).to_owned()
}
