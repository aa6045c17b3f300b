//! The responses with which the recording of a connection begins.

use super::Connections;
use crate::recorder::{Tape, of_answer};
use spalla_broker::clock::wall_now;
use spalla_shared::connector::{CompiledConnector, Connection, PageContext};
use spalla_shared::value::Value;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const TIME_MAX: Duration = Duration::from_secs(20);

impl Connections {
    /// Reads the check, and the first page of each feed. Writes nothing.
    pub async fn sample(&self, connection: &Arc<Connection>, connector: &CompiledConnector, tape: &Tape) {
        let parameters = connection.parameters(&connector.connector);
        let mut requests = vec![("check".to_owned(), connector.check_request(&parameters).and_then(Result::ok))];
        let context = PageContext { parameters, now: wall_now(), zone: "UTC".into(), ..PageContext::default() };
        for name in &connection.feeds {
            requests
                .push((format!("feeds/{name}"), connector.feeds.get(&**name).and_then(|feed| connector.page_request(feed, &context).ok())));
        }
        let until = Instant::now() + TIME_MAX;
        for (about, request) in requests {
            if let Some(request) = request
                && let Ok(exchange) = self.send_unpaced(connection, connector, &request, &[], until).await
            {
                tape.add(of_answer(about, &exchange.answer, Value::Null));
            }
        }
    }
}
