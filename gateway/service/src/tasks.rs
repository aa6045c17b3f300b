//! Background tasks with names and an owner. A process that has lost one of them only looks healthy: a gateway without its dispatcher opens no
//! door. So the owner waits for [`Tasks::failure`] and stops, and the service manager starts the process again.
//! Broker and consensus end their tasks themselves, and report panics through [`spalla_broker::essential`].

use futures::FutureExt;
use futures::future::BoxFuture;
use spalla_broker::essential::describe_panic;
use std::panic::AssertUnwindSafe;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::JoinSet;

/// Dropping this aborts its tasks, which is no failure.
#[derive(Default)]
pub struct Tasks {
    running: JoinSet<()>,
    failure: watch::Sender<Option<String>>,
}

impl Tasks {
    /// Tasks that can be stopped separately, and whose failure is also one of `self`.
    pub fn child(&self) -> Self {
        Self { running: JoinSet::new(), failure: self.failure.clone() }
    }

    /// Starts a task that must run until the shutdown.
    pub fn spawn<F: Future<Output = ()> + Send + 'static>(&mut self, name: impl Into<String>, task: F) {
        self.running.spawn(self.supervise(name, task));
    }

    /// As [`Self::spawn`], on another runtime.
    pub fn spawn_on<F: Future<Output = ()> + Send + 'static>(&mut self, runtime: &Handle, name: impl Into<String>, task: F) {
        self.running.spawn_on(self.supervise(name, task), runtime);
    }

    /// Starts a task that ends when its work is done. Only a panic is a failure.
    pub fn spawn_finite<F: Future<Output = ()> + Send + 'static>(&mut self, name: impl Into<String>, task: F) {
        self.running.spawn(report(self.failure.clone(), name.into(), task.boxed(), true));
    }

    /// As [`Self::spawn`], for a task that its caller spawns, because it stops the task in its own way.
    pub fn supervise<N: Into<String>, F: Future<Output = ()> + Send + 'static>(&self, name: N, task: F) -> BoxFuture<'static, ()> {
        report(self.failure.clone(), name.into(), task.boxed(), false).boxed()
    }

    /// Waits until a task has failed, and says which one and how.
    pub async fn failure(&self) -> String {
        let mut failure = self.failure.subscribe();
        failure.wait_for(Option::is_some).await.ok().and_then(|reason| reason.clone()).unwrap_or_default()
    }

    /// Aborts the tasks and waits for their end.
    pub async fn shutdown(&mut self) {
        self.running.shutdown().await;
    }
}

async fn report(failure: watch::Sender<Option<String>>, name: String, task: BoxFuture<'static, ()>, may_end: bool) {
    let reason = match AssertUnwindSafe(task).catch_unwind().await {
        Ok(()) if may_end => return,
        Ok(()) => format!("the task `{name}` has ended"),
        Err(panic) => describe_panic(&name, &*panic),
    };
    // The first failure may cause others.
    failure.send_modify(|first| _ = first.get_or_insert(reason));
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::future::{pending, ready};

    #[tokio::test]
    async fn a_task_that_ends_or_panics_is_named() {
        let mut tasks = Tasks::default();
        tasks.spawn("timers", ready(()));
        assert_eq!(tasks.failure().await, "the task `timers` has ended");

        let tasks = Tasks::default();
        let mut of_group = tasks.child();
        of_group.spawn_finite("registration", async { panic!("no key") });
        assert_eq!(tasks.failure().await, "the task `registration` has panicked: no key");
    }

    #[tokio::test]
    async fn finished_work_and_a_shutdown_are_no_failures() {
        let mut tasks = Tasks::default();
        tasks.spawn_finite("registration", ready(()));
        tasks.running.join_next().await.unwrap().unwrap();
        tasks.spawn("dispatcher", pending());
        tasks.shutdown().await;
        assert_eq!(tasks.failure().now_or_never(), None);
    }
}
