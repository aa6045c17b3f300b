//! Requests: the flows that a person may start, their forms, and how far their own requests have got.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::forms::{self, Typed};
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ErrorCode;
use spalla_api::access::visits::booking::RefusedField;
use spalla_api::content::Optional;
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{NewInstance, StartInstance};
use spalla_api::flows::instances::{InstanceOperation, OperateInstance};
use spalla_api::flows::requests::{ListRequestForms, ListRequests, RequestForm, RequestQuery, ShowMilestones};
use spalla_api::registers::list::{ListRegisters, RegisterRow};
use spalla_shared::field::{FieldError, Locale, parse_by_schema, without_formats};
use spalla_shared::id::InstanceId;
use spalla_shared::schema::{self, ViolationKind};
use spalla_shared::value::Value as FlowValue;
use spalla_shared::verb::Verb;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/requests", get(list))
        .route("/requests/new", get(new).post(start))
        .route("/requests/{id}", get(show))
        .route("/requests/{id}/withdraw", post(withdraw))
}

#[derive(Deserialize)]
struct ListQuery {
    after: Option<String>,
}

async fn list(client: Client, Query(ListQuery { after }): Query<ListQuery>) -> Result<Response, PageError> {
    let requests = client.call(ListRequests { query: RequestQuery { limit: None, after } }).await?;
    let permissions = client.me().await?.permissions;
    // Input that no form can ask for is typed as YAML. Staff who can start every flow are not offered that here.
    let offers_all = ![Verb::View, Verb::Start].iter().all(|verb| permissions.contains(verb)) || permissions.contains(&Verb::Flows);
    let offered = all_forms(&client).await?.into_iter().filter(|form| offers_all || form.input.is_none() || has_fields(form));
    let offered: Vec<Value> = offered.map(|form| json!({ "has_fields": has_fields(&form), "form": form })).collect();
    let processes = processes(&client).await;
    client.page("pages/requests.html", json!({ "requests": requests, "offered": offered, "processes": processes })).await
}

/// The registers with a flow to which the person can add an entry. A failure must not hide the rest of the page.
pub async fn processes(client: &Client) -> Vec<RegisterRow> {
    let registers = client.call_optional(ListRegisters {}).await.map(|page| page.data).unwrap_or_default();
    registers.into_iter().filter(|register| register.flow.is_some() && !register.adds_at.is_empty()).collect()
}

/// The requests that have a form, for the inbox. A failure must not hide the work there.
pub async fn with_form(client: &Client) -> Vec<RequestForm> {
    let forms = client.call_optional(ListRequestForms {}).await.map(|page| page.data).unwrap_or_default();
    forms.into_iter().filter(has_fields).collect()
}

async fn all_forms(client: &Client) -> Result<Vec<RequestForm>, ApiRefusal> {
    Ok(client.call(ListRequestForms {}).await?.data)
}

fn input_schema(form: &RequestForm) -> &Value {
    form.input.as_ref().unwrap_or(&Value::Null)
}

/// Whether a form can ask for the whole input. The gateway may fill in all of it.
fn has_fields(form: &RequestForm) -> bool {
    forms::is_simple(input_schema(form)) || input_schema(form)["properties"] == json!({})
}

#[derive(Deserialize)]
struct Wanted {
    /// `namespace/name`.
    flow: String,
}

async fn find(client: &Client, flow: &str) -> Result<RequestForm, ApiRefusal> {
    let found = all_forms(client).await?.into_iter().find(|form| form.flow == flow && has_fields(form));
    found.ok_or_else(|| ApiRefusal::new(ErrorCode::NotFound, "this request does not exist, or you may not make it".to_owned()))
}

async fn new(client: Client, Query(wanted): Query<Wanted>) -> Result<Response, PageError> {
    form_page(&client, &find(&client, &wanted.flow).await?, &Typed::new(), None, None).await
}

async fn form_page(
    client: &Client,
    form: &RequestForm,
    typed: &Typed,
    refused: Option<RefusedField>,
    problem: Option<Value>,
) -> Result<Response, PageError> {
    let (mut schema, here) = (input_schema(form).clone(), json!(client.me().await?.site));
    let offers_here = |site: &&mut Value| site["oneOf"].as_array().into_iter().flatten().any(|choice| choice["const"] == here);
    if let Some(site) = schema.pointer_mut("/properties/site").filter(offers_here) {
        site["default"] = here.clone();
    }
    let fields = forms::fields(&schema, typed, &zone(client, form, typed).await?);
    let key = typed.get("key").cloned().unwrap_or_else(|| format!("{:032x}", rand::random::<u128>()));
    let values =
        json!({ "form": form, "fields": fields, "key": key, "chosen_site": typed.get("site"), "refused": refused, "problem": problem });
    client.page("pages/request_new.html", values).await
}

