//! `spalla cloud run`: the control plane with its API and pages.
//!
//! ```text
//! gateways -> broker -> store <- api <- pages <- browser
//! ```

use crate::api::alarm_routes;
use crate::api::{self, meshes, operators};
use crate::endpoints::enrolment::{ClaimMesh, ClaimRequest};
use crate::endpoints::rollouts::StartRollout;
use crate::store::{OldMeshes, Store};
use crate::{Access, ControlPlane, broker_limits};
use anyhow::{Context, Result, bail};
use figment::Figment;
use figment::providers::{Format, Toml};
use spalla_api::Endpoint;
use spalla_api::{Client, ErrorCode, NoResponse};
use spalla_broker::blocking;
use spalla_broker::server::{Broker, BrokerConfig, Limits, TlsListener};
use spalla_broker::tls::{ClientTls, ServerTls};
use spalla_service::limits::limit_bodies;
use spalla_service::passwords::PasswordChecker;
use spalla_service::proxy::Proxies;
use spalla_service::server::{Tls, serve_routes};
use spalla_service::single_sign_on::SingleSignOn;
use spalla_service::{open_file_limit, process};
use spalla_shared::cloud_messages::MeshLogin;
use spalla_systems::http::{HttpClient, LocalCalls};
use spalla_systems::mail::{Mailer, Outbox, ServerInFile, ServerInForce};
use spalla_systems::secrets::SecretFolder;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// Name of the database in the data folder.
const FILE_NAME: &str = "cloud.db";
/// The operator that the first start creates.
const FIRST_OPERATOR: &str = "operator";

/// Where the control plane keeps its data.
#[derive(clap::Args)]
pub struct StoreArgs {
    /// Folder of the control plane; created if it does not exist.
    #[arg(long, value_name = "DIR", required_unless_present = "store")]
    data: Option<PathBuf>,
    /// PostgreSQL database that several control planes share, instead of a folder: postgres://user:password@host/database.
    #[arg(long, value_name = "URL", env = "SPALLA_CLOUD_STORE", hide_env_values = true, conflicts_with = "data")]
    store: Option<String>,
    /// Certificate (PEM) of the CA of the PostgreSQL server. Without it or `sslmode` in the URL, the connection is not encrypted.
    #[arg(long, value_name = "FILE", requires = "store")]
    store_ca: Option<PathBuf>,
    /// Upgrade the database although a mesh has last reported a release before 0.3.0. Needed only at the first start.
    #[arg(long)]
    accept_old_meshes: bool,
}

#[derive(clap::Args)]
pub struct CloudArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Address of the pages and the API.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7480")]
    listen: SocketAddr,
    /// Address of a reverse proxy whose X-Forwarded-For names the client. May be repeated.
    #[arg(long = "trusted-proxy", value_name = "IP")]
    trusted_proxies: Vec<std::net::IpAddr>,
    /// Address of the MQTT broker that the gateways connect to.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7483")]
    mqtt: SocketAddr,
    /// URL under which gateways reach the broker [default: the name under which you open the pages, with the port of --mqtt].
    #[arg(long, value_name = "URL")]
    mqtt_url: Option<String>,
    /// Certificate (PEM) of both listeners. Without it, nothing is encrypted.
    #[arg(long, value_name = "FILE", requires = "key")]
    certificate: Option<PathBuf>,
    /// Private key (PEM) of the certificate.
    #[arg(long, value_name = "FILE", requires = "certificate")]
    key: Option<PathBuf>,
    /// Certificate (PEM) of the CA that issued the certificate, for the gateways [default: the certificate itself].
    #[arg(long, value_name = "FILE", requires = "certificate")]
    ca: Option<PathBuf>,
    /// Settings (TOML) for the login with an identity provider: the keys of the section [single_sign_on] of a gateway. Requires --public-url.
    #[arg(long, value_name = "FILE", requires = "public_url")]
    single_sign_on: Option<PathBuf>,
    /// Address of the pages, as people open them.
    #[arg(long, value_name = "URL")]
    public_url: Option<String>,
    /// Settings (TOML) of the mail server for alarms: the keys of the section [notify.mail] of a gateway. Its login is a file next to it.
    #[arg(long, value_name = "FILE")]
    mail: Option<PathBuf>,
    /// Send alarms also to services on this machine.
    #[arg(long)]
    allow_local_alarms: bool,
    /// How long events are kept, days.
    #[arg(long, value_name = "DAYS", default_value_t = 90, value_parser = clap::value_parser!(u32).range(1..=36_500))]
    keep_events: u32,
}

/// Room to decode the deepest message that the readers accept.
const STACK_SIZE: usize = 16 * 1024 * 1024;

