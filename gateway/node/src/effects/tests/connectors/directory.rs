//! Lets the script of a trial answer over LDAP with TLS (RFC 4511, with the pages of RFC 2696).
//!
//! A status becomes the result code that means the same. Of the false successes, an error arrives after a first entry, and the others are
//! sent as they are before the connection ends.

use rustls::ServerConfig;
use rustls_pki_types::PrivateKeyDer;
use spalla_shared::connector::Answer;
use spalla_shared::value::Value;
use std::sync::{Arc, LazyLock};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

const TEXT: u8 = 0x04;
const SEQUENCE: u8 = 0x30;
const BIND: u8 = 0x60;
const SEARCH: u8 = 0x63;
const SEARCH_DONE: u8 = 0x65;
const SIZE_LIMIT_EXCEEDED: u8 = 4;

/// With its certificate, as PEM.
pub static IDENTITY: LazyLock<(TlsAcceptor, String)> = LazyLock::new(|| {
    let key = rcgen::KeyPair::generate().unwrap();
    let certificate = rcgen::CertificateParams::new(vec!["127.0.0.1".to_owned()]).unwrap().self_signed(&key).unwrap();
    let config = ServerConfig::builder_with_provider(spalla_broker::tls::provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth();
    let config = config.with_single_cert(vec![certificate.der().clone()], PrivateKeyDer::Pkcs8(key.serialize_der().into())).unwrap();
    (TlsAcceptor::from(Arc::new(config)), certificate.pem())
});

/// The script gets `{}` for a login, and `{page, from}` for a search: `from` has each `ATTRIBUTE>=VALUE` of the filter.
pub async fn serve(listener: TcpListener, script: impl Fn(&Value) -> Answer + Clone + Send + Sync + 'static) {
    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(converse(stream, script.clone()));
    }
}

async fn converse(stream: TcpStream, script: impl Fn(&Value) -> Answer) -> std::io::Result<()> {
    let (mut stream, mut received) = (IDENTITY.0.accept(stream).await?, Vec::<u8>::new());
    while stream.read_buf(&mut received).await? > 0 {
        let Some((reply, continues)) = elements(&received).first().map(|(_, message)| respond(message, &script)) else { continue };
        received.clear();
        stream.write_all(&reply).await?;
        stream.flush().await?;
        if !continues {
            break;
        }
    }
    stream.shutdown().await
}

fn respond(message: &[u8], script: &impl Fn(&Value) -> Answer) -> (Vec<u8>, bool) {
    let parts = elements(message);
    let reply = |content: Vec<u8>| element(SEQUENCE, [element(0x02, parts[0].1), content].concat());
    let answer = match parts[1] {
        (BIND, _) => return (reply(result(BIND + 1, code(&script(&Value::empty_object())))), true),
        (SEARCH, search) => {
            // Controls, the control, its value, the sequence in it, the cookie.
            let cookie = (0..4).fold(parts[2].1, |outer, _| elements(outer).last().unwrap().1);
            let page = if cookie.is_empty() { Value::Null } else { Value::string(String::from_utf8_lossy(cookie)) };
            script(&Value::object([("page", page), ("from", Value::object(lower_bounds(elements(search)[6])))]))
        }
        _ => return (Vec::new(), false),
    };
    let (entries, code) = match answer.body.get("entries").and_then(Value::as_array) {
        Some(entries) => (entries.to_vec(), 0),
        None if !answer.is_success() => (Vec::new(), code(&answer)),
        None if answer.body.get("error").is_some() => (vec![Value::empty_object()], SIZE_LIMIT_EXCEEDED),
        None if answer.body.is_null() => return (Vec::new(), false),
        None => return (answer.body.to_text().as_bytes().to_vec(), false),
    };
    let cookie = answer.body.get("next").and_then(Value::as_str).unwrap_or_default();
    let position = element(SEQUENCE, [element(0x02, [0_u8]), element(TEXT, cookie)].concat());
    let control = element(SEQUENCE, [element(TEXT, "1.2.840.113556.1.4.319"), element(TEXT, position)].concat());
    let done = [result(SEARCH_DONE, code), element(0xa0, control)].concat();
    (entries.iter().map(entry).chain([done]).flat_map(reply).collect(), true)
}

fn code(answer: &Answer) -> u8 {
    match answer.status {
        200 => 0,
        401 => 49,
        429 => 51,
        _ => 32,
    }
}

fn lower_bounds((tag, filter): (u8, &[u8])) -> Vec<(String, Value)> {
    let text = |at: usize| String::from_utf8_lossy(elements(filter)[at].1).into_owned();
    match tag {
        0xa0 | 0xa1 => elements(filter).into_iter().flat_map(lower_bounds).collect(),
        0xa5 => vec![(text(0), Value::from(text(1)))],
        _ => Vec::new(),
    }
}

fn entry(fields: &Value) -> Vec<u8> {
    let mut attributes = Vec::new();
    for (name, values) in fields.as_object().unwrap() {
        let Some(values) = values.as_array() else { continue };
        let values: Vec<u8> = values.iter().flat_map(|value| element(TEXT, value.to_text().as_bytes())).collect();
        attributes.extend(element(SEQUENCE, [element(TEXT, &**name), element(0x31, values)].concat()));
    }
    element(0x64, [element(TEXT, fields.get("dn").and_then(Value::as_str).unwrap_or("cn=a")), element(SEQUENCE, attributes)].concat())
}

fn result(tag: u8, code: u8) -> Vec<u8> {
    element(tag, [0x0a, 1, code, TEXT, 0, TEXT, 0])
}

fn element(tag: u8, content: impl AsRef<[u8]>) -> Vec<u8> {
    let [high, low] = u16::try_from(content.as_ref().len()).unwrap().to_be_bytes();
    [&[tag, 0x82, high, low][..], content.as_ref()].concat()
}

/// Tag and content of those that are complete.
fn elements(mut bytes: &[u8]) -> Vec<(u8, &[u8])> {
    let mut found = Vec::new();
    while let [tag, first, rest @ ..] = bytes {
        let Some((digits, rest)) = rest.split_at_checked(usize::from(first.saturating_sub(0x80))) else { break };
        let len = digits.iter().copied().map(usize::from).reduce(|len, digit| len * 256 + digit).unwrap_or(usize::from(*first));
        let Some((content, rest)) = rest.split_at_checked(len) else { break };
        found.push((*tag, content));
        bytes = rest;
    }
    found
}
