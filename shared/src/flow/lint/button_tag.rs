//! A tag that attaches a flow to a button.

use super::super::diagnostic::Diagnostic;
use super::super::plan::Plan;

/// `None` for the ready flow of the button, whose name says the same as its tag.
pub fn find_button_tag(plan: &Plan) -> Option<Diagnostic> {
    let button = plan.button_role.attached_to?;
    let form = button.form();
    let (message, fix) = if plan.button_role.replaces_button() {
        let message = format!("the tag `form: {form}` makes that button start only this flow, because it can ask somebody before it acts");
        (message, "test the button in a drill, or require the approval with a policy and remove the tag")
    } else if plan.key.has_name(&button.ready_flow()) {
        return None;
    } else {
        let message = format!("the tag `form: {form}` starts this flow with that button, which acts at once whatever the flow does");
        (message, "remove the tag unless you want that; only a policy or an approval before the action can hold an opening back")
    };
    Some(Diagnostic::warning("button-tag", "/document/tags/form", message).suggest(fix))
}
