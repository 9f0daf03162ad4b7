// Runs all journeys in one process, so that they share one world and one browser.
import { readdirSync } from 'node:fs';

const last = 'restore.test.mjs'; // it leaves the world with another log
const others = readdirSync(new URL('test', import.meta.url)).filter((name) => name.endsWith('.test.mjs') && name !== last);

for (const file of [...others.sort(), last]) {
  await import(`./test/${file}`);
}
