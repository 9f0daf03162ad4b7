// What the history of a passport means to its holder.

/** @import { Change, Disclosure } from '../../../../../registry/client/js/index.js' */
/** @import { Passport } from './passport.js' */

/** @type {(a: unknown, b: unknown) => boolean} */
const same = (a, b) => JSON.stringify(a) === JSON.stringify(b)

/** @type {<T>(list: T[], others: T[]) => T[]} */
const without = (list, others) => list.filter((item) => !others.includes(item))

/** @param {Change['record']} record */
const digestsOf = (record) => ('strands' in record ? record.strands.map((s) => s['...']) : [])

/**
 * Whether a change does more than add or remove strands.
 * @param {Change} change
 */
export const isSerious = ({ act, base, record }) =>
  act !== 'update' || !same(base.rotation, record.rotation) || !same(base.keys, record.keys)

/**
 * What a change did, as keys of texts with their parameters.
 * @param {Change} change
 * @param {Disclosure[]} known her strands, as far as they are known
 * @returns {{ key: string, count?: number, name?: string }[]}
 */
export function effects({ act, base, record }, known) {
  const found = []
  if (act !== 'update') found.push({ key: `change.${act}` })
  if (base.rotation[0] !== record.rotation[0]) found.push({ key: 'change.sheet' })
  const added = without(record.rotation.slice(1), base.rotation).length
  const removed = without(base.rotation.slice(1), record.rotation).length
  if (added > 0) found.push({ key: 'change.device.added', count: added })
  if (removed > 0) found.push({ key: 'change.device.removed', count: removed })
  const devices = added + removed > 0
  if (!devices && !(same(base.keys, record.keys) && same(base.rotation.slice(1), record.rotation.slice(1))))
    found.push({ key: 'change.keys' })

  const [before, after] = [digestsOf(base), digestsOf(record)]
  const names = (/** @type {string[]} */ digests) => known.filter((d) => digests.includes(d.digest)).map((d) => d.strand.id)
  const [came, went] = [names(without(after, before)), names(without(before, after))]
  for (const name of came) found.push({ key: went.includes(name) ? 'change.strand.edited' : 'change.strand.added', name })
  for (const name of without(went, came)) found.push({ key: 'change.strand.removed', name })
  if (came.length + went.length === 0 && before.length > 0 && !same(before, after)) found.push({ key: 'change.strands' })
  return found.length > 0 ? found : [{ key: 'change.nothing' }]
}

/**
 * The rotation keys after the strongest, each with the time at which it was listed and the keys that came with it.
 * @param {Passport} passport
 */
export function devices({ record, changes }) {
  return record.rotation.slice(1).map((rotation) => {
    const listed = changes.findLast(
      (c) => !c.undone && c.record.rotation.includes(rotation) && !c.base.rotation.includes(rotation))
    const keysOf = (/** @type {Change['record']} */ r) => r.keys.map((k) => k.key)
    const keys = listed ? without(keysOf(listed.record), keysOf(listed.base)) : keysOf(changes[0]?.record ?? record)
    return { rotation, keys, time: (listed ?? changes[0])?.time }
  })
}
