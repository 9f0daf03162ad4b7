// The optional parts of the sign-up form (first-yes.js): country and vault, and an export file to import.
// A shape is a type of record, such as purchase. A part is the records of one shape from one source.
import { Problem } from '../model/problem.js'
import { offerOf } from '../model/vaults.js'
import { actions, button, runAction } from '../ui/actions.js'
import { h, replace } from '../ui/dom.js'
import { collapsible, field, note, notice, select, stack } from '../ui/parts.js'
import { main, show } from '../ui/router.js'
import { countryName, locale, t } from '../ui/text.js'
import { listOf, shapeName } from '../ui/words.js'
import { monthChoice, sharedCountLine } from './record-choices.js'
import { incompleteNotice, invitationField, priceOf, vaultList } from './vault-choice.js'

/** @import { Part } from '../../../importer/index.js' */
/** @import { Decision } from '../model/decision.js' */
/** @import { Host } from '../model/host.js' */
/** @import { Session } from '../model/session.js' */
/** @import { Vault, VaultListing, VaultOffer } from '../model/vaults.js' */
/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Child } from '../ui/dom.js' */
/** @import { Context } from '../ui/router.js' */

/**
 * One line with country and vault, which opens to the choices. The form's fields are registry, vault and invitation.
 * @param {Host} host
 * @param {VaultListing} listing empty if the request needs no vault
 * @param {Record<string, string>} draft the holder's earlier entries
 * @param {Child} footer goes below the choices
 */
export function homeChoice(host, { vaults, incomplete }, draft, footer) {
  const options = host.countries
    .map(({ code }) => ({ value: code, label: countryName(code) }))
    .sort((a, b) => a.label.localeCompare(b.label, locale()))
  const region = new Intl.Locale(navigator.language).region?.toLowerCase()
  const guesses = [draft.registry, region, vaults.find((vault) => vault.suggested)?.country]
  const guess = guesses.find((code) => options.some(({ value }) => value === code))
  const country = select(options, { name: 'registry', value: guess })

  const summaryLine = h('span')
  const element = h(
    'details',
    { class: 'home' },
    h('summary', null, summaryLine, ' ', h('span', { class: 'change' }, t('first.change'))),
    stack(
      field({ label: t('first.countries') }, country),
      vaults.length > 0 && [
        incompleteNotice(incomplete),
        vaultList(vaults, t('firstVault.legend'), [draft.vault]),
        note(t('firstVault.note')),
        invitationField(draft.invitation),
      ],
      footer,
    ),
  )

  function selectedVault() {
    const radio = /** @type {HTMLInputElement | null} */ (element.querySelector('[name=vault]:checked'))
    return vaults.find(({ id }) => id === radio?.value)
  }

  /** @type {Vault | undefined} */
  let vaultWithShownPrice

  /**
   * Updates the summary line, and opens the choices if the vault costs money, needs an invitation or does not answer.
   */
  async function draw() {
    const vault = selectedVault()
    replace(summaryLine, homeText(country.value, vault))
    const offer = vault ? await offerOf(vault).catch(() => undefined) : undefined
    if (vault !== selectedVault()) return // another vault was selected meanwhile

    vaultWithShownPrice = offer ? vault : undefined
    if (offer?.price) replace(summaryLine, homeText(country.value, vault, priceOf(offer)))
    const needsAttention = !offer || offer.invitations || costsMoney(offer)
    if (vaults.length > 0 && needsAttention) element.open = true
  }

  element.addEventListener('change', draw)
  element.open = !guess && options.length > 1
  draw()

  return {
    element,
    /**
     * Runs a validation, and opens the choices if it fails or if the vault has a price that was not shown yet.
     * @param {() => Promise<void>} validate
     */
    async check(validate) {
      const vault = selectedVault()
      const priceWasShown = vault === vaultWithShownPrice
      try {
        await validate()
        if (!vault || priceWasShown) return
        const offer = await offerOf(vault)
        if (!offer || !costsMoney(offer)) return
        await draw()
        throw new Problem('error.first.price', { vault: vault.name, price: priceOf(offer) })
      } catch (error) {
        element.open = true
        element.scrollIntoView()
        throw error
      }
    },
  }
}

/**
 * A price is absent, "free", or an object with an amount.
 * @param {VaultOffer} offer
 */
const costsMoney = (offer) => typeof offer.price === 'object'

/**
 * The sentence that names the chosen country and vault.
 * @param {string} countryCode
 * @param {Vault} [vault]
 * @param {string} [price]
 */
