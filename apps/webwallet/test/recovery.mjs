// Tests the reading of recovery sheets, and the detection of a thief's changes. The argument is the BIP 39 word list.
//
//   node recovery.mjs 'abandon ability …'
import { deepStrictEqual, match, ok, strictEqual, throws } from 'node:assert'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { nearIdentifiers, parseSheet, sheetText } from '../../../registry/client/js/index.js'
import { devices, effects, keysAboveSheet, trustedKeys, trustedSheets } from '../page/model/history.js'
import { detectLoss, revivedSheet } from '../page/model/loss.js'
import { canBeKept } from '../page/model/move-grants.js'
import { advise, recentDevices } from '../page/model/recent.js'
import { checkCopy, readSheet, typedSheet } from '../page/model/sheet-input.js'
import { Store } from '../page/model/store.js'
import { hasUnfinishedSheet, noteUnfinishedSheet } from '../page/model/unfinished-sheet.js'
import { timeAndSigner } from '../page/screens/changes.js'
import german from '../page/texts/de.js'
import { loadMoreTexts } from '../page/ui/text.js'

const wordList = process.argv[2].split(' ')

// Release 0.7.0 wrote this file. All releases with sheets wrote the same format.
const released = readFileSync(new URL('released-sheet.txt', import.meta.url))
const sheet = readSheet(released, wordList)
const { id, words } = sheet
const withNotes = sheetText(sheet, [german['sheet.warning'], german['sheet.use'], 'two\nlines: zoo 3', 'x'.repeat(200)])
const numbered = words.map((word, i) => `${i + 1} ${word}`).join('\n')

test('the sheet of an earlier release is written back unchanged', () => {
  strictEqual(sheetText(sheet), String(released))
})

test('notes on a sheet are ignored', () => {
  deepStrictEqual(parseSheet(withNotes, wordList), sheet)
})

/** The same sheet, in the forms in which people bring it back. */
const sources = {
  'UTF-16': Buffer.from(`\ufeff${withNotes.replaceAll('\n', '\r\n')}`, 'utf16le'),
  'rich text': Buffer.from(`{\\rtf1\\ansi\\f0\\fs24 \\cf0 ${withNotes.replaceAll('\n', '\\\n')}}`),
  'a mail that wraps the notes': `Subject: my sheet\n\nHello!\n${withNotes.replaceAll('# ', '')}`,
  'copied from a PDF': `26/12/2026, 23:14 Keep your recovery sheet\nNumber\n${id.replace(/.{23}/g, '$&\n')}${numbered}\nKeep it. 1/1`,
  'typed in groups': typedSheet(` “${id.toUpperCase().replace(/.{4}/g, '$& ')}”`, words.join(', ')),
}

for (const [name, source] of Object.entries(sources)) {
  test(`readSheet accepts: ${name}`, () => {
    deepStrictEqual(readSheet(source, wordList), sheet)
  })
}

test('readSheet refuses a newer version and a binary file', () => {
  throws(() => readSheet(withNotes.replace('recovery-1', 'recovery-2'), wordList), { fault: 'version' })
  throws(() => readSheet(Buffer.from('%PDF-1.7'), wordList), { fault: 'not-text' })
})

test('any single typo in the identifier can be corrected', () => {
  const maxCandidates = 1800
  for (let i = 0; i < id.length; i++) {
    const before = id.slice(0, i)
    const after = id.slice(i + 1)
    const typos = [
      `${before}9${after}`, // replaced
      `${before}-${after}`, // replaced by punctuation
      before + after, // omitted
      `${before}${id[i]}x${after}`, // inserted
      before + after.slice(0, 1) + id[i] + after.slice(1), // transposed
    ]
    for (const typo of typos) {
      const typed = readSheet(typedSheet(typo, numbered), wordList).id
      const candidates = [typed, ...nearIdentifiers(typed)]
      ok(candidates.includes(id), `${typo}: the candidates lack ${id}`)
      ok(candidates.length <= maxCandidates, `${typo}: ${candidates.length} candidates, want at most ${maxCandidates}`)
    }
  }
})

/**
 * Builds the changes c0, c1, … of a passport. The first two create it and hand it to the phone. Each step has the
 * signing key, and the rotation keys and the digests of strands that result.
 */
