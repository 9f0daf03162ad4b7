// What she has chosen for a request. The screen's words and the grant are both made from it.
import { tabStore } from './store.js'

/** @import { GrantRequest } from '../../../../../registry/client/js/index.js' */

/**
 * @typedef {object} Choices
 * @property {number} days
 * @property {string} since her first month, or '' for all years
 * @property {Record<string, boolean>} folders whether each strand that she was shown goes out, by its id
 * @property {Record<string, string>} links the file of her identity link, by its kind
 * @property {Record<string, string[]>} claims the optional ones that go out, by the kind of their link
 * @property {string} [vault] for a new strand
 */

/** It lasts in this tab until she answers. It also holds for the company's next request for the same, since a request may
 * expire while she is away from its screen. */
export class Decision {
  #key
  #events = new EventTarget()

  /** @param {Pick<GrantRequest, 'company' | 'permission' | 'links' | 'days'>} request */
  constructor(request) {
    const { company, permission, links, days } = request
    this.request = request
    this.#key = JSON.stringify([company, permission, links, days])
    /** Each change makes a new object. @type {Readonly<Choices>} */
    this.chosen = {
      days, since: permission.since ?? '', folders: {}, links: {}, claims: {}, ...tabStore.get('decisions')[this.#key],
    }
  }

  /** The permission that a yes gives. */
  get permission() {
    const { since } = this.chosen
    return { ...this.request.permission, ...(since && { since }) }
  }

  /** @param {Partial<Choices>} changes */
  change(changes) {
    this.chosen = { ...this.chosen, ...changes }
    this.#keep(this.chosen)
    this.#events.dispatchEvent(new Event('change'))
  }

  /** Runs draw at once, and after each change. @param {() => unknown} draw */
  follow(draw) {
    this.#events.addEventListener('change', draw)
    draw()
  }

  /** Call it when she has answered. */
  forget() {
    this.#keep(undefined)
  }

  /** @param {Choices | undefined} chosen */
  #keep(chosen) {
    tabStore.set('decisions', { ...tabStore.get('decisions'), [this.#key]: chosen })
  }
}
