// The recovery sheet, as it is shown and printed.
import { qrCode, sheetLine } from '../../../../../registry/client/js/index.js'
import { h, svg } from '../ui/dom.js'
import { note } from '../ui/parts.js'
import { t } from '../ui/text.js'

/** @param {string} text */
function picture(text) {
  const code = qrCode(text)
  const size = code.length + 8
  const d = code.flatMap((row, y) => row.map((dark, x) => (dark ? `M${x + 4} ${y + 4}h1v1h-1z` : ''))).join('')
  return svg('svg', { viewBox: `0 0 ${size} ${size}`, role: 'img', 'aria-label': t('sheet.code') },
    svg('rect', { width: size, height: size, fill: '#fff' }),
    svg('path', { d, fill: '#000' }))
}

/**
 * Translation is off: a browser would send the words to a service, and show other ones.
 * @param {import('../../../../../registry/client/js/index.js').Sheet} sheet
 */
export const sheetView = (sheet) =>
  h('section', { class: 'sheet', translate: 'no' },
    h('h2', null, t('sheet.title')),
    h('div', null, note(t('sheet.number')), h('p', { class: 'code number' }, sheet.id)),
    h('ol', { lang: 'en' }, sheet.words.map((word, i) => h('li', null, h('span', null, i + 1), ' ', word))),
    picture(sheetLine(sheet)),
    note(t('sheet.warning')),
    note(t('sheet.use', { address: location.host })))

/** For fields into which she types a sheet. Spelling aids send text to servers, and forms are remembered on disk. */
export const secretField = { autocomplete: 'off', autocapitalize: 'none', autocorrect: 'off', spellcheck: 'false' }
