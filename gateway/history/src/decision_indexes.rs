//! The indexes for decisions at doors, and the conditions that use them.
//!
//! SQLite uses the index of an expression only if a query repeats it exactly, so both are made from the same macros.

use super::audit_fields::{field, field_in_ids, has_field};

/// Includes the notes with which the ready flows end an opening by hand that has, or may have, taken place.
macro_rules! is_decision {
    () => {
        concat!(
            "CASE WHEN action IN ('access.granted', 'access.admitted', 'access.denied', 'access.refused') THEN json_valid(data) ",
            "WHEN action = 'note' AND json_valid(data) THEN ",
            concat!("(", field!("flow"), " GLOB 'spalla/open-door:*' OR ", field!("flow"), " GLOB 'spalla/open-for-responders:*')"),
            concat!(" AND (", field!("text"), " GLOB 'opened *' OR ", field!("text"), " GLOB 'opening not confirmed: *') END"),
        )
    };
}

/// `SITE/`, or `SITE/GROUP` for a repetition.
macro_rules! origin {
    () => {
        concat!("substr(subject, 1, instr(subject, '/')) || coalesce(", field!("decidedBy"), ", '')")
    };
}

/// In Unix milliseconds. The `Z` keeps a text such as `now` from being a time, which an index would refuse.
macro_rules! happened {
    () => {
        concat!(
            "coalesce(CAST(round(1000 * unixepoch(substr(",
            concat!("coalesce(", field!("at"), ", CASE WHEN ", field!("decidedBy"), " IS NOT NULL THEN ", field!("presentedAt"), " END)"),
            ", 1, 23) || 'Z', 'subsec')) AS INTEGER), at)",
        )
    };
}

macro_rules! field_index {
    ($name:literal) => {
        concat!("audit (", field!($name), ") WHERE instr(action, 'access.') = 1 AND ", has_field!($name))
    };
}

/// The records whose field is one of `ids`.
macro_rules! with_field {
    ($name:literal) => {
        concat!("SELECT rowid FROM audit WHERE instr(action, 'access.') = 1 AND ", field_in_ids!($name))
    };
}

/// With its last three columns, `audit_by_origin` answers a count without reading a record.
pub const INDEXES: [(&str, &str); 5] = [
    ("audit_by_origin", concat!("audit (grp, ", origin!(), ", seq, action, subject, ", happened!(), ") WHERE ", is_decision!())),
    ("audit_by_holder", field_index!("holder")),
    ("audit_by_person", field_index!("person")),
    ("audit_by_badge", field_index!("badge")),
    ("audit_by_number", field_index!("numberId")),
];

/// Takes a JSON list, as does the next.
pub const OF_HOLDERS: &str =
    concat!("rowid IN (WITH ids AS (SELECT value FROM json_each(?)) ", with_field!("holder"), " UNION ALL ", with_field!("person"), ")");
pub const OF_BADGES: &str = concat!(
    concat!("rowid IN (WITH ids AS (SELECT value FROM json_each(?)) ", with_field!("badge"), " UNION ALL ", with_field!("numberId")),
    concat!(" UNION ALL SELECT rowid FROM audit WHERE ", field_in_ids!("credentialId"), ")"),
);
pub(crate) use {happened, is_decision, origin};
