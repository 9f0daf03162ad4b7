// Lists, reads and writes the files of one place at a provider's gate. A place is the folder of a strand, one of the
// holder's data sets.
import { forms } from './answer.js'
import { toHex, utf8 } from './bytes.js'
import { hashedAtOnce, sha256Of } from './digest.js'
import { digestIn, download, strongTag } from './download.js'
import { ensure, isPath, plain, quote, Refusal } from './form.js'

/**
 * @typedef {object} Item A file, or a folder if its name ends in a slash. sha256 is hexadecimal, if the gate knows it.
 *   stored is when the gate got this version; unlike modified, no client can set it.
 * @property {string} name
 * @property {number} size
 * @property {string} [modified]
 * @property {string} [stored]
 * @property {string} [sha256]
 * @property {boolean} [damaged]
 */

const encodedDots = /(^|\/)\.*%2e(\.|%2e)*(\/|$)/i // a segment such as %2e%2e
const forbiddenInName = /\\|%[0-9a-f]{2}|\p{Cs}/iu // a backslash, a percent escape or a lone surrogate
const dotSegment = /^[. ]*(;|$)/

/**
 * A name as it stands in URLs and listings: U+2052 replaces a % that a server could decode again.
 * @param {string} name
 */
export const storedName = (name) => name.replace(/%(?=[0-9a-f]{2})/gi, '\u2052')

/**
 * The inverse of storedName.
 * @param {string} stored
 */
export function shownName(stored) {
  const shown = stored.replace(/\u2052(?=[0-9a-f]{2})/gi, '%')
  return encodedDots.test(shown) ? stored : shown
}

/**
 * Whether a text can name a file, such as 2026/march.json. No server or disk can read such a name as another path.
 * @param {unknown} name
 */
export function isFileName(name) {
  return typeof name === 'string' && !encodedDots.test(name) && isStoredName(storedName(name))
}

/** @param {string} name */
function isStoredName(name) {
  if (utf8(name).length > 1024 || plain(name) !== name || forbiddenInName.test(name)) return false
  return name.split('/').every((segment) => utf8(segment).length <= 255 && !dotSegment.test(segment))
}

/**
 * Whether a listed name is one segment, with a final slash for a folder.
 * @param {unknown} name
 */
export function isEntryName(name) {
  if (typeof name !== 'string') return false
  const segment = name.replace(/\/$/, '')
  return isStoredName(segment) && !segment.includes('/')
}

/**
 * Copies the valid members of a listed file.
 * @param {string} name
 * @param {Record<string, any>} entry
 */
export function toItem(name, { size, modified, stored, sha256, damaged }) {
  /** @type {Item} */
  const item = { name, size: Number(size) || 0, modified: Date.parse(modified) ? modified : undefined }
  if (/^[0-9a-f]{64}$/.test(sha256)) item.sha256 = sha256
  if (damaged === true) item.damaged = true
  if (Date.parse(stored)) item.stored = stored
  return item
}

/** The files of a place, for its holder or under a grant. Their content is untrusted: never show one as a page. */
export class Files {
  #session
  #path

  /**
   * @param {import('./session.js').GateSession} session
   * @param {string} path of the place
   */
  constructor(session, path) {
    ensure(isPath(path), `path ${quote(path)}: expected the path of a strand`)
    this.#session = session
    this.#path = path
  }

