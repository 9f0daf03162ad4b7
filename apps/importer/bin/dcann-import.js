#!/usr/bin/env node
// The wallet's import as a command. It writes a folder for each shape, which "dcann vault put" takes.
//
// A shape is a standard kind of record, such as a purchase. A part is what readExport makes of all files with one
// layout.
import { openAsBlob } from 'node:fs'
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { readExport } from '../index.js'
import { oneLine } from '../words.js'
import { shapes } from '../../../registry/client/js/shapes.js'
import { InputError, parseCommandLine, takeBackCommand, usage } from './flags.js'
import { addMarks, appendRecords, codeOf, deleteTransactions, findOverlap, storedIn } from './folder.js'
import { openQuestions, reportOverlap, reportPart, printLine } from './report.js'

/** @import { Part } from '../index.js' */

const exitCodes = { done: 0, failed: 1, refused: 2 }

/** @param {string} path */
async function openFile(path) {
  const info = await stat(path).catch((error) => Promise.reject(new InputError(error.message)))
  if (!info.isFile()) throw new InputError(`${path} is no file: name the files in it, or the ZIP`)
  return Object.assign(await openAsBlob(path), { name: path })
}

/**
 * Decides what this run does. The folder may have transactions that the export lacks, such as pending ones. A first
 * run offers to delete them, and prints a code. A run with that code in --take-back deletes them.
 * @param {Part[]} parts
 * @param {{out?: string, takeBackCode?: string, allowDoubles?: boolean}} flags
 */
async function planImport(parts, { out, takeBackCode, allowDoubles }) {
  const needsAnswers = parts.some((part) => openQuestions(part).length > 0)
  let overlap = await findOverlap(parts, out)

  const { lacking } = overlap
  const takesBack = lacking.size > 0 && takeBackCode === codeOf(lacking)
  const offersTakeBack = lacking.size > 0 && !takesBack && !needsAnswers
  if (takesBack) overlap = await findOverlap(parts, out, lacking)

  let obstacle // why nothing may be written
  if (needsAnswers) {
    obstacle = 'answer the questions'
  } else if (offersTakeBack && takeBackCode !== undefined) {
    obstacle = 'the code of --take-back is that of another list'
  } else if (overlap.hasDoubles && !allowDoubles) {
    obstacle = 'correct the flags, or add --allow-doubles'
    if (offersTakeBack) obstacle = `take the earlier transactions back, ${obstacle}`
  }
  return { counts: overlap.counts, lacking, takesBack, offersTakeBack, obstacle }
}

/**
 * Writes the new records of a part to the output folder, and says how to upload them.
 * @param {Part} part
 * @param {string} out
 */
async function store(part, out) {
  const total = await appendRecords(part, out)
  if (total > 0) await addMarks(part, out)

  const folder = join(out, part.shape)
  const term = shapes[part.shape].class.split('#').at(-1)
  printLine(`added ${total} to ${folder}`)
  if (total > 0) printLine(`store them in a strand of the class ${term}: dcann vault put STRAND ${folder}`)
}

/**
 * Deletes earlier transactions from the output folder, and says how to update the vault.
 * @param {import('./folder.js').IdsByFile} ids
 * @param {string} out
 */
async function takeBack(ids, out) {
  const total = await deleteTransactions(ids, out)

  const folder = join(out, 'transaction')
  printLine(
    `Took back ${total} from ${folder}. If your vault has them, replace its files: ` +
      `dcann vault put --replace STRAND ${folder}`,
    '',
  )
}

/**
 * @param {string[]} args
 * @returns {Promise<number>} the exit code
 */
async function run(args) {
  if (args.includes('--help') || args.includes('-h')) {
    console.log(usage)
    return exitCodes.done
  }

  const flags = parseCommandLine(args)
  const files = await Promise.all(flags.paths.map(openFile))
  // readExport looks up the answers for each part. The flags apply to all parts.
  const answers = new Proxy({}, { get: () => flags.answers })
  const { out } = flags
  const stored = out === undefined ? undefined : storedIn(out)
  const { parts, ignored } = await readExport(files, { answers, stored })

  const { counts, lacking, takesBack, offersTakeBack, obstacle } = await planImport(parts, flags)
  const writes = out !== undefined && !obstacle
  for (const part of parts) {
    reportPart(part)
    reportOverlap(part, counts.get(part))
    if (writes) await store(part, out)
  }
  if (writes && takesBack) await takeBack(lacking, out)

  if (offersTakeBack) {
    // The command needs no sanitising, since it has only the user's own arguments.
    const command = takeBackCommand(args, codeOf(lacking))
    console.log(`To delete the listed transactions and keep this export's, run:\n  ${command}`)
  }
  if (ignored.length > 0) printLine(`Other files, which were not imported: ${ignored.length}`, '')
  for (const name of ignored.slice(0, 10)) printLine(name)
  if (!writes) printLine(`Nothing was written: ${obstacle ?? 'add --out FOLDER'}.`, '')

  if (obstacle) return exitCodes.refused
  const hasUnreadRows = parts.some(({ unread }) => unread.length > 0)
  return hasUnreadRows ? exitCodes.failed : exitCodes.done
}

/**
 * @param {any} error
 * @returns {number} the exit code
 */
function reportError(error) {
  const file = error.file ? `${error.file}: ` : ''
  console.error(oneLine(`dcann-import: ${file}${error.message}`, 2000))

  const isBadFlag = String(error.code).startsWith('ERR_PARSE_ARGS')
  const isBadInput = error instanceof InputError || error.name === 'Refusal'
  return isBadFlag || isBadInput ? exitCodes.refused : exitCodes.failed
}

process.exitCode = await run(process.argv.slice(2)).catch(reportError)
