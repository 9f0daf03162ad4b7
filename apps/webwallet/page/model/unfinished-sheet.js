// Remembers that this browser has shown a new recovery sheet, until the passport has it. Only public keys are stored.
import { Store } from './store.js'

/** @import { Passport } from './passport.js' */

/**
 * @param {string} id the passport
 * @param {string} oldKey
 * @param {string} newKey
 */
export function noteUnfinishedSheet(id, oldKey, newKey) {
  const store = new Store(id)
  store.set('oldSheet', oldKey)
  store.set('newSheet', newKey)
}

/** @param {string} id the passport */
export function forgetUnfinishedSheet(id) {
  const store = new Store(id)
  store.remove('newSheet')
  store.remove('oldSheet')
}

/**
 * Whether the passport never got the new sheet, and still has the old one. With an operation in the outbox, that is not
 * known yet.
 * @param {Passport} passport
 */
export function hasUnfinishedSheet({ id, record, changes }) {
  const store = new Store(id)
  const newKey = store.get('newSheet')
  if (!newKey || store.get('outbox') || changes.length === 0) return false

  const oldKey = store.get('oldSheet') // 0.19.0 did not store it
  if (oldKey && !record.rotation.includes(oldKey)) return false
  return !changes.some((change) => change.record.rotation.includes(newKey))
}
