use super::*;
use jiff::civil::date;

const TODAY: Date = date(2027, 3, 1);
const PASSPORT: &str = include_str!("../../../../tests/fuzz/seeds/scan/passport");
const CARD: &str = include_str!("../../../../tests/fuzz/seeds/scan/card");
const PERMIT: &str = include_str!("../../../../tests/fuzz/seeds/scan/permit");
const OF_1999: &str = include_str!("../../../../tests/fuzz/seeds/scan/expired");
const LICENCE: &str = include_str!("../../../../tests/fuzz/seeds/scan/licence");

fn summary(scan: &str) -> Result<String, ReadError> {
    read(scan, TODAY).map(|it| format!("{} {} {} {} {}", it.kind.as_str(), it.country, it.expires, it.number_end, it.name))
}

#[test]
fn each_document_is_read_however_the_scanner_types_it() {
    for (scan, expected) in [
        (PASSPORT, "passport DEU 2059-04-30 9T47 Anna Lyza Mueller"),
        (CARD, "id-card NLD 2031-08-02 4821 Jan Pieter Van Der Berg"),
        (PERMIT, "id-card ROU 2030-01-15 3456 Ioana Popescu"),
        (OF_1999, "passport DEU 1999-12-01 0001 Anna Mueller"),
        (LICENCE, "driving-licence USA 2058-11-05 7731 Amanda Jo Adams"),
    ] {
        let separators = ["\n", "\r\n", "\t", ""].map(|separator| scan.replace('\n', separator));
        for typed in separators.into_iter().chain([scan.to_lowercase(), format!("\u{2}]L2{scan}\u{3}")]) {
            assert_eq!(summary(&typed).as_deref(), Ok(expected), "{typed:?}");
        }
    }
    assert_eq!(summary(&PASSPORT.replace('<', ";").replace("YZ", "ZY")), summary(PASSPORT));
}

#[test]
fn a_document_is_valid_on_its_last_day() {
    let card = read(CARD, TODAY).unwrap();
    assert_eq!([date(2031, 8, 2), date(2031, 8, 3)].map(|day| card.is_expired(day)), [false, true]);
}

#[test]
fn no_digit_of_a_zone_can_change_and_no_character_can_be_lost() {
    for scan in [PASSPORT, CARD, PERMIT] {
        for (at, letter) in scan.char_indices().filter(|(_, letter)| *letter != '\n') {
            let with = |other: &str| summary(&[&scan[..at], other, &scan[at + 1..]].concat());
            assert_eq!(with(""), Err(ReadError::Unknown));
            if let Some(digit) = letter.to_digit(10) {
                assert_eq!(with(&((digit + 1) % 10).to_string()), Err(ReadError::CheckDigit), "{at} in {scan}");
            }
        }
    }
    assert_eq!(summary(&PASSPORT.replacen('P', "V", 1)), Err(ReadError::Visa));
}

#[test]
fn licences_that_depart_from_the_standard_are_read() {
    for (scan, expected) in [
        ("@\nAAMVA6360060101DL00290100DAAKING,OMAR,T\nDAQ55-120-9\nDBA20300102\n", Ok("driving-licence USA 2030-01-02 1209 Omar T King")),
        ("@\nANSI 6360250101DL00290100DLDAQ123\nDAAOMAR T KING\nDBA20300102\n", Ok("driving-licence USA 2030-01-02 23 Omar T King")),
        ("@|ANSI 636012030001ID00000100IDDCSCÔTÉ,|DCTEVE,MAY|DBA01022030|DAQC1234", Ok("id-card CAN 2030-01-02 1234 Eve May Cote")),
        (&LICENCE.replace("ADAMS", "HADDAD"), Ok("driving-licence USA 2058-11-05 7731 Amanda Jo Haddad")),
        (&LICENCE.replace("ADAMS", "HADDAD").replace('\n', ""), Err(ReadError::Separators)),
        (&LICENCE.replace("DCS", "DAZRED\nDCS").replace('\n', ""), Ok("driving-licence USA 2058-11-05 7731 Amanda Jo Adams")),
        (&LICENCE.replace("11052058", "13052058"), Err(ReadError::Incomplete)),
        (&LICENCE.replace("DACAMANDA\n", ""), Err(ReadError::Incomplete)),
    ] {
        assert_eq!(summary(scan), expected.map(str::to_owned), "{scan:?}");
    }
}

