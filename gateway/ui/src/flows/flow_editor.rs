//! The workbench of flow authors: the text of a flow, its findings, diagram and scenarios, and its deployment as the next version.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::flows::predecessor::Predecessor;
use crate::flows::{flow_text, ready_register, versions};
use crate::words::translations;
use crate::{PageError, Ui, assets, segment, settings};
use axum::extract::{Form, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ErrorCode;
use spalla_api::content::Yaml;
use spalla_api::flows::scenarios::{FlowTestRequest, RecordScenario, RecordingRequest, TestFlow};
use spalla_api::flows::versions::{CheckFlow, FlowCheckQuery, FlowQuery, FlowRow, FlowSource, ListFlows, ShowFlowSource};
use spalla_api::resources::apply::{ApplyQuery, ApplyResources};
use spalla_api::resources::library::{LibraryQuery, ListLibrary, ShowLibraryItem};

/// Of new flows, also of copies of ready flows: `spalla` is that of the library.
const NAMESPACE: &str = "my-company";

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/flows/new", get(choose))
        .route("/flows/edit", get(edit).post(deploy))
        .route("/flows/schema", get(async || Json(spalla_shared::flow::profile::schema())))
        .route("/flows/preview", post(preview))
        .route("/flows/scenario", post(record))
        .route("/flows/test", post(test))
}

async fn choose(client: Client) -> Result<Response, PageError> {
    let query = LibraryQuery { kind: Some("flow".into()), ..LibraryQuery::default() };
    let ready = client.call(ListLibrary { query }).await?.data;
    client.page("pages/flow_new.html", json!({ "ready": ready })).await
}

