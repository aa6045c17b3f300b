//! Workbooks as people keep them: titles, formats, formulas, merged cells, dates, texts with blanks.

use super::*;
use rust_xlsxwriter::{ExcelDateTime, Format, Note, Table as ExcelTable, TableColumn, Workbook, Worksheet};
use std::collections::BTreeMap;
use std::io::Read;
use std::os::unix::fs::PermissionsExt;

struct Folder {
    folder: tempfile::TempDir,
    workbooks: Workbooks,
}

impl Folder {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        Self { workbooks: Workbooks::new(folder.path().into()), folder }
    }
    /// A folder with `list.xlsx`, whose first sheet `fill` writes.
    fn with_list(fill: impl FnOnce(&mut Worksheet)) -> Self {
        let (folder, mut workbook) = (Self::new(), Workbook::new());
        fill(workbook.add_worksheet().set_name("Visitors").unwrap());
        workbook.save(folder.path("list")).unwrap();
        folder
    }
    fn path(&self, workbook: &str) -> PathBuf {
        self.folder.path().join(format!("{workbook}.xlsx"))
    }
    async fn find(&self, conditions: Value) -> Result<Value, String> {
        result(self.workbooks.find("list", None, &conditions, &[]).await)
    }
    async fn append(&self, values: Value, key: &str) -> Result<Value, String> {
        result(self.workbooks.append("list", None, &values, key).await).map(|output| output.get("row").cloned().unwrap())
    }
    fn rows(&self, workbook: &str, sheet: &str) -> Vec<Vec<Data>> {
        let mut file = File::read(&self.path(workbook)).unwrap();
        file.table(sheet).unwrap().rows
    }
    /// The files in the archive of `list.xlsx`.
    fn parts(&self) -> BTreeMap<String, String> {
        let mut archive = zip::ZipArchive::new(std::fs::File::open(self.path("list")).unwrap()).unwrap();
        let len = archive.len();
        let read = |index| {
            let (mut part, mut text) = (archive.by_index(index).unwrap(), String::new());
            part.read_to_string(&mut text).unwrap();
            (part.name().unwrap().into_owned(), text)
        };
        (0..len).map(read).collect()
    }
}

fn result(outcome: Outcome) -> Result<Value, String> {
    match outcome {
        Outcome::Done { output } => Ok(output),
        Outcome::Failed { problem } => Err(problem.detail.unwrap().to_string()),
        other => panic!("{other:?}"),
    }
}

fn json(text: &str) -> Value {
    Value::from_json(text).unwrap()
}

fn write_rows(sheet: &mut Worksheet, first: u32, rows: &[&[&str]]) {
    for (row, cells) in (first..).zip(rows) {
        for (column, cell) in (0..).zip(*cells).filter(|(_, cell)| !cell.is_empty()) {
            sheet.write_string(row, column, *cell).unwrap();
        }
    }
}

