//! Tests the uplink with an in-process cloud that loses and duplicates messages and can be disconnected. All gateways of a test
//! share one applied log.

mod fake;
mod receiver;

use super::*;
use crate::config::{Cloud as CloudConfig, MqttVersion};
use async_trait::async_trait;
use fake::{Cloud, Fault, Log, SharedGroup};
use parking_lot::Mutex;
use receiver::Receiver;
use spalla_consensus::{GroupRef, Leadership};
use spalla_service::uplink::wire::Encoding;
use spalla_shared::cloud_messages::{Aggregate, EventAck, OutboxClass, SensorWindow, SiteSummary};
use spalla_shared::id::{GroupId, NodeId, SiteId};
use spalla_shared::time::signed::HOUR_MS;
use spalla_shared::topic::CloudTopic;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::num::NonZeroU16;
use std::sync::atomic::{AtomicI64, AtomicUsize, Ordering};
use std::time::SystemTime;
use tokio::sync::watch;

fn timings() -> Timings {
    Timings {
        lease: Duration::from_millis(600),
        follower_term_max: Duration::from_millis(500),
        follower_delay: Duration::from_millis(50),
        batch_delay: Duration::from_millis(10),
        resend_after: Duration::from_millis(200),
        summary_interval_min: Duration::from_millis(20),
        summary_interval_max: Duration::from_secs(600),
    }
}

fn namespace() -> TopicNamespace {
    TopicNamespace { organisation: "acme".into(), mesh: "campus".into() }
}

fn now() -> Timestamp {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    Timestamp(i64::try_from(since.as_millis()).unwrap_or_default())
}

/// A site whose occupancy is set by the test.
#[derive(Default)]
struct Site {
    occupancy: AtomicI64,
}

impl SummarySource for Site {
    fn sensors(&self, from: Timestamp, to: Timestamp) -> BTreeMap<String, Aggregate> {
        BTreeMap::from([("hall/temperature".into(), Aggregate { from, to, count: 1, ..Aggregate::default() })])
    }
    fn counts(&self, _now: Timestamp) -> LocalCounts {
        LocalCounts { occupancy: self.occupancy.load(Ordering::SeqCst), ..LocalCounts::default() }
    }
}

struct PeerBuilders(Vec<Arc<SummaryBuilder>>);

#[async_trait]
impl PeerSummaries for PeerBuilders {
    async fn collect(&self) -> Vec<SiteSummary> {
        self.0.iter().map(|summary_builder| summary_builder.current()).collect()
    }
}

struct Gateway {
    site: Arc<Site>,
    summary_builder: Arc<SummaryBuilder>,
    leadership: watch::Sender<Leadership>,
    status: watch::Receiver<UplinkStatus>,
    stop: watch::Sender<bool>,
    task: tokio::task::JoinHandle<()>,
}

impl Gateway {
    fn start(log: &Arc<Log>, cloud: &Arc<Cloud>, node: u64, is_leader: bool, encoding: Encoding, others: Vec<Arc<SummaryBuilder>>) -> Self {
        let leadership = watch::Sender::new(Leadership { leader: Some(NodeId(1)), is_self: is_leader, term: 1 });
        let group = SharedGroup { log: log.clone(), id: GroupId::mesh(), node: NodeId(node), leadership: leadership.clone() };
        let group: GroupRef = Arc::new(group);
        let site = Arc::new(Site::default());
        let now: Now = Arc::new(now);
        let summary_builder =
            Arc::new(SummaryBuilder::new(group.clone(), SiteId::new(format!("s{node}")), site.clone(), now.clone(), timings()));
        let options = UplinkOptions {
            namespace: namespace(),
            encoding,
            timings: timings(),
            now,
            certificate_expires_at: watch::channel(None).1,
            requests: None,
        };
        let (link, events) = cloud.connect(Uplink::subscriptions(&options));
        let uplink = Uplink::new(group, link, summary_builder.clone(), Arc::new(PeerBuilders(others)), options);
        let status = uplink.status();
        let stop = watch::Sender::new(false);
        let task = tokio::spawn(uplink.run(events, stop.subscribe()));
        Self { site, summary_builder, leadership, status, stop, task }
    }
    fn holds_lease(&self) -> bool {
        self.status.borrow().epoch.is_some()
    }
}

