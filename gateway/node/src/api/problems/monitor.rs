//! Keeps the list current while no one looks at it, and has its serious problems reported.

use super::gather;
use super::reporting::Reporter;
use crate::api::App;
use crate::effects::work_item_mail::WorkItemMail;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// The size of the history changes slowly, and takes queries to find.
const CHECKS_PER_HISTORY_CHECK: u64 = 12;

/// Runs until dropped.
pub async fn watch_problems(app: App, mail: WorkItemMail) {
    let app = Arc::new(app);
    if let Some(mesh) = app.members.mesh.upgrade() {
        mesh.register(gather::PREFIX, Arc::new(gather::ProblemService(Arc::downgrade(&app))));
    }
    let mut reporter = Reporter::new(mail);
    for check in 0..u64::MAX {
        tokio::time::sleep(CHECK_INTERVAL).await;
        if check.is_multiple_of(CHECKS_PER_HISTORY_CHECK)
            && let Ok(stored) = app.history.status(app.config.history.clone()).await
        {
            app.observations.needs_export.store(stored.kinds.iter().any(|kind| kind.needs_export), Ordering::Relaxed);
        }
        let problems = match gather::copy_from_leader(&app).await {
            Some(problems) => problems,
            None => gather::ask_all(&app).await,
        };
        reporter.report(&app, &problems).await;
    }
}
