// The last step of a new passport: the vault that is offered first when the holder adds data.
import { Problem } from '../model/problem.js'
import { activeVaults } from '../model/vaults.js'
import { button, form } from '../ui/actions.js'
import { note, notice, page } from '../ui/parts.js'
import { proceed } from '../ui/router.js'
import { t } from '../ui/text.js'
import { incompleteNotice, vaultList } from './vault-choice.js'

/** @import { Context } from '../ui/router.js' */

/** @param {Context} context */
export default async function firstVault({ session, host }) {
  const listing = await activeVaults({ host }).catch(() => ({ vaults: [], incomplete: [] }))
  /** @param {{ country: string }} vault */
  const inOwnCountry = (vault) => Number(vault.country === session.passport.country)
  const vaults = listing.vaults.toSorted((a, b) => inOwnCountry(b) - inOwnCountry(a))

  const head = {
    title: t('firstVault.title'),
    lead: t('firstVault.lead'),
    step: /** @type {[number, number]} */ ([5, 5]),
  }
  const notices = [notice('good', t('firstVault.ready')), incompleteNotice(listing.incomplete)]
  if (vaults.length === 0) {
    return page(head, notices, note(t('firstVault.none')), button(t('continue'), proceed, { kind: 'primary' }))
  }

  const choice = vaultList(vaults, t('firstVault.legend'), [])
  // The choice counts even if the holder leaves this screen without pressing a button.
  choice.addEventListener('change', ({ target }) =>
    session.store.set('vault', /** @type {HTMLInputElement} */ (target).value),
  )

  const chooseLater = () => {
    session.store.remove('vault')
    return proceed()
  }

  /** @param {FormData} data */
  function submit(data) {
    if (!data.has('vault')) throw new Problem('error.firstVault')
    session.store.set('vault', data.get('vault'))
    return proceed()
  }

  const laterButton = button(t('firstVault.later'), chooseLater, { kind: 'quiet' })

  return page(
    head,
    notices,
    form({ text: t('firstVault.done'), beside: [laterButton] }, submit, choice, note(t('firstVault.note'))),
  )
}
