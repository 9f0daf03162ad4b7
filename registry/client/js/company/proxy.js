// Opens tunnels to gates through the company's HTTP proxy (RFC 9110, section 9.3.6).
import { Buffer } from 'node:buffer'
import { on } from 'node:events'
import { isIPv6 } from 'node:net'
import { unescape } from 'node:querystring'
import { addressesOf, connect, race } from './connect.js'
import { check, DcannError } from './errors.js'

const maxHeadLength = 16 << 10

export class HttpProxy {
  #url
  #byName

  /**
   * @param {string} text
   * @param {boolean} byName
   */
  constructor(text, byName) {
    const address = text.includes('://') ? text : `http://${text}`
    const url = URL.canParse(address) ? new URL(address) : undefined
    const isValid = url?.protocol === 'http:' && url.pathname === '/' && !url.search && !url.hash
    check(isValid, 'invalid', 'proxy: expected http://HOST:PORT, optionally with a percent-encoded USER:PASSWORD@')
    this.#url = url
    this.#byName = byName
  }

  /**
   * Tunnels to an address that lookup has allowed, unless the proxy resolves names.
   * @param {AbortSignal} signal
   * @param {string} host
   * @param {number} port
   * @param {import('./addresses.js').Lookup} [lookup]
   */
  async connect(signal, host, port, lookup) {
    if (this.#byName) return this.#tunnel(signal, host, port)

    const addresses = await addressesOf(host, lookup).catch((cause) => {
      if (cause instanceof DcannError) throw cause
      throw new Error(`${cause.message}: if only the proxy can resolve names, set proxyByName`, { cause })
    })
    return race(signal, addresses, (signal, address) => this.#tunnel(signal, address, port))
  }

  /**
   * @param {AbortSignal} signal
   * @param {string} host
   * @param {number} port
   */
  async #tunnel(signal, host, port) {
    const { hostname, username, password } = this.#url
    const proxy = `the proxy ${this.#url.host}`
    const target = isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`

    // http.request would not do: msw 2 and nock 14 replace its socket, and do not support CONNECT.
    const lines = [`CONNECT ${target} HTTP/1.1`, `Host: ${target}`, 'Connection: keep-alive']
    if (username || password) {
      const credentials = Buffer.from(unescape(`${username}:${password}`))
      lines.push(`Proxy-Authorization: Basic ${credentials.toString('base64')}`)
    }

    /** @type {import('node:net').Socket | undefined} */
    let socket
    let status
    try {
      socket = await connect(signal, hostname.replace(/^\[|\]$/g, ''), Number(this.#url.port || 80))
      socket.on('error', () => {}) // it can fail again after an abort
      socket.write(`${lines.join('\r\n')}\r\n\r\n`)
      status = await readStatus(signal, socket)
    } catch (cause) {
      socket?.destroy()
      throw new Error(`no response from ${proxy}: ${/** @type {Error} */ (cause).message}`, { cause })
    }
    if (status >= 200 && status < 300) return socket

    socket.destroy()
    const message = `${proxy} has refused a tunnel to ${target} with status ${status}`
    check(status !== 401 && status !== 407, 'proxy-refused', `${message}: check the user and password in proxy`)
    check(status >= 500 || status === 408 || status === 429, 'proxy-refused', `${message}: ask its operator`)
    throw new Error(message)
  }
}

/**
 * Reads the head of the proxy's response. No byte of a tunnel follows it, since in TLS the client speaks first.
 * @param {AbortSignal} signal
 * @param {import('node:net').Socket} socket
 */
async function readStatus(signal, socket) {
  let head = ''
  for await (const [chunk] of on(socket, 'data', { signal, close: ['close'] })) {
    head += chunk.toString('latin1')
    const text = head.trimStart()
    const status = /^HTTP\/1\.\d (\d{3}).*?\n\r?\n/s.exec(text)?.[1]
    if (status) return Number(status)

    // A server of another protocol may keep the connection open.
    const mayBeHTTP = 'HTTP/'.startsWith(text.slice(0, 5))
    if (!mayBeHTTP || head.length > maxHeadLength) break
  }
  throw new Error(head ? 'it has sent no valid HTTP response' : 'the connection was closed')
}
