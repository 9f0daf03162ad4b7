// The sheet puts this device into a passport: beside the others (#/add-device), or in their place (#/recover).
import { readDisclosure } from '../../../../../registry/client/js/index.js'
import { effects } from '../model/history.js'
import { finalAt } from '../model/passport.js'
import { Problem } from '../model/problem.js'
import { firstSuspect, gatherEvidence, isFamiliar } from '../model/recent.js'
import { baseFor, listDevice, openSheet } from '../model/recovery.js'
import { savedSheet, typedSheet } from '../model/sheet-input.js'
import { Steps, Store } from '../model/store.js'
import { actions, button, form } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { card, choices, field, note, notice, page, points, section } from '../ui/parts.js'
import { enter, show } from '../ui/router.js'
import { t } from '../ui/text.js'
import { costs, whatChanged, whenAndBy, whose } from './changes.js'
import { secretField } from './sheet.js'
import { localWarning, newPasskey, openSession } from './sign-in.js'

/** @import { Change } from '../../../../../registry/client/js/index.js' */
/** @import { Context } from '../ui/router.js' */

/** @typedef {Awaited<ReturnType<typeof openSheet>> & { evidence: import('../model/recent.js').Evidence }} Opened */

/** @param {Context} context */
export default function recover(context) {
  const { host, session, params: [mode], signal } = context
  const settings = new Store('settings')
  const known = session?.id ?? settings.get('begun') ?? settings.get('passport')
  const file = h('input', { type: 'file' })
  const words = h('textarea', { name: 'words', rows: 5, lang: 'en', ...secretField })
  words.addEventListener('input', () => (file.value = '')) // what she gave last counts
  file.addEventListener('change', () => file.form?.querySelector('.error')?.remove())

  return page({ title: t(`${mode}.title`), lead: t(`${mode}.lead`), back: session ? '#/safety' : '#/welcome' },
    card(points(mode === 'recover'
      ? [['phone', t('recover.devices')], ['clock', t('recover.undo')], ['key', t('recover.grants')]]
      : [['phone', t('add-device.devices')], ['lock', t('add-device.passkey')]])),
    form(t('continue'), async (data, say) => {
      say(t('recover.checking'))
      const saved = file.files?.[0]
      const found = await openSheet(host, saved ? await savedSheet(saved) : typedSheet(String(data.get('id')), words.value))
      if (found.passport.refused && mode !== 'recover') throw new Problem('error.repair.first') // before a passkey is made
      const kept = await Promise.all((new Store(found.passport.id).get('strands') ?? []).map(readDisclosure))
      const opened = { ...found, evidence: await gatherEvidence(host, found.passport, found.key, kept) }
      const asks = opened.open.some((change) => mode === 'recover' || !isFamiliar(change, opened.evidence)) || blocker(opened)
      if (!signal.aborted) show(asks ? changesStep(context, opened) : passkeyStep(context, opened))
    },
    field({ label: t('recover.file'), hint: t('recover.file.hint') }, file),
    field({ label: t('sheet.number'), hint: t('recover.number.hint') },
      h('textarea', { name: 'id', rows: 3, class: 'code', ...secretField }, known)),
    field({ label: t('recover.words'), hint: t('recover.words.hint') }, words)))
}

/** The change that must be undone before the sheet can list a device, if there is one. @param {Opened} opened */
const blocker = ({ open, key }) =>
  open.find(({ act, record }) => ['transfer', 'deactivate'].includes(act) || !record.rotation.includes(key.multikey))

/** @param {Opened} opened */
const mendedNumber = ({ mended, passport }) =>
  mended && notice('warning', t('recover.mended'), h('span', { class: 'code number', translate: 'no' }, passport.id))

/**
 * @param {Context} context
 * @param {Opened} opened
 * @param {string} [chosen] her earlier answer
 * @returns {HTMLElement}
 */
