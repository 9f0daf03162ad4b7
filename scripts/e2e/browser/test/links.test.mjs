// Tests identity links (attestations): getting one at an attestor's login or as a file, and showing it to a company.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Gate, GateSession, readGrant } from '../../../../registry/client/js/index.js'
import { fetchText, hostURL } from '../lib/http.mjs'
import { checkScreen, dcann, markSecret, newPhone, register, test, testbed, until } from '../lib/index.mjs'
import { startLogin } from '../lib/login.mjs'
import { dcannServer, freePorts } from '../lib/testbed.mjs'
import { msg, msgLike, rowButton } from '../lib/texts.mjs'
import { addFolder, attestation, requestLink, revoke, signerOf, waitForText } from './steps-grants.mjs'
import {
  answerDialog,
  createPassport,
  followLink,
  press,
  unlockWallet,
  visit,
  waitForError,
  waitForScreen,
} from './steps-passport.mjs'

const mobileNumber = '+4915112345678'
const markup = '<img src=x onerror=alert(1)>'

/** Returns the attestations that the grant with this name shows to its company. */
async function shownTo(company, name, vault = testbed.vault) {
  const gate = await Gate.discover({ id: vault.id, record: { endpoints: [{ url: `${vault.url}/` }] } })
  const { grant } = await new GateSession(gate, await signerOf(company), `grant:${name}`).token()
  return (await readGrant(grant)).shown
}

const grantNameInURL = (phone) => new URL(phone.page.url()).hash.split('/').at(-1)

/** Waits until the wallet's host lists an attestor. */
const waitUntilListed = ({ id }) =>
  until('the attestor to be listed', async () => (await fetchText(hostURL('/attestors.json'))).includes(id))

/** Starts Mobile One, which attests a customer's mobile number after a login. */
async function startAttestor(t) {
  const [port, loginPort] = await freePorts(2)
  const attestor = await register('Mobile One', `--role attestor --domain localhost:${port}`)
  const client = { client_id: 'attestor', client_secret: 'a secret of this test' }
  t.after(
    await startLogin(
      loginPort,
      { ...client, redirect_uris: [`http://localhost:${port}/dcann/attestor/callback`] },
      {
        ada: { name: 'Ada Example', email: 'ada@example.org', phone_number: mobileNumber, phone_number_verified: true },
      },
    ),
  )
  writeFileSync(join(testbed.dir, 'oidc-secret'), client.client_secret, { mode: 0o600 })
  await dcannServer('attestor', [
    'attestor',
    '--attestor',
    attestor.id,
    '--sign-key',
    `sign-1=${attestor.key}`,
    '--data',
    join(testbed.dir, 'attestor'),
    '--http',
    `127.0.0.1:${port}`,
    '--admin',
    'off',
    '--kind',
    'mobile',
    '--oidc-issuer',
    `http://localhost:${loginPort}`,
    '--oidc-client-id',
    client.client_id,
    '--oidc-client-secret-file',
    join(testbed.dir, 'oidc-secret'),
  ]).start()
  await waitUntilListed(attestor)
}

/** Goes from the list of attestors to the login, presses a button there, and opens the wallet again. */
async function logIn(phone, button = 'Log in') {
  await phone.page.getByLabel('Mobile One').check()
  await press(phone, msg('linkAdd.go'))
  await phone.page.getByLabel('Customer').fill('ada')
  await press(phone, button)
  await waitForText(phone, msg('welcome.login'))
  await unlockWallet(phone)
}

