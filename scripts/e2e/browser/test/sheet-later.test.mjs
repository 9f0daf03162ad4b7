// Tests a passport that begins without a recovery sheet, and passkeys that behave oddly. A throw-away key creates such
// a passport, and an update (the "handover") replaces that key with the passkey's. The passkey's keys come from a
// secret of WebAuthn's PRF extension. `record.rotation` lists the keys that control a passport, strongest first.
import assert from 'node:assert/strict'
import { dropResponse, fetchJSON } from '../lib/http.mjs'
import { checkScreen, dcann, newPhone, test, testbed } from '../lib/index.mjs'
import { msg, msgFirst } from '../lib/texts.mjs'
import { downloadWith, waitForText } from './steps-grants.mjs'
import {
  answerDialog,
  confirmSheet,
  followLink,
  press,
  readSheet,
  typeSheet,
  unlockWallet,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'

/** @import { Phone } from '../lib/phone.mjs' */

const startButton = msg('addSheet.skip')
const addSheetTitle = msg('addSheet.title')
const noSheetWarning = msg('addSheet.notice')

/** @param {string} id */
const recordOf = (id) => fetchJSON(`${testbed.xz.url}/v1/records/${id}`)

/**
 * The operations that the page has sent, without repetitions.
 * @param {Phone} phone
 */
function sentOperations(phone) {
  const posts = phone.requests.filter((r) => r.method() === 'POST' && r.url().endsWith('/v1/operations'))
  const distinct = new Set(posts.map((r) => r.postData()))
  return [...distinct].map((jws) => {
    const [, payload] = jws.split('.')
    return JSON.parse(Buffer.from(payload, 'base64url').toString())
  })
}

/**
 * Loads the page that makes a passport. Its prompts are noted in window.prompts, and may have one quirk:
 * - array: the PRF's secret is a plain array
 * - late: creating the passkey gives no secret
 * - unsteady: each use gives another secret
 * - random: both late and unsteady
 * - tap: each prompt needs a fresh tap
 * - cancel-create, cancel-get: that prompt is cancelled
 * @param {Phone} phone
 * @param {'array' | 'late' | 'unsteady' | 'random' | 'tap' | 'cancel-create' | 'cancel-get'} [quirk]
 */
async function openBegin(phone, quirk) {
  await phone.page.goto('about:blank')
  await phone.open('#/begin')
  await phone.page.getByLabel(msgFirst('country.test', { code: 'XZ' })).check()
  await phone.page.evaluate((quirk) => {
    let tapped = false
    addEventListener(
      'click',
      () => {
        tapped = true
      },
      true,
    )

    window.prompts = []
    for (const name of ['create', 'get']) {
      const real = navigator.credentials[name].bind(navigator.credentials)
      navigator.credentials[name] = async (options) => {
        if ((quirk === 'tap' && !tapped) || quirk === `cancel-${name}`) throw new DOMException('', 'NotAllowedError')

        tapped = false
        window.prompts.push(name)
        const credential = await real(options)
        const results = credential.getClientExtensionResults()
        if (quirk === 'array') results.prf.results.first = [...new Uint8Array(results.prf.results.first)]
        if (['late', 'random'].includes(quirk) && name === 'create') delete results.prf
        if (['unsteady', 'random'].includes(quirk) && name === 'get') {
          results.prf.results.first = crypto.getRandomValues(new Uint8Array(32)).buffer
        }
        return Object.assign(credential, { getClientExtensionResults: () => results })
      }
    }
  }, quirk)
}

/**
 * Chooses a vault, and returns the passport.
 * @param {Phone} phone
 */
async function finishSetUp(phone) {
  await phone.page.getByLabel('Vault One').check()
  await press(phone, msg('firstVault.done'))
  await waitForScreen(phone, msg('tab.data'))
  return sentOperations(phone).at(-1).id
}

/**
 * Loads the wallet with empty storage, and signs in.
 * @param {Phone} phone
 */
async function onClearedBrowser(phone) {
  await phone.clearStorage()
  await phone.open()
  await unlockWallet(phone)
}

/**
 * Checks the screen in both languages.
 * @type {(phone: Phone, name: string, title: string, german: string) => Promise<void>}
 */
async function checkInBothLanguages(phone, name, title, german) {
  await checkScreen(phone.page, name)
  await phone.page.getByLabel(msg('language')).selectOption('de')
  await waitForScreen(phone, german)
  await checkScreen(phone.page, `${name}-german`)
  await phone.page.getByLabel(msg('language', {}, 'de')).selectOption('en')
  await waitForScreen(phone, title)
}

test('a passport that was made without a sheet gets one, is stolen, and is recovered with it', async () => {
  const phone = await newPhone({ synced: true })
  await openBegin(phone)
  await checkScreen(phone.page, 'begin-country')
  await press(phone, startButton)

  const id = await finishSetUp(phone)
  assert.deepEqual(await phone.page.evaluate('prompts'), ['create', 'get'])
  await waitForText(phone, noSheetWarning)
  await checkInBothLanguages(phone, 'no-sheet', msg('tab.data'), msg('tab.data', {}, 'de'))

  await followLink(phone, msg('import.title'))
  const csv =
    'Website,Order ID,Order Date,Currency,Unit Price,Total Owed,ASIN,Quantity,Order Status,Product Name\n' +
    [1, 2].map((n) => `Amazon.de,302-${n},2025-03-01T12:00:00Z,EUR,10,10,B0${n},1,Closed,Coffee\n`).join('')
  await phone.page
    .getByLabel(msg('import.files'), { exact: true })
    .setInputFiles({ name: 'a.csv', mimeType: 'text/csv', buffer: Buffer.from(csv) })
  await press(phone, msg('import.read'))
  await press(phone, msg('import.store', { count: 2 }))
  await waitForScreen(phone, msg('import.done', { count: 2 }))

  // The wallet asks for a sheet in an emptied browser, and insists on one before a move.
  await onClearedBrowser(phone)
  await waitForScreen(phone, addSheetTitle)
  await checkInBothLanguages(phone, 'add-sheet', addSheetTitle, msg('addSheet.title', {}, 'de'))
  await press(phone, msg('addSheet.later'))
  await waitForText(phone, noSheetWarning)
  await visit(phone, '#/leave', msg('leave.title'))
  await waitForText(phone, msg('leave.closes.noSheet'))

  for (const hash of ['#/move-country', '#/move-vault', '#/move-vault/copy']) {
    await visit(phone, '#/safety', msg('tab.safety'))
    await visit(phone, hash, addSheetTitle)
    await waitForText(phone, msg('addSheet.lead.move'))
  }

  await visit(phone, '#/safety', msg('tab.safety'))
  await waitForText(phone, msg('safety.thisDevice'))
  await checkScreen(phone.page, 'safety-no-sheet')
  await visit(phone, '#/import', addSheetTitle)
  await press(phone, msg('addSheet.go'))
  const abandonedSheet = await readSheet(phone)

  await phone.page.reload() // that sheet never gets into the passport
  await unlockWallet(phone)
  await waitForText(phone, msg('addSheet.unused'))

  // The second sheet is added exactly once, although the registry's response is lost.
  const before = await recordOf(id)
  await press(phone, msg('addSheet.go'))
  const sheet = await readSheet(phone)
  assert.notDeepEqual(sheet.words, abandonedSheet.words)
  await waitForText(phone, msg('addSheet.another'))
  await checkScreen(phone.page, 'sheet-another')

  const file = await downloadWith(phone, msg('begin.save'))
  await press(phone, msg('begin.sheet.done'))
  await phone.page.route('**/v1/operations', dropResponse, { times: 1 })
  await confirmSheet(phone, sheet.words)
  await waitForError(phone, msg('error.unanswered'))
  await press(phone, msg('continue'))
  await phone.page.getByText(msg('addSheet.done.earlier')).waitFor()
  await answerDialog(phone, msg('understood'))
  await waitForScreen(phone, msg('import.title'))

  const after = await recordOf(id)
  assert.deepEqual(after.seq, before.seq + 1)
  assert.equal(after.finalAt, undefined)
  assert.deepEqual({ ...after.record, rotation: after.record.rotation.slice(1) }, before.record)

  await visit(phone, '#/data', msg('tab.data'))
  assert.equal(await phone.page.getByText(noSheetWarning).count(), 0)

  await phone.page.evaluate(async () => {
    // the thief has the holder's passkey, and throws her sheet out
    const [{ usePasskey }, { Host }, { commit }, { update }] = await Promise.all(
      ['model/passkey.js', 'model/host.js', 'model/passport.js', '../../../registry/client/js/index.js'].map(
        (path) => import(new URL(path, document.scripts[0].src)),
      ),
    )
    const { id, rotation } = await usePasskey()
    await commit(await Host.load(location.origin), id, (passport, when) =>
      update(rotation, passport, { ...passport.record, rotation: [rotation.multikey] }, [], when),
    )
  })

  await onClearedBrowser(phone) // the holder's own device has the same passkey, and leads her to the sheet that she has
  await waitForText(phone, msg('addSheet.taken'))
  await visit(phone, '#/safety', msg('tab.safety'))
  await followLink(phone, msg('safety.notMine'))
  await waitForScreen(phone, msg('recover.title'))

  // On a new phone, the sheet undoes the theft and removes the stolen key.
  const replacementPhone = await newPhone()
  await replacementPhone.open('#/recover')
  await typeSheet(replacementPhone, sheet)
  assert.ok(await replacementPhone.page.getByLabel(msg('change.sheet')).isChecked())

  await press(replacementPhone, msg('continue'))
  await press(replacementPhone, msg('passkey.create'))
  await waitForScreen(replacementPhone, msg('review.none'))
  await visit(replacementPhone, '#/records/purchase', msg('shapes.purchase'))
  await waitForText(replacementPhone, 'Coffee')

  const { record } = await recordOf(id)
  assert.deepEqual(record.rotation[0], after.record.rotation[0])
  assert.equal(record.rotation.includes(before.record.rotation[0]), false)

  assert.equal(
    await dcann(['wallet', 'recover', '--keep-keys', '--yes', '--undo', 'none', file], { wallet: 'later' }),
    id,
  )
  assert.match(await dcann('vault ls records-purchase', { wallet: 'later' }), /purchase\//)
})

test('the throw-away key has no power after the handover, whatever has interrupted that', async () => {
  const phone = await newPhone({ synced: true })
  await openBegin(phone, 'cancel-create')
  await press(phone, startButton)
  await waitForError(phone, msg('error.passkey.declined'))
  assert.doesNotMatch(await phone.page.getByRole('alert').innerText(), /sheet/)
  assert.deepEqual(sentOperations(phone), [])

  // First the request that creates the passport is lost, and then the response to the handover.
  await openBegin(phone)
  await phone.page.route('**/v1/operations', (route) => route.abort(), { times: 1 })
  await press(phone, startButton)
  await waitForError(phone, msg('error.unanswered'))
  await openBegin(phone)
  await phone.page.route('**/v1/operations', (route) =>
    sentOperations(phone).length > 1 ? dropResponse(route) : route.continue(),
  )
  await press(phone, startButton)
  await waitForError(phone, msg('error.unanswered'))
  await phone.page.unroute('**/v1/operations')

  await openBegin(phone)

  /**
   * Saves the throw-away key in window.pair. Returns whether the stored one is extractable, or undefined if it is gone.
   */
  const inspectPendingKey = () =>
    phone.page.evaluate(async () => {
      const { inDatabase } = await import(new URL('model/passkey.js', document.scripts[0].src))
      const begun = await inDatabase('readonly', (store) => store.get('begun'))
      window.pair ??= begun.pair
      return begun?.pair.privateKey.extractable
    })

  assert.equal(await inspectPendingKey(), false)
  await press(phone, startButton)
  const id = await finishSetUp(phone)
  assert.equal(await inspectPendingKey(), undefined)
  assert.deepEqual(
    sentOperations(phone).map((op) => op.act),
    ['create', 'update'],
  )
  assert.equal((await phone.passkeys()).length, 1)

  await followLink(phone, addSheetTitle)
  await press(phone, msg('addSheet.go'))
  const { words } = await readSheet(phone)
  const file = await downloadWith(phone, msg('begin.save'))
  await press(phone, msg('begin.sheet.done'))
  await confirmSheet(phone, words)
  await waitForScreen(phone, msg('tab.safety'))

  // The throw-away key can neither update the passport, nor undo either of the two later changes.
  const refusals = await phone.page.evaluate(async (id) => {
    const [{ Host }, { readPassport }, { fromCryptoKeys, recover, update }] = await Promise.all(
      ['model/host.js', 'model/passport.js', '../../../registry/client/js/index.js'].map(
        (path) => import(new URL(path, document.scripts[0].src)),
      ),
    )
    const host = await Host.load(location.origin)
    const key = await fromCryptoKeys(window.pair)
    const passport = await readPassport(host, id)
    const [{ record }, ...later] = passport.changes
    const tries = [update(key, passport, record), ...later.map(({ name }) => recover(key, passport, name, record))]

    return Promise.all(
      tries.map(async (op) =>
        host
          .registry('xz')
          .submit(await op)
          .then(
            () => 'taken',
            (error) => error.kind,
          ),
      ),
    )
  }, id)

  assert.deepEqual(refusals, ['forbidden', 'forbidden', 'forbidden'])

  assert.equal(
    await dcann(['wallet', 'recover', '--keep-keys', '--yes', '--undo', 'none', file], { wallet: 'second' }),
    id,
  )
  const { record, undone = [] } = await recordOf(id)
  assert.equal(record.rotation.length, 3)
  assert.deepEqual(undone, [])
})

test('a passport that somebody else has changed before the handover is not used', async () => {
  const phone = await newPhone({ synced: true })
  await openBegin(phone, 'cancel-get')
  await press(phone, startButton)
  await answerDialog(phone, msg('cancel'))
  await waitForError(phone, msg('error.passkey.declined'))
  await openBegin(phone)
  await phone.page.evaluate(async () => {
    // an attacker lists the passkey below the throw-away key
    const [{ inDatabase }, { Host }, { fromCryptoKeys, update }] = await Promise.all(
      ['model/passkey.js', 'model/host.js', '../../../registry/client/js/index.js'].map(
        (path) => import(new URL(path, document.scripts[0].src)),
      ),
    )
    const { pair, create, expected } = await inDatabase('readonly', (store) => store.get('begun'))
    const record = { ...create.record, rotation: [...create.record.rotation, expected] }
    const host = await Host.load(location.origin)
    const key = await fromCryptoKeys(pair)
    await host.registry('xz').submit(await update(key, create, record))
  })

  await press(phone, startButton)
  await waitForError(phone, msg('error.begin.stopped'))
  const hijackedId = sentOperations(phone).at(-1).id
  await press(phone, startButton)
  assert.notEqual(await finishSetUp(phone), hijackedId)
})

test('an attempt whose create has become too old begins again', async () => {
  const phone = await newPhone({ synced: true })
  await openBegin(phone)
  await phone.page.clock.setSystemTime(Date.now() - 11 * 60_000)
  await phone.page.route('**/v1/operations', (route) => route.abort(), { times: 1 })
  await press(phone, startButton)
  await waitForError(phone, msg('error.unanswered'))
  await openBegin(phone)
  await press(phone, startButton)
  await finishSetUp(phone)
  assert.deepEqual(
    sentOperations(phone).map((op) => op.act),
    ['create', 'create', 'update'],
  )
})

test('a secret as an array, only at the first use, or after a fresh tap gives the same keys later', async () => {
  const cases = [
    { quirk: 'array', prompts: 2 },
    { quirk: 'late', prompts: 3 },
    { quirk: 'tap', prompts: 2 },
  ]

  for (const { quirk, prompts } of cases) {
    const phone = await newPhone({ synced: true })
    await openBegin(phone, quirk)
    await press(phone, startButton)
    if (quirk === 'tap') {
      await phone.page.getByRole('dialog').waitFor()
      await checkScreen(phone.page, 'fresh-tap')
      await answerDialog(phone, msg('passkey.tap.yes'))
    }

    await finishSetUp(phone)
    assert.equal(await phone.page.evaluate('prompts.length'), prompts, quirk)
    await onClearedBrowser(phone)
    await waitForScreen(phone, addSheetTitle)
  }
})

test('a passkey that gives another secret at its first use never gets the passport', async () => {
  const phone = await newPhone({ synced: true })
  for (const quirk of ['unsteady', 'random']) {
    await openBegin(phone, quirk)
    await press(phone, startButton)
    await waitForError(phone, msg('error.passkey.unsteady'))
  }

  await openBegin(phone, 'unsteady')
  await press(phone, msg('continue'))
  const { words } = await readSheet(phone)
  await press(phone, msg('begin.sheet.done'))
  await confirmSheet(phone, words)
  await press(phone, msg('passkey.create'))
  await waitForError(phone, msg('error.passkey.unsteady'))
  assert.deepEqual(
    sentOperations(phone).map((op) => op.act),
    ['create', 'create'],
  )
})

test('a passkey without a backup or a PRF gets the passport only together with a sheet', async () => {
  for (const options of [{ synced: false }, { synced: true, prf: false }]) {
    const phone = await newPhone(options)
    await openBegin(phone)
    await press(phone, startButton)
    if (options.prf === false) await answerDialog(phone, msg('passkey.inBrowser.yes'))

    const { id, words } = await readSheet(phone)
    if (!options.synced) await checkScreen(phone.page, 'sheet-at-once')
    assert.equal((await recordOf(id)).seq, 0)

    await press(phone, msg('begin.sheet.done'))
    await confirmSheet(phone, words)
    await finishSetUp(phone)
    assert.deepEqual(
      sentOperations(phone).map((op) => op.record.rotation.length),
      [1, 2],
    )

    await phone.page.reload()
    await unlockWallet(phone)
    await waitForScreen(phone, msg('tab.data'))
  }
})
