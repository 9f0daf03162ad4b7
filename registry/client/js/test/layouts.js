// Draws a ledger and the layout of a bank's CSV or XLSX at random. Amounts are in cents.
import { csv } from './exports.js'
import { march, xlsxFile } from './formats.js'

/** The import knows some of these words, and none of the last language but its date and amount. */
const languages = [
  ['Date|Description|Amount|Debit|Credit|Debit/Credit|Fee|Balance|Currency|Status|Billed', 'DR|CR', 'Posted|Pending|Declined',
    'Opening balance|Closing balance|Turnover'],
  ['Buchungstag|Verwendungszweck|Betrag|Soll|Haben|S/H|Gebühr|Saldo|Währung|Status|Verrechnet', 'S|H', 'Gebucht|Vorgemerkt|Platzte',
    'Anfangssaldo|Endsaldo|Umsätze'],
  ['Date|Libellé|Montant|Débit|Crédit|Sens|Frais|Solde|Devise|Statut|Contre-valeur', 'D|C', 'Exécuté|En attente|Refusé',
    'Ancien solde|Nouveau solde|Mouvements'],
  ['Datum|Omschrijving|Bedrag|Debet|Credit|Af Bij|Kosten|Saldo|Munt|Status|Tegenwaarde', 'Af|Bij', 'Geboekt|Wachtend|Geweigerd',
    'Beginsaldo|Eindsaldo|Omzet'],
  ['Fecha|Concepto|Importe|Cargo|Abono|D/C|Comisión|Saldo|Divisa|Estado|Contravalor', 'Cargo|Abono', 'Completado|Pendiente|Devuelto',
    'Saldo anterior|S A L D O|Movimientos'],
  ['Päivä|Viesti|Määrä|||D/C|Kulut|Jäljellä|Currency|Status|Veloitus', 'Otto|Pano', 'Kirjattu|Odottaa|Hylätty', 'Alussa|Lopussa|Vaihto'],
].map((lists) => {
  const [names, marks, states, labels] = lists.map((list) => list.split('|'))
  const roles = ['date', 'text', 'amount', 'debit', 'credit', 'direction', 'fee', 'balance', 'currency', 'status', 'billed']
  return { names: Object.fromEntries(roles.map((role, i) => [role, names[i]])), marks, states, labels }
})

/** The headings of the shop's amount and of the account's. @param {Record<string, string>} names */
const foreignHeadings = ({ amount, billed }, unknown) =>
  [[amount, billed], ['Original amount', amount], ['Currency Amount', amount], ['Local amount', amount], [unknown, amount]]

/** Splits a header into two rows, as a bank does that merges cells. */
function doubleHeader(roles, names, isTopHeavy) {
  const isLower = (role) => role === 'debit' || role === 'credit' || (!isTopHeavy && (role === 'date' || role === 'text'))
  const upper = roles.map((role) => (role === 'debit' ? names.amount : isLower(role) ? '' : names[role]))
  const lower = roles.map((role) => (isLower(role) ? names[role] : ''))
  return lower.some(Boolean) ? [upper, lower] : [upper]
}

/**
 * Returns the file, the true sum of each day, and her true answers.
 * @param {(n: number) => number} below
 */
