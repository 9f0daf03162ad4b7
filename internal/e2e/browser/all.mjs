// Runs all journeys in one process, so that they share one testbed and one browser.
import { readdirSync } from 'node:fs'

const last = 'restore.test.mjs' // it replaces a registry's log, which would affect later journeys

const others = readdirSync(new URL('test', import.meta.url)).filter(
  (name) => name.endsWith('.test.mjs') && name !== last,
)

for (const file of [...others.sort(), last]) {
  await import(`./test/${file}`)
}
