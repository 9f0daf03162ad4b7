// Writes made-up OFX, CAMT and XLSX files.
import { zip } from './exports.js'

const escaped = (text) => String(text).replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;')
const tag = (name, ...content) => `<${name}>${content.flat().join('')}</${name}>`

export const march = (day) => `2026-03-${String(day).padStart(2, '0')}`

/** rows have a type, a day of March, an amount, a name, and perhaps an id. */
export function ofxFile(rows, { ledger, asOf = '20260331', isCard = false, isXML = false } = {}) {
  const value = (name, text) => (isXML ? tag(name, escaped(text)) : `<${name}>${escaped(text)}\n`)
  const transactions = rows.map(([type, day, amount, name, id = `${day}${name}`]) => tag('STMTTRN', value('TRNTYPE', type),
    value('DTPOSTED', march(day).replaceAll('-', '')), value('TRNAMT', amount), value('FITID', id), value('NAME', name)))

  return tag('OFX', tag(isCard ? 'CCSTMTRS' : 'STMTRS', value('CURDEF', 'EUR'),
    tag('BANKTRANLIST', value('DTEND', '20260331'), transactions),
    ledger === undefined ? '' : tag('LEDGERBAL', value('BALAMT', ledger), value('DTASOF', asOf)),
    tag('AVAILBAL', value('BALAMT', '7777.00'), value('DTASOF', asOf))))
}

/** Each statement has balances as pairs of type and amount, and entries. The account is Ana's. */
export function camtFile(statements, { isReport = false, version = 8 } = {}) {
  const money = (amount) => `<Amt Ccy="EUR">${Math.abs(amount).toFixed(2)}</Amt>${tag('CdtDbtInd', amount < 0 ? 'DBIT' : 'CRDT')}`
  const since8 = (name, content) => (version >= 8 ? tag(name, content) : content)
  const balance = ([type, amount]) => tag('Bal', tag('Tp', tag('CdOrPrtry', tag('Cd', type))), money(amount))
  const entry = ({ day, amount, status = 'BOOK', debtor = '', creditor = '', isReversal = false }) => tag('Ntry', money(amount),
    tag('RvslInd', isReversal), tag('Sts', since8(/^[A-Z]{4}$/.test(status) ? 'Cd' : 'Prtry', status)),
    tag('BookgDt', tag('Dt', march(day))), tag('NtryDtls', tag('TxDtls', tag('RltdPties',
      tag('Dbtr', since8('Pty', tag('Nm', debtor))), tag('Cdtr', since8('Pty', tag('Nm', creditor)))))))

  const bodies = statements.map(({ balances = [], entries }) =>
    tag(isReport ? 'Rpt' : 'Stmt', tag('Acct', tag('Ownr', tag('Nm', 'Ana'))), balances.map(balance), entries.map(entry)))
  return tag('Document', tag(isReport ? 'BkToCstmrAcctRpt' : 'BkToCstmrStmt', bodies))
}

/** The parts of a workbook with these sheets. A cell is a text, a number, a Date, or {xml}. */
export function xlsxParts(sheets, { inline = false, date1904 = false, dateFormat, numberFormat = '#,##0.00' } = {}) {
  const strings = []
  const cell = (value, place) => {
    if (value === '') return ''
    if (value.xml) return value.xml
    if (value instanceof Date) return `<c r="${place}" s="1">${tag('v', value / 86_400_000 + (date1904 ? 24_107 : 25_569))}</c>`
    if (typeof value === 'number') return `<c r="${place}" s="2">${tag('v', value.toPrecision(17))}</c>`
    if (inline) return `<c r="${place}" t="inlineStr">${tag('is', tag('t', escaped(value)))}</c>`

    if (!strings.includes(value)) strings.push(value)
    return `<c r="${place}" t="s">${tag('v', strings.indexOf(value))}</c>`
  }
  const row = (cells, at) =>
    `<row r="${at + 1}">${cells.map((value, i) => cell(value, String.fromCharCode(65 + i) + (at + 1))).join('')}</row>`
  const link = (id, type) => `<Relationship Id="${id}" Type="relationships/${type}" Target="${id}.xml"/>`
  const format = (id, code) => `<numFmt numFmtId="${id}" formatCode="${escaped(code)}"/>`
  const styles = (...ids) => ids.map((id) => `<xf numFmtId="${id}"/>`)

  const names = Object.keys(sheets)
  return {
    ...Object.fromEntries(names.map((name, i) => [`xl/sheet${i}.xml`, tag('worksheet', tag('sheetData', sheets[name].map(row)))])),
    'xl/workbook.xml': tag('workbook', `<workbookPr date1904="${Number(date1904)}"/>`,
      tag('sheets', names.map((name, i) => `<sheet name="${name}" r:id="sheet${i}"/>`))),
    'xl/_rels/workbook.xml.rels': tag('Relationships', names.map((_, i) => link(`sheet${i}`, 'worksheet')),
      link('strings', 'sharedStrings'), link('styles', 'styles')),
    'xl/strings.xml': tag('sst', strings.map((text) => tag('si', tag('t', escaped(text))))),
    'xl/styles.xml': tag('styleSheet', tag('numFmts', format(164, numberFormat), dateFormat ? format(165, dateFormat) : ''),
      tag('cellStyleXfs', styles(0)), tag('cellXfs', styles(0, dateFormat ? 165 : 14, 164))),
  }
}

export const xlsxFile = (sheets, options) => zip(xlsxParts(sheets, options))