/// The consumer in the cloud.
fn consumer(cloud: &Arc<Cloud>) -> Arc<Mutex<Receiver>> {
    let (link, mut events) = cloud.connect(Receiver::subscriptions(&namespace()));
    let receiver = Receiver::new(namespace());
    let consumer = receiver.clone();
    tokio::spawn(async move {
        while let Some(event) = events.recv().await {
            let LinkEvent::Message(message) = event else { continue };
            let ack = consumer.lock().handle(&message);
            if let Some(ack) = ack {
                // If it is not published, the gateway resends the events.
                let _ = link.publish(ack).await;
            }
        }
    });
    receiver
}

fn assert_each_once(receiver: &Mutex<Receiver>, upto: u64) {
    let mut stored = receiver.lock().stored.clone();
    stored.sort_unstable();
    assert_eq!(stored, (1..=upto).collect::<Vec<_>>());
}

#[tokio::test]
async fn every_event_arrives_once_despite_lost_and_duplicated_messages() {
    let log = Log::new();
    let cloud = Cloud::new(|count| match count % 5 {
        1 | 3 => Fault::Drop,
        4 => Fault::Duplicate,
        _ => Fault::None,
    });
    let receiver = consumer(&cloud);
    let gateway = Gateway::start(&log, &cloud, 1, true, Encoding::Json, Vec::new());
    for round in 0..20 {
        for _ in 0..100 {
            log.push(if round % 7 == 3 { OutboxClass::Alarm } else { OutboxClass::State });
        }
        tokio::task::yield_now().await;
    }
    cloud.wait_until(&log, "all acknowledged", || log.acknowledged() == 2000).await;
    assert_each_once(&receiver, 2000);
    let counts = receiver.lock().counts();
    assert_eq!((counts.received, counts.dropped, counts.lost), (2000, 0, 0));
    assert!(log.state.read().outbox.items.is_empty(), "the outbox is trimmed");
    let resent: usize = cloud.inner.lock().batches.iter().filter(|batch| batch.historical).map(|batch| batch.items.len()).sum();
    assert!(resent > 0 && gateway.status.borrow().resent > 0, "lost batches are resent and marked as historical");
}

#[tokio::test]
async fn the_lease_moves_to_a_gateway_that_reaches_the_cloud_and_returns_to_the_leader() {
    let log = Log::new();
    let cloud = Cloud::new(|_| Fault::None);
    let receiver = consumer(&cloud);
    let leader = Gateway::start(&log, &cloud, 1, true, Encoding::Cbor, Vec::new());
    let other = Gateway::start(&log, &cloud, 2, false, Encoding::Cbor, Vec::new());
    let push_events = |count: u64| (0..count).for_each(|_| log.push(OutboxClass::State));

    push_events(10);
    cloud.wait_until(&log, "the leader holds the lease", || leader.holds_lease() && log.acknowledged() == 10).await;
    cloud.disconnect(1);
    push_events(10);
    cloud.wait_until(&log, "the follower holds the lease", || other.holds_lease() && log.acknowledged() == 20).await;
    assert!(!leader.holds_lease());
    cloud.reconnect(1);
    push_events(10);
    cloud
        .wait_until(&log, "the leader holds the lease again", || leader.holds_lease() && !other.holds_lease() && log.acknowledged() == 30)
        .await;
    assert_each_once(&receiver, 30);

    let epochs: Vec<u64> = cloud.inner.lock().batches.iter().map(|batch| batch.epoch).collect();
    assert!(epochs.is_sorted() && epochs.last() > epochs.first(), "{epochs:?}");
    let counts = receiver.lock().counts();
    assert_eq!((counts.stale_epoch, counts.dropped, counts.lost), (0, 0, 0));

    // The mesh elects a new leader, and the old one shuts down.
    leader.leadership.send_replace(Leadership { leader: Some(NodeId(2)), is_self: false, term: 2 });
    other.leadership.send_replace(Leadership { leader: Some(NodeId(2)), is_self: true, term: 2 });
    leader.stop.send_replace(true);
    leader.task.await.expect("ends");
    push_events(5);
    cloud.wait_until(&log, "the new leader holds the lease", || other.holds_lease() && log.acknowledged() == 35).await;
    let nodes = receiver.lock().nodes.clone();
    assert_eq!(nodes.get(&NodeId(1)).map(|node| node.online), Some(false));
    assert_eq!(nodes.get(&NodeId(2)).map(|node| node.role.as_str()), Some("lease-holder"));
}

