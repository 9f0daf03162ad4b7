// Reads a passport, and sends its operations.
import { RegistryError, findPassport } from '../../../../registry/client/js/index.js'
import { isOutage, Problem } from './problem.js'
import { Store } from './store.js'

/** @import { Change, Operation, Passport as PassportRecord, Proved } from '../../../../registry/client/js/index.js' */
/** @import { Host } from './host.js' */

/**
 * refused: the host's resolver has seen a change that a restore has lost, and waits until the holder has signed it
 * again.
 * @typedef {Proved & { record: PassportRecord, closed: boolean, recoveryWindowSeconds: number, refused?: boolean }}
 *   Passport
 */

const nodeTimeoutMs = 12_000
const proofTimeoutMs = 60_000
const resolverTimeoutMs = 5000
const maxAttempts = 3

/** How many names of changes this browser stores in a list. */
export const maxStoredChanges = 100

/** @type {(error: unknown, ...kinds: string[]) => boolean} */
export const isRegistryError = (error, ...kinds) => error instanceof RegistryError && kinds.includes(error.kind ?? '')

/**
 * Asks the host's resolver for a passport. `proved` is absent if it cannot answer now. `lost` is set if a restore of
 * the registry has lost a change.
 * @param {Host} host
 * @param {string} id
 * @param {boolean} [fresh] bypasses its cache
 */
export async function askHost(host, id, fresh) {
  try {
    const consistency = fresh ? 'linearizable' : undefined
    const proved = await host.resolver.record(id, { consistency, signal: AbortSignal.timeout(resolverTimeoutMs) })
    return { proved, lost: false }
  } catch (error) {
    const lost = error instanceof RegistryError && error.lost === true
    if (isRegistryError(error, 'unverifiable') && !lost) throw new Problem('error.unverifiable', {}, { cause: error })
    return { lost }
  }
}

/**
 * Whether the host's resolver waits for a repair. It retries until it gets a fresh answer.
 * @param {Host} host
 * @param {string} id
 */
export async function awaitsRepair(host, id) {
  const signal = AbortSignal.timeout(proofTimeoutMs)
  while (!signal.aborted) {
    const { proved, lost } = await askHost(host, id, true)
    if (proved || lost) return lost
    await new Promise((resolve) => setTimeout(resolve, 1000))
  }
  throw new Problem('error.registry.unavailable')
}

/**
 * The passport, computed here from its signed history. That history must have what the public log proves.
 * @param {Host} host
 * @param {string} id
 * @returns {Promise<Passport>}
 */
export async function readPassport(host, id) {
  let answer = await askHost(host, id)
  const provedCountry = answer.proved?.proof?.origin.split('/')[1]
  const storedCountry = new Store(id).get('passport')?.country
  const country = [provedCountry, storedCountry].find((hint) => host.countries.some(({ code }) => code === hint))
  const passport = await fetchPassport(host, id, country)

  /** @param {typeof answer.proved} proved */
  const isInHistory = (proved) => !proved?.head || passport.changes[proved.seq]?.name === proved.head
  // The resolver's cached answer may be out of date.
  if (!isInHistory(answer.proved)) answer = await askHost(host, id, true)
  if (!isInHistory(answer.proved)) throw new Problem('error.unverifiable')

  if (passport.kind !== 'passport') throw new Problem('error.sheet.identifier')
  return /** @type {Passport} */ ({ ...passport, refused: answer.lost })
}

/**
 * @param {Host} host
 * @param {string} id
 * @param {string} [country] where to look first
 */
async function fetchPassport(host, id, country) {
  try {
    return await host.withEachNode(
      () => findPassport(id, host.registry, { country, signal: AbortSignal.timeout(nodeTimeoutMs) }),
      isOutage,
    )
  } catch (cause) {
    if (isRegistryError(cause, 'gone')) throw new Problem('error.erased', {}, { cause })
    if (cause instanceof Problem || cause instanceof RegistryError || isOutage(cause)) throw cause
    throw new Problem('error.unverifiable', {}, { cause })
  }
}

/**
 * The key of the recovery sheet. A passport that one passkey holds alone has none.
 * @param {Change['record']} record
 */
export const sheetOf = ({ rotation, keys }) => (rotation.length > 1 || keys.length === 0 ? rotation[0] : undefined)

