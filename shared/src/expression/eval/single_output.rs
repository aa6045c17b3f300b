//! Evaluation of terms that produce exactly one output, without callbacks.

use super::super::builtins::format::Format;
use super::super::builtins::native::Native;
use super::super::environment::{Env, Node};
use super::super::fuel::{Machine, Stop};
use super::super::math::{self, binary};
use super::super::path;
use super::super::syntax::{Kind, Part, Term};
use super::construct;
use crate::value::{Object, Value};
use std::sync::Arc;

/// Evaluates a term whose `single_output` is set. Recursion is bounded by the height of the tree.
pub(super) fn eval_single(m: &mut Machine, term: &Term, env: &Env, input: &Value) -> Result<Value, Stop> {
    m.charge_steps(1)?;
    match &term.kind {
        Kind::Identity => Ok(input.clone()),
        Kind::Literal(value) => Ok(value.clone()),
        Kind::Variable { up, slot } => match &env.ancestor(*up).node {
            Node::Variables(values) => Ok(values.get(*slot as usize).cloned().unwrap_or_default()),
            _ => Ok(Value::Null),
        },
        Kind::Free(index) => free(m, *index),
        Kind::Index(pair) => {
            let key = eval_single(m, &pair.1, env, input)?;
            let base = eval_single(m, &pair.0, env, input)?;
            path::index(m, &base, &key)
        }
        Kind::Pipe(terms) => {
            let mut value = input.clone();
            for term in terms {
                value = eval_single(m, term, env, &value)?;
            }
            Ok(value)
        }
        Kind::Binary(operator, pair) => {
            let right = eval_single(m, &pair.1, env, input)?;
            let left = eval_single(m, &pair.0, env, input)?;
            binary(m, *operator, &left, &right)
        }
        Kind::And(pair) => {
            Ok(Value::Bool(eval_single(m, &pair.0, env, input)?.is_truthy() && eval_single(m, &pair.1, env, input)?.is_truthy()))
        }
        Kind::Or(pair) => {
            Ok(Value::Bool(eval_single(m, &pair.0, env, input)?.is_truthy() || eval_single(m, &pair.1, env, input)?.is_truthy()))
        }
        Kind::Alternative(pair) => {
            let depth = m.depth();
            match eval_single(m, &pair.0, env, input) {
                Ok(value) if value.is_truthy() => return Ok(value),
                Ok(_) | Err(Stop::Raised(_)) => m.unwind(depth),
                Err(stop) => return Err(stop),
            }
            eval_single(m, &pair.1, env, input)
        }
        Kind::If(branches, otherwise) => eval_single_condition(m, branches, otherwise.as_deref(), env, input),
        Kind::Negate(inner) => math::negate(&eval_single(m, inner, env, input)?),
        Kind::Array(inner) => construct::array(m, inner.as_deref(), env, input),
        Kind::Object(fields) => eval_single_object(m, fields, env, input),
        Kind::Text(format, parts) => eval_single_text(m, (*format, parts), env, input),
        Kind::Format(format) => format.apply(m, input),
        Kind::Native(native, args) => eval_single_native(m, (*native, args), env, input),
        // `Kind::shape` marks no other kind as single output.
        _ => Stop::raise("no single output"),
    }
}

fn free(m: &mut Machine, index: u32) -> Result<Value, Stop> {
    let index = index as usize;
    match m.variables.get(index) {
        Some(Some(value)) => Ok(value.clone()),
        _ => Stop::raise(format!("${} is not defined", m.names.get(index).map_or("?", String::as_str))),
    }
}

fn eval_single_condition(
    m: &mut Machine,
    branches: &[(Term, Term)],
    otherwise: Option<&Term>,
    env: &Env,
    input: &Value,
) -> Result<Value, Stop> {
    for (test, then) in branches {
        if eval_single(m, test, env, input)?.is_truthy() {
            return eval_single(m, then, env, input);
        }
    }
    otherwise.map_or_else(|| Ok(input.clone()), |term| eval_single(m, term, env, input))
}

fn eval_single_native(m: &mut Machine, call: (Native, &[Term]), env: &Env, input: &Value) -> Result<Value, Stop> {
    let mut values = Vec::with_capacity(call.1.len());
    for arg in call.1 {
        values.push(eval_single(m, arg, env, input)?);
    }
    (call.0.run)(m, input, &values)
}

fn eval_single_object(m: &mut Machine, fields: &[(Term, Option<Term>)], env: &Env, input: &Value) -> Result<Value, Stop> {
    m.charge_object(fields.len())?;
    let mut result = Object::new();
    for (key, value) in fields {
        let key = construct::key_text(eval_single(m, key, env, input)?)?;
        let value = match value {
            Some(term) => eval_single(m, term, env, input)?,
            None => path::index(m, input, &Value::String(key.clone()))?,
        };
        m.charge_field(&key)?;
        m.charge_child(&value)?;
        result.insert(key.into(), value);
    }
    Ok(Value::Object(Arc::new(result)))
}

fn eval_single_text(m: &mut Machine, text: (Format, &[Part]), env: &Env, input: &Value) -> Result<Value, Stop> {
    let mut result = String::new();
    for part in text.1 {
        match part {
            Part::Plain(plain) => {
                m.charge_text(plain.len())?;
                result.push_str(plain);
            }
            Part::Term(term) => {
                let value = eval_single(m, term, env, input)?;
                text.0.append(m, &value, &mut result)?;
            }
        }
    }
    m.charge_text(result.len())?;
    Ok(Value::from(result))
}
