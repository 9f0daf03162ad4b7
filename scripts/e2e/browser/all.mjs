// Runs all journeys in one process, so that they share one testbed and one browser.
import { readdirSync } from 'node:fs'

// A restore replaces a registry's log, which would affect later journeys. The shop must work right after one.
const last = ['restore-move.test.mjs', 'shop.test.mjs', 'restore.test.mjs']

const others = readdirSync(new URL('test', import.meta.url)).filter(
  (name) => name.endsWith('.test.mjs') && !last.includes(name),
)

for (const file of [...others.sort(), ...last]) {
  await import(`./test/${file}`)
}
