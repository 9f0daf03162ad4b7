// What grants allow, as lines and rows.
import { isOpen } from '../../../../../registry/client/js/index.js'
import { describe } from '../model/permissions.js'
import { h } from './dom.js'
import { badge, row } from './parts.js'
import { t } from './text.js'
import { dotted, ending, reward, sharedIn, statusBadge } from './words.js'

/** @import { Permit } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Child, Children } from './dom.js' */

const mostLines = 6

/** "Read and add to: Purchases". @param {Session} session @param {Permit} grant */
export function allowed(session, { content, shown }) {
  const actions = content.actions.filter((action) => action !== 'subscribe').toSorted().join('+')
  return dotted(
    actions && t(`may.${actions}`, { what: sharedIn(session, { content }) }),
    content.actions.includes('subscribe') && t('may.subscribe'),
    shown && t('may.see', { what: sharedIn(session, { content: { ...content, shapes: undefined, paths: [] }, shown }) }))
}

/** The state of a grant, what it pays, and its end. @param {Permit} grant */
export const marksOf = (grant) => h('span', { class: 'marks' }, statusBadge(grant),
  grant.content.consideration && badge(t('grant.paid', { reward: reward(grant.content) }), 'info'), ending(grant))

/** Of grants that would read alike, the one that ends last. @param {Permit[]} grants */
const distinct = (grants) =>
  [...Map.groupBy(grants, ({ status, shown = [], content: c }) =>
    JSON.stringify([status, c.aud, c.paths, c.actions, c.shapes, c.since, c.consideration, shown.map((s) => s.kind)])).values()]
    .map((alike) => alike.reduce((a, b) => (b.content.exp > a.content.exp ? b : a)))

/** @param {Session} session @param {Permit[]} grants */
export const allowedIn = (session, grants) => [...new Set(distinct(grants).map((grant) => allowed(session, grant)))]

/** All that some grants of one company allow. @param {Session} session @param {Permit[]} grants */
export async function summary(session, grants) {
  const lines = distinct(grants)
  return h('div', { class: 'allowed' },
    (await describe(session, lines.slice(0, mostLines))).map((grant) =>
      h('div', null, h('div', { class: 'clamp' }, allowed(session, grant)), marksOf(grant))),
    lines.length > mostLines && h('div', null, t('company.more', { count: lines.length - mostLines })))
}

/**
 * A row that leads somewhere, and may have a button too.
 * @param {{ grant: Permit, title: string, href: string, end?: Child }} head
 * @param {Children} detail
 */
export function grantRow({ grant, title, href, end }, ...detail) {
  const icon = isOpen(grant.content) ? 'globe' : 'building'
  if (!end) return row({ icon, href, title, detail })
  const shown = row({ icon, title: h('a', { href }, title), detail, end })
  shown.classList.add('grant')
  return shown
}
