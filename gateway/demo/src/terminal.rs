//! What a person sees in the terminal: the address of the start page, then one line for each event.

use std::io::{IsTerminal, Write};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

static SHOWS_EVENTS: AtomicBool = AtomicBool::new(false);

/// Prints the address, and opens it on a desktop.
pub fn announce(address: &str) {
    println!("Open {address} in a browser. Press Ctrl-C to end the demo.");
    if std::io::stdout().is_terminal() {
        open_browser(address);
    }
}

pub fn report_ready(address: &str) {
    SHOWS_EVENTS.store(true, Ordering::Relaxed);
    print_event(&format!("The demo is ready at {address}"));
}

/// Prints nothing before [`report_ready`], so the history and the headless demo are silent.
pub fn print_event(text: &str) {
    if SHOWS_EVENTS.load(Ordering::Relaxed) {
        // A program that has read the address may have closed the pipe.
        let _ = writeln!(std::io::stdout(), "{}  {text}", jiff::ZonedDateTime::now().strftime("%H:%M:%S"));
    }
}

fn open_browser(address: &str) {
    let (program, is_desktop) = match std::env::consts::OS {
        "macos" => ("open", true),
        _ => ("xdg-open", std::env::var_os("DISPLAY").is_some() || std::env::var_os("WAYLAND_DISPLAY").is_some()),
    };
    if is_desktop {
        let _ = Command::new(program).arg(address).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
    }
}
