// A photo, a signature or a file in a form. It is uploaded at once, and the hidden input gets the value that names it.

// As `FILE_LEN_MAX` of the gateway.
const SIZE_MAX = 4 * 1024 * 1024;
// Pixels of the longer side of a photo: enough to read the number on a seal.
const SIDE_MAX = 1600;
const PHOTO_QUALITY = 0.8;
// Strokes or keys within this time are one upload.
const PAUSE = 600;
// Pixels of the canvas. A touch while scrolling is no signature.
const INK_MIN = 60;
const INK = "#152033";

class AttachmentField extends HTMLElement {
  // Counts the changes, so that the response to an earlier one is ignored.
  change = 0;
  ink = 0;
  /** @type {Promise<void> | null} */
  pending = null;

  connectedCallback() {
    this.listening = new AbortController();
    const options = { signal: this.listening.signal };
    if (this.dataset.kind === "signature") this.listenForStrokes(options);
    else this.entry.addEventListener("change", () => this.takeFile(), options);
    this.button.addEventListener("click", () => this.clear(), options);
    // Its row was emptied.
    this.addEventListener("clear", () => this.clear(), options);
    // A form that is sent meanwhile waits for the upload.
    this.entry.form?.addEventListener("submit", (event) => this.delay(event), { ...options, capture: true });
    if (this.stored.value) this.demand();
    else this.clear();
  }

  disconnectedCallback() {
    this.listening?.abort();
  }

  get stored() {
    return /** @type {HTMLInputElement} */ (this.querySelector("input[type=hidden]"));
  }

  get entry() {
    return /** @type {HTMLInputElement} */ (this.querySelector("input:not([type=hidden])"));
  }

  get canvas() {
    return /** @type {HTMLCanvasElement} */ (this.querySelector("canvas"));
  }

  get pen() {
    return /** @type {CanvasRenderingContext2D} */ (this.canvas.getContext("2d"));
  }

  get button() {
    return /** @type {HTMLButtonElement} */ (this.querySelector("button"));
  }

  clear() {
    this.change += 1;
    this.pending = null;
    this.stored.value = this.entry.value = "";
    this.wipe();
    this.canvas.hidden = this.dataset.kind !== "signature";
    this.button.hidden = true;
    this.report("");
  }

  wipe() {
    this.ink = 0;
    this.pen.fillStyle = "white";
    this.pen.fillRect(0, 0, this.canvas.width, this.canvas.height);
  }

  /**
   * @param {string} text
   * @param {boolean} [isProblem] The form cannot be sent until the file is removed or replaced.
   */
  report(text, isProblem = false) {
    const status = /** @type {HTMLElement} */ (this.querySelector("[role=status]"));
    status.textContent = text;
    status.classList.toggle("why", isProblem);
    if (isProblem) this.entry.setCustomValidity(text);
    else this.demand();
  }

  demand() {
    this.entry.setCustomValidity(this.stored.value || this.pending ? "" : (this.dataset.required ?? ""));
  }

  /** @param {SubmitEvent} event */
  async delay(event) {
    if (!this.pending) return;
    event.preventDefault();
    event.stopImmediatePropagation();
    await this.pending;
    this.entry.form?.requestSubmit(event.submitter);
  }

  takeFile() {
    const file = this.entry.files?.[0];
    if (!file) return;
    if (this.dataset.kind === "photo") this.upload(() => this.shrink(file), `${file.name.replace(/\.[^.]*$/, "")}.jpg`, 0);
    else this.upload(async () => file, file.name, 0);
  }

  /**
   * Drawing it anew also drops the position and the other data that a camera adds.
   * @param {File} file
   * @returns {Promise<Blob | null>}
   */
  async shrink(file) {
    const picture = await createImageBitmap(file).catch(() => null);
    this.canvas.hidden = !picture;
    if (!picture) return null;
    const scale = Math.min(1, SIDE_MAX / Math.max(picture.width, picture.height));
    this.canvas.width = Math.max(1, Math.round(picture.width * scale));
    this.canvas.height = Math.max(1, Math.round(picture.height * scale));
    this.wipe();
    this.pen.drawImage(picture, 0, 0, this.canvas.width, this.canvas.height);
    return this.picture("image/jpeg");
  }

