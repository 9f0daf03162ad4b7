// Starts Swagger UI on this server's openapi.yaml.

/**
 * @typedef {{name?: string, example?: unknown}} Parameter
 * @typedef {{content: Record<string, {schema: {format?: string}}>}} Body
 * @typedef {{$ref?: string, description?: string}} Response
 * @typedef {object} Operation
 * @property {string[]} tags
 * @property {string} [description]
 * @property {Record<string, Response>} responses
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
 * @property {{responses: Record<string, Body & Response>}} components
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
 * Folds all but the introduction's example into one line, so that the first operation is on the first screen.
 * @param {string} description
 */
function foldSections(description) {
  const [introduction, ...sections] = description.split(/^## /m)
  const exampleEnd = introduction.lastIndexOf('```') + '```'.length
  const folded = sections.map((section) => {
    const [heading, ...lines] = section.split('\n')
    return `<details><summary>${heading}</summary>\n${lines.join('\n')}\n</details>\n\n`
  })
  const guide = `${introduction.slice(exampleEnd)}\n${folded.join('')}`
  const summary = '<summary>Concepts, errors and limits</summary>'
  return `${introduction.slice(0, exampleEnd)}\n\n<details>${summary}\n${guide}</details>`
}

/**
 * Keeps only the description of each response that is no success. Their headers and bodies are the same for all operations.
 * @param {Operation} operation
 * @param {Specification} spec
 */
function shortenErrors(operation, spec) {
  for (const [status, response] of Object.entries(operation.responses)) {
    if (status.startsWith('2')) continue
    const shared = spec.components.responses[response.$ref?.split('/').at(-1) ?? '']
    operation.responses[status] = { description: response.description ?? shared.description }
  }
}

/**
 * Prepares an operation's description, request body and responses for display.
 * @param {Operation} operation
 * @param {Specification} spec
 */
function adaptOperation(operation, spec) {
  shortenErrors(operation, spec)
  if (operation.description) operation.description = withOwnAddress(operation.description)

  // A signed text is marked as binary for code generators, but Swagger UI hides the examples of a binary body.
  for (const { schema } of Object.values(operation.requestBody?.content ?? {})) delete schema.format
}

/**
 * Removes the operations that this kind of server lacks, and the groups that become empty.
 * @param {Specification} spec
 * @param {boolean} isResolver
 */
function keepOwnOperations(spec, isResolver) {
  /** @type {Set<string>} */
  const usedTags = new Set()
  for (const [path, item] of Object.entries(spec.paths)) {
    for (const method of methods) {
      const atResolver = item[method]?.['x-dcann-resolver']
      if (item[method] && (isResolver ? atResolver : atResolver !== 'only')) {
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
      if (item[method]) adaptOperation(item[method], spec)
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
  keepOwnOperations(spec, document.body.dataset.server === 'resolver')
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

/**
 * @typedef {{get: (key: string) => any, getIn: (path: string[]) => any, update: (key: string, f: (value: any) => any) => Entry}} Entry
 * @typedef {{size: number, map: (f: (entry: Entry) => Entry) => Entries, filter: (f: (entry: Entry) => boolean) => Entries}} Entries
 */

/**
 * Returns the groups with their operations whose path or summary has each word of the phrase. If there is none, it also
 * searches the descriptions. Swagger UI itself searches only the groups' names.
 * @param {Entries} groups
 * @param {string} phrase
 */
function opsFilter(groups, phrase) {
  const words = phrase.toLowerCase().split(/\s+/)

  /** @param {string[]} fields of an operation */
  const search = (...fields) => {
    /** @param {Entry} entry */
    const matches = (entry) => {
      const texts = [entry.get('path'), ...fields.map((field) => entry.getIn(['operation', field]))]
      const text = texts.join(' ').toLowerCase().replaceAll('look up', 'look up lookups')
      return words.every((word) => text.includes(word))
    }

    return groups
      .map((group) => group.update('operations', (/** @type {Entries} */ all) => all.filter(matches)))
      .filter((group) => group.get('operations').size > 0)
  }

  const found = search('summary')
  return found.size > 0 ? found : search('summary', 'description', 'operationId', 'tags')
}

/** Replaces Swagger UI's message for an empty list, which says that the API has no operations. */
const sayNoMatches = {
  wrapComponents: {
    /**
     * @param {unknown} list the original component
     * @param {{React: {createElement: Function}, specSelectors: {taggedOperations: () => Entries}}} system
     */
    operations:
      (list, { React, specSelectors }) =>
      (/** @type {object} */ props) =>
        specSelectors.taggedOperations().size > 0
          ? React.createElement(list, props)
          : React.createElement('p', { role: 'status' }, 'No matches'),
  },
}

/** The groups whose operations only read, also with POST. */
const readingGroups = ['reading', 'resolution', 'proofs']

/** Offers the button Execute for each operation that changes nothing. */
const tryOnlyReads = {
  statePlugins: {
    spec: {
      wrapSelectors: {
        /**
         * @param {unknown} _ the original selector
         * @param {{specSelectors: {specJson: () => Entry}}} system
         */
        allowTryItOutFor:
          (_, { specSelectors }) =>
          (/** @type {unknown} */ _state, /** @type {string} */ path, /** @type {string} */ method) =>
            method === 'get' ||
            readingGroups.includes(specSelectors.specJson().getIn(['paths', path, method, 'tags', '0'])),
      },
    },
  },
}

/** Shows NDJSON as text. Swagger UI takes it for JSON, and says that it cannot be parsed. */
const showLinesAsText = {
  wrapComponents: {
    /**
     * @param {unknown} body the original component
     * @param {{React: {createElement: Function}}} system
     */
    responseBody:
      (body, { React }) =>
      (/** @type {{contentType?: string}} */ props) =>
        React.createElement(
          body,
          props.contentType?.includes('ndjson') ? { ...props, contentType: 'text/plain' } : props,
        ),
  },
}

/** Labels the search field, which Swagger UI calls a filter by tag. */
function labelSearch() {
  const field = document.querySelector('.operation-filter-input')
  field?.setAttribute('placeholder', 'Search operations')
  field?.setAttribute('aria-label', 'Search operations')
}

const startSwaggerUI = Reflect.get(window, 'SwaggerUIBundle')
startSwaggerUI({
  dom_id: '#reference',
  url: `${base}openapi.yaml`,
  plugins: [adaptOnLoad, sayNoMatches, tryOnlyReads, showLinesAsText, { fn: { opsFilter } }],
  filter: true,
  deepLinking: true,
  onComplete: labelSearch,
  defaultModelExpandDepth: 2, // shows the description of each field
  supportedSubmitMethods: methods,
  tryItOutEnabled: true,
  defaultModelsExpandDepth: 0,
  syntaxHighlight: { activated: false }, // it is slow for long responses
  queryConfigEnabled: false, // a link must not choose what the page loads
  validatorUrl: null,
})
