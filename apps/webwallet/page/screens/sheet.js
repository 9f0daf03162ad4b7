// The recovery sheet, as it is shown, printed, saved and checked.
// It has the passport's id and 24 words, which encode the recovery key.
import { listedWord, qrCode, sheetLine, sheetText } from '../../../../registry/client/js/index.js'
import { Problem } from '../model/problem.js'
import { actions, button, form } from '../ui/actions.js'
import { h, svg } from '../ui/dom.js'
import { download, field, note, notice, page, section } from '../ui/parts.js'
import { show } from '../ui/router.js'
import { date, t } from '../ui/text.js'

/** @import { Sheet } from '../../../../registry/client/js/index.js' */
/** @import { Host } from '../model/host.js' */
/** @import { ShowProgress } from '../ui/actions.js' */

/**
 * The sheets that were saved or printed. Any other is handwritten, and may have a mistake anywhere.
 * @type {WeakSet<Sheet>}
 */
const exactCopies = new WeakSet()

/**
 * Splits a passport's id into its prefix, such as did:dcann:de:, and 14 groups of four characters.
 * @param {string} id
 */
function splitId(id) {
  const prefix = id.slice(0, id.lastIndexOf(':') + 1)
  const groups = id.slice(prefix.length).match(/.{1,4}/g) ?? []
  return { prefix, groups }
}

/**
 * A passport's id in groups of four. The gaps are only style, so a copy of the text has no spaces.
 * @param {string} id
 */
export function groupedId(id) {
  const { prefix, groups } = splitId(id)
  const parts = [prefix, ...groups].map((part) => h('span', null, part))
  return h('span', { class: 'code number grouped', translate: 'no' }, parts)
}

/**
 * Picks a random index from each of several runs of equal length, which follow each other from index 0 on.
 * @param {number} runs
 * @param {number} length
 */
function pickFromRuns(runs, length) {
  const bytes = [...crypto.getRandomValues(new Uint8Array(runs))]
  return bytes.map((byte, run) => length * run + (byte % length))
}

/**
 * Shows a new sheet to print or save, and then a second page on which the holder types it back: parts of it if
 * it was saved or printed, and otherwise all.
 * @param {Host} host
 * @param {Sheet} sheet
 * @param {(showProgress: ShowProgress) => unknown} onVerified runs when the copy has passed the check. If it throws,
 *   the holder can try again
 * @param {{ steps?: [number, number], back?: string, lead?: string, remark?: string, warning?: string }} [options]
 *   steps numbers the first of the two pages. remark is printed on the sheet, and warning is shown above it
 * @returns {HTMLElement}
 */
export function recoverySheetPage(host, sheet, onVerified, options = {}) {
  const { steps, back, lead = t('begin.sheet.lead'), remark, warning } = options
  const notes = sheetNotes(remark)
  const showAgain = () => show(recoverySheetPage(host, sheet, onVerified, options))
  const backButton = button(t('begin.words.back'), showAgain, { kind: 'quiet' })

  function saveSheet() {
    download('recovery-sheet.txt', sheetText(sheet, [t('sheet.title'), ...notes]))
    exactCopies.add(sheet)
  }

  function printSheet() {
    print()
    exactCopies.add(sheet)
  }

  function showCheck() {
    /** @type {[number, number] | undefined} */
    const step = steps ? [steps[0] + 1, steps[1]] : undefined
    const isExact = exactCopies.has(sheet)
    const checkForm = isExact ? spotCheckForm : wholeCheckForm
    show(
      page(
        { title: t('begin.words'), lead: t(isExact ? 'begin.words.lead' : 'begin.words.whole'), step },
        checkForm(host, sheet, onVerified, backButton),
      ),
    )
  }

  return page(
    { title: t('begin.sheet'), lead, back, step: steps },
    warning && notice('danger', warning),
    notice('warning', t('begin.sheet.note')),
    actions(
      button(t('begin.print'), printSheet, { icon: 'print' }),
      button(t('begin.save'), saveSheet, { icon: 'download' }),
    ),
    sheetView(sheet, notes),
    actions(button(t('begin.sheet.done'), showCheck, { kind: 'primary' })),
  )
}

/**
 * Asks for the whole id and all words.
 * @param {Host} host
 * @param {Sheet} sheet
 * @param {(showProgress: ShowProgress) => unknown} onVerified
 * @param {HTMLElement} backButton
 * @returns {HTMLElement}
 */
