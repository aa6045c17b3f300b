//! Calls of functions that the document defines (`use.functions`). The caller's `with` becomes the function's input, and the function's
//! output becomes the raw output of the calling task.

use super::evaluate::{check_size, check_value};
use super::{Cursor, Interpreter, VALUE_SIZE_MAX};
use spalla_shared::flow::plan::Function;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

impl Interpreter<'_, '_> {
    /// Returns the input of the function. The input of the calling task is kept in its frame.
    pub(super) fn enter_function(&mut self, cursor: &mut Cursor, function: &Function, input: Value) -> Result<Value, Problem> {
        let arguments = match &function.arguments {
            Some(with) => self.evaluate_template(cursor, with, &input, &[])?,
            None => input.clone(),
        };
        check_value(self.context.state.rules(), &arguments, function.input.schema.as_ref(), "with")?;
        let inner = match &function.input.from {
            Some(from) => self.evaluate_template(cursor, from, &arguments, &[])?,
            None => arguments,
        };
        check_size(self.context.state.rules(), &inner, VALUE_SIZE_MAX, "input")?;
        if let Some(frame) = cursor.top_mut() {
            frame.caller_input = Some(Box::new(std::mem::replace(&mut frame.input, inner.clone())));
        }
        Ok(inner)
    }

    /// Transforms `raw` into the output of the function. Returns `raw` if the current task does not call one.
    pub(super) fn leave_function(&mut self, cursor: &mut Cursor, raw: Value) -> Result<Value, Problem> {
        let plan = cursor.plan.clone();
        let task = cursor.top().and_then(|frame| plan.task(frame.task));
        let Some(function) = task.and_then(|task| task.function.as_ref()) else { return Ok(raw) };
        let output = self.transform_output(cursor, &function.output, function.export.as_ref(), raw)?;
        if let Some(frame) = cursor.top_mut()
            && let Some(input) = frame.caller_input.take()
        {
            frame.input = *input;
        }
        Ok(output)
    }
}
