// Measures how soon the wallet shows its screens to a holder with 64 strands (folders), 1,000 grants and 100,000
// receipts. Each grant names all strands, and gets RECEIPTS receipts from a real gate (a vault's server).
// Run: node bench.mjs [GRANTS [RECEIPTS [ROUNDS]]].
import assert from 'node:assert/strict'
import * as client from '../../../registry/client/js/index.js'
import { fetchJSON, hostURL } from './lib/http.mjs'
import { newPhone, test, testbed, until } from './lib/index.mjs'
import { summarise } from './lib/measure.mjs'
import { msg } from './lib/texts.mjs'
import { personalisation, purchases, requestLink, signerOf, waitForText } from './test/steps-grants.mjs'
import { createPassport } from './test/steps-passport.mjs'

const grants = Number(process.argv[2] ?? 1000)
const strands = 64
const receiptsOfGrant = Number(process.argv[3] ?? 100)
const rounds = Number(process.argv[4] ?? 5)

/** Fills the passport and the vault, as a second device and the shop would. It returns the name of a grant. */
async function fill({ id, words }) {
  const wordList = await fetchJSON(hostURL('/words.json'))
  const registry = new client.Registry(testbed.xz.url)
  const passport = await registry.verified(id)
  const sheetKey = await client.sheetKey({ id, words }, passport.record.rotation, wordList)
  const deviceSigner = { id, keyId: 'bench', key: await client.generateKey() }
  const updatePassport = async (edit, disclosures) => {
    const now = await registry.verified(id, { consistency: 'linearizable' })
    await registry.submit(await client.update(sheetKey, now, { ...now.record, ...edit(now.record) }, disclosures))
  }

  await updatePassport(({ keys }) => ({
    keys: [...keys, { id: deviceSigner.keyId, key: deviceSigner.key.multikey, use: ['grant', 'auth'] }],
  }))
  const gate = await client.Gate.discover(await registry.record(testbed.vault.id), { patience: 600_000 })
  const holder = new client.GateSession(gate, deviceSigner)
  await until('the gate to know the key', () => holder.token())

  // Reserve each strand's storage (its "place") at the gate. A disclosure is the strand's entry for the passport.
  const disclosures = []
  for (let i = 0; i < strands; i++) {
    const { id, path } = await holder.place(`folder-${i}`)
    disclosures.push(
      await client.disclose({ id, path, provider: gate.provider, visibility: 'granted', class: [purchases] }),
    )
  }

  await updatePassport(() => ({ strands: client.padStrands(disclosures) }), disclosures)
  for (const { strand, text } of disclosures) {
    await until('a place', async () => (await holder.place(strand.id, { disclosure: text })).state === 'ready')
    await new client.Files(holder, strand.path).put('a.txt', new Blob(['hello']))
  }

  const shop = await signerOf(testbed.shop)
  const paths = disclosures.map((d) => d.strand.path)
  const iat = Math.floor(gate.now())

  // 32 workers deposit the grants, and use each until it has its receipts.
  let started = 0
  let lastGrantName = ''
  await Promise.all(
    Array.from({ length: 32 }, async () => {
      while (started < grants) {
        started++
        const grant = await client.signGrant(deviceSigner, {
          aud: gate.provider,
          grantee: { id: shop.id, epoch: 1 },
          nonce: `n${started}`,
          iat,
          exp: iat + 90 * 86400,
          paths,
          actions: ['read', 'append'],
          class: [purchases],
          purpose: personalisation,
          consideration: { kind: 'money', amount: '0.01', currency: 'EUR', per: 'access' },
        })
        await holder.deposit(grant)
        lastGrantName = grant.name

        // The deposit has made the first receipt. Each access below makes one more.
        const session = new client.GateSession(gate, shop, `grant:${grant.name}`)
        for (let i = 0; i < receiptsOfGrant - 1; i++) {
          const files = new client.Files(session, paths[i % strands])
          if (i < strands) {
            await files.etag('a.txt')
          } else {
            await files.append(new Blob(['x']))
          }
        }
      }
    }),
  )

  return lastGrantName
}