function history(...steps) {
  const setUp = [
    { signer: 'throwaway', rotation: ['throwaway'] },
    { signer: 'throwaway', rotation: ['phone'] },
  ]
  const changes = []
  for (const { signer, rotation, strands = [] } of [...setUp, ...steps]) {
    const seq = changes.length
    const record = {
      rotation,
      keys: seq > 0 ? [{ key: 'grant' }] : [],
      strands: strands.map((digest) => ({ '...': digest })),
    }
    const base = changes.at(-1)?.record ?? record
    changes.push({ name: `c${seq}`, seq, act: seq > 0 ? 'update' : 'create', signer, time: 1, base, record })
  }
  return changes
}

/** One version of the strand "diary". */
const disclosure = (digest, more) => ({
  digest,
  strand: { id: 'diary', provider: 'one', path: 'a', visibility: 'granted', ...more },
})

const known = [
  disclosure('original'),
  disclosure('moved', { provider: 'two' }),
  disclosure('unaccredited', { provider: 'thief' }),
  disclosure('tagged'),
  disclosure('public', { visibility: 'public' }),
  disclosure('swapped', { path: 'b' }),
]
const accreditedVaults = new Map([['one'], ['two']])

const addSheet = { signer: 'phone', rotation: ['sheet', 'phone'] }
const addDiary = { ...addSheet, strands: ['original'] }

// `step` is the last change, as it differs from addDiary. `advice` is that of a recovery, if all earlier changes are
// confirmed.
const cases = [
  { step: { strands: ['tagged'] }, kind: 'strand.edited', advice: 'unsure' },
  { step: { strands: ['moved'] }, kind: 'strand.moved', advice: 'unsure' },
  { step: { strands: ['unaccredited'] }, kind: 'strand.moved', advice: 'suspect' },
  { step: { strands: ['public'] }, kind: 'strand.published', advice: 'suspect' },
  { step: { strands: ['swapped'] }, kind: 'strand.replaced', advice: 'unsure' },
  { step: { strands: ['decoy'] }, kind: 'strand.removed', advice: 'unsure' },
  { step: { rotation: ['sheet', 'phone', 'thief'] }, kind: 'device.added', advice: 'suspect' },
  { step: { rotation: ['phone'] }, kind: 'sheet', advice: 'undo' },
  { step: { rotation: ['new', 'phone'] }, kind: 'sheet.replaced', advice: 'undo' },
  { step: { signer: 'thief', strands: ['tagged'] }, kind: 'strand.edited', advice: 'undo' },
]

const evidenceOf = (changes, confirmed = []) => ({
  known,
  vaults: accreditedVaults,
  own: trustedKeys(changes),
  sheets: trustedSheets(changes),
  confirmed,
})
const recovery = { sheet: 'sheet', keepsDevices: false }

const kindsOf = (change) => effects(change, known).map(({ kind }) => kind)

for (const { step, kind, advice } of cases) {
  test(`the change ${JSON.stringify(step)} is classified`, () => {
    const changes = history(addSheet, addDiary, { ...addDiary, ...step })
    const undoable = changes.slice(-2)
    const adviceIf = (...confirmed) => advise(undoable, evidenceOf(changes, confirmed), recovery)

    deepStrictEqual(changes.slice(1).map(kindsOf), [['device.added'], ['sheet.added'], ['strand.added'], [kind]])
    deepStrictEqual(adviceIf('c3'), advice === 'unsure' ? { kind: advice } : { kind: advice, change: changes[4] })

    // The holder must decide about an unconfirmed change that would be kept.
    strictEqual(adviceIf().kind, advice === 'undo' ? 'atLeast' : advice)
    if (!kind.startsWith('sheet')) strictEqual(adviceIf('c3', 'c4').kind, 'keep')
  })
}

test('undoing the removal of a device gets a warning if the other devices stay', () => {
  const changes = history(
    addSheet,
    { signer: 'sheet', rotation: ['sheet', 'phone', 'tablet'] },
    { signer: 'tablet', rotation: ['sheet', 'tablet'] },
  )
  const adviceIf = (keepsDevices) => advise(changes.slice(-1), evidenceOf(changes), { sheet: 'sheet', keepsDevices })
  strictEqual(adviceIf(true).kind, 'regain')
  strictEqual(adviceIf(false).kind, 'suspect')
})