#[tokio::test]
async fn each_applied_entry_shows_how_far_the_clock_of_a_gateway_is_ahead() {
    let log = Log::new();
    log.state.write().clock = Timestamp(now().millis() - HOUR_MS);
    let cloud = Cloud::new(|_| Fault::None);
    // Without a connection, the gateway proposes nothing itself.
    let gateway = Gateway::start(&log, &cloud, 1, false, Encoding::Json, Vec::new());
    cloud.disconnect(0);
    let measured = async {
        while gateway.summary_builder.current().clock_skew_ms < HOUR_MS {
            log.push(OutboxClass::State);
            // Single entries: of several at the same time, only the last one counts.
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(20), measured).await.expect("the skew is measured");
}

#[tokio::test]
async fn no_event_is_lost_while_the_cloud_is_unreachable() {
    let log = Log::new();
    let cloud = Cloud::new(|_| Fault::None);
    let receiver = consumer(&cloud);
    let gateway = Gateway::start(&log, &cloud, 1, true, Encoding::Cbor, Vec::new());
    log.push(OutboxClass::State);
    cloud.wait_until(&log, "it holds the lease", || gateway.holds_lease() && log.acknowledged() == 1).await;
    cloud.disconnect(1);
    (0..3000).for_each(|_| log.push(OutboxClass::Audit));
    cloud.wait_until(&log, "it releases the lease", || !gateway.holds_lease()).await;
    assert_eq!(log.acknowledged(), 1);
    let is_urgent = || cloud.inner.lock().urgent.get(&1).copied();
    assert_eq!(is_urgent(), Some(false), "audit records can wait");
    log.push(OutboxClass::Alarm);
    cloud.wait_until(&log, "it hurries for an alarm", || is_urgent() == Some(true)).await;
    cloud.reconnect(1);
    cloud.wait_until(&log, "all acknowledged", || log.acknowledged() == 3002).await;
    assert_each_once(&receiver, 3002);
    assert_eq!(receiver.lock().counts().received, 3002);
}

#[tokio::test]
async fn site_summaries_are_published_only_when_they_change() {
    let log = Log::new();
    let cloud = Cloud::new(|_| Fault::None);
    let receiver = consumer(&cloud);
    let second = Gateway::start(&log, &cloud, 2, false, Encoding::Cbor, Vec::new());
    let first = Gateway::start(&log, &cloud, 1, true, Encoding::Cbor, vec![second.summary_builder.clone()]);
    let seen = |site: &str| receiver.lock().summaries.get(&SiteId::new(site)).map(|summary| (summary.seq, summary.occupancy));
    cloud.wait_until(&log, "both sites", || seen("s1") == Some((1, 0)) && seen("s2") == Some((1, 0))).await;

    second.site.occupancy.store(7, Ordering::SeqCst);
    cloud.wait_until(&log, "the change", || seen("s2") == Some((2, 7))).await;
    // Any further publication of the first change would have arrived before the next one.
    first.site.occupancy.store(1, Ordering::SeqCst);
    cloud.wait_until(&log, "the other change", || seen("s1") == Some((2, 1))).await;
    assert_eq!(receiver.lock().summaries_received, 4);
    assert!(first.holds_lease());
}

#[tokio::test]
async fn sensors_are_published_only_while_the_cloud_asks_for_them() {
    let log = Log::new();
    let cloud = Cloud::new(|_| Fault::None);
    let (link, mut events) = cloud.connect(vec!["spalla/v1/acme/campus/#".into()]);
    let _gateway = Gateway::start(&log, &cloud, 1, true, Encoding::Cbor, Vec::new());
    let mut next = async |wanted: CloudTopic| loop {
        let event = tokio::time::timeout(Duration::from_secs(20), events.recv()).await.expect("a message").expect("the cloud runs");
        let LinkEvent::Message(message) = event else { continue };
        let topic = namespace().parse(&message.topic).expect("a known topic");
        assert!(!matches!(topic, CloudTopic::Sensors(_)) || wanted == topic, "sensors without a request");
        if topic == wanted {
            return message;
        }
    };
    let summary = next(CloudTopic::Summary("s1".into())).await;
    assert!(summary.retain && spalla_service::uplink::wire::decode::<SiteSummary>(&summary).expect("a summary").sensors.is_empty());

    let incarnation = incarnation(&namespace(), &log.state.read()).expect("the lease was granted before");
    let ack = EventAck { incarnation, sensors_until: Some(now().plus(60_000)), ..EventAck::default() };
    link.publish(namespace().message(&CloudTopic::Ack, &ack, Encoding::Cbor, true).expect("encodes")).await.expect("is sent");
    let sensors = next(CloudTopic::Sensors("s1".into())).await;
    assert!(!sensors.retain);
    assert_eq!(spalla_service::uplink::wire::decode::<SensorWindow>(&sensors).expect("a window").sensors.len(), 1);
}

#[tokio::test]
async fn invalid_acknowledgements_are_ignored() {
    let log = Log::new();
    let cloud = Cloud::new(|_| Fault::None);
    let (link, _events) = cloud.connect(Vec::new());
    let gateway = Gateway::start(&log, &cloud, 1, true, Encoding::Cbor, Vec::new());
    log.push(OutboxClass::Alarm);
    cloud.wait_until(&log, "it is sent", || !cloud.inner.lock().batches.is_empty()).await;
    let own = incarnation(&namespace(), &log.state.read()).expect("the lease was granted before");
    let ack = |incarnation: &str, upto_seq| {
        namespace()
            .message(&CloudTopic::Ack, &EventAck { incarnation: incarnation.into(), upto_seq, ..EventAck::default() }, Encoding::Json, true)
            .expect("encodes")
    };
    let mut garbage = ack(&own, 1);
    garbage.payload = vec![0xff; 40].into();
    for message in [garbage, ack("other incarnation", 1), ack(&own, 99)] {
        link.publish(message).await.expect("is sent");
    }
    let sent = AtomicUsize::new(cloud.inner.lock().batches.len());
    // It keeps resending, because nothing was acknowledged.
    cloud.wait_until(&log, "it is resent", || cloud.inner.lock().batches.len() > sent.load(Ordering::SeqCst)).await;
    assert_eq!(log.acknowledged(), 0);
    link.publish(ack(&own, 1)).await.expect("is sent");
    cloud.wait_until(&log, "the valid acknowledgement counts", || log.acknowledged() == 1).await;
    assert!(gateway.holds_lease());
}

#[test]
fn a_summary_counts_the_devices_of_its_site_and_only_live_readings() {
    use crate::devices::telemetry::Telemetry;
    use spalla_engine::state::{Attachment, DeviceState};
    use spalla_shared::id::DeviceId;
    use spalla_shared::resource::Device;

    let log = Log::new();
    for (name, attached) in [("hq/door-1", true), ("hq/door-2", true), ("hq/gone", false), ("plant/door-1", true)] {
        let id = DeviceId::new(name);
        let device = Device { profile: "door".into(), ..Device::new(id.clone()) };
        let attachment = Attachment { node: NodeId(1), session: 1, since: Timestamp(0) };
        let state = DeviceState { device, attached: attached.then_some(attachment), changed_at: Timestamp(0), outage: None };
        log.state.write().devices.insert(id, state);
    }
    let telemetry = Arc::new(Telemetry::default());
    let report = |device: &str, property: &str, value: Value, at: i64| {
        telemetry.record(&DeviceId::new(device), property, value, Timestamp(at), Timestamp(at), 1_000).expect("records");
    };
    report("hq/door-1", "contact", Value::from("open"), 9_900);
    report("hq/door-1", "held", Value::from(true), 9_900);
    report("hq/door-2", "open", Value::from(false), 9_900);
    report("hq/gone", "contact", Value::from("open"), 10);
    report("hq/counter-1", "occupancy", Value::Int(12), 9_900);
    report("hq/counter-2", "occupancy", Value::Int(3), 9_900);
    let leadership = watch::Sender::new(Leadership::default());
    let group: GroupRef = Arc::new(SharedGroup { log, id: GroupId::mesh(), node: NodeId(1), leadership });
    let view = TelemetrySource { groups: [group.clone(), group], site: "hq".into(), telemetry, problems: Default::default() };
    let doors = spalla_shared::cloud_messages::Doors { open: 1, forced: 0, held: 1 };
    let counts = view.counts(Timestamp(10_000));
    assert_eq!(
        counts,
        LocalCounts { occupancy: 15, doors, devices_live: 2, devices_stale: 1, alarms: Some(Default::default()), ..LocalCounts::default() }
    );
    assert!(view.sensors(Timestamp(0), Timestamp(10_000)).contains_key("hq/counter-1/occupancy"));
}

/// Waits until `holds` returns true, checked after every log entry.
async fn until_applied(log: &Log, what: &str, mut holds: impl FnMut() -> bool) {
    let mut applied = log.applied.subscribe();
    let waiting = applied.wait_for(|_| holds());
    tokio::time::timeout(Duration::from_secs(30), waiting).await.unwrap_or_else(|_| panic!("never: {what}")).expect("log");
}

struct NoPeers;

#[async_trait]
impl PeerSummaries for NoPeers {
    async fn collect(&self) -> Vec<SiteSummary> {
        Vec::new()
    }
}

/// Runs gateway and consumer over real MQTT connections, with a broker that is stopped and started again.
async fn over_real_mqtt(mqtt: MqttVersion, encoding: Encoding) {
    use spalla_broker::client::{Client, ClientConfig, Version};
    use spalla_broker::hooks::AllowAll;
    use spalla_broker::server::{Broker, BrokerConfig};

    let listen = |address: std::net::SocketAddr| BrokerConfig { tcp: Some(address), ..BrokerConfig::default() };
    let broker = Broker::start(listen("127.0.0.1:0".parse().expect("address")), Arc::new(AllowAll)).await.expect("starts");
    let address = broker.addresses().tcp.expect("listens");
    let cloud = CloudConfig { mqtt, encoding, reconnect_max_s: NonZeroU16::MIN, ..CloudConfig::new(format!("mqtt://{address}")) };

    let mut consumer = ClientConfig::new(address.ip().to_string(), address.port(), "consumer");
    consumer.version = if mqtt == MqttVersion::V4 { Version::V4 } else { Version::V5 };
    let (client, events) = Client::connect(consumer).expect("a client");
    let receiver = Receiver::new(namespace());
    tokio::spawn(Receiver::run(receiver.clone(), client, events));

    let log = Log::new();
    let leadership = watch::Sender::new(Leadership { leader: Some(NodeId(1)), is_self: true, term: 1 });
    let group: GroupRef = Arc::new(SharedGroup { log: log.clone(), id: GroupId::mesh(), node: NodeId(1), leadership });
    let now: Now = Arc::new(now);
    let site = Arc::new(Site::default());
    let summary_builder = Arc::new(SummaryBuilder::new(group.clone(), "hq".into(), site, now.clone(), timings()));
    let options = UplinkOptions {
        namespace: namespace(),
        encoding,
        timings: Timings { resend_after: Duration::from_secs(2), ..timings() },
        now,
        certificate_expires_at: watch::channel(None).1,
        requests: None,
    };
    let owner = spalla_service::tasks::Tasks::default();
    let running = start(&cloud, group, summary_builder, Arc::new(NoPeers), options, &owner).expect("starts");

    // Before the first lease, the outbox keeps fewer events.
    until_applied(&log, "a lease holder", || log.state.read().outbox.lease_holder.is_some()).await;
    (0..1500).for_each(|_| log.push(OutboxClass::State));
    until_applied(&log, "acknowledged over MQTT", || log.acknowledged() == 1500).await;
    broker.shutdown().await;
    let mut status = running.status.clone();
    (0..1500).for_each(|_| log.push(OutboxClass::Alarm));
    tokio::time::timeout(Duration::from_secs(30), status.wait_for(|status| !status.connected)).await.expect("notices").expect("runs");
    let _broker = Broker::start(listen(address), Arc::new(AllowAll)).await.expect("starts again");
    until_applied(&log, "acknowledged after the broker restart", || log.acknowledged() == 3000).await;

    assert_each_once(&receiver, 3000);
    let counts = receiver.lock().counts();
    assert_eq!((counts.received, counts.dropped, counts.lost), (3000, 0, 0));
    assert_eq!(receiver.lock().summaries.keys().map(SiteId::as_str).collect::<Vec<_>>(), ["hq"]);
    running.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_event_arrives_once_over_mqtt_5_despite_a_broker_restart() {
    over_real_mqtt(MqttVersion::V5, Encoding::Cbor).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_event_arrives_once_over_mqtt_3_with_json_despite_a_broker_restart() {
    over_real_mqtt(MqttVersion::V4, Encoding::Json).await;
}
