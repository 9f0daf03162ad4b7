// What each company owes her, as a page and as a table to save.
import { csvOf, statementOf, totalOf } from '../model/statement.js'
import { actions, button } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { missing, paged } from '../ui/lists.js'
import { badge, card, download, empty, note, notice, page, row, section } from '../ui/parts.js'
import { date, t } from '../ui/text.js'
import { amounts, days, dotted, granteeName, reward } from '../ui/words.js'

/** @import { Line } from '../model/statement.js' */

/** @param {import('../ui/router.js').Context} context */
export default function statement({ session, signal }) {
  const progress = h('p', { class: 'loading', role: 'status' }, t('loading'))
  const body = h('div', { class: 'stack' }, progress)
  statementOf(session, signal, (count) => (progress.textContent = t('looked.progress', { count })))
    .then(async ({ lines, unreached }) => replace(body, missing(unreached, 'permissions.unreached'),
      lines.length > 0 ? await parts(lines, unreached.length > 0) : !unreached[0] && empty('sheet', h('p', null, t('statement.none')))))
    .catch((error) => replace(body, h('div', { role: 'alert' }, notice('danger', explain(error)))))
  return page({ title: t('statement.title'), lead: t('statement.lead'), back: '#/benefits' }, body)
}

/** @param {Line[]} lines @param {boolean} lacking whether the lines of a vault are missing */
async function parts(lines, lacking) {
  const total = totalOf(lines)
  /** @type {Map<string, Line[]>} */
  const companies = new Map()
  for (const line of lines) companies.set(line.content.grantee.id, [...(companies.get(line.content.grantee.id) ?? []), line])
  return [
    total.partial && notice('warning', t('statement.partial'), ' ', h('a', { href: '#/looked' }, t('tab.looked'))),
    total.sums.size > 0 && card(
      h('div', null, note(t('owed')), h('p', { class: 'figure' }, amounts({ ...total, partial: total.partial || lacking }))),
      note(t('owed.note'))),
    await Promise.all([...companies.values()].map(async (own) => {
      const sum = totalOf(own)
      const name = granteeName(/** @type {any} */ (own[0]))
      return section(dotted(name, sum.sums.size > 0 && amounts(sum)), await paged(own, (some) => some.map(lineRow)))
    })),
    actions(button(t('looked.table'), () => download(`${t('statement.file')}.csv`, csvOf(lines)), { icon: 'download' })),
    note(t('statement.rules')),
  ]
}

/** @param {Line} line */
function lineRow(line) {
  const sum = totalOf([line])
  return row({
    href: `#/permissions/${line.name}`,
    title: reward(line.content),
    detail: [h('div', null, t('statement.span', { from: date(line.content.iat * 1000), until: date(line.until * 1000) })),
      dotted(days(line.days), t('statement.accesses', { count: line.accesses }))],
    end: sum.sums.size > 0 && badge(amounts({ ...sum, partial: false }), line.complete ? 'good' : 'warning'),
  })
}