test('a new device preselects nothing after the holder has listed a strand and moved it', () => {
  const changes = history(addSheet, addDiary, { ...addDiary, strands: ['public'] }, { ...addDiary, strands: ['moved'] })
  for (const keepsDevices of [true, false]) {
    const advice = advise(changes.slice(-2), evidenceOf(changes), { sheet: 'sheet', keepsDevices })
    deepStrictEqual(advice, { kind: 'suspect', change: changes[4] })
  }
})

test("a move by a device that the sheet's finder has added is not kept by default", () => {
  const finder = { signer: 'sheet', rotation: ['sheet', 'finder'], strands: ['original'] }
  const changes = history(addSheet, addDiary, finder, { ...finder, signer: 'finder', strands: ['moved'] })
  changes[4].time = 100

  strictEqual(advise(changes.slice(-1), evidenceOf(changes), recovery).kind, 'unsure')
  deepStrictEqual([...recentDevices(evidenceOf(changes), 50)], ['finder'])
})

test('a change that this browser has made is not attributed to a finder of the sheet', async () => {
  await loadMoreTexts()
  const changes = history(addSheet, addDiary)
  const change = changes.at(-1)
  const evidence = { ...evidenceOf(changes), unsure: new Set([change.signer]) }

  match(timeAndSigner(change, { ...evidence, confirmed: [] }), /added with your old sheet/)
  match(timeAndSigner(change, { ...evidence, confirmed: [change.name] }), /on your device/)
})

test('a handwritten copy passes only without any mistake', () => {
  const check = (number, typedWords) => checkCopy(sheet, { id: number, words: typedWords.join(' ') }, wordList)
  check(id.toUpperCase().replace(/.{4}/g, '$& '), words)

  for (let i = id.length - 56; i < id.length; i++) {
    throws(() => check(id.slice(0, i) + (id[i] === 'a' ? 'b' : 'a') + id.slice(i + 1), words), `character ${i}`)
  }
  for (const [i, word] of words.entries()) {
    throws(() => check(id, words.with(i, word === 'zoo' ? 'able' : 'zoo')), { key: 'error.sheet.wrong' })
  }
})

test('a replacement is unfinished only while the passport has the old sheet', () => {
  const before = passportOf(history(addSheet))
  noteUnfinishedSheet(before.id, 'sheet', 'shown')
  ok(hasUnfinishedSheet(before))
  ok(!hasUnfinishedSheet(passportOf(history(addSheet, { signer: 'sheet', rotation: ['other', 'laptop'] }))))

  new Store(before.id).remove('oldSheet') // as 0.19.0 has left it
  ok(hasUnfinishedSheet(before))
})

test('a grant cannot be kept at a vault that its strand has left', () => {
  const session = { strands: [disclosure('original')], strandsListed: true }
  ok(canBeKept(session, { content: { aud: 'one', paths: ['a'] } }))
  ok(!canBeKept(session, { content: { aud: 'two', paths: ['a'] } }))
  ok(!canBeKept(session, { content: { aud: 'one', paths: ['a', 'b'] } }))
})

test("a thief's replacement sheet is not trusted, nor is the device that it adds", () => {
  const changes = history(
    addSheet,
    { signer: 'sheet', rotation: ['sheet', 'phone', 'tablet'] },
    { signer: 'phone', rotation: ['phone'] },
    { signer: 'phone', rotation: ['forged', 'phone'] },
    { signer: 'forged', rotation: ['forged', 'phone', 'thief'] },
  )
  deepStrictEqual([...trustedKeys(changes).keys()], ['throwaway', 'phone', 'sheet', 'tablet'])
})

test('a passkey does not become a sheet when a thief removes the sheet and adds keys', () => {
  const changes = history(
    addSheet,
    { signer: 'phone', rotation: ['phone', 'thief'] },
    { signer: 'phone', rotation: ['phone', 'thief', 'second'] },
  )
  deepStrictEqual([...trustedKeys(changes).keys()], ['throwaway', 'phone', 'sheet'])
  deepStrictEqual([...trustedSheets(changes)], ['sheet'])
})

