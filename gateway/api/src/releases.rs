//! The oldest release of a gateway that the command line and the control plane work with.

use std::fmt;

pub const OLDEST_SERVED: Release = Release { major: 0, minor: 3 };

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Release {
    major: u32,
    minor: u32,
}

/// Whether a gateway that reports this version is older than [`OLDEST_SERVED`]. False for a text that is no version.
pub fn is_too_old(version: &str) -> bool {
    let mut numbers = version.split('.').map(str::parse);
    match (numbers.next(), numbers.next()) {
        (Some(Ok(major)), Some(Ok(minor))) => Release { major, minor } < OLDEST_SERVED,
        _ => false,
    }
}

impl fmt::Display for Release {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}.{}.0", self.major, self.minor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_as_numbers() {
        for version in ["0.1.0", "0.2.0", "0.2.11"] {
            assert!(is_too_old(version), "{version}");
        }
        for version in ["0.3.0", "0.4.0-dev", "0.10.0", "1.0.0", "", "unknown", env!("CARGO_PKG_VERSION")] {
            assert!(!is_too_old(version), "{version}");
        }
    }
}
