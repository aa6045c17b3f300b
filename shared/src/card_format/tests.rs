use super::*;

fn format(json: &str) -> CardFormat {
    let format: CardFormat = serde_json::from_str(json).unwrap();
    assert_eq!(format.check(), Ok(()), "{json}");
    format
}

const MESSAGES: [(Encoding, u128, u32, &str); 6] = [
    (Encoding::Wiegand26, 0b10111101100010001110101110, 26, "123-4567"),
    (Encoding::Wiegand34, 0x22468acf1, 34, "4660-22136"),
    (Encoding::Wiegand35, 0x12534b7eb, 35, "2345-678901"),
    (Encoding::Wiegand35, 0x600200003, 35, "1-1"),
    (Encoding::Wiegand37, 0x11234c3500, 37, "4660-400000"),
    (Encoding::Wiegand37NoFacility, 0x11234c3500, 37, "2443582080"),
];

#[test]
fn every_wiegand_format_is_decoded_and_any_flipped_bit_is_refused() {
    for (encoding, message, length, number) in MESSAGES {
        let read = |message: u128, length| CardFormat::new(encoding).read_bits(&format!("{message:X}"), length);
        assert_eq!(read(message, length).as_deref(), Ok(number));
        for bit in 0..length {
            assert_eq!(read(message ^ (1 << bit), length), Err(CardError::WrongParity), "bit {bit} of {encoding:?}");
        }
        assert_eq!(read(message, length + 1), Err(CardError::WrongFormat));
        assert_eq!(read(message | (1 << length), length), Err(CardError::WrongFormat));
    }
}

