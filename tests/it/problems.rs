//! The one list of problems.

mod kinds;

use crate::PROGRAM;
use crate::pages::{Browser, between};
use serde_json::json;
use spalla_shared::health::Problem;
use spalla_shared::semantics::VERSION;
use spalla_systems::mail::ServerInFile;
use spalla_tests::chaos::machine::Machine;
use spalla_tests::smtp_server::SmtpServer;
use spalla_tests::{Api, Mesh, STEP_TIMEOUT, stub_system, until, until_within};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

const OPERATOR: &str = "{ kind: person, id: olga, roles: [ operator ], contact: { email: olga@example.com } }";

fn server_in_file(mail: &SmtpServer) -> Option<ServerInFile> {
    Some(ServerInFile { server: format!("smtp://127.0.0.1:{}", mail.port), from: "a@example.com".into(), login: None })
}

/// From their next start, the gateways run on a machine whose disk is half free, whatever the real one has.
pub fn simulate_machine(mesh: &mut Mesh) -> Machine {
    let machine = Machine::new(mesh.folder.path(), "machine", &Machine::build_library(mesh.folder.path()));
    machine.set_free_percent(50);
    for node in &mut mesh.nodes {
        node.set_env(&machine.env());
    }
    machine
}

#[test]
fn every_kind_of_problem_has_its_texts_and_a_row_in_the_manual() {
    let manual = include_str!("../../gateway/docs/reference/problems.md");
    let mut codes = std::collections::BTreeSet::new();
    for kind in spalla_node::api::problems::kinds() {
        assert!(codes.insert(kind.code), "two sources have the kind `{}`", kind.code);
        let (text, next_step) = (spalla_ui::LETTERS.problem)("en", &Problem { kind: kind.code.into(), ..Problem::default() });
        assert!(!text.is_empty() && !next_step.is_empty(), "words/en lacks `problem-{0}` or `problem-{0}-step`", kind.code);
        assert!(manual.contains(&format!("`{}`", kind.code)), "problems.md lacks `{}`", kind.code);
    }
}

#[tokio::test]
async fn a_single_gateway_calls_its_heartbeat_and_shows_a_failing_mail_server_everywhere() {
    let is_called = Arc::new(AtomicBool::new(false));
    let called = is_called.clone();
    let monitor = stub_system::start(move |request| {
        called.store(request.starts_with("GET /ping "), Ordering::SeqCst);
        Some(json!({}))
    })
    .await;
    // The gateway has no login for this server.
    let mail = SmtpServer::start(Some("desk:secret")).await;
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    mesh.configure(0, |config| config.notify.mail = server_in_file(&mail));
    mesh.configure(0, |config| config.notify.heartbeat = Some(format!("http://{monitor}/ping")));
    mesh.start_all();
    mesh.wait_ready().await;
    until("the heartbeat arrives", async || is_called.load(Ordering::SeqCst).then_some(())).await;

    let api = &mesh.nodes[0].api;
    api.declare(&format!("{OPERATOR}\n---\n{{ kind: site, name: hq, time_zone: Europe/Berlin }}")).await;
    let olga = Browser::log_in(api, "olga").await;
    let text = "The mail server accepts no messages from hq";
    assert!(!olga.page("/buildings").await.contains(text));
    assert_eq!(api.post("/mail/test", &json!({ "to": "olga@example.com" })).await.data()["accepted"], false);
    let start = olga.page("/buildings").await;
    assert!(start.contains(text) && !start.contains("All good"), "{start}");
    assert!(between(&olga.page("/settings").await, "&#x2f;settings&#x2f;mail", "</li>").contains("Needs attention"));
    assert!(String::from_utf8_lossy(&mesh.nodes[0].cli_async(&["status"]).await.stdout).contains(text));
    let metrics = api.send(api.anonymous("GET", "/metrics")).await.expect("a response").text;
    assert!(metrics.contains("spalla_problems{kind=\"mail-failing\",severity=\"serious\"} 1"), "{metrics}");

    for link in spalla_node::api::problems::kinds().map(|kind| kind.of_mesh().link).filter(|link| link.starts_with("/help/")) {
        let (address, anchor) = link.split_once('#').unwrap_or((&link, ""));
        let page = olga.page(address).await;
        assert!(anchor.is_empty() || page.contains(&format!(" id=\"{anchor}\"")), "{link} leads nowhere");
    }
}

/// One test for all ways to a mailbox, because each takes half a minute.
#[tokio::test]
async fn a_dead_gateway_reaches_a_mailbox_with_or_without_a_quorum() {
    tokio::join!(
        kill_hq(&["hq", "plant", "depot"], "hq does not answer"),
        kill_hq(&["hq", "plant"], "no answer from hq"),
        kill_the_voter_of_a_pair()
    );
}

async fn kill_hq(sites: &[&str], expected: &str) {
    let mail = SmtpServer::start(None).await;
    let mut mesh = Mesh::init(PROGRAM, sites);
    for index in 0..sites.len() {
        mesh.configure(index, |config| config.notify.mail = server_in_file(&mail));
    }
    mesh.start_all();
    mesh.wait_ready().await;
    let plant = mesh.nodes[1].api.clone();
    declare_operator(&plant).await;
    let has_work_item = async || {
        let of_mesh = plant.try_get("/work-items").await?;
        let of_site = plant.try_get("/work-items?group=site:plant").await?;
        Some(of_mesh.text.contains(expected) || of_site.text.contains(expected))
    };

    mesh.nodes[0].kill();
    until_within(2 * STEP_TIMEOUT, "a work item names hq", async || has_work_item().await?.then_some(())).await;
    let message = mail.message_to("olga@example.com").await;
    assert!(message.contains(expected) && message.contains("power"), "{message}");
    mesh.nodes[0].start();
    until("the work item ends by itself", async || (!has_work_item().await?).then_some(())).await;
}

/// Neither group has a leader, so no log can take a work item.
async fn kill_the_voter_of_a_pair() {
    let mail = SmtpServer::start(None).await;
    let mut mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let spare = mesh.add_gateway(0, "hq", &["--site", "hq"]).await;
    mesh.configure(spare, |config| config.notify.mail = server_in_file(&mail));
    mesh.nodes[spare].start();
    mesh.nodes[spare].wait_ready().await;
    declare_operator(&mesh.nodes[spare].api).await;
    mesh.nodes[0].kill();
    let has_mail = async || tokio::time::timeout(STEP_TIMEOUT / 2, mail.message_to("olga@example.com")).await.ok();
    let message = until_within(2 * STEP_TIMEOUT, "the spare sends a mail", has_mail).await;
    assert!(message.contains("does not answer") || message.contains("opens no doors"), "{message}");
    mesh.nodes[0].start();
    let is_over = async || mail.message_to("olga@example.com").await.contains("Subject: Over: ").then_some(());
    until_within(2 * STEP_TIMEOUT, "the spare mails the end", is_over).await;
}

async fn declare_operator(api: &Api) {
    api.declare(OPERATOR).await;
    until("the gateway knows the operator, and its groups can record problems", async || {
        let groups = api.try_get("/mesh/status").await?.data()["groups"].as_array()?.clone();
        let has_operator = api.try_get("/resources/person/olga").await?.status == 200;
        (has_operator && groups.iter().all(|group| group["semantics"] == VERSION)).then_some(())
    })
    .await;
}
