//! The one list of problems.

use crate::PROGRAM;
use spalla_shared::health::Problem;
use spalla_shared::semantics::VERSION;
use spalla_systems::mail::ServerInFile;
use spalla_tests::smtp_server::SmtpServer;
use spalla_tests::{Mesh, STEP_TIMEOUT, until, until_within};

#[test]
fn every_kind_of_problem_has_its_texts_and_a_row_in_the_manual() {
    let manual = include_str!("../../gateway/docs/problems.md");
    let mut codes = std::collections::BTreeSet::new();
    for kind in spalla_node::api::problems::kinds() {
        assert!(codes.insert(kind.code), "two sources have the kind `{}`", kind.code);
        let (text, next_step) = (spalla_ui::LETTERS.problem)("en", &Problem { kind: kind.code.into(), ..Problem::default() });
        assert!(!text.is_empty() && !next_step.is_empty(), "words/en lacks `problem-{0}` or `problem-{0}-step`", kind.code);
        assert!(manual.contains(&format!("`{}`", kind.code)), "problems.md lacks `{}`", kind.code);
    }
}

/// One test for both ways to a mailbox, because each takes half a minute.
#[tokio::test]
async fn a_dead_gateway_reaches_a_mailbox_with_or_without_a_quorum() {
    tokio::join!(kill_hq(&["hq", "plant", "depot"], "hq does not answer"), kill_hq(&["hq", "plant"], "no answer from hq"));
}

async fn kill_hq(sites: &[&str], expected: &str) {
    let (mail, mut mesh) = (SmtpServer::start(None).await, Mesh::init(PROGRAM, sites));
    for index in 0..sites.len() {
        let server = ServerInFile { server: format!("smtp://127.0.0.1:{}", mail.port), from: "a@example.com".into(), login: None };
        mesh.configure(index, |config| config.notify.mail = Some(server));
    }
    mesh.start_all();
    mesh.wait_ready().await;
    let plant = mesh.nodes[1].api.clone();
    plant.declare("{ kind: person, id: olga, roles: [ operator ], contact: { email: olga@example.com } }").await;
    until("the plant knows its operator, and its groups can record problems", async || {
        let groups = plant.try_get("/mesh/status").await?.data()["groups"].as_array()?.clone();
        let has_operator = plant.try_get("/resources/person/olga").await?.status == 200;
        (has_operator && groups.iter().all(|group| group["semantics"] == VERSION)).then_some(())
    })
    .await;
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
