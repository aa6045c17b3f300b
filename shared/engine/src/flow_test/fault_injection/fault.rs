//! The fault of a run. Its text form (`fail:3`) selects the run on the command line.

use std::fmt;
use std::str::FromStr;

/// Effects and steps are numbered from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// The baseline run.
    None,
    /// Every response, attempt and event is delivered twice.
    Duplicate,
    /// The n-th effect fails.
    Fail(usize),
    /// The outcome of the n-th effect is unknown.
    Unknown(usize),
    /// The n-th effect never completes.
    NoResponse(usize),
    /// All instances are cancelled before the n-th step.
    Cancel(usize),
    /// All instances are suspended before the n-th step and resumed after it.
    Suspend(usize),
    /// Before every log entry, a replica that was restored from a snapshot takes over.
    Failover,
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::None => f.write_str("none"),
            Self::Duplicate => f.write_str("duplicate"),
            Self::Failover => f.write_str("failover"),
            Self::Fail(at) => write!(f, "fail:{at}"),
            Self::Unknown(at) => write!(f, "unknown:{at}"),
            Self::NoResponse(at) => write!(f, "no-response:{at}"),
            Self::Cancel(at) => write!(f, "cancel:{at}"),
            Self::Suspend(at) => write!(f, "suspend:{at}"),
        }
    }
}

impl FromStr for Fault {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let error = || {
            format!(
                "unknown fault `{text}`; use `none`, `duplicate` or `failover`, or `fail`, `unknown`, `no-response`, `cancel` or `suspend` with a \
                 number, e.g. `fail:3`"
            )
        };
        let (name, at) = text.split_once(':').map_or((text, None), |(name, at)| (name, Some(at)));
        let at = at.map(str::parse::<usize>).transpose().map_err(|_| error())?;
        match (name, at) {
            ("none", None) => Ok(Self::None),
            ("duplicate", None) => Ok(Self::Duplicate),
            ("failover", None) => Ok(Self::Failover),
            ("fail", Some(at)) => Ok(Self::Fail(at)),
            ("unknown", Some(at)) => Ok(Self::Unknown(at)),
            ("no-response", Some(at)) => Ok(Self::NoResponse(at)),
            ("cancel", Some(at)) => Ok(Self::Cancel(at)),
            ("suspend", Some(at)) => Ok(Self::Suspend(at)),
            _ => Err(error()),
        }
    }
}
