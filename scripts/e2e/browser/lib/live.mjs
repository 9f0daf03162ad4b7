// With JOURNEY_LIVE=1 the page's modules and the client come from the work tree, so a change needs no new binary. All
// else, and all headers, come from the real host.
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer, request } from 'node:http'
import { extname, join } from 'node:path'
import { repository } from './testbed.mjs'

/** @type {Record<string, string>} */
const mediaTypes = { '.css': 'text/css', '.js': 'text/javascript' }

/**
 * Returns the file of the work tree that a path /files/VERSION/FILE names, or undefined for any other path.
 * @param {string} path of a URL, which has no dot segments
 * @returns {string | undefined}
 */
function fileOf(path) {
  if (path.startsWith('/files/')) return join(repository, ...path.split('/').slice(3))
}

/**
 * Starts a proxy in front of the host, and returns its port.
 * @param {number} port of the host
 */
export async function serveWorkTree(port) {
  const proxy = createServer(async (incoming, outgoing) => {
    const file = fileOf(new URL(incoming.url ?? '', 'http://localhost').pathname)
    const text = file ? await readFile(file).catch(() => undefined) : undefined
    if (file && !text) {
      outgoing.writeHead(404).end()
      return
    }

    // For a local file, the host only supplies the headers. All its responses have the page's security policy.
    const path = file ? '/livez' : incoming.url
    const forwarded = request(
      { host: '127.0.0.1', port, path, method: incoming.method, headers: incoming.headers },
      (hostResponse) => {
        if (!file) {
          outgoing.writeHead(hostResponse.statusCode ?? 502, hostResponse.headers)
          hostResponse.pipe(outgoing)
          return
        }

        hostResponse.resume()
        const headers = { ...hostResponse.headers, 'content-type': mediaTypes[extname(file)] ?? 'application/json' }
        delete headers['content-length']
        outgoing.writeHead(200, headers).end(text)
      },
    )

    forwarded.on('error', () => outgoing.destroy())
    incoming.pipe(forwarded)
  })

  await once(proxy.listen(0, '127.0.0.1').unref(), 'listening')
  return /** @type {import('node:net').AddressInfo} */ (proxy.address()).port
}
