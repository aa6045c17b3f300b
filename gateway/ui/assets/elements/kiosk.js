// The tablet at an entrance.

const FIRST_PAGE = "/kiosk";
const CHECK_INTERVAL = 2000;
// Checks without an answer, after which visitors are sent to reception.
const MISSED_MAX = 3;
// Keys within this time are one request.
const TYPING_PAUSE = 150;
const PHOTO_QUALITY = 0.8;

/**
 * @template {Element} T
 * @param {Element} parent
 * @param {string} selector
 * @param {new () => T} kind
 * @returns {T}
 */
function part(parent, selector, kind) {
  const found = parent.querySelector(selector);
  if (!(found instanceof kind)) throw new Error(`the page has no ${selector}`);
  return found;
}

// Follows the building: a fire or a lockdown replaces whatever is on the screen.
class KioskScreen extends HTMLElement {
  missed = 0;

  connectedCallback() {
    this.timer = setInterval(() => this.check(), CHECK_INTERVAL);
    // Browsers keep the screen on only for pages with HTTPS.
    navigator.wakeLock?.request().catch(() => {});
  }

  disconnectedCallback() {
    clearInterval(this.timer);
  }

  async check() {
    const pause = await this.readPause();
    this.missed = pause === null ? this.missed + 1 : 0;
    part(this, "[data-unreachable]", HTMLElement).hidden = this.missed < MISSED_MAX || Boolean(this.dataset.pause);
    if (pause === null || pause === this.dataset.pause) return;
    clearInterval(this.timer);
    location.replace(FIRST_PAGE);
  }

  /** @returns {Promise<string | null>} empty without a pause, and null without an answer */
  async readPause() {
    try {
      const response = await fetch("/api/v1/kiosk", { signal: AbortSignal.timeout(2 * CHECK_INTERVAL) });
      if (!response.ok) return null;
      // As `data-pause` in parts/kiosk.html.
      const { pause, guidance } = (await response.json()).data;
      return guidance ? `${pause ?? "lockdown"} ${guidance.kind} ${guidance.since} ${guidance.is_drill ? "drill" : "real"}` : (pause ?? "");
    } catch {
      return null;
    }
  }
}

// Returns to the first page when nobody has used the tablet for `data-seconds`, so that the next visitor sees nothing of the last one.
class KioskReset extends HTMLElement {
  connectedCallback() {
    this.listening = new AbortController();
    const restart = () => {
      clearTimeout(this.timer);
      this.timer = setTimeout(() => location.replace(FIRST_PAGE), Number(this.dataset.seconds) * 1000);
    };
    for (const kind of ["pointerdown", "keydown", "scroll"]) document.addEventListener(kind, restart, { capture: true, signal: this.listening.signal });
    if (!("afterUse" in this.dataset)) restart();
  }

  disconnectedCallback() {
    this.listening?.abort();
    clearTimeout(this.timer);
  }
}

// Suggests hosts as buttons while the visitor types.
class KioskHosts extends HTMLElement {
  connectedCallback() {
    const field = part(this, "[name=host]", HTMLInputElement);
    field.addEventListener("input", () => {
      part(this, "[name=host_key]", HTMLInputElement).value = "";
      clearTimeout(this.timer);
      this.timer = setTimeout(() => this.suggest(field), TYPING_PAUSE);
    });
  }

  /**
   * @param {HTMLInputElement} field
   * @returns {Promise<void>}
   */
  async suggest(field) {
    const search = field.value;
    const response = await fetch(`/api/v1/kiosk/hosts?${new URLSearchParams({ search })}`).catch(() => null);
    /** @type {{ name: string, department: string | null, key: string }[]} */
    const hosts = response?.ok ? (await response.json()).data : [];
    if (field.value !== search) return;
    const list = part(this, "[role=group]", HTMLElement);
    const buttons = hosts.map(({ name, department, key }) => {
      const button = Object.assign(document.createElement("button"), { type: "button", textContent: department ? `${name} · ${department}` : name });
      button.addEventListener("click", () => {
        field.value = name;
        part(this, "[name=host_key]", HTMLInputElement).value = key;
        list.replaceChildren();
      });
      return button;
    });
    list.replaceChildren(...buttons);
  }
}

// Takes a square photo with the front camera. Nothing leaves the tablet until the visitor accepts it.
class KioskPhoto extends HTMLElement {
  async connectedCallback() {
    const video = part(this, "video", HTMLVideoElement);
    part(this, "[data-take]", HTMLElement).addEventListener("click", () => this.take(video));
    part(this, "[data-again]", HTMLElement).addEventListener("click", () => this.show(false));
    try {
      this.camera = await navigator.mediaDevices.getUserMedia({ video: { facingMode: "user" } });
      video.srcObject = this.camera;
      await video.play();
      this.show(false);
    } catch {
      part(this, "[data-failed]", HTMLElement).hidden = false;
    }
  }

  disconnectedCallback() {
    this.camera?.getTracks().forEach((track) => track.stop());
  }

  /**
   * @param {HTMLVideoElement} video
   * @returns {void}
   */
  take(video) {
    const canvas = part(this, "canvas", HTMLCanvasElement);
    const side = Math.min(video.videoWidth, video.videoHeight);
    canvas.getContext("2d")?.drawImage(video, (video.videoWidth - side) / 2, (video.videoHeight - side) / 2, side, side, 0, 0, canvas.width, canvas.height);
    part(this, "[name=picture]", HTMLInputElement).value = canvas.toDataURL("image/jpeg", PHOTO_QUALITY);
    this.show(true);
  }

  /**
   * @param {boolean} isTaken
   * @returns {void}
   */
  show(isTaken) {
    for (const selector of ["video", "[data-take]"]) part(this, selector, HTMLElement).hidden = isTaken;
    for (const selector of ["canvas", "[data-use]", "[data-again]"]) part(this, selector, HTMLElement).hidden = !isTaken;
  }
}

customElements.define("kiosk-screen", KioskScreen);
customElements.define("kiosk-reset", KioskReset);
customElements.define("kiosk-hosts", KioskHosts);
customElements.define("kiosk-photo", KioskPhoto);

// A page that the browser has kept for “Back” may be that of the previous visitor.
addEventListener("pageshow", ({ persisted }) => {
  if (!persisted) return;
  document.body.replaceChildren();
  location.replace(FIRST_PAGE);
});
