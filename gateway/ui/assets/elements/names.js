// Finds a name as the gateway does (shared/src/names/search.rs), whatever its order, blanks and marks. It cannot transliterate.

// Letters from which a word is also found in the middle of another.
const INNER_LENGTH_MIN = 4;
const IGNORED = /['`´‘’ʻʼ\u0640]|\p{Default_Ignorable_Code_Point}/gu;
const MARKS = /[\u0300-\u036f]|[\u0591-\u05c7]|[\u064b-\u065f]|\u0670/g;
const SEPARATORS = /[\p{P}\p{Z}\p{Cc}$+<=>^|~]/gu;
const WITHOUT_BLANKS = /[々\u3040-\u9fff\uac00-\ud7af\uf900-\ufaff\u{20000}-\u{3ffff}]/gu;
const KATAKANA_OFFSET = 0x60;
/** @type {Record<string, string>} */
const SPELLED_OUT = { ä: "ae", ö: "oe", ø: "oe", ü: "ue", å: "aa" };
/** @type {Record<string, string>} */
const PLAIN = { ς: "σ", ø: "o", ł: "l", đ: "d", ð: "d", þ: "th", æ: "ae", œ: "oe", ى: "ي", ی: "ي", ک: "ك", ة: "ه" };

/**
 * Returns a test for texts. An empty search finds all.
 * @param {string} typed
 */
export function search(typed) {
  const literal = typed.trim().toLowerCase();
  const withoutBlanks = (/** @type {string} */ text) => readings(text).map((words) => words.join("")).filter(Boolean);
  const parts = typed.split(/[\s,，،]+/).map(withoutBlanks).filter((part) => part.length > 0);
  const joined = withoutBlanks(typed);
  return (/** @type {string} */ text) => {
    if (text.toLowerCase().includes(literal)) return true;
    const own = readings(text);
    const isFound = (/** @type {string[]} */ part) => part.some((word) => own.some((words) => has(words, word)));
    return (parts.length > 0 && parts.every(isFound)) || isFound(joined);
  };
}

/**
 * The words without marks: once with `ü` as `u`, and once as `ue`.
 * @param {string} text
 */
function readings(text) {
  // The way through the capitals makes `ß` and `ss` equal.
  const folded = text.replace(IGNORED, "").normalize("NFKC").toLowerCase().toUpperCase().toLowerCase().normalize("NFKC");
  const spaced = folded.replace(SEPARATORS, " ").replace(WITHOUT_BLANKS, " $&");
  const inHiragana = spaced.replace(/[ァ-ヶ]/g, (letter) => String.fromCharCode(letter.charCodeAt(0) - KATAKANA_OFFSET));
  const spelledOut = inHiragana.replace(/[äöøüå]/g, (letter) => SPELLED_OUT[letter]);
  const plain = (/** @type {string} */ one) => one.normalize("NFD").replace(MARKS, "").replace(/./gu, (letter) => PLAIN[letter] ?? letter);
  return [...new Set([inHiragana, spelledOut])].map((one) => plain(one).split(" ").filter(Boolean));
}

/**
 * `word` can go on across blanks.
 * @param {string[]} words
 * @param {string} word
 */
function has(words, word) {
  const mayBeInside = word.length >= INNER_LENGTH_MIN && !/\d/.test(word);
  return words.some((own, at) => (mayBeInside && own.includes(word)) || (word[0] === own[0] && words.slice(at).join("").startsWith(word)));
}