  /** @param {string} name */
  #route(name) {
    if (!isFileName(name)) {
      throw new Refusal(
        'file-name',
        `file name ${quote(name)}: expected no control codes, backslashes or parts of dots alone`,
      )
    }
    return `${this.#path}/${storedName(name).split('/').map(encodeURIComponent).join('/')}`
  }

  /**
   * Lists all files recursively. `omitted` counts the files and folders that the gate cannot serve. Unless that is 0,
   * the list is incomplete.
   * @param {string} [prefix] of the names: a folder such as 2026/, or more, such as purchase/2026-03.
   */
  async list(prefix = '') {
    const startFolder = prefix.slice(0, prefix.lastIndexOf('/') + 1)
    const namePrefix = storedName(prefix.slice(startFolder.length))

    /** @type {Item[]} */
    const files = []
    const folders = [startFolder]
    let omitted = 0

    // The loop also visits the subfolders that it appends.
    for (const folder of folders) {
      const route = `${folder ? this.#route(folder.slice(0, -1)) : this.#path}/`
      const query = namePrefix && folder === startFolder ? `?${new URLSearchParams({ prefix: namePrefix })}` : ''
      for (const page of await this.#session.pages(route + query, 'items')) {
        omitted += Number(page.omitted) || 0
        for (const entry of page.items) {
          const { name } = entry
          if (!isEntryName(name)) throw this.#session.gate.wrong(`lists ${quote(name)}, which is no name of a file`)

          const fullName = folder + shownName(name)
          if (name.endsWith('/')) folders.push(fullName)
          else files.push(toItem(fullName, entry))
        }
      }
    }
    return { files, omitted }
  }

  /**
   * Downloads a file, and resumes if the connection breaks. With `most`, it gets only so many bytes. A damaged file is
   * refused with the reason damaged, and its name in `file`. `version` is for `ifMatch` of put and delete.
   * @param {string} name
   * @param {{most?: number}} [options]
   */
  async get(name, { most } = {}) {
    const route = this.#route(name)
    try {
      const { headers, body } = most
        ? await this.#session.send(route, {
            headers: { range: `bytes=0-${most - 1}` },
            most: Infinity,
            first: most, // a server may ignore the range
            form: forms.file,
          })
        : await download(this.#session, route)
      if (!most || body.size <= most) await checkDigest(name, headers, body)
      const version = headers.get('etag')?.replace(/^W\//, '') // Apache calls an ETag weak for a second after a write
      return { content: body.slice(0, most, headers.get('content-type') ?? ''), etag: strongTag(headers), version }
    } catch (error) {
      if (error instanceof Refusal && error.reason === 'damaged') Object.assign(error, { file: name })
      throw error
    }
  }

  /**
   * A deleted version of a file, also of a deleted place. It is checked as in get.
   * @param {{id: string, name?: string}} deleted
   */
  async getDeleted({ id, name = '' }) {
    const { headers, body } = await download(this.#session, `dcann/deleted/${encodeURIComponent(id)}`)
    await checkDigest(name, headers, body)
    const time = Date.parse(headers.get('dcann-modified') ?? headers.get('last-modified') ?? '')
    return {
      content: body.slice(0, undefined, headers.get('content-type') ?? ''),
      modified: time ? new Date(time) : undefined,
    }
  }

  /**
   * A file's ETag, if that changes with its content.
   * @param {string} name
   */
  async etag(name) {
    const { headers } = await this.#session.send(this.#route(name), { method: 'HEAD', form: forms.file })
    return strongTag(headers)
  }

  /**
   * Stores a file atomically. The reason local-file says that content has changed on disk or cannot be read.
   * @param {string} name
   * @param {Blob} content
   * @param {object} [options]
   * @param {boolean} [options.isNew] refuse with the reason precondition if the file exists
   * @param {string} [options.ifMatch] refuse with the reason precondition if the file has another version
   * @param {boolean} [options.exact] do not replace a file whose name differs only in Unicode normalisation
   * @param {Date} [options.modified] the file's time in listings, at a gate with the feature times
   */
  async put(name, content, options = {}) {
    try {
      await this.#put(name, content, options)
    } catch (error) {
      // fetch reports an unreadable body as a network error.
      if (!(error instanceof Refusal) || error.reason === 'unreachable') await ensureReadable(name, content)
      throw error
    }
  }

  /**
   * @param {string} name
   * @param {Blob} content
   * @param {Parameters<Files['put']>[2]} options
   */
  async #put(name, content, { isNew = false, ifMatch, exact = false, modified } = {}) {
    /** @type {Record<string, string>} */
    const headers = { 'content-type': content.type || 'application/octet-stream' }
    if (content.size <= hashedAtOnce) headers['repr-digest'] = `sha-256=:${await digestText(content)}:`
    if (isNew) headers['if-none-match'] = '*'
    if (ifMatch) headers['if-match'] = ifMatch
    if (!exact) headers['dcann-spelling'] = 'any'
    if (modified) headers['dcann-modified'] = modified.toISOString()

    const isDone = () => this.#hasContent(name, content, exact)
    await this.#session.act(this.#route(name), { method: 'PUT', headers, body: content }, isDone)
  }

  /**
   * @param {string} name
   * @param {Blob} content
   * @param {boolean} exact as for put
   */
  async #hasContent(name, content, exact) {
    const file = await this.#find(name, exact)
    if (file?.size !== content.size) return false

    let digest = file.sha256
    if (!digest) {
      const stored = await this.get(file.name)
      digest = toHex(await sha256Of(stored.content))
    }
    return digest === toHex(await sha256Of(content))
  }

  /**
   * The file that a write to this name would replace.
   * @param {string} name
   * @param {boolean} exact as for put
   */
  async #find(name, exact) {
    const prefix = name.replace(/.?[^ -~].*/su, '') // the start that all its Unicode normalisations share
    const { files } = await this.list(prefix).catch((error) => {
      if (error.reason !== 'not-found') throw error
      return { files: [] }
    })

    const match = files.find((file) => file.name === name)
    if (match || exact) return match
    return files.find((file) => file.name.normalize() === name.normalize())
  }

  /**
   * Adds a file under a grant. The gate chooses its name. A grant with shapes needs the shape and month of the records.
   * @param {Blob} content
   * @param {{shape: string, month: string}} [records]
   * @returns {Promise<{name: string, receipt: string}>}
   */
  append(content, records) {
    const query = records ? `?${new URLSearchParams({ shape: records.shape, month: records.month })}` : ''
    const headers = { 'content-type': content.type || 'application/octet-stream' }
    return this.#session.json(`${this.#path}/${query}`, { method: 'POST', headers, body: content }, 'receipt')
  }

  /**
   * @param {string} name
   * @param {{ifMatch?: string}} [options] as for put
   */
  async delete(name, { ifMatch } = {}) {
    /** @type {Record<string, string>} */
    const headers = { 'dcann-spelling': 'any' }
    if (ifMatch) headers['if-match'] = ifMatch

    const isDone = async () => !(await this.#find(name, false))
    await this.#session.act(this.#route(name), { method: 'DELETE', headers }, isDone)
  }
}

