//! The words of the messages about a visit, as plain text, as HTML and as a text message; and those of its badge.

use crate::visits::brand::Colour;
use crate::words::times::Calendar;
use crate::words::translations::{WORDS, text as words};
use crate::work::work_titles;
use crate::{qr, templates};
use minijinja::value::Serde;
use serde_json::json;
use spalla_api::access::visits::guests::GuestView;
use spalla_api::access::visits::rows::PassView;
use spalla_api::letters::{BadgeWords, Draft, Mail, PICTURE, system_picture};

pub fn write(draft: &Draft) -> Mail {
    let Draft { language, about, visit, .. } = *draft;
    let building = &visit.building;
    let arguments = [
        ("name", visit.name.clone()),
        ("host", visit.host.clone().unwrap_or_default()),
        ("organisation", building.organisation.clone()),
        ("building", building.title.clone()),
        ("agreement", visit.agreement.as_ref().map(|agreement| WORDS.library_text(language, &agreement.title)).unwrap_or_default()),
        ("question", work_titles::translate(language, draft.question.unwrap_or_default())),
    ];
    let say = |key: &str| words(language, key, &arguments);
    let is_car_park = visit.pass.as_ref().is_some_and(|pass| pass.car_park_only);
    let is_invitation = matches!(about, "invitation" | "change");
    let kind = if about == "pass" && is_car_park { "car-park" } else { about };
    let warning = visit.emergency.as_ref().map(|emergency| say(&format!("guide-{emergency}")));
    let mut paragraphs = vec![warning.clone().unwrap_or_else(|| say(&format!("mail-{kind}")))];
    let unconfirmed = visit.pass.as_ref().map(|pass| pass.unconfirmed.join(", ")).filter(|doors| !doors.is_empty());
    paragraphs.extend(unconfirmed.map(|doors| words(language, "pass-unconfirmed", &[("doors", doors)])));
    paragraphs.extend(exceptions(draft));
    paragraphs.extend(visit.note.clone().filter(|_| is_invitation));
    let (facts, code) = (facts(draft), visit.code.as_deref().filter(|_| (is_invitation || is_car_park) && visit.state == "expected"));
    let mut hints = Vec::new();
    hints.extend(code.map(|code| words(language, "mail-code", &[("code", code.to_owned())])));
    hints.extend((code.is_some() && visit.needs_id).then(|| say("guest-bring-id")));
    hints.extend((is_invitation && visit.agreement.is_some()).then(|| say("mail-agreement")));
    let link = draft.link.map(|url| (url, say(&format!("mail-link-{about}"))));
    let picture = visit
        .pass
        .as_ref()
        .filter(|pass| !has_only_other_codes(pass))
        .and_then(|pass| pass.token.as_deref())
        .filter(|_| about == "pass")
        .or(code)
        .and_then(qr::png);

    let lines = facts.iter().map(|(label, value)| format!("{label}: {}", value.replace('\n', ", "))).collect::<Vec<_>>().join("\n");
    let link_line = link.as_ref().map(|(url, title)| format!("{title}:\n{url}"));
    let link = link.map(|(url, title)| json!({ "url": url, "title": title }));
    let parts = paragraphs.iter().cloned().chain([lines.clone()]).chain(hints.iter().cloned()).chain(link_line);
    let is_waiting = about == "question" && visit.state == "waiting" && visit.kind != "delivery";
    let subject = say(&format!("mail-{}-subject", if is_waiting { "waiting" } else { kind }));
    let question = is_waiting.then(|| say("mail-question-subject"));
    let colour = draft.brand.colour.as_deref().and_then(Colour::parse);
    let colours = colour.map(|colour| json!({ "ground": colour.to_string(), "ink": colour.ink().to_string() }));
    let values = json!({
        "colours": colours, "logo": draft.brand.logo, "welcome": draft.brand.picture,
        "language": language, "subject": subject, "organisation": building.organisation, "paragraphs": paragraphs, "facts": facts, "hints": hints,
        "others": other_codes(draft), "link": link, "picture": picture.as_ref().map(|_| PICTURE),
    });
    let html = templates::render("parts/mail.html", minijinja::Value::from(Serde(values))).unwrap_or_else(|error| {
        tracing::error!(%error, "cannot write a message as HTML");
        String::new()
    });
    let text = parts.collect::<Vec<_>>().join("\n\n") + "\n";
    // One dash that SMS lacks would halve the letters in each of its parts.
    let when =
        (is_invitation || about == "cancellation").then(|| format!("{}, {}", building.title, period(language, visit).replace('–', "-")));
    let short = [
        Some(&*subject),
        question.as_deref(),
        warning.as_deref(),
        when.as_deref(),
        code.and(hints.first()).map(String::as_str),
        draft.link,
    ];
    let short = short.into_iter().flatten().collect::<Vec<_>>().join("\n");
    Mail { subject, text, html, short, picture, calendar_summary: say("mail-calendar"), calendar_description: lines }
}

