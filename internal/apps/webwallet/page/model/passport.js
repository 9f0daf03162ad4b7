// Reads a passport, and sends its operations.
import { RegistryError, findPassport } from '../../../../../registry/client/js/index.js'
import { Problem, isOutage } from './problem.js'
import { Store } from './store.js'

/** @import { Change, Operation, Passport as PassportRecord, Proved } from '../../../../../registry/client/js/index.js' */
/** @import { Host } from './host.js' */

/**
 * refused: the host's resolver has seen a change that a restore has lost, and waits until she has signed it again.
 * @typedef {Proved & { record: PassportRecord, closed: boolean, recoveryWindowSeconds: number, refused?: boolean }} Passport
 */

const patience = 12_000 // for one node, in ms
const proofPatience = 60_000

/** @type {(error: unknown, ...kinds: string[]) => boolean} */
export const refused = (error, ...kinds) => error instanceof RegistryError && kinds.includes(error.kind ?? '')

/**
 * What the host's resolver has proved of a passport. proved is absent if it cannot tell now, or if a restore has lost a change.
 * @param {Host} host
 * @param {string} id
 * @param {boolean} [fresh] passes its cache
 */
export async function askHost(host, id, fresh) {
  try {
    const consistency = fresh ? 'linearizable' : undefined
    return { proved: await host.resolver.record(id, { consistency, signal: AbortSignal.timeout(5000) }), lost: false }
  } catch (error) {
    const lost = error instanceof RegistryError && error.lost === true
    if (refused(error, 'unverifiable') && !lost) throw new Problem('error.unverifiable', {}, { cause: error })
    return { lost }
  }
}

/**
 * Whether the host's resolver waits for a repair. Neither a cached answer nor a silence counts as no.
 * @param {Host} host
 * @param {string} id
 */
export async function awaitsRepair(host, id) {
  const signal = AbortSignal.timeout(proofPatience)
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
  const seen = [answer.proved?.proof?.origin.split('/')[1], new Store(id).get('passport')?.country]
  const country = seen.find((code) => host.countries.some((c) => c.code === code))
  let passport
  try {
    passport = await host.withEachNode(
      () => findPassport(id, host.registry, { country, signal: AbortSignal.timeout(patience) }),
      isOutage,
    )
  } catch (cause) {
    if (refused(cause, 'gone')) throw new Problem('error.erased', {}, { cause })
    if (cause instanceof Problem || cause instanceof RegistryError || isOutage(cause)) throw cause
    throw new Problem('error.unverifiable', {}, { cause })
  }
  const has = (/** @type {typeof answer.proved} */ p) => !p?.head || passport.changes[p.seq]?.name === p.head
  if (!has(answer.proved)) answer = await askHost(host, id, true)
  if (!has(answer.proved)) throw new Problem('error.unverifiable')
  if (passport.kind !== 'passport') throw new Problem('error.sheet.identifier')
  return /** @type {Passport} */ ({ ...passport, refused: answer.lost })
}

/**
 * The key of the recovery sheet. A passport that one passkey holds alone has none.
 * @param {Change['record']} record
 */
export const sheetOf = ({ rotation, keys }) => (rotation.length > 1 || keys.length === 0 ? rotation[0] : undefined)

/**
 * Whether a change is that by which a throw-away key gave a new passport to her passkey.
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
 * Whether a weaker key has taken the first place from the sheet of a passport that listed this passkey. No wallet does that.
 * @param {Change} change
 * @param {string} passkey its rotation key
 */
export const displacesSheet = ({ signer, base, record }, passkey) =>
  signer !== base.rotation[0] && base.rotation.indexOf(passkey) > 0 && record.rotation[0] !== base.rotation[0]

/**
 * Sends an operation. It is stored first, and stays until the registry has answered, because the answer may get lost.
 * @param {Host} host
 * @param {string} country
 * @param {Operation} operation
 */
export async function send(host, country, operation) {
  const store = new Store(operation.id)
  store.set('made', [...new Set([...(store.get('made') ?? []), operation.head])].slice(-100))
  store.set('hers', [...(store.get('hers') ?? []), operation.head].slice(-100)) // unlike made, it never goes by the signer
  store.set('outbox', { country, operation })
  try {
    const submit = () => host.registry(country).submit(operation, { signal: AbortSignal.timeout(patience) })
    await host.withEachNode(submit, isOutage)
  } catch (cause) {
    if (isOutage(cause)) throw new Problem('error.unanswered', {}, { cause })
    store.remove('outbox')
    throw cause
  }
  store.remove('outbox')
}

/**
 * Sends again what was not answered. A registry takes an operation once, and none that is over ten minutes old.
 * @param {Host} host
 * @param {string} id
 */
export async function resend(host, id) {
  const left = new Store(id).get('outbox')
  if (!left) return
  await send(host, left.country, left.operation).catch((error) => {
    if (!(error instanceof RegistryError)) throw error
  })
}

/**
 * Sends the one operation that sign makes, and waits until gates can see it. Tabs take turns. sign runs again if
 * somebody else was faster. It returns nothing if the passport is as it should be, perhaps by an earlier attempt.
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
      const operation = await sign(passport, { get iat() { return host.registry(passport.country).now() } })
      try {
        if (operation) await send(host, passport.country, operation)
      } catch (error) {
        if (refused(error, 'conflict') && attempt < 3) continue
        throw error
      }
      await untilProved(host, passport.country, operation ?? passport)
      return operation ? readPassport(host, id) : passport
    }
  })

/**
 * @param {Host} host
 * @param {string} country
 * @param {{ id: string, seq: number }} head
 */
async function untilProved(host, country, { id, seq }) {
  const signal = AbortSignal.timeout(proofPatience)
  let lost = false
  for (let pause = 100; !signal.aborted; pause = Math.min(2 * pause, 3000)) {
    await host.registry(country).published(id, { consistency: 'linearizable', signal }).catch(() => {})
    const answer = await askHost(host, id, true)
    if ((answer.proved?.seq ?? -1) >= seq) return
    lost = answer.lost
    await new Promise((resolve) => setTimeout(resolve, pause))
  }
  throw new Problem(lost ? 'error.repair.refused' : 'error.unproved')
}
