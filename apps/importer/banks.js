// The banks, cards and payment services that are known by their header. Each has a file in test/banks.
import { plainName } from './csv.js'

/** @import { Answers, Columns, LeftOutReason } from './index.js' */

/**
 * @typedef {object} Facts What holds for each file with that header. A header that several countries have gets no
 *   currency.
 * @property {Answers['sign']} [sign] received, unless it says otherwise
 * @property {Answers['dateOrder']} [dateOrder] for files whose dates leave it open
 * @property {string} [currency]
 * @property {Partial<Record<keyof Columns, string>>} [columns] those that the guess misses. Stored ids depend on the
 *   date, the name and the text, so a guess of these that gives the right sums stays.
 * @property {Partial<Record<'name' | 'payer' | 'text', string>>} [words] better columns for a record's words, which
 *   change no id; of a|b the first that is filled
 * @property {Record<string, string>} [sides] if each row has both sides of a transfer: the column that replaces each of
 *   these where money arrives
 * @property {{column: string, pattern: RegExp, reason: LeftOutReason}} [exclude] rows that match in this column do not
 *   count
 *
 * @typedef {Facts & {name: string}} Bank
 */

/** @type {Facts} */
const us = { currency: 'USD', dateOrder: 'mdy' }
/** @type {Facts} */
const uk = { currency: 'GBP', dateOrder: 'dmy' }
/** @type {Facts} */
const euro = { currency: 'EUR', dateOrder: 'dmy' }
/** @type {Facts} */
const swiss = { currency: 'CHF', dateOrder: 'dmy' }
/** @type {Facts} */
const polish = { currency: 'PLN', dateOrder: 'dmy' }
/** @type {Facts} */
const dmy = { dateOrder: 'dmy' }

/** Matches no heading, so the cell is empty. */
const noColumn = '|'

/**
 * `headings` lists the plain names that the header must all have, separated by |. With `isWholeHeader`, it must have
 * just these, in this order. The first bank that matches wins.
 * @type {(Bank & {headings: string, isWholeHeader?: boolean})[]}
 */