test('the shop asks for a mobile number; she has it confirmed at a real login, and the shop learns only that', async (t) => {
  const phone = await newPhone()
  markSecret(mobileNumber)
  await Promise.all([startAttestor(t), createPassport(phone)])
  await phone.page.goto(testbed.shop.url)
  await followLink(phone, /mobile number/)
  await unlockWallet(phone)
  await waitForText(phone, msg('linkAsk.none'))
  await checkScreen(phone.page, 'request-link-missing')
  await followLink(phone, msg('linkAsk.get'))
  await waitForScreen(phone, msg('link.get.mobile'))
  await checkScreen(phone.page, 'identity-add')
  await logIn(phone, 'Cancel')
  await waitForError(phone, msg('error.link.login-denied'))
  await followLink(phone, msg('linkLogin.anew'))

  // Storing the attestation fails after the login's one-time code is spent. A reload must still finish.
  await phone.page.route(`${testbed.vault.url}/s/*/mobile-*`, (route) => route.abort(), { times: 1 })
  await logIn(phone)
  await waitForError(phone, msg('error.gate.unreachable'))
  await checkScreen(phone.page, 'identity-unsaved')
  await phone.page.reload()
  await unlockWallet(phone)
  await waitForScreen(phone, msg('request.title', { company: 'Corner Shop' }))
  await waitForText(phone, mobileNumber)
  await checkScreen(phone.page, 'request-link')
  assert.doesNotMatch(
    await phone.page.evaluate(() => JSON.stringify(localStorage)),
    /~/,
    'the browser keeps the attestation',
  )

  await press(phone, msg('request.yes'))
  await phone.page.waitForURL(`${testbed.shop.url}/**`)
  await phone.page.getByText(`Your number is ${mobileNumber}, confirmed by Mobile One`).waitFor()
  await checkScreen(phone.page, 'shop-mobile')

  // The grant shows the number, and no other claim of the login.
  await phone.open('#/looked')
  await unlockWallet(phone)
  await waitForText(phone, msg('link.asked.mobile'))
  await followLink(phone, msg('event.granted', { company: 'Corner Shop' }))
  await waitForText(phone, mobileNumber)
  await checkScreen(phone.page, 'permission-link')

  const [first, ...others] = await shownTo(testbed.shop, grantNameInURL(phone))
  assert.deepEqual(first.claims, { phone_number: mobileNumber })
  assert.deepEqual(others, [])

  // My data does not call the confirmed identities private now.
  await visit(phone, '#/data', msg('tab.data'))
  const identities = phone.page.locator('a[href="#/identities"]')
  await identities.getByText(msg('folder.shared', { count: 1 })).waitFor()

  // A forged answer of an attestor is refused. A real renewal works.
  await visit(phone, '#state=forged&code=forged', msg('linkLogin.failed'))
  await waitForError(phone, msg('error.link.foreign-login'))
  await followLink(phone, msg('tab.benefits'))
  await followLink(phone, msg('links.title'))
  await followLink(phone, msg('link.kind.mobile'))
  await press(phone, msg('link.renew')) // the login remembers the holder, or asks again
  await phone.page
    .getByLabel('Customer')
    .or(phone.page.getByText(msg('welcome.login')))
    .waitFor()
  if (await phone.page.getByLabel('Customer').isVisible()) {
    await phone.page.getByLabel('Customer').fill('ada')
    await press(phone, 'Log in')
  }

  await unlockWallet(phone)
  await waitForScreen(phone, msg('link.kind.mobile'))
  await waitForText(phone, 'Corner Shop')
  await checkScreen(phone.page, 'identity')

  // The attestation and its grant survive a move to another vault.
  await visit(phone, '#/move-vault', msg('moveVault.title'))
  await phone.page.getByLabel('Vault Two').check()
  await press(phone, msg('continue'))
  await waitForText(phone, msg('link.asked.mobile'))
  await press(phone, msg('moveVault.go'))
  await waitForScreen(phone, msg('moveVault.done', { to: 'Vault Two' }))
  await visit(phone, '#/identities', msg('links.title'))
  await waitForText(phone, mobileNumber)
  await visit(phone, '#/permissions', msg('tab.permissions'))
  await waitForText(phone, msg('permissions.open', { count: 1 }))
  await followLink(phone, 'Corner Shop')
  await waitForText(phone, 'Vault Two')
  assert.deepEqual((await shownTo(testbed.shop, grantNameInURL(phone), testbed.vault2))[0].claims, first.claims)

  await revoke(phone)
  await waitForText(phone, msg('why.revoked'))
  await assert.rejects(shownTo(testbed.shop, grantNameInURL(phone), testbed.vault2), { reason: 'revoked' })

  // The same number cannot be confirmed for a second passport.
  const secondPhone = await newPhone()
  await createPassport(secondPhone)
  await visit(secondPhone, '#/identities/add/mobile', msg('link.get.mobile'))
  await logIn(secondPhone)
  await waitForError(secondPhone, msg('error.link.account-linked'))
})

