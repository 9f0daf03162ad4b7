// Lists and searches the records of one type (shape). The holder can delete one record, or all from one source.
import { forgetImports } from '../model/import.js'
import { changeFile, deleteFile, eachFile, keepsDeleted, listFiles, readFile, strandsOf, without } from '../model/records.js'
import { Search } from '../model/search.js'
import { signerOf } from '../model/signers.js'
import { button, form, link } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h, replace } from '../ui/dom.js'
import { growing } from '../ui/lists.js'
import { badge, empty, field, list, note, notice, page, paragraph, row, section, select } from '../ui/parts.js'
import { describe, folderRows, monthName, recordRow, skipped, slowPart, sourceGroup, sourceName } from '../ui/records.js'
import { redraw } from '../ui/router.js'
import { t } from '../ui/text.js'

/** @import { RecordFile } from '../model/records.js' */
/** @import { Found } from '../model/search.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Say } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function records({ session, params: [shape], signal }) {
  const files = await listFiles(session, shape)
  const head = { title: t(`shapes.${shape}`), back: '#/data' }
  const folders = folderRows(strandsOf(session, shape))
  if (files.length === 0) {
    const start = link(t('data.import'), '#/import', { kind: 'primary', icon: 'upload' })
    return page(head, empty('file', paragraph(t('records.none')), start), folders)
  }

  const months = [...new Set(files.map((file) => file.month))].map((value) => ({ value, label: monthName(value) }))
  const month = select([{ value: '', label: t('records.allMonths') }, ...months])
  const query = h('input', { type: 'search', autocomplete: 'off' })
  const results = slowPart(signal)
function search() {
const selected = files.filter((file) => !month.value || file.month === month.value)
results.load((loadSignal, say) => found(session, selected, query.value, loadSignal, say))
}
  month.addEventListener('change', search)
query.addEventListener('input', () => {
if (query.value === '') search()
})
  search()

  const finder = form({ text: t('records.search'), kind: 'secondary' }, search,
    field({ label: t('records.month') }, month), field({ label: t('records.query') }, query))
  finder.className = 'finder'

  const chart = ['purchase', 'transaction'].includes(shape) ? 'spending' : 'plays'
  const sources = [...new Set(files.map((file) => sourceGroup(file.source)))].sort()
  return page(head,
    list(row({ icon: 'chart', href: `#/records/${shape}/chart`, title: t(`${chart}.${shape}`), detail: t(`${chart}.hint`) })),
    finder,
    results.element,
    section(t('records.sources'), list(
      sources.map((source) => sourceRow(session, shape, source, files)),
      row({ icon: 'upload', href: '#/import', title: t('data.import'), detail: t('data.import.hint') }))),
    folders)
}

/**
 * @param {Session} session
 * @param {RecordFile[]} files
 * @param {string} query
 * @param {AbortSignal} signal
 * @param {Say} say
 */
async function found(session, files, query, signal, say) {
  /** @type {Map<RecordFile, ReturnType<typeof signerOf>>} */
  const signers = new Map()
  const search = new Search(files, query, async (file) => {
    const read = await readFile(session, file)
    signers.set(file, signerOf(session, file.shape, read.content))
    return read
  })

/**
 * The signature badges of each file. They are removed when a deletion rewrites the file, which voids its signature.
 * @type {Map<RecordFile, HTMLElement[]>}
 */
  const badges = new Map()
  /** @param {Found} item */
const rowOf = async (item) => {
    const signer = await signers.get(item.file)
let mark
if (signer) {
mark = badge(t(`records.${signer.state}`, signer), signer.state === 'signed' ? 'good' : 'warning')
badges.set(item.file, [...(badges.get(item.file) ?? []), mark])
}
    return foundRow(session, item, mark, (file) => {
      signers.delete(file)
      for (const shown of badges.get(file) ?? []) shown.remove()
    })
  }
  const summary = h('div', { class: 'stack', role: 'status' })
/**
 * @param {number} from
 * @param {number} to
 */
async function loadRows(from, to) {
    /** @param {string} month */
const onMonth = (month) => say(t('records.reading', { month: monthName(month) }))
    await search.reach(to + 1, { signal, onMonth }).finally(() => say(''))
    const count = search.found.length
    const counted = t(`count.${files[0].shape}`, { count })
    replace(summary, count > 0 && note(search.complete ? counted : t('records.soFar', { counted })), skipped(search.bad))
    return Promise.all(search.found.slice(from, to).map(rowOf))
}
const rows = await growing(loadRows, (shown) => shown < search.found.length)
  return [summary, search.found.length > 0 ? rows : empty('file', paragraph(t('records.noMatch')))]
}

/**
 * @param {Session} session
 * @param {Found} item
 * @param {HTMLElement | undefined} mark
 * @param {(file: RecordFile) => void} rewritten
 */
function foundRow(session, { record, file, repeats = [] }, mark, rewritten) {
  const { title, detail } = describe(file.shape, record)
  const remove = async () => {
const signature = mark?.isConnected ? t('records.delete.signed') : undefined
    const confirmed = await agrees(session, [file, ...repeats], t('records.delete.title', { name: title }), signature)
if (!confirmed) return

    for (const holding of [...repeats, file]) {
      await changeFile(session, holding, (all) => without(all, record))
      rewritten(holding)
    }

    // The row stays, so that the holder keeps her place in the list.
    const gone = h('div', { class: 'row note', tabindex: -1 }, t('records.deleted', { name: title }))
    replace(element, gone)
    gone.focus()
  }
  const end = button('', remove, { kind: 'quiet', icon: 'trash', label: `${t('records.delete')}: ${title}, ${detail}` })
  const source = sourceName(file.source)
const showsSource = Boolean(mark) || source !== record.seller
const marks = showsSource ? h('span', { class: 'marks' }, source, mark) : undefined
  const element = recordRow(file.shape, record, { end, marks })
  return element
}

/**
 * @param {Session} session
 * @param {string} shape
 * @param {string} source
 * @param {RecordFile[]} all
 */
function sourceRow(session, shape, source, all) {
  /** @param {RecordFile[]} files */
const own = (files) => files.filter((file) => sourceGroup(file.source) === source)
  const months = [...new Set(own(all).map((file) => file.month))].map(monthName)
  const name = sourceName(source)
  /** @param {Say} say */
const remove = async (say) => {
    const files = own(await listFiles(session, shape))
    const title = t('records.deleteAll.title', { source: name, kind: t(`shapes.${shape}`) })
const signature = source === 'added-' ? t('records.deleteAll.signed') : undefined
const confirmed = await agrees(session, files, title, signature)
if (!confirmed) return

    await eachFile(files, (file) => deleteFile(session, file), { onProgress: (at, of) => say(t('file.progress', { at, of })) })
    await forgetImports(session, shape, source)
    toast(t('records.deleted', { name }))
    await redraw()
  }
  return row({
    title: name,
    detail: months.length > 1 ? `${months.at(-1)} – ${months[0]}` : months[0],
    end: button(t('records.deleteAll'), remove, { label: `${t('records.deleteAll')}: ${name}` }),
  })
}

/**
 * Asks before a deletion, and says what it does.
 * @param {Session} session
 * @param {RecordFile[]} files
 * @param {string} title
 * @param {string} [signature] what becomes of a company's signature
 */
async function agrees(session, files, title, signature) {
  const kept = await keepsDeleted(session, files)
  return confirm({ title, yes: t('records.delete'), danger: true, body: [
    kept ? paragraph(t('records.delete.kept')) : notice('warning', t('records.delete.final')),
    signature && paragraph(signature),
    note(t('records.delete.copies')),
  ] })
}
