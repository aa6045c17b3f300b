//! One list, saved in the ways in which people and programs save it.

use super::list::{Grid, ListColumn, ListOptions, read_grid};
use spalla_shared::csv_text::push_csv;

const COLUMNS: [ListColumn; 3] = [("id", "Email|Email address|Id"), ("name", "Name|Full name"), ("cards", "Card")];
const CLEAN: &str = "Email,Name,Card\nj@example.com,\"Müller, Jörg\",0042\nz@example.com,Zoë Léger,\n";

fn read(bytes: impl Into<Vec<u8>>) -> Result<Grid, String> {
    read_grid(bytes.into().into(), &COLUMNS, ListOptions::default())
}

fn column(grid: &Grid, field: &str) -> Vec<String> {
    let at = grid.headings.iter().position(|(_, own)| *own == Some(field)).unwrap_or_else(|| panic!("no {field} in {grid:?}"));
    grid.rows.iter().map(|row| row.cells.get(at).cloned().unwrap_or_default()).collect()
}

fn encoded(text: &str, label: &str) -> Vec<u8> {
    encoding_rs::Encoding::for_label(label.as_bytes()).unwrap().encode(text).0.into_owned()
}

#[test]
fn a_list_is_the_same_however_it_was_saved() {
    let semicolons = "Email;Name;Card\r\nj@example.com;Müller, Jörg;0042\r\nz@example.com;Zoë Léger;\r\n";
    let texts = [
        format!("\u{feff}{CLEAN}"),
        format!("sep=;\n{semicolons}"),
        format!("#TYPE Selected.Microsoft.ActiveDirectory.Management.ADUser\n{CLEAN}"),
        format!("Staff, all sites, 2027\nName:;Export\n\n{semicolons};;\n  \n\u{1a}"),
        format!("```csv\n{CLEAN}```\n"),
        semicolons.replace(';', "\t"),
        semicolons.replace(';', "|"),
        semicolons.replace("\r\n", ";\r\r\n"),
        CLEAN.replace(",\"", " , \"").replace(",Name", ", full_name "),
        CLEAN.replace("\",", "\" , ").replace("Zoë Léger,", " \"Zoë Léger\", \"\""),
        CLEAN.replace("Email", "Email Address [Required]"),
        CLEAN.replace("z@", "Email,Name,Card\nz@"),
        CLEAN.replace('ü', "u\u{308}").replace(' ', "\u{a0}").replace("z@", "\u{202a}z\u{200b}@").replace("ger", "ger\0"),
        CLEAN.replace("0042", "=\"0042\""),
        CLEAN.replace("0042", "'0042"),
        CLEAN.replace("0042", "００４２").replace("z@", "ｚ＠"),
        r#"{"value": [{"id": 1, "email": "j@example.com", "name": "Müller, Jörg", "card": ["0042"]},
            {"email": "z@example.com", "name": "Zoë Léger", "card": null}]}"#
            .to_owned(),
    ];
    let files = [
        encoded(semicolons, "windows-1252"),
        encoded(&CLEAN.replace('\n', "\r"), "windows-1252"),
        format!("\u{feff}{CLEAN}").encode_utf16().flat_map(u16::to_be_bytes).collect(),
        format!("\u{feff}{CLEAN}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
    ];
    for file in texts.map(String::into_bytes).into_iter().chain(files) {
        let shown = String::from_utf8_lossy(&file).into_owned();
        let grid = read(file).unwrap_or_else(|error| panic!("{error}: {shown:?}"));
        let expected = [["j@example.com", "z@example.com"], ["Müller, Jörg", "Zoë Léger"], ["0042", ""]];
        assert_eq!(COLUMNS.map(|(field, _)| column(&grid, field)), expected, "{shown:?}");
    }
}