  /**
   * @param {string} type
   * @returns {Promise<Blob | null>}
   */
  picture(type) {
    return new Promise((resolve) => this.canvas.toBlob(resolve, type, PHOTO_QUALITY));
  }

  /** @param {AddEventListenerOptions} options */
  listenForStrokes(options) {
    const { canvas, pen } = this;
    /** @type {[number, number] | null} */
    let last = null;
    /** @type {(event: PointerEvent) => [number, number]} */
    const point = ({ offsetX, offsetY }) => [(offsetX * canvas.width) / canvas.clientWidth, (offsetY * canvas.height) / canvas.clientHeight];
    const save = () => this.upload(() => this.picture("image/png"), "signature.png", PAUSE);
    const begin = (/** @type {PointerEvent} */ event) => {
      if (this.entry.value) this.clear();
      canvas.setPointerCapture(event.pointerId);
      last = point(event);
    };
    const draw = (/** @type {PointerEvent} */ event) => {
      if (!last) return;
      const next = point(event);
      Object.assign(pen, { strokeStyle: INK, lineWidth: 5, lineCap: "round" });
      pen.beginPath();
      pen.moveTo(...last);
      pen.lineTo(...next);
      pen.stroke();
      this.ink += Math.hypot(next[0] - last[0], next[1] - last[1]);
      last = next;
    };
    const end = () => {
      if (last && this.ink >= INK_MIN) save();
      last = null;
    };
    // For whoever cannot draw.
    const write = () => {
      if (!this.entry.value) return this.clear();
      if (!this.entry.value.trim()) return;
      this.wipe();
      Object.assign(pen, { fillStyle: INK, font: "italic 72px serif", textBaseline: "middle" });
      pen.fillText(this.entry.value, 30, canvas.height / 2, canvas.width - 60);
      save();
    };
    canvas.addEventListener("pointerdown", begin, options);
    canvas.addEventListener("pointermove", draw, options);
    canvas.addEventListener("pointerup", end, options);
    canvas.addEventListener("pointercancel", end, options);
    // In a row, the label around it would open the keyboard.
    canvas.addEventListener("click", (event) => event.preventDefault(), options);
    this.entry.addEventListener("input", write, options);
  }

  /**
   * @param {() => Promise<Blob | null>} read
   * @param {string} name
   * @param {number} pause
   */
  upload(read, name, pause) {
    const change = ++this.change;
    const run = async () => {
      await new Promise((resolve) => setTimeout(resolve, pause));
      if (change !== this.change) return;
      const { value, problem } = await this.send(await read(), name);
      if (change !== this.change) return;
      this.pending = null;
      this.stored.value = value ?? "";
      this.report(problem ?? this.dataset.saved ?? "", !value);
    };
    this.stored.value = "";
    this.button.hidden = false;
    this.pending = run();
    this.report(this.dataset.busy ?? "");
  }

  /**
   * @param {Blob | null} content
   * @param {string} name
   * @returns {Promise<{ value?: string, problem?: string }>}
   */
  async send(content, name) {
    if (!content) return { problem: this.dataset.noPicture };
    if (content.size > SIZE_MAX) return { problem: this.dataset.tooLarge };
    const link = /^\/a\/[^/]+/.exec(location.pathname)?.[0] ?? "";
    try {
      const response = await fetch(`${link}/attachments?${new URLSearchParams({ name })}`, { method: "PUT", body: content });
      const answer = await response.json();
      return response.ok ? { value: JSON.stringify(answer) } : { problem: answer.problem ?? this.dataset.failed };
    } catch {
      return { problem: this.dataset.failed };
    }
  }
}

customElements.define("attachment-field", AttachmentField);
