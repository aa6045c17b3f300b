//! The troubles that every driver, printer and mail provider meets. Each crate includes this file, and its `troubles.rs` plays them in the
//! terms of its protocols, on loopback and on paused time.

#![allow(dead_code, reason = "no crate needs all of it")]

use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

/// What the other side does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trouble {
    /// It takes connections, and answers nothing.
    Silent,
    /// It refuses for now, because it has other work.
    Busy,
    /// It refuses for now, because it gets too many requests.
    RateLimited,
    /// It closes a connection whenever it has answered.
    ClosedWhileIdle,
    /// It takes the work, and never finishes it.
    NeverDone,
}

impl Trouble {
    pub const ALL: [Self; 5] = [Self::Silent, Self::Busy, Self::RateLimited, Self::ClosedWhileIdle, Self::NeverDone];
}

/// Paused time jumps to the next timer even while bytes are on their way. From now on, it passes in steps of this length.
pub fn pace(step: Duration) {
    tokio::spawn(async move {
        loop {
            tokio::time::sleep(step).await;
        }
    });
}

/// Runs `session` for each connection, until the test ends.
pub async fn serve<F: Future<Output = Option<()>> + Send + 'static>(session: impl Fn(TcpStream) -> F + Send + 'static) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address");
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            stream.set_nodelay(true).expect("no delay");
            tokio::spawn(session(stream));
        }
    });
    address
}

pub enum HttpReply {
    /// Status, lines of further headers, and body.
    With(u16, &'static str, Vec<u8>),
    Never,
    Close,
}

/// `answer` gets the path and the body. Each connection is closed after one response, without notice.
pub async fn serve_http(answer: impl Fn(&str, &[u8]) -> HttpReply + Clone + Send + Sync + 'static) -> SocketAddr {
    serve(move |stream| answer_request(stream, answer.clone())).await
}

async fn answer_request(stream: TcpStream, answer: impl Fn(&str, &[u8]) -> HttpReply) -> Option<()> {
    let (mut stream, mut head) = (BufReader::new(stream), String::new());
    while !head.ends_with("\r\n\r\n") {
        if stream.read_line(&mut head).await.ok()? == 0 {
            return None;
        }
    }
    let len = head.to_lowercase().lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; len.unwrap_or(0)];
    stream.read_exact(&mut body).await.ok()?;
    match answer(head.split(' ').nth(1)?, &body) {
        HttpReply::With(status, headers, body) => {
            let head = format!("HTTP/1.1 {status} Reply\r\n{headers}content-length: {}\r\n\r\n", body.len());
            stream.write_all(&[head.as_bytes(), &body].concat()).await.ok()
        }
        HttpReply::Never => std::future::pending().await,
        HttpReply::Close => None,
    }
}