test('a link from a desk: bad ones get a sentence, only agreed claims go out, and its renewal reaches the company', async () => {
  const [phone, [port]] = await Promise.all([newPhone(), freePorts(1)])
  const site = `http://localhost:${port}/`
  const [{ id }, office, stranger, company] = await Promise.all([
    createPassport(phone),
    register('Town Hall', '--role attestor --domain town.example'),
    register('Not Accredited', '--role attestor --domain stranger.example', { accredited: false }),
    register(
      'Wine Shop',
      `--role recipient --domain localhost:${port} --use AgeVerification:PurchasesAndSpendingHabit+AgeRange+Name`,
    ),
  ])
  const person = { given_name: markup, family_name: 'Example', birthdate: '1990-02-28', age_over_18: true }
  await visit(phone, '#/identities', msg('links.title'))
  await checkScreen(phone.page, 'identities-empty')
  await followLink(phone, msg('links.add'))
  await followLink(phone, msg('linkFile.title'))
  await waitForText(phone, id)

  // An attestation is an SD-JWT: a signed part and its claims, joined by "~". These expire in five days.
  const expiringAttestation = await attestation(office, id, person)
  const otherAttestation = await attestation(office, id, { given_name: 'Eve' })
  const cases = [
    { text: expiringAttestation.slice(0, -9), sentence: msg('error.link.invalid') },
    { text: await attestation(office, testbed.shop.id, person), sentence: msg('error.link.not-yours') },
    {
      text: await attestation(office, id, person, { exp: Math.floor(Date.now() / 1000) - 1 }),
      sentence: msg('error.link.link-expired'),
    },
    { text: await attestation(stranger, id, person), sentence: msg('error.link.attestor-inactive') },
    {
      text: `${expiringAttestation.split('~')[0]}~${otherAttestation.split('~')[1]}~`,
      sentence: msg('error.link.false-link'),
    },
    { text: 'x'.repeat(20_000), sentence: msg('error.link.too-large') },
    { text: await attestation({ ...office, key: stranger.key }, id, person), sentence: msg('error.link.false-link') },
  ]

  for (const { text, sentence } of cases) {
    await phone.page.getByLabel(msg('linkFile.text')).fill(text)
    await press(phone, msg('linkFile.add'))
    await waitForError(phone, sentence)
  }

  await checkScreen(phone.page, 'identity-file')
  await phone.page.getByLabel(msg('linkFile.text')).fill(` "${expiringAttestation.replace(/.{70}/g, '$&\n')}"\n`)
  await press(phone, msg('linkFile.add'))
  await waitForScreen(phone, msg('link.kind.passport'))
  await waitForText(phone, markup)
  await addFolder(phone, 'Purchases')
  await visit(phone, '#/data', msg('tab.data'))
  await waitForText(phone, msgLike('links.ending', { kind: msg('link.kind.passport') }))
  await checkScreen(phone.page, 'data-link-ending')

  // The company gets the required claim, and only the optional claim that the holder ticks.
  const ask = (link) =>
    requestLink({
      by: company,
      redirect_uri: site,
      detail: { purpose: 'https://w3id.org/dpv#AgeVerification' },
      links: [
        { vct: 'urn:dcann:link:passport', claims: ['age_over_18'], optional: ['given_name', 'family_name'], ...link },
      ],
    })
  await visit(phone, await ask({ claims: ['birthdate'] }), msg('request.refused'))
  await visit(phone, await ask({ assurance: 'high' }), msg('request.title', { company: 'Wine Shop' }))
  await waitForText(phone, msg('linkAsk.weak'))
  await visit(phone, await ask(), msg('request.title', { company: 'Wine Shop' }))
  await waitForText(phone, msg('linkAsk.withheld', { claims: msg('claim.birthdate') }))
  await phone.page.getByLabel(msg('claim.given_name')).check()
  await checkScreen(phone.page, 'request-link-optional')
  assert.equal(await phone.page.locator('main img').count(), 0)

  await phone.page.route(`${site}**`, (route) => route.fulfill({ body: 'Thanks' }))
  await press(phone, msg('request.yes'))
  await phone.page.waitForURL(`${site}**`)

  const agreedClaims = { given_name: markup, age_over_18: true }
  const [shown] = await shownTo(company, new URL(phone.page.url()).searchParams.get('grant'))
  assert.deepEqual(shown.claims, agreedClaims)

  // A renewed attestation reaches the company with the same claims.
  const claims = Object.entries(person).flatMap(([claim, value]) => ['--claim', `${claim}=${value}`])
  const renewedAttestation = await dcann([
    'attest',
    id,
    '--attestor',
    office.id,
    '--sign-key',
    office.key,
    '--kind',
    'passport',
    '--assurance',
    'substantial',
    ...claims,
  ])
  await phone.open('#/data')
  await unlockWallet(phone)
  await followLink(phone, rowButton('link.renew', msg('link.kind.passport')))
  await followLink(phone, msg('link.renew.file'))
  await phone.page.getByLabel(msg('linkFile.file'), { exact: true }).setInputFiles({
    name: 'id.txt',
    mimeType: 'text/plain',
    buffer: Buffer.from(`\ufeff${renewedAttestation}\r\n`, 'utf16le'),
  })
  await press(phone, msg('linkFile.add'))
  await waitForText(phone, msgLike('link.behind'))
  await checkScreen(phone.page, 'identity-renewed')
  await press(phone, msg('link.update'))
  await phone.page.getByText(msg('link.updated')).waitFor()
  await visit(phone, '#/permissions', msg('tab.permissions'))
  await followLink(phone, 'Wine Shop')
  await press(phone, msg('grant.renew'))
  await answerDialog(phone, msg('grant.renew'))
  await phone.page.getByText(msg('grant.renewed')).waitFor()

  const grantHash = new URL(phone.page.url()).hash
  const [newer] = await shownTo(company, grantNameInURL(phone))
  assert.deepEqual(newer.claims, agreedClaims)
  assert.equal(newer.name === shown.name, false)

  // Once the attestation is removed (here in German), its grant cannot be renewed.
  await visit(phone, '#/identities', msg('links.title'))
  await phone.page.getByLabel(msg('language')).selectOption('de')
  await waitForScreen(phone, msg('links.title', {}, 'de'))
  await checkScreen(phone.page, 'identities-german')
  await followLink(phone, msg('link.kind.passport', {}, 'de'))
  await press(phone, msg('link.remove', {}, 'de'))
  await answerDialog(phone, msg('link.remove', {}, 'de'))
  await waitForText(phone, msg('links.none', {}, 'de'))
  await visit(phone, grantHash, 'Wine Shop')
  await phone.page.getByLabel(msg('language', {}, 'de')).selectOption('en')
  await press(phone, msg('grant.renew'))
  await waitForError(phone, msg('error.grant.link'))
})
