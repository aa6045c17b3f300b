// A scanner presses keys, and the keyboard layout of the computer makes characters of them. Most scanners come set to an American keyboard,
// so a scan is read twice: as the computer has read it, and by the places of the keys. The caller takes the reading that is a valid code.

/**
 * By `event.code`: the character without and with Shift.
 * @type {Record<string, string>}
 */
const AMERICAN = {
  Digit1: "1!", Digit2: "2@", Digit3: "3#", Digit4: "4$", Digit5: "5%", Digit6: "6^", Digit7: "7&", Digit8: "8*", Digit9: "9(", Digit0: "0)",
  Minus: "-_", Equal: "=+", BracketLeft: "[{", BracketRight: "]}", Backslash: "\\|", Semicolon: ";:", Quote: "'\"", Backquote: "`~",
  Comma: ",<", Period: ".>", Slash: "/?", Space: "  ",
};

/**
 * The character of this key on an American keyboard, with letters in upper case. Empty if the key has none.
 * @param {KeyboardEvent} event
 */
export function americanCharacter({ code, key, shiftKey }) {
  // Programs that type for a scanner send a character, and no place.
  return /^Key([A-Z])$/.exec(code)?.[1] ?? AMERICAN[code]?.[shiftKey ? 1 : 0] ?? (key.length === 1 ? key : "");
}

/**
 * Whether the key writes a character. With some layouts, an accent waits for the next key.
 * @param {KeyboardEvent} event
 */
export const isWriting = ({ key }) => key.length === 1 || key === "Dead" || key === "Process";
