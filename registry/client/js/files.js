// The files of one place at a gate.
import { utf8 } from './bytes.js'
import { demand, isPath, plain, quote, Refusal } from './form.js'

/** @typedef {{name: string, size: number, modified?: string}} Item A file, or a folder if its name ends in a slash. */

/** Whether a text can name a file, such as 2026/march.json. No server or disk can read such a name as another path.
 * @param {unknown} name */
export function isFileName(name) {
  if (typeof name !== 'string' || utf8(name).length > 1024 || plain(name) !== name || /\\|%[0-9a-f]{2}|\p{Cs}/iu.test(name))
    return false
  return name.split('/').every((segment) => utf8(segment).length <= 255 && !/^[. ]*(;|$)/.test(segment))
}

/** The files of a place, for its holder or under a grant. They are a stranger's content: never show one as a page. */
export class Files {
  #session
  #path

  /** @param {import('./session.js').GateSession} session @param {string} path of the place */
  constructor(session, path) {
    demand(isPath(path), `path ${quote(path)}: expected the path of a strand`)
    this.#session = session
    this.#path = path
  }

  /** @param {string} name */
  #route(name) {
    if (!isFileName(name))
      throw new Refusal(
        'file-name',
        `file name ${quote(name)}: expected no control characters, backslashes, %-codes or parts of dots alone`,
      )
    return `${this.#path}/${name.split('/').map(encodeURIComponent).join('/')}`
  }

  /** All files, also those in folders. omitted counts what a vault behind the gate has under names that the gate cannot pass
   * on. Unless that is 0, a copy of the files is not whole. @param {string} [within] a folder, such as 2026/ */
  async list(within = '') {
    /** @type {Item[]} */
    const files = []
    const folders = [within]
    let omitted = 0
    for (const folder of folders) {
      for (const page of await this.#session.pages(`${folder ? this.#route(folder.slice(0, -1)) : this.#path}/`, 'items')) {
        omitted += Number(page.omitted) || 0
        for (const { name, size, modified } of page.items) {
          if (typeof name !== 'string' || !isFileName(name.replace(/\/$/, '')) || /\/./su.test(name))
            throw this.#session.gate.wrong(`lists ${quote(name)}, which is no name of a file`)
          if (name.endsWith('/')) folders.push(folder + name)
          else files.push({ name: folder + name, size: Number(size) || 0, modified: Date.parse(modified) ? modified : undefined })
        }
      }
    }
    return { files, omitted }
  }

  /** A file's content, with the media type that it was stored with. With most, only its first bytes.
   * @param {string} name @param {{most?: number}} [options] */
  async get(name, { most } = {}) {
    const call = most ? { headers: { range: `bytes=0-${most - 1}` }, most: 8 * most } : { most: Infinity }
    const { headers, body } = await this.#session.send(this.#route(name), call)
    return { content: body.slice(0, most, headers.get('content-type') ?? ''), etag: strongTag(headers) }
  }

  /** A file's ETag, if that changes with its content. @param {string} name */
  async etag(name) {
    return strongTag((await this.#session.send(this.#route(name), { method: 'HEAD' })).headers)
  }

  /** Stores a file, whole or not at all. With isNew, a file that exists is refused with the reason precondition.
   * @param {string} name @param {Blob} content @param {{isNew?: boolean}} [options] */
  async put(name, content, { isNew = false } = {}) {
    const headers = { 'content-type': content.type || 'application/octet-stream', ...(isNew && { 'if-none-match': '*' }) }
    await this.#session.send(this.#route(name), { method: 'PUT', headers, body: content })
  }

  /** Adds a file under a grant. The gate chooses its name.
   * @param {Blob} content @returns {Promise<{name: string, receipt: string}>} */
  append(content) {
    const headers = { 'content-type': content.type || 'application/octet-stream' }
    return this.#session.json(`${this.#path}/`, { method: 'POST', headers, body: content })
  }

  /** @param {string} name */
  async delete(name) {
    await this.#session.send(this.#route(name), { method: 'DELETE' })
  }
}

/** @param {Headers} headers */
const strongTag = (headers) => headers.get('etag')?.match(/^".*"$/)?.[0]
