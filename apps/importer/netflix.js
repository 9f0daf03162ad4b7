// Netflix's ViewingActivity.csv, which has the whole household, and the short list of one profile.
//
// The tally collects the records, skipped rows and questions of an import. While `tally.waiting` is set, a question is
// open and no records are made.
import { findHeader, overflows, readTable } from './csv.js'
import { inferDateOrder, readDate, readTime, timeText } from './dates.js'
import { refusal } from './refusals.js'
import { oneLine } from './words.js'

/** @import { Header, Row } from './csv.js' */
/** @import { Reader } from './index.js' */
/** @import { Tally } from './tally.js' */

const maxProfiles = 100 // an account has five at a time

/**
 * Returns a reader if the first rows of a file have one of Netflix's headers.
 * @param {Row[]} head
 * @param {string} delimiter
 * @returns {Reader | undefined}
 */
export function netflix(head, delimiter) {
  const activityHeader = findHeader(head, ['profile name', 'start time', 'duration', 'title'])
  const header = activityHeader ?? findHeader(head, ['title', 'date'])
  if (!header) return

  // Many tables have a title and a date, but Netflix's short list has nothing else.
  const headings = head.find(({ line }) => line === header.line)?.cells.filter(Boolean)
  if (!activityHeader && headings?.length !== 2) return

  return {
    kind: 'netflix',
    key: 'netflix',
    async read(texts, tally) {
      const table = await readTable(texts, delimiter)
      const rows = table.filter(({ line }) => line > header.line)
      if (activityHeader) {
        await addActivity(rows, header, tally)
      } else {
        await addShortList(rows, header, tally)
      }
    },
  }
}

/**
 * Builds a viewing's id from its day and title, so that it is the same in both layouts.
 * @param {Tally} tally
 * @param {string} date
 * @param {string} name
 */
const idOf = (tally, date, name) => tally.id(`${date}|${name}`)

/**
 * Adds the viewings of the short list, which has only titles and dates.
 * @param {Row[]} rows
 * @param {Header} header
 * @param {Tally} tally
 */
async function addShortList(rows, { cell, width }, tally) {
  const order = tally.askDateOrder(inferDateOrder(rows.map((row) => cell(row, 'date'))))
  if (tally.waiting) return

  await tally.run.each(rows, (row) => {
    const endTime = readDate(cell(row, 'date'), order)
    const name = oneLine(cell(row, 'title'))
    if (overflows(row, width)) {
      tally.addUnread(row.line, 'columns')
    } else if (!endTime) {
      tally.addUnread(row.line, 'date', cell(row, 'date'))
    } else if (!name) {
      tally.addUnread(row.line, 'name')
    } else {
      tally.add({ id: idOf(tally, endTime, name), endTime, name })
    }
  })
}

/**
 * Returns the holder's profile, or asks for it and returns undefined.
 * @param {string[]} names the profile of each row
 * @param {Tally} tally
 */
function chooseProfile(names, tally) {
  const profiles = [...new Set([...(tally.questions.profiles ?? []), ...names])]
  tally.questions.profiles = profiles
  if (profiles.length > maxProfiles) throw refusal('damaged')

  // A remembered profile that this file lacks is asked for again, even if the file has only one: it is someone else's.
  const answer = tally.allAnswers.profile
  let profile = profiles.find((name) => name === answer)
  if (answer === undefined && profiles.length === 1) profile = profiles[0]

  // This records the profile as the answer, or opens the question if it is undefined. The null keeps the tally from
  // using the holder's answer, which was checked above.
  if (profiles.length > 0) tally.ask('profile', profile, null)
  return profile
}

/**
 * Adds the viewings of the holder's profile in ViewingActivity.csv.
 * @param {Row[]} rows
 * @param {Header} header
 * @param {Tally} tally
 */
async function addActivity(rows, { cell, width }, tally) {
  /** @param {Row} row */
  const profileOf = (row) => oneLine(cell(row, 'profile name'))

  /**
   * Netflix's times begin with a digit. Any other row may be damaged or a repeated header, so its profile cell is not
   * offered as a profile.
   * @param {Row} row
   */
  const hasStartTime = (row) => /^\d/.test(cell(row, 'start time'))

  const holderProfile = chooseProfile(rows.filter(hasStartTime).map(profileOf), tally)
  const order = tally.askDateOrder(inferDateOrder(rows.map((row) => cell(row, 'start time'))))
  if (tally.waiting) return

  /** @type {{start: number, seconds: number, name: string}[]} */
  const viewings = []
  await tally.run.each(rows, (row) => {
    // Only a row with a start time counts as someone else's. A damaged row goes on to the checks below.
    if (profileOf(row) !== holderProfile && hasStartTime(row)) return tally.leaveOut('other_profile')
    if (overflows(row, width)) return tally.addUnread(row.line, 'columns')
    if (cell(row, 'supplemental video type')) return tally.leaveOut('trailer')

    const start = readTime(cell(row, 'start time'), order)
    const name = oneLine(cell(row, 'title'))
    const duration = /^(\d\d?):([0-5]\d):([0-5]\d)$/.exec(cell(row, 'duration'))

    // Another profile gets this far only if its time begins with no digit, so the time is reported as the fault.
    // readTime accepts some such times ("March 14, 2026 20:15"), and the row must not become the holder's viewing.
    if (start === undefined || profileOf(row) !== holderProfile) {
      tally.addUnread(row.line, 'date', cell(row, 'start time'))
    } else if (!duration) {
      tally.addUnread(row.line, 'duration', cell(row, 'duration'))
    } else if (!name) {
      tally.addUnread(row.line, 'name')
    } else {
      viewings.push({ start, seconds: duration.slice(1).reduce((sum, part) => sum * 60 + Number(part), 0), name })
    }
  })

  // Viewings of one title on one day get the ids ID, ID-2 and so on, in the order in which they are added. Netflix
  // lists the newest first. Adding the oldest first keeps the ids the same when a later export has one more viewing.
  viewings.sort((a, b) => a.start - b.start)
  await tally.run.each(viewings, ({ start, seconds, name }) =>
    tally.add({
      id: idOf(tally, timeText(start).slice(0, 10), name),
      endTime: timeText(start + seconds * 1000),
      name,
      duration: `PT${seconds}S`,
    }),
  )
}
