//! Runs a gateway. Starts consensus first, then the broker, the tasks of each group, the uplinks and the API. Stops the listeners first,
//! consensus last.

mod default_flows;
mod gauges;
mod groups;
mod idle_memory;
mod summaries;
mod time_zones;

use crate::access_systems::driver::ConnectionDriver;
use crate::api;
use crate::auth::{Authenticator, GatewayKey, Passkeys, Providers, checkpoint_signer, register_signing_key, signed_claims};
use crate::backup::ScheduledBackups;
use crate::config::Config;
use crate::declare::person_erasure::{self, Eraser};
use crate::devices::decisions::Decisions;
use crate::devices::driver_services::DriverServices;
use crate::devices::hub::{DeviceHub, DeviceOptions};
use crate::devices::mqtt::tls_reload::TlsReloader;
use crate::devices::mqtt::{LoginOptions, MqttDriver};
use crate::effects::deferred_mail::DeferredMail;
use crate::effects::feeds::read_feeds;
use crate::effects::mail_server::MailSettings;
use crate::effects::messenger::{Messenger, Push, Writer};
use crate::effects::work_announcer::WorkAnnouncer;
use crate::effects::{CONNECTIONS_PREFIX, ConnectionService, Connections, ExecutorDeps, ExecutorOptions, MeshGateways};
use crate::ingress::{EVENTS_PER_DAY_DEFAULT, Ingress};
use crate::mesh::disk_alarm::watch_disk;
use crate::mesh::members::{self, CertificateService, Members};
use crate::mesh::secrets;
use crate::mesh::secrets::badge_key::BadgeKey;
use crate::mesh::secrets::{EnteredSecrets, MeshSecrets};
use crate::monitors::{self, MonitorService, Monitors};
use crate::trace_export::{Collector, export_request_spans};
use crate::uplink::{self, RunningUplink};
use crate::visits::{PrintJobs, Printers};
use crate::webhooks::Webhooks;
use anyhow::{Context, Result, bail};
use spalla_broker::rpc::Tls;
use spalla_broker::server::{Addresses, Broker};
use spalla_consensus::{Engine, Gateway, GroupPlacement, GroupRef, Mesh, MeshConfig, RecordSink, span};
use spalla_history::{
    BACKFILL_PREFIX, BackfillService, ENTRIES_PREFIX, EntryService, History, VISITS_PREFIX, VisitService, fetch_visits, keep_entries,
};
use spalla_service::process::{prepare_process, stop_signal};
use spalla_service::single_sign_on::SingleSignOn;
use spalla_service::tasks::Tasks;
use spalla_service::{open_file_limit, private_files, systemd};
use spalla_shared::id::GroupId;
use spalla_shared::text_file::decode_unicode;
use spalla_shared::time::Timestamp;
use spalla_systems::http::{HttpClient, LocalCalls};
use spalla_systems::notification_webhook::Webhook;
use spalla_systems::secrets::SecretFolder;
use spalla_systems::web_push::PushClient;
use spalla_systems::workbook::Workbooks;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Handle};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinHandle;

/// The event filters of flows are evaluated on these threads, and a malicious expression may recurse to the depth limit.
const STACK_SIZE: usize = 16 * 1024 * 1024;

/// Time to record at shutdown that the devices are disconnected from this gateway.
const DISCONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// Requests of the control plane that arrive at once: more than their queues hold.
const CLOUD_REQUESTS_MAX: usize = 64;

/// What only an operator can know.
#[derive(Clone, Copy, clap::Args)]
pub struct Confirmations {
    /// Start a new mesh although some of its gateways do not respond yet. Only for a mesh that has never run: if gateways have lost their
    /// disks, the unreachable ones may have the only copy of the data.
    #[arg(long)]
    new_mesh: bool,
    /// Until the gateway stops, use the clock of this machine although it is far ahead or jumps, for example after a year of storage.
    /// Check it first: the time of a log never goes back.
    #[arg(long)]
    trust_clock: bool,
    /// Write the history anew before the start, so that its file has no unused parts. A large history takes minutes, and needs three
    /// times its size as free space.
    #[arg(long)]
    rewrite_history: bool,
}

impl Confirmations {
    /// As with `--trust-clock`.
    pub const TRUSTED_CLOCK: Self = Self { new_mesh: false, trust_clock: true, rewrite_history: false };
}

