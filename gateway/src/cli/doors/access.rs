//! `spalla access`: rules and groups, who may open what, who has passed, and holding a door open. `spalla apply` declares rules,
//! schedules, holiday calendars and groups.

use crate::cli::client::Client;
use crate::cli::documents::Documents;
use crate::cli::error::usage_error;
use crate::cli::names;
use crate::cli::output::{self, Column, cell, outln};
use anyhow::Result;
use spalla_api::access::answers::{
    AccessChangeRow, AccessPreview, AccessPreviewQuery, Entitlement, EntitlementQuery, ListDoorsOfPerson, ListPassages, ListPeopleOfDoor,
    PassageQuery, PassageRow, PreviewAccess, SomeDoors,
};
use spalla_api::access::door_control::{DoorControl, EndDoorHold, HoldDoor, NewHold, ShowDoorControl};
use spalla_api::access::rules::{
    AccessGroupQuery, AccessGroupRow, AccessRuleQuery, AccessRuleRow, ChangeGroupMembers, GroupMemberRow, GroupMembersChange,
    HolidayCalendarRow, ListAccessGroups, ListAccessRules, ListGroupMembers, ListHolidayCalendars, ListSchedules, ScheduleRow, TitleQuery,
    Titled,
};
use spalla_api::content::Yaml;
use spalla_shared::resource::Period;
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum AccessCommand {
    /// List access rules.
    Rules {
        /// Only those that apply to this person.
        #[arg(long)]
        person: Option<String>,
        /// Only those for this door, `site/name`.
        #[arg(long)]
        door: Option<String>,
    },
    /// List schedules.
    Schedules,
    /// List holiday calendars, and the sites that follow them.
    Calendars,
    /// List access groups.
    Groups,
    /// List the members of an access group, or change them.
    Members {
        /// Name of the group.
        group: String,
        /// Id of a person to add. May be repeated.
        #[arg(long, value_name = "PERSON")]
        add: Vec<String>,
        /// Id of a person to remove. May be repeated.
        #[arg(long, value_name = "PERSON")]
        remove: Vec<String>,
        /// What the change is for. Shown to the people who must approve it.
        #[arg(long, default_value = "")]
        reason: String,
    },
    /// Show who may open a door.
    Who {
        /// `site/name`
        door: String,
        #[command(flatten)]
        when: When,
    },
    /// Show which doors a person may open.
    Doors {
        /// Id or full name of the person.
        person: String,
        #[command(flatten)]
        when: When,
    },
    /// List who was admitted or refused, and why, newest first.
    Passages(PassageArgs),
    /// Show who would gain and lose doors if files were applied, or a resource deleted. Changes nothing.
    Preview {
        /// YAML file or folder, as for `spalla apply`. May be repeated.
        #[arg(short, long = "file", required_unless_present = "delete", value_name = "PATH")]
        file: Vec<PathBuf>,
        /// For example `access-rule/night`.
        #[arg(long, value_name = "KIND/NAME", conflicts_with = "file")]
        delete: Option<String>,
    },
    /// Show the unlock schedule, the hold and the alarms of a door.
    Door {
        /// `site/name`
        door: String,
    },
    /// Keep a door unlocked for a time.
    Hold {
        /// `site/name`
        door: String,
        /// 1 to 720.
        #[arg(long)]
        minutes: u32,
        /// For the audit trail.
        #[arg(long)]
        reason: String,
    },
    /// End the hold of a door.
    EndHold {
        /// `site/name`
        door: String,
    },
}

#[derive(clap::Args)]
pub struct When {
    /// RFC 3339, or a local time of the door such as 2027-01-05T09:00. Default: now.
    #[arg(long, value_name = "TIME")]
    at: Option<String>,
    /// Also list what is denied, or allowed at other times.
    #[arg(long)]
    all: bool,
}

