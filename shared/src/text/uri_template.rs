//! Expands URI templates (RFC 6570, all levels) with values from a task's input. The length of the result is limited, because a template
//! can repeat a large value.

use crate::value::Value;
use std::sync::Arc;

/// Length of a template and of the expanded URI, bytes.
const URI_LEN_MAX: usize = 8192;

/// Expands `{plate}`, `{visit.id}`, `{+path}`, `{?from,to}`, `{list*}`. Variables must have a value, except in `{?…}` and `{&…}`, where
/// those without one are left out.
///
/// The error says what is wrong with the template, or which variable is missing. It is part of the replicated state, so its texts cannot change.
pub fn expand(template: &str, input: &Value) -> Result<String, String> {
    if !template.contains('{') {
        return if template.len() <= URI_LEN_MAX { Ok(template.to_owned()) } else { Err(too_long()) };
    }
    let shown: String = template.chars().take(200).collect();
    if !is_template(template) {
        return Err(format!("`{shown}` is not a valid URI template: check that all braces are closed"));
    }
    for name in required_variables(template) {
        if field(input, name).is_none() {
            return Err(format!("cannot expand `{shown}`: the task's input has no `{name}`"));
        }
    }
    let mut uri = Bounded(String::new());
    for part in template.split_inclusive('}') {
        let (literal, expression) = part.split_once('{').unwrap_or((part, ""));
        uri.encode(literal, Keep::Reserved)?;
        if let Some(expression) = expression.strip_suffix('}') {
            uri.expand(&shown, expression, input)?;
        }
    }
    if has_dot_segment(&uri.0) {
        return Err(format!(
            "cannot expand `{shown}`: a variable makes a path segment `.` or `..`, which would call another address; check the value"
        ));
    }
    Ok(uri.0)
}

/// The grammar of RFC 6570, section 2, for ASCII. Deployed flows may rely on two liberties: dots anywhere after the first character of a
/// name, and any length with up to five digits.
fn is_template(template: &str) -> bool {
    let is_literal = |text: &str| consists_of(text, |byte| byte.is_ascii_graphic() && !b"\"<>\\^`{|}".contains(&byte));
    template.split_inclusive('}').all(|part| match part.split_once('{') {
        None => is_literal(part),
        Some((literal, rest)) => {
            let variables = rest.strip_suffix('}').map(|expression| Operator::split(expression).1);
            is_literal(literal) && variables.is_some_and(|variables| variables.split(',').all(is_variable))
        }
    })
}

fn is_variable(variable: &str) -> bool {
    let (name, length) = variable.split_once(':').unwrap_or((variable.strip_suffix('*').unwrap_or(variable), "1"));
    let is_length = (1..=5).contains(&length.len()) && length.bytes().all(|byte| byte.is_ascii_digit());
    is_length
        && !name.is_empty()
        && !name.starts_with('.')
        && consists_of(name, |byte| byte.is_ascii_alphanumeric() || b"_.".contains(&byte))
}

/// Whether `text` has only triplets such as `%41`, and bytes that are allowed.
fn consists_of(text: &str, is_allowed: impl Fn(u8) -> bool) -> bool {
    let bytes = text.as_bytes();
    bytes.iter().enumerate().all(|(at, byte)| if *byte == b'%' { is_triplet(bytes, at) } else { is_allowed(*byte) })
}

/// Whether two hexadecimal digits follow the `%` at `at`.
fn is_triplet(bytes: &[u8], at: usize) -> bool {
    bytes.get(at + 1..at + 3).is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit))
}

/// Whether a segment of the path is `.` or `..`. HTTP clients resolve these, also if the dots are encoded or a backslash separates them.
fn has_dot_segment(uri: &str) -> bool {
    let path = uri.split(['?', '#']).next().unwrap_or_default();
    path.split(['/', '\\']).any(|segment| matches!(segment.to_ascii_lowercase().replace("%2e", ".").as_str(), "." | ".."))
}

fn too_long() -> String {
    format!("the endpoint is too long: a URI can have at most {URI_LEN_MAX} bytes")
}

/// Variables that must have a value: all except those in `{?…}` and `{&…}`.
fn required_variables(template: &str) -> impl Iterator<Item = &str> {
    let expressions = template.split('{').skip(1).filter_map(|part| part.split('}').next());
    let required = expressions.filter(|expression| !expression.starts_with(['?', '&']));
    required.flat_map(|expression| expression.trim_start_matches(['+', '#', '.', '/', ';']).split(',')).map(|variable| {
        let name = variable.split(':').next().unwrap_or_default();
        name.trim_end_matches('*')
    })
}

