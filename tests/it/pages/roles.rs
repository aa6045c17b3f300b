//! Two buildings under four-eyes control. Each role of The Tower tries to see and do what belongs to The Works, with the forms that the
//! people of The Works get.

use super::{Browser, Shown};
use crate::PROGRAM;
use crate::isolated_site::{declare_device, wait_device_online};
use parking_lot::Mutex;
use scraper::{ElementRef, Html, Selector};
use serde_json::json;
use spalla_broker::client::{ClientEvent, Version};
use spalla_shared::device::{CommandPayload, Format};
use spalla_tests::smtp_server::SmtpServer;
use spalla_tests::{Device, Mesh, until};
use std::collections::BTreeMap;
use std::sync::Arc;

const ROLES: [&str; 9] = ["guard", "fire-warden", "reception", "host", "engineer", "author", "auditor", "display", "operator"];
const VAULT: &str = "Vault of the works";
const VISITOR: &str = "Vera Voss";
const VISITOR_MAIL: &str = "vera@guest.example";
const PAGES: &str = "
    / /buildings /doors /doors?site=works /doors/works/vault /doors/modes?site=works /floors/works /alarms?site=works
    /devices /devices?site=works /devices/works/vault /access/doors/works/vault /audit/passages /blocks /settings
    /visits?state=all /visits?state=all&site=works VISIT VISIT/change /muster/works /my-work?all=yes
    /flows /flows/instances?status=all /audit /audit?group=site:works";
const RESOURCES: &str = "
{ kind: site, name: tower, title: The Tower, time_zone: Europe/London, address: 1 High Street }
---
{ kind: site, name: works, title: The Works, time_zone: Europe/London, address: 2 Mill Lane }
---
{ kind: settings, flow: spalla/visitor, site: works, values: { entrances: [ works/vault ] } }
---
{ kind: person, id: olive, name: Olive Operator, roles: [ operator ] }
---
{ kind: person, id: otto, name: Otto Operator, roles: [ operator ] }
---
{ kind: person, id: wendy, name: Wendy Warden, roles: [ guard@works ] }
---
{ kind: person, id: rita@enterprise.example, name: Rita Reed, roles: [ reception@works, host@works ] }
";
const FOUR_EYES: &str = "
{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ] }, require: { approval: { by: [ 'role:operator' ] } } }";

/// All use the gateway of the works, which has everything that they ask for.
struct Company {
    olive: Browser,
    otto: Browser,
    wendy: Browser,
    rita: Browser,
    /// The people of the tower, by their role.
    tower: BTreeMap<&'static str, Browser>,
    /// The address of a visit to the works.
    visit: String,
    /// The ids of the doors that have opened, once for each opening.
    openings: Arc<Mutex<Vec<String>>>,
    _mail: SmtpServer,
    _mesh: Mesh,
}

/// What a browser sends when one button is pressed.
#[derive(Debug)]
struct Form {
    button: String,
    action: String,
    fields: Vec<(String, String)>,
}

#[tokio::test]
async fn the_pages_of_a_role_end_at_its_building() {
    let company = Company::start().await;
    each_role_can_open_all_that_its_menu_offers(&company).await;
    the_choice_of_a_building_lasts_unless_the_address_names_one(&company).await;
    no_role_sees_the_doors_visitors_or_records_of_another_building(&company).await;
    no_role_opens_locks_down_or_changes_anything_in_another_building(&company).await;
    a_role_for_another_building_needs_a_second_operator_who_reads_what_it_gives(&company).await;
}

async fn each_role_can_open_all_that_its_menu_offers(company: &Company) {
    let everybody = company.tower.iter().map(|(role, browser)| (*role, browser)).chain([("operator of all", &company.olive)]);
    for (role, browser) in everybody {
        let entries = read_links(&browser.page("/account").await, ".side nav a");
        assert!((1..=8).contains(&entries.len()), "{role}: {entries:?}");
        for entry in entries {
            let shown = open(browser, &entry).await;
            assert_eq!(shown.status, 200, "{role}: {entry}");
            assert_eq!(read_links(&shown.text, ".side nav a[aria-current]"), [entry.as_str()], "{role}");
            for tab in read_links(&shown.text, ".section-tabs a") {
                assert_eq!(open(browser, &tab).await.status, 200, "{role}: {tab}");
            }
        }
    }
    let menu = async |role: &str| read_links(&company.tower[role].page("/account").await, ".side nav a");
    assert_eq!(menu("host").await, ["/visits", "/my-work"]);
    assert_eq!(menu("fire-warden").await[..2], ["/muster", "/my-work"]);
    assert_eq!(menu("author").await[0], "/my-work");
}

