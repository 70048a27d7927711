// For `.ci/lint`, which runs ESLint in the root of the repository.

import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { rules: { eqeqeq: ["error", "smart"], "no-var": "error", "prefer-const": "error" } },
  // Tests of the trace viewer run in Node.js, and pass functions to the browser.
  { files: ["src/core/viewer/web/**", "models/site/playground/**", "tests/page/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["src/core/viewer/web/**", "models/site/playground/**"], languageOptions: { globals: globals.node } },
];
