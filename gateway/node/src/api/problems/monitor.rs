//! Keeps the list current while no one looks at it.

use super::gather;
use crate::api::App;
use std::sync::Arc;
use std::time::Duration;

const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// Runs until dropped.
pub async fn watch_problems(app: App) {
    let app = Arc::new(app);
    if let Some(mesh) = app.members.mesh.upgrade() {
        mesh.register(gather::PREFIX, Arc::new(gather::ProblemService(Arc::downgrade(&app))));
    }
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let other_leader = app.group.freshness().current_leader().filter(|leader| *leader != app.config.node);
        if let Some(leader) = other_leader
            && gather::copy_from(&app, leader).await
        {
            continue;
        }
        gather::ask_all(&app).await;
    }
}
