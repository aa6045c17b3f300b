//! The file of a workbook: reads its sheets, and replaces it without losing what people changed meanwhile.

use super::package::Package;
use super::table::Table;
use super::{JOURNAL_SHEET, cell, configuration_problem};
use bytes::Bytes;
use calamine::{Reader, SheetType, SheetVisible, Xlsx, XlsxError};
use spalla_shared::problem::Problem;
use std::io::{Cursor, Read, Write};
use std::os::unix::fs::{MetadataExt, fchown};
use std::path::Path;
use std::time::SystemTime;

const LEN_MAX: u64 = 64 * 1024 * 1024;
/// Room for an ordinary workbook of [`LEN_MAX`] bytes: sheets compress to about a tenth.
const UNPACKED_LEN_MAX: u64 = 16 * LEN_MAX;
const LIST_UNPACKED_LEN_MAX: u64 = 256 * 1024 * 1024;
/// Files that are compared with the name of a missing workbook.
const COMPARED_MAX: usize = 1000;

pub(super) struct File {
    /// Name of the workbook.
    name: String,
    bytes: Bytes,
    sheets: Xlsx<Cursor<Bytes>>,
    version: Option<Version>,
}

/// Tells whether another program has written the file.
#[derive(PartialEq)]
struct Version {
    modified: Option<SystemTime>,
    len: u64,
}

impl File {
    pub fn read(path: &Path) -> Result<Self, Problem> {
        let name = workbook_name(path);
        let unreadable = |error: std::io::Error| configuration_problem(format!("cannot read workbook `{name}`: {error}"));
        let Some(version) = Version::of(path).map_err(unreadable)? else { return Err(missing(path)) };
        if version.len > LEN_MAX {
            return Err(configuration_problem(format!("cannot read workbook `{name}`: the file is larger than {LEN_MAX} bytes")));
        }
        let bytes = std::fs::read(path).map_err(unreadable)?;
        check_unpacked_len(&bytes, UNPACKED_LEN_MAX)
            .map_err(|error| configuration_problem(format!("cannot read workbook `{name}`: {error}")))?;
        Self::parse(name, bytes.into(), Some(version))
    }

    /// The file, or a new workbook with one empty sheet if there is none.
    pub fn read_or_create(path: &Path, sheet: &str) -> Result<Self, Problem> {
        if path.exists() {
            return Self::read(path);
        }
        let created = Package::new().and_then(|mut package| package.add_sheet(sheet, false).and_then(|()| package.into_bytes()));
        let created = created.map_err(|error| configuration_problem(format!("cannot create a workbook: {error}")))?;
        Self::parse(workbook_name(path), created.into(), None)
    }

    /// A workbook that is in no folder, such as an upload.
    pub fn from_bytes(name: &str, bytes: Bytes) -> Result<Self, Problem> {
        check_unpacked_len(&bytes, LIST_UNPACKED_LEN_MAX).map_err(configuration_problem)?;
        Self::parse(name.into(), bytes, None)
    }

    fn parse(name: String, bytes: Bytes, version: Option<Version>) -> Result<Self, Problem> {
        let sheets = Xlsx::new(Cursor::new(bytes.clone())).map_err(|error| {
            let reason = match error {
                XlsxError::Zip(_) | XlsxError::FileNotFound(_) => {
                    "it is not an Excel workbook; open it in a spreadsheet program and save it as .xlsx".into()
                }
                XlsxError::Password => "it is encrypted; remove its password".into(),
                other => other.to_string(),
            };
            configuration_problem(format!("cannot read workbook `{name}`: {reason}"))
        })?;
        Ok(Self { name, bytes, sheets, version })
    }

    /// The name of a sheet as the file has it.
    pub fn sheet(&self, name: &str) -> Option<String> {
        let sheets = || self.sheets.sheets_metadata().iter().filter(|sheet| sheet.typ == SheetType::WorkSheet);
        let equivalent = || sheets().find(|sheet| cell::normalised(&sheet.name) == cell::normalised(name));
        sheets().find(|sheet| sheet.name == name).or_else(equivalent).map(|sheet| sheet.name.clone())
    }

    pub fn visible_sheets(&self) -> Vec<String> {
        let sheets = self.sheets.sheets_metadata().iter().filter(|sheet| sheet.typ == SheetType::WorkSheet && sheet.name != JOURNAL_SHEET);
        sheets.filter(|sheet| sheet.visible == SheetVisible::Visible).map(|sheet| sheet.name.clone()).collect()
    }

    /// `name`: the sheet that was asked for, if any.
    pub fn missing_sheet(&self, name: Option<&str>) -> Problem {
        let missing = name.map_or("no visible sheet".to_owned(), |name| format!("no sheet `{name}`"));
        let names = self.sheets.sheet_names().into_iter().filter(|name| name != JOURNAL_SHEET).map(|name| format!("`{name}`"));
        let names = names.collect::<Vec<_>>().join(", ");
        configuration_problem(format!("workbook `{}` has {missing}; its sheets are {names}", self.name))
    }