#[derive(clap::Args)]
pub struct PassageArgs {
    /// `site/name`
    #[arg(long)]
    door: Option<String>,
    /// Only at this site.
    #[arg(long)]
    site: Option<String>,
    /// Id of a person.
    #[arg(long)]
    person: Option<String>,
    /// The number of a card, or a number plate. It need not belong to anybody.
    #[arg(long, value_name = "NUMBER")]
    card: Option<String>,
    /// The id of a badge or of a credential. For a number, use `--card`.
    #[arg(long)]
    badge: Option<String>,
    /// Only refusals.
    #[arg(long)]
    refused: bool,
    /// RFC 3339. With --door or --site, also a local time such as 2027-01-05T09:00.
    #[arg(long, value_name = "TIME")]
    from: Option<String>,
    /// As --from; exclusive.
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// At most 1,000.
    #[arg(long, default_value_t = 100)]
    limit: usize,
    /// Continue an earlier list.
    #[arg(long, value_name = "NEXT")]
    after: Option<String>,
}

const RULES: [Column<AccessRuleRow>; 6] = [
    ("RULE", |rule| cell(&rule.name)),
    ("EFFECT", |rule| if rule.deny { "deny" } else { "allow" }.into()),
    ("WHO", |rule| {
        let groups = rule.groups.iter().map(|group| format!("group {}", group.id));
        let departments = rule.departments.iter().map(|name| format!("department {name}"));
        let who =
            some(rule.everybody.then(|| "everybody".to_owned()).into_iter().chain(groups).chain(departments).chain(ids(&rule.people)));
        if rule.attributes.is_empty() { who } else { format!("{who}; only with {}", cell(&rule.attributes.join(", "))) }
    }),
    ("WHERE", |rule| some(rule.areas.iter().map(|area| format!("area {area}")).chain(ids(&rule.doors)))),
    ("SCHEDULE", |rule| id(&rule.schedule)),
    ("VALID", |rule| match (&rule.valid_from, &rule.valid_until) {
        (None, None) => "-".into(),
        (from, until) => format!("{} to {}", cell(from), cell(until)),
    }),
];

const ENTITLEMENTS: [Column<Entitlement>; 7] = [
    ("PERSON", |row| cell(&row.person.title)),
    ("DOOR", |row| cell(&row.door.id)),
    ("VERDICT", |row| if row.has_unreadable_cards { "unreadable-card".into() } else { row.verdict.as_str().into() }),
    ("RULE", |row| id(&row.rule)),
    ("SCHEDULE", |row| id(&row.schedule)),
    ("POLICY", |row| id(&row.policy)),
    ("PASS UNTIL", |row| cell(&row.pass_until)),
];

async fn resolve_names(client: &Client, command: &mut AccessCommand) -> Result<()> {
    if let AccessCommand::Rules { person: Some(person), .. }
    | AccessCommand::Doors { person, .. }
    | AccessCommand::Passages(PassageArgs { person: Some(person), .. }) = command
    {
        names::resolve_person(client, person).await?;
    }
    if let AccessCommand::Members { add, remove, .. } = command {
        for person in add.iter_mut().chain(remove) {
            names::resolve_person(client, person).await?;
        }
    }
    if let AccessCommand::Rules { door: Some(door), .. }
    | AccessCommand::Who { door, .. }
    | AccessCommand::Passages(PassageArgs { door: Some(door), .. })
    | AccessCommand::Door { door }
    | AccessCommand::Hold { door, .. }
    | AccessCommand::EndHold { door } = command
    {
        names::resolve_device(client, door).await?;
    }
    if let AccessCommand::Passages(PassageArgs { site: Some(site), .. }) = command {
        names::resolve_site(client, site).await?;
    }
    Ok(())
}

