use super::*;

const LABEL: Label = Label { width_mm: 89.0, length_mm: 36.0, dpi: 203 };

fn badge(name: &str) -> Badge {
    Badge { name: name.into(), code: "A1".repeat(110), ..Badge::default() }
}

#[test]
fn no_text_reaches_into_the_code() {
    let right = |badge: Badge| badge.draw(LABEL).unwrap().black_dots().filter(|(x, _)| *x > 565).collect::<Vec<_>>();
    for text in ["W".repeat(500), "Щ ".repeat(100)] {
        assert!(right(Badge { company: text.clone(), ..badge(&text) }) == right(badge("")), "{text}");
    }
}

#[test]
fn names_keep_their_letters_if_the_font_can_write_them() {
    let are_alike = |one, other| badge(one).draw(LABEL) == badge(other).draw(LABEL);
    for (one, other) in [("ễ", "e"), ("Ω", "O"), ("ї", "i"), ("Ж", "Щ")] {
        assert!(!are_alike(one, other), "{one}");
    }
    for (one, other) in [("u\u{308}", "ü"), ("a\t\r\nb", "a b")] {
        assert!(are_alike(one, other), "{one}");
    }
}

#[test]
fn a_company_or_host_without_a_font_leaves_a_line_to_fill_in() {
    let with = |company: &str, host: &str| Badge { company: company.into(), host: host.into(), ..badge("Vera") };
    assert!(with("\u{40000} Ltd", "Host: \u{40000} \u{40001}").draw(LABEL) == with("____________ Ltd", "Host: ____________").draw(LABEL));
    assert!(with("\u{40000}", "").has_blanks() && with("", "Host: \u{40000}").has_blanks());
    assert!(!with("Acme", "Host: Kai").has_blanks());
}

#[test]
fn a_code_that_no_reader_could_read_is_not_printed() {
    let small = Label { width_mm: 30.0, length_mm: 30.0, ..LABEL };
    assert!(badge("").draw(small).is_none());
    assert!(Badge { code: "1234567890".into(), ..Badge::default() }.draw(small).is_some());
}

#[test]
fn a_picture_is_drawn_only_from_its_own_bytes() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../ui/assets/logo.svg");
    let svg = |inner: &str| format!(r#"<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9">{inner}</svg>"#).into_bytes();
    let is_drawn = |file: &[u8]| picture::logo(file, 40, 40).is_some();
    assert!(is_drawn(&std::fs::read(path).unwrap()));
    assert!(is_drawn(include_bytes!("../../../demo/src/systems/camera.webp")));
    assert!(!is_drawn(&svg(&format!(r#"<image width="9" height="9" href="{path}"/>"#))));
    assert!(!is_drawn(&svg(&format!("{}{}", "<g>".repeat(30_000), "</g>".repeat(30_000)))));
    assert!(!is_drawn(b"\xff\xd8\xff\xe0 cut off"));
}

#[test]
fn each_name_of_the_table_is_printed_as_entered_or_by_the_latin_form_that_it_has() {
    let table = include_str!("../../../../shared/src/names/table.txt");
    let printed = |name: &str| text::printable(name, true).map(|(text, _)| text);
    let rows = |kind: &'static str| table.lines().filter_map(move |line| line.strip_prefix(kind)).map(|row| row.split(" | "));
    // The program's own font has these.
    let is_built_in = |name: &&str| name.chars().all(|letter| letter < '\u{530}' || ('\u{5d0}'..='\u{64a}').contains(&letter));
    for name in ["fits: ", "alike: ", "apart: "].into_iter().flat_map(rows).flatten().filter(is_built_in) {
        assert_eq!(printed(name).as_deref(), Some(name));
    }
    // Whether the others can be printed depends on the fonts of this machine.
    for mut row in rows("unread: ") {
        let (own, latin) = (row.next().unwrap(), row.next().unwrap());
        let both = format!("{own} ({latin})");
        let expected = if printed(own).is_some() { both.as_str() } else { latin };
        assert_eq!(printed(&both).as_deref(), Some(expected));
    }
    assert!(!badge("\u{40000}").has_printable_name() && badge("Vera").has_printable_name());
}

#[test]
fn arabic_letters_join_and_hebrew_runs_from_the_right() {
    let files = fonts::for_text("", true).unwrap();
    let faces = [shaping::Typeface::new(&files[0]).unwrap()];
    let glyphs = |text: &str| shaping::shape(&faces, text, true).glyphs.iter().map(|glyph| glyph.id).collect::<Vec<_>>();
    assert_eq!(glyphs("טל כהן"), ["ן", "ה", "כ", " ", "ל", "ט"].map(glyphs).concat());
    assert_eq!(glyphs("טל Ab"), ["A", "b", " ", "ל", "ט"].map(glyphs).concat());
    // The final, medial and initial forms.
    assert_eq!(glyphs("حسن"), ["\u{fee6}", "\u{feb4}", "\u{fea3}"].map(glyphs).concat());
}
