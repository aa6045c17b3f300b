//! Names that compress no better than real ones, which numbered names would.

const CONSONANTS: &[u8] = b"bcdfghjklmnprstvwz";
const VOWELS: &[u8] = b"aeiou";
/// Keeps the names of guests apart from those of employees.
const FIRST_GUEST: usize = 1 << 30;
const COMPANIES: usize = 2_000;

pub fn name(person: usize) -> String {
    let mut random = fastrand::Rng::with_seed(person as u64);
    format!("{} {}", word(&mut random, 3), word(&mut random, 4))
}

pub fn employee_id(employee: usize) -> String {
    format!("{}@example.com", name(employee).to_lowercase().replace(' ', "."))
}

pub fn guest_name(guest: usize) -> String {
    name(FIRST_GUEST + guest)
}

pub fn guest_email(guest: usize) -> String {
    format!("{}@{}.example", guest_name(guest).replace(' ', "."), company(guest)).to_lowercase()
}

pub fn company(guest: usize) -> String {
    word(&mut fastrand::Rng::with_seed(!((guest % COMPANIES) as u64)), 4)
}

fn word(random: &mut fastrand::Rng, syllables: usize) -> String {
    let mut letter = |letters: &[u8]| char::from(letters[random.usize(..letters.len())]);
    let mut word: String = (0..syllables).flat_map(|_| [letter(CONSONANTS), letter(VOWELS)]).collect();
    word[..1].make_ascii_uppercase();
    word
}