#[test]
fn a_card_has_the_number_of_the_lists_however_the_reader_writes_it() {
    for (json, text, number) in [
        (r#"{"encoding":"wiegand-26"}"#, "123, 04567", Ok("123-4567")),
        (r#"{"encoding":"wiegand-26"}"#, "8065495", Err(CardError::WrongFormat)),
        (r#"{"encoding":"wiegand-26"}"#, "122-70103", Err(CardError::WrongFormat)),
        (r#"{"encoding":"wiegand-26","reported":"decimal"}"#, "0008065495", Ok("123-4567")),
        (r#"{"encoding":"wiegand-26","reported":"decimal"}"#, "24842711", Err(CardError::WrongFormat)),
        (r#"{"encoding":"wiegand-26","reported":"decimal","listed":"joined"}"#, "8065495", Ok("12304567")),
        (r#"{"encoding":"wiegand-26","reported":"joined","listed":"hexadecimal"}"#, "12304567", Ok("7b11d7")),
        (r#"{"encoding":"wiegand-26","reported":"decimal","listed":"number","facility":123}"#, "8065495", Ok("4567")),
        (r#"{"encoding":"wiegand-26","reported":"decimal","listed":"number","facility":124}"#, "8065495", Err(CardError::WrongFacility)),
        (r#"{"encoding":"serial"}"#, "04:A1:B2:C3", Ok("4a1b2c3")),
        (r#"{"encoding":"serial","reported":"decimal"}"#, "77705923", Ok("4a1b2c3")),
        (r#"{"encoding":"serial","reported":"decimal","reversed_bytes":4}"#, "3283263748", Ok("4a1b2c3")),
        (r#"{"encoding":"serial","reported":"hexadecimal","listed":"decimal","reversed_bytes":4}"#, "04-A1-B2-C3", Ok("3283263748")),
        (r#"{"encoding":"serial","reversed_bytes":4}"#, "01C3B2A104", Err(CardError::WrongFormat)),
        (r#"{"encoding":"serial"}"#, "00000000", Err(CardError::WrongFormat)),
    ] {
        assert_eq!(format(json).read_text(text), number.map(str::to_owned), "{json} {text}");
    }
    let in_wiegand = format(r#"{"encoding":"wiegand-34","listed":"hexadecimal","reversed_bytes":4}"#);
    assert_eq!(in_wiegand.read_bits("9436587", 34).as_deref(), Ok("c3b2a104"));
    assert_eq!(CardFormat::new(Encoding::Serial).read_bits("04A1B2C3D4E5F6", 56).as_deref(), Ok("4a1b2c3d4e5f6"));
    assert_eq!(CardFormat::new(Encoding::Serial).read_bits("2f623ae", 26), Err(CardError::WrongFormat));
}

#[test]
fn spellings_of_one_number_are_equal_and_those_of_two_are_not() {
    for (one, other, is_same) in [
        ("04:A2:1b", "4a21B", true),
        ("0008165538", " 8165538 ", true),
        ("123-04567", "123,4567", true),
        ("1-2345", "12-345", false),
        ("12-34", "1234", false),
        ("0-4567", "4567", false),
    ] {
        assert_eq!(normalise_number(one).unwrap() == normalise_number(other).unwrap(), is_same, "{one} {other}");
    }
    assert_eq!(["", "000", "0-0", "--", "4ä7"].map(normalise_number), [None, None, None, None, None]);
    assert_eq!(["m-ab 123", "Lö·A 1", "-"].map(normalise_plate), [Some("MAB123".into()), Some("LÖA1".into()), None]);
}

#[test]
fn formats_that_would_confuse_cards_are_refused() {
    for json in [
        r#"{"encoding":"wiegand-26","listed":"number"}"#,
        r#"{"encoding":"wiegand-26","facility":256}"#,
        r#"{"encoding":"wiegand-35","reversed_bytes":3}"#,
        r#"{"encoding":"serial","listed":"facility-number"}"#,
    ] {
        assert!(serde_json::from_str::<CardFormat>(json).unwrap().check().is_err(), "{json}");
    }
    let (hexadecimal, decimal) = (CardFormat::new(Encoding::Serial), format(r#"{"encoding":"serial","listed":"decimal"}"#));
    assert!(hexadecimal.is_confusable_with(&decimal));
    assert!(!hexadecimal.is_confusable_with(&CardFormat::new(Encoding::Wiegand26)));
    assert!(!hexadecimal.is_confusable_with(&format(r#"{"encoding":"serial","reported":"decimal"}"#)));
}

fn formats(json: &str) -> CardFormats {
    serde_json::from_str(json).unwrap()
}

/// The frames of 35 to 58 bits and their fields are those that another open decoder gives as its examples.
#[test]
fn a_presented_frame_names_its_formats() {
    assert_eq!(LAYOUTS.len(), 10, "a ready layout cannot be read");
    for (bits, length, encoding, number) in [
        ("2641ef901", 35, Encoding::Wiegand35, "800-1014912"),
        ("2ea8eaa7a", 36, Encoding::Wiegand36Simplex, "93-4674877-1"),
        ("2ea8eaa7a", 36, Encoding::Wiegand36Siemens, "95559-21821"),
        ("c00104024d84", 48, Encoding::Wiegand48, "260-75458"),
        ("208c088641ef900", 58, Encoding::Wiegand58, "280-1091-135036-8-0"),
        ("4a1b2c3", 32, Encoding::Serial, "4a1b2c3"),
        ("4000000000000000001", 75, Encoding::Opaque, "w75-18889465931478580854785"),
    ] {
        let found = formats_of_frame(bits, length);
        let (format, read) = found.iter().find(|(format, _)| format.encoding == encoding).unwrap_or_else(|| panic!("{encoding:?}"));
        assert_eq!((read.as_str(), format.check()), (number, Ok(())));
        assert_eq!(format.read_bits(bits, length).as_deref(), Ok(number));
        assert_eq!(format.as_reported(number).as_deref(), Some(number));
    }
    assert_eq!(formats_of_frame("2f623ae", 26)[0].0.facility, [123]);
    assert!(formats_of_frame("0", 40).is_empty() && formats_of_frame("5", 4).is_empty());
}

#[test]
fn the_length_chooses_between_formats() {
    let json = r#"[{"encoding":"wiegand-26","facility":[123,124]},{"encoding":"wiegand-48","facility":260},{"encoding":"serial"}]"#;
    let mixed = formats(json);
    assert_eq!((mixed.check(), serde_json::to_string(&mixed).unwrap().as_str()), (Ok(()), json));
    for (bits, length, number) in [
        ("2f623ae", 26, Ok("123-4567")),
        ("c00104024d84", 48, Ok("260-75458")),
        ("c00104024d85", 48, Err(CardError::WrongParity)),
        ("4a1b2c3", 32, Ok("4a1b2c3")),
        ("2641ef901", 35, Err(CardError::WrongFormat)),
    ] {
        assert_eq!(mixed.read_bits(bits, length), number.map(str::to_owned), "{bits}");
    }
    assert_eq!(["124-1", "125-1"].map(|text| mixed.read_text(text)), [Ok("124-1".into()), Err(CardError::WrongFacility)]);
    let alike = formats(
        r#"[{"encoding":"wiegand-26","reported":"decimal"},{"encoding":"wiegand-35","reported":"decimal","listed":"with-length"}]"#,
    );
    assert_eq!((alike.check(), alike.read_text("8065495")), (Ok(()), Err(CardError::WrongFormat)));
    let one = r#"{"encoding":"wiegand-26","facility":123}"#;
    assert_eq!(serde_json::to_string(&formats(one)).unwrap(), one, "the form of earlier releases");
}

/// Reads every frame of two short layouts, in every pair of notations and facility codes that passes the check.
#[test]
fn no_two_frames_get_the_same_number() {
    let layouts =
        [("AABBBBBB00000000", 16, 8), ("AAABBBBB000000000", 17, 9), ("AACBBBBB0000000000", 18, 10), ("AAAAAAAA00000000000", 19, 11)];
    let mut variants = Vec::new();
    for (layout, length, fixed) in layouts {
        for listed in ["facility-number", "with-length", "joined", "number", "decimal", "hexadecimal"] {
            for facility in ["[]", "1", "[2,3]"] {
                let json = format!(r#"{{"encoding":"custom","layout":"{layout}","listed":"{listed}","facility":{facility}}}"#);
                let format: CardFormat = serde_json::from_str(&json).unwrap();
                if format.check().is_ok() {
                    let read = |data: u32| format.read_bits(&format!("{:x}", data << fixed), length).ok();
                    let numbers: Vec<String> = (0..256).filter_map(read).collect();
                    let distinct: std::collections::BTreeSet<String> = numbers.iter().cloned().collect();
                    assert!(!numbers.is_empty() && distinct.len() == numbers.len(), "{json}");
                    variants.push((format, distinct));
                }
            }
        }
    }
    let mut accepted = 0;
    for (one, numbers) in &variants {
        for (other, others) in variants.iter().filter(|(other, _)| CardFormats(vec![one.clone(), other.clone()]).check().is_ok()) {
            assert!(numbers.is_disjoint(others), "{one:?} {other:?}");
            accepted += 1;
        }
    }
    assert!(accepted > 500, "{accepted}");
    let three = format(r#"{"encoding":"custom","layout":"AAAAAAAABBBBBBBBCCCCCCCC"}"#);
    assert_eq!(three.read_bits("0c2238", 24), Err(CardError::WrongFormat), "12-34-56 is the serial number 123456");
}

#[test]
fn only_declarations_of_earlier_releases_may_share_numbers() {
    let (old_26, old_35) = (formats(r#"{"encoding":"wiegand-26"}"#), formats(r#"{"encoding":"wiegand-35"}"#));
    assert!(!old_26.shares_numbers_with(&old_35));
    assert!(old_26.shares_numbers_with(&formats(r#"{"encoding":"wiegand-48"}"#)));
    assert!(!old_26.shares_numbers_with(&formats(r#"{"encoding":"wiegand-48","facility":260}"#)));
}

#[test]
fn a_layout_that_leaves_a_bit_open_is_refused() {
    for (layout, expected) in [
        ("", "is empty"),
        ("AAAA", "has 4 bits"),
        ("AAAAAAAA.BBBBBBBB", "has `.`"),
        ("0000000000000000", "no field"),
        ("PAAAAAAAAAAAAAAA", "each P"),
        ("PAAAAAAAAAAAAAAA EXXX", "line 2"),
        ("PAAAAAAAAAAAAAAA .EXXXXXXXXXXXXXX", "each P"),
        ("PAAAAAAAAAAAAAAP EXXXXXXXXXXXXXXX XXXXXXXXXXXXXXXE", "cover each other"),
    ] {
        let error = Layout::try_from(layout.to_owned()).unwrap_err();
        assert!(error.contains(expected), "{layout}: {error}");
    }
}
