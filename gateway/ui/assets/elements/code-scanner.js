// Checks codes from the camera, and from a USB scanner that acts as a keyboard. The page is not loaded again in between, so the next code can
// follow at once.

import { americanCharacter, isWriting } from "./scanner-keys.js";

const INTERVAL = 200;
// The code that was just checked may still be in front of the camera.
const SAME_CODE_TIME = 8000;
// Tab ends a code if it follows the last character this quickly, as from a scanner, or if the text is longer than people type.
const SCANNER_PAUSE_MAX = 50;
const TYPED_LEN_MAX = 20;
// The characters of Base45, which all codes consist of.
const CODE = /^[A-Z\d $%*+\-./:]+$/i;

class CodeScanner extends HTMLElement {
  connectedCallback() {
    this.video = this.querySelector("video");
    this.button = this.querySelector("[data-camera]");
    this.form = this.querySelector("form");
    this.field = this.form.code;
    // Browsers offer the camera only to pages with HTTPS.
    this.button.hidden = !navigator.mediaDevices;
    this.button.addEventListener("click", () => this.start());
    this.form.addEventListener("submit", (event) => this.check(event));
    this.american = "";
    this.keys = (event) => this.key(event);
    document.addEventListener("keydown", this.keys);
    // The keyboard of a phone would cover the camera.
    if (matchMedia("(pointer: coarse)").matches) this.field.blur();
  }

  disconnectedCallback() {
    clearInterval(this.timer);
    document.removeEventListener("keydown", this.keys);
    this.video.srcObject?.getTracks().forEach((track) => track.stop());
  }

  key(event) {
    const isInField = event.target === this.field;
    const isAfterCode = isInField && event.timeStamp - this.typedAt < SCANNER_PAUSE_MAX;
    // Scanners send a line feed as Ctrl+J, which opens the downloads of the browser.
    const isLineEnd = event.key === "Enter" || (event.ctrlKey && (["j", "m"].includes(event.key.toLowerCase()) || /^Key[JM]$/.test(event.code)));
    const isTabEnd = event.key === "Tab" && !event.shiftKey && (isAfterCode || this.field.value.length > TYPED_LEN_MAX);
    if (isInField && (isLineEnd || isTabEnd)) {
      event.preventDefault();
      // The scanner is set to an American keyboard, and the computer is not.
      if (!CODE.test(this.field.value) && CODE.test(this.american) && this.american.length >= this.field.value.length) this.field.value = this.american;
      // The second half of CR LF finds the field empty.
      if (this.field.value.trim()) this.form.requestSubmit();
    } else if (isWriting(event) && !event.ctrlKey && !event.metaKey && (isInField || event.key !== " ")) {
      // Wherever somebody has clicked since the last code.
      this.field.focus();
      this.american = (this.field.value ? this.american : "") + americanCharacter(event);
      this.typedAt = event.timeStamp;
    }
  }

  async check(event) {
    const result = document.getElementById("scan-result");
    // At the tablet, a code leads to another page.
    if (!result) return;
    event.preventDefault();
    const code = this.field.value;
    const body = new URLSearchParams({ code });
    this.field.value = "";
    // The verdict about the previous person must not be taken for this one's.
    result.replaceChildren();
    this.latest = body;
    const text = await fetch(this.form.action, { method: "POST", body }).then((response) => response.text()).catch(() => "");
    if (this.latest !== body) return;
    const found = new DOMParser().parseFromString(text, "text/html").getElementById("scan-result");
    if (found?.children.length) return result.replaceChildren(...found.children);
    // As a page, which shows the error or leads to the login.
    this.field.value = code;
    this.form.submit();
  }

  async start() {
    try {
      this.video.srcObject = await navigator.mediaDevices.getUserMedia({ video: { facingMode: this.dataset.facing ?? "environment" } });
      await this.video.play();
      this.detector = await createDetector();
    } catch (error) {
      const problem = this.querySelector("[data-problem]");
      problem.textContent = this.dataset.refused;
      problem.hidden = false;
      console.warn("no camera:", error.message);
      return;
    }
    this.video.hidden = false;
    this.button.hidden = true;
    this.timer = setInterval(() => this.read(), INTERVAL);
  }

  async read() {
    if (this.reading || document.hidden) return;
    this.reading = true;
    const found = await this.detector.detect(this.video).catch(() => []);
    this.reading = false;
    const code = found[0]?.rawValue;
    if (!code || (code === this.last?.code && Date.now() - this.last.at < SAME_CODE_TIME)) return;
    this.last = { code, at: Date.now() };
    this.field.value = code;
    this.form.requestSubmit();
  }
}

// The detector of the browser, or the one of the package `qr` where it is missing or cannot read QR codes.
async function createDetector() {
  const formats = await globalThis.BarcodeDetector?.getSupportedFormats().catch(() => []);
  const { BarcodeDetector } = formats?.includes("qr_code") ? globalThis : await import("/ui/vendor/qr/decode.js");
  return new BarcodeDetector({ formats: ["qr_code"] });
}

customElements.define("code-scanner", CodeScanner);