/// The web interface is a crate of its own, which knows only the API.
#[derive(Clone, Copy)]
pub struct WebInterface {
    pub pages: api::Pages,
    pub letters: spalla_api::letters::Letters,
    /// Reads the languages for visitors that lie beside this configuration file.
    pub add_languages: fn(&Path),
}

/// Runs until SIGTERM, Ctrl-C, or a fatal error.
pub fn run(path: &Path, confirmed: Confirmations, interface: WebInterface) -> Result<ExitCode> {
    prepare_process()?;
    let config = Config::load(path)?;
    (interface.add_languages)(path);
    let open_files = open_file_limit::raise_limit();
    crate::backup::refuse_unfinished_restore(&config.data)?;
    spalla_compat::data::convert_folder(&config.data, config.node, || {
        let addresses = config.peers.gateways.iter().map(Gateway::from).map(|gateway| (gateway.node, gateway.address)).collect();
        Ok(spalla_compat::data::Network { listen: config.peers.listen, tls: read_tls(&config)?, addresses })
    })?;
    let start =
        |name: &str| Builder::new_multi_thread().worker_threads(2).thread_name(name).thread_stack_size(STACK_SIZE).enable_all().build();
    // A large page or list occupies its thread for many milliseconds, which a card must not wait for.
    let (runtime, requests) = (start("gateway")?, start("requests")?);
    crate::mesh::removal_mark::refuse_start(&config.data)?;
    let outcome = runtime.block_on(serve(Arc::new(config), open_files, confirmed, interface, requests.handle()));
    let deadline = Instant::now() + Duration::from_secs(2);
    for runtime in [requests, runtime] {
        runtime.shutdown_timeout(deadline.saturating_duration_since(Instant::now()));
    }
    outcome
}

