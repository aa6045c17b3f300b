//! The evaluator: passes every output of a term to a callback.
//!
//! ```text
//! eval_item(term, environment, input) --output--> out(output) --output--> … --> the caller
//! ```
//!
//! All recursion of a program passes through [`eval_item`], which charges one step and one level of depth. A callback runs
//! within the call that produced its value, so the depth reflects the actual use of the stack. Terms with exactly one
//! output are evaluated without callbacks ([`eval_single`]).

mod accumulate;
mod assign;
mod construct;
mod control;
mod single_output;
mod special;

use super::builtins::native::Native;
use super::builtins::text;
use super::environment::{Env, Node};
use super::fuel::{EvalResult, Machine, Stop};
use super::item::{Item, Out, PathTracking};
use super::math::{self, binary};
use super::syntax::{Kind, Term};
use super::{path, prelude};
use crate::value::{Object, Value};
use single_output::eval_single;

pub(super) fn eval_item(m: &mut Machine, term: &Term, env: &Env, item: Item, out: Out) -> EvalResult {
    if term.single_output && matches!(item.tracking, PathTracking::Disabled) {
        let value = eval_single(m, term, env, &item.value)?;
        return out(m, Item::untracked(value));
    }
    m.enter()?;
    let result = eval_kind(m, term, env, item, out);
    m.leave();
    result
}

/// Evaluates a term for a value, without paths.
pub(super) fn eval_values(
    m: &mut Machine,
    term: &Term,
    env: &Env,
    value: &Value,
    out: &mut dyn FnMut(&mut Machine, Value) -> EvalResult,
) -> EvalResult {
    if term.single_output {
        let value = eval_single(m, term, env, value)?;
        return out(m, value);
    }
    eval_item(m, term, env, Item::untracked(value.clone()), &mut |m, item| out(m, item.value))
}

fn eval_kind(m: &mut Machine, term: &Term, env: &Env, item: Item, out: Out) -> EvalResult {
    match &term.kind {
        Kind::Identity => out(m, item),
        Kind::Descend => special::recurse(m, None, env, item, out),
        Kind::Pipe(terms) => pipe(m, terms, env, item, out),
        Kind::Comma(terms) => terms.iter().try_for_each(|term| eval_item(m, term, env, item.clone(), out)),
        Kind::Index(pair) => index(m, &pair.0, &pair.1, env, item, out),
        Kind::Iterate(base) => eval_item(m, base, env, item, &mut |m, item| iterate(m, &item, out)),
        Kind::Slice(parts) => slice(m, parts, env, item, out),
        Kind::Array(inner) => {
            let value = construct::array(m, inner.as_deref(), env, &item.value)?;
            out(m, item.computed(value))
        }
        Kind::Object(fields) => construct::object(m, fields, env, &item, Object::new(), out),
        Kind::Text(format, parts) => construct::format_parts(m, (*format, parts), env, &item, "", out),
        Kind::Negate(inner) => eval_values(m, inner, env, &item.value, &mut |m, value| {
            let value = math::negate(&value)?;
            out(m, item.computed(value))
        }),
        Kind::Binary(operator, pair) => eval_values(m, &pair.1, env, &item.value, &mut |m, right| {
            eval_values(m, &pair.0, env, &item.value, &mut |m, left| {
                let value = binary(m, *operator, &left, &right)?;
                out(m, item.computed(value))
            })
        }),
        Kind::And(pair) => logic(m, pair, false, env, &item, out),
        Kind::Or(pair) => logic(m, pair, true, env, &item, out),
        Kind::Alternative(pair) => control::alternative(m, pair, env, item, out),
        Kind::Assign(assignment, pair) => assign::assign(m, *assignment, pair, env, &item, out),
        Kind::Try(body, handler) => control::try_catch(m, body, handler.as_deref(), env, item, out),
        Kind::If(branches, otherwise) => condition(m, branches, otherwise.as_deref(), env, item, out),
        Kind::Reduce(fold) => control::reduce(m, fold, env, item, out),
        Kind::Foreach(fold) => control::foreach(m, fold, env, item, out),
        Kind::Bind(binding) => control::bind(m, binding, env, item, out),
        Kind::Label(body) => control::label(m, body, env, item, out),
        Kind::Break { up } => match env.ancestor(*up).node {
            Node::Label(label) => Err(Stop::Break(label)),
            _ => Stop::raise("break"),
        },
        Kind::Define(pair) => {
            let env = Env { parent: Some(env), node: Node::Definition(&pair.0) };
            eval_item(m, &pair.1, &env, item, out)
        }
        Kind::Call { up, args } => {
            let definition_env = env.ancestor(*up);
            let Node::Definition(definition) = definition_env.node else { return Stop::raise("not a function") };
            let inner = Env { parent: Some(definition_env), node: Node::Arguments(args, env) };
            eval_item(m, &definition.body, &inner, item, out)
        }
        Kind::Parameter { up, index } => {
            let Node::Arguments(args, caller) = env.ancestor(*up).node else { return Stop::raise("not a parameter") };
            args.get(*index as usize).map_or(Ok(()), |arg| eval_item(m, arg, caller, item, out))
        }
        Kind::Prelude(index, args) => {
            let Some(definition) = prelude::prelude().get(*index) else { return Stop::raise("not a function") };
            let root = Env::ROOT;
            let inner = Env { parent: Some(&root), node: Node::Arguments(args, env) };
            eval_item(m, &definition.body, &inner, item, out)
        }
        Kind::Native(native, args) => {
            let mut values = vec![Value::Null; args.len()];
            native_call(m, (*native, args), args.len(), env, &item, &mut values, out)
        }
        Kind::Special(special, args) => special::call(m, *special, args, env, item, out),
        Kind::Literal(_) | Kind::Format(_) | Kind::Variable { .. } | Kind::Free(_) => {
            let value = eval_single(m, term, env, &item.value)?;
            out(m, item.computed(value))
        }
    }
}