#[test]
fn the_code_page_of_another_country_is_found_and_reported() {
    for (label, names) in [
        ("windows-1250", ["Łukasz Wałęsa", "Małgorzata Dąbrowska", "Paweł Woźniak"]),
        ("windows-1251", ["Иван Петров", "Ольга Смирнова", "Анна Иванова"]),
        ("windows-1252", ["Søren Kjærgård", "François Hélène", "João Muñoz"]),
        ("windows-1254", ["Ayşe Yılmaz", "Çağla Şahin", "Barış Doğan"]),
        ("Shift_JIS", ["山田 太郎", "佐藤 さくら", "鈴木 ひろし"]),
    ] {
        let grid = read(encoded(&format!("Id;Name\r\n{}", names.map(|name| format!("1;{name}\r\n")).concat()), label)).unwrap();
        assert_eq!(column(&grid, "name"), names);
        assert!(
            grid.encoding.is_some_and(|guess| guess.name == label && guess.example.split(", ").all(|word| names.concat().contains(word)))
        );
    }
    let utf16 = "Name\nDvořák\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    for (label, file, name) in [
        ("windows-1250", encoded("Name\nDvořák\n", "windows-1250"), "Dvořák"),
        ("macintosh", encoded("Name\rMüller\r", "macintosh"), "Müller"),
        ("utf-16le", utf16, "Dvořák"),
    ] {
        let named = read_grid(file.into(), &COLUMNS, ListOptions { encoding: Some(label), ..ListOptions::default() }).unwrap();
        assert_eq!((column(&named, "name"), named.encoding), (vec![name.to_owned()], None));
    }
}

#[test]
fn rows_have_the_numbers_that_a_spreadsheet_program_shows() {
    for end in ["\n", "\r\n", "\r"] {
        let grid = read("\nEmail,Name\na,\"Ida\n\n\"\"Big\"\", Jo\"\n\n\nb,Hans 5'10\"\nc,Eva".replace('\n', end)).unwrap();
        assert_eq!(Vec::from_iter(grid.rows.iter().map(|row| row.number)), [3, 6, 7], "{end:?}");
        assert_eq!(column(&grid, "name")[1..], ["Hans 5'10\"", "Eva"]);
    }
}

#[test]
fn a_row_has_a_limit_and_a_list_may_be_longer() {
    let rows = format!("b,{}\n", "x".repeat(1_000)).repeat(1_100);
    assert_eq!(read(format!("Email,Name\n{rows}")).unwrap().rows.len(), 1_100);
    assert!(read(format!("Email,Name\na,\"Hans\n{rows}")).unwrap_err().starts_with("row 2 has a quotation mark"));
}

#[test]
fn what_could_be_misread_is_refused_with_its_cause() {
    let files: [(&[u8], &str); 13] = [
        (b"Email,Name\n\na,\"Hans\nb,Ida\n", "row 3 has a quotation mark"),
        (b"Email,Name\na,\"Hans\nb,\"Ida\"\n", "row 2 has a quotation mark"),
        (b"Email,Name,Card\na,Vogel, Jana,7\n", "row 2 (a) has more cells"),
        (b"Email,Name,Card\na,Ida,7\nb,Vogel, Jana,\n", "row 3 (b) has more cells"),
        (b"Email,Name,Card\r\n\r\na,\"Hans,7", "row 3 has a quotation mark"),
        (b"\xef\xbb\xbfEmail,Name\na,Zo\xc3\xab\nb,Zo\xeb\n", "line 3 is not UTF-8"),
        (b"E\0m\0a\0i\0l\0", "neither a workbook"),
        (b"Email,Name\n", "no rows"),
        (b"", "empty"),
        (b"[{\"email\": ", "not valid JSON"),
        (b"<html><table>", "neither a workbook"),
        (b"\x89PNG\r\n\x1a\n\0\0", "neither a workbook"),
        (b"PK\x03\x04 broken", "not an Excel workbook"),
    ];
    for (file, cause) in files {
        let error = read(file).unwrap_err();
        assert!(error.contains(cause), "{cause}: {error}");
    }
}

