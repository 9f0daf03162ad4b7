// Uses the recovery sheet to add this device to a passport: beside the other devices (#/add-device), or in their place
// (#/recover). The steps: enter the sheet, choose which recent changes to undo, and create a passkey.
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
/** @import { Device } from '../model/passkey.js' */
/** @import { Evidence } from '../model/recent.js' */
/** @import { Say } from '../ui/actions.js' */
/** @import { IconName } from '../ui/icons.js' */
/** @import { Context } from '../ui/router.js' */

/** @typedef {Awaited<ReturnType<typeof openSheet>> & { evidence: Evidence }} Opened */

/** @param {Context} context */
export default function recover(context) {
const { host, session, signal } = context
const [mode] = context.params
  const settings = new Store('settings')
  const known = session?.id ?? settings.get('begun') ?? settings.get('passport')

  const file = h('input', { type: 'file' })
  const words = h('textarea', { name: 'words', rows: 5, lang: 'en', ...secretField })
// Whichever was given last counts, the file or the words.
words.addEventListener('input', () => {
file.value = ''
})
  file.addEventListener('change', () => file.form?.querySelector('.error')?.remove())

/**
 * @param {FormData} data
 * @param {Say} say
 */
async function submit(data, say) {
      say(t('recover.checking'))
      const saved = file.files?.[0]
const sheet = saved ? await savedSheet(saved) : typedSheet(String(data.get('id')), words.value)
const found = await openSheet(host, sheet)
      if (found.passport.refused && mode !== 'recover') throw new Problem('error.repair.first') // before a passkey is made

const storedStrands = new Store(found.passport.id).get('strands') ?? []
const disclosures = await Promise.all(storedStrands.map(readDisclosure))
const opened = { ...found, evidence: await gatherEvidence(host, found.passport, found.key, disclosures) }
if (signal.aborted) return

const hasDoubtfulChanges = opened.open.some((change) => mode === 'recover' || !isFamiliar(change, opened.evidence))
if (hasDoubtfulChanges || blocker(opened)) show(changesStep(context, opened))
else show(passkeyStep(context, opened))
}
  return page({ title: t(`${mode}.title`), lead: t(`${mode}.lead`), back: session ? '#/safety' : '#/welcome' },
    card(points(mode === 'recover'
      ? [['phone', t('recover.devices')], ['clock', t('recover.undo')], ['key', t('recover.grants')]]
      : [['phone', t('add-device.devices')], ['lock', t('add-device.passkey')]])),
form(t('continue'), submit,
    field({ label: t('recover.file'), hint: t('recover.file.hint') }, file),
    field({ label: t('sheet.number'), hint: t('recover.number.hint') },
      h('textarea', { name: 'id', rows: 3, class: 'code', ...secretField }, known)),
    field({ label: t('recover.words'), hint: t('recover.words.hint') }, words)))
}

/**
 * The change that must be undone before the sheet can list a device, if there is one.
 * @param {Opened} opened
 */
function blocker({ open, key }) {
  return open.find(({ act, record }) => ['transfer', 'deactivate'].includes(act) || !record.rotation.includes(key.multikey))
}

/**
 * Shows the passport's id if a typing error in it was corrected.
 * @param {Opened} opened
 */
function mendedNumber({ mended, passport }) {
if (!mended) return undefined
return notice('warning', t('recover.mended'), h('span', { class: 'code number', translate: 'no' }, passport.id))
}

/**
 * The change from which to undo by default: the first that is suspect or blocks the sheet.
 * @param {Context} context
 * @param {Opened} opened
 */
function suggestedUndo(context, opened) {
const { open, evidence } = opened
  const blocking = blocker(opened)
// The Safety screen has shown these changes, and the holder has not acknowledged them.
const unacknowledged = context.session?.news.map((change) => change.name)
const suspect = firstSuspect(open, evidence) ?? open.find((change) => unacknowledged?.includes(change.name))
if (!blocking) return suspect
return suspect && suspect.seq < blocking.seq ? suspect : blocking
}

/**
 * Lists the changes that can still be undone, and asks for the first that was not the holder's.
 * @param {Context} context
 * @param {Opened} opened
 * @param {string} [chosen] the previous selection
 * @returns {HTMLElement}
 */