/**
 * Loads the page anew at a route, and returns the ms from the navigation to the first rows. The passkey answers at
 * once.
 */
async function measure(phone, hash, title) {
  await phone.page.goto('about:blank')
  await phone.open(hash)
  const { shown, heading } = await phone.page.evaluate(() => window.measured)
  assert.equal(heading, title)
  return Math.round(shown)
}

/**
 * Runs in the page. It unlocks the wallet at once, and resolves window.measured when rows or an error appear.
 * @param {string} unlockText the text of the button that unlocks
 */
function watch(unlockText) {
  window.measured = new Promise((done) => {
    let pressed = false
    new MutationObserver(() => {
      const main = document.querySelector('main:not([inert])')
      const open = [...(main?.querySelectorAll('button') ?? [])].find((button) => button.textContent === unlockText)
      if (open && !pressed) open.click()
      pressed ||= Boolean(open)

      const hasRows = pressed && !open && main?.querySelector('.row, .facts, .points')
      if (hasRows || main?.querySelector('[role=alert]')) {
        requestAnimationFrame(() => done({ shown: performance.now(), heading: main.querySelector('h1').textContent }))
      }
    }).observe(document, { childList: true, subtree: true })
  })
}

test("from a company's link to Allow, with a round trip of 100 ms", async () => {
  const phone = await newPhone()
  await phone.cdp.send('Network.enable')
  await phone.cdp.send('Network.emulateNetworkConditions', {
    offline: false,
    latency: 100,
    downloadThroughput: -1,
    uploadThroughput: -1,
  })

  for (const name of ['first load', 'repeated load']) {
    await phone.page.goto('about:blank')
    await phone.page.goto(`${testbed.wallet.url}/${await requestLink()}`, { waitUntil: 'commit' })
    const shown = await phone.page.waitForFunction(() => document.querySelector('.decision') && performance.now())
    console.log(`${name}: ${Math.round(await shown.jsonValue())} ms`)
  }
})

test(`${strands} strands, ${grants} grants, ${grants * receiptsOfGrant} receipts`, async () => {
  const phone = await newPhone()
  await phone.open()
  await phone.page.getByRole('link', { name: msg('welcome.begin') }).waitFor()

  const bytes = await phone.page.evaluate(() =>
    performance.getEntries().reduce((sum, e) => sum + (e.encodedBodySize ?? 0), 0),
  )
  console.log(`first load: ${Math.ceil(bytes / 1000)} KB compressed`)

  const grant = await fill(await createPassport(phone))
  await phone.page.addInitScript(watch, msg('welcome.open'))
  console.log(`ms from the navigation to the first rows, with signing in: least, median and most of ${rounds} loads`)

  const cases = [
    { name: 'Link to question', hash: await requestLink(), title: msg('request.title', { company: 'Corner Shop' }) },
    { name: msg('tab.data'), hash: '#/data' },
    { name: 'A folder', hash: '#/data/folder-1', title: 'Folder 1' },
    { name: msg('tab.permissions'), hash: '#/permissions' },
    { name: msg('tab.looked'), hash: '#/looked' },
    { name: 'A permission', hash: `#/permissions/${grant}`, title: 'Corner Shop' },
    { name: msg('tab.benefits'), hash: '#/benefits' },
    { name: msg('tab.safety'), hash: '#/safety' },
    { name: msg('history.title'), hash: '#/history' },
  ]

  for (const { name, hash, title = name } of cases) {
    const times = []
    for (let i = 0; i < rounds; i++) times.push(await measure(phone, hash, title))
    const { min, median, max } = summarise(times)
    console.log(name.padEnd(17), min, median, max)
  }

  await measure(phone, `#/company/${testbed.shop.id}`, 'Corner Shop')
  await waitForText(phone, msg('permissions.open', { count: grants }))
})
