//! The file of a workbook: a ZIP archive of XML parts (ECMA-376, part 2). Changes parts and copies all others unread.

use super::marked_rows;
use super::sheet_xml::{attribute, escape, set_cells};
use super::strike_rules::{self, Marks};
use super::table::Cells;
use bytes::Bytes;
use quick_xml::Reader;
use quick_xml::events::Event;
use spalla_shared::text_file::decode_unicode;
use std::collections::BTreeMap;
use std::io::{Cursor, Read, Write};
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

/// Namespaces of sheets and of references.
const NAMESPACES: [&str; 2] =
    ["http://schemas.openxmlformats.org/spreadsheetml/2006/main", "http://schemas.openxmlformats.org/officeDocument/2006/relationships"];
/// The same in files that were saved as "Strict Open XML".
const STRICT_NAMESPACES: [&str; 2] =
    ["http://purl.oclc.org/ooxml/spreadsheetml/main", "http://purl.oclc.org/ooxml/officeDocument/relationships"];
const XML_HEAD: &str = r#"<?xml version="1.0" encoding="UTF-8" standalone="yes"?>"#;
const PACKAGE: &str = "http://schemas.openxmlformats.org/package/2006";
const CONTENT_TYPES: &str = "[Content_Types].xml";

pub(super) struct Package {
    original: ZipArchive<Cursor<Bytes>>,
    changed: BTreeMap<String, String>,
}

/// A reference from one part to another.
struct Relationship {
    id: String,
    kind: String,
    /// Path of the other part in the archive.
    target: String,
}

impl Package {
    pub fn open(bytes: Bytes) -> Result<Self, String> {
        let original = ZipArchive::new(Cursor::new(bytes)).map_err(|error| error.to_string())?;
        Ok(Self { original, changed: BTreeMap::new() })
    }

