//! Keeps the list current while no one looks at it, and has its serious problems reported.

use super::gather;
use super::reporting::Reporter;
use crate::api::App;
use crate::effects::work_announcer::WorkAnnouncer;
use spalla_shared::id::{GroupId, NodeId};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// Every page shows a lost or restored contact, so the next check follows it this soon.
const CONTACT_INTERVAL: Duration = Duration::from_millis(500);
/// The size of the history changes slowly, and takes queries to find.
const HISTORY_INTERVAL: Duration = Duration::from_secs(60);

/// Whom this gateway reaches, as far as it knows without asking.
#[derive(PartialEq)]
struct Contacts {
    has_mesh_leader: bool,
    has_site_leader: bool,
    is_cloud_connected: Option<bool>,
    /// Only at the leader.
    silent: BTreeSet<NodeId>,
}

impl Contacts {
    fn of(app: &App) -> Self {
        let site = app.local_group(&GroupId::of_site(&app.config.site));
        Self {
            has_mesh_leader: !app.group.freshness().stale,
            has_site_leader: site.is_ok_and(|group| group.is_loaded() && !group.freshness().stale),
            is_cloud_connected: app.gauges.is_cloud_connected(),
            silent: if app.group.current_leadership().is_self { app.members.silent_gateways() } else { BTreeSet::new() },
        }
    }
}

/// Runs until dropped.
pub async fn watch_problems(app: App, mail: WorkAnnouncer) {
    let app = Arc::new(app);
    if let Some(mesh) = app.members.mesh.upgrade() {
        mesh.register(gather::PREFIX, Arc::new(gather::ProblemService(Arc::downgrade(&app))));
    }
    // A report can wait minutes for a mail server, and pages must not show an old list meanwhile.
    let collected = Notify::new();
    tokio::join!(collect_problems(&app, &collected), report_problems(&app, &collected, mail));
}

async fn report_problems(app: &App, collected: &Notify, mail: WorkAnnouncer) {
    let mut reporter = Reporter::new(mail);
    loop {
        collected.notified().await;
        if let Some(problems) = app.problems.latest() {
            reporter.report(app, &problems).await;
        }
    }
}

async fn collect_problems(app: &App, collected: &Notify) {
    let mut contacts = Contacts::of(app);
    let mut history_due = Instant::now();
    loop {
        let check_due = Instant::now() + CHECK_INTERVAL;
        let mut has_changed = false;
        while !has_changed && Instant::now() < check_due {
            tokio::time::sleep(CONTACT_INTERVAL).await;
            let before = std::mem::replace(&mut contacts, Contacts::of(app));
            has_changed = before != contacts;
        }
        if history_due <= Instant::now() {
            history_due = Instant::now() + HISTORY_INTERVAL;
            if let Ok(stored) = app.history.stored_kinds(app.config.history.clone()).await {
                *app.observations.history.lock() = stored;
            }
        }
        // The list of the leader does not have the change yet.
        if has_changed || gather::copy_from_leader(app).await.is_none() {
            gather::ask_all(app).await;
        }
        collected.notify_one();
    }
}