function wholeCheckForm(host, sheet, onVerified, backButton) {
  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  async function submit(data, showProgress) {
    const { checkCopy } = await import('../model/sheet-input.js')
    checkCopy(sheet, { id: String(data.get('id')), words: String(data.get('words')) }, await host.words())
    await onVerified(showProgress)
  }

  return form(
    { text: t('continue'), beside: [backButton] },
    submit,
    field({ label: t('sheet.number') }, h('textarea', { name: 'id', rows: 3, class: 'code', ...secretField })),
    field({ label: t('begin.words.legend') }, h('textarea', { name: 'words', rows: 5, lang: 'en', ...secretField })),
  )
}

/**
 * A spot check of the holder's copy: it asks for three of the words, and for three groups of the id.
 * @param {Host} host
 * @param {Sheet} sheet
 * @param {(showProgress: ShowProgress) => unknown} onVerified
 * @param {HTMLElement} backButton
 * @returns {HTMLElement}
 */
function spotCheckForm(host, { id, words }, onVerified, backButton) {
  // One random word from each third of the 24, counted from 1.
  const positions = pickFromRuns(3, 8).map((index) => index + 1)
  // One random group from each half of the id, and the last. The first group is the same in every id.
  const { groups } = splitId(id)
  const lastGroup = groups.length - 1
  const groupIndexes = [...pickFromRuns(2, 6).map((index) => index + 1), lastGroup]

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  async function submit(data, showProgress) {
    const wordList = await host.words()

    /** @param {string} name */
    const typed = (name) =>
      String(data.get(name))
        .toLowerCase()
        .replace(/[^a-z0-9]/g, '')

    for (const position of positions) {
      const letters = typed(`w${position}`).replace(/\d/g, '')
      if (listedWord(letters, wordList) !== words[position - 1]) {
        throw new Problem('error.sheet.wrong', { place: position })
      }
    }
    for (const index of groupIndexes) {
      if (!typed(`g${index}`).endsWith(groups[index])) throw new Problem('error.sheet.group')
    }
    await onVerified(showProgress)
  }

  const wordFields = positions.map((position) =>
    field({ label: t('begin.word', { place: position }) }, h('input', { name: `w${position}`, ...secretField })),
  )
  // A group is named by the one before it, since a saved file has no gaps to count.
  const groupFields = groupIndexes.map((index) => {
    const label = index === lastGroup ? t('begin.group.last') : t('begin.group', { previous: groups[index - 1] })
    return field({ label }, h('input', { name: `g${index}`, class: 'code', ...secretField }))
  })

  return form(
    { text: t('continue'), beside: [backButton] },
    submit,
    section(t('begin.words.legend'), h('div', { class: 'word-fields' }, wordFields)),
    section(t('begin.groups'), note(t('begin.groups.hint')), h('div', { class: 'word-fields' }, groupFields)),
  )
}

/**
 * The paragraphs that are printed on the sheet. Its date tells it from an earlier or a later one.
 * @param {string} [remark]
 */
function sheetNotes(remark) {
  const created = t('sheet.date', { date: date(Date.now()) })
  const advice = [t('sheet.warning'), t('sheet.use', { address: location.origin }), t('sheet.elsewhere')]
  return remark ? [created, remark, ...advice] : [created, ...advice]
}

/** @param {string} text */
function qrImage(text) {
  const code = qrCode(text)
  const margin = 4
  const size = code.length + 2 * margin
  const squares = code.flatMap((row, y) => row.map((dark, x) => (dark ? `M${x + margin} ${y + margin}h1v1h-1z` : '')))

  return svg(
    'svg',
    { viewBox: `0 0 ${size} ${size}`, role: 'img', 'aria-label': t('sheet.code') },
    svg('rect', { width: size, height: size, fill: '#fff' }),
    svg('path', { d: squares.join(''), fill: '#000' }),
  )
}

/**
 * The printable sheet. Translation is off: a browser would send the words to a service, and show other ones.
 * @param {Sheet} sheet
 * @param {string[]} notes
 */
function sheetView(sheet, notes) {
  return h(
    'section',
    { class: 'sheet', translate: 'no' },
    h('h2', null, t('sheet.title')),
    h('div', null, note(t('sheet.number')), groupedId(sheet.id)),
    h(
      'ol',
      { lang: 'en' },
      sheet.words.map((word, i) => h('li', null, h('span', null, i + 1), ' ', word)),
    ),
    qrImage(sheetLine(sheet)),
    notes.map((text) => note(text)),
  )
}

/**
 * For fields into which the holder types a sheet. Spelling aids send text to servers, and forms are remembered on disk.
 */
export const secretField = { autocomplete: 'off', autocapitalize: 'none', autocorrect: 'off', spellcheck: 'false' }
