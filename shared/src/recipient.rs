//! The texts with which flows and resources name whom they ask or notify.

/// Followed by a role: those of its holders who are on duty.
pub const DUTY: &str = "duty:";
/// Followed by a phone number or an e-mail address: somebody without an account, who gets a link.
pub const LINK: &str = "link:";
const ADDRESS_LEN_MAX: usize = 254;

/// Checks that `to` is `user:ID`, `role:NAME` or `duty:NAME`. The error continues a sentence that names the key.
pub fn check(to: &str) -> Result<(), String> {
    match to.split_once(':') {
        Some(("user" | "role" | "duty", name)) if !name.is_empty() => Ok(()),
        _ => Err("must be `user:<id>`, `role:<name>` or `duty:<role>`".into()),
    }
}

/// The role in `role:NAME` and `duty:NAME`.
pub fn role_of(to: &str) -> Option<&str> {
    to.strip_prefix("role:").or_else(|| to.strip_prefix(DUTY))
}

/// Whether the text after [`LINK`] is written like one phone number or one e-mail address.
pub fn is_address(text: &str) -> bool {
    let is_separator = |sign: char| sign.is_whitespace() || sign.is_control() || "@,;:<>".contains(sign);
    let is_email = text.split_once('@').is_some_and(|(name, domain)| {
        let is_word = |part: &str| !part.is_empty() && !part.contains(is_separator);
        is_word(name) && is_word(domain)
    });
    let digits = text.chars().filter(char::is_ascii_digit).count();
    let is_phone = (6..=17).contains(&digits) && text.chars().all(|sign| sign.is_ascii_digit() || "+ -/().".contains(sign));
    text.len() <= ADDRESS_LEN_MAX && (is_email || is_phone)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_goes_to_one_address_and_never_to_an_audience() {
        for address in ["+49 151 12345678", "0151/1234-5678", "driver@example.com"] {
            assert!(is_address(address), "{address}");
        }
        for other in ["", "null", "all", "role:guard", "role:guard@hq", "site:hq", "a@b.c,d@e.f", "a@b.c\nBcc: d", "112"] {
            assert!(!is_address(other), "{other}");
        }
    }
}