/// `requests`: the runtime for the API and the pages.
async fn serve(
    config: Arc<Config>,
    open_files: u64,
    confirmed: Confirmations,
    interface: WebInterface,
    requests: &Handle,
) -> Result<ExitCode> {
    std::fs::create_dir_all(&config.data).with_context(|| format!("cannot create the data folder {}", config.data.display()))?;
    if let Some(secrets) = &config.secrets.folder {
        std::fs::create_dir_all(secrets).with_context(|| format!("cannot create secrets.folder {}", secrets.display()))?;
    }
    crate::backup::remove_leftovers(&config.data);
    private_files::warn_if_accessible([Some(&*config.data), config.secrets.folder.as_deref()].into_iter().flatten());
    members::finish_interrupted_changes(&config).map_err(anyhow::Error::msg)?;
    let token = std::fs::read(&config.api.token_file).and_then(decode_unicode).context("api.token_file")?;
    let seed = std::fs::read_to_string(&config.credentials.key_file).context("credentials.key_file")?;
    let signing_key: GatewayKey = signed_claims::signing_key(seed.trim()).context("credentials.key_file: not 64 hex digits")?.into();
    let collector =
        config.traces.as_ref().map(|traces| Collector::new(&config, traces)).transpose().context("cannot use the settings in [traces]")?;

    // Storage and consensus.
    let (history_failure_tx, mut history_failure) = watch::channel(None);
    let on_failure = Box::new(move |reason| drop(history_failure_tx.send(Some(reason))));
    let history = History::open_with_retention(&config.data, config.history.clone(), checkpoint_signer(signing_key.clone()), on_failure)?;
    if confirmed.rewrite_history {
        history.rewrite().context("--rewrite-history")?;
    }
    let gateways: Vec<Gateway> = config.peers.gateways.iter().map(Gateway::from).collect();
    let tls = read_tls(&config)?;
    // A gateway that joined later starts with the mesh group and its site group; other leaders ask it to host more.
    let own_groups = [GroupId::mesh(), GroupId::of_site(&config.site)];
    let mut placements = GroupPlacement::all(&gateways);
    placements.retain(|placement| !config.peers.joined || own_groups.contains(&placement.id));
    let tuning = config.peers.tuning();
    let isolation_timeout = tuning.isolation_timeout();
    let mesh_config = MeshConfig {
        node: config.node,
        data: config.data.clone(),
        groups: placements,
        gateways,
        is_founding_member: !config.peers.joined,
        is_confirmed_new: confirmed.new_mesh,
        is_clock_confirmed: confirmed.trust_clock,
        listen: config.peers.listen,
        tls,
        tuning,
        engine: Engine::new(crate::declare::supported_semantics::supported()),
    };
    let decisions = Decisions::default();
    let sink: Arc<dyn RecordSink> = Arc::new(decisions.before(history.clone()));
    let mesh = Arc::new(Mesh::start(mesh_config, sink).await?);
    let group = mesh.group(&GroupId::mesh()).context("this gateway is missing from `peers.gateways` of the configuration file")?;
    let site_group =
        mesh.group(&GroupId::of_site(&config.site)).context("`site` does not match the entry of this gateway in `peers.gateways`")?;
    let mut mesh_failure = mesh.failure();
    let mesh_secrets = MeshSecrets::start(&config).with_context(|| {
        let path = config.data.join(secrets::KEY_FILE);
        format!("cannot use {}; if it is damaged, remove it: the other gateways encrypt the secrets for a new one", path.display())
    })?;
    let mail =
        MailSettings { file: config.notify.mail.clone(), outbox: Default::default(), mesh: group.clone(), secrets: mesh_secrets.clone() };
    let entered = EnteredSecrets { secrets: mesh_secrets.clone(), mesh: group.clone() };
    let http = HttpClient::new(local_calls(&config));
    let secrets = SecretFolder::new(config.secrets.folder.clone());
    let other_gateways = Arc::new(MeshGateways(Arc::downgrade(&mesh)));
    let connections =
        Connections::new(http.clone(), secrets.clone(), config.site.clone(), other_gateways).with_entered_secrets(entered.clone());

    // Device connections.
    let events_per_day = config.devices.events_per_day.unwrap_or(EVENTS_PER_DAY_DEFAULT);
    let badge_key = BadgeKey::new(mesh_secrets.clone(), group.clone());
    let ingress = Ingress::with_badge_key(config.node, mesh.boot(), group.clone(), Some(site_group.clone()), Some(badge_key.clone()));
    let mut drivers = spalla_drivers::registered(config.devices.sia_address());
    drivers.push(Arc::new(spalla_drivers::zkteco::ZktecoDriver {
        listen: config.devices.zkteco_address(),
        controllers: connections.pushing.clone(),
    }));
    drivers.insert(0, ConnectionDriver::new(ingress.clone(), connections.clone()));
    let hub = DeviceHub::new(DeviceOptions { events_per_day, isolation_timeout }, ingress.clone(), drivers);
    let telemetry = hub.telemetry.clone();
    let mqtt = MqttDriver::new(LoginOptions { joined: config.peers.joined, allow_anonymous: config.devices.allow_anonymous }, &hub);
    // Sessions with their queued messages and retained messages survive a restart; device commands never do.
    let store = config.data.join("broker.db");
    let mut broker_config = config.devices.broker_config(store).map_err(|what| anyhow::anyhow!("devices.tls: {what}"))?;
    open_file_limit::fit_connections(&mut broker_config.limits, open_files);
    let broker = Arc::new(
        Broker::start(broker_config, mqtt.clone())
            .await
            .context("cannot start the MQTT broker (section [devices] of the configuration file)")?,
    );
    let tls_reloader = Arc::new(TlsReloader::new(config.devices.tls.clone(), broker.clone()));
    let single_sign_on = config.single_sign_on.clone().map(|provider| SingleSignOn::new(provider, &config.public_url()));
    let single_sign_on = single_sign_on.transpose().map_err(|what| anyhow::anyhow!("single_sign_on: {what}"))?;
    let providers = Providers::new(single_sign_on, entered.clone(), config.public_url());
    let authenticator = Authenticator::new(config.node, group.clone(), token.trim(), config.api.setup_code.clone(), signing_key.clone());
    let authenticator = Arc::new(authenticator.with_single_sign_on(providers).with_passkeys(Passkeys::new(&config.passkey_domain())));
    let push_client = PushClient::new(&config.notify.push_services, &config.public_url());
    let push_client = push_client.map_err(|what| anyhow::anyhow!("notify.push_services: {what}"))?;
    let messenger = Messenger {
        connections: connections.clone(),
        mail: Some(mail.clone()),
        secrets: secrets.clone(),
        push: Some(Push::new(push_client, badge_key.clone(), group.clone())),
    };
    let writer = Writer {
        letters: interface.letters,
        signing_key: signing_key.clone(),
        organisation: config.organisation.clone(),
        public_url: config.public_url(),
    };
    let executor_options = ExecutorOptions {
        node: config.node,
        boot: mesh.boot(),
        writer: writer.clone(),
        issuer: config.mesh.clone(),
        webhook: config.notify.webhook.clone().map(|url| Webhook { url, secret_file: config.notify.secret_file.clone() }),
        badge_key: Some(badge_key.clone()),
        takeover_wait: ExecutorOptions::TAKEOVER_WAIT_DEFAULT,
    };
    let mut tasks = Tasks::default();
    let announcer =
        WorkAnnouncer { mesh: Arc::downgrade(&mesh), mesh_group: group.clone(), messenger: messenger.clone(), writer: writer.clone() };
    let deferred = DeferredMail { mesh: Arc::downgrade(&mesh), mail: mail.clone(), secrets: secrets.clone() };
    tasks.spawn("deferred mails", mail.outbox.clone().run(config.data.clone(), deferred));
    tasks.spawn("messages about work items", announcer.clone().run());
    tasks.spawn("photos of visitors", crate::visits::Photos::new(&config.data).sweep(Arc::downgrade(&mesh), config.site.clone()));
    let members = Members::new(config.clone(), &mesh, group.clone(), history.reader(), mail);
    members.start(&mesh, isolation_timeout, &mut tasks);
    let (certificate_expiry, certificate_expires_at) = watch::channel(None);
    tasks.spawn("expiry of certificates", members::watch_expiry(config.clone(), certificate_expiry));
    tasks.spawn("disk alarm", watch_disk(group.clone(), config.node, config.site.clone(), config.data.clone()));
    CertificateService::new(config.clone(), &mesh, tls_reloader.clone(), mesh_secrets.clone()).register(&mesh);
    tasks.spawn("address of the site", members.clone().follow_site_address(broker.clone()));
    tasks.spawn_finite("secrets of the mesh", mesh_secrets.share(group.clone()));
    tasks.spawn_finite("key for PINs", badge_key.clone().prepare());
    tasks.spawn_finite("signing key", register_signing_key(group.clone(), config.node, signing_key.public()));
    tasks.spawn_finite("own site", time_zones::declare_own_site(group.clone(), config.site.clone()));
    tasks.spawn_finite("default flows", default_flows::deploy_default_flows(group.clone()));
    tasks.spawn("idle memory", idle_memory::return_freed_memory());
    tasks.spawn("time zones", time_zones::renew_time_zones(group.clone()));
    tasks.spawn("connections of devices", hub.clone().report_connections());
    let links = hub.links(crate::devices::mqtt::MqttLink::new(broker.clone(), group.clone(), telemetry.clone()));
    tasks.spawn("levels of devices", crate::devices::level_watch::watch_levels(hub.clone(), links));
    tasks.spawn("audit of clients", ingress.clone().commit_client_audit());
    tasks.spawn_finite("reload of TLS files", tls_reloader.clone().reload_on_sighup());
    mqtt.start(&broker, &mut tasks);
    hub.start_drivers(&mut tasks, DriverServices::new(entered.secrets.clone(), HttpClient::new(local_calls(&config)), decisions));
    let files = crate::files::Files::start(&config.data, &mesh);
    tasks.spawn("files", files.clone().follow_state());
    mesh.register(spalla_compat::data::PREFIX, Arc::new(spalla_compat::data::SnapshotService(config.data.clone())));
    mesh.register(BACKFILL_PREFIX, Arc::new(BackfillService(history.reader())));
    mesh.register(VISITS_PREFIX, Arc::new(VisitService(history.reader())));
    tasks.spawn("ended visits", fetch_visits(history.clone(), Arc::downgrade(&mesh), group.clone()));
    mesh.register(ENTRIES_PREFIX, Arc::new(EntryService(history.reader())));
    tasks.spawn("closed entries", keep_entries(history.clone(), Arc::downgrade(&mesh), group.clone(), config.site.clone()));
    if let Some(collector) = &collector
        && let Some(ended) = span::start_recording(collector.sample_percent)
    {
        tasks.spawn("export of request spans", export_request_spans(ended, collector.clone()));
    }
    mesh.register(CONNECTIONS_PREFIX, Arc::new(ConnectionService { connections: connections.clone(), group: group.clone() }));
    tasks.spawn("feeds", read_feeds(group.clone(), connections.clone()));
    let workbooks = config.workbooks.clone().map(Workbooks::new);
    let eraser = Eraser { mesh: Arc::downgrade(&mesh), history: history.clone(), broker: broker.clone(), workbooks: workbooks.clone() };
    tasks.spawn("erasure", eraser.run());
    tasks.spawn("purge of logs", person_erasure::purge_logs(Arc::downgrade(&mesh)));
    tasks.spawn("sweeps", person_erasure::propose_sweeps(Arc::downgrade(&mesh)));
    tasks.spawn("deletion of leavers", crate::declare::leavers::delete_expired(group.clone()));
    tasks.spawn("late screening", crate::visits::screen_missed_visits(Arc::downgrade(&mesh), group.clone()));
    let monitors = Monitors {
        node: config.node,
        site: config.site.clone(),
        mesh_group: group.clone(),
        mesh: Arc::downgrade(&mesh),
        telemetry: telemetry.clone(),
        readings: spalla_history::readings::Readings::in_folder(&config.data),
        is_keeping_failing: Arc::default(),
    };
    mesh.register(monitors::PREFIX, Arc::new(MonitorService(monitors.clone())));
    tasks.spawn("recording of readings", monitors.clone().record_readings());
    tasks.spawn("seals and copies of readings", monitors.clone().maintain_readings());
    let executor_deps = ExecutorDeps {
        telemetry: telemetry.clone(),
        acks: hub.acks.clone(),
        presented_passes: hub.ingress.presented_passes.clone(),
        metrics: hub.metrics.clone(),
        http: http.clone(),
        connections: connections.clone(),
        messenger: messenger.clone(),
        secrets,
        workbooks,
        history: Some(history.reader()),
    };
    let group_tasks = groups::GroupTasks {
        config: config.clone(),
        executor_deps,
        hub: hub.clone(),
        broker: broker.clone(),
        options: executor_options,
        collector,
        history: history.clone(),
        members: members.clone(),
        monitors: monitors.clone(),
        site_group: site_group.clone(),
        mesh: Arc::downgrade(&mesh),
    };
    let (group_shutdown_tx, group_shutdown_rx) = oneshot::channel();
    let group_tasks =
        tokio::spawn(tasks.supervise("start of groups", group_tasks.run(tasks.child(), mesh.groups_started(), group_shutdown_rx)));

    let (cloud_requests_tx, cloud_requests) = mpsc::channel(CLOUD_REQUESTS_MAX);
    let problems = crate::problem_list::ProblemList::default();
    let summarised = Arc::new(uplink::TelemetrySource {
        groups: [group.clone(), site_group.clone()],
        site: config.site.clone(),
        telemetry: telemetry.clone(),
        problems: problems.clone(),
    });
    let uplinks = start_uplinks(&config, &mesh, [&group, &site_group], &summarised, &cloud_requests_tx, &certificate_expires_at, &tasks)?;

    // Badges.
    let printers =
        Printers { mesh: group.clone(), http: http.clone(), organisation: config.organisation.clone(), write: interface.letters.badge };
    let (key, signer, issuer) = (badge_key.clone(), authenticator.clone(), config.mesh.clone());
    let print_jobs = PrintJobs {
        connections: connections.clone(),
        printers: printers.clone(),
        site: config.site.clone(),
        site_group: site_group.clone(),
        photos: crate::visits::Photos::new(&config.data),
        pass_text: Box::new(move |visit| {
            key.code_of_pass(visit).or_else(|| signer.credential_token(&visit.pass_credential()?, &issuer).ok())
        }),
    };
    tasks.spawn("printing of badges", print_jobs.run());

    // HTTP API.
    let cameras = api::Cameras::new(http, SecretFolder::new(config.secrets.folder.clone()));
    let cards = ingress.recent_cards.clone();
    let devices =
        api::LocalDevices { telemetry: telemetry.clone(), watch: mqtt.watch.clone(), proposals: mqtt.proposals.clone(), cameras, cards };
    mesh.register(
        crate::api::devices::remote::PREFIX,
        Arc::new(crate::api::devices::remote::RemoteDevicesService { devices: devices.clone(), group: group.clone() }),
    );
    let backups = Arc::new(tokio::sync::Semaphore::new(1));
    let scheduled = ScheduledBackups { config: config.clone(), members: members.clone(), history: history.clone(), turn: backups.clone() };
    tasks.spawn("scheduled backups", scheduled.run());
    let webhooks = Webhooks::new(ingress.clone(), SecretFolder::new(config.secrets.folder.clone()), events_per_day);
    let app = api::App::from(api::Services {
        files,
        printers,
        passage_cache: Arc::default(),
        system_codes: Default::default(),
        audit_checks: Arc::default(),
        report_cache: Arc::default(),
        config: config.clone(),
        group: group.clone(),
        history: history.reader(),
        history_file: history.clone(),
        backups,
        devices,
        monitors,
        webhooks: Arc::new(webhooks.with_entered_secrets(entered)),
        connections,
        remote_devices: Arc::new(crate::api::devices::remote::RemoteDevices::new(Arc::downgrade(&mesh))),
        alarm_pictures: Arc::default(),
        live_feed: Arc::default(),
        gauges: Arc::new(gauges::GatewayGauges {
            broker: broker.clone(),
            mqtt,
            devices: hub.metrics.clone(),
            data: config.data.clone(),
            uplink: uplinks.first().map(|uplink| uplink.status.clone()),
        }),
        tls_reloader,
        members: members.clone(),
        authenticator,
        badge_key,
        denials: ingress.client_audit.clone(),
        messenger,
        writer,
        recent_tests: Default::default(),
        write_login_mail: interface.letters.login,
        write_problem: interface.letters.problem,
        problems,
        observations: Arc::default(),
        started: Instant::now(),
    });
    let routes = api::router(app.clone(), interface.pages);
    tasks.spawn("forwarded roll call links", api::access::muster_links::serve_forwarded(app.clone()));
    tasks.spawn("problems", api::problems::watch_problems(app.clone(), announcer));
    if let Some(url) = config.notify.heartbeat.clone() {
        tasks.spawn("heartbeat", api::problems::send_heartbeats(app.clone(), HttpClient::new(local_calls(&config)), url));
    }
    tasks.spawn("pictures of alarms", api::devices::alarms::take_pictures(app.clone()));
    tasks.spawn_on(requests, "requests of the cloud", api::answer_cloud(app, routes.clone(), cloud_requests));
    let proxies = spalla_service::proxy::Proxies::new(&config.api.trusted_proxies, config.api.url.as_deref());
    let (settings, owner) = (config.clone(), tasks.child());
    let listen =
        async move { spalla_service::server::serve_routes(settings.api.listen, settings.api.tls.as_ref(), proxies, routes, &owner).await };
    let server = requests.spawn(listen).await??;
    tracing::info!(node = %config.node, site = %config.site, boot = mesh.boot(), devices = %format_addresses(broker.addresses()), mesh = %mesh.address(), api = %server.address, "gateway started");
    let watched = group.clone();
    tasks.spawn_finite("watchdog", systemd::report(move || drop(watched.state().read())));

    let reason = tokio::select! {
        // Tasks also end because of the other failures, which say more.
        biased;
        reason = stop_signal() => { reason?; None }
        reason = wait_for_failure(&mut mesh_failure) => Some(reason),
        reason = wait_for_failure(&mut history_failure) => Some(reason),
        reason = spalla_broker::essential::panicked() => Some(reason),
        reason = tasks.failure() => Some(reason),
    };
    if let Some(reason) = &reason {
        tracing::error!(%reason, "this gateway stops because of a fatal error; the other gateways continue");
    }
    drop((group, site_group));
    Running { members, server, uplinks, broker, hub, group_shutdown_tx, tasks, group_tasks, mesh }.stop().await;
    // A task that has not ended can still hold a handle, and tools read the file of a stopped gateway.
    history.commit();
    drop(history);
    match reason {
        Some(reason) => bail!("stopped: {reason}"),
        None => Ok(ExitCode::SUCCESS),
    }
}