/// A field of the input, or a nested one as `outer.inner`. Null counts as missing.
pub fn field<'v>(input: &'v Value, name: &str) -> Option<&'v Value> {
    let found = input.get(name).or_else(|| name.split('.').try_fold(input, |value, key| value.get(key)));
    found.filter(|value| !value.is_null())
}

/// Which characters stay as they are, besides letters, digits and `-._~`.
#[derive(Clone, Copy)]
enum Keep {
    Nothing,
    /// Characters with a meaning in URIs, and triplets such as `%41`.
    Reserved,
}

/// How an expression is written (RFC 6570, appendix A).
struct Operator {
    first: &'static str,
    separator: &'static str,
    /// Whether the names of variables are part of the result, and what follows one without a value.
    named: Option<&'static str>,
    keep: Keep,
}

impl Operator {
    /// Returns the operator of an expression, and the variables after it.
    fn split(expression: &str) -> (Self, &str) {
        let (first, separator, named, keep) = match expression.as_bytes().first() {
            Some(b'+') => ("", ",", None, Keep::Reserved),
            Some(b'#') => ("#", ",", None, Keep::Reserved),
            Some(b'.') => (".", ".", None, Keep::Nothing),
            Some(b'/') => ("/", "/", None, Keep::Nothing),
            Some(b';') => (";", ";", Some(""), Keep::Nothing),
            Some(b'?') => ("?", "&", Some("="), Keep::Nothing),
            Some(b'&') => ("&", "&", Some("="), Keep::Nothing),
            _ => return (Self { first: "", separator: ",", named: None, keep: Keep::Nothing }, expression),
        };
        (Self { first, separator, named, keep }, &expression[1..])
    }
}

/// The expanded URI.
struct Bounded(String);

impl Bounded {
    fn push(&mut self, text: &str) -> Result<(), String> {
        if self.0.len() + text.len() > URI_LEN_MAX {
            return Err(too_long());
        }
        self.0.push_str(text);
        Ok(())
    }

    fn encode(&mut self, text: &str, keep: Keep) -> Result<(), String> {
        let bytes = text.as_bytes();
        for (at, byte) in bytes.iter().enumerate() {
            let is_kept = match byte {
                b'-' | b'.' | b'_' | b'~' => true,
                b'%' => matches!(keep, Keep::Reserved) && is_triplet(bytes, at),
                _ => byte.is_ascii_alphanumeric() || (matches!(keep, Keep::Reserved) && b":/?#[]@!$&'()*+,;=".contains(byte)),
            };
            if is_kept { self.push(char::from(*byte).encode_utf8(&mut [0; 4]))? } else { self.push(&format!("%{byte:02X}"))? }
        }
        Ok(())
    }

