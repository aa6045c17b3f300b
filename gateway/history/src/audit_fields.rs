//! Reads the fields of audit records in SQL. An erasure moves them to `$.data`, so no query reads a field in another way.

/// A field of the innermost row of `audit`.
macro_rules! field {
    ($name:literal) => {
        concat!("coalesce(data ->> '", $name, "', data ->> '$.data.", $name, "')")
    };
}

/// The condition of an index on a field. Most records fail it before they are parsed.
macro_rules! has_field {
    ($name:literal) => {
        concat!("instr(data, '\"", $name, "\"') > 0 AND json_valid(data)")
    };
}

/// Whether the field is in the table `ids`. Repeats the expressions of the field's index, as SQLite requires.
macro_rules! field_in_ids {
    ($name:literal) => {
        concat!($crate::audit_fields::has_field!($name), " AND ", $crate::audit_fields::field!($name), " IN ids")
    };
}

pub(crate) use {field, field_in_ids, has_field};