/// The code of the pass then opens no door, so a message leaves it out.
fn has_only_other_codes(pass: &PassView) -> bool {
    !pass.other_code.is_empty() && pass.opens == pass.other_code
}

/// Where the code of the pass opens nothing, and what to do there.
fn exceptions(draft: &Draft) -> Vec<String> {
    let Some(pass) = draft.visit.pass.as_ref().filter(|_| draft.about == "pass") else { return Vec::new() };
    let (mut enclosed, missing): (Vec<String>, Vec<String>) =
        pass.other_code.iter().cloned().partition(|door| draft.system_codes.iter().any(|code| code.opens.contains(door)));
    if has_only_other_codes(pass) {
        enclosed.clear();
    }
    let all = [("pass-other-code-enclosed", &enclosed), ("pass-other-code-on-page", &missing), ("pass-closed", &pass.closed)];
    let given = all.into_iter().filter(|(_, doors)| !doors.is_empty());
    given.map(|(key, doors)| words(draft.language, key, &[("doors", doors.join(", "))])).collect()
}

/// Caption and name of each picture.
fn other_codes(draft: &Draft) -> Vec<(String, String)> {
    let caption = |doors: &[String]| words(draft.language, "pass-other-code", &[("doors", doors.join(", "))]);
    draft.system_codes.iter().enumerate().map(|(index, code)| (caption(&code.opens), system_picture(index))).collect()
}

pub fn badge(language: &str, visit: &GuestView) -> BadgeWords {
    let host = visit.host.as_ref().map(|host| format!("{}: {host}", words(language, "visit-host", &[]))).unwrap_or_default();
    let doors: Vec<&str> = visit.pass.iter().flat_map(|pass| pass.other_code.iter().chain(&pass.closed)).map(String::as_str).collect();
    let exceptions = if doors.is_empty() { String::new() } else { words(language, "pass-not-for", &[("doors", doors.join(", "))]) };
    let only_for = words(language, "pass-only-for", &[]);
    BadgeWords {
        heading: words(language, "visit-badge-visitor", &[]).to_uppercase(),
        host,
        period: period(language, visit),
        exceptions,
        only_for,
    }
}

fn period(language: &str, visit: &GuestView) -> String {
    let [from, until] = [visit.from, visit.until].map(|at| minijinja::Value::from(at.map(|at| at.to_string())));
    Calendar::of_building(language, &visit.building.time_zone).period(&from, &until, visit.daily)
}

/// Labels and values.
fn facts(Draft { language, about, visit, dates, .. }: &Draft) -> Vec<(String, String)> {
    let (building, zone) = (&visit.building, &visit.building.time_zone);
    let (is_for_staff, has_details) = (matches!(*about, "question" | "arrival"), *about != "cancellation");
    let period = period(language, visit);
    let calendar = Calendar::of_building(language, zone);
    let days = dates.iter().map(|date| calendar.date(&date.as_str().into())).collect::<Vec<_>>().join("; ");
    let place = match building.address.as_ref().filter(|_| !is_for_staff) {
        Some(address) => format!("{}\n{address}", building.title),
        None => building.title.clone(),
    };
    let space = visit.space.clone().or_else(|| visit.no_space.then(|| words(language, "guest-no-space", &[])));
    let all = [
        ("visitor-name", (is_for_staff || *about == "pass").then(|| visit.name.clone())),
        ("visitor-company", visit.company.clone().filter(|_| is_for_staff)),
        ("visit-host", visit.host.clone()),
        ("visit-when", (visit.kind != "delivery").then(|| format!("{period} ({zone})"))),
        ("visit-dates", Some(days)),
        ("visit-building", Some(place)),
        ("visit-room", visit.room.clone().filter(|_| has_details)),
        ("visit-space", space.filter(|_| has_details)),
        ("pass-opens", visit.pass.as_ref().filter(|_| *about == "pass").map(|pass| pass.opens.join(", "))),
    ];
    let given = all.into_iter().filter_map(|(label, value)| Some((label, value.filter(|value| !value.is_empty())?)));
    given.map(|(label, value)| (words(language, label, &[]), value)).collect()
}