function changesStep(context, opened, chosen) {
  const { passport, open, key, evidence } = opened
const suggested = suggestedUndo(context, opened)
const selected = chosen ?? suggested?.name ?? ''
  const options = [
    ...open.map((c) => ({
      value: c.name,
      label: whatChanged(c, evidence),
      detail: [whenAndBy(c, evidence), ' ', whose(c, evidence)],
    })),
    { value: '', label: t('recover.changes.none'), detail: t('recover.changes.final') },
  ]
  const unnamed = open.some((change) => effects(change, evidence.known).some(({ kind }) => kind === 'strands'))
let advice = t(unnamed ? 'recover.suggest.unnamed' : 'recover.suggest.none')
if (suggested) advice = t('recover.suggest', { change: whatChanged(suggested, evidence) })
/** @param {FormData} data */
function submit(data) {
      const undo = open.find((change) => change.name === data.get('undo'))
baseFor(passport, key, undo) // throws if the sheet cannot continue from there
      show(passkeyStep(context, opened, undo))
}
  return page({ title: t('recover.changes'), lead: t('recover.changes.lead') },
    mendedNumber(opened),
    notice('info', h('strong', null, advice), ' ', t('recover.suggest.time')),
form(t('continue'), submit,
    choices({ legend: t('recover.changes.first'), name: 'undo' },
      options.map((option) => ({ ...option, checked: option.value === selected }))),
    note(t('recover.changes.note', { time: new Date(finalAt(passport, suggested ?? open[0])) }))))
}

/**
 * Says what will happen, and then signs the change that adds this device.
 * @param {Context} context
 * @param {Opened} opened
 * @param {Change} [undo]
 * @returns {HTMLElement}
 */
function passkeyStep(context, opened, undo) {
const { host, session } = context
const [mode] = context.params
  const { passport, key, open, evidence } = opened
  const alone = mode === 'recover'
  // To call off a move or a closing, the passkey that the holder has is enough.
  const listed = !alone && session?.id === passport.id &&
    baseFor(passport, key, undo).rotation.includes(session.device.rotation.multikey)

  /** @type {Device | undefined} */
  let device
  const undone = undo ? open.slice(open.indexOf(undo)) : []
  const kept = open.length - undone.length
  const look = () => show(changesStep(context, opened, undo?.name ?? ''))

  /** @param {Say} say */
  async function sign(say) {
    device ??= await (listed ? session.askPasskey() : newPasskey(passport.id))
    if (!device) return
    say(t('passkey.listing'))
    const review = alone || undone.length > 0
    const store = new Store(passport.id)
    if (review) new Steps(store).begin('review')
if (undo) {
    // The registry forgets an undone strand, and the holder needs it to find the files that stay at its vault.
const strands = new Set([...(store.get('strands') ?? []), ...evidence.known.map((d) => d.text)])
store.set('strands', [...strands])
}

    await listDevice(host, key, device, { seen: passport.head, undo, alone })
    await enter(await openSession(host, device), review ? '#/review' : undefined)
    toast(t(review ? 'recover.done' : 'add-device.done'))
  }

/** @type {[IconName, string][]} */
const outcomes = [['lock', t(listed ? 'recover.listed' : 'passkey.how')]]
if (alone) outcomes.push(['phone', t('recover.devices')], ['key', t('recover.grants')])
else outcomes.push(['phone', t(undo ? 'undo.devices' : 'add-device.devices')])
if (kept > 0) outcomes.push(['clock', t('recover.kept', { count: kept })])
  return page({ title: t(listed ? 'recover.confirm' : 'passkey.title'), lead: t('recover.fits') },
    mendedNumber(opened),
undo && undoWarning(undone, evidence), card(points(outcomes)),
    actions(
      button(t(listed ? 'recover.confirm' : 'passkey.create'), sign, { kind: 'primary' }),
      open.length > 0 && button(t('recover.look'), look, { kind: 'quiet' })),
    localWarning(host))
}

/**
 * @param {Change[]} undone
 * @param {Evidence} evidence
 */
function undoWarning(undone, evidence) {
const items = [...costs(undone, evidence), t('undo.final')].map((text) => h('li', null, text))
return section(t('recover.undone', { count: undone.length }), notice('warning', h('ul', null, items)))
}
