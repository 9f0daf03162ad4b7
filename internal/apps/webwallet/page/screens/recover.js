// The sheet puts this device into a passport: beside the others (#/add-device), or in their place (#/recover).
import { maxSheet } from '../../../../../registry/client/js/index.js'
import { isSerious } from '../model/history.js'
import { finalAt } from '../model/passport.js'
import { Problem } from '../model/problem.js'
import { baseFor, listDevice, openSheet } from '../model/recovery.js'
import { Steps, Store } from '../model/store.js'
import { actions, button, form } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { card, choices, field, note, page, points } from '../ui/parts.js'
import { enter, show } from '../ui/router.js'
import { t } from '../ui/text.js'
import { whatChanged, whenAndBy } from './changes.js'
import { secretField } from './sheet.js'
import { localWarning, newPasskey, openSession } from './sign-in.js'

/** @import { Change } from '../../../../../registry/client/js/index.js' */
/** @import { Context } from '../ui/router.js' */

/** @typedef {Awaited<ReturnType<typeof openSheet>>} Opened */

/** @param {Context} context */
export default function recover(context) {
  const { host, session, params: [mode], signal } = context
  const settings = new Store('settings')
  const known = session?.id ?? settings.get('begun') ?? settings.get('passport')
  const file = h('input', { type: 'file', accept: '.txt,text/plain' })
  const words = h('textarea', { name: 'words', rows: 5, lang: 'en', ...secretField })
  words.addEventListener('input', () => (file.value = '')) // what she gave last counts

  return page({ title: t(`${mode}.title`), lead: t(`${mode}.lead`), back: session ? '#/safety' : '#/welcome' },
    card(points(mode === 'recover'
      ? [['phone', t('recover.devices')], ['clock', t('recover.undo')], ['key', t('recover.grants')]]
      : [['phone', t('add-device.devices')], ['lock', t('add-device.passkey')]])),
    form(t('continue'), async (data, say) => {
      say(t('recover.checking'))
      const saved = await file.files?.[0]?.slice(0, maxSheet + 1).arrayBuffer()
      const opened = await openSheet(host, saved ? new Uint8Array(saved) : typedSheet(String(data.get('id')), words.value))
      if (!signal.aborted) show(opened.open.length > 0 ? changesStep(context, opened) : passkeyStep(context, opened))
    },
    field({ label: t('sheet.number'), hint: t('recover.number.hint') },
      h('textarea', { name: 'id', rows: 3, class: 'code', ...secretField }, known)),
    field({ label: t('recover.words'), hint: t('recover.words.hint') }, words),
    field({ label: t('recover.file') }, file)))
}

/**
 * She may have typed the number with spaces, or pasted the whole sheet into either field.
 * @param {string} id
 * @param {string} words
 */
function typedSheet(id, words) {
  if (/did:/i.test(words)) return words
  if (/dcann-recovery/i.test(id)) return `${id}\n${words}`
  const number = id.replace(/\s/g, '')
  if (number && !/^\W*did:[a-z0-9:]*\W*$/i.test(number)) throw new Problem('error.sheet.identifier')
  return `${number}\n${words}`
}

/** @type {(context: Context, opened: Opened) => HTMLElement} */
function changesStep(context, opened) {
  const { passport, open, key } = opened
  const { session } = context
  const known = session?.id === passport.id ? session.known : passport.disclosures
  const suspect = open.find(isSerious)
  return page({ title: t('recover.changes'), lead: t('recover.changes.lead') },
    form(t('continue'), (data) => {
      if (!data.has('undo')) throw new Problem('error.chooseChange')
      const undo = open.find((change) => change.name === data.get('undo'))
      baseFor(passport, key, undo)
      show(passkeyStep(context, opened, undo))
    },
    choices({ legend: t('recover.changes.first'), name: 'undo' }, [
      ...open.map((c) => ({ value: c.name, label: whatChanged(c, known), detail: whenAndBy(c), checked: c === suspect })),
      { value: '', label: t('recover.changes.none'), detail: t('recover.changes.final') },
    ]),
    note(t('recover.changes.note', { time: new Date(finalAt(passport, suspect ?? open[0])) }))))
}

/** @type {(context: Context, opened: Opened, undo?: Change) => HTMLElement} */
function passkeyStep({ host, session, params: [mode] }, { passport, key, open }, undo) {
  const alone = mode === 'recover'
  // To call off a move or a closing, the passkey that she has is enough.
  const listed = !alone && session?.id === passport.id &&
    baseFor(passport, key, undo).rotation.includes(session.device.rotation.multikey)
  /** @type {import('../model/passkey.js').Device | undefined} */
  let device
  const undone = undo ? open.length - open.indexOf(undo) : 0

  return page({ title: t(listed ? 'recover.confirm' : 'passkey.title'), lead: t('recover.fits') },
    card(points([
      ['lock', t(listed ? 'recover.listed' : 'passkey.how')],
      ['phone', t(alone ? 'recover.devices' : 'add-device.devices')],
      ['clock', undo ? t('recover.undone', { count: undone }) : t('recover.undone.none')],
    ])),
    actions(button(t(listed ? 'recover.confirm' : 'passkey.create'), async (say) => {
      device ??= await (listed ? session.askPasskey() : newPasskey(passport.id))
      if (!device) return
      say(t('passkey.listing'))
      const review = alone || undone > 0
      if (review) new Steps(new Store(passport.id)).begin('review')
      await listDevice(host, key, device, { seen: passport.head, undo, alone })
      await enter(await openSession(host, device), review ? '#/review' : undefined)
      toast(t(review ? 'recover.done' : 'add-device.done'))
    }, { kind: 'primary' })),
    localWarning(host))
}
