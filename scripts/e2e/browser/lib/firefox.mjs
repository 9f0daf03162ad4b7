// Firefox with a virtual authenticator, through geckodriver. Playwright drives only its own build of Firefox.
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { freePorts, Server } from './testbed.mjs'
import { WebDriver } from './webdriver.mjs'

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

  const browser = new WebDriver(port)
  t.after(async () => {
    await browser.close()
    blackHole.close()
    await server.remove()
  })

  await Promise.all([once(blackHole, 'listening'), server.start()])
  const proxy = `127.0.0.1:${blackHole.address().port}`
  await browser.open({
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
  })
  await browser.call('/webauthn/authenticator', {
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

  return browser
}
