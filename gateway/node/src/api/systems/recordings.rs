//! Records a device or a connection at this gateway. Only redacted samples leave it.

use crate::api::{App, Routes};
use crate::recorder::{Recorder, Tape};
use crate::recording;
use spalla_api::systems::recordings::{MakeRecording, Recording, RecordingOrder, SECONDS_MAX};
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_broker::blocking;
use spalla_drivers::Sample;
use spalla_shared::id::DeviceId;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

pub fn routes() -> Routes {
    Routes::default().serve(record)
}

async fn record(app: App, MakeRecording { body: RecordingOrder { source, seconds } }: MakeRecording) -> Result<Data<Recording>, ApiError> {
    if !(1..=SECONDS_MAX).contains(&seconds) {
        return Err(ApiError::invalid(format!("a recording lasts from 1 to {SECONDS_MAX} seconds")));
    }
    let (until, id) = (Instant::now() + Duration::from_secs(seconds), DeviceId::new(source.as_str()));
    let device = {
        let state = app.group.state().read();
        state.device(&id).cloned().zip(state.profile_of(&id).cloned())
    };
    let made = if let Some((device, profile)) = device {
        let samples = finish(&*start(&app.devices.watch.recorder, &source)?, until).await?;
        blocking::spawn(move || recording::of_device(&device, &profile, &samples)).await
    } else {
        let found = app.connections.find(&app.group.state().read(), &source, None);
        let (connection, connector) = found.map_err(|_| ApiError::not_found(format!("there is no device or connection `{source}`")))?;
        let tape = start(&app.connections.recorder, &source)?;
        Box::pin(app.connections.sample(&connection, &connector, &tape)).await;
        let (samples, parameters) = (finish(&tape, until).await?, connection.parameters(&connector.connector));
        blocking::spawn(move || recording::of_connection(&parameters, &connector.connector, &samples)).await
    };
    Ok(Data { data: made.map_err(|_| ApiError::internal("the recording has failed"))?.map_err(ApiError::invalid)? })
}

fn start(recorder: &Recorder, source: &str) -> Result<Arc<Tape>, ApiError> {
    recorder.start(source).ok_or_else(|| ApiError::new(ErrorCode::Limit, "too many recordings run at this gateway; wait for one to end"))
}

async fn finish(tape: &Tape, until: Instant) -> Result<Vec<Sample>, ApiError> {
    sleep_until(until).await;
    let samples = tape.take();
    if samples.is_empty() {
        let text = "nothing has arrived at this gateway; record at the one that is connected to it, and use the device meanwhile. \
                    A device with Spalla's own topics cannot be recorded";
        return Err(ApiError::new(ErrorCode::Conflict, text));
    }
    Ok(samples)
}
