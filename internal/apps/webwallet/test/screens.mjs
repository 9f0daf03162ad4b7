// No screen imports itself by way of others, also not with import(). The router leads from one screen to the next.
import { ok } from 'node:assert'
import { readFileSync, readdirSync } from 'node:fs'

const screens = new URL('../page/screens/', import.meta.url)
const imports = new Map(readdirSync(screens).map((name) => {
  const code = readFileSync(new URL(name, screens), 'utf8').replace(/\/\*\*[^]*?\*\//g, '')
  return [name, [...code.matchAll(/(?:from |import\()'\.\/([^']+)'/g)].map((match) => match[1])]
}))
ok(imports.get('request.js').length > 0)

function visit(name, path) {
  ok(!path.includes(name), `a circle: ${[...path, name].join(', ')}`)
  for (const next of imports.get(name)) visit(next, [...path, name])
}
for (const name of imports.keys()) visit(name, [])
