//! Each kind of problem from its cause to its end: it is listed, a serious one is mailed and escalated, and its repair ends all of that.

use super::{declare_operator, server_in_file, simulate_machine};
use crate::PROGRAM;
use serde_json::json;
use spalla_api::mesh::problems::ListProblems;
use spalla_shared::health::{Problem, Severity};
use spalla_tests::chaos::machine::Machine;
use spalla_tests::control_plane::ControlPlane;
use spalla_tests::mesh::json_output;
use spalla_tests::smtp_server::SmtpServer;
use spalla_tests::{Api, Mesh, stub_system, until};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

/// Longer than the patience of every kind in [`CAUSES`].
const SKIPPED_S: i64 = 25 * 60;
const ROUNDS_MAX: usize = 10;
/// For the gateway to notice the skipped time.
const ROUND_TIME: Duration = Duration::from_secs(2);

/// The kinds that a cause raises.
type Row = (&'static [&'static str], Cause);

enum Cause {
    /// These documents cause it, and the deletion of this resource ends it.
    Declared(&'static str, &'static str),
    /// These documents cause it, and those end it.
    Changed(&'static str, &'static str),
    /// So many percent of the disk are free.
    Disk(u64),
    EndingCertificate,
    EndingToken,
    FileInPlaceOfBackupFolder,
}

const CAUSES: &[Row] = &[
    (&["disk-nearly-full"], Cause::Disk(9)),
    (&["certificate-expiring"], Cause::EndingCertificate),
    (&["backup-failed"], Cause::FileInPlaceOfBackupFolder),
    (&["token-expiring"], Cause::EndingToken),
    (&["no-gateway"], Cause::Declared("{ kind: site, name: annex, time_zone: UTC }", "site/annex")),
    (
        &["fire-release-off", "fire-panel-unseen"],
        Cause::Declared("{ kind: device, id: hq/panel, profile: fire-panel }", "device/hq%2Fpanel"),
    ),
    (&["devices-offline"], Cause::Declared("{ kind: device, id: hq/door, profile: tasmota-strike }", "device/hq%2Fdoor")),
    (&["doors-uncovered"], Cause::Declared("{ kind: device, id: hq/yard, profile: shelly-gen1-strike }", "device/hq%2Fyard")),
    (
        &["holidays-run-out"],
        Cause::Changed(
            "{ kind: holiday-calendar, name: days, holidays: [ { date: '2026-04-06' } ] }\n---\n\
            { kind: site, name: hq, time_zone: UTC, holiday_calendar: days }",
            "{ kind: holiday-calendar, name: days, holidays: [ { date: '12-25' } ] }",
        ),
    ),
    (
        &["secret-expiring", "feed-stopped"],
        Cause::Declared(
            "{ kind: connector, name: hr, version: 1, base: 'http://STUB', \
            feeds: { staff: { every: PT1M, request: {}, records: 'error(\"no list\")', map: ., emit: staff } } }\n---\n\
            { kind: connection, name: hr, connector: hr, feeds: [ staff ], secret_expires: '2026-02-01' }",
            "connection/hr",
        ),
    ),
];

/// These exclude some of [`CAUSES`], and follow them.
const LATER_CAUSES: &[Row] = &[
    (&["disk-low"], Cause::Disk(19)),
    (
        &["fire-panel-ignored"],
        Cause::Changed(
            "{ kind: device, id: hq/door, profile: tasmota-strike }\n---\n{ kind: device, id: hq/panel, profile: fire-panel }\n---\n\
            { kind: device, id: hq/new-panel, profile: fire-panel }\n---\n\
            { kind: settings, flow: spalla/fire-release, site: hq, values: { panels: [ hq/panel ] } }",
            "{ kind: settings, flow: spalla/fire-release, site: hq, values: { panels: [ hq/panel, hq/new-panel ] } }",
        ),
    ),
];

/// One gateway with a working mail server and control plane cannot have these, or not within minutes. A serious one takes the same way to
/// people as those in the tables, because that depends only on its severity.
const OTHER_KINDS: &str = "
    clock-wrong clock-in-doubt clocks-differ building-silent gateway-silent witness-silent cut-off no-leader not-listed no-decider
    two-voters no-spare address-stuck group-halted restored backup-overdue export-needed history-does-not-fit
    plain-mqtt cloud-unreachable heartbeat-failing readings-not-kept monitor-raised monitor-silent
    mail-failing mail-without-password mail-deferred mail-missing mail-overridden admitted-in-lockdown doors-not-back no-time-zone
    fire-release-outdated newer-flow newer-profile newer-connector emergency-flows passback-unconfirmed flows-stopped site-flows-stopped
    connection-failing login-refused removals-unconfirmed token-expired token-known-to-leaver token-lacks-rights
    rule-unmatched group-unmatched role-for-everybody";

