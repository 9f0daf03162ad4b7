// Lets the tests of the importers give answers without knowing the key of a file's layout.

/**
 * Returns a value for the options `answers` and `remembered` of readExport that has the same answers under every key.
 */
export const forEveryLayout = (answers) => new Proxy({}, { get: () => answers })

/** Like forEveryLayout, but unless `answers` has a sign, a minus in a bank's table marks money that was spent. */
export const withUsualSign = (answers) =>
  new Proxy({}, { get: (_, key) => (key.startsWith('csv-') ? { sign: 'received', ...answers } : answers) })

/**
 * Calls `read(settled)` until no doubt is open, and returns its result. Each doubt gets the first of `choices` that it
 * offers.
 */
export async function answering(choices, read) {
  const settled = {}
  for (;;) {
    const result = await read(settled)
    const open = (result.questions.doubts ?? []).filter(({ answer }) => !answer)
    if (open.length === 0) return result

    for (const doubt of open) {
      settled[doubt.id] = choices.find((choice) => doubt.choices.includes(choice))
      if (!settled[doubt.id]) throw new Error(`none of ${choices} answers ${doubt.id}`)
    }
  }
}