/**
 * Whether a change is the one by which a throw-away key gave a new passport to the passkey.
 * @param {Change} change
 */
export const isHandover = ({ seq, signer, base, record }) =>
  seq === 1 && base.keys.length === 0 && !record.rotation.includes(signer)

/**
 * The time in ms until which a change can be undone.
 * @param {Passport} passport
 * @param {Change} change
 */
export const finalAt = (passport, change) => change.time + passport.recoveryWindowSeconds * 1000

/**
 * Whether a weaker key has removed the recovery sheet from the first place. No wallet does that, so it suggests a
 * thief.
 * @param {Change} change
 * @param {string} passkey its rotation key
 */
export function displacesSheet({ signer, base, record }, passkey) {
  const [sheet] = base.rotation
  const passkeyWasBelow = base.rotation.indexOf(passkey) > 0
  return passkeyWasBelow && signer !== sheet && record.rotation[0] !== sheet
}

/**
 * Sends an operation. It is stored first, and stays until the registry has answered, because the answer may get lost.
 * @param {Host} host
 * @param {string} country
 * @param {Operation} operation
 */
export async function send(host, country, operation) {
  const store = new Store(operation.id)
  // 'made' and 'hers' list the changes that the holder is not warned of.
  const made = new Set(store.get('made')).add(operation.head)
  store.set('made', [...made].slice(-maxStoredChanges))
  // Unlike 'made', this list never gets a change just because this device's key has signed it.
  store.append('hers', [operation.head], maxStoredChanges)

  store.set('outbox', { country, operation })
  try {
    const submit = () => host.registry(country).submit(operation, { signal: AbortSignal.timeout(nodeTimeoutMs) })
    await host.withEachNode(submit, isOutage)
  } catch (cause) {
    const { kind, causeCode } = /** @type {RegistryError} */ (cause)
    const isLimitedRetry = kind === 'quota' && causeCode === 'outcome-unknown'
    if (isOutage(cause) || isLimitedRetry) throw new Problem('error.unanswered', {}, { cause })
    store.remove('outbox')
    throw cause
  }
  store.remove('outbox')
}

/**
 * Resends the stored operation that got no answer. A registry accepts an operation only once, and only for ten minutes.
 * @param {Host} host
 * @param {string} id
 */
export async function resend(host, id) {
  const pending = new Store(id).get('outbox')
  if (!pending) return
  await send(host, pending.country, pending.operation).catch((error) => {
    if (!(error instanceof RegistryError)) throw error
  })
}

/**
 * Sends the operation that `sign` returns, and waits until gates can see it. Tabs take turns. After a conflict, `sign`
 * runs again. It returns undefined if the passport needs no change.
 * @param {Host} host
 * @param {string} id
 * @param {(passport: Passport, when: { iat: number }) => Promise<Operation | undefined>} sign
 * @returns {Promise<Passport>}
 */
export const commit = (host, id, sign) =>
  navigator.locks.request(`${id}/operation`, async () => {
    await resend(host, id)
    for (let attempt = 1; ; attempt++) {
      const passport = await readPassport(host, id)
      const when = {
        get iat() {
          return host.registry(passport.country).now()
        },
      }

      const operation = await sign(passport, when)
      try {
        if (operation) await send(host, passport.country, operation)
      } catch (error) {
        if (isRegistryError(error, 'conflict') && attempt < maxAttempts) continue
        throw error
      }

      await waitUntilProved(host, passport.country, operation ?? passport)
      return operation ? readPassport(host, id) : passport
    }
  })

/**
 * Polls until the host's resolver has verified a change.
 * @param {Host} host
 * @param {string} country
 * @param {{ id: string, seq: number }} head
 */
async function waitUntilProved(host, country, { id, seq }) {
  const signal = AbortSignal.timeout(proofTimeoutMs)
  let lost = false
  for (let pause = 100; !signal.aborted; pause = Math.min(2 * pause, 3000)) {
    await host
      .registry(country)
      .published(id, { consistency: 'linearizable', signal })
      .catch(() => {})
    const answer = await askHost(host, id, true)
    if ((answer.proved?.seq ?? -1) >= seq) return
    lost = answer.lost
    await new Promise((resolve) => setTimeout(resolve, pause))
  }
  throw new Problem(lost ? 'error.repair.refused' : 'error.unproved')
}
