//! The least time from a card to its door that this machine allows.
//!
//! ```text
//! reader -> mosquitto -> relay: two appends, each with an fsync -> mosquitto -> door
//! ```

use super::find_program;
use crate::device::{Device, Login};
use crate::stats::LatencySummary;
use anyhow::{Context, Result};
use spalla_broker::client::Version;
use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::time::{Duration, Instant};
use tokio::process::{Child, Command};

pub const CARD_INTERVAL: Duration = Duration::from_millis(10);
const CARDS: usize = 1_000;
/// About the size of an opening command.
const PAYLOAD: &[u8] = &[b'x'; 200];

pub async fn measure() -> Result<LatencySummary> {
    eprintln!("measuring the floor with mosquitto");
    // On the same disk as the folders of the gateways.
    let folder = tempfile::tempdir()?;
    let port = spalla_demo::ports::free_block(1)?;
    let _broker = start_mosquitto(folder.path(), port)?;
    let (reader, mut relay, mut door) = (connect("reader", port).await, connect("relay", port).await, connect("door", port).await);
    let mut log = File::create(folder.path().join("log"))?;
    let mut times = Vec::new();
    for _ in 0..CARDS {
        tokio::time::sleep(CARD_INTERVAL).await;
        let first_hop = hop(&reader, &mut relay).await;
        let began = Instant::now();
        for _ in 0..2 {
            log.write_all(PAYLOAD)?;
            log.sync_data()?;
        }
        let on_disk = began.elapsed();
        times.push(first_hop + on_disk + hop(&relay, &mut door).await);
    }
    Ok(LatencySummary::of(times))
}

fn start_mosquitto(folder: &Path, port: u16) -> Result<Child> {
    let settings = folder.join("mosquitto.conf");
    std::fs::write(&settings, format!("listener {port} 127.0.0.1\nallow_anonymous true\nlog_type error\nset_tcp_nodelay true\n"))?;
    let program = find_program("mosquitto").context("mosquitto is not installed")?;
    Command::new(program).arg("-c").arg(settings).kill_on_drop(true).spawn().context("cannot start mosquitto")
}

async fn connect(name: &str, port: u16) -> Device {
    let device = Device::connect(&Login { id: format!("floor/{name}"), password: "unused".into(), port }, Version::V5).await;
    device.subscribe_to_commands().await.expect("the subscription is granted");
    device
}

/// The time until `to` has received a message; the acknowledgement for `from` does not count.
async fn hop(from: &Device, to: &mut Device) -> Duration {
    let (topic, began) = (to.login.command_topic(), Instant::now());
    let received = async {
        to.next_message().await;
        began.elapsed()
    };
    let (published, time) = tokio::join!(from.publish(&topic, PAYLOAD, false), received);
    published.expect("mosquitto accepts the message");
    time
}
