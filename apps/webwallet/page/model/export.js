// Writes CSV that is safe to open in a spreadsheet.

const negativeNumber = /^ *-[.,]*\d[\d.,]*$/

// A formula starts with =, +, @ or -, or their full-width forms, possibly after quotes, spaces or control characters.
const formulaAtStart = /^["\p{Z}\p{C}]*[=+@＝＋－＠-]/u
const breakBeforeFormula = /[;\t\r\n](?=(?:["\p{Z}]|[^\P{C}\t\r\n])*[=+@＝＋－＠-])/gu

/**
 * Puts an apostrophe wherever a spreadsheet would find a formula, also one that splits lines at semicolons or tabs. It
 * is the rule of EscapeFormulas in internal/table.
 * @param {string} cell
 */
function asText(cell) {
  if (negativeNumber.test(cell)) return cell

  const text = cell.replace(breakBeforeFormula, "$&'")
  return formulaAtStart.test(cell) ? `'${text}` : text
}

/**
 * A line of CSV (RFC 4180) in which no cell is a formula.
 * @param {string[]} cells
 */
export function csvLine(cells) {
  const quoted = cells.map((cell) => `"${asText(cell).replaceAll('"', '""')}"`)
  return quoted.join(',') + '\r\n'
}
