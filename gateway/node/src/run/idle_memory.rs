//! The allocator returns freed memory to the system only a second later, and only when it frees a further page. An idle gateway would keep
//! all that its start or its last import has needed.

use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(2);
/// Just large enough for a page of its own. A larger block would cover freed memory, which the allocator then cannot return.
const BLOCK_LEN: usize = 576 << 10;

/// Runs until dropped.
pub async fn return_freed_memory() {
    loop {
        tokio::time::sleep(INTERVAL).await;
        drop(std::hint::black_box(Vec::<u8>::with_capacity(BLOCK_LEN)));
    }
}
