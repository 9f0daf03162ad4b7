// Uses the recovery sheet to add this device to a passport: beside the other devices (#/add-device), or in their place
// (#/recover). The steps: enter the sheet, choose which recent changes to undo, and create a passkey. #/replace-sheet
// is a recovery that also gets a new sheet, before the passkey. An undo leaves the other devices in the passport only
// if the holder says that the changes were her own.
// The `rotation` keys of a passport are those that may change it: the sheet's and the devices'. In an opened sheet,
// `open` lists the changes that it can still undo, and `evidence` is what is known of their keys, folders and vaults.
import { readDisclosure } from '../../../../registry/client/js/index.js'
import { effects } from '../model/history.js'
import { forgetRemovedPasskeys } from '../model/own-passkeys.js'
import { finalAt } from '../model/passport.js'
import { Problem } from '../model/problem.js'
import { advise, gatherEvidence, recentDevices } from '../model/recent.js'
import { baseFor, listDevice, openSheet } from '../model/recovery.js'
import { savedSheet, typedSheet } from '../model/sheet-input.js'
import { Steps, Store } from '../model/store.js'
import { actions, button, form } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { card, choices, field, note, notice, page, points, section } from '../ui/parts.js'
import { enterSession, show } from '../ui/router.js'
import { t } from '../ui/text.js'
import { authorBadge, changeSummary, timeAndSigner, undoConsequences } from './changes.js'
import { hidePrivateFolders } from './move-private.js'
import { finishReplacement, newSheetStep } from './replace-sheet.js'
import { strongerKeyNotice } from './sheet-warnings.js'
import { groupedId, secretField } from './sheet.js'
import { localhostWarning, newPasskey, openSession } from './sign-in.js'
import { authorChoice, wasThief } from './theft.js'

/** @import { Change } from '../../../../registry/client/js/index.js' */
/** @import { Device } from '../model/passkey.js' */
/** @import { Advice, Evidence } from '../model/recent.js' */
/** @import { NewSheet } from '../model/replacement.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { IconName } from '../ui/icons.js' */
/** @import { Context } from '../ui/router.js' */

/** @typedef {Awaited<ReturnType<typeof openSheet>> & { evidence: Evidence }} OpenedSheet */

/**
 * What each mode explains on its first page: icons, and the keys of their texts.
 * @type {Record<string, [IconName, string][]>}
 */
const explanations = {
  'add-device': [
    ['phone', 'add-device.devices'],
    ['lock', 'add-device.passkey'],
  ],
  recover: [
    ['phone', 'recover.devices'],
    ['clock', 'recover.undo'],
    ['key', 'recover.grants'],
  ],
  'replace-sheet': [
    ['sheet', 'replace.how'],
    ['phone', 'recover.devices'],
    ['key', 'recover.grants'],
  ],
}

/** @param {Context} context */
export default function sheetStep(context) {
  const { host, session, signal } = context
  const [mode] = context.params
  const settings = new Store('settings')
  const knownId = session?.id ?? settings.get('begun') ?? settings.get('passport')

  const fileInput = h('input', { type: 'file' })
  const wordsInput = h('textarea', { name: 'words', rows: 5, lang: 'en', ...secretField })
  // Whichever was given last counts, the file or the words.
  wordsInput.addEventListener('input', () => {
    fileInput.value = ''
  })
  fileInput.addEventListener('change', () => fileInput.form?.querySelector('.error')?.remove())

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  async function submit(data, showProgress) {
    showProgress(t('recover.checking'))
    const sheetFile = fileInput.files?.[0]
    const sheet = sheetFile ? await savedSheet(sheetFile) : typedSheet(String(data.get('id')), wordsInput.value)
    const found = await openSheet(host, sheet, hidePrivateFolders)
    // `refused`: the registry has lost a change in a restore, and that must be repaired before a device is added.
    if (found.passport.refused && mode === 'add-device') throw new Problem('error.repair.first') // before a passkey is made

    const storedStrands = new Store(found.passport.id).get('strands') ?? []
    const disclosures = await Promise.all(storedStrands.map(readDisclosure))
    const evidence = await gatherEvidence(host, found.passport, found.key, disclosures)
    if (signal.aborted) return
    if (mode === 'replace-sheet') {
      const { country, recoveryWindowSeconds } = found.passport
      evidence.unsure = recentDevices(evidence, (host.registry(country).now() - recoveryWindowSeconds) * 1000)
    }

    const opened = { ...found, evidence }
    const needsNoReview = mode === 'add-device' && adviceFor(context, opened).kind === 'keep'
    if (needsNoReview || opened.open.length === 0) await afterReview(context, opened)
    else show(changesStep(context, opened))
  }

  return page(
    { title: t(`${mode}.title`), lead: t(`${mode}.lead`), back: session ? '#/safety' : '#/welcome' },
    card(points(explanations[mode].map(([icon, textKey]) => [icon, t(textKey)]))),
    form(
      t('continue'),
      submit,
      field({ label: t('recover.file'), hint: t('recover.file.hint') }, fileInput),
      field(
        { label: t('sheet.number'), hint: t('recover.number.hint') },
        h('textarea', { name: 'id', rows: 3, class: 'code', ...secretField }, knownId),
      ),
      field({ label: t('recover.words'), hint: t('recover.words.hint') }, wordsInput),
    ),
  )
}

