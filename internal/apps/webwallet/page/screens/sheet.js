// The recovery sheet, as it is shown, printed, saved and checked.
// It has the passport's id and 24 words, which encode the recovery key.
import { listedWord, qrCode, sheetLine, sheetText } from '../../../../../registry/client/js/index.js'
import { Problem } from '../model/problem.js'
import { actions, button, form } from '../ui/actions.js'
import { h, svg } from '../ui/dom.js'
import { download, field, note, notice, page } from '../ui/parts.js'
import { show } from '../ui/router.js'
import { t } from '../ui/text.js'

/** @import { Sheet } from '../../../../../registry/client/js/index.js' */
/** @import { Host } from '../model/host.js' */
/** @import { ShowProgress } from '../ui/actions.js' */

/** How many characters from the end of the passport's id are typed back. */
const idSuffixLength = 6

/**
 * Shows a new sheet to print or save, and then a second page on which the holder types parts of it back.
 * @param {Host} host
 * @param {Sheet} sheet
 * @param {(showProgress: ShowProgress) => unknown} onVerified runs when the copy has passed the check. If it throws,
 *   the holder can try again
 * @param {{ steps?: [number, number], back?: string, lead?: string }} [options] steps numbers the first of the two
 *   pages
 * @returns {HTMLElement}
 */
export function recoverySheetPage(host, sheet, onVerified, options = {}) {
  const { steps, back, lead = t('begin.sheet.lead') } = options
  const save = () =>
    download('recovery-sheet.txt', sheetText(sheet, [t('sheet.title'), t('sheet.warning'), ...advice()]))
  const showAgain = () => show(recoverySheetPage(host, sheet, onVerified, options))
  const backButton = button(t('begin.words.back'), showAgain, { kind: 'quiet' })

  function showCheck() {
    /** @type {[number, number] | undefined} */
    const step = steps ? [steps[0] + 1, steps[1]] : undefined
    show(
      page(
        { title: t('begin.words'), lead: t('begin.words.lead'), step },
        checkForm(host, sheet, onVerified, backButton),
      ),
    )
  }

  return page(
    { title: t('begin.sheet'), lead, back, step: steps },
    notice('warning', t('begin.sheet.note')),
    actions(
      button(t('begin.print'), () => print(), { icon: 'print' }),
      button(t('begin.save'), save, { icon: 'download' }),
    ),
    sheetView(sheet),
    actions(button(t('begin.sheet.done'), showCheck, { kind: 'primary' })),
  )
}

/**
 * Asks for three of the words and the end of the id, to check that the holder has kept the sheet.
 * @param {Host} host
 * @param {Sheet} sheet
 * @param {(showProgress: ShowProgress) => unknown} onVerified
 * @param {HTMLElement} backButton
 * @returns {HTMLElement}
 */
function checkForm(host, { id, words }, onVerified, backButton) {
  // One random word from each third of the 24, counted from 1.
  const positions = [...crypto.getRandomValues(new Uint8Array(3))].map((byte, third) => 8 * third + (byte % 8) + 1)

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
    if (!typed('tail').endsWith(id.slice(-idSuffixLength))) throw new Problem('error.sheet.tail')
    await onVerified(showProgress)
  }

  return form(
    { text: t('continue'), beside: [backButton] },
    submit,
    h(
      'div',
      { class: 'word-fields' },
      positions.map((position) =>
        field({ label: t('begin.word', { place: position }) }, h('input', { name: `w${position}`, ...secretField })),
      ),
    ),
    field(
      { label: t('begin.tail', { count: idSuffixLength }) },
      h('input', { name: 'tail', class: 'code', ...secretField }),
    ),
  )
}

/** The instructions that are printed on the sheet. */
const advice = () => [t('sheet.use', { address: location.origin }), t('sheet.elsewhere')]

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
 */
function sheetView(sheet) {
  return h(
    'section',
    { class: 'sheet', translate: 'no' },
    h('h2', null, t('sheet.title')),
    h('div', null, note(t('sheet.number')), h('p', { class: 'code number' }, sheet.id)),
    h(
      'ol',
      { lang: 'en' },
      sheet.words.map((word, i) => h('li', null, h('span', null, i + 1), ' ', word)),
    ),
    qrImage(sheetLine(sheet)),
    note(t('sheet.warning')),
    advice().map((text) => note(text)),
  )
}

/**
 * For fields into which the holder types a sheet. Spelling aids send text to servers, and forms are remembered on disk.
 */
export const secretField = { autocomplete: 'off', autocapitalize: 'none', autocorrect: 'off', spellcheck: 'false' }
