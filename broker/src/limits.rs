//! Limits of a broker, with their defaults and ranges.

use std::time::Duration;

const PACKET_SIZE_MAX: u32 = 16 * 1024 * 1024;

/// All limits of a broker. `clamped` brings each into its allowed range.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Connected clients, 1 to 65,536.
    pub connections: usize,
    /// Connections whose client has not logged in yet, 1 to 65,536. They do not count as connected clients. When all are in use,
    /// a new one replaces the oldest of the address with the most.
    pub connections_without_login: usize,
    /// The same for each address, 1 to 65,536. A /64 of IPv6 counts as one address.
    pub connections_without_login_per_address: usize,
    /// Connected clients of one principal, 1 to 65,536. All anonymous clients have the same principal.
    pub connections_per_principal: usize,
    /// Sessions, connected or not, 1 to 131,072. When all are in use, the one that has been disconnected for the longest time
    /// is deleted.
    pub sessions: usize,
    /// Disconnected sessions that are kept for one principal, 1 to 131,072. The oldest is deleted first.
    pub sessions_per_principal: usize,
    /// Largest accepted packet, 1 KiB to 16 MiB.
    pub packet_size: u32,
    /// Unacknowledged QoS 1 and 2 messages per client and direction, 1 to 1,024.
    pub in_flight: u16,
    /// Subscriptions per client, 1 to 10,000.
    pub subscriptions: usize,
    /// PUBLISH packets per second that are read from one client, up to 1,000,000; 0 is unlimited. Bursts of up to one
    /// second's worth are allowed.
    pub publish_rate: u32,
    /// Topic aliases that a v5 client may use, 0 to 1,024.
    pub topic_aliases: u16,
    /// Messages queued for a connected client before it is disconnected as too slow, 16 to 65,536.
    pub outgoing_queue: usize,
    /// Total payload size of these messages, 64 KiB to 256 MiB.
    pub outgoing_bytes: usize,
    /// Messages queued for a disconnected client, 0 to 65,536. The oldest are dropped and counted.
    pub offline_queue: usize,
    /// Levels in a topic, 1 to 64.
    pub topic_levels: usize,
    /// Retained messages, 0 to 1,000,000.
    pub retained_messages: usize,
    /// Retained messages of one principal, 0 to 1,000,000. Their size is limited to the same share of `retained_bytes`.
    pub retained_messages_per_principal: usize,
    /// Total size of retained messages, 0 to 1 GiB.
    pub retained_bytes: usize,
    /// Size of the store file, 1 MiB to 64 GiB. While it is full, messages that must be stored are not acknowledged.
    pub store_bytes: u64,
    /// How long a session is kept after its client disconnects, up to 90 days.
    pub session_expiry: Duration,
    /// Timeout of each step of a login (TLS handshake, WebSocket upgrade, CONNECT packet, authentication), 100 ms to 60 s.
    pub connect_timeout: Duration,
    /// Timeout from the first byte of a packet to its last, 100 ms to 10 min.
    pub packet_timeout: Duration,
    /// Timeout of a single write to a client, 100 ms to 2 min.
    pub write_timeout: Duration,
    /// Longest keep-alive interval of v5 clients, up to 65,535 s. Longer ones are reduced, and the client is informed.
    /// 0 accepts any interval, including none.
    pub keep_alive_max: Duration,
    /// After a restart, how long a client may take to reconnect before its will is published, up to 10 min. Requires a
    /// store.
    pub will_grace: Duration,
    /// Entries of the login throttle (user names and addresses with failed logins), 1 to 1,000,000.
    pub login_throttle_entries: usize,
    /// Interval between updates of the `$SYS/broker/…` topics, up to 1 h. 0 disables them.
    pub sys_interval: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            connections: 4096,
            connections_without_login: 1024,
            connections_without_login_per_address: 128,
            connections_per_principal: 1024,
            sessions: 8192,
            sessions_per_principal: 16,
            packet_size: 256 * 1024,
            in_flight: 64,
            subscriptions: 256,
            publish_rate: 20_000,
            topic_aliases: 32,
            outgoing_queue: 4096,
            outgoing_bytes: 16 * 1024 * 1024,
            offline_queue: 1000,
            topic_levels: 16,
            retained_messages: 20_000,
            retained_messages_per_principal: 4000,
            retained_bytes: 64 * 1024 * 1024,
            store_bytes: 1 << 30,
            session_expiry: Duration::from_secs(24 * 3600),
            connect_timeout: Duration::from_secs(10),
            packet_timeout: Duration::from_secs(60),
            write_timeout: Duration::from_secs(20),
            keep_alive_max: Duration::from_secs(3600),
            will_grace: Duration::from_secs(30),
            login_throttle_entries: 10_000,
            sys_interval: Duration::from_secs(10),
        }
    }
}

impl Limits {
    /// Largest accepted packet of a client that sends lists: 4 MiB by default. Zigbee2MQTT describes all its devices in one message,
    /// and sends it again after each login.
    pub fn list_packet_size(&self) -> u32 {
        self.packet_size.saturating_mul(16).min(PACKET_SIZE_MAX)
    }

    /// Brings every limit into its allowed range.
    #[must_use]
    pub fn clamped(self) -> Self {
        Self {
            connections: self.connections.clamp(1, 65_536),
            connections_without_login: self.connections_without_login.clamp(1, 65_536),
            connections_without_login_per_address: self.connections_without_login_per_address.clamp(1, 65_536),
            connections_per_principal: self.connections_per_principal.clamp(1, 65_536),
            sessions: self.sessions.clamp(1, 131_072),
            sessions_per_principal: self.sessions_per_principal.clamp(1, 131_072),
            packet_size: self.packet_size.clamp(1024, PACKET_SIZE_MAX),
            in_flight: self.in_flight.clamp(1, 1024),
            subscriptions: self.subscriptions.clamp(1, 10_000),
            publish_rate: self.publish_rate.min(1_000_000),
            topic_aliases: self.topic_aliases.min(1024),
            outgoing_queue: self.outgoing_queue.clamp(16, 65_536),
            outgoing_bytes: self.outgoing_bytes.clamp(64 * 1024, 256 * 1024 * 1024),
            offline_queue: self.offline_queue.min(65_536),
            topic_levels: self.topic_levels.clamp(1, 64),
            retained_messages: self.retained_messages.min(1_000_000),
            retained_messages_per_principal: self.retained_messages_per_principal.min(1_000_000),
            retained_bytes: self.retained_bytes.min(1 << 30),
            store_bytes: self.store_bytes.clamp(1 << 20, 64 << 30),
            session_expiry: self.session_expiry.min(Duration::from_secs(90 * 24 * 3600)),
            connect_timeout: self.connect_timeout.clamp(Duration::from_millis(100), Duration::from_secs(60)),
            packet_timeout: self.packet_timeout.clamp(Duration::from_millis(100), Duration::from_secs(600)),
            write_timeout: self.write_timeout.clamp(Duration::from_millis(100), Duration::from_secs(120)),
            keep_alive_max: self.keep_alive_max.min(Duration::from_secs(u64::from(u16::MAX))),
            will_grace: self.will_grace.min(Duration::from_secs(600)),
            login_throttle_entries: self.login_throttle_entries.clamp(1, 1_000_000),
            sys_interval: self.sys_interval.min(Duration::from_secs(3600)),
        }
    }
}
