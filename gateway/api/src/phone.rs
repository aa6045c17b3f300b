//! Phone numbers, read by the numbering plans of libphonenumber.
//!
//! Only the data of the crate `phonenumber` is used. Its parser applies the national prefix of the default country to numbers that begin
//! with `+`, and can remove a prefix twice; either makes another number.

use phonenumber::Metadata;
use phonenumber::metadata::DATABASE;

/// Digits with the country. ITU-T E.164 allows no more.
const DIGITS: std::ops::RangeInclusive<usize> = 7..=15;

/// The number in E.164; `None` rather than a guess, which could send a pass to a stranger. `country` completes a number without one: a
/// calling code such as `49`, or a region such as `DE`. The first call loads the plans. For `Locale::phone`: `Field::parse` has
/// already refused letters and extensions.
pub fn to_e164(number: &str, country: Option<&str>) -> Option<String> {
    let digits: String = number.chars().filter(char::is_ascii_digit).collect();
    let found = if number.contains('+') { with_country(&digits) } else { dialled(&digits, country.and_then(Country::named)) };
    found.filter(|found| DIGITS.contains(&found.len())).map(|found| format!("+{found}"))
}

/// The regions that share a calling code, the main one first.
struct Country {
    code: u16,
    plans: Vec<&'static Metadata>,
}

/// Digits that begin with a calling code, which a national prefix may follow.
fn with_country(digits: &str) -> Option<String> {
    if digits.starts_with('0') {
        return None;
    }
    let split = |len: usize| {
        let (code, rest) = digits.split_at_checked(len)?;
        Some((Country::of(code.parse().ok()?)?, rest))
    };
    let (country, rest) = (1..=3).find_map(split)?;
    let stripped = country.without_prefix(rest);
    let candidates = || [Some(rest), stripped.as_deref()].into_iter().flatten();
    let national = candidates().find(|number| country.has(number)).or_else(|| candidates().find(|number| country.could_have(number)))?;
    Some(country.complete(national))
}

/// Digits as somebody in `home` dials them.
fn dialled(digits: &str, home: Option<Country>) -> Option<String> {
    let after_zeros = || with_country(digits.strip_prefix("00")?);
    let Some(home) = home else { return after_zeros() };
    let exit = home.plans.first()?.international_prefix().and_then(|prefix| prefix.find(digits));
    if let Some(exit) = exit.filter(|exit| exit.start() == 0) {
        return with_country(&digits[exit.end()..]);
    }
    if digits.starts_with("00") {
        return after_zeros();
    }
    // Without its prefix, a fixed line looks like a local number, or like a foreign one that has lost its `+`.
    let is_whole = |number: &&str| home.has_mobile(number) || (home.national_prefix().is_none() && home.has(number));
    let stripped = home.without_prefix(digits);
    let after_code = digits.strip_prefix(&home.code.to_string());
    if let Some(national) = stripped.as_deref().filter(|national| home.has(national)).or(Some(digits).filter(is_whole)) {
        let has_second_meaning = after_code.is_some_and(|other| other != national && home.has(other));
        return (!has_second_meaning).then(|| home.complete(national));
    }
    let national = after_code.filter(is_whole).or(stripped.as_deref().filter(|national| home.could_have(national)))?;
    Some(home.complete(national))
}

impl Country {
    fn of(code: u16) -> Option<Self> {
        Some(Self { code, plans: DATABASE.by_code(&code)? })
    }

    fn named(name: &str) -> Option<Self> {
        let name = name.trim().trim_start_matches(['+', '0']);
        Self::of(name.parse().ok().or_else(|| DATABASE.by_id(&name.to_ascii_uppercase()).map(Metadata::country_code))?)
    }

    fn national_prefix(&self) -> Option<&str> {
        self.plans.first()?.national_prefix()
    }

    /// The national number without what is dialled only inside the country. `None`: the digits have no such prefix.
    fn without_prefix(&self, digits: &str) -> Option<String> {
        let plan = self.plans.first()?;
        let Some(pattern) = plan.national_prefix_for_parsing() else {
            return digits.strip_prefix(plan.national_prefix()?).map(str::to_owned);
        };
        let groups = pattern.captures(digits)?;
        let prefix = groups.get(0).filter(|prefix| prefix.start() == 0)?;
        match plan.national_prefix_transform_rule() {
            Some(rule) if groups.get(groups.len() - 1).is_some() => Some(pattern.replace(digits, rule).into_owned()),
            _ => Some(digits[prefix.end()..].to_owned()),
        }
    }

