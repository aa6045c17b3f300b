//! Lists of people and of visits, on the pages and on the command line.

use super::setup::upload;
use super::{Browser, between};
use crate::PROGRAM;
use serde_json::json;
use spalla_tests::{Mesh, Node, until};

async fn import(node: &Node, kind: &str, list: impl AsRef<[u8]>, options: &[&str]) -> Result<String, String> {
    let file = node.config.with_file_name("list");
    std::fs::write(&file, list).expect("a file");
    let output = node.cli_async(&[&[kind, "import", file.to_str().expect("a path")], options].concat()).await;
    let words = |bytes: &[u8]| String::from_utf8_lossy(bytes).split_whitespace().collect::<Vec<_>>().join(" ");
    if output.status.success() { Ok(words(&output.stdout)) } else { Err(words(&output.stderr)) }
}

fn hidden(page: &str, name: &str) -> String {
    between(page, &format!("name=\"{name}\" value=\""), "\"").replace("&quot;", "\"")
}

#[tokio::test]
async fn a_nightly_list_ends_the_access_of_only_those_whom_its_preview_names() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    node.api.declare("{ kind: person, id: olga, roles: [ operator ] }").await;
    let is_active = async |id: &str| node.api.get(&format!("/resources/person/{id}")).await.data()["active"] != false;
    let first = "Login;Name;Phone;Role;Fob;Desk\nvera;=1+2;+4930123;Guard;0042;7\nomar;Omar;;;43;8\n";
    let said = import(node, "person", first, &["--column", "Fob=cards"]).await.expect("imported");
    assert!(said.contains("comes vera") && said.contains("ignored columns: Desk 2 people, 2 changed"), "{said}");
    for name in ["export.csv", "export.xlsx"] {
        let file = node.config.with_file_name(name);
        assert!(node.cli_async(&["person", "export", file.to_str().expect("a path")]).await.status.success());
        let bytes = std::fs::read(file).expect("the export");
        assert!(name.ends_with("xlsx") || String::from_utf8_lossy(&bytes).contains(r#""'=1+2","'+4930123","guard","0042""#));
        assert!(import(node, "person", bytes, &[]).await.expect("imported").starts_with("no one comes, changes or goes"));
    }
    let rounded = spalla_systems::table_export::workbook("Staff", &["Login", "Card"], 1, &[["vera", "1234567890123456"]]).expect("a file");
    assert!(import(node, "person", rounded, &[]).await.is_err_and(|error| error.contains("row 2 (vera)") && error.contains("15 digits")));

    let next = "Login;Name\nVERA;Vera\nnina;Nina\n";
    let said = import(node, "person", next, &["--prune", "--dry-run"]).await.expect("a preview");
    assert!(said.contains("changes vera Vera name comes nina Nina") && said.contains("goes omar"), "{said}");
    assert!(import(node, "person", next, &["--prune", "--prune-max", "0"]).await.is_err_and(|error| error.contains("--prune-max 1")));
    assert!(import(node, "person", "Login;Name\n", &["--prune"]).await.is_err() && is_active("omar").await);
    import(node, "person", next, &["--prune"]).await.expect("imported");
    assert!(!is_active("omar").await && is_active("olga").await);

    let olga = Browser::log_in(&node.api, "olga").await;
    let confirm = async |page: &str| {
        let (sheet, previewed) = (hidden(page, "sheet"), hidden(page, "previewed"));
        let choices = [("column.0", "id"), ("role", "host"), ("prune", "yes"), ("action", "import")];
        upload(&olga, "/people/import", &[&choices[..], &[("sheet", &*sheet), ("previewed", &*previewed)]].concat()).await
    };
    let named = confirm(&upload(&olga, "/people/import", &[("file", "Login;Desk\nvera;7\n")]).await).await;
    assert!(between(&named, "id=\"import-goes\"", "</section>").contains("Nina") && named.contains("are ignored: Desk"), "{named}");
    node.api.declare("{ kind: person, id: late }").await;
    let again = confirm(&named).await;
    assert!(is_active("late").await && is_active("nina").await);
    confirm(&again).await;
    assert!(!is_active("nina").await && is_active("vera").await);
}

#[tokio::test]
async fn each_row_of_a_list_is_one_visit_however_often_it_is_sent() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    let resources = "{ kind: site, name: hq, time_zone: UTC }\n---\n{ kind: person, id: rita, name: Rita Reed, roles: [ reception ] }\n---\n\
                     { kind: person, id: tom, active: false }\n---\n\
                     document: { dsl: '1.0.3', namespace: it, name: visit, version: '1.0.0', tags: { form: visit }, metadata: { spalla/scope: site } }\n\
                     do: [ open: { call: visit.open, with: { visit: '${ .visit }' } }, stay: { call: visit.wait, with: { for: [ end ] } } ]";
    node.api.declare(resources).await;
    let day = spalla_broker::clock::wall_now().plus(3 * 86_400_000).to_rfc3339()[..10].to_owned();
    let row = |name: &str, host: &str, rest: &str| format!("{name};030 123456 ext. 12;{host};{day};22:00;{rest}\n");
    let list = |rows: &[String]| format!("Name;Phone;Host;Date;From;Until;Remark\n{}", rows.concat());
    let expected = async || node.api.get("/visits?state=expected").await.data().as_array().expect("visits").clone();
    let ida = row("Ida", "Reed", "6:00");

    let error = import(node, "visit", list(&[ida.clone(), row("Udo", "tom", "6:00"), ida.clone()]), &[]).await.expect_err("refused");
    assert!(error.contains("row 3 (Udo), Host `tom`") && error.contains("row 4 (Ida), Name `Ida`: an earlier row"), "{error}");
    let (rita, cells, page) = (Browser::log_in(&node.api, "rita").await, list(&[ida]), "/visits/import");
    let preview = upload(&rita, "/visits/import/preview", &[("file", &cells)]).await;
    assert!(between(&preview, "id=\"import-preview\"", "</section>").contains("Rita Reed"), "{preview}");
    let previewed = hidden(&preview, "previewed");
    rita.submit(page, page, &[("cells", &cells.replace("Ida", "Eva")), ("previewed", &previewed)]).await;
    assert!(expected().await.is_empty(), "only what was previewed is registered");
    let carried = between(&preview, "<textarea", "</textarea>").rsplit('>').next().expect("cells");
    assert!(rita.submit(page, page, &[("cells", carried), ("previewed", &previewed)]).await.location.ends_with("done=visits-imported"));

    let said = import(node, "visit", list(&[row("Ida", "rita", "6 am;vegetarian")]), &[]).await.expect("imported");
    assert!(said.ends_with("ignored columns: Remark 0 new, 1 registered before"), "{said}");
    assert!(import(node, "visit", list(&[row("Ida", "rita", "7:00")]), &[]).await.is_err_and(|error| error.contains("other details")));
    let id = expected().await[0]["id"].clone();
    assert_eq!(node.api.post(&format!("/visits/{}/cancel", id.as_str().expect("an id")), &json!({})).await.status, 200);
    until("the mesh knows of the cancellation", async || {
        import(node, "visit", &cells, &[]).await.ok().filter(|said| said.contains("1 new"))
    })
    .await;
    assert!(matches!(&expected().await[..], [only] if only["id"] != id));
}
