//! A file system for raft-engine that records failed fsyncs instead of returning them.
//!
//! raft-engine panics if an fsync fails, and panics again while unwinding, which ends the process without a message to the operator. The
//! log writer checks [`FsyncMonitor::failure`] after each write, before it reports anything as durable.

use super::log_reserve::LogReserve;
use super::zero_ahead::ZeroAhead;
use raft_engine::env::{DefaultFileSystem, FileSystem, Handle, Permission};
use std::io;
use std::path::Path;
use std::sync::{Arc, OnceLock};

type Inner = <DefaultFileSystem as FileSystem>::Handle;

pub(super) struct FsyncMonitor {
    inner: DefaultFileSystem,
    reserve: LogReserve,
    failure: Arc<OnceLock<String>>,
}

pub(super) struct MonitoredHandle {
    inner: Arc<Inner>,
    failure: Arc<OnceLock<String>>,
}

impl FsyncMonitor {
    pub fn new(reserve: LogReserve) -> Self {
        Self { inner: DefaultFileSystem, reserve, failure: Arc::default() }
    }

    /// The error of the first failed fsync. After it, the content of the disk is unknown: the kernel may have dropped the pages and report
    /// success for the next fsync.
    pub fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    fn monitored(&self, inner: Inner) -> MonitoredHandle {
        MonitoredHandle { inner: Arc::new(inner), failure: self.failure.clone() }
    }
}

impl FileSystem for FsyncMonitor {
    type Handle = MonitoredHandle;
    type Reader = <DefaultFileSystem as FileSystem>::Reader;
    type Writer = ZeroAhead<<DefaultFileSystem as FileSystem>::Writer>;

    fn create<P: AsRef<Path>>(&self, path: P) -> io::Result<MonitoredHandle> {
        Ok(self.monitored(self.reserve.retry_while_full(|| self.inner.create(&path))?))
    }
    fn open<P: AsRef<Path>>(&self, path: P, permission: Permission) -> io::Result<MonitoredHandle> {
        Ok(self.monitored(self.inner.open(path, permission)?))
    }
    /// raft-engine deletes a file after it has copied its entries. If an fsync has failed, the copies may not be on the disk.
    fn delete<P: AsRef<Path>>(&self, path: P) -> io::Result<()> {
        if self.failure().is_some() { Ok(()) } else { self.inner.delete(path) }
    }
    fn rename<P: AsRef<Path>>(&self, from: P, to: P) -> io::Result<()> {
        self.inner.rename(from, to)
    }
    fn reuse<P: AsRef<Path>>(&self, from: P, to: P) -> io::Result<()> {
        self.inner.reuse(from, to)
    }
    fn new_reader(&self, handle: Arc<MonitoredHandle>) -> io::Result<Self::Reader> {
        self.inner.new_reader(handle.inner.clone())
    }
    fn new_writer(&self, handle: Arc<MonitoredHandle>) -> io::Result<Self::Writer> {
        self.inner.new_writer(handle.inner.clone()).map(|writer| ZeroAhead::new(writer, self.reserve.clone()))
    }
}

impl Handle for MonitoredHandle {
    fn truncate(&self, offset: usize) -> io::Result<()> {
        self.inner.truncate(offset)
    }
    fn file_size(&self) -> io::Result<usize> {
        self.inner.file_size()
    }
    fn sync(&self) -> io::Result<()> {
        if let Err(error) = self.inner.sync() {
            // Only the first error is kept; later ones follow from it.
            let _ = self.failure.set(format!("fsync failed: {error}; check whether the disk is defective"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use raft_engine::{Config, Engine, LogBatch};

    #[test]
    fn confirmed_writes_survive_the_loss_of_copies_whose_fsync_has_failed() {
        for (earlier_rewrites, is_failure_known) in [(0, true), (1, true), (0, false), (1, false)] {
            let folder = tempfile::tempdir().unwrap();
            let config = Config { dir: folder.path().to_str().unwrap().into(), enable_log_recycle: false, ..Config::default() };
            let files = || std::fs::read_dir(folder.path()).unwrap().map(|file| file.unwrap().path()).collect::<Vec<_>>();
            let monitor = Arc::new(FsyncMonitor::new(LogReserve::default()));
            let engine = Engine::open_with_file_system(config.clone(), monitor.clone()).unwrap();
            let mut batch = LogBatch::default();
            batch.put(7, b"vote".to_vec(), b"v1".to_vec()).unwrap();
            engine.write(&mut batch, true).unwrap();
            let rewrite = || {
                engine.purge_manager().must_rewrite_rewrite_queue();
                engine.purge_manager().must_rewrite_append_queue(None, None);
            };
            (0..earlier_rewrites).for_each(|_| rewrite());
            let durable = files();
            if is_failure_known {
                monitor.failure.set("fsync failed".into()).unwrap();
            }
            rewrite();
            drop(engine);
            for copy in files().iter().filter(|file| !durable.contains(file)) {
                std::fs::remove_file(copy).unwrap();
            }
            // Without a failure the old files must go, or an erasure would not reach them.
            assert_eq!(Engine::open(config).unwrap().get(7, b"vote").is_some(), is_failure_known, "after {earlier_rewrites} rewrites");
        }
    }
}
