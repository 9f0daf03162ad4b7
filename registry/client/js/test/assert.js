// The assertions of the story, for Node.js and browsers alike.

/** Fails unless got is the primitive value want. */
export function is(got, want, why = '') {
  if (!Object.is(got, want)) throw new Error(`${why} got ${got}, expected ${want}`)
}

/** Fails unless got and want have the same JSON, whatever the order of their members. */
export function same(got, want, why = '') {
  is(canonical(got), canonical(want), why)
}

/** Fails unless promise is rejected with an error that has the members in want. */
export async function rejects(promise, want) {
  const error = await promise.then(
    () => new Error('nothing was refused'),
    (e) => e,
  )
  for (const member in want) is(error[member], want[member], `${error}: ${member}:`)
}

const canonical = (value) =>
  JSON.stringify(value, (_, v) =>
    v && typeof v === 'object' && !Array.isArray(v) ? Object.fromEntries(Object.entries(v).sort()) : v,
  )
