// Tags, by which offers are matched: those that the holder's records suggest, those already set, and the rules behind
// the suggestions.
import { rules } from '../model/tag-rules.js'
import { confirmTag, removeTag, suggestTags, taggedWith } from '../model/tags.js'
import { actions, button, link } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h, replace } from '../ui/dom.js'
import { badge, collapsible, empty, list, note, notice, page, paragraph, row, section, stack } from '../ui/parts.js'
import { slowPart } from '../ui/records.js'
import { locale, t } from '../ui/text.js'
import { folderName, listOf } from '../ui/words.js'

/** @import { Session } from '../model/session.js' */
/** @import { Rule } from '../model/tag-rules.js' */
/** @import { Say } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default function tags({ session, signal }) {
  const suggested = slowPart(signal)
const hers = h('div', { class: 'stack', tabindex: -1 })
/**
 * Cached, so that confirming a tag does not read the records again.
 * @type {Awaited<ReturnType<typeof suggestTags>> | undefined}
 */
let found
/**
 * @param {AbortSignal} signal
 * @param {Say} say
 */
async function loadSuggestions(signal, say) {
      found ??= await suggestTags(session, { signal, onProgress: (at, of) => say(t('file.progress', { at, of })) })
      const open = found.filter(({ rule }) => taggedWith(session, rule.tag).length === 0)
      if (open.length === 0) return empty('tag', paragraph(t('tags.none')), link(t('data.import'), '#/import'))
return list(open.map(({ rule, count }) => suggestionRow(rule, count, () => accept(rule))))
}
/** @param {Rule} rule */
async function accept(rule) {
          await confirmTag(session, rule)
announce(t('tags.confirmed', { tag: rule.tag }))
}
/** @param {string} tag */
function onTagRemoved(tag) {
found = undefined
announce(t('tags.removed', { tag }))
}
/** @param {string} message */
function announce(message) {
toast(message)
draw()
hers.focus()
}
function draw() {
replace(hers, ownTags(session, onTagRemoved))
suggested.load(loadSuggestions)
}
draw()
  return page({ title: t('tags.title'), lead: t('tags.lead'), back: '#/data' },
    notice('info', t('tags.seen')),
    section(t('tags.suggested'), suggested.element),
    section(t('tags.hers'), hers),
    collapsible(t('tags.rules'),
      stack(note(t('tags.rules.note')), list(rules.map(ruleRow)))))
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
end: button(t('tags.confirm'), onAccept, { label: `${t('tags.confirm')}: ${rule.tag}` }) })
}

/**
 * @param {Session} session
 * @param {(tag: string) => void} removed
 */
function ownTags(session, removed) {
  const all = [...new Set(session.strands.flatMap(({ strand }) => strand.tags ?? []))].sort()
  if (all.length === 0) return note(t('tags.hers.none'))
const rows = all.map((tag) => tagRow(session, tag, removed))
return [list(rows),
    actions(link(t('wishes.offers'), '#/offers', { icon: 'tag' })),
  ]
}

/**
 * @param {Session} session
 * @param {string} tag
 * @param {(tag: string) => void} removed
 */
function tagRow(session, tag, removed) {
async function remove() {
          await removeTag(session, tag)
          removed(tag)
}
      const strands = taggedWith(session, tag)
      return row({
        title: `#${tag}`,
        detail: h('span', { class: 'marks' }, listOf(strands.map(({ id }) => folderName(id))),
          strands.some((strand) => strand.visibility === 'public') && badge(t('folder.public'), 'warning')),
end: button(t('tags.remove'), remove, { label: `${t('tags.remove')}: ${tag}` }) })
}

/** @param {Rule} rule */
function ruleRow({ tag, shape, least, words }) {
  return row({
  title: `#${tag}`,
  detail: t(`tags.rule.${shape}`, { count: least, words: new Intl.ListFormat(locale(), { type: 'disjunction' }).format(words) }),
})
}
