//! Enter in a text field presses the first submit button of its form. A form that decides something therefore begins with `ui.no_enter()`.

use crate::assets;

/// Parts of the addresses of forms whose only button decides something that cannot be taken back, or that acts on doors.
const DECIDING: [&str; 6] = ["/alarms/", "/doors/", "/devices/proposals/", "/lockdowns", "/rollouts", "/flows/start"];
/// Forms whose first button only sends what was typed; the other one asks for reception, shows the rooms of another building, or empties it.
const EXCEPTIONS: [&str; 3] = ["pages/kiosk.html", "pages/visit_new.html", "parts/formula.html"];

#[test]
fn enter_in_a_text_field_never_decides() {
    let (mut guarded, mut unguarded) = (0, Vec::new());
    for path in assets::list("pages/").chain(assets::list("parts/")) {
        let text = assets::text(&path).unwrap();
        let forms = text.split("<form").skip(1).filter_map(|rest| rest.split_once("</form>")).map(|(form, _)| form);
        // Its form is in the pages that use it.
        for form in forms.chain((path == "parts/answer.html").then_some(&*text)).filter(|form| has_text_field(form) && decides(form)) {
            let before_buttons = form.split("<button").next().unwrap();
            if before_buttons.contains("no_enter()") { guarded += 1 } else { unguarded.push(path.clone()) }
        }
    }
    unguarded.sort();
    assert_eq!(unguarded, EXCEPTIONS, "begin these forms with `{{{{ ui.no_enter() }}}}`");
    assert!(guarded >= 12, "found only {guarded} forms");
}

fn has_text_field(form: &str) -> bool {
    let is_typed = |input: &str| !input.split('>').next().unwrap().contains("type=\"hidden\"");
    form.split("<input").skip(1).any(is_typed) || ["field(", "fields(", "minutes()"].iter().any(|call| form.contains(call))
}

/// Several buttons, buttons that a macro makes, a dangerous one, or a deciding address.
fn decides(form: &str) -> bool {
    let buttons: Vec<&str> = form.split("<button").skip(1).filter_map(|rest| rest.split('>').next()).collect();
    let submits: Vec<&&str> = buttons.iter().filter(|button| !button.contains("type=\"button\"")).collect();
    let start_tag = form.split('>').next().unwrap();
    submits.len() != 1
        || submits.iter().any(|button| button.contains("danger") || button.contains("name="))
        || form.contains("<hold-button")
        || DECIDING.iter().any(|address| start_tag.contains(address))
}
