// upstream.mjs
// Usage: node upstream.mjs DIRECTORY CREDENTIAL_FILE HOST:PORT
import { hash, randomUUID, timingSafeEqual } from 'node:crypto'
import * as fs from 'node:fs/promises'
import { createServer } from 'node:http'
import { dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'

/** @import { IncomingMessage, ServerResponse } from 'node:http' */

if (process.argv.length !== 5) {
  console.error('usage: node upstream.mjs DIRECTORY CREDENTIAL_FILE HOST:PORT')
  process.exit(2)
}
const [directory, credentialFile, address] = process.argv.slice(2)
const credential = (await fs.readFile(credentialFile, 'utf8')).trim()
if (!credential) throw new Error(`${credentialFile} is empty: write the gate's Authorization header into it`)

// Unfinished uploads and media types are kept outside the customers' folders, so that no listing shows them.
const [files, types, uploads] = ['files', 'types', 'uploads'].map((name) => join(directory, name))
await fs.rm(uploads, { recursive: true, force: true })
for (const folder of [files, types, uploads]) await fs.mkdir(folder, { recursive: true, mode: 0o700 })

/** @type {Record<string, number>} */
const statusOfError = {
  ENOENT: 404,
  ENOTDIR: 404,
  ENOTEMPTY: 409,
  EEXIST: 409,
  EISDIR: 409,
  ENAMETOOLONG: 400,
  ENOSPC: 507,
}

/** @param {string} path of a file, relative to the root */
const typeFile = (path) => join(types, hash('sha256', path))

/**
 * Returns the decoded path of a request's URL, or undefined if it is malformed or could leave the root.
 * @param {string} url
 */
function decodePath(url) {
  try {
    const names = url.split('/').map(decodeURIComponent)
    return names.some((name) => name === '.' || name === '..' || /[/\\\0]/.test(name)) ? undefined : names.join('/')
  } catch {
    return undefined
  }
}

/**
 * Replaces a file durably. A reader gets the old or the new content, and never a part.
 * @param {string} file
 * @param {string | IncomingMessage} content
 */
async function replace(file, content) {
  const upload = join(uploads, randomUUID())
  try {
    await fs.writeFile(upload, content, { flush: true })
    await fs.mkdir(dirname(file), { recursive: true })
    await fs.rename(upload, file)
  } finally {
    await fs.rm(upload, { force: true })
  }

  const folder = await fs.open(dirname(file))
  await folder.sync().finally(() => folder.close())
}

/** @type {(path: string, request: IncomingMessage, response: ServerResponse) => Promise<unknown>} */
async function serveFolder(path, request, response) {
  const folder = join(files, path)
  if (request.method === 'PUT' || (request.method === 'DELETE' && path === '/')) return response.writeHead(405).end()
  if (request.method === 'DELETE') {
    await fs.rmdir(folder) // fails unless the folder is empty
    return response.writeHead(204).end()
  }

  const contains = []
  await fs.stat(folder) // the final slash makes this fail for a file
  for (const name of request.method === 'GET' ? await fs.readdir(folder) : []) {
    const stat = await fs.stat(join(folder, name), { throwIfNoEntry: false })
    if (!stat) continue // deleted meanwhile
    const id = encodeURIComponent(name)
    contains.push(stat.isDirectory() ? { id: `${id}/` } : { id, size: stat.size, modified: stat.mtime.toISOString() })
  }
  return response.writeHead(200, { 'content-type': 'application/ld+json' }).end(JSON.stringify({ contains }))
}

/** @type {(path: string, request: IncomingMessage, response: ServerResponse) => Promise<unknown>} */
async function serveFile(path, request, response) {
  const file = join(files, path)
  if (request.method === 'PUT') {
    await replace(file, request)
    await replace(typeFile(path), request.headers['content-type'] ?? '')
    return response.writeHead(204).end()
  }

  const handle = await fs.open(file)
  try {
    const stat = await handle.stat({ bigint: true })
    if (!stat.isFile()) return response.writeHead(404).end()
    if (request.method === 'DELETE') {
      await fs.rm(typeFile(path), { force: true })
      await fs.unlink(file)
      return response.writeHead(204).end()
    }

    const type = await fs.readFile(typeFile(path), 'utf8').catch(() => '')
    response.writeHead(200, {
      'content-type': type || 'application/octet-stream',
      'content-length': String(stat.size),
      'last-modified': stat.mtime.toUTCString(),
      etag: `"${stat.ino}-${stat.mtimeNs}"`,
    })
    return request.method === 'HEAD' ? response.end() : await pipeline(handle.createReadStream(), response)
  } finally {
    await handle.close()
  }
}

/** @type {(request: IncomingMessage, response: ServerResponse) => Promise<unknown>} */
async function serve(request, response) {
  const given = hash('sha256', request.headers.authorization ?? '', 'buffer')
  if (!timingSafeEqual(given, hash('sha256', credential, 'buffer'))) return response.writeHead(401).end()
  if (!['GET', 'HEAD', 'PUT', 'DELETE'].includes(request.method ?? '')) return response.writeHead(405).end()

  const path = decodePath(request.url ?? '')
  if (!path) return response.writeHead(400).end()
  await fs.access(files).catch((cause) => Promise.reject(new Error(`${files} is missing`, { cause }))) // an outage, not a 404
  return path.endsWith('/') ? serveFolder(path, request, response) : serveFile(path, request, response)
}

// The gate limits uploads, so a large one may take any time here.
const server = createServer({ requestTimeout: 0 }, (request, response) => {
  serve(request, response).catch((error) => {
    const status = statusOfError[error.code] ?? 500
    if (status >= 500) console.error(`${request.method} failed: ${error.code ?? error.message}`)
    if (response.headersSent) response.destroy()
    else response.writeHead(status).end()
  })
})

const { hostname, port } = new URL(`http://${address}`)
server.listen(Number(port || 80), hostname.replace(/^\[|\]$/g, ''))
