import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  {
    rules: {
      eqeqeq: "error",
      "no-var": "error",
      "prefer-const": "error",
      "no-implicit-coercion": "error",
      "no-implied-eval": "error",
      "no-restricted-properties": [
        "error",
        ...["innerHTML", "outerHTML", "insertAdjacentHTML"].map((property) => ({
          property,
          message: "This would parse text as markup. Create elements with shared/dom.js.",
        })),
      ],
    },
  },
  { files: ["xmpp-server/**/*.js"], languageOptions: { globals: globals.browser } },
  { files: ["deploy/**/*.mjs"], languageOptions: { globals: { ...globals.node, ...globals.browser } } },
];
