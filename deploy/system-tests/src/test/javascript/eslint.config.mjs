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
  {
    files: ["**/web/admin/manage/**/*.js"],
    rules: {
      "no-restricted-imports": [
        "error",
        { patterns: [{ regex: "/api\\.js$", importNames: ["query"], message: "Use the query that a loader passes, which keeps the node's warnings with the data." }] },
      ],
    },
  },
  { files: ["deploy/**/*.mjs"], languageOptions: { globals: { ...globals.node, ...globals.browser } } },
];
