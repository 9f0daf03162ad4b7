// A client of the W3C WebDriver protocol, for the browsers that Playwright does not drive.
import { until } from './testbed.mjs'

const elementKey = 'element-6066-11e4-a52e-4f735466cecf'

/** One session of a browser. */
export class WebDriver {
  #base

  /** @param {number} port of the driver */
  constructor(port) {
    this.#base = `http://127.0.0.1:${port}/session`
  }

  /**
   * Starts the browser, in a narrow window.
   * @param {object} capabilities
   */
  async open(capabilities) {
    const { sessionId } = await this.call('', { capabilities: { alwaysMatch: capabilities } })
    this.#base += `/${sessionId}`
    await this.call('/window/rect', { width: 500, height: 850 })
  }

  /** Ends the browser, if it runs. */
  async close() {
    await this.call('', undefined, 'DELETE').catch(() => {})
  }

  /**
   * Sends a command, and returns its value.
   * @param {string} path
   * @param {object} [body]
   */
  async call(path, body, method = body ? 'POST' : 'GET') {
    const headers = { 'content-type': 'application/json', connection: 'close' }
    const response = await fetch(this.#base + path, { method, headers, body: JSON.stringify(body) })
    const { value } = await response.json()
    if (value?.error) throw new Error(`${path}: ${value.error}: ${value.message}`)
    return value
  }

  /** @param {string} script */
  run(script, ...args) {
    return this.call('/execute/sync', { script, args })
  }

  /** @param {string} url */
  goto(url) {
    return this.call('/url', { url })
  }

  /** @param {string} text to wait for */
  says(text) {
    return this.#find(`//body[contains(., "${text}")]`)
  }

  /**
   * @param {string} text with which a button or link begins
   * @param {string} [within] the XPath of an element that contains it
   */
  async press(text, within = '') {
    const begins = `starts-with(normalize-space(), "${text}") or starts-with(@aria-label, "${text}")`
    const element = await this.#find(`(${within}//button[not(@disabled)] | ${within}//a)[${begins}]`)
    await this.run('arguments[0].scrollIntoView({ block: "center" })', element) // clear of the wallet's tabs
    await this.call(`/element/${element[elementKey]}/click`, {})
  }

  /**
   * @param {string} name of a field
   * @param {string} text
   */
  fill(name, text) {
    return this.#type(`//*[@name="${name}"]`, text)
  }

  /** @param {string} path */
  chooseFile(path) {
    return this.#type('//input[@type="file"]', path)
  }

  async #type(xpath, text) {
    const element = await this.#find(xpath)
    await this.call(`/element/${element[elementKey]}/value`, { text })
  }

  async #find(xpath) {
    try {
      return await until(xpath, () => this.call('/element', { using: 'xpath', value: xpath }))
    } catch (cause) {
      const text = await this.run('return document.body.innerText')
      throw new Error(`the browser shows:\n${text}`, { cause })
    }
  }
}
