//! Keeps readings: records those of this gateway's building, seals each day, and copies what the other gateways have recorded.
//!
//! Copies are fetched, not sent. So a gateway that replaces a lost one gets all earlier readings in the same way.

use super::service::{DAYS_LEN_MAX, GetChunks, GetDays, GetManifest, GetTail};
use super::{Monitors, SAMPLE_INTERVAL};
use anyhow::Result;
use spalla_engine::Command;
use spalla_engine::state::monitor::DaySeal;
use spalla_history::readings::{MINUTES_PER_DAY, SealedDay, StoredChunk, TailRow, day_text, to_thousandths};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::resource::monitor::Series;
use spalla_shared::time::signed::MINUTE_MS;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// Copies are fetched this long after the end of each minute, when all gateways have written it.
const COPY_DELAY_MS: i64 = 5_000;
const COPY_TIMEOUT: Duration = Duration::from_secs(10);
const COMPARE_DAYS_INTERVAL: Duration = Duration::from_secs(10 * 60);
/// Pages of a tail, and sealed days, that one round fetches from a gateway. A new gateway must not hold up the copies of other buildings.
const FETCHES_MAX: usize = 100;

impl Monitors {
    /// Keeps the last current value of each minute. Runs until dropped.
    pub async fn record_readings(self) {
        let mut minute = self.minute();
        let mut values = BTreeMap::new();
        loop {
            tokio::time::sleep(SAMPLE_INTERVAL).await;
            let now = self.minute();
            if now != minute {
                self.write_minute(minute, std::mem::take(&mut values)).await;
                minute = now;
            }
            let series: BTreeSet<Series> = self.kept_days(&self.site).into_keys().collect();
            if series.is_empty() {
                continue;
            }
            // The other gateways of the building record their own devices.
            let elsewhere = &self.gateways_with(&series) - &self.gateways_at(&self.site);
            let live = self.ask_for(&series, elsewhere).await;
            values.extend(live.into_iter().filter_map(|(series, value)| Some((series, to_thousandths(&value)?))));
        }
    }

    /// Seals, copies and deletes. Runs until dropped.
    pub async fn maintain_readings(self) {
        let mut pruned_on = None;
        let mut compared_at: BTreeMap<(SiteId, NodeId), Instant> = BTreeMap::new();
        loop {
            let into_minute_ms = (self.mesh_group.time_of_day().now.millis() - COPY_DELAY_MS).rem_euclid(MINUTE_MS);
            tokio::time::sleep(Duration::from_millis((MINUTE_MS - into_minute_ms).unsigned_abs())).await;
            let sites = self.kept_sites();
            if sites.is_empty() && self.readings.size().is_none() {
                continue;
            }
            if let Err(error) = self.seal_and_prune(&sites, &mut pruned_on).await {
                tracing::warn!(%error, "cannot seal the kept readings; the next attempt is in a minute");
            }
            for site in &sites {
                for node in self.keepers(site).into_iter().filter(|node| *node != self.node) {
                    let with_days = compared_at.get(&(site.clone(), node)).is_none_or(|at| at.elapsed() >= COMPARE_DAYS_INTERVAL);
                    match self.copy_from(node, site, with_days).await {
                        Ok(()) if with_days => _ = compared_at.insert((site.clone(), node), Instant::now()),
                        Ok(()) => {}
                        Err(error) => tracing::debug!(%site, %node, %error, "cannot copy kept readings yet"),
                    }
                }
                if let Err(error) = self.audit_seals(site).await {
                    tracing::debug!(%site, %error, "cannot record the hashes of kept readings yet");
                }
            }
        }
    }

    /// Minutes since 1970, by the clock on which the gateways agree.
    pub fn minute(&self) -> i64 {
        self.mesh_group.time_of_day().now.millis().div_euclid(MINUTE_MS)
    }

    async fn write_minute(&self, minute: i64, values: BTreeMap<Series, i64>) {
        if values.is_empty() {
            self.is_keeping_failing.store(false, Ordering::Relaxed);
            return;
        }
        let values = values.into_iter().map(|(series, value)| (series.to_string(), value)).collect();
        let site = self.site.clone();
        let row = TailRow { gateway: self.node, minute, values };
        let written = self.with_readings(move |readings| readings.append(&site, &[row])).await;
        self.is_keeping_failing.store(written.is_err(), Ordering::Relaxed);
        if let Err(error) = written {
            tracing::warn!(%error, "cannot keep the readings of this minute, which will be a gap; check the disk");
        }
    }

