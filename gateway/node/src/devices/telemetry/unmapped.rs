//! The codes and topics of one device that have no meaning yet.

use spalla_api::devices::states::UnmappedCode;
use spalla_shared::time::Timestamp;
use std::collections::VecDeque;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

/// A device that invents codes must not exhaust memory. The one that was not reported for the longest time makes room.
const CODES_MAX: usize = 32;
/// Characters. `treat_as` takes no longer code.
const CODE_LEN_MAX: usize = 256;
/// Access systems are asked for the last two minutes again and again.
const IDS_MAX: usize = 256;

#[derive(Default)]
pub(super) struct Unmapped {
    /// The newest first.
    codes: VecDeque<UnmappedCode>,
    /// Hashes of the ids of the newest reports.
    ids: VecDeque<u64>,
}

impl Unmapped {
    /// A report with an `id` counts once.
    pub fn count(&mut self, code: &str, id: Option<&str>, at: Timestamp) {
        if let Some(id) = id {
            let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(id);
            if self.ids.contains(&hash) {
                return;
            }
            self.ids.truncate(IDS_MAX - 1);
            self.ids.push_front(hash);
        }
        let code: String = code.chars().filter(|letter| !letter.is_control()).take(CODE_LEN_MAX).collect();
        let known = self.codes.iter().position(|known| known.code == code).and_then(|index| self.codes.remove(index));
        self.codes.truncate(CODES_MAX - 1);
        self.codes.push_front(UnmappedCode { code, count: known.map_or(0, |known| known.count) + 1, last_at: at.into() });
    }

    pub fn view(&self) -> Vec<UnmappedCode> {
        self.codes.iter().cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_counts_once_and_a_flood_of_codes_keeps_the_newest() {
        let mut unmapped = Unmapped::default();
        for id in [Some("a"), Some("a"), Some("b"), None, None] {
            unmapped.count("5/999", id, Timestamp(1));
        }
        assert_eq!(unmapped.view()[0].count, 4);
        for number in 0..100 {
            unmapped.count(&format!("{number}\n"), None, Timestamp(2));
            unmapped.count("5/999", None, Timestamp(2));
        }
        let view = unmapped.view();
        assert_eq!((view.len(), view[0].count, view[1].code.as_str()), (CODES_MAX, 104, "99"));
    }
}
