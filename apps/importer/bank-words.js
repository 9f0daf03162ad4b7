// The words of banks for a row's status, its direction, and for balances.
// The patterns match the output of plainName: lower case, without accents and punctuation.
import { readDirection } from './amounts.js'
import { plainName } from './csv.js'

/**
 * Builds a pattern that matches a whole text against any of the alternatives.
 * @param {...string} words
 */
const oneOf = (...words) => new RegExp(`^(${words.join('|')})$`)

const statuses = /** @type {const} */ ([
  [
    'booked',
    oneOf(
      'booked|posted|cleared|completed?|settled|issued|executed|processed|paid|success(ful)?',
      '(umsatz )?gebucht|abgeschlossen|ausgefuhrt|termine|effectue|comptabilise|accepte|completad[oa]|contabilizado|concluido',
      'completat[oa]|contabilizzato|eseguito|geaccepteerd|voltooid|geboekt|zakonczon[oa]|zrealizowan[oa]|zaksiegowan[oa]|udf.rt',
      'bokford|bokført|bogført|genomford|zauctovano|provedeno|konyvelt|teljesult|efetivad[oa]|tamamlandı',
      '(исполнен|выполнен|проведен|обработан|завершен)[ао]?|успешно|виконано',
    ),
  ],
  [
    'pending',
    oneOf(
      'ausstehend|in sospeso|autorizzato|retenid[oa]|in behandeling|pendente|oczekuj\\w*|blokada|venter',
      'on hold|scheduled|processing|in progress|uncleared',
      'in bearbeitung|en cours|en proceso|em processamento|afventer|blokace|fuggoben|beklemede',
      'в обработке|обрабатывается|ожидает( подтверждения)?|в обробці',
    ),
  ],
  [
    'cancelled',
    oneOf(
      'reverted|declined|failed|cancell?ed|denied|rejected|refused|abgelehnt|fehlgeschlagen|refusee?|annulee?',
      'rechazad[oa]|denegad[oa]|cancelad[oa]|recusad[oa]|rifiutat[oa]|annullat[oa]|geweigerd|geannuleerd',
      'odrzucon[oa]|cofniet[oa]|anulowan[oa]|avvist|afvist|nekad|zamitnuto|elutasitva|reddedildi',
      '(отклонен|отменен)[ао]?|відхилено|скасовано',
    ),
  ],
])

export const pendingWords = /\bpending|vorgemerkt|en attente|pendiente|in attesa|^(authori[sz]ed|reserv\w*|offen)$/i
export const pendingTitle = oneOf('(pending|vorgemerkte)( \\w+)?', '\\w+ (en attente|pendientes|in attesa)')

/**
 * What a cell of the status column says, if that is known.
 * @param {string} text
 */
export function readStatus(text) {
  if (/^[-–—]*$/.test(text)) return 'booked'
  if (pendingWords.test(text)) return 'pending'
  const word = plainName(text)
  return statuses.find(([, words]) => words.test(word))?.[0]
}

/** @param {string} word */
export const isUnbooked = (word) => readStatus(word) === 'pending' || readStatus(word) === 'cancelled'

const unpaidWords = oneOf('bounced|dishonou?red|unpaid|not paid|void(ed)?|geplatzt|impayee?|impagad[oa]|insoluto')

/**
 * Whether a cell says only that a payment has failed. The bank may have booked it even so, and reversed it later.
 * @param {string} text
 */
export const saysFailed = (text) => readStatus(text) === 'cancelled' || unpaidWords.test(plainName(text))

const failureStems = new RegExp(
  [
    'return|revers|reject|declin|fail|cancel|bounce|refus|denied|unpaid|insufficient|charge ?back|\\bnsf\\b|\\bvoid|stopped',
    'ruck(lauf|last|buch|gabe)|storn|retour|abgelehnt|fehlgeschl|deckung|rejet|impay|annul|anul',
    'devuel|devol|rechaz|estorn|respint|rifiut|insolut|terug|geweiger|zwrot|odrzuc|retur|возврат|отказ',
  ].join('|'),
)

/**
 * Whether a note has a word that can mean a failed payment. Other notes, such as "birthday", are the holder's own.
 * @param {string} text
 */
export const mayMeanFailure = (text) => saysFailed(text) || failureStems.test(plainName(text))

