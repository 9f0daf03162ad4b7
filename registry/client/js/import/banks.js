// The banks, cards and payment services that are known by their header. Each has a file in test/banks.
import { plainName } from './csv.js'

/** @import { Answers, Columns, LeftOutReason } from './index.js' */

/**
 * @typedef {object} Facts What holds for each file with that header. A header that several countries have gets no currency.
 * @property {Answers['sign']} [sign] received, unless it says otherwise
 * @property {Answers['dateOrder']} [dateOrder] for files whose dates leave it open
 * @property {string} [currency]
 * @property {Partial<Record<keyof Columns, string>>} [columns] those that the guess misses. Stored ids depend on the date, the
 *   name and the text, so a guess of these that gives the right sums stays.
 * @property {Partial<Record<'name' | 'payer' | 'text', string>>} [words] better columns for a record's words, which change no id;
 *   of a|b the first that is filled
 * @property {Record<string, string>} [sides] if each row has both sides of a transfer: the column that replaces each of these
 *   where money arrives
 * @property {[string, RegExp, LeftOutReason]} [leave] rows with such a value in this column do not count
 *
 * @typedef {Facts & {name: string}} Bank
 */

const [us, uk, euro, swiss, polish] = ['USD', 'GBP', 'EUR', 'CHF', 'PLN']
  .map((currency) => /** @type {Facts} */ ({ currency, dateOrder: currency === 'USD' ? 'mdy' : 'dmy' }))
/** @type {Facts} */
const dmy = { dateOrder: 'dmy' }

