//! Starts a gateway on a generated history, and takes the times of its answers.

use super::days::door_name;
use super::people;
use crate::stats::rounded;
use crate::{Api, Node};
use serde::Serialize;
use serde_json::Value;
use spalla_history::FILE_NAME;
use std::path::Path;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_secs(600);
/// Each query is asked for this many people, and the median counts.
const REPEATS: usize = 3;

/// In milliseconds.
#[derive(Serialize)]
pub struct QueryTimes {
    pub person_first_page: f64,
    pub person_all_pages: f64,
    trail_page: f64,
    door_passages: f64,
    instances_page: f64,
    oldest_trace: f64,
    /// It finds the few records of one guest, so it reads everything.
    free_text: f64,
}

/// The gateway is stopped before and afterwards.
pub async fn measure(node: &mut Node, folder: &Path) -> QueryTimes {
    for suffix in ["", "-wal", "-shm"] {
        std::fs::remove_file(node.data.join(format!("{FILE_NAME}{suffix}"))).ok();
    }
    std::os::unix::fs::symlink(folder.join(FILE_NAME), node.data.join(FILE_NAME)).expect("a link to the history");
    node.start();
    node.wait_ready().await;
    let api = &node.api;
    let of_person = |number: usize, limit: u32| format!("/audit?person={}&order=newest&limit={limit}", people::employee_id(number));
    let all_pages = async |repeat: usize| {
        let first = of_person(REPEATS + repeat, 1_000);
        let mut page = get(api, &first).await;
        while !page["next"].is_null() {
            page = get(api, &format!("{first}&after={}", page["next"].to_string().trim_matches('"'))).await;
        }
    };
    let list = async |path: &str| assert_ne!(get(api, path).await["data"].as_array().map_or(0, Vec::len), 0, "{path} finds nothing");
    let oldest_trace = get(api, "/history").await["data"]["kinds"][0]["oldest_at"].take();
    let a_day_later =
        spalla_shared::time::Timestamp::parse_rfc3339(oldest_trace.as_str().expect("a time")).expect("a time").plus(86_400_000);
    let visits = format!("/instances?site=hq&status=finished&flow=spalla/visitor&limit=3&started_before={}", a_day_later.to_rfc3339());
    let visits = get(api, &visits).await["data"].take();
    let trace = |repeat: usize| format!("/instances/{}/trace", visits[repeat]["id"].as_str().expect("a visit"));
    let times = QueryTimes {
        person_first_page: median_ms(REPEATS, async |repeat| drop(get(api, &of_person(repeat, 50)).await)).await,
        person_all_pages: median_ms(REPEATS, all_pages).await,
        trail_page: median_ms(REPEATS, async |_| list("/audit?order=newest").await).await,
        door_passages: median_ms(REPEATS, async |_| list(&format!("/access/passages?door=hq/{}", door_name(0))).await).await,
        instances_page: median_ms(REPEATS, async |_| list("/instances?status=finished").await).await,
        oldest_trace: median_ms(REPEATS, async |repeat| list(&trace(repeat)).await).await,
        free_text: median_ms(1, async |_| list(&format!("/audit?search={}", people::guest_name(1).replace(' ', "%20"))).await).await,
    };
    node.stop().await;
    times
}

async fn get(api: &Api, path: &str) -> Value {
    let response = api.send(api.request("GET", &format!("/api/v1{path}")).timeout(TIMEOUT)).await.expect("a response");
    assert_eq!(response.status, 200, "{path}: {}", response.text);
    response.body
}

async fn median_ms(repeats: usize, query: impl AsyncFn(usize)) -> f64 {
    let mut times = Vec::new();
    for repeat in 0..repeats {
        let began = Instant::now();
        query(repeat).await;
        times.push(began.elapsed());
    }
    times.sort_unstable();
    rounded(times[repeats / 2].as_secs_f64() * 1_000.0)
}
