//! Flows of the mesh group that have stopped, a recent restore, and API tokens.

use crate::api::mesh::overview::RESTORE_NOTICE_MS;
use crate::api::people::tokens;
use crate::api::problems::source::{Find, Source, Survey};
use spalla_api::people::tokens::TokenWarning;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

const TOKENS: &str = "/settings/tokens";

const STOPPED: ProblemKind = ProblemKind::warning("flows-stopped", Verb::Flows, "/flows");
const RESTORED: ProblemKind = ProblemKind::warning("restored", Verb::People, "/help/restore");
const TOKEN_EXPIRED: ProblemKind = ProblemKind::warning("token-expired", Verb::People, TOKENS);
const TOKEN_KNOWN: ProblemKind = ProblemKind::warning("token-known-to-leaver", Verb::People, TOKENS);
const TOKEN_EXPIRING: ProblemKind = ProblemKind::notice("token-expiring", Verb::People, TOKENS);
const TOKEN_LIMITED: ProblemKind = ProblemKind::notice("token-lacks-rights", Verb::People, TOKENS);

pub const SOURCE: Source =
    Source { kinds: &[STOPPED, RESTORED, TOKEN_EXPIRED, TOKEN_KNOWN, TOKEN_EXPIRING, TOKEN_LIMITED], find: Find::InMesh(find) };

fn find(survey: &Survey) -> Vec<Problem> {
    let now = survey.app.group.now();
    let mesh = survey.app.group.state().read();
    let mut stopped: BTreeMap<Option<SiteId>, usize> = BTreeMap::new();
    for instance in mesh.open_instances().filter(|instance| instance.incident.is_some()) {
        *stopped.entry(mesh.building_of_instance(&instance.id)).or_default() += 1;
    }
    let mut problems = Vec::new();
    for (site, count) in stopped {
        problems.push(site.map_or_else(|| STOPPED.of_mesh(), |site| STOPPED.at(&site)).with("count", count));
    }
    if mesh.restored_at().is_some_and(|at| now.since(at) < RESTORE_NOTICE_MS) {
        problems.push(RESTORED.of_mesh());
    }
    for token in mesh.api_tokens() {
        for warning in tokens::warnings(&mesh, token, now) {
            let kind = match warning {
                TokenWarning::ExpiresSoon => TOKEN_EXPIRING,
                TokenWarning::Expired => TOKEN_EXPIRED,
                TokenWarning::KnownToLeaver => TOKEN_KNOWN,
                TokenWarning::OwnerLacksRights => TOKEN_LIMITED,
            };
            let expires_at = token.expires_at.to_rfc3339();
            problems.push(kind.of_mesh().about(&*token.name).with("day", expires_at.split('T').next().unwrap_or_default()));
        }
    }
    problems
}