export const banks = [
  {
    name: 'PayPal',
    headings: 'time|currency|gross|fee|net|transaction id',
    columns: { amount: 'net' },
    exclude: { column: 'balance impact', pattern: /^memo$/i, reason: 'no_transaction' },
  },
  {
    name: 'PayPal (de)',
    headings: 'zeitzone|brutto|gebuhr|netto',
    ...dmy,
    columns: { amount: 'netto' },
    exclude: { column: 'auswirkung auf guthaben', pattern: /^memo$/i, reason: 'no_transaction' },
  },
  { name: 'PayPal (fr)', headings: 'heure|fuseau horaire|devise|net', ...dmy, columns: { amount: 'net', name: 'nom' } },
  { name: 'PayPal (es)', headings: 'zona horaria|bruto|neto', ...dmy, columns: { amount: 'neto', name: 'nombre' } },
  {
    name: 'PayPal (it)',
    headings: 'fuso orario|lordo|netto',
    ...dmy,
    columns: { amount: 'netto' },
    words: { name: 'nome' },
  },
  { name: 'Revolut', headings: 'product|started date|completed date|amount|fee', columns: { fee: 'fee' } },
  { name: 'Revolut (de)', headings: 'produkt|datum des abschlusses|betrag|gebuhr', ...dmy, columns: { fee: 'gebuhr' } },
  {
    name: 'Revolut (fr)',
    headings: 'produit|date de debut|date de fin|montant|frais',
    ...dmy,
    columns: { fee: 'frais' },
  },
  {
    name: 'Revolut (es)',
    headings: 'producto|fecha de finalizacion|importe|comision',
    ...dmy,
    columns: { fee: 'comision' },
  },
  { name: 'Revolut (it)', headings: 'prodotto|data di completamento|importo|costo', ...dmy, columns: { fee: 'costo' } },
  { name: 'Revolut (pl)', headings: 'produkt|data zrealizowania|kwota|opłata', ...dmy, columns: { fee: 'opłata' } },
  {
    name: 'Wise',
    headings: 'transferwise id|amount|currency',
    ...dmy,
    words: { name: 'merchant|payee name', payer: 'merchant|payer name', text: 'payment reference|description' },
  },
  {
    name: 'Wise (history)',
    headings: 'direction|finished on|source amount after fees|target amount after fees',
    columns: {
      date: 'finished on',
      amount: 'source amount after fees',
      currency: 'source currency',
      direction: 'direction',
      fee: 'source fee amount',
      name: 'target name',
      payer: 'source name',
    },
    sides: {
      'source amount after fees': 'target amount after fees',
      'source currency': 'target currency',
      'source fee amount': noColumn,
    },
  },
  {
    name: 'Venmo',
    headings: 'datetime|amount total|funding source',
    ...us,
    columns: { date: 'datetime', amount: 'amount total', name: 'to', payer: 'from', text: 'note' },
  },
  { name: 'Payoneer', headings: 'time zone|credit amount|debit amount|transfer amount currency' },

  { name: 'American Express', headings: 'card member|account|amount', sign: 'spent' },
  { name: 'American Express (details)', headings: 'appears on your statement as|amount', sign: 'spent' },
  { name: 'Apple Card', headings: 'clearing date|merchant|amount usd', ...us, sign: 'spent' },
  { name: 'Bank of America', headings: 'date|amount|running bal', ...us },
  { name: 'Bank of America (card)', headings: 'posted date|reference number|payee|address|amount', ...us },
  { name: 'Capital One', headings: 'posted date|card no|debit|credit', dateOrder: 'mdy' },
  { name: 'Chase', headings: 'details|posting date|amount|check or slip', ...us },
  { name: 'Chase (card)', headings: 'transaction date|post date|description|category|type|amount|memo', ...us },
  { name: 'Citi', headings: 'status|date|description|debit|credit|member name', ...us },
  { name: 'Citi (one cardholder)', headings: 'status|date|description|debit|credit', isWholeHeader: true },
  { name: 'Discover', headings: 'trans date|post date|description|amount|category', ...us, sign: 'spent' },
  { name: 'Schwab', headings: 'checknumber|withdrawal|deposit|runningbalance', ...us },
  { name: 'USAA', headings: 'description|original description|category|amount|status', ...us },

  { name: 'Barclays', headings: 'number|account|amount|subcategory|memo', ...uk },
  { name: 'Lloyds', headings: 'sort code|transaction description|debit amount|credit amount', ...uk },
  { name: 'Monzo', headings: 'emoji|amount|local amount|notes and tags' },
  { name: 'Nationwide', headings: 'transaction type|description|paid out|paid in|balance', ...dmy },
  { name: 'NatWest', headings: 'type|description|value|balance|account name|account number', ...dmy },
  { name: 'Starling', headings: 'counter party|reference|amount gbp|balance gbp', ...uk },

  {
    name: 'BNP Paribas Fortis',
    headings: 'volgnummer|uitvoeringsdatum|bedrag|valuta rekening',
    ...dmy,
    columns: { currency: 'valuta rekening' },
  },
  {
    name: 'BoursoBank',
    headings: 'dateop|dateval|label|amount',
    ...euro,
    columns: { date: 'dateop', valueDate: 'dateval', text: 'label' },
  },
  { name: 'bunq', headings: 'datum|bedrag|rekening|tegenrekening|naam|omschrijving', ...dmy },
  { name: 'comdirect', headings: 'buchungstag|vorgang|buchungstext|umsatz in eur', ...euro },
  { name: 'Commerzbank', headings: 'buchungstag|wertstellung|umsatzart|buchungstext|betrag|wahrung', ...dmy },
  { name: 'DKB', headings: 'buchungsdatum|zahlungspflichtige r|zahlungsempfanger in|umsatztyp', ...euro },
  { name: 'ING Germany', headings: 'buchung|auftraggeber empfanger|verwendungszweck|betrag', ...euro },
  { name: 'ING Netherlands', headings: 'naam omschrijving|af bij|bedrag eur', ...euro },
  { name: 'KBC', headings: 'rubrieknaam|afschriftnummer|bedrag|munt', ...dmy, words: { name: 'naam tegenpartij' } },
  { name: 'Keytrade', headings: 'uittreksel|valutadatum|bedrag|valuta', ...dmy },
  {
    name: 'Knab',
    headings: 'transactiedatum|valutacode|creditdebet|bedrag',
    ...dmy,
    columns: { currency: 'valutacode' },
    words: { name: 'tegenrekeninghouder' },
  },
  { name: 'N26', headings: 'booking date|partner name|partner iban|amount eur', ...euro },
  { name: 'Rabobank', headings: 'iban bban|volgnr|bedrag|saldo na trn', ...dmy },
  { name: 'Sparkasse', headings: 'auftragskonto|buchungstag|beguenstigter zahlungspflichtiger|betrag', ...dmy },
  {
    name: 'Swedbank',
    headings: 'client account|row type|amount|debit credit',
    ...dmy,
    columns: { direction: 'debit credit' },
    exclude: { column: 'row type', pattern: /^(?!20$)/, reason: 'no_transaction' },
  },
  { name: 'Volksbank', headings: 'bezeichnung auftragskonto|betrag|saldo nach buchung', ...dmy },

  { name: 'neon', headings: 'amount|original amount|subject|wise|spaces', ...swiss },
  { name: 'PostFinance', headings: 'notification text|credit in chf|debit in chf', ...swiss },
  {
    name: 'PostFinance (de)',
    headings: 'avisierungstext|gutschrift in chf|lastschrift in chf',
    ...swiss,
    columns: { debit: 'lastschrift in chf' },
  },
  {
    name: 'PostFinance (fr)',
    headings: 'texte de notification|credit en chf|debit en chf',
    ...swiss,
    columns: { debit: 'debit en chf', credit: 'credit en chf', text: 'texte de notification' },
  },
  {
    name: 'PostFinance (it)',
    headings: 'testo di avviso|accredito in chf|addebito in chf',
    ...swiss,
    words: { text: 'testo di avviso' },
  },
  { name: 'Raiffeisen Switzerland', headings: 'iban|booked at|credit debit amount' },
  { name: 'Swisscard', headings: 'transaction date|card number|amount|debit credit|status', ...dmy, sign: 'spent' },
  {
    name: 'Swisscard (de)',
    headings: 'transaktionsdatum|kartennummer|betrag|debit kredit|status',
    ...dmy,
    sign: 'spent',
  },
  { name: 'UBS', headings: 'abschlussdatum|belastung|gutschrift|einzelbetrag', ...dmy },
  { name: 'Viseca', headings: 'cardid|amount|merchantname|statetype', sign: 'spent' },
  { name: 'ZKB', headings: 'zkb referenz|belastung chf|gutschrift chf', ...swiss },

  {
    name: 'Alior',
    headings: 'kwota operacji|kwota w walucie rachunku|waluta rachunku',
    ...dmy,
    columns: { amount: 'kwota w walucie rachunku', currency: 'waluta rachunku' },
    words: { name: 'nazwa odbiorcy', payer: 'nazwa nadawcy', text: 'szczegoły transakcji' },
  },
  {
    name: 'ING Poland',
    headings: 'dane kontrahenta|kwota transakcji waluta rachunku',
    ...dmy,
    words: { name: 'dane kontrahenta' },
    exclude: { column: 'kwota blokady zwolnienie blokady', pattern: /[1-9]/, reason: 'pending' },
  },
  { name: 'mBank', headings: 'data operacji|opis operacji|rachunek|kategoria|kwota', ...polish },
  { name: 'PKO BP', headings: 'data operacji|data waluty|typ transakcji|kwota|waluta', ...dmy },
]

const requiredHeadings = banks.map(({ headings }) => headings.split('|'))

/**
 * @param {string[]} header
 * @returns {Bank | undefined}
 */
export function bankOf(header) {
  const names = new Set(header.map(plainName))
  const bank = banks.find(({ headings, isWholeHeader }, i) => {
    if (isWholeHeader) return [...names].join('|') === headings
    return requiredHeadings[i].every((name) => names.has(name))
  })
  return bank ? { sign: 'received', ...bank } : undefined
}