/**
 * Shows the passport's id if a typing error in it was corrected.
 * @param {OpenedSheet} opened
 */
function correctedIdNotice({ idCorrected, passport }) {
  if (!idCorrected) return undefined
  return notice('warning', t('recover.mended'), groupedId(passport.id))
}

/**
 * @param {Context} context
 * @param {OpenedSheet} opened
 */
function adviceFor({ params: [mode] }, { open: undoable, evidence, key }) {
  return advise(undoable, evidence, { sheet: key.multikey, keepsDevices: mode === 'add-device' })
}

/**
 * The value of the option to check, or undefined if the holder must choose.
 * @param {Advice} advice
 */
function preselection({ kind, change }) {
  if (kind === 'keep') return ''
  return kind === 'undo' ? change?.name : undefined
}

/**
 * @param {Advice} advice
 * @param {OpenedSheet} opened
 */
function adviceText({ kind, change }, { open: undoable, evidence }) {
  const hasUnnamedFolders = undoable.some((other) =>
    effects(other, evidence.known).some((effect) => effect.kind === 'strands'),
  )
  if (kind === 'unsure' && hasUnnamedFolders) return t('recover.suggest.unnamed')
  return t(`recover.suggest.${kind}`, { change: change && changeSummary(change, evidence) })
}

/**
 * Lists the changes that can still be undone, and asks for the first that was not the holder's.
 * @param {Context} context
 * @param {OpenedSheet} opened
 * @param {string} [chosen] the previous selection
 * @returns {HTMLElement}
 */
function changesStep(context, opened, chosen) {
  const { passport, open: undoable, key, evidence } = opened
  const advice = adviceFor(context, opened)
  const selected = chosen ?? preselection(advice)
  const options = [
    ...undoable.map((change) => ({
      value: change.name,
      label: changeSummary(change, evidence),
      detail: [timeAndSigner(change, evidence), ' ', authorBadge(change, evidence)],
    })),
    { value: '', label: t('recover.changes.none'), detail: t('recover.changes.final') },
  ]

  /** @param {FormData} data */
  function submit(data) {
    if (!data.has('undo')) throw new Problem('error.recover.choose')
    const undo = undoable.find((change) => change.name === data.get('undo'))
    baseFor(passport, key, undo) // throws if the sheet cannot continue from there
    return afterReview(context, opened, undo)
  }

  return page(
    { title: t('recover.changes'), lead: t('recover.changes.lead') },
    correctedIdNotice(opened),
    notice('info', h('strong', null, adviceText(advice, opened)), ' ', t('recover.suggest.time')),
    form(
      t('continue'),
      submit,
      choices(
        { legend: t('recover.changes.first'), name: 'undo' },
        options.map((option) => ({ ...option, checked: option.value === selected })),
      ),
      note(t('recover.changes.note', { time: new Date(finalAt(passport, undoable[0])) })),
    ),
  )
}

/**
 * Shows the step that follows the review of the changes.
 * @param {Context} context
 * @param {OpenedSheet} opened
 * @param {Change} [undo]
 */
async function afterReview(context, opened, undo) {
  const { host, params, signal } = context
  if (params[0] === 'recover') return show(passkeyStep(context, opened, { undo }))
  if (params[0] === 'add-device') {
    return show(undo ? authorStep(context, opened, undo) : passkeyStep(context, opened, { keepsDevices: true }))
  }

  const { passport, key } = opened
  const onChecked = (/** @type {NewSheet} */ newSheet) => show(passkeyStep(context, opened, { undo, newSheet }))
  const step = await newSheetStep(host, passport.id, key, { seen: passport.head, undo }, onChecked)
  if (!signal.aborted) show(step)
}

/**
 * Asks whether a thief has made the changes.
 * @param {Context} context
 * @param {OpenedSheet} opened
 * @param {Change} undo
 */
