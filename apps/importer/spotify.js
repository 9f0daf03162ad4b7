// Spotify's streaming history: that of the last year, and the extended one.
import { inUTC } from './dates.js'
import { elementsOf } from './json.js'
import { oneLine } from './words.js'

/** @import { Reader } from './index.js' */
/** @import { Tally } from './tally.js' */

/**
 * Returns a reader if the start of a file is a JSON array of plays.
 * @param {string} head
 * @returns {Reader | undefined}
 */
export function spotify(head) {
  const isHistory = /^\s*\[/.test(head) && /"(msPlayed|ms_played)"\s*:/.test(head) && /"(endTime|ts)"\s*:/.test(head)
  return isHistory ? { kind: 'spotify', key: 'spotify', read } : undefined
}

/**
 * @param {AsyncIterable<string>} texts
 * @param {Tally} tally
 */
async function read(texts, tally) {
  let row = 0
  for await (const plays of elementsOf(texts)) {
    for (const play of plays) {
      row++
      addPlay(play, row, tally)
    }
  }
}

/**
 * Adds the record of one play to the tally, or reports why there is none. The extended history names its members in
 * snake_case, and the short one in camelCase.
 * @param {any} play
 * @param {number} row
 * @param {Tally} tally
 */
function addPlay(play, row, tally) {
  if (typeof play !== 'object' || !play) return tally.addUnread(row, 'syntax')

  const name = oneLine(play.master_metadata_track_name ?? play.trackName)
  const byArtist = oneLine(play.master_metadata_album_artist_name ?? play.artistName)
  const timeText = play.ts ?? play.endTime
  const endTime = typeof timeText === 'string' ? inUTC(timeText) : undefined
  const ms = play.ms_played ?? play.msPlayed
  const hasDuration = Number.isInteger(ms) && ms >= 0 && ms < 1e9

  // The short layout has no seconds, so the id uses the minute, and is the same in both layouts.
  const id = endTime && hasDuration ? tally.id(`${endTime.slice(0, 16)}|${ms}|${byArtist}|${name}`) : undefined
  if (play.incognito_mode) return tally.leaveOut('private_session', id)

  if (
    !name &&
    (play.episode_name || play.episodeName || play.podcastName || play.audiobook_title || play.audiobookName)
  ) {
    return tally.leaveOut('podcast')
  }

  if (!endTime) return tally.addUnread(row, 'date', timeText)
  if (!id) return tally.addUnread(row, 'duration', ms)
  if (!name) return tally.addUnread(row, 'name')

  const inAlbum = oneLine(play.master_metadata_album_album_name)
  tally.add({ id, endTime, name, byArtist, inAlbum, duration: `PT${Math.round(ms / 1000)}S` })
}
