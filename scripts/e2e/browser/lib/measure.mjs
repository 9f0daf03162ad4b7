// What the benchmarks share.

/**
 * Returns the minimum, median and maximum of some measurements.
 * @param {number[]} values
 */
export function summarise(values) {
  const sorted = values.toSorted((a, b) => a - b)
  return { min: sorted[0], median: sorted[Math.floor(sorted.length / 2)], max: sorted.at(-1) }
}

/**
 * Runs a task, and adds to its result the processor time of the page's main thread, as `cpuMs`.
 * @param {import('playwright-core').CDPSession} cdp
 * @param {() => Promise<object>} task
 */
export async function withProcessorTime(cdp, task) {
  await cdp.send('Performance.enable', { timeDomain: 'threadTicks' })
  const before = await threadSeconds(cdp)
  const result = await task()
  const after = await threadSeconds(cdp)
  return { ...result, cpuMs: 1000 * (after - before) }
}

async function threadSeconds(cdp) {
  const { metrics } = await cdp.send('Performance.getMetrics')
  return metrics.find(({ name }) => name === 'ThreadTime').value
}
