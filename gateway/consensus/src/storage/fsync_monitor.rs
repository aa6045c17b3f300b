//! A file system for raft-engine that records failed fsyncs instead of returning them.
//!
//! raft-engine panics if an fsync fails, and panics again while unwinding, which ends the process without a message to the operator. The
//! log writer checks [`FsyncMonitor::failure`] after each write, before it reports anything as durable.

use super::zero_ahead::ZeroAhead;
use raft_engine::env::{DefaultFileSystem, FileSystem, Handle, Permission};
use std::io;
use std::path::Path;
use std::sync::{Arc, OnceLock};

type Inner = <DefaultFileSystem as FileSystem>::Handle;

pub(super) struct FsyncMonitor {
    inner: DefaultFileSystem,
    failure: Arc<OnceLock<String>>,
}

pub(super) struct MonitoredHandle {
    inner: Arc<Inner>,
    failure: Arc<OnceLock<String>>,
}

impl FsyncMonitor {
    pub fn new() -> Self {
        Self { inner: DefaultFileSystem, failure: Arc::default() }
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
        Ok(self.monitored(self.inner.create(path)?))
    }
    fn open<P: AsRef<Path>>(&self, path: P, permission: Permission) -> io::Result<MonitoredHandle> {
        Ok(self.monitored(self.inner.open(path, permission)?))
    }
    fn delete<P: AsRef<Path>>(&self, path: P) -> io::Result<()> {
        self.inner.delete(path)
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
        self.inner.new_writer(handle.inner.clone()).map(ZeroAhead::new)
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
