// What the screens share that end with an open passport.
import { createPasskey, forgetPasskey } from '../model/passkey.js'
import { Session } from '../model/session.js'
import { confirm } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { list, note, row } from '../ui/parts.js'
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
export const openSession = (host, device) => Session.open(host, device, askComplete)

/**
 * Makes a passkey. If it cannot give keys, she is told what that means, and the result is undefined if she declines.
 * @param {string} id the passport
 */
export async function newPasskey(id) {
  const device = await createPasskey(id, t('passkey.name', { end: id.slice(-4), date: date(Date.now()) }))
  if (!device.inBrowser) return device
  const question = { title: t('passkey.inBrowser'), body: t('passkey.inBrowser.note'), yes: t('passkey.inBrowser.yes') }
  if (await confirm(question)) return device
  await forgetPasskey(device)
  return undefined
}

/**
 * Passkeys ignore ports, so every server on her machine can ask for one of a name below localhost.
 * @param {import('../model/host.js').Host} host
 */
export const localWarning = (host) => host.local && note(t('welcome.local'))
