// Random choices for the generators of test files.

/**
 * Builds the choices on a seeded source.
 * @param {(n: number) => number} below returns a random integer from 0 to n - 1
 */
export function randomChoices(below) {
  const pick = (...options) => options[below(options.length)]
  const oneIn = (n) => below(n) === 0
  const syllable = () => pick(...'kmnvz') + pick(...'aeiou')
  const nonsenseWord = () => Array.from({ length: 4 }, syllable).join('')
  return { below, pick, oneIn, nonsenseWord }
}
