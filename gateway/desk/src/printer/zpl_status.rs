//! What a ZPL printer reports about itself, by Zebra's programming guide. It takes two queries: a printer does not reply to `~HS` while
//! labels or ribbon are out, the head is open or too hot, or the rewinder is full; and only `~HS` counts the jobs that wait.

use super::job::PrintError;

pub(super) const QUERY: &[u8] = b"~HQES\r\n~HS\r\n";
const STX: char = '\u{2}';
const ETX: char = '\u{3}';
/// Among the errors of `~HQES`: no labels, no ribbon.
const EMPTY: u32 = 0b11;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Status {
    /// Nothing that either query asks for.
    Unknown,
    /// It reports no error, and yet has not replied to `~HS`.
    Incomplete,
    Failed(PrintError),
    HasJobs,
    Idle,
}

impl Status {
    pub fn read(reply: &[u8]) -> Self {
        let reply = String::from_utf8_lossy(reply);
        let frames: Vec<&str> = reply.split(STX).skip(1).filter_map(|frame| Some(frame.split_once(ETX)?.0)).collect();
        let has_errors = match frames.iter().find_map(|frame| errors(frame)) {
            Some((_, bits)) if bits & EMPTY != 0 => return Self::Failed(PrintError::Empty),
            errors => errors.map(|(flag, _)| flag),
        };
        if has_errors == Some(true) {
            return Self::Failed(PrintError::Stopped);
        }
        let Some((first, second)) = flags::<12>(&frames).zip(flags::<11>(&frames)) else {
            return if has_errors.is_some() { Self::Incomplete } else { Self::Unknown };
        };
        let [_, no_labels, is_paused, _, has_formats, is_full, is_diagnostic, is_receiving, _, _, _, is_too_hot] = first;
        let [_, _, is_open, no_ribbon, uses_ribbon, _, _, _, has_labels_left, _, _] = second;
        if no_labels || (no_ribbon && uses_ribbon) {
            Self::Failed(PrintError::Empty)
        } else if is_paused || is_open || is_diagnostic || is_too_hot {
            Self::Failed(PrintError::Stopped)
        } else if has_formats || is_full || is_receiving || has_labels_left {
            Self::HasJobs
        } else {
            Self::Idle
        }
    }
}

/// `ERRORS: 1 00000000 00000005`: whether there are any, and the low bits.
fn errors(frame: &str) -> Option<(bool, u32)> {
    let mut words = frame.split_once("ERRORS:")?.1.split_whitespace();
    Some((words.next()? == "1", u32::from_str_radix(words.nth(1)?, 16).ok()?))
}

/// Which fields are not zero, in the list of `~HS` that has so many.
fn flags<const N: usize>(frames: &[&str]) -> Option<[bool; N]> {
    let is_set = |field: &str| field.contains(|digit: char| ('1'..='9').contains(&digit));
    frames.iter().find_map(|frame| frame.split(',').map(is_set).collect::<Vec<_>>().try_into().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_error_bit_stops_a_badge_and_no_warning_does() {
        let reply = |errors: u32, warnings: u32| {
            let line = |bits: u32| format!("{} 00000000 {bits:08X}", u8::from(bits != 0));
            Status::read(
                format!("\x02\r\n PRINTER STATUS\r\n ERRORS: {}\r\n WARNINGS: {}\r\n\x03", line(errors), line(warnings)).as_bytes(),
            )
        };
        for bit in 0..32 {
            assert_eq!(reply(1 << bit, 0), Status::Failed(if bit < 2 { PrintError::Empty } else { PrintError::Stopped }), "{bit}");
            assert_eq!(reply(0, 1 << bit), Status::Incomplete, "{bit}");
        }
    }

    #[test]
    fn every_field_of_the_host_status_has_its_meaning() {
        let status = |set: usize| {
            let fields: Vec<&str> = (0..23).map(|field| if field == set || field == 16 { "1" } else { "0" }).collect();
            match Status::read(format!("\x02{}\x03\r\n\x02{}\x03\r\n", fields[..12].join(","), fields[12..].join(",")).as_bytes()) {
                Status::Idle => '.',
                Status::HasJobs => 'j',
                Status::Failed(PrintError::Empty) => 'e',
                Status::Failed(_) => 's',
                Status::Unknown | Status::Incomplete => '?',
            }
        };
        assert_eq!((0..23).map(status).collect::<String>(), ".es.jjsj...s..se....j..");
    }
}
