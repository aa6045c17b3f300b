//! Allocates ports for gateways on one machine, outside the ephemeral port range. Inside it, the system could assign the port of a
//! stopped gateway to a client that is trying to reconnect to that gateway.

use std::net::TcpListener;
use std::sync::atomic::{AtomicU16, Ordering};

/// Range of allocated ports. It lies above those for alarm panels, which `init` counts up from 12300.
const FIRST: u16 = 13_000;
const LAST: u16 = 31_000;
/// Ports are allocated in multiples of this number: enough for three listeners of five gateways, with a reserve.
const BLOCK_LEN: u16 = 20;
/// Blocks between the first ones of processes with consecutive ids, so that those that start together stay apart.
const PROCESS_STRIDE: u32 = 343;

/// Next block to try.
static NEXT: AtomicU16 = AtomicU16::new(0);

/// Returns the first of `count` consecutive free ports. Never returns the same port twice in this process.
pub fn free_block(count: u16) -> anyhow::Result<u16> {
    let needed = count.div_ceil(BLOCK_LEN);
    let blocks = (LAST - FIRST) / BLOCK_LEN;
    anyhow::ensure!(needed <= blocks, "there are fewer than {count} ports from {FIRST} to {LAST}");
    let offset = u16::try_from(std::process::id().wrapping_mul(PROCESS_STRIDE) % u32::from(blocks)).unwrap_or(0);
    for _ in 0..blocks {
        let block = (NEXT.fetch_add(needed, Ordering::Relaxed) % blocks + offset) % blocks;
        if block + needed > blocks {
            continue;
        }
        let first = FIRST + block * BLOCK_LEN;
        let listeners: Vec<_> = (first..first + count).map_while(|port| TcpListener::bind(("127.0.0.1", port)).ok()).collect();
        if listeners.len() == usize::from(count) {
            return Ok(first);
        }
    }
    anyhow::bail!("no {count} consecutive free ports on 127.0.0.1 from {FIRST} to {LAST}")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Regression: the demo used ephemeral ports, and sometimes failed to start because a client had been assigned one of them.
    #[test]
    fn blocks_are_distinct_and_outside_the_ephemeral_range() {
        let first = free_block(9).unwrap();
        let second = free_block(9).unwrap();
        assert!(first.abs_diff(second) >= 9, "{first} and {second} overlap");
        let large = free_block(300).unwrap();
        let next = free_block(9).unwrap();
        assert!(next < large || next >= large + 300, "{large} and {next} overlap");
        assert!(free_block(LAST).is_err());
        if let Ok(range) = std::fs::read_to_string("/proc/sys/net/ipv4/ip_local_port_range") {
            let lowest: u16 = range.split_whitespace().next().and_then(|port| port.parse().ok()).unwrap();
            assert!(LAST < lowest, "the ephemeral port range starts at {lowest}");
        }
    }
}
