// Tests a vault whose provider deactivates its record in the registry, while the vault's server still runs.
import assert from 'node:assert/strict'
import { dcann, newPhone, test, until } from '../lib/index.mjs'
import { freePorts, startVault } from '../lib/testbed.mjs'
import { msg } from '../lib/texts.mjs'
import { addFolder, chooseFiles, upload, waitForText } from './steps-grants.mjs'
import { createPassport, unlockWallet, visit, waitForError } from './steps-passport.mjs'

test('she reaches her files at a provider that has closed its record, and stores no more there', async () => {
  const phone = await newPhone()
  const vault = await startVault('closing', 'Closing Vault', 'xz', ...(await freePorts(1)))

  /** Fetches a path from the wallet's host, and returns the status and the body as one text. */
  const fetchFromHost = (path) =>
    phone.page.evaluate(async (url) => {
      const response = await fetch(url)
      return `${response.status} ${await response.text()}`
    }, path)

  const isListed = async () => {
    const providers = await fetchFromHost('/providers.json')
    return providers.includes(vault.id)
  }

  await phone.open()
  await until('the host to list the vault', isListed)
  await createPassport(phone, { vault: 'Closing Vault' })
  await addFolder(phone, 'Purchases')
  await upload(phone, ['a.txt', 'hello'])

  await dcann(`org deactivate --yes --key ${vault.rotation} ${vault.id}`)
  await until('the host to drop the vault', async () => {
    if (await isListed()) return false
    const record = await fetchFromHost(`/v1/records/${vault.id}`)
    return record.includes('"deactivated"')
  })

  // The old file is still listed, and a new one is refused.
  await phone.open()
  await unlockWallet(phone)
  await visit(phone, '#/data/purchases', msg('shapes.purchase'))
  await waitForText(phone, 'a.txt')
  await chooseFiles(phone, ['b.txt', 'secret'])
  await waitForError(phone, msg('error.gate.provider-inactive'))
  assert.equal(await phone.page.locator('main a[href*="/file/"]').count(), 1)
})
