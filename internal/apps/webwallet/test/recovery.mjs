// How the wallet reads a sheet, and what it makes of recent changes.
//
//   node recovery.mjs 'abandon ability …'
import { deepStrictEqual as same, ok, strictEqual as is, throws } from 'node:assert'
import { readFileSync } from 'node:fs'
import { nearIdentifiers, parseSheet, sheetText } from '../../../../registry/client/js/index.js'
import { effects, ownKeys, ownSheets } from '../page/model/history.js'
import { firstSuspect, isFamiliar } from '../page/model/recent.js'
import { readSheet, typedSheet } from '../page/model/sheet-input.js'
import german from '../page/texts/de.js'

const list = process.argv[2].split(' ')

// Release 443de071 has written this file. All releases with sheets, and their browsers, wrote the same form.
const released = readFileSync(new URL('released-sheet.txt', import.meta.url))
const sheet = readSheet(released, list)
const { id, words } = sheet
is(sheetText(sheet), String(released))

const saved = sheetText(sheet, [german['sheet.warning'], german['sheet.use'], 'two\nlines: zoo 3', 'x'.repeat(200)])
same(parseSheet(saved, list), sheet)
const numbered = words.map((word, i) => `${i + 1} ${word}`).join('\n')
for (const [name, source] of Object.entries({
  'UTF-16': Buffer.from(`\ufeff${saved.replaceAll('\n', '\r\n')}`, 'utf16le'),
  'rich text': Buffer.from(`{\\rtf1\\ansi\\f0\\fs24 \\cf0 ${saved.replaceAll('\n', '\\\n')}}`),
  'a mail that wraps the notes': `Subject: my sheet\n\nHello!\n${saved.replaceAll('# ', '')}`,
  'copied from a PDF': `26/12/2026, 23:14 Keep your recovery sheet\nNumber\n${id.replace(/.{23}/g, '$&\n')}${numbered}\nKeep it. 1/1`,
  'typed in groups': typedSheet(` “${id.toUpperCase().replace(/.{4}/g, '$& ')}”`, words.join(', ')),
})) same(readSheet(source, list), sheet, name)
throws(() => readSheet(saved.replace('recovery-1', 'recovery-2'), list), { fault: 'version' })
throws(() => readSheet(Buffer.from('%PDF-1.7'), list), { fault: 'not-text' })

for (let i = 0; i < id.length; i++) {
  const [before, here, after] = [id.slice(0, i), id[i], id.slice(i + 1)]
  for (const mistake of [`9${after}`, `-${after}`, after, `${here}x${after}`, after.slice(0, 1) + here + after.slice(1)]) {
    const typed = readSheet(typedSheet(before + mistake, numbered), list).id
    const near = [typed, ...nearIdentifiers(typed)]
    ok(near.includes(id) && near.length <= 1800, `${before + mistake}: ${near.length}`)
  }
}

/** A history of changes, each [signer, rotation, strands]. Its first two are those of a passport without a sheet. */
function history(...later) {
  const changes = []
  for (const [signer, rotation, strands = []] of [['once', ['once']], ['once', ['phone']], ...later]) {
    const seq = changes.length
    const record = { rotation, keys: seq ? ['grant'] : [], strands: strands.map((digest) => ({ '...': digest })) }
    changes.push({ name: `c${seq}`, seq, act: seq ? 'update' : 'create', signer, time: 1, base: changes.at(-1)?.record ?? record, record })
  }
  return changes
}
const strand = (digest, more) => ({ digest, strand: { id: 'diary', provider: 'one', path: 'a', visibility: 'granted', ...more } })
const known = [strand('d'), strand('moved', { provider: 'two' }), strand('far', { provider: 'his' }), strand('tagged'),
  strand('public', { visibility: 'public' }), strand('swapped', { path: 'b' })]
const both = ['sheet', 'phone']

for (const [last, kinds, suspect, familiar] of [
  [['phone', both, ['tagged']], 'strand.edited', false, true],
  [['phone', both, ['moved']], 'strand.moved', false, true],
  [['phone', both, ['far']], 'strand.moved', true, true],
  [['phone', both, ['public']], 'strand.published', true, true],
  [['phone', both, ['swapped']], 'strand.replaced', true, true],
  [['phone', both, ['decoy']], 'strand.removed', true, true],
  [['phone', [...both, 'his'], ['d']], 'device.added', true, false],
  [['phone', ['phone'], ['d']], 'sheet', true, false],
  [['his', both, ['tagged']], 'strand.edited', true, false],
]) {
  const changes = history(['phone', both], ['phone', both, ['d']], last)
  const evidence = { known, vaults: new Map([['one'], ['two']]), own: ownKeys(changes), hers: [] }
  same(changes.slice(1).map((c) => effects(c, known).map((e) => e.kind).join()), ['device.added', 'sheet.added', 'strand.added', kinds])
  same([firstSuspect(changes.slice(3), evidence)?.name, isFamiliar(changes[4], evidence)], [suspect ? 'c4' : undefined, familiar], kinds)
  is(firstSuspect(changes.slice(3), { ...evidence, hers: ['c4'] }), undefined)
  is(isFamiliar(changes[4], { ...evidence, seen: 3 }), false)
}

// A thief takes her sheet out, adds one of his own, and lists a device with that.
const forged = history(['phone', both], ['sheet', [...both, 'tablet']], ['phone', ['phone']], ['phone', ['forged', 'phone']],
  ['forged', ['forged', 'phone', 'his']])
same([...ownKeys(forged).keys()], ['once', 'phone', 'sheet', 'tablet'])

// Her passkey is no sheet when a thief lists his keys below it, whether he has taken her sheet out or she has none yet.
const stolen = history(['phone', both], ['phone', ['phone', 'his']], ['phone', ['phone', 'his', 'second']])
same([[...ownKeys(stolen).keys()], [...ownSheets(stolen)]], [['once', 'phone', 'sheet'], ['sheet']])
const early = history(['phone', ['phone', 'his']], ['phone', [...both, 'his']], ['sheet', [...both, 'his', 'tablet']])
same([...ownKeys(early).keys()], ['once', 'phone', 'sheet', 'tablet'])
same(early.slice(2, 4).map((c) => effects(c, known)[0].kind), ['device.added', 'sheet.added'])
