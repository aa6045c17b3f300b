//! What is kept of a scan.

use jiff::civil::Date;
use spalla_shared::names::DocumentName as Name;

const NUMBER_END_LEN: usize = 4;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Document {
    pub kind: Kind,
    /// The issuer, with up to three letters as in passports: `DEU`, `USA`.
    pub country: String,
    /// The last day on which it is valid.
    pub expires: Date,
    /// At most four letters and digits, and never the whole number.
    pub number_end: String,
    pub name: Name,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Passport,
    /// Also a residence permit.
    IdCard,
    DrivingLicence,
}

/// No variant contains a part of the scan, so each can be logged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error("this is not the complete code of a passport, an identity card or a North American driving licence; scan it again")]
    Unknown,
    #[error("a check digit is wrong: the document was misread or altered; scan it again")]
    CheckDigit,
    #[error("the code lacks the name, the number or the date of expiry; check this document by eye")]
    Incomplete,
    #[error("this is a visa; scan the page of the passport that has the photo")]
    Visa,
    #[error("the fields of this code cannot be separated; set the scanner to send line feeds")]
    Separators,
}

impl Kind {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Passport => "passport",
            Self::IdCard => "id-card",
            Self::DrivingLicence => "driving-licence",
        }
    }
}

impl ReadError {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Unknown => "unknown",
            Self::CheckDigit => "check-digit",
            Self::Incomplete => "incomplete",
            Self::Visa => "visa",
            Self::Separators => "separators",
        }
    }
}

impl Document {
    pub(super) fn new(kind: Kind, country: &str, expires: Option<Date>, number: &str, name: Option<Name>) -> Result<Self, ReadError> {
        let number: Vec<char> = number.chars().filter(char::is_ascii_alphanumeric).collect();
        let (expires, name) = expires.zip(name).filter(|_| !number.is_empty()).ok_or(ReadError::Incomplete)?;
        let number_end = number[number.len().saturating_sub(NUMBER_END_LEN).max(1)..].iter().collect();
        Ok(Self { kind, country: country.into(), expires, number_end, name })
    }

    pub fn is_expired(&self, today: Date) -> bool {
        self.expires < today
    }
}
