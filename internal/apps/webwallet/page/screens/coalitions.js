// The coalitions that she has answered, and those whose offers the host has found.
import { isQuestions } from '../../../../../registry/client/js/coalition.js'
import { answerStrands } from '../model/compare.js'
import { checked, offersOf } from '../model/offers.js'
import { nameOf } from '../model/parties.js'
import { allGrants } from '../model/permissions.js'
import { h } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { badge, empty, list, notice, page, row } from '../ui/parts.js'
import { t } from '../ui/text.js'

/** @param {import('../ui/router.js').Context} context */
export default async function coalitions({ session }) {
  /** @type {unknown} */
  let failure
  const [{ grants }, offers] = await Promise.all([allGrants(session), offersOf(session).catch((error) => void (failure = error))])
  /** @type {Map<string, { title: string, detail?: string }>} */
  const all = new Map()
  for (const { content: { terms, grantee: { id } } } of grants)
    if (isQuestions(terms?.uri) && answerStrands(session, id).length > 0) all.set(id, { title: await nameOf(session, id) })
  for (const { offer } of offers?.ranked.filter(({ offer }) => isQuestions(offer.terms)).slice(0, 200) ?? [])
    if (await checked(session, offer).catch(() => false))
      all.set(offer.company.id, { title: offer.company.record?.name ?? '', detail: offer.title })
  return page({ title: t('compare.title'), lead: t('compare.lead'), back: '#/benefits' },
    Boolean(failure) && notice('warning', explain(failure)),
    all.size === 0 ? empty('chart', h('p', null, t('compare.none'))) : list([...all].map(([id, words]) => row({
      ...words, icon: 'chart', href: `#/compare/${id}`,
      end: answerStrands(session, id).length > 0 && badge(t('compare.answered'), 'good'),
    }))))
}
