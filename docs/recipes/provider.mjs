// provider.mjs
import { createHash, createPrivateKey, createPublicKey } from 'node:crypto'
import { lookup } from 'node:dns/promises'
import { readFileSync } from 'node:fs'
import { BlockList } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { SignJWT } from 'jose'

const [command, keyFile, ...args] = process.argv.slice(2)
const registry = process.env.DCANN_REGISTRY.split(',')[0].trim().replace(/\/$/, '') // any node accepts writes
if (new URL(registry).username) throw new Error('DCANN_REGISTRY must not have USER:PASSWORD@, which fetch cannot use')
const now = () => Math.floor(Date.now() / 1000)
const endpointAt = (url) => ({ protocol: 'urn:ietf:rfc:9110', url })
const signKey = (id, file) => ({ id, key: multikey(file), use: ['sign'] })

function requireP256(key, file) {
  if (key.asymmetricKeyDetails.namedCurve === 'prime256v1') return key
  console.error(`${file} is not a P-256 key: generate one with dcann key new --alg ES256`)
  process.exit(1)
}

// A public P-256 key: "z", and base58 of the bytes 80 24 and the compressed point.
function multikey(file) {
  const digits = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz'
  const { x, y } = requireP256(createPublicKey(readFileSync(file)), file).export({ format: 'jwk' })
  const parity = Buffer.from(y, 'base64url')[31] % 2
  const bytes = Buffer.from([0x80, 0x24, 2 + parity, ...Buffer.from(x, 'base64url')])

  let text = ''
  for (let n = BigInt(`0x${bytes.toString('hex')}`); n > 0n; n /= 58n) text = digits[n % 58n] + text
  return `z${text}`
}

async function call(path, init) {
  const answer = await fetch(registry + path, init)
  if (!answer.ok) throw new Error(`${answer.status}: ${await answer.text()}`)
  return answer
}

function sign(typ, kid, claims) {
  const key = requireP256(createPrivateKey(readFileSync(keyFile)), keyFile)
  return new SignJWT({ v: 1, ...claims }).setProtectedHeader({ alg: 'ES256', kid, typ }).sign(key)
}

async function post(path, type, body) {
  const answer = await call(path, { method: 'POST', headers: { 'content-type': type }, body })
  return answer.json()
}

async function signOperation(operation) {
  const jwt = await sign('dcann-op+sd-jwt', multikey(keyFile), operation)
  return `${jwt}~`
}

async function submit(operation) {
  return post('/v1/operations', 'application/sd-jwt', await signOperation(operation))
}

async function register(url, publicKeyFile) {
  const answer = await call('/.well-known/dcann-registry')
  const { country, contact } = await answer.json()
  const { host, hostname } = new URL(url)
  const record = {
    kind: 'organisation',
    name: 'Vault One',
    jurisdiction: 'fr',
    roles: ['provider'],
    domain: hostname === 'localhost' ? host : hostname,
    endpoints: [endpointAt(url)],
    rotation: [multikey(keyFile)],
    keys: [signKey('sign-1', publicKeyFile)],
  }
  const { id } = await submit({ act: 'create', country, seq: 0, iat: now(), record })
  console.log(id)
  if (contact) console.error(`to apply for accreditation, send your identifier to ${contact}`)
}

// The proof of the provider's record, in pages, from its own registry.
/** @param {string} provider */
async function fetchBundle(provider) {
  const pages = []
  let query = 'sealed=true'
  while (query) {
    const answer = await call(`/v1/records/${provider}/bundle?${query}`)
    const page = await answer.json()
    pages.push(page)
    const { from = 0, entries = [], more } = page.record
    query = more ? `from=${from + entries.length + entries.filter((entry) => entry.standing).length}` : ''
  }
  return pages
}

/**
 * A registry chooses the URLs of a referral, and must not reach your network with them. A local test registry may.
 * @param {string} url
 */
async function mayFollow(url) {
  if (['localhost', '127.0.0.1', '[::1]'].includes(new URL(registry).hostname)) return true
  if (!url.startsWith('https://')) return false

  const inside = new BlockList()
  const ranges = '0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.168.0.0/16'
  for (const range of ranges.split(' ')) {
    const [network, bits] = range.split('/')
    inside.addSubnet(network, Number(bits))
  }
  const isPublic = ({ address, family }) => (family === 4 ? !inside.check(address) : /^[23]\w{3}:/.test(address))
  const found = await lookup(new URL(url).hostname.replace(/^\[|\]$/g, ''), { all: true })
  return found.every(isPublic)
}

