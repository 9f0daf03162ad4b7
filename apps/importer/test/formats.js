// Writes made-up OFX, CAMT and XLSX files.
import { zip } from './exports.js'

const escaped = (text) => String(text).replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;')
const tag = (name, ...content) => `<${name}>${content.flat().join('')}</${name}>`

export const march = (day) => `2026-03-${String(day).padStart(2, '0')}`

/**
 * Writes an OFX file. Each row is [type, day of March, amount, name, optional id], and `ledger` is the closing balance.
 */
export function ofxFile(rows, { ledger, asOf = '20260331', isCard = false, isXML = false } = {}) {
  const value = (name, text) => (isXML ? tag(name, escaped(text)) : `<${name}>${escaped(text)}\n`)
  const transactions = rows.map(([type, day, amount, name, id = `${day}${name}`]) =>
    tag(
      'STMTTRN',
      value('TRNTYPE', type),
      value('DTPOSTED', march(day).replaceAll('-', '')),
      value('TRNAMT', amount),
      value('FITID', id),
      value('NAME', name),
    ),
  )

  const balance = (name, amount) => tag(name, value('BALAMT', amount), value('DTASOF', asOf))
  const statement = [
    value('CURDEF', 'EUR'),
    tag('BANKTRANLIST', value('DTEND', '20260331'), transactions),
    ledger === undefined ? '' : balance('LEDGERBAL', ledger),
    balance('AVAILBAL', '7777.00'),
  ]
  return tag('OFX', tag(isCard ? 'CCSTMTRS' : 'STMTRS', statement))
}

/** Writes a CAMT file. Each statement has balances as pairs of type and amount, and entries. The account is Ana's. */
export function camtFile(statements, { isReport = false, version = 8 } = {}) {
  const money = (amount) =>
    `<Amt Ccy="EUR">${Math.abs(amount).toFixed(2)}</Amt>${tag('CdtDbtInd', amount < 0 ? 'DBIT' : 'CRDT')}`
  const wrapSinceV8 = (name, content) => (version >= 8 ? tag(name, content) : content)
  const balance = ([type, amount]) => tag('Bal', tag('Tp', tag('CdOrPrtry', tag('Cd', type))), money(amount))
  const party = (role, name) => tag(role, wrapSinceV8('Pty', tag('Nm', name)))
  const entry = ({ day, amount, status = 'BOOK', debtor = '', creditor = '', isReversal = false }) => {
    const isStandardStatus = /^[A-Z]{4}$/.test(status)
    const parties = tag('RltdPties', party('Dbtr', debtor), party('Cdtr', creditor))
    return tag(
      'Ntry',
      money(amount),
      tag('RvslInd', isReversal),
      tag('Sts', wrapSinceV8(isStandardStatus ? 'Cd' : 'Prtry', status)),
      tag('BookgDt', tag('Dt', march(day))),
      tag('NtryDtls', tag('TxDtls', parties)),
    )
  }

  const bodies = statements.map(({ balances = [], entries }) =>
    tag(
      isReport ? 'Rpt' : 'Stmt',
      tag('Acct', tag('Ownr', tag('Nm', 'Ana'))),
      balances.map(balance),
      entries.map(entry),
    ),
  )
  return tag('Document', tag(isReport ? 'BkToCstmrAcctRpt' : 'BkToCstmrStmt', bodies))
}

/** The ids of number formats. A workbook's own begin at 164. */
const formatIds = { general: 0, builtInDate: 14, number: 164, date: 165 }

/** Returns a date as a spreadsheet stores it: in days since 1900 or 1904. */
function serialDay(date, date1904) {
  const daysUntil1970 = date1904 ? 24_107 : 25_569
  return date / 86_400_000 + daysUntil1970
}

/** Writes the styles: 0 is general, 1 is for dates, and 2 for numbers. */
function styleSheet(numberFormat, dateFormat) {
  const format = (id, code) => `<numFmt numFmtId="${id}" formatCode="${escaped(code)}"/>`
  const styles = (...ids) => ids.map((id) => `<xf numFmtId="${id}"/>`)
  const dateId = dateFormat ? formatIds.date : formatIds.builtInDate

  return tag(
    'styleSheet',
    tag('numFmts', format(formatIds.number, numberFormat), dateFormat ? format(dateId, dateFormat) : ''),
    tag('cellStyleXfs', styles(formatIds.general)),
    tag('cellXfs', styles(formatIds.general, dateId, formatIds.number)),
  )
}

/** The parts of a workbook with these sheets. A cell is a text, a number, a Date, or {xml}. */
export function xlsxParts(sheets, { inline = false, date1904 = false, dateFormat, numberFormat = '#,##0.00' } = {}) {
  const strings = []

  // In a cell, r is its reference, s its style (see styleSheet), and t its type. Shared texts go into `strings`.
  const cell = (value, reference) => {
    if (value === '') return ''
    if (value.xml) return value.xml
    if (value instanceof Date) return `<c r="${reference}" s="1">${tag('v', serialDay(value, date1904))}</c>`
    if (typeof value === 'number') return `<c r="${reference}" s="2">${tag('v', value.toPrecision(17))}</c>`
    if (inline) return `<c r="${reference}" t="inlineStr">${tag('is', tag('t', escaped(value)))}</c>`

    if (!strings.includes(value)) strings.push(value)
    return `<c r="${reference}" t="s">${tag('v', strings.indexOf(value))}</c>`
  }

  const row = (values, index) => {
    const rowNumber = index + 1
    const cells = values.map((value, column) => cell(value, String.fromCharCode(65 + column) + rowNumber))
    return `<row r="${rowNumber}">${cells.join('')}</row>`
  }
  const link = (id, type) => `<Relationship Id="${id}" Type="relationships/${type}" Target="${id}.xml"/>`

  const names = Object.keys(sheets)
  return {
    ...Object.fromEntries(
      names.map((name, i) => [`xl/sheet${i}.xml`, tag('worksheet', tag('sheetData', sheets[name].map(row)))]),
    ),
    'xl/workbook.xml': tag(
      'workbook',
      `<workbookPr date1904="${Number(date1904)}"/>`,
      tag(
        'sheets',
        names.map((name, i) => `<sheet name="${name}" r:id="sheet${i}"/>`),
      ),
    ),
    'xl/_rels/workbook.xml.rels': tag(
      'Relationships',
      names.map((_, i) => link(`sheet${i}`, 'worksheet')),
      link('strings', 'sharedStrings'),
      link('styles', 'styles'),
    ),
    'xl/strings.xml': tag(
      'sst',
      strings.map((text) => tag('si', tag('t', escaped(text)))),
    ),
    'xl/styles.xml': styleSheet(numberFormat, dateFormat),
  }
}

export const xlsxFile = (sheets, options) => zip(xlsxParts(sheets, options))
