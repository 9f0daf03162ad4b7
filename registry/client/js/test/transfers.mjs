// Tests downloads from a real gate through a proxy that breaks connections. internal/e2e/javascript/gate_test.go
// starts the gate, and passes its record and the holder's key as JSON, and then a temporary directory.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { openAsBlob, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { test } from 'node:test'
import { Files, Gate, GateSession, importKey } from '../index.js'

const scene = JSON.parse(process.argv[2])
const auth = { ...scene.signers[0], key: await importKey(scene.signers[0].key) }
const holder = new GateSession(await Gate.discover(scene.vault), auth)
const { path } = await holder.place('purchases')
const direct = new Files(holder, path)

/**
 * The proxy's current faults. While this is undefined, the client bypasses the proxy.
 * @type {{
 *   breakAfter?: number,
 *   droppedHeaders?: string[],
 *   onRequest?: (requestNumber: number, request: object) => unknown,
 *   onChunk?: (requestNumber: number, chunk: Buffer) => void,
 * } | undefined}
 */
let faults
let requestCount = 0

function withoutHeaders(headers, names) {
return Object.fromEntries(Object.entries(headers).filter(([name]) => !names.includes(name)))
}

const proxy = createServer(async (asked, answer) => {
const { breakAfter = Infinity, droppedHeaders = [], onRequest, onChunk } = faults
requestCount++
await onRequest?.(requestCount, asked)

const url = new URL(asked.url, holder.gate.issuer)
const forwarded = request(url, { headers: withoutHeaders(asked.headers, droppedHeaders) }).end()
const [real] = await once(forwarded, 'response')
answer.writeHead(real.statusCode, withoutHeaders(real.headers, droppedHeaders))

let left = breakAfter
  for await (const chunk of real) {
onChunk?.(requestCount, chunk)
    await new Promise((written) => answer.write(chunk.subarray(0, left), written))
    left -= chunk.length
if (left < 0) {
asked.socket.end()
return
}
  }
  answer.end()
})
await once(proxy.listen(0, '127.0.0.1'), 'listening')

function overLine(url, init) {
if (!faults) return fetch(url, init)
return fetch(`http://127.0.0.1:${proxy.address().port}${new URL(url).pathname}`, init)
}

const session = new GateSession(await Gate.discover(scene.vault, { fetch: overLine }), auth)
await session.token()

/** Sets the proxy's faults, and returns the files behind it. */
function over(newFaults) {
faults = newFaults
requestCount = 0
  return new Files(session, path)
}

/** Bytes with a period that is prime, so that a part at a wrong offset shows. */
function bytes(size, seed) {
const pattern = createHash('shake256', { outputLength: 100_003 }).update(seed).digest()
return Buffer.alloc(size, pattern)
}

const store = (content) => direct.put('file', new Blob([content], { type: 'video/mp4' }))

async function arrives(download, want) {
  const { content } = await download
  assert.equal(content.type, 'video/mp4')
const got = Buffer.from(await content.arrayBuffer())
assert.ok(want.equals(got), `wrong content with the faults ${JSON.stringify(faults)}`)
}

await test('a download of 100 MB resumes after each of many breaks', async () => {
const large = bytes(100e6, 'large')
await store(large)

await arrives(over({ breakAfter: 4e6 }).get('file'), large)
assert.ok(requestCount >= 25, `got ${requestCount} requests, want at least 25`)
})

const breakAfter = 500_000
const old = bytes(2e6, 'old')

await test('a download restarts if either the ETag or the digest shows that the file has changed', async () => {
for (const droppedHeaders of [[], ['etag'], ['repr-digest'], ['if-range', 'repr-digest']]) {
for (const next of [bytes(2e6, 'next'), bytes(10, 'short')]) {
await store(old)
const onRequest = async (number) => { if (number === 3) await store(next) }
await arrives(over({ breakAfter, droppedHeaders, onRequest }).get('file'), next)
}
}
})

// The remaining downloads get this content. The test above has also left deleted versions of it.
await store(old)

await test('the download of a deleted version resumes', async () => {
const digest = createHash('sha256').update(old).digest('hex')
const deleted = await holder.deleted()
const version = deleted.find(({ sha256 }) => sha256 === digest)
await arrives(over({ breakAfter }).getDeleted(version), old)
})

await test('a download resumes after a request without a response', async () => {
const onRequest = (number, incoming) => { if (number === 2) incoming.socket.destroy() }
await arrives(over({ breakAfter, onRequest }).get('file'), old)
})

await test('damage in a resumed part is detected', async () => {
const onChunk = (number, chunk) => { if (number > 1) chunk.fill(0) }
await assert.rejects(over({ breakAfter, onChunk }).get('file'), { reason: 'damaged' })
})

await test('without a version or without ranges, no parts are joined and the attempts end', async () => {
for (const droppedHeaders of [['etag', 'repr-digest'], ['range']])
await assert.rejects(over({ breakAfter, droppedHeaders }).get('file'), { reason: 'unreachable' })
})

await test('an upload reports a local file that has changed since it was opened', async () => {
const local = join(process.argv[3], 'local')
writeFileSync(local, 'before')
const opened = await openAsBlob(local)
writeFileSync(local, 'afterwards')

await assert.rejects(direct.put('local', opened), { reason: 'local-file' })
})

proxy.close()
proxy.closeAllConnections()
