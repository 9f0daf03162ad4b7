// Starts Swagger UI on this server's openapi.yaml.

/**
 * @typedef {{name?: string, example?: unknown}} Parameter
 * @typedef {{tags: string[], parameters?: Parameter[], 'x-dcann-resolver'?: string}} Operation
 * @typedef {object} Specification
 * @property {{description: string}} info
 * @property {{url: string}[]} servers
 * @property {{name: string}[]} tags
 * @property {Record<string, Record<string, Operation> & {parameters?: Parameter[]}>} paths
 */

const methods = ['get', 'post']

// Only the browser knows the server's public scheme, host and path prefix.
const base = location.origin + new URL('..', location.href).pathname

/**
 * Removes the operations that only a node serves, and the groups that become empty.
 * @param {Specification} spec
 */
function keepResolverOperations(spec) {
  /** @type {Set<string>} */
  const usedTags = new Set()
  for (const [path, item] of Object.entries(spec.paths)) {
    for (const method of methods) {
      if (item[method]?.['x-dcann-resolver']) {
        for (const tag of item[method].tags) usedTags.add(tag)
      } else {
        delete item[method]
      }
    }
    if (!methods.some((method) => method in item)) delete spec.paths[path]
  }

  spec.tags = spec.tags.filter((tag) => usedTags.has(tag.name))
}

/**
 * Moves each path's parameters into its operations. Swagger UI loses them if an operation has references of its own.
 * @param {Specification} spec
 */
function inlinePathParameters(spec) {
  for (const item of Object.values(spec.paths)) {
    const shared = item.parameters ?? []
    delete item.parameters
    for (const method of methods) {
      const operation = item[method]
      if (operation) operation.parameters = [...shared, ...(operation.parameters ?? [])]
    }
  }
}

/**
 * Returns the specification as this server's page shows it.
 * @param {Specification} original
 */
function adapt(original) {
  const spec = structuredClone(original)
  spec.servers = [{ url: base.slice(0, -1) }]
  spec.info.description = `<details><summary>Conventions, errors and limits</summary>\n\n${spec.info.description}\n</details>`

  // Swagger UI shows a response only when it has ended, so the stream of events must be short and not wait for more.
  for (const parameter of spec.paths['/v1/events'].get.parameters ?? []) {
    if (parameter.name === 'follow') parameter.example = false
    if (parameter.name === 'limit') parameter.example = 10
  }

  inlinePathParameters(spec)
  if (document.body.dataset.server === 'resolver') keepResolverOperations(spec)
  return spec
}

const adaptOnLoad = {
  statePlugins: {
    spec: {
      wrapActions: {
        /** @param {(spec: Specification) => unknown} update */
        updateJsonSpec: (update) => (/** @type {Specification} */ spec) => update(adapt(spec)),
      },
    },
  },
}

const startSwaggerUI = Reflect.get(window, 'SwaggerUIBundle')
startSwaggerUI({
  dom_id: '#reference',
  url: `${base}openapi.yaml`,
  plugins: [adaptOnLoad],
  supportedSubmitMethods: ['get'],
  tryItOutEnabled: true,
  defaultModelsExpandDepth: 0,
  syntaxHighlight: { activated: false }, // it is slow for long responses
  queryConfigEnabled: false, // a link must not choose what the page loads
  validatorUrl: null,
})