const debitWords = oneOf(
  'belastung|ausgang|ausgabe|lastschrift|addebito|uscita|debito|cargo|obciazenie|outflow|expense|outgoing',
)

const creditWords = oneOf(
  'k|gutschrift|eingang|einnahme|accredito|entrata|credito|abono|uznanie|inflow|income|incoming',
)

/**
 * Reads a cell of the debit/credit column. It knows more words than readDirection.
 * @param {string} text
 */
export function directionOf(text) {
  const direction = readDirection(text)
  if (direction) return direction

  const word = plainName(text)
  if (debitWords.test(word)) return 'debit'
  if (creditWords.test(word)) return 'credit'
  return undefined
}

/** Patterns of headings, by what the column holds. */
export const columnNames = {
  status:
    /^((transaction|payment) )?(status|statut|estado|stato|etat|stan|statetype|статус)( transakcji| operacji| операции)?$/,
  statusPart: /status|statut|estado|статус/,
  /** Columns with a few repeating words that are no status. */
  category:
    /typ|tipo|art$|[ck]ategor|soort|rodzaj|vorgang|method|channel|product|country|land$|location|\btags?$|тип|категори/,
  payer: new RegExp(
    'payer|debtor|sender|remitter|^from$|auftraggeber|zahlungspflicht|zahler|opdrachtgever|donneur|emetteur|' +
      'ordenante|remitente|pagador|ordinante|nadawc|avsandare|maksaja|плательщик|отправитель',
  ),
  payee:
    /payee|creditor|recipient|receiver|^to$|empfa(e)?nger|begu(e)?nstig|beneficia|destinata|odbiorc|mottagare|saaja|получатель/,
  party: /counter ?party|partner|tegenpartij|contrepartie|gegenpartei|kontrahent|контрагент/,
  partyDetail: /bank|blz|kto|swift|code|number|nummer|country|ref|typ|rachun|rekening|банк|счет/,
  contact: /adres|anschrift|stra(ss|ß)e|direccion|indirizzo|endereco|mail|phone|telefon|адрес/,
  holder: oneOf(
    '(account|card) ?(holder|owner)( name)?|(konto|karten)inhaber( ?in)?|(rekening|kaart)houder',
    'titulaire|titular|intestatario',
  ),
  text: /purpose|^notes?$|message|comment|communication|betreff|historico|назначение|основание/,
  direction: oneOf(
    'direction|richtung|sens|d ?[ck]|c ?d|dr ?cr|cr ?dr|s ?h|soll haben|af bij|in out',
    '(deb[ie]to? ?[ck]redito?|[ck]redito? ?deb[ie]to?)( indicator)?',
  ),
  balance: /balance|\bbal$|saldo|solde|kontostand|guthaben|zustatek|egyenleg|остаток/,
  fee: oneOf('fees?|charges?|commission[ei]?|gebuhr(en)?|frais|comision|kosten|prowizja|opłata'),
  rate: /\brate\b|(exchange|fx|currency)rate|kurs(i|si)?\b|\bkurz\b|koers\b|\bcours\b|\btaux\b|cambio|arfolyam|курс/,
  /** The shop's amount or currency. "Local" can mean either side. */
  foreign:
    /origin|\borig\b|urspr|oorspr|foreign|fremd|vreemd|puvodni|etranger|extranjer|estera|^currency ?amount|valutabel|utl\w* belopp/,
  /** The account's amount or currency. */
  billed: /billed|billing|settle|(account|card|home) (currency|amount)|abrechnung|kontowahrung|rachunku|счета/,
  /** A part of the amount, in the same currency. */
  part: /\b(tax|vat|mwst|tip|net|netto|gross|brutto|fees?|cashback)\b/,
  /** Money in the minor unit of its currency. */
  cents:
    /(\b|amount|betrag|euro)(in)?(cents?|centen|centimes|centesimi|centimos|centavos|pence|rappen|[oø]re|grosz\w*|minor(units?)?)\b|копе/,
  booking:
    /book(ing|ed)? ?date|post(ing|ed)? ?date|date posted|^buchung|boekdatum|bo[kg]f.r|comptab|contab|ksiegowania|zauct|обработки/,
  /** Numbers that are not meant to change the account. */
  aside: /original|ursprung|oorspr|foreign|fremd|local|puvodni|\btax|\bvat\b|limit|time|zeit/,
}

