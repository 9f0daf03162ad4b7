// Runs before the wallet's main.js. It supplies the passkey that WebKitGTK lacks, and reports errors to the test's proxy.

/** @param {'error' | 'ed25519'} kind */
const report = (kind, what) => fetch(`/test-report?${new URLSearchParams({ kind, what })}`, { keepalive: true })

addEventListener('error', (event) => report('error', event.message))
addEventListener('unhandledrejection', (event) => report('error', event.reason))
addEventListener('securitypolicyviolation', (event) => report('error', `blocked: ${event.blockedURI}`))
console.error = (...values) => report('error', values.join(' '))

for (const method of ['generateKey', 'importKey', 'exportKey', 'sign']) {
  const original = crypto.subtle[method].bind(crypto.subtle)
  crypto.subtle[method] = async (...args) => {
    try {
      return await original(...args)
    } catch (error) {
      const algorithms = args.map((arg) => arg?.algorithm?.name ?? arg?.name ?? arg)
      if (algorithms.includes('Ed25519')) await report('ed25519', `${method}: ${error}`)
      throw error
    }
  }
}

// On a machine without locales, the browser's language is "C", which is no language tag.
Object.defineProperty(navigator, 'language', { value: 'en-GB' })
Object.defineProperty(navigator, 'languages', { value: ['en-GB'] })

const flagsOffset = 32
const verifiedAndBackedUp = 0x1d

/** One passkey with the PRF extension. Like Safari, it allows one prompt for each tap. */
class Authenticator {
  #mayPrompt = false

  constructor() {
    addEventListener('click', () => (this.#mayPrompt = true), { capture: true })
  }

  /** @param {CredentialCreationOptions} options */
  async create(options) {
    this.#useTap()
    this.#save('id', crypto.getRandomValues(new Uint8Array(16)))
    this.#save('secret', crypto.getRandomValues(new Uint8Array(32)))
    this.#save('user', new Uint8Array(options.publicKey.user.id))
    return this.#credential()
  }

  async get() {
    this.#useTap()
    return this.#credential()
  }

  #useTap() {
    if (!this.#mayPrompt) throw new DOMException('a prompt needs a tap', 'NotAllowedError')
    this.#mayPrompt = false
  }

  #credential() {
    const authenticatorData = new Uint8Array(37)
    authenticatorData[flagsOffset] = verifiedAndBackedUp
    return {
      rawId: this.#load('id'),
      response: { userHandle: this.#load('user'), authenticatorData: authenticatorData.buffer },
      getClientExtensionResults: () => ({ prf: { results: { first: this.#load('secret') } } }),
    }
  }

  #save(name, bytes) {
    localStorage.setItem(`test-passkey-${name}`, bytes.join())
  }

  #load(name) {
    const saved = localStorage.getItem(`test-passkey-${name}`)
    if (!saved) throw new DOMException('there is no passkey', 'NotAllowedError')
    return Uint8Array.from(saved.split(','), Number).buffer
  }
}

window.PublicKeyCredential = class {}
Object.defineProperty(navigator, 'credentials', { value: new Authenticator() })
