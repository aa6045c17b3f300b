//! Label printers that read ZPL II from a TCP connection. They confirm no job, and keep one that they cannot print.
//!
//! ```text
//! status until idle -> label -> status until idle, otherwise ~JA
//! ```

use super::job::{self, BUSY_WAIT_MAX, CONNECT_TIMEOUT, POLL_INTERVAL, PrintError, Printed, RESULT_WAIT_MAX, SEND_TIMEOUT};
use super::zpl_status::{QUERY, Status};
use crate::badge::{Badge, Bitmap, Label};
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

/// Some printers and print servers never report a status, and some do not close the connection.
const REPLY_WAIT: Duration = Duration::from_secs(1);
const STATUS_LEN_MAX: u64 = 1_024;
/// Bytes of one graphic field, as `^GF` allows.
const FIELD_LEN_MAX: usize = 99_999;
/// Deletes all jobs. A badge is sent only to an idle printer, so these are no earlier ones of others.
const CANCEL_ALL: &[u8] = b"~JA\r\n";

pub async fn print(addresses: &[SocketAddr], badge: Badge, label: Label) -> Result<Printed, PrintError> {
    let job = job::render(badge, label, encode).await?;
    let mut printer = Printer { addresses, stream: None };
    let reports_status = printer.await_idle().await?;
    let sent = printer.write(&job).await;
    if !reports_status {
        return sent.and(printer.close().await).map(|()| Printed::Sent).map_err(|_| PrintError::Interrupted);
    }
    let result = if sent.is_ok() { printer.follow().await } else { Err(PrintError::Interrupted) };
    if result.is_err() {
        printer.write(CANCEL_ALL).await.map_err(|_| PrintError::NotWithdrawn)?;
    }
    drop(printer.close().await);
    result
}

struct Printer<'a> {
    addresses: &'a [SocketAddr],
    stream: Option<TcpStream>,
}

impl Printer<'_> {
    /// Returns whether the printer reports its status.
    async fn await_idle(&mut self) -> Result<bool, PrintError> {
        let (until, mut has_reported) = (Instant::now() + BUSY_WAIT_MAX, false);
        loop {
            match self.status().await {
                Ok(Status::Idle) => return Ok(true),
                Ok(Status::Unknown) if !has_reported => return Ok(false),
                Ok(Status::Incomplete) => return Err(PrintError::Stopped),
                Ok(Status::Failed(error)) => return Err(error),
                Err(error) if !has_reported => return Err(PrintError::Unreachable(error.to_string())),
                _ if Instant::now() >= until => return Err(PrintError::Busy),
                _ => has_reported = true,
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn follow(&mut self) -> Result<Printed, PrintError> {
        let until = Instant::now() + RESULT_WAIT_MAX;
        loop {
            sleep(POLL_INTERVAL).await;
            match self.status().await {
                Ok(Status::Idle) => return Ok(Printed::Sent),
                Ok(Status::Failed(error)) => return Err(error),
                _ if Instant::now() < until => {}
                Ok(Status::HasJobs | Status::Incomplete) => return Err(PrintError::Stopped),
                Ok(Status::Unknown) | Err(_) => return Err(PrintError::Interrupted),
            }
        }
    }

    async fn status(&mut self) -> io::Result<Status> {
        self.write(QUERY).await?;
        let mut stream = self.stream.take().ok_or(io::ErrorKind::NotConnected)?.take(STATUS_LEN_MAX);
        let (mut reply, until) = (Vec::new(), Instant::now() + SEND_TIMEOUT);
        while matches!(Status::read(&reply), Status::Unknown | Status::Incomplete) && Instant::now() < until {
            let Ok(read) = timeout(REPLY_WAIT, stream.read_buf(&mut reply)).await else { break };
            if read? == 0 {
                return Err(io::Error::other("it has closed the connection, or does not speak ZPL"));
            }
        }
        self.stream = Some(stream.into_inner());
        Ok(Status::read(&reply))
    }

    /// Connects if there is no connection, or the printer has closed it.
    async fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        let mut stream = match self.stream.take().filter(is_open) {
            Some(stream) => stream,
            None => timeout(CONNECT_TIMEOUT, TcpStream::connect(self.addresses)).await??,
        };
        stream.set_nodelay(true)?;
        timeout(SEND_TIMEOUT, stream.write_all(bytes)).await??;
        self.stream = Some(stream);
        Ok(())
    }

    /// Closing with unread bytes resets the connection, which can discard what was written last.
    async fn close(self) -> io::Result<()> {
        let Some(mut stream) = self.stream else { return Ok(()) };
        stream.shutdown().await?;
        timeout(REPLY_WAIT, stream.take(STATUS_LEN_MAX).read_to_end(&mut Vec::new())).await.unwrap_or(Ok(0)).map(drop)
    }
}

/// Also discards replies to earlier queries.
fn is_open(stream: &TcpStream) -> bool {
    let mut reads = std::iter::repeat_with(|| stream.try_read(&mut [0; STATUS_LEN_MAX as usize])).take(4);
    matches!(reads.find(|read| !matches!(read, Ok(1..))), Some(Err(error)) if error.kind() == io::ErrorKind::WouldBlock)
}

fn encode(page: &Bitmap) -> Vec<u8> {
    let (stride, rows) = (page.stride(), FIELD_LEN_MAX / page.stride());
    let field = |(number, band): (usize, &[u8])| {
        format!("^FO0,{}^GFA,{len},{len},{stride},{}^FS", number * rows, hex::encode_upper(band), len = band.len())
    };
    let fields: Vec<String> = page.bytes().chunks(rows * stride).enumerate().map(field).collect();
    format!("^XA^PW{}^LL{}^LH0,0\n{}\n^PQ1^XZ\n", page.width(), page.height(), fields.join("\n")).into_bytes()
}