/// The running parts of this gateway, in the order in which they stop.
struct Running {
    members: Members,
    server: spalla_service::server::Server,
    uplinks: Vec<RunningUplink>,
    broker: Arc<Broker>,
    hub: Arc<DeviceHub>,
    group_shutdown_tx: oneshot::Sender<()>,
    tasks: Tasks,
    group_tasks: JoinHandle<()>,
    mesh: Arc<Mesh>,
}

impl Running {
    async fn stop(mut self) {
        // Spares the other gateways the wait for an election timeout.
        self.members.yield_leadership().await;
        // All listeners at once, so that a slow client of one does not delay the others.
        let uplinks = self.uplinks.into_iter().map(|uplink| tokio::time::timeout(Duration::from_secs(1), uplink.stop()));
        let move_devices = async {
            // In this order, because no packet can end a session once its address has left this machine.
            self.broker.shutdown().await;
            self.members.pass_site_address().await;
        };
        tokio::join!(self.server.stop(), futures::future::join_all(uplinks), move_devices);
        // Records that the devices are disconnected; if that fails now, the next start does it.
        let _ = tokio::time::timeout(DISCONNECT_TIMEOUT, self.hub.connections_synced()).await;
        drop(self.group_shutdown_tx);
        self.tasks.shutdown().await;
        let _ = self.group_tasks.await;
        self.mesh.stop().await;
    }
}