pub async fn run(client: &Client, mut command: AccessCommand, json: bool) -> Result<ExitCode> {
    resolve_names(client, &mut command).await?;
    let whole = |limit, after| TitleQuery { search: None, limit, after };
    match command {
        AccessCommand::Rules { person, door } => {
            let filter = AccessRuleQuery { person, door, ..AccessRuleQuery::default() };
            let rules = client.all(|limit, after| ListAccessRules { query: AccessRuleQuery { limit, after, ..filter.clone() } }).await?;
            output::list(&rules, json, &RULES, "no access rules");
        }
        AccessCommand::Schedules => {
            let columns: [Column<ScheduleRow>; 4] = [
                ("SCHEDULE", |row| cell(&row.name)),
                ("RULES", |row| row.rules.to_string()),
                ("UNLOCKED DOORS", |row| row.unlocked_doors.to_string()),
                ("HOURS", |row| row.hours.iter().map(format_period).collect::<Vec<_>>().join("; ")),
            ];
            output::list(&client.all(|limit, after| ListSchedules { query: whole(limit, after) }).await?, json, &columns, "no schedules");
        }
        AccessCommand::Calendars => {
            let columns: [Column<HolidayCalendarRow>; 3] = [
                ("CALENDAR", |row| cell(&row.name)),
                ("HOLIDAYS", |row| row.holidays.len().to_string()),
                ("SITES", |row| some(ids(&row.sites))),
            ];
            let calendars = client.all(|limit, after| ListHolidayCalendars { query: whole(limit, after) }).await?;
            output::list(&calendars, json, &columns, "no holiday calendars");
        }
        AccessCommand::Groups => {
            let columns: [Column<AccessGroupRow>; 3] =
                [("GROUP", |row| cell(&row.name)), ("MEMBERS", |row| row.members.to_string()), ("RULES", |row| row.rules.to_string())];
            let request = |limit, after| ListAccessGroups { query: AccessGroupQuery { limit, after, ..AccessGroupQuery::default() } };
            output::list(&client.all(request).await?, json, &columns, "no access groups");
        }
        AccessCommand::Members { group, add, remove, .. } if add.is_empty() && remove.is_empty() => {
            let columns: [Column<GroupMemberRow>; 4] = [
                ("PERSON", |row| cell(&row.person.id)),
                ("NAME", |row| cell(&row.person.title)),
                ("DEPARTMENT", |row| cell(&row.department)),
                ("ACTIVE", |row| cell(&row.active)),
            ];
            let members = client.all(|limit, after| ListGroupMembers { name: group.clone(), query: whole(limit, after) }).await?;
            output::list(&members, json, &columns, "no members");
        }
        AccessCommand::Members { group, add, remove, reason } => {
            let done = client.call(ChangeGroupMembers { name: group, body: GroupMembersChange { add, remove, reason } }).await?.data;
            match () {
                () if json => output::json(&done),
                () if done.pending.is_empty() => outln!("members added or removed: {}", done.changed),
                () => outln!("what gives somebody more waits for the approval of other people; `spalla change list` shows it"),
            }
        }
        AccessCommand::Who { door, when } => {
            let (site, name) = split(&door)?;
            let request = |limit, after| ListPeopleOfDoor { site: site.clone(), name: name.clone(), query: when.query(limit, after) };
            output::list(&client.all(request).await?, json, &ENTITLEMENTS, when.hint());
            output::warn_of_sites_elsewhere(&client.sites_elsewhere(Some(&site)).await, "passes");
        }
        AccessCommand::Doors { person, when } => {
            let request = |limit, after| ListDoorsOfPerson { person: person.clone(), query: when.query(limit, after) };
            output::list(&client.all(request).await?, json, &ENTITLEMENTS, when.hint());
            output::warn_of_sites_elsewhere(&client.sites_elsewhere(None).await, "passes");
        }
        AccessCommand::Passages(args) => passages(client, args, json).await?,
        AccessCommand::Preview { file, delete } => preview(client, &file, delete, json).await?,
        AccessCommand::Door { door } => {
            let (site, name) = split(&door)?;
            let body = client.call(ShowDoorControl { site, name }).await?;
            output::warn_if_stale(&body.freshness);
            if json { output::json(&body) } else { show_door(&body.data) }
        }
        AccessCommand::Hold { door, minutes, reason } => {
            let (site, name) = split(&door)?;
            let done = client.call(HoldDoor { site, name, body: NewHold { minutes, reason } }).await?.data;
            if json { output::json(&done) } else { outln!("{door} is being unlocked until {}", cell(&done.until)) }
        }
        AccessCommand::EndHold { door } => {
            let (site, name) = split(&door)?;
            let done = client.call(EndDoorHold { site, name }).await?.data;
            if json { output::json(&done) } else { outln!("{door} has no hold any more") }
        }
    }
    Ok(ExitCode::SUCCESS)
}