/** The name, the plain names that the header must have, and the facts. @type {[string, string, Facts][]} */
export const banks = [
  ['PayPal', 'time|currency|gross|fee|net|transaction id',
    { columns: { amount: 'net' }, leave: ['balance impact', /^memo$/i, 'no_transaction'] }],
  ['PayPal (de)', 'zeitzone|brutto|gebuhr|netto',
    { ...dmy, columns: { amount: 'netto' }, leave: ['auswirkung auf guthaben', /^memo$/i, 'no_transaction'] }],
  ['PayPal (fr)', 'heure|fuseau horaire|devise|net', { ...dmy, columns: { amount: 'net', name: 'nom' } }],
  ['PayPal (es)', 'zona horaria|bruto|neto', { ...dmy, columns: { amount: 'neto', name: 'nombre' } }],
  ['PayPal (it)', 'fuso orario|lordo|netto', { ...dmy, columns: { amount: 'netto' }, words: { name: 'nome' } }],
  ['Revolut', 'product|started date|completed date|amount|fee', { columns: { fee: 'fee' } }],
  ['Revolut (de)', 'produkt|datum des abschlusses|betrag|gebuhr', { ...dmy, columns: { fee: 'gebuhr' } }],
  ['Revolut (fr)', 'produit|date de debut|date de fin|montant|frais', { ...dmy, columns: { fee: 'frais' } }],
  ['Revolut (es)', 'producto|fecha de finalizacion|importe|comision', { ...dmy, columns: { fee: 'comision' } }],
  ['Revolut (it)', 'prodotto|data di completamento|importo|costo', { ...dmy, columns: { fee: 'costo' } }],
  ['Revolut (pl)', 'produkt|data zrealizowania|kwota|opłata', { ...dmy, columns: { fee: 'opłata' } }],
  ['Wise', 'transferwise id|amount|currency',
    { ...dmy, words: { name: 'merchant|payee name', payer: 'merchant|payer name', text: 'payment reference|description' } }],
  ['Wise (history)', 'direction|finished on|source amount after fees|target amount after fees', {
    columns: { date: 'finished on', amount: 'source amount after fees', currency: 'source currency', direction: 'direction',
      fee: 'source fee amount', name: 'target name', payer: 'source name' },
    sides: { 'source amount after fees': 'target amount after fees', 'source currency': 'target currency', 'source fee amount': '|' },
  }],
  ['Venmo', 'datetime|amount total|funding source',
    { ...us, columns: { date: 'datetime', amount: 'amount total', name: 'to', payer: 'from', text: 'note' } }],
  ['Payoneer', 'time zone|credit amount|debit amount|transfer amount currency', {}],

  ['American Express', 'card member|account|amount', { sign: 'spent' }],
  ['American Express (details)', 'appears on your statement as|amount', { sign: 'spent' }],
  ['Apple Card', 'clearing date|merchant|amount usd', { ...us, sign: 'spent' }],
  ['Bank of America', 'date|amount|running bal', us],
  ['Bank of America (card)', 'posted date|reference number|payee|address|amount', us],
  ['Capital One', 'posted date|card no|debit|credit', { dateOrder: 'mdy' }],
  ['Chase', 'details|posting date|amount|check or slip', us],
  ['Chase (card)', 'transaction date|post date|description|category|type|amount|memo', us],
  ['Citi', 'status|date|description|debit|credit|member name', us],
  ['Discover', 'trans date|post date|description|amount|category', { ...us, sign: 'spent' }],
  ['Schwab', 'checknumber|withdrawal|deposit|runningbalance', us],
  ['USAA', 'description|original description|category|amount|status', us],

  ['Barclays', 'number|account|amount|subcategory|memo', uk],
  ['Lloyds', 'sort code|transaction description|debit amount|credit amount', uk],
  ['Monzo', 'emoji|amount|local amount|notes and tags', {}],
  ['Nationwide', 'transaction type|description|paid out|paid in|balance', dmy],
  ['NatWest', 'type|description|value|balance|account name|account number', dmy],
  ['Starling', 'counter party|reference|amount gbp|balance gbp', uk],

  ['BNP Paribas Fortis', 'volgnummer|uitvoeringsdatum|bedrag|valuta rekening',
    { ...dmy, columns: { currency: 'valuta rekening' } }],
  ['BoursoBank', 'dateop|dateval|label|amount', { ...euro, columns: { date: 'dateop', valueDate: 'dateval', text: 'label' } }],
  ['bunq', 'datum|bedrag|rekening|tegenrekening|naam|omschrijving', dmy],
  ['comdirect', 'buchungstag|vorgang|buchungstext|umsatz in eur', euro],
  ['Commerzbank', 'buchungstag|wertstellung|umsatzart|buchungstext|betrag|wahrung', dmy],
  ['DKB', 'buchungsdatum|zahlungspflichtige r|zahlungsempfanger in|umsatztyp', euro],
  ['ING Germany', 'buchung|auftraggeber empfanger|verwendungszweck|betrag', euro],
  ['ING Netherlands', 'naam omschrijving|af bij|bedrag eur', euro],
  ['KBC', 'rubrieknaam|afschriftnummer|bedrag|munt', { ...dmy, words: { name: 'naam tegenpartij' } }],
  ['Keytrade', 'uittreksel|valutadatum|bedrag|valuta', dmy],
  ['Knab', 'transactiedatum|valutacode|creditdebet|bedrag',
    { ...dmy, columns: { currency: 'valutacode' }, words: { name: 'tegenrekeninghouder' } }],
  ['N26', 'booking date|partner name|partner iban|amount eur', euro],
  ['Rabobank', 'iban bban|volgnr|bedrag|saldo na trn', dmy],
  ['Sparkasse', 'auftragskonto|buchungstag|beguenstigter zahlungspflichtiger|betrag', dmy],
  ['Swedbank', 'client account|row type|amount|debit credit',
    { ...dmy, columns: { direction: 'debit credit' }, leave: ['row type', /^(?!20$)/, 'no_transaction'] }],
  ['Volksbank', 'bezeichnung auftragskonto|betrag|saldo nach buchung', dmy],

  ['neon', 'amount|original amount|subject|wise|spaces', swiss],
  ['PostFinance', 'notification text|credit in chf|debit in chf', swiss],
  ['PostFinance (de)', 'avisierungstext|gutschrift in chf|lastschrift in chf', { ...swiss, columns: { debit: 'lastschrift in chf' } }],
  ['PostFinance (fr)', 'texte de notification|credit en chf|debit en chf',
    { ...swiss, columns: { debit: 'debit en chf', credit: 'credit en chf', text: 'texte de notification' } }],
  ['PostFinance (it)', 'testo di avviso|accredito in chf|addebito in chf', { ...swiss, words: { text: 'testo di avviso' } }],
  ['Raiffeisen Switzerland', 'iban|booked at|credit debit amount', {}],
  ['Swisscard', 'transaction date|card number|amount|debit credit|status', { ...dmy, sign: 'spent' }],
  ['Swisscard (de)', 'transaktionsdatum|kartennummer|betrag|debit kredit|status', { ...dmy, sign: 'spent' }],
  ['UBS', 'abschlussdatum|belastung|gutschrift|einzelbetrag', dmy],
  ['Viseca', 'cardid|amount|merchantname|statetype', { sign: 'spent' }],
  ['ZKB', 'zkb referenz|belastung chf|gutschrift chf', swiss],

  ['Alior', 'kwota operacji|kwota w walucie rachunku|waluta rachunku',
    { ...dmy, columns: { amount: 'kwota w walucie rachunku', currency: 'waluta rachunku' },
      words: { name: 'nazwa odbiorcy', payer: 'nazwa nadawcy', text: 'szczegoły transakcji' } }],
  ['ING Poland', 'dane kontrahenta|kwota transakcji waluta rachunku',
    { ...dmy, words: { name: 'dane kontrahenta' }, leave: ['kwota blokady zwolnienie blokady', /[1-9]/, 'pending'] }],
  ['mBank', 'data operacji|opis operacji|rachunek|kategoria|kwota', polish],
  ['PKO BP', 'data operacji|data waluty|typ transakcji|kwota|waluta', dmy],
]

const needs = banks.map(([, names]) => names.split('|'))

/** @param {string[]} header @returns {Bank | undefined} */
export function bankOf(header) {
  const names = new Set(header.map(plainName))
  const found = banks.find((_, i) => needs[i].every((name) => names.has(name)))
  return found && { name: found[0], sign: 'received', ...found[2] }
}