async fn the_choice_of_a_building_lasts_unless_the_address_names_one(company: &Company) {
    let with_choice = |browser: &Browser| Browser { other_cookies: "; spalla_site=tower".into(), ..browser.clone() };
    let navigate = async |browser: &Browser, address: &str| {
        Shown::read(browser.request(reqwest::Method::GET, address).header("accept", "text/html,application/xhtml+xml")).await
    };
    let olive = with_choice(&company.olive);
    assert_eq!(navigate(&olive, "/doors").await.location, "/doors?site=tower");
    assert_eq!(navigate(&olive, "/audit?search=vault").await.status, 200, "a search covers all buildings");
    // The second is a console that refreshes itself, while another window has chosen the tower.
    for console in [navigate(&olive, "/doors?site=works").await.text, olive.page("/doors").await] {
        assert_eq!(read_links(&console, "#building-switch [aria-current]"), ["/doors?site=works"]);
        assert_eq!(read_links(&console, "#lockdown-link a"), ["/doors/lockdown?site=works"]);
        assert!(read_texts(&console, "h1")[0].ends_with("The Works"));
    }
    let without_switch = olive.page("/my-work").await;
    assert_eq!(read_texts(&without_switch, "#lockdown-link .place"), ["The Works"]);
    assert_eq!(read_links(&without_switch, "#lockdown-link a"), ["/doors/lockdown?site=works"]);
    let of_one_building = navigate(&with_choice(&company.wendy), "/doors").await;
    assert_eq!(of_one_building.status, 200, "the tower is not hers");
    assert!(read_links(&of_one_building.text, "#building-switch a").is_empty());
}

async fn no_role_sees_the_doors_visitors_or_records_of_another_building(company: &Company) {
    let find_secrets = async |browser: &Browser| {
        let mut seen = Vec::new();
        for address in PAGES.replace("VISIT", &company.visit).split_whitespace() {
            let page = open(browser, address).await.text;
            let secrets = [VAULT, VISITOR, VISITOR_MAIL].into_iter().filter(|secret| page.contains(secret));
            seen.extend(secrets.map(|secret| format!("{address}: {secret}")));
        }
        seen
    };
    let own = find_secrets(&company.wendy).await;
    for expected in [format!("/doors/works/vault: {VAULT}"), format!("{}: {VISITOR}", company.visit)] {
        assert!(own.contains(&expected), "the guard of the works lacks {expected}");
    }
    for (role, browser) in &company.tower {
        assert_eq!(find_secrets(browser).await, Vec::<String>::new(), "{role}");
    }
    wait_for_text(&company.tower["guard"], "/doors?site=tower", "Entrance of the tower").await;
}

async fn no_role_opens_locks_down_or_changes_anything_in_another_building(company: &Company) {
    let Company { olive, wendy, rita, visit, .. } = company;
    let mut forms = Vec::new();
    for (browser, address) in [
        (wendy, "/doors/works/vault"),
        (wendy, "/doors?site=works"),
        (rita, visit),
        (wendy, "/doors/lockdown?site=works"),
        (olive, "/devices/works/vault"),
        (olive, "/settings/buildings/works"),
    ] {
        forms.extend(read_forms(&open(browser, address).await));
    }
    for action in ["/doors/open", "/doors/lockdown", visit, "/devices/works/vault"] {
        assert!(forms.iter().any(|form| form.action.starts_with(action)), "{action}");
    }
    let count_steps = async || read_texts(&rita.page(visit).await, ".timeline li").len();
    let steps = count_steps().await;
    assert!(steps > 0);
    for (role, browser) in &company.tower {
        for form in &forms {
            let Shown { location, text, .. } = send(browser, form).await;
            assert!(!location.contains("done=") && !location.contains("opening="), "{role} has sent {}", form.action);
            assert!(!text.contains(VISITOR), "{role} reads the visitor in the answer to {}", form.action);
        }
    }
    assert_eq!(count_steps().await, steps);
    assert!(read_texts(&open(wendy, "/doors/lockdown?site=works").await.text, "#lockdown-running").is_empty());

    // The same form works for the guard of the works. By then, an earlier opening would have arrived.
    let opened = send(wendy, forms.iter().find(|form| form.action == "/doors/open").expect("a form")).await;
    assert!(opened.location.contains("opening="), "{}", opened.location);
    until("the vault opens", async || company.openings.lock().first().cloned()).await;
    assert_eq!(*company.openings.lock(), ["works/vault"]);
}

