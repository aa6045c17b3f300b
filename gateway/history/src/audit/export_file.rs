//! Verifies an exported audit trail: the JSON file of `spalla audit export` or `spalla history export`, one record per line.

use crate::gaps::gap_transfer::check;
use crate::queries::rows::{AuditRow, erased_by};
use serde::Serialize;
use std::io::{BufRead, BufReader};
use std::path::Path;

/// Records that are checked at once.
const PART_LEN: usize = 1_000;

/// A file whose records follow each other without a gap.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ExportedTrail {
    pub group: String,
    pub first: u64,
    pub last: u64,
    /// Hash of the last record.
    pub hash: String,
    /// Hash of the record before the first one, which the previous file ends with.
    pub previous: String,
    /// Records of erased people. Their hashes cover what they contained before, so the file does not prove their content.
    pub erased: usize,
}

/// The error names what is wrong, without the file.
pub fn verify_export(path: &Path) -> Result<ExportedTrail, String> {
    let file = std::fs::File::open(path).map_err(|error| error.to_string())?;
    let mut trail: Option<ExportedTrail> = None;
    let mut part: Vec<AuditRow> = Vec::new();
    let mut is_complete = false;
    for line in BufReader::new(file).lines() {
        let line = line.map_err(|error| error.to_string())?;
        match line.trim_end_matches(',') {
            "" => {}
            "]}" => is_complete = true,
            first if first.starts_with("{\"head\":") => {}
            record => part.push(serde_json::from_str(record).map_err(|error| format!("not an exported audit trail: {error}"))?),
        }
        if part.len() >= PART_LEN {
            append(&mut trail, &mut part)?;
        }
    }
    append(&mut trail, &mut part)?;
    if !is_complete {
        return Err("the file is incomplete".into());
    }
    trail.ok_or_else(|| "the file has no records".into())
}

/// Checks the records of `part` and that they follow the trail.
fn append(trail: &mut Option<ExportedTrail>, part: &mut Vec<AuditRow>) -> Result<(), String> {
    check(part)?;
    let erased = part.iter().filter(|record| erased_by(&record.data).is_some()).count();
    let (Some(first), Some(last)) = (part.first(), part.last()) else { return Ok(()) };
    match trail {
        Some(trail) if first.seq != trail.last + 1 || first.previous != trail.hash => {
            return Err(format!("audit record {} does not follow the one before", first.seq));
        }
        Some(trail) => (trail.last, trail.hash, trail.erased) = (last.seq, last.hash.clone(), trail.erased + erased),
        None => {
            *trail = Some(ExportedTrail {
                group: first.group.to_string(),
                first: first.seq,
                last: last.seq,
                hash: last.hash.clone(),
                previous: first.previous.clone(),
                erased,
            });
        }
    }
    part.clear();
    Ok(())
}
