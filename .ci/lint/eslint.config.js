import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  {
    // Where a file runs is not told apart here. Most of the code runs in browsers and in Node.js.
    languageOptions: { globals: { ...globals.browser, ...globals.nodeBuiltin } },
    linterOptions: { reportUnusedDisableDirectives: 'error' },
    rules: { eqeqeq: 'error', 'no-eval': 'error', 'no-implied-eval': 'error', 'no-var': 'error', 'prefer-const': 'error' },
  },
];