#[derive(Deserialize)]
struct EditQuery {
    /// `namespace/name:version`, or `namespace/name` for the version in use.
    flow: Option<String>,
    /// The ready flow of which a new one is a copy.
    from: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Draft {
    text: String,
    /// The version that was opened, `namespace/name:version`. Empty for a new flow.
    flow: String,
    /// The newest version of this flow at that time.
    newest: String,
    /// The [`Predecessor`] that the page has named.
    replaces: String,
    /// Deploy, not only check.
    deploy: String,
    /// What the change is for.
    reason: String,
}

impl Draft {
    /// `namespace/name` of the flow that was opened.
    fn opened(&self) -> Option<&str> {
        self.flow.rsplit_once(':').map(|(name, _)| name)
    }
}

async fn edit(client: Client, Query(query): Query<EditQuery>) -> Result<Response, PageError> {
    let Some(mut flow) = query.flow else {
        let draft = Draft { text: new_text(&client, query.from.as_deref()).await?, ..Draft::default() };
        return page(&client, &draft, json!({ "is_copy": query.from.is_some() })).await;
    };
    if !flow.contains(':')
        && let Some(current) = versions(&client, &flow).await?.into_iter().find(|row| row.current)
    {
        flow = current.flow;
    }
    let FlowSource { text, is_original } = source(&client, &flow).await?;
    page(&client, &Draft { text, flow, ..Draft::default() }, json!({ "is_rewritten": !is_original })).await
}

/// The example, or a copy of a ready flow, with a name that no flow has.
async fn new_text(client: &Client, ready: Option<&str>) -> Result<String, ApiRefusal> {
    let mut text = match ready {
        Some(name) => client.call(ShowLibraryItem { name: name.into() }).await?.data.text,
        None => assets::text("new_flow.yaml").unwrap_or_default(),
    };
    let name = flow_text::head(&text, "name").ok_or_else(|| ApiRefusal::new(ErrorCode::NotFound, "the library has no such flow"))?;
    let deployed = client.call(ListFlows { query: FlowQuery::default() }).await?.data;
    let mut names = std::iter::once(name.clone()).chain((2..=deployed.len() + 1).map(|number| format!("{name}-{number}")));
    let free = names.find(|name| !deployed.iter().any(|flow| flow.namespace == NAMESPACE && flow.name == *name)).unwrap_or_default();
    for (key, value) in [("namespace", NAMESPACE), ("name", &free), ("version", "1.0.0")] {
        text = flow_text::with_head(&text, key, value).unwrap_or(text);
    }
    Ok(text)
}

async fn source(client: &Client, flow: &str) -> Result<FlowSource, ApiRefusal> {
    if let [namespace, name, version] = flow.split(['/', ':']).collect::<Vec<_>>()[..] {
        let request = ShowFlowSource { namespace: namespace.into(), name: name.into(), version: version.into() };
        if let Some(source) = client.call_if_found(request).await? {
            return Ok(source.data);
        }
    }
    Ok(FlowSource { text: spalla_shared::yaml::text(&settings::document(client, "flow", flow).await?), is_original: false })
}

/// `more`: further values for the template.
async fn page(client: &Client, draft: &Draft, more: Value) -> Result<Response, PageError> {
    let versions = match draft.opened() {
        Some(name) => versions(client, name).await?,
        None => Vec::new(),
    };
    let opened = versions.iter().find(|row| row.flow == draft.flow);
    let parsed = spalla_shared::flow::document::read(&draft.text).map(|source| Value::from(&source.value)).unwrap_or_default();
    let parts: Vec<String> = draft.flow.split(['/', ':']).map(segment).collect();
    let title = opened.and_then(|row| row.title.clone()).or_else(|| flow_text::head(&draft.text, "title"));
    let predecessor = Predecessor::find(client, &draft.text).await?;
    let mut values = json!({
        "predecessor": predecessor,
        "text": draft.text, "reason": draft.reason, "opened": opened, "name": draft.opened(), "versions": versions, "heading": title,
        "picture": opened.map(|_| format!("/api/v1/flows/{}/diagram", parts.join("/"))), "is_copy": false, "is_rewritten": false,
        "is_used_by_pages": parsed["document"]["tags"]["form"].is_string(),
        "is_started_by_event": !parsed["schedule"]["on"].is_null(),
        "register": parsed["document"]["metadata"]["spalla/register"], "has_input": !parsed["input"].is_null(),
    });
    for (name, value) in more.as_object().into_iter().flatten() {
        values[name] = value.clone();
    }
    client.page("pages/flow_edit.html", values).await
}

/// What a draft becomes when it is deployed.
struct Release {
    text: String,
    /// It is the version in use, so deploying it changes nothing.
    is_in_use: bool,
}

/// A change of the opened flow gets the next version, unless its author has chosen a higher one. A draft with the name of another flow keeps
/// its version, so that it cannot replace that flow unnoticed.
async fn release(client: &Client, draft: &Draft, versions: &[FlowRow]) -> Result<Release, ApiRefusal> {
    // Browsers change the ends of lines.
    let text = draft.text.replace("\r\n", "\n");
    let (Some(newest), Some(own)) = (versions.first(), flow_text::head(&text, "version")) else {
        return Ok(Release { text, is_in_use: false });
    };
    if flow_text::name(&text).as_deref() != draft.opened() || flow_text::rank(&own) > flow_text::rank(&newest.version) {
        return Ok(Release { text, is_in_use: false });
    }
    if let Some(current) = versions.iter().find(|row| row.current) {
        let deployed = source(client, &current.flow).await?.text.replace("\r\n", "\n");
        if flow_text::with_head(&text, "version", &current.version).is_some_and(|same| same.trim() == deployed.trim()) {
            return Ok(Release { text: deployed, is_in_use: true });
        }
    }
    let next = flow_text::with_head(&text, "version", &flow_text::version_after(&newest.version));
    Ok(Release { text: next.unwrap_or(text), is_in_use: false })
}

/// For the editor: `{ok, diagnostics, svg, task_lines, running_entries}`, the `version` that a deployment gets, and its changes in `{compared, lines}`.
async fn preview(client: Client, Form(draft): Form<Draft>) -> Result<Json<Value>, PageError> {
    let query = FlowCheckQuery { diagram: true, document: true };
    let mut checked = client.call(CheckFlow { query, body: Yaml(draft.text.clone()) }).await?.data;
    let valid = checked.valid.as_mut().and_then(|valid| Some((valid.flow.rsplit_once(':')?.0.to_owned(), valid.document.take()?)));
    let mut answer = json!(checked);
    if let Some((name, document)) = valid {
        let versions = versions(&client, &name).await?;
        let release = release(&client, &draft, &versions).await?;
        answer["version"] = json!(flow_text::head(&release.text, "version").filter(|_| !release.is_in_use));
        // Entries are counted unless they run the version that is checked, and a draft still has the number of the opened one.
        if !release.is_in_use && !versions.is_empty() && !document["document"]["metadata"]["spalla/register"].is_null() {
            let released = client.call(CheckFlow { query: FlowCheckQuery::default(), body: Yaml(release.text) }).await?.data;
            answer["running_entries"] = json!(released.valid.and_then(|valid| valid.running_entries));
        }
        if let Some(deployed) = versions.iter().find(|row| row.current) {
            let before = settings::document(&client, "flow", &deployed.flow).await?;
            answer["lines"] = json!(spalla_shared::diff::lines(&before, &document));
            answer["compared"] = json!(deployed.flow);
        }
    }
    Ok(Json(answer))
}

#[derive(Deserialize)]
struct RecordForm {
    text: String,
    /// JSON: what goes differently, by the reference of a task.
    #[serde(default)]
    deviations: String,
}

/// Writes a scenario for a draft: `{data: {text, status, points}}` or `{error}`.
async fn record(client: Client, Form(form): Form<RecordForm>) -> Result<Json<Value>, PageError> {
    let deviations = serde_json::from_str(if form.deviations.is_empty() { "{}" } else { &form.deviations });
    let deviations = deviations.map_err(|error| ApiRefusal::new(ErrorCode::Invalid, format!("invalid `deviations`: {error}")))?;
    for_script(client.call(RecordScenario { body: RecordingRequest { resources: form.text, deviations } }).await)
}

#[derive(Deserialize)]
struct TestForm {
    text: String,
    scenarios: String,
    /// Not empty: also with faults.
    #[serde(default)]
    faults: String,
}

/// Plays scenarios of a draft: `{data: [{scenario, ok, failures, trace, faults}]}` or `{error}`.
async fn test(client: Client, Form(form): Form<TestForm>) -> Result<Json<Value>, PageError> {
    let body = FlowTestRequest { resources: form.text, scenarios: form.scenarios, faults: !form.faults.is_empty() };
    for_script(client.call(TestFlow { body }).await)
}

fn for_script(answer: Result<impl serde::Serialize, ApiRefusal>) -> Result<Json<Value>, PageError> {
    match answer {
        Ok(answer) => Ok(Json(json!(answer))),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => Ok(Json(json!({ "error": refusal.message }))),
    }
}

async fn deploy(client: Client, Form(draft): Form<Draft>) -> Result<Response, PageError> {
    let is_check = draft.deploy.is_empty();
    let versions = versions(&client, &flow_text::name(&draft.text).unwrap_or_default()).await?;
    let release = release(&client, &draft, &versions).await?;
    let is_of_opened = |newest: &&FlowRow| newest.flow.rsplit_once(':').map(|(name, _)| name) == draft.opened();
    if let Some(newest) = versions.first().filter(is_of_opened).filter(|newest| newest.version != draft.newest && !release.is_in_use) {
        // The page has the new `newest`, so the same text can then be deployed.
        let problem = translations::text(&client.language, "flow-changed-meanwhile", &[("version", newest.version.clone())]);
        return page(&client, &draft, json!({ "problem": problem, "is_unsaved": true })).await;
    }
    let reason = if is_check { String::new() } else { draft.reason.trim().to_owned() };
    let query = ApplyQuery { dry_run: is_check, reason, ..ApplyQuery::default() };
    let mut text = release.text;
    let mut replaced = None;
    if let Some(predecessor) = Predecessor::find(&client, &text).await?
        && client.call(CheckFlow { query: FlowCheckQuery::default(), body: Yaml(text.clone()) }).await?.data.ok
    {
        // A dry run is refused while the predecessor is enabled.
        if is_check || predecessor.name != draft.replaces {
            return page(&client, &draft, json!({ "notice": "flow-checked", "is_unsaved": true })).await;
        }
        if versions.is_empty() {
            text = predecessor.add_settings(&client, &text).await?;
        }
        if !predecessor.switch(&client, "disable").await? {
            let problem = translations::text(&client.language, "flow-replace-pending", &[]);
            return page(&client, &draft, json!({ "problem": problem, "is_unsaved": true })).await;
        }
        replaced = Some(predecessor);
    }
    let new_register = ready_register::find_missing(&client, &draft.text).await;
    let applied = client.call(ApplyResources { query, body: Yaml(text) }).await;
    // After a timeout the draft may be deployed, and two flows must not run for one register.
    let is_refused = applied.as_ref().is_err_and(|refusal| refusal.code != ErrorCode::UnknownOutcome);
    if is_refused && let Some(predecessor) = replaced {
        predecessor.switch(&client, "enable").await?;
    }
    let mut message = match applied {
        // Four-eyes control: somebody else decides.
        Ok(result) if settings::is_pending(&result.data) => return Ok(Redirect::to("/flows?done=settings-pending").into_response()),
        Ok(_) if !is_check => {
            if let Some(register) = new_register {
                // The flow is deployed in any case. After a failure the register has its ready title, which its form can change.
                _ = ready_register::take_title(&client, &register, &draft.text).await;
            }
            return Ok(Redirect::to("/flows?done=flow-deployed").into_response());
        }
        Ok(_) => json!({ "notice": "flow-checked" }),
        Err(refusal) if refusal.status == 401 => return Err(refusal.into()),
        Err(refusal) => json!({ "problem": refusal.problem() }),
    };
    message["is_unsaved"] = json!(!release.is_in_use);
    page(&client, &draft, message).await
}