impl When {
    fn query(&self, limit: Option<usize>, after: Option<String>) -> EntitlementQuery {
        EntitlementQuery { at: self.at.clone(), all: self.all, search: None, limit, after }
    }

    fn hint(&self) -> &'static str {
        if self.all { "no rule and no pass applies" } else { "nothing is allowed at this time; --all also lists other times" }
    }
}

async fn passages(client: &Client, args: PassageArgs, json: bool) -> Result<()> {
    let PassageArgs { door, site, person, card, badge, refused, from, until, limit, after } = args;
    let granted = refused.then_some(false);
    let query =
        PassageQuery { door, site, person, card, badge, granted, from, until, limit: Some(limit), after, ..PassageQuery::default() };
    let columns: [Column<PassageRow>; 8] = [
        ("TIME", |row| cell(&row.at)),
        ("DOOR", |row| cell(&row.door.id)),
        ("PERSON", |row| cell(&row.person.as_ref().map(|person| &person.title))),
        ("BADGE", |row| cell(&row.number.as_ref().or(row.badge.as_ref()))),
        ("RESULT", describe_result),
        ("BY", |row| {
            if row.by_controller {
                "controller"
            } else if row.opened_for.is_some() {
                "hand"
            } else {
                "gateway"
            }
            .into()
        }),
        ("REASON", |row| cell(&row.reason.as_ref().or(row.opened_for.as_ref()))),
        ("RULE", |row| id(&row.rule)),
    ];
    let page = client.call(ListPassages { query }).await?;
    output::list(&page, json, &columns, "no admission or refusal matches");
    if let Some(next) = page.next.filter(|_| !json) {
        outln!("there are older ones; repeat with --after '{next}'");
    }
    Ok(())
}

fn describe_result(row: &PassageRow) -> String {
    let decision = [["refused", "admitted"], ["exit refused", "let out"]][usize::from(row.is_exit)][usize::from(row.granted)];
    match row.opening_problem.as_deref() {
        None => decision.into(),
        Some("refused" | "device-offline") => format!("{decision} but did not open"),
        Some(_) => format!("{decision} but may not have opened"),
    }
}

async fn preview(client: &Client, paths: &[PathBuf], delete: Option<String>, json: bool) -> Result<()> {
    let documents = if delete.is_some() { None } else { Some(Documents::read(paths)?) };
    let page = async |after| {
        let query =
            AccessPreviewQuery { delete: delete.clone(), keep_pins: false, search: None, limit: Some(spalla_api::PAGE_LEN_MAX), after };
        match &documents {
            Some(documents) => documents.send(client, PreviewAccess { query, body: Yaml(documents.text.clone()) }).await,
            None => client.call(PreviewAccess { query, body: Yaml(String::new()) }).await,
        }
    };
    let mut all = page(None).await?;
    while let Some(after) = all.data.next.take() {
        let more = page(Some(after)).await?.data;
        all.data.people.extend(more.people);
        all.data.next = more.next;
    }
    output::warn_if_stale(&all.freshness);
    if json {
        output::json(&all)
    } else {
        show_preview(&all.data)
    }
    Ok(())
}

fn show_preview(AccessPreview { gaining, losing, retimed, unlocked, effects, approvers, people, .. }: &AccessPreview) {
    let doors = |some: &SomeDoors| counted(ids(&some.doors), some.total);
    let row = |row: &AccessChangeRow| vec![cell(&row.person.title), doors(&row.gains), doors(&row.loses), doors(&row.retimed)];
    output::table(
        &["PERSON", "GAINS", "LOSES", "OTHER TIMES"],
        &people.iter().map(row).collect::<Vec<_>>(),
        "no one gains or loses a door",
    );
    outln!("people who gain doors: {gaining}; who lose doors: {losing}; with other times: {retimed}; nothing was applied");
    if unlocked.total > 0 {
        outln!("doors that would be unlocked for everybody at other times: {}", doors(unlocked));
    }
    effects.iter().for_each(|effect| outln!("{}", cell(&effect.text)));
    if !approvers.is_empty() {
        outln!("the change needs an approval by {}", some(ids(approvers)));
    }
}

