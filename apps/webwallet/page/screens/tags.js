// Tags, by which offers are matched: those that the holder's records suggest, those already set, and the rules behind
// the suggestions.
import { rules } from '../model/tag-rules.js'
import { confirmTag, removeTag, suggestTags, taggedWith } from '../model/tags.js'
import { actions, button, link } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h, replace } from '../ui/dom.js'
import {
  badge,
  collapsible,
  emptyState,
  list,
  note,
  notice,
  page,
  paragraph,
  row,
  section,
  stack,
} from '../ui/parts.js'
import { asyncRegion } from '../ui/records.js'
import { locale, t } from '../ui/text.js'
import { folderName, listOf } from '../ui/words.js'

/** @import { Session } from '../model/session.js' */
/** @import { Rule } from '../model/tag-rules.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default function tagsScreen({ session, signal }) {
  const suggestionRegion = asyncRegion(signal)
  const ownRegion = h('div', { class: 'stack', tabindex: -1 })
  /**
   * Cached, so that confirming a tag does not read the records again.
   * @type {Awaited<ReturnType<typeof suggestTags>> | undefined}
   */
  let suggestions

  /**
   * @param {AbortSignal} signal
   * @param {ShowProgress} showProgress
   */
  async function loadSuggestions(signal, showProgress) {
    suggestions ??= await suggestTags(session, {
      signal,
      onProgress: (at, of) => showProgress(t('file.progress', { at, of })),
    })
    const unused = suggestions.filter(({ rule }) => taggedWith(session, rule.tag).length === 0)
    if (unused.length === 0) return emptyState('tag', paragraph(t('tags.none')), link(t('data.import'), '#/import'))
    return list(unused.map(({ rule, count }) => suggestionRow(rule, count, () => accept(rule))))
  }

  /** @param {Rule} rule */
  async function accept(rule) {
    await confirmTag(session, rule)
    announce(t('tags.confirmed', { tag: rule.tag }))
  }

  /** @param {string} tag */
  function onTagRemoved(tag) {
    suggestions = undefined
    announce(t('tags.removed', { tag }))
  }

  /** @param {string} message */
  function announce(message) {
    toast(message)
    draw()
    ownRegion.focus()
  }

  function draw() {
    replace(ownRegion, ownTags(session, onTagRemoved))
    suggestionRegion.load(loadSuggestions)
  }

  draw()

  return page(
    { title: t('tags.title'), lead: t('tags.lead'), back: '#/data' },
    notice('info', t('tags.seen')),
    section(t('tags.suggested'), suggestionRegion.element),
    section(t('tags.hers'), ownRegion),
    collapsible(t('tags.rules'), stack(note(t('tags.rules.note')), list(rules.map(ruleRow)))),
  )
}

/**
 * @param {Rule} rule
 * @param {number} count of matching records
 * @param {() => unknown} onAccept
 */
function suggestionRow(rule, count, onAccept) {
  return row({
    title: `#${rule.tag}`,
    detail: t(`tags.reason.${rule.tag}`, { count }),
    end: button(t('tags.confirm'), onAccept, { label: `${t('tags.confirm')}: ${rule.tag}` }),
  })
}

/**
 * @param {Session} session
 * @param {(tag: string) => void} onRemoved
 */
function ownTags(session, onRemoved) {
  const all = [...new Set(session.strands.flatMap(({ strand }) => strand.tags ?? []))].sort()
  if (all.length === 0) return note(t('tags.hers.none'))
  const rows = all.map((tag) => tagRow(session, tag, onRemoved))
  return [list(rows), actions(link(t('wishes.offers'), '#/offers', { icon: 'tag' }))]
}

/**
 * @param {Session} session
 * @param {string} tag
 * @param {(tag: string) => void} onRemoved
 */
function tagRow(session, tag, onRemoved) {
  async function remove() {
    await removeTag(session, tag)
    onRemoved(tag)
  }

  const strands = taggedWith(session, tag)
  return row({
    title: `#${tag}`,
    detail: h(
      'span',
      { class: 'marks' },
      listOf(strands.map(({ id }) => folderName(id))),
      strands.some((strand) => strand.visibility === 'public') && badge(t('folder.public'), 'warning'),
    ),
    end: button(t('tags.remove'), remove, { label: `${t('tags.remove')}: ${tag}` }),
  })
}

/** @param {Rule} rule */
function ruleRow({ tag, shape, least: minCount, words }) {
  return row({
    title: `#${tag}`,
    detail: t(`tags.rule.${shape}`, {
      count: minCount,
      words: new Intl.ListFormat(locale(), { type: 'disjunction' }).format(words),
    }),
  })
}
