//! Reads the URL of a PostgreSQL server with libpq's options for TLS, which the client library does not know.
//!
//! An encrypted connection always verifies certificate and host name, so `require` and `verify-ca` are as strict as `verify-full`.

use anyhow::{Context, Result, bail, ensure};
use percent_encoding::percent_decode_str;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, RootCertStore};
use std::collections::BTreeMap;
use tokio_postgres::config::{Config, SslMode};

const TLS_OPTIONS: [&str; 4] = ["sslmode", "sslrootcert", "sslcert", "sslkey"];

/// `ca_pem` takes the place of `sslrootcert`, and always encrypts.
pub fn parse(url: &str, ca_pem: Option<Vec<u8>>) -> Result<(Config, Option<ClientConfig>)> {
    let (rest, options) = split_tls_options(url);
    let mut config: Config = rest.parse()?;
    let is_asked_for = match options.get("sslmode").map(String::as_str) {
        Some("require" | "verify-ca" | "verify-full") => true,
        Some("disable") => false,
        None | Some("allow" | "prefer") => options.keys().any(|name| *name != "sslmode") || config.get_ssl_mode() == SslMode::Require,
        Some(other) => bail!("unknown sslmode `{other}`; use verify-full or disable"),
    };
    if !is_asked_for && ca_pem.is_none() {
        return Ok((config, None));
    }
    config.ssl_mode(SslMode::Require);
    Ok((config, Some(tls(&options, ca_pem)?)))
}

fn split_tls_options(url: &str) -> (String, BTreeMap<&str, String>) {
    let mut options = BTreeMap::new();
    let Some((server, query)) = url.rsplit_once('?') else { return (url.to_owned(), options) };
    let mut others = Vec::new();
    for pair in query.split('&') {
        match pair.split_once('=').filter(|(name, _)| TLS_OPTIONS.contains(name)) {
            Some((name, value)) => drop(options.insert(name, percent_decode_str(value).decode_utf8_lossy().into_owned())),
            None => others.push(pair),
        }
    }
    (format!("{server}?{}", others.join("&")), options)
}

fn tls(options: &BTreeMap<&str, String>, ca_pem: Option<Vec<u8>>) -> Result<ClientConfig> {
    let read = |name: &str| {
        let file = options.get(name).filter(|file| *file != "system");
        file.map(|file| std::fs::read(file).with_context(|| format!("cannot read {file}, the file of {name}"))).transpose()
    };
    let certificates = |pem: &[u8]| CertificateDer::pem_slice_iter(pem).collect::<Result<Vec<_>, _>>();
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(match ca_pem.or(read("sslrootcert")?) {
        Some(pem) => certificates(&pem).context("the certificate of the CA")?,
        None => rustls_native_certs::load_native_certs().certs,
    });
    ensure!(!roots.is_empty(), "there is no certificate of a CA; name a PEM file with sslrootcert or --store-ca");
    let builder = ClientConfig::builder_with_provider(spalla_broker::tls::provider());
    let builder = builder.with_safe_default_protocol_versions()?.with_root_certificates(roots);
    match (read("sslcert")?, read("sslkey")?) {
        (None, None) => Ok(builder.with_no_client_auth()),
        (Some(chain), Some(key)) => Ok(builder
            .with_client_auth_cert(certificates(&chain).context("sslcert")?, PrivateKeyDer::from_pem_slice(&key).context("sslkey")?)
            .context("sslcert must belong to sslkey, and be an X.509 version 3 certificate: issue it with an extension")?),
        _ => bail!("sslcert and sslkey must be set together"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tls_options_encrypt_or_are_named_in_the_error() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, rcgen::generate_simple_self_signed(["db".to_owned()]).unwrap().cert.pem()).unwrap();
        for (query, expected) in [
            ("", Ok(false)),
            ("?sslmode=disable", Ok(false)),
            ("?sslmode=prefer&connect_timeout=3", Ok(false)),
            ("?sslmode=verify-full&connect_timeout=3&sslrootcert=FILE", Ok(true)),
            ("?sslmode=verify-ca&sslrootcert=FILE", Ok(true)),
            ("?sslrootcert=FILE", Ok(true)),
            ("?sslmode=verify_full", Err("verify_full")),
            ("?sslrootcert=FILE.missing", Err("the file of sslrootcert")),
            ("?sslrootcert=FILE&sslcert=FILE", Err("sslkey")),
            ("?pgbouncer=true", Err("pgbouncer")),
        ] {
            let url = format!("postgres://ada:p?w@db/spalla{}", query.replace("FILE", file.path().to_str().unwrap()));
            match (parse(&url, None), expected) {
                (Ok((config, tls)), Ok(is_encrypted)) => {
                    assert_eq!((tls.is_some(), config.get_ssl_mode() == SslMode::Require), (is_encrypted, is_encrypted), "{query}");
                    assert_eq!((config.get_password(), config.get_dbname()), (Some(&b"p?w"[..]), Some("spalla")), "{query}");
                }
                (Err(error), Err(named)) => assert!(format!("{error:#}").contains(named), "{query}: {error:#}"),
                (result, _) => panic!("{query}: {:?}", result.map(drop)),
            }
        }
    }
}
