//! Headers of HTTP calls, between text and the types of the client.

use super::configuration_problem;
use reqwest::header::{AUTHORIZATION, HeaderMap, HeaderName, HeaderValue, SET_COOKIE};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

/// Most response headers that are returned to the flow.
const HEADERS_MAX: usize = 64;

/// Repeated headers are joined into one list, as HTTP defines.
pub fn headers_to_value(headers: &HeaderMap) -> Value {
    let names = headers.keys().filter(|name| **name != AUTHORIZATION && **name != SET_COOKIE).take(HEADERS_MAX);
    Value::object(names.filter_map(|name| {
        let values: Vec<&str> = headers.get_all(name).iter().filter_map(|value| value.to_str().ok()).collect();
        (!values.is_empty()).then(|| (name.as_str(), Value::from(values.join(", "))))
    }))
}

pub fn header_name(name: &str) -> Result<HeaderName, Problem> {
    HeaderName::from_bytes(name.as_bytes()).map_err(|_| configuration_problem(format!("`{name}` is not a header name")))
}

pub fn header_value(value: &str) -> Result<HeaderValue, Problem> {
    HeaderValue::from_str(value).map_err(|_| configuration_problem("a header value contains characters that HTTP does not allow"))
}
