use super::*;
use crate::config::Config;
use rustls_pki_types::ServerName;
use spalla_broker::rpc::Tls;
use spalla_broker::tls::ClientTls;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio_rustls::{TlsAcceptor, TlsConnector};

fn site(name: &str, host: &str) -> SiteSpec {
    SiteSpec { name: name.into(), host: host.into(), device_hosts: Vec::new() }
}

fn options(folder: &Path, sites: &[(&str, &str)]) -> InitOptions {
    InitOptions {
        folder: folder.join("mesh"),
        sites: sites.iter().map(|(name, host)| site(name, host)).collect(),
        organisation: "acme_North-1".into(),
        mesh: "campus".into(),
        ports: BasePorts::default(),
        plain_mqtt: false,
        cloud_url: Some("mqtt://127.0.0.1:18830".into()),
        timing: Timing::Lan,
    }
}

#[test]
fn generated_configs_are_valid_and_site_folders_are_relocatable() {
    let folder = tempfile::tempdir().expect("folder");
    let report = init(&options(folder.path(), &[("hq", "127.0.0.1"), ("plant", "127.0.0.1"), ("depot", "10.0.0.9")])).expect("inits");
    // Moved, as if copied to another machine.
    let moved = folder.path().join("moved");
    std::fs::rename(folder.path().join("mesh"), &moved).expect("moves");
    let configs: Vec<Config> =
        report.sites.iter().map(|site| Config::load(&moved.join(site.site.as_str()).join("spalla.toml")).expect("loads")).collect();

    assert_eq!(configs[1].devices.listen.expect("a listener").to_string(), "127.0.0.1:1884");
    assert_eq!(configs[1].peers.listen.to_string(), "127.0.0.1:7884");
    assert_eq!(configs[1].api.listen.to_string(), "127.0.0.1:8081");
    // On another host, ports start at the defaults again, and all listeners except the API are public.
    assert_eq!(configs[2].devices.tls.as_ref().and_then(|tls| tls.listen).expect("a listener").to_string(), "0.0.0.0:8883");
    assert_eq!(configs[2].peers.gateways[2].address, "10.0.0.9:7883");
    assert!(configs[2].api.listen.ip().is_loopback());
    assert_eq!(configs[0].organisation, "acme_North-1");
    assert!(configs.iter().all(|config| config.peers.timing == Timing::Lan));
    assert!(configs.iter().all(|config| config.data.starts_with(&moved)));

    let text = |path: &Path| std::fs::read_to_string(path).expect("reads");
    assert_ne!(text(&configs[0].credentials.key_file), text(&configs[2].credentials.key_file));
    assert_ne!(text(&configs[0].api.token_file), text(&configs[2].api.token_file));
    assert_ne!(text(&configs[0].api.token_file), text(&configs[0].credentials.key_file));
    assert_ne!(text(&configs[0].peers.key), text(&configs[1].peers.key));
    #[cfg(unix)]
    for secret in [&configs[0].api.token_file, &configs[0].credentials.key_file, &configs[0].peers.key, &moved.join("mesh-ca/ca.key")] {
        use std::os::unix::fs::PermissionsExt;
        assert_eq!(std::fs::metadata(secret).expect("is there").permissions().mode() & 0o777, 0o600, "{}", secret.display());
    }
}

#[test]
fn existing_files_are_not_overwritten() {
    let folder = tempfile::tempdir().expect("folder");
    init(&options(folder.path(), &[("hq", "localhost")])).expect("inits");
    let token = folder.path().join("mesh/hq/api.token");
    let before = std::fs::read_to_string(&token).expect("reads");
    assert!(matches!(init(&options(folder.path(), &[("hq", "localhost")])), Err(InitError::Exists(_))));
    // A new site would get a new certificate authority, so this fails too, without writing anything.
    assert!(matches!(init(&options(folder.path(), &[("plant", "localhost")])), Err(InitError::Exists(_))));
    assert!(!folder.path().join("mesh/plant").exists());
    assert_eq!(std::fs::read_to_string(&token).expect("reads"), before);
}

