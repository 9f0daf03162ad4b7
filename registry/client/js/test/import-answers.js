// Lets the tests of the importers give answers without knowing the key of a file's layout.

/**
 * Returns a value for the options `answers` and `remembered` of readExport that has the same answers under every key.
 */
export const forEveryLayout = (answers) => new Proxy({}, { get: () => answers })
