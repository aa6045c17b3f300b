//! Connections that reach people, for example with text messages.

use crate::api::{App, Routes};
use crate::effects::channels::{Channels, Note};
use spalla_api::systems::channels::{SendTestMessage, TestMessageResult};
use spalla_api::{ApiError, Data};
use std::time::Duration;
use tokio::time::Instant;

const TIME_MAX: Duration = Duration::from_secs(20);

pub fn routes() -> Routes {
    Routes::default().serve(test)
}

async fn test(app: App, SendTestMessage { name, body }: SendTestMessage) -> Result<Data<TestMessageResult>, ApiError> {
    let channels = Channels::of(&app.connections, &app.group.state().read()).named(&name);
    let (contact, key) = (channels.contact_with(&body.to), format!("test.{:032x}", rand::random::<u128>()));
    let sent = channels.send(&key, &contact, &Note::titled("Test message from Spalla"), Instant::now() + TIME_MAX).await;
    let failure =
        sent.ok_or_else(|| ApiError::not_found(format!("there is no connection `{name}` that sends messages to people")))?.failure;
    let (reason, problem) = failure.map(|failure| (failure.reason.as_str().to_owned(), failure.detail)).unzip();
    Ok(Data { data: TestMessageResult { reason, problem } })
}
