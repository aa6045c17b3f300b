//! The indexes for decisions at doors, and the conditions that use them.
//!
//! SQLite uses the index of an expression only if a query repeats it exactly, so both are made from the same macros.

/// Includes the notes with which the ready flows end an opening by hand that has, or may have, taken place.
macro_rules! is_decision {
    () => {
        "CASE WHEN action IN ('access.granted', 'access.admitted', 'access.denied', 'access.refused') THEN json_valid(data) \
         WHEN action = 'note' AND json_valid(data) THEN \
         (data ->> 'flow' GLOB 'spalla/open-door:*' OR data ->> 'flow' GLOB 'spalla/open-for-responders:*') \
         AND (data ->> 'text' GLOB 'opened *' OR data ->> 'text' GLOB 'opening not confirmed: *') END"
    };
}

/// `SITE/`, or `SITE/GROUP` for a repetition. An erasure moves the fields of a record into `data`.
macro_rules! origin {
    () => {
        "substr(subject, 1, instr(subject, '/')) || coalesce(data ->> 'decidedBy', data ->> '$.data.decidedBy', '')"
    };
}

/// In Unix milliseconds. The `Z` keeps a text such as `now` from being a time, which an index would refuse.
macro_rules! happened {
    () => {
        "coalesce(CAST(round(1000 * unixepoch(substr(\
         coalesce(data ->> 'at', CASE WHEN data ->> 'decidedBy' IS NOT NULL THEN data ->> 'presentedAt' END), 1, 23) || 'Z', 'subsec')) \
         AS INTEGER), at)"
    };
}

macro_rules! has_field {
    ($field:literal) => {
        concat!("instr(action, 'access.') = 1 AND instr(data, '\"", $field, "\"') > 0 AND json_valid(data)")
    };
}

macro_rules! field_index {
    ($name:literal, $field:literal) => {
        concat!("CREATE INDEX IF NOT EXISTS ", $name, " ON audit (data ->> '", $field, "') WHERE ", has_field!($field), ";")
    };
}

/// The records whose field is one of `ids`.
macro_rules! with_field {
    ($field:literal) => {
        concat!("SELECT rowid FROM audit WHERE ", has_field!($field), " AND data ->> '", $field, "' IN ids")
    };
}

/// With its last three columns, `audit_by_origin` answers a count without reading a record.
pub const INDEXES: &str = concat!(
    concat!("CREATE INDEX IF NOT EXISTS audit_by_origin ON audit (grp, ", origin!(), ", seq, action, subject, ", happened!(), ")"),
    concat!(" WHERE ", is_decision!(), ";"),
    field_index!("audit_by_holder", "holder"),
    field_index!("audit_by_person", "person"),
    field_index!("audit_by_badge", "badge"),
    field_index!("audit_by_number", "numberId"),
);

/// Takes a JSON list, as does the next.
pub const OF_HOLDERS: &str =
    concat!("rowid IN (WITH ids AS (SELECT value FROM json_each(?)) ", with_field!("holder"), " UNION ALL ", with_field!("person"), ")");
pub const OF_BADGES: &str = concat!(
    concat!("rowid IN (WITH ids AS (SELECT value FROM json_each(?)) ", with_field!("badge"), " UNION ALL ", with_field!("numberId")),
    " UNION ALL SELECT rowid FROM audit WHERE instr(data, '\"credentialId\"') > 0 AND json_valid(data) AND data ->> 'credentialId' IN ids)"
);
pub(crate) use {happened, is_decision, origin};
