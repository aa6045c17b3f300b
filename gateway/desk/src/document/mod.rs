//! Reads what a scanner types for a passport, an identity card or a driving licence. The full number, the date of birth and the address never
//! leave this module. A document that can be read is not therefore genuine: anybody can compute check digits.

mod aamva;
mod model;
mod zone;

use jiff::civil::Date;
pub use model::{Document, Kind, ReadError};
pub use spalla_shared::names::DocumentName as Name;

/// Bytes. A PDF417 code holds at most 1,850 letters.
pub const SCAN_LEN_MAX: usize = 4096;

/// `today` decides the century of a year with two digits.
pub fn read(scan: &str, today: Date) -> Result<Document, ReadError> {
    if scan.len() > SCAN_LEN_MAX {
        return Err(ReadError::Unknown);
    }
    // Scanners type small letters while Caps Lock is on.
    let scan = scan.to_uppercase();
    aamva::read(&scan).unwrap_or_else(|| zone::read(&scan, today))
}

#[cfg(test)]
mod tests;
