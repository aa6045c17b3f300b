//! Exports the [spans](spalla_consensus::span) that this gateway records for requests, device events and their effects.

use super::collector::{Collector, ERROR, attributes};
use serde_json::{Value, json};
use spalla_consensus::span::{SpanData, count_dropped};
use std::time::{Duration, SystemTime};
use tokio::sync::mpsc;

/// Spans in one request.
const BATCH_LEN_MAX: usize = 256;
/// Pause after a batch that was not full.
const GATHER_TIME: Duration = Duration::from_millis(500);
/// Pause after a failed request. Its spans are lost; newer ones wait in the queue meanwhile.
const FAILURE_PAUSE: Duration = Duration::from_secs(5);

/// Runs until dropped; spawn it once.
pub async fn export_request_spans(mut ended: mpsc::Receiver<SpanData>, collector: Collector) {
    let mut batch = Vec::new();
    let mut is_failing = false;
    while ended.recv_many(&mut batch, BATCH_LEN_MAX).await > 0 {
        let spans: Vec<Value> = batch.drain(..).map(encode).collect();
        let sent = collector.send(&spans).await;
        let was_failing = std::mem::replace(&mut is_failing, sent.is_err());
        if let Err(error) = sent {
            count_dropped(spans.len());
            if !was_failing {
                tracing::warn!(%error, "cannot send traces of requests, so they are lost; check the collector and `traces.url`");
            }
            tokio::time::sleep(FAILURE_PAUSE).await;
        } else if spans.len() < BATCH_LEN_MAX {
            tokio::time::sleep(GATHER_TIME).await;
        }
    }
}

fn encode(span: SpanData) -> Value {
    let id = |id: u64| format!("{id:016x}");
    let nanoseconds = |time: SystemTime| time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_nanos().to_string();
    json!({
        "traceId": span.context.trace.map(id).concat(),
        "spanId": id(span.context.span),
        "parentSpanId": span.parent.map(id).unwrap_or_default(),
        "name": span.name,
        "kind": span.kind as u8,
        "startTimeUnixNano": nanoseconds(span.start),
        "endTimeUnixNano": nanoseconds(span.end),
        "attributes": attributes(span.attributes.iter().map(|(key, value)| (*key, value.as_str()))),
        "status": span.error.map_or(json!({}), |message| json!({ "code": ERROR, "message": message })),
    })
}
