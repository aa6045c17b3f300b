//! A mail server on loopback that keeps what it receives.

use crate::until;
use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

pub struct SmtpServer {
    pub port: u16,
    received: Arc<Mutex<Received>>,
    task: JoinHandle<()>,
}

#[derive(Default)]
struct Received {
    /// `user:password` of each attempt.
    logins: Vec<String>,
    /// Recipient and content.
    messages: Vec<(String, String)>,
    deferred: Option<&'static str>,
    has_deferred: bool,
}

impl SmtpServer {
    /// `login`: the `user:password` without which it accepts nothing.
    pub async fn start(login: Option<&'static str>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let (port, received) = (listener.local_addr().expect("an address").port(), Arc::<Mutex<Received>>::default());
        let shared = received.clone();
        let task = tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                tokio::spawn(session(socket, login, shared.clone()));
            }
        });
        Self { port, received, task }
    }

    /// `user:password` of each attempt to log in.
    pub fn logins(&self) -> Vec<String> {
        self.received.lock().expect("not poisoned").logins.clone()
    }

    /// The address whose mailbox is full from now on.
    pub fn defer(&self, address: Option<&'static str>) {
        let mut received = self.received.lock().expect("not poisoned");
        (received.deferred, received.has_deferred) = (address, false);
    }

    /// Since the last call of [`Self::defer`].
    pub fn has_deferred(&self) -> bool {
        self.received.lock().expect("not poisoned").has_deferred
    }

    /// All messages so far, decoded as by [`Self::message_to`].
    pub fn messages(&self) -> Vec<String> {
        let received = self.received.lock().expect("not poisoned");
        received.messages.iter().map(|(_, message)| message.replace("=\n", "").replace("=3D", "=")).collect()
    }

    /// Waits for a message to this address. Returns it with its headers; soft line breaks and `=3D` of quoted-printable are decoded.
    pub async fn message_to(&self, address: &str) -> String {
        let find = async || self.received.lock().expect("not poisoned").messages.iter().rev().find(|(to, _)| to == address).cloned();
        until(&format!("a mail to {address} arrives"), find).await.1.replace("=\n", "").replace("=3D", "=")
    }
}

impl Drop for SmtpServer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn session(socket: TcpStream, login: Option<&str>, received: Arc<Mutex<Received>>) -> std::io::Result<()> {
    let (read, mut write) = socket.into_split();
    let mut lines = BufReader::new(read).lines();
    let (mut is_allowed, mut to) = (login.is_none(), String::new());
    write.write_all(b"220 test\r\n").await?;
    while let Some(line) = lines.next_line().await? {
        let reply = if line.starts_with("EHLO [") {
            "421 4.7.0 greet with a name"
        } else if line.starts_with("EHLO") {
            "250-test\r\n250 AUTH PLAIN"
        } else if let Some(encoded) = line.strip_prefix("AUTH PLAIN ") {
            let given = String::from_utf8_lossy(&BASE64.decode(encoded).unwrap_or_default()).trim_start_matches('\0').replace('\0', ":");
            is_allowed = login.is_none_or(|login| login == given);
            received.lock().expect("not poisoned").logins.push(given);
            if is_allowed { "235 2.7.0 welcome" } else { "535 5.7.8 wrong user or password" }
        } else if line == "QUIT" {
            "221 bye"
        } else if !is_allowed {
            "530 5.7.0 log in first"
        } else if line == "DATA" {
            write.write_all(b"354 go on\r\n").await?;
            let mut content = String::new();
            while let Some(line) = lines.next_line().await?.filter(|line| line != ".") {
                content += &format!("{line}\n");
            }
            received.lock().expect("not poisoned").messages.push((to.clone(), content));
            "250 2.0.0 queued as 4F2A"
        } else {
            if let Some(address) = line.strip_prefix("RCPT TO:") {
                to = address.trim_matches(['<', '>']).to_owned();
            }
            let mut received = received.lock().expect("not poisoned");
            let is_full = received.deferred == Some(&*to);
            received.has_deferred |= is_full;
            if is_full { "452 4.2.2 the mailbox is full" } else { "250 ok" }
        };
        write.write_all(format!("{reply}\r\n").as_bytes()).await?;
    }
    Ok(())
}
