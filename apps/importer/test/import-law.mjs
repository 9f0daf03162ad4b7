// A property test on random bank files: an import is correct, or else it reports a problem.
// Run: node import-law.mjs [LAYOUTS [SEED]].
//
// EARLIER_CLIENT may name the client's folder of an earlier release. A file that it imports correctly must keep its
// ids, and get no new question.
//
// A layout is a GeneratedFile of layouts.js: `days` has its correct sums, `truth` the correct answers, and `settle`
// answers a doubt (a question about a row, a column or a word).
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { readExport } from '../index.js'
import { seeded } from './exports.js'
import { drawLayout } from './layouts.js'
import { drawCAMT, drawOFX } from './statements.js'
import { forEveryLayout } from './import-answers.js'

const count = Number(process.argv[2] ?? 2000)
const randomBelow = seeded(Number(process.argv[3] ?? 1))
const maxCompared = 500 // files of each format that the earlier release imports too
const formerGuesses = ['sign', 'doubt minus', 'doubt row', 'doubt currency'] // the earlier release guessed these
const earlierDir = process.env.EARLIER_CLIENT
const earlierRelease = earlierDir ? await import(pathToFileURL(`${earlierDir}/import/index.js`)) : undefined

/**
 * Imports a file, and answers each question correctly until none is left.
 */
async function importWithAnswers({ text, file = text, truth, settle }, read = readExport) {
  const answers = { settled: {} }
  const asked = new Set()
  for (let round = 0; round < 8; round++) {
    const { parts } = await read([new Blob([file])], { answers: forEveryLayout(answers) })
    const [part] = parts
    const { open, unsure, doubts = [] } = part.questions
    const unanswered = doubts.filter(({ answer }) => !answer)
    const questions = open.filter((name) => name !== 'settled')
    if (unsure) questions.push('columns')
    if (questions.length + unanswered.length === 0) return { part, asked }
    if (read === readExport && !unsure) assert.equal(part.count, 0, `records before the answers:\n${text}`)

    for (const name of questions) {
      answers[name] = truth[name]
      asked.add(name)
    }

    for (const doubt of unanswered) {
      answers.settled[doubt.id] = settle(doubt)
      asked.add(`doubt ${doubt.kind}`)
    }
  }

  assert.fail(`the questions do not end:\n${text}`)
}

// Lists the non-zero sums as sorted "day cents" texts, for comparison.
const withoutZeros = (days) =>
  Object.entries(days)
    .filter(([, sum]) => sum !== 0)
    .map(([day, sum]) => `${day} ${sum}`)
    .sort()

const recordsOf = (part) => [...part.months.values()].flat()

/** Returns the cents of each day of March. A record with another month or currency gets a key that no ledger has. */
function sumsByDay(part) {
  const days = {}
  for (const { bookingDate, transactionAmount } of recordsOf(part)) {
    const { amount, currency } = transactionAmount
    const day =
      currency === 'EUR' && bookingDate.startsWith('2026-03') ? Number(bookingDate.slice(8)) : bookingDate + currency
    days[day] = (days[day] ?? 0) + Math.round(amount * 100)
  }
  return days
}

const hasCorrectSums = (part, layout) => String(withoutZeros(sumsByDay(part))) === String(withoutZeros(layout.days))

/** Whether the records name each shop, and none takes an account's number for its other party. */
function hasCorrectWords(part, { shops = [] }) {
  const records = recordsOf(part)
  const text = JSON.stringify(records)
  const parties = records.map(({ creditorName, debtorName }) => creditorName ?? debtorName)
  return shops.every((shop) => text.includes(shop)) && !parties.includes('…')
}

/**
 * Says what has changed for a layout that the earlier release has imported correctly, with no question about columns or
 * rows.
 */
async function changeSinceEarlier(layout, part, asked) {
  const before = await importWithAnswers(layout, earlierRelease.readExport).catch(() => undefined)
  if (!before) return undefined

  const neededHelp = [...before.asked].some((name) => /^(columns|doubt)/.test(name))
  if (neededHelp || before.part.unread.length > 0 || !hasCorrectSums(before.part, layout)) return undefined

  // With the amount and the fee swapped, the sums are right and the records are not.
  const fee = before.part.questions.answers.columns?.fee
  if (fee !== undefined && fee === layout.truth.columns.amount) return undefined

  const ids = new Set(recordsOf(part).map(({ id }) => id))
  if (recordsOf(before.part).some(({ id }) => !ids.has(id))) return 'its ids have changed'

  const added = [...asked].filter((name) => !before.asked.has(name) && !formerGuesses.includes(name))
  return added.length > 0 ? `it has new questions: ${added}` : undefined
}

// Imports `count` files from the generator `draw`, and counts the outcomes. `wrong` describes each failure.
async function importRandomFiles(draw, count) {
  let refused = 0
  let askedForColumns = 0
  let confirmed = 0
  const wrong = []

  for (let i = 0; i < count; i++) {
    const layout = await draw(randomBelow)
    const { part, asked } = await importWithAnswers(layout)
    const days = sumsByDay(part)
    const isExact = hasCorrectSums(part, layout)
    const isConfirmed = part.sums[0]?.confirmed

    if (earlierRelease && i < maxCompared) {
      const change = await changeSinceEarlier(layout, part, asked)
      if (change) wrong.push(`layout ${i}\n${layout.text}${change}`)
    }

    // An unread row and a balance that differs are reported to the holder, so they count as refusals.
    if (part.unread.length > 0 || (!isExact && asked.has('doubt balance'))) {
      refused++
    } else if (!isExact) {
      wrong.push(
        `layout ${i}\n${layout.text}got  ${withoutZeros(days)}\nwant ${withoutZeros(layout.days)}\nasked ${[...asked]}`,
      )
    } else if (!hasCorrectWords(part, layout)) {
      wrong.push(`layout ${i}\n${layout.text}its records lack the shops`)
    }

    if (asked.has('columns') || asked.has('doubt column')) askedForColumns++
    if (isConfirmed) confirmed++
  }

  return { count, refused, askedForColumns, confirmed, wrong }
}

// This runs before the tests, whose tracking of promises would slow it down.
const results = {
  CSV: await importRandomFiles(drawLayout, count),
  XLSX: await importRandomFiles((randomBelow) => drawLayout(randomBelow, true), Math.ceil(count / 20)),
  OFX: await importRandomFiles(drawOFX, Math.ceil(count / 2)),
  CAMT: await importRandomFiles(drawCAMT, Math.ceil(count / 8)),
}

for (const [format, { count, refused, askedForColumns, confirmed, wrong }] of Object.entries(results)) {
  test(`of ${count} layouts in ${format}, none is silently wrong`, (t) => {
    t.diagnostic(
      `${refused} refused, ${askedForColumns} with a question about columns, ${confirmed} confirmed by a balance`,
    )

    const shortest = wrong.sort((a, b) => a.length - b.length).slice(0, 12)
    assert.equal(wrong.length, 0, `${wrong.length} are wrong:\n${shortest.join('\n\n')}`)
    assert.ok(refused <= count * 0.05, `${refused} were refused, want at most 5%`)
    assert.ok(askedForColumns <= count * 0.3, `${askedForColumns} asked about columns, want at most 30%`)
    assert.ok(confirmed >= count * 0.4, `${confirmed} were confirmed, want at least 40%`)
  })
}
