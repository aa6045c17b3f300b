//! Fields in the input of a flow and in the form of a task: their spellings, their controls, and their files.

use crate::PROGRAM;
use crate::pages::Browser;
use serde_json::{Value, json};
use spalla_api::content::File;
use spalla_api::records::attachments::{AttachmentQuery, UploadAttachment};
use spalla_tests::{Api, Mesh, until};

const RESOURCES: &str = r#"
{ kind: site, name: hq, time_zone: Europe/Berlin }
---
{ kind: person, id: gus, name: Gus Guard, roles: [ guard@hq ] }
---
{ kind: person, id: pia, roles: [ guard@plant ] }
---
{ kind: person, id: hanna, name: Hanna Host, roles: [ host ] }
---
document: { dsl: '1.0.3', namespace: it, name: goods, version: '1.0.0', metadata: { spalla/scope: site, spalla/sites: [ hq ] } }
input:
  schema:
    document:
      type: object
      required: [ plate ]
      properties:
        plate: { type: string, format: plate }
        driver: { type: string, format: phone }
        buyer: { type: string, format: person }
        at: { type: string, format: date-time }
        note: { type: object, format: file }
do:
  - check:
      call: human.task
      with:
        to: 'user:hanna'
        title: Check the goods
        data: '${ . }'
        form:
          type: object
          required: [ insured ]
          properties: { insured: { type: string, format: date }, gross: { type: number }, seal: { type: object, format: photo } }
"#;
const PNG: &[u8] = b"\x89PNG\r\n\x1a\n seal";
const HTML: &[u8] = b"<html><p>Delivery note</p></html>";

#[tokio::test]
async fn typed_texts_reach_a_flow_in_their_stored_form_or_are_refused_at_their_field() {
    let mesh = Mesh::start(PROGRAM, &["hq", "plant"]).await;
    let api = &mesh.nodes[0].api;
    api.declare(RESOURCES).await;

    let wrong = json!({ "plate": "?", "driver": "0151 23456789", "buyer": "Nobody" });
    let refused = api.post_with_retry("/instances", &json!({ "flow": "it/goods", "input": wrong })).await;
    let reasons = ["not-person", "not-phone", "not-plate"];
    assert!(refused.status == 400 && reasons.iter().all(|reason| refused.text.contains(reason)), "{}", refused.text);

    let typed = json!({ "plate": "mu–l 305", "driver": "+49 0151 23456789", "buyer": "Gus Guard", "at": "5.1.2027 9:30" });
    let (instance, item) = start(api, &typed).await;
    let stored = json!({ "plate": "MU-L 305", "driver": "+4915123456789", "buyer": "gus", "at": "2027-01-05T08:30:00.000Z" });
    assert_eq!(item["data"], stored);

    let mut hanna = Browser::log_in(api, "hanna").await;
    hanna.other_cookies = "; spalla_language=de".into();
    let page = format!("/my-work/{}", item["id"].as_str().expect("an id"));
    let form = hanna.page(&page).await;
    assert!(form.contains(r#"type="date""#) && form.contains(r#"data-kind="photo""#), "{form}");
    let again = hanna.submit(&page, &page, &[("field.insured", "none"), ("field.gross", "18.400,5")]).await.text;
    assert!(again.contains("Das ist kein Datum") && again.contains(r#"value="none""#) && again.contains("18.400,5"), "{again}");
    hanna.submit(&page, &page, &[("field.insured", "31.12.2020"), ("field.gross", "18.400,5")]).await;
    assert_eq!(answers(api, &instance).await, json!({ "insured": "2020-12-31", "gross": 18400.5 }));
}

#[tokio::test]
async fn a_file_is_served_as_what_it_is_and_only_to_those_who_see_its_building_or_its_work_item() {
    let mesh = Mesh::start(PROGRAM, &["hq", "plant"]).await;
    let (api, at_plant) = (&mesh.nodes[0].api, &mesh.nodes[1].api);
    api.declare(RESOURCES).await;
    let (gus, pia, hanna) = (api.log_in("gus").await, api.log_in("pia").await, api.log_in("hanna").await);

    let query = || AttachmentQuery { name: Some("scans/Lieferschein ü.png".into()) };
    let note = json!(api.expect(|| UploadAttachment { query: query(), body: File(HTML.into()) }).await.data);
    assert_eq!((&note["name"], &note["type"]), (&json!("Lieferschein ü.png"), &json!("application/octet-stream")));
    assert_eq!(download(&gus, "", &note).await.status(), 404, "nothing names it yet");
    let (instance, item) = start(api, &json!({ "plate": "M 1", "note": note })).await;
    let item = item["id"].as_str().expect("an id");

    let saved = download(&gus, "", &note).await;
    let header = |name: &str| saved.headers()[name].to_str().expect("text").to_owned();
    assert_eq!(header("content-type"), "application/octet-stream");
    assert!(header("content-disposition").starts_with("attachment;") && header("content-security-policy").contains("sandbox"));
    assert_eq!(saved.bytes().await.expect("the content"), HTML);
    assert_eq!(download(&pia, "", &note).await.status(), 404, "a guard of another building");
    assert_eq!(download(&hanna, "", &note).await.status(), 200, "her work item shows it");
    let elsewhere = async || (download(&gus.at(at_plant), "", &note).await.status() == 200).then_some(());
    until("the gateway of another building serves it", elsewhere).await;

    // The answer comes by a link, without a login.
    let link = hanna.post_with_retry(&format!("/work-items/{item}/link"), &json!({})).await;
    let page = link.data()["path"].as_str().expect("a path").to_owned();
    let (nobody, link) = (Api::new(api.base.clone(), ""), page.replace("/a/", "/links/"));
    assert_eq!(download(&nobody, &link, &note).await.status(), 200);
    let upload = || nobody.anonymous("PUT", &format!("{page}/attachments?name=seal.png")).header("sec-fetch-site", "same-origin").body(PNG);
    let seal: Value = upload().send().await.expect("a response").json().await.expect("JSON");
    let mut disguised = note.clone();
    disguised["type"] = json!("image/png");
    let mut missing = seal.clone();
    missing["file"] = json!("0".repeat(64));
    for (photo, status) in [(&note, 400), (&disguised, 400), (&missing, 400), (&seal, 200)] {
        let answered = nobody.post_with_retry(&link, &json!({ "answers": { "insured": "2027-12-31", "seal": photo } })).await;
        assert_eq!(answered.status, status, "{photo}: {}", answered.text);
    }
    assert_eq!(answers(api, &instance).await["seal"], seal);
    assert_eq!(download(&gus, "", &seal).await.headers()["content-type"], "image/png", "it outlives its instance");
    assert_eq!(download(&hanna, "", &note).await.status(), 404, "her work item is closed");
    assert_eq!(upload().send().await.expect("a response").status(), 404);
}

/// Returns the instance and its work item.
async fn start(api: &Api, input: &Value) -> (String, Value) {
    let instance = api.start_flow("it/goods", input).await;
    let item = async || api.get(&format!("/work-items?instance={instance}")).await.data().get(0).cloned();
    let item = until("the flow asks", item).await;
    (instance, item)
}

async fn answers(api: &Api, instance: &str) -> Value {
    let answers = async || api.get(&format!("/instances/{instance}")).await.data()["output"].get("answers").cloned();
    until("the instance has ended", answers).await
}

/// `link`: empty, or `/links/TOKEN`.
async fn download(api: &Api, link: &str, value: &Value) -> reqwest::Response {
    let path = format!("/api/v1{link}/attachments/{}", value["file"].as_str().expect("a hash"));
    api.request("GET", &path).send().await.expect("a response")
}
