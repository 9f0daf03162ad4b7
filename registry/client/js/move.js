// Finds a passport that has moved between countries, and finishes a move (FORMAT.md, "Arrival"). In a move, the old
// country (the donor) closes the passport, and the holder takes the proof of that to the new one (the recipient).
import { fromBase64 } from './bytes.js'
import { verifyHistory } from './history.js'
import { signText } from './jws.js'
import { RegistryError } from './registry.js'

/** @import { Key, Proved, ReadOptions, Registry } from './index.js' */

/** @typedef {(country: string) => Registry} Registries gives the registry of a country, from a source that you trust */

/** @type {ReadOptions} */
const linearizable = { consistency: 'linearizable' }

const maxMoves = 4

// A proof from a log's map begins with this byte if the subject's opening follows: its count, standing and hash.
const subjectIsPresent = 1
const openingBytes = 41

/**
 * @param {unknown} error
 * @param {string[]} kinds
 */
const isRefusal = (error, ...kinds) => error instanceof RegistryError && kinds.includes(error.kind ?? '')

/**
 * Finds the country in which a passport lives, or the one that has closed it if it has not arrived yet.
 * @param {string} id
 * @param {Registries} registries
 * @param {string} country the first to ask
 * @param {ReadOptions} options
 */
async function locate(id, registries, country, options) {
  let donor
  for (let hops = 0; hops <= maxMoves + 1; hops++) {
    try {
      const { status, seq, to } = await registries(country).record(id, options)
      if (status !== 'moved' || !to) return { country, status }
      if (donor && seq <= donor.seq) return donor // it is coming back to a country that it had left
      donor = { country, status, seq }
      country = to
    } catch (error) {
      if (donor && isRefusal(error, 'misdirected', 'not-found')) return donor
      if (!isRefusal(error, 'misdirected')) throw error
      const otherCountry = /** @type {{ country?: string }} */ (error).country
      if (!otherCountry) throw error
      country = otherCountry
    }
  }
  throw new Error(`${id}: the registries redirect to another country more than ${maxMoves} times`)
}

/**
 * The history in a proof. A registry shows it in no other way once it has closed a passport.
 * @param {string[]} pages
 */
function historyIn(pages) {
  /** @type {{ time: string, operation: string, closed?: string, arrival?: string }[]} */
  const history = []
  const entries = pages.flatMap((page) => JSON.parse(page).record.entries ?? [])
  for (const { jws, time } of entries) {
    const header = fromBase64(jws.split('.')[0])
    const { typ } = JSON.parse(new TextDecoder().decode(header))
    const at = new Date(time).toISOString()
    const last = history.at(-1)

    if (last?.operation === jws + '~') {
      last.closed = at // a closing repeats its transfer
    } else if (last && typ === 'dcann-arrival+jwt') {
      last.arrival = jws
    } else {
      history.push({ time: at, operation: jws + '~' })
    }
  }
  return history
}

/**
 * What a log has of a passport, as text: the opening in a proof from its map. It is empty if the log has nothing.
 * @param {string} mapProof
 */
function openingIn(mapProof) {
  const bytes = fromBase64(mapProof)
  return bytes[0] === subjectIsPresent ? bytes.subarray(1, 1 + openingBytes).join() : ''
}

/**
 * What a proof says of a passport's moves. `closings` has one item for each finished move, with the country that the
 * passport left, that log's restore epoch, and its last opening.
 * @param {string[]} pages
 */
function movesIn(pages) {
  const bundles = pages.map((page) => JSON.parse(page))
  const history = historyIn(pages)
  const arrivals = history.flatMap((entry) => entry.arrival ?? [])

  /** @type {{ map: string, seal: { epoch: number } }[]} */
  const proofs = bundles.at(-1).record.closings ?? []
  const closings = arrivals.map((jws, i) => {
    const { from } = JSON.parse(new TextDecoder().decode(fromBase64(jws.split('.')[1])))
    return { country: from, epoch: proofs[i].seal.epoch, opening: openingIn(proofs[i].map) }
  })
  return { history, closings, epoch: bundles.at(-1).seal.epoch }
}

/**
 * Whether the log of `to` has exactly the entries with which a passport left it, or none if it never lived there.
 * @param {{ id: string, to: string }} move
 * @param {ReturnType<typeof movesIn>} donor
 * @param {Registries} registries
 */
async function fitsHistory({ id, to }, donor, registries) {
  const { subject } = JSON.parse(await registries(to).published(id, linearizable))
  const left = donor.closings.findLast(({ country }) => country === to)
  return openingIn(subject.map) === (left?.opening ?? '')
}

/**
 * Whether a passport has already left its present stay in `from`, and has reached `to` or has gone on from there. That
 * is so after its arrival, and also if a restore of `from` has lost the move.
 * @param {{ id: string, from: string, to: string }} move
 * @param {ReturnType<typeof movesIn>} donor
 * @param {Registries} registries
 */
async function hasArrived({ id, from, to }, donor, registries) {
  const { country, status } = await locate(id, registries, to, linearizable)
  if (country === from) return false
  if (status === 'erased') {
    // No history is left to compare. After a restore, the erased record may be the one of an earlier stay.
    const left = donor.closings.findLast((closing) => closing.country === to)
    if (!left) return true
    const { seal } = JSON.parse(await registries(to).published(id, linearizable))
    return country === to && seal.epoch === left.epoch
  }

  const abroad = movesIn(await registries(country).bundle(id, linearizable))
  const last = donor.history.at(-1)
  if (!last) return abroad.closings.some((closing) => closing.country === from) // the donor has purged its history

  const closing = abroad.closings[donor.closings.length]
  if (closing?.country !== from) return false
  return closing.epoch < donor.epoch || abroad.history.some(({ operation }) => operation === last.operation)
}

