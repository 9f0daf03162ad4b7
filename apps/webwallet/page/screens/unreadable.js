// The part of a screen that lists the grants which this wallet cannot read.
import { nameOf } from '../model/parties.js'
import { isUnanswered, Problem } from '../model/problem.js'
import { revokeByName } from '../model/unreadable.js'
import { actions, button } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { pagedList } from '../ui/lists.js'
import { notice, row, section } from '../ui/parts.js'
import { redraw } from '../ui/router.js'
import { t } from '../ui/text.js'
import { companyName } from '../ui/words.js'
import { confirmRevocation } from './revoke-dialog.js'

/** @import { Session } from '../model/session.js' */
/** @import { Unreadable } from '../model/unreadable.js' */

/**
 * @param {Session} session
 * @param {Unreadable[]} grants
 */
export async function unreadableSection(session, grants) {
  if (grants.length === 0) return undefined
  const sorted = grants.toSorted((a, b) => b.iat - a.iat || a.name.localeCompare(b.name))
  return section(
    t('unreadable.title', { count: grants.length }),
    notice('warning', t('unreadable.why', { count: grants.length })),
    await pagedList(sorted, (batch) => Promise.all(batch.map((grant) => unreadableRow(session, grant)))),
  )
}

/**
 * @param {Session} session
 * @param {Unreadable} grant
 */
async function unreadableRow(session, grant) {
  // The company's id is absent if it could not be read either, and "anyone" for a grant to the public.
  const { company: id, provider, name } = grant
  let company = t('unreadable.nobody')
  if (id) {
    const registeredName = id === 'anyone' ? id : await nameOf(session, id)
    company = companyName(id, registeredName)
  }

  const revoke = async () => {
    const confirmed = await confirmRevocation(company, t('grant.revoke'))
    if (!confirmed) return

    try {
      await revokeByName(session, grant)
    } catch (error) {
      throw isUnanswered(error) ? new Problem('error.grant.silent') : error
    }

    await redraw()
    toast(t('grant.revoked', { company }))
  }

  return row({
    title: company,
    detail: h(
      'div',
      { class: 'allowed' },
      h('div', null, await nameOf(session, provider), h('p', { class: 'code' }, name)),
      actions(button(t('grant.revoke'), revoke, { label: `${t('grant.revoke')}: ${company}, …${name.slice(-6)}` })),
    ),
  })
}
