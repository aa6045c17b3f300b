//! The arguments `show`, `ask` and `checks`, which make the form of a work item.

use super::arguments::{Arguments, invalid_argument};
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::state::work_item::{Check, Form, WorkItem, WorkItemKind};
use spalla_shared::event::DATA_SIZE_MAX;
use spalla_shared::field::{self, FieldType, Locale};
use spalla_shared::form_field::FormField;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

pub(super) const LINES_MAX: usize = 256;

/// `item`: without its form.
pub(super) fn read(context: &ApplyContext, caller: &Caller, with: Arguments, item: &WorkItem) -> Result<Form, Problem> {
    let show = fields(context, caller, with, "show")?.into_iter().map(as_shown).collect();
    let form =
        Form { show, ask: fields(context, caller, with, "ask")?, checks: checks(with)?, continues_if_not_ok: with.flag("continueIfNotOk") };
    let has_checks = !form.checks.is_empty();
    let asks = !form.ask.is_empty();
    // Their refusals would tell a stranger which names exist.
    let asks_for_names = form
        .ask
        .iter()
        .flat_map(|asked| asked.field.columns.iter().chain([&asked.field]))
        .any(|field| matches!(field.kind, FieldType::Person | FieldType::Device | FieldType::Entry));
    match &item.kind {
        WorkItemKind::Task { checklist, .. } if has_checks && !checklist.is_empty() => {
            Err(invalid_argument("checks", "replaces `checklist`; use only one of them"))
        }
        WorkItemKind::Task { form: schema, .. } if asks && !schema.is_null() => {
            Err(invalid_argument("ask", "replaces `form`; use only one of them"))
        }
        WorkItemKind::Task { .. } if asks_for_names && item.outside_address().is_some() => {
            Err(invalid_argument("ask", "cannot ask somebody without an account for a person, a device or an entry; ask for a text"))
        }
        WorkItemKind::Approval { .. } if has_checks => Err(invalid_argument("checks", "is only for `human.task`")),
        WorkItemKind::Approval { quorum: 2.., .. } if asks => {
            Err(invalid_argument("ask", "needs one answer, so it cannot have a `quorum`"))
        }
        _ if form.ask.iter().any(|asked| asked.field.formula.is_some()) => {
            Err(invalid_argument("ask", "has a computed field; list it under `show`"))
        }
        _ => Ok(form),
    }
}

fn fields(context: &ApplyContext, caller: &Caller, with: Arguments, argument: &str) -> Result<Vec<FormField>, Problem> {
    let resolve = |written| {
        resolve(context, caller, written, argument).map_err(|why| invalid_argument(argument, &format!("has a wrong field: {why}")))
    };
    let resolved = list(with, argument, field::FIELD_COUNT_MAX)?.iter().map(resolve).collect::<Result<Vec<_>, _>>()?;
    let declared: Vec<_> = resolved.iter().map(|resolved| resolved.field.clone()).collect();
    match field::check(&declared).first() {
        Some((pointer, why)) => Err(invalid_argument(argument, &format!("has a wrong field at {pointer}: {why}"))),
        None => Ok(resolved),
    }
}

/// One item of `show` or `ask`: a field, or the name of one in the register of the flow.
fn resolve(context: &ApplyContext, caller: &Caller, written: &Value, argument: &str) -> Result<FormField, String> {
    let Some((name, entry)) = written.as_str().zip(context.state.open_entry(&caller.instance)) else { return FormField::read(written) };
    let field = context.state.registers.get(&entry.register).and_then(|register| register.field(name));
    let field = field.ok_or_else(|| format!("the register `{}` has no field `{name}`", entry.register))?.clone();
    // A step that is repeated needs a new photo or signature.
    let is_asked_anew = argument == "ask" && field.kind.is_attachment();
    Ok(FormField { value: if is_asked_anew { Value::Null } else { entry.value(name).clone() }, field })
}

/// A value from another system that does not fit its type is shown as text, and does not stop the work.
fn as_shown(FormField { mut field, value }: FormField) -> FormField {
    field.required = false;
    match field.parse(&value, &Locale::plain()) {
        Ok(value) => FormField { field, value },
        Err(_) => FormField { field: field::Field { kind: FieldType::Text, ..field }, value: Value::String(value.to_text()) },
    }
}

fn checks(with: Arguments) -> Result<Vec<Check>, Problem> {
    let check = |line: &Value| {
        let text = line.get("text").unwrap_or(line).as_str().filter(|text| !text.is_empty())?;
        Some(Check { text: text.into(), needs_photo: line.get("photo").is_some_and(Value::is_truthy) })
    };
    let lines: Option<Vec<Check>> = list(with, "checks", LINES_MAX)?.iter().map(check).collect();
    lines
        .ok_or_else(|| invalid_argument("checks", "has a line without a text; write `Seal intact` or `{ text: Seal intact, photo: true }`"))
}

fn list<'a>(with: Arguments<'a>, name: &str, len_max: usize) -> Result<&'a [Value], Problem> {
    let Some(value) = with.get(name) else { return Ok(&[]) };
    let items = value.as_array().filter(|items| items.len() <= len_max && value.size() <= DATA_SIZE_MAX);
    items.ok_or_else(|| invalid_argument(name, &format!("must be a list of at most {len_max} entries and {DATA_SIZE_MAX} bytes")))
}