/**
 * A SHA-256 as Repr-Digest has it (RFC 9530).
 * @param {Blob} content
 */
const digestText = async (content) => btoa(String.fromCharCode(...(await sha256Of(content))))

/**
 * Throws unless a body has the digest in its answer. A part of a file passes.
 * @param {string} name
 * @param {Headers} headers
 * @param {Blob} body
 */
async function checkDigest(name, headers, body) {
  const digest = digestIn(headers)
  const range = headers.get('content-range')
  const isWhole = !range || range.endsWith(`/${body.size}`)
  if (digest === undefined || !isWhole) return

  if (digest !== (await digestText(body))) {
    throw new Refusal(
      'damaged',
      `the file ${quote(name)} is damaged: it does not have the digest with which it was stored`,
    )
  }
}

/**
 * Throws unless all of a Blob can be read. A File cannot be read after it has changed on disk.
 * @param {string} name
 * @param {Blob} content
 */
async function ensureReadable(name, content) {
  const step = 4 << 20
  try {
    if (content.size === 0) await content.arrayBuffer() // a deleted file has no size
    for (let at = 0; at < content.size; at += step) await content.slice(at, at + step).arrayBuffer()
  } catch {
    throw new Refusal('local-file', `the local file for ${quote(name)} has changed or cannot be read: open it again`)
  }
}
