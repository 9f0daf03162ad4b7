// Lists and reads files and records under a grant.
import { createHash } from 'node:crypto'
import { forms } from '../answer.js'
import { digestIn } from '../download.js'
import { isEntryName, isFileName, shownName, storedName, toItem } from '../files.js'
import { matches, quote } from '../form.js'
import { isMonth, parseName } from '../shapes.js'
import { readSignature } from '../signed-records.js'
import { signalOf } from './abort.js'
import { check, checkOptions, DcannError, hasReason } from './errors.js'
import { readJSON } from './gate.js'
import { readAll } from './http.js'
import { shapeNamed } from './identity.js'
import { readRecords } from './records.js'
import { describe } from './session.js'

/**
 * @import { Signal } from './abort.js'
 * @import { CallOptions, Records, RecordsOptions, VaultFile } from './types.js'
 */

const defaultMaxBytes = 16 << 20

// These limit the time and memory that a gate's listing can take.
const maxPages = 10_000
const maxRecordFiles = 100_000
const isCursor = matches(/^.{1,2048}$/s)
const isShortText = matches(/^.{0,64}$/s)

/** Reads under one grant and its successors. Keep it for further reads, since it caches the access token. */
export class Access {
  #session

  /**
   * Get an Access from `Company.accept` or `Company.resume`.
   * @param {import('./session.js').Session} session
   */
  constructor(session) {
    this.#session = session
  }

  /** The verified grant, or its newest successor. */
  get grant() {
    return describe(this.#session.connection.grant)
  }

  /**
   * Lists all granted files, including those in subfolders. It fetches pages as you iterate.
   * @param {CallOptions} [options]
   * @returns {AsyncGenerator<VaultFile, void>}
   */
  async *files(options = {}) {
    const signal = signalOf(options)
    const { paths } = await this.#session.current(signal)
    for (const strand of paths.keys()) yield* this.#list(signal, strand, '')
  }

  /**
   * Reads a whole file, and checks its digest. The customer controls the content.
   * @param {VaultFile | string} file from `files`; a name is enough if the grant has one strand
   * @param {CallOptions & {maxBytes?: number}} [options] The default is 16 MiB. Use `stream` for large files.
   * @returns {Promise<Uint8Array>}
   */
  async read(file, options = {}) {
    const { maxBytes = defaultMaxBytes, signal } = checkOptions(options, 'maxBytes', 'signal')
    const { strand, name } = this.#locate(file)
    return this.#session.get(signal, strand, encodeName(name), (reply) =>
      readAll(contentOf(reply, name), maxBytes, name),
    )
  }

  /**
   * Reads a file of any size in chunks. The digest is checked after the last chunk, so discard them after an error.
   * @param {VaultFile | string} file as for `read`
   * @param {CallOptions} [options]
   * @returns {AsyncGenerator<Uint8Array, void>}
   */
  async *stream(file, options = {}) {
    const signal = signalOf(options)
    const { strand, name } = this.#locate(file)
    yield* await this.#session.get(signal, strand, encodeName(name), (reply) => contentOf(reply, name))
  }

  /**
   * Yields the valid records of a shape, oldest month first. A file that is damaged or larger than 16 MiB is left
   * out, and its error is thrown at the end. Sellers' signatures on records are not verified.
   * @template {keyof Records} Shape
   * @param {Shape} shape
   * @param {RecordsOptions} [options]
   * @returns {AsyncGenerator<Records[Shape], void>}
   */
  async *records(shape, options = {}) {
    const { from, to, onSkipped, signal } = checkOptions(options, 'from', 'to', 'onSkipped', 'signal')
    const signed = new Set() // a seller may repeat an append, so its records count once
    let currentMonth
    let leftOut

    for (const file of await this.#recordFiles(signal, shape, from, to)) {
      let content
      try {
        content = await this.read(file, { signal })
      } catch (error) {
        if (hasReason(error, 'not-found')) continue // deleted since the listing
        if (!hasReason(error, 'damaged', 'too-large')) throw error
        leftOut ??= error
        continue
      }

      const month = parseName(file.name)?.month
      if (month !== currentMonth) signed.clear()
      currentMonth = month

      const { records, bad } = readRecords(shape, content, month)
      if (bad > 0) onSkipped?.(file, bad)

      const signature = await readSignature(content, { passport: this.grant.passport, shape }).catch(() => undefined)
      for (const record of records) {
        if (signature) {
          const key = signature.content.iss + JSON.stringify(record)
          if (signed.has(key)) continue
          signed.add(key)
        }
        yield /** @type {Records[Shape]} */ (record)
      }
    }
    if (leftOut) throw leftOut
  }