#[test]
fn sheets_and_columns_that_are_not_read_are_named_and_can_be_chosen() {
    let mut workbook = rust_xlsxwriter::Workbook::new();
    workbook.add_worksheet().write(0, 0, "Read me").unwrap();
    for name in ["Leeds", "Pune"] {
        let sheet = workbook.add_worksheet().set_name(name).unwrap();
        sheet.write(0, 0, "Staff").unwrap().write_row(2, 0, ["Id", "Email", "Card", "Card", "Fob"]).unwrap();
        sheet.write_row(3, 0, ["1", name]).unwrap().write_row(3, 2, [42, 43, 44]).unwrap();
    }
    workbook.worksheet_from_name("Pune").unwrap().write(2, 5, "Name").unwrap();
    let file = workbook.save_to_buffer().unwrap();
    let fields = |grid: &Grid| grid.headings.iter().map(|(_, field)| field.unwrap_or("-")).collect::<Vec<_>>().join(" ");
    let grid = read(file.clone()).unwrap();
    assert_eq!((&*fields(&grid), &*grid.ignored_sheets.concat()), ("- id cards - -", "Pune"));
    assert_eq!((grid.rows[0].number, &grid.rows[0].numeric[..]), (4, &[2, 3, 4][..]));
    let choose = |heading: &str| {
        let chosen = [(heading.to_owned(), Some("cards"))];
        read_grid(file.clone().into(), &COLUMNS, ListOptions { chosen: &chosen, sheet: Some("pune"), ..ListOptions::default() })
    };
    let chosen = choose("fob").unwrap();
    assert_eq!((&*fields(&chosen), &*column(&chosen, "id").concat()), ("- id - - cards name", "Pune"));
    assert!(choose("Chip").unwrap_err().contains("no column `Chip`"));
}

#[test]
fn no_exported_text_is_a_formula_with_any_separator_and_each_is_read_back() {
    let texts = ["=1+2", "+4930123", "-inf", "@A1", "＝1", "'=1", "'t Hart", "a;=1+2;", "a;\"=1", "a\n =1", "=\"7\"", "x\",=1", "-2.5"];
    let mut file = String::from("Id,Name\r\n");
    texts.iter().for_each(|text| push_csv(&mut file, &["1", *text]));
    for separator in *b",;\t" {
        for row in csv::ReaderBuilder::new().flexible(true).delimiter(separator).from_reader(file.as_bytes()).records() {
            let row = row.unwrap();
            assert!(row.iter().all(|cell| cell == "-2.5" || !cell.trim().starts_with(['=', '+', '-', '@', '＝'])), "{row:?}");
        }
    }
    assert_eq!(column(&read(file).unwrap(), "name"), texts);
    let workbook = crate::table_export::workbook("People", &["Id", "Name"], 2, &texts.map(|text| ["1", text])).unwrap();
    assert_eq!(column(&read(workbook).unwrap(), "name"), texts);
}

#[test]
fn rows_that_are_hidden_or_struck_through_are_reported() {
    let (mut workbook, struck) = (rust_xlsxwriter::Workbook::new(), rust_xlsxwriter::Format::new().set_font_strikethrough());
    let sheet = workbook.add_worksheet();
    sheet.write_column(0, 0, ["Email", "plain@a", "hidden@a"]).unwrap().set_row_hidden(2).unwrap();
    sheet.write_with_format(3, 0, "struck@a", &struck).unwrap().write_blank(1, 1, &struck).unwrap();
    let bold = rust_xlsxwriter::Format::new().set_bold();
    sheet.write_rich_string(4, 0, &[(&struck, "partly"), (&bold, "@a")]).unwrap();
    sheet.write_rich_string(5, 0, &[(&bold, "bold"), (&bold, "@a")]).unwrap();
    assert_eq!(Vec::from_iter(read(workbook.save_to_buffer().unwrap()).unwrap().marked_rows), [3, 4, 5]);

    let inline = r#"<row><c t="inlineStr"><is><r><rPr><strike/></rPr><t>7</t></r></is></c></row><row><c><v>0</v></c></row>
        <x14:conditionalFormatting><font><strike/></font></x14:conditionalFormatting>"#;
    assert_eq!(Vec::from_iter(super::marked_rows::find(inline, "", "<si><r><rPr><strike/></rPr></r></si>")), [1]);
}

