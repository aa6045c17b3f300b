//! What the person who tries the demo has opened lately. Simulated staff leave it to them.

use crate::mesh::environment::HQ;
use crate::mesh::mesh_api::MeshApi;
use parking_lot::Mutex;
use spalla_api::access::visits::list::ShowVisit;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// From the last request of a page. An open page repeats it with every change.
const KEEP_TIME: Duration = Duration::from_secs(15 * 60);
/// The one that was opened first is forgotten first.
const KEPT_MAX: usize = 50;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Thing {
    Visit(String),
    /// A work item, or the instance of a flow.
    Other(String),
}

#[derive(Default)]
pub struct Opened(Mutex<VecDeque<(Thing, Instant)>>);

impl Opened {
    /// Notes what the page with this path is about.
    pub fn page(&self, path: &str) {
        if let Some(thing) = thing_of(path) {
            self.keep(thing);
        }
    }

    pub fn visit(&self, id: &str) {
        self.keep(Thing::Visit(id.into()));
    }

    /// Whether one of these work items was opened, or their instance, or its visit.
    pub async fn has(&self, api: &MeshApi, work_items: &[String], instance: Option<&str>) -> bool {
        let recent: Vec<Thing> = self.0.lock().iter().filter(|(_, at)| at.elapsed() < KEEP_TIME).map(|(thing, _)| thing.clone()).collect();
        for thing in recent {
            let is_meant = match thing {
                Thing::Other(id) => work_items.contains(&id) || instance == Some(&id),
                Thing::Visit(id) => api.at(HQ).call(ShowVisit { id }).await.is_ok_and(|visit| instance == Some(&visit.data.instance)),
            };
            if is_meant {
                return true;
            }
        }
        false
    }

    fn keep(&self, thing: Thing) {
        let mut kept = self.0.lock();
        kept.retain(|(other, _)| *other != thing);
        if kept.len() >= KEPT_MAX {
            kept.pop_front();
        }
        kept.push_back((thing, Instant::now()));
    }
}

fn thing_of(path: &str) -> Option<Thing> {
    match path.split('/').skip(1).collect::<Vec<_>>()[..] {
        ["visits", id, ..] if id.chars().all(|letter| letter.is_ascii_hexdigit()) => Some(Thing::Visit(id.into())),
        ["my-work" | "alarms", id, ..] | ["flows", "instances", id, ..] => Some(Thing::Other(id.into())),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_of_one_thing_count_and_lists_do_not() {
        assert_eq!(thing_of("/visits/8353d9edc2a732e1/pass"), Some(Thing::Visit("8353d9edc2a732e1".into())));
        assert_eq!(thing_of("/my-work/4f"), Some(Thing::Other("4f".into())));
        for list in ["/", "/visits", "/visits/new", "/my-work", "/flows/instances"] {
            assert_eq!(thing_of(list), None, "{list}");
        }
    }
}
