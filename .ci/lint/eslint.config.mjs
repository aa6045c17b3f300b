// The patterns are relative to the repository.
import js from "@eslint/js";
import globals from "globals";

const BROWSER = "gateway/{ui/assets,demo/assets/page}/**";

/** @type {import("eslint").Linter.Config[]} */
export default [
  // The second pattern is for scripts without an extension.
  { files: ["**/*.{js,mjs,cjs}", "**/!(?*.*)"], rules: { ...js.configs.recommended.rules, eqeqeq: ["error", "smart"], "no-var": "error" } },
  { files: [BROWSER], languageOptions: { globals: globals.browser } },
  { ignores: [BROWSER], languageOptions: { globals: globals.nodeBuiltin } },
  // These tests pass functions to the browser.
  { files: ["tests/browser/**"], languageOptions: { globals: globals.browser } },
];
