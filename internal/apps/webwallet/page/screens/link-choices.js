// The part of the consent form that chooses which identity links are shown to the company, and which of their claims.
import { fitsAsk } from '../../../../../registry/client/js/index.js'
import { isUsable, listLinks } from '../model/links.js'
import { link } from '../ui/actions.js'
import { claimFacts, claimsOf, claimText } from '../ui/claims.js'
import { h, replace } from '../ui/dom.js'
import { card, choices, note, notice, paragraph, stack } from '../ui/parts.js'
import { t } from '../ui/text.js'
import { listOf } from '../ui/words.js'
import { addRoute } from './identity-add.js'

/** @import { LinkAsk } from '../../../../../registry/client/js/claims.js' */
/** @import { Decision } from '../model/decision.js' */
/** @import { Link, Usable } from '../model/links.js' */
/** @import { Session } from '../model/session.js' */

/**
 * Returns `element`, which goes into the form, and `chosen`, which reads the choice. If a required link is lacking,
 * `missing` is a button that leads to adding it and then back.
 * @param {Session} session
 * @param {Decision} decision
 */
export async function linkChoices(session, decision) {
  const asks = decision.request.links
  const all = asks.length > 0 ? await listLinks(session) : []
  const fitting = asks.map((ask) => all.filter(isUsable).filter(({ attestation }) => fitsAsk(attestation, ask)))
  const lacking = asks.find((_, i) => fitting[i].length === 0)

const cards = asks.map((ask, i) => {
const content = fitting[i].length > 0 ? chooser(decision, ask, fitting[i]) : lack(ask, all)
return card(h('h3', null, t(`link.asked.${ask.kind}`)), content)
})
let missing
if (lacking) missing = link(t('linkAsk.get'), addRoute('add', lacking.kind, location.hash), { kind: 'primary' })
function chosen() {
return asks.map(({ kind }, i) => ({ attestation: chosenLink(decision, kind, fitting[i]).attestation, agreed: decision.chosen.claims[kind] }))
}
return { element: cards, missing, chosen }
}

/**
 * @param {Decision} decision
 * @param {string} kind
 * @param {Usable[]} links
 */
const chosenLink = (decision, kind, links) => links.find(({ file }) => file === decision.chosen.links[kind]) ?? links[0]

/**
 * Chooses among the links that meet one requirement, and among their optional claims.
 * @param {Decision} decision
 * @param {LinkAsk} ask
 * @param {Usable[]} links
 */
function chooser(decision, ask, links) {
  const { kind } = ask
  const details = stack()
  /** @param {string[]} claims */
const agree = (claims) => decision.change({ claims: { ...decision.chosen.claims, [kind]: claims } })
  /** @param {Usable} link */
const choose = (link) => {
if (link.file !== decision.chosen.links[kind]) agree([]) // consent was for the values of another link
    decision.change({ links: { ...decision.chosen.links, [kind]: link.file } })
    replace(details, whatGoesOut(ask, link, decision.chosen.claims[kind]))
  }
  const first = chosenLink(decision, kind, links)
  choose(first)
details.addEventListener('change', () => {
const checkedBoxes = [...details.querySelectorAll('input')].filter(({ checked }) => checked)
agree(checkedBoxes.map(({ value }) => value))
})
  if (links.length === 1) return details

  const which = choices({ legend: t('linkAsk.which'), name: `link-${kind}` },
    links.map((link, i) => ({ value: String(i), label: link.attestor, checked: link === first })))
  which.addEventListener('change', ({ target }) => choose(links[Number(/** @type {HTMLInputElement} */ (target).value)]))
  return [which, details]
}

/**
 * @param {LinkAsk} ask
 * @param {Usable} link
 * @param {string[]} agreed
 */
function whatGoesOut(ask, { attestation, attestor }, agreed) {
  /** @param {string[]} claims */
const among = (claims) => claimsOf(attestation).filter((claim) => claims.includes(claim))
  const optional = among(ask.optional)
const requested = [...ask.claims, ...optional]
const withheld = claimsOf(attestation).filter((claim) => !requested.includes(claim))
  return [
    note(t('linkAsk.sees')),
    claimFacts(attestation, attestor, among(ask.claims)),
    optional.length > 0 && choices({ legend: t('linkAsk.optional'), name: `claim-${ask.kind}`, several: true },
      optional.map((claim) =>
        ({ value: claim, label: t(`claim.${claim}`), detail: claimText(attestation, claim), checked: agreed.includes(claim) }))),
    note(withheld.length > 0 && `${t('linkAsk.withheld', { claims: names(withheld) })} `, t('linkAsk.vault')),
  ]
}

/** @param {string[]} claims */
const names = (claims) => listOf(claims.map((claim) => t(`claim.${claim}`)))

/**
 * Says what is asked, and why none of the holder's links will do.
 * @param {LinkAsk} ask
 * @param {Link[]} all
 */
function lack(ask, all) {
  const same = all.filter(({ file }) => file.startsWith(`${ask.kind}-`))
let why = 'none'
if (same.some(isUsable)) why = 'weak'
else if (same.length > 0) why = 'ended'
  return [
    paragraph(ask.claims.length > 0 ? t('linkAsk.wants', { claims: names(ask.claims) }) : t('linkAsk.wants.none'),
      ask.assurance !== 'low' && ` ${t('linkAsk.level', { level: t(`link.assurance.${ask.assurance}`) })}`),
    notice('info', t(`linkAsk.${why}`)),
  ]
}
