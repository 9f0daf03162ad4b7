// The form in which the holder answers a coalition's questions. The first answer also needs a grant to the coalition.
// A coalition pools its members' answers, so that each can compare with peers. The answer is stored in a folder (a
// strand). Identity links are attestations, such as of an ID document, that the coalition may require.
import { coalitionOf, membership, submitAnswer } from '../model/compare.js'
import { Decision } from '../model/decision.js'
import { Problem } from '../model/problem.js'
import { actions, form } from '../ui/actions.js'
import { rangeName, textsOf } from '../ui/chart.js'
import { toast } from '../ui/dialog.js'
import { card, field, page, points, section, select } from '../ui/parts.js'
import { navigate } from '../ui/router.js'
import { terms } from '../ui/terms.js'
import { t } from '../ui/text.js'
import { days } from '../ui/words.js'
import { isInvalidRequest, noSheetWarning } from './consent.js'
import { linkChoices } from './link-choices.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'

/** @import { Questions } from '../../../../registry/client/js/compare.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function answerQuestions({ session, host, params: [id] }) {
  const coalition = await coalitionOf(session, id)
  const { offer, questions } = coalition
  const company = coalition.company.record.name
  const { strand, answer, grant } = await membership(session, coalition)
  const head = { title: t('compare.yours'), lead: t('compare.answer.lead', { company }), back: `#/compare/${id}` }

  // The choices of identity links are needed only for a new grant.
  const decision = new Decision(offer)
  const links = grant ? undefined : await linkChoices(session, decision)
  // The holder lacks a required identity link. `missing` is the button that leads to adding it.
  if (links?.missing) return page(head, links.element, actions(links.missing))

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  const save = async (data, showProgress) => {
    if (questions.names.some((name) => !data.get(`range-${name}`))) throw new Problem('error.compare.incomplete')
    const chosen = Object.fromEntries(questions.names.map((name) => [name, Number(data.get(`range-${name}`))]))

    let consent
    if (links) {
      consent = {
        provider: strand?.provider ?? chosenVault(data),
        invitation: invitationIn(data),
        links: links.chosen(),
        signer: await session.grantSigner(),
      }
    }

    showProgress(t('request.sending'))
    await submitAnswer(session, coalition, chosen, consent).catch((error) => {
      throw isInvalidRequest(error) ? new Problem(`error.request.${error.reason}`) : error
    })
    decision.forget()
    await navigate(head.back, { replace: true })
    toast(t('compare.saved'))
  }

  const ranges = questions.names.map((name) => rangeField(questions, name, answer?.[name]))
  let consentFields
  if (links) {
    const { classes } = await host.file('vocabulary.json')
    const howLong = t('request.long', { days: days(offer.days) })
    consentFields = [
      privacySection(company),
      links.element,
      terms(offer.permission, { company, classes, howLong }),
      !strand && (await vaultChoice(session, t('compare.vault'))),
      noSheetWarning(session),
    ]
  }

  return page(head, form(t(grant ? 'compare.save' : 'compare.allow'), save, card(ranges), consentFields))
}

/**
 * A question is answered by choosing one of its ranges.
 * @param {Questions} questions
 * @param {string} name of the question
 * @param {number} [selected]
 */
function rangeField(questions, name, selected) {
  const edges = questions.edges[name]
  const ranges = edges.map((_, i) => ({ value: String(i), label: rangeName(edges, i) }))
  const options = [{ value: '', label: t('compare.choose') }, ...ranges]
  const control = select(options, { name: `range-${name}`, value: String(selected ?? '') })
  return field({ label: textsOf(questions)[name] }, control)
}

/** @param {string} company */
function privacySection(company) {
  return section(
    t('compare.privacy'),
    card(
      points([
        ['eye', t('compare.privacy.coalition', { company })],
        ['shield', t('compare.privacy.others')],
        ['trash', t('compare.privacy.withdraw')],
      ]),
    ),
  )
}
