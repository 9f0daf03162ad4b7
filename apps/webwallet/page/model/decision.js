// The holder's choices on the consent screen. Both the screen's text and the grant are derived from them.
//
// A strand is one of the holder's data folders.
import { tabStore } from './store.js'

/** @import { GrantRequest } from '../../../../registry/client/js/index.js' */

/**
 * @typedef {object} Choices
 * @property {number} days
 * @property {string} since the first month to share, or '' for all
 * @property {Record<string, boolean>} folders whether each displayed strand is shared, by its id
 * @property {Record<string, string>} links the file of the chosen identity link, by its kind
 * @property {Record<string, string[]>} claims the optional claims to share, by the kind of their link
 * @property {string} [vault] for a new strand
 */

/**
 * The choices for one request, stored in this tab until it is answered. They also apply to an identical later request,
 * since a request may expire while the holder is on another screen.
 */
export class Decision {
  #key
  #events = new EventTarget()

  /** @param {Pick<GrantRequest, 'company' | 'permission' | 'links' | 'days'>} request */
  constructor(request) {
    const { company, permission, links, days } = request
    this.request = request
    this.#key = JSON.stringify([company, permission, links, days])
    /**
     * Each change makes a new object.
     * @type {Readonly<Choices>}
     */
    this.chosen = {
      days,
      since: permission.since ?? '',
      folders: {},
      links: {},
      claims: {},
      ...tabStore.get('decisions')[this.#key],
    }
  }

  /** The permission that an approval gives. */
  get permission() {
    const { since } = this.chosen
    const permission = { ...this.request.permission }
    if (since) permission.since = since
    return permission
  }

  /** @param {Partial<Choices>} changes */
  change(changes) {
    this.chosen = { ...this.chosen, ...changes }
    this.#save(this.chosen)
    this.#events.dispatchEvent(new Event('change'))
  }

  /**
   * Calls the listener at once, and after each change.
   * @param {() => unknown} listener
   */
  follow(listener) {
    this.#events.addEventListener('change', listener)
    listener()
  }

  /** Call it when the holder has answered. */
  forget() {
    this.#save(undefined)
  }

  /** @param {Choices | undefined} chosen */
  #save(chosen) {
    tabStore.set('decisions', { ...tabStore.get('decisions'), [this.#key]: chosen })
  }
}
