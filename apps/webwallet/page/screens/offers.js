// The list of companies' offers, and the page of one offer. They share a module, because loading a second one would
// tell the host that the holder has opened an offer.
// An offer that `hasQuestions` comes from a coalition, which pools answers. It is accepted on the comparison screens.
import { findEarlierApproval, hasQuestions } from '../model/answer.js'
import { Decision } from '../model/decision.js'
import { lastOffers, offersOf, verifyOffer } from '../model/offers.js'
import { actions, button, link } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { explain } from '../ui/errors.js'
import { pagedList } from '../ui/lists.js'
import { alertBox, badge, emptyState, list, note, notice, page, paragraph, row, section, stack } from '../ui/parts.js'
import { date, t } from '../ui/text.js'
import { joinWithDots, kindName, linkName, listOf, recordsIn, rewardText } from '../ui/words.js'
import { accreditedBadge, chosenTerms, isInvalidRequest, linksAsked } from './consent.js'
import { answerForm } from './request.js'

/** @import { Ranked } from '../../../../registry/client/js/matching.js' */
/** @import { Offer } from '../../../../registry/client/js/offer.js' */
/** @import { VerifiedGrant } from '../model/permissions.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Children } from '../ui/dom.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default function offersScreen({ session, signal, params: [company, id] }) {
  return company ? offerPage(session, company, id, signal) : offerList(session)
}

/** @param {Session} session */
async function offerList(session) {
  const { ranked, grantOf, wishError } = await offersOf(session)
  /**
   * Whether any of the holder's wishes or tags match an offer.
   * @param {Ranked} ranked
   */
  const matches = ({ wishes, tags }) => wishes.length + tags.length > 0
  const matching = ranked.filter(matches)
  const others = ranked.filter((entry) => !matches(entry))
  /** @param {Ranked[]} batch */
  const rows = (batch) => Promise.all(batch.map((entry) => offerRow(session, entry, grantOf(entry.offer))))

  return page(
    { title: t('offers.title'), lead: t('offers.lead'), back: '#/benefits' },
    Boolean(wishError) && notice('warning', h('strong', null, t('offers.noWishes')), ' ', explain(wishError)),
    ranked.length === 0 && emptyState('tag', paragraph(t('offers.none'))),
    ranked.length > 0 &&
      section(
        t('offers.hers', { count: matching.length }),
        matching.length > 0 ? await pagedList(matching, rows) : note(t('offers.noMatch')),
      ),
    list(row({ icon: 'star', href: '#/wishes', title: t('wishes.title'), detail: t('wishes.hint') })),
    others.length > 0 && section(t('offers.others', { count: others.length }), await pagedList(others, rows)),
    ranked.length > 0 && note(t('offers.order')),
  )
}

/**
 * The data that an offer asks for.
 * @param {Offer} offer
 */
const dataIn = ({ permission }) => (permission.shapes ? [recordsIn(permission)] : permission.class.map(kindName))

/**
 * The identity links that an offer asks for.
 * @param {Offer} offer
 */
const linksIn = (offer) => offer.links.map(({ kind }) => linkName(kind))

/**
 * The row of an offer, or only a warning if the offer fails verification.
 * @param {Session} session
 * @param {Ranked} ranked
 * @param {VerifiedGrant} [grant]
 */
async function offerRow(session, { offer: listedOffer, wishes, tags }, grant) {
  const offer = await verifyOffer(session, listedOffer).catch(() => undefined)
  if (!offer) return row({ icon: 'warning', title: t('offers.refused'), detail: t('offers.refused.note') })

  const description = joinWithDots(listedOffer.company.record?.name, listOf([...dataIn(offer), ...linksIn(offer)]))
  const badges = [
    offer.permission.consideration && badge(rewardText(offer.permission), 'good'),
    grant && badge(t('offers.accepted'), 'info'),
    wishes.map((wish) => badge(t('offers.wish', { wish }))),
    tags.map((tag) => badge(`#${tag}`)),
  ]

  return row({
    href: hasQuestions(offer) ? `#/compare/${offer.company}` : `#/offers/${offer.company}/${offer.id}`,
    title: offer.title,
    detail: [h('div', { class: 'clamp' }, description), h('span', { class: 'marks' }, badges)],
  })
}

