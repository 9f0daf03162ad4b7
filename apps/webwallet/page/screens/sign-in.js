// Helpers for the screens that unlock or create a passport: opening a session, and the dialogs around passkeys.
import { notePasskey } from '../model/own-passkeys.js'
import { createPasskey, forgetPasskey, whenBlocked, whenTapNeeded } from '../model/passkey.js'
import { Session } from '../model/session.js'
import { confirm } from '../ui/dialog.js'
import { list, note, paragraph, row } from '../ui/parts.js'
import { restoreRequestAddress } from '../ui/router.js'
import { date, dateTime, t } from '../ui/text.js'
import { folderName } from '../ui/words.js'

/** @import { Host } from '../model/host.js' */
/** @import { Device } from '../model/passkey.js' */
/** @import { AskComplete } from '../model/session.js' */

/**
 * Asks the holder whether this list of her folders is complete.
 * @type {AskComplete}
 */
function askComplete(strands) {
  return confirm({
    title: t('complete.title'),
    body: [
      paragraph(t('complete.body')),
      list(
        strands.map((disclosure) => row({ icon: 'folder', title: folderName(disclosure.strand.id) })),
        strands.length === 0 && row({ title: t('complete.none') }),
      ),
    ],
    yes: t('complete.yes'),
    no: t('complete.no'),
  })
}

/**
 * @param {Host} host
 * @param {Device} device
 */
export async function openSession(host, device) {
  const session = await Session.open(host, device, askComplete)
  notePasskey(device)

  // Unconfirmed revocations are retried in the background, so that no screen waits for an unreachable vault.
  const hasWithdrawals = Object.keys(session.store.get('withdrawals') ?? {}).length > 0
  if (session.store.get('unsettled') || hasWithdrawals) {
    session.retrying = import('../model/companies.js').then(({ retryWithdrawals }) => retryWithdrawals(session))
  }
  return session
}

// The passkey module has no DOM, so it calls back when the browser blocks it or demands another tap.
whenBlocked(restoreRequestAddress)
whenTapNeeded(() => confirm({ title: t('passkey.tap'), body: t('passkey.tap.body'), yes: t('passkey.tap.yes') }))

/**
 * The name by which the browser lists a passkey.
 * @param {string} id the passport
 */
export const passkeyName = (id) => t('passkey.name', { end: id.slice(-4), date: date(Date.now()) })

/** For a passkey that cannot derive keys: asks whether they may be stored in the browser instead. */
export const confirmKeysInBrowser = () =>
  confirm({ title: t('passkey.inBrowser'), body: t('passkey.inBrowser.note'), yes: t('passkey.inBrowser.yes') })

/**
 * Makes a passkey for a passport that has a sheet. The result is undefined if the holder declines keys in the browser.
 * @param {string} id the passport
 * @param {{ another?: boolean }} [options] the passport has had a passkey, from which the name must differ
 */
export async function newPasskey(id, { another = false } = {}) {
  const name = another ? t('passkey.name.new', { end: id.slice(-4), time: dateTime(Date.now()) }) : passkeyName(id)
  const device = await createPasskey(id, name)
  if (!device.inBrowser) return device

  const accepted = await confirmKeysInBrowser()
  if (accepted) return device
  await forgetPasskey(device)
  return undefined
}

/** The ways into a passport for a device without its passkey. */
export function recoveryLinks() {
  return list(
    row({ icon: 'phone', title: t('welcome.add'), detail: t('welcome.sheet'), href: '#/add-device' }),
    row({ icon: 'sheet', title: t('welcome.lost'), detail: t('welcome.sheet'), href: '#/recover' }),
  )
}

/**
 * A warning for a wallet on localhost. Passkeys ignore ports, so any server on this machine could ask for its passkey.
 * @param {Host} host
 */
export const localhostWarning = (host) => (host.local ? note(t('welcome.local')) : undefined)
