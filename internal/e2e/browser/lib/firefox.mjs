// Firefox with a virtual authenticator, through geckodriver. Playwright drives only its own build of Firefox.
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { freePorts, Server, until } from './testbed.mjs'

const find = (name) => spawnSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).stdout.trim()
const binary = find('firefox-esr') || find('firefox')
const driver = find('geckodriver')

/**
 * Returns a browser that ends with the test.
 * @param {import('node:test').TestContext} t
 */
export async function firefox(t) {
  if (!binary || !driver) throw new Error('put firefox-esr and geckodriver on PATH: .ci/run tools installs them')

  const [port, socketPort] = await freePorts(2)
  const server = new Server('geckodriver', [driver, '--port', `${port}`, '--websocket-port', `${socketPort}`], () =>
    fetch(`http://127.0.0.1:${port}/status`),
  )

  // Firefox sends everything but localhost to this proxy, which drops it.
  const blackHole = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')

  let base = `http://127.0.0.1:${port}/session`

  /** Sends a WebDriver command, and returns its value. */
  const call = async (path, body, method = body ? 'POST' : 'GET') => {
    const headers = { 'content-type': 'application/json' }
    const response = await fetch(base + path, { method, headers, body: JSON.stringify(body) })
    const { value } = await response.json()
    if (value?.error) throw new Error(`${path}: ${value.error}: ${value.message}`)
    return value
  }

  t.after(async () => {
    await call('', undefined, 'DELETE').catch(() => {})
    blackHole.close()
    await server.remove()
  })

  await Promise.all([once(blackHole, 'listening'), server.start()])
  const proxy = `127.0.0.1:${blackHole.address().port}`
  const { sessionId } = await call('', {
    capabilities: {
      alwaysMatch: {
        proxy: { proxyType: 'manual', httpProxy: proxy, sslProxy: proxy },
        'moz:firefoxOptions': {
          args: ['-headless'],
          prefs: {
            'security.webauth.webauthn_enable_softtoken': true,
            'security.webauth.webauthn_enable_usbtoken': false,
            'network.proxy.failover_direct': false,
            'network.proxy.allow_bypass': false,
            'network.trr.mode': 5,
            'network.dns.disablePrefetch': true,
            'intl.accept_languages': 'en-GB',
          },
          ...(binary.endsWith('/firefox') ? {} : { binary }),
        },
      },
    },
  })
  base += `/${sessionId}`
  await call('/window/rect', { width: 500, height: 850 })
  await call('/webauthn/authenticator', {
    protocol: 'ctap2_1',
    transport: 'internal',
    hasResidentKey: true,
    hasUserVerification: true,
    isUserVerified: true,
    isUserConsenting: true,
    extensions: ['prf'],
    defaultBackupEligibility: true,
    defaultBackupState: true,
  })

  const run = (script) => call('/execute/sync', { script, args: [] })

  /** Waits for an element, and returns its WebDriver id. */
  const element = async (xpath) => {
    try {
      return await until(xpath, async () => {
        const reference = await call('/element', { using: 'xpath', value: xpath })
        return Object.values(reference)[0]
      })
    } catch (cause) {
      const text = await run('return document.body.innerText')
      throw new Error(`Firefox shows:\n${text}`, { cause })
    }
  }

  return {
    run,
    goto: (url) => call('/url', { url }),
    /** Waits for a text. */
    says: (text) => element(`//body[contains(., "${text}")]`),
    /** Presses the button or link that begins with a text. */
    async press(text) {
      const id = await element(`(//button | //a)[starts-with(normalize-space(), "${text}")]`)
      return call(`/element/${id}/click`, {})
    },
    async fill(name, text) {
      const id = await element(`//*[@name="${name}"]`)
      return call(`/element/${id}/value`, { text })
    },
  }
}
