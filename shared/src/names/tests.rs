use super::*;

/// The rows of the table that begin with `kind`.
fn rows(kind: &str) -> Vec<Vec<&'static str>> {
    let rows = include_str!("table.txt").lines().filter_map(|line| line.strip_prefix(kind)?.strip_prefix(": "));
    let rows: Vec<Vec<&str>> = rows.map(|row| row.split(" | ").collect()).collect();
    assert!(rows.len() > 10 && rows.iter().all(|row| row.len() > 1));
    rows
}

#[test]
fn the_forms_of_one_name_have_one_identity() {
    for row in rows("same") {
        let decomposed = DecomposingNormalizerBorrowed::new_nfd().normalize(row[0]).into_owned();
        let with_direction = format!("\u{2068} {}\u{a0}\u{2069}", row[0]);
        for form in row.iter().copied().chain([&*decomposed, &*with_direction, &*identity(row[0])]) {
            assert_eq!(identity(form), identity(row[0]), "{form}");
            assert!(includes(form, row[0]) && includes(row[0], form), "{form}");
        }
    }
}

#[test]
fn all_other_names_of_the_table_have_an_identity_of_their_own() {
    let first_forms = rows("same").into_iter().map(|row| row[0]);
    let mut known = BTreeMap::new();
    for name in first_forms.chain(rows("fits").concat()).chain(rows("other").concat()) {
        assert_eq!(known.insert(identity(name), name), None, "{name}");
    }
}

#[test]
fn a_transcription_fits_and_is_found() {
    for row in rows("fits") {
        for form in &row[1..] {
            assert!(includes(form, row[0]) && includes(row[0], form), "{form}");
            assert_eq!(name_key(form), name_key(row[0]));
        }
    }
    assert!(includes("Berg, Dr. Kai Uwe", "Kai Berg") && !includes("Kai Berg", "Kai Uwe Berg"));
}

#[test]
fn names_that_only_sound_alike_do_not_fit() {
    for row in rows("other") {
        for name in &row[1..] {
            assert!(!includes(name, row[0]) && !includes(row[0], name), "{name}");
        }
    }
    assert!(share_a_word("Kai Müller", "Kim Mueller") && !share_a_word("李丽", "李力"));
    assert_eq!([name_key("李丽"), name_key("Michael Novak")], [name_key("李力"), name_key("Michal Novak")], "screening asks about both");
}

/// The pairs of the first name of a row and each other one for which `holds` is false, in either direction.
fn failures(kinds: &[&str], holds: impl Fn(&str, &str) -> bool) -> Vec<(&'static str, &'static str)> {
    let rows: Vec<_> = kinds.iter().flat_map(|kind| rows(kind)).collect();
    let pairs = rows.iter().flat_map(|row| row[1..].iter().flat_map(move |other| [(row[0], *other), (*other, row[0])]));
    pairs.filter(|(one, other)| !holds(one, other)).collect()
}

fn resembles(one: &str, other: &str) -> bool {
    Screened::new(one).resembles(&Screened::new(other))
}

#[test]
fn a_search_finds_every_spelling() {
    assert_eq!(failures(&["same", "found"], |typed, name| Search::new(typed).finds(name)), []);
    for row in rows("fits") {
        assert!(row.iter().all(|form| Search::new(form).finds(row[0])), "{row:?}");
    }
}

#[test]
fn a_record_is_found_by_every_spelling_of_a_name_in_one_of_its_strings() {
    let finds = |typed: &str, json: &str| Search::new(typed).finds_in_record(&RecordText::new(&[json]));
    let is_found = |typed: &str, name: &str| !Search::new(typed).may_be_name() || finds(typed, &format!(r#"{{"to":"for {name}","n":1}}"#));
    assert_eq!(failures(&["same", "found"], is_found), []);
    for typed in ["garcia maria", "García", "Garcia, Maria", "M. Garcia"] {
        assert!(finds(typed, r#"{"name":"Maria Garcia"}"#) && finds(typed, r#"{"name":"María García"}"#), "{typed}");
    }
    assert!(!finds("garcia maria", r#"{"name":"Maria Berg","host":"Kai Garcia"}"#));
    assert!(finds("hq/door", r#"{"door":"HQ/door-1"}"#) && !finds("hq/door", r#"{"door":"hq-door"}"#));
}

#[test]
fn a_search_finds_parts_of_a_name_and_little_else() {
    for (typed, text, is_found) in [
        ("gar mar", "Maria Garcia", true),
        ("donald angus", "Angus MacDonald", true),
        ("建国", "李 建国", true),
        ("Papadopoulos Giorgos", "Γιώργος Παπαδόπουλος", true),
        ("Νικολάου", "Eleni Nikolaou", true),
        ("Dimitar", "Димитър Иванов", true),
        ("ple.co", "kai@example.com", true),
        ("", "Kai", true),
        ("anna", "Ian Nash", false),
        ("joe", "John", false),
        ("李丽", "李力", false),
        ("Guest 1", "Guest 21", false),
        ("p1@example.com", "p10@example.com", false),
        ("?", "Kai", false),
        ("طا", "Thomas", false),
    ] {
        assert_eq!(Search::new(typed).finds(text), is_found, "{typed} in {text}");
    }
    assert!(Search::new("garcia onco").finds_in(["Maria Garcia", "Oncology"]) && !Search::new("arcia").begins("Maria Garcia"));
}

#[test]
fn screening_asks_about_every_spelling() {
    assert_eq!(failures(&["same", "fits", "found", "alike"], resembles), []);
    let has_words = |one, other| Screened::new(one).has_words_of(&Screened::new(other));
    assert!(has_words("赵丽娜", "赵 丽娜") && has_words("Mac Donald, Angus", "Angus MacDonald") && !has_words("Kai Berg", "Kay Berg"));
}

#[test]
fn different_people_are_neither_found_nor_screened() {
    assert_eq!(failures(&["apart"], |one, other| !resembles(one, other)), []);
    let people: Vec<&str> = ["same", "fits", "found", "alike"].into_iter().flat_map(rows).map(|row| row[0]).collect();
    let screened: Vec<Screened> = people.iter().map(|name| Screened::new(name)).collect();
    let mut confused = Vec::new();
    for (at, name) in people.iter().enumerate() {
        let search = Search::new(name);
        let others = (0..at).filter(|other| screened[at].resembles(&screened[*other]) || search.finds(people[*other]));
        confused.extend(others.map(|other| (*name, people[other])));
    }
    assert_eq!(confused, []);
}

#[test]
fn a_name_that_cannot_be_compared_says_so_until_it_has_a_latin_form() {
    for row in rows("unread") {
        let both = format!("{} ({})", row[0], row[1]);
        assert!(!is_comparable(row[0]) && is_comparable(row[1]) && is_comparable(&both), "{both}");
        assert_eq!(forms(&both).collect::<Vec<_>>(), [&*both, row[0], row[1]]);
        assert!(row.iter().all(|form| resembles(&both, form) && Search::new(form).finds(&both)), "{both}");
    }
    assert_eq!(forms("Kai Berg (Acme)").count(), 1);
}
