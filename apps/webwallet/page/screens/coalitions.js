// Lists coalitions, which pool their members' answers for comparison: those that the holder has answered, and those
// with an open offer.
import { isQuestions } from '../../../../registry/client/js/coalition.js'
import { answerStrands } from '../model/compare.js'
import { offersOf, verifyOffer } from '../model/offers.js'
import { nameOf } from '../model/parties.js'
import { allGrants } from '../model/permissions.js'
import { explain } from '../ui/errors.js'
import { badge, emptyState, list, notice, page, paragraph, row } from '../ui/parts.js'
import { t } from '../ui/text.js'

/** @import { Context } from '../ui/router.js' */

const maxOffers = 200

/** @param {Context} context */
export default async function coalitionsScreen({ session }) {
  /** @type {unknown} */
  let offersError
  const [{ grants }, offers] = await Promise.all([
    allGrants(session),
    offersOf(session).catch((error) => {
      offersError = error
      return undefined
    }),
  ])

  /** @param {string} id */
  const isAnswered = (id) => answerStrands(session, id).length > 0

  /** @type {Map<string, { title: string, detail?: string }>} */
  const coalitions = new Map()
  // A coalition is recognized by its terms, which link to its questions. First come those already answered.
  for (const grant of grants) {
    const { terms, grantee } = grant.content
    if (isQuestions(terms?.uri) && isAnswered(grantee.id)) {
      coalitions.set(grantee.id, { title: await nameOf(session, grantee.id) })
    }
  }

  // Add the coalitions with an open offer. Offers that fail verification are left out.
  const coalitionOffers = offers?.ranked.filter(({ offer }) => isQuestions(offer.terms)) ?? []
  for (const { offer } of coalitionOffers.slice(0, maxOffers)) {
    const verified = await verifyOffer(session, offer).catch(() => undefined)
    if (verified) coalitions.set(offer.company.id, { title: offer.company.record?.name ?? '', detail: offer.title })
  }

  const rows = [...coalitions].map(([id, { title, detail }]) =>
    row({
      title,
      detail,
      icon: 'chart',
      href: `#/compare/${id}`,
      end: isAnswered(id) && badge(t('compare.answered'), 'good'),
    }),
  )

  return page(
    { title: t('compare.title'), lead: t('compare.lead'), back: '#/benefits' },
    Boolean(offersError) && notice('warning', explain(offersError)),
    rows.length > 0 ? list(rows) : emptyState('chart', paragraph(t('compare.none'))),
  )
}
