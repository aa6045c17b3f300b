//! Metrics of the modules whose numbers are not in the replicated state.

use crate::api::Gauges;
use crate::disk::disk_space;
use crate::ingress::Ingress;
use crate::uplink;
use spalla_broker::server::Broker;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::sync::watch;

pub struct GatewayGauges {
    pub broker: Arc<Broker>,
    pub ingress: Arc<Ingress>,
    /// The data folder.
    pub data: PathBuf,
    pub uplink: Option<watch::Receiver<uplink::UplinkStatus>>,
}

impl Gauges for GatewayGauges {
    fn read(&self) -> Vec<(&'static str, u64)> {
        let broker = self.broker.stats();
        let of = |counted: &std::collections::BTreeMap<&'static str, u64>, reason: &str| counted.get(reason).copied().unwrap_or(0);
        let denied = of(&broker.dropped, "denied") + of(&broker.dropped, "subscription-denied");
        let mut out = vec![
            ("mqtt_connections", broker.connections),
            ("mqtt_received_total", broker.received),
            ("mqtt_sent_total", broker.sent),
            ("mqtt_refused_total", broker.refused.values().sum()),
            ("mqtt_dropped_total", broker.dropped.values().sum()),
            ("mqtt_denied_total", denied),
            ("mqtt_slow_total", of(&broker.ended, "slow")),
            ("mqtt_router_restarts_total", broker.router_restarts),
            ("trace_spans_dropped_total", spalla_consensus::span::dropped_count()),
        ];
        out.extend(self.ingress.counters().named());
        if let Some(disk) = disk_space(&self.data) {
            out.extend([("disk_free_bytes", disk.free), ("disk_size_bytes", disk.size)]);
        }
        if let Some(uplink) = &self.uplink {
            let uplink = uplink.borrow();
            out.push(("cloud_connected", u64::from(uplink.connected)));
            out.push(("cloud_resent_total", uplink.resent));
        }
        out
    }
}
