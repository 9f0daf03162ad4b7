// WebKitGTK, behind a proxy that adds preamble.js to the wallet. The wallet's headers and all other answers pass unchanged.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { freePorts, Server } from '../../browser/lib/testbed.mjs'
import { WebDriver } from '../../browser/lib/webdriver.mjs'

const preamble = `{\n${readFileSync(new URL('preamble.js', import.meta.url))}}\n`

/**
 * @param {import('node:http').IncomingMessage} incoming
 * @param {import('node:http').ServerResponse} outgoing
 */
function forward(incoming, outgoing) {
  const { port, pathname, search } = new URL(incoming.url)
  const isMain = pathname.endsWith('/main.js')
  const headers = isMain ? { ...incoming.headers, 'accept-encoding': 'identity' } : incoming.headers

  const upstream = request({ host: '127.0.0.1', port, path: pathname + search, method: incoming.method, headers })
  upstream.on('error', () => outgoing.destroy())
  upstream.on('response', (response) => {
    if (isMain) delete response.headers['content-length']
    outgoing.writeHead(response.statusCode, response.headers)
    if (isMain) outgoing.write(preamble)
    response.pipe(outgoing)
  })
  incoming.pipe(upstream)
}

/** Starts a browser without any stored data. reports collects what the preamble reports, by kind. */
export async function startWebKit() {
  /** @type {Record<string, string[]>} */
  const reports = { error: [], ed25519: [] }
  const proxy = createServer((incoming, outgoing) => {
    const { pathname, searchParams } = new URL(incoming.url)
    if (pathname !== '/test-report') return forward(incoming, outgoing)

    reports[searchParams.get('kind')].push(searchParams.get('what'))
    outgoing.end()
  })
  proxy.keepAliveTimeout = 0 // closing an idle connection could race with the browser's next upload
  await once(proxy.listen(0, '127.0.0.1'), 'listening')

  const [port] = await freePorts(1)
  const ready = () => fetch(`http://127.0.0.1:${port}/status`)
  const driver = new Server('webkit', [process.env.WEBKIT_DRIVER, `--port=${port}`], ready)
  await driver.start()

  const browser = new WebDriver(port)
  await browser.open({ proxy: { proxyType: 'manual', httpProxy: `127.0.0.1:${proxy.address().port}` } })

  async function stop() {
    await browser.close()
    await driver.remove()
    proxy.close()
    proxy.closeAllConnections()
  }
  return { browser, reports, stop }
}
