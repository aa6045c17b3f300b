// Makes an alarm that waits for this person interrupt them: with a sound, a vibration, the title of the tab, and a notification.
// So does the start of an evacuation, once: a building raises no alarm if the fire is elsewhere, or if its site group has no leader.

const SOUND_INTERVAL = 5000;
// Hertz, each for one beat.
const TONES = [880, 660, 880, 660];
const BEAT_S = 0.18;
// A bar that appears covers the top of the page until the pointer has rested this long, so that nothing moves below a finger.
const REST_TIME = 3000;

const notice = document.getElementById("alarm-notice");
const emergency = document.getElementById("emergency");
const { classList } = document.documentElement;
// Phones and tablets show only the notifications of a service worker.
const canNotify = isSecureContext && "Notification" in window && !/Android|Mobile/.test(navigator.userAgent);
const title = document.title;
/** @type {AudioContext | undefined} */
let audio;
/** @type {ReturnType<typeof setInterval> | undefined} */
let repetition;
/** @type {ReturnType<typeof setTimeout> | undefined} */
let rest;
/** The alarm that sounds, with the number of its repetitions. */
let sounding = "";
/** @type {Notification | undefined} */
let notification;
let hadBar = Boolean(notice?.firstElementChild);
let evacuated = evacuatedSites();
/** The tone for an evacuation waits until the browser allows it. */
let isToneDue = false;

// Browsers allow sound only after somebody has used the page. Until then, the bar shows a button.
function sound() {
  if (!audio) {
    audio = new AudioContext();
    audio.addEventListener("statechange", () => (sounding || isToneDue) && sound());
  }
  classList.toggle("is-silent", audio.state !== "running");
  if (audio.state !== "running") return;
  isToneDue = false;
  const [tone, volume, start] = [audio.createOscillator(), audio.createGain(), audio.currentTime];
  TONES.forEach((hertz, beat) => tone.frequency.setValueAtTime(hertz, start + beat * BEAT_S));
  tone.type = "triangle";
  volume.gain.value = 0.3;
  tone.connect(volume).connect(audio.destination);
  tone.start(start);
  tone.stop(start + TONES.length * BEAT_S);
  if (navigator.userActivation?.hasBeenActive) navigator.vibrate?.([200, 100, 200]);
}

/**
 * @param {HTMLElement} source
 * @param {Element | null} text
 * @param {string} tag With the same tag, several tabs show one notification.
 */
function notify(source, text, tag) {
  if (!canNotify || Notification.permission !== "granted" || document.hasFocus()) return;
  notification = new Notification(source.dataset.title ?? title, { body: text?.textContent ?? "", tag, requireInteraction: true });
  notification.addEventListener("click", () => window.focus());
}

function offerNotifications() {
  document.getElementById("allow-notifications")?.toggleAttribute("hidden", !canNotify || Notification.permission !== "default");
}

function waitForRest() {
  clearTimeout(rest);
  rest = setTimeout(() => classList.remove("bar-floats"), REST_TIME);
}

function showTitle() {
  const cause = (sounding ? notice?.firstElementChild : emergency)?.getAttribute("data-title");
  document.title = cause ? `⚠ ${cause} – ${title}` : title;
}

/** @returns {string[]} */
function evacuatedSites() {
  return emergency?.dataset.evacuated?.split(" ") ?? [];
}

function updateEvacuations() {
  const begun = evacuatedSites().filter((site) => !evacuated.includes(site));
  evacuated = evacuatedSites();
  showTitle();
  isToneDue &&= evacuated.length > 0;
  if (!emergency || sounding) return;
  if (begun.length > 0 || evacuated.length === 0) notification?.close();
  if (begun.length === 0) return;
  isToneDue = true;
  sound();
  notify(emergency, null, begun.join(" "));
}

function update() {
  const bar = /** @type {HTMLElement | null | undefined} */ (notice?.firstElementChild);
  if (bar && !hadBar) {
    classList.add("bar-floats");
    waitForRest();
  }
  hadBar = Boolean(bar);
  const alarm = bar?.dataset.alarm ?? "";
  if (alarm === sounding) return;
  const isOlder = Number(alarm) < Number(sounding);
  sounding = alarm;
  showTitle();
  clearInterval(repetition);
  notification?.close();
  const isOnce = bar?.dataset.once !== undefined;
  if (!bar || !alarm || (isOnce && isOlder)) return;
  sound();
  if (!isOnce) repetition = setInterval(sound, SOUND_INTERVAL);
  notify(bar, bar.querySelector("p > span") ?? bar.querySelector("p"), alarm);
}

if (notice) {
  new MutationObserver(update).observe(notice, { childList: true, subtree: true, attributeFilter: ["data-alarm"] });
  if (emergency) new MutationObserver(updateEvacuations).observe(emergency, { attributeFilter: ["data-evacuated"] });
  for (const kind of ["click", "keydown"]) document.addEventListener(kind, () => audio?.state === "suspended" && audio.resume());
  for (const kind of ["pointerdown", "pointermove"]) document.addEventListener(kind, () => classList.contains("bar-floats") && waitForRest());
  for (const kind of ["focus", "pagehide"]) window.addEventListener(kind, () => notification?.close());
  document.getElementById("allow-notifications")?.addEventListener("click", () => Notification.requestPermission().then(offerNotifications));
  offerNotifications();
  update();
  showTitle();
}
