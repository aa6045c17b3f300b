//! Transfers a snapshot to another gateway, in chunks. A transfer that was interrupted continues where it ended.
//!
//! ```text
//! send -> SnapshotChunk -> PartialSnapshot::add -> the complete snapshot -> Replica installs it
//!   ^------ ChunkResponse: the next offset -------'
//! ```

use crate::format::records::Vote;
use crate::storage::EncodedSnapshot;
use crate::types::{RaftVote, RawBytes};
use serde::{Deserialize, Serialize};
use spalla_broker::rpc::RpcError;
use std::future::Future;
use std::time::Duration;
use tokio::time::Instant;

/// Snapshots have their own connection, and each chunk waits for the response to the one before. Chunks must therefore be large on a
/// connection with high latency, and small on one with low bandwidth, because heartbeats share the line.
const CHUNK_LEN_MIN: usize = 64 * 1024;
const CHUNK_LEN_MAX: usize = 512 * 1024;
/// A faster chunk is followed by a larger one, a slower chunk by a smaller one.
const CHUNK_TIME_SHORT: Duration = Duration::from_millis(300);
const CHUNK_TIME_LONG: Duration = Duration::from_secs(1);
/// For all chunks but the last, which also waits for the snapshot to be installed.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(5);
/// Largest snapshot accepted from another gateway. It is assembled in memory, where the state is kept anyway.
const SNAPSHOT_LEN_MAX: u64 = 1024 * 1024 * 1024;

/// A part of a snapshot. A chunk without data asks for the offset to continue at.
#[derive(Serialize, Deserialize)]
pub struct SnapshotChunk {
    pub vote: Vote,
    transfer: TransferId,
    offset: u64,
    data: RawBytes,
}

/// Identifies the snapshot that is transferred.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct TransferId {
    len: u64,
    checksum: u32,
}

#[derive(Serialize, Deserialize)]
pub enum ChunkResponse {
    /// Everything before `next_offset` has been received.
    Continue { next_offset: u64 },
    /// The last chunk was received. The snapshot is installed, unless this vote is higher than the sender's.
    Finished { vote: Vote },
}

/// Sends `snapshot` and returns the receiver's vote. `send_chunk` sends one chunk within the given time.
pub async fn send<F>(
    vote: RaftVote,
    snapshot: &EncodedSnapshot,
    install_timeout: Duration,
    send_chunk: impl Fn(SnapshotChunk, Duration) -> F,
) -> Result<RaftVote, RpcError>
where
    F: Future<Output = Result<ChunkResponse, RpcError>>,
{
    let bytes = snapshot.bytes();
    let transfer = TransferId { len: bytes.len() as u64, checksum: crc32fast::hash(bytes) };
    let mut offset = 0;
    // The first chunk has no data and asks for the offset to continue at. Each further round transfers at least one byte, or ends the
    // transfer.
    let mut data = bytes.slice(0..0);
    let mut len = CHUNK_LEN_MIN;
    loop {
        let sent_at = Instant::now();
        let timeout = if offset + data.len() == bytes.len() { install_timeout } else { CHUNK_TIMEOUT };
        let chunk = SnapshotChunk { vote: vote.into(), transfer: transfer.clone(), offset: offset as u64, data: RawBytes(data.clone()) };
        match send_chunk(chunk, timeout).await? {
            ChunkResponse::Finished { vote } => return Ok(vote.into()),
            ChunkResponse::Continue { next_offset } => {
                let next = usize::try_from(next_offset).ok().filter(|next| *next < bytes.len());
                let next = next.filter(|next| data.is_empty() || *next > offset);
                offset = next.ok_or_else(|| RpcError::Failed("the snapshot transfer makes no progress".into()))?;
                len = next_chunk_len(len, sent_at.elapsed());
                data = bytes.slice(offset..bytes.len().min(offset + len));
            }
        }
    }
}

fn next_chunk_len(len: usize, elapsed: Duration) -> usize {
    if elapsed < CHUNK_TIME_SHORT {
        (len * 2).min(CHUNK_LEN_MAX)
    } else if elapsed > CHUNK_TIME_LONG {
        (len / 2).max(CHUNK_LEN_MIN)
    } else {
        len
    }
}

/// The part of a snapshot that was received so far. Kept when the sender disconnects.
#[derive(Default)]
pub struct PartialSnapshot {
    transfer: Option<TransferId>,
    bytes: Vec<u8>,
}

