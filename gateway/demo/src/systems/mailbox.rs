//! A mail server on loopback that keeps what the gateways send, and delivers nothing.

use parking_lot::Mutex;
use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

/// The oldest mail is removed first.
const MAILS_MAX: usize = 50;
/// Bytes of one connection. A mail with a pass and a logo has less than a hundredth of it.
const CONNECTION_SIZE_MAX: u64 = 16 * 1024 * 1024;

type Mails = Arc<Mutex<VecDeque<String>>>;

pub struct Mailbox {
    pub port: u16,
    mails: Mails,
}

impl Mailbox {
    /// Runs as long as the process.
    pub async fn start() -> io::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let mailbox = Self { port: listener.local_addr()?.port(), mails: Mails::default() };
        let mails = mailbox.mails.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(receive(stream, mails.clone()));
            }
        });
        Ok(mailbox)
    }

    /// Each with its headers, as it was sent. Newest first.
    pub fn mails(&self) -> Vec<String> {
        self.mails.lock().iter().cloned().collect()
    }
}

async fn receive(stream: TcpStream, mails: Mails) -> io::Result<()> {
    let (reader, mut writer) = stream.into_split();
    let mut lines = BufReader::new(reader.take(CONNECTION_SIZE_MAX)).lines();
    writer.write_all(b"220 demo\r\n").await?;
    while let Some(command) = lines.next_line().await? {
        if command.eq_ignore_ascii_case("QUIT") {
            return writer.write_all(b"221 bye\r\n").await;
        }
        if command.eq_ignore_ascii_case("DATA") {
            writer.write_all(b"354 go on\r\n").await?;
            let mut mail = String::new();
            loop {
                let line = lines.next_line().await?.ok_or(io::ErrorKind::UnexpectedEof)?;
                if line == "." {
                    break;
                }
                mail.push_str(line.strip_prefix('.').unwrap_or(&line));
                mail.push('\n');
            }
            keep(&mails, mail);
        }
        writer.write_all(b"250 ok\r\n").await?;
    }
    Ok(())
}

fn keep(mails: &Mails, mail: String) {
    let mut mails = mails.lock();
    mails.push_front(mail);
    mails.truncate(MAILS_MAX);
}
