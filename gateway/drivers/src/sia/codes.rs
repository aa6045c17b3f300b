//! The events in the data of a frame: SIA (`Nri1/BA7/BA8`) or Contact ID (`1130 01 007`). Names that a panel sends are left out.

use spalla_shared::value::Value;

const CODES_MAX: usize = 32;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Code {
    /// Two letters, or the qualifier and three digits.
    pub code: String,
    /// For arming and disarming, most panels put the user here.
    zone: Option<u32>,
    area: Option<u32>,
    user: Option<u32>,
    /// The panel has reported it before.
    pub is_old: bool,
}

impl Code {
    /// The code under which tables have it. In Contact ID, the qualifier 6 repeats a condition that began with 1 and still lasts.
    pub fn listed_as(&self) -> String {
        self.code.strip_prefix('6').map_or_else(|| self.code.clone(), |event| format!("1{event}"))
    }

    pub fn data(&self) -> Value {
        let numbers = [("zone", self.zone), ("area", self.area), ("user", self.user)];
        let numbers = numbers.into_iter().filter_map(|(name, number)| Some((name, Value::from(number?))));
        Value::object(numbers.chain([("code", Value::from(&*self.code))]))
    }
}

/// `None`: the data is not understood, and must not be acknowledged.
pub(super) fn read(kind: &str, data: &str) -> Option<Vec<Code>> {
    match kind {
        "NULL" => Some(Vec::new()),
        "ADM-CID" => contact_id(data).map(|code| vec![code]),
        "SIA-DCS" => Some(sia(data)).filter(|codes| (1..=CODES_MAX).contains(&codes.len())),
        _ => None,
    }
}

fn contact_id(data: &str) -> Option<Code> {
    let digits = Some(data.replace(' ', "")).filter(|digits| digits.len() >= 9 && digits.bytes().all(|digit| digit.is_ascii_hexdigit()))?;
    let (area, zone) = (digits[4..6].parse().ok(), digits[6..].parse().ok());
    Some(Code { code: digits[..4].into(), zone, area, user: None, is_old: digits.starts_with('6') })
}

fn sia(data: &str) -> Vec<Code> {
    // A name such as `^BAR/FACTORY^` must not be read as codes.
    let without_names: String = data.split('^').step_by(2).collect();
    let without_texts: String = without_names.split(['"', '\'']).step_by(2).collect();
    let mut codes = Vec::new();
    for block in without_texts.split('|').filter(|block| block.starts_with(['N', 'O'])) {
        let mut context = Code { is_old: block.starts_with('O'), ..Code::default() };
        for mut part in block[1..].split('/') {
            while let Some((name, rest)) =
                part.split_at_checked(2).filter(|(name, _)| name.bytes().all(|letter| letter.is_ascii_alphabetic()))
            {
                part = rest.trim_start_matches(|letter: char| letter.is_ascii_digit() || ":-".contains(letter));
                let number = rest[..rest.len() - part.len()].parse().ok();
                match name {
                    "ri" => context.area = number,
                    "id" => context.user = number,
                    _ if name.bytes().all(|letter| letter.is_ascii_uppercase()) => {
                        codes.push(Code { code: name.into(), zone: number, ..context.clone() });
                        break;
                    }
                    _ => {}
                }
            }
        }
    }
    codes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_alarm_that_still_lasts_counts_as_that_alarm() {
        let listed = ["6130 01 007", "1130 01 007", "3130 01 007"].map(|data| read("ADM-CID", data).unwrap()[0].listed_as());
        assert_eq!(listed, ["1130", "1130", "3130"]);
    }

    #[test]
    fn each_code_is_found_with_its_area_and_names_are_no_codes() {
        for (kind, data, expected) in [
            ("SIA-DCS", "Nri01/BA026/ri2/TA3", r#"[{"code":"BA","area":1,"zone":26},{"code":"TA","area":2,"zone":3}]"#),
            ("SIA-DCS", "Npi0/AT", r#"[{"code":"AT"}]"#),
            ("SIA-DCS", "Nri1^BAR/FACTORY^id7ti12:30CL7|ABAR/FA", r#"[{"code":"CL","area":1,"user":7,"zone":7}]"#),
            ("SIA-DCS", "NBR1FA*\"Tür/FA\"NM", r#"[{"code":"BR","zone":1}]"#),
            ("ADM-CID", "1130 02 007", r#"[{"code":"1130","area":2,"zone":7}]"#),
            ("NULL", "", "[]"),
            ("SIA-DCS", "Nri1", "null"),
            ("ADM-CID", "1130", "null"),
            ("ADM-42E", "12", "null"),
        ] {
            let found = read(kind, data).map(|codes| Value::array(codes.iter().map(Code::data).collect())).unwrap_or_default();
            assert_eq!(found, Value::from_json(expected).unwrap(), "{data}");
        }
    }
}
