// Tests signing in at a company, with and without a permission. The company is the command line.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { checkScreen, dcann, newPhone, register, test, testbed } from '../lib/index.mjs'
import { msg } from '../lib/texts.mjs'
import { waitForText } from './steps-grants.mjs'
import { createPassport, press, waitForScreen } from './steps-passport.mjs'

test('she gives her name and addresses from an empty vault, and then signs in with one press and no new grant', async (t) => {
  const site = createServer((_, answer) => answer.end('Welcome')).listen(0, '127.0.0.1')
  t.after(() => site.close())
  await once(site, 'listening')

  const domain = `localhost:${site.address().port}`
  const club = await register(
    'Book Club',
    `--role recipient --domain ${domain} --use ServicePersonalisation:Name+EmailAddress+PhysicalAddress`,
  )
  const phone = await newPhone()
  const requestFlags = (shapes) => ` --purpose ServicePersonalisation --life P90D --shape ${shapes}`
  let link

  /** Makes a sign-in request with these flags of dcann request, keeps it in `link`, and opens it. */
  const beginSignIn = async (flags = '') => {
    link = await dcann(
      `request --key ${club.key} --sign-in --redirect-uri http://${domain}/back` +
        ` --wallet-url ${testbed.wallet.url}/${flags} ${club.id}`,
    )
    await phone.page.goto(link)
    await waitForScreen(phone, /Book Club/)
  }

  /** Presses a button, which must use the passkey once, and returns what the company has verified. */
  const finishSignIn = async (button) => {
    const before = await phone.passkeyUses()
    await press(phone, button)
    await phone.page.waitForURL(`http://${domain}/**`)
    assert.equal(await phone.passkeyUses(), before + 1)
    return JSON.parse(await dcann(['fetch', 'grant', '-o', 'json', '--key', club.key, link, phone.page.url()]))
  }

  // The first sign-in creates a passport, and a grant for three folders: one for each shape (type of record).
  await beginSignIn(requestFlags('name,email,address'))
  await checkScreen(phone.page, 'login-new')
  const { id } = await createPassport(phone)
  await waitForScreen(phone, msg('request.title', { company: 'Book Club' }))
  await waitForText(phone, msg('login.note'))
  await phone.page
    .getByRole('link', { name: msg('request.fillIn') })
    .first()
    .click()
  await phone.page.locator('[name=name]').fill('Ada Example')
  await phone.page.locator('[name=email]').fill('ada@example.org')
  await phone.page.locator('[name=locality]').fill('Exampleton')
  await press(phone, msg('form.save'))
  await waitForScreen(phone, msg('request.title', { company: 'Book Club' }))
  await waitForText(phone, 'Exampleton')

  const firstGrant = await finishSignIn(msg('request.yes'))
  assert.deepEqual(firstGrant.passport, id)
  assert.equal(firstGrant.locations.length, 3)

  // Later sign-ins that ask for the same or less reuse that grant.
  await beginSignIn(requestFlags('name,email,address'))
  await checkScreen(phone.page, 'login')
  assert.equal((await finishSignIn(msg('login.yes'))).name, firstGrant.name)

  await phone.clearStorage() // all that the holder's other device has is the passkey
  await beginSignIn(requestFlags('email'))
  assert.equal((await finishSignIn(msg('login.yes'))).name, firstGrant.name)

  // A sign-in that asks for no data tells only the passport's identifier.
  await beginSignIn()
  assert.deepEqual(await finishSignIn(msg('login.yes')), { passport: id })
  await phone.clearStorage() // a browser that knows nothing asks for the holder's passkey, and makes no second passport
  await beginSignIn()
  await checkScreen(phone.page, 'login-unknown')
  assert.deepEqual(await finishSignIn(msg('login.yes')), { passport: id })

  // Other terms need a new consent.
  await beginSignIn(`${requestFlags('email')} --retention P30D`)
  await press(phone, msg('login.yes'))
  await waitForScreen(phone, msg('request.title', { company: 'Book Club' }))
  await beginSignIn(requestFlags('name')) // only the fragment changes, so the wallet stays open
  await waitForText(phone, msg('login.covered'))
  assert.equal((await finishSignIn(msg('login.yes'))).name, firstGrant.name)

  await beginSignIn()
  await press(phone, msg('cancel'))
  await phone.page.waitForURL(/error=access_denied/)
  await phone.open()
  await waitForScreen(phone, msg('welcome.back'))
})
