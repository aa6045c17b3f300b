//! Marks a data folder while a restore fills it. On a partly filled folder, a gateway could start as an empty mesh.

use super::BackupError;
use std::fs::File;
use std::path::Path;

const MARK: &str = "restore-unfinished";

/// The mark stays if `fill` fails or is interrupted.
pub(super) async fn while_marked<T>(data: &Path, fill: impl Future<Output = Result<T, BackupError>>) -> Result<T, BackupError> {
    let path = data.join(MARK);
    let fail = |error| BackupError::File { path: path.clone(), error };
    let sync_folder = || File::open(data)?.sync_all();
    File::create(&path).and_then(|_| sync_folder()).map_err(fail)?;
    let filled = fill.await?;
    std::fs::remove_file(&path).and_then(|()| sync_folder()).map_err(fail)?;
    Ok(filled)
}

pub fn refuse_unfinished_restore(data: &Path) -> Result<(), BackupError> {
    if !data.join(MARK).exists() {
        return Ok(());
    }
    Err(BackupError::Refused(format!(
        "a restore into {} has not finished; empty that folder, and run `spalla restore` again",
        data.display()
    )))
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt;

    #[test]
    fn a_folder_is_refused_unless_its_restore_has_succeeded() {
        let failed = std::future::ready(Err(BackupError::Failed("the disk is full".into())));
        for (fill, is_usable) in
            [(std::future::pending().boxed(), false), (failed.boxed(), false), (std::future::ready(Ok(())).boxed(), true)]
        {
            let folder = tempfile::tempdir().unwrap();
            drop(while_marked(folder.path(), fill).now_or_never());
            assert_eq!(refuse_unfinished_restore(folder.path()).is_ok(), is_usable);
        }
    }
}
