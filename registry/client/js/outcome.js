// The error of a write that may have been stored has the causeCode outcome-unknown.

const unknown = 'outcome-unknown'

/**
 * Whether a failed write may have been stored. Without a code, only a refusal by the server's rules excludes that.
 * @param {any} error
 */
export function mayBeStored(error) {
  if (error?.causeCode) return error.causeCode === unknown
  if (error?.cause?.code === 'ECONNREFUSED') return false

  const word = error?.kind ?? error?.reason
  return !word || /^(aborted|internal|unavailable|unreachable|upstream|wrong-gate)$/.test(word)
}

/**
 * @template T
 * @param {T} error it can be any reason of an AbortSignal
 */
export function markUnknown(error) {
  Reflect.set(Object(error), 'causeCode', unknown)
  return error
}
