// A phone is a browser context of its own, with a virtual authenticator. It records console errors and requests, so
// that a journey fails for an error or a leak.
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { chromium } from 'playwright-core'
import { waitTimeout, testbed } from './testbed.mjs'

/** @import { Browser, BrowserContext, CDPSession, Page, Request } from 'playwright-core' */

export const phoneSize = { width: 360, height: 740 }

/** @type {Record<string, Promise<Browser>>} by program */
let browsers = {}

// One renderer serves all sites of a phone, since starting a process costs more than most screens do.
const flags = [
  '--disable-gpu',
  '--disable-software-rasterizer',
  '--disable-quic',
  '--disable-site-isolation-trials',
  '--in-process-gpu',
  '--num-raster-threads=1',
  '--disable-smooth-scrolling',
]

/** @param {string} program */
function launch(program) {
  const executablePath = (process.env.PATH ?? '')
    .split(delimiter)
    .map((dir) => join(dir, program))
    .find(existsSync)
  if (!executablePath) throw new Error(`${program} is missing: .ci/run tools installs it`)
  return chromium.launch({ executablePath, args: flags })
}

export async function closeBrowser() {
  for (const launching of Object.values(browsers)) {
    const browser = await launching
    await browser.close()
  }
  browsers = {}
}

/** @type {Phone[]} */
const phones = []

/** @type {Set<string>} */
const secrets = new Set()

/**
 * Names texts that must reach neither the wallet's host nor its log, such as the words of a sheet as one text.
 * @param {string[]} texts
 */
export function markSecret(...texts) {
  for (const text of texts) secrets.add(text)
}

const did = 'did(:|%3A)dcann(:|%3A)[a-z]{2}(:|%3A)[a-z2-7]+'

// The only paths that the page may request from its host. They leave no room for a key, a word of a recovery sheet or a
// company's request.
const allowedHostPath = new RegExp(
  `^(/|/v1/offers|/[a-z]+\\.(json|ico)|/(page|files)/[a-z0-9/.-]+|/keyrings/${did}(\\?fresh=true)?` +
    `|/v1/records/${did}(/bundle)?(\\?((consistency|sealed|hint|from|version)=[a-z0-9]+&?)+)?)$`,
)

export class Phone {
  /** @type {string[]} */
  faults = []
  /** @type {RegExp[]} */
  allowed = [/^Failed to load resource/] // Chromium's line for each refusal or dead server, which the page handles
  /** @type {Request[]} */
  requests = []
  authenticatorId = ''

  /**
   * @param {BrowserContext} context
   * @param {Page} page
   * @param {CDPSession} cdp of the page, for commands such as WebAuthn.setUserVerified
   */
  constructor(context, page, cdp) {
    this.context = context
    this.page = page
    this.cdp = cdp
    context.on('console', (message) => {
      if (message.type() === 'error') this.faults.push(message.text())
    })

    context.on('weberror', (error) => this.faults.push(`uncaught: ${error.error().stack}`))
    context.on('request', (request) => this.requests.push(request))
  }

  /**
   * Opens the wallet.
   * @param {string} [hash] such as '#/data'
   */
  async open(hash = '') {
    await this.page.goto(`${testbed.wallet.url}/${hash}`)
  }

  /** Deletes all that the wallet has stored, as a browser does after idle days. The passkeys stay. */
  async clearStorage() {
    await this.page.goto(`${testbed.wallet.url}/livez`)
    await this.page.evaluate(() => sessionStorage.clear())
    await this.cdp.send('Storage.clearDataForOrigin', { origin: testbed.wallet.url, storageTypes: 'all' })
    await this.page.goto('about:blank')
  }

  /**
   * Lets errors on the console pass that this journey provokes.
   * @param {RegExp} pattern
   */
  allow(pattern) {
    this.allowed.push(pattern)
  }

  /** Returns the passkeys in the virtual authenticator. */
  async passkeys() {
    const { credentials } = await this.cdp.send('WebAuthn.getCredentials', { authenticatorId: this.authenticatorId })
    return credentials
  }

  /** Returns how often the first passkey has been used. */
  async passkeyUses() {
    const [passkey] = await this.passkeys()
    return passkey.signCount
  }

  /**
   * Returns the errors on the console, which include violations of the policy, and the requests that the host must not
   * get.
   */
  findings() {
    const found = this.faults.filter((fault) => !this.allowed.some((pattern) => pattern.test(fault)))
    const hostRequests = this.requests.filter((r) => testbed.wallet && r.url().startsWith(`${testbed.wallet.url}/`))
    for (const request of hostRequests) {
      const { pathname, search } = new URL(request.url())
      const sent = decodeURIComponent(pathname + search) + JSON.stringify(request.headers())
      const isAllowedPath = allowedHostPath.test(pathname + search) || pathname === '/livez'
      const leaks = 'authorization' in request.headers() || [...secrets].some((text) => sent.includes(text))
      if (request.method() !== 'GET' || !isAllowedPath || leaks) {
        found.push(`the host must not get ${request.method()} ${pathname}${search}`)
      }
    }

    return found
  }
}

/**
 * Returns a new phone with an empty page. Its passkeys belong to that page: another tab of the context has none.
 * @param {{prf?: boolean, synced?: boolean, program?: string} & import('playwright-core').BrowserContextOptions}
 *   [options] prf: whether passkeys derive secrets; synced: whether they say that they are backed up; program:
 *   'chromium' for what its shell lacks
 */
export async function newPhone({ prf = true, synced = false, program = 'chromium-headless-shell', ...options } = {}) {
  browsers[program] ??= launch(program)
  const browser = await browsers[program]
  const context = await browser.newContext({
    viewport: phoneSize,
    locale: 'en-GB',
    timezoneId: 'UTC',
    reducedMotion: 'reduce',
    ...options,
  })
  context.setDefaultTimeout(Number(process.env.JOURNEY_WAIT ?? 0) * 1000 || waitTimeout)

  const page = await context.newPage()
  const phone = new Phone(context, page, await context.newCDPSession(page))
  phones.push(phone)
  await phone.cdp.send('WebAuthn.enable')

  const { authenticatorId } = await phone.cdp.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      ctap2Version: 'ctap2_1',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
      automaticPresenceSimulation: true,
      hasPrf: prf,
      defaultBackupEligibility: synced,
      defaultBackupState: synced,
    },
  })
  phone.authenticatorId = authenticatorId
  return phone
}

/**
 * Closes the phones of a journey, and returns what went wrong on them.
 * @param {boolean} failed whether the journey has failed; if so, the text on each phone's screen is added
 */
export async function closePhones(failed) {
  const found = []
  for (const phone of phones.splice(0)) {
    found.push(...phone.findings())
    const shown = failed
      ? await phone.page
          .locator('body')
          .innerText({ timeout: 2000 })
          .catch(() => '')
      : ''
    if (shown) found.push(`${phone.page.url().slice(0, 100)} shows:\n${shown.slice(0, 1500)}`)
    await phone.context.close()
  }

  const log = testbed.wallet?.log() ?? ''
  if (['did:dcann:', ...secrets].some((text) => log.includes(text))) {
    found.push(`the host's log tells too much:\n${log}`)
  }
  return found
}
