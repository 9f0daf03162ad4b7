// Measures the import of a Spotify history in Chromium. Run: node bench-import.mjs [PLAYS [ROUNDS]].
// Each measurement has a page of its own, so no code is warm. At 200,000 plays, the exit code is 1 if a median misses
// its target. Memory is the peak resident size of the page's process, less the browser's own files, which all pages
// share. It needs Linux.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { seeded, spotify, zip } from '../../../apps/importer/test/exports.js'
import { newPhone, test } from './lib/index.mjs'
import { summarise, withProcessorTime } from './lib/measure.mjs'

const count = Number(process.argv[2] ?? 200_000)
const rounds = Number(process.argv[3] ?? 3)
const policy = "default-src 'none'; script-src 'self'; require-trusted-types-for 'script'; trusted-types 'none'"

/** Writes a ZIP with files of 16,000 plays, as Spotify cuts them. */
async function writeHistory(path, plays) {
  // randomBelow(n) returns a repeatable random integer below n. The plays begin in 2017, about 22 minutes apart.
  const randomBelow = seeded(1)
  const files = {}
  for (let at = 0; at < plays; at += 16_000) {
    files[`Streaming_History_Audio_${at}.json`] = spotify(
      Array.from({ length: Math.min(16_000, plays - at) }, (_, i) => {
        const track = randomBelow(20_000)
        const time = new Date(1.5e12 + (at + i) * 1.3e6).toISOString().replace('.000', '')
        return [time, `${track % 9 ? 'Band' : 'Größe'} ${track >> 4}`, `Track ${track}`, randomBelow(300_000)]
      }),
    )
  }

  writeFileSync(path, await zip(files))
  return Object.values(files).reduce((sum, text) => sum + Buffer.byteLength(text), 0)
}

/** Runs in the page. It unpacks the chosen ZIP, to prepare the reference. */
async function unpack() {
  const { readZip } = await import('/registry/client/js/zip.js')
  window.texts = []
  for (const entry of await readZip(document.querySelector('input').files[0])) {
    window.texts.push(await new Response(entry.stream()).text())
  }
}

/** Runs in the page. It measures the reference: only JSON.parse, of texts that are unpacked and decoded before. */
function timeParse() {
  const start = performance.now()
  const parsed = window.texts.map((text) => JSON.parse(text))
  return { ms: performance.now() - start, count: parsed.reduce((sum, plays) => sum + plays.length, 0) }
}

/** Runs in the page. It measures the import; `stall` is the longest time for which a timer had to wait. */
async function timeImport() {
  const { readExport } = await import('/apps/importer/index.js')
  const start = performance.now()
  let last = start
  let stall = 0
  const tick = () => {
    stall = Math.max(stall, performance.now() - last)
    last = performance.now()
  }

  setInterval(tick, 5)
  const { parts } = await readExport(document.querySelector('input').files)
  tick()
  return { ms: last - start, count: parts[0].count, stall }
}

/** What is printed. Each `value` takes the three measurements of one round. */
const figures = [
  { name: 'JSON.parse (the reference), ms', value: ({ reference }) => reference.ms },
  { name: 'import, ms', value: ({ large }) => large.ms },
  { name: 'import / JSON.parse', value: ({ large, reference }) => large.ms / reference.ms, target: 5 },
  { name: 'import / import of a tenth', value: ({ large, small }) => large.ms / small.ms, target: 12 },
  { name: 'peak memory, MiB', value: ({ large }) => large.peak, target: 300 },
  { name: 'longest wait of a timer, ms', value: ({ large }) => large.stall, target: 200 },
  { name: 'JSON.parse, processor ms', value: ({ reference }) => reference.cpuMs },
  { name: 'import, processor ms', value: ({ large }) => large.cpuMs },
]

function peakMiB(pid) {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  const [, peakKiB, sharedKiB] = /VmHWM:\s*(\d+)[^]*RssFile:\s*(\d+)/.exec(status)
  return (peakKiB - sharedKiB) / 1024
}

/** Runs `work` in a new page on the ZIP at `path`, and returns its times and the peak memory. */
async function measure(url, work, path, plays) {
  const { page, cdp } = await newPhone()
  const browser = await page.context().browser().newBrowserCDPSession()
  await page.goto(url)
  await page.setInputFiles('input', path)
  if (work === timeParse) await page.evaluate(unpack)

  const result = await withProcessorTime(cdp, () => page.evaluate(work))
  assert.equal(result.count, plays)
  const { processInfo } = await browser.send('SystemInfo.getProcessInfo')
  const peaks = processInfo.filter(({ type }) => type === 'renderer').map(({ id }) => peakMiB(id))
  await page.close()
  return { ...result, peak: Math.max(...peaks) }
}

test(
  `${count} plays`,
  async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'bench-import-'))
    const whole = join(dir, 'whole.zip')
    const tenth = join(dir, 'tenth.zip')
    t.after(() => rmSync(dir, { recursive: true }))

    const bytes = await writeHistory(whole, count)
    const tenthCount = Math.ceil(count / 10)
    await writeHistory(tenth, tenthCount)

    // Serves the importer and the client, and at any other path a page with a file input.
    const server = createServer(({ url }, response) => {
      if (!/^\/(apps\/importer|registry\/client\/js(\/lib)?)\/[\w.-]+\.js$/.test(url)) {
        return response
          .writeHead(200, { 'content-type': 'text/html', 'content-security-policy': policy })
          .end('<input type=file>')
      }

      return response
        .setHeader('content-type', 'text/javascript')
        .end(readFileSync(new URL(`../../..${url}`, import.meta.url)))
    })

    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.after(() => server.close().closeAllConnections())
    const url = `http://localhost:${server.address().port}/`
    const results = []

    for (let i = 0; i < rounds; i++) {
      const small = await measure(url, timeImport, tenth, tenthCount)
      const large = await measure(url, timeImport, whole, count)
      const reference = await measure(url, timeParse, whole, count)
      results.push({ small, large, reference })
    }

    console.log(`${(bytes / 1e6).toFixed(0)} MB of JSON; least, median and most of ${rounds} rounds`)
    const missed = []
    for (const { name, value, target } of figures) {
      const { min, median, max } = summarise(results.map(value))
      console.log(
        name.padEnd(32),
        min.toFixed(1),
        median.toFixed(1),
        max.toFixed(1),
        target ? `(at most ${target})` : '',
      )
      if (median > target) missed.push(name)
    }

    if (count === 200_000) assert.deepEqual(missed, [])
  },
  { testbed: false },
)