function authorStep(context, opened, undo) {
  /** @param {FormData} data */
  const submit = (data) => show(passkeyStep(context, opened, { undo, keepsDevices: !wasThief(data) }))
  const reviewChanges = () => show(changesStep(context, opened, undo.name))
  return page(
    { title: t('undo.by'), lead: t('undo.by.lead', { change: changeSummary(undo, opened.evidence) }) },
    form(
      { text: t('continue'), beside: [button(t('recover.look'), reviewChanges, { kind: 'quiet' })] },
      submit,
      authorChoice(t('undo.by.legend'), t('undo.by.thief.detail')),
    ),
  )
}

/**
 * Says what will happen, and then signs the change that adds this device.
 * @param {Context} context
 * @param {OpenedSheet} opened
 * @param {{ undo?: Change, keepsDevices?: boolean, newSheet?: NewSheet }} choice `newSheet` replaces the opened one
 * @returns {HTMLElement}
 */
function passkeyStep(context, opened, { undo, keepsDevices, newSheet }) {
  const { host, session } = context
  const { passport, key, open: undoable, evidence } = opened
  const replacesDevices = !keepsDevices
  const { rotation } = baseFor(passport, key, undo)
  const strongerKeys = rotation.slice(0, rotation.indexOf(key.multikey))
  // To undo her own change, the passkey that the holder has is enough. A thief may have a copy of it.
  const reusesPasskey =
    !replacesDevices && session?.id === passport.id && rotation.includes(session.device.rotation.multikey)

  /** @type {Device | undefined} */
  let device
  const undone = undo ? undoable.slice(undoable.indexOf(undo)) : []
  const keptCount = undoable.length - undone.length
  const reviewChanges = () => show(changesStep(context, opened, undo?.name ?? ''))

  /** @param {ShowProgress} showProgress */
  async function sign(showProgress) {
    device ??= await (reusesPasskey ? session.askPasskey() : newPasskey(passport.id, { another: true }))
    if (!device) return // the holder declined to store keys in the browser
    showProgress(t(newSheet ? 'replace.signing' : 'passkey.listing'))
    const needsReview = replacesDevices || undone.length > 0
    const store = new Store(passport.id)
    if (needsReview) new Steps(store).begin('review')
    if (undone.at(-1)?.act === 'deactivate') new Steps(store).end('leave') // another device may have finished it
    if (undo) {
      // The registry forgets an undone folder, and the holder needs it to find the files that stay at its vault.
      const strands = new Set([...(store.get('strands') ?? []), ...evidence.known.map((disclosure) => disclosure.text)])
      store.set('strands', [...strands])
    }

    const review = { seen: passport.head, undo }
    if (newSheet) return finishReplacement(host, key, newSheet, device, review)

    await listDevice(host, key, device, { ...review, alone: replacesDevices })
    const recovered = await openSession(host, device)
    await forgetRemovedPasskeys(recovered.passport)
    await enterSession(recovered, needsReview ? '#/review' : undefined)
    if (replacesDevices) toast(t('recover.done'))
    else toast(t(undo ? 'undo.done' : 'add-device.done'))
  }

  /** @type {[IconName, string][]} */
  const outcomes = [['lock', t(reusesPasskey ? 'recover.listed' : 'passkey.how')]]
  if (newSheet) outcomes.push(['sheet', t('replace.outcome')])
  if (replacesDevices) outcomes.push(['phone', t('recover.devices')], ['key', t('recover.grants')])
  else outcomes.push(['phone', t(undo ? 'undo.devices' : 'add-device.devices')])
  if (keptCount > 0) outcomes.push(['clock', t('recover.kept', { count: keptCount })])

  let action = reusesPasskey ? 'recover.confirm' : 'passkey.create'
  if (newSheet) action = 'replace.confirm'

  return page(
    { title: t(reusesPasskey ? 'recover.confirm' : 'passkey.title'), lead: t('recover.fits') },
    correctedIdNotice(opened),
    newSheet ? notice('warning', t('replace.keepBoth')) : strongerKeyNotice(passport, strongerKeys),
    undo && undoWarning(undone, evidence),
    card(points(outcomes)),
    actions(
      button(t(action), sign, { kind: 'primary' }),
      undoable.length > 0 && button(t('recover.look'), reviewChanges, { kind: 'quiet' }),
    ),
    localhostWarning(host),
  )
}

/**
 * @param {Change[]} undone
 * @param {Evidence} evidence
 */
function undoWarning(undone, evidence) {
  const items = [...undoConsequences(undone, evidence), t('undo.final')].map((text) => h('li', null, text))
  return section(t('recover.undone', { count: undone.length }), notice('warning', h('ul', null, items)))
}
