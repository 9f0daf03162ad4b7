// What grants allow, as lines and rows.
import { frequencyOf, isOpen } from '../../../../registry/client/js/index.js'
import { describeGrants } from '../model/permissions.js'
import { h } from './dom.js'
import { badge, row } from './parts.js'
import { t } from './text.js'
import { days, expiryText, joinWithDots, purposeName, rewardText, sharedIn, statusBadge } from './words.js'

/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Child, Children } from './dom.js' */

const maxLines = 6

/**
 * What a grant allows, such as "May read: Purchases". For one that has ended, it says what that allowed.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 */
export function scopeText(session, { content, ended, shown: identityLinks }) {
  const verb = ended ? 'could' : 'may'

  // The sorted actions form the key of a text, such as "may.append+read".
  const actions = content.actions
    .filter((action) => action !== 'subscribe')
    .toSorted()
    .join('+')
  const parts = []
  if (actions) parts.push(t(`${verb}.${actions}`, { what: sharedIn(session, { content }) }))
  if (content.actions.includes('subscribe')) parts.push(t(`${verb}.subscribe`))
  if (identityLinks) {
    // Without record types (shapes) and folders (paths), sharedIn names only the identity links.
    const linksOnly = { content: { ...content, shapes: undefined, paths: [] }, shown: identityLinks }
    parts.push(t(`${verb}.see`, { what: sharedIn(session, linksOnly) }))
  }

  return joinWithDots(...parts)
}

/**
 * A grant's terms in one line, which tells it from others of the same company.
 * @param {Session} session
 * @param {VerifiedGrant} grant
 */
export function termsInBrief(session, grant) {
  const { content } = grant
  const limit = frequencyOf(content.frequency)
  return joinWithDots(
    scopeText(session, grant),
    content.purpose && purposeName(content.purpose),
    limit && t('terms.often.limit', { count: limit.times, days: days(limit.days) }),
    content.consideration && t('grant.paid', { reward: rewardText(content) }),
  )
}

/**
 * The state of a grant, what it pays, and its end.
 * @param {VerifiedGrant} grant
 */
export function grantBadges(grant) {
  return h(
    'span',
    { class: 'marks' },
    statusBadge(grant),
    grant.content.consideration && badge(t('grant.paid', { reward: rewardText(grant.content) }), 'info'),
    expiryText(grant),
  )
}

/**
 * Of grants that would be displayed alike, keeps the one that expires last.
 * @param {VerifiedGrant[]} grants
 */
function distinct(grants) {
  const groups = Map.groupBy(grants, ({ status, shown: identityLinks = [], content }) => {
    const { aud, paths, actions, shapes, since, consideration } = content
    return JSON.stringify([
      status,
      aud,
      paths,
      actions,
      shapes,
      since,
      consideration,
      identityLinks.map(({ kind }) => kind),
    ])
  })
  return [...groups.values()].map((group) => group.reduce((a, b) => (b.content.exp > a.content.exp ? b : a)))
}

/**
 * What some grants allow, without repetitions.
 * @param {Session} session
 * @param {VerifiedGrant[]} grants
 */
export const scopeTexts = (session, grants) => [...new Set(distinct(grants).map((grant) => scopeText(session, grant)))]

/**
 * Lists what the grants of one company allow.
 * @param {Session} session
 * @param {VerifiedGrant[]} grants
 */
export async function grantSummary(session, grants) {
  const all = distinct(grants)
  const visible = await describeGrants(session, all.slice(0, maxLines))
  const lines = visible.map((grant) =>
    h('div', null, h('div', { class: 'clamp' }, scopeText(session, grant)), grantBadges(grant)),
  )
  if (all.length > maxLines) lines.push(h('div', null, t('company.more', { count: all.length - maxLines })))
  return h('div', { class: 'allowed' }, lines)
}

/**
 * A row that leads somewhere, and may have a button too.
 * @param {{ grant: VerifiedGrant, title: string, href: string, end?: Child }} head
 * @param {Children} detail
 */
export function grantRow({ grant, title, href, end }, ...detail) {
  const icon = isOpen(grant.content) ? 'globe' : 'building'
  if (!end) return row({ icon, href, title, detail })

  // A button cannot be inside a link, so only the title is linked.
  const element = row({ icon, title: h('a', { href }, title), detail, end })
  element.classList.add('grant')
  return element
}
