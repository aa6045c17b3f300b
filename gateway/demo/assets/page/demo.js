// Shows the state of the demo on its pages, and sends their buttons.

const POLL_INTERVAL = 700;
const TOAST_TIME = 5000;
const DOOR_STEPS = ["park", "enter", "room", "leave"];

/**
 * @typedef {{id: string, page: ?string, state: ?string, name: ?string, has_pass: boolean, has_id: boolean, is_admitted: boolean, has_space: boolean, opened: string[]}} Visit
 * @typedef {{is_running: boolean, is_cut_off: boolean, leads: boolean}} Building
 * @typedef {{buildings: Record<string, Building>, has_cloud: boolean, seats: Record<string, number>, control_plane: string, followed: ?Visit}} State
 */

let toastTimer = 0;

/** @param {string} selector */
const all = (selector) => /** @type {HTMLElement[]} */ ([...document.querySelectorAll(selector)]);

/**
 * Leaves an equal text alone, so that a screen reader does not repeat it.
 * @param {Element | null | undefined} element
 * @param {string} text
 */
function write(element, text) {
  if (element && element.textContent !== text) element.textContent = text;
}

/** @param {string} text */
function toast(text) {
  write(all(".toast")[0], text);
  clearTimeout(toastTimer);
  toastTimer = Number(setTimeout(() => write(all(".toast")[0], ""), TOAST_TIME));
}

/** @param {HTMLElement} button */
async function send(button) {
  if (button.ariaBusy) return;
  button.ariaBusy = "true";
  try {
    const response = await fetch(button.dataset.post ?? "", { method: "POST" });
    if (!response.ok) return toast(await response.text());
    toast(button.dataset.done ?? "");
  } catch {
    toast("The demo has ended. Start it again with “spalla demo”.");
  } finally {
    button.ariaBusy = null;
  }
}

/** @param {State} state */
function showNetwork({ buildings, has_cloud }) {
  for (const item of all("[data-building]")) {
    const { is_running, is_cut_off, leads } = buildings[item.dataset.building ?? ""] ?? {};
    item.classList.toggle("down", !is_running || is_cut_off);
    write(item.lastElementChild, !is_running ? "gateway dead" : is_cut_off ? "cut off, on its own" : leads ? "works, and leads" : "works");
  }
  for (const item of all("[data-cloud]")) {
    item.classList.toggle("down", !has_cloud);
    write(item.lastElementChild, has_cloud ? "connected" : "link cut");
  }
}

/**
 * The step that comes next, and what to say about it.
 * @param {?Visit} visit
 * @returns {[string, string]}
 */
function nextStep(visit) {
  if (!visit) return ["invite", "Rita invites a visitor for Anna. Each of the three screens is the real product, with its own login."];
  const { state, name } = visit;
  if (!state) return ["", "The gateway of the headquarters does not answer. Repair everything, and the visit goes on where it was."];
  if (state === "away") return ["invite", `${name} has left, and may come back today. Sign the visitor out at the desk to end the visit.`];
  if (!["expected", "waiting", "inside"].includes(state)) return ["invite", "This visit is over. Invite another visitor, and break something halfway."];
  const done = doneSteps(visit);
  if (!done.scan) return ["scan", `${name} has the invitation, and arrives. Try cutting off the headquarters first: the visit goes on.`];
  if (!done.answer || !visit.has_pass) return ["answer", `${name} is waiting. Answer on Anna’s phone.`];
  if (done.room) return ["leave", "The meeting is over. The turnstile records the exit."];
  if (done.enter) return ["room", `${name} is through the turnstile. The same pass opens the meeting room.`];
  if (done.park) return ["enter", "The car is parked. Show the pass at the turnstile."];
  if (!visit.has_space) return ["enter", "The car park is full, so the pass does not open its barrier. Show it at the turnstile."];
  return ["park", `${name} has a pass. Show it at the barrier of the car park.`];
}

/**
 * As the gateway has recorded them: a door that refuses the pass is not done.
 * @param {?Visit} visit
 * @returns {Record<string, boolean>}
 */
function doneSteps(visit) {
  if (!visit) return {};
  const [park, enter, room] = ["car-park", "entrance", "room"].map((place) => visit.opened.includes(place));
  const leave = visit.state === "gone" || visit.state === "away";
  return { invite: true, scan: visit.has_id, answer: visit.is_admitted, park: Boolean(park), enter: Boolean(enter), room: Boolean(room), leave };
}

/** @param {State} state */
function showStory({ followed: visit, seats }) {
  const [next, sentence] = nextStep(visit);
  write(all(".next")[0], sentence);
  const done = doneSteps(visit);
  for (const button of all("[data-step]")) {
    const step = button.dataset.step ?? "";
    const isAtDoor = DOOR_STEPS.includes(step);
    button.classList.toggle("current", step === next);
    button.classList.toggle("done", Boolean(done[step]) && step !== next);
    // A pass can be tried at any door, also at the wrong time.
    button.toggleAttribute("disabled", step === "answer" || !(step === next || step === "invite" || (isAtDoor && visit?.has_pass)));
  }
  /** @type {Record<string, ?string | undefined>} */
  const paths = { rita: visit ? `/visits/${visit.id}` : "/visits", anna: visit && next === "answer" ? `/visits/${visit.id}` : "/visits" };
  // As a visitor looks at the phone again when something has happened.
  paths.visitor = visit?.page && `${visit.page}?step=${next}`;
  for (const frame of all("[data-seat]")) {
    const seat = frame.dataset.seat ?? "";
    const address = `http://localhost:${seats[seat]}${paths[seat]}`;
    frame.hidden = !paths[seat];
    if (paths[seat] && frame.getAttribute("src") !== address) frame.setAttribute("src", address);
  }
}

async function poll() {
  try {
    /** @type {State} */
    const state = await (await fetch("/state")).json();
    showNetwork(state);
    all("[data-control-plane]").forEach((link) => link.setAttribute("href", state.control_plane));
    if (all(".story").length > 0) showStory(state);
  } catch {
    toast("The demo has ended. Start it again with “spalla demo”.");
  }
  setTimeout(poll, POLL_INTERVAL);
}

all("[data-post]").forEach((button) => button.addEventListener("click", () => send(button)));
poll();