#[test]
fn a_name_matches_in_every_spelling_and_no_other_name_does() {
    for (surname, given, same, others) in [
        (
            "MUELLER",
            "ANNA LENA",
            "Anna Müller;Müller, Anna-Lena;Dr. Anna L. Mu\u{308}ller;Annalena Mueller",
            "Müller;A. Müller;Anna Lena;Hanna Müller;Anna Möller;Anna Müller-Roth;Frau Müller;",
        ),
        ("VAN DER BERG", "JAN", "Jan van der Berg;Jan Berg", "Jan van;Jan van der Burg"),
        ("OBRIEN", "SEAN", "Seán O’Brien;Sean O Brien", "Sean Brien"),
        ("GARCIA NUNEZ", "JOSE", "José García;José García Núñez", "García Núñez"),
        ("SOERENSEN", "AASE", "Åse Sørensen", "Åse Sørensson"),
        ("WEISS", "LUKASZ", "Łukasz Weiß", "Lukas Weiß"),
        ("KUZNETSOVA", "IULIIA", "Юлия Кузнецова", "Юлия Кузнецов"),
        ("HRYTSENKO", "YURII", "Гриценко Юрій", "Олег Гриценко"),
        ("PAPADOPOULOS", "EVANGELOS", "Ευάγγελος Παπαδόπουλος", "Ευαγγελία Παπαδοπούλου"),
        ("GIAKOB", "CHRISTOS", "Χρήστος Γιακόμπ", "Χρήστος Γιακόπ"),
        ("YORDANOVA HRISTOVA", "MARIA", "Мария Йорданова Христова", "Мария Йорданов"),
        ("CANXXON", "TERESA", "Térèsa Cañon", "Teresa Canon"),
        ("DARTAGNAN", "MARIE ELISE", "Marie-Elise D’Artagnan;Sir Marie D'Artagnan", "Marie Artagnan"),
        ("ALRAZY", "ABW BKR MXHMD BN ZKRYA", "ابو بكر محمد بن زكريا الرازي;مُحَمَّد الرازي", "محمود الرازي;الرازي"),
        ("NEYMXAH", "JMYLXAH", "جميلة نعيمة", "جميل نعيمة"),
        ("EBBAS", "FXDZXDZXAH", "فضّة عبّاس", "فاطمة عبّاس"),
        ("ALSFAXH", "EBD ALLXH", "عبد الله السفاح;عبدالله السفاح", "عبد العزيز السفاح"),
        ("LE", "THI HOA", "Lê Thị Hoa", "Thị Hoa"),
        ("SUKARTI", "", "Sukarti", "Dewi Sukarti"),
    ] {
        let name = Name::new(surname, given).unwrap();
        same.split(';').for_each(|invited| assert!(name.matches(invited), "{invited} is {name}"));
        others.split(';').for_each(|invited| assert!(!name.matches(invited), "{invited} is not {name}"));
    }
}

#[test]
fn single_names_and_names_that_are_cut_short_match() {
    let passport = |name: &str| format!("P<D<<{name:<<39}{}", &PASSPORT[44..]);
    let card = |name: &str| format!("{}{name:<<30}", &CARD.replace('\n', "")[..60]);
    let dingo = "Dr. Dingo Potoroo Bennelong Wooloomooloo Warrandyte Warnambool";
    let cut_licence = LICENCE.replace("DDEN", "DDET");
    for (scan, same, other) in [
        (passport("<<HARPREET"), "Harpreet", "Harpreet Singh"),
        (passport("SUKARTI<<FNU"), "Sukarti", "Dewi Sukarti"),
        (passport("WICKRAMASINGHE<ARACHCHIGE<<CHANDRASIR<K"), "Chandrasiri Kumara Wickramasinghe", "Kumara Silva"),
        (card("VAN<DER<HEIJDEN<BOSCH<<MAXIMIL"), "Maximiliaan van der Heijden", "Max van der Heijden"),
        (card("BOSCH<<MAXIMIL"), "Maximil Bosch", "Maximiliaan Bosch"),
        (LICENCE.replace("DCSADAMS", "DCSLNU"), "Amanda Jo", "Amanda Adams"),
        (LICENCE.replace("DCSADAMS", "DCSNONE"), "Amanda Jo", "Amanda Adams"),
        (cut_licence.clone(), "Amanda Adamson", "Amanda Adler"),
        (cut_licence.clone(), "Amanda Jo Adamson", "Amanda Josephine Adams"),
        (cut_licence, "Amanda Jo Adams", "Amanda Jo Berg Adams"),
        (LICENCE.replace("DDGN", "DDGT"), "Amanda Josephine Adams", "Amanda Adamson"),
        // The examples of Doc 9303, part 4, section 4.2.3.
        (passport("NILAVADHANANANDA<<CHAYAPA<DEJTHAMRONG<K"), "Nilavadhanananda Chayapa Dejthamrong Krasuang", "Krasuang Nilavadhanananda"),
        (
            passport("NILAVADHANANANDA<<ARNPOL<PETCH<CHARONGU"),
            "Arnpol Petch Charonguang Nilavadhanananda",
            "Arnpol Somchai Nilavadhanananda",
        ),
        (passport("BENNELONG<WOOLOOMOOLOO<WARRANDYTE<W<<DI"), dingo, "Potoroo Bennelong"),
        (passport("BENNELONG<WOOLOOM<WARRAND<WARNAM<<DINGO"), dingo, "Dingo Potoroo"),
        (passport("BENNEL<WOOLOO<WARRAN<WARNAM<<DINGO<POTO"), dingo, "Dingo Bennelong Smith"),
        (LICENCE.to_owned(), "アマンダ (Amanda Adams)", "Amanda Adamson"),
    ] {
        let name = read(&scan, TODAY).unwrap().name;
        assert!(name.matches(same) && !name.matches(other), "{name}");
    }
}