async fn a_role_for_another_building_needs_a_second_operator_who_reads_what_it_gives(company: &Company) {
    let Company { olive, otto, tower, .. } = company;
    let guard = |roles: &str| format!("{{ kind: person, id: tower-guard, name: Tower guard, roles: [ {roles} ] }}");
    let sees_vault = async || open(&tower["guard"], "/doors/works/vault").await.text.contains(VAULT);
    assert_eq!(declare(olive, FOUR_EYES).await.as_deref(), Some("settings-applied"));
    let of_both = guard("guard@tower, guard@works");
    assert_eq!(declare(&tower["operator"], &of_both).await, None, "the operator of the tower cannot even propose it");
    assert_eq!(declare(olive, &of_both).await.as_deref(), Some("settings-pending"));
    assert!(!sees_vault().await);

    let change = follow(olive, "/my-work", "Approve the change of Tower guard?").await;
    assert!(!tower["operator"].page("/my-work").await.contains("Approve the change"), "the operator of the tower is not asked");
    let proposed = wait_for_text(olive, &change, "New roles for Tower guard: Guard (The Works).").await;
    assert_eq!(read_texts(&proposed.text, "main button[name=choice]"), ["Withdraw"]);
    olive.post(&change, change.split('?').next().expect("a path"), &[("key", "own"), ("choice", "approve")]).await;
    assert!(!sees_vault().await, "the proposer has no vote");

    let german = Browser { other_cookies: "; spalla_language=de".into(), ..otto.clone() };
    let change = follow(&german, "/my-work", "Der Änderung an Tower guard zustimmen?").await;
    let asked = wait_for_text(&german, &change, "Neue Rollen für Tower guard: Guard (The Works).").await;
    send(&german, read_forms(&asked).iter().find(|form| form.button == "Zustimmen").expect("a button")).await;
    until("the guard sees the works", async || sees_vault().await.then_some(())).await;

    assert_eq!(declare(olive, &guard("guard@tower")).await.as_deref(), Some("settings-applied"), "taking it away needs no one else");
    until("the guard no longer sees the works", async || (!sees_vault().await).then_some(())).await;
}

impl Company {
    async fn start() -> Self {
        let mesh = Mesh::start(PROGRAM, &["tower", "works"]).await;
        let api = &mesh.nodes[1].api;
        api.wait_for_default_flows().await;
        let doors = [
            declare_device(&mesh.nodes[0], json!({ "id": "tower/entrance", "profile": "turnstile", "title": "Entrance of the tower" }))
                .await,
            declare_device(&mesh.nodes[1], json!({ "id": "works/vault", "profile": "turnstile", "title": VAULT })).await,
        ];
        declare_device(&mesh.nodes[1], json!({ "id": "works/vault-reader", "profile": "qr-reader", "opens": "works/vault" })).await;
        let person = |role| format!("---\n{{ kind: person, id: tower-{role}, name: Tower {role}, roles: [ {role}@tower ] }}\n");
        api.declare(&format!("{RESOURCES}{}", ROLES.map(person).concat())).await;
        let openings = Arc::<Mutex<Vec<String>>>::default();
        for (node, login) in mesh.nodes.iter().zip(&doors) {
            let door = Device::connect(login, Version::V5).await;
            door.subscribe_to_commands().await.expect("the subscription is granted");
            tokio::spawn(record_openings(door, openings.clone()));
            wait_device_online(node, &format!("site:{}", node.site), login).await;
        }
        let mut tower = BTreeMap::new();
        for role in ROLES {
            tower.insert(role, Browser::log_in(api, &format!("tower-{role}")).await);
        }
        let olive = Browser::log_in(api, "olive").await;
        let rita = Browser::log_in(api, "rita@enterprise.example").await;
        let mail = SmtpServer::start(None).await;
        let port = mail.port.to_string();
        let server = [("host", "127.0.0.1"), ("port", &*port), ("encryption", "none"), ("sender", "reception@enterprise.example")];
        assert!(olive.submit("/settings/mail", "/settings/mail", &server).await.location.ends_with("done=mail-saved"));
        let now = spalla_broker::clock::wall_now();
        let invitation = json!({ "site": "works", "visitor": { "name": VISITOR, "email": VISITOR_MAIL }, "host": "rita@enterprise.example",
            "from": now.to_rfc3339(), "until": now.plus(3 * 3_600_000).to_rfc3339(), "key": "vera" });
        let invited = rita.api.post_with_retry("/visits", &invitation).await;
        let visit = format!("/visits/{}", invited.data()["id"].as_str().unwrap_or_else(|| panic!("{}", invited.text)));
        mail.message_to(VISITOR_MAIL).await;
        wait_for_text(&rita, "/visits?state=all&site=works", VISITOR).await;
        let otto = Browser::log_in(api, "otto").await;
        let wendy = Browser::log_in(api, "wendy").await;
        Self { olive, otto, wendy, rita, tower, visit, openings, _mail: mail, _mesh: mesh }
    }
}

