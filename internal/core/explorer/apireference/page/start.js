// Starts Swagger UI on this server's openapi.yaml.

/**
 * @typedef {{name?: string, example?: unknown}} Parameter
 * @typedef {{content: Record<string, {schema: {format?: string}}>}} Body
 * @typedef {object} Operation
 * @property {string[]} tags
 * @property {string} [description]
 * @property {Parameter[]} [parameters]
 * @property {Body} [requestBody]
 */

/**
 * @typedef {Record<string, Operation & {'x-dcann-resolver'?: string}> & {parameters?: Parameter[]}} PathItem
 * @typedef {object} Specification
 * @property {{description: string}} info
 * @property {{url: string}[]} servers
 * @property {{name: string}[]} tags
 * @property {Record<string, PathItem>} paths
 * @property {{responses: Record<string, Body>}} components
 */

const methods = ['get', 'post']

// Only the browser knows the server's public scheme, host and path prefix.
const base = location.origin + new URL('..', location.href).pathname

/**
 * Puts this server's address into the code samples of a description. They have it in single quotes.
 * @param {string} description
 */
function withOwnAddress(description) {
  const address = base.slice(0, -1).replaceAll("'", '%27')
  return description.replaceAll('http://127.0.0.1:7400', () => address)
}

/**
 * Leaves the introduction open, and folds each later section, so that the first operation is near the top of the page.
 * @param {string} description
 */
function foldSections(description) {
  const [introduction, ...sections] = description.split(/^## /m)
  const folded = sections.map((section) => {
    const [heading, ...lines] = section.split('\n')
    return `<details><summary>${heading}</summary>\n${lines.join('\n')}\n</details>\n\n`
  })
  return introduction + folded.join('')
}

/**
 * Prepares an operation's description and request body for display.
 * @param {Operation} operation
 */
function adaptOperation(operation) {
  if (operation.description) operation.description = withOwnAddress(operation.description)

  // A signed text is marked as binary for code generators, but Swagger UI hides the examples of a binary body.
  for (const { schema } of Object.values(operation.requestBody?.content ?? {})) delete schema.format
}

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
  spec.info.description = foldSections(withOwnAddress(spec.info.description))

  for (const item of Object.values(spec.paths)) {
    for (const method of methods) {
      if (item[method]) adaptOperation(item[method])
    }
  }

  // Swagger UI requests the first media type, and formats a response only if its type contains "json".
  const resolved = spec.components.responses.Resolved
  resolved.content = { 'application/json': resolved.content['application/json'], ...resolved.content }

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
