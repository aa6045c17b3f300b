//! Compiles expressions and templates. In a template, only strings of the form `${ … }` are expressions. Fields that the language reserves
//! for expressions (`if`, `when`, `as`, …) also accept them without `${ }`.

use super::super::diagnostic::Diagnostic;
use super::super::dsl::{LIFECYCLE_PREFIX, has_renamed_type};
use super::super::plan::Template;
use super::Compiler;
use crate::expression::{Expression, SyntaxError};
use crate::json_pointer::join;
use crate::problem::STANDARD_TYPE_BASE;
use crate::suggest;
use crate::value::Value;

/// Variables that the language defines ("runtime expression arguments").
pub(super) const ARGUMENTS: [&str; 8] = ["context", "input", "output", "task", "workflow", "runtime", "secrets", "authorization"];
/// Variables that only Spalla has. Their names are not reserved: a variable that the flow defines takes precedence.
const OWN_VARIABLES: [&str; 4] = ["local", "sites", "settings", "site"];
/// Maximum length of an expression in bytes.
pub const EXPRESSION_LEN_MAX: usize = 4_096;

/// The expression inside `${ … }` and its byte offset; `None` for any other text.
pub fn expression_part(text: &str) -> Option<(usize, &str)> {
    let inner = text.trim().strip_prefix("${")?.strip_suffix('}')?;
    let lead = text.len() - text.trim_start().len() + 2 + inner.len() - inner.trim_start().len();
    Some((lead, inner.trim()))
}

/// Whether `value` contains an expression.
pub(crate) fn has_expression(value: &Value) -> bool {
    match value {
        Value::String(text) => expression_part(text).is_some(),
        Value::Array(items) => items.iter().any(has_expression),
        Value::Object(fields) => fields.values().any(has_expression),
        _ => false,
    }
}

impl Compiler {
    /// A field reserved for an expression: `${ … }`, an expression without `${ }`, or a constant.
    pub(super) fn expression(&mut self, value: &Value, pointer: &str) -> Option<Expression> {
        match value {
            Value::String(text) => {
                let (lead, source) = expression_part(text).unwrap_or_else(|| (text.len() - text.trim_start().len(), text.trim()));
                self.parse(text, lead, source, pointer)
            }
            Value::Null => {
                self.error_on_key("missing-key", pointer, "the expression is missing", "");
                None
            }
            other if has_expression(other) => {
                let hint = "write the whole value as one expression: '${ { key: .value } }'";
                self.error("bad-expression", pointer, "this value cannot contain expressions inside data", hint);
                None
            }
            other => {
                let source = other.to_json();
                self.parse(&source, 0, &source, pointer)
            }
        }
    }

    /// A field that transforms data (`as`, `from`): text is an expression, with or without `${ }`; a mapping is a template.
    pub(super) fn transform(&mut self, value: &Value, pointer: &str) -> Option<Template> {
        match value {
            Value::String(_) => self.expression(value, pointer).map(Template::Expression),
            Value::Object(_) => Some(self.template(value, pointer)),
            other => {
                let message = format!("expected an expression or a mapping, not {}", other.type_name());
                self.error("bad-type", pointer, message, "");
                None
            }
        }
    }

    /// Data in which strings of the form `${ … }` are expressions.
    pub(super) fn template(&mut self, value: &Value, pointer: &str) -> Template {
        match value {
            Value::String(text) => match expression_part(text) {
                Some((lead, source)) => {
                    let parsed = self.parse(text, lead, source, pointer);
                    parsed.map_or(Template::Literal(Value::Null), Template::Expression)
                }
                None => {
                    if text.contains("${") {
                        let warning = Diagnostic::warning("not-evaluated", pointer, "`${` inside longer text is not evaluated");
                        self.diagnostics.push(warning.suggest("write the whole text as one expression: '${ \"plate \" + .plate }'"));
                    }
                    Template::Literal(value.clone())
                }
            },
            Value::Array(items) if mentions_expression(value) => {
                Template::Array(items.iter().enumerate().map(|(index, item)| self.template(item, &join(pointer, index))).collect())
            }
            Value::Object(fields) if mentions_expression(value) => {
                Template::Object(fields.iter().map(|(key, item)| (key.clone().into(), self.template(item, &join(pointer, key)))).collect())
            }
            plain => Template::Literal(plain.clone()),
        }
    }