function homeText(countryCode, vault, price) {
  const country = countryName(countryCode)
  if (!vault) return t('first.country', { country })
  const name = price ? `${vault.name} (${price})` : vault.name
  return t(vault.suggested ? 'first.suggested' : 'first.vault', { country, vault: name })
}

/**
 * A field for an export. The browser reads it at once, and stores nothing. Questions about it come on a screen of their
 * own.
 * @param {Context} context
 * @param {Decision} decision
 * @param {string[]} wantedShapes records of other shapes are left out
 * @param {boolean} hadFile the holder had picked one before a reload
 */
export function exportChoice({ host, signal }, decision, wantedShapes, hadFile) {
  /** @type {Part[] | undefined} undefined while it is read */
  let parts = []
  // There is no session yet. Reading a file needs only its store and its strands.
  const visitor = /** @type {Session} */ (/** @type {unknown} */ ({ store: new Map(), strands: [] }))
  let answers = {}
  const input = h('input', { type: 'file', multiple: true })
  const preview = h(
    'div',
    { class: 'stack', 'aria-live': 'polite' },
    hadFile && notice('warning', t('first.export.again')),
  )
  const what = listOf(wantedShapes.map(shapeName))

  /** @param {ShowProgress} showProgress */
  const read = async (showProgress) => {
    const screen = /** @type {HTMLElement} */ (main.firstElementChild)
    const { createFlow, readAndContinue } = await import('./import.js')
    const flow = createFlow(visitor, [...(input.files ?? [])], '', signal)
    // Replace the import's own preview screen with a summary inside this form.
    flow.preview = async (all) => {
      parts = all.parts.filter(({ shape }) => wantedShapes.includes(shape))
      answers = flow.answers
      if (parts.length > 0) replace(preview, await exportSummary(parts, decision, host.now(), () => flow.change(all)))
      else replace(preview, notice('warning', t('first.export.none', { what })))
      if (!screen.isConnected) show(screen) // come back from the screen of questions
    }

    await readAndContinue(flow, signal, showProgress)
  }

  /** @param {ShowProgress} showProgress */
  async function onFilesChosen(showProgress) {
    replace(preview)
    parts = undefined
    try {
      if (input.files?.length) await read(showProgress)
    } catch (error) {
      input.value = ''
      throw error
    } finally {
      parts ??= []
    }
  }

  input.addEventListener('change', () => runAction(input, onFilesChosen))

  return {
    element: wantedShapes.length > 0 && [
      field({ label: t('first.export', { what }), hint: t('first.export.hint') }, input),
      preview,
    ],
    parts() {
      if (!parts) throw new Problem('error.first.reading')
      return parts
    },
    /**
     * Remembers how the file was read, so that a later import asks no questions again.
     * @param {Session} session
     */
    saveAnswers: (session) =>
      session.store.set('import-answers', { ...session.store.get('import-answers'), ...answers }),
  }
}

/**
 * Shows how many of the file's records would be shared, with totals, warnings and samples.
 * @param {Part[]} parts
 * @param {Decision} decision
 * @param {number} now
 * @param {() => void} ask shows the questions
 */
async function exportSummary(parts, decision, now, ask) {
  const [{ sampleRecords }, { currencyTotals }] = await Promise.all([
    import('./import-preview.js'),
    import('./import-money.js'),
  ])
  const counts = h('div')
  decision.follow(() => {
    const lines = parts.map((part) =>
      sharedCountLine(part.shape, countSince(part, decision.chosen.since), decision.chosen.since),
    )
    replace(counts, lines)
  })

  const unreadCount = parts.reduce((sum, part) => sum + part.unread.length, 0)
  const allMonths = parts.flatMap((part) => [...part.months.keys()])
  const months = decision.permission.shapes ? monthChoice(decision, allMonths, now) : undefined
  const hadDoubts = parts.some(({ questions }) => questions?.doubts?.length)

  return [
    h('div', null, note(t('request.goes')), counts),
    parts.map(currencyTotals),
    hadDoubts && actions(button(t('import.change'), ask)),
    unreadCount > 0 && notice('warning', t('import.unread', { count: unreadCount })),
    collapsible(
      t('request.look'),
      stack(months, note(t('first.export.kept')), note(t('import.sample')), parts.map(sampleRecords)),
    ),
  ]
}

/**
 * The number of records from a month on.
 * @param {Part} part
 * @param {string} since
 */
function countSince(part, since) {
  let count = 0
  for (const [month, records] of part.months) {
    if (month >= since) count += records.length
  }
  return count
}