/// Runs until SIGTERM, Ctrl-C, or a fatal error.
pub fn run(args: CloudArgs) -> Result<ExitCode> {
    process::prepare_process()?;
    let mut limits = broker_limits();
    open_file_limit::fit_connections(&mut limits, open_file_limit::raise_limit());
    tokio::runtime::Builder::new_multi_thread().thread_stack_size(STACK_SIZE).enable_all().build()?.block_on(serve(args, limits))
}

async fn serve(args: CloudArgs, limits: Limits) -> Result<ExitCode> {
    // Also without TLS: the signal would end the process.
    let sighup = signal(SignalKind::hangup()).context("cannot handle SIGHUP")?;
    let mailer = args.mail.as_deref().map(read_mailer).transpose()?;
    let store = args.store.open().await?;
    let first_password = match store.has_operators().await? {
        false => Some(operators::reset(&store, FIRST_OPERATOR).await?),
        true => None,
    };
    let (broker, ca_pem) = broker_config(&args, limits)?;
    let events_kept = Duration::from_secs(u64::from(args.keep_events) * 86_400);
    let control_plane = ControlPlane::start(broker, Access::Members, store, events_kept).await;
    let control_plane = Arc::new(control_plane.context("cannot start the MQTT broker (--mqtt)")?);
    let local_calls = if args.allow_local_alarms { LocalCalls::Allowed } else { LocalCalls::Refused };
    let mut tasks = control_plane.tasks.child();
    let has_mail = mailer.is_some();
    tasks.spawn("alarms", alarm_routes::send(control_plane.store.clone(), HttpClient::new(local_calls), mailer));
    let public_url = args.public_url.as_deref().unwrap_or_default().trim_end_matches('/').to_owned();
    let single_sign_on = args.single_sign_on.as_deref().map(|file| read_single_sign_on(file, &public_url)).transpose()?;
    let addresses = control_plane.broker.addresses();
    let mqtt = addresses.tcp.or(addresses.tls).unwrap_or(args.mqtt);
    let tls = args.certificate.zip(args.key).map(|(certificate, key)| Tls { certificate, key });
    let app = api::App {
        control_plane: control_plane.clone(),
        passwords: Arc::new(PasswordChecker::default()),
        mqtt: Arc::new(api::MqttAddress { url: args.mqtt_url, port: mqtt.port(), ca_pem: ca_pem.into() }),
        has_tls: tls.is_some(),
        has_mail,
        single_sign_on: single_sign_on.map(Arc::new),
        public_url: public_url.into(),
    };
    if let Some(tls) = tls.clone() {
        let reloader = BrokerReloader { broker: control_plane.broker.clone(), address: mqtt, tls, ca: args.ca, mqtt: app.mqtt.clone() };
        tasks.spawn_finite("reload of TLS files", Arc::new(reloader).run(sighup));
    }
    let mesh_pages = meshes::MeshPages::new(app.clone());
    let api = api::router(app);
    let routes = limit_bodies(mesh_pages.add_to(api.clone().merge(crate::pages::router(api, tls.is_some()))), StartRollout::DECLARATION);
    let proxies = Proxies::new(&args.trusted_proxies, args.public_url.as_deref());
    let server = serve_routes(args.listen, tls.as_ref(), proxies, routes, &tasks).await?;
    let scheme = if tls.is_some() { "https" } else { "http" };
    if tls.is_none() && !(args.listen.ip().is_loopback() && args.mqtt.ip().is_loopback()) {
        tracing::warn!("passwords and events travel without encryption; use --certificate and --key, or a reverse proxy with TLS");
    }
    println!("Control plane: {scheme}://{}  Gateways connect to: {mqtt}", server.address);
    if let Some(password) = first_password {
        println!("Log in as `{FIRST_OPERATOR}` with this password, which is shown only once: {password}");
    }
    tasks.spawn_finite("watchdog", spalla_service::systemd::report(|| ()));
    let failure = tokio::select! {
        signal = process::stop_signal() => signal.map(|()| None)?,
        reason = spalla_broker::essential::panicked() => Some(reason),
        reason = tasks.failure() => Some(reason),
    };
    tasks.shutdown().await;
    server.stop().await;
    control_plane.stop().await;
    failure.map_or(Ok(ExitCode::SUCCESS), |reason| bail!("stopped: {reason}"))
}

/// Adds an operator for all organisations or resets the password, also while the control plane runs. Returns the new password.
pub async fn reset_operator(store: &StoreArgs, name: &str) -> Result<String> {
    operators::check_name(name).map_err(anyhow::Error::msg)?;
    operators::reset(&store.open().await?, name).await
}