    fn has_mobile(&self, national: &str) -> bool {
        self.plans.iter().filter_map(|plan| plan.descriptors().mobile()).any(|range| range.is_match(national))
    }

    /// Whether the number lies in a range that is in use.
    fn has(&self, national: &str) -> bool {
        self.plans.iter().map(|plan| plan.descriptors()).any(|all| {
            let services = [all.toll_free(), all.premium_rate(), all.shared_cost(), all.personal_number(), all.pager(), all.uan()];
            [all.mobile(), all.fixed_line(), all.voip()].into_iter().chain(services).flatten().any(|range| range.is_match(national))
        })
    }

    /// Ranges are opened after a release, so the right length is enough for digits that need no interpretation.
    fn could_have(&self, national: &str) -> bool {
        let has_prefix = national.starts_with('0') || self.national_prefix().is_some_and(|prefix| national.starts_with(prefix));
        let ranges = self.plans.iter().flat_map(|plan| [plan.descriptors().mobile(), plan.descriptors().fixed_line()]).flatten();
        !has_prefix && ranges.flat_map(|range| range.possible_length()).any(|len| usize::from(*len) == national.len())
    }

    fn complete(&self, national: &str) -> String {
        format!("{}{national}", self.code)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_is_completed_but_never_guessed() {
        for (number, country, expected) in [
            ("+49 (0) 151 / 123-45678", None, Some("+4915112345678")),
            ("+49 0151 23456789", Some("49"), Some("+4915123456789")),
            ("+44 07911 123456", Some("49"), Some("+447911123456")),
            ("+39 (06) 1234 5678", Some("49"), Some("+390612345678")),
            ("+7 800 123 45 67", Some("7"), Some("+78001234567")),
            ("+81 90 1234 5678", Some("1"), Some("+819012345678")),
            ("+55 (011) 98765-4321", None, Some("+5511987654321")),
            ("0044 7700 900123", Some("49"), Some("+447700900123")),
            ("0049 151 23456789", None, Some("+4915123456789")),
            ("0011 49 151 23456789", Some("61"), Some("+4915123456789")),
            ("011 49 151 23456789", Some("1"), Some("+4915123456789")),
            ("0151 12345678", Some("+49"), Some("+4915112345678")),
            ("49 151 12345678", Some("de"), Some("+4915112345678")),
            ("06 20 123 4567", Some("36"), Some("+36201234567")),
            ("06 5685 1242", Some("39"), Some("+390656851242")),
            ("8 800 123 45 67", Some("7"), Some("+78001234567")),
            ("011 15-2345-6789", Some("54"), Some("+5491123456789")),
            ("139 1234 5678", Some("86"), Some("+8613912345678")),
            ("(212) 555-0123", Some("1"), Some("+12125550123")),
            ("1-212-555-0123", Some("1"), Some("+12125550123")),
            ("91234 56789", Some("91"), Some("+919123456789")),
            ("(11) 98765-4321", Some("+55"), Some("+5511987654321")),
            ("0151 12345678", None, None),
            ("0011 49 151 23456789", None, None),
            ("447700900123", Some("49"), None),
            ("23456789", Some("49"), None),
            ("+1 555 0100", None, None),
            ("+999 123456789", None, None),
            ("951234567", Some("95"), None),
            ("4711", Some("49"), None),
        ] {
            assert_eq!(to_e164(number, country).as_deref(), expected, "{number}");
        }
    }

    /// The examples are libphonenumber's own.
    #[test]
    fn the_example_of_each_region_is_read_in_every_form_or_refused() {
        let mut count = 0;
        for plan in DATABASE.iter() {
            let (code, prefix) = (plan.country_code().to_string(), plan.national_prefix().unwrap_or_default());
            for example in [plan.descriptors().mobile(), plan.descriptors().fixed_line()].into_iter().filter_map(|range| range?.example()) {
                let right = format!("+{code}{example}");
                for country in [None, Some("1"), Some("7"), Some("49"), Some(&*code)] {
                    assert_eq!(to_e164(&right, country).as_ref(), Some(&right), "{} in {country:?}", plan.id());
                }
                for typed in [format!("{prefix}{example}"), format!("+{code} {prefix}{example}"), format!("{code}{example}")] {
                    let read = to_e164(&typed, Some(&code));
                    assert!(read.as_ref().is_none_or(|read| *read == right), "{}: {typed} is not {read:?}", plan.id());
                }
                count += 1;
            }
        }
        assert!(count > 400, "{count}");
    }
}