#[test]
fn a_row_that_a_rule_strikes_through_is_marked_or_reported_as_unclear() {
    use rust_xlsxwriter::{ConditionalFormatFormula, ExcelDateTime, Format, Workbook};
    for (formula, expected) in [
        (r#"=$B2="LEFT""#, "{3} {}"),
        (r#"=$B2<>"""#, "{3, 4} {}"),
        (r#"=OR(TRIM($B2)="left", $B2="a, (b")"#, "{3, 4} {}"),
        (r#"=NOT(ISERROR(SEARCH("ef",B2)))"#, "{3} {}"),
        (r#"=AND($C2<>"",$C2<TODAY())"#, "{2} {}"),
        ("=$B2=$B$4", "{4} {}"),
        ("=$D2", "{4} {}"),
        ("=$D2=TRUE", "{4} {}"),
        ("=COUNTIF(Leavers!A:A,$A2)>0", "{} {2, 3, 4}"),
        ("=LEN($B2)+LEN($C2)>0", "{} {2, 3, 4}"),
        ("=$C2+30<TODAY()", "{} {2, 3, 4}"),
    ] {
        let mut workbook = Workbook::new();
        let sheet = workbook.add_worksheet();
        sheet.write_column(0, 0, ["Email", "a", "b", "c", "outside"]).unwrap().write_column(2, 1, ["Left", "a, (b", "Left"]).unwrap();
        for (row, year) in [(1, 2020), (2, 2999)] {
            sheet
                .write_with_format(row, 2, ExcelDateTime::from_ymd(year, 1, 1).unwrap(), &Format::new().set_num_format("yyyy-mm-dd"))
                .unwrap();
        }
        sheet.write(3, 3, true).unwrap();
        for (rule, format) in [("=TRUE", Format::new().set_bold()), (formula, Format::new().set_font_strikethrough())] {
            sheet.add_conditional_format(1, 0, 3, 0, &ConditionalFormatFormula::new().set_rule(rule).set_format(format)).unwrap();
        }
        let grid = read(workbook.save_to_buffer().unwrap()).unwrap();
        assert_eq!(format!("{:?} {:?}", grid.marked_rows, grid.unclear_rows), expected, "{formula}");
    }

    let extension = r#"<ext><x14:conditionalFormatting><x14:cfRule type="cellIs" operator="equal"><xm:f>&quot;b&quot;</xm:f>
        <x14:dxf><font><strike/></font></x14:dxf></x14:cfRule><xm:sqref>A1:A1048576</xm:sqref></x14:conditionalFormatting></ext>"#;
    let rows = ["a", "b"].map(|text| vec![calamine::Data::String(text.into())]);
    assert_eq!(Vec::from_iter(super::strike_rules::find(extension, "", &rows, jiff::civil::DateTime::MIN).rows), [2]);
}

#[test]
fn only_empty_cells_may_follow_the_last_column() {
    let padded = |end: &str| CLEAN.replace('\n', &format!("{}{end}\n", ",".repeat(16_381)));
    assert_eq!(column(&read(padded("")).unwrap(), "id"), ["j@example.com", "z@example.com"]);
    assert!(read(padded("x")).unwrap_err().contains("cell XFD1;"));
}

#[test]
fn rows_of_json_are_counted_before_they_are_parsed() {
    let rows = "{},".repeat(super::ROWS_MAX + 1);
    for start in ["[", r#"{"value": ["#] {
        assert!(read(format!("{start}{rows}")).unwrap_err().contains("too many rows"));
    }
    let quoted = format!(r#"[{{"email": "j@example.com", "name": "\"}},{rows}"}}]"#);
    assert_eq!(read(quoted).unwrap().rows.len(), 1);
}

#[test]
fn deep_nesting_is_refused_or_skipped() {
    use std::io::{Cursor, Write};
    let error = read(format!("[{{\"email\": {}", "[".repeat(100_000))).unwrap_err();
    assert!(error.contains("recursion limit"), "{error}");

    let mut workbook = rust_xlsxwriter::Workbook::new();
    workbook.add_worksheet().write_column(0, 0, ["Email", "ida@a"]).unwrap();
    let mut plain = zip::ZipArchive::new(Cursor::new(workbook.save_to_buffer().unwrap())).unwrap();
    let mut deep = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let nested = "<a>".repeat(10_000) + &"</a>".repeat(10_000);
    for index in 0..plain.len() {
        let name = plain.name_for_index(index).unwrap().unwrap().into_owned();
        let mut xml = std::io::read_to_string(plain.by_index(index).unwrap()).unwrap();
        xml.insert_str(xml.rfind("</").unwrap(), &nested);
        deep.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
        deep.write_all(xml.as_bytes()).unwrap();
    }
    assert_eq!(column(&read(deep.finish().unwrap().into_inner()).unwrap(), "id"), ["ida@a"]);
}
