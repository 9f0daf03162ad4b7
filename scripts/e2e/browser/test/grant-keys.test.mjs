// Tests the key that signs grants: P-256 for a new passkey, and Ed25519 for a passkey of the release a74ec59.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Gate, GateSession } from '../../../../registry/client/js/index.js'
import { firefox } from '../lib/firefox.mjs'
import { newPhone, test, testbed } from '../lib/index.mjs'
import { repository } from '../lib/testbed.mjs'
import { msg, serveEarlierModule } from '../lib/texts.mjs'
import { addFolder, openAsGrantee, openLink, requestLink, revoke, signerOf, waitForGrant } from './steps-grants.mjs'
import { createPassport, unlockWallet, visit } from './steps-passport.mjs'

/** Creates a passport with the wallet of an earlier release, and then unlocks it with the present wallet. */
async function beginWithRelease(phone, release, options) {
  const dir = mkdtempSync(join(testbed.dir, release))
  const archive = execFileSync('git', ['archive', release, 'internal/apps/webwallet/page', 'registry/client/js'], {
    cwd: repository,
    maxBuffer: 1 << 26,
  })
  execFileSync('tar', ['-x', '-C', dir], { input: archive })

  const prefix = `/files/${release}`
  await phone.page.route('**/files/**/main.js', (route) =>
    route.fulfill({ contentType: 'text/javascript', body: `import '${prefix}/internal/apps/webwallet/page/main.js'` }),
  )
  await phone.page.route(`**${prefix}/**`, (route) =>
    serveEarlierModule(route, new URL(route.request().url()).pathname.replace(prefix, dir)),
  )
  await createPassport(phone, options)
  await phone.page.unrouteAll({ behavior: 'wait' })

  await phone.page.goto('about:blank')
  await phone.open()
  await unlockWallet(phone)
}

/** Gives the shop a grant, and revokes it. Returns the alg in its header. */
async function grantAndRevoke(phone) {
  await addFolder(phone, 'Receipts')
  await openLink(phone, await requestLink(), msg('request.title', { company: 'Corner Shop' }))
  await phone.page.getByRole('button', { name: msg('request.yes'), exact: true }).click()
  const name = await waitForGrant(phone)

  const gate = await Gate.discover({ id: testbed.vault.id, record: { endpoints: [{ url: `${testbed.vault.url}/` }] } })
  const { grant } = await new GateSession(gate, await signerOf(testbed.shop), `grant:${name}`).token()

  await phone.open()
  await unlockWallet(phone)
  await visit(phone, '#/permissions', msg('tab.permissions'))

  await revoke(phone, /: Corner Shop$/)
  await phone.page.getByRole('button', { name: /: Corner Shop$/ }).waitFor({ state: 'detached' })
  await assert.rejects(openAsGrantee(name), { reason: 'revoked' })

  return JSON.parse(Buffer.from(grant.split('.')[0], 'base64url')).alg
}

// PRF is the WebAuthn extension by which a passkey derives secrets. Without it, the browser stores the keys.
for (const prf of [true, false]) {
  const passkey = prf ? 'passkey' : 'passkey without PRF'

  test(`grant keys: a new ${passkey} grants with ES256, and revokes`, async () => {
    const phone = await newPhone({ prf })
    await createPassport(phone, { prf })
    assert.equal(await grantAndRevoke(phone), 'ES256')
  })

  test(`grant keys: a ${passkey} of a74ec59 opens, grants with Ed25519, and revokes`, async () => {
    const phone = await newPhone({ prf })
    await beginWithRelease(phone, 'a74ec590', { prf })
    assert.equal(await grantAndRevoke(phone), 'Ed25519')
  })
}

test('grant keys: Chromium and Firefox derive the key of FORMAT.md', async (t) => {
  const [, want] = readFileSync(join(repository, 'apps/FORMAT.md'), 'utf8').match(/^grant-p256 +(\w+)$/m)

  /** Runs in the page. It derives the key from the secret of the test vector, and tries a signature. */
  const derive = async () => {
    const load = (path) => import(new URL(path, document.scripts[0].src).href)
    const { deriveGrantKey } = await load('model/grant-key.js')
    const { fromCryptoKeys, verify } = await load('../../../registry/client/js/keys.js')
    const secret = new Uint8Array(32).fill(7)
    const key = await fromCryptoKeys(await deriveGrantKey(secret))
    return { multikey: key.multikey, signs: await verify(key.multikey, 'ES256', await key.sign(secret), secret) }
  }

  const phone = await newPhone()
  await phone.open()
  assert.deepEqual(await phone.page.evaluate(derive), { multikey: want, signs: true })

  const browser = await firefox(t)
  await browser.goto(testbed.wallet.url)
  assert.deepEqual(await browser.run(`return (${derive})()`), { multikey: want, signs: true })
})
