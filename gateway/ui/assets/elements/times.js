// Dates and hours as the reader writes them. `Calendar` in times.rs does the same for what the gateway writes.

/** @typedef {number | string} Instant  Milliseconds since 1970, or RFC 3339. */

// English without a region has 24 hours, as on the gateway.
const { locale = "en" } = document.documentElement.dataset;
const LOCALE = locale === "en" ? "en-GB" : locale;

/**
 * @param {Instant} at
 * @param {Intl.DateTimeFormatOptions} options
 */
function write(at, options) {
  return new Date(at).toLocaleString(LOCALE, options).replace(/\s([AP])\.?M\.?/i, (_, half) => ` ${half.toLowerCase()}m`);
}

/**
 * `14:30` or `2:30 pm`.
 * @param {Instant} at
 * @param {string | undefined} timeZone  that of the building
 * @param {"short" | "medium"} timeStyle  `medium` has seconds
 */
export function clockTime(at, timeZone, timeStyle = "short") {
  return write(at, { timeZone, timeStyle });
}

/**
 * `4 Jan 2027, 14:30` or `Jan 4, 2027, 2:30 pm`.
 * @param {Instant} at
 * @param {string | undefined} timeZone  that of the building
 */
export function dateAndTime(at, timeZone) {
  return `${write(at, { timeZone, day: "numeric", month: "short", year: "numeric" })}, ${clockTime(at, timeZone)}`;
}
