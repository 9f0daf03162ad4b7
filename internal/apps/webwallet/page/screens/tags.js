// Tags that her records suggest, those that she has, and the rules.
import { rules } from '../model/tag-rules.js'
import { confirmTag, removeTag, suggestTags, taggedWith } from '../model/tags.js'
import { actions, button, link } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h, replace } from '../ui/dom.js'
import { badge, empty, list, note, notice, page, row, section } from '../ui/parts.js'
import { slowPart } from '../ui/records.js'
import { locale, t } from '../ui/text.js'
import { folderName, listOf } from '../ui/words.js'

/** @import { Session } from '../model/session.js' */
/** @import { Rule } from '../model/tag-rules.js' */

/** @param {import('../ui/router.js').Context} context */
export default function tags({ session, signal }) {
  const [suggested, hers] = [slowPart(signal), h('div', { class: 'stack', tabindex: -1 })]
  /** @type {Awaited<ReturnType<typeof suggestTags>> | undefined} kept, so that a yes does not read her records again */
  let found
  const draw = () => {
    replace(hers, ownTags(session, (tag) => changed(t('tags.removed', { tag }), undefined)))
    return suggested.load(async (signal, say) => {
      found ??= await suggestTags(session, { signal, onProgress: (at, of) => say(t('file.progress', { at, of })) })
      const open = found.filter(({ rule }) => taggedWith(session, rule.tag).length === 0)
      if (open.length === 0) return empty('tag', h('p', null, t('tags.none')), link(t('data.import'), '#/import'))
      return list(open.map(({ rule, count }) => row({
        title: `#${rule.tag}`,
        detail: t(`tags.reason.${rule.tag}`, { count }),
        end: button(t('tags.confirm'), async () => {
          await confirmTag(session, rule)
          changed(t('tags.confirmed', { tag: rule.tag }), found)
        }, { label: `${t('tags.confirm')}: ${rule.tag}` }),
      })))
    })
  }
  /** @param {string} message @param {typeof found} still */
  function changed(message, still) {
    found = still
    toast(message)
    void draw()
    hers.focus()
  }
  void draw()
  return page({ title: t('tags.title'), lead: t('tags.lead'), back: '#/data' },
    notice('info', t('tags.seen')),
    section(t('tags.suggested'), suggested.element),
    section(t('tags.hers'), hers),
    h('details', null, h('summary', null, t('tags.rules')),
      h('div', { class: 'stack' }, note(t('tags.rules.note')), list(rules.map(ruleRow)))))
}

/** @param {Session} session @param {(tag: string) => void} removed */
function ownTags(session, removed) {
  const all = [...new Set(session.strands.flatMap((d) => d.strand.tags ?? []))].sort()
  if (all.length === 0) return note(t('tags.hers.none'))
  return [
    list(all.map((tag) => {
      const strands = taggedWith(session, tag)
      return row({
        title: `#${tag}`,
        detail: h('span', { class: 'marks' }, listOf(strands.map(({ id }) => folderName(id))),
          strands.some((strand) => strand.visibility === 'public') && badge(t('folder.public'), 'warning')),
        end: button(t('tags.remove'), async () => {
          await removeTag(session, tag)
          removed(tag)
        }, { label: `${t('tags.remove')}: ${tag}` }),
      })
    })),
    actions(link(t('wishes.offers'), '#/offers', { icon: 'tag' })),
  ]
}

/** @param {Rule} rule */
const ruleRow = ({ tag, shape, least, words }) => row({
  title: `#${tag}`,
  detail: t(`tags.rule.${shape}`, { count: least, words: new Intl.ListFormat(locale(), { type: 'disjunction' }).format(words) }),
})
