//! Each protocol meets each trouble. A badge is printed at most once, and none is left in the printer.

#[path = "../../../../tests/troubles/mod.rs"]
mod suite;

use super::{PrintError, Printed, zpl};
use crate::badge::{Badge, Label};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use suite::{HttpReply, Trouble};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::Instant;

const LABEL: Label = Label { width_mm: 50.0, length_mm: 30.0, dpi: 150 };
/// How long a printer is busy or limits its rate.
const FOR_NOW: Duration = Duration::from_secs(5);
const PRINT_JOB: u8 = 2;
const CANCEL_JOB: u8 = 8;
const GET_JOB: u8 = 9;
const GET_JOBS: u8 = 10;

#[derive(Default)]
struct Jobs {
    printed: usize,
    waiting: usize,
    name: Vec<u8>,
}

impl Jobs {
    fn take(&mut self, is_printed: bool) {
        *(if is_printed { &mut self.printed } else { &mut self.waiting }) += 1;
    }
}

/// The outcome as the desk sees it, the badges that were printed, and those that wait.
type Ending = (&'static str, usize, usize);

fn ending(result: Result<Printed, PrintError>, jobs: &Mutex<Jobs>) -> Ending {
    let outcome = result.map_or_else(|error| error.as_str(), |printed| if printed == Printed::Sent { "sent" } else { "printed" });
    let jobs = jobs.lock().unwrap();
    (outcome, jobs.printed, jobs.waiting)
}

fn badge() -> Badge {
    Badge { code: "1".into(), ..Badge::default() }
}

#[derive(Clone, Copy, PartialEq)]
enum Zebra {
    With(Trouble),
    Empty,
    RunsEmpty,
    RewinderFull,
}

async fn play_zebra(stream: TcpStream, zebra: Zebra, since: Instant, jobs: Arc<Mutex<Jobs>>) -> Option<()> {
    let mut lines = BufReader::new(stream).lines();
    while let Some(line) = lines.next_line().await.ok()? {
        let waiting = jobs.lock().unwrap().waiting;
        let is_empty = zebra == Zebra::Empty || (zebra == Zebra::RunsEmpty && waiting > 0);
        let is_now = |trouble| zebra == Zebra::With(trouble) && since.elapsed() < FOR_NOW;
        let (formats, is_full) = (waiting + usize::from(is_now(Trouble::Busy)), is_now(Trouble::RateLimited));
        let reply = match &*line {
            "^PQ1^XZ" => {
                let is_printed = matches!(zebra, Zebra::With(trouble) if trouble != Trouble::NeverDone) && formats == 0 && !is_full;
                jobs.lock().unwrap().take(is_printed);
                continue;
            }
            "~JA" => {
                jobs.lock().unwrap().waiting = 0;
                continue;
            }
            _ if zebra == Zebra::With(Trouble::Silent) => continue,
            "~HQES" => format!("\x02 ERRORS: {0} 00000000 0000000{0}\r\n\x03", u8::from(is_empty)),
            "~HS" if !is_empty && zebra != Zebra::RewinderFull => {
                format!("\x02030,0,0,0406,{formats:03},{},0,0,000,0,0,0\x03\x02000,0,0,0,0,2,4,0,00000000,1,000\x03", u8::from(is_full))
            }
            _ => continue,
        };
        lines.get_mut().write_all(reply.as_bytes()).await.ok()?;
        if zebra == Zebra::With(Trouble::ClosedWhileIdle) && line == "~HS" {
            break;
        }
    }
    Some(())
}

async fn print_zpl(zebra: Zebra) -> Ending {
    let (jobs, since) = (Arc::<Mutex<Jobs>>::default(), Instant::now());
    let shared = jobs.clone();
    let address = suite::serve(move |stream| play_zebra(stream, zebra, since, shared.clone())).await;
    ending(zpl::print(&[address], badge(), LABEL).await, &jobs)
}

#[tokio::test(start_paused = true)]
async fn a_zpl_printer_meets_every_trouble() {
    suite::pace(Duration::from_millis(5));
    for trouble in Trouble::ALL {
        let expected = match trouble {
            // Many printers have no way back, and work.
            Trouble::Silent | Trouble::Busy | Trouble::RateLimited | Trouble::ClosedWhileIdle => ("sent", 1, 0),
            Trouble::NeverDone => ("stopped", 0, 0),
        };
        assert_eq!(print_zpl(Zebra::With(trouble)).await, expected, "{trouble:?}");
    }
    assert_eq!(print_zpl(Zebra::Empty).await, ("empty", 0, 0));
    assert_eq!(print_zpl(Zebra::RunsEmpty).await, ("empty", 0, 0));
    assert_eq!(print_zpl(Zebra::RewinderFull).await, ("stopped", 0, 0));
}

#[derive(Clone, Copy, PartialEq)]
enum Server {
    With(Trouble),
    /// It answers Print-Job with this status at first.
    Refuses(u16),
    LosesResponse,
    CannotCancel,
    HidesJob,
}

/// `attributes`: each with its tag.
fn ipp_reply(status: u16, attributes: &[(u8, &str, &[u8])]) -> HttpReply {
    let mut body = [&[1, 1][..], &status.to_be_bytes(), &[0, 0, 0, 1, 2]].concat();
    for (tag, name, value) in attributes {
        body.extend([&[*tag, 0, name.len() as u8][..], name.as_bytes(), &[0, value.len() as u8], value].concat());
    }
    body.push(3);
    HttpReply::With(200, "", body)
}

fn play_server(request: &[u8], server: Server, is_early: bool, jobs: &mut Jobs) -> HttpReply {
    let id = (0x21, "job-id", &[0, 0, 0, 7][..]);
    match (request[3], server) {
        (_, Server::With(Trouble::Silent)) | (CANCEL_JOB, Server::CannotCancel) => HttpReply::Never,
        (_, Server::With(Trouble::RateLimited)) if is_early => HttpReply::With(429, "", Vec::new()),
        (PRINT_JOB, Server::With(Trouble::Busy)) if is_early => ipp_reply(0x507, &[]),
        (PRINT_JOB, Server::Refuses(status)) if is_early => ipp_reply(status, &[]),
        (PRINT_JOB, _) => {
            jobs.take(!matches!(
                server,
                Server::With(Trouble::NeverDone) | Server::LosesResponse | Server::CannotCancel | Server::HidesJob
            ));
            let at = request.windows(6).position(|part| part == b"Badge ").unwrap();
            jobs.name = request[at..][..request[at - 1].into()].to_vec();
            if server == Server::LosesResponse { HttpReply::Close } else { ipp_reply(0, &[id]) }
        }
        (CANCEL_JOB, _) => {
            jobs.waiting = 0;
            ipp_reply(0, &[])
        }
        (GET_JOB, Server::HidesJob) => ipp_reply(0x403, &[]),
        (GET_JOB, _) => ipp_reply(0, &[(0x23, "job-state", &[0, 0, 0, if jobs.waiting > 0 { 5 } else { 9 }])]),
        (GET_JOBS, _) => ipp_reply(0, &[id, (0x42, "job-name", &jobs.name)]),
        _ => ipp_reply(0, &[(0x49, "document-format-supported", b"application/pdf")]),
    }
}

async fn print_ipp(server: Server) -> Ending {
    let (jobs, since) = (Arc::<Mutex<Jobs>>::default(), Instant::now());
    let shared = jobs.clone();
    let address =
        suite::serve_http(move |_, request| play_server(request, server, since.elapsed() < FOR_NOW, &mut shared.lock().unwrap())).await;
    let (client, uri) = (reqwest::Client::builder().tls_certs_only([]), format!("ipp://{address}/badges").parse().unwrap());
    ending(super::ipp::print(client, &uri, &[address], badge(), LABEL).await, &jobs)
}

#[tokio::test(start_paused = true)]
async fn an_ipp_printer_meets_every_trouble() {
    #[expect(deprecated, reason = "the HTTP client needs a provider, and these tests use no TLS")]
    drop(rustls::crypto::ring::default_provider().install_default());
    suite::pace(Duration::from_millis(5));
    for trouble in Trouble::ALL {
        let expected = match trouble {
            Trouble::Busy | Trouble::RateLimited | Trouble::ClosedWhileIdle => ("printed", 1, 0),
            Trouble::Silent | Trouble::NeverDone => ("unreachable", 0, 0),
        };
        assert_eq!(print_ipp(Server::With(trouble)).await, expected, "{trouble:?}");
    }
    assert_eq!(print_ipp(Server::LosesResponse).await, ("unreachable", 0, 0));
    assert_eq!(print_ipp(Server::HidesJob).await, ("unreachable", 0, 0));
    assert_eq!(print_ipp(Server::CannotCancel).await, ("not-withdrawn", 0, 1));
    // Every error status of RFC 8011.
    for status in (0x400..=0x412).chain(0x500..=0x509) {
        let expected = match status {
            0x502 | 0x505 | 0x507 => ("printed", 1, 0),
            0x504 | 0x506 => ("stopped", 0, 0),
            _ => ("refused", 0, 0),
        };
        assert_eq!(print_ipp(Server::Refuses(status)).await, expected, "{status:#x}");
    }
}