    pub(super) fn parse(&mut self, text: &str, lead: usize, source: &str, pointer: &str) -> Option<Expression> {
        if source.is_empty() {
            self.error("bad-expression", pointer, "the expression is empty", "use `.` for the whole input");
            return None;
        }
        if source.len() > EXPRESSION_LEN_MAX {
            let message = format!("the expression has {} bytes, more than the limit of {EXPRESSION_LEN_MAX}", source.len());
            self.error("bad-expression", pointer, message, "split it over several `set` tasks");
            return None;
        }
        let before = text.get(..lead).map_or(0, |lead| lead.chars().count());
        match Expression::parse(source) {
            Ok(expression) => {
                self.semantics = self.semantics.max(expression.semantics());
                self.check_variables(&expression, pointer, before, source);
                if has_renamed_type(source) {
                    let message = "expressions see the types of standard errors and lifecycle events with their older names";
                    let hint = format!("begin the type with `{STANDARD_TYPE_BASE}` or `{LIFECYCLE_PREFIX}`");
                    self.diagnostics.push(Diagnostic::warning("renamed-type", pointer, message).suggest(hint));
                }
                Some(if self.dsl.collects_outputs() { expression.collecting_outputs() } else { expression })
            }
            Err(error) => {
                let at = before + error_offset(source, &error);
                let diagnostic = Diagnostic::error("bad-expression", pointer, error.message).at_character(at);
                self.diagnostics.push(match source.contains("${") {
                    true => diagnostic.suggest("a text can contain only one expression; join the parts with `+`"),
                    false => diagnostic,
                });
                None
            }
        }
    }

    /// Whether the variable is Spalla's `$settings` or `$site`, and not one of the flow with that name.
    pub(super) fn is_building_variable(&self, name: &str) -> bool {
        matches!(name, "settings" | "site") && !self.scope.iter().any(|known| **known == *name)
    }

    fn check_variables(&mut self, expression: &Expression, pointer: &str, before: usize, source: &str) {
        for name in expression.variables() {
            let at = source.find(&format!("${name}")).and_then(|at| source.get(..at)).map_or(0, |lead| lead.chars().count());
            if name == "secrets" {
                let message = "the value of the secret would be written to the log on every gateway";
                let hint = "refer to the secret by name under `use.authentications`, e.g. `bearer: { use: erpToken }`";
                self.diagnostics.push(Diagnostic::error("secret-in-expression", pointer, message).suggest(hint).at_character(before + at));
                continue;
            }
            if !self.allow_any_variable && self.is_building_variable(name) {
                self.uses_settings = true;
                if name == "settings" {
                    self.check_setting_names(source, pointer, before);
                }
            }
            if self.allow_any_variable
                || ARGUMENTS.contains(&name.as_str())
                || OWN_VARIABLES.contains(&name.as_str())
                || self.scope.iter().any(|known| **known == *name)
            {
                continue;
            }
            let known: Vec<&str> = self.scope.iter().map(|known| &**known).chain(ARGUMENTS).chain(OWN_VARIABLES).collect();
            let diagnostic = Diagnostic::error("unknown-variable", pointer, format!("unknown variable `${name}`"));
            let hint = suggest::nearest(name, known).map(|near| format!("did you mean `${near}`?"));
            self.diagnostics.push(diagnostic.maybe_suggest(hint).at_character(before + at));
        }
    }
}

/// Whether `${` occurs anywhere in `value`, also inside longer text, where it is not evaluated and causes a warning.
fn mentions_expression(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains("${"),
        Value::Array(items) => items.iter().any(mentions_expression),
        Value::Object(fields) => fields.values().any(mentions_expression),
        _ => false,
    }
}

/// Offset of a syntax error in characters.
fn error_offset(source: &str, error: &SyntaxError) -> usize {
    let above: usize = source.split('\n').take(error.line.saturating_sub(1) as usize).map(|line| line.chars().count() + 1).sum();
    above + error.column.saturating_sub(1) as usize
}
