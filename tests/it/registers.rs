//! Registers at real gateways: the process of the manual, spreadsheets, a building that is cut off, a new gateway, and an erasure.

use crate::PROGRAM;
use serde_json::{Value, json};
use spalla_api::content::File;
use spalla_api::registers::files::{EntryImport, EntryImportQuery, ImportEntries};
use spalla_tests::file_search::files_with;
use spalla_tests::{Api, Mesh, until, until_within};
use std::time::Duration;

const PEOPLE: &str = "
{ kind: person, id: olga, name: Olga Operator, roles: [ operator ] }
---
{ kind: person, id: walt, name: Walt Weber, roles: [ workshop ] }
---
{ kind: person, id: hugo, name: Hugo Host, roles: [ host ] }
---
{ kind: person, id: zenobia, name: Zenobia Quillfeather }
---
kind: register
name: tools
key: number
editors: [ workshop ]
fields:
  - { name: number, title: Tool }
  - { name: weight, type: number, unit: kg, title: Weight }
  - { name: checked, type: day, title: Checked on }
  - { name: holder, type: person, personal: true }
  - { name: phone, type: phone, personal: true }
";

/// The register and the flow of the guide "Write a process as files".
fn process_of_the_manual() -> String {
    let blocks = include_str!("../../gateway/docs/process-files.md").split("```yaml\n").skip(1).take(2);
    let unindent = |block: &str| {
        block.split("```").next().unwrap_or_default().lines().map(|line| line.get(3..).unwrap_or_default()).collect::<Vec<_>>().join("\n")
    };
    blocks.map(unindent).collect::<Vec<_>>().join("\n---\n")
}

async fn add(api: &Api, register: &str, values: Value) -> String {
    let added = api.post_with_retry(&format!("/registers/{register}/entries"), &json!({ "values": values })).await;
    added.data()["id"].as_str().unwrap_or_else(|| panic!("{}", added.text)).to_owned()
}

async fn answer(api: &Api, entry: &str, answer: Value) {
    let item = api.get(&format!("/work-items?instance={entry}")).await.data()[0]["id"].clone();
    let answered = api.post_with_retry(&format!("/work-items/{}/complete", item.as_str().expect("a work item")), &answer).await;
    assert_eq!(answered.status, 200, "{}", answered.text);
}

async fn labels(api: &Api, path: &str) -> Vec<String> {
    let list = api.get(path).await;
    let rows = list.data().as_array().unwrap_or_else(|| panic!("{}", list.text)).clone();
    rows.iter().map(|row| row["label"].as_str().expect("a label").to_owned()).collect()
}

