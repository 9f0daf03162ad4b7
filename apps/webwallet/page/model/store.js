// The wallet's storage in the browser. None of it is secret or essential, since browsers may delete it.
import { Problem } from './problem.js'

const version = 1

/** @type {Map<string, string>} the fallback for values that the browser refuses to store */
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
      const key = this.#prefix + name
      stored = JSON.parse(memory.get(key) ?? localStorage.getItem(key) ?? '')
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

  /**
   * Appends to a list, and keeps its last `max` items.
   * @param {string} name
   * @param {unknown[]} items
   */
  append(name, items, max = Infinity) {
    const list = this.get(name) ?? []
    this.set(name, [...list, ...items].slice(-max))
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

/** Unfinished tasks of several steps. The frame links to #/NAME with the text unfinished.NAME. */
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
   * Stores a task, or its progress.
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
  /**
   * @param {string} name
   * @returns {Record<string, any>}
   */
  get(name) {
    try {
      return JSON.parse(memory.get(name) ?? sessionStorage.getItem(name) ?? '') ?? {}
    } catch {
      return {}
    }
  },
  /**
   * @param {string} name
   * @param {object} value
   */
  set(name, value) {
    try {
      sessionStorage.setItem(name, JSON.stringify(value))
      memory.delete(name)
    } catch {
      memory.set(name, JSON.stringify(value))
    }
  },
}

/** The entries of the sign-up form, for one company. */
export const tabDraft = {
  /**
   * @param {string} company
   * @returns {Record<string, any> | undefined}
   */
  get: (company) => tabStore.get('draft')[company],
  /**
   * @param {string} company
   * @param {object} entries
   */
  set: (company, entries) => tabStore.set('draft', { [company]: entries }),
  clear: () => tabStore.set('draft', {}),
}
