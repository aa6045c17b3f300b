//! `switch`: continues with the first case whose condition holds.

use crate::flows::interpreter::{Cursor, Interpreter, Step};
use crate::state::instance::NextStep;
use spalla_shared::flow::plan::Case;
use spalla_shared::value::Value;

impl Interpreter<'_, '_> {
    pub fn switch(&mut self, mut cursor: Cursor, cases: &[Case], input: Value) -> Step {
        let mut matched = None;
        for (index, case) in (0u32..).zip(cases) {
            match &case.when {
                // The default applies only if no other case matches, whatever its position.
                None => {}
                Some(when) => match self.evaluate_condition(&cursor, when, &input, &[]) {
                    Ok(true) => {
                        matched = Some(index);
                        break;
                    }
                    Ok(false) => {}
                    Err(problem) => return cursor.fail(problem),
                },
            }
        }
        let default = (0u32..).zip(cases).find(|(_, case)| case.when.is_none()).map(|(index, _)| index);
        if let Some(frame) = cursor.top_mut() {
            frame.case = matched.or(default);
        }
        Step::Continue(cursor, NextStep::Done { value: input })
    }
}
