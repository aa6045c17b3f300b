//! Compiles `call: http`: the request and its authentication.

use super::super::oauth2::OAuth2;
use super::super::plan::{Authentication, AuthenticationScheme, Credentials, HttpCall, HttpOutput, Template};
use super::Compiler;
use super::template::{expression_part, has_expression};
use crate::json_pointer::join;
use crate::value::{Object, Value};

const METHODS: [&str; 7] = ["get", "post", "put", "patch", "delete", "head", "options"];

impl Compiler {
    pub(super) fn http(&mut self, with: &Value, pointer: &str) -> Option<HttpCall> {
        let keys = ["method", "endpoint", "headers", "query", "body", "output", "redirect"];
        let fields = self.object(with, pointer, "`with` of `call: http`", &keys)?;
        let method = self.required(fields, "method", pointer, "`with` of `call: http`");
        let method = method.and_then(|method| self.method(method, &join(pointer, "method")));
        let endpoint = self.required(fields, "endpoint", pointer, "`with` of `call: http`");
        let endpoint = endpoint.and_then(|endpoint| self.endpoint(endpoint, &join(pointer, "endpoint")));
        let headers = self.pairs(fields, "headers", pointer);
        let query = self.pairs(fields, "query", pointer);
        let body = fields.get("body").map(|body| self.template(body, &join(pointer, "body")));
        let output = match fields
            .get("output")
            .map(|output| self.one_of(output, &join(pointer, "output"), "`output`", &["raw", "content", "response"]))
        {
            Some(Some("raw")) => HttpOutput::Raw,
            Some(Some("response")) => HttpOutput::Response,
            _ => HttpOutput::Content,
        };
        let redirect = self.boolean(fields, "redirect", pointer, false);
        let (endpoint, authentication) = endpoint?;
        Some(HttpCall { method: method?.into(), endpoint, headers, query, body, authentication, output, redirect, opens: false })
    }

    fn method(&mut self, value: &Value, pointer: &str) -> Option<&'static str> {
        let lower = value.as_str().map(|method| Value::from(method.to_ascii_lowercase()));
        self.one_of(lower.as_ref().unwrap_or(value), pointer, "`method`", &METHODS)
    }

    fn pairs(&mut self, fields: &Object, key: &str, pointer: &str) -> Template {
        let Some(value) = fields.get(key) else { return Template::Object(Vec::new()) };
        let pointer = join(pointer, key);
        let fits = match value {
            Value::Object(_) => true,
            Value::String(text) => expression_part(text).is_some(),
            _ => false,
        };
        if !fits {
            self.error("bad-type", &pointer, format!("`{key}` must be a mapping, not {}", value.type_name()), "");
        }
        self.template(value, &pointer)
    }

    fn endpoint(&mut self, value: &Value, pointer: &str) -> Option<(Template, Option<Authentication<Template>>)> {
        let Value::Object(_) = value else { return self.uri(value, pointer).map(|uri| (uri, None)) };
        let fields = self.object(value, pointer, "an endpoint", &["uri", "authentication"])?;
        let uri = self.required(fields, "uri", pointer, "an endpoint").and_then(|uri| self.uri(uri, &join(pointer, "uri")));
        let authentication = fields.get("authentication").and_then(|auth| self.authentication(auth, &join(pointer, "authentication")));
        Some((uri?, authentication))
    }

    /// A literal URI can contain `{name}` parts, which are filled from the input of the task.
    fn uri(&mut self, value: &Value, pointer: &str) -> Option<Template> {
        let text = self.text(value, pointer, "an endpoint")?;
        if expression_part(&text).is_some() {
            return Some(self.template(value, pointer));
        }
        if !(text.starts_with("http://") || text.starts_with("https://")) || text.contains(char::is_whitespace) {
            let hint = "write e.g. `https://host/path/{name}`, or an expression in `${ }`";
            self.error("bad-value", pointer, format!("`{text}` is not an HTTP address"), hint);
        }
        Some(self.template(value, pointer))
    }

    fn authentication(&mut self, value: &Value, pointer: &str) -> Option<Authentication<Template>> {
        if let Some(name) = value.get("use") {
            self.object(value, pointer, "`authentication`", &["use"]);
            let name = self.text(name, &join(pointer, "use"), "`use`")?;
            let (definition, at) = self.definition("authentications", &name, &join(pointer, "use"))?;
            return self.authentication_spec(&definition, &at);
        }
        self.authentication_spec(value, pointer)
    }

    pub(super) fn authentication_spec(&mut self, value: &Value, pointer: &str) -> Option<Authentication<Template>> {
        for unsupported in ["oidc", "certificate"] {
            if value.get(unsupported).is_some() {
                let message = format!("`{unsupported}` is not supported");
                self.error_on_key("unsupported", &join(pointer, unsupported), message, "use `oauth2`, `digest`, `bearer` or `basic`");
                return None;
            }
        }
        let fields = self.object(value, pointer, "an authentication", &AuthenticationScheme::ALL.map(AuthenticationScheme::key))?;
        let mut schemes = AuthenticationScheme::ALL.into_iter().filter_map(|scheme| Some((scheme, fields.get(scheme.key())?)));
        let (Some((scheme, properties)), None) = (schemes.next(), schemes.next()) else {
            self.error_on_key("missing-key", pointer, "an authentication must have one of `basic`, `bearer`, `digest` and `oauth2`", "");
            return None;
        };
        let credentials = self.credentials(scheme, properties, &join(pointer, scheme.key()))?;
        Some(Authentication { scheme, credentials })
    }

    fn credentials(&mut self, scheme: AuthenticationScheme, value: &Value, pointer: &str) -> Option<Credentials<Template>> {
        let what = format!("`{}`", scheme.key());
        if let Some(secret) = value.get("use") {
            self.object(value, pointer, &what, &["use"])?;
            return self.secret_name(secret, &join(pointer, "use")).map(Credentials::Secret);
        }
        let (required, optional): (&[&str], &[&str]) = match scheme {
            AuthenticationScheme::Basic | AuthenticationScheme::Digest => (&["username", "password"], &["use"]),
            AuthenticationScheme::Bearer => (&["token"], &["use"]),
            AuthenticationScheme::OAuth2 => (&["authority", "client"], &["use", "endpoints", "grant", "request", "scopes", "audiences"]),
        };
        let fields = self.object(value, pointer, &what, &[required, optional].concat())?;
        for key in required {
            let property = self.required(fields, key, pointer, &what)?;
            if scheme != AuthenticationScheme::OAuth2 && property.as_str().is_none() {
                let message = format!("`{key}` must be text, not {}", property.type_name());
                self.error("bad-type", &join(pointer, key), message, "put it in quotes");
            }
        }
        if scheme == AuthenticationScheme::OAuth2
            && !has_expression(value)
            && let Err(error) = OAuth2::read_from_flow(value)
        {
            let has_endpoint = |name: &str| value.get("endpoints").is_some_and(|endpoints| endpoints.get(name).is_some());
            let has_unused_endpoint = has_endpoint("introspection") || has_endpoint("revocation");
            let hint = if has_unused_endpoint { "gateways only request tokens; remove `introspection` and `revocation`" } else { "" };
            self.error("bad-value", pointer, format!("{what}: {error}"), hint);
        }
        Some(Credentials::Inline(self.template(value, pointer)))
    }
}
