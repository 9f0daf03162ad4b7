// Her answer to a coalition's questions. The first one also needs her permission.
import { coalitionOf, giveAnswer, membership } from '../model/compare.js'
import { Decision } from '../model/decision.js'
import { Problem } from '../model/problem.js'
import { actions, form } from '../ui/actions.js'
import { rangeName, textsOf } from '../ui/chart.js'
import { toast } from '../ui/dialog.js'
import { card, field, page, points, section, select } from '../ui/parts.js'
import { go } from '../ui/router.js'
import { terms } from '../ui/terms.js'
import { t } from '../ui/text.js'
import { days } from '../ui/words.js'
import { chosenVault, invitationIn, vaultChoice } from './vault-choice.js'
import { linkChoices } from './link-choices.js'
import { isFault, sheetLine } from './consent.js'

/** @param {import('../ui/router.js').Context} context */
export default async function answerQuestions({ session, host, params: [id] }) {
  const coalition = await coalitionOf(session, id)
  const { offer, questions, company: { record: { name: company } } } = coalition
  const { strand, answer, grant } = await membership(session, coalition)
  const head = { title: t('compare.yours'), lead: t('compare.answer.lead', { company }), back: `#/compare/${id}` }
  const decision = new Decision(offer)
  const links = grant ? undefined : await linkChoices(session, decision)
  if (links?.missing) return page(head, links.element, actions(links.missing))

  const save = async (/** @type {FormData} */ data, /** @type {(text: string) => void} */ say) => {
    if (questions.names.some((name) => !data.get(`range-${name}`))) throw new Problem('error.compare.incomplete')
    const chosen = Object.fromEntries(questions.names.map((name) => [name, Number(data.get(`range-${name}`))]))
    const consent = links && {
      provider: strand?.provider ?? chosenVault(data), invitation: invitationIn(data), links: links.chosen(),
      signer: await session.grantSigner(),
    }
    say(t('request.sending'))
    await giveAnswer(session, coalition, chosen, consent).catch((error) => {
      throw isFault(error) ? new Problem(`error.request.${error.reason}`) : error
    })
    decision.forget()
    await go(head.back, { replace: true })
    toast(t('compare.saved'))
  }
  const ranges = questions.names.map((name) => field({ label: textsOf(questions)[name] }, select([
    { value: '', label: t('compare.choose') },
    ...questions.edges[name].map((_, i, edges) => ({ value: String(i), label: rangeName(edges, i) })),
  ], { name: `range-${name}`, value: String(answer?.[name] ?? '') })))
  return page(head, form(t(grant ? 'compare.save' : 'compare.allow'), save,
    card(ranges),
    links && [
      section(t('compare.privacy'), card(points([
        ['eye', t('compare.privacy.coalition', { company })],
        ['shield', t('compare.privacy.others')],
        ['trash', t('compare.privacy.withdraw')],
      ]))),
      links.element,
      terms(offer.permission, {
        company, classes: (await host.file('vocabulary.json')).classes, howLong: t('request.long', { days: days(offer.days) }),
      }),
      !strand && await vaultChoice(session, t('compare.vault')),
      sheetLine(session),
    ]))
}