#[test]
fn invalid_options_are_rejected_before_anything_is_written() {
    let folder = tempfile::tempdir().expect("folder");
    let valid = options(folder.path(), &[("hq", "localhost")]);
    let invalid = |change: fn(&mut InitOptions)| {
        let mut options = valid.clone();
        change(&mut options);
        options
    };
    for options in [
        invalid(|o| o.sites[0].name = "h/q".into()),
        invalid(|o| o.sites[0].name = "..".into()),
        invalid(|o| o.sites[0].name = "hq~1".into()),
        invalid(|o| o.sites[0].name = "h q".into()),
        invalid(|o| o.sites[0].name = "zürich".into()),
        invalid(|o| o.sites[0].name = "mesh-ca".into()),
        invalid(|o| o.sites.clear()),
        invalid(|o| o.sites.push(o.sites[0].clone())),
        invalid(|o| o.sites[0].host = "a b".into()),
        invalid(|o| o.sites[0].host = "host:1".into()),
        invalid(|o| o.sites[0].device_hosts = vec!["a b".into()]),
        invalid(|o| o.organisation = "a+b".into()),
        invalid(|o| o.organisation = "acme \"north\"".into()),
        invalid(|o| o.mesh = String::new()),
        // In cloud topics, this name denotes the group of site `hq`.
        invalid(|o| o.mesh = "campus~hq".into()),
        invalid(|o| o.cloud_url = Some("http://x".into())),
        invalid(|o| o.ports.api = o.ports.mesh),
        invalid(|o| {
            o.ports.api = o.ports.devices + 1;
            o.sites.push(site("b", "localhost"));
        }),
        invalid(|o| {
            o.ports.api = 65535;
            o.sites.push(site("b", "localhost"));
        }),
    ] {
        assert!(matches!(init(&options), Err(InitError::InvalidOption { .. })), "{options:?}");
    }
    let error = init(&invalid(|o| o.sites[0].name = "hq~1".into())).expect_err("`~` is reserved").to_string();
    assert!(error.contains("`hq~1`") && error.contains("letters"), "{error}");
    assert!(!folder.path().join("mesh").exists());
}

/// A TLS handshake between two gateways with the files of their configurations. Returns the common name of the client.
async fn handshake(server: &Config, client: &Config, name: &str) -> Result<String, std::io::Error> {
    let tls = |config: &Config| {
        let read = |path: &Path| std::fs::read(path).expect("a file");
        Tls { ca: read(&config.peers.ca), certificate: read(&config.peers.certificate), key: read(&config.peers.key) }
    };
    connect(tls(server).server().expect("valid").acceptor, TlsConnector::from(tls(client).client().expect("valid")), name).await
}

/// Returns the common name of the client; empty if it has no certificate.
async fn connect(acceptor: TlsAcceptor, connector: TlsConnector, name: &str) -> Result<String, std::io::Error> {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    let serve = async {
        let (stream, _) = listener.accept().await?;
        let mut stream = acceptor.accept(stream).await?;
        let peer = stream.get_ref().1.peer_certificates().and_then(|chain| chain.first()).map(|first| first.to_vec()).unwrap_or_default();
        stream.write_all(b"!").await?;
        stream.shutdown().await?;
        let parsed = x509_parser::parse_x509_certificate(&peer).ok();
        let name = parsed.as_ref().and_then(|(_, parsed)| parsed.subject().iter_common_name().next()?.as_str().ok());
        Ok::<_, std::io::Error>(name.unwrap_or_default().to_owned())
    };
    let dial = async {
        let stream = tokio::net::TcpStream::connect(address).await?;
        let name = ServerName::try_from(name.to_owned()).expect("name");
        let mut stream = connector.connect(name, stream).await?;
        let mut byte = [0];
        stream.read_exact(&mut byte).await?;
        Ok::<_, std::io::Error>(())
    };
    let (peer, dialled) = tokio::join!(serve, dial);
    dialled?;
    peer
}

