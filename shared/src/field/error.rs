//! Why a field refuses a value. An error never repeats the value, which may be personal data.

use super::{FILE_LEN_MAX, ROW_COUNT_MAX, TEXT_LEN_MAX};
use std::fmt;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldError {
    /// The name of the field; for a cell of rows `lines/0/weight`; empty for the form as a whole.
    pub field: Arc<str>,
    pub reason: Reason,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Reason {
    #[error("the values are not an object; send a value for each name, as {{\"weight\": 12}}")]
    NotFields,
    /// With the names that exist.
    #[error("there is no such field; the fields are: {}", .0.join(", "))]
    Unknown(Vec<Arc<str>>),
    #[error("it is required; fill it in")]
    Required,
    #[error("this is not text, or it has control characters; type it again")]
    NotText,
    #[error("the text is too long; shorten it to {TEXT_LEN_MAX} characters")]
    TooLong,
    #[error("this is neither yes nor no; write yes or no")]
    NotYesNo,
    #[error("this is none of the choices; choose one of: {}", .0.join(", "))]
    NotChoice(Vec<Arc<str>>),
    #[error("this is not a number of at most 15 digits; write it as 1234.5")]
    NotNumber,
    #[error("the mark can separate thousands or decimals; write it as 1234 or as 1.2340")]
    AmbiguousNumber,
    /// With the unit of the field.
    #[error("this is not a number of {0}; convert it, and write it as 1234.5 {0}")]
    OtherUnit(Arc<str>),
    #[error("this is not a day; write it with its year, as 2027-03-31")]
    NotDay,
    #[error("either number can be the month; write the day as 2027-03-31")]
    AmbiguousDay,
    #[error("this is not a day with a time; write it as 2027-03-31 14:30")]
    NotTime,
    #[error("clocks change then, so this time occurs twice or never; add its offset, as 2027-10-31 02:30+02:00")]
    ClockChange,
    #[error("this is not a period; give its beginning and its end, as 2027-03-31 08:00 - 12:00")]
    NotPeriod,
    #[error("the period does not end after it begins; correct one of the times")]
    Backwards,
    #[error("this is not a number plate; write one plate with 2 to 16 letters and digits, as MU-L 305")]
    NotPlate,
    #[error("this is not a phone number; write it with its country, as +49 151 23456789")]
    NotPhone,
    #[error("this is not an e-mail address; write one address, as anna@example.com")]
    NotEmail,
    #[error("this does not name exactly one person; give their id or e-mail address")]
    NotPerson,
    #[error("there is no such device; give its id, as hq/front-door")]
    NotDevice,
    #[error("there is no such entry; give its id")]
    NotEntry,
    #[error("this is not an uploaded file; upload it again, with at most {} MiB", FILE_LEN_MAX >> 20)]
    NotFile,
    #[error("this is not a picture; upload a JPEG, PNG or WebP file")]
    NotPicture,
    #[error("these are not rows; send a list with an object for each row")]
    NotRows,
    #[error("there are too many rows; enter at most {ROW_COUNT_MAX}")]
    TooManyRows,
}

impl Reason {
    /// Pages show the text `field-CODE`.
    pub fn code(&self) -> &'static str {
        match self {
            Self::NotFields => "not-fields",
            Self::Unknown(_) => "unknown",
            Self::Required => "required",
            Self::NotText => "not-text",
            Self::TooLong => "too-long",
            Self::NotYesNo => "not-yes-no",
            Self::NotChoice(_) => "not-choice",
            Self::NotNumber => "not-number",
            Self::AmbiguousNumber => "ambiguous-number",
            Self::OtherUnit(_) => "other-unit",
            Self::NotDay => "not-day",
            Self::AmbiguousDay => "ambiguous-day",
            Self::NotTime => "not-time",
            Self::ClockChange => "clock-change",
            Self::NotPeriod => "not-period",
            Self::Backwards => "backwards",
            Self::NotPlate => "not-plate",
            Self::NotPhone => "not-phone",
            Self::NotEmail => "not-email",
            Self::NotPerson => "not-person",
            Self::NotDevice => "not-device",
            Self::NotEntry => "not-entry",
            Self::NotFile => "not-file",
            Self::NotPicture => "not-picture",
            Self::NotRows => "not-rows",
            Self::TooManyRows => "too-many-rows",
        }
    }
}

impl fmt::Display for FieldError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.field.is_empty() { write!(f, "{}", self.reason) } else { write!(f, "field `{}`: {}", self.field, self.reason) }
    }
}

impl std::error::Error for FieldError {}
