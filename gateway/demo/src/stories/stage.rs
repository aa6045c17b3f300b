//! The story that is being played. There is one at a time, and it moves only when a person presses its button or acts on one of its screens.

use super::format::{self, Saved, Story, fill, holds};
use super::player::Player;
use crate::terminal::print_event;
use anyhow::{Context, Result, bail};
use serde_json::{Value, json};
use tokio::sync::Mutex;

pub struct Stage {
    player: Player,
    /// Locked while actions are played.
    run: Mutex<Option<Run>>,
    /// The newest view of `run`.
    shown: parking_lot::Mutex<Value>,
}

struct Run {
    name: String,
    story: Story,
    /// Index of the next step.
    next: usize,
    saved: Saved,
}

impl Stage {
    pub fn new(player: Player) -> Self {
        Self { player, run: Mutex::default(), shown: parking_lot::Mutex::default() }
    }

    /// Plays a step, unless it is done. The first step starts the story anew, and ends the one that is being played.
    pub async fn press(&self, name: &str, step: &str) -> Result<()> {
        let fresh = self.open(name)?;
        let index = fresh.story.steps.iter().position(|own| own.name == step).context("There is no such step.")?;
        let mut playing = self.run.lock().await;
        if index == 0 {
            if let Some(left) = playing.as_mut()
                && !left.is_over()
                && let Err(error) = self.player.play(&left.story.abandon, &mut left.saved).await
            {
                print_event(&format!("{}: cannot end it: {error:#}", left.story.title));
            }
            *playing = Some(fresh);
        }
        let Some(run) = playing.as_mut() else { bail!("Start with the first step.") };
        if run.name != name || index > run.next {
            bail!("This is not the next step.");
        }
        if index == run.next {
            self.player.play(&run.story.steps[index].actions, &mut run.saved).await?;
            run.advance();
        }
        self.watch(run).await
    }

    /// What the page of a story shows.
    pub async fn show(&self, name: &str) -> Result<Value> {
        if let Ok(mut playing) = self.run.try_lock()
            && let Some(run) = playing.as_mut()
            && !run.is_over()
        {
            self.watch(run).await?;
        }
        let shown = self.shown.lock().clone();
        if shown["name"] == name { Ok(shown) } else { self.open(name)?.view() }
    }

    fn open(&self, name: &str) -> Result<Run> {
        Ok(Run { name: name.into(), story: format::read(name)?, next: 0, saved: self.player.begin() })
    }

    async fn watch(&self, run: &mut Run) -> Result<()> {
        // While a gateway is down, the page keeps what was read last.
        if let Err(error) = self.player.play(&run.story.watch, &mut run.saved).await {
            tracing::debug!(%error, "cannot watch the story");
        }
        while !run.is_over() && holds(&run.story.steps[run.next].done_if, &run.saved)? {
            run.advance();
        }
        *self.shown.lock() = run.view()?;
        Ok(())
    }
}

impl Run {
    fn is_over(&self) -> bool {
        self.next == self.story.steps.len()
    }

    fn advance(&mut self) {
        print_event(&format!("{}: {}", self.story.title, self.story.steps[self.next].title));
        self.next += 1;
    }

    fn view(&self) -> Result<Value> {
        let steps: Vec<Value> = self.story.steps.iter().map(|step| json!({ "name": step.name, "title": step.title })).collect();
        let text = self.story.steps.get(self.next).map(|step| fill(&step.text, &self.saved)).transpose()?;
        let view = fill(&self.story.view, &self.saved)?;
        Ok(json!({ "name": self.name, "title": self.story.title, "steps": steps, "next": self.next, "text": text, "view": view }))
    }
}
