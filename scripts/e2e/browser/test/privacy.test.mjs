// Tests that private folders stay private, also at a provider that runs no gate.
import assert from 'node:assert/strict'
import { fetchJSON } from '../lib/http.mjs'
import { checkScreen, dcann, newPhone, register, test, testbed, until } from '../lib/index.mjs'
import { msg, msgFirst } from '../lib/texts.mjs'
import { addFolder, chooseFiles, waitForText } from './steps-grants.mjs'
import { answerDialog, createPassport, press, reopen, visit, waitForError, waitForScreen } from './steps-passport.mjs'
import { saveSheet } from './steps-sheet.mjs'

/** @import { Phone } from '../lib/phone.mjs' */

/** @type {(phone: Phone, id: string, visibility: string) => Promise<void>} */
async function saveVisibility(phone, id, visibility) {
  await visit(phone, `#/data/${id}/edit`, /./)
  await phone.page.locator(`[name=visibility][value=${visibility}]`).check()
  await press(phone, msg('form.save'))
}

/**
 * Suspends a provider of xy, and waits until the wallet's host stops offering it to later journeys.
 * @param {string} id
 */
async function withdraw(id) {
  await dcann(`org status --yes --accreditation-key xy/accreditation.pem --status suspended ${id}`, { country: 'xy' })
  const host = testbed.wallet.url.replace('dcann-wallet.', '')
  await until('the host to drop the provider', async () => {
    const { providers } = await fetchJSON(`${host}/providers.json`)
    return providers.every((provider) => provider.id !== id)
  })
}

test('a folder that was open to all is not open when it is listed again', async () => {
  const phone = await newPhone()
  await createPassport(phone)
  await addFolder(phone, 'Notes')
  await chooseFiles(phone, ['a.txt', 'a note'])
  await waitForText(phone, 'a.txt')
  await visit(phone, '#/data/notes/publish', msg('publish.title'))
  const address = await phone.page.locator('main:not([inert]) code').innerText()
  const anybodyReads = async () => (await fetch(`${address}a.txt`)).ok
  await press(phone, msg('publish.yes'))
  await phone.page.getByText(msg('publish.done')).waitFor()
  assert.equal(await anybodyReads(), true)
  await waitForScreen(phone, 'Notes')

  await saveVisibility(phone, 'notes', 'granted')
  await answerDialog(phone, msg('form.save'))
  await waitForScreen(phone, 'Notes')
  await saveVisibility(phone, 'notes', 'public')
  await waitForScreen(phone, 'Notes')
  assert.equal(await anybodyReads(), false)
})

for (const choice of ['hide', 'show']) {
  test(`without a gate she makes a folder private, and chooses to ${choice} another in a move`, async (t) => {
    const endpoint = `${testbed.shop.url}/files/`
    const provider = await register(`Plain ${choice}`, `--role provider --endpoint ${endpoint}`, { country: 'xy' })
    t.after(() => withdraw(provider.id))

    const phone = await newPhone()
    phone.allow(/blocked by CORS policy/) // a plain web server sends no CORS headers
    const sheet = await createPassport(phone, { country: 'xy' })
    saveSheet(`${choice}.txt`, sheet)
    const terminal = (command, country = 'xy') => dcann(command, { wallet: choice, country })
    await terminal(`wallet recover --keep-keys --yes --undo none ${choice}.txt`)
    const at = `--yes --provider ${provider.id} --class Interest`
    await terminal(`strand add --id listed --path s/1 --visibility public ${at}`)
    await terminal(`strand add --id diary --path s/2 ${at}`)
    await terminal(`strand accept --key ${provider.key} --id diary --path s/2 ${sheet.id}`)

    await reopen(phone, '#/data')
    await saveVisibility(phone, 'listed', 'granted')
    await phone.page.getByRole('dialog', { name: msg('form.noGate') }).waitFor()
    await checkScreen(phone.page, 'form-no-gate')
    await answerDialog(phone, msg('form.save'))
    await waitForScreen(phone, 'Listed')
    const { strands = [] } = await fetchJSON(`${testbed.xy.url}/v1/records/${sheet.id}?consistency=linearizable`)
    assert.deepEqual(strands, [])

    await visit(phone, '#/move-country', msg('move.title'))
    await phone.page.getByLabel(msgFirst('country.test', { code: 'XZ' })).check()
    await press(phone, msg('move.begin'))
    await answerDialog(phone, msg('move.begin'))
    await waitForScreen(phone, msg('move.end'))
    await press(phone, msg('move.end'))
    await answerDialog(phone, msg('move.end'))
    await waitForError(phone, msg('error.move.private'))

    await press(phone, msg('move.end'))
    await phone.page.getByLabel(msg(`move.private.${choice}`)).check()
    await checkScreen(phone.page, 'move-private')
    const arrival = phone.page.waitForRequest((r) => r.method() === 'POST' && r.url().endsWith('/v1/arrivals'))
    await answerDialog(phone, msg('move.end'))
    const placements = (await arrival).postDataJSON().bundle.at(-1).strands
    assert.equal(placements.length, 2)
    assert.equal(placements.filter(({ last }) => last).length, choice === 'hide' ? 0 : 1)
    await waitForScreen(phone, msg('tab.safety'))
    await visit(phone, '#/data/diary/edit', msg('form.edit', { folder: 'Diary' }))
  })
}
