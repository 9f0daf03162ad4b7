// Measures the import of a Spotify history in Chromium. Run: node bench-import.mjs [PLAYS [ROUNDS]].
// Each measurement has a page of its own, so no code is warm. At 200,000 plays, the exit code is 1 if a median misses its target.
// Memory is the peak resident size of the page's process, less the browser's own files, which all pages share. It needs Linux.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { seeded, spotify, zip } from '../../../registry/client/js/test/exports.js';
import { phone, test } from './lib/index.mjs';

const count = Number(process.argv[2] ?? 200_000), rounds = Number(process.argv[3] ?? 3);
const policy = "default-src 'none'; script-src 'self'; require-trusted-types-for 'script'; trusted-types 'none'";

/** Writes a ZIP with files of 16,000 plays, as Spotify cuts them. */
async function writeHistory(path, plays) {
  const below = seeded(1), files = {};
  for (let at = 0; at < plays; at += 16_000) {
    files[`Streaming_History_Audio_${at}.json`] = spotify(Array.from({ length: Math.min(16_000, plays - at) }, (_, i) => {
      const track = below(20_000), time = new Date(1.5e12 + (at + i) * 1.3e6).toISOString().replace('.000', '');
      return [time, `${track % 9 ? 'Band' : 'Größe'} ${track >> 4}`, `Track ${track}`, below(300_000)];
    }));
  }
  writeFileSync(path, await zip(files));
  return Object.values(files).reduce((sum, text) => sum + Buffer.byteLength(text), 0);
}

async function unpack() {
  const { readZip } = await import('/registry/client/js/zip.js');
  window.texts = [];
  for (const entry of await readZip(document.querySelector('input').files[0]))
    window.texts.push(await new Response(entry.stream()).text());
}

/** The reference: only JSON.parse, of texts that are unpacked and decoded before. */
function parse() {
  const start = performance.now(), kept = window.texts.map((text) => JSON.parse(text));
  return { ms: performance.now() - start, count: kept.reduce((sum, plays) => sum + plays.length, 0) };
}

/** stall is the longest time for which a timer had to wait. */
async function read() {
  const { readExport } = await import('/registry/client/js/import/index.js');
  const start = performance.now();
  let last = start, stall = 0;
  const tick = () => {
    stall = Math.max(stall, performance.now() - last);
    last = performance.now();
  };
  setInterval(tick, 5);
  const { parts } = await readExport(document.querySelector('input').files);
  tick();
  return { ms: last - start, count: parts[0].count, stall };
}

async function measure(url, work, path, plays) {
  const { page, cdp } = await phone(), browser = await page.context().browser().newBrowserCDPSession();
  await page.goto(url);
  await page.setInputFiles('input', path);
  if (work === parse) await page.evaluate(unpack);
  await cdp.send('Performance.enable', { timeDomain: 'threadTicks' });
  const used = async () => (await cdp.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'ThreadTime').value;
  const before = await used(), result = await page.evaluate(work), busy = 1000 * (await used() - before);
  assert.equal(result.count, plays);
  const peaks = (await browser.send('SystemInfo.getProcessInfo')).processInfo.filter(({ type }) => type === 'renderer')
    .map(({ id }) => /VmHWM:\s*(\d+)[^]*RssFile:\s*(\d+)/.exec(readFileSync(`/proc/${id}/status`, 'utf8')))
    .map(([, most, shared]) => (most - shared) / 1024);
  await page.close();
  return { ...result, busy, peak: Math.max(...peaks) };
}

test(`${count} plays`, async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'bench-import-')), whole = join(dir, 'whole.zip'), tenth = join(dir, 'tenth.zip');
  t.after(() => rmSync(dir, { recursive: true }));
  const bytes = await writeHistory(whole, count), few = Math.ceil(count / 10);
  await writeHistory(tenth, few);
  const server = createServer(({ url }, answer) => {
    if (!/^\/registry\/client\/js\/(import\/)?[\w-]+\.js$/.test(url))
      return answer.writeHead(200, { 'content-type': 'text/html', 'content-security-policy': policy }).end('<input type=file>');
    return answer.setHeader('content-type', 'text/javascript').end(readFileSync(new URL(`../../..${url}`, import.meta.url)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const url = `http://localhost:${server.address().port}/`, results = [];
  for (let i = 0; i < rounds; i++) {
    const small = await measure(url, read, tenth, few), large = await measure(url, read, whole, count);
    const reference = await measure(url, parse, whole, count);
    results.push([reference.ms, large.ms, large.ms / reference.ms, large.ms / small.ms, large.peak, large.stall,
      reference.busy, large.busy]);
  }
  console.log(`${(bytes / 1e6).toFixed(0)} MB of JSON; least, median and most of ${rounds} rounds`);
  const missed = [['JSON.parse (the reference), ms'], ['import, ms'], ['import / JSON.parse', 5],
    ['import / import of a tenth', 12],
    ['peak memory, MiB', 300], ['longest wait of a timer, ms', 200], ['JSON.parse, processor ms'], ['import, processor ms'],
  ].filter(([name, target], i) => {
    const values = results.map((result) => result[i]).sort((a, b) => a - b), median = values[rounds >> 1];
    console.log(name.padEnd(32), ...[values[0], median, values.at(-1)].map((n) => n.toFixed(1)),
      target ? `(at most ${target})` : '');
    return median > target;
  });
  if (count === 200_000) assert.deepEqual(missed, []);
}, { world: false });