/**
 * Sends a statement to the passport's registry, and returns the status. Another country's registry needs the provider's proof.
 * @param {string} provider
 * @param {string} statement
 */
async function sendStatement(provider, statement) {
  const send = (node, type, body) =>
    fetch(`${node.replace(/\/$/, '')}/v1/acceptances`, {
      method: 'POST',
      headers: { 'content-type': type },
      body,
      redirect: 'manual',
    })

  let node = registry
  let answer = await send(node, 'application/jwt', statement)
  for (let hops = 0; answer.status === 421 && hops < 5; hops++) {
    const { endpoints = [], detail } = await answer.json()
    const allowed = await Promise.all(endpoints.map((url) => mayFollow(url).catch(() => false)))
    node = endpoints[allowed.indexOf(true)]
    if (!node) throw new Error(`421: ${detail}. No node of that country was found at a public https address`)
    answer = await send(node, 'application/jwt', statement)
  }

  if (answer.status === 404 && node !== registry) {
    answer = await send(node, 'application/json', JSON.stringify({ statement, bundle: await fetchBundle(provider) }))
  }
  if (!answer.ok) throw new Error(`${answer.status}: ${await answer.text()}`)
  return answer.status
}

/**
 * Status 200 means that the same was signed before in this second. A newer statement may have replaced it, so sign again.
 * @param {string} kid
 * @param {string} passport
 * @param {string} disclosure
 * @param {boolean} accepted
 */
async function declare(kid, passport, disclosure, accepted) {
  const [provider] = kid.split('#')
  const digest = createHash('sha256').update(disclosure).digest('base64url')
  for (;;) {
    const claims = { iss: provider, sub: passport, strand: digest, accepted, iat: now() }
    const status = await sendStatement(provider, await sign('dcann-acceptance+jwt', kid, claims))
    if (status !== 200) return
    await sleep(1000)
  }
}

async function accept(kid, passport, disclosure, path) {
  const [provider] = kid.split('#')
  const [, strand] = JSON.parse(Buffer.from(disclosure, 'base64url'))
  if (strand.provider !== provider || strand.path !== path) throw new Error('the strand names another folder')
  await declare(kid, passport, disclosure, true)
}

/**
 * @param {string} kid
 * @param {string} passport
 * @param {string} disclosure
 */
function withdraw(kid, passport, disclosure) {
  return declare(kid, passport, disclosure, false)
}

// Signs the record as edit leaves it. The time is the registry's, which refuses a retirement in its future.
async function update(id, edit) {
  const answer = await call(`/v1/records/${id}?consistency=linearizable`)
  const iat = Date.parse(answer.headers.get('date')) / 1000
  const { head, seq, record } = await answer.json()
  edit(record, iat)
  await submit({ act: 'update', id, prev: head, seq: seq + 1, iat, record })
}

function move(id, ...urls) {
  return update(id, (record) => {
    record.endpoints = urls.map(endpointAt)
  })
}

function addKey(id, keyId, publicKeyFile) {
  return update(id, (record) => record.keys.push(signKey(keyId, publicKeyFile)))
}

function retireKey(id, keyId) {
  return update(id, (record, iat) => {
    const key = record.keys.find((listed) => listed.id === keyId)
    if (!key) throw new Error(`the record has no key ${keyId}`)
    key.retired = iat
  })
}

// Prints an update for the registry's operator, who sends it at the agreed time together with the approval.
async function rename(id, name, domain, time) {
  if (!/(Z|[+-]\d\d:\d\d)$/.test(time)) {
    throw new Error('the time needs a zone, as in 2030-01-31T12:00:00Z')
  }

  const answer = await call(`/v1/records/${id}?consistency=linearizable`)
  const { head, seq, record } = await answer.json()
  const iat = Math.floor(Date.parse(time) / 1000)
  const renamed = { ...record, name, domain }
  console.log(await signOperation({ act: 'update', id, prev: head, seq: seq + 1, iat, record: renamed }))
}

const commands = { register, accept, withdraw, move, rename, 'add-key': addKey, 'retire-key': retireKey }
await commands[command](...args)
