//! What follows from the declarations of the endpoints: the OpenAPI document, paging, and what a control plane may send.

use crate::PROGRAM;
use serde_json::Value;
use spalla_api::{Access, FromCloud, from_cloud, gateway_endpoints, is_for_responders};
use spalla_tests::Mesh;
use spalla_tests::control_plane::ControlPlane;

fn document() -> Value {
    spalla_node::api::openapi().unwrap()
}

fn operations(document: &Value) -> impl Iterator<Item = (&str, &str, &Value)> {
    let paths = document["paths"].as_object().unwrap().iter();
    paths.flat_map(|(path, methods)| methods.as_object().unwrap().iter().map(move |(method, operation)| (&**method, &**path, operation)))
}

/// Those of the gateway and of the control plane, each with its file below `gateway`.
fn documents() -> [(&'static str, Value); 2] {
    [("api/openapi.json", document()), ("cloud/openapi.json", spalla_cloud::openapi().unwrap())]
}

/// `WRITE_DOCS=1` writes them.
#[test]
fn the_checked_in_document_is_current() {
    for (name, document) in documents() {
        let file = format!("{}/../gateway/{name}", env!("CARGO_MANIFEST_DIR"));
        let current = serde_json::to_string_pretty(&document).unwrap() + "\n";
        if std::env::var_os("WRITE_DOCS").is_some() {
            std::fs::write(&file, &current).unwrap();
        }
        let is_current = std::fs::read_to_string(&file).is_ok_and(|checked_in| checked_in == current);
        assert!(is_current, "{name}: run this test with WRITE_DOCS=1, and review the difference");
    }
}

#[test]
fn every_reference_parameter_and_response_is_described() {
    for (_, document) in documents() {
        assert_described(&document);
    }
}

fn assert_described(document: &Value) {
    for reference in document.to_string().split(r##""$ref":"#"##).skip(1).map(|rest| rest.split('"').next().unwrap()) {
        assert!(document.pointer(reference).is_some(), "{reference} is not defined");
    }
    for (method, path, operation) in operations(document) {
        let in_route: Vec<&str> = path.split('/').filter_map(|segment| segment.strip_prefix('{')?.strip_suffix('}')).collect();
        let parameters = operation["parameters"].as_array().unwrap().iter().filter(|parameter| parameter["in"] == "path");
        assert_eq!(parameters.map(|parameter| parameter["name"].as_str().unwrap()).collect::<Vec<_>>(), in_route, "{method} {path}");
        assert!(!operation["responses"]["200"]["content"].as_object().unwrap().is_empty(), "{method} {path} has no media type");
    }
}

#[test]
fn only_daily_operation_needs_no_signature_from_the_cloud_and_a_responder_does_less() {
    for endpoint in gateway_endpoints().filter(|endpoint| !endpoint.method.is_safe()) {
        let Some(path) = endpoint.path.strip_prefix("/api/v1") else { continue };
        let expected = match path {
            "/instances" | "/work-items/{id}/complete" | "/sites/{site}/alarms/{id}/handling" => FromCloud::Response,
            "/sites/{site}/emergencies" | "/sites/{site}/emergencies/{plan}/end" => FromCloud::Response,
            "/visits" | "/visit-lists" | "/visits/{id}/change" | "/visits/{id}/cancel" => FromCloud::Operation,
            "/registers/{name}/entries" => FromCloud::Operation,
            _ => FromCloud::Signed,
        };
        let target = path.replace(['{', '}'], "") + "?site=hq";
        assert_eq!(from_cloud(&endpoint.method, &target), expected, "{} {path}", endpoint.method);
        assert_eq!(is_for_responders(&endpoint.method, &target), expected == FromCloud::Response, "{} {path}", endpoint.method);
    }
    for (action, expected) in [("retry", FromCloud::Operation), ("skip", FromCloud::Signed), ("set-context?x=/retry", FromCloud::Signed)] {
        assert_eq!(from_cloud(&reqwest::Method::POST, &format!("/instances/7/{action}")), expected, "{action}");
    }
    for (target, may) in [("/devices?site=hq", true), ("/people/anna/data", false), ("/backup", false), ("/audit", false), ("/new", false)]
    {
        assert_eq!(is_for_responders(&reqwest::Method::GET, target), may, "{target}");
    }
    for unknown in ["/instances/7/cancel/more", "/instances/../../apply", "/work-items-of-the-future"] {
        assert_eq!(from_cloud(&reqwest::Method::POST, unknown), FromCloud::Signed, "{unknown}");
    }
}

#[tokio::test]
async fn every_list_pages_in_the_same_way() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let (node, document) = (&mesh.nodes[0], document());
    let lists = operations(&document).filter(|(method, path, operation)| {
        let schema = &operation["responses"]["200"]["content"]["application/json"]["schema"];
        *method == "get" && !path.contains('{') && schema["properties"]["next"].is_object()
    });
    let mut paged = 0;
    for (_, path, _) in lists {
        let path = path.strip_prefix("/api/v1").unwrap();
        // Without an order, the audit trail returns its end.
        let order = if path == "/audit" { "&order=newest" } else { "" };
        let first = node.api.get(&format!("{path}?limit=1{order}")).await;
        // Some lists are of the caller's own things, which the token of a gateway does not have.
        if first.status == 403 {
            continue;
        }
        assert!(first.body["data"].as_array().is_some_and(|rows| rows.len() <= 1), "{path}: {}", first.text);
        assert_eq!(first.body["next"].is_string(), first.body["total"].as_u64().unwrap() > 1, "{path}: {}", first.text);
        paged += usize::from(first.body["next"].is_string());
    }
    assert!(paged > 0, "no list has a second page");
}

#[tokio::test]
async fn the_control_plane_serves_every_endpoint_and_only_public_ones_without_a_session() {
    let folder = tempfile::tempdir().unwrap();
    let control_plane = ControlPlane::start(PROGRAM, folder.path()).await;
    let api = &control_plane.api;
    for endpoint in spalla_cloud::endpoints() {
        let request = api.anonymous(endpoint.method.as_str(), &endpoint.path.replace(['{', '}'], ""));
        let response = api.send(request).await.unwrap();
        assert!(![404, 405].contains(&response.status), "{} has no handler", endpoint.name);
        assert_eq!(response.status == 401, endpoint.access != Access::Public, "{}: {} {}", endpoint.name, response.status, response.text);
    }
    let served = api.send(api.anonymous("GET", "/api/v1/openapi.json")).await.unwrap();
    assert!(served.body == spalla_cloud::openapi().unwrap(), "{} {}", served.status, served.text);
}
