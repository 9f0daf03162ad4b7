// What the wallet keeps in the browser. None of it is secret, and the wallet works without it: browsers delete it.
import { Problem } from './problem.js'

const version = 1

/** @type {Map<string, string>} what the browser would not store lasts as long as the page */
const memory = new Map()

/** JSON values under names, shared by all tabs. */
export class Store {
  #prefix

  /** @param {string} scope a passport, or "settings" */
  constructor(scope) {
    this.#prefix = `${scope}/`
  }

  /**
   * @param {string} name
   * @returns {any} undefined if there is none, or if it is damaged
   */
  get(name) {
    let stored
    try {
      stored = JSON.parse(memory.get(this.#prefix + name) ?? localStorage.getItem(this.#prefix + name) ?? '')
    } catch {
      return undefined
    }
    if (stored?.v > version) throw new Problem('error.newer')
    return stored?.value
  }

  /**
   * @param {string} name
   * @param {unknown} value
   */
  set(name, value) {
    const text = JSON.stringify({ v: version, value })
    try {
      localStorage.setItem(this.#prefix + name, text)
      memory.delete(this.#prefix + name)
    } catch {
      memory.set(this.#prefix + name, text)
    }
  }

  /** @param {string} name */
  remove(name) {
    this.#removeAll((key) => key === this.#prefix + name)
  }

  /** Removes all of the scope. */
  clear() {
    this.#removeAll((key) => key.startsWith(this.#prefix))
  }

  /** @param {(key: string) => boolean} matches */
  #removeAll(matches) {
    for (const key of [...memory.keys()].filter(matches)) memory.delete(key)
    try {
      for (const key of Object.keys(localStorage).filter(matches)) localStorage.removeItem(key)
    } catch {
      // The browser allows no storage.
    }
  }
}

/** Tasks of several steps that she has begun. The frame links to #/NAME with the text unfinished.NAME. */
export class Steps {
  #store

  /** @param {Store} store */
  constructor(store) {
    this.#store = store
  }

  /** @returns {Record<string, any>} */
  #all() {
    return this.#store.get('steps') ?? {}
  }

  names() {
    return Object.keys(this.#all())
  }

  /** @param {string} name */
  get(name) {
    return this.#all()[name]
  }

  /**
   * Notes a task, or how far it has come.
   * @param {string} name
   * @param {unknown} [data]
   */
  begin(name, data = true) {
    this.#store.set('steps', { ...this.#all(), [name]: data })
  }

  /** @param {string} name */
  end(name) {
    this.#store.set('steps', { ...this.#all(), [name]: undefined })
  }
}

/** JSON objects under names, for this tab alone. They outlast a reload, and end with the tab. */
export const tabStore = {
  /** @param {string} name @returns {Record<string, any>} */
  get(name) {
    try {
      return JSON.parse(memory.get(name) ?? sessionStorage.getItem(name) ?? '') ?? {}
    } catch {
      return {}
    }
  },
  /** @param {string} name @param {object} value */
  set(name, value) {
    try {
      sessionStorage.setItem(name, JSON.stringify(value))
      memory.delete(name)
    } catch {
      memory.set(name, JSON.stringify(value))
    }
  },
}

/** What she has entered for her first yes to one company. */
export const tabDraft = {
  /** @param {string} company @returns {Record<string, any> | undefined} */
  get: (company) => tabStore.get('draft')[company],
  /** @param {string} company @param {object} entries */
  set: (company, entries) => tabStore.set('draft', { [company]: entries }),
  clear: () => tabStore.set('draft', {}),
}
