// Lists and searches the records of one type (shape). The holder can delete one record, or all from one source.
import { forgetImports } from '../model/import.js'
import {
  changeFile,
  deleteFile,
  eachFile,
  keepsDeleted,
  listFiles,
  readFile,
  strandsOf,
  without,
} from '../model/records.js'
import { Search } from '../model/search.js'
import { signerOf } from '../model/signers.js'
import { button, form, link } from '../ui/actions.js'
import { confirm, toast } from '../ui/dialog.js'
import { h, replace } from '../ui/dom.js'
import { lazyList } from '../ui/lists.js'
import { badge, emptyState, field, list, note, notice, page, paragraph, row, section, select } from '../ui/parts.js'
import {
  asyncRegion,
  folderSection,
  monthName,
  recordRow,
  recordSummary,
  skippedLinesNotice,
  sourceGroup,
  sourceName,
} from '../ui/records.js'
import { redraw } from '../ui/router.js'
import { t } from '../ui/text.js'

/** @import { RecordFile } from '../model/records.js' */
/** @import { Found } from '../model/search.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function recordsScreen({ session, params: [shape], signal }) {
  const files = await listFiles(session, shape)
  const head = { title: t(`shapes.${shape}`), back: '#/data' }
  const folders = folderSection(strandsOf(session, shape))
  if (files.length === 0) {
    const start = link(t('data.import'), '#/import', { kind: 'primary', icon: 'upload' })
    return page(head, emptyState('file', paragraph(t('records.none')), start), folders)
  }

  const months = [...new Set(files.map((file) => file.month))].map((value) => ({ value, label: monthName(value) }))
  const month = select([{ value: '', label: t('records.allMonths') }, ...months])
  const query = h('input', { type: 'search', autocomplete: 'off' })
  const results = asyncRegion(signal)

  function search() {
    const selected = files.filter((file) => !month.value || file.month === month.value)
    results.load((loadSignal, showProgress) => searchResults(session, selected, query.value, loadSignal, showProgress))
  }

  month.addEventListener('change', search)
  query.addEventListener('input', () => {
    if (query.value === '') search()
  })
  search()

  const searchForm = form(
    { text: t('records.search'), kind: 'secondary' },
    search,
    field({ label: t('records.month') }, month),
    field({ label: t('records.query') }, query),
  )
  searchForm.className = 'finder'

  const chart = ['purchase', 'transaction'].includes(shape) ? 'spending' : 'plays'
  const sources = [...new Set(files.map((file) => sourceGroup(file.source)))].sort()

  return page(
    head,
    list(
      row({
        icon: 'chart',
        href: `#/records/${shape}/chart`,
        title: t(`${chart}.${shape}`),
        detail: t(`${chart}.hint`),
      }),
    ),
    searchForm,
    results.element,
    section(
      t('records.sources'),
      list(
        sources.map((source) => sourceRow(session, shape, source, files)),
        row({ icon: 'upload', href: '#/import', title: t('data.import'), detail: t('data.import.hint') }),
      ),
    ),
    folders,
  )
}

/**
 * The list of matching records. Files are read only as far as the shown rows need.
 * @param {Session} session
 * @param {RecordFile[]} files
 * @param {string} query
 * @param {AbortSignal} signal
 * @param {ShowProgress} showProgress
 */
async function searchResults(session, files, query, signal, showProgress) {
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
    let signatureBadge
    if (signer) {
      signatureBadge = badge(t(`records.${signer.state}`, signer), signer.state === 'signed' ? 'good' : 'warning')
      badges.set(item.file, [...(badges.get(item.file) ?? []), signatureBadge])
    }

    return resultRow(session, item, signatureBadge, (file) => {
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
    const onMonth = (month) => showProgress(t('records.reading', { month: monthName(month) }))
    // Find one more than is shown, so that the list knows whether there are more.
    await search.reach(to + 1, { signal, onMonth }).finally(() => showProgress(''))
    const count = search.found.length
    const counted = t(`count.${files[0].shape}`, { count })
    replace(
      summary,
      count > 0 && note(search.complete ? counted : t('records.soFar', { counted })),
      skippedLinesNotice(search.bad),
    )
    return Promise.all(search.found.slice(from, to).map(rowOf))
  }

  const rows = await lazyList(loadRows, (shown) => shown < search.found.length)
  return [summary, search.found.length > 0 ? rows : emptyState('file', paragraph(t('records.noMatch')))]
}

/**
 * The row of a record, with a button that deletes it from its file and from all that repeat it.
 * @param {Session} session
 * @param {Found} item
 * @param {HTMLElement | undefined} signatureBadge
 * @param {(file: RecordFile) => void} onRewritten
 */
function resultRow(session, { record, file, repeats = [] }, signatureBadge, onRewritten) {
  const { title, detail } = recordSummary(file.shape, record)

  const remove = async () => {
    const signatureWarning = signatureBadge?.isConnected ? t('records.delete.signed') : undefined
    const confirmed = await confirmDeletion(
      session,
      [file, ...repeats],
      t('records.delete.title', { name: title }),
      signatureWarning,
    )
    if (!confirmed) return

    for (const containingFile of [...repeats, file]) {
      await changeFile(session, containingFile, (all) => without(all, record))
      onRewritten(containingFile)
    }

    // The row stays, so that the holder keeps her place in the list.
    const placeholder = h('div', { class: 'row note', tabindex: -1 }, t('records.deleted', { name: title }))
    replace(element, placeholder)
    placeholder.focus()
  }

  const end = button('', remove, { kind: 'quiet', icon: 'trash', label: `${t('records.delete')}: ${title}, ${detail}` })
  const source = sourceName(file.source)
  const showsSource = Boolean(signatureBadge) || source !== record.seller
  const marks = showsSource ? h('span', { class: 'marks' }, source, signatureBadge) : undefined
  const element = recordRow(file.shape, record, { end, marks })
  return element
}

/**
 * The row of a source, such as a bank, with a button that deletes all its records.
 * @param {Session} session
 * @param {string} shape
 * @param {string} source
 * @param {RecordFile[]} all
 */
function sourceRow(session, shape, source, all) {
  /** @param {RecordFile[]} files */
  const ofSource = (files) => files.filter((file) => sourceGroup(file.source) === source)
  const months = [...new Set(ofSource(all).map((file) => file.month))].map(monthName)
  const name = sourceName(source)

  /** @param {ShowProgress} showProgress */
  const remove = async (showProgress) => {
    const files = ofSource(await listFiles(session, shape))
    const title = t('records.deleteAll.title', { source: name, kind: t(`shapes.${shape}`) })
    // "added-" is the source of all records that companies have added.
    const signatureWarning = source === 'added-' ? t('records.deleteAll.signed') : undefined
    const confirmed = await confirmDeletion(session, files, title, signatureWarning)
    if (!confirmed) return

    await eachFile(files, (file) => deleteFile(session, file), {
      onProgress: (at, of) => showProgress(t('file.progress', { at, of })),
    })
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
 * @param {string} [signatureWarning] what becomes of a company's signature
 */
async function confirmDeletion(session, files, title, signatureWarning) {
  const hasTrash = await keepsDeleted(session, files)
  return confirm({
    title,
    yes: t('records.delete'),
    danger: true,
    body: [
      hasTrash ? paragraph(t('records.delete.kept')) : notice('warning', t('records.delete.final')),
      signatureWarning && paragraph(signatureWarning),
      note(t('records.delete.copies')),
    ],
  })
}
