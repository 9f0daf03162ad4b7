// One permission: what it allows, how it stands, and what she can do with it.
import { Listing } from '../model/listing.js'
import { listLinks, presentLinks } from '../model/links.js'
import { nameOf } from '../model/parties.js'
import { confirmGrant, day, describe, firstLife, renew } from '../model/permissions.js'
import { Problem } from '../model/problem.js'
import { actions, button, link } from '../ui/actions.js'
import { claimFacts } from '../ui/claims.js'
import { confirm, toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { card, facts, notice, page, section } from '../ui/parts.js'
import { go, redraw } from '../ui/router.js'
import { terms } from '../ui/terms.js'
import { date, dateTime, t } from '../ui/text.js'
import { days, ending, folderAt, granteeName, linkName, listOf, statusBadge } from '../ui/words.js'
import { stop } from './company.js'
import { owedCard } from './owed-card.js'
import { unreadableSection } from './unreadable.js'

/** @import { Permit } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */

/** @param {import('../ui/router.js').Context} context */
export default async function permission({ session, host, params: [name], signal }) {
  const [listing, { classes }] = await Promise.all([Listing.open(session), host.file('vocabulary.json')])
  const grant = (await listing.named([name])).find((g) => g.name === name)
  const unreadable = await unreadableSection(session, listing.unreadable)
  if (!grant && unreadable) return page({ title: t('tab.permissions'), back: '#/permissions' }, unreadable)
  if (!grant) throw listing.unreached[0]?.error ?? new Problem('error.grant.missing')
  const { content } = grant
  const [vault] = await Promise.all([nameOf(session, content.aud), describe(session, [grant])])
  const { status, ended, successors: [next] } = grant
  const company = granteeName(grant)
  const line = [grant]
  for (let g = grant.replaced; g; g = g.replaced) line.push(g)
  return page({ title: company, back: '#/permissions' },
    h('div', { class: 'marks' }, statusBadge(grant), ending(grant)),
    status !== 'live' && notice(ended ? 'info' : 'warning', t(`why.${status}`, { company, vault })),
    actions(
      !ended && button(t('grant.revoke.long'), () => stop(session, grant), { kind: 'danger' }),
      status === 'paused' && button(t('grant.confirm'), async () => {
        await session.askPasskey()
        await confirmGrant(session, grant)
        toast(t('grant.confirmed'))
        await redraw()
      }),
      ['live', 'expired', 'key-gone'].includes(status) && !next && button(t('grant.renew'), () => prolong(session, grant)),
      next && link(t('grant.next'), `#/permissions/${next.name}`)),
    unreadable,
    card(facts([
      [t('grant.folders'), listOf(content.paths.map((path) => folderAt(session, content.aud, path)))],
      [t('grant.part'), !content.shapes && content.paths.length > 0 && content.actions.includes('read') && t('grant.part.all')],
      [t('grant.vault'), vault],
      [t('grant.given'), dateTime(line[line.length - 1].content.iat * 1000)],
    ])),
    await Promise.all((grant.shown ?? []).map(async (shown) => section(linkName(shown.kind),
      !ended && shown.content.exp <= session.now() &&
        notice('warning', t('grant.link.ended'), ' ', h('a', { href: '#/identities' }, t('links.title'))),
      card(claimFacts(shown, await nameOf(session, shown.content.iss)))))),
    owedCard(session, line, signal),
    terms(content, { company, classes, howLong: t('grant.until', { date: date(content.exp * 1000) }) }))
}

/** @param {Session} session @param {Permit} grant */
async function prolong(session, grant) {
  const links = grant.shown && presentLinks(grant, await listLinks(session))
  if (grant.shown && !links) throw new Problem('error.grant.link')
  const life = firstLife(grant)
  const body = t('grant.renew.body',
    { company: granteeName(grant), days: days(life / day), date: date((session.now() + life) * 1000) })
  if (!(await confirm({ title: t('grant.renew.title'), body, yes: t('grant.renew') }))) return
  const next = await renew(session, grant, await session.grantSigner(), links)
  toast(t('grant.renewed'))
  await go(`#/permissions/${next.name}`, { replace: true })
}