/** Words for a kind of payment. A column that has one is no status. */
export const paymentType = new RegExp(
  '^(card|pos|atm|visa|transfer|purchase|sale|fee|direct debit|standing order|karte|' +
    'kartenzahlung|uberweisung|lastschrift|dauerauftrag|virement|prelevement|compra|transferencia|bonifico|przelew)( payment)?$',
)

/** A word that says how a payment was made, and nothing about its party or purpose. */
export const kindWord = oneOf(
  'card|debit|credit|pos|atm|visa|mastercard|maestro|sepa|transfer|purchase|payment|direct|standing|order',
  'withdrawal|deposit|online|karte(nzahlung)?|uberweisung|\\w*lastschrift|gutschrift|dauerauftrag|carte|paiement|virement|prelevement',
  'compra|tarjeta|pago|recibo|transferencia|carta|pagamento|bonifico|addebito|betaling|overboeking|incasso|przelew|kortkop|varekjøp',
)

export const openingBalanceWords = new RegExp(
  '(opening|beginning|starting|previous) balance|balance brought forward|(anfangs|begin)saldo|' +
    'alter kontostand|saldo (anterior|inicial|iniziale|poczatkowe)|solde (initial|precedent)|ancien solde',
)

export const closingBalanceWords = new RegExp(
  '(closing|ending) balance|balance carried forward|(end|eind|schluss)saldo|neuer kontostand|' +
    'saldo (finale?|koncowe)|solde final|nouveau solde',
)

const balancePrefix =
  /^((opening|closing|beginning|ending) balance|balance \w+ forward|(anfangs|end)saldo|(alter|neuer) kontostand)\b/i

const balanceLabel = oneOf(
  openingBalanceWords.source,
  closingBalanceWords.source,
  's ?a ?l ?d ?o|turnover',
  'saldo (total |final )?(disponivel )?(do |del )?dia|(daily|end of day) balance|tages(end)?saldo',
)

/**
 * Whether a text is the name of a balance, and nothing else.
 * @param {string} text as written
 */
export const isBalanceLabel = (text) => mentionsBalance(text) && balanceLabel.test(plainName(text))

/**
 * Whether a cell calls its row a balance or a turnover.
 * @param {string} text as written
 */
export function mentionsBalance(text) {
  if (balancePrefix.test(text)) return true
  // This cheap test spares most cells the call of plainName.
  const mayMatch = /s ?[ao] ?l ?d|balance|turnover/i.test(text)
  return mayMatch && balanceLabel.test(plainName(text))
}

const turnoverLabel = oneOf(
  'totals? (of )?(debits?|credits?|withdrawals|deposits|(money |paid )?(in|out))',
  '(debits?|credits?) total',
  'summe (der )?(soll|haben|belastungen|gutschriften|ausgange|eingange)',
  'total (des? )?(debito?s|credito?s|cargos|abonos)',
  'totaal (af|bij|debet|credit)',
  'totale (addebiti|accrediti|uscite|entrate)',
)

/**
 * Whether a text is the name of the sum of all debits, or of all credits.
 * @param {string} text as written
 */
export const isTurnoverLabel = (text) => /tota|summe/i.test(text) && turnoverLabel.test(plainName(text))

const carriedForwardWords = {
  sum: /balance|saldo|solde|kontostand|skyldig|skuld|owed|outstanding|zustatek|остаток/,
  earlier: new RegExp(
    'previous|prior|\\blast\\b|forward|carried|\\bb f\\b|vortrag|ubertrag|vormonat|vorig|vorherig|letzte|forrige|' +
      'foregaende|in[dn]?gaende|preced|anterior|report|riport|poprzedni|pocatecni|входящий',
  ),
  payment: /pay|paid|interest|fee|zahlung|ausgleich|zins|betal|rente|ranta|paiement|reglement|pag[oa]|interes|juros/,
}

/**
 * Whether a text names a balance carried forward from an earlier statement.
 * @param {string} text as written
 */
export function isCarriedForwardLabel(text) {
  const words = plainName(text)
  return (
    carriedForwardWords.sum.test(words) &&
    carriedForwardWords.earlier.test(words) &&
    !carriedForwardWords.payment.test(words)
  )
}
