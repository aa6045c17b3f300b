//! Erases people from the workbooks in the operator's folder: from all texts in cells and notes. Numbers and the results of formulas stay.

use super::file::File;
use super::{APPEND_ATTEMPTS_MAX, Workbooks, blocking};
use spalla_shared::erasure::{Erasure, NameFilter};
use spalla_shared::problem::Problem;
use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Workbooks in the folder.
const FILES_MAX: usize = 1_000;

impl Workbooks {
    /// Returns the names of the workbooks that named one of the people, and a problem for each one that could not be changed. Reads each
    /// workbook once.
    pub async fn erase(&self, erasures: &[Erasure]) -> (Vec<String>, Vec<Problem>) {
        let erasures: Arc<[Erasure]> = erasures.into();
        let (mut changed, mut problems) = (Vec::new(), Vec::new());
        for path in workbooks(&self.folder) {
            let (lock, erasures, file) = (self.lock.clone(), erasures.clone(), path.clone());
            let erased = blocking(move || {
                let _guard = lock.lock();
                erase(&file, &erasures)
            });
            match erased.await {
                Ok(true) => changed.push(super::file::workbook_name(&path)),
                Ok(false) => {}
                Err(problem) => problems.push(problem),
            }
        }
        (changed, problems)
    }
}

fn workbooks(folder: &Path) -> Vec<PathBuf> {
    let files = folder.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
    files.filter(|path| path.extension().is_some_and(|extension| extension == "xlsx")).take(FILES_MAX).collect()
}

/// Whether the workbook named one of the people.
fn erase(path: &Path, erasures: &[Erasure]) -> Result<bool, Problem> {
    let filter = RefCell::new(NameFilter::new(erasures));
    let erase_text = |text: &str| {
        let named = if filter.borrow_mut().matches_text(text) { erasures } else { &[] };
        named.iter().fold(None, |erased: Option<String>, erasure| erasure.erase_text(erased.as_deref().unwrap_or(text)).or(erased))
    };
    for _ in 0..APPEND_ATTEMPTS_MAX {
        let file = File::read(path)?;
        let Some(replaced) = file.replace_texts(path, &erase_text)? else { return Ok(false) };
        if replaced {
            return Ok(true);
        }
    }
    let name = super::file::workbook_name(path);
    Err(Problem::standard(
        "runtime",
        500,
        format!("cannot write workbook `{name}`: another program keeps changing it; close it there, then try again"),
    ))
}
