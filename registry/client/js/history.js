// What a reader checks (FORMAT.md, "What a reader checks" and "Recovery").
import { readText } from './jws.js'
import { readDisclosure } from './strands.js'

const acts = ['create', 'update', 'recover', 'transfer', 'deactivate', 'erase']

/**
 * Computes a record from its operations, as Registry.history gives them, and throws if one of them should not
 * be there. Times are the registry's word.
 */
export async function verifyHistory(id, operations, { recoveryWindowSeconds = 72 * 3600 } = {}) {
  const chain = new Chain(id)
  const moves = operations.filter((entry) => entry.arrival)
  for (const entry of operations) {
    // The window of a country that the passport has left was over when that country closed it.
    chain.window = moves[0] ? Date.parse(moves[0].closed) - Date.parse(moves[0].time) : recoveryWindowSeconds * 1000
    const [jws, ...disclosures] = entry.operation.split('~').slice(0, -1)
    const op = await readText(jws, 'dcann-op+sd-jwt')
    try {
      chain.add(op, Date.parse(entry.time))
      if (!(await op.check(op.kid))) throw new Error('the signature does not fit')
      for (const text of disclosures) await chain.disclose(text, op.payload.record)
      if (entry.arrival) await chain.arrive(moves.shift().arrival)
    } catch (error) {
      throw new Error(`${id}, operation ${op.payload.seq} (${op.name}): ${error.message}`, { cause: error })
    }
  }
  if (chain.seq < 0) throw new Error(`${id}: a history without operations`)
  return chain.result()
}

class Chain {
  seq = -1
  status = 'active'
  stack = [] // operations that stand: {name, seq, signer, time, base}; base is the record in force before
  undone = []
  disclosures = new Map()
  changes = []

  constructor(id) {
    this.id = id
  }

  add({ name, kid, payload }, time) {
    const { v, act, record } = payload
    if (v !== 1 || !acts.includes(act))
      throw new Error(`act ${act}, version ${v}: a later release may know it`)
    if (payload.seq !== this.seq + 1 || (act === 'create') !== (payload.seq === 0))
      throw new Error(`seq after ${this.seq}`)
    if (act === 'create') this.create(name, payload)
    else this.follow(payload)
    let base = act === 'create' ? record : this.record
    if (act === 'recover') base = this.takeOff(payload.undo, kid, time)
    else if (!base.rotation.includes(kid)) throw new Error(`signed by ${kid}, which is not in the rotation`)
    if (act === 'erase') this.checkErase(time)
    this.to = act === 'transfer' ? payload.to : undefined
    const change = { name, seq: payload.seq, act, signer: kid, time, base, record: record ?? base, to: this.to }
    this.stack.push(change)
    this.changes.push(change)
    this.status = { deactivate: 'deactivated', erase: 'erased' }[act] ?? 'active'
    this.record = record ?? this.record
    this.head = name
    this.seq = payload.seq
  }

  create(name, { country, record }) {
    if (this.id !== `did:dcann:${country}:${name}`) throw new Error('the identifier is of another create')
    this.kind = record.kind
    this.country = country
  }

  follow({ act, id, prev, record }) {
    if (id !== this.id) throw new Error(`it is of ${id}`)
    if (prev !== this.head) throw new Error(`prev is ${prev}, not the operation before it`)
    if (record && record.kind !== this.kind) throw new Error('the kind of a record never changes')
    if (this.status !== 'active' && act !== 'recover' && act !== 'erase')
      throw new Error(`the record is ${this.status}`)
    if (this.to && act !== 'recover') throw new Error(`the passport is moving to ${this.to}`)
    if (act === 'transfer' && this.kind !== 'passport') throw new Error('only passports move')
  }

  /** After an arrival, nothing before it can be undone. */
  async arrive(jws) {
    const { kid, payload, check } = await readText(jws, 'dcann-arrival+jwt')
    if (!this.to || payload.sub !== this.id || payload.from !== this.country)
      throw new Error('an arrival that does not follow this transfer')
    if (!this.record.rotation.includes(kid) || !(await check(kid)))
      throw new Error('an arrival that no key of the rotation has signed')
    this.country = this.to
    this.to = undefined
    this.stack = this.stack.slice(-1)
  }

  /** Takes undo and all above it off the stack, and returns the record below. */
  takeOff(undo, signer, time) {
    const at = this.stack.findIndex((op) => op.name === undo)
    if (at < 1 || time - this.stack[at].time > this.window)
      throw new Error(`${undo} cannot be undone, or no longer`)
    const { base } = this.stack[at]
    const rank = (key) => (base.rotation.includes(key) ? base.rotation.indexOf(key) : base.rotation.length)
    const taken = this.stack.slice(at)
    if (taken.some((op) => rank(op.signer) <= rank(signer)))
      throw new Error(`${signer} is not stronger than the keys that it overrules`)
    this.undone.push(...taken.map((op) => op.seq))
    this.stack.length = at
    return base
  }

  checkErase(time) {
    if (this.kind !== 'passport' || this.status !== 'deactivated')
      throw new Error('only a deactivated passport can be erased')
    if (time - this.stack.at(-1).time <= this.window) throw new Error('the deactivation can still be undone')
  }

  async disclose(text, record) {
    const disclosure = await readDisclosure(text)
    if (!record?.strands?.some((s) => s['...'] === disclosure.digest))
      throw new Error('a disclosure that its record has no digest of')
    this.disclosures.set(disclosure.digest, disclosure)
  }

  result() {
    const { id, kind, status, head, seq, record, undone } = this
    const disclosures = (record.strands ?? []).flatMap((s) => this.disclosures.get(s['...']) ?? [])
    undone.sort((a, b) => a - b)
    const open = new Set(this.stack.slice(1))
    const changes = this.changes.map((c) => ({ ...c, undone: undone.includes(c.seq), open: open.has(c) }))
    const moving = this.to && { to: this.to }
    return { id, kind, status, head, seq, record, undone, disclosures, country: this.country, ...moving, changes }
  }
}