#[tokio::test]
async fn the_process_of_the_manual_answers_its_manager() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.declare(&format!("{PEOPLE}---\n{}", process_of_the_manual())).await;
    let (olga, walt, hugo) = (api.log_in("olga").await, api.log_in("walt").await, api.log_in("hugo").await);
    assert_eq!((hugo.get("/registers").await.body["total"].as_u64(), hugo.get("/registers/repair/board").await.status), (Some(0), 404));

    let refused = walt.post("/registers/repair/entries", &json!({ "values": { "machine": "Mill", "needed": "soon" } })).await;
    assert!(refused.status == 400 && refused.text.contains("needed"), "{}", refused.text);
    let done = add(&walt, "repair", json!({ "machine": "=Müller mixer" })).await;
    let late = add(&walt, "repair", json!({ "machine": "Oven 2", "needed": "31.12.2020" })).await;
    add(&walt, "repair", json!({ "machine": "Oven 3" })).await;
    for entry in [&done, &late] {
        answer(&olga, entry, json!({ "choice": "approve" })).await;
    }
    answer(&walt, &done, json!({ "answers": { "hours": "2.5 h" } })).await;

    let board = walt.get("/registers/repair/board").await;
    let cards = |column: usize| board.data()["columns"][column]["entries"].clone();
    assert_eq!([&cards(0)[0]["label"], &cards(1)[0]["label"], &cards(1)[0]["is_late"]], [&json!("Oven 3"), &json!("Oven 2"), &json!(true)]);
    assert!(walt.get("/work-items?mine=true").await.text.contains("Repairs Oven 2 is late"));
    assert_eq!(labels(&walt, "/registers/repair/entries?state=all&search=MULLER").await, ["=Müller mixer"]);
    assert_eq!(labels(&walt, "/registers/repair/entries?state=late").await, ["Oven 2"]);
    let figures = walt.get("/registers/repair/figures").await.data().clone();
    assert_eq!([&figures["whole"]["count"], &figures["whole"]["late"], &figures["open"], &figures["stages"][1]["count"]], [3, 1, 2, 2]);
    assert_eq!(walt.get(&format!("/entries/{done}")).await.data()["texts"]["cost"], "200 EUR");
    let file = walt.get("/registers/repair/export?state=closed").await.text;
    assert!(file.contains("Time spent (h)") && file.contains("'=Müller mixer") && !file.contains("Oven"), "{file}");

    // The approval was about the machine.
    let correction = json!({ "action": "correct", "values": { "machine": "Oven 4" }, "reason": "A typing error" });
    assert_eq!(hugo.post(&format!("/entries/{late}"), &correction).await.status, 404);
    assert_eq!(walt.post_with_retry(&format!("/entries/{late}"), &correction).await.status, 200);
    let entry = walt.get(&format!("/entries/{late}")).await.data().clone();
    assert_eq!([&entry["stage"], &entry["cannot_go_on"], &entry["changes"][0]["by"]], ["Waits for approval", "decision", "Walt Weber"]);

    let new_step = "do:\n  - early: { wait: PT1S }\n";
    let changed = process_of_the_manual().replace("version: '1.0.0'", "version: '1.1.0'").replace("do:\n", new_step);
    assert!(
        api.declare(&changed).await.findings.iter().any(|finding| finding.contains("2 running entries take it at their next stage; 0 of"))
    );
    for (wrong, named) in [("ask: [ hours ]", "ask: [ minutes ]"), ("type: day", "type: text")] {
        let refused = api.apply(&changed.replace("1.1.0", "1.2.0").replace(wrong, named)).await;
        assert_eq!(refused.status, 400, "{}", refused.text);
    }
}

async fn import(api: &Api, file: &[u8]) -> EntryImport {
    let query = EntryImportQuery { language: Some("de".into()), ..EntryImportQuery::default() };
    api.expect(|| ImportEntries { name: "tools".into(), query: query.clone(), body: File(file.to_vec().into()) }).await.data
}

#[tokio::test]
async fn an_import_stores_all_rows_or_none_and_reads_its_own_export() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    mesh.nodes[0].api.declare(PEOPLE).await;
    let walt = mesh.nodes[0].api.log_in("walt").await;
    let wrong = import(&walt, b"Tool;Weight;Checked on\r\nT1;1,5;3.4.2027\r\nT2;heavy;\r\nt1;2;\r\n").await;
    let problems: Vec<(usize, &str)> = wrong.problems.iter().map(|problem| (problem.row, problem.column.as_str())).collect();
    assert_eq!((problems, wrong.is_stored), (vec![(3, "Weight"), (4, "Tool")], false));
    assert!(labels(&walt, "/registers/tools/entries").await.is_empty());

    let rows: String = (2..250).map(|number| format!("T{number};;;\r\n")).collect();
    let stored = import(&walt, format!("\u{feff}TOOL ;Weight (kg);Checked on;Colour\r\nT1;1,5;3.4.2027;red\r\n{rows}").as_bytes()).await;
    assert_eq!((stored.added, stored.is_stored, stored.ignored), (249, true, vec!["Colour".to_owned()]));
    let first = walt.get("/registers/tools/entries?search=2027-04").await.data()[0]["values"].clone();
    assert_eq!(first, json!({ "number": "T1", "weight": 1.5, "checked": "2027-04-03" }));
    let again = import(&walt, walt.get("/registers/tools/export").await.text.as_bytes()).await;
    assert_eq!((again.added, again.changed, again.unchanged), (0, 0, 249), "{again:?}");
    let twice = walt.post("/registers/tools/entries", &json!({ "values": { "number": " t1 " } })).await;
    assert_eq!(twice.status, 409, "{}", twice.text);
}

