// Runs all journeys in one process, so that they share one world and one browser.
import { readdirSync } from 'node:fs';

for (const file of readdirSync(new URL('test', import.meta.url)).filter((name) => name.endsWith('.test.mjs')).sort()) {
  await import(`./test/${file}`);
}
