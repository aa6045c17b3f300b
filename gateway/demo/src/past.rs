//! The clock of a demo with a history. Its gateways are created some days in the past, and do the work of those days while the clock jumps
//! forward, so their records are real. A gateway that has data never runs on this clock, and `spalla run` never does.
//!
//! ```text
//! demo --(standard input: milliseconds behind the present, one line for each jump)--> `spalla demo --new-gateway CONFIG`
//! ```

use anyhow::{Context, Result, ensure};
use spalla_broker::clock;
use std::path::Path;
use std::time::Duration;

/// Lets the clock of this process follow the lines on standard input. `data` is the folder of the gateway that is about to start.
pub fn follow_clock(data: &Path) -> Result<()> {
    require_new(data)?;
    let mut behind = read_jump().context("the demo has not sent the time")?;
    clock::set_behind(behind);
    std::thread::spawn(move || {
        while let Some(next) = read_jump() {
            behind = behind.min(next);
            clock::set_behind(behind);
        }
    });
    Ok(())
}

fn require_new(data: &Path) -> Result<()> {
    ensure!(!data.try_exists()?, "cannot start in the past, because {} exists; start this gateway with `spalla run`", data.display());
    Ok(())
}

fn read_jump() -> Option<Duration> {
    let mut line = String::new();
    std::io::stdin().read_line(&mut line).ok()?;
    line.trim().parse().ok().map(Duration::from_millis)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gateway_with_data_cannot_start_in_the_past() {
        let folder = tempfile::tempdir().unwrap();
        assert!(follow_clock(folder.path()).unwrap_err().to_string().starts_with("cannot start in the past"));
        assert!(require_new(&folder.path().join("data")).is_ok());
    }
}
