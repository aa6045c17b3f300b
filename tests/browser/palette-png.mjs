// Encodes a screenshot with a palette, which makes its file less than half as large. pngjs reads such files, but cannot write them.

import { deflateSync } from "node:zlib";
import { PNG } from "pngjs";
import Crc from "pngjs/lib/crc.js";

const PALETTE_LEN_MAX = 256;
const SIGNATURE_LEN = 8;
const BIT_DEPTH = 8;
const COLOUR_TYPE_PALETTE = 3;
const TRANSPARENT = PALETTE_LEN_MAX - 1;
const BLEND_OVER = 1;

// Takes and returns a PNG file without transparency.
export function withPalette(file) {
  const { width, height, pixels } = read(file);
  const { palette, indices } = choosePalette([pixels], PALETTE_LEN_MAX);
  const content = compress(pixels.map((colour) => indices.get(colour)), width);
  return Buffer.concat([begin(file, width, height, palette), chunk("IDAT", content), chunk("IEND", Buffer.alloc(0))]);
}

/**
 * An animated PNG that repeats for ever. Each frame stores only the pixels that differ from the one before.
 * @param {{file: Buffer, seconds: number}[]} frames PNG files of one size.
 */
export function animate(frames) {
  const pictures = frames.map(({ file }) => read(file));
  const { width, height } = pictures[0];
  const { palette, indices } = choosePalette(pictures.map(({ pixels }) => pixels), TRANSPARENT);
  while (palette.length < PALETTE_LEN_MAX) palette.push([0, 0, 0]);
  const chunks = [
    begin(frames[0].file, width, height, palette),
    chunk("tRNS", Buffer.alloc(PALETTE_LEN_MAX, 0xff).fill(0, TRANSPARENT)),
    chunk("acTL", Buffer.concat([int32(frames.length), int32(0)])),
  ];
  let sequence = 0;
  pictures.forEach(({ pixels }, number) => {
    const before = pictures[number - 1]?.pixels;
    const content = compress(pixels.map((colour, at) => (before?.[at] === colour ? TRANSPARENT : indices.get(colour))), width);
    // The delay is a fraction of two numbers with 16 bits: tenths of a second.
    const timing = Buffer.from([0, Math.round(frames[number].seconds * 10), 0, 10, 0, BLEND_OVER]);
    chunks.push(chunk("fcTL", Buffer.concat([...[sequence++, width, height, 0, 0].map(int32), timing])));
    chunks.push(before ? chunk("fdAT", Buffer.concat([int32(sequence++), content])) : chunk("IDAT", content));
  });
  return Buffer.concat([...chunks, chunk("IEND", Buffer.alloc(0))]);
}

function read(file) {
  const { width, height, data } = PNG.sync.read(file);
  return { width, height, pixels: Array.from({ length: width * height }, (_, at) => data.readUIntBE(at * 4, 3)) };
}

// The most frequent colours are kept; the others, at edges, become the nearest of them.
function choosePalette(pictures, length) {
  const counts = new Map();
  for (const pixels of pictures) for (const colour of pixels) counts.set(colour, (counts.get(colour) ?? 0) + 1);
  const colours = [...counts.keys()].sort((one, other) => counts.get(other) - counts.get(one));
  const palette = colours.slice(0, length).map(channels);
  return { palette, indices: new Map(colours.map((colour) => [colour, nearest(palette, channels(colour))])) };
}

function begin(file, width, height, palette) {
  const header = Buffer.concat([int32(width), int32(height), Buffer.from([BIT_DEPTH, COLOUR_TYPE_PALETTE, 0, 0, 0])]);
  return Buffer.concat([file.subarray(0, SIGNATURE_LEN), chunk("IHDR", header), chunk("PLTE", Buffer.from(palette.flat()))]);
}

function compress(indices, width) {
  // Each row starts with a byte for its filter: 0 is none.
  const rows = Buffer.alloc(indices.length + indices.length / width);
  indices.forEach((index, at) => (rows[at + Math.floor(at / width) + 1] = index));
  return deflateSync(rows, { level: 9 });
}

function channels(colour) {
  return [colour >> 16, (colour >> 8) & 0xff, colour & 0xff];
}

function nearest(palette, colour) {
  const distances = palette.map((entry) => Math.hypot(...entry.map((value, channel) => value - colour[channel])));
  return distances.indexOf(Math.min(...distances));
}

function chunk(type, content) {
  const body = Buffer.concat([Buffer.from(type), content]);
  return Buffer.concat([int32(content.length), body, int32(Crc.crc32(body))]);
}

function int32(number) {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(number);
  return bytes;
}
