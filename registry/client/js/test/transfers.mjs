// Tests downloads from a real gate through a proxy that breaks connections. scripts/e2e/javascript/gate_test.go
// starts the gate, and passes its record and the holder's key as JSON, and then a temporary directory.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { openAsBlob, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { test } from 'node:test'
import { Files, Gate, GateSession, importKey } from '../index.js'

const fixture = JSON.parse(process.argv[2])
const auth = { ...fixture.signers[0], key: await importKey(fixture.signers[0].key) }
const holder = new GateSession(await Gate.discover(fixture.vault), auth)
const { path } = await holder.place('purchases')
const directFiles = new Files(holder, path)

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

// Forwards each request to the gate, and closes the connection after `breakAfter` bytes of the response's body.
const proxy = createServer(async (incoming, response) => {
  const { breakAfter = Infinity, droppedHeaders = [], onRequest, onChunk } = faults
  requestCount++
  await onRequest?.(requestCount, incoming)

  const url = new URL(incoming.url, holder.gate.issuer)
  const forwarded = request(url, { headers: withoutHeaders(incoming.headers, droppedHeaders) }).end()
  const [upstream] = await once(forwarded, 'response')
  response.writeHead(upstream.statusCode, withoutHeaders(upstream.headers, droppedHeaders))

  let bytesLeft = breakAfter
  for await (const chunk of upstream) {
    onChunk?.(requestCount, chunk)
    await new Promise((written) => response.write(chunk.subarray(0, bytesLeft), written))
    bytesLeft -= chunk.length
    if (bytesLeft < 0) {
      incoming.socket.end()
      return
    }
  }
  response.end()
})
await once(proxy.listen(0, '127.0.0.1'), 'listening')

function fetchViaProxy(url, init) {
  if (!faults || init.method === 'POST') return fetch(url, init) // the proxy cannot forward a request for a new token
  return fetch(`http://127.0.0.1:${proxy.address().port}${new URL(url).pathname}`, init)
}

const session = new GateSession(await Gate.discover(fixture.vault, { fetch: fetchViaProxy }), auth)
await session.token()

/** Sets the proxy's faults, and returns the files behind it. */
function withFaults(newFaults) {
  faults = newFaults
  requestCount = 0
  return new Files(session, path)
}

/** Bytes with a period that is prime, so that a part at a wrong offset shows. */
function makeContent(size, seed) {
  const pattern = createHash('shake256', { outputLength: 100_003 }).update(seed).digest()
  return Buffer.alloc(size, pattern)
}

const store = (content) => directFiles.put('file', new Blob([content], { type: 'video/mp4' }))

async function assertDownloads(download, want) {
  const { content } = await download
  assert.equal(content.type, 'video/mp4')
  const got = Buffer.from(await content.arrayBuffer())
  assert.ok(want.equals(got), `wrong content with the faults ${JSON.stringify(faults)}`)
}

await test('the first bytes of a large file come also from a server that ignores ranges', async () => {
  const content = makeContent(3e6, 'whole')
  await store(content)

  for (const most of [2, 100_000]) {
    await assertDownloads(withFaults({ droppedHeaders: ['range'] }).get('file', { most }), content.subarray(0, most))
  }
})

await test('a download of 100 MB resumes after each of many breaks', async () => {
  const large = makeContent(100e6, 'large')
  await store(large)

  await assertDownloads(withFaults({ breakAfter: 4e6 }).get('file'), large)

  // 100 MB in parts of at most 4 MB.
  assert.ok(requestCount >= 25, `got ${requestCount} requests, want at least 25`)
})

const breakAfter = 500_000
const original = makeContent(2e6, 'old')

await test('a download restarts if either the ETag or the digest shows that the file has changed', async () => {
  for (const droppedHeaders of [[], ['etag'], ['repr-digest'], ['if-range', 'repr-digest']]) {
    for (const replacement of [makeContent(2e6, 'next'), makeContent(10, 'short')]) {
      await store(original)
      const onRequest = async (number) => {
        if (number === 3) await store(replacement)
      }
      await assertDownloads(withFaults({ breakAfter, droppedHeaders, onRequest }).get('file'), replacement)
    }
  }
})

// The remaining downloads get this content. The test above has also left deleted versions of it.
await store(original)

await test('the download of a deleted version resumes', async () => {
  const digest = createHash('sha256').update(original).digest('hex')
  const deleted = await holder.deleted()
  const version = deleted.find(({ sha256 }) => sha256 === digest)
  await assertDownloads(withFaults({ breakAfter }).getDeleted(version), original)
})

await test('a download resumes after a request without a response', async () => {
  const onRequest = (number, incoming) => {
    if (number === 2) incoming.socket.destroy()
  }
  await assertDownloads(withFaults({ breakAfter, onRequest }).get('file'), original)
})

await test('damage in a resumed part is detected', async () => {
  const onChunk = (number, chunk) => {
    if (number > 1) chunk.fill(0)
  }
  await assert.rejects(withFaults({ breakAfter, onChunk }).get('file'), { reason: 'damaged' })
})

await test('without a version or without ranges, no parts are joined and the attempts end', async () => {
  for (const droppedHeaders of [['etag', 'repr-digest'], ['range']]) {
    await assert.rejects(withFaults({ breakAfter, droppedHeaders }).get('file'), { reason: 'unreachable' })
  }
})

await test('an upload reports a local file that has changed since it was opened', async () => {
  const local = join(process.argv[3], 'local')
  writeFileSync(local, 'before')
  const opened = await openAsBlob(local)
  writeFileSync(local, 'afterwards')

  await assert.rejects(directFiles.put('local', opened), { reason: 'local-file' })
})

proxy.close()
proxy.closeAllConnections()
