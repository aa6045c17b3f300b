//! The words of the messages about a visit, as plain text and as HTML.

use super::translations::text as words;
use super::{qr, templates, times};
use minijinja::value::Serde;
use serde_json::{Value, json};
use spalla_api::letters::{Draft, Mail, PICTURE};

pub fn write(draft: &Draft) -> Mail {
    let Draft { language, about, visit, .. } = *draft;
    let field = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let building = &visit["building"];
    let arguments = [
        ("name", field(&visit["name"])),
        ("host", field(&visit["host"])),
        ("organisation", field(&building["organisation"])),
        ("building", field(&building["title"])),
        ("agreement", field(&visit["agreement"]["title"])),
        ("question", draft.question.unwrap_or_default().to_owned()),
    ];
    let say = |key: &str| words(language, key, &arguments);
    let is_car_park = visit["pass"]["car_park_only"] == true;
    let is_invitation = matches!(about, "invitation" | "change");
    let kind = if about == "pass" && is_car_park { "car-park" } else { about };
    let mut paragraphs = vec![say(&format!("mail-{kind}"))];
    paragraphs.extend(visit["note"].as_str().filter(|_| is_invitation).map(str::to_owned));
    let (facts, code) = (facts(draft), visit["code"].as_str().filter(|_| (is_invitation || is_car_park) && visit["state"] == "expected"));
    let mut hints = Vec::new();
    hints.extend(code.map(|code| words(language, "mail-code", &[("code", code.to_owned())])));
    hints.extend((code.is_some() && visit["needs_id"] == true).then(|| say("guest-bring-id")));
    hints.extend((is_invitation && !visit["agreement"].is_null()).then(|| say("mail-agreement")));
    let link = draft.link.map(|url| json!({ "url": url, "title": say(&format!("mail-link-{about}")) }));
    let picture = visit["pass"]["token"].as_str().filter(|_| about == "pass").or(code).and_then(qr::png);

    let lines = facts.iter().map(|(label, value)| format!("{label}: {}", value.replace('\n', ", "))).collect::<Vec<_>>().join("\n");
    let link_line = link.as_ref().map(|link| format!("{}:\n{}", field(&link["title"]), field(&link["url"])));
    let parts = paragraphs.iter().cloned().chain([lines.clone()]).chain(hints.iter().cloned()).chain(link_line);
    let subject = say(&format!("mail-{kind}-subject"));
    let values = json!({
        "language": language, "subject": subject, "organisation": building["organisation"], "paragraphs": paragraphs, "facts": facts, "hints": hints,
        "link": link, "picture": picture.as_ref().map(|_| PICTURE),
    });
    let html = templates::render("parts/mail.html", minijinja::Value::from(Serde(values))).unwrap_or_else(|error| {
        tracing::error!(%error, "cannot write a message as HTML");
        String::new()
    });
    let text = parts.collect::<Vec<_>>().join("\n\n") + "\n";
    Mail { subject, text, html, picture, calendar_summary: say("mail-calendar"), calendar_description: lines }
}

/// Labels and values.
fn facts(Draft { language, about, visit, dates, .. }: &Draft) -> Vec<(String, String)> {
    let text = |value: &Value| value.as_str().map(str::to_owned);
    let building = &visit["building"];
    let zone = building["time_zone"].as_str().unwrap_or_default();
    let (is_for_staff, has_details) = (matches!(*about, "question" | "arrival"), *about != "cancellation");
    let period = times::period(language, visit["from"].as_str(), visit["until"].as_str(), visit["daily"] == true, zone);
    let days = dates.iter().map(|date| times::date(&date.as_str().into(), zone)).collect::<Vec<_>>().join(", ");
    let place = [text(&building["title"]), text(&building["address"]).filter(|_| !is_for_staff)]
        .into_iter()
        .flatten()
        .collect::<Vec<_>>()
        .join("\n");
    let opens = visit["pass"]["opens"].as_array().into_iter().flatten().filter_map(Value::as_str).collect::<Vec<_>>().join(", ");
    let all = [
        ("visitor-name", text(&visit["name"]).filter(|_| is_for_staff || *about == "pass")),
        ("visitor-company", text(&visit["company"]).filter(|_| is_for_staff)),
        ("visit-host", text(&visit["host"])),
        ("visit-when", Some(format!("{period} ({zone})")).filter(|_| visit["kind"] != "delivery")),
        ("visit-dates", Some(days)),
        ("visit-building", Some(place)),
        ("visit-room", text(&visit["room"]).filter(|_| has_details)),
        (
            "visit-space",
            text(&visit["space"])
                .or_else(|| (visit["no_space"] == true).then(|| words(language, "guest-no-space", &[])))
                .filter(|_| has_details),
        ),
        ("pass-opens", Some(opens).filter(|_| *about == "pass")),
    ];
    let given = all.into_iter().filter_map(|(label, value)| Some((label, value.filter(|value| !value.is_empty())?)));
    given.map(|(label, value)| (words(language, label, &[]), value)).collect()
}
