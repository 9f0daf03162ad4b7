// After a device was removed from the passport, its grants stop working. Here the holder reissues or revokes each.
// After a reopening, it also lists the companies whose grants have ended.
import { isOpen } from '../../../../registry/client/js/index.js'
import { wasJustReopened } from '../model/history.js'
import { canBeKept } from '../model/move-grants.js'
import { listGrants, replaceGrant, revokeAll } from '../model/permissions.js'
import { actions, button, form } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { termsInBrief } from '../ui/grants.js'
import { pagedList } from '../ui/lists.js'
import { choices, note, notice, page, row, section } from '../ui/parts.js'
import { proceed } from '../ui/router.js'
import { t } from '../ui/text.js'
import { granteeName, listOf, reviewed } from '../ui/words.js'
import { restoreOffer } from './restore-offer.js'
import { confirmRevocation } from './revoke-dialog.js'
import { sheetWarnings } from './sheet-warnings.js'

/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** The most companies that the confirmation names in its title. */
const maxNamed = 3

/**
 * The grants whose signing key is gone, the holder's other grants too (`all`), and whether all vaults have answered.
 * @param {Session} session
 */
async function orphanedGrants(session) {
  const { grants, unreached } = await listGrants(session) // signing in at a vault also locks a thief out of it
  const orphaned = grants.filter((grant) => grant.status === 'key-gone')
  return { grants: orphaned, all: grants, complete: unreached.length === 0 }
}

/**
 * Lists the companies whose grants were revoked before their expiry, and that have no other. A closing revokes all
 * grants, and they stay revoked, because a company then deletes its copies.
 * @param {Session} session
 * @param {VerifiedGrant[]} grants
 */
async function stoppedCompanies(session, grants) {
  const endOf = (/** @type {VerifiedGrant} */ grant) => grant.end?.iat ?? 0
  const byCompany = Map.groupBy(grants, ({ content }) => content.grantee.id)
  const lastRevoked = [...byCompany.values()]
    .filter((own) => own.every(({ ended }) => ended))
    .map((own) => own.filter(({ status, content }) => status === 'revoked' && content.exp > session.now()))
    .flatMap((revoked) => revoked.sort((a, b) => endOf(b) - endOf(a)).slice(0, 1))
    .filter(({ content }) => !isOpen(content))
  if (lastRevoked.length === 0) return undefined

  /** @param {VerifiedGrant} grant */
  const companyRow = (grant) =>
    row({
      icon: 'building',
      title: granteeName(grant),
      detail: t('review.stopped.at', { time: new Date(endOf(grant) * 1000) }),
    })

  lastRevoked.sort((a, b) => endOf(b) - endOf(a))
  const rows = await pagedList(lastRevoked, (batch) => batch.map(companyRow))
  return section(t('review.stopped'), note(t('review.stopped.note')), rows)
}

/** @param {Context} context */
export default async function reviewScreen({ session }) {
  const { grants, all, complete } = await orphanedGrants(session)
  const offer = await restoreOffer(session)
  const stopped = wasJustReopened(session.passport) && (await stoppedCompanies(session, all))
  const hints = [
    stopped,
    !complete && notice('warning', t('review.unreached')),
    notice('info', t('review.deleted'), ' ', h('a', { href: '#/deleted' }, t('review.deleted.link'))),
  ]
  if (grants.length === 0) {
    if (complete) session.steps.end('review')
    return page(
      { title: t('review.none'), lead: complete && !stopped && t('review.none.lead') },
      sheetWarnings(session),
      offer,
      hints,
      actions(button(t('continue'), proceed, { kind: 'primary' })),
    )
  }

  const shownNames = new Set(grants.map((grant) => grant.name))

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  async function submit(data, showProgress) {
    const namesToKeep = data.getAll('keep')
    const ending = grants.filter((grant) => !namesToKeep.includes(grant.name))
    const confirmed = ending.length === 0 || (await confirmEnding(ending))
    if (!confirmed) return

    await session.exclusive('grant', () => applyChoices(session, shownNames, namesToKeep, showProgress))
    toast(t('review.done'))
    await proceed()
  }

  const lost = grants.filter((grant) => !canBeKept(session, grant))
  const keepable = grants.filter((grant) => !lost.includes(grant))
  const options = keepable.map((grant) => ({
    value: grant.name,
    label: granteeName(grant),
    detail: reviewed(grant, termsInBrief(session, grant)),
  }))

  return page(
    { title: t('review.title'), lead: t('review.lead') },
    sheetWarnings(session),
    offer,
    form(
      { text: t('review.apply'), beside: [button(t('review.later'), proceed)] },
      submit,
      options.length > 0 && choices({ legend: t('review.legend'), name: 'keep', several: true }, options),
      lost.length > 0 &&
        notice('warning', t('review.lost', { companies: listOf([...new Set(lost.map(granteeName))]) })),
      note(t('review.note')),
    ),
    hints,
  )
}

/**
 * Asks before the grants that the holder has not selected are revoked.
 * @param {VerifiedGrant[]} grants
 */
function confirmEnding(grants) {
  const names = [...new Set(grants.map(granteeName))]
  const companies = names.length > maxNamed ? t('review.companies', { count: names.length }) : listOf(names)
  return confirmRevocation(companies, t('grant.revoke'), t('review.ending', { count: grants.length }))
}

/**
 * Reissues the grants to keep, and revokes the others. It lists them again, so that a second attempt skips those that
 * are done.
 * @param {Session} session
 * @param {Set<string>} shownNames
 * @param {unknown[]} namesToKeep
 * @param {ShowProgress} showProgress
 */
async function applyChoices(session, shownNames, namesToKeep, showProgress) {
  const signer = namesToKeep.length > 0 ? await session.grantSigner() : undefined
  const { grants, complete } = await orphanedGrants(session)
  const decided = grants.filter((grant) => shownNames.has(grant.name))

  for (const [i, grant] of decided.entries()) {
    showProgress(t('review.progress', { at: i + 1, of: decided.length }))
    if (signer && namesToKeep.includes(grant.name)) await replaceGrant(session, grant, signer)
    else await revokeAll(session, [grant])
  }

  // The reminder to review stays if a vault did not answer, or if there are grants that the holder has not seen.
  if (complete && decided.length === grants.length) session.steps.end('review')
}