export async function drawLayout(below, asWorkbook = false) {
  const pick = (...all) => all[below(all.length)], oneIn = (n) => below(n) === 0
  const language = pick(...languages)
  const { marks, labels } = language
  const invented = () => Array.from({ length: 4 }, () => pick(...'kmnvz') + pick(...'aeiou')).join('')
  const names = { ...language.names, status: pick(language.names.status, invented()) }
  const states = pick(language.states, language.states, [invented(), invented(), invented()], language.states.with(0, ''))
  const decimal = pick('.', ','), dateOrder = pick('dmy', 'mdy', 'ymd')
  const signs = pick('signed', 'signed', 'card', 'flag', ...names.debit ? ['split', 'split minus', 'credit minus'] : [])
  const [hasFee, hasStatus, running] = [oneIn(4), oneIn(3), oneIn(2)]
  const isSplit = /split|credit/.test(signs)
  const hasForeign = oneIn(4)
  const onlyAbroad = oneIn(3) // other rows have neither the shop's amount nor its currency
  if (hasForeign) [names.shop, names.amount] = pick(...foreignHeadings(names, invented()).slice(Number(onlyAbroad || isSplit)))
  names.rate = pick('Exchange rate', 'Kurs')

  const ends = pick('', '', 'titles', 'rows', 'rows and turnovers', 'carried'), isFiltered = running && !ends && oneIn(5)
  const debt = signs === 'card' ? -1 : 1, opening = below(300_000) - 50_000

  let balance = opening, day = 1
  const rows = Array.from({ length: 4 + below(12) }, (_, i) => {
    const state = hasStatus && i > 1 && oneIn(5) ? 2 : 0, value = (oneIn(4) ? 1 : -1) * (100 + below(pick(5000, 200_000)))
    const fee = hasFee && oneIn(3) ? 10 + below(300) : 0
    if (state === 0) balance += value - fee
    return { day: day += below(3), text: i === 2 && oneIn(8) ? 'Closing balance of loan' : `Shop ${'ABCDEFGHIJKLMNOP'[i]}`, value, fee,
      state, balance: state === 0 ? balance : undefined, foreign: hasForeign && oneIn(3) ? Math.round(value * 1.17) : undefined }
  })
  if (oneIn(8)) pick(rows[0], rows.at(-1)).text = labels[1]
  if (isFiltered) rows.splice(1 + below(rows.length - 2), 1)
  const booked = rows.filter(({ state }) => state === 0), days = {}
  for (const row of booked) days[row.day] = (days[row.day] ?? 0) + row.value - row.fee
  // Without a status, only the missing balance tells that a row is pending.
  if ((hasStatus || (running && !isFiltered)) && oneIn(3)) rows.push({ day, text: 'Kiosk', value: -450, state: 1 })
  const sumOf = (test) => booked.map(({ value, fee }) => value - fee).filter(test).reduce((a, b) => a + b, 0)
  if (ends.startsWith('rows')) {
    rows.unshift({ day: 1, text: labels[0], value: opening, balance: opening, sums: true })
    for (const value of ends === 'rows' ? [] : [sumOf((v) => v < 0), sumOf((v) => v > 0)]) rows.push({ day, text: labels[2], value, sums: true })
    rows.push({ day, text: labels[1], value: balance, balance, sums: true })
  }
  if (ends === 'carried') {
    const text = pick('Balance from last statement', 'Saldo fra forrige faktura', ...running ? [invented()] : [])
    rows.unshift({ day: 1, text, value: opening, balance: opening, sums: true })
  }
  if (oneIn(2)) rows.reverse()
  if (!ends && !isFiltered && oneIn(3)) {
    const [spent, received] = pick(['Total debits', 'Total credits'], ['Summe Soll', 'Summe Haben'], ...running ? [[invented(), invented()]] : [])
    rows.push({ day: 31, text: spent, value: sumOf((v) => v < 0), sums: true })
    rows.push({ day: 31, text: received, value: sumOf((v) => v > 0), sums: true })
  }

  const grouped = oneIn(2)
  const typed = asWorkbook && !oneIn(4) // some banks write every cell as text
  const written = (cents) => (cents === undefined ? '' : (cents / 100).toFixed(2).replace('.', decimal)
    .replace(/\B(?=\d{3}[.,])/, grouped ? { '.': ',', ',': '.' }[decimal] : ''))
  const number = (cents) => (typed && cents !== undefined ? cents / 100 : written(cents))
  const signed = (value) => number(signs === 'flag' ? Math.abs(value) : debt * value)
  const cells = {
    date: ({ day }) => ({ dmy: '_.03.2026', mdy: '03/_/2026', ymd: '2026-03-_' })[dateOrder].replace('_', String(day).padStart(2, '0')),
    text: ({ text }) => text,
    amount: ({ value }) => signed(value),
    debit: ({ value }) => (value < 0 ? number(signs === 'split minus' ? value : -value) : ''),
    credit: ({ value }) => (value >= 0 ? number(signs === 'credit minus' ? -value : value) : ''),
    direction: ({ value }) => marks[Number(value >= 0)],
    fee: ({ fee = 0 }) => number(fee),
    balance: (row) => number(row.balance === undefined ? undefined : debt * row.balance),
    currency: ({ foreign }) => (foreign ? 'USD' : hasForeign && onlyAbroad ? '' : 'EUR'),
    shop: ({ value, foreign }) => (onlyAbroad && !foreign ? '' : signed(foreign ?? value)),
    rate: ({ foreign }) => (foreign ? number(117) : ''),
    status: ({ state }) => states[state] ?? '',
  }
  if (typed) cells.date = ({ day }) => new Date(march(day))
  const groups = [['date'], ['text'], isSplit ? ['debit', 'credit'] : ['amount'], hasForeign && ['shop'], hasForeign && oneIn(2) && ['rate'],
    signs === 'flag' && ['direction'], hasFee && ['fee'], running && ['balance'], hasStatus && ['status'], (hasForeign || oneIn(2)) && ['currency']]
  const roles = groups.filter(Boolean).map((group) => [below(100), group]).sort(([a], [b]) => a - b).flatMap(([, group]) => group)
  const titles = ends === 'titles' ? [[labels[0], number(debt * opening)], [labels[1], number(debt * balance)]] : []
  const prose = () => Array.from({ length: oneIn(8) ? 30 + below(50) : 0 }, () => [invented()])
  const header = oneIn(5) ? doubleHeader(roles, names, oneIn(2)) : [roles.map((role) => names[role])]
  const sentence = oneIn(8) ? [pick(['Statement of all transactions', 'by date', 'amount and description'], ['Sorted by date', 'then by amount'])] : []
  const above = [...sentence, ...prose(), ...titles, ...header]
  const lines = [...above, ...rows.map((row) => roles.map((role) => cells[role](row))), ...oneIn(4) ? [['End of statement']] : [], ...prose()]
  const sign = signs === 'card' || (signs === 'flag' && rows.every(({ value }) => value < 0)) ? 'spent' : 'received'

  const isNoPayment = (row) => row?.sums || row?.state > 0

  /** Her true answer to a doubt. */
  const settle = ({ id, kind, row, text }) => ({
    status: text === states[0] ? 'booked' : 'unbooked',
    direction: text === marks[0] ? 'spent' : 'received',
    column: { [names.fee]: 'fee', [names.amount]: 'amount' }[text] ?? 'ignore',
    currency: id.endsWith(`-${roles.indexOf('shop') + 1}`) ? 'yes' : 'no',
    row: isNoPayment(rows[row - above.length - 1]) ? 'balance' : 'payment',
    balance: 'ignore',
  })[kind]
  const columns = Object.fromEntries(roles.map((role, i) => [role, i]).filter(([role]) => !['balance', 'shop', 'rate'].includes(role)))
  if (hasForeign) delete columns.currency
  const file = asWorkbook ? await xlsxFile({ lines }, { inline: oneIn(2), date1904: oneIn(4),
    dateFormat: pick(undefined, 'dd/mm/yyyy', 'm/d/yy h:mm'), numberFormat: pick('General', '#,##0.00;[Red]\\-#,##0.00') }) : undefined
  return { file, text: csv(lines, pick(',', ';', '\t', '|')), days, settle,
    truth: { columns, dateOrder, decimal, sign, currency: 'EUR' } }
}