impl StoreArgs {
    async fn open(&self) -> Result<Store> {
        let old_meshes = if self.accept_old_meshes { OldMeshes::Accept } else { OldMeshes::Refuse };
        let Some(data) = &self.data else {
            let ca = self.store_ca.as_ref().map(|path| std::fs::read(path).with_context(|| format!("cannot read {}", path.display())));
            return Ok(Store::connect(self.store.as_deref().unwrap_or_default(), ca.transpose()?, old_meshes).await?);
        };
        std::fs::create_dir_all(data).with_context(|| format!("cannot create the data folder {}", data.display()))?;
        Ok(Store::open(&data.join(FILE_NAME), old_meshes)?)
    }
}

fn read_mailer(file: &Path) -> Result<Mailer> {
    let server: ServerInFile = Figment::new()
        .merge(Toml::file(file).search(false).required(true))
        .extract()
        .with_context(|| format!("--mail {}", file.display()))?;
    let mailer = Mailer::new(ServerInForce::File(server), SecretFolder::new(file.parent().map(Path::to_path_buf)), Outbox::default());
    if mailer.from().is_err() {
        bail!("--mail {}: `from` is no sender; write it as `Spalla <spalla@example.com>`", file.display());
    }
    Ok(mailer)
}

fn read_single_sign_on(file: &Path, public_url: &str) -> Result<SingleSignOn> {
    let settings = Figment::new()
        .merge(Toml::file(file).search(false).required(true))
        .extract()
        .with_context(|| format!("--single-sign-on {}", file.display()))?;
    SingleSignOn::new(settings, public_url).map_err(|what| anyhow::anyhow!("--single-sign-on {}: {what}", file.display()))
}

/// The configuration of the broker, and the CA certificate that gateways need.
fn broker_config(args: &CloudArgs, limits: Limits) -> Result<(BrokerConfig, Option<String>)> {
    let (Some(certificate), Some(key)) = (&args.certificate, &args.key) else {
        return Ok((BrokerConfig { tcp: Some(args.mqtt), limits, ..BrokerConfig::default() }, None));
    };
    let (tls, ca) = read_tls(certificate, key, args.ca.as_deref())?;
    Ok((BrokerConfig { tls: Some(TlsListener { address: args.mqtt, tls }), limits, ..BrokerConfig::default() }, Some(ca)))
}

fn read_tls(certificate: &Path, key: &Path, ca: Option<&Path>) -> Result<(ServerTls, String)> {
    let read = |path: &Path| std::fs::read(path).with_context(|| format!("cannot read {}", path.display()));
    let tls = ServerTls { certificates_pem: read(certificate)?, key_pem: read(key)?, ..ServerTls::default() };
    let ca = String::from_utf8(read(ca.unwrap_or(certificate))?).context("the CA certificate is not PEM")?;
    Ok((tls, ca))
}

/// Reloads the certificate of the broker, and the CA certificate for new logins. The HTTP server reloads its own.
struct BrokerReloader {
    broker: Broker,
    address: SocketAddr,
    tls: Tls,
    ca: Option<PathBuf>,
    mqtt: Arc<api::MqttAddress>,
}

impl BrokerReloader {
    async fn run(self: Arc<Self>, mut sighup: Signal) {
        while sighup.recv().await.is_some() {
            let reloader = self.clone();
            if let Err(error) = blocking::spawn(move || reloader.reload()).await.unwrap_or_else(|error| Err(error.into())) {
                tracing::warn!(error = format!("{error:#}"), "certificate reload failed; the broker keeps its previous certificate");
            }
        }
    }

    fn reload(&self) -> Result<()> {
        let (tls, ca) = read_tls(&self.tls.certificate, &self.tls.key, self.ca.as_deref())?;
        ClientTls { ca_pem: ca.clone().into_bytes(), identity_pem: None }.load()?;
        self.broker.reload_tls(self.address, &tls)?;
        *self.mqtt.ca_pem.lock() = Some(ca);
        Ok(())
    }
}

/// Exchanges a code, which is a URL of the control plane, for the login of a mesh.
pub async fn claim(code: &str, organisation: &str, mesh: &str, http: &reqwest::Client) -> Result<MeshLogin> {
    let Some((base, code)) = code.trim().rsplit_once("/claim/").filter(|(base, _)| base.starts_with("http")) else {
        bail!("`{code}` is not a code of a control plane; copy the whole address from its page Installations");
    };
    let body = ClaimRequest { code: code.into(), organisation: organisation.into(), mesh: mesh.into() };
    let error = match Client::http(http.clone(), base).call(ClaimMesh { body }).await {
        Ok(login) => return Ok(login.data),
        Err(error) => error,
    };
    match error.details() {
        Some(NoResponse { cause }) => {
            bail!("cannot reach the control plane {base}; if its certificate is not publicly trusted, add --api-ca FILE: {cause}")
        }
        None if error.code == ErrorCode::Failed => bail!("{base} is not a control plane: {error}"),
        None => bail!("{error}"),
    }
}