#[tokio::test]
async fn a_building_that_is_cut_off_goes_on_and_all_gateways_end_with_the_same_entries() {
    let mut mesh = Mesh::init_linked(PROGRAM, &["hq", "plant", "depot"]).await;
    mesh.start_all();
    mesh.wait_ready().await;
    let (hq, plant) = (mesh.nodes[0].api.clone(), mesh.nodes[1].api.clone());
    plant.declare(&format!("{PEOPLE}---\n{}", process_of_the_manual())).await;
    let olga = plant.log_in("olga").await;
    let walt = plant.log_in("walt").await;
    let tool = add(&walt, "tools", json!({ "number": "T1", "holder": "Zenobia Quillfeather", "phone": "+49 151 23456789" })).await;

    mesh.isolate(&[1]);
    until("the plant is cut off", async || plant.get("/status").await.is_stale().then_some(())).await;
    let repair = add(&walt, "repair", json!({ "machine": "Mill" })).await;
    answer(&olga, &repair, json!({ "choice": "approve" })).await;
    answer(&walt, &repair, json!({ "answers": { "hours": 1 } })).await;
    assert_eq!(walt.post_with_retry(&format!("/entries/{tool}"), &json!({ "action": "close" })).await.status, 200);
    assert_eq!(labels(&walt, "/registers/repair/entries?state=closed").await, ["Mill"]);
    mesh.heal();
    let has_entry =
        async |api: &Api, id: &str| api.try_get(&format!("/entries/{id}")).await.filter(|entry| entry.data()["outcome"] == "completed");
    until("the office has the entry", async || has_entry(&hq, &tool).await).await;

    // The purge of the logs after an erasure leaves a new gateway only the snapshots.
    let erased = hq.post_with_retry("/people/zenobia/erase", &json!({ "also": "" })).await;
    assert_eq!(erased.status, 200, "{}", erased.text);
    let is_erased = async || mesh.nodes.iter().all(|node| files_with(&node.data, &["zenobia"]).is_empty()).then_some(());
    until_within(Duration::from_secs(180), "no file names her", is_erased).await;
    assert_eq!(hq.get(&format!("/entries/{tool}")).await.data()["values"], json!({ "number": "T1" }));
    let joined = mesh.add_gateway(0, "annex", &[]).await;
    mesh.nodes[joined].start();
    mesh.nodes[joined].wait_ready().await;
    let copied = async || has_entry(&mesh.nodes[joined].api, &repair).await;
    let entry = until_within(Duration::from_secs(180), "the new gateway has copied the entry", copied).await;
    assert_eq!(entry.data()["stages"][1]["by"], "Walt Weber");
}

#[tokio::test]
async fn whoever_may_not_see_an_entry_gets_nothing_of_it_by_its_run() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.declare(PEOPLE).await;
    api.declare("{ kind: person, id: rita, roles: [ reception ] }").await;
    let sub_flow = "
document: { dsl: '1.0.3', namespace: mill, name: order, version: '1.0.0', metadata: { spalla/scope: site } }
do: [ ask: { call: human.task, with: { to: 'role:workshop', title: '${ .fault }' } } ]";
    api.declare(sub_flow).await;
    let run = "do:\n  - order: { run: { workflow: { namespace: mill, name: order, version: latest }, await: false } }\n";
    api.declare(&process_of_the_manual().replace("owner: workshop", "owner: workshop\nviewers: [ host ]").replace("do:\n", run)).await;
    let id = add(api, "repair", json!({ "machine": "Mill 2", "fault": "Secret rattle" })).await;
    until("its run is recorded", async || api.get(&format!("/instances/{id}/trace")).await.text.contains("Secret").then_some(())).await;
    let [hugo, rita] = [api.log_in("hugo").await, api.log_in("rita").await];
    let items = api.get("/work-items").await;
    let runs: Vec<&str> = items.data().as_array().unwrap().iter().filter_map(|item| item["instance"].as_str()).collect();
    assert_eq!(runs.len(), 2, "the run of the entry, and its sub-flow");
    for run in runs {
        let paths = [format!("/instances/{run}"), format!("/instances/{run}/trace"), format!("/work-items?instance={run}")];
        for path in paths.iter().chain([&format!("/entries/{id}")]) {
            assert!(api.get(path).await.text.contains("Secret"), "{path}");
            assert!(!rita.get(path).await.text.contains("Secret"), "{path}");
        }
        assert_eq!(rita.post(&format!("/instances/{run}/cancel"), &json!({})).await.status, 403);
    }
    let cancel = format!("/instances/{id}/cancel");
    assert_eq!(hugo.get("/registers/repair/export").await.status, 403);

    assert_eq!(api.post(&cancel, &json!({ "reason": "Scrapped" })).await.status, 200);
    until("the entry says why", async || hugo.get(&format!("/entries/{id}")).await.text.contains("Scrapped").then_some(())).await;
}