function changesStep(context, opened, chosen) {
  const { passport, open, key, evidence } = opened
  const blocking = blocker(opened)
  const news = context.session?.news.map((change) => change.name) // Safety has asked her, and she has not called them hers
  const suspect = firstSuspect(open, evidence) ?? open.find((change) => news?.includes(change.name))
  const suggested = blocking && !(suspect && suspect.seq < blocking.seq) ? blocking : suspect
  const options = [
    ...open.map((c) => ({
      value: c.name,
      label: whatChanged(c, evidence),
      detail: [whenAndBy(c, evidence), ' ', whose(c, evidence)],
    })),
    { value: '', label: t('recover.changes.none'), detail: t('recover.changes.final') },
  ]
  const unnamed = open.some((change) => effects(change, evidence.known).some(({ kind }) => kind === 'strands'))
  const advice = suggested
    ? t('recover.suggest', { change: whatChanged(suggested, evidence) })
    : t(unnamed ? 'recover.suggest.unnamed' : 'recover.suggest.none')
  return page({ title: t('recover.changes'), lead: t('recover.changes.lead') },
    mendedNumber(opened),
    notice('info', h('strong', null, advice), ' ', t('recover.suggest.time')),
    form(t('continue'), (data) => {
      const undo = open.find((change) => change.name === data.get('undo'))
      baseFor(passport, key, undo)
      show(passkeyStep(context, opened, undo))
    },
    choices({ legend: t('recover.changes.first'), name: 'undo' },
      options.map((option) => ({ ...option, checked: option.value === (chosen ?? suggested?.name ?? '') }))),
    note(t('recover.changes.note', { time: new Date(finalAt(passport, suggested ?? open[0])) }))))
}

/** @type {(context: Context, opened: Opened, undo?: Change) => HTMLElement} */
function passkeyStep(context, opened, undo) {
  const { host, session, params: [mode] } = context
  const { passport, key, open, evidence } = opened
  const alone = mode === 'recover'
  // To call off a move or a closing, the passkey that she has is enough.
  const listed = !alone && session?.id === passport.id &&
    baseFor(passport, key, undo).rotation.includes(session.device.rotation.multikey)
  /** @type {import('../model/passkey.js').Device | undefined} */
  let device
  const undone = undo ? open.slice(open.indexOf(undo)) : []
  const kept = open.length - undone.length
  const look = () => show(changesStep(context, opened, undo?.name ?? ''))

  /** @param {import('../ui/actions.js').Say} say */
  async function sign(say) {
    device ??= await (listed ? session.askPasskey() : newPasskey(passport.id))
    if (!device) return
    say(t('passkey.listing'))
    const review = alone || undone.length > 0
    const store = new Store(passport.id)
    if (review) new Steps(store).begin('review')
    // The registry forgets an undone strand, and she needs it to find the files that stay at its vault.
    if (undo) store.set('strands', [...new Set([...(store.get('strands') ?? []), ...evidence.known.map((d) => d.text)])])
    await listDevice(host, key, device, { seen: passport.head, undo, alone })
    await enter(await openSession(host, device), review ? '#/review' : undefined)
    toast(t(review ? 'recover.done' : 'add-device.done'))
  }

  return page({ title: t(listed ? 'recover.confirm' : 'passkey.title'), lead: t('recover.fits') },
    mendedNumber(opened),
    undo && section(t('recover.undone', { count: undone.length }),
      notice('warning', h('ul', null, [...costs(undone, evidence), t('undo.final')].map((cost) => h('li', null, cost))))),
    card(points(/** @type {Parameters<typeof points>[0]} */ ([
      ['lock', t(listed ? 'recover.listed' : 'passkey.how')],
      ['phone', t(alone ? 'recover.devices' : undo ? 'undo.devices' : 'add-device.devices')],
      alone && ['key', t('recover.grants')],
      kept > 0 && ['clock', t('recover.kept', { count: kept })],
    ].filter(Boolean)))),
    actions(
      button(t(listed ? 'recover.confirm' : 'passkey.create'), sign, { kind: 'primary' }),
      open.length > 0 && button(t('recover.look'), look, { kind: 'quiet' })),
    localWarning(host))
}