/// Starts the uplinks of the mesh group and of the site group, in this order; none without a cloud. `groups`: these two groups.
fn start_uplinks(
    config: &Arc<Config>,
    mesh: &Arc<Mesh>,
    groups: [&GroupRef; 2],
    source: &Arc<uplink::TelemetrySource>,
    requests: &mpsc::Sender<uplink::IncomingRequest>,
    certificate_expires_at: &watch::Receiver<Option<Timestamp>>,
    owner: &Tasks,
) -> Result<Vec<RunningUplink>> {
    let [group, site_group] = groups;
    let maker = summaries::summary_maker(config, group, source);
    mesh.register(summaries::PREFIX, Arc::new(summaries::SummaryService(maker.clone())));
    let Some(cloud) = &config.cloud else { return Ok(Vec::new()) };
    let options = |mesh: String| uplink::UplinkOptions {
        namespace: spalla_service::uplink::wire::TopicNamespace { organisation: config.organisation.clone(), mesh },
        encoding: cloud.encoding,
        timings: uplink::Timings::default(),
        now: Arc::new(spalla_broker::clock::wall_now),
        certificate_expires_at: certificate_expires_at.clone(),
        requests: cloud.requests.then(|| requests.clone()),
    };
    let peers = Arc::new(summaries::PeerSummaryCollector { mesh: Arc::downgrade(mesh), config: config.clone() });
    let site_maker = summaries::summary_maker(config, site_group, source);
    // The cloud treats the site group as a separate mesh.
    let site_mesh = format!("{}~{}", config.mesh, config.site);
    Ok(vec![
        uplink::start(cloud, group.clone(), maker, peers, options(config.mesh.clone()), owner)?,
        uplink::start(cloud, site_group.clone(), site_maker, Arc::new(summaries::NoPeerSummaries), options(site_mesh), owner)?,
    ])
}