#[tokio::test]
async fn an_append_is_idempotent_per_key_and_keeps_other_sheets() {
    let folder = Folder::new();
    let append = |sheet: &'static str, values: &str, key: &'static str| {
        let (workbooks, values) = (&folder.workbooks, json(values));
        async move { result(workbooks.append("register", Some(sheet), &values, key).await) }
    };
    let first = append("2026", r#"{"visitor":"Ada","badge":7}"#, "k1").await;
    assert_eq!(first, Ok(json(r#"{"row":2}"#)), "row 1 is the header");
    assert_eq!(append("2026", r#"{"visitor":"Ada","badge":7}"#, "k1").await, first, "the same effect again");
    append("2026", r#"{"visitor":"Grace","badge":8}"#, "k2").await.unwrap();
    append("log", r#"["a",1.5]"#, "k3").await.unwrap();
    assert_eq!((folder.rows("register", "2026").len(), folder.rows("register", "log").len()), (3, 1));
    // Another process: nothing is remembered in memory.
    let again = Workbooks::new(folder.folder.path().into());
    let find = |conditions| {
        let again = &again;
        async move { result(again.find("register", None, &json(conditions), &[]).await).unwrap() }
    };
    assert_eq!(find(r#"{"badge":8}"#).await, json(r#"{"visitor":"Grace","badge":8}"#));
    assert_eq!(find(r#"{"badge":"7"}"#).await, json(r#"{"visitor":"Ada","badge":7}"#));
    assert_eq!(find(r#"{"badge":9}"#).await, Value::Null);
}

#[tokio::test]
async fn an_append_below_a_title_keeps_all_else_in_the_workbook() {
    let folder = Folder::with_list(|sheet| {
        let title = Format::new().set_bold().set_font_size(18);
        sheet.merge_range(0, 0, 0, 3, "Expected visitors", &title).unwrap();
        write_rows(sheet, 2, &[&["Name", "E-Mail", "Hours"], &["Vera", "vera@example.com"]]);
        sheet.write_formula(3, 2, "=4*2").unwrap();
        sheet.set_column_width(1, 40).unwrap();
        sheet.insert_note(3, 0, &Note::new("VIP")).unwrap();
        // An empty row with a format, as people leave them below a list.
        sheet.write_blank(4, 0, &title).unwrap();
        let table = ExcelTable::new().set_columns(&["Name", "E-Mail", "Hours"].map(|name| TableColumn::new().set_header(name)));
        sheet.add_table(2, 0, 3, 2, &table).unwrap();
    });
    std::fs::set_permissions(folder.path("list"), PermissionsExt::from_mode(0o664)).unwrap();
    let before = folder.parts();
    assert_eq!(folder.append(json(r#"{"email":"omar@example.com","name":"Omar <O>","badge":7}"#), "k1").await, Ok(Value::Int(5)));
    let text = |text: &str| Data::String(text.into());
    let rows = folder.rows("list", "Visitors");
    assert_eq!(rows[2], [text("Name"), text("E-Mail"), text("Hours"), text("badge")]);
    assert_eq!(rows[4], [text("Omar <O>"), text("omar@example.com"), Data::Empty, Data::Float(7.0)]);
    assert_eq!((&rows[0], rows.len()), (&vec![text("Expected visitors")], 5));

    let after = folder.parts();
    let changed: Vec<&str> = before.iter().filter(|(name, part)| after.get(*name) != Some(part)).map(|(name, _)| name.as_str()).collect();
    let expected =
        ["[Content_Types].xml", "xl/_rels/workbook.xml.rels", "xl/tables/table1.xml", "xl/workbook.xml", "xl/worksheets/sheet1.xml"];
    assert_eq!(changed, expected);
    assert!(after["xl/tables/table1.xml"].contains(r#"ref="A3:C5""#), "{}", after["xl/tables/table1.xml"]);
    let sheet = &after["xl/worksheets/sheet1.xml"];
    assert!(["<f>4*2</f>", "<cols>", "<mergeCell ", "<legacyDrawing "].iter().all(|kept| sheet.contains(kept)), "{sheet}");
    assert_eq!(std::fs::metadata(folder.path("list")).unwrap().permissions().mode() & 0o777, 0o664);

    assert_eq!(folder.append(json(r#"{"Name":"Eve"}"#), "k2").await, Ok(Value::Int(6)));
    assert_eq!(folder.find(json(r#"{"name":"eve"}"#)).await.unwrap().get("name"), Some(&Value::from("Eve")));
}

#[tokio::test]
async fn a_formula_is_not_overwritten_by_an_append() {
    let folder = Folder::with_list(|sheet| {
        write_rows(sheet, 0, &[&["name", "greeting"]]);
        sheet.write_formula(1, 1, rust_xlsxwriter::Formula::new("=IF(A2=\"\",\"\",\"Hello \"&A2)").set_result(" ")).unwrap();
    });
    let before = std::fs::read(folder.path("list")).unwrap();
    let error = folder.append(json(r#"{"name":"Vera","greeting":"Hi"}"#), "k1").await.unwrap_err();
    assert_eq!(error, "cannot write workbook `list`: cell B2 has a formula, which would be lost; leave this column out");
    assert_eq!(std::fs::read(folder.path("list")).unwrap(), before);
    assert_eq!(folder.append(json(r#"{"name":"Vera"}"#), "k1").await, Ok(Value::Int(2)));
    assert!(folder.parts()["xl/worksheets/sheet1.xml"].contains("<f>IF("));
}

#[tokio::test]
async fn a_row_is_added_where_a_sheet_has_only_a_title_or_no_known_column() {
    let folder = Folder::with_list(|sheet| write_rows(sheet, 0, &[&["Register 2026"]]));
    assert_eq!(folder.append(json(r#"{"name":"Vera"}"#), "k1").await, Ok(Value::Int(3)));
    assert_eq!(folder.append(json(r#"{"name":"Omar"}"#), "k2").await, Ok(Value::Int(4)));
    assert_eq!(folder.find(json(r#"{"name":"Omar"}"#)).await, Ok(json(r#"{"name":"Omar"}"#)));

    let folder = Folder::with_list(|sheet| write_rows(sheet, 0, &[&["List"], &["Name", "Firma"], &["Vera", "Acme"]]));
    assert_eq!(folder.append(json(r#"{"company":"Initech"}"#), "k1").await, Ok(Value::Int(4)));
    assert_eq!(folder.rows("list", "Visitors")[1].len(), 3);
    assert_eq!(folder.find(json(r#"{"company":"Initech"}"#)).await.unwrap().get("company"), Some(&Value::from("Initech")));
}

#[tokio::test]
async fn a_change_by_another_program_is_not_overwritten() {
    let folder = Folder::with_list(|sheet| write_rows(sheet, 0, &[&["name"], &["Vera"]]));
    let (path, other) = (folder.path("list"), Folder::with_list(|sheet| write_rows(sheet, 0, &[&["name"], &["Omar"], &["Eve"]])));
    let file = File::read(&path).unwrap();
    std::fs::copy(other.path("list"), &path).unwrap();
    assert!(!file.replace(&path, |package| package.add_sheet("new", false)).unwrap());
    assert_eq!(folder.rows("list", "Visitors").len(), 3);
    assert!(File::read(&path).unwrap().replace(&path, |package| package.add_sheet("new", false)).unwrap());
}

#[tokio::test]
async fn the_header_is_found_below_a_title_and_names_are_compared_as_people_read_them() {
    let folder = Folder::with_list(|sheet| {
        let rows: [&[&str]; 5] = [
            &["Expected visitors", "", "as of 17.12."],
            &[],
            &["Name ", " E-Mail", "First\u{a0}visit", "", "name ", "Licence plate"],
            &[],
            &["Vera", "Vera@Example.com", "yes", "x", "Anna", "B-AB 1234"],
        ];
        write_rows(sheet, 0, &rows);
        write_rows(sheet, 9, &[&[" "], &["\u{a0}"]]);
    });
    let vera = json(r#"{"name":"Vera","E-Mail":"Vera@Example.com","First visit":"yes","name2":"Anna","Licence plate":"B-AB 1234"}"#);
    assert_eq!(folder.find(json(r#"{"name":"vera"}"#)).await, Ok(vera));
    let found = folder.find(json(r#"{"licencePlate":"BAB1234","email":"vera@example.com"}"#)).await.unwrap();
    assert_eq!((found.get("licencePlate"), found.get("email")), (Some(&Value::from("B-AB 1234")), Some(&Value::from("Vera@Example.com"))));
    assert_eq!(folder.find(json(r#"{"name2":"Anna"}"#)).await.unwrap().get("Name"), Some(&Value::from("Vera")));
    assert_eq!(
        folder.find(json(r#"{"badge":7,"name":"Vera"}"#)).await.unwrap_err(),
        "sheet `Visitors` of workbook `list` has no column `badge`; its header, row 3, has the columns `Name`, `E-Mail`, `First visit`, \
         `name2`, `Licence plate`"
    );
    let columns = ["first visit".into(), "company".into()];
    let found = |columns: Vec<Arc<str>>| {
        let workbooks = &folder.workbooks;
        async move { result(workbooks.find("list", Some("visitors"), &json(r#"{"name":"Vera"}"#), &columns).await) }
    };
    assert_eq!(found(columns[..1].to_vec()).await.unwrap().get("first visit"), Some(&Value::from("yes")));
    assert!(found(columns.to_vec()).await.unwrap_err().contains("has no column `company`"));
}

#[tokio::test]
async fn a_list_is_found_after_a_cover_sheet() {
    let folder = Folder::new();
    let mut workbook = Workbook::new();
    write_rows(workbook.add_worksheet().set_name("Read me").unwrap(), 0, &[&["How to use", "this list"]]);
    write_rows(workbook.add_worksheet().set_name("Visitors").unwrap(), 0, &[&["name"], &["Vera"]]);
    workbook.save(folder.path("list")).unwrap();
    assert_eq!(folder.append(json(r#"{"name":"Omar"}"#), "k1").await, Ok(Value::Int(3)));
    assert_eq!(folder.find(json(r#"{"name":"omar"}"#)).await, Ok(json(r#"{"name":"Omar"}"#)));
    assert_eq!((folder.rows("list", "Read me").len(), folder.rows("list", "Visitors").len()), (1, 3));
}

#[tokio::test]
async fn cells_merged_over_rows_count_for_each_row() {
    let folder = Folder::with_list(|sheet| {
        let format = Format::new();
        write_rows(sheet, 2, &[&["", "name", "mail", "name"], &["Acme", "Vera", "v@a.com", "Anna"], &["", "Omar", "o@a.com", "Anna"]]);
        sheet.merge_range(1, 0, 2, 0, "Company", &format).unwrap();
        sheet.merge_range(1, 1, 1, 2, "Visitor", &format).unwrap();
        sheet.merge_range(3, 0, 4, 0, "Acme", &format).unwrap();
        sheet.write_string(1, 3, "Host").unwrap();
    });
    let omar = json(r#"{"company":"Acme","name":"Omar","mail":"o@a.com","name2":"Anna"}"#);
    assert_eq!(folder.find(json(r#"{"company":"acme","name":"Omar"}"#)).await, Ok(omar));
    assert_eq!(folder.find(json(r#"{"company":"acme"}"#)).await.unwrap().get("name"), Some(&Value::from("Vera")));
}

#[tokio::test]
async fn an_exact_match_is_preferred_and_an_unclear_one_is_reported() {
    let folder = Folder::with_list(|sheet| {
        write_rows(sheet, 0, &[&["order", "day", "seen"], &["47-111", "03/04/2026"], &["4711-1", "17.12.2026"]]);
        let at = ExcelDateTime::parse_from_str("2026-12-17 09:20").unwrap();
        sheet.write_datetime_with_format(2, 2, &at, &Format::new().set_num_format("yyyy-mm-dd hh:mm")).unwrap();
    });
    let order = |found: Result<Value, String>| found.map(|row| row.get("order").cloned());
    assert_eq!(order(folder.find(json(r#"{"order":"4711-1"}"#)).await), Ok(Some(Value::from("4711-1"))));
    assert_eq!(order(folder.find(json(r#"{"order":"47111"}"#)).await), Ok(Some(Value::from("47-111"))), "the first of both");
    assert_eq!(order(folder.find(json(r#"{"day":"2026-12-17"}"#)).await), Ok(Some(Value::from("4711-1"))));
    assert_eq!(order(folder.find(json(r#"{"seen":"2026-12-17T09:20"}"#)).await), Ok(Some(Value::from("4711-1"))));
    let error = folder.find(json(r#"{"day":"2026-04-03"}"#)).await.unwrap_err();
    assert!(
        error.starts_with(r#"sheet `Visitors` of workbook `list`: cannot compare `03/04/2026` in cell B2 with "2026-04-03"; store"#),
        "{error}"
    );
}

#[tokio::test]
async fn errors_name_the_file_the_sheet_and_what_to_do() {
    let folder = Folder::with_list(|sheet| write_rows(sheet, 0, &[&["name"]]));
    std::fs::write(folder.folder.path().join("Old List.xls"), "name").unwrap();
    std::fs::write(folder.path("text"), "name,company\nVera,Acme\n").unwrap();
    let find = |workbook: &'static str, sheet: Option<&'static str>| {
        let workbooks = &folder.workbooks;
        async move { result(workbooks.find(workbook, sheet, &json(r#"{"name":"Vera"}"#), &[]).await).unwrap_err() }
    };
    assert_eq!(find("old-list", None).await, "workbook `old-list.xlsx` does not exist; save `Old List.xls` as `old-list.xlsx`");
    assert_eq!(find("other", None).await, "workbook `other.xlsx` does not exist");
    assert!(find("text", None).await.ends_with("it is not an Excel workbook; open it in a spreadsheet program and save it as .xlsx"));
    assert_eq!(find("list", Some("Guests")).await, "workbook `list` has no sheet `Guests`; its sheets are `Visitors`");
    assert_eq!(find("../list", None).await, "`../list` is not a valid name of a workbook");
    let invalid = result(folder.workbooks.append("list", Some("a/b"), &json("[1]"), "k").await).unwrap_err();
    assert!(invalid.contains("`a/b` is not a valid name of a sheet"), "{invalid}");
}

#[tokio::test]
async fn an_erased_person_is_in_no_part_of_a_workbook() {
    let folder = Folder::with_list(|sheet| {
        sheet.write_row(0, 0, ["Name", "Room"]).unwrap();
        sheet.write_row(1, 0, ["Vera Vogel", "4 & 5"]).unwrap();
        sheet.write_row(2, 0, ["Tom Test", "6"]).unwrap();
    });
    folder.append(json(r#"{"Name":"Vogel, Vera","Room":"7"}"#), "k").await.unwrap();
    folder.append(json(r#"{"Name":"Uwe Ulm for Vera Vogel","Room":"u@x.org"}"#), "l").await.unwrap();
    let erasures = [("erased-1", "v@x.org", "Vera Vogel"), ("erased-2", "u@x.org", "Uwe Ulm"), ("erased-3", "w@x.org", "Wim Wald")].map(
        |(pseudonym, id, name)| spalla_shared::erasure::Erasure::new(pseudonym, "salt", spalla_shared::time::Timestamp(0), id, [name]),
    );
    let (changed, problems) = folder.workbooks.erase(&erasures).await;
    assert_eq!((changed, problems), (vec!["list".to_owned()], Vec::new()));
    let text = |text: &str| Data::String(text.into());
    let rows = folder.rows("list", "Visitors");
    assert_eq!((&rows[1][..], &rows[2][0], &rows[3][0]), (&[text("erased-1"), text("4 & 5")][..], &text("Tom Test"), &text("erased-1")));
    assert_eq!(rows[4], [text("erased-2 for erased-1"), text("erased-2")]);
    assert!(folder.parts().values().all(|part| !part.contains("Vogel")));
    assert_eq!(folder.workbooks.erase(&erasures).await.0, Vec::<String>::new());
}
