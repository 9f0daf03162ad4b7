// Small operations on lists that the importers share.

/**
 * Whether more than half of the items pass a test.
 * @template T
 * @param {T[]} items
 * @param {(item: T) => unknown} test
 */
export const most = (items, test) => items.filter(test).length * 2 > items.length

/**
 * Appends an item to the list under a key, and creates that list if needed.
 * @template K, T
 * @param {Map<K, T[]>} groups
 * @param {K} key
 * @param {T} item
 */
export function addToGroup(groups, key, item) {
  const group = groups.get(key)
  if (group) {
    group.push(item)
  } else {
    groups.set(key, [item])
  }
}