/// All addresses that devices can connect to.
fn format_addresses(addresses: Addresses) -> String {
    let Addresses { tcp, tls, ws, wss } = addresses;
    let all = [("tcp", tcp), ("tls", tls), ("ws", ws), ("wss", wss)];
    let parts = all.into_iter().filter_map(|(kind, address)| Some(format!("{kind} {}", address?)));
    parts.collect::<Vec<_>>().join(", ")
}

/// Flows must never reach the gateway's own listeners: the API is protected from other machines, not from this one.
fn local_calls(config: &Config) -> LocalCalls {
    if !config.http_calls.allow_local {
        return LocalCalls::Refused;
    }
    let devices = config.devices.addresses().into_iter().map(|(_, address)| address);
    LocalCalls::ExceptPorts(devices.chain([config.api.listen, config.peers.listen]).map(|address| address.port()).collect())
}

/// Waits for the reason why this gateway must stop.
async fn wait_for_failure(failure: &mut watch::Receiver<Option<String>>) -> String {
    match failure.wait_for(Option::is_some).await {
        Ok(reason) => reason.clone().unwrap_or_default(),
        // The sender was dropped without a reason: that is a regular shutdown in `serve`, not a failure.
        Err(_) => std::future::pending().await,
    }
}

fn read_tls(config: &Config) -> Result<Tls> {
    Ok(Tls { ca: read(&config.peers.ca)?, certificate: read(&config.peers.certificate)?, key: read(&config.peers.key)? })
}

fn read(path: &Path) -> Result<Vec<u8>> {
    std::fs::read(path).with_context(|| path.display().to_string())
}
