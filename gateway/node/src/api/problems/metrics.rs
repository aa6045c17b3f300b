//! The list as the metric `spalla_problems`. Anybody can read metrics, so they name no building.

use super::sources::kinds;
use crate::api::App;
use spalla_service::metric::{Family, Gauge, Registry};

pub fn register_metrics(app: &App, registry: &mut Registry) {
    let counts = Family::<[(&'static str, String); 2], Gauge>::default();
    let add = |kind: &str, severity: &str, count: i64| {
        counts.get_or_create(&[("kind", kind.to_owned()), ("severity", severity.to_owned())]).inc_by(count);
    };
    for kind in kinds() {
        add(kind.code, kind.severity.as_str(), 0);
    }
    for problem in app.problems.latest().unwrap_or_default() {
        add(&problem.kind, problem.severity.as_str(), 1);
    }
    registry.register("problems", "Problems in the mesh, by `kind` and `severity`: serious, warning or notice", counts);
}