  /**
   * @param {Signal} signal
   * @param {string} shape
   */
  async #recordFiles(signal, shape, from = '0000-01', to = '9999-12') {
    const isRange = isMonth(from) && isMonth(to) && from <= to
    check(isRange, 'invalid', 'from and to: expected months such as 2026-03, the earlier one first')
    const { class: needed, dated } = shapeNamed(shape)

    const { grant, paths } = await this.#session.current(signal)
    const { class: classes, shapes = [shape], since = '' } = grant.content
    const isCovered = classes.includes(needed) && shapes.includes(shape)
    check(isCovered, 'outside-grant', `the grant does not cover ${shape} records, which have the class ${needed}`)
    check(!dated || since <= to, 'outside-grant', `the grant covers only records from ${since} on`)

    const strands = [...paths.keys()].filter((path) => paths.get(path)?.includes(needed))
    check(strands.length > 0, 'strand-gone', `the grant currently covers no strand for ${shape} records`)

    const first = since > from ? since : from
    const files = []
    for (const strand of strands) {
      for await (const file of this.#list(signal, strand, `${shape}/`)) {
        const parts = parseName(file.name)
        if (!parts) continue
        if (!parts.month || (parts.month >= first && parts.month <= to)) files.push(file)
        check(files.length <= maxRecordFiles, 'too-large', `more than ${maxRecordFiles} files: read fewer months`)
      }
    }
    return files.sort((a, b) => (a.name < b.name ? -1 : Number(a.name > b.name)))
  }

  /**
   * @param {Signal} signal
   * @param {string} strand
   * @param {string} start a folder with its final slash, or ''
   * @returns {AsyncGenerator<VaultFile, void>}
   */
  async *#list(signal, strand, start) {
    // The loop also visits the pages that it appends.
    const pages = [{ folder: start, after: '' }]
    for (const { folder, after } of pages) {
      const { items, next } = await this.#page(signal, strand, folder, after)
      for (const item of items) {
        check(isEntryName(item?.name), 'wrong-gate', `the gate lists the invalid name ${quote(item?.name)}`)
        const name = folder + shownName(item.name)
        if (name.endsWith('/')) pages.push({ folder: name, after: '' })
        else yield { ...toItem(name, item), strand }
      }

      if (next) pages.push({ folder, after: next })
      check(pages.length <= maxPages, 'too-large', `the listing has more than ${maxPages} folders and pages`)
    }
  }

  /**
   * @param {Signal} signal
   * @param {string} strand
   * @param {string} folder
   * @param {string} after
   * @returns {Promise<{items: any[], next?: string}>}
   */
  async #page(signal, strand, folder, after) {
    const path = folder ? `${encodeName(folder.slice(0, -1))}/` : ''
    const route = `${path}?${new URLSearchParams({ after })}`
    try {
      const { items, next } = await this.#session.get(signal, strand, route, (reply) => readJSON(reply, 'items'))
      const advances = !next || (isCursor(next) && next !== after)
      const isValid = Array.isArray(items) && items.every(hasShortTimes)
      check(isValid && advances, 'wrong-gate', 'the gate returned an invalid listing')
      return { items, next }
    } catch (error) {
      if (folder && hasReason(error, 'not-found')) return { items: [] }
      throw error
    }
  }

  /** @param {VaultFile | string} file */
  #locate(file) {
    check(file, 'invalid', 'expected a file from files(), or its name')
    if (typeof file !== 'string') return file

    const { paths } = this.#session.connection.grant.content
    check(paths.length === 1, 'invalid', 'the grant has several strands: pass a file from files(), not a name')
    return { strand: paths[0], name: file }
  }
}

/** @param {any} item of a listing */
function hasShortTimes(item) {
  return isShortText(item?.modified ?? '') && isShortText(item?.stored ?? '')
}

/** @param {string} name */
function encodeName(name) {
  check(isFileName(name), 'invalid', `invalid file name ${quote(name)}: expected one such as 2026/march.json`)
  return storedName(name).split('/').map(encodeURIComponent).join('/')
}

/**
 * Yields a file's chunks, and then checks its digest.
 * @param {import('./http.js').Reply} reply
 * @param {string} name
 */
async function* contentOf({ status, headers, body, close }, name) {
  if (!headers.has('dcann-gate') && !forms.file({ status, headers, body: new Blob() })) {
    close()
    throw new DcannError('unreachable', `the response for ${name} is not from the vault's gate`)
  }

  const hash = createHash('sha256')
  for await (const chunk of body) {
    hash.update(chunk)
    yield chunk
  }

  const expected = digestIn(headers)
  check(!expected || expected === hash.digest('base64'), 'damaged', `${name} does not match its digest`)
}