/**
 * Whether a country can take a passport. Ask before you sign a transfer, because a move's destination cannot be changed.
 * A country cannot if a restore has left its log with other entries than the passport's history has. A move that the old
 * country has lost may be repeated. The answer is the registries' word.
 * @param {{ id: string, from: string, to: string }} move
 * @param {Registries} registries
 */
export async function canMove(move, registries) {
  const donor = movesIn(await registries(move.from).bundle(move.id, linearizable))
  return (await fitsHistory(move, donor, registries)) || hasArrived(move, donor, registries)
}

/**
 * Follows a passport to its country, and verifies its history. If `closed` is true, a move is under way, and
 * finishMove is next. The error is a RegistryError of kind gone if the passport was erased.
 * @param {string} id
 * @param {Registries} registries
 * @param {{ country?: string, signal?: AbortSignal }} [options] country is where it was last seen
 * @returns {Promise<Proved & { closed: boolean, recoveryWindowSeconds: number }>}
 */
export async function findPassport(id, registries, { country: first = id.split(':')[2], signal } = {}) {
  const options = { ...linearizable, signal }
  const { country, status } = await locate(id, registries, first, options)
  if (status === 'erased') {
    throw new RegistryError(410, { type: 'https://dcann.org/problems/gone', detail: `${id} was erased` })
  }

  const registry = registries(country)
  const closed = status === 'moved'
  const [{ policy }, history] = await Promise.all([
    registry.info(options),
    closed ? registry.bundle(id, options).then(historyIn) : registry.history(id, options),
  ])

  const proved = await verifyHistory(id, history, policy)
  if (proved.country !== country || (closed && !proved.to)) {
    throw new Error(
      `${id}: country ${country} reports the passport as ${status}, but its holder has signed no such move`,
    )
  }
  return { ...proved, closed, recoveryWindowSeconds: policy.recoveryWindowSeconds }
}

/**
 * Returns the pages of a closing proof, without the statements about private strands that are to stay behind.
 * @typedef {(pages: string[], strands: import('./index.js').Disclosure[]) => Promise<string[]>} Redact
 */

/**
 * Brings a passport that its country has closed to the next one, with all its strands, and shows the old country
 * that it has arrived. It is idempotent, and resumes after an interruption. The error is a RegistryError of kind
 * conflict if the new country cannot take the passport: see canMove.
 * @param {Key} key in the rotation of the transfer
 * @param {{ id: string, from: string, to: string, disclosures?: import('./index.js').Disclosure[] }} move
 *   disclosures are those of strands in the transfer's record, in case the old country withholds one
 * @param {Registries} registries
 * @param {Redact} [redact]
 */
export async function finishMove(key, { id, from, to, disclosures = [] }, registries, redact) {
  const donor = registries(from)
  const recipient = registries(to)
  await Promise.all([donor.info(), recipient.info()]) // sets their clocks
  let closingProof = await donor.bundle(id, linearizable)
  const move = { id, from, to }
  const closed = movesIn(closingProof)

  /**
   * Submits the pages of a proof, with a signed statement of arrival.
   * @param {Registry} registry
   * @param {string} path
   * @param {string[]} pages
   */
  async function submitProof(registry, path, pages) {
    const seal = JSON.parse(closingProof[closingProof.length - 1]).seal.root
    const { jws } = await signText(key, 'dcann-arrival+jwt', { v: 1, sub: id, from, seal, iat: registry.now() })
    await registry.submit({
      id,
      path,
      type: 'application/json',
      text: `{"statement":"${jws}","bundle":[${pages.join()}]}`,
    })
  }

  if (await fitsHistory(move, closed, registries)) {
    // A strand that is left out now never reaches the recipient, so a failure of this read ends the attempt.
    const privateStrands = await donor.privateStrands(id, from, key, linearizable)

    // Hand over the private strands (data sets) that the closed record still lists.
    const candidates = [...disclosures, ...privateStrands].filter(({ strand }) => strand?.visibility === 'granted')
    const { record } = await verifyHistory(id, historyIn(closingProof), { recoveryWindowSeconds: Infinity })
    const { strands } = /** @type {import('./index.js').Passport} */ (record)
    const listedDisclosures = strands.flatMap(
      (strand) => candidates.find(({ digest }) => digest === strand['...']) ?? [],
    )

    closingProof = await donor.bundle(id, { ...linearizable, disclosures: listedDisclosures })
    if (redact) closingProof = await redact(closingProof, listedDisclosures)
    try {
      await submitProof(recipient, '/v1/arrivals', closingProof)
    } catch (error) {
      if (!isRefusal(error, 'conflict', 'gone')) throw error
      // Another device may have been faster.
      if (!(await hasArrived(move, closed, registries))) throw error
    }
  } else if (!(await hasArrived(move, closed, registries))) {
    throw new RegistryError(409, {
      type: 'https://dcann.org/problems/conflict',
      detail: `${id} has not arrived: the log of country ${to} has other entries of it than its history has`,
    })
  }

  const arrivalProof = await recipient.published(id, linearizable)
  await submitProof(donor, '/v1/departures', [arrivalProof])
}