    /// For each kept series of a building, the longest time that a monitor asks for.
    fn kept_days(&self, site: &SiteId) -> BTreeMap<Series, u32> {
        let mut all = BTreeMap::new();
        self.with_state(site, |state| {
            for monitor in state.monitors_at(site) {
                for series in monitor.kept_series() {
                    let days: &mut u32 = all.entry(series).or_default();
                    *days = monitor.keep.as_ref().map_or(0, |keep| keep.days).max(*days);
                }
            }
        });
        all
    }

    /// The buildings whose readings this gateway keeps.
    fn kept_sites(&self) -> BTreeSet<SiteId> {
        let mut sites: BTreeSet<SiteId> =
            self.mesh_group.state().read().all_monitors().filter(|monitor| monitor.keep.is_some()).map(|monitor| monitor.site()).collect();
        sites.retain(|site| self.keepers(site).contains(&self.node));
        sites
    }

    async fn seal_and_prune(&self, sites: &BTreeSet<SiteId>, pruned_on: &mut Option<i64>) -> Result<()> {
        let node = self.node;
        let today = self.minute().div_euclid(MINUTES_PER_DAY);
        for site in sites {
            let kept_days = self.kept_days(site).into_iter().map(|(series, days)| (series.to_string(), days)).collect();
            let site = site.clone();
            self.with_readings(move |readings| readings.set_retention(&site, &kept_days)).await?;
        }
        self.with_readings(move |readings| readings.seal(node, today)).await?;
        // A clock that is far ahead would delete years.
        let time = self.mesh_group.time_of_day();
        if *pruned_on != Some(today) && time.doubt.is_none() && !time.is_disputed {
            self.with_readings(move |readings| readings.prune(today)).await?;
            *pruned_on = Some(today);
        }
        Ok(())
    }

    async fn copy_from(&self, node: NodeId, site: &SiteId, with_days: bool) -> Result<()> {
        for _ in 0..FETCHES_MAX {
            let own = site.clone();
            let now = self.minute();
            let newest = self.with_readings(move |readings| readings.newest_minutes(&own, now)).await?;
            let rows = self.call(node, &GetTail { site: site.clone(), newest, now }, COPY_TIMEOUT).await?;
            if rows.is_empty() {
                break;
            }
            let own = site.clone();
            self.with_readings(move |readings| readings.append(&own, &rows)).await?;
        }
        if !with_days {
            return Ok(());
        }
        let mut offered = Vec::new();
        loop {
            let page = self.call(node, &GetDays { site: site.clone(), skip: offered.len() }, COPY_TIMEOUT).await?;
            let is_last = page.len() < DAYS_LEN_MAX;
            offered.extend(page);
            if is_last {
                break;
            }
        }
        let own = site.clone();
        let lacking = self.with_readings(move |readings| readings.lacking_days(&own, offered)).await?;
        for day in lacking.into_iter().rev().take(FETCHES_MAX) {
            if let Err(error) = self.copy_day(node, day).await {
                tracing::warn!(%site, %node, %error, "cannot copy a day of kept readings; the next attempt is in ten minutes");
                if error.is::<spalla_broker::rpc::RpcError>() {
                    break;
                }
            }
        }
        Ok(())
    }

    async fn copy_day(&self, node: NodeId, day: SealedDay) -> Result<()> {
        let manifest = self.call(node, &GetManifest(day.clone()), COPY_TIMEOUT).await?;
        let mut chunks: Vec<StoredChunk> = Vec::new();
        loop {
            let after = chunks.last().map(|chunk| chunk.series.clone()).unwrap_or_default();
            let page = self.call(node, &GetChunks { day: day.clone(), after }, COPY_TIMEOUT).await?;
            if page.chunks.is_empty() {
                break;
            }
            chunks.extend(page.chunks);
        }
        let date = day_text(day.day);
        let damaged = self.with_readings(move |readings| readings.import_day(&day, &manifest, &chunks)).await?;
        if !damaged.is_empty() {
            tracing::warn!(%node, date, ?damaged, "kept readings of another gateway do not match their hashes, and were not copied");
        }
        Ok(())
    }

    async fn audit_seals(&self, site: &SiteId) -> Result<()> {
        let Some(group) = self.site_group(site) else { return Ok(()) };
        let own = site.clone();
        let days = self.with_readings(move |readings| readings.sealed_days(&own)).await?;
        for day in days.into_iter().filter(|day| !day.is_audited) {
            let seal =
                DaySeal { day: day_text(day.day).into(), gateway: day.gateway, readings: day.readings, hash: day.hash.as_str().into() };
            group.propose(Command::SealReadings(seal)).await?.reply?;
            self.with_readings(move |readings| readings.mark_audited(&day)).await?;
        }
        Ok(())
    }
}
