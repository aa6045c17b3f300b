//! Help at a gateway. The tests of `spalla_ui::help` check each page of the manual.

use super::{Browser, between};
use crate::PROGRAM;
use spalla_tests::Mesh;

#[tokio::test]
async fn help_opens_at_the_role_of_its_reader_and_serves_what_it_links_to() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.declare("{ kind: site, name: hq, time_zone: Europe/Berlin }").await;
    for (person, role, heading) in [
        ("olga", "operator", "For operators"),
        ("gus", "guard", "For guards"),
        ("gina", "guard@hq", "For guards"),
        ("wanda", "fire-warden", "For fire wardens"),
        ("rita", "reception", "For reception"),
        ("hanna", "host", "For hosts"),
        ("emil", "engineer", "For site engineers"),
        ("arne", "author", "For process owners"),
        ("aida", "auditor", "For auditors"),
        ("sam", "stores", "For employees"),
    ] {
        api.declare(&format!("{{ kind: person, id: {person}, roles: [ '{role}' ] }}")).await;
        let help = Browser::log_in(api, person).await.page("/help").await;
        assert!(between(&help, "id=\"own-guides\"", "</section>").contains(heading), "{role}: {help}");
    }

    let rita = Browser::log_in(api, "rita").await;
    for (address, text) in [
        ("/help?search=guard+tour", "<strong>Guard tour</strong>"),
        ("/help?search=lockdown", "<mark>lockdown</mark>"),
        ("/help/people", "href=\"/help/examples/people.yaml\""),
        ("/help/examples/people.yaml", "kind: person"),
        ("/help/cloud.asyncapi.json", "\"asyncapi\""),
        ("/help/decisions/README", "<h1"),
    ] {
        assert!(rita.page(address).await.contains(text), "{address} lacks {text}");
    }
    assert_eq!(rita.get("/help/README").await.location, "/help");
    // A development build reads the files from their folders.
    for outside in ["/help/examples/..%2FCargo.toml", "/help/..%2F..%2FREADME"] {
        assert_eq!(rita.get(outside).await.status, 404, "{outside}");
    }
}
