// Tests that the screens have no import cycle, static or dynamic. The router leads from one screen to the next.
import { ok } from 'node:assert'
import { readFileSync, readdirSync } from 'node:fs'

const screens = new URL('../page/screens/', import.meta.url)

/** The names of the screens that a screen imports. Types in JSDoc comments do not count. */
function importsOf(name) {
  const source = readFileSync(new URL(name, screens), 'utf8')
  const code = source.replace(/\/\*\*[^]*?\*\//g, '')
  const matches = code.matchAll(/(?:from |import\()'\.\/([^']+)'/g)
  return [...matches].map((match) => match[1])
}

const imports = new Map(readdirSync(screens).map((name) => [name, importsOf(name)]))
ok(imports.get('request.js').length > 0, 'found no imports in request.js, want some')

/** Follows all imports depth first. `path` has the screens that led here. */
function visit(name, path) {
  ok(!path.includes(name), `import cycle: ${[...path, name].join(', ')}`)
  for (const next of imports.get(name)) visit(next, [...path, name])
}

for (const name of imports.keys()) visit(name, [])
