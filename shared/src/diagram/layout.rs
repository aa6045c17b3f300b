//! Places the blocks of the model: each becomes a fragment with a size and an axis, assembled from the inside out. The flow runs from
//! top to bottom, with branches side by side and error handlers on the right. The layout is deterministic.

use super::model::{Block, Kind, Model, Step};
use super::progress::Progress;
use super::shapes::{Anchor, Fragment, Shape, Style};
use super::text_layout::{width, wrap};
use std::sync::Arc;

const STEP_WIDTH: f64 = 250.0;
const NOTE_WIDTH: f64 = 200.0;
const PADDING: f64 = 10.0;
const ICON_WIDTH: f64 = 34.0;
/// Vertical gap between blocks, with space for an arrow.
const GAP: f64 = 26.0;
/// Horizontal gap between branches.
const SIDE_GAP: f64 = 30.0;
pub const TITLE_SIZE: f64 = 14.0;
pub const LINE_SIZE: f64 = 12.0;
pub const SMALL_SIZE: f64 = 11.0;
const TITLE_LINE_HEIGHT: f64 = 18.0;
const LINE_HEIGHT: f64 = 16.0;
const CORNER: f64 = 8.0;

pub struct Layout<'a> {
    pub progress: Option<&'a Progress>,
}

impl Layout<'_> {
    /// The whole flow, from start to end.
    pub fn flow(&self, model: &Model) -> Fragment {
        let start = self.pill(&model.start);
        let body = self.block(&model.body);
        let terminal = body.terminal;
        let mut fragments = vec![start, body];
        if !terminal {
            fragments.push(self.pill("Done"));
        }
        self.stack(fragments)
    }

    fn block(&self, block: &Block) -> Fragment {
        match block {
            Block::Step(step) => self.step(step),
            Block::Sequence(blocks) => self.stack(blocks.iter().filter(|block| !block.is_empty()).map(|block| self.block(block)).collect()),
            Block::Parallel { label, branches, .. } => self.parallel(label, branches),
            Block::Decision { question, branches, reference } => self.decision(question, branches, reference),
            Block::Try { body, label, handler, .. } => self.try_block(body, label, handler),
            Block::Frame { title, only_if, body, reference } => self.frame(title, only_if.as_deref(), body, reference),
            Block::Jump(text) => self.jump(text),
        }
    }

    /// Stacks fragments vertically with aligned axes.
    fn stack(&self, fragments: Vec<Fragment>) -> Fragment {
        let axis = fragments.iter().map(|fragment| fragment.axis).fold(0.0, f64::max);
        let right = fragments.iter().map(|fragment| fragment.w - fragment.axis).fold(0.0, f64::max);
        let mut whole = Fragment { w: axis + right, axis, ..Fragment::default() };
        let mut y = 0.0;
        let count = fragments.len();
        for (index, fragment) in fragments.into_iter().enumerate() {
            let (h, x, terminal) = (fragment.h, axis - fragment.axis, fragment.terminal);
            whole.insert(fragment, x, y);
            y += h;
            whole.terminal = terminal;
            if index + 1 < count {
                if !terminal {
                    whole.line(&[(axis, y), (axis, y + GAP)], true);
                }
                y += GAP;
            }
        }
        whole.h = y;
        whole
    }

    fn step(&self, step: &Step) -> Fragment {
        let is_note = step.kind == Kind::Note;
        let box_width = if is_note { NOTE_WIDTH } else { STEP_WIDTH };
        let text_width = box_width - ICON_WIDTH - 2.0 * PADDING;
        let title = wrap(&step.title, TITLE_SIZE, !is_note, text_width, 3);
        let mut lines: Vec<(String, &'static str)> = Vec::new();
        for line in &step.lines {
            lines.extend(wrap(line, LINE_SIZE, false, text_width, 4).into_iter().map(|line| (line, "line")));
        }
        if let Some(limit) = &step.limit {
            lines.extend(wrap(limit, SMALL_SIZE, false, text_width, 2).into_iter().map(|line| (line, "small")));
        }
        if let Some(note) = self.progress.and_then(|progress| progress.note(&step.reference)) {
            lines.extend(wrap(note, SMALL_SIZE, true, text_width, 2).into_iter().map(|line| (line, "progress")));
        }
        let condition =
            step.only_if.as_ref().map(|only_if| wrap(only_if, SMALL_SIZE, false, box_width - 2.0 * PADDING, 3)).unwrap_or_default();
        let condition_height = if condition.is_empty() { 0.0 } else { condition.len() as f64 * 14.0 + 8.0 };
        let h = (title.len() as f64 * TITLE_LINE_HEIGHT + lines.len() as f64 * LINE_HEIGHT + 2.0 * PADDING).max(40.0);
        let mark = self.progress.and_then(|progress| progress.mark(&step.reference));
        let mut fragment = Fragment {
            w: box_width,
            h: condition_height + h,
            axis: box_width / 2.0,
            terminal: step.kind == Kind::Stop && step.only_if.is_none(),
            shapes: Vec::new(),
        };
        if condition_height > 0.0 {
            let shape = Shape::Box {
                x: 0.0,
                y: 0.0,
                w: box_width,
                h: condition_height + CORNER,
                style: Style::Condition,
                reference: "".into(),
                mark: None,
                label: step.only_if.clone().unwrap_or_default(),
            };
            fragment.shapes.push(shape);
            for (at, line) in condition.into_iter().enumerate() {
                fragment.text(PADDING, 14.0 + at as f64 * 14.0, Anchor::Start, "small", line);
            }
        }
        let label = std::iter::once(&step.title).chain(&step.lines).chain(&step.limit).cloned().collect::<Vec<_>>().join(". ");
        let style = Style::Step(step.kind);
        fragment.shapes.push(Shape::Box {
            x: 0.0,
            y: condition_height,
            w: box_width,
            h,
            style,
            reference: step.reference.clone(),
            mark,
            label,
        });
        fragment.shapes.push(Shape::Icon { x: PADDING, y: condition_height + h / 2.0 - 12.0, kind: step.kind });
        let x = PADDING + ICON_WIDTH;
        let mut y = condition_height + (h - title.len() as f64 * TITLE_LINE_HEIGHT - lines.len() as f64 * LINE_HEIGHT) / 2.0 + 13.5;
        for line in title {
            fragment.text(x, y, Anchor::Start, if is_note { "note-title" } else { "title" }, line);
            y += TITLE_LINE_HEIGHT;
        }
        y -= 1.5;
        for (line, class) in lines {
            fragment.text(x, y, Anchor::Start, class, line);
            y += LINE_HEIGHT;
        }
        self.badge(&mut fragment, &step.reference, box_width, condition_height);
        fragment
    }

    fn badge(&self, fragment: &mut Fragment, reference: &str, x: f64, y: f64) {
        if let Some(mark) = self.progress.and_then(|progress| progress.mark(reference)) {
            fragment.shapes.push(Shape::Badge { x: x - 4.0, y: y + 4.0, mark });
        }
    }

    /// Start or end of the flow.
    fn pill(&self, text: &str) -> Fragment {
        let lines = wrap(text, LINE_SIZE, true, 260.0, 4);
        let w = lines.iter().map(|line| width(line, LINE_SIZE, true)).fold(60.0, f64::max) + 36.0;
        let h = lines.len() as f64 * LINE_HEIGHT + 14.0;
        self.text_box(lines, w, h, Style::Pill, "pill", text)
    }

    /// A jump to another place.
    fn jump(&self, text: &str) -> Fragment {
        let lines = wrap(text, SMALL_SIZE, false, 150.0, 3);
        let w = lines.iter().map(|line| width(line, SMALL_SIZE, false)).fold(40.0, f64::max) + 22.0;
        let h = lines.len() as f64 * 14.0 + 10.0;
        Fragment { terminal: true, ..self.text_box(lines, w, h, Style::Jump, "small", text) }
    }

    fn text_box(&self, lines: Vec<String>, w: f64, h: f64, style: Style, class: &'static str, label: &str) -> Fragment {
        let mut fragment = Fragment { w, h, axis: w / 2.0, ..Fragment::default() };
        fragment.shapes.push(Shape::Box { x: 0.0, y: 0.0, w, h, style, reference: "".into(), mark: None, label: label.into() });
        let step = if class == "pill" { LINE_HEIGHT } else { 14.0 };
        let first = (h - lines.len() as f64 * step) / 2.0 + step * 0.75;
        for (at, line) in lines.into_iter().enumerate() {
            fragment.text(w / 2.0, first + at as f64 * step, Anchor::Middle, class, line);
        }
        fragment
    }

    /// Places fragments side by side, aligned at the top. Returns each with its x position, and the total width.
    fn side_by_side(fragments: Vec<Fragment>) -> (Vec<(Fragment, f64)>, f64) {
        let mut x = 0.0;
        let mut placed = Vec::new();
        for fragment in fragments {
            let w = fragment.w;
            placed.push((fragment, x));
            x += w + SIDE_GAP;
        }
        (placed, (x - SIDE_GAP).max(0.0))
    }

    fn parallel(&self, label: &str, branches: &[Block]) -> Fragment {
        let (placed, w) = Self::side_by_side(branches.iter().map(|branch| self.block(branch)).collect());
        let axes: Vec<f64> = placed.iter().map(|(fragment, x)| x + fragment.axis).collect();
        let (first, last) = (axes.first().copied().unwrap_or(0.0), axes.last().copied().unwrap_or(0.0));
        let mut whole = Fragment { w, axis: (first + last) / 2.0, ..Fragment::default() };
        let top = 8.0 + GAP;
        let height = placed.iter().map(|(fragment, _)| fragment.h).fold(0.0, f64::max);
        let bottom = top + height + GAP - 6.0;
        let text_width = width(label, SMALL_SIZE, true);
        let bar = (first - 24.0, last - first + 48.0);
        whole.shapes.push(Shape::Bar { x: bar.0, y: 0.0, w: bar.1 });
        // The label must not cross an arrow: it is placed between two branches or, if it does not fit there, after the last one.
        let fits = axes.windows(2).find(|pair| pair[1] - pair[0] >= text_width + 24.0).map(|pair| pair[0]);
        let label_at = fits.unwrap_or(last) + 12.0;
        whole.text(label_at, 21.0, Anchor::Start, "label", label);
        let mut any_open = false;
        for (fragment, x) in placed {
            let (axis, h, terminal) = (x + fragment.axis, fragment.h, fragment.terminal);
            whole.line(&[(axis, 6.0), (axis, top)], true);
            whole.insert(fragment, x, top);
            if !terminal {
                any_open = true;
                whole.line(&[(axis, top + h), (axis, bottom)], false);
            }
        }
        whole.shapes.push(Shape::Bar { x: bar.0, y: bottom, w: bar.1 });
        whole.h = bottom + 6.0;
        whole.terminal = !any_open;
        widen(whole, &[(bar.0, bar.0 + bar.1), (label_at, label_at + text_width)])
    }

    fn decision(&self, question: &str, branches: &[(String, Block)], reference: &Arc<str>) -> Fragment {
        let lines = wrap(question, LINE_SIZE, true, 170.0, 4);
        let box_width = lines.iter().map(|line| width(line, LINE_SIZE, true)).fold(70.0, f64::max) + 52.0;
        let box_height = lines.len() as f64 * LINE_HEIGHT + 20.0;
        let labels: Vec<Vec<String>> = branches.iter().map(|(label, _)| wrap(label, SMALL_SIZE, true, 130.0, 2)).collect();
        let label_height = labels.iter().map(|lines| lines.len() as f64 * 14.0).fold(14.0, f64::max) + 14.0;
        let fragments = branches.iter().zip(&labels).map(|((_, branch), label)| {
            let label_width = label.iter().map(|line| width(line, SMALL_SIZE, true)).fold(0.0, f64::max);
            let fragment = if branch.is_empty() { Fragment { w: 24.0, axis: 12.0, ..Fragment::default() } } else { self.block(branch) };
            // Space for the label to the right of the line.
            let w = fragment.w.max(fragment.axis + label_width + 12.0);
            Fragment { w, ..fragment }
        });
        let (placed, w) = Self::side_by_side(fragments.collect());
        let axes: Vec<f64> = placed.iter().map(|(fragment, x)| x + fragment.axis).collect();
        let (first, last) = (axes.first().copied().unwrap_or(0.0), axes.last().copied().unwrap_or(0.0));
        let axis = (first + last) / 2.0;
        let mut whole = Fragment { w, axis, ..Fragment::default() };
        let mark = self.progress.and_then(|progress| progress.mark(reference));
        let x = axis - box_width / 2.0;
        whole.shapes.push(Shape::Box {
            x,
            y: 0.0,
            w: box_width,
            h: box_height,
            style: Style::Question,
            reference: reference.clone(),
            mark,
            label: question.into(),
        });
        for (at, line) in lines.iter().enumerate() {
            whole.text(axis, 22.0 + at as f64 * LINE_HEIGHT, Anchor::Middle, "question", line.clone());
        }
        self.badge(&mut whole, reference, x + box_width - 10.0, 0.0);
        let rail = box_height + 14.0;
        let top = rail + label_height;
        whole.line(&[(axis, box_height), (axis, rail)], false);
        whole.line(&[(first, rail), (last, rail)], false);
        let height = placed.iter().map(|(fragment, _)| fragment.h).fold(0.0, f64::max);
        let open_count = placed.iter().filter(|(fragment, _)| !fragment.terminal).count();
        let bottom = top + height + 14.0;
        let mut open_axes: Vec<f64> = Vec::new();
        for ((fragment, x), label) in placed.into_iter().zip(labels) {
            let (at, h, terminal) = (x + fragment.axis, fragment.h, fragment.terminal);
            whole.line(&[(at, rail), (at, top)], h > 0.0);
            for (line, text) in label.into_iter().enumerate() {
                whole.text(at + 6.0, rail + 16.0 + line as f64 * 14.0, Anchor::Start, "label", text);
            }
            whole.insert(fragment, x, top);
            if !terminal {
                whole.line(&[(at, top + h), (at, bottom)], false);
                open_axes.push(at);
            }
        }
        whole.terminal = open_count == 0;
        whole.h = if whole.terminal { top + height } else { bottom };
        if !whole.terminal {
            let left = open_axes.iter().copied().fold(axis, f64::min);
            let right = open_axes.iter().copied().fold(axis, f64::max);
            whole.line(&[(left, bottom), (right, bottom)], false);
        }
        widen(whole, &[(x, x + box_width)])
    }

    /// The body with its error handler on the right; both merge below.
    fn try_block(&self, body: &Block, label: &str, handler: &Block) -> Fragment {
        let body = self.block(body);
        let lines = wrap(label, SMALL_SIZE, true, 150.0, 4);
        let w = lines.iter().map(|line| width(line, SMALL_SIZE, true)).fold(40.0, f64::max) + 22.0;
        let h = lines.len() as f64 * 14.0 + 10.0;
        let tag = self.text_box(lines, w, h, Style::ErrorLabel, "error-label", label);
        let tag_height = tag.h;
        let empty = handler.is_empty();
        let side = if empty { tag } else { self.error_path(tag, self.block(handler)) };
        // The error path starts near the top of the body, or in the middle of a low body.
        let y = (body.h / 2.0 - tag_height / 2.0).clamp(0.0, 24.0);
        let x = body.w + 40.0;
        let mut whole = Fragment { w: x + side.w, axis: body.axis, ..Fragment::default() };
        let tag_left = x + side.axis - w / 2.0;
        let start_y = y + tag_height / 2.0;
        whole.error_line(&[(body.w, start_y), (tag_left, start_y)], true);
        let (body_height, body_ends) = (body.h, body.terminal);
        let (side_axis, side_height) = (x + side.axis, side.h);
        let side_ends = side.terminal || empty;
        whole.insert(body, 0.0, 0.0);
        whole.insert(side, x, y);
        let bottom = if side_ends { body_height.max(y + side_height) } else { body_height.max(y + side_height) + 14.0 };
        if !side_ends {
            whole.error_line(&[(side_axis, y + side_height), (side_axis, bottom), (whole.axis, bottom)], body_ends);
        }
        if !body_ends {
            whole.line(&[(whole.axis, body_height), (whole.axis, bottom)], false);
        }
        whole.terminal = body_ends && side_ends;
        whole.h = bottom;
        whole
    }

    /// The label of the error path with the handler below it.
    fn error_path(&self, tag: Fragment, handler: Fragment) -> Fragment {
        let axis = tag.axis.max(handler.axis);
        let mut whole = Fragment {
            w: axis + (tag.w - tag.axis).max(handler.w - handler.axis),
            axis,
            terminal: handler.terminal,
            ..Fragment::default()
        };
        let (tag_x, handler_x, tag_height) = (axis - tag.axis, axis - handler.axis, tag.h);
        whole.h = tag_height + GAP + handler.h;
        whole.insert(tag, tag_x, 0.0);
        whole.error_line(&[(axis, tag_height), (axis, tag_height + GAP)], true);
        whole.insert(handler, handler_x, tag_height + GAP);
        whole
    }

    fn frame(&self, title: &str, only_if: Option<&str>, body: &Block, reference: &Arc<str>) -> Fragment {
        let inner = self.block(body);
        let content_width = inner.w.max(200.0);
        let title_lines = wrap(title, LINE_SIZE, true, content_width, 3);
        let condition = only_if.map(|text| wrap(text, SMALL_SIZE, false, content_width, 3)).unwrap_or_default();
        let head = title_lines.len() as f64 * LINE_HEIGHT + condition.len() as f64 * 14.0 + 12.0;
        let text_width =
            title_lines.iter().map(|line| width(line, LINE_SIZE, true)).chain(condition.iter().map(|line| width(line, SMALL_SIZE, false)));
        let text_width = text_width.fold(0.0, f64::max);
        let pad = 16.0;
        let w = (inner.w + 2.0 * pad).max(text_width + 2.0 * pad);
        let left = (w - inner.w) / 2.0;
        let top = head + 16.0;
        let mark = self.progress.and_then(|progress| progress.mark(reference));
        let mut whole = Fragment { w, h: top + inner.h + pad, axis: left + inner.axis, terminal: inner.terminal, shapes: Vec::new() };
        let label = only_if.map_or_else(|| title.to_owned(), |only_if| format!("{title}, {only_if}"));
        whole.shapes.push(Shape::Box { x: 0.0, y: 0.0, w, h: whole.h, style: Style::Frame, reference: reference.clone(), mark, label });
        let mut y = 17.0;
        for line in title_lines {
            whole.text(pad, y, Anchor::Start, "tab", line);
            y += LINE_HEIGHT;
        }
        for line in condition {
            whole.text(pad, y - 2.0, Anchor::Start, "small", line);
            y += 14.0;
        }
        // The line starts at the edge of the frame if it does not cross the title, else below the title.
        let from = if whole.axis > pad + text_width + 8.0 { 0.0 } else { head - 2.0 };
        whole.line(&[(whole.axis, from), (whole.axis, top)], true);
        let (axis, below) = (whole.axis, top + inner.h);
        if !inner.terminal {
            whole.line(&[(axis, below), (axis, below + pad)], false);
        }
        whole.insert(inner, left, top);
        self.badge(&mut whole, reference, w, 0.0);
        whole
    }
}

/// Widens the fragment to include horizontal spans that exceed it.
fn widen(fragment: Fragment, spans: &[(f64, f64)]) -> Fragment {
    let left = spans.iter().map(|(from, _)| *from).fold(0.0, f64::min);
    let right = spans.iter().map(|(_, to)| *to).fold(fragment.w, f64::max);
    let mut whole =
        Fragment { w: right - left, h: fragment.h, axis: fragment.axis - left, terminal: fragment.terminal, shapes: Vec::new() };
    whole.insert(fragment, -left, 0.0);
    whole
}
