// Tables that she takes out of the wallet, for a spreadsheet.

/**
 * A line of CSV (RFC 4180). A cell that a spreadsheet would compute gets an apostrophe in front. So does what follows a
 * semicolon, at which some spreadsheets split a line.
 * @param {string[]} cells
 */
export const csvLine = (cells) =>
  cells.map((cell) => `"${cell.replace(/(^|[;\t\r\n])(?=[\s"]*[=+@-])/g, "$1'").replaceAll('"', '""')}"`).join(',') + '\r\n'
