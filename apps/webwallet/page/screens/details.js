// The holder's name, email address and postal address, in one form.
import { fields, readDetails, saveDetails } from '../model/details.js'
import { keepsDeleted, strandsOf } from '../model/records.js'
import { form } from '../ui/actions.js'
import { toast } from '../ui/dialog.js'
import { h } from '../ui/dom.js'
import { card, field, note, notice, page } from '../ui/parts.js'
import { folderSection, skippedLinesNotice } from '../ui/records.js'
import { navigate } from '../ui/router.js'
import { t } from '../ui/text.js'
import { chosenHome, vaultChoice } from './vault-choice.js'

/** @import { ShowProgress } from '../ui/actions.js' */
/** @import { Context } from '../ui/router.js' */

/**
 * What a browser may fill in.
 * @type {Record<string, string>}
 */
const autocomplete = {
  name: 'name',
  given_name: 'given-name',
  family_name: 'family-name',
  email: 'email',
  street_address: 'street-address',
  postal_code: 'postal-code',
  locality: 'address-level2',
  region: 'address-level1',
  country: 'country-name',
  formatted: 'off',
}

/**
 * A text as typed or pasted, without control codes and surplus space.
 * @param {unknown} text
 */
export function cleanText(text) {
  return String(text)
    .normalize()
    .replace(/\p{Bidi_Control}/gu, '')
    .split(/[\r\n]+/)
    .map((line) => line.replace(/[\s\p{Cc}]+/gu, ' ').trim())
    .filter(Boolean)
    .join('\n')
}

/**
 * @param {string} name of the field, one of the keys of `autocomplete`
 * @param {string} [value]
 */
export function detailField(name, value) {
  const attributes = { name, autocomplete: autocomplete[name] }
  const isMultiline = ['street_address', 'formatted'].includes(name)
  const type = name === 'email' ? 'email' : 'text'
  const control = isMultiline
    ? h('textarea', { ...attributes, rows: 2 }, value)
    : h('input', { ...attributes, type, value })
  return field({ label: t(`details.${name}`) }, control)
}

/** @param {Context} context */
export default async function detailsScreen({ session, params: [returnTo] }) {
  const back = returnTo.startsWith('#') ? returnTo : '#/data'
  // Name, email address and postal address are each a type of record (a shape), stored in folders (strands).
  const strands = Object.keys(fields).flatMap((shape) => strandsOf(session, shape))
  const places = strands.map((strand) => ({ strand }))
  const [{ details: stored, bad: badLines }, hasTrash] = await Promise.all([
    readDetails(session),
    keepsDeleted(session, places),
  ])

  const needsVault = session.strands.length === 0
  // Another program may have stored the address as one text ("formatted"). Only then is that field shown.
  const fieldNames = Object.values(fields)
    .flat()
    .filter((name) => name !== 'formatted' || stored.formatted)

  /**
   * @param {FormData} data
   * @param {ShowProgress} showProgress
   */
  const save = async (data, showProgress) => {
    const typed = Object.fromEntries(fieldNames.map((name) => [name, cleanText(data.get(name))]))
    showProgress(t('details.saving'))
    await saveDetails(session, stored, typed, needsVault ? chosenHome(data) : {})
    toast(t('form.saved'))
    await navigate(back, { replace: true })
  }

  return page(
    { title: t('details.title'), lead: t('details.lead'), back },
    skippedLinesNotice(badLines),
    !hasTrash && notice('warning', t('details.final')),
    form(
      t('form.save'),
      save,
      card(fieldNames.map((name) => detailField(name, stored[name]))),
      needsVault && (await vaultChoice(session, t('form.vault'))),
    ),
    note(t('details.note')),
    folderSection(strands),
  )
}
