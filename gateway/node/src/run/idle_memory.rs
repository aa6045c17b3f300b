//! The allocator returns freed memory to the system only a second later, and only when it frees a further page. An idle gateway would keep
//! all that its start or its last import has needed.

use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(2);
/// Large enough for a page of its own. It is never written to.
const BLOCK_LEN: usize = 8 << 20;

/// Runs until dropped.
pub async fn return_freed_memory() {
    loop {
        tokio::time::sleep(INTERVAL).await;
        drop(std::hint::black_box(Vec::<u8>::with_capacity(BLOCK_LEN)));
    }
}
