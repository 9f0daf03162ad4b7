import js from '@eslint/js'
import globals from 'globals'

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: globals.browser },
    linterOptions: { reportUnusedDisableDirectives: 'error' },
    rules: {
      eqeqeq: 'error',
      'no-eval': 'error',
      'no-implied-eval': 'error',
      'no-var': 'error',
      'prefer-const': 'error',
    },
  },
  {
    // The client and the wallet's page have only what browsers have.
    ignores: ['registry/client/js/*.js', 'apps/importer/*.js', 'apps/webwallet/page/**'],
    languageOptions: { globals: globals.nodeBuiltin },
  },
]