test('a passkey does not become a sheet when a thief adds a key before the first sheet', () => {
  const changes = history(
    { signer: 'phone', rotation: ['phone', 'thief'] },
    { signer: 'phone', rotation: ['sheet', 'phone', 'thief'] },
    { signer: 'sheet', rotation: ['sheet', 'phone', 'thief', 'tablet'] },
  )
  deepStrictEqual([...trustedKeys(changes).keys()], ['throwaway', 'phone', 'sheet', 'tablet'])
  strictEqual(kindsOf(changes[2])[0], 'device.added')
  strictEqual(kindsOf(changes[3])[0], 'sheet.added')
})

test("a sheet that a device has put in a lost one's place is trusted by its holder, and by the devices that it adds", () => {
  const changes = history(
    addSheet,
    { signer: 'phone', rotation: ['new', 'phone'] },
    { signer: 'new', rotation: ['new', 'phone', 'tablet'] },
  )
  deepStrictEqual([...trustedSheets(changes, 'new')], ['sheet', 'new'])
  deepStrictEqual([...trustedSheets(changes, 'tablet')], ['sheet', 'new'])
  deepStrictEqual([...trustedSheets(changes, 'phone')], ['sheet'])
})

/** The passport that some changes lead to. */
function passportOf(changes) {
  const { record, name: head, seq } = changes.at(-1)
  return { id: 'did:dcann:xz:b', country: 'xz', status: 'active', changes, record, head, seq }
}

test('a key above the sheet is neither the sheet nor a device', () => {
  const changes = history(addSheet, { signer: 'phone', rotation: ['thief', 'sheet', 'phone'] })
  const passport = passportOf(changes)
  const deviceKeys = devices(passport).map(({ rotation }) => rotation)

  deepStrictEqual(keysAboveSheet(passport), ['thief'])
  deepStrictEqual(deviceKeys, ['phone'])
  strictEqual(kindsOf(changes[3])[0], 'sheet.outranked')
  deepStrictEqual(keysAboveSheet(passportOf(history(addSheet))), [])
})

// The restore has lost a new sheet and a strand. The holder has recovered with the old sheet since.
const recoveries = {
  'on a new device': [{ signer: 'sheet', rotation: ['sheet', 'tablet'] }],
  'with the same passkey': [{ signer: 'sheet', rotation: ['sheet', 'phone'] }],
  'that a change of the device has followed': [
    { signer: 'sheet', rotation: ['sheet', 'tablet'] },
    { signer: 'tablet', rotation: ['sheet', 'tablet'] },
  ],
}

for (const [name, steps] of Object.entries(recoveries)) {
  test(`a repair keeps the old sheet, and adds no key, after a recovery ${name}`, () => {
    const lost = history(addSheet, { signer: 'phone', rotation: ['new', 'phone'], strands: ['original'] })
    const stored = { ...passportOf(lost), head: 'lost', names: ['c0', 'c1', 'c2', 'lost'] }
    const passport = passportOf(history(addSheet, ...steps))
    const [, device] = passport.record.rotation

    for (const refused of [false, true]) {
      const { wanted } = detectLoss({ ...passport, refused }, stored, device)
      deepStrictEqual(wanted.rotation, ['sheet', device])
      deepStrictEqual(wanted.strands, stored.record.strands)
    }
    strictEqual(revivedSheet(passport, stored, device), 'sheet')
  })
}

test("a stranger's use of the old sheet, which the host rejects, is no recovery", () => {
  const lost = history(addSheet, { signer: 'phone', rotation: ['new', 'phone'] })
  const stored = { ...passportOf(lost), head: 'lost', names: ['c0', 'c1', 'c2', 'lost'] }
  const passport = passportOf(history(addSheet, { signer: 'sheet', rotation: ['sheet', 'phone', 'thief'] }))

  const { wanted, recovered } = detectLoss({ ...passport, refused: true }, stored, 'phone')
  deepStrictEqual(wanted.rotation, ['new', 'phone'])
  ok(!recovered)
})

test("a sheet's date is not mistaken for one of its words", () => {
  for (const locale of ['en-GB', 'en-US', 'en-AU', 'de']) {
    for (let month = 0; month < 12; month++) {
      const date = new Date(2027, month, 4).toLocaleDateString(locale, { dateStyle: 'medium' })
      const mail = `Hello!\n${sheetText(sheet, [`Date: ${date}`, 'Keep this sheet.']).replaceAll('# ', '')}`
      deepStrictEqual(readSheet(mail, wordList), sheet)
    }
  }
})
