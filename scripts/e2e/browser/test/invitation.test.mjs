// Tests an invitation that carries a customer's existing folder at the vault's upstream.
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { checkScreen, dcann, newPhone, test, testbed } from '../lib/index.mjs'
import { freePorts, repository, Server } from '../lib/testbed.mjs'
import { msg } from '../lib/texts.mjs'
import { withOtherGate } from './steps-move.mjs'
import { createPassport, followLink, press, visit, waitForError } from './steps-passport.mjs'

/** Gives Vault Two an upstream with Anna's folder, and returns the code that a list of accounts yields for it. */
async function inviteAnna(t) {
  const file = (name) => join(testbed.dir, name)
  mkdirSync(file('storage/files/anna@example.org'), { recursive: true })
  writeFileSync(file('storage/files/anna@example.org/lease.txt'), 'ten years')
  writeFileSync(file('credential'), 'Bearer secret', { mode: 0o600 })
  writeFileSync(file('accounts.csv'), 'account,folder\nanna,anna@example.org\n')

  const [port] = await freePorts(1)
  const recipe = join(repository, 'docs/recipes/upstream.mjs')
  const command = [process.execPath, recipe, file('storage'), file('credential'), `127.0.0.1:${port}`]
  const storage = new Server('storage', command, () => fetch(`http://127.0.0.1:${port}/`))
  t.after(() => storage.remove())
  await storage.start()

  const socket = `unix:${file('invite.sock')}`
  await withOtherGate(t, 'before-storage', (usual) => [
    ...usual.with(usual.indexOf('--admin') + 1, socket),
    `--upstream=http://127.0.0.1:${port}/`,
    `--upstream-auth-file=${file('credential')}`,
  ])
  await dcann(`gate invite --admin ${socket} accounts.csv --class PersonalDocuments --out invitations.csv`)
  return readFileSync(file('invitations.csv'), 'utf8').match(/\w+@did:[\w:]+/)[0]
}

test('an invitation with a folder shows its files, and is refused where it would be ignored', async (t) => {
  const code = await inviteAnna(t)
  const phone = await newPhone()
  await createPassport(phone)
  const typeCode = (text) => phone.page.getByLabel(msg('form.invitation'), { exact: true }).fill(text)

  // This form has Vault One chosen, which must not get the code.
  const sent = []
  phone.page.on('request', (request) => sent.push(request.postData() ?? ''))
  await visit(phone, '#/add', msg('data.add'))
  await phone.page.getByLabel(msg('form.kind')).selectOption({ index: 1 })
  await phone.page.getByText(msg('form.invited')).click()
  await typeCode(code)
  await press(phone, msg('form.add'))
  await waitForError(phone, msg('error.invitation.folders'))
  assert.ok(!sent.some((body) => body.includes(code)), 'the form has sent the code')

  await visit(phone, '#/data', msg('tab.data'))
  await followLink(phone, msg('invitation.title'))
  await typeCode(`x${code}`)
  await checkScreen(phone.page, 'invitation')
  await press(phone, msg('invitation.redeem'))
  await waitForError(phone, msg('error.invitation.used'))

  await typeCode(` “${code}” `)
  await press(phone, msg('invitation.redeem'))
  await phone.page.getByRole('link', { name: 'lease.txt' }).waitFor()
})