fn list_kinds(rows: &[Row]) -> BTreeSet<&'static str> {
    rows.iter().flat_map(|(kinds, _)| kinds.iter().copied()).collect()
}

#[test]
fn each_kind_has_a_cause_in_the_tables_or_is_listed_as_left_out() {
    let mut known = list_kinds(CAUSES);
    known.extend(list_kinds(LATER_CAUSES));
    known.extend(OTHER_KINDS.split_whitespace());
    assert_eq!(known, spalla_node::api::problems::kinds().map(|kind| kind.code).collect());
}

#[tokio::test]
async fn a_problem_is_listed_mailed_and_escalated_until_it_is_repaired() {
    let mut installation = Installation::start().await;
    for rows in [CAUSES, LATER_CAUSES] {
        let kinds = list_kinds(rows);
        for (_, cause) in rows {
            installation.cause(cause).await;
        }
        installation
            .wait_until("the serious problems are listed", |listed| {
                let mut serious =
                    spalla_node::api::problems::kinds().filter(|kind| kind.severity == Severity::Serious && kinds.contains(kind.code));
                serious.all(|kind| listed.contains(kind.code))
            })
            .await;
        installation.outlast_patience(&kinds).await;
        installation.wait_until("all problems are listed", |listed| kinds.iter().all(|kind| listed.contains(*kind))).await;
        for problem in installation.list().await.iter().filter(|problem| problem.severity == Severity::Serious) {
            installation.expect_reports(problem).await;
        }
        for (_, cause) in rows {
            installation.repair(cause).await;
        }
        installation.wait_until("all problems end", |listed| kinds.iter().all(|kind| !listed.contains(*kind))).await;
        until("their work items and alarms end", async || installation.has_no_reports(&kinds).await.then_some(())).await;
    }
}

struct Installation {
    mesh: Mesh,
    api: Api,
    machine: Machine,
    skipped_s: i64,
    mail: SmtpServer,
    control_plane: ControlPlane,
    /// The address of a system that answers everything, and the requests that it has received.
    stub: String,
    requests: Arc<Mutex<Vec<String>>>,
    certificate: PathBuf,
    valid_certificate: String,
    backups: PathBuf,
}

impl Installation {
    async fn start() -> Self {
        let requests = Arc::<Mutex<Vec<String>>>::default();
        let received = requests.clone();
        let stub = stub_system::start(move |request| {
            received.lock().expect("not poisoned").push(request.to_owned());
            Some(json!({}))
        })
        .await;
        let mail = SmtpServer::start(None).await;
        let mut mesh = Mesh::init(PROGRAM, &["hq"]);
        let machine = simulate_machine(&mut mesh);
        let backups = mesh.folder.path().join("backups");
        let mut certificate = PathBuf::new();
        mesh.configure(0, |config| {
            config.notify.mail = server_in_file(&mail);
            config.backup.folder = Some(backups.clone());
            certificate = config.peers.certificate.clone();
        });

        let folder = mesh.folder.path().join("cloud").display().to_string();
        let password = ControlPlane::reset_operator(Command::new(PROGRAM), ["--data", &folder]);
        let mut command = Command::new("sh");
        command.args(["-c", "exec \"$0\" \"$@\" --allow-local-alarms", PROGRAM]).envs(machine.env());
        let control_plane = ControlPlane::run(command, ["--data", &folder], &password).await;
        let code = control_plane.api.post("/codes", &json!({})).await.data()["code"].as_str().expect("a code").to_owned();
        mesh.start_all();
        mesh.wait_ready().await;
        json_output(&mesh.nodes[0].cli_async(&["cloud", "claim", &code, "--json"]).await);
        mesh.nodes[0].stop().await;
        mesh.start_all();
        mesh.wait_ready().await;
        let route = json!({ "organisation": "example", "url": format!("http://{stub}/pager") });
        assert_eq!(control_plane.api.post("/alarm-routes", &route).await.status, 200);

        let api = mesh.nodes[0].api.clone();
        declare_operator(&api).await;
        let valid_certificate = std::fs::read_to_string(&certificate).expect("a certificate");
        Self { mesh, api, machine, skipped_s: 0, mail, control_plane, stub, requests, certificate, valid_certificate, backups }
    }