#[tokio::test]
async fn gateways_accept_only_certificates_of_their_mesh() {
    let folder = tempfile::tempdir().expect("folder");
    let load = |sub: &str| {
        let report = init(&options(&folder.path().join(sub), &[("hq", "127.0.0.1"), ("plant", "localhost")])).expect("inits");
        report.sites.iter().map(|site| Config::load(&site.config).expect("loads")).collect::<Vec<_>>()
    };
    let (mesh, foreign) = (load("a"), load("b"));
    for name in ["127.0.0.1", "localhost", "node-1"] {
        assert_eq!(handshake(&mesh[0], &mesh[1], name).await.expect("handshake"), "node-2");
    }
    assert!(handshake(&mesh[0], &mesh[1], "node-2").await.is_err(), "the server is node 1");
    assert!(handshake(&mesh[0], &foreign[1], "localhost").await.is_err());
    assert!(handshake(&foreign[0], &mesh[1], "localhost").await.is_err());
}

#[tokio::test]
async fn devices_use_tls_unless_the_gateway_is_local() {
    let folder = tempfile::tempdir().expect("folder");
    let load = |name: &str, plain_mqtt: bool| {
        let mut options = options(&folder.path().join(name), &[("hq", "10.1.2.3"), ("demo", "localhost")]);
        options.sites[0].device_hosts = vec!["192.168.7.1".into()];
        options.plain_mqtt = plain_mqtt;
        let report = init(&options).expect("inits");
        let configs: Vec<Config> = report.sites.iter().map(|site| Config::load(&site.config).expect("loads")).collect();
        (report, configs)
    };
    let listeners = |config: &Config| config.devices.addresses().iter().map(|(_, address)| address.to_string()).collect::<Vec<_>>();
    let (report, configs) = load("tls", false);
    assert_eq!(listeners(&configs[0]), ["0.0.0.0:8883"]);
    assert_eq!(listeners(&configs[1]), ["127.0.0.1:1883"]);
    assert!(!configs.iter().any(|config| config.devices.is_plain_mqtt_open()));
    let (_, plain) = load("plain", true);
    assert_eq!(listeners(&plain[0]), ["0.0.0.0:1883", "0.0.0.0:8883"]);
    assert!(plain[0].devices.is_plain_mqtt_open());

    // A device that has only the reported CA file verifies the gateway, at each of its addresses.
    let ca_pem = std::fs::read(&report.devices_ca).expect("a file");
    let device = |identity_pem| TlsConnector::from(ClientTls { ca_pem: ca_pem.clone(), identity_pem }.load().expect("valid"));
    let files = &configs[0].devices.tls.as_ref().expect("TLS").files;
    let acceptor = files.read().expect("valid").load().expect("valid").acceptor;
    for host in ["10.1.2.3", "192.168.7.1", "localhost"] {
        connect(acceptor.clone(), device(None), host).await.expect("a connection");
    }
    assert!(connect(acceptor, device(None), "10.1.2.4").await.is_err(), "another host");

    // The mesh port does not accept the certificate of the device listener.
    let read = |path: &Path| std::fs::read(path).expect("a file");
    let mut intruder = configs[0].clone();
    (intruder.peers.certificate, intruder.peers.key) = (files.certificate.clone(), files.key.clone());
    assert!(handshake(&configs[1], &intruder, "localhost").await.is_err());
    assert_ne!(read(&configs[0].peers.ca), ca_pem);
}

#[test]
fn authority_folder_without_device_certificates_gets_their_authority() {
    let folder = tempfile::tempdir().expect("a folder");
    init(&options(folder.path(), &[("hq", "10.1.2.3")])).expect("inits");
    let ca = folder.path().join("mesh/mesh-ca");
    let (certificate, key) = (ca.join("devices-ca.pem"), ca.join("devices-ca.key"));
    assert_eq!(join::Signer::read(&ca).expect("complete").new_devices_ca, None);

    std::fs::remove_file(&key).expect("removed");
    let error = join::Signer::read(&ca).err().expect("half of the authority is missing").to_string();
    assert!(error.contains("devices-ca.key does not") && error.contains("restore"), "{error}");

    std::fs::remove_file(&certificate).expect("removed");
    assert_eq!(join::Signer::read(&ca).expect("created").new_devices_ca, Some(certificate));
    assert_eq!(join::Signer::read(&ca).expect("complete").new_devices_ca, None, "the next gateway uses the same one");
}
