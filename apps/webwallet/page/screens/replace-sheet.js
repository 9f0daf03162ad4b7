// The steps that #/replace-sheet adds to a recovery: getting the new sheet before the passkey, and the result after it.
import { newRecoveryKey } from '../../../../registry/client/js/index.js'
import { isRegistryError } from '../model/passport.js'
import { Problem } from '../model/problem.js'
import { checkReplaceable, isInForce, readNewSheet, replaceSheet } from '../model/replacement.js'
import { savedSheet, typedSheet } from '../model/sheet-input.js'
import { forgetUnfinishedSheet, hasUnfinishedSheet, noteUnfinishedSheet } from '../model/unfinished-sheet.js'
import { actions, button, form, link } from '../ui/actions.js'
import { h } from '../ui/dom.js'
import { card, field, note, notice, page, points } from '../ui/parts.js'
import { enterSession, show } from '../ui/router.js'
import { durationText, t } from '../ui/text.js'
import { recoverySheetPage, secretField } from './sheet.js'
import { openSession } from './sign-in.js'

/** @import { Key } from '../../../../registry/client/js/index.js' */
/** @import { Host } from '../model/host.js' */
/** @import { Device } from '../model/passkey.js' */
/** @import { Passport } from '../model/passport.js' */
/** @import { NewSheet, Review } from '../model/replacement.js' */

/** @typedef {(sheet: NewSheet) => unknown} OnChecked runs when the holder's copy of a sheet has passed the check */

/**
 * The sheet that this page has made. It outlasts a change of screen or language, so that what the holder has written
 * down stays valid. It contains the recovery key, so it is never stored.
 * @type {NewSheet | undefined}
 */
let pendingSheet

/**
 * Offers to create the new sheet, or to enter one that the holder has.
 * @param {Host} host
 * @param {string} id the passport
 * @param {Key} oldKey
 * @param {Review} review
 * @param {OnChecked} onChecked
 */
export async function newSheetStep(host, id, oldKey, review, onChecked) {
  const { passport, lost } = await checkReplaceable(host, id, oldKey, review)
  // If the lost change is a replacement, vaults that saw it would never accept another sheet.
  if (lost) return enterSheetStep(host, passport, oldKey, onChecked, true)

  async function create() {
    if (pendingSheet?.id !== id) pendingSheet = { id, ...(await newRecoveryKey(await host.words())) }
    show(sheetPage(host, oldKey, pendingSheet, onChecked))
  }

  const enter = () => show(enterSheetStep(host, passport, oldKey, onChecked, false))
  return page(
    { title: t('replace.new'), lead: t('replace.new.lead') },
    pendingSheet?.id !== id && hasUnfinishedSheet(passport) && notice('warning', t('replace.unfinished')),
    card(
      points([
        ['print', t('addSheet.lead.visit')],
        ['sheet', t('replace.keepBoth')],
      ]),
    ),
    actions(
      button(t('replace.create'), create, { kind: 'primary' }),
      button(t('replace.enter'), enter, { kind: 'quiet' }),
    ),
  )
}

/**
 * Asks for a new sheet that the holder has already.
 * @param {Host} host
 * @param {Passport} passport
 * @param {Key} oldKey
 * @param {OnChecked} onChecked
 * @param {boolean} lost whether a restore of the registry has lost changes
 */
function enterSheetStep(host, passport, oldKey, onChecked, lost) {
  const fileInput = h('input', { type: 'file' })
  const wordsInput = h('textarea', { name: 'words', rows: 5, lang: 'en', ...secretField })
  // Whichever was given last counts, the file or the words.
  wordsInput.addEventListener('input', () => {
    fileInput.value = ''
  })

  async function submit() {
    const file = fileInput.files?.[0]
    const source = file ? await savedSheet(file) : typedSheet(passport.id, wordsInput.value)
    show(sheetPage(host, oldKey, await readNewSheet(host, passport, source), onChecked))
  }

  return page(
    { title: t('replace.enter.title'), lead: t('replace.enter.lead') },
    lost && notice('warning', t('replace.lost')),
    form(
      { text: t('continue'), beside: [lost && link(t('repair.title'), '#/repair')] },
      submit,
      field({ label: t('recover.file'), hint: t('recover.file.hint') }, fileInput),
      field({ label: t('recover.words'), hint: t('recover.words.hint') }, wordsInput),
    ),
  )
}

/**
 * Shows a new sheet, and checks the holder's copy. A typed sheet is shown too, since its checksum misses some typos.
 * @param {Host} host
 * @param {Key} oldKey
 * @param {NewSheet} sheet
 * @param {OnChecked} onChecked
 */
function sheetPage(host, oldKey, sheet, onChecked) {
  noteUnfinishedSheet(sheet.id, oldKey.multikey, sheet.key.multikey)
  const lead = t(sheet.typed ? 'replace.sheet.compare' : 'replace.sheet.lead')
  return recoverySheetPage(host, sheet, () => onChecked(sheet), { lead, remark: t('replace.sheet.remark') })
}

/**
 * Signs the replacement, and shows whether it is final.
 * @param {Host} host
 * @param {Key} oldKey
 * @param {NewSheet} sheet
 * @param {Device} device
 * @param {Review} review
 */
export async function finishReplacement(host, oldKey, sheet, device, review) {
  const finalTime = await replaceSheet(host, oldKey, sheet, device, review).catch(async (error) => {
    if (!isRegistryError(error, 'quota')) throw error
    const key = (await isInForce(host, sheet)) ? 'error.replace.quotaAfter' : 'error.replace.quota'
    throw new Problem(key, { wait: durationText((error.retryAfter || 60) * 1000) }, { cause: error })
  })
  pendingSheet = undefined
  forgetUnfinishedSheet(sheet.id)

  const proceed = async () => enterSession(await openSession(host, device), '#/review')
  show(
    page(
      { title: t('replace.done') },
      finalTime === undefined
        ? notice('good', t('replace.final'))
        : notice('warning', t('replace.notFinal', { time: new Date(finalTime) })),
      card(
        points([
          ['sheet', t('replace.keepOld')],
          ['lock', t('replace.newPasskey')],
          ['phone', t('replace.addDevices')],
        ]),
      ),
      actions(button(t('continue'), proceed, { kind: 'primary' })),
      note(t('replace.next')),
    ),
  )
}