/**
 * @param {Session} session
 * @param {string} company
 * @param {string} id
 * @param {AbortSignal} signal
 */
async function offerPage(session, company, id, signal) {
  const { ranked, grantOf, classes } = await lastOffers(session)
  const listedOffer = ranked.find(({ offer }) => offer.company.id === company && offer.id === id)?.offer
  /** @param {string} key */
  const errorPage = (key) => page({ title: t('offers.refused'), back: '#/offers' }, alertBox(t(key)))
  if (!listedOffer) return errorPage('offers.gone')

  let offer
  try {
    offer = await verifyOffer(session, listedOffer)
  } catch (error) {
    if (!isInvalidRequest(error)) throw error
    return errorPage(error.reason === 'expired' ? 'offers.gone' : 'offers.refused.note')
  }

  const { name = company, domain } = listedOffer.company.record ?? {}
  const decision = new Decision(offer)

  return page(
    { title: t('offers.of', { company: name }), lead: linksAsked(offer), back: '#/offers' },
    list(
      row({ icon: 'tag', title: offer.title, detail: t('offers.until', { date: date(offer.expires * 1000) }) }),
      row({
        icon: 'building',
        title: name,
        detail: [h('div', null, domain), h('span', { class: 'marks' }, accreditedBadge(company))],
      }),
    ),
    chosenTerms(decision, name, classes),
    answerArea(session, offer, name, decision, signal, grantOf(listedOffer)),
  )
}

/**
 * Where the holder accepts an offer. For privacy, her vaults are contacted only after she presses a button, and the
 * company is looked up only after Yes.
 * @param {Session} session
 * @param {Offer} offer
 * @param {string} company
 * @param {Decision} decision
 * @param {AbortSignal} signal
 * @param {VerifiedGrant} [grant] as last seen
 */
function answerArea(session, offer, company, decision, signal, grant) {
  const area = stack()

  const showForm = async () => {
    const earlierGrant = await findEarlierApproval(session, offer)
    // Declining an offer leads back to the list, not to the company.
    const request = Object.assign(offer, { denied: () => '#/offers' })
    replace(
      area,
      earlierGrant ? acceptedView(earlierGrant) : await answerForm(session, request, company, decision, signal),
    )

    const heading = /** @type {HTMLElement | null} */ (area.querySelector('h2, .notice'))
    heading?.setAttribute('tabindex', '-1')
    heading?.focus()
  }

  // The company hears of a yes only through the holder's browser, which may not have got there.
  const notifyCompany = async () => {
    const earlierGrant = await findEarlierApproval(session, offer)
    if (earlierGrant) location.assign(offer.approved(earlierGrant))
    else await showForm()
  }

  const compareLink = link(t('continue'), `#/compare/${offer.company}`, { kind: 'primary' })

  /**
   * @param {VerifiedGrant} grant
   * @returns {Children}
   */
  const acceptedView = ({ name }) => [
    notice('good', t('offers.accepted.note')),
    actions(
      hasQuestions(offer) ? compareLink : button(t('offers.tell', { company }), notifyCompany, { kind: 'primary' }),
      link(t('request.see'), `#/permissions/${name}`),
    ),
    !hasQuestions(offer) && note(t('offers.tell.note', { company })),
  ]

  if (grant) {
    replace(area, acceptedView(grant))
  } else if (hasQuestions(offer)) {
    replace(area, actions(compareLink))
  } else {
    const chooseButton = button(t('offers.choose'), showForm, { kind: 'primary' })
    replace(area, actions(chooseButton), note(t('offers.private', { company })))
  }

  return area
}
