// The statement of what each company owes the holder, with a download as CSV.
// A line of the statement stands for one grant that promises money or a discount. A total has a sum for each currency,
// and is `partial` if some accesses could not be counted.
import { csvOf, statementOf, totalOf } from '../model/statement.js'
import { actions, button } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { pagedList, unreachableNotices } from '../ui/lists.js'
import {
  alertBox,
  badge,
  card,
  download,
  emptyState,
  note,
  notice,
  page,
  paragraph,
  row,
  section,
  stack,
} from '../ui/parts.js'
import { date, t } from '../ui/text.js'
import { days, earningsText, granteeName, joinWithDots, rewardText } from '../ui/words.js'

/** @import { Line } from '../model/statement.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default function statementScreen({ session, signal }) {
  const progress = h('p', { class: 'loading', role: 'status' }, t('loading'))
  const body = stack(progress)

  async function load() {
    const { lines, unreached } = await statementOf(session, signal, (count) => {
      progress.textContent = t('looked.progress', { count })
    })

    const warnings = unreachableNotices(unreached, 'permissions.unreached')
    let content
    if (lines.length > 0) content = await statementView(lines, unreached.length > 0)
    else if (unreached.length === 0) content = emptyState('sheet', paragraph(t('statement.none')))
    replace(body, warnings, content)
  }

  load().catch((error) => replace(body, alertBox(explain(error))))
  return page({ title: t('statement.title'), lead: t('statement.lead'), back: '#/benefits' }, body)
}

/**
 * @param {Line[]} lines
 * @param {boolean} isIncomplete whether the lines of a vault are missing
 */
async function statementView(lines, isIncomplete) {
  const total = totalOf(lines)
  const byCompany = Map.groupBy(lines, (line) => line.content.grantee.id)
  const figure = () => h('p', { class: 'figure' }, earningsText({ ...total, partial: total.partial || isIncomplete }))

  return [
    total.partial && notice('warning', t('statement.partial'), ' ', h('a', { href: '#/looked' }, t('tab.looked'))),
    total.sums.size > 0 && card(h('div', null, note(t('owed')), figure()), note(t('owed.note'))),
    await Promise.all([...byCompany.values()].map(companySection)),
    actions(
      button(t('looked.table'), () => download(`${t('statement.file')}.csv`, csvOf(lines)), { icon: 'download' }),
    ),
    note(t('statement.rules')),
  ]
}

/** @param {Line[]} lines of one company */
async function companySection(lines) {
  const total = totalOf(lines)
  const name = granteeName(/** @type {any} */ (lines[0]))
  const title = joinWithDots(name, total.sums.size > 0 && earningsText(total))
  return section(title, await pagedList(lines, (batch) => batch.map(lineRow)))
}

/** @param {Line} line */
function lineRow(line) {
  const sum = totalOf([line])
  return row({
    href: `#/permissions/${line.name}`,
    title: rewardText(line.content),
    detail: [
      h('div', null, t('statement.span', { from: date(line.content.iat * 1000), until: date(line.until * 1000) })),
      joinWithDots(days(line.days), t('statement.accesses', { count: line.accesses })),
    ],
    end: sum.sums.size > 0 && badge(earningsText({ ...sum, partial: false }), line.complete ? 'good' : 'warning'),
  })
}
