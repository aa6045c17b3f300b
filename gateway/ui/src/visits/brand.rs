//! The organisation's colour on what visitors see. Any colour can be chosen, so text gets shades of it with enough contrast.
//!
//! The content security policy forbids styles in a page, so the colour arrives as a style sheet of its own.

use crate::Ui;
use axum::Router;
use axum::extract::Query;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use serde::Deserialize;
use std::fmt;

/// For text, by WCAG 2.2, 1.4.3.
const CONTRAST_MIN: f64 = 4.5;
const WHITE: Colour = Colour([0xff, 0xff, 0xff]);
const BLACK: Colour = Colour([0, 0, 0]);
/// Of `style.css`: the darkest ground of the light theme, and the lightest one of the dark theme.
const LIGHT_GROUND: Colour = Colour([0xf4, 0xf6, 0xf9]);
const DARK_GROUND: Colour = Colour([0x1f, 0x28, 0x35]);

pub fn routes() -> Router<Ui> {
    Router::new().route("/ui/brand.css", get(style_sheet))
}

/// Red, green and blue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Colour([u8; 3]);

impl Colour {
    /// `#rrggbb`
    pub fn parse(text: &str) -> Option<Self> {
        let mut channels = [0; 3];
        hex::decode_to_slice(text.strip_prefix('#')?, &mut channels).ok()?;
        Some(Self(channels))
    }

    /// For text on this colour. One of white and black always has enough contrast.
    pub fn ink(self) -> Self {
        if self.contrast(WHITE) >= CONTRAST_MIN { WHITE } else { BLACK }
    }

    /// The ground of a highlight, and the nearest shade of this colour that can be read on it and on `ground`.
    fn shades(self, ground: Self) -> (Self, Self) {
        let soft = ground.mix(self, 6);
        let is_readable = |shade: &Self| shade.contrast(ground).min(shade.contrast(soft)) >= CONTRAST_MIN;
        let accent = (0..100).map(|percent| self.mix(ground.ink(), percent)).find(is_readable);
        (soft, accent.unwrap_or(ground.ink()))
    }

    fn mix(self, other: Self, percent: u16) -> Self {
        let channel = |index: usize| (u16::from(self.0[index]) * (100 - percent) + u16::from(other.0[index]) * percent) / 100;
        Self([0, 1, 2].map(|index| u8::try_from(channel(index)).unwrap_or(u8::MAX)))
    }

    /// From 1 to 21, as WCAG defines it.
    fn contrast(self, other: Self) -> f64 {
        let ratio = (self.luminance() + 0.05) / (other.luminance() + 0.05);
        ratio.max(ratio.recip())
    }

    fn luminance(self) -> f64 {
        let linear = |share: f64| if share <= 0.04045 { share / 12.92 } else { ((share + 0.055) / 1.055).powf(2.4) };
        let [red, green, blue] = self.0.map(|channel| linear(f64::from(channel) / 255.0));
        0.2126 * red + 0.7152 * green + 0.0722 * blue
    }
}

impl fmt::Display for Colour {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "#{}", hex::encode(self.0))
    }
}

#[derive(Deserialize)]
struct StyleQuery {
    colour: String,
}

async fn style_sheet(Query(query): Query<StyleQuery>) -> Response {
    let Some(brand) = Colour::parse(&query.colour) else { return StatusCode::NOT_FOUND.into_response() };
    let (light_soft, light) = brand.shades(LIGHT_GROUND);
    let (dark_soft, dark) = brand.shades(DARK_GROUND);
    let ink = brand.ink();
    let accents = format!("--accent: light-dark({light}, {dark}); --accent-soft: light-dark({light_soft}, {dark_soft});");
    let rules = format!(".branded {{ --brand: {brand}; --on-brand: {ink}; {accents} }}\n");
    ([(header::CONTENT_TYPE, "text/css; charset=utf-8"), (header::CACHE_CONTROL, "max-age=3600")], rules).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_can_be_read_whatever_colour_is_chosen() {
        assert!((WHITE.contrast(BLACK) - 21.0).abs() < 0.001);
        let levels = [0, 0x33, 0x66, 0x77, 0x99, 0xcc, 0xff];
        for channels in levels.into_iter().flat_map(|red| levels.into_iter().flat_map(move |green| levels.map(|blue| [red, green, blue]))) {
            let brand = Colour(channels);
            assert!(brand.contrast(brand.ink()) >= CONTRAST_MIN, "{brand}");
            // With `--on-accent` and `--muted` of each theme.
            for (ground, on_accent, muted) in [(LIGHT_GROUND, "#ffffff", "#526075"), (DARK_GROUND, "#0f1a28", "#a3afc0")] {
                let (soft, accent) = brand.shades(ground);
                let [on_accent, muted] = [on_accent, muted].map(|text| Colour::parse(text).unwrap());
                for (text, behind) in [(accent, ground), (accent, soft), (on_accent, accent), (muted, soft)] {
                    assert!(text.contrast(behind) >= CONTRAST_MIN, "{brand}: {text} on {behind}");
                }
            }
        }
    }

    #[test]
    fn a_colour_with_enough_contrast_stays_as_it_is() {
        let green = Colour::parse("#0B6E4F").unwrap();
        assert_eq!(green.shades(LIGHT_GROUND).1.to_string(), "#0b6e4f");
        assert_eq!(["0b6e4f", "#0b6", "#0b6e4f}"].map(Colour::parse), [None; 3]);
    }
}