    pub fn table(&mut self, sheet: &str) -> Result<Table, Problem> {
        self.table_up_to(sheet, usize::MAX)
    }

    /// The table is incomplete if its size exceeds `stop_size`.
    pub fn table_up_to(&mut self, sheet: &str, stop_size: usize) -> Result<Table, Problem> {
        let label = self.label(sheet);
        Table::read(&mut self.sheets, sheet, label, stop_size)
            .map_err(|error| configuration_problem(format!("cannot read workbook `{}`: {error}", self.name)))
    }

    /// Names a sheet in messages.
    pub fn label(&self, sheet: &str) -> String {
        format!("sheet `{sheet}` of workbook `{}`", self.name)
    }

    /// Applies `change` and replaces the file. False if another program has changed the file since it was read.
    pub fn replace(&self, path: &Path, change: impl FnOnce(&mut Package) -> Result<(), String>) -> Result<bool, Problem> {
        let problem = |error: String| Problem::standard("runtime", 500, format!("cannot write workbook `{}`: {error}", self.name));
        let mut package = Package::open(self.bytes.clone()).map_err(problem)?;
        change(&mut package).map_err(problem)?;
        let bytes = package.into_bytes().map_err(problem)?;
        self.write(path, &bytes).map_err(|error| problem(error.to_string()))
    }

    /// Replaces the texts for which `change` returns another one. `None` if there are none; false if another program has changed the file.
    pub fn replace_texts(&self, path: &Path, change: &dyn Fn(&str) -> Option<String>) -> Result<Option<bool>, Problem> {
        let problem = |error: String| Problem::standard("runtime", 500, format!("cannot write workbook `{}`: {error}", self.name));
        let mut package = Package::open(self.bytes.clone()).map_err(problem)?;
        if !package.replace_texts(change).map_err(problem)? {
            return Ok(None);
        }
        let bytes = package.into_bytes().map_err(problem)?;
        self.write(path, &bytes).map(Some).map_err(|error| problem(error.to_string()))
    }

    fn write(&self, path: &Path, bytes: &[u8]) -> std::io::Result<bool> {
        // Replaces the file that a link points to, not the link.
        let path = &path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let folder = path.parent().unwrap_or(Path::new("."));
        std::fs::create_dir_all(folder)?;
        let mut file = tempfile::NamedTempFile::new_in(folder)?;
        file.write_all(bytes)?;
        if let Ok(replaced) = path.metadata() {
            file.as_file().set_permissions(replaced.permissions())?;
            // Only root can keep the owner. A member of the group can keep the group.
            let _ = fchown(file.as_file(), Some(replaced.uid()), Some(replaced.gid()))
                .or_else(|_| fchown(file.as_file(), None, Some(replaced.gid())));
        }
        file.as_file().sync_all()?;
        if Version::of(path)? != self.version {
            return Ok(false);
        }
        file.persist(path)?;
        std::fs::File::open(folder)?.sync_all()?;
        Ok(true)
    }
}

impl Version {
    /// None if there is no file.
    fn of(path: &Path) -> std::io::Result<Option<Self>> {
        match path.metadata() {
            Ok(metadata) => Ok(Some(Self { modified: metadata.modified().ok(), len: metadata.len() })),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }
}

/// Counts until the limit is exceeded: the sizes that an archive states can be wrong. Damage is reported when the workbook is parsed.
fn check_unpacked_len(bytes: &[u8], len_max: u64) -> Result<(), String> {
    let Ok(mut archive) = zip::ZipArchive::new(Cursor::new(bytes)) else { return Ok(()) };
    let mut left = len_max + 1;
    for index in 0..archive.len() {
        let Ok(mut part) = archive.by_index(index).map(|part| part.take(left)) else { continue };
        let _ = std::io::copy(&mut part, &mut std::io::sink());
        left = part.limit();
    }
    if left == 0 {
        return Err(format!("unpacked, the workbook has more than {} MiB; split it", len_max >> 20));
    }
    Ok(())
}

pub(super) fn workbook_name(path: &Path) -> String {
    path.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}

/// Names a file that is probably meant, such as `Visitors.xls` for `visitors`.
fn missing(path: &Path) -> Problem {
    let name = workbook_name(path);
    let files = path.parent().and_then(|folder| folder.read_dir().ok()).into_iter().flatten().flatten().take(COMPARED_MAX);
    let similar = files.map(|file| file.path()).find(|file| cell::normalised(&workbook_name(file)) == cell::normalised(&name));
    let hint = similar.map(|file| format!("; save `{}` as `{name}.xlsx`", file.file_name().unwrap_or_default().to_string_lossy()));
    configuration_problem(format!("workbook `{name}.xlsx` does not exist{}", hint.unwrap_or_default()))
}
