// The part of the consent form that chooses which identity links are shown to the company, and which of their claims.
// An identity link is an attestation, such as of an ID document. A claim is one of its values, such as the birth date.
import { fitsAsk } from '../../../../registry/client/js/index.js'
import { isUsable, listLinks } from '../model/links.js'
import { link } from '../ui/actions.js'
import { claimFacts, claimsOf, claimText } from '../ui/claims.js'
import { h, replace } from '../ui/dom.js'
import { card, choices, note, notice, paragraph, stack } from '../ui/parts.js'
import { t } from '../ui/text.js'
import { listOf } from '../ui/words.js'
import { addIdentityRoute } from './identity-add.js'

/** @import { LinkAsk } from '../../../../registry/client/js/claims.js' */
/** @import { Decision } from '../model/decision.js' */
/** @import { Link, UsableLink } from '../model/links.js' */
/** @import { Session } from '../model/session.js' */

/**
 * Returns `element`, which goes into the form, and `chosen`, which reads the choice. If a required link is lacking,
 * `missing` is a button that leads to adding it and then back.
 * @param {Session} session
 * @param {Decision} decision
 */
export async function linkChoices(session, decision) {
  const requirements = decision.request.links
  const allLinks = requirements.length > 0 ? await listLinks(session) : []
  const candidates = requirements.map((requirement) =>
    allLinks.filter(isUsable).filter(({ attestation }) => fitsAsk(attestation, requirement)),
  )
  const unmet = requirements.find((_, i) => candidates[i].length === 0)

  const cards = requirements.map((requirement, i) => {
    const content =
      candidates[i].length > 0
        ? chooser(decision, requirement, candidates[i])
        : missingLinkNotice(requirement, allLinks)
    return card(h('h3', null, t(`link.asked.${requirement.kind}`)), content)
  })

  let missing
  if (unmet) missing = link(t('linkAsk.get'), addIdentityRoute('add', unmet.kind, location.hash), { kind: 'primary' })

  function chosen() {
    return requirements.map(({ kind }, i) => ({
      attestation: chosenLink(decision, kind, candidates[i]).attestation,
      agreed: decision.chosen.claims[kind],
    }))
  }

  return { element: cards, missing, chosen }
}

/**
 * The link that the holder has chosen for a kind, or else the first.
 * @param {Decision} decision
 * @param {string} kind
 * @param {UsableLink[]} links
 */
const chosenLink = (decision, kind, links) => links.find(({ file }) => file === decision.chosen.links[kind]) ?? links[0]

/**
 * Chooses among the links that meet one requirement, and among their optional claims.
 * @param {Decision} decision
 * @param {LinkAsk} requirement
 * @param {UsableLink[]} links
 */
function chooser(decision, requirement, links) {
  const { kind } = requirement
  const details = stack()
  /** @param {string[]} claims */
  const setOptionalClaims = (claims) => decision.change({ claims: { ...decision.chosen.claims, [kind]: claims } })

  /** @param {UsableLink} link */
  const choose = (link) => {
    if (link.file !== decision.chosen.links[kind]) setOptionalClaims([]) // consent was for the values of another link
    decision.change({ links: { ...decision.chosen.links, [kind]: link.file } })
    replace(details, disclosurePreview(requirement, link, decision.chosen.claims[kind]))
  }

  const initial = chosenLink(decision, kind, links)
  choose(initial)
  details.addEventListener('change', () => {
    const checkedBoxes = [...details.querySelectorAll('input')].filter(({ checked }) => checked)
    setOptionalClaims(checkedBoxes.map(({ value }) => value))
  })
  if (links.length === 1) return details

  const radios = choices(
    { legend: t('linkAsk.which'), name: `link-${kind}` },
    links.map((link, i) => ({ value: String(i), label: link.attestor, checked: link === initial })),
  )
  radios.addEventListener('change', ({ target }) =>
    choose(links[Number(/** @type {HTMLInputElement} */ (target).value)]),
  )
  return [radios, details]
}

/**
 * Shows the claims that the company will see, a check box for each optional one, and which are withheld.
 * @param {LinkAsk} requirement
 * @param {UsableLink} link
 * @param {string[]} agreed
 */
function disclosurePreview(requirement, { attestation, attestor }, agreed) {
  /** @param {string[]} claims */
  const availableOf = (claims) => claimsOf(attestation).filter((claim) => claims.includes(claim))
  const optional = availableOf(requirement.optional)
  const requested = [...requirement.claims, ...optional]
  const withheld = claimsOf(attestation).filter((claim) => !requested.includes(claim))

  return [
    note(t('linkAsk.sees')),
    claimFacts(attestation, attestor, availableOf(requirement.claims)),
    optional.length > 0 &&
      choices(
        { legend: t('linkAsk.optional'), name: `claim-${requirement.kind}`, several: true },
        optional.map((claim) => ({
          value: claim,
          label: t(`claim.${claim}`),
          detail: claimText(attestation, claim),
          checked: agreed.includes(claim),
        })),
      ),
    note(withheld.length > 0 && `${t('linkAsk.withheld', { claims: claimNames(withheld) })} `, t('linkAsk.vault')),
  ]
}

/** @param {string[]} claims */
const claimNames = (claims) => listOf(claims.map((claim) => t(`claim.${claim}`)))

/**
 * Says what is asked, and why none of the holder's links will do.
 * @param {LinkAsk} requirement
 * @param {Link[]} allLinks
 */
function missingLinkNotice(requirement, allLinks) {
  const sameKind = allLinks.filter(({ file }) => file.startsWith(`${requirement.kind}-`))
  let why = 'none'
  if (sameKind.some(isUsable)) why = 'weak'
  else if (sameKind.length > 0) why = 'ended'

  return [
    paragraph(
      requirement.claims.length > 0
        ? t('linkAsk.wants', { claims: claimNames(requirement.claims) })
        : t('linkAsk.wants.none'),
      requirement.assurance !== 'low' &&
        ` ${t('linkAsk.level', { level: t(`link.assurance.${requirement.assurance}`) })}`,
    ),
    notice('info', t(`linkAsk.${why}`)),
  ]
}