    async fn cause(&self, cause: &Cause) {
        match cause {
            Cause::Declared(documents, _) | Cause::Changed(documents, _) => {
                drop(self.api.declare(&documents.replace("STUB", &self.stub)).await)
            }
            Cause::Disk(percent) => self.machine.set_free_percent(*percent),
            Cause::EndingCertificate => {
                let mut parameters = rcgen::CertificateParams::default();
                parameters.not_after = (SystemTime::now() + Duration::from_secs(27 * 86_400)).into();
                let ending = parameters.self_signed(&rcgen::KeyPair::generate().expect("a key")).expect("a certificate");
                std::fs::write(&self.certificate, ending.pem()).expect("writes");
            }
            Cause::EndingToken => {
                let token = json!({ "name": "ending", "allows": ["view"], "valid_days": 20, "service": true });
                assert_eq!(self.api.post("/tokens", &token).await.status, 200);
            }
            Cause::FileInPlaceOfBackupFolder => {
                std::fs::write(&self.backups, "").expect("writes");
                self.api.declare("{ kind: organisation, backups: { enabled: true, at: '02:00', keep: 7 } }").await;
            }
        }
    }

    async fn repair(&self, cause: &Cause) {
        match cause {
            Cause::Declared(_, resource) => self.delete(&format!("resources/{resource}")).await,
            Cause::Changed(_, documents) => drop(self.api.declare(documents).await),
            Cause::Disk(_) => self.machine.set_free_percent(50),
            Cause::EndingCertificate => std::fs::write(&self.certificate, &self.valid_certificate).expect("writes"),
            Cause::EndingToken => self.delete("tokens/ending").await,
            Cause::FileInPlaceOfBackupFolder => {
                std::fs::remove_file(&self.backups).expect("removes");
                // Changed settings are tried at once.
                self.api.declare("{ kind: organisation, backups: { enabled: true, at: '02:00', keep: 6 } }").await;
            }
        }
    }

    async fn delete(&self, path: &str) {
        let answer = self.api.send(self.api.request("DELETE", &format!("/api/v1/{path}"))).await.expect("an answer");
        assert_eq!(answer.status, 200, "{path}: {}", answer.text);
    }

    async fn list(&self) -> Vec<Problem> {
        self.api.expect(|| ListProblems {}).await.data
    }

    async fn wait_until(&self, what: &str, holds: impl Fn(&BTreeSet<String>) -> bool) {
        until(what, async || {
            let listed: BTreeSet<String> = self.list().await.into_iter().map(|problem| problem.kind).collect();
            println!("{listed:?}");
            holds(&listed).then_some(())
        })
        .await;
    }

    /// The patience begins with the gateway's next round, which no request shows, so time is skipped until it is over.
    async fn outlast_patience(&mut self, kinds: &BTreeSet<&str>) {
        let is_reported = |problem: &Problem| problem.severity != Severity::Serious || problem.work_item.is_some();
        let listed = self.list().await;
        assert!(listed.iter().all(|problem| problem.work_item.is_none() || !kinds.contains(&*problem.kind)), "too early: {listed:?}");
        for _ in 0..ROUNDS_MAX {
            self.skipped_s += SKIPPED_S;
            self.machine.set_skipped_s(self.skipped_s);
            tokio::time::sleep(ROUND_TIME).await;
            let listed = self.list().await;
            if listed.iter().all(is_reported) && kinds.iter().all(|kind| listed.iter().any(|problem| problem.kind == *kind)) {
                return;
            }
        }
        panic!("a problem is missing, or a serious one has no work item: {:?}\n{}", self.list().await, self.mesh.nodes[0].log());
    }

    async fn expect_reports(&self, problem: &Problem) {
        let has_text = |texts: &[String]| texts.iter().any(|text| text.contains(&problem.text));
        until(&format!("`{}` is mailed", problem.text), async || has_text(&self.mail.messages()).then_some(())).await;
        let is_escalated = async || has_text(&self.requests.lock().expect("not poisoned")).then_some(());
        until(&format!("`{}` is escalated", problem.text), is_escalated).await;
    }

    async fn has_no_reports(&self, kinds: &BTreeSet<&str>) -> bool {
        let work_items = self.api.get("/work-items").await.text;
        let alarms = self.control_plane.api.get("/alarms").await.text;
        kinds.iter().all(|kind| !work_items.contains(kind) && !alarms.contains(kind))
    }
}
