// A passport that she has opened on this device.
import { Draft, likelyDecoy, readDisclosure, update } from '../../../../../registry/client/js/index.js'
import { grantKeyOf } from './grant-key.js'
import { firstUnseen, lacks, lossOf } from './loss.js'
import { usePasskey } from './passkey.js'
import { askHost, commit, displacesSheet, finalAt, readPassport, refused, resend, sheetOf } from './passport.js'
import { Problem, isOutage } from './problem.js'
import { Steps, Store } from './store.js'

/** @import { Change, Disclosure, Key, ListedKey } from '../../../../../registry/client/js/index.js' */
/** @import { Host } from './host.js' */
/** @import { Device } from './passkey.js' */
/** @import { Passport } from './passport.js' */

/** @typedef {{ id: string, keyId: string, key: Key }} Signer */
/** @typedef {(strands: Disclosure[]) => Promise<boolean>} AskComplete asks her whether these are all her strands */

const watchInterval = 15_000

export class Session {
  /** @type {Passport} without changes while offline */
  passport = /** @type {any} */ (undefined)
  /** @type {Disclosure[]} of her strands, past ones too */
  known = []
  /** @type {ListedKey[]} every key for grants that the history has listed. Several may have had one id */
  grantKeys = []
  /** The registry cannot be reached, and the last passport that was seen stands in, so that she can still revoke. */
  offline = false

  /** @type {import('./loss.js').Loss | undefined} what a restore of the registry has lost, until she has repaired it */
  loss

  /** The registry has shown her strands for the present head, so those of her other devices are known. */
  strandsListed = false

  /** The passport was made in this visit. */
  isNew = false

  /** @type {Promise<unknown> | undefined} the try at this opening to end what she has taken back earlier */
  retrying

  #askComplete
  #shown = new Set() // the digests in that answer
  #complete = false // she has said that the registry shows all her strands
  #events = new EventTarget()
  #closed = new AbortController()

  /**
   * @param {Host} host
   * @param {Device} device
   * @param {AskComplete} askComplete
   */
  static async open(host, device, askComplete) {
    const session = new Session(host, device, askComplete)
    await resend(host, device.id).catch(() => {})
    await session.refresh().catch((error) => {
      if (error.key === 'error.erased') session.store.clear()
      if (!refused(error, 'not-found')) throw error
      throw new Problem(session.store.get('passport') ? 'error.lost.whole' : 'error.passkey.unfinished', {}, { cause: error })
    })
    const { changes, record, seq } = session.passport
    const records = [session.record, ...changes.map((change) => change.record)]
    if (!session.loss && !records.some(({ rotation }) => rotation.includes(device.rotation.multikey)))
      throw new Problem(seq === 0 && record.keys.length === 0 ? 'error.passkey.unfinished' : 'error.passkey.unlisted')
    const settings = new Store('settings')
    settings.set('passport', device.id)
    if (settings.get('begun') === device.id) settings.remove('begun')
    return session
  }

  /**
   * @param {Host} host
   * @param {Device} device
   * @param {AskComplete} askComplete
   */
  constructor(host, { grant, grantEd25519 = grant, ...device }, askComplete) {
    this.host = host
    this.id = device.id
    /** The keys for grants are not kept: the passkey gives them for each grant. */
    this.device = { ...device, grant: grant.multikey, grantEd25519: grantEd25519.multikey }
    this.store = new Store(device.id)
    this.steps = new Steps(this.store)
    this.#askComplete = askComplete
  }

  /** The record in force. During a loss it is the one that she had, by which her vaults still let her revoke. */
  get record() {
    return this.loss?.wanted ?? this.passport.record
  }

  /** Whether a key is stronger than this passkey. */
  get hasSheet() {
    return (sheetOf(this.record) ?? this.device.rotation.multikey) !== this.device.rotation.multikey
  }