async fn record_openings(mut door: Device, openings: Arc<Mutex<Vec<String>>>) {
    while let Some(event) = door.events.recv().await {
        let ClientEvent::Message(message) = event else { continue };
        if Format::read::<CommandPayload>(&message.payload).expect("a command").1.name == "open" {
            openings.lock().push(door.login.id.clone());
        }
        door.acknowledge(&message).await;
    }
}

/// Follows redirects. `location` of the result is the address of the page.
async fn open(browser: &Browser, address: &str) -> Shown {
    let mut address = address.to_owned();
    for _ in 0..5 {
        let shown = browser.get(&address).await;
        assert_ne!(shown.status, 500, "{address}: {}", shown.text);
        if shown.location.is_empty() {
            return Shown { location: address, ..shown };
        }
        address = shown.location;
    }
    panic!("{address} redirects again and again");
}

/// Sends a form, which may be that of somebody else's page. Returns the page to which it leads.
async fn send(browser: &Browser, form: &Form) -> Shown {
    let fields: Vec<(&str, &str)> = form.fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    let answer = browser.post("/account", &form.action, &fields).await;
    assert_ne!(answer.status, 500, "{}: {}", form.action, answer.text);
    if answer.location.is_empty() { answer } else { open(browser, &answer.location).await }
}

/// Applies a resource under Settings. Returns the name of the confirmation, if there is one.
async fn declare(browser: &Browser, text: &str) -> Option<String> {
    let answer = browser.post("/settings", "/settings", &[("text", text), ("apply", "yes")]).await;
    assert_ne!(answer.status, 500, "{}", answer.text);
    answer.location.split(['?', '&', '#']).find_map(|pair| pair.strip_prefix("done=")).map(str::to_owned)
}

async fn wait_for_text(browser: &Browser, address: &str, text: &str) -> Shown {
    let has_text = |page: &Shown| read_texts(&page.text, "main").concat().contains(text);
    until(&format!("{address} shows {text}"), async || Some(open(browser, address).await).filter(has_text)).await
}

/// Returns where the link with this text leads.
async fn follow(browser: &Browser, address: &str, text: &str) -> String {
    let page = Html::parse_document(&wait_for_text(browser, address, text).await.text);
    let link = select(page.root_element(), "main a[href]").into_iter().find(|link| read_text(*link).contains(text));
    link.and_then(|link| link.attr("href")).expect("a link").to_owned()
}

/// The forms of a page that change something, filled in: one for each button.
fn read_forms(shown: &Shown) -> Vec<Form> {
    let page = Html::parse_document(&shown.text);
    let mut forms = Vec::new();
    for form in select(page.root_element(), "main form[method=post]") {
        let controls = select(form, "input[name]:not([disabled]), textarea[name]:not([disabled]), select[name]:not([disabled])");
        for button in select(form, "button:not([type=button]):not([hidden])") {
            let fields = controls.iter().chain([&button]).filter_map(|control| Some((control.attr("name")?.to_owned(), fill(*control)?)));
            let action = button.attr("formaction").or(form.attr("action")).unwrap_or(&shown.location).to_owned();
            forms.push(Form { button: read_text(button), action, fields: fields.collect() });
        }
    }
    forms
}

/// What a browser sends for a control. An empty one gets a text if it is required.
fn fill(control: ElementRef) -> Option<String> {
    let value = match (control.value().name(), control.attr("type")) {
        ("input", Some("checkbox" | "radio")) => control.attr("checked").map(|_| control.attr("value").unwrap_or("on"))?.to_owned(),
        ("select", _) => {
            let option = *[select(control, "option[selected]"), select(control, "option")].concat().first()?;
            option.attr("value").map_or_else(|| read_text(option), str::to_owned)
        }
        ("textarea", _) => control.text().collect(),
        _ => control.attr("value").unwrap_or_default().to_owned(),
    };
    Some(if value.is_empty() && control.attr("required").is_some() { "Just trying".into() } else { value })
}

fn select<'a>(within: ElementRef<'a>, selector: &str) -> Vec<ElementRef<'a>> {
    within.select(&Selector::parse(selector).expect("a selector")).collect()
}

fn read_texts(page: &str, selector: &str) -> Vec<String> {
    select(Html::parse_document(page).root_element(), selector).into_iter().map(read_text).collect()
}

fn read_links(page: &str, selector: &str) -> Vec<String> {
    let page = Html::parse_document(page);
    select(page.root_element(), selector).into_iter().filter_map(|link| link.attr("href")).map(str::to_owned).collect()
}

fn read_text(element: ElementRef) -> String {
    element.text().collect::<String>().split_whitespace().collect::<Vec<_>>().join(" ")
}
