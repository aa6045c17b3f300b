//! Checks of the parsers at the front desk for arbitrary bytes; a violation panics.

use spalla_desk::{document, printer};

/// Reading always returns. What is kept of a document is short, and its name matches itself and no longer one.
pub fn run(data: &[u8]) {
    assert!(printer::zpl_status::Status::read(data) == printer::zpl_status::Status::Unknown || data.contains(&3));
    let text = String::from_utf8_lossy(data);
    let Ok(read) = document::read(&text, "2027-03-01".parse().expect("a date")) else { return };
    assert!(read.number_end.len() <= 4 && read.country.len() <= 3);
    assert!(read.name.matches(&read.name.to_string()));
    assert!(!read.name.matches(&format!("{} {}", read.name, "X".repeat(read.name.to_string().len() + 1))));
    // Any text can be the name in an invitation.
    read.name.matches(&text);
}
