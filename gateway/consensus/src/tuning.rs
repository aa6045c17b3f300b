//! Timeouts and sizes for consensus, and the openraft configuration that follows from them.

use openraft::{Config, ConfigError, SnapshotPolicy};
use std::sync::Arc;
use std::time::Duration;

/// Heartbeat interval of a site group with one voter. No election depends on it; it only shows learners that the leader is up.
pub const SINGLE_VOTER_HEARTBEAT: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug)]
pub struct Tuning {
    /// Heartbeat interval, and the time in which a follower must respond to one.
    pub heartbeat: Duration,
    /// After this time without responses from a quorum, a leader no longer acts as one.
    pub election_min: Duration,
    /// After this time without contact with the leader, the followers elect another one.
    pub election_max: Duration,
    /// Log entries between two snapshots.
    pub snapshot_every: u64,
    /// Command bytes after which a snapshot is taken earlier.
    pub snapshot_len: u64,
    /// Log entries kept before a snapshot, for followers that lag a little.
    pub snapshot_keep: u64,
}

impl Default for Tuning {
    fn default() -> Self {
        Self::metro()
    }
}

impl Tuning {
    /// Round trips below 5 ms, and disks that sync within a few milliseconds.
    pub fn lan() -> Self {
        Self::new(80, 240, 400)
    }

    /// Round trips below 30 ms.
    pub fn metro() -> Self {
        Self::new(150, 600, 1200)
    }

    /// Round trips up to 150 ms.
    pub fn wan() -> Self {
        Self::new(500, 2_000, 4_000)
    }

    /// Times in milliseconds. The response to a heartbeat may take one heartbeat interval, including an fsync at the follower. If an
    /// election has no result, the next one follows after a random time between `election_min` and `election_max`.
    fn new(heartbeat: u64, election_min: u64, election_max: u64) -> Self {
        Self {
            heartbeat: Duration::from_millis(heartbeat),
            election_min: Duration::from_millis(election_min),
            election_max: Duration::from_millis(election_max),
            snapshot_every: 20_000,
            snapshot_len: 32 * 1024 * 1024,
            snapshot_keep: 5_000,
        }
    }

    /// After this time without a leader, a gateway is considered isolated. A normal election is over by then.
    pub fn isolation_timeout(&self) -> Duration {
        self.election_max * 3
    }

    /// How long the leader of a group with one voter may be silent.
    pub fn single_voter_silence_max(&self) -> Duration {
        self.election_max.max(SINGLE_VOTER_HEARTBEAT * 6)
    }

    pub fn raft_config(&self, group: &str) -> Result<Arc<Config>, ConfigError> {
        let millis = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        let config = Config {
            cluster_name: group.to_owned(),
            heartbeat_interval: millis(self.heartbeat),
            election_timeout_min: millis(self.election_min),
            election_timeout_max: millis(self.election_max),
            // For a chunk, and at the end for installing the snapshot: decoding the state of a large mesh takes seconds.
            install_snapshot_timeout: 30_000,
            snapshot_policy: SnapshotPolicy::LogsSinceLast(self.snapshot_every),
            max_in_snapshot_log_to_keep: self.snapshot_keep,
            max_payload_entries: 512,
            api_channel_size: Some(4096),
            notification_channel_size: Some(8192),
            backoff: Some("50ms 100ms 200ms ..250ms".to_owned()),
            // A restarted leader would start an election without a pre-vote.
            enable_leader_restore: Some(false),
            // An isolated gateway must not disrupt the leader when it reconnects.
            enable_pre_vote: Some(true),
            allow_log_reversion: Some(false),
            ..Config::default()
        }
        .validate()?;
        assert_eq!(
            (config.enable_leader_restore, config.enable_pre_vote),
            (Some(false), Some(true)),
            "consensus depends on these settings"
        );
        Ok(Arc::new(config))
    }
}
