// Tests identity links (attestations): getting one at an attestor's login or as a file, and showing it to a company.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Gate, GateSession, readGrant } from '../../../../registry/client/js/index.js'
import { fetchText, hostURL } from '../lib/http.mjs'
import { checkScreen, dcann, markSecret, newPhone, register, test, testbed, until } from '../lib/index.mjs'
import { startLogin } from '../lib/login.mjs'
import { dcannServer, freePorts } from '../lib/testbed.mjs'
import { addFolder, attestation, requestLink, signerOf, waitForText } from './steps-grants.mjs'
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
  await press(phone, 'Log in there')
  await phone.page.getByLabel('Customer').fill('ada')
  await press(phone, button)
  await waitForText(phone, 'Open your passport to fetch your confirmation')
  await unlockWallet(phone)
}

test('the shop asks for a mobile number; she has it confirmed at a real login, and the shop learns only that', async (t) => {
  const phone = await newPhone()
  markSecret(mobileNumber)
  await Promise.all([startAttestor(t), createPassport(phone)])
  await phone.page.goto(testbed.shop.url)
  await followLink(phone, /mobile number/)
  await unlockWallet(phone)
  await waitForText(phone, 'You have not had this confirmed yet')
  await checkScreen(phone.page, 'request-link-missing')
  await followLink(phone, 'Get it confirmed')
  await waitForScreen(phone, 'Confirm your mobile number')
  await checkScreen(phone.page, 'identity-add')
  await logIn(phone, 'Cancel')
  await waitForError(phone, 'You did not log in')
  await followLink(phone, 'Start again')

  // Storing the attestation fails after the login's one-time code is spent. A reload must still finish.
  await phone.page.route(`${testbed.vault.url}/s/*/mobile-*`, (route) => route.abort(), { times: 1 })
  await logIn(phone)
  await waitForError(phone, 'The vault does not answer')
  await checkScreen(phone.page, 'identity-unsaved')
  await phone.page.reload()
  await unlockWallet(phone)
  await waitForScreen(phone, 'Corner Shop asks for your data')
  await waitForText(phone, mobileNumber)
  await checkScreen(phone.page, 'request-link')
  assert.doesNotMatch(
    await phone.page.evaluate(() => JSON.stringify(localStorage)),
    /~/,
    'the browser keeps the attestation',
  )

  await press(phone, 'Yes, allow')
  await phone.page.waitForURL(`${testbed.shop.url}/**`)
  await phone.page.getByText(`Your number is ${mobileNumber}, confirmed by Mobile One`).waitFor()
  await checkScreen(phone.page, 'shop-mobile')

  // The grant shows the number, and no other claim of the login.
  await phone.open('#/looked')
  await unlockWallet(phone)
  await waitForText(phone, 'Confirmed mobile number')
  await followLink(phone, 'You gave Corner Shop permission')
  await waitForText(phone, mobileNumber)
  await checkScreen(phone.page, 'permission-link')

  const [first, ...others] = await shownTo(testbed.shop, grantNameInURL(phone))
  assert.deepEqual(first.claims, { phone_number: mobileNumber })
  assert.deepEqual(others, [])

  // A forged answer of an attestor is refused. A real renewal works.
  await visit(phone, '#state=forged&code=forged', 'Nothing was confirmed')
  await waitForError(phone, 'not begun in this browser')
  await followLink(phone, 'Benefits')
  await followLink(phone, 'Confirmed identities')
  await followLink(phone, 'Mobile number')
  await press(phone, 'Renew') // the login remembers the holder, or asks again
  await phone.page.getByLabel('Customer').or(phone.page.getByText('Open your passport to fetch')).waitFor()
  if (await phone.page.getByLabel('Customer').isVisible()) {
    await phone.page.getByLabel('Customer').fill('ada')
    await press(phone, 'Log in')
  }

  await unlockWallet(phone)
  await waitForScreen(phone, 'Mobile number')
  await waitForText(phone, 'Corner Shop')
  await checkScreen(phone.page, 'identity')

  // The attestation and its grant survive a move to another vault.
  await visit(phone, '#/move-vault', 'Move to another vault')
  await phone.page.getByLabel('Vault Two').check()
  await press(phone, 'Continue')
  await waitForText(phone, 'Confirmed mobile number')
  await press(phone, 'Move now')
  await waitForScreen(phone, 'You have moved to Vault Two')
  await visit(phone, '#/identities', 'Confirmed identities')
  await waitForText(phone, mobileNumber)
  await visit(phone, '#/permissions', 'Permissions')
  await waitForText(phone, 'Current (1)')
  await followLink(phone, 'Corner Shop')
  await waitForText(phone, 'Vault Two')
  assert.deepEqual((await shownTo(testbed.shop, grantNameInURL(phone), testbed.vault2))[0].claims, first.claims)

  await press(phone, 'Take this permission back')
  await waitForText(phone, 'has ended for good')
  await assert.rejects(shownTo(testbed.shop, grantNameInURL(phone), testbed.vault2), { reason: 'revoked' })

  // The same number cannot be confirmed for a second passport.
  const secondPhone = await newPhone()
  await createPassport(secondPhone)
  await visit(secondPhone, '#/identities/add/mobile', 'Confirm your mobile number')
  await logIn(secondPhone)
  await waitForError(secondPhone, 'confirmed for another passport')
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
  await visit(phone, '#/identities', 'Confirmed identities')
  await checkScreen(phone.page, 'identities-empty')
  await followLink(phone, 'Confirm an identity')
  await followLink(phone, 'Add from a file')
  await waitForText(phone, id)

  // An attestation is an SD-JWT: a signed part and its claims, joined by "~". These expire in five days.
  const expiringAttestation = await attestation(office, id, person)
  const otherAttestation = await attestation(office, id, { given_name: 'Eve' })
  const cases = [
    { text: expiringAttestation.slice(0, -9), sentence: 'damaged or cut off' },
    { text: await attestation(office, testbed.shop.id, person), sentence: 'for another passport' },
    { text: await attestation(office, id, person, { exp: Math.floor(Date.now() / 1000) - 1 }), sentence: 'has ended' },
    { text: await attestation(stranger, id, person), sentence: 'not accredited' },
    { text: `${expiringAttestation.split('~')[0]}~${otherAttestation.split('~')[1]}~`, sentence: 'was altered' },
    { text: 'x'.repeat(20_000), sentence: 'too long' },
    { text: await attestation({ ...office, key: stranger.key }, id, person), sentence: 'signature does not count' },
  ]

  for (const { text, sentence } of cases) {
    await phone.page.getByLabel('Or paste its text').fill(text)
    await press(phone, 'Add it')
    await waitForError(phone, sentence)
  }

  await checkScreen(phone.page, 'identity-file')
  await phone.page.getByLabel('Or paste its text').fill(` "${expiringAttestation.replace(/.{70}/g, '$&\n')}"\n`)
  await press(phone, 'Add it')
  await waitForScreen(phone, 'Identity document')
  await waitForText(phone, markup)
  await addFolder(phone, 'Purchases')
  await visit(phone, '#/data', 'My data')
  await waitForText(phone, 'Identity document: its confirmation ends on')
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
  await visit(phone, await ask({ claims: ['birthdate'] }), 'This request cannot be answered')
  await visit(phone, await ask({ assurance: 'high' }), 'Wine Shop asks for your data')
  await waitForText(phone, 'not checked strictly enough')
  await visit(phone, await ask(), 'Wine Shop asks for your data')
  await waitForText(phone, 'They do not see: Date of birth')
  await phone.page.getByLabel('First name').check()
  await checkScreen(phone.page, 'request-link-optional')
  assert.equal(await phone.page.locator('main img').count(), 0)

  await phone.page.route(`${site}**`, (route) => route.fulfill({ body: 'Thanks' }))
  await press(phone, 'Yes, allow')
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
  await followLink(phone, 'Renew: Identity document')
  await followLink(phone, 'Renew with a file')
  await phone.page.getByLabel('The file', { exact: true }).setInputFiles({
    name: 'id.txt',
    mimeType: 'text/plain',
    buffer: Buffer.from(`\ufeff${renewedAttestation}\r\n`, 'utf16le'),
  })
  await press(phone, 'Add it')
  await waitForText(phone, 'One permission has your earlier confirmation')
  await checkScreen(phone.page, 'identity-renewed')
  await press(phone, 'Show the new one, with the same details')
  await phone.page.getByText('Your permissions have the new confirmation').waitFor()
  await visit(phone, '#/permissions', 'Permissions')
  await followLink(phone, 'Wine Shop')
  await press(phone, 'Renew')
  await answerDialog(phone, 'Renew')
  await phone.page.getByText('The permission is renewed').waitFor()

  const grantHash = new URL(phone.page.url()).hash
  const [newer] = await shownTo(company, grantNameInURL(phone))
  assert.deepEqual(newer.claims, agreedClaims)
  assert.equal(newer.name === shown.name, false)

  // Once the attestation is removed (here in German), its grant cannot be renewed.
  await visit(phone, '#/identities', 'Confirmed identities')
  await phone.page.getByLabel('Language').selectOption('de')
  await waitForScreen(phone, 'Bestätigte Identitäten')
  await checkScreen(phone.page, 'identities-german')
  await followLink(phone, 'Ausweis')
  await press(phone, 'Entfernen')
  await answerDialog(phone, 'Entfernen')
  await waitForText(phone, 'Noch ist nichts bestätigt')
  await visit(phone, grantHash, 'Wine Shop')
  await phone.page.getByLabel('Sprache').selectOption('en')
  await press(phone, 'Renew')
  await waitForError(phone, 'was removed')
})