fn show_door(control: &DoorControl) {
    outln!("door             {}", cell(&control.door.id));
    outln!("unlock schedule  {}", id(&control.schedule));
    outln!("first person in  {}", id(&control.first_person_in));
    match (&control.obstacle, &control.now) {
        (Some(obstacle), _) => outln!("wanted now       never unlocked, because of: {}", cell(obstacle)),
        (None, None) => outln!("wanted now       unknown; ask a gateway of its site"),
        (None, Some(now)) if now.is_locked_down => outln!("wanted now       locked down"),
        (None, Some(now)) => match (&now.held_until, &now.scheduled_until) {
            (None, None) if now.awaits_first_person => outln!("wanted now       locked until the first person is in"),
            (None, None) => outln!("wanted now       not unlocked"),
            (held, scheduled) => outln!("wanted now       unlocked; hold until {}, schedule until {}", cell(held), cell(scheduled)),
        },
    }
    for (label, times) in ["card and PIN", "two people"].into_iter().zip(control.demands.each()) {
        if let Some(times) = times {
            outln!("{label:17}{}", times.schedule.as_deref().unwrap_or("always"));
        }
    }
    if let Some(group) = &control.longer_opening_for {
        outln!("longer opening   {}", cell(&group.id));
    }
    outln!("alarm held       {}", control.held_after_seconds.map_or_else(|| "off".into(), |seconds| format!("after {seconds} s")));
    let forced = match (control.alarm_when_forced, control.reports_exits) {
        (false, _) => "off",
        (true, true) => "on",
        (true, false) => "off, because nothing reports exits",
    };
    outln!("alarm forced     {forced}");
}

fn split(door: &str) -> Result<(String, String)> {
    let parts = door.split_once('/').filter(|(site, name)| !site.is_empty() && !name.is_empty());
    let (site, name) = parts.ok_or_else(|| usage_error(format!("`{door}` is not a door; write site/name, e.g. hq/front")))?;
    Ok((site.into(), name.into()))
}

fn format_period(period: &Period) -> String {
    format!("{} {}-{}", period.days.iter().map(cell).collect::<Vec<_>>().join(","), period.from, period.until)
}

fn id(titled: &Option<Titled>) -> String {
    cell(&titled.as_ref().map(|titled| &titled.id))
}

fn ids(all: &[Titled]) -> impl Iterator<Item = String> {
    all.iter().map(|titled| titled.id.clone())
}

fn some(names: impl Iterator<Item = String>) -> String {
    let names: Vec<String> = names.collect();
    let total = names.len();
    counted(names.into_iter(), total)
}

/// The first few of `total` names. `--json` has all.
fn counted(names: impl Iterator<Item = String>, total: usize) -> String {
    const SHOWN: usize = 4;
    let shown = names.take(SHOWN).map(|name| cell(&name)).collect::<Vec<_>>().join(", ");
    match total {
        0 => "-".into(),
        1..=SHOWN => shown,
        _ => format!("{shown} and {} more", total - SHOWN),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_admission_names_an_opening_that_has_failed_or_is_unconfirmed() {
        for (problem, expected) in [
            (None, "admitted"),
            (Some("refused"), "admitted but did not open"),
            (Some("device-offline"), "admitted but did not open"),
            (Some("unknown-outcome"), "admitted but may not have opened"),
        ] {
            let row = json!({
                "at": "2026-11-23T09:00:00Z", "granted": true, "is_exit": false, "by_controller": false, "opening_problem": problem,
                "door": { "id": "hq/front", "title": "Front" }, "site": { "id": "hq", "title": "Headquarters" },
            });
            assert_eq!(describe_result(&serde_json::from_value(row).unwrap()), expected);
        }
    }
}
