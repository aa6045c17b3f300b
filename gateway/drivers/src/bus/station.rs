//! What a protocol implements for one address of a bus, and a command on its way there.

use super::line::Line;
use crate::assignment::Assigned;
use crate::commands::{Delivery, NotSent};
use crate::reports::{Decision, Gateway, Trouble};
use spalla_shared::device::driver_spec::Protocol;
use spalla_shared::device::wiring::BusPlace;
use spalla_shared::id::DeviceId;
use spalla_shared::value::Value;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::oneshot;
use tokio::time::Instant;

pub(crate) trait Station: Send + 'static {
    const PROTOCOL: Protocol;

    fn new(gateway: &Arc<dyn Gateway>, place: &BusPlace, devices: &[Assigned]) -> Self;

    /// When it wants its next turn.
    fn due(&self) -> Instant;

    /// It has not answered yet, or no longer does: its next turn may block the line until a timeout.
    fn is_silent(&self) -> bool;

    /// Must end with the first exchange that times out.
    fn turn(&mut self, line: &mut Line) -> impl Future<Output = ()> + Send;

    /// Writes only directly after [`Request::begin`] has allowed it.
    fn execute(&mut self, line: &mut Line, request: &Request) -> impl Future<Output = Delivery> + Send;

    /// Takes its devices offline.
    fn fail(&mut self, trouble: Trouble);

    fn show(&mut self, _decision: &Decision) {}
}

pub(crate) fn no_answer(place: &BusPlace) -> Trouble {
    Trouble::new("no-answer", format!("nothing answers at {place}; check power, wiring, address and baud rate"))
}

pub(crate) struct Request {
    pub device: DeviceId,
    pub id: String,
    pub name: String,
    pub args: Value,
    pub queued_at: Instant,
    pub deadline: Instant,
    /// Set by whoever comes first: the line, which then writes, or the caller, who then reports that nothing was written.
    is_taken: Arc<AtomicBool>,
    delivery_tx: oneshot::Sender<Delivery>,
}

impl Request {
    /// The future ends by `deadline`. Dropping it withdraws the request.
    pub fn new(device: &DeviceId, id: &str, name: &str, deadline: Instant) -> (Self, impl Future<Output = Delivery> + use<>) {
        let ((delivery_tx, delivery_rx), is_taken) = (oneshot::channel(), Arc::new(AtomicBool::new(false)));
        let (device, id, name) = (device.clone(), id.into(), name.into());
        let request =
            Self { device, id, name, args: Value::Null, queued_at: Instant::now(), deadline, is_taken: is_taken.clone(), delivery_tx };
        let delivery = async move {
            let reason = match tokio::time::timeout_at(deadline, delivery_rx).await {
                Ok(Ok(delivery)) => return delivery,
                Ok(Err(_)) => NotSent::Offline,
                Err(_) => NotSent::Expired,
            };
            if is_taken.swap(true, Ordering::SeqCst) { Delivery::Uncertain } else { Delivery::NotSent(reason) }
        };
        (request, delivery)
    }

    /// Whether the command may be written now. True at most once.
    pub fn begin(&self) -> bool {
        self.is_wanted() && !self.is_taken.swap(true, Ordering::SeqCst)
    }

    pub fn is_wanted(&self) -> bool {
        Instant::now() < self.deadline && !self.delivery_tx.is_closed()
    }

    pub fn finish(self, delivery: Delivery) {
        _ = self.delivery_tx.send(delivery);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[tokio::test]
    async fn a_command_is_reported_as_not_sent_only_if_it_can_never_be_written() {
        let request = |seconds| Request::new(&DeviceId::new("hq/door"), "1", "unlock", Instant::now() + Duration::from_secs(seconds));
        let (expired, delivery) = request(0);
        assert!(!expired.begin());
        assert_eq!(delivery.await, Delivery::NotSent(NotSent::Expired));

        let (withdrawn, delivery) = request(60);
        drop(delivery);
        assert!(!withdrawn.begin());

        for (is_written, expected) in [(true, Delivery::Uncertain), (false, Delivery::NotSent(NotSent::Offline))] {
            let (abandoned, delivery) = request(60);
            assert!(!is_written || abandoned.begin() && !abandoned.begin());
            drop(abandoned);
            assert_eq!(delivery.await, expected);
        }
    }
}
