// Measures how long Chromium takes to match the offers of a full list. Run: node bench-offers.mjs [OFFERS].
// Each round has a page of its own, so no code is warm. The exit code is 1 if the median is above 200 ms for 10,000
// offers.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { gzipSync } from 'node:zlib'
import { generateKey } from '../../../registry/client/js/index.js'
import { signText } from '../../../registry/client/js/jws.js'
import { seeded } from '../../../apps/importer/test/exports.js'
import { newPhone, test } from './lib/index.mjs'
import { summarise, withProcessorTime } from './lib/measure.mjs'

const count = Number(process.argv[2] ?? 10_000)
const rounds = 5

/** Returns a repeatable random integer below its argument. */
const randomBelow = seeded(1)
const randomWord = () => `thing${randomBelow(2000)}`

/** What a host serves: companies of 20 signed offers. Every fifth title has letters beyond ASCII. */
async function makeList() {
  const key = await generateKey()
  const companies = []
  for (let at = 0; at < count; at += 20) {
    const id = `did:dcann:xz:bciq${Array.from({ length: 52 }, () => 'abcdefghijklmnop'[randomBelow(16)]).join('')}`
    const offers = await Promise.all(
      Array.from({ length: Math.min(20, count - at) }, async (_, i) => {
        const iat = Math.floor(Date.now() / 1000)
        const consideration =
          i % 4 === 0
            ? { kind: 'discount', percent: 1 + randomBelow(50) }
            : {
                kind: 'money',
                amount: `${randomBelow(20)}.50`,
                currency: i % 7 ? 'EUR' : 'CHF',
                per: ['once', 'access', 'P30D'][i % 3],
              }
        const { jws } = await signText(
          key,
          'dcann-offer+jwt',
          {
            v: 1,
            iss: id,
            id: `offer-${i}`,
            iat,
            exp: iat + 86400,
            tags: [randomWord(), randomWord(), randomWord(), randomWord()],
            title: `${i % 5 ? 'Save on a' : 'Günstig für'} ${randomWord()} and get a ${randomWord()} this spring`,
            redirect_uri: `https://shop${at}.example/accepted`,
            authorization_details: [
              {
                type: 'urn:dcann:strand',
                actions: ['read'],
                class: ['https://w3id.org/dpv/pd#PurchasesAndSpendingHabit'],
                purpose: 'https://w3id.org/dpv#ServicePersonalisation',
                frequency: '4/P30D',
                retention: 'P90D',
                onward: 'none',
                consideration,
                life: 'P90D',
              },
            ],
          },
          `${id}#sign-1`,
        )
        return jws
      }),
    )

    companies.push({ id, record: { name: `Shop ${at}` }, organisation: { status: 'active', epoch: 1 }, offers })
  }

  return JSON.stringify({ v: 1, companies })
}

/** Runs in the page. It loads the module and the list before the measurement. */
async function load() {
  window.matching = await import('/registry/client/js/matching.js')
  const response = await fetch('/v1/offers')
  window.text = await response.text()
}

/** Runs in the page. It times each step from the list's text to the ranked offers. */
function measure(interests) {
  const { readOffers, rankOffers } = window.matching
  const start = performance.now()
  const list = JSON.parse(window.text)
  const parsedAt = performance.now()
  const offers = readOffers(list)
  const decodedAt = performance.now()
  const ranked = rankOffers(offers, interests)
  const end = performance.now()

  const matched = ranked.filter(({ wishes, tags }) => wishes.length + tags.length > 0).length
  return {
    offers: ranked.length,
    matched,
    parseMs: parsedAt - start,
    decodeMs: decodedAt - parsedAt,
    rankMs: end - decodedAt,
    totalMs: end - start,
  }
}

test(
  `${count} offers, 100 wishes, 100 tags`,
  async (t) => {
    const list = await makeList()

    // Serves the client's modules, the list of offers, and at any other path an empty page.
    const server = createServer(({ url }, response) => {
      if (!/^\/registry\/client\/js\/(lib\/)?[\w.-]+\.js$/.test(url))
        return response.end(url === '/v1/offers' ? list : '')
      return response
        .setHeader('content-type', 'text/javascript')
        .end(readFileSync(new URL(`../../..${url}`, import.meta.url)))
    })

    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.after(() => server.close().closeAllConnections())
    const interests = {
      tags: Array.from({ length: 100 }, randomWord),
      wishes: Array.from({ length: 100 }, () => ({ text: `a red ${randomWord()}` })),
    }
    const results = []

    for (let i = 0; i < rounds; i++) {
      const { page, cdp } = await newPhone()
      await page.goto(`http://localhost:${server.address().port}/`)
      await page.evaluate(load)

      const result = await withProcessorTime(cdp, () => page.evaluate(measure, interests))
      results.push(result)
      await page.close()
    }

    const [{ offers, matched }] = results
    assert.ok(offers === count && matched > 0 && matched < count, `${offers} offers were read, and ${matched} match`)
    const megabytes = (bytes) => (bytes / 1e6).toFixed(1)
    console.log(
      `the list has ${megabytes(list.length)} MB, ${megabytes(gzipSync(list).length)} compressed; ${matched} match`,
    )
    console.log(`ms: least, median and most of ${rounds} pages`)

    const labels = {
      parseMs: 'JSON.parse of the list (the reference)',
      decodeMs: 'decoding the offers',
      rankMs: 'matching and ranking',
      totalMs: 'all',
      cpuMs: 'all, as processor time of the page',
    }
    const medians = {}

    for (const [step, label] of Object.entries(labels)) {
      const { min, median, max } = summarise(results.map((result) => Math.round(result[step])))
      console.log(label.padEnd(40), min, median, max)
      medians[step] = median
    }
    if (count === 10_000) assert.ok(medians.totalMs <= 200, `took ${medians.totalMs} ms, want at most 200`)
  },
  { testbed: false },
)