  /** Whether her sheet was taken out so recently that it can undo that. */
  get sheetTaken() {
    const { passport, device } = this
    return !this.hasSheet && passport.changes.some((c) =>
      !c.undone && displacesSheet(c, device.rotation.multikey) && finalAt(passport, c) > this.now() * 1000)
  }

  /** The strands in force, by name. */
  get strands() {
    const digests = new Set(this.record.strands.map((s) => s['...']))
    return this.known.filter((d) => digests.has(d.digest)).sort((a, b) => a.strand.id.localeCompare(b.strand.id))
  }

  /** removed: the passport no longer lists this device. leaving, between: before and after its country closes it. */
  get state() {
    if (this.loss) return 'lost'
    const { record, status, closed, to } = this.passport
    if (!record.rotation.includes(this.device.rotation.multikey)) return 'removed'
    return status !== 'active' ? 'deactivated' : closed ? 'between' : to ? 'leaving' : 'active'
  }

  /** The registry's time in seconds. The clock of her device may be wrong. */
  now() {
    return this.host.registry(this.passport.country).now()
  }

  /** The changes that were not made in this browser, and that she has not called hers. */
  get news() {
    const seen = this.store.get('seen') ?? Infinity
    const made = [...(this.store.get('made') ?? []), ...(this.store.get('hers') ?? [])]
    return this.passport.changes.filter((c) => c.seq > seen && !c.undone && !made.includes(c.name))
  }

  /** @param {Change} last the newest change that she has looked at */
  acceptNews(last) {
    const accepted = this.news.filter((c) => c.seq <= last.seq).map((c) => c.name)
    this.store.set('hers', [...(this.store.get('hers') ?? []), ...accepted].slice(-100))
    this.store.set('seen', last.seq)
  }

