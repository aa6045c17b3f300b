//! Runs work that blocks on a thread of its own.

use std::any::Any;
use tokio::task::{JoinError, JoinHandle};

type Output = Box<dyn Any + Send>;

/// As [`tokio::task::spawn_blocking`]: the work starts at once, and goes on if the future is dropped. That function is compiled anew for each
/// closure, with 14 KB of code; this one calls it with a single type.
pub fn spawn<T, F>(work: F) -> impl Future<Output = Result<T, JoinError>> + Send + use<T, F>
where
    T: Send + 'static,
    F: FnOnce() -> T + Send + 'static,
{
    let task = spawn_boxed(Box::new(move || Box::new(work())));
    async move { Ok(*task.await?.downcast().expect("the work returns this type")) }
}

fn spawn_boxed(work: Box<dyn FnOnce() -> Output + Send>) -> JoinHandle<Output> {
    tokio::task::spawn_blocking(work)
}
