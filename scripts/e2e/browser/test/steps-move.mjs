// Shared steps of the journeys in which a holder changes vaults, with the command line as a second device.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { dcann, testbed } from '../lib/index.mjs'
import { msg, msgOnly } from '../lib/texts.mjs'
import { addFolder, requestLink, waitForGrant } from './steps-grants.mjs'
import { createPassport, press, unlockWallet, visit, waitForScreen } from './steps-passport.mjs'

/** @import { Phone } from '../lib/phone.mjs' */

let requestCount = 0

/**
 * Says yes to a request for the only folder, opens the wallet again, and returns the name of the grant. Each request
 * has a higher limit of accesses, so that the new grant replaces no earlier one.
 * @param {Phone} phone
 * @param {Parameters<typeof requestLink>[0]} [changes]
 */
export async function grantOne(phone, changes) {
  const frequency = `${900 + requestCount}/P1D`
  requestCount++
  const link = await requestLink({ ...changes, detail: { frequency, ...changes?.detail } })
  await visit(phone, link, msg('request.title', { company: 'Corner Shop' }))
  await press(phone, msg('request.yes'))

  const name = await waitForGrant(phone)
  await phone.open()
  await unlockWallet(phone)
  return name
}

/**
 * Gets a passport with the folder Purchases, and adds the command line to it. `put` stores a file there from the
 * command line, and `files` returns the contents of all by name.
 * @param {Phone} phone
 * @param {string} wallet names the wallet directory and the file of the sheet
 * @param {string} [vault]
 */
export async function setUpWithTerminal(phone, wallet, vault = 'Vault One') {
  const { id, words } = await createPassport(phone, { vault })
  await addFolder(phone, 'Purchases')
  writeFileSync(join(testbed.dir, `${wallet}.txt`), `${id}\n${words.join(' ')}\n`)

  /** @param {string} command */
  const terminal = (command, input = '') => dcann(command, { wallet, input })
  await terminal(`wallet recover --keep-keys --yes --undo none ${wallet}.txt`)

  /**
   * @param {string} name
   * @param {string} text
   */
  const put = (name, text) => terminal(`vault put purchases/${name} -`, text)
  let downloadCount = 0
  async function files() {
    downloadCount++
    const dir = join(testbed.dir, `${wallet}-${downloadCount}`)
    await terminal(`vault get purchases/ --out ${dir}`)
    return Object.fromEntries(filesIn(dir).map((file) => [file.slice(dir.length + 1), readFileSync(file, 'utf8')]))
  }
  return { id, terminal, put, files }
}

/** @param {string} dir */
const filesIn = (dir) =>
  readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))

/**
 * Damages the file with this content in a gate's directory. It returns a function that repairs it.
 * @param {'vault' | 'vault2'} gate
 * @param {string} content
 */
export function damage(gate, content) {
  const [file] = filesIn(join(testbed.dir, gate, 'files')).filter((name) => readFileSync(name, 'utf8') === content)
  writeFileSync(file, `!${content.slice(1)}`)
  return () => writeFileSync(file, content)
}

/**
 * Chooses the vault to move to, and stops at the screen that asks for confirmation.
 * @param {Phone} phone
 * @param {string} vault
 */
export async function chooseVault(phone, vault) {
  await visit(phone, '#/data', msg('tab.data'))
  await visit(phone, '#/move-vault', msg('moveVault.title'))
  await phone.page.getByLabel(vault).check()
  await press(phone, msg('continue'))
  await waitForScreen(phone, msgOnly('moveVault.confirm', { to: vault }))
}

/**
 * Opens the wallet as a device that knows nothing of what this browser has done.
 * @param {Phone} phone
 */
export async function asOtherDevice(phone) {
  await phone.clearStorage()
  await phone.open()
  await unlockWallet(phone)
}

/** Runs a journey while Vault Two has a new directory and these changes to its command. */
export async function withOtherGate(t, name, change) {
  const { vault2 } = testbed
  const usualCommand = vault2.command
  await vault2.stop()
  vault2.command = change(usualCommand.with(usualCommand.indexOf('--data') + 1, join(testbed.dir, name)))
  t.after(async () => {
    await vault2.stop()
    vault2.command = usualCommand
  })
  await vault2.start()
}
