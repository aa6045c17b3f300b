// The search of the pages against the table of names, and the reading of a scanner's keys. Neither needs a browser.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { search } from "../../gateway/ui/assets/elements/names.js";
import { americanCharacter } from "../../gateway/ui/assets/elements/scanner-keys.js";

const table = readFileSync(new URL("../../shared/src/names/table.txt", import.meta.url), "utf8").split("\n");
const rows = (...kinds) => table.filter((line) => kinds.includes(line.split(": ")[0])).map((line) => line.split(": ")[1].split(" | "));
const isLatin = (name) => /\p{Script=Latin}/u.test(name);

test("a page finds each spelling of a name in the same script, and no other person", () => {
  const pairs = rows("same", "found").flatMap(([first, ...others]) => others.flatMap((other) => [[first, other], [other, first]]));
  pairs.push(...rows("fits").flatMap(([first, ...others]) => others.map((other) => [other, first])));
  assert.ok(pairs.length > 100);
  assert.deepEqual(pairs.filter(([typed, name]) => isLatin(typed) === isLatin(name) && !search(typed)(name)), []);
  const people = rows("same", "fits", "found", "alike").map(([first]) => first);
  assert.deepEqual(people.filter((typed) => people.filter(search(typed)).length !== 1), []);
});

test("the keys of a scanner give the same characters with every layout of the computer", () => {
  const keys = [["KeyY", true], ["Comma", true], ["Digit2", false], ["Slash", false]];
  for (const layout of ["Y<2/", "Z;2-", "Y.é!", "НБ2."]) {
    assert.equal(keys.map(([code, shiftKey], at) => americanCharacter({ code, shiftKey, key: layout[at] })).join(""), "Y<2/");
  }
});
