//! What decides about a spelling that differs between places.

use crate::time_zone::TimeZoneRules;

/// Returns a number in E.164, given its text and the country of [`Locale`]; `None` if it is no phone number.
pub type PhoneParser = fn(number: &str, country: Option<&str>) -> Option<String>;

static UTC: TimeZoneRules = TimeZoneRules { initial_offset: 0, transitions: Vec::new() };

#[derive(Clone, Copy, Debug)]
pub struct Locale<'a> {
    /// For times without an offset.
    pub zone: &'a TimeZoneRules,
    /// A language tag such as `de` or `en-US`, which decides about `1,234` and `03/04/2027`.
    pub language: Option<&'a str>,
    /// The order in `03/04/2027`, if somebody has chosen it. It overrides that of the language.
    pub month_first: Option<bool>,
    /// For phone numbers without one: a calling code such as `49`, or a region such as `DE`.
    pub country: Option<&'a str>,
    /// Numbering plans change, so `apply` has none, and takes only international numbers.
    pub phone: Option<PhoneParser>,
}

impl<'a> Locale<'a> {
    /// UTC, and only spellings with one meaning.
    pub fn plain() -> Self {
        Self::in_zone(&UTC)
    }

    /// Only spellings with one meaning, and local times of this zone.
    pub fn in_zone(zone: &'a TimeZoneRules) -> Self {
        Self { zone, language: None, month_first: None, country: None, phone: None }
    }

    #[must_use]
    pub fn with_language(self, language: &'a str) -> Self {
        Self { language: Some(language), ..self }
    }

    /// English alone does not tell the order.
    pub(super) fn is_month_first(&self) -> Option<bool> {
        let of_language = match self.language_and_region() {
            ("de", _) | ("en", "GB" | "IE" | "AU" | "NZ" | "IN") => Some(false),
            ("en", "US") => Some(true),
            _ => None,
        };
        self.month_first.or(of_language)
    }

    pub(super) fn decimal_mark(&self) -> Option<char> {
        match self.language_and_region() {
            // Both marks are in use there.
            ("de", "CH" | "LI") | ("en", "ZA") => None,
            ("de", _) => Some(','),
            ("en", _) => Some('.'),
            _ => None,
        }
    }

    pub(super) fn yes_or_no(&self, is_yes: bool) -> &'static str {
        match (self.language_and_region().0, is_yes) {
            ("de", true) => "ja",
            ("de", false) => "nein",
            (_, true) => "yes",
            (_, false) => "no",
        }
    }

    fn language_and_region(&self) -> (&'a str, &'a str) {
        let tag = self.language.unwrap_or_default();
        tag.split_once('-').unwrap_or((tag, ""))
    }
}
