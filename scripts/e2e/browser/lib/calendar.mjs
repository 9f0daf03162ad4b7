// Months, for journeys whose records are dated relative to today. The servers and the browser read the real clock, in
// UTC.
import { setTimeout as pause } from 'node:timers/promises'

/** @param {number} ago months before this one */
function firstOf(ago) {
  const now = new Date()
  return new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - ago, 1))
}

/**
 * Returns a month as 2026-03.
 * @param {number} ago
 */
export const month = (ago) => firstOf(ago).toISOString().slice(0, 7)

/**
 * Returns a month as March 2026.
 * @param {number} ago
 */
export const monthName = (ago) =>
  firstOf(ago).toLocaleDateString('en-GB', { month: 'long', year: 'numeric', timeZone: 'UTC' })

/**
 * Waits for the next month if it begins within a span, so that the month stays the same for that long.
 * @param {number} span in milliseconds
 */
export async function avoidMonthEnd(span) {
  const left = () => firstOf(-1).getTime() - Date.now()
  while (left() <= span) await pause(Math.min(left(), 1000))
}
