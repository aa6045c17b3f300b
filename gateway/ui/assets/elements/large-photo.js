// A camera's photo is many times larger than the organisation's picture may be. A field with `data-shrinks-to` (bytes) makes it smaller.

// Pixels, from enough for a large tablet down to enough for a phone.
const WIDTHS = [1600, 1200, 900, 600];
const QUALITY = 0.8;

/**
 * @param {File} file
 * @param {number} sizeMax
 * @returns {Promise<File>}  the same file if it cannot be made small enough, so that the gateway says why
 */
async function shrink(file, sizeMax) {
  const photo = await createImageBitmap(file).catch(() => null);
  if (!photo) return file;
  for (const width of WIDTHS) {
    const scale = Math.min(1, width / photo.width);
    const canvas = new OffscreenCanvas(Math.ceil(photo.width * scale), Math.ceil(photo.height * scale));
    const pen = /** @type {OffscreenCanvasRenderingContext2D} */ (canvas.getContext("2d"));
    // JPEG has no transparency.
    pen.fillStyle = "white";
    pen.fillRect(0, 0, canvas.width, canvas.height);
    pen.imageSmoothingQuality = "high";
    pen.drawImage(photo, 0, 0, canvas.width, canvas.height);
    const content = await canvas.convertToBlob({ type: "image/jpeg", quality: QUALITY });
    if (content.size <= sizeMax) return new File([content], file.name, { type: content.type });
  }
  return file;
}

const field = /** @type {HTMLInputElement} */ (document.querySelector("input[data-shrinks-to]"));
const form = /** @type {HTMLFormElement} */ (field.form);

form.addEventListener("submit", async (event) => {
  const file = field.files?.[0];
  const sizeMax = Number(field.dataset.shrinksTo);
  if (!file || file.size <= sizeMax) return;
  event.preventDefault();
  const chosen = new DataTransfer();
  chosen.items.add(await shrink(file, sizeMax));
  field.files = chosen.files;
  form.submit();
});
