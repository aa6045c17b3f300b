//! `raise`: fails with an error that the flow defines.

use crate::flows::interpreter::{Cursor, Interpreter, Step};
use crate::state::instance::NextStep;
use spalla_shared::flow::plan::{ErrorSpec, Template};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::sync::Arc;

impl Interpreter<'_, '_> {
    pub fn raise(&mut self, cursor: Cursor, error: &ErrorSpec, input: &Value) -> Step {
        match self.raised(&cursor, error, input) {
            Ok(problem) => Step::Continue(cursor, NextStep::Fail { problem: Box::new(problem), raised: true }),
            Err(problem) => cursor.fail(problem),
        }
    }

    fn raised(&mut self, cursor: &Cursor, error: &ErrorSpec, input: &Value) -> Result<Problem, Problem> {
        let mut optional = |template: &Option<Template>| -> Result<Option<Arc<str>>, Problem> {
            match template {
                Some(template) => {
                    let value = self.evaluate_arguments(cursor, template, input)?;
                    Ok((!value.is_null()).then(|| value.to_text()))
                }
                None => Ok(None),
            }
        };
        let (title, detail, instance) = (optional(&error.title)?, optional(&error.detail)?, optional(&error.instance)?);
        let kind = self.evaluate_arguments(cursor, &error.kind, input)?.to_text();
        let status = self.evaluate_arguments(cursor, &error.status, input)?;
        let status = status.as_i64().or_else(|| status.as_str().and_then(|text| text.parse().ok()));
        let status = status.ok_or_else(|| Problem::standard("configuration", 400, "the `status` of an error must be an integer"))?;
        Ok(Problem { title: title.unwrap_or_else(|| kind.clone()), kind, status, detail, instance })
    }
}
