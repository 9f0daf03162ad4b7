// The statement of what each company owes the holder, with a download as CSV.
import { csvOf, statementOf, totalOf } from '../model/statement.js'
import { actions, button } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { missing, paged } from '../ui/lists.js'
import { alertBox, badge, card, download, empty, note, notice, page, paragraph, row, section, stack } from '../ui/parts.js'
import { date, t } from '../ui/text.js'
import { amounts, days, dotted, granteeName, reward } from '../ui/words.js'

/** @import { Line } from '../model/statement.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default function statement({ session, signal }) {
  const progress = h('p', { class: 'loading', role: 'status' }, t('loading'))
  const body = stack(progress)
async function load() {
const { lines, unreached } = await statementOf(session, signal, (count) => {
progress.textContent = t('looked.progress', { count })
})

const warnings = missing(unreached, 'permissions.unreached')
let content
if (lines.length > 0) content = await parts(lines, unreached.length > 0)
else if (unreached.length === 0) content = empty('sheet', paragraph(t('statement.none')))
replace(body, warnings, content)
}
load().catch((error) => replace(body, alertBox(explain(error))))
  return page({ title: t('statement.title'), lead: t('statement.lead'), back: '#/benefits' }, body)
}

/**
 * @param {Line[]} lines
 * @param {boolean} lacking whether the lines of a vault are missing
 */
async function parts(lines, lacking) {
  const total = totalOf(lines)
const byCompany = Map.groupBy(lines, (line) => line.content.grantee.id)
const figure = () => h('p', { class: 'figure' }, amounts({ ...total, partial: total.partial || lacking }))
  return [
    total.partial && notice('warning', t('statement.partial'), ' ', h('a', { href: '#/looked' }, t('tab.looked'))),
total.sums.size > 0 && card(h('div', null, note(t('owed')), figure()), note(t('owed.note'))),
await Promise.all([...byCompany.values()].map(companySection)),
    actions(button(t('looked.table'), () => download(`${t('statement.file')}.csv`, csvOf(lines)), { icon: 'download' })),
    note(t('statement.rules')),
  ]
}

/** @param {Line[]} lines of one company */
async function companySection(lines) {
const total = totalOf(lines)
const name = granteeName(/** @type {any} */ (lines[0]))
const title = dotted(name, total.sums.size > 0 && amounts(total))
return section(title, await paged(lines, (batch) => batch.map(lineRow)))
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