fn pipe(m: &mut Machine, terms: &[Term], env: &Env, item: Item, out: Out) -> EvalResult {
    match terms {
        [] => out(m, item),
        [last] => eval_item(m, last, env, item, out),
        [first, rest @ ..] => eval_item(m, first, env, item, &mut |m, item| pipe(m, rest, env, item, out)),
    }
}

fn index(m: &mut Machine, base: &Term, key: &Term, env: &Env, item: Item, out: Out) -> EvalResult {
    if let Kind::Identity = base.kind {
        return eval_values(m, key, env, &item.value, &mut |m, key| {
            let value = path::index(m, &item.value, &key)?;
            let part = item.child(m, &key, value)?;
            out(m, part)
        });
    }
    eval_values(m, key, env, &item.value, &mut |m, key| {
        eval_item(m, base, env, item.clone(), &mut |m, item| {
            let value = path::index(m, &item.value, &key)?;
            let part = item.child(m, &key, value)?;
            out(m, part)
        })
    })
}

pub(super) fn iterate(m: &mut Machine, item: &Item, out: Out) -> EvalResult {
    match &item.value {
        Value::Array(items) => (0i64..).zip(items.iter()).try_for_each(|(position, value)| {
            m.charge_steps(1)?;
            let part = item.child(m, &Value::Int(position), value.clone())?;
            out(m, part)
        }),
        Value::Object(fields) => fields.iter().try_for_each(|(key, value)| {
            m.charge_steps(1)?;
            let part = item.child(m, &Value::from(key), value.clone())?;
            out(m, part)
        }),
        other => Stop::raise(format!("Cannot iterate over {}", text::describe(other))),
    }
}

fn slice(m: &mut Machine, parts: &(Term, Option<Term>, Option<Term>), env: &Env, item: Item, out: Out) -> EvalResult {
    let (base, from, to) = parts;
    let mut run = |m: &mut Machine, from: Value, to: Value| {
        eval_item(m, base, env, item.clone(), &mut |m, item| {
            let value = path::slice(m, &item.value, &from, &to)?;
            let part = match item.tracking {
                PathTracking::Disabled => Item::untracked(value),
                _ => {
                    m.charge_object(2u64)?;
                    let key = Value::object([("start", from.clone()), ("end", to.clone())]);
                    item.child(m, &key, value)?
                }
            };
            out(m, part)
        })
    };
    optional(m, from.as_ref(), env, &item.value, &mut |m, from| {
        optional(m, to.as_ref(), env, &item.value, &mut |m, to| run(m, from.clone(), to))
    })
}

fn optional(
    m: &mut Machine,
    term: Option<&Term>,
    env: &Env,
    input: &Value,
    out: &mut dyn FnMut(&mut Machine, Value) -> EvalResult,
) -> EvalResult {
    match term {
        Some(term) => eval_values(m, term, env, input, out),
        None => out(m, Value::Null),
    }
}

fn logic(m: &mut Machine, pair: &(Term, Term), deciding_value: bool, env: &Env, item: &Item, out: Out) -> EvalResult {
    eval_values(m, &pair.0, env, &item.value, &mut |m, left| {
        if left.is_truthy() == deciding_value {
            return out(m, item.computed(Value::Bool(deciding_value)));
        }
        eval_values(m, &pair.1, env, &item.value, &mut |m, right| out(m, item.computed(Value::Bool(right.is_truthy()))))
    })
}

fn condition(m: &mut Machine, branches: &[(Term, Term)], otherwise: Option<&Term>, env: &Env, item: Item, out: Out) -> EvalResult {
    let Some(((test, then), rest)) = branches.split_first() else {
        return match otherwise {
            Some(term) => eval_item(m, term, env, item, out),
            None => out(m, item),
        };
    };
    eval_values(m, test, env, &item.value, &mut |m, holds| {
        if holds.is_truthy() { eval_item(m, then, env, item.clone(), out) } else { condition(m, rest, otherwise, env, item.clone(), out) }
    })
}

/// Calls a native function with every combination of its arguments, the first varying fastest. The first `unevaluated` arguments
/// still have to be evaluated.
fn native_call(
    m: &mut Machine,
    call: (Native, &[Term]),
    unevaluated: usize,
    env: &Env,
    item: &Item,
    values: &mut [Value],
    out: Out,
) -> EvalResult {
    let (native, args) = call;
    let Some(position) = unevaluated.checked_sub(1) else {
        let value = (native.run)(m, &item.value, values)?;
        return out(m, item.computed(value));
    };
    let Some(arg) = args.get(position) else { return Ok(()) };
    eval_values(m, arg, env, &item.value, &mut |m, value| {
        if let Some(slot) = values.get_mut(position) {
            *slot = value;
        }
        native_call(m, call, position, env, item, values, out)
    })
}