  /** A browser that remembers nothing warns of what other keys have signed, and of a lost sheet, while that can be undone. */
  #beginNews() {
    const { changes, seq } = this.passport
    const own = this.device.rotation.multikey
    const since = changes.findIndex((c) => c.record.rotation.includes(own))
    if (since < 0) return
    const isOwn = (/** @type {Change} */ c) => c.signer === own && !displacesSheet(c, own)
    const foreign = changes.find((c) => c.seq > since && !isOwn(c) && finalAt(this.passport, c) > this.now() * 1000)
    this.store.set('made', [...(this.store.get('made') ?? []), ...changes.filter(isOwn).map((c) => c.name)])
    this.store.set('seen', foreign ? foreign.seq - 1 : seq)
  }

  /** Reads the passport and its strands again. */
  async refresh() {
    try {
      await this.#take(await readPassport(this.host, this.id))
    } catch (error) {
      if (!isOutage(error) && !refused(error, 'suspended')) throw error
      await this.#standIn(error)
    }
  }

  /** @param {Passport} passport */
  async #take(passport) {
    // A change may have overtaken a slow read. Only a read that begins after it can show that it is lost.
    const kept = this.store.get('passport') ?? this.passport
    if (lacks(passport, kept)) passport = await readPassport(this.host, this.id)
    const loss = lossOf(passport, kept, this.device.rotation.multikey)
    if (lacks(passport, kept)) this.#rewindNews(passport, kept)
    if (loss) await this.#takeLoss(passport, loss)
    else await this.#takeWhole(passport)
  }

  /**
   * Makes news of the changes that have taken the numbers of lost ones.
   * @param {Passport} passport
   * @param {Passport} kept
   */
  #rewindNews(passport, kept) {
    const common = firstUnseen(passport, kept, this.device.rotation.multikey) - 1
    this.store.set('seen', Math.min(this.store.get('seen') ?? common, common))
  }

  /**
   * Leaves the stored passport as it is, which may be the only copy of the lost changes.
   * @param {Passport} passport
   * @param {import('./loss.js').Loss} loss
   */
  async #takeLoss(passport, loss) {
    await this.#learn(passport)
    const changed = !this.loss || this.offline || passport.head !== this.passport.head ||
      passport.refused !== this.passport.refused
    this.passport = passport
    this.loss = loss
    this.offline = false
    this.strandsListed = false
    if (this.store.get('seen') === undefined) this.#beginNews()
    if (changed) this.#events.dispatchEvent(new Event('change'))
  }

  /** Goes on with the passport as the registry has it. */
  giveUpLoss() {
    return this.#takeWhole(this.passport)
  }

  /**
   * Notes the strands and the keys for grants that a history has.
   * @param {Passport} passport
   */
  async #learn(passport) {
    let shown
    if (!this.strandsListed || passport.head !== this.passport?.head) {
      const registry = this.host.registry(passport.country)
      const options = /** @type {const} */ ({ consistency: 'linearizable', signal: AbortSignal.timeout(watchInterval) })
      shown = await registry.privateStrands(this.id, passport.country, this.device.rotation, options)
        .catch(() => undefined) // only those of her other devices are missing then, until the next look
      this.strandsListed = shown !== undefined
      this.#shown = new Set(shown?.map((d) => d.digest))
    }
    const records = passport.changes.map((change) => /** @type {Passport['record']} */ (change.record))
    const signed = new Set(records.flatMap((record) => record.strands.map((s) => s['...'])))
    await this.#keep([...passport.disclosures, ...(shown ?? [])].filter((d) => signed.has(d.digest)))
    const keys = records.flatMap((record) => record.keys).filter((k) => k.use.includes('grant'))
    keys.push(...(this.store.get('passport')?.grantKeys ?? [])) // a restore may have lost some
    this.grantKeys = [...new Map(keys.map((k) => [k.id + k.key, k])).values()]
  }

  /** @param {Passport} passport */
  async #takeWhole(passport) {
    const wasListed = this.strandsListed
    await this.#learn(passport)
    const changed = this.offline || passport.head !== this.passport?.head || passport.closed !== this.passport.closed ||
      wasListed !== this.strandsListed || this.loss !== undefined
    this.passport = passport
    this.loss = undefined
    this.offline = false
    if (this.store.get('seen') === undefined) this.#beginNews()
    this.store.set('passport', { ...passport, changes: [], disclosures: [], grantKeys: this.grantKeys,
      names: passport.changes.slice(-100).map((change) => change.name), hadNews: this.news.length > 0 })
    if (changed) this.#events.dispatchEvent(new Event('change'))
  }

  /**
   * Adds to the disclosures that this browser keeps, because a registry may withhold them.
   * @param {Disclosure[]} more
   */
  async #keep(more) {
    const texts = new Set([...(this.store.get('strands') ?? []), ...[...this.known, ...more].map((d) => d.text)])
    this.store.set('strands', [...texts])
    this.known = await Promise.all([...texts].map(readDisclosure))
  }

  /** @param {unknown} cause */
  async #standIn(cause) {
    const kept = /** @type {any} */ (this.passport ?? this.store.get('passport'))
    const { proved } = await askHost(this.host, this.id)
    if (proved?.record && proved.seq > (kept?.seq ?? -1)) {
      const country = proved.proof?.origin.split('/')[1]
      this.passport = { undone: [], disclosures: [], recoveryWindowSeconds: 0, ...kept, ...proved, country, changes: [] }
    } else if (kept) this.passport = kept
    else throw cause
    const keys = [...this.grantKeys, ...(kept?.grantKeys ?? []), ...this.record.keys.filter((k) => k.use.includes('grant'))]
    this.grantKeys = [...new Map(keys.map((k) => [k.id + k.key, k])).values()]
    await this.#keep([])
    const changed = !this.offline
    this.offline = true
    if (changed) this.#events.dispatchEvent(new Event('change'))
  }

  /**
   * @param {() => unknown} changed is called when the passport has changed, or the registry has gone or come back
   * @param {AbortSignal} signal ends that
   */
  onChange(changed, signal) {
    this.#events.addEventListener('change', changed, { signal })
  }

  /**
   * Looks for changes until the session is closed.
   * @param {() => unknown} changed as for onChange
   */
  watch(changed) {
    this.onChange(changed, this.#closed.signal)
    const look = async () => {
      const signal = AbortSignal.timeout(watchInterval)
      const shown = await this.host.registry(this.passport.country).record(this.id, { signal }).catch(() => undefined)
      const same = shown?.head === this.passport.head && (shown.status === 'moved') === this.passport.closed
      if (!same || this.offline || (!this.strandsListed && this.state !== 'removed')) await this.refresh().catch(() => {})
    }
    const timer = setInterval(look, watchInterval)
    const { signal } = this.#closed
    signal.addEventListener('abort', () => clearInterval(timer))
    addEventListener('focus', look, { signal })
    addEventListener('online', look, { signal })
  }

  close() {
    this.#closed.abort()
  }

  /**
   * @param {Key} key
   * @param {'grant' | 'auth'} use
   * @returns {Signer}
   */
  #signer(key, use) {
    const listed = this.record.keys.find((k) => k.key === key.multikey && k.use.includes(use) && k.retired === undefined)
    if (!listed) throw new Problem('error.removed')
    return { id: this.id, keyId: listed.id, key }
  }

  /** Signs in at vaults. */
  authSigner() {
    return this.#signer(this.device.auth, 'auth')
  }

  /** Asks the passkey, and signs grants and sign-ins. Do not keep it.
   * @param {Device} [asked] what the passkey has given for this same action, so that it is not asked again */
  async grantSigner(asked) {
    if (this.loss) throw new Problem('error.lost')
    const device = asked ?? (await this.askPasskey())
    return this.#signer(grantKeyOf(device, this.record), 'grant')
  }

  /** Has her confirm with the passkey that opened this session. */
  async askPasskey() {
    const again = await usePasskey(this.device)
    if (again.grant.multikey !== this.device.grant) throw new Problem('error.passkey.unlisted')
    return again
  }

  /**
   * Signs one operation with all that edit changes, and waits until it is proved. edit may run more than once, each
   * time on the newest record. If it changes nothing, nothing is signed.
   * @param {(draft: Draft) => unknown} edit
   */
  change(edit) {
    return this.operate(async (passport, when) => {
      const draft = new Draft(passport.record, this.device.decoys, (digests) => this.#spare(digests))
      await edit(draft)
      if (JSON.stringify(draft.record) === JSON.stringify(passport.record)) return undefined
      if (this.state !== 'active') throw new Problem(`error.${this.state}`)
      await this.#keep(draft.disclosures)
      return update(this.device.rotation, passport, draft.record, draft.disclosures, when)
    })
  }

  /**
   * As change, for the other acts. When sign runs, the session has the newest passport.
   * @param {Parameters<typeof commit>[2]} sign
   * @param {{ repairs?: boolean }} [options] during a loss, nothing else is signed
   */
  async operate(sign, { repairs = false } = {}) {
    const after = await commit(this.host, this.id, async (passport, when) => {
      await this.#take(passport)
      if (this.state === 'removed') throw new Problem('error.removed')
      if (this.loss && !repairs) throw new Problem('error.lost')
      return sign(this.passport, when)
    })
    await this.#take(after)
  }

  /**
   * A decoy that another device has made (FORMAT.md, "Decoys").
   * @param {string[]} digests
   */
  async #spare(digests) {
    const decoy = likelyDecoy(this.passport, digests.filter((digest) => !this.known.some((d) => d.digest === digest)))
    if (!decoy || !this.strandsListed || this.strands.some((d) => !this.#shown.has(d.digest))) return undefined
    this.#complete ||= await this.#askComplete(this.strands)
    return this.#complete ? decoy : undefined
  }

  /**
   * Runs a task, unless another tab is running one of this name.
   * @template T
   * @param {string} name
   * @param {() => Promise<T>} task
   * @returns {Promise<T>}
   */
  exclusive(name, task) {
    return navigator.locks.request(`${this.id}/task/${name}`, { ifAvailable: true }, (lock) => {
      if (!lock) throw new Problem('error.otherTab')
      return task()
    })
  }
}
