// What the screens share that end with an open passport.
import { createPasskey, forgetPasskey, whenBlocked, whenTapNeeded } from '../model/passkey.js'
import { Session } from '../model/session.js'
import { confirm } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { list, note, row } from '../ui/parts.js'
import { restoreRequestAddress } from '../ui/router.js'
import { date, t } from '../ui/text.js'
import { folderName } from '../ui/words.js'

/** @type {import('../model/session.js').AskComplete} */
const askComplete = (strands) =>
  confirm({
    title: t('complete.title'),
    body: [
      h('p', null, t('complete.body')),
      list(strands.map((d) => row({ icon: 'folder', title: folderName(d.strand.id) })),
        strands.length === 0 && row({ title: t('complete.none') })),
    ],
    yes: t('complete.yes'),
    no: t('complete.no'),
  })

/**
 * @param {import('../model/host.js').Host} host
 * @param {import('../model/passkey.js').Device} device
 */
export async function openSession(host, device) {
  const session = await Session.open(host, device, askComplete)
  // Her screens do not wait for a silent vault.
  if (session.store.get('unsettled') || Object.keys(session.store.get('withdrawals') ?? {}).length > 0)
    session.retrying = import('../model/companies.js').then(({ retryWithdrawals }) => retryWithdrawals(session))
  return session
}

whenBlocked(restoreRequestAddress)
whenTapNeeded(() => confirm({ title: t('passkey.tap'), body: t('passkey.tap.body'), yes: t('passkey.tap.yes') }))

/** The name by which the browser lists a passkey. @param {string} id the passport */
export const passkeyName = (id) => t('passkey.name', { end: id.slice(-4), date: date(Date.now()) })

/** Tells her what it means that her passkey cannot give keys, and says whether she goes on. */
export const acceptsKeysInBrowser = () =>
  confirm({ title: t('passkey.inBrowser'), body: t('passkey.inBrowser.note'), yes: t('passkey.inBrowser.yes') })

/**
 * Makes a passkey for a passport that has a sheet. The result is undefined if she declines keys in the browser.
 * @param {string} id the passport
 */
export async function newPasskey(id) {
  const device = await createPasskey(id, passkeyName(id))
  if (!device.inBrowser || (await acceptsKeysInBrowser())) return device
  await forgetPasskey(device)
  return undefined
}

/** The ways into a passport for a device without its passkey. */
export const waysWithSheet = () => list(
  row({ icon: 'phone', title: t('welcome.add'), detail: t('welcome.sheet'), href: '#/add-device' }),
  row({ icon: 'sheet', title: t('welcome.lost'), detail: t('welcome.sheet'), href: '#/recover' }))

/**
 * Passkeys ignore ports, so every server on her machine can ask for one of a name below localhost.
 * @param {import('../model/host.js').Host} host
 */
export const localWarning = (host) => host.local && note(t('welcome.local'))