    /// `template`: as errors show it.
    fn expand(&mut self, template: &str, expression: &str, input: &Value) -> Result<(), String> {
        let (operator, variables) = Operator::split(expression);
        let mut before = operator.first;
        for variable in variables.split(',') {
            let (name, explode) = variable.strip_suffix('*').map_or((variable, false), |name| (name, true));
            let (name, length) = name.split_once(':').map_or((name, None), |(name, length)| (name, length.parse::<usize>().ok()));
            // The pairs that `*` writes separately, with a name each; otherwise one value with all texts.
            let (texts, is_map): (Vec<Arc<str>>, bool) = match field(input, name) {
                None => continue,
                Some(Value::Array(items)) => (items.iter().map(Value::to_text).collect(), false),
                Some(Value::Object(fields)) => {
                    (fields.iter().flat_map(|(key, value)| [key.clone().into(), value.to_text()]).collect(), true)
                }
                Some(text) => {
                    let text = text.to_text();
                    self.push(before)?;
                    self.name(name, !text.is_empty(), &operator)?;
                    self.encode(prefix(&text, length, operator.keep), operator.keep)?;
                    before = operator.separator;
                    continue;
                }
            };
            if length.is_some() {
                return Err(format!("cannot expand `{template}`: a length such as `:3` applies to text only"));
            }
            if texts.is_empty() {
                continue;
            }
            self.push(before)?;
            before = operator.separator;
            if !explode {
                self.name(name, true, &operator)?;
            }
            let mut texts = texts.iter();
            let mut separator = "";
            while let Some(text) = texts.next() {
                self.push(separator)?;
                separator = if explode { operator.separator } else { "," };
                match (explode && is_map).then(|| texts.next()).flatten() {
                    Some(value) => {
                        self.encode(text, operator.keep)?;
                        self.push("=")?;
                        self.encode(value, operator.keep)?;
                    }
                    None => {
                        if explode {
                            // As in the baseline, `=` follows also if the text is empty.
                            self.name(name, true, &operator)?;
                        }
                        self.encode(text, operator.keep)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// The name of a variable, where the operator writes it.
    fn name(&mut self, name: &str, has_value: bool, operator: &Operator) -> Result<(), String> {
        let Some(without_value) = operator.named else { return Ok(()) };
        self.push(name)?;
        self.push(if has_value { "=" } else { without_value })
    }
}

/// The first `length` characters. Triplets that stay as they are count as the character that they encode.
fn prefix(text: &str, length: Option<usize>, keep: Keep) -> &str {
    let Some(length) = length else { return text };
    let mut end = 0;
    for _ in 0..length {
        let rest = &text[end..];
        let first_byte = rest.strip_prefix('%').and_then(|rest| u8::from_str_radix(rest.get(..2)?, 16).ok());
        end += match first_byte.filter(|_| matches!(keep, Keep::Reserved)) {
            // The first byte of a character in UTF-8 tells their number.
            Some(first) => (3 * (first.leading_ones() as usize).clamp(1, 4)).min(rest.len()),
            None => rest.chars().next().map_or(0, char::len_utf8),
        };
        // Triplets that encode no character can be followed by anything.
        while !text.is_char_boundary(end) {
            end += 1;
        }
    }
    &text[..end]
}

#[cfg(test)]
mod tests {
    use super::*;
    use iri_string::spec::UriSpec;
    use iri_string::template::UriTemplateStr;
    use iri_string::template::context::{AssocVisitor, Context, ListVisitor, Visitor};

    fn input() -> Value {
        Value::from_json(
            r#"{"plate": "KA 01/Ä", "n": 7, "none": null, "list": ["a b", "c"], "map": {"k": "v", "l": 2}, "visit": {"id": "v1"}, "path": "x/y"}"#,
        )
        .unwrap()
    }

    #[test]
    fn templates_are_expanded_and_encoded() {
        for (template, expected) in [
            ("http://x/{plate}?n={n}", "http://x/KA%2001%2F%C3%84?n=7"),
            ("http://x/plain?a=b#c", "http://x/plain?a=b#c"),
            ("http://x/{visit.id}", "http://x/v1"),
            ("http://x/{+path}/here", "http://x/x/y/here"),
            ("http://x{/list*}", "http://x/a%20b/c"),
            ("http://x/{list}", "http://x/a%20b,c"),
            ("http://x/y{?n,none,gone}", "http://x/y?n=7"),
            ("http://x/y{?list*}", "http://x/y?list=a%20b&list=c"),
            ("http://x/y{?map*}", "http://x/y?k=v&l=2"),
            ("http://x/y?a=1{&n}", "http://x/y?a=1&n=7"),
            ("http://x/{plate:2}", "http://x/KA"),
            ("http://x/y{#n}", "http://x/y#7"),
        ] {
            assert_eq!(expand(template, &input()).as_deref(), Ok(expected), "{template}");
        }
    }

    #[test]
    fn text_beyond_ascii_is_encoded_with_every_operator() {
        let input =
            Value::object([("name", Value::from("Élan été")), ("half", Value::from("%é%4é%41é")), ("encoded", Value::from("%C3%A9t"))]);
        for (template, expected) in [
            ("/{name}", "/%C3%89lan%20%C3%A9t%C3%A9"),
            ("/{+name}", "/%C3%89lan%20%C3%A9t%C3%A9"),
            ("/{#name}", "/#%C3%89lan%20%C3%A9t%C3%A9"),
            ("/{name:2}", "/%C3%89l"),
            ("/{+half}", "/%25%C3%A9%254%C3%A9%41%C3%A9"),
            ("/{+encoded:1}", "/%C3%A9"),
        ] {
            assert_eq!(expand(template, &input).as_deref(), Ok(expected), "{template}");
        }
    }

    /// The values of RFC 6570, section 3.2, as another implementation sees them.
    struct Values<'v>(&'v Value);

    impl Context for Values<'_> {
        fn visit<V: Visitor>(&self, visitor: V) -> V::Result {
            match field(self.0, visitor.var_name().as_str()) {
                None => visitor.visit_undefined(),
                Some(Value::Array(items)) => visitor.visit_list().visit_items_and_finish(items.iter().map(Value::to_text)),
                Some(Value::Object(fields)) => {
                    visitor.visit_assoc().visit_entries_and_finish(fields.iter().map(|(key, value)| (key.clone(), value.to_text())))
                }
                Some(other) => visitor.visit_string(other.to_text()),
            }
        }
    }

    fn check(template: &str, input: &Value) {
        let expected = UriTemplateStr::new(template).unwrap().expand::<UriSpec, _>(&Values(input)).map(|expanded| expanded.to_string());
        let given = expand(template, input);
        let same = given.as_ref().ok() == expected.as_ref().ok();
        assert!(same || has_dot_segment(expected.as_ref().unwrap()), "{template} {input}: {given:?}, not {expected:?}");
    }

    proptest::proptest! {
        /// With ASCII, where the library is right.
        #[test]
        fn expansion_equals_that_of_iri_string(operator in "[+#./;?&]?", star in "\\*?", value in "[a4/. &=]{0,6}", other in "[a4/. &=]{0,6}") {
            let list = Value::Array(vec![Value::from(value.as_str()), Value::from(other.as_str())].into());
            let map = Value::object([(other.as_str(), Value::from(value.as_str())), ("k", Value::from(other.as_str()))]);
            let input = Value::object([("text", Value::from(value.as_str())), ("list", list), ("map", map)]);
            for name in ["text", "list", "map", "text,list,map"] {
                check(&format!("https://x/?q=a&p=%41{{{operator}{name}{star}}}/{{text}}"), &input);
            }
        }

        #[test]
        fn no_value_causes_a_panic(operator in "[+#./;?&]?", modifier in "(:[1-9]|\\*)?", value in "[%4aCfé€😀/. ]{0,8}") {
            let input = Value::object([("text", Value::from(value.as_str()))]);
            let expanded = expand(&format!("https://x/a{{{operator}text{modifier}}}"), &input);
            assert!(expanded.as_ref().is_ok_and(|uri| uri.is_ascii()) || value.contains('.'), "{expanded:?}");
        }
    }

    #[test]
    fn a_variable_never_leaves_its_path_segment() {
        let orders = |plate: &str| expand("http://x/orders/{plate}/cancel", &Value::object([("plate", Value::from(plate))]));
        for plate in [".", ".."] {
            assert!(orders(plate).unwrap_err().contains("path segment"), "{plate}");
        }
        assert_eq!(orders("../..").as_deref(), Ok("http://x/orders/..%2F../cancel"));
        assert_eq!(orders("%2e%2e").as_deref(), Ok("http://x/orders/%252e%252e/cancel"));
        assert_eq!(orders("B.1..").as_deref(), Ok("http://x/orders/B.1../cancel"));
        let input = Value::object([("a", Value::from(".")), ("path", Value::from("b/%2E./c"))]);
        assert!(expand("http://x/{a}{a}/y", &input).is_err() && expand("http://x/{+path}/y", &input).is_err());
        assert!(expand("http://x/y?q={a}", &input).is_ok(), "only the path has segments");
    }

    #[test]
    fn errors_name_the_missing_variable_or_the_mistake() {
        for (template, words) in [
            ("http://x/{gone}", "no `gone`"),
            ("http://x/{none}", "no `none`"),
            ("http://x/{visit.gone}", "no `visit.gone`"),
            ("http://x/{open", "is not a valid URI template"),
            ("http://x/{n}/5%€", "is not a valid URI template"),
            ("http://x/{map:2}", "applies to text only"),
        ] {
            let error = expand(template, &input()).unwrap_err();
            assert!(error.contains(words), "{template}: {error}");
        }
    }

    #[test]
    fn length_of_the_expanded_uri_is_limited() {
        let input = Value::object([("big", Value::from("x".repeat(8000)))]);
        assert!(expand(&format!("http://x/{}", "{big}".repeat(100_000)), &input).unwrap_err().contains("at most 8192"));
        assert!(expand(&format!("http://x/{}", "y".repeat(9000)), &input).is_err());
    }
}