async fn start(client: Client, Query(wanted): Query<Wanted>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let form = find(&client, &wanted.flow).await?;
    let input = forms::answers(input_schema(&form), &typed, &zone(&client, &form, &typed).await?);
    if let Some(refused) = first_mistake(input_schema(&form), &input) {
        return form_page(&client, &form, &typed, Some(refused), None).await;
    }
    let query = GroupQuery { group: None, site: typed.get("site").and_then(|site| forms::given(site)) };
    let body = NewInstance { flow: Some(wanted.flow), form: None, input, key: typed.get("key").cloned() };
    match client.call(StartInstance { query, body }).await {
        Ok(started) => {
            let page = started.data.instance.map(|id| format!("/{}", segment(id.as_str()))).unwrap_or_default();
            Ok(Redirect::to(&format!("/requests{page}?done=request-sent")).into_response())
        }
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => {
            let is_in_form = |refused: &RefusedField| forms::path_of(input_schema(&form), &format!("/{}", refused.field)).is_some();
            let refused = RefusedField::deserialize(&refusal.details).ok().filter(is_in_form);
            let problem = refused.is_none().then(|| refusal.problem());
            form_page(&client, &form, &typed, refused, problem).await
        }
    }
}

/// The API checks the input as well, but does not say which field breaks a rule of the schema.
fn first_mistake(form: &Value, input: &Value) -> Option<RefusedField> {
    if let Some(field) = forms::first_missing(form, input) {
        return Some(RefusedField::new(field.as_str(), "missing"));
    }
    // The API parses the fields with a format, and names the one that it refuses.
    let form_of_types = without_formats(&FlowValue::from(form));
    let parsed = match parse_by_schema(&form_of_types, &FlowValue::from(input), &|field, typed| field.parse(typed, &Locale::plain())) {
        Ok(parsed) => parsed,
        Err(errors) => {
            let FieldError { field, reason } = errors.first()?;
            return Some(RefusedField::new(&forms::path_of(form, &format!("/{field}"))?, reason.code()));
        }
    };
    let violations = schema::validate(&form_of_types, &parsed).err().unwrap_or_default();
    let mut wrong = violations.iter().filter(|violation| violation.kind != ViolationKind::MissingKey);
    let field = wrong.find_map(|violation| forms::path_of(form, &violation.pointer));
    let at = |field: &str| input[field].as_str()?.parse::<jiff::Timestamp>().ok();
    let is_backwards = at("from").zip(at("until")).is_some_and(|(from, until)| until <= from);
    field
        .as_deref()
        .map(|field| RefusedField::new(field, "invalid"))
        .or_else(|| is_backwards.then(|| RefusedField::new("until", "before-start")))
}

/// That of the building for which the request is made.
async fn zone(client: &Client, form: &RequestForm, typed: &Typed) -> Result<String, ApiRefusal> {
    let chosen = ["site", "field.site"].into_iter().find_map(|name| typed.get(name)).map(String::as_str);
    client.zone(chosen.or(form.sites.first().map(|site| site.as_str()))).await
}

async fn show(client: Client, Path(id): Path<InstanceId>) -> Result<Response, PageError> {
    let request = client.call(ShowMilestones { id }).await?.data;
    client.page("pages/request.html", json!({ "site": request.site, "request": request })).await
}

async fn withdraw(client: Client, Path(id): Path<InstanceId>) -> Result<Response, PageError> {
    let page = format!("/requests/{}", segment(id.as_str()));
    // Somebody may have answered while the page was open.
    if client.call(ShowMilestones { id: id.clone() }).await?.data.may_withdraw {
        let body = Optional(Some(InstanceOperation { reason: Some("withdrawn by its starter".into()), ..InstanceOperation::default() }));
        client.call(OperateInstance { id, action: "cancel".into(), body }).await?;
    }
    Ok(Redirect::to(&page).into_response())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistake_is_found_at_its_field() {
        let time = json!({ "type": "string", "format": "date-time" });
        let form =
            json!({ "required": ["work"], "properties": { "work": { "type": "string", "maxLength": 5 }, "from": time, "until": time } });
        let mistake = |input: Value| first_mistake(&form, &input).map(|refused| format!("{} {}", refused.field, refused.reason));
        assert_eq!(mistake(json!({})).as_deref(), Some("work missing"));
        assert_eq!(mistake(json!({ "work": "welding" })).as_deref(), Some("work invalid"));
        assert_eq!(mistake(json!({ "work": "weld", "from": "soon" })).as_deref(), Some("from not-time"));
        let backwards = json!({ "work": "weld", "from": "2027-01-02T09:00:00Z", "until": "2027-01-01T09:00:00Z" });
        assert_eq!(mistake(backwards).as_deref(), Some("until before-start"));
        assert_eq!(mistake(json!({ "work": "weld" })), None);
    }
}