impl PartialSnapshot {
    /// Adds a chunk. Returns the snapshot when it is complete.
    pub fn add(&mut self, chunk: &SnapshotChunk) -> Result<Option<Vec<u8>>, RpcError> {
        let len = chunk.transfer.len;
        if len > SNAPSHOT_LEN_MAX {
            return Err(RpcError::Rejected(format!("a snapshot of {len} bytes exceeds the limit of {SNAPSHOT_LEN_MAX}")));
        }
        if self.transfer.as_ref() != Some(&chunk.transfer) {
            *self = Self { transfer: Some(chunk.transfer.clone()), bytes: Vec::new() };
        }
        let data = &chunk.data.0;
        if chunk.offset == self.next_offset() && chunk.offset + data.len() as u64 <= len {
            self.bytes.extend_from_slice(data);
        }
        Ok((self.next_offset() >= len).then(|| std::mem::take(self).bytes))
    }

    pub fn next_offset(&self) -> u64 {
        self.bytes.len() as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::tests::{as_recorded, leader};
    use parking_lot::Mutex;

    #[test]
    fn chunks_have_the_released_bytes() {
        let (vote, transfer) = (Vote::from(leader()), TransferId { len: 1000, checksum: 77 });
        let chunk = as_recorded("snapshot-chunk", SnapshotChunk { vote, transfer, offset: 0, data: RawBytes("chunk".into()) });
        let mut partial = PartialSnapshot::default();
        assert_eq!(partial.add(&chunk), Ok(None));
        as_recorded("snapshot-continue", ChunkResponse::Continue { next_offset: partial.next_offset() });
        as_recorded("snapshot-finished", ChunkResponse::Finished { vote: chunk.vote });
    }

    #[test]
    fn chunks_grow_with_high_latency_and_shrink_with_low_bandwidth() {
        let (near, far, slow) = (Duration::from_millis(1), Duration::from_millis(100), Duration::from_secs(2));
        let after = |times: &[Duration]| times.iter().fold(CHUNK_LEN_MIN, |len, elapsed| next_chunk_len(len, *elapsed));
        assert_eq!(after(&[near; 9]), CHUNK_LEN_MAX);
        assert_eq!(after(&[far; 9]), CHUNK_LEN_MAX);
        assert_eq!(after(&[far, far, slow, slow, slow]), CHUNK_LEN_MIN);
        assert_eq!(after(&[far, Duration::from_millis(500)]), 2 * CHUNK_LEN_MIN, "unchanged");
    }

    #[test]
    fn snapshot_beyond_the_limit_is_refused_at_its_first_chunk() {
        let first_chunk = |len| {
            let transfer = TransferId { len, checksum: Default::default() };
            PartialSnapshot::default().add(&SnapshotChunk {
                vote: RaftVote::new(1, 1).into(),
                transfer,
                offset: 0,
                data: RawBytes(vec![7].into()),
            })
        };
        assert_eq!(first_chunk(1 << 30), Ok(None));
        assert!(matches!(first_chunk((1 << 30) + 1), Err(RpcError::Rejected(reason)) if reason.contains("exceeds the limit")));
    }

    #[tokio::test]
    async fn interrupted_transfer_continues_where_it_ended() {
        let vote = RaftVote::new(1, 1);
        let snapshot = EncodedSnapshot::new(b"meta", &vec![7; 5 * CHUNK_LEN_MAX]);
        let (partial, complete) = (Mutex::new(PartialSnapshot::default()), Mutex::new(None));
        let offsets = Mutex::new(Vec::new());
        let receive = |chunk: SnapshotChunk, fails_after: u64| {
            offsets.lock().push(chunk.offset);
            if chunk.offset > fails_after {
                return Err(RpcError::Timeout);
            }
            let mut partial = partial.lock();
            match partial.add(&chunk)? {
                Some(bytes) => {
                    *complete.lock() = Some(bytes);
                    Ok(ChunkResponse::Finished { vote: vote.into() })
                }
                None => Ok(ChunkResponse::Continue { next_offset: partial.next_offset() }),
            }
        };
        let interrupted = send(vote, &snapshot, CHUNK_TIMEOUT, |chunk, _| std::future::ready(receive(chunk, 1_000_000))).await;
        assert_eq!(interrupted, Err(RpcError::Timeout));
        let received = partial.lock().next_offset();
        assert!(received > 1_000_000);
        offsets.lock().clear();
        send(vote, &snapshot, CHUNK_TIMEOUT, |chunk, _| std::future::ready(receive(chunk, u64::MAX))).await.unwrap();
        assert_eq!(offsets.lock()[..2], [0, received], "asks for the offset first");
        assert_eq!(complete.lock().as_deref(), Some(&snapshot.bytes()[..]));
    }
}
