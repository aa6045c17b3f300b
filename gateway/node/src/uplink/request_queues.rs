//! Limits the requests of the control plane that run at the same time. Reads have a queue of their own, so that slow ones do not delay a
//! lockdown.

use super::IncomingRequest;
use futures::StreamExt;
use spalla_api::{ApiError, ErrorBody, ErrorCode};
use spalla_shared::cloud_messages::{CloudRequest, CloudResponse};
use tokio::sync::{Semaphore, mpsc};

/// Of each queue.
const RUNNING_MAX: usize = 8;
const WAITING_MAX: usize = 16;

/// Runs until the uplink ends.
pub async fn serve<F: Future<Output = CloudResponse>>(mut requests: mpsc::Receiver<IncomingRequest>, answer: impl Fn(CloudRequest) -> F) {
    let (reads, changes, answer) = (&Queue::new(), &Queue::new(), &answer);
    let respond = |IncomingRequest { request, response }: IncomingRequest| async move {
        let queue = if request.is_read() { reads } else { changes };
        // The uplink has lost the connection otherwise.
        response.send(queue.run(answer(request)).await).ok();
    };
    futures::stream::poll_fn(|context| requests.poll_recv(context)).for_each_concurrent(None, respond).await;
}

struct Queue {
    admitted: Semaphore,
    running: Semaphore,
}

impl Queue {
    fn new() -> Self {
        Self { admitted: Semaphore::new(RUNNING_MAX + WAITING_MAX), running: Semaphore::new(RUNNING_MAX) }
    }

    async fn run(&self, answer: impl Future<Output = CloudResponse>) -> CloudResponse {
        let Ok(_admitted) = self.admitted.try_acquire() else { return busy() };
        let _running = self.running.acquire().await;
        answer.await
    }
}

fn busy() -> CloudResponse {
    let message = "the gateway has too many requests of the control plane, so nothing was done; try again in a moment";
    let body = serde_json::to_string(&ErrorBody { error: ApiError::new(ErrorCode::Busy, message) }).unwrap_or_default();
    CloudResponse { status: ErrorCode::Busy.status(), content_type: "application/json".into(), body, ..CloudResponse::default() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;
    use tokio::sync::oneshot;
    use tokio::time::Instant;

    #[tokio::test(start_paused = true)]
    async fn a_full_queue_refuses_at_once_and_does_not_delay_the_other() {
        for (slow, quick) in [("GET", "POST"), ("GET", "PUT"), ("HEAD", "DELETE"), ("POST", "GET")] {
            let (sender, requests) = mpsc::channel(1);
            tokio::spawn(serve(requests, move |request| async move {
                if request.method == slow {
                    tokio::time::sleep(Duration::from_secs(20)).await;
                }
                CloudResponse { status: 200, ..CloudResponse::default() }
            }));
            let began = Instant::now();
            let mut responses = Vec::new();
            for method in [vec![slow; RUNNING_MAX + WAITING_MAX + 1], vec![quick]].concat() {
                let (response, received) = oneshot::channel();
                let request = CloudRequest { method: method.into(), ..CloudRequest::default() };
                sender.send(IncomingRequest { request, response }).await.unwrap();
                responses.push(async move { (received.await.unwrap().status, began.elapsed().as_secs()) });
            }
            let mut expected = [20, 40, 60].map(|seconds| [(200, seconds); RUNNING_MAX]).concat();
            expected.extend([(429, 0), (200, 0)]);
            assert_eq!(futures::future::join_all(responses).await, expected, "{quick} after {slow}");
        }
    }
}
