//! The faults that the start page and the stories cause, by name.

use super::environment::{Environment, SITES};
use crate::terminal::print_event;
use anyhow::{Context, Result, bail};
use serde_json::json;
use spalla_shared::id::DeviceId;

const FORCED_DOOR: &str = "plant/turnstile-1";

/// `fault`: `kill` (the leader), `kill-SITE`, `cut` (the next building), `cut-SITE`, `cloud`, `door` or `restore`.
pub async fn cause(environment: &Environment, fault: &str) -> Result<()> {
    let site_after = |prefix: &str| SITES.iter().position(|site| fault.strip_prefix(prefix) == Some(*site));
    if let Some(site) = site_after("kill-") {
        kill(environment, site).await;
        return Ok(());
    }
    if let Some(site) = site_after("cut-") {
        cut(environment, site);
        return Ok(());
    }
    match fault {
        "kill" => {
            let leader = environment.leader().await.context("No gateway leads right now. Repair everything first.")?;
            kill(environment, leader).await;
        }
        "cut" => {
            let connected = (0..SITES.len()).find(|site| !environment.is_cut_off(*site));
            cut(environment, connected.context("Each building is on its own already.")?);
        }
        "cloud" => {
            environment.cut_cloud();
            print_event("The link to the cloud is cut");
        }
        "door" => {
            let door = environment.devices.get(&DeviceId::new(FORCED_DOOR)).context("The demo has no such door.")?;
            door.event("forced", json!({ "id": format!("forced-{}", jiff::Timestamp::now()) })).await;
            print_event(&format!("{FORCED_DOOR} is forced"));
        }
        "restore" => {
            environment.restore().await?;
            print_event("All gateways and connections are repaired");
        }
        _ => bail!("There is no such fault."),
    }
    Ok(())
}

async fn kill(environment: &Environment, site: usize) {
    environment.gateways.lock().await[site].kill();
    print_event(&format!("The gateway of {} is killed", SITES[site]));
}

fn cut(environment: &Environment, site: usize) {
    environment.cut_site(site);
    print_event(&format!("{} is cut off from the other buildings", SITES[site]));
}
