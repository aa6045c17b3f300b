//! Makes an OpenAPI 3.1 document from the declarations of endpoints.

use crate::content::JSON;
use crate::permission::{Access, Scope};
use crate::{Declaration, ErrorBody};
use serde_json::{Map, Value, json};
use utoipa::openapi::path::ParameterIn;
use utoipa::openapi::{Ref, RefOr, Schema};
use utoipa::{IntoParams, PartialSchema, ToSchema};

/// Named schemas.
pub type Schemas = Vec<(String, RefOr<Schema>)>;

/// Types whose name does not say what they contain.
const UNNAMED: [&str; 9] = ["BTreeMap", "BTreeSet", "Data", "Option", "Page", "Read", "String", "Value", "Vec"];

/// The schema of `T` by its name, if it has one. [`add_schemas`] defines the name.
pub fn reference<T: ToSchema>() -> RefOr<Schema> {
    if UNNAMED.contains(&&*T::name()) { T::schema() } else { Ref::from_schema_name(T::name()).into() }
}

pub fn add_schemas<T: ToSchema>(schemas: &mut Schemas) {
    if !UNNAMED.contains(&&*T::name()) {
        schemas.push((T::name().into(), T::schema()));
    }
    T::schemas(schemas);
}

/// The description of one endpoint, while its types are added.
#[derive(Default)]
pub struct Operation {
    parameters: Vec<Value>,
    body: Option<Value>,
    /// Of a success, by media type.
    content: Map<String, Value>,
    errors: Vec<(u16, &'static str)>,
    schemas: Schemas,
}

impl Operation {
    pub fn path_parameter<T: PartialSchema>(&mut self, name: &str, documentation: &[&str]) {
        let description = text(documentation);
        self.parameters.push(json!({ "name": name, "in": "path", "required": true, "description": description, "schema": T::schema() }));
    }

    pub fn query<T: IntoParams>(&mut self) {
        self.parameters.extend(T::into_params(|| Some(ParameterIn::Query)).iter().map(|parameter| json!(parameter)));
    }

    pub fn json_body<T: ToSchema>(&mut self, is_required: bool) {
        add_schemas::<T>(&mut self.schemas);
        self.body = Some(json!({ "required": is_required, "content": { JSON: { "schema": reference::<T>() } } }));
    }

    pub fn text_body(&mut self, media_type: &str) {
        self.body = Some(json!({ "required": true, "content": { media_type: { "schema": { "type": "string" } } } }));
    }

    pub fn json_response<T: ToSchema>(&mut self) {
        add_schemas::<T>(&mut self.schemas);
        self.content.insert(JSON.into(), json!({ "schema": reference::<T>() }));
    }

    pub fn response_media_type(&mut self, media_type: &str) {
        self.content.insert(media_type.into(), json!({ "schema": { "type": "string" } }));
    }

    pub fn error(&mut self, status: u16, meaning: &'static str) {
        self.errors.push((status, meaning));
    }
}

/// Fails if two types have the same name.
pub fn document<'d>(title: &str, description: &str, endpoints: impl Iterator<Item = &'d Declaration>) -> Result<Value, String> {
    let (mut paths, mut all) = (json!({}), Schemas::new());
    add_schemas::<ErrorBody>(&mut all);
    for endpoint in endpoints {
        let mut operation = Operation::default();
        (endpoint.describe)(&mut operation);
        all.append(&mut operation.schemas);
        paths[endpoint.path][endpoint.method.as_str().to_lowercase()] = describe(endpoint, operation);
    }
    let (mut schemas, mut clashes) = (Map::new(), Vec::new());
    for (name, schema) in all {
        let schema = json!(schema);
        if schemas.insert(name.clone(), schema.clone()).is_some_and(|other| other != schema) && !clashes.contains(&name) {
            clashes.push(name);
        }
    }
    if !clashes.is_empty() {
        return Err(format!("several types have the same name: {}", clashes.join(", ")));
    }
    let token = json!({ "type": "http", "scheme": "bearer", "description": "An API token, or the token of a session." });
    Ok(json!({
        "openapi": "3.1.0",
        "info": { "title": title, "description": description, "version": env!("CARGO_PKG_VERSION") },
        "paths": paths,
        "components": { "schemas": schemas, "securitySchemes": { "token": token } },
    }))
}

fn describe(endpoint: &Declaration, operation: Operation) -> Value {
    let error = |meaning: &str| json!({ "description": meaning, "content": { JSON: { "schema": reference::<ErrorBody>() } } });
    let mut responses = json!({ "200": { "description": "Success", "content": operation.content }, "default": error("An error") });
    for (status, meaning) in operation.errors {
        responses[status.to_string()] = error(meaning);
    }
    let security = if endpoint.access == Access::Public { json!([]) } else { json!([{ "token": [] }]) };
    let description = [Some(text(endpoint.documentation)), permission(endpoint.access)].into_iter().flatten().collect::<Vec<_>>();
    let mut described = json!({
        "operationId": endpoint.name[..1].to_lowercase() + &endpoint.name[1..],
        "description": description.join("\n\n"),
        "parameters": operation.parameters,
        "responses": responses,
        "security": security,
    });
    if let Some(body) = operation.body {
        described["requestBody"] = body;
    }
    described
}

fn permission(access: Access) -> Option<String> {
    let (verbs, scope) = match access {
        Access::Needs(verb, scope) => (format!("`{verb}`"), scope),
        Access::NeedsEither(verb, other, scope) => (format!("`{verb}` or `{other}`"), scope),
        Access::LoggedIn | Access::Handler | Access::Public => return None,
    };
    let place = match scope {
        Scope::Site => "at this site",
        Scope::Mesh => "at all sites",
        Scope::Any => "at any site",
    };
    Some(format!("Needs the permission {verbs} {place}."))
}

/// The lines of a documentation comment.
fn text(lines: &[&str]) -> String {
    lines.iter().map(|line| line.strip_prefix(' ').unwrap_or(line)).collect::<Vec<_>>().join("\n")
}