    /// A workbook without sheets, which is valid only after [`Self::add_sheet`].
    pub fn new() -> Result<Self, String> {
        let empty = ZipWriter::new(Cursor::new(Vec::new())).finish().map_err(|error| error.to_string())?;
        let mut package = Self::open(empty.into_inner().into())?;
        let ([main, references], content) = (NAMESPACES, "application/vnd.openxmlformats");
        let parts = [
            (
                CONTENT_TYPES,
                format!(
                    r#"<Types xmlns="{PACKAGE}/content-types"><Default Extension="rels" ContentType="{content}-package.relationships+xml"/><Override PartName="/xl/workbook.xml" ContentType="{content}-officedocument.spreadsheetml.sheet.main+xml"/></Types>"#
                ),
            ),
            (
                "_rels/.rels",
                format!(
                    r#"<Relationships xmlns="{PACKAGE}/relationships"><Relationship Id="rId1" Type="{references}/officeDocument" Target="xl/workbook.xml"/></Relationships>"#
                ),
            ),
            ("xl/workbook.xml", format!(r#"<workbook xmlns="{main}"><sheets></sheets></workbook>"#)),
            ("xl/_rels/workbook.xml.rels", format!(r#"<Relationships xmlns="{PACKAGE}/relationships"></Relationships>"#)),
        ];
        package.changed.extend(parts.map(|(name, part)| (name.to_owned(), format!("{XML_HEAD}{part}"))));
        Ok(package)
    }

    /// Adds an empty sheet after the others.
    pub fn add_sheet(&mut self, name: &str, hidden: bool) -> Result<(), String> {
        let is_valid = (1..=31).contains(&name.encode_utf16().count()) && !name.contains(['[', ']', ':', '*', '?', '/', '\\']);
        if !is_valid || name.starts_with('\'') || name.ends_with('\'') {
            return Err(format!("`{name}` is not a valid name of a sheet: use 1 to 31 characters, without [ ] : * ? / \\"));
        }
        let workbook = self.workbook()?;
        let strict = self.part(&workbook)?.contains(STRICT_NAMESPACES[0]);
        let [main, references] = if strict { STRICT_NAMESPACES } else { NAMESPACES };
        let ids = self.elements(&workbook, "sheet", ["sheetId"])?.into_iter().filter_map(|[id]| id.parse::<u32>().ok());
        let id = ids.max().unwrap_or(0).saturating_add(1);
        let path = format!("{}worksheets/spalla{id}.xml", folder(&workbook));
        let state = if hidden { r#" state="hidden""# } else { "" };
        let name = escape(name);
        self.insert(
            &workbook,
            "sheets",
            &format!(r#"<sheet xmlns="{main}" xmlns:r="{references}" name="{name}" sheetId="{id}"{state} r:id="spalla{id}"/>"#),
        )?;
        self.insert(
            &relationships_path(&workbook),
            "Relationships",
            &format!(r#"<Relationship xmlns="{PACKAGE}/relationships" Id="spalla{id}" Type="{references}/worksheet" Target="/{path}"/>"#),
        )?;
        let kind = "application/vnd.openxmlformats-officedocument.spreadsheetml.worksheet+xml";
        let content = format!(r#"<Override xmlns="{PACKAGE}/content-types" PartName="/{path}" ContentType="{kind}"/>"#);
        self.insert(CONTENT_TYPES, "Types", &content)?;
        self.changed.insert(path, format!(r#"{XML_HEAD}<worksheet xmlns="{main}"><sheetData/></worksheet>"#));
        Ok(())
    }

    /// Writes cells; formulas are calculated again when the workbook is opened.
    pub fn set_cells(&mut self, sheet: &str, cells: &Cells) -> Result<(), String> {
        let path = self.sheet(sheet)?;
        let changed = set_cells(&self.part(&path)?, cells)?;
        self.changed.insert(path, changed);
        let workbook = self.workbook()?;
        let xml = self.part(&workbook)?;
        if !xml.contains("fullCalcOnLoad") {
            self.changed.insert(workbook, xml.replacen("calcPr ", r#"calcPr fullCalcOnLoad="1" "#, 1));
        }
        Ok(())
    }

    /// The numbers of the rows that are hidden or struck through.
    pub fn marked_rows(&mut self, sheet: &str, rows: &[Vec<calamine::Data>]) -> Result<Marks, String> {
        let (workbook, sheet) = (self.workbook()?, self.sheet(sheet)?);
        let styles = self.relationships(&workbook)?.into_iter().find(|relationship| relationship.kind.ends_with("/styles"));
        let styles = styles.map(|styles| self.part(&styles.target)).transpose()?.unwrap_or_default();
        let strings = self.relationships(&workbook)?.into_iter().find(|relationship| relationship.kind.ends_with("/sharedStrings"));
        // Some programs refer to this part without writing it.
        let strings = strings.and_then(|strings| self.part(&strings.target).ok()).unwrap_or_default();
        let (sheet, today) = (self.part(&sheet)?, jiff::ZonedDateTime::now().date().at(0, 0, 0, 0));
        let mut marks = strike_rules::find(&sheet, &styles, rows, today);
        marks.rows.extend(marked_rows::find(&sheet, &styles, &strings));
        marks.unclear_rows.retain(|row| !marks.rows.contains(row));
        Ok(marks)
    }

    /// Removes all cells of a sheet.
    pub fn clear(&mut self, sheet: &str) -> Result<(), String> {
        let path = self.sheet(sheet)?;
        let xml = self.part(&path)?;
        let (start, end) = (xml.find("sheetData"), xml.rfind("sheetData"));
        let content = start.zip(end).and_then(|(start, end)| Some((start + xml.get(start..)?.find('>')? + 1, xml.get(..end)?.rfind('<')?)));
        if let Some(content) = content.filter(|(start, end)| start <= end) {
            self.changed.insert(path, format!("{}{}", &xml[..content.0], &xml[content.1..]));
        }
        Ok(())
    }

    /// Extends the tables (as in Excel's "Format as table") that end above `row`, so that their filters include it.
    pub fn extend_tables(&mut self, sheet: &str, row: usize) -> Result<(), String> {
        let sheet = self.sheet(sheet)?;
        for table in self.relationships(&sheet)?.into_iter().filter(|relationship| relationship.kind.ends_with("/table")) {
            for [area, totals] in self.elements(&table.target, "table", ["ref", "totalsRowCount"])? {
                let start = area.strip_suffix(&row.to_string()).filter(|start| start.ends_with(|c: char| c.is_ascii_uppercase()));
                if let (Some(start), "" | "0") = (start, totals.as_str()) {
                    let extended = self.part(&table.target)?.replace(&format!("ref=\"{area}\""), &format!("ref=\"{start}{}\"", row + 1));
                    self.changed.insert(table.target.clone(), extended);
                }
            }
        }
        Ok(())
    }

    /// Replaces the texts of cells and notes for which `change` returns another one. Returns whether there were any.
    pub fn replace_texts(&mut self, change: &dyn Fn(&str) -> Option<String>) -> Result<bool, String> {
        let names = (0..self.original.len()).map(|index| Ok(self.original.by_index_raw(index)?.name()?.into_owned()));
        let names: Vec<String> = names.collect::<zip::result::ZipResult<_>>().map_err(|error| error.to_string())?;
        let mut is_changed = false;
        for name in names.into_iter().filter(|name| name.ends_with(".xml")) {
            let part = self.part(&name)?;
            if let Some(changed) = replace_texts(&part, change).map_err(|error| format!("{name}: {error}"))? {
                self.changed.insert(name, changed);
                is_changed = true;
            }
        }
        Ok(is_changed)
    }

    pub fn into_bytes(mut self) -> Result<Vec<u8>, String> {
        self.write().map_err(|error| error.to_string())
    }

    fn write(&mut self) -> zip::result::ZipResult<Vec<u8>> {
        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        let write = |archive: &mut ZipWriter<_>, name: &str, part: String| -> zip::result::ZipResult<()> {
            archive.start_file(name, SimpleFileOptions::default())?;
            Ok(archive.write_all(part.as_bytes())?)
        };
        for index in 0..self.original.len() {
            let part = self.original.by_index_raw(index)?;
            let name = part.name()?.into_owned();
            match self.changed.remove(&name) {
                Some(changed) => write(&mut archive, &name, changed)?,
                None => archive.raw_copy_file(part)?,
            }
        }
        for (name, part) in std::mem::take(&mut self.changed) {
            write(&mut archive, &name, part)?;
        }
        Ok(archive.finish()?.into_inner())
    }

    fn part(&mut self, path: &str) -> Result<String, String> {
        if let Some(changed) = self.changed.get(path) {
            return Ok(changed.clone());
        }
        let mut bytes = Vec::new();
        let mut part = self.original.by_name(path).map_err(|error| format!("{path}: {error}"))?;
        part.read_to_end(&mut bytes).and_then(|_| decode_unicode(&bytes)).map_err(|error| format!("{path}: {error}"))
    }

    fn workbook(&mut self) -> Result<String, String> {
        let found = self.relationships("")?.into_iter().find(|relationship| relationship.kind.ends_with("/officeDocument"));
        found.map(|relationship| relationship.target).ok_or_else(|| "the file has no workbook".into())
    }

    /// The path of a sheet.
    fn sheet(&mut self, name: &str) -> Result<String, String> {
        let workbook = self.workbook()?;
        let id = self.elements(&workbook, "sheet", ["name", "id"])?.into_iter().find(|[other, _]| other == name).map(|[_, id]| id);
        let relationship = self.relationships(&workbook)?.into_iter().find(|relationship| Some(&relationship.id) == id.as_ref());
        relationship.map(|relationship| relationship.target).ok_or_else(|| format!("sheet `{name}` was not found"))
    }

    /// References from a part; from the archive itself for an empty path.
    fn relationships(&mut self, path: &str) -> Result<Vec<Relationship>, String> {
        let (file, folder) = (relationships_path(path), folder(path));
        if !self.changed.contains_key(&file) && self.original.index_for_name(&file).is_none() {
            return Ok(Vec::new());
        }
        let elements = self.elements(&file, "Relationship", ["Id", "Type", "Target"])?;
        Ok(elements.into_iter().map(|[id, kind, target]| Relationship { id, kind, target: resolve(folder, &target) }).collect())
    }

    /// Attributes of all elements with a name. Prefixes are ignored, and missing attributes are empty.
    fn elements<const N: usize>(&mut self, path: &str, name: &str, attributes: [&str; N]) -> Result<Vec<[String; N]>, String> {
        let part = self.part(path)?;
        let mut reader = Reader::from_str(&part);
        let mut found = Vec::new();
        loop {
            match reader.read_event().map_err(|error| format!("{path}: {error}"))? {
                Event::Eof => return Ok(found),
                Event::Start(tag) | Event::Empty(tag) if tag.local_name().as_ref() == name => {
                    found.push(attributes.map(|name| attribute(&tag, name).unwrap_or_default()));
                }
                _ => {}
            }
        }
    }

    /// Inserts an element as the last one in `parent`.
    fn insert(&mut self, path: &str, parent: &str, element: &str) -> Result<(), String> {
        let mut xml = self.part(path)?;
        let end = xml.rfind(&format!("{parent}>")).and_then(|name| xml.get(..name)?.rfind("</"));
        xml.insert_str(end.ok_or_else(|| format!("{path} has no `{parent}`"))?, element);
        self.changed.insert(path.to_owned(), xml);
        Ok(())
    }
}

/// Texts are the content of elements with the name `t`, in all parts that contain any.
fn replace_texts(xml: &str, change: &dyn Fn(&str) -> Option<String>) -> Result<Option<String>, String> {
    let mut reader = Reader::from_str(xml);
    let position = |reader: &Reader<&[u8]>| usize::try_from(reader.buffer_position()).unwrap_or(usize::MAX);
    let (mut changed, mut copied, mut start) = (String::new(), 0, None);
    loop {
        let before = position(&reader);
        match reader.read_event().map_err(|error| error.to_string())? {
            Event::Eof => break,
            Event::Start(tag) if tag.local_name().as_ref() == "t" => start = Some(position(&reader)),
            Event::End(tag) if tag.local_name().as_ref() == "t" => {
                let Some(text) = start.take().and_then(|start| Some((start, xml.get(start..before)?))) else { continue };
                let plain = quick_xml::escape::unescape(text.1).map_err(|error| error.to_string())?;
                if let Some(new) = change(&plain) {
                    changed.push_str(xml.get(copied..text.0).unwrap_or_default());
                    changed.push_str(&escape(&new));
                    copied = before;
                }
            }
            _ => {}
        }
    }
    Ok((copied > 0).then(|| changed + xml.get(copied..).unwrap_or_default()))
}

/// `xl/` for `xl/workbook.xml`.
fn folder(path: &str) -> &str {
    path.rfind('/').map_or("", |slash| &path[..=slash])
}

fn relationships_path(path: &str) -> String {
    let folder = folder(path);
    format!("{folder}_rels/{}.rels", path.strip_prefix(folder).unwrap_or(path))
}

/// Path of a target that is given relative to `folder` (`../tables/table1.xml`), or absolute with a slash.
fn resolve(folder: &str, target: &str) -> String {
    let mut path: Vec<&str> = if target.starts_with('/') { Vec::new() } else { folder.split_terminator('/').collect() };
    for level in target.split('/') {
        match level {
            "" | "." => {}
            ".." => drop(path.pop()),
            name => path.push(name),
        }
    }
    path.join("/")
}
