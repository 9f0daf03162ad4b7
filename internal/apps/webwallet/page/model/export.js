// Tables that she takes out of the wallet, for a spreadsheet.

const number = /^ *-[.,]*\d[\d.,]*$/
const formulaAtStart = /^["\p{Z}\p{C}]*[=+@＝＋－＠-]/u
const breakBeforeFormula = /[;\t\r\n](?=(?:["\p{Z}]|[^\P{C}\t\r\n])*[=+@＝＋－＠-])/gu

/**
 * Puts an apostrophe wherever a spreadsheet would find a formula, also one that splits lines at semicolons or tabs.
 * It is the rule of AsText in internal/plumbing/table.
 * @param {string} cell
 */
function asText(cell) {
  if (number.test(cell)) return cell

  const text = cell.replace(breakBeforeFormula, "$&'")
  return formulaAtStart.test(cell) ? `'${text}` : text
}

/** A line of CSV (RFC 4180) in which no cell is a formula. @param {string[]} cells */
export const csvLine = (cells) => cells.map((cell) => `"${asText(cell).replaceAll('"', '""')}"`).join(',') + '\r\n'
