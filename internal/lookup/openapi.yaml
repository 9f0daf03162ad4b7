openapi: 3.1.0
info:
  title: DCANN registry
  version: "1"
  summary: Look up data passports, register vault endpoints and follow changes
  description: |
    The DCANN registry maps a person's **data passport** to their public keys and to the vaults that store their data.
    Companies look up passports here, and vault providers register their endpoints. To look up a passport, replace the
    decentralised identifier (DID) in this example with the passport's own:

    ```sh
    curl 'http://127.0.0.1:7400/v1/records/did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea'
    ```

    In the response, each **strand** points to one kind of data in one vault. The passport's holder gives a company
    access to that data by signing a **grant**. The registry never sees the data or the grant.

    Two kinds of server offer this API. A **node** belongs to one country's registry and takes writes. A
    **resolver** supports only lookups and the change feed, but covers all countries and verifies each result against the
    registry's public log.

    Reads need no account or API key. To write, sign a JWT and send it to any node. For example, a provider registers
    its endpoint with `POST /v1/operations`.

    ## Authentication

    Reads are public. A write is authorised only by the signature in its body. The API never uses cookies or other credentials
    that browsers send automatically, so web pages on any origin can call it.

    Sign with `ES256` or `Ed25519`. The algorithm name `EdDSA` is not accepted, so `ES256` is the easier choice with most
    libraries. An ES256 signature may have a high or a low `s` value. The registry stores and serves the low form.

    The signing time (`iat`) must be close to the registry's clock: within 10 minutes by default. If your clock might be wrong,
    use the time in the `Date` response header. Scripts in a browser can also read this header.

    ## Errors

    Errors are returned as `application/problem+json` (RFC 9457). Branch on `type`, and show `detail` to people. The `type`
    is `https://dcann.org/problems/<kind>`, and the `Problem` schema lists every kind. This API never returns `unauthorised`
    (401), which belongs to a node's admin API. Generic HTTP errors have the type `about:blank`. These are 404 for an unknown path,
    405 (with an `Allow` header), 408, 412 and 415.

    | Status | Meaning | What to do |
    | --- | --- | --- |
    | 400, 403 | The request is invalid or not permitted | Fix the problem described in `detail` |
    | 404 | The record does not exist | Check the identifier |
    | 409 | The request conflicts with the current state | Read the record again, or follow the advice in `detail` |
    | 410 | The record was deactivated or erased | Do not retry |
    | 413 | The request is too large | Send a smaller request |
    | 421 | The record is in another country | Use a resolver, or one of the nodes in `endpoints` |
    | 429 | You exceeded a rate limit | Wait the number of seconds in `Retry-After`, then retry |
    | 500 | The server had an internal error | Report the `X-Request-Id` header to the operator |
    | 502 | A resolver could not verify the registry's proof | See `detail` for the reason |
    | 503 | The server is temporarily unavailable | Try another node in the same country immediately, or wait as for 429 |

    Every 429 and 503 response has a `Retry-After` header.

    To trace a request, send an `X-Request-Id` header with 1 to 64 characters from `A-Za-z0-9._-`, and the response echoes
    it. Every 5xx response includes this header, and the same ID appears in the server log's entry for the failure.

    Two kinds of request are rejected before they reach the API. These responses are text or HTML, and have no
    `Cache-Control` or CORS headers:

    - Invalid HTTP, such as a path that contains `%zz`, returns 400. HTTP/2 resets the stream instead.
    - Headers of more than 16 KiB return 431. HTTP/1.1 may allow up to 4 KiB more. HTTP/2 adds 32 bytes for each field, and
      announces its limit in `SETTINGS_MAX_HEADER_LIST_SIZE`. The node closes the connection if one field exceeds that limit, or
      if the total is far above it. This also ends any other requests on the connection.

    ## Pagination

    If a list has more results, the response includes `next`. Pass that value as the `after` parameter to get the next page.

    A page is limited to about 1 MiB. It can have fewer than `limit` items even when there are more results, and a page of search
    results can even be empty. Keep paging until a response has no `next`.

    ## Consistency

    You can read from any node of a country. The `consistency` parameter sets how fresh the data must be:

    | Value | The response includes |
    | --- | --- |
    | `bounded` (default) | Every write that was acknowledged more than 5 seconds ago |
    | `linearizable` | Every write that was acknowledged before your request |
    | `stale` | Whatever the node has, however old |

    To read your own write, pass the `Dcann-Index` header from its response as the `min_index` parameter.

    Some requests have to wait for the cluster: writes, reads with `min_index` or `linearizable`, and any read from a node
    that has just started. They wait at most 10 seconds, or about 2 seconds if the cluster has no leader, and then return 503.

    ## Limits

    Rate limits apply to each IP address. For this registry's values, see `requestsPerSecond` and `creationsPerHour` at
    `/.well-known/dcann-registry`. An IPv6 /64 counts as one address, and a /48 gets 8 times the limit, shared by all of its
    addresses. If you exceed a limit, you receive 429 with a `Retry-After` header.

    A large request counts as several requests:

    - A batch lookup costs one extra request for every 100 identifiers.
    - A batch of operations costs one extra request for each operation.
    - A page costs one extra request for every 10 operations or organisations that the node examines to build it.

    Each address can request the metrics 2 times a second. It can also have at most the following in progress at once:

    - 32 event streams, or requests for changes at a resolver
    - 2 batches of operations
    - 8 batch lookups
    - 32 pages of histories or organisations

    A single address can use at most a quarter of the memory that the node has available for responses. A node serves 1000
    streams in total.
    Beyond that, or when its memory for responses is used up, it returns 503.

    The server closes a connection if the client:

    - takes more than 10 seconds to send the request headers
    - is idle for 2 minutes between requests
    - takes 30 seconds to read the next 64 KiB of a response, or reads a long response at less than 16 KiB a second
    - has not read a response of 64 KiB or less within 50 seconds of its request, including any wait for the cluster

    A request body fails with 408 if it stalls for 10 seconds, arrives at less than 2048 bytes a second, or takes more than
    5 minutes. You can safely send it again.

    ## Conventions

    - **JSON.** Field names are in camelCase. Absent fields are omitted, never `null`. Later releases may add fields to
      responses, so ignore any that you do not recognise.
    - **Times** are RFC 3339 in UTC, with milliseconds. DID Resolution (`/1.0/identifiers/`) follows the W3C's rules
      instead: its times have no fractions, and its absent objects are `null`.
    - **Query parameters.** An unknown parameter returns 400, or 501 in DID Resolution. Only `/livez`, `/readyz`, `/metrics`
      and static files ignore unknown parameters. A repeated parameter returns 400, and so does an empty value, except for
      `relativeRef`.
    - **NDJSON.** `POST /v1/resolve`, `GET /v1/events` and `POST /v1/bundles` return one JSON value per line. Add `.json` to the
      path to get a single JSON value instead. Use those variants in generated clients.
    - **Conditional requests.** Every path supports `If-Match` and `If-None-Match` (RFC 9110, section 13). A failed condition
      returns 412, except that a `GET` whose `If-None-Match` matches returns 304. If a `GET` response has no `ETag`, the only
      value that matches it in either header is `*`. On paths that support only `POST`, `If-Match` always fails and
      `If-None-Match` always passes.
    - **Compression.** If `Accept-Encoding` includes `gzip` or `zstd`, the server compresses these responses and sets
      `Content-Encoding`: batches, bundle lists, histories, organisation lists, event pages, NDJSON events with `follow=false`,
      and the OpenAPI file. Responses of less than 1 KiB are never compressed, and nothing is compressed while the node is short
      of memory. An error has the same `Vary` header as the successful response.
    - **Headers.** Any response may include `Access-Control-Allow-Origin`, `Access-Control-Expose-Headers` and
      `X-Content-Type-Options`. A lookup may omit `Access-Control-Expose-Headers` if its request has neither `Origin` nor
      `Via`. Every path that supports `GET` also supports `HEAD`.

    The examples in this reference come from `dcann demo`, which runs the test countries `xz` and `xy`. The identifiers in the
    examples do not exist in your registry. `FORMAT.md`, the specification of signed data and proofs, is in the `registry`
    directory of DCANN's source code.

    ## Resolvers

    To run a resolver, use `dcann resolver`. The OpenAPI file uses these extensions to show how a resolver differs from a node:

    | Extension | Meaning |
    | --- | --- |
    | `x-dcann-resolver: also` | Resolvers support this operation too, for all countries |
    | `x-dcann-resolver: only` | Only resolvers support this operation, or return this response, header or field |
    | `x-dcann-node: always` | Nodes always send this header, but resolvers may omit it |

    By default, a resolver may return a record from its cache, which is about a minute old. With `consistency=linearizable`,
    or `noCache` in DID Resolution, the response includes every write that the registries had acknowledged. The resolver must
    prove those writes, so right after a change to the record, its strands, their providers or the policy, it waits for the
    next checkpoint. That normally takes up to a second. If it takes longer than the resolver's `deadline`, the response is
    503. Changes to other records cause no wait.

    While a country is unreachable, a resolver returns its last verified result for up to a day, marked as stale. Stock clients of
    key sets and DID resolution ignore that mark, so those return 503 once their proof is five minutes old. The resolver's
    setting `max-stale` replaces both limits.

    A resolver rejects `min_index`. A 421 means that the country is not in the root zone, the signed list of all registries.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
servers:
  - url: /
    description: The server that provides this file. All nodes of a country return the same data.
security: []
tags:
  - name: reading
    description: Look up passports, keys and organisations, and follow changes.
  - name: writing
    description: Register an endpoint, update a record, and submit other signed changes.
  - name: resolution
    description: Look up the same records as DID documents, with W3C DID Resolution v1.
  - name: proofs
    description: Download the public log and proofs, to verify results without trusting the server.
  - name: node
    description: Get the registry's settings and check the server's health.
paths:
  /v1/records/{did}:
    get:
      tags: [reading]
      operationId: getRecord
      x-dcann-resolver: also
      summary: Look up a passport or an organisation
      description: |
        Returns the current record, including its public keys and, for a passport, its public strands.

        **To find a customer's vault,** look up their passport and choose the item in the top-level `strands` (not
        `record.strands`) whose `class` matches the data that you need. Its `endpoints` field has the URL of that data. Reading
        from the URL requires a grant from the customer. Private strands are not listed: you learn about them only through a
        grant.

        If a strand has `withheld` instead of `endpoints`, that field gives the reason. A node returns `provider-foreign` for
        a vault in another country, so use a resolver, which returns the endpoint and verifies it. You can run your own with
        `dcann resolver`, and in `dcann demo` the explorer's server is one. Without a resolver, you can build an unverified URL
        yourself:

        1. Look up the strand's `provider`. The node returns 421, and the error's `endpoints` field lists the nodes in the
           provider's country.
        2. Repeat the lookup at one of those nodes, and check that `status` and `organisation.status` are both `active`.
        3. Take the first `url` in `record.endpoints`, and append the strand's `path` followed by `/`.

        **To check an organisation,** read `organisation.status`, which is its accreditation. The top-level `status` stays
        `active` even while the organisation is pending or suspended.

        A record that was deactivated, erased or moved to another country returns 200 with that `status`, and without `record`
        or `strands`.
      parameters:
        - $ref: "#/components/parameters/did"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/ifNoneMatch"
        - $ref: "#/components/parameters/hint"
      responses:
        "200":
          description: The record.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Dcann-Stale: {$ref: "#/components/headers/Stale"}
            Dcann-Incomplete: {$ref: "#/components/headers/Incomplete"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Record"}
              examples:
                passport: {$ref: "#/components/examples/Passport"}
                passportAtNode: {$ref: "#/components/examples/PassportAtNode"}
                provider: {$ref: "#/components/examples/Provider"}
                tombstone: {$ref: "#/components/examples/Tombstone"}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/Invalid"}
        "403": {$ref: "#/components/responses/Suspended"}
        "404": {$ref: "#/components/responses/NoRecord"}
        "409": {$ref: "#/components/responses/LostOrMoved"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "502": {$ref: "#/components/responses/Unverifiable"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/records/{did}/jwks:
    get:
      tags: [reading]
      operationId: getKeys
      x-dcann-resolver: also
      summary: Get the keys that sign grants
      description: |
        Returns a record's current signing keys as a JWK Set (RFC 7517), which standard JOSE libraries can load directly. For
        a passport, these are the keys that sign the customer's grants (`use: grant` in the record). For an organisation, they
        are its signing keys (`use: sign`). Retired keys are omitted.

        A grant is a JWT whose `kid` header has the form `<passport>#<key ID>`. To check its signature, fetch this set for the
        passport that you expect, and use the key with the same `kid`.

        A valid signature is not enough. Also check the grant's type, issuer, company (`grantee`), epoch and lifetime, and
        compare its terms with your request. Only the vault knows
        whether a grant was revoked. `docs/reference/jwt.md` in DCANN's source code has complete programs, and lists what a
        signature does not prove.

        The set does not tell you whether an organisation is accredited, unless you pass `accredited`. A deactivated or erased
        record has an empty set, and so has a suspended or revoked organisation, whose record still lists the keys.
        If a passport has moved to another country, a node returns 421.
      parameters:
        - $ref: "#/components/parameters/did"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/ifNoneMatch"
        - $ref: "#/components/parameters/hint"
        - name: accredited
          in: query
          description: >-
            Returns an empty set unless the record is an organisation that is currently accredited in this role. With this
            parameter, the server returns 503 instead of stale data, even with `consistency=stale`.
          schema: {$ref: "#/components/schemas/Role"}
      responses:
        "200":
          description: The keys.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Dcann-Stale: {$ref: "#/components/headers/Stale"}
            Dcann-Incomplete: {$ref: "#/components/headers/Incomplete"}
          content:
            application/jwk-set+json:
              schema: {$ref: "#/components/schemas/JWKSet"}
              examples:
                grantKeys: {$ref: "#/components/examples/GrantKeys"}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/Invalid"}
        "403": {$ref: "#/components/responses/Suspended"}
        "404": {$ref: "#/components/responses/NoRecord"}
        "409": {$ref: "#/components/responses/LostOrMoved"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "502": {$ref: "#/components/responses/Unverifiable"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/resolve:
    post:
      tags: [reading]
      operationId: resolveBatch
      x-dcann-resolver: also
      summary: Look up many records in one batch
      description: |
        Looks up as many as 10,000 identifiers, and streams one line of JSON for each, in request order. The `consistency`
        guarantee applies at the moment the response starts.

        If a lookup fails, for example because the record does not exist, its line has a `problem` and the other lookups
        continue.
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/hint"
        - $ref: "#/components/parameters/watchAfter"
      requestBody:
        required: true
        description: The identifiers. At most 1 MiB.
        content:
          application/json:
            examples:
              identifiers: {$ref: "#/components/examples/Identifiers"}
            schema: {type: array, maxItems: 10000, items: {$ref: "#/components/schemas/Asked"}}
      responses:
        "200":
          description: One line of JSON for each identifier. The schema describes a single line.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/x-ndjson:
              schema: {$ref: "#/components/schemas/ResolveLine"}
              examples:
                lookupFound: {$ref: "#/components/examples/LookupFound"}
                lookupNotFound: {$ref: "#/components/examples/LookupNotFound"}
        "400": {$ref: "#/components/responses/Invalid"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/IndexLost"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/resolve.json:
    post:
      tags: [reading]
      operationId: resolveBatchAsJSON
      x-dcann-resolver: also
      summary: Look up a batch of records as one JSON array
      description: Works like `POST /v1/resolve`, for clients that cannot read NDJSON.
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/hint"
        - $ref: "#/components/parameters/watchAfter"
      requestBody:
        required: true
        description: The identifiers. At most 1 MiB.
        content:
          application/json:
            examples:
              identifiers: {$ref: "#/components/examples/Identifiers"}
            schema: {type: array, maxItems: 10000, items: {$ref: "#/components/schemas/Asked"}}
      responses:
        "200":
          description: One result for each identifier, in request order.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/json:
              examples:
                lookupResults: {$ref: "#/components/examples/LookupResults"}
              schema: {type: array, items: {$ref: "#/components/schemas/ResolveLine"}}
        "400": {$ref: "#/components/responses/Invalid"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/IndexLost"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/changes:
    get:
      tags: [reading]
      operationId: getChanges
      x-dcann-resolver: only
      summary: Find out which records have changed, from the verified change feed
      description: |
        Lists what has changed since a cursor in the countries that the resolver follows (`dcann resolver --follow`). The
        resolver verifies the list against each registry's signed log, so a node cannot leave a change out. If there is nothing
        new, the request waits for up to 10 seconds.

        To keep your own copy of some records, repeat these steps in one worker:

        1. Send this request. In one transaction, store `cursor` and `asOf`, and mark a record as dirty if one of its tokens is in
           `changed` or belongs to a country in `recheck`.
        2. Look up some dirty records with `POST /v1/resolve?after=CURSOR`. A result with `watch` is clean, and `watch` has its
           tokens. Retry any other result later, with growing pauses.
        3. Look up each record again after a day.

        A clean record includes every logged change up to the oldest `asOf` of its tokens' countries. Use it only while that time
        is less than 90 seconds old.
      parameters:
        - name: after
          in: query
          description: >-
            The `cursor` of the previous response. It works at any resolver that trusts the same keys, and you can send it
            again if a response is lost. Without it, `recheck` lists all followed countries.
          schema: {$ref: "#/components/schemas/ChangesCursor"}
        - name: wait
          in: query
          description: Set to `false` to get a response at once, even if there is nothing new.
          schema: {type: boolean, default: true}
      responses:
        "200":
          description: The changes since the cursor.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/json:
              examples:
                firstChanges: {$ref: "#/components/examples/FirstChanges"}
                laterChanges: {$ref: "#/components/examples/LaterChanges"}
              schema: {$ref: "#/components/schemas/Changes"}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "404":
          description: The server is a node, or a resolver that follows no country.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            application/problem+json:
              examples:
                notFollowing: {$ref: "#/components/examples/NotFollowing"}
              schema: {$ref: "#/components/schemas/Problem"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/organisations:
    get:
      tags: [reading]
      operationId: listOrganisations
      summary: Search organisations
      description: |
        Returns the organisations in this country that match all of the given filters. A page can be short or empty even
        though more results follow, so keep paging until a response has no `next`.

        The results omit the organisations listed under `withheld` at `/.well-known/dcann-registry`.
      parameters:
        - name: role
          in: query
          description: Returns only organisations with this role.
          schema: {$ref: "#/components/schemas/Role"}
        - name: name
          in: query
          description: Returns only organisations whose name starts with this text, ignoring case and accents. At most 200 bytes.
          schema: {type: string, minLength: 1, maxLength: 200}
        - name: domain
          in: query
          description: Returns only organisations with this domain.
          schema: {type: string, minLength: 1}
        - name: lei
          in: query
          description: Returns only organisations with this Legal Entity Identifier.
          schema: {type: string, minLength: 1}
        - name: status
          in: query
          description: Returns only organisations with this accreditation status.
          schema: {$ref: "#/components/schemas/OrganisationStatus"}
        - name: order
          in: query
          description: Sorts the results by name, unless you search by `domain` or `lei`.
          schema: {type: string, enum: [name]}
        - name: after
          in: query
          description: The `next` value from the previous page. Keep the other parameters the same.
          schema: {$ref: "#/components/schemas/PageEnd"}
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
      responses:
        "200":
          description: A page of organisations.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/OrganisationPage"}
              examples:
                providers: {$ref: "#/components/examples/Providers"}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "409": {$ref: "#/components/responses/IndexLost"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/events:
    get:
      tags: [reading]
      operationId: followEvents
      summary: Follow the event stream
      description: |
        Streams every change in the registry in order, and then stays open for new ones. Events are sent as NDJSON, or as
        server-sent events if `Accept` prefers `text/event-stream`. To poll instead, use `GET /v1/events.json`.

        Each server-sent event is named after its `type`, so `EventSource.onmessage` receives nothing. Call `addEventListener`
        for each type that you need, such as `update`.

        **To follow your customers,** compute the SHA-256 hash of each passport's identifier, in lower-case hexadecimal, and
        compare it with each event's `subject`. When it matches, look up the passport again with `consistency=linearizable`.
        Without it, a cache or a lagging node may return the old record, and no second event follows. For privacy, events never
        include a passport's identifier or content. Events about organisations and the policy include the full signed change.

        A customer's vault URL also changes when the provider updates its endpoint or loses its accreditation, so watch for
        the provider's `id` too, in the provider's country. In an `accepted` or `withdrawn` event, `subject` identifies the
        strand, not the passport.

        **To start from now,** build a cursor from the headers of any lookup at a node. Take `Dcann-Index`, and replace its last
        number with `Dcann-Sealed` minus one. For example, `Dcann-Index: 1.52` and `Dcann-Sealed: 34` give
        `after=1.33`. The stream then starts at the end of the published log, so it may begin with a few changes from just before
        your lookup. If `Dcann-Sealed` is absent or 0, read the history once with `follow=false` and use the last `cursor`.

        **To resume,** save the `cursor` of the last event that you processed, and pass it as `after` to any node of the
        country. A server-sent event's ID is its cursor, so `EventSource` resumes automatically. Each event's `position` is higher
        than the last, but some numbers are skipped. These belong to *seals*, the log entries that commit to the state of all
        records. Seals appear only with `seals=true`.

        **Expect to reconnect.** An idle stream sends a heartbeat at most 15 seconds after its last output: an empty line in
        NDJSON, or a comment in server-sent events. A stream ends after at most 60 minutes. It also ends if the node stops, or
        if it loses its leader and can no longer provide the requested consistency. In that case, resume on another node. With
        `consistency=stale`, losing the leader does not end the stream.

        **After a restore.** If the registry is restored from a backup, or recovered from a node that was behind, it can lose
        events and reuse their positions. If your cursor refers to a lost event, the request returns 409. The error's `detail`
        says which events to discard, and its `after` field has the cursor to resume from. A restore also ends an open stream,
        unless the registry still has all events sent on that stream and the seals after them.

        A browser's `EventSource` stops permanently on any status other than 200. So for `text/event-stream` requests, the server
        does not return 429 or 503. Instead, it returns a stream that ends immediately. Its `retry` field says when to reconnect,
        and a comment gives the reason.
      parameters:
        - name: after
          in: query
          description: >-
            The `cursor` of the last event that you received. The default is `start`, the beginning of the registry's history.
          schema: {$ref: "#/components/schemas/Cursor"}
        - name: Last-Event-ID
          in: header
          description: The same as `after`. If both are present, this header takes precedence.
          schema: {$ref: "#/components/schemas/Cursor"}
        - name: limit
          in: query
          description: Ends the stream after this many events.
          schema: {type: integer, minimum: 1, maximum: 2147483647}
        - name: follow
          in: query
          description: Set to `false` to end the stream after the latest event, instead of waiting for new ones.
          schema: {type: boolean, default: true}
        - name: seals
          in: query
          description: Set to `true` to include the log's seals as events.
          schema: {type: boolean, default: false}
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
      responses:
        "200":
          description: >-
            One event per line, or server-sent events. The schema describes a single line, or the `data` of a server-sent
            event.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
            X-Accel-Buffering: {$ref: "#/components/headers/Buffering"}
          content:
            application/x-ndjson:
              schema: {$ref: "#/components/schemas/Event"}
              examples:
                passportEvent: {$ref: "#/components/examples/PassportEvent"}
                providerEvent: {$ref: "#/components/examples/ProviderEvent"}
                strandEvent: {$ref: "#/components/examples/StrandEvent"}
            text/event-stream:
              schema: {$ref: "#/components/schemas/Event"}
              examples:
                passportEvent: {$ref: "#/components/examples/PassportEvent"}
                providerEvent: {$ref: "#/components/examples/ProviderEvent"}
                strandEvent: {$ref: "#/components/examples/StrandEvent"}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "409": {$ref: "#/components/responses/CursorLost"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/events.json:
    get:
      tags: [reading]
      operationId: listEvents
      summary: List changes
      description: >-
        Returns the same events as `GET /v1/events`, one page at a time, for clients that poll or cannot read a stream. The
        request does not wait for new events. After the last page, poll again later with `after` set to the `cursor` of the
        last event that you received.
      parameters:
        - name: after
          in: query
          description: >-
            The `cursor` of the last event that you received. The default is `start`, the beginning of the registry's history.
          schema: {$ref: "#/components/schemas/Cursor"}
        - $ref: "#/components/parameters/limit"
        - name: seals
          in: query
          description: Set to `true` to include the log's seals as events.
          schema: {type: boolean, default: false}
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
      responses:
        "200":
          description: A page of events.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EventPage"}
              examples:
                events: {$ref: "#/components/examples/Events"}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "409": {$ref: "#/components/responses/CursorLost"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/records/{did}/operations:
    get:
      tags: [reading]
      operationId: getHistory
      summary: List a record's history
      description: >-
        Returns the signed operations of a passport or an organisation, oldest first. Operations that were undone by a `recover`
        operation are included. The details of strands (their *disclosures*) are included only for public strands.
      parameters:
        - $ref: "#/components/parameters/did"
        - name: after
          in: query
          description: The `next` value from the previous page. The page starts after the operation with this `seq`.
          schema: {$ref: "#/components/schemas/Count"}
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
      responses:
        "200":
          description: A page of operations.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/History"}
              examples:
                providerHistory: {$ref: "#/components/examples/ProviderHistory"}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "404": {$ref: "#/components/responses/NoRecord"}
        "409": {$ref: "#/components/responses/IndexLost"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/records/{did}/private:
    post:
      tags: [reading]
      operationId: getPrivateRecord
      summary: Look up your own passport, including private strands
      description: |
        Lets a passport's holder retrieve every strand that the registry stores, for example to set up a new device. This also
        works for a passport that is deactivated, or that has moved to another country and has not been purged here yet.

        The request adds nothing to the registry's public log. The response has no proof that the list of strands is complete.
      parameters:
        - $ref: "#/components/parameters/did"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - name: earlier
          in: query
          description: Set to `true` to include the disclosures of earlier strands that a `recover` operation could restore.
          schema: {type: boolean, default: false}
      requestBody:
        required: true
        description: >-
          A compact JWS of type `dcann-ask+jwt`, signed with one of the record's current rotation keys. At most 8 KiB. See the
          `SignedAsk` schema for its claims.
        content:
          application/jwt:
            schema: {type: string, format: binary, if: {}, then: {$ref: "#/components/schemas/SignedAsk"}}
            examples:
              ownerRequest: {$ref: "#/components/examples/OwnerRequest"}
      responses:
        "200":
          description: The record, with all of its stored strands.
          headers:
            Cache-Control:
              required: true
              description: The response must not be cached.
              schema: {type: string, const: "private, no-store"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PrivateRecord"}
              examples:
                ownPassport: {$ref: "#/components/examples/OwnPassport"}
        "400": {$ref: "#/components/responses/Invalid"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoRecord"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/IndexLost"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/operations:
    post:
      tags: [writing]
      operationId: submitOperation
      summary: Register an endpoint, or create or update a record
      description: |
        Submits a signed *operation*, which creates or changes a passport or an organisation. A vault provider registers its
        endpoint by creating an organisation with the `provider` role.

        **To register an endpoint:**

        1. Generate two key pairs. The *rotation key* signs changes to your record, so keep it offline. Your server uses the
           *signing key* to accept strands and to sign receipts.
        2. Encode each public key as a Multikey: the letter `z`, followed by the base58btc encoding of a two-byte prefix and
           the key. For P-256, use `0x80 0x24` and the 33-byte compressed point. For Ed25519, use `0xed 0x01` and the 32-byte key.
        3. Sign a JWT with the rotation key. Its header must have exactly `alg`, `kid` (the rotation key's Multikey) and
           `typ` (`dcann-op+sd-jwt`). Its claims must match the `CreateOperation` schema, so do not add `exp` or `nbf`.
        4. Append `~` to the JWT, and send it as `application/sd-jwt`, without quotes or a trailing newline.

        This Node.js program does all four steps with the `jose` library. Save it as `register.mjs`:

        ```js
        import { writeFileSync } from 'node:fs'
        import { SignJWT, exportJWK, exportPKCS8, generateKeyPair } from 'jose'

        const registry = 'http://127.0.0.1:7400'

        // Generates a P-256 key, saves it to a file, and encodes its public key as a Multikey.
        async function newKey(file) {
          const { privateKey, publicKey } = await generateKeyPair('ES256', { extractable: true })
          writeFileSync(file, await exportPKCS8(privateKey), { mode: 0o600, flag: 'wx' })

          const { x, y } = await exportJWK(publicKey)
          const parity = Buffer.from(y, 'base64url')[31] % 2
          const bytes = Buffer.from([0x80, 0x24, 2 + parity, ...Buffer.from(x, 'base64url')])

          const digits = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz'
          let base58 = ''
          for (let n = BigInt(`0x${bytes.toString('hex')}`); n > 0n; n /= 58n) base58 = digits[n % 58n] + base58
          return { privateKey, multikey: `z${base58}` }
        }

        const rotation = await newKey('rotation.pem')
        const signing = await newKey('sign-1.pem')
        const { country } = await (await fetch(`${registry}/.well-known/dcann-registry`)).json()

        const record = {
          kind: 'organisation',
          name: 'Example Vault',
          jurisdiction: 'fr',
          roles: ['provider'],
          domain: 'vault.example',
          endpoints: [{ protocol: 'urn:ietf:rfc:9110', url: 'https://vault.example/' }],
          rotation: [rotation.multikey],
          keys: [{ id: 'sign-1', key: signing.multikey, use: ['sign'] }],
        }
        const jwt = await new SignJWT({ v: 1, act: 'create', country, seq: 0, record })
          .setIssuedAt()
          .setProtectedHeader({ alg: 'ES256', kid: rotation.multikey, typ: 'dcann-op+sd-jwt' })
          .sign(rotation.privateKey)

        const response = await fetch(`${registry}/v1/operations`, {
          method: 'POST',
          headers: { 'Content-Type': 'application/sd-jwt' },
          body: `${jwt}~`,
        })
        console.log(response.status, await response.json())
        ```

        The `id` in the response is your permanent identifier. Your organisation starts as `pending`, which a lookup shows in
        `organisation.status`. The event stream shows two events, `create` and `pending`. Passports resolve to your endpoint only
        after the registry's operator has accredited you. To apply, publish your identifier in a text file at
        `https://<domain>/.well-known/dcann-organisation`, then send the identifier to the operator. You can find the operator's
        contact details, if published, in the `contact` field of `/.well-known/dcann-registry`.

        **To change your endpoint,** look up your record and sign an `UpdateOperation`. Set `prev` to the record's `head`,
        increase `seq` by one, and include the complete new `record`. The change applies to all of your customers. If you
        change `name`, `lei`, `jurisdiction`, `roles` or `domain`, you become `pending` again, unless the operator submits the
        update through `POST /v1/approvals`.

        **Retries are safe.** If the registry has already accepted the operation, it returns 200 with the original result.
        After a 503 or a timeout, the outcome is unknown, so send the same bytes again instead of signing a new operation.

        The registry reports the first check that fails, in this order: size (413), format (400), country (421), unknown record
        (404), deactivated or erased record (410), `prev` (409), `seq` (400), signer (403), signature (403), `iat` (400) and
        quota (429).
      parameters:
        - $ref: "#/components/parameters/sealed"
      requestBody:
        required: true
        description: >-
          An SD-JWT (RFC 9901) of at most 32 KiB, in the form `<JWT>~<disclosure>~…~`. Only a passport's strands have
          disclosures, so an organisation sends just `<JWT>~`.
        content:
          application/sd-jwt:
            schema: {type: string, format: binary, if: {}, then: {$ref: "#/components/schemas/SignedOperation"}}
            examples:
              registration: {$ref: "#/components/examples/Registration"}
              endpointChange: {$ref: "#/components/examples/EndpointChange"}
      responses:
        "200": {$ref: "#/components/responses/KnownBefore"}
        "201": {$ref: "#/components/responses/Accepted"}
        "400": {$ref: "#/components/responses/Invalid"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/operations/batch:
    post:
      tags: [writing]
      operationId: submitOperations
      summary: Submit many operations
      description: |
        Submits up to 10,000 signed operations as NDJSON, with each operation as a JSON string on its own line.

        Operations for the same record are applied in order. If one fails, the later ones for that record fail with a
        `conflict` error. Operations for different records are applied in parallel. The results are returned in request order,
        after the whole body has been read.

        If the batch is rejected as a whole, its earlier lines may already have been applied. You can safely send them again.
      requestBody:
        required: true
        description: At most 64 MiB in total, and 33 KiB per line. Up to 10,000 empty lines are skipped. The schema describes a single line.
        content:
          application/x-ndjson:
            schema: {type: string, format: binary, if: {}, then: {$ref: "#/components/schemas/SignedOperation"}}
            examples:
              registration: {$ref: "#/components/examples/Registration"}
      responses:
        "200":
          description: One line of JSON for each operation. The schema describes a single line.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/WrittenIndex"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/x-ndjson:
              schema: {$ref: "#/components/schemas/BatchLine"}
              examples:
                batchResult: {$ref: "#/components/examples/BatchResult"}
        "400": {$ref: "#/components/responses/Invalid"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/acceptances:
    post:
      tags: [writing]
      operationId: submitAcceptance
      summary: Accept or withdraw a strand
      description: |
        A vault provider sends this request to confirm that it hosts a customer's strand, or to withdraw that confirmation. A
        strand resolves to an endpoint only after its provider has accepted it. If you run `dcann gate`, it does this for you.

        Send the statement to the customer's registry. If you are registered in another country and get a 404, resend the
        statement as JSON, with your own record's proof from `GET /v1/records/{did}/bundle`. The registry then accepts your
        statements without a bundle for a few minutes.

        A revoked provider can withdraw strands, but gets 403 if it tries to accept one. A 429 with a `head` field means that
        too many statements have been submitted for this strand in the last 24 hours. Other strands are not affected.
      parameters:
        - $ref: "#/components/parameters/sealed"
      requestBody:
        required: true
        description: >-
          A compact JWS of type `dcann-acceptance+jwt`, signed with one of the provider's signing keys. At most 8 KiB. See the
          `Acceptance` schema for its claims.
        content:
          application/jwt:
            schema: {type: string, format: binary, if: {}, then: {$ref: "#/components/schemas/SignedAcceptance"}}
            examples:
              strandAcceptance: {$ref: "#/components/examples/StrandAcceptance"}
          application/json: {schema: {$ref: "#/components/schemas/Attached"}}
      responses:
        "200": {$ref: "#/components/responses/KnownBefore"}
        "201": {$ref: "#/components/responses/Accepted"}
        "400": {$ref: "#/components/responses/Invalid"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/statuses:
    post:
      tags: [writing]
      operationId: submitStatus
      summary: Accredit, suspend or revoke an organisation
      description: >-
        The registry's operator sends this request to set an organisation's accreditation status. Revocation is permanent.
      parameters:
        - $ref: "#/components/parameters/sealed"
      requestBody:
        required: true
        description: >-
          A compact JWS of type `dcann-status+jwt`, signed with one of the registry's accreditation keys. At most 8 KiB. See
          the `Status` schema for its claims.
        content:
          application/jwt:
            schema: {type: string, format: binary, if: {}, then: {$ref: "#/components/schemas/SignedStatus"}}
            examples:
              accreditation: {$ref: "#/components/examples/Accreditation"}
      responses:
        "200": {$ref: "#/components/responses/KnownBefore"}
        "201": {$ref: "#/components/responses/Accepted"}
        "400": {$ref: "#/components/responses/Invalid"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/approvals:
    post:
      tags: [writing]
      operationId: submitApproval
      summary: Update and accredit an organisation in one step
      description: |
        The registry's operator sends this request to apply an organisation's signed update together with the status that
        approves it. Either both take effect or neither does, so no lookup or proof ever shows the organisation as pending.

        The update and the status statement are validated as if submitted separately. The response is the result for the status
        statement. The event stream shows three events: `update`, `pending` and `active`.
      parameters:
        - $ref: "#/components/parameters/sealed"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Approval"}
            examples:
              renaming: {$ref: "#/components/examples/Renaming"}
      responses:
        "200": {$ref: "#/components/responses/KnownBefore"}
        "201": {$ref: "#/components/responses/Accepted"}
        "400": {$ref: "#/components/responses/Invalid"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/arrivals:
    post:
      tags: [writing]
      operationId: submitArrival
      summary: Move a passport into this country
      description: |
        Completes a passport's move, after its previous country has released it. `statement` is a JWS of type
        `dcann-arrival+jwt`, and `bundle` is the passport's proof from the previous country.

        A 409 means that the previous country has not released the passport yet, or that it has already arrived. After a 503,
        part of a long history may have been stored, so send the same request again.
      parameters:
        - $ref: "#/components/parameters/sealed"
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: "#/components/schemas/Attached"}}
      responses:
        "200": {$ref: "#/components/responses/KnownBefore"}
        "201": {$ref: "#/components/responses/Accepted"}
        "400": {$ref: "#/components/responses/Invalid"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/departures:
    post:
      tags: [writing]
      operationId: submitDeparture
      summary: Confirm that a passport has arrived in another country
      description: >-
        Proves to a passport's previous country that the move is complete. That country deletes its copy 30 days later.
        `statement` is the arrival statement, and `bundle` is the new country's proof for the passport or for its subject hash.
      parameters:
        - $ref: "#/components/parameters/sealed"
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: "#/components/schemas/Attached"}}
      responses:
        "200": {$ref: "#/components/responses/KnownBefore"}
        "201": {$ref: "#/components/responses/Accepted"}
        "400": {$ref: "#/components/responses/Invalid"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /1.0/identifiers/{did}:
    parameters:
      - $ref: "#/components/parameters/didURL"
      - $ref: "#/components/parameters/consistency"
      - $ref: "#/components/parameters/minIndex"
      - $ref: "#/components/parameters/ifNoneMatch"
    get:
      tags: [resolution]
      operationId: resolveDID
      x-dcann-resolver: also
      summary: Resolve a DID or dereference a DID URL
      description: |
        Returns a passport or an organisation as a W3C DID document. Use this request with a DID library. Otherwise,
        `GET /v1/records/{did}` is simpler.

        Put the DID in the path, either as it is or percent-encoded. For a DID URL, either percent-encode the whole URL or
        pass its parameters in the query. A DID URL can be at most 2048 bytes long.

        **Media types.** The `Accept` header selects the format. If it is missing or `*/*`, a whole document is returned as
        `application/did-resolution`, and a single key or service as `application/did-url-dereferencing`. A key or service is
        never returned as `application/did-resolution`. If you accept only `application/json`, a DID returns the same body as
        for `*/*`, and a DID URL with a fragment returns the key or service itself.

        **Redirects to a vault.** `?service=<id>&relativeRef=<path>` returns a 303 redirect to the service's endpoint, with
        the path resolved according to RFC 3986. If the service has several endpoints, the first is used. A path that leads
        outside the endpoint, even after repeated percent-decoding, fails with `INVALID_DID_URL`. If `Accept` prefers
        `application/did`, `application/did+json` or `application/did+ld+json`, you get the document with only that service
        instead of a redirect.

        **Earlier versions.** `versionId` and `versionTime` return an earlier version's keys and list of strands, and an
        organisation's own endpoints at that time. Everything else reflects the current state: which strands are public, which
        are accepted by their providers, the vault URLs, and which organisations are accredited. As a result, an earlier version
        lists the services that you can use now, not those that were available at the time. If an organisation's key is now
        considered stolen, it is omitted from every version.

        **Errors.** Checks run in this order: DID syntax, DID method, unknown options, invalid options, and whether the record
        exists. The combined options must match the `ResolutionOptions` schema. A path without a DID, with or without the
        trailing slash, fails with `INVALID_DID`.

        An error is returned as `application/did-resolution` or `application/did-url-dereferencing`, whichever `Accept`
        prefers. If it prefers neither, the default is `application/did-resolution`. The exception is a request with `service`,
        `relativeRef`, a fragment or a path after the DID, which gets `application/did-url-dereferencing`.

        An error that has no W3C code, such as an outage or a rate limit, is returned as `application/problem+json` with its
        own status. The body also includes the three fields of `FailedResolution` or `FailedDereferencing`. The error code in its
        metadata is `INTERNAL_ERROR`, or `INVALID_OPTIONS` if the body of a `POST` was rejected.
      parameters:
        - $ref: "#/components/parameters/accept"
        - $ref: "#/components/parameters/versionId"
        - $ref: "#/components/parameters/versionTime"
        - $ref: "#/components/parameters/noCache"
        - $ref: "#/components/parameters/hint"
        - $ref: "#/components/parameters/expandRelativeUrls"
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/relativeRef"
      responses:
        "200": {$ref: "#/components/responses/Resolved"}
        "303": {$ref: "#/components/responses/Located"}
        "304": {$ref: "#/components/responses/ResolutionNotModified"}
        "400": {$ref: "#/components/responses/ResolutionInvalid"}
        "403": {$ref: "#/components/responses/Suspended"}
        "404": {$ref: "#/components/responses/ResolutionNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/LostOrMoved"}
        "410": {$ref: "#/components/responses/Deactivated"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/ResolutionFailed"}
        "501": {$ref: "#/components/responses/NotSupported"}
        "502": {$ref: "#/components/responses/Unverifiable"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      tags: [resolution]
      operationId: resolveDIDWithOptions
      x-dcann-resolver: also
      summary: Resolve a DID with options in the body
      description: >-
        Works like the `GET` request, but also accepts options in the request body. Pass each option only once, either in the
        query or in the body.
      requestBody:
        description: At most 4 KiB. Both the body and its `Content-Type` header are optional.
        content:
          application/did-resolution:
            schema: {$ref: "#/components/schemas/ResolutionOptions"}
            examples:
              noCache: {$ref: "#/components/examples/NoCache"}
          application/did-url-dereferencing:
            schema: {$ref: "#/components/schemas/ResolutionOptions"}
            examples:
              noCache: {$ref: "#/components/examples/NoCache"}
          application/json:
            schema: {$ref: "#/components/schemas/ResolutionOptions"}
            examples:
              noCache: {$ref: "#/components/examples/NoCache"}
      responses:
        "200": {$ref: "#/components/responses/Resolved"}
        "303": {$ref: "#/components/responses/Located"}
        "400": {$ref: "#/components/responses/ResolutionInvalid"}
        "403": {$ref: "#/components/responses/Suspended"}
        "404": {$ref: "#/components/responses/ResolutionNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/LostOrMoved"}
        "410": {$ref: "#/components/responses/Deactivated"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/ResolutionFailed"}
        "501": {$ref: "#/components/responses/NotSupported"}
        "502": {$ref: "#/components/responses/Unverifiable"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/records/{did}/bundle:
    get:
      tags: [proofs]
      operationId: getRecordBundle
      x-dcann-resolver: also
      summary: Get a proof for a record
      description: |
        Returns a *bundle*: the record's signed history, with Merkle proofs against the registry's latest published
        checkpoint. You can verify a bundle offline, without trusting the server that sent it.

        If the record does not exist or was erased, the server returns 200 with a proof of its absence or erasure. A 404
        means that the record has
        no operation with the given `versionId`. A registry that does not publish a log returns 503.

        A long history is split into pages. If `record.more` is true, request the next page with `from`.

        A resolver fetches the bundle from the record's current country and verifies it. At a resolver, `from` must be the end of
        an earlier page, and the response always includes the whole policy history.
      parameters:
        - $ref: "#/components/parameters/did"
        - name: from
          in: query
          description: The number of this record's log entries (leaves) that you already have. The response omits them.
          schema: {$ref: "#/components/schemas/Count"}
        - name: policy_from
          in: query
          description: The number of the policy's log entries (leaves) that you already have. The response omits them.
          schema: {$ref: "#/components/schemas/Count"}
        - name: versionId
          in: query
          description: >-
            The ID of an operation. The bundle then shows that version's strands instead of the current ones, and still
            includes the whole history.
          schema: {$ref: "#/components/schemas/OpID"}
        - $ref: "#/components/parameters/sealed"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/hint"
        - $ref: "#/components/parameters/knownSize"
      responses:
        "200": {$ref: "#/components/responses/Proved"}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "403": {$ref: "#/components/responses/Suspended"}
        "404": {$ref: "#/components/responses/NoRecord"}
        "409": {$ref: "#/components/responses/CountUnknown"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "502": {$ref: "#/components/responses/Unverifiable"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      tags: [proofs]
      operationId: postRecordBundle
      summary: Get a proof for a record, including private strands
      description: Works like the `GET` request, but also proves the private strands whose disclosures you send.
      parameters:
        - $ref: "#/components/parameters/did"
        - name: from
          in: query
          description: The number of this record's log entries (leaves) that you already have. The response omits them.
          schema: {$ref: "#/components/schemas/Count"}
        - name: policy_from
          in: query
          description: The number of the policy's log entries (leaves) that you already have. The response omits them.
          schema: {$ref: "#/components/schemas/Count"}
        - name: versionId
          in: query
          description: >-
            The ID of an operation. The bundle then shows that version's strands instead of the current ones, and still
            includes the whole history.
          schema: {$ref: "#/components/schemas/OpID"}
        - $ref: "#/components/parameters/sealed"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/knownSize"
      requestBody:
        required: true
        description: At most 256 KiB.
        content:
          application/json:
            examples:
              disclosures: {$ref: "#/components/examples/Disclosures"}
            schema:
              type: object
              additionalProperties: false
              required: [disclosures]
              properties:
                disclosures:
                  type: array
                  maxItems: 64
                  items: {type: string}
                  description: The disclosures of the private strands to prove.
      responses:
        "200": {$ref: "#/components/responses/Proved"}
        "400": {$ref: "#/components/responses/Invalid"}
        "404": {$ref: "#/components/responses/NoRecord"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/CountUnknown"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/bundles:
    post:
      tags: [proofs]
      operationId: postBundles
      summary: Get proofs for several records
      description: |
        Returns the proofs of up to 64 records against one checkpoint, as NDJSON.

        The first line is the bundle of the registry's policy. It is followed by one line for each identifier, in request
        order, with the `record`, `providers` and `strands` fields of that record's bundle. To assemble the full bundle, add
        `v`, `log` and `seal` from the first line. If the record has entries, add `policy` too.

        A line is `{}` if the record's proof needs more than 16 entries and strands in total, or if a request for that record
        alone would fail. The response stops before it exceeds 1 MiB, so it may omit the last identifiers. Request any missing
        proofs individually.

        This request counts towards your limit on concurrent page requests. It also costs one extra request for every 10 log
        entries that
        the node reads.
      parameters:
        - name: policy_from
          in: query
          description: The number of the policy's log entries (leaves) that you already have. The response omits them.
          schema: {$ref: "#/components/schemas/Count"}
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/sealed"
        - $ref: "#/components/parameters/knownSize"
      requestBody:
        required: true
        description: The identifiers. At most 16 KiB.
        content:
          application/json:
            examples:
              oneIdentifier: {$ref: "#/components/examples/OneIdentifier"}
            schema: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/DID"}}
      responses:
        "200":
          description: One JSON object per line. The schema describes a single line.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Growth: {$ref: "#/components/headers/Growth"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/x-ndjson:
              examples:
                proofPart: {$ref: "#/components/examples/ProofPart"}
              schema:
                anyOf:
                  - $ref: "#/components/schemas/Bundle"
                  - $ref: "#/components/schemas/BundlePart"
        "400": {$ref: "#/components/responses/Invalid"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/CountUnknown"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/bundles.json:
    post:
      tags: [proofs]
      operationId: postBundlesAsJSON
      summary: Get proofs for several records as one JSON object
      description: >-
        Works like `POST /v1/bundles`, for clients that cannot read NDJSON. `policy` is the first line of that response, and
        `parts` has the remaining lines.
      parameters:
        - name: policy_from
          in: query
          description: The number of the policy's log entries (leaves) that you already have. The response omits them.
          schema: {$ref: "#/components/schemas/Count"}
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/sealed"
        - $ref: "#/components/parameters/knownSize"
      requestBody:
        required: true
        description: The identifiers. At most 16 KiB.
        content:
          application/json:
            examples:
              oneIdentifier: {$ref: "#/components/examples/OneIdentifier"}
            schema: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/DID"}}
      responses:
        "200":
          description: The policy's bundle, and one part per identifier, for as many as fit in the response.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Growth: {$ref: "#/components/headers/Growth"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BundleList"}
              examples:
                proofs: {$ref: "#/components/examples/Proofs"}
        "400": {$ref: "#/components/responses/Invalid"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "409": {$ref: "#/components/responses/CountUnknown"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/subjects/{subject}/bundle:
    get:
      tags: [proofs]
      operationId: getSubjectBundle
      summary: Get a proof for a subject
      description: |
        A *subject* is the hash under which the registry tracks a record, a strand or the policy. The response proves how
        many log entries a subject has and what its state is, or that it does not exist. It reveals no signed content, so you
        can use it to check a private strand.

        For the policy's subject, the bundle contains the policy's history instead.
      parameters:
        - name: subject
          in: path
          required: true
          description: The subject, in hexadecimal. For a record, this is the SHA-256 hash of its identifier.
          schema: {$ref: "#/components/schemas/Hash"}
        - $ref: "#/components/parameters/sealed"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/knownSize"
      responses:
        "200": {$ref: "#/components/responses/Proved"}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "409": {$ref: "#/components/responses/IndexLost"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /checkpoint:
    get:
      tags: [proofs]
      operationId: getCheckpoint
      summary: Get the latest checkpoint
      description: Returns the latest signed checkpoint of the registry's log, in the C2SP tlog-checkpoint format.
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
      responses:
        "200":
          description: The log's origin, size and root hash, followed by an empty line and the signatures.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            text/plain:
              schema: {type: string}
              examples:
                checkpoint: {$ref: "#/components/examples/Checkpoint"}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "409": {$ref: "#/components/responses/IndexLost"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /zone/{file}:
    get:
      tags: [proofs]
      operationId: getZoneFile
      summary: Get a root zone file
      description: >-
        Returns a file from this node's copy of the root zone, the TUF repository that lists every country's registry and
        keys.
      parameters:
        - name: file
          in: path
          required: true
          description: >-
            The file name, such as `timestamp.json` or `1.root.json`. `federation/doc.go` in the source code lists all files.
          schema: {$ref: "#/components/schemas/ZoneFile"}
      responses:
        "200":
          description: The file. Verify it against a root that you have pinned.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            application/json: {schema: {type: object}}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "404": {$ref: "#/components/responses/NotFound"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /tile/{tile}:
    get:
      tags: [proofs]
      operationId: getTile
      summary: Get a tile of the log
      description: Returns hashes or entries of the log, up to its published size, in the C2SP tlog-tiles format.
      parameters:
        - name: tile
          in: path
          required: true
          description: >-
            The level (or `entries`), the index and, for a partial tile, the width. For example, `0/x001/234` or
            `entries/000.p/5`.
          schema: {$ref: "#/components/schemas/TilePath"}
        - name: epoch
          in: query
          description: >-
            The timeline number (`epoch`) from your checkpoint's seal. Any value other than the current one or 0 returns 404. A
            restore can change the content at a path. This parameter stops caches from confusing the old and new content.
          schema: {$ref: "#/components/schemas/Count"}
        - name: pending
          in: query
          description: >-
            Set to `true` to include entries that end in a seal but are not published yet. An auditor replays these before
            it cosigns.
          schema: {type: boolean, default: false}
      responses:
        "200":
          description: Either 32-byte hashes, or 82-byte leaves that are each preceded by a 2-byte length.
          headers:
            Cache-Control:
              description: >-
                A full tile is immutable if its URL has the `/{log}` prefix or a non-zero `epoch`. Other published tiles can be
                cached for 60 seconds, and unpublished tiles must not be cached.
              required: true
              schema: {type: string, enum: ["public, max-age=31536000, immutable", "public, max-age=60", "no-store"]}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "404": {$ref: "#/components/responses/NotFound"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /{log}/checkpoint:
    get:
      tags: [proofs]
      operationId: getLogCheckpoint
      summary: Get the latest checkpoint of a specific log
      description: Works like `GET /checkpoint`, but under the path of the log's origin, as C2SP tlog-tiles specifies.
      parameters:
        - $ref: "#/components/parameters/log"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
      responses:
        "200":
          description: The log's origin, size and root hash, followed by an empty line and the signatures.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            text/plain:
              schema: {type: string}
              examples:
                checkpoint: {$ref: "#/components/examples/Checkpoint"}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/IndexLost"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /{log}/tile/{tile}:
    get:
      tags: [proofs]
      operationId: getLogTile
      summary: Get a tile of a specific log
      description: Works like `GET /tile/{tile}`, but under the path of the log's origin. The content at these URLs never changes.
      parameters:
        - $ref: "#/components/parameters/log"
        - name: tile
          in: path
          required: true
          description: >-
            The level (or `entries`), the index and, for a partial tile, the width. For example, `0/x001/234` or
            `entries/000.p/5`.
          schema: {$ref: "#/components/schemas/TilePath"}
        - name: epoch
          in: query
          description: >-
            The timeline number (`epoch`) from your checkpoint's seal. Any value other than the current one or 0 returns 404. A
            restore can change the content at a path. This parameter stops caches from confusing the old and new content.
          schema: {$ref: "#/components/schemas/Count"}
        - name: pending
          in: query
          description: >-
            Set to `true` to include entries that end in a seal but are not published yet. An auditor replays these before
            it cosigns.
          schema: {type: boolean, default: false}
      responses:
        "200":
          description: Either 32-byte hashes, or 82-byte leaves that are each preceded by a 2-byte length.
          headers:
            Cache-Control:
              description: >-
                A full tile is immutable if its URL has the `/{log}` prefix or a non-zero `epoch`. Other published tiles can be
                cached for 60 seconds, and unpublished tiles must not be cached.
              required: true
              schema: {type: string, enum: ["public, max-age=31536000, immutable", "public, max-age=60", "no-store"]}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "404": {$ref: "#/components/responses/NotFound"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /.well-known/dcann-registry:
    get:
      tags: [node]
      operationId: getRegistry
      summary: Get the registry's keys, policy and limits
      description: >-
        Describes this country's registry. Use it to find the `country` for a new record, the current rate limits, and where
        to apply for accreditation.
      responses:
        "200":
          description: The registry's country, keys, policy, limits and software version.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Registry"}
              examples:
                testRegistry: {$ref: "#/components/examples/TestRegistry"}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /readyz:
    get:
      tags: [node]
      operationId: ready
      x-dcann-resolver: also
      summary: Check that the server is ready
      description: |
        Use this path for load balancer health checks. A node is ready when it has caught up, can serve `bounded` reads,
        and has a policy in force. Otherwise, the error's `detail` says what is missing.

        A node whose clock may be wrong is not ready. A node with a fault that does not affect reads, such as a nearly full
        disk, stays ready. A server that is shutting down is not ready, although it keeps serving requests for its
        `shutdown-delay`.
      parameters:
        - name: format
          in: query
          description: Set to `json` to receive a `Readiness` object, with status 200 or 503.
          schema: {type: string}
      responses:
        "200":
          description: >-
            The server is ready. The body lists any faults, and warns if the registry's timestamps are ahead of the clock, or
            if its log is not being published or witnessed.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            text/plain: {schema: {type: string, pattern: "^ok"}}
            application/json:
              schema: {$ref: "#/components/schemas/Readiness"}
              examples:
                ready: {$ref: "#/components/examples/Ready"}
        "304": {$ref: "#/components/responses/NoNews"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "503":
          description: The server is not ready.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Retry-After: {$ref: "#/components/headers/RetryAfter"}
          content:
            application/problem+json:
              examples:
                nodeBehind: {$ref: "#/components/examples/NodeBehind"}
              schema:
                $ref: "#/components/schemas/Problem"
                properties:
                  type:
                    oneOf:
                      - const: "https://dcann.org/problems/unavailable"
                      - {const: "https://dcann.org/problems/stale", x-dcann-resolver: only}
                  status: {const: 503}
                  retryAfter: {}
                required: [retryAfter]
            application/json: {schema: {$ref: "#/components/schemas/Readiness"}}
  /livez:
    get:
      tags: [node]
      operationId: live
      x-dcann-resolver: also
      summary: Check that the server is running
      responses:
        "200":
          description: The server is running.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            text/plain: {schema: {type: string}}
        "304": {$ref: "#/components/responses/NoNews"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
  /metrics:
    get:
      tags: [node]
      operationId: metrics
      x-dcann-resolver: also
      summary: Get Prometheus metrics
      responses:
        "200":
          description: The metrics.
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Vary: {schema: {type: string, const: "Accept, Accept-Encoding"}}
          content:
            text/plain: {schema: {type: string}}
            application/vnd.google.protobuf: {schema: {type: string, contentMediaType: application/octet-stream}}
        "304": {$ref: "#/components/responses/NoNews"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
  /:
    get:
      tags: [node]
      operationId: getIndex
      x-dcann-resolver: also
      summary: Get the server's home page
      description: >-
        Shows the server's health. A node also shows its country, role and log, and a resolver lists its countries. The page
        links to the explorer at `/explorer/` and to this reference at `/docs/`. It returns 200 even if the server is not
        ready.
      responses:
        "200":
          description: An HTML page.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            text/html: {schema: {type: string}}
        "304": {$ref: "#/components/responses/FileNotModified"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
  /openapi.yaml:
    get:
      tags: [node]
      operationId: getOpenAPI
      x-dcann-resolver: also
      summary: Download the OpenAPI file
      responses:
        "200":
          description: This specification, in OpenAPI 3.1.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/yaml: {schema: {type: string}}
        "304": {$ref: "#/components/responses/FileNotModified"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
  /ns:
    get:
      tags: [node]
      operationId: getTerms
      x-dcann-resolver: also
      summary: Get the definitions of the terms in DID documents
      responses:
        "200":
          description: An HTML page.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            text/html: {schema: {type: string}}
        "304": {$ref: "#/components/responses/FileNotModified"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
  /ns.jsonld:
    get:
      tags: [node]
      operationId: getContext
      x-dcann-resolver: also
      summary: Get the JSON-LD context
      description: >-
        Returns the JSON-LD context for the registry's own terms. Every DID document that has a context embeds this one, so
        you do not need to fetch it.
      responses:
        "200":
          description: The context.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            application/ld+json:
              examples:
                terms: {$ref: "#/components/examples/Terms"}
              schema:
                type: object
                required: ["@context"]
                properties: {"@context": {type: object}}
        "304": {$ref: "#/components/responses/FileNotModified"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
components:
  parameters:
    log:
      name: log
      in: path
      required: true
      description: >-
        The log's origin without its host name, such as `fr`, or `fr/1795000000000` after a restore. Requests for a log that
        was replaced in a restore return 404.
      schema: {type: string, pattern: "^[a-z]{2}(/[0-9]+)?$"}
    sealed:
      name: sealed
      in: query
      description: >-
        Set to `true` to wait until the write is covered by a published checkpoint, so that it can be proved. For a record's
        bundle, `true` waits for this node's writes that the bundle depends on: those of the record, the policy, and the acceptances
        and local providers of the strands that it shows. For a subject's bundle, it waits for every write on this node. This
        normally takes up to a second. If it takes more than 10 seconds, the request returns 503, but the write has still been accepted.
      schema: {type: boolean, default: false}
    did:
      name: did
      in: path
      required: true
      description: The identifier of a passport or an organisation, in the form `did:dcann:<country>:<suffix>`.
      schema: {$ref: "#/components/schemas/DID"}
    didURL:
      name: did
      in: path
      required: true
      description: A DID, or a percent-encoded DID URL.
      schema:
        type: string
        maxLength: 2048
        pattern: "^did:dcann:[a-z]{2}:bciq[a-p][a-z2-7]{50}[aiqy]([/?#].*)?$"
    accept:
      name: accept
      in: query
      description: The same as the `Accept` header. If both are present, this parameter takes precedence.
      schema: {type: string, minLength: 1}
    versionId:
      name: versionId
      in: query
      description: >-
        Returns the version created by the operation with this ID. Services still reflect the current state. Cannot be
        combined with `versionTime`.
      schema: {$ref: "#/components/schemas/OpID"}
    versionTime:
      name: versionTime
      in: query
      description: >-
        Returns the version that was current at the end of this second, such as `2026-11-21T12:00:00Z`. Use UTC with `Z` and
        no fractions. Services still reflect the current state. The metadata has no `accreditation`, because only the current
        one is known here. For past decisions, read the organisation's events.
      schema: {$ref: "#/components/schemas/Second"}
    hint:
      name: hint
      in: query
      description: >-
        The country where you expect the passport to be. A resolver tries it first if one of the passport's earlier countries
        has left the federation. Nodes ignore this parameter.
      schema: {type: string, pattern: "^[a-z]{2}$"}
    watchAfter:
      name: after
      in: query
      description: >-
        The latest `cursor` from `GET /v1/changes`. It adds `watch` to the results. Nodes reject this parameter.
      schema: {$ref: "#/components/schemas/ChangesCursor"}
    noCache:
      name: noCache
      in: query
      description: Set to `true` to bypass the cache. The read is then `linearizable`, unless you set `consistency` at a node.
      schema: {type: boolean}
    expandRelativeUrls:
      name: expandRelativeUrls
      in: query
      description: Has no effect, because all IDs in the document are already absolute.
      schema: {type: boolean}
    service:
      name: service
      x-go-name: ServiceID # a schema has the name Service
      in: query
      description: >-
        The ID of a service, either as an absolute DID URL or as a fragment with or without `#`. The fragment is a strand's
        `id`, or `endpoint.<n>` for a provider's endpoint.
      schema: {type: string, minLength: 1}
    relativeRef:
      name: relativeRef
      in: query
      description: >-
        A relative reference (RFC 3986) to resolve against the service's endpoint, without a scheme or host. Requires
        `service`.
      allowEmptyValue: true
      schema: {type: string}
    consistency:
      name: consistency
      in: query
      description: |
        How fresh the data must be.

        - `bounded`: the node heard from its leader at most 5 seconds ago. Otherwise it returns 503.
        - `linearizable`: the response includes every write that was acknowledged before the request.
        - `stale`: the node returns whatever it has.
      schema: {type: string, enum: [bounded, linearizable, stale], default: bounded}
    knownSize:
      name: Dcann-Known-Size
      in: header
      description: >-
        The size of the largest checkpoint that you have verified, in decimal. A node then includes a consistency proof in
        `Dcann-Growth`. Invalid values are ignored.
      schema: {type: string}
    minIndex:
      name: min_index
      in: query
      description: >-
        The `Dcann-Index` header from an earlier response. The node waits at most 10 seconds to reach this index, and
        otherwise returns 503. It returns 409 if any write up to this index was lost in a restore or recovery.
      schema: {$ref: "#/components/schemas/Index"}
    limit:
      name: limit
      in: query
      description: The maximum number of items to return.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    ifNoneMatch:
      name: If-None-Match
      in: header
      description: ETags from earlier responses. If one is still current, a `GET` returns 304 and a `POST` returns 412.
      schema: {type: string}
  headers:
    Growth:
      description: >-
        A consistency proof (RFC 6962) from `Dcann-Known-Size` to the bundle's checkpoint. Sent only if the checkpoint's size is
        larger. It consists of the old size, the new size, the old root, the new root and the proof's hashes, separated by spaces.
        Hashes are in base64.
      schema: {type: string}
    Sealed:
      description: The size of the published log. Entries at lower positions can be proved. Absent if no log is published.
      schema: {type: integer, minimum: 1}
    Index:
      description: >-
        The index of the last Raft log entry that this node had applied. Pass it as `min_index` to any node to get data that is at
        least as recent. The part before the dot is the timeline number, which changes when the registry is restored.
        Positions and indexes in the body belong to the same timeline.
      x-dcann-node: always
      schema: {$ref: "#/components/schemas/Index"}
    WrittenIndex:
      description: >-
        The Raft index of this write, or of the last write in a batch. Pass it as `min_index` to any node to read your own
        writes.
      required: true
      schema: {$ref: "#/components/schemas/Index"}
    Staleness:
      description: >-
        The maximum age of the data, in whole seconds, rounded up. The response includes every write acknowledged at least this
        many seconds before the lookup. A stream also includes later writes. It is `0` for a `linearizable` read or a single-node
        registry, and `unknown` for a `stale` read from a node that has never heard from a leader. At a resolver, it is the age of
        the proof.
      x-dcann-node: always
      schema: {type: string, pattern: "^([0-9]+|unknown)$"}
    Stale:
      description: >-
        Present if a country is unreachable and the resolver returned an earlier result. `Dcann-Staleness` gives its age.
      x-dcann-resolver: only
      schema: {type: string, const: "true"}
    Incomplete:
      description: >-
        Present if a strand is withheld because there is no proof from its provider's country. A node sends this header only
        in DID Resolution.
      schema: {$ref: "#/components/schemas/Incomplete"}
    ETag:
      description: >-
        A hash of the response, identical on every node. A resolver's ETag is weak: it does not change if only the time and
        size in the proof have changed.
      required: true
      schema: {type: string, pattern: "^(W/)?\"[0-9a-f]{32}\"$"}
    CacheControl:
      description: A response with an `ETag` may be cached, but must be revalidated. Other responses must not be cached.
      required: true
      schema: {type: string, enum: ["no-store", "public, no-cache"]}
    Vary:
      description: The request headers that affect the response.
      schema: {type: string, enum: [Accept, Accept-Encoding, "Accept, Accept-Encoding"]}
    Buffering:
      description: Tells proxies not to buffer the stream.
      schema: {type: string, const: "no"}
    RetryAfter:
      description: The number of seconds to wait before retrying.
      required: true
      schema: {type: integer, minimum: 1}
    Location:
      description: A URL under the service's endpoint.
      required: true
      schema: {type: string, pattern: "^(https://|http://localhost:)"}
  responses:
    Proved:
      description: One page of the bundle, at most 1 MiB.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Dcann-Growth: {$ref: "#/components/headers/Growth"}
        Dcann-Index: {$ref: "#/components/headers/Index"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
        Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
        Vary: {$ref: "#/components/headers/Vary"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Bundle"}
          examples:
            recordProof: {$ref: "#/components/examples/RecordProof"}
            subjectProof: {$ref: "#/components/examples/SubjectProof"}
    CountUnknown:
      description: >-
        `from` or `policy_from` is not a valid count in the published log, or `min_index` was lost in a restore. At a
        resolver, it can also mean that the passport is moving to another country.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            unknownCount: {$ref: "#/components/examples/UnknownCount"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {enum: ["https://dcann.org/problems/conflict", "https://dcann.org/problems/moved"]}
              status: {const: 409}
    Resolved:
      description: The DID document, or the key or service that the DID URL refers to.
      headers:
        ETag: {$ref: "#/components/headers/ETag"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Vary: {$ref: "#/components/headers/Vary"}
        Dcann-Index: {$ref: "#/components/headers/Index"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
        Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
        Dcann-Stale: {$ref: "#/components/headers/Stale"}
        Dcann-Incomplete: {$ref: "#/components/headers/Incomplete"}
      content:
        application/did-resolution:
          schema: {$ref: "#/components/schemas/Resolution"}
          examples:
            resolution: {$ref: "#/components/examples/Resolution"}
        application/did:
          schema: {$ref: "#/components/schemas/DocumentOrPart"}
          examples:
            document: {$ref: "#/components/examples/Document"}
        application/did+json:
          schema: {$ref: "#/components/schemas/DocumentOrPart"}
          examples:
            plainDocument: {$ref: "#/components/examples/PlainDocument"}
        application/did+ld+json:
          schema: {$ref: "#/components/schemas/DocumentOrPart"}
          examples:
            linkedDocument: {$ref: "#/components/examples/LinkedDocument"}
        application/did-url-dereferencing:
          schema: {$ref: "#/components/schemas/Dereferencing"}
          examples:
            dereferencedKey: {$ref: "#/components/examples/DereferencedKey"}
        application/json:
          examples:
            resolution: {$ref: "#/components/examples/Resolution"}
          schema:
            anyOf:
              - $ref: "#/components/schemas/Resolution"
              - $ref: "#/components/schemas/VerificationMethod"
              - $ref: "#/components/schemas/Service"
    Located:
      description: A redirect to the vault URL that the DID URL refers to. The response has no body.
      headers:
        Location: {$ref: "#/components/headers/Location"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Vary: {$ref: "#/components/headers/Vary"}
        Dcann-Index: {$ref: "#/components/headers/Index"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
        Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
        Dcann-Stale: {$ref: "#/components/headers/Stale"}
        Dcann-Incomplete: {$ref: "#/components/headers/Incomplete"}
    NotModified:
      description: Your cached copy is still current.
      headers:
        ETag: {$ref: "#/components/headers/ETag"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Dcann-Index: {$ref: "#/components/headers/Index"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
        Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
        Dcann-Stale: {$ref: "#/components/headers/Stale"}
        Dcann-Incomplete: {$ref: "#/components/headers/Incomplete"}
    FileNotModified:
      description: Your cached copy is still current.
      headers:
        ETag: {$ref: "#/components/headers/ETag"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Vary: {$ref: "#/components/headers/Vary"}
    ResolutionNotModified:
      description: Your cached copy is still current.
      headers:
        ETag: {$ref: "#/components/headers/ETag"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Vary: {$ref: "#/components/headers/Vary"}
        Dcann-Index: {$ref: "#/components/headers/Index"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
        Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
        Dcann-Stale: {$ref: "#/components/headers/Stale"}
        Dcann-Incomplete: {$ref: "#/components/headers/Incomplete"}
    Deactivated:
      description: The record was deactivated or erased. The document is `null`, and its metadata has `deactivated` set to `true`.
      headers:
        ETag: {$ref: "#/components/headers/ETag"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Vary: {$ref: "#/components/headers/Vary"}
        Dcann-Index: {$ref: "#/components/headers/Index"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
        Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
        Dcann-Stale: {$ref: "#/components/headers/Stale"}
        Dcann-Incomplete: {$ref: "#/components/headers/Incomplete"}
      content:
        application/did-resolution:
          schema: {$ref: "#/components/schemas/DeactivatedResolution"}
          examples:
            deactivatedDID: {$ref: "#/components/examples/DeactivatedDID"}
        application/did-url-dereferencing:
          schema: {$ref: "#/components/schemas/DeactivatedDereferencing"}
          examples:
            deactivatedDIDURL: {$ref: "#/components/examples/DeactivatedDIDURL"}
    Accepted:
      description: The change was accepted.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Dcann-Index: {$ref: "#/components/headers/WrittenIndex"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Submitted"}
          examples:
            registered: {$ref: "#/components/examples/Registered"}
    KnownBefore:
      description: The change had already been accepted. This is the original result.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Dcann-Index: {$ref: "#/components/headers/WrittenIndex"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Submitted"}
          examples:
            registered: {$ref: "#/components/examples/Registered"}
    NoNews:
      description: "`If-None-Match` is `*`, and the resource exists."
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
    ConditionFailed:
      description: The `If-Match` or `If-None-Match` condition failed.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            changedETag: {$ref: "#/components/examples/ChangedETag"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "about:blank"}
              status: {const: 412}
    HeadersTooLarge:
      description: The request headers exceed 16 KiB. HTTP/2 may close the connection instead.
      content:
        text/plain:
          schema: {type: string}
          examples:
            largeHeaders: {$ref: "#/components/examples/LargeHeaders"}
        text/html: {schema: {type: string}}
    ResolutionNotFound:
      description: The record, version, key or service does not exist (`NOT_FOUND`).
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Dcann-Index: {$ref: "#/components/headers/Index"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
        Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
        Dcann-Stale: {$ref: "#/components/headers/Stale"}
        Dcann-Incomplete: {$ref: "#/components/headers/Incomplete"}
      content:
        application/did-resolution:
          schema: {$ref: "#/components/schemas/FailedResolution"}
          examples:
            unknownDID: {$ref: "#/components/examples/UnknownDID"}
        application/did-url-dereferencing:
          schema: {$ref: "#/components/schemas/FailedDereferencing"}
          examples:
            unknownDIDURL: {$ref: "#/components/examples/UnknownDIDURL"}
    NotAcceptable:
      description: None of the accepted media types is supported (`REPRESENTATION_NOT_SUPPORTED`).
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/did-resolution:
          schema: {$ref: "#/components/schemas/FailedResolution"}
          examples:
            unsupportedAccept: {$ref: "#/components/examples/UnsupportedAccept"}
        application/did-url-dereferencing:
          schema: {$ref: "#/components/schemas/FailedDereferencing"}
          examples:
            unsupportedAcceptForURL: {$ref: "#/components/examples/UnsupportedAcceptForURL"}
    NotSupported:
      description: The DID method or an option is not supported (`METHOD_NOT_SUPPORTED` or `FEATURE_NOT_SUPPORTED`).
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/did-resolution:
          schema: {$ref: "#/components/schemas/FailedResolution"}
          examples:
            otherMethod: {$ref: "#/components/examples/OtherMethod"}
        application/did-url-dereferencing:
          schema: {$ref: "#/components/schemas/FailedDereferencing"}
          examples:
            otherMethodForURL: {$ref: "#/components/examples/OtherMethodForURL"}
    ResolutionInvalid:
      description: The request is invalid (`INVALID_DID`, `INVALID_DID_URL` or `INVALID_OPTIONS`), or its body is truncated.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/did-resolution:
          schema: {$ref: "#/components/schemas/FailedResolution"}
          examples:
            invalidDID: {$ref: "#/components/examples/InvalidDID"}
        application/did-url-dereferencing:
          schema: {$ref: "#/components/schemas/FailedDereferencing"}
          examples:
            invalidDIDURL: {$ref: "#/components/examples/InvalidDIDURL"}
        application/problem+json:
          examples:
            invalidParameter: {$ref: "#/components/examples/InvalidParameter"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/invalid"}
              status: {const: 400}
    ResolutionFailed:
      description: Internal server error (`INTERNAL_ERROR`).
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/did-resolution:
          schema: {$ref: "#/components/schemas/FailedResolution"}
          examples:
            resolutionError: {$ref: "#/components/examples/ResolutionError"}
        application/did-url-dereferencing:
          schema: {$ref: "#/components/schemas/FailedDereferencing"}
          examples:
            dereferencingError: {$ref: "#/components/examples/DereferencingError"}
        application/problem+json:
          examples:
            internalError: {$ref: "#/components/examples/InternalError"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/internal"}
              status: {const: 500}
    Invalid:
      description: The request is invalid. `detail` says what to fix.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            invalidParameter: {$ref: "#/components/examples/InvalidParameter"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/invalid"}
              status: {const: 400}
    Forbidden:
      description: The signer does not have permission (`forbidden`), or the signature is invalid (`bad-signature`).
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            wrongKey: {$ref: "#/components/examples/WrongKey"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {enum: ["https://dcann.org/problems/forbidden", "https://dcann.org/problems/bad-signature"]}
              status: {const: 403}
    NotFound:
      description: The resource does not exist.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            unknownRecord: {$ref: "#/components/examples/UnknownRecord"}
            unknownFile: {$ref: "#/components/examples/UnknownFile"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/not-found"}
              status: {const: 404}
    NoRecord:
      description: The record does not exist.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Dcann-Index: {$ref: "#/components/headers/Index"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
        Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
      content:
        application/problem+json:
          examples:
            unknownRecord: {$ref: "#/components/examples/UnknownRecord"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/not-found"}
              status: {const: 404}
    TooSlow:
      description: The request body arrived too slowly. You can safely send it again.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            slowBody: {$ref: "#/components/examples/SlowBody"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "about:blank"}
              status: {const: 408}
    Conflict:
      description: >-
        The change conflicts with the current state. For an operation, this means that `prev` is out of date. The error's `head`
        field has the latest operation's ID. Read the record again and sign a new operation. For a signed statement, such as an
        acceptance, it means that the registry already has a newer one, or one that cannot be replaced.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            outdatedPrev: {$ref: "#/components/examples/OutdatedPrev"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/conflict"}
              status: {const: 409}
    IndexLost:
      description: "`min_index` refers to writes that were lost in a restore or recovery. Retry with the value in `minIndex`."
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            unknownIndex: {$ref: "#/components/examples/UnknownIndex"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/conflict"}
              status: {const: 409}
              minIndex: {}
            required: [minIndex]
    LostOrMoved:
      description: >-
        If `type` is `conflict`, your `min_index` refers to writes that were lost in a restore or recovery. Retry with the value
        in the error's `minIndex` field. If `type` is `moved`, the passport is moving to `country` and has not arrived yet.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            unknownIndex: {$ref: "#/components/examples/UnknownIndex"}
          schema:
            $ref: "#/components/schemas/Problem"
            if: {}
            then:
              oneOf:
                - properties: {type: {const: "https://dcann.org/problems/conflict"}, minIndex: {}}
                  required: [minIndex]
                - properties: {type: {const: "https://dcann.org/problems/moved"}, country: {}}
                  required: [country]
                  x-dcann-resolver: only
    Suspended:
      description: The country is suspended in the root zone, or has left it. Only resolvers return this.
      x-dcann-resolver: only
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Retry-After: {schema: {type: integer, minimum: 1}}
      content:
        application/problem+json:
          examples:
            suspendedCountry: {$ref: "#/components/examples/SuspendedCountry"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/suspended"}
              status: {const: 403}
    Unverifiable:
      description: >-
        The registry's proof is invalid, or a previously verified change is missing because of a restore (see `lost`). Only
        resolvers return
        this.
      x-dcann-resolver: only
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Retry-After: {schema: {type: integer, minimum: 1}}
      content:
        application/problem+json:
          examples:
            wrongLog: {$ref: "#/components/examples/WrongLog"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/unverifiable"}
              status: {const: 502}
    CursorLost:
      description: >-
        `after` or `min_index` refers to data that was lost in a restore or recovery. Resume with the value in the error's
        `after` or `minIndex` field. A cursor that the registry never issued causes the same error, so check for typing errors
        before you discard any events.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            unknownCursor: {$ref: "#/components/examples/UnknownCursor"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/conflict"}
              status: {const: 409}
    Gone:
      description: The record was deactivated or erased.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            deactivatedRecord: {$ref: "#/components/examples/DeactivatedRecord"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/gone"}
              status: {const: 410}
    TooLarge:
      description: The request exceeds a size limit.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            largeBody: {$ref: "#/components/examples/LargeBody"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/too-large"}
              status: {const: 413}
    UnsupportedMediaType:
      description: The request body has an unsupported media type or content encoding.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Accept: {description: The supported media types., schema: {type: string}}
        Accept-Encoding: {description: The supported content encoding., schema: {type: string}}
      content:
        application/problem+json:
          examples:
            wrongMediaType: {$ref: "#/components/examples/WrongMediaType"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "about:blank"}
              status: {const: 415}
    Misdirected:
      description: >-
        The record belongs to another country, named in `country`. Use a resolver, or repeat the request at one of the nodes
        in `endpoints`.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            otherCountry: {$ref: "#/components/examples/OtherCountry"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/misdirected"}
              status: {const: 421}
              country: {}
            required: [country]
    Quota:
      description: >-
        You have exceeded a limit on requests, operations or new records. Wait the number of seconds in `Retry-After`, then retry.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/problem+json:
          examples:
            rateLimited: {$ref: "#/components/examples/RateLimited"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/quota"}
              status: {const: 429}
              retryAfter: {}
            required: [retryAfter]
    Internal:
      description: Internal server error.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          examples:
            internalError: {$ref: "#/components/examples/InternalError"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/internal"}
              status: {const: 500}
              instance: {}
            required: [instance]
    Unavailable:
      description: The server is temporarily unavailable. You can safely retry.
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/problem+json:
          examples:
            nodeBehind: {$ref: "#/components/examples/NodeBehind"}
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type:
                oneOf:
                  - const: "https://dcann.org/problems/unavailable"
                  - {const: "https://dcann.org/problems/stale", x-dcann-resolver: only}
              status: {const: 503}
              retryAfter: {}
            required: [retryAfter]
  # Generators make types from these schemas, so an answer is one plain object that lists all its members. Rules about
  # which members go together stand under `if` and `then`, which validators apply and generators skip. `if: {}` always
  # holds. Write `{}` and `{not: {}}` for the schemas `true` and `false`, which generators cannot read.
  # A signed text in a request has `format: binary`, or NSwag would send it as JSON, in quotes.
  schemas:
    Readiness:
      type: object
      description: The server's health.
      required: [ready]
      properties:
        ready: {type: boolean, description: Whether the server is ready for requests.}
        problem: {type: string, description: Why the server is not ready.}
        warnings: {type: array, items: {type: string}, description: Problems that need the operator's attention.}
        checks:
          type: array
          description: Each problem that one of the server's checks finds. The metric `dcann_check` has the same names.
          items:
            type: object
            required: [name, level, text]
            properties:
              name: {type: string, description: "The stable name of the check, such as `certificate`. Releases may add names."}
              level: {type: string, enum: [fail, warn, note], description: "With `fail`, the server is not ready."}
              cause: {type: string, description: "The problem's cause code, if it is known."}
              text: {type: string, description: The problem in words.}
        role: {type: string, description: "One of `leader`, `follower`, `candidate`, `replica` or `resolver`."}
        version: {type: string, description: The software version.}
        lagSeconds:
          type: number
          description: >-
            How far this node's data may be behind the leader's, in seconds. Absent until the node has caught up for the first
            time.
    Country:
      type: string
      description: A lower-case ISO 3166-1 alpha-2 country code.
      pattern: "^[a-z]{2}$"
    DID:
      type: string
      description: >-
        The permanent identifier of a passport or an organisation. It consists of `did:dcann:`, the country where the record
        was created, `:`, and the ID of the `create` operation.
      pattern: "^did:dcann:[a-z]{2}:bciq[a-p][a-z2-7]{50}[aiqy]$"
    OpID:
      type: string
      description: >-
        The ID of a signed operation or statement. It is the letter `b`, followed by the base32 encoding of the SHA-256
        multihash of the JWS signing input.
      pattern: "^bciq[a-p][a-z2-7]{50}[aiqy]$"
    Digest:
      type: string
      description: A SHA-256 hash in base64url.
      pattern: "^[A-Za-z0-9_-]{42}[AEIMQUYcgkosw048]$"
    Time:
      type: string
      description: A time in RFC 3339 format, in UTC with milliseconds.
      format: date-time
      pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
    Second:
      type: string
      description: A time in RFC 3339 format, in UTC without fractions.
      format: date-time
      pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-5][0-9]Z$"
    UnixTime:
      type: integer
      format: int64
      description: A time in seconds since the Unix epoch.
      minimum: 1
    Multikey:
      type: string
      description: >-
        A public key in the Multikey format: the letter `z`, followed by the base58btc encoding of a two-byte prefix and the
        key. An Ed25519 key (`z6Mk…`) has the prefix `0xed 0x01` and 32 bytes. A P-256 key (`zDn…`) has the prefix `0x80 0x24`
        and a 33-byte compressed point.
      pattern: "^z(6Mk[1-9A-HJ-NP-Za-km-z]{44}|Dn[1-9A-HJ-NP-Za-km-z]{46})$"
    Cursor:
      type: string
      description: >-
        A position in the registry's log, in the form `<timeline>.<number>`. Pass on a cursor from a response unchanged.
        The timeline number changes when the registry is restored. If you omit it, the server assumes the current one.
        Use `start` for the beginning of the log.
      pattern: "^(([1-9][0-9]{0,17}\\.)?(0|[1-9][0-9]{0,17})|start)$"
    Index:
      type: string
      description: An index in the Raft log. It has the same format as a `Cursor`, but is never `start`.
      pattern: "^([1-9][0-9]{0,17}\\.)?(0|[1-9][0-9]{0,17})$"
    Count:
      type: integer
      format: int64
      minimum: 0
      maximum: 9223372036854775807
    Name:
      type: string
      description: The ID of a key or a strand, unique within its record. `<DID>#<id>` refers to it.
      pattern: "^[a-z][a-z0-9-]{0,31}$"
    Class:
      type: string
      description: A class of personal data from the Data Privacy Vocabulary (DPV).
      pattern: "^https://w3id\\.org/dpv/pd#[A-Za-z0-9-]+$"
    Role:
      type: string
      enum: [provider, recipient, attestor]
      description: >-
        What an organisation does. A `provider` hosts vaults, a `recipient` is a company that reads customers' data, and an
        `attestor` signs claims about a passport's holder.
    OrganisationStatus:
      type: string
      enum: [pending, active, suspended, revoked]
      description: >-
        An organisation's accreditation. The status is `pending` until the operator approves the organisation, and then
        becomes `active`.
        A suspension can be lifted, but a revocation is permanent.
    Endpoints:
      description: A URL, or an array if there are several.
      anyOf:
        - {type: string, pattern: "^(https://|http://localhost:).*/$"}
        - {type: array, minItems: 2, items: {type: string, pattern: "^(https://|http://localhost:).*/$"}}
    Problem:
      type: object
      description: >-
        An error, as a problem document (RFC 9457). Each kind of error has one HTTP status: invalid 400, unauthorised 401,
        forbidden 403, bad-signature 403, not-found 404, conflict 409, gone 410, too-large 413, misdirected 421, quota 429,
        internal 500, unverifiable 502, unavailable 503. Only resolvers return the following: suspended 403, moved 409, stale
        503.
      required: [type, title, status]
      properties:
        type:
          type: string
          description: The kind of error. Use this field, not the text, to handle errors in code.
          enum:
            - "about:blank"
            - "https://dcann.org/problems/invalid"
            - "https://dcann.org/problems/unauthorised"
            - "https://dcann.org/problems/forbidden"
            - "https://dcann.org/problems/bad-signature"
            - "https://dcann.org/problems/not-found"
            - "https://dcann.org/problems/conflict"
            - "https://dcann.org/problems/gone"
            - "https://dcann.org/problems/too-large"
            - "https://dcann.org/problems/misdirected"
            - "https://dcann.org/problems/quota"
            - "https://dcann.org/problems/internal"
            - "https://dcann.org/problems/unverifiable"
            - "https://dcann.org/problems/unavailable"
            - "https://dcann.org/problems/suspended"
            - "https://dcann.org/problems/moved"
            - "https://dcann.org/problems/stale"
        title: {type: string, minLength: 1, description: A short summary of the kind of error. The wording may change.}
        status: {type: integer, minimum: 400, maximum: 599, description: The HTTP status code.}
        detail:
          type: string
          minLength: 1
          description: What was wrong with this request, and what was expected. The wording may change.
        cause:
          type: string
          description: >-
            A stable code that says why the request failed, such as `no-leader`, `stopping`, `disk-full`, `rate-limit`,
            `creation-limit` or `strand-limit`. With `outcome-unknown`, the write may have been stored: send the same bytes
            again. The list is open, and a missing cause promises nothing. The manual's HTTP reference lists the codes.
        instance: {type: string, pattern: "^urn:request:", description: Identifies the request in the server log.}
        head:
          $ref: "#/components/schemas/OpID"
          description: >-
            In a 409 error for an operation, the ID of the record's latest operation. In a 429 error for an acceptance, the ID of
            the passport's latest operation.
        country:
          $ref: "#/components/schemas/Country"
          description: The country that holds the record. In a 503 error from a resolver, the country whose lookup failed.
        endpoints:
          type: array
          items: {type: string}
          description: >-
            In a 421 error, the URLs of the nodes in `country`. Present only if this node is configured to follow the root zone.
        retryAfter: {type: integer, format: int64, minimum: 1, description: The number of seconds to wait before retrying.}
        after:
          $ref: "#/components/schemas/Cursor"
          description: In a 409 error for an event cursor, the cursor to resume from.
        minIndex: {$ref: "#/components/schemas/Index", description: "In a 409 error for `min_index`, the value to use instead."}
        lost:
          type: boolean
          description: >-
            In a 502 error from a resolver, `true` means that the proof is valid, but a previously proved change was lost in a
            restore.
        didDocument: {type: "null", description: Only in an error from DID Resolution.}
        didResolutionMetadata: {$ref: "#/components/schemas/ErrorMetadata", description: Only in an error from DID Resolution.}
        didDocumentMetadata: {$ref: "#/components/schemas/NoMetadata", description: Only in an error from DID Resolution.}
        contentStream: {type: "null", description: Only in an error from dereferencing a DID URL.}
        dereferencingMetadata: {$ref: "#/components/schemas/ErrorMetadata", description: Only in an error from dereferencing a DID URL.}
        contentMetadata: {$ref: "#/components/schemas/NoMetadata", description: Only in an error from dereferencing a DID URL.}
    Record:
      type: object
      description: The current state of a passport or an organisation.
      required: [id, kind, status]
      properties:
        id: {$ref: "#/components/schemas/DID", description: The record's permanent identifier.}
        kind:
          type: string
          enum: [passport, organisation]
          description: Whether the record is a person's passport or an organisation.
        status:
          type: string
          enum: [active, deactivated, erased, moved]
          description: >-
            Whether the record is still in use in this country. For an organisation's accreditation, see `organisation.status`
            instead.
        to:
          $ref: "#/components/schemas/Country"
          description: The country that the passport has moved to, or is about to move to.
        head:
          $ref: "#/components/schemas/OpID"
          description: The ID of the latest operation. Use it as `prev` in the next operation.
        seq: {$ref: "#/components/schemas/Count", description: "The sequence number of the latest operation, starting at 0."}
        created: {$ref: "#/components/schemas/Time", description: When the record was created.}
        updated: {$ref: "#/components/schemas/Time", description: When the record was last changed.}
        finalAt:
          $ref: "#/components/schemas/Time"
          description: The time until which a stronger rotation key can undo a change. Absent if nothing can be undone.
        position:
          $ref: "#/components/schemas/Count"
          description: The position of the record's latest change in the event stream. Resolvers omit it.
        record:
          $ref: "#/components/schemas/ShownRecord"
          description: The signed content of the record, including its keys. Present only while `status` is `active`.
        strands:
          type: array
          description: A passport's public strands, each pointing to data in a vault. Absent if there are none.
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/ShownStrand"}
        organisation:
          $ref: "#/components/schemas/Standing"
          description: The organisation's accreditation. Absent for a passport.
        accreditedUses:
          $ref: "#/components/schemas/AccreditedUses"
          description: The data uses that the registry's operator has approved for this organisation.
        lastEndpoints:
          type: array
          description: The last endpoints of a deactivated organisation. Only resolvers return this field.
          items: {$ref: "#/components/schemas/ProviderEndpoint"}
        proof:
          $ref: "#/components/schemas/Proof"
          description: The proof that the result was verified against. Only resolvers return this field.
      if: {}
      then:
        allOf:
          - if: {required: [proof], properties: {proof: {}}}
            else: {required: [position], properties: {position: {}}}
          - if: {required: [proof], properties: {proof: {}, status: {const: erased}}}
            else: {required: [head, seq, created, updated], properties: {head: {}, seq: {}, created: {}, updated: {}}}
          - if: {properties: {status: {const: active}}}
            then: {required: [record], properties: {record: {}}}
            else: {properties: {record: {not: {}}, strands: {not: {}}}}
          - if: {properties: {kind: {const: organisation}}}
            then: {required: [organisation], properties: {organisation: {}, strands: {not: {}}}}
            else: {properties: {organisation: {not: {}}}}
    Proof:
      type: object
      description: Describes the proof that a resolver verified.
      x-dcann-resolver: only
      required: [origin, size, asOf, quorum]
      properties:
        origin: {type: string, description: The name of the registry's log.}
        size: {$ref: "#/components/schemas/Count", description: The number of entries in the log at the verified checkpoint.}
        asOf:
          $ref: "#/components/schemas/Time"
          description: >-
            The proof shows that the result was current at this time. The record and its providers may have changed since.
        quorum: {type: string, description: "The witness or group of witnesses that cosigned the checkpoint, or `none`."}
        stale: {type: boolean, const: true, description: Present if a country is unreachable and this is an earlier result.}
        restarted: {type: string, description: Present if the registry has been restored. It names the registry's earlier log.}
        zoneStale:
          type: boolean
          const: true
          description: Present if the resolver has not been able to confirm the root zone for more than a day.
    Attached:
      type: object
      description: >-
        A signed statement, together with a proof from another country that is at most 5 minutes old. At most 8 MiB in total.
      additionalProperties: false
      required: [statement, bundle]
      properties:
        statement: {type: string, maxLength: 8192, description: "The statement, as a compact JWS."}
        bundle:
          type: array
          description: All pages of the bundle, in order.
          minItems: 1
          items: {$ref: "#/components/schemas/Bundle"}
    Approval:
      type: object
      description: An organisation's update, together with the status that approves it.
      additionalProperties: false
      required: [operation, status]
      properties:
        operation:
          type: string
          maxLength: 32768
          description: The organisation's signed update, in the format of `POST /v1/operations`.
        status:
          type: string
          maxLength: 8192
          description: A signed `active` status whose `head` is the ID of that update, in the format of `POST /v1/statuses`.
    ShownRecord:
      type: object
      description: >-
        The complete record from the latest operation, exactly as it was signed. It is a `PassportRecord` or an
        `OrganisationRecord`.
      required: [kind, rotation, keys]
      properties:
        kind:
          type: string
          enum: [passport, organisation]
          description: Whether the record is a person's passport or an organisation.
        rotation:
          $ref: "#/components/schemas/Rotation"
          description: >-
            The keys that can sign changes to this record, strongest first. A key can undo a change signed by any key later in
            this list, by default within 72 hours of the change.
        keys:
          type: array
          description: >-
            The record's other public keys, including retired ones. To get the current signing keys as JWKs, use
            `/v1/records/{did}/jwks`.
          items:
            type: object
            required: [id, key, use]
            properties:
              id:
                $ref: "#/components/schemas/Name"
                description: The key's ID within the record. A JWT signed with this key has the `kid` `<DID>#<id>`.
              key: {$ref: "#/components/schemas/Multikey", description: The public key.}
              use:
                type: array
                items: {type: string}
                description: >-
                  What the key is for. A passport's `grant` keys sign grants, and its `auth` keys authenticate the holder to
                  vaults. An organisation's `sign` keys sign on its behalf.
              retired:
                $ref: "#/components/schemas/Retired"
                description: >-
                  When the key was retired, in seconds since the Unix epoch. Signatures made after this time are not valid.
        strands:
          type: array
          items: {$ref: "#/components/schemas/StrandDigest"}
          description: >-
            The digests of a passport's public and private strands, mixed with decoys. For endpoints, use the top-level
            `strands` field instead.
        name: {type: string, description: The organisation's legal name.}
        lei: {type: string, description: The organisation's Legal Entity Identifier (ISO 17442).}
        jurisdiction: {$ref: "#/components/schemas/Country", description: The country where the organisation is legally based.}
        roles:
          type: array
          items: {$ref: "#/components/schemas/Role"}
          description: The roles that the organisation claims. They are confirmed only while it is accredited.
        domain: {type: string, description: The organisation's domain name.}
        endpoints:
          type: array
          items: {$ref: "#/components/schemas/ProviderEndpoint"}
          description: A provider's vault endpoints.
        uses:
          type: array
          items: {$ref: "#/components/schemas/Use"}
          description: The data uses that a company has declared. `accreditedUses` lists the approved ones.
      if: {}
      then: {$ref: "#/components/schemas/SignedRecord"}
    SignedRecord:
      description: The record in an operation. The registry rejects an operation that has unknown fields.
      anyOf:
        - $ref: "#/components/schemas/PassportRecord"
        - $ref: "#/components/schemas/OrganisationRecord"
    Rotation:
      type: array
      description: The keys that can sign operations, strongest first. No key may appear twice in a record.
      minItems: 1
      maxItems: 5
      uniqueItems: true
      items: {$ref: "#/components/schemas/Multikey"}
    PassportRecord:
      type: object
      description: The signed content of a passport.
      required: [kind, rotation, keys, strands]
      properties:
        kind: {type: string, const: passport, description: Always `passport`.}
        rotation:
          $ref: "#/components/schemas/Rotation"
          description: >-
            The keys that can sign changes to this record, strongest first. A key can undo a change signed by any key later in
            this list, by default within 72 hours of the change.
        keys:
          type: array
          description: The keys that sign grants and authenticate the holder. Use an empty array if there are none.
          maxItems: 16
          items:
            type: object
            required: [id, key, use]
            properties:
              id:
                $ref: "#/components/schemas/Name"
                description: The key's ID within the record. A JWT signed with this key has the `kid` `<DID>#<id>`.
              key: {$ref: "#/components/schemas/Multikey", description: The public key.}
              use:
                type: array
                minItems: 1
                uniqueItems: true
                items: {type: string, enum: [grant, auth]}
                description: What the key is for. `grant` signs grants, and `auth` authenticates the holder to vaults.
              retired:
                $ref: "#/components/schemas/Retired"
                description: >-
                  When the key was retired, in seconds since the Unix epoch. Signatures made after this time are not valid.
        strands:
          type: array
          description: The digests of the strands' disclosures, mixed with decoys, in strictly ascending order.
          maxItems: 64
          uniqueItems: true
          items: {$ref: "#/components/schemas/StrandDigest"}
    StrandDigest:
      type: object
      description: A placeholder for a strand, in the SD-JWT format for array elements.
      required: ["..."]
      properties:
        "...":
          $ref: "#/components/schemas/Digest"
          x-go-name: Digest
          description: The SHA-256 hash of the strand's disclosure, or a decoy.
    Retired:
      type: integer
      format: int64
      description: When a key was retired, in seconds since the Unix epoch. Signatures made after this time are not valid.
      minimum: 0
    OrganisationRecord:
      type: object
      description: The signed content of an organisation. Omit optional fields that do not apply.
      required: [kind, rotation, keys, name, jurisdiction, roles]
      properties:
        kind: {type: string, const: organisation, description: Always `organisation`.}
        rotation:
          $ref: "#/components/schemas/Rotation"
          description: >-
            The keys that can sign changes to this record, strongest first. A key can undo a change signed by any key later in
            this list, by default within 72 hours of the change.
        keys:
          type: array
          description: >-
            The organisation's signing keys. Before you remove a key, retire it by setting `retired` to the operation's `iat`.
            If you remove a key that is not retired, it is treated as stolen and all its signatures become invalid.
          maxItems: 16
          items:
            type: object
            required: [id, key, use]
            properties:
              id:
                $ref: "#/components/schemas/Name"
                description: The key's ID within the record. A JWT signed with this key has the `kid` `<DID>#<id>`.
              key: {$ref: "#/components/schemas/Multikey", description: The public key.}
              use:
                type: array
                minItems: 1
                maxItems: 1
                items: {type: string, const: sign}
                description: Always `["sign"]`.
              retired:
                $ref: "#/components/schemas/Retired"
                description: >-
                  When the key was retired, in seconds since the Unix epoch. Signatures made after this time are not valid.
        name: {type: string, minLength: 1, maxLength: 200, description: The organisation's legal name. At most 200 bytes.}
        lei:
          type: string
          description: The organisation's Legal Entity Identifier (ISO 17442).
          pattern: "^[0-9A-Z]{18}[0-9]{2}$"
        jurisdiction: {$ref: "#/components/schemas/Country", description: The country where the organisation is legally based.}
        roles:
          type: array
          description: What the organisation does. A vault provider has the role `provider`.
          minItems: 1
          uniqueItems: true
          items: {$ref: "#/components/schemas/Role"}
        domain:
          type: string
          description: The organisation's domain name, in lower case. `localhost:PORT` is allowed only in a test country.
          maxLength: 253
          pattern: "^(([a-z0-9-]{1,63}\\.)+[a-z][a-z0-9-]{0,62}|localhost:[1-9][0-9]{0,4})$"
        endpoints:
          type: array
          description: >-
            The vault's endpoints, with the preferred one first. A provider must have at least one, and other organisations
            must have none.
          maxItems: 8
          uniqueItems: true
          items: {$ref: "#/components/schemas/ProviderEndpoint"}
        uses:
          type: array
          description: The kinds of data that a company wants to request, and its purposes for requesting them.
          maxItems: 32
          items: {$ref: "#/components/schemas/Use"}
    ProviderEndpoint:
      type: object
      description: The base URL of a provider's vault.
      required: [protocol, url]
      properties:
        protocol:
          type: string
          description: >-
            An absolute URI that identifies the vault's protocol. Use `urn:ietf:rfc:9110` for HTTP, which is what `dcann gate`
            serves.
          pattern: "^[a-z][a-z0-9+.-]{0,63}:[!-~]{1,255}$"
        url:
          type: string
          description: >-
            An HTTPS URL that ends in `/` and has no userinfo, query or fragment. `http://localhost:PORT/` is allowed only in
            a test country.
          maxLength: 512
          pattern: "^(https://|http://localhost:)[^?#@]+/$"
    Use:
      type: object
      description: A declaration of which data a company wants to request, and why.
      required: [purpose, class]
      properties:
        purpose:
          type: array
          description: The purposes, as terms from the Data Privacy Vocabulary.
          minItems: 1
          maxItems: 16
          uniqueItems: true
          items: {type: string, pattern: "^https://w3id\\.org/dpv#[A-Za-z0-9-]+$"}
        class:
          type: array
          description: The classes of personal data.
          minItems: 1
          maxItems: 16
          uniqueItems: true
          items: {$ref: "#/components/schemas/Class"}
        max:
          type: object
          description: Upper limits on any grant for this use.
          minProperties: 1
          properties:
            life: {$ref: "#/components/schemas/Days", description: "How long a grant may last, such as `P397D`."}
            frequency:
              type: string
              description: >-
                How often the company may access the data, as `<count>/<period>`, with a count of 1 to 1000. For example,
                `4/P30D` allows 4 accesses in 30 days.
              pattern: "^[1-9][0-9]{0,3}/P[1-9][0-9]{0,4}D$"
            retention:
              $ref: "#/components/schemas/Days"
              description: How long the company may keep data after reading it, such as `P90D`.
    Days: {type: string, description: "A duration of 1 to 36500 days, such as `P90D`.", pattern: "^P[1-9][0-9]{0,4}D$"}
    SignedOperation:
      type: string
      description: >-
        An SD-JWT, in the form `<JWT>~<disclosure>~…~`. Its content schema describes the decoded header, payload and
        disclosures, as an array. The payload can be at most 8 KiB. `FORMAT.md` specifies the exact encoding.
      maxLength: 32768
      pattern: "^[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]{86}~([A-Za-z0-9_-]+~)*$"
      contentMediaType: application/sd-jwt
      contentSchema:
        type: array
        minItems: 2
        prefixItems:
          - type: object
            additionalProperties: false
            required: [alg, kid, typ]
            properties:
              alg: {type: string, enum: [Ed25519, ES256], description: "The signature algorithm, which must match the key."}
              kid: {$ref: "#/components/schemas/Multikey", description: The public rotation key that signs the operation.}
              typ: {type: string, const: dcann-op+sd-jwt, description: The type of the JWT.}
          - $ref: "#/components/schemas/Operation"
        items: {$ref: "#/components/schemas/Disclosure"}
    Operation:
      description: The claims of a signed operation.
      oneOf:
        - $ref: "#/components/schemas/CreateOperation"
        - $ref: "#/components/schemas/UpdateOperation"
        - $ref: "#/components/schemas/RecoverOperation"
        - $ref: "#/components/schemas/TransferOperation"
        - $ref: "#/components/schemas/ClosingOperation"
    CreateOperation:
      type: object
      description: Creates a passport or an organisation. Sign it with one of the new record's own rotation keys.
      additionalProperties: false
      required: [v, act, country, seq, iat, record]
      properties:
        v: {type: integer, const: 1, description: The format version. Always 1.}
        act: {type: string, const: create, description: The type of operation.}
        country:
          $ref: "#/components/schemas/Country"
          description: The registry's country, from `/.well-known/dcann-registry`.
        seq: {type: integer, const: 0, description: Always 0 for a new record.}
        iat:
          $ref: "#/components/schemas/UnixTime"
          description: >-
            The signing time, in whole seconds since the Unix epoch. It must be within the policy's `maxClockSkewSeconds` of
            the registry's clock.
        record: {$ref: "#/components/schemas/SignedRecord", description: The new record.}
    UpdateOperation:
      type: object
      description: Replaces the record's content. Sign it with one of the current rotation keys.
      additionalProperties: false
      required: [v, act, id, prev, seq, iat, record]
      properties:
        v: {type: integer, const: 1, description: The format version. Always 1.}
        act: {type: string, const: update, description: The type of operation.}
        id: {$ref: "#/components/schemas/DID", description: The record's identifier.}
        prev:
          $ref: "#/components/schemas/OpID"
          description: The ID of the record's latest operation, which a lookup returns as `head`.
        seq: {type: integer, format: int64, minimum: 1, description: "The `seq` of the latest operation, plus one."}
        iat:
          $ref: "#/components/schemas/UnixTime"
          description: >-
            The signing time, in whole seconds since the Unix epoch. It must be within the policy's `maxClockSkewSeconds` of
            the registry's clock.
        record:
          $ref: "#/components/schemas/SignedRecord"
          description: The complete new content of the record, including the fields that do not change.
    RecoverOperation:
      type: object
      description: >-
        Undoes a recent operation and all later ones, for example after a key was stolen. Sign it with a rotation key that is
        stronger than the keys that signed those operations.
      additionalProperties: false
      required: [v, act, id, prev, seq, iat, undo, record]
      properties:
        v: {type: integer, const: 1, description: The format version. Always 1.}
        act: {type: string, const: recover, description: The type of operation.}
        id: {$ref: "#/components/schemas/DID", description: The record's identifier.}
        prev:
          $ref: "#/components/schemas/OpID"
          description: The ID of the record's latest operation, which a lookup returns as `head`.
        seq: {type: integer, format: int64, minimum: 1, description: "The `seq` of the latest operation, plus one."}
        iat:
          $ref: "#/components/schemas/UnixTime"
          description: >-
            The signing time, in whole seconds since the Unix epoch. It must be within the policy's `maxClockSkewSeconds` of
            the registry's clock.
        undo: {$ref: "#/components/schemas/OpID", description: The ID of the earliest operation to undo.}
        record:
          $ref: "#/components/schemas/SignedRecord"
          description: The complete new content of the record, including the fields that do not change.
    TransferOperation:
      type: object
      description: Starts moving a passport to another country.
      additionalProperties: false
      required: [v, act, id, prev, seq, iat, to, record]
      properties:
        v: {type: integer, const: 1, description: The format version. Always 1.}
        act: {type: string, const: transfer, description: The type of operation.}
        id: {$ref: "#/components/schemas/DID", description: The record's identifier.}
        prev:
          $ref: "#/components/schemas/OpID"
          description: The ID of the record's latest operation, which a lookup returns as `head`.
        seq: {type: integer, format: int64, minimum: 1, description: "The `seq` of the latest operation, plus one."}
        iat:
          $ref: "#/components/schemas/UnixTime"
          description: >-
            The signing time, in whole seconds since the Unix epoch. It must be within the policy's `maxClockSkewSeconds` of
            the registry's clock.
        to: {$ref: "#/components/schemas/Country", description: The country to move to.}
        record:
          $ref: "#/components/schemas/SignedRecord"
          description: The complete new content of the record, including the fields that do not change.
    ClosingOperation:
      type: object
      description: >-
        Deactivates a record, or permanently erases a passport that has been deactivated for longer than the recovery window.
      additionalProperties: false
      required: [v, act, id, prev, seq, iat]
      properties:
        v: {type: integer, const: 1, description: The format version. Always 1.}
        act: {type: string, enum: [deactivate, erase], description: The type of operation.}
        id: {$ref: "#/components/schemas/DID", description: The record's identifier.}
        prev:
          $ref: "#/components/schemas/OpID"
          description: The ID of the record's latest operation, which a lookup returns as `head`.
        seq: {type: integer, format: int64, minimum: 1, description: "The `seq` of the latest operation, plus one."}
        iat:
          $ref: "#/components/schemas/UnixTime"
          description: >-
            The signing time, in whole seconds since the Unix epoch. It must be within the policy's `maxClockSkewSeconds` of
            the registry's clock.
    Disclosure:
      type: array
      description: The details of a strand, as an SD-JWT disclosure. It consists of a 16-byte salt in base64url, followed by the strand.
      minItems: 2
      maxItems: 2
      prefixItems:
        - {type: string, pattern: "^[A-Za-z0-9_-]{21}[AQgw]$"}
        - $ref: "#/components/schemas/Strand"
    Strand:
      type: object
      description: >-
        A pointer to one kind of data in one vault. A public strand must have at least one class. None of its classes may be a
        special category of personal data.
      additionalProperties: false
      required: [id, provider, path, visibility]
      properties:
        id: {$ref: "#/components/schemas/Name", description: "The strand's ID, which the holder chooses."}
        provider: {$ref: "#/components/schemas/DID", description: The identifier of the provider that hosts the vault.}
        path:
          $ref: "#/components/schemas/StrandPath"
          description: The location of the data, relative to the provider's endpoint.
        visibility:
          type: string
          enum: [public, granted]
          description: >-
            `public` strands appear in lookups. `granted` strands are private, and a company learns about them only through a
            grant.
        class: {$ref: "#/components/schemas/Classes", description: The classes of personal data in the strand.}
        tags: {$ref: "#/components/schemas/Tags", description: Labels that the holder has chosen.}
    StrandPath:
      type: string
      description: A path relative to the provider's endpoints. No segment may be `.` or `..`.
      pattern: "^[A-Za-z0-9._~-]{1,64}(/[A-Za-z0-9._~-]{1,64}){0,3}$"
    Classes:
      type: array
      maxItems: 16
      uniqueItems: true
      items: {$ref: "#/components/schemas/Class"}
    Tags:
      type: array
      maxItems: 16
      uniqueItems: true
      items: {type: string, pattern: "^[a-z0-9-]{1,32}$"}
    SignedStatus:
      type: string
      description: A compact JWS. Its content schema describes the decoded header and payload, as an array.
      maxLength: 8192
      pattern: "^[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]{86}$"
      contentMediaType: application/jwt
      contentSchema:
        type: array
        minItems: 2
        maxItems: 2
        prefixItems:
          - type: object
            additionalProperties: false
            required: [alg, kid, typ]
            properties:
              alg: {type: string, enum: [Ed25519, ES256], description: "The signature algorithm, which must match the key."}
              kid: {$ref: "#/components/schemas/Multikey", description: The public accreditation key that signs the statement.}
              typ: {type: string, const: dcann-status+jwt, description: The type of the JWT.}
          - $ref: "#/components/schemas/Status"
    SignedPolicy:
      type: string
      description: A compact JWS. Its content schema describes the decoded header and payload, as an array.
      maxLength: 8192
      pattern: "^[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]{86}$"
      contentMediaType: application/jwt
      contentSchema:
        type: array
        minItems: 2
        maxItems: 2
        prefixItems:
          - type: object
            additionalProperties: false
            required: [alg, kid, typ]
            properties:
              alg: {type: string, enum: [Ed25519, ES256], description: "The signature algorithm, which must match the key."}
              kid: {$ref: "#/components/schemas/Multikey", description: The public accreditation key that signs the statement.}
              typ: {type: string, const: dcann-policy+jwt, description: The type of the JWT.}
          - $ref: "#/components/schemas/Policy"
    Status:
      type: object
      description: The JWT claims that the registry's operator signs to set an organisation's accreditation.
      additionalProperties: false
      required: [v, sub, head, status, epoch, iat]
      properties:
        v: {type: integer, const: 1, description: The format version. Always 1.}
        sub: {$ref: "#/components/schemas/DID", description: The organisation's identifier.}
        head: {$ref: "#/components/schemas/OpID", description: The ID of the organisation's operation that the operator reviewed.}
        status: {type: string, enum: [active, suspended, revoked], description: The new accreditation status.}
        epoch:
          type: integer
          format: int64
          minimum: 1
          description: Starts at 1, and increases when the organisation's legal identity changes, for example in a sale.
        reason: {type: string, maxLength: 500, description: "The reason for the decision, which is public. At most 500 bytes."}
        iat:
          $ref: "#/components/schemas/UnixTime"
          description: >-
            The signing time, in whole seconds since the Unix epoch. It must be within the policy's `maxClockSkewSeconds` of
            the registry's clock.
    SignedAcceptance:
      type: string
      description: A compact JWS. Its content schema describes the decoded header and payload, as an array.
      maxLength: 8192
      pattern: "^[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]{86}$"
      contentMediaType: application/jwt
      contentSchema:
        type: array
        minItems: 2
        maxItems: 2
        prefixItems:
          - type: object
            additionalProperties: false
            required: [alg, kid, typ]
            properties:
              alg: {type: string, enum: [Ed25519, ES256], description: "The signature algorithm, which must match the key."}
              kid:
                $ref: "#/components/schemas/Fragment"
                description: The provider's identifier and the ID of its signing key, as `<DID>#<key ID>`.
              typ: {type: string, const: dcann-acceptance+jwt, description: The type of the JWT.}
          - $ref: "#/components/schemas/Acceptance"
    Acceptance:
      type: object
      description: >-
        The JWT claims that a provider signs to accept or withdraw a strand. The JWT's `kid` header is
        `<provider's DID>#<key ID>`.
      additionalProperties: false
      required: [v, iss, sub, strand, accepted, iat]
      properties:
        v: {type: integer, const: 1, description: The format version. Always 1.}
        iss: {$ref: "#/components/schemas/DID", description: The provider's identifier.}
        sub: {$ref: "#/components/schemas/DID", description: The customer's passport.}
        strand:
          $ref: "#/components/schemas/Digest"
          description: The strand's digest, which is the SHA-256 hash of its disclosure in base64url.
        accepted: {type: boolean, description: "`true` to accept the strand, or `false` to withdraw it."}
        iat:
          $ref: "#/components/schemas/UnixTime"
          description: >-
            The signing time, in whole seconds since the Unix epoch. It must be within the policy's `maxClockSkewSeconds` of
            the registry's clock.
    ShownStrand:
      type: object
      description: A passport's public strand. It includes either the data's URL or the reason that the URL is withheld.
      required: [id, digest, provider, path, visibility, accepted]
      properties:
        id: {$ref: "#/components/schemas/Name", description: "The strand's ID, which the holder chooses."}
        digest:
          $ref: "#/components/schemas/Digest"
          description: The SHA-256 hash of the strand's disclosure. The provider uses it to accept or withdraw the strand.
        provider: {$ref: "#/components/schemas/DID", description: The identifier of the provider that hosts the vault.}
        path:
          $ref: "#/components/schemas/StrandPath"
          description: The location of the data, relative to the provider's endpoint.
        visibility: {type: string, const: public, description: "Always `public`, because lookups omit private strands."}
        class: {$ref: "#/components/schemas/Classes", description: The classes of personal data in the strand.}
        tags: {$ref: "#/components/schemas/Tags", description: Labels that the holder has chosen.}
        accepted: {type: boolean, description: Whether the provider has confirmed that it hosts the strand.}
        endpoints:
          type: array
          minItems: 1
          items: {type: string}
          description: The URL of the data at each of the provider's endpoints. Absent if `withheld` is present.
        withheld: {$ref: "#/components/schemas/Withheld", description: Why the strand has no endpoints.}
      if: {}
      then:
        oneOf:
          - {required: [endpoints], properties: {endpoints: {}}}
          - {required: [withheld], properties: {withheld: {}}}
    Withheld:
      type: string
      description: |
        Why a strand's endpoints are not returned.

        - `not-accepted`: the provider has not accepted the strand, or its acceptance is no longer valid.
        - `withdrawn`: the provider has withdrawn its acceptance.
        - `provider-unknown`: the registry has no such provider.
        - `provider-pending`, `provider-suspended`, `provider-revoked`: the provider is not currently accredited.
        - `provider-deactivated`: the provider has deactivated its record.
        - `provider-foreign`: the provider has accepted the strand, but is registered in another country. Use a resolver to
          get the endpoint.
        - `country-unreachable`, `country-suspended`, `country-unverifiable`: the resolver has no valid proof from the
          provider's country.
      enum:
        - not-accepted
        - withdrawn
        - provider-unknown
        - provider-pending
        - provider-suspended
        - provider-revoked
        - provider-deactivated
        - provider-foreign
        - country-unreachable # these three only at a resolver
        - country-suspended
        - country-unverifiable
    SignedAsk:
      type: string
      description: A compact JWS. Its content schema describes the decoded header and payload, as an array.
      maxLength: 8192
      pattern: "^[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]{86}$"
      contentMediaType: application/jwt
      contentSchema:
        type: array
        minItems: 2
        maxItems: 2
        prefixItems:
          - type: object
            additionalProperties: false
            required: [alg, kid, typ]
            properties:
              alg: {type: string, enum: [Ed25519, ES256], description: "The signature algorithm, which must match the key."}
              kid: {$ref: "#/components/schemas/Multikey", description: One of the record's current public rotation keys.}
              typ: {type: string, const: dcann-ask+jwt, description: The type of the JWT.}
          - type: object
            additionalProperties: false
            required: [v, iss, aud, iat]
            properties:
              v: {type: integer, const: 1, description: The format version. Always 1.}
              iss: {$ref: "#/components/schemas/DID", description: The identifier in the request's path.}
              aud: {$ref: "#/components/schemas/Country", description: This registry's country.}
              iat:
                $ref: "#/components/schemas/UnixTime"
                description: The signing time, in seconds since the Unix epoch. It must be within 60 seconds of the node's clock.
    PrivateRecord:
      type: object
      description: >-
        The same as `Record`, but with private strands and disclosures. The content is included even if the record is not
        active.
      required: [id, kind, status, head, seq, created, updated, position, record]
      properties:
        id: {$ref: "#/components/schemas/DID", description: The record's permanent identifier.}
        kind:
          type: string
          enum: [passport, organisation]
          description: Whether the record is a person's passport or an organisation.
        status:
          type: string
          enum: [active, deactivated, moved]
          description: Whether the record is still in use in this country.
        to:
          $ref: "#/components/schemas/Country"
          description: The country that the passport has moved to, or is about to move to.
        head:
          $ref: "#/components/schemas/OpID"
          description: The ID of the latest operation. Use it as `prev` in the next operation.
        seq: {$ref: "#/components/schemas/Count", description: "The sequence number of the latest operation, starting at 0."}
        created: {$ref: "#/components/schemas/Time", description: When the record was created.}
        updated: {$ref: "#/components/schemas/Time", description: When the record was last changed.}
        finalAt:
          $ref: "#/components/schemas/Time"
          description: The time until which a stronger rotation key can undo a change. Absent if nothing can be undone.
        position:
          $ref: "#/components/schemas/Count"
          description: The position of the record's latest change in the event stream.
        record: {$ref: "#/components/schemas/ShownRecord", description: "The signed content of the record, including its keys."}
        earlier:
          type: array
          maxItems: 512
          items: {type: string}
          description: >-
            The disclosures of earlier strands that a `recover` operation could restore. Present only with `earlier=true`.
        strands:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/PrivateStrand"}
          description: All strands that the registry stores for this passport, both public and private.
        organisation:
          $ref: "#/components/schemas/Standing"
          description: The organisation's accreditation. Absent for a passport.
        accreditedUses:
          $ref: "#/components/schemas/AccreditedUses"
          description: The data uses that the registry's operator has approved for this organisation.
    PrivateStrand:
      type: object
      description: A strand as its holder sees it.
      required: [id, digest, provider, path, visibility, accepted, disclosure]
      properties:
        id: {$ref: "#/components/schemas/Name", description: "The strand's ID, which the holder chooses."}
        digest:
          $ref: "#/components/schemas/Digest"
          description: The SHA-256 hash of the strand's disclosure. The provider uses it to accept or withdraw the strand.
        provider: {$ref: "#/components/schemas/DID", description: The identifier of the provider that hosts the vault.}
        path:
          $ref: "#/components/schemas/StrandPath"
          description: The location of the data, relative to the provider's endpoint.
        visibility:
          type: string
          enum: [public, granted]
          description: >-
            `public` strands appear in lookups. `granted` strands are private, and a company learns about them only through a
            grant.
        class: {$ref: "#/components/schemas/Classes", description: The classes of personal data in the strand.}
        tags: {$ref: "#/components/schemas/Tags", description: Labels that the holder has chosen.}
        accepted: {type: boolean, description: Whether the provider has confirmed that it hosts the strand.}
        endpoints:
          type: array
          minItems: 1
          items: {type: string}
          description: The URL of the data at each of the provider's endpoints. Absent if `withheld` is present.
        withheld: {$ref: "#/components/schemas/Withheld", description: Why the strand has no endpoints.}
        disclosure:
          type: string
          description: The strand's disclosure, exactly as it was submitted.
          pattern: "^[A-Za-z0-9_-]+$"
    AccreditedUses:
      type: array
      description: >-
        The approved data uses of an active organisation. A use is listed only if it appears in both the current record and the
        operation that the registry's operator last approved.
      minItems: 1
      maxItems: 32
      items: {$ref: "#/components/schemas/Use"}
    Standing:
      type: object
      description: An organisation's accreditation.
      required: [status, epoch]
      properties:
        status:
          $ref: "#/components/schemas/OrganisationStatus"
          description: The accreditation status. Rely on the organisation's details only while this is `active`.
        epoch:
          $ref: "#/components/schemas/Count"
          description: >-
            Increases when the organisation's legal identity changes, for example in a sale. A grant is valid only for the
            epoch that it names. It is 0 before the operator's first decision.
        since: {$ref: "#/components/schemas/Time", description: When the organisation received this status.}
        reason: {type: string, description: "The operator's reason for the status, if one was given."}
    History:
      type: object
      description: A page of a record's history.
      required: [operations]
      properties:
        operations:
          type: array
          description: The operations, oldest first.
          maxItems: 1000
          items:
            type: object
            required: [op, seq, position, time, undone, operation]
            properties:
              op: {$ref: "#/components/schemas/OpID", description: The operation's ID.}
              seq: {$ref: "#/components/schemas/Count", description: "The operation's sequence number, starting at 0."}
              position: {$ref: "#/components/schemas/Count", description: The operation's position in the event stream.}
              time: {$ref: "#/components/schemas/Time", description: When the registry accepted the operation.}
              undone: {type: boolean, description: Whether a `recover` operation has undone this one.}
              closed:
                $ref: "#/components/schemas/Time"
                description: For a completed transfer, when the previous country released the passport.
              arrived:
                $ref: "#/components/schemas/Time"
                description: For a completed transfer, when the passport arrived in its new country.
              arrival: {type: string, description: "For a completed transfer, the holder's arrival statement, as a compact JWS."}
              operation: {$ref: "#/components/schemas/SignedOperation", description: The signed operation.}
        next:
          $ref: "#/components/schemas/Count"
          description: Pass this as `after` to get the next page. Absent on the last page.
    OrganisationPage:
      type: object
      description: A page of organisations.
      required: [organisations]
      properties:
        organisations:
          type: array
          description: The matching organisations.
          maxItems: 1000
          items: {$ref: "#/components/schemas/Record"}
        next:
          $ref: "#/components/schemas/PageEnd"
          description: Pass this as `after` to get the next page. Absent on the last page.
    PageEnd: {type: string, description: An opaque cursor for the next page of organisations., pattern: "^[A-Za-z0-9_-]+$"}
    Asked: {type: string, description: A DID. An invalid value causes an error only in its own result.}
    ResolveLine:
      type: object
      description: The result of one lookup in a batch. It has `record` if `status` is 200, and `problem` otherwise.
      required: [id, status]
      properties:
        id: {type: string, description: The identifier that you sent. An invalid identifier is truncated to 128 bytes.}
        status:
          type: integer
          enum: [200, 400, 403, 404, 409, 421, 429, 500, 502, 503]
          description: The HTTP status of this lookup. Only resolvers return 403, 409, 429 and 502.
        record: {$ref: "#/components/schemas/Record", description: "The record, if the lookup succeeded."}
        problem: {$ref: "#/components/schemas/Problem", description: "The error, if the lookup failed."}
        watch:
          type: array
          items: {$ref: "#/components/schemas/Token"}
          description: >-
            The tokens of the record, its public strands and their providers. From the cursor in `after` on, `GET /v1/changes`
            lists one of them whenever this result changes. It is omitted if the result is stale, incomplete or older than the
            cursor, or if the resolver does not follow all the countries involved.
          x-dcann-resolver: only
      if: {properties: {status: {const: 200}}}
      then: {required: [record], properties: {id: {$ref: "#/components/schemas/DID"}, record: {}, problem: {not: {}}}}
      else: {required: [problem], properties: {problem: {}, record: {not: {}}}}
    Token:
      type: string
      description: A country code, a colon, and an opaque name for a record or a strand in that country's log.
      pattern: "^[a-z]{2}:[0-9a-f]{16}$"
    ChangesCursor:
      type: string
      description: An opaque position in the logs of all followed countries. It is safe to put in a URL unchanged.
      pattern: "^[A-Za-z0-9_-]+$"
    Changes:
      type: object
      description: What has changed since a cursor.
      required: [changed, recheck, asOf, cursor, more]
      properties:
        changed:
          type: array
          maxItems: 10000
          items: {$ref: "#/components/schemas/Token"}
          description: The tokens that have changed. Most belong to other companies' customers.
        recheck:
          type: array
          items: {$ref: "#/components/schemas/Country"}
          description: >-
            The countries in which any token may have changed: after a restore, a new policy, root zone or trust file, or if the
            cursor is too old.
        asOf:
          type: object
          additionalProperties: {$ref: "#/components/schemas/Time"}
          description: >-
            For each country whose changes are now all listed, the time that its registry has signed for that point. It stops
            advancing during an outage. Keep the earlier value of a country that is missing.
        cursor: {$ref: "#/components/schemas/ChangesCursor", description: The value of `after` for your next requests.}
        more: {type: boolean, description: Whether further changes are already waiting.}
    BundlePart:
      type: object
      description: >-
        The fields of one record's bundle that are not in the policy's bundle. It is empty if you need to request this record
        individually.
      properties:
        record: {$ref: "#/components/schemas/ProvedHistory", description: The record's history.}
        providers:
          type: array
          maxItems: 64
          items: {$ref: "#/components/schemas/ProvedHistory"}
          description: The histories of the strands' providers.
        strands:
          type: array
          maxItems: 64
          items: {$ref: "#/components/schemas/ProvedStrand"}
          description: The proofs of the strands.
    BundleList:
      type: object
      description: The proofs of several records against one checkpoint.
      required: [policy, parts]
      properties:
        policy:
          $ref: "#/components/schemas/Bundle"
          description: The bundle of the registry's policy, including the checkpoint.
        parts:
          type: array
          maxItems: 64
          items: {$ref: "#/components/schemas/BundlePart"}
          description: One part for each identifier, in request order.
    EventPage:
      type: object
      description: A page of events.
      required: [events]
      properties:
        events: {type: array, items: {$ref: "#/components/schemas/Event"}, description: "The events, oldest first."}
        next:
          $ref: "#/components/schemas/Cursor"
          description: Pass this as `after` to get the next page. Absent if there are no more events yet.
    JWKSet:
      type: object
      description: A JSON Web Key Set (RFC 7517).
      required: [keys]
      properties:
        keys: {type: array, items: {$ref: "#/components/schemas/JWK"}, description: The record's current signing keys.}
    JWK:
      type: object
      description: A public key, as a JSON Web Key.
      required: [kid, use, kty, crv, x]
      properties:
        kid:
          $ref: "#/components/schemas/Fragment"
          description: The key's full ID, `<DID>#<key ID>`. It matches the `kid` header of JWTs signed with this key.
        use: {type: string, const: sig, description: Always `sig`.}
        alg:
          type: string
          const: ES256
          description: Present only for P-256 keys, because libraries disagree on the algorithm name for Ed25519.
        kty: {type: string, enum: [OKP, EC], description: "The key type, which is `EC` for P-256 and `OKP` for Ed25519."}
        crv: {type: string, enum: [Ed25519, P-256], description: The key's curve.}
        x:
          type: string
          pattern: "^[A-Za-z0-9_-]{43}$"
          description: The x coordinate of a P-256 key, or the whole Ed25519 key, in base64url.
        "y":
          type: string
          pattern: "^[A-Za-z0-9_-]{43}$"
          description: The y coordinate, in base64url. Present only for P-256 keys.
    Submitted:
      type: object
      description: The result of an accepted write.
      required: [id, op, seq, position]
      properties:
        id: {$ref: "#/components/schemas/DID", description: The identifier of the record that was created or changed.}
        op: {$ref: "#/components/schemas/OpID", description: The ID of the operation or statement.}
        seq:
          $ref: "#/components/schemas/Count"
          description: >-
            The operation's sequence number. For a statement, the number of earlier changes to the organisation's status, or
            to the strand's acceptance.
        position: {$ref: "#/components/schemas/Count", description: The position of the change in the event stream.}
    BatchLine:
      type: object
      description: >-
        The result of one operation in a batch. If the operation failed, the result includes `problem`. It also includes `id` and
        `op` if the line could be parsed.
      required: [status]
      properties:
        status:
          type: integer
          enum: [200, 201, 400, 403, 404, 409, 410, 413, 421, 429, 500, 503]
          description: The HTTP status of this operation.
        id: {$ref: "#/components/schemas/DID", description: The identifier of the record that was created or changed.}
        op: {$ref: "#/components/schemas/OpID", description: The operation's ID.}
        seq: {$ref: "#/components/schemas/Count", description: The operation's sequence number.}
        position: {$ref: "#/components/schemas/Count", description: The position of the change in the event stream.}
        index:
          type: integer
          format: int64
          minimum: 0
          description: >-
            Any node that has reached this Raft index has applied the operation. The index belongs to the timeline in the
            `Dcann-Index` header.
        problem: {$ref: "#/components/schemas/Problem", description: "The error, if the operation failed."}
      if: {properties: {status: {enum: [200, 201]}}}
      then:
        required: [id, op, seq, position, index]
        properties: {id: {}, op: {}, seq: {}, position: {}, index: {}, problem: {not: {}}}
      else:
        required: [problem]
        properties: {problem: {}, seq: {not: {}}, position: {not: {}}, index: {not: {}}}
    Event:
      type: object
      description: A change to a record or a strand, a new policy, a new version of the root zone, or a seal of the log.
      required: [position, cursor, type, time]
      properties:
        position:
          $ref: "#/components/schemas/Count"
          description: The event's position in the registry's history. Positions increase, but have gaps.
        cursor: {$ref: "#/components/schemas/Cursor", description: Pass this as `after` to resume after this event.}
        type:
          type: string
          description: |
            What happened.

            - `create`, `update`, `recover`, `deactivate`, `erase`, `transfer`: the registry accepted an operation of this
              type.
            - `moved`, `arrived`: a passport left this country, or arrived in it.
            - `pending`, `active`, `suspended`, `revoked`: an organisation's accreditation changed.
            - `accepted`, `withdrawn`: a provider accepted or withdrew a strand.
            - `policy`: a new policy came into force.
            - `zone`: the registry started following a new version of the root zone.
            - `seal`: a seal was added to the log. Sent only with `seals=true`.
        time: {$ref: "#/components/schemas/Time", description: When the registry recorded the change.}
        subject:
          $ref: "#/components/schemas/Hash"
          description: >-
            A hash that identifies what changed. For a passport or an organisation, it is the SHA-256 hash of the identifier.
            For a strand, it is the SHA-256 hash of three lines, without a final newline: `dcann-strand-v1`, the passport's
            identifier and the strand's disclosure. Absent for seals.
        seq:
          $ref: "#/components/schemas/Count"
          description: >-
            For an operation, its sequence number. For any other change, the number of earlier changes of the same kind to
            this subject.
        id: {$ref: "#/components/schemas/DID", description: The organisation's identifier. Never present for a passport.}
        op:
          $ref: "#/components/schemas/OpID"
          description: The ID of the operation or statement. Present only for organisations and policies.
        operation: {type: string, description: An organisation's signed operation. See the `SignedOperation` schema.}
        statement: {type: string, description: A signed status or policy. See the `SignedStatus` and `SignedPolicy` schemas.}
        zone: {$ref: "#/components/schemas/ZoneVersion", description: "For a `zone` event, the new version of the root zone."}
        root: {$ref: "#/components/schemas/Hash", description: "For a `seal` event, the root hash of the map of all subjects."}
        epoch: {$ref: "#/components/schemas/Count", description: "For a `seal` event, the log's timeline number."}
      if: {}
      then:
        oneOf:
          - type: object
            title: Change
            description: >-
              A change to a record or a strand. Only events about organisations have `id`, `op`, `operation` and `statement`.
            required: [position, cursor, type, time, subject, seq]
            properties:
              position: {$ref: "#/components/schemas/Count"}
              cursor: {$ref: "#/components/schemas/Cursor"}
              type:
                type: string
                enum:
                  - create
                  - update
                  - recover
                  - deactivate
                  - erase
                  - transfer
                  - moved
                  - arrived
                  - active
                  - suspended
                  - revoked
                  - pending
                  - accepted
                  - withdrawn
              time: {$ref: "#/components/schemas/Time"}
              subject: {$ref: "#/components/schemas/Hash"}
              seq: {$ref: "#/components/schemas/Count"}
              id: {$ref: "#/components/schemas/DID"}
              op: {$ref: "#/components/schemas/OpID"}
              operation: {$ref: "#/components/schemas/SignedOperation"}
              statement: {$ref: "#/components/schemas/SignedStatus"}
          - type: object
            title: Policy
            description: A new policy came into force.
            required: [position, cursor, type, time, subject, seq, op, statement]
            properties:
              position: {$ref: "#/components/schemas/Count"}
              cursor: {$ref: "#/components/schemas/Cursor"}
              type: {type: string, const: policy}
              time: {$ref: "#/components/schemas/Time"}
              subject: {$ref: "#/components/schemas/Hash"}
              seq: {$ref: "#/components/schemas/Count"}
              op: {$ref: "#/components/schemas/OpID", description: The ID of the statement.}
              statement: {$ref: "#/components/schemas/SignedPolicy"}
          - type: object
            title: Zone
            description: The registry started following a new version of the root zone.
            required: [position, cursor, type, time, subject, seq, zone]
            properties:
              position: {$ref: "#/components/schemas/Count"}
              cursor: {$ref: "#/components/schemas/Cursor"}
              type: {type: string, const: zone}
              time: {$ref: "#/components/schemas/Time"}
              subject: {$ref: "#/components/schemas/Hash"}
              seq: {$ref: "#/components/schemas/Count"}
              zone: {$ref: "#/components/schemas/ZoneVersion"}
          - type: object
            title: Seal
            description: A commitment to all earlier entries in the log. Sent only with `seals=true`.
            required: [position, cursor, type, time, root, epoch]
            properties:
              position: {$ref: "#/components/schemas/Count"}
              cursor: {$ref: "#/components/schemas/Cursor"}
              type: {type: string, const: seal}
              time: {$ref: "#/components/schemas/Time"}
              root: {$ref: "#/components/schemas/Hash", description: The root hash of the map of all subjects.}
              epoch:
                $ref: "#/components/schemas/Count"
                description: The log's timeline number, which equals `incarnation.number`.
    ZoneVersion:
      type: object
      description: A version of the root zone.
      required: [root, targets]
      properties:
        root: {$ref: "#/components/schemas/RoleVersion", description: The version of the zone's TUF root metadata.}
        targets: {$ref: "#/components/schemas/RoleVersion", description: The version of the zone's TUF targets metadata.}
    Hash: {type: string, pattern: "^[0-9a-f]{64}$", description: A SHA-256 hash in lower-case hexadecimal.}
    RoleVersion:
      type: object
      description: A version of a TUF metadata file.
      required: [version, sha256]
      properties:
        version: {$ref: "#/components/schemas/Count", description: The file's version number.}
        sha256:
          $ref: "#/components/schemas/Hash"
          description: The hash of the canonical JSON that the federation's board signed.
    ZoneFile: {type: string, pattern: "^(timestamp|[0-9]{1,19}[.](root|targets|snapshot)|[0-9a-f]{64}[.]countries)[.]json$"}
    TilePath: {type: string, pattern: "^(entries|[0-9]{1,2})/(x[0-9]{3}/)*[0-9]{3}([.]p/[0-9]{1,3})?$"}
    Bytes32: {type: string, pattern: "^[A-Za-z0-9_-]{43}$", description: 32 bytes in base64url.}
    MapProof:
      type: string
      pattern: "^[A-Za-z0-9_-]+$"
      description: >-
        A proof for one subject in the registry's Merkle map, in base64url. `registry/merkle/doc.go` in the source code
        specifies the format.
    Bundle:
      type: object
      description: >-
        A proof that you can verify offline. `FORMAT.md` specifies each field and the verification steps. Times are in
        milliseconds since the Unix epoch.
      required: [v, log, seal]
      properties:
        v: {type: integer, const: 1, description: The format version. Always 1.}
        log:
          type: string
          description: The inclusion proof of the seal, with the signed checkpoint, in the C2SP tlog-proof format.
        seal:
          type: object
          description: The log entry that commits to the state of all subjects.
          required: [root, epoch, time]
          properties:
            root: {$ref: "#/components/schemas/Bytes32", description: The root hash of the map of all subjects.}
            epoch:
              $ref: "#/components/schemas/Count"
              description: The log's timeline number, which changes when the registry is restored.
            time: {$ref: "#/components/schemas/Count", description: When the seal was added to the log.}
        policy: {$ref: "#/components/schemas/ProvedHistory", description: The history of the registry's policy.}
        record: {$ref: "#/components/schemas/ProvedHistory", description: The record's history.}
        version:
          $ref: "#/components/schemas/OpID"
          description: The ID of the operation whose strands are shown, if the request had `versionId`.
        providers:
          type: array
          maxItems: 64
          items: {$ref: "#/components/schemas/ProvedHistory"}
          description: The histories of the strands' providers.
        strands:
          type: array
          maxItems: 64
          items: {$ref: "#/components/schemas/ProvedStrand"}
          description: The proofs of the strands.
        subject:
          type: object
          description: The proof for the requested subject.
          required: [key, map]
          properties:
            key: {$ref: "#/components/schemas/Bytes32", description: The subject.}
            map: {$ref: "#/components/schemas/MapProof", description: The subject's proof in the map.}
            chain: {$ref: "#/components/schemas/Bytes32", description: The hash chain of the entries before `last`.}
            last:
              $ref: "#/components/schemas/ProvedEntry"
              description: Present only for the root zone. It contains the `zone` field of the corresponding event, as text.
    ProvedStrand:
      type: object
      description: The proof of a strand's state.
      required: [disclosure, map]
      properties:
        disclosure: {type: string, description: The strand's disclosure.}
        map: {$ref: "#/components/schemas/MapProof", description: The subject's proof in the map.}
        chain: {$ref: "#/components/schemas/Bytes32", description: The hash chain of the entries before `last`.}
        last: {$ref: "#/components/schemas/ProvedEntry", description: The provider's latest statement about the strand.}
    ProvedHistory:
      type: object
      description: The history of a record or of the policy, with its proof.
      required: [map]
      properties:
        id: {$ref: "#/components/schemas/DID", description: The record's identifier.}
        map: {$ref: "#/components/schemas/MapProof", description: The subject's proof in the map.}
        from:
          $ref: "#/components/schemas/Count"
          description: The number of log entries (leaves) that were omitted because you already have them.
        entries:
          type: array
          description: The entries, oldest first. A record has at most 256 per page.
          items: {$ref: "#/components/schemas/ProvedEntry"}
        more: {type: boolean, const: true, description: Present if another page follows.}
        to: {$ref: "#/components/schemas/Country", description: The country that the passport has moved to.}
        closings:
          type: array
          description: >-
            One item for each move between countries. Each contains the parts of the previous country's bundle that prove
            that the country released the passport.
          maxItems: 4
          items:
            type: object
            required: [log, seal, policy, map]
            properties:
              log: {type: string, description: The `log` field of that bundle.}
              seal: {type: object, description: The `seal` field of that bundle.}
              policy: {type: object, description: The `policy` field of that bundle.}
              map: {$ref: "#/components/schemas/MapProof", description: The passport's proof in the previous country's map.}
    ProvedEntry:
      type: object
      description: A signed operation or statement, with the data needed to compute its log entry.
      required: [time, salt, jws]
      properties:
        time: {$ref: "#/components/schemas/Count", description: When the registry accepted it.}
        salt: {$ref: "#/components/schemas/Bytes32", description: The salt of its log entry.}
        jws: {type: string, description: "The signed operation or statement, without disclosures."}
        standing:
          $ref: "#/components/schemas/Bytes32"
          description: If this operation also changed the organisation's accreditation, the salt of that change's log entry.
    Registry:
      type: object
      description: The settings and keys of a country's registry.
      required: [country, version, accreditationKeys, serviceKeys, policy, limits]
      properties:
        country: {$ref: "#/components/schemas/Country", description: The registry's country.}
        version: {type: string, description: The node's software version.}
        logOrigin: {type: string, description: The name of the registry's log. Absent while no log is published.}
        checkpointKey:
          type: string
          description: The public key that verifies the log's checkpoints. Absent while no log is published.
        contact: {type: string, description: "Where organisations apply for accreditation, such as an email address or a URL."}
        restorePending:
          type: boolean
          description: >-
            `true` if this node has been restored or recovered, and no leader has started the new log yet. During that time,
            `logOrigin` and `checkpointKey` describe the log that has ended. Absent if the node cannot tell, as in releases before
            0.17.0.
        nextCheckpointKey:
          type: string
          description: >-
            The key with which this node would sign the new log after a restore or a recovery. Present only until that log has
            its first checkpoint, for example while the witnesses are down.
        witnesses:
          type: string
          description: >-
            The `witness`, `group` and `quorum` lines of a trust file for this log, without URLs. Absent if the node knows no
            witnesses. Like `checkpointKey`, this is only the node's claim, so compare it with the operator's published file.
        formerCheckpoints:
          type: array
          description: The last known checkpoint of each log that was ended by a restore or recovery.
          items: {type: string}
        accreditationKeys:
          type: array
          items: {$ref: "#/components/schemas/Multikey"}
          description: The keys that sign accreditation statuses and the next policy.
        serviceKeys:
          type: array
          items: {$ref: "#/components/schemas/Multikey"}
          description: The `service` keys of the current policy.
        federated:
          type: boolean
          const: true
          description: Present if the registry accepts passports and providers from other countries.
        incarnation:
          type: object
          description: >-
            The current timeline of the registry's history. A new one starts after a restore, or after a recovery that may
            have lost entries. Absent if the registry still uses cluster version 1, the oldest data format. The operator raises
            that version with `dcann cluster upgrade`.
          required: [number, name, position]
          properties:
            number:
              type: integer
              format: int64
              description: The timeline number, which increases with each timeline. It is the first part of a cursor.
            name: {type: string, pattern: "^[0-9a-f]{32}$", description: A random ID for the timeline.}
            position:
              type: integer
              format: int64
              description: >-
                The position at which the timeline started. Earlier entries are shared with the previous timeline.
        policy: {$ref: "#/components/schemas/Policy", description: The policy in force.}
        withheld:
          type: array
          description: >-
            Suspended or revoked organisations that are omitted from searches, for example because of a court order. You can
            still look up their records.
          items:
            type: object
            required: [id, reference]
            properties:
              id: {type: string, description: The organisation's identifier.}
              reference:
                type: string
                description: The reference number of the order (such as a court order) under which this organisation is withheld.
        limits:
          type: object
          description: The limits on requests. Sizes are in bytes.
          required:
            - operationBytes
            - statementBytes
            - resolveIds
            - resolveBytes
            - batchOperations
            - batchBytes
            - page
            - requestsPerSecond
            - creationsPerHour
            - streamsAtATime
            - batchesAtATime
            - resolvesAtATime
          properties:
            operationBytes: {type: integer, const: 32768, description: The maximum size of an operation.}
            statementBytes: {type: integer, const: 8192, description: The maximum size of a statement.}
            resolveIds: {type: integer, const: 10000, description: The maximum number of identifiers in a batch lookup.}
            resolveBytes: {type: integer, const: 1048576, description: The maximum size of a batch lookup's body.}
            batchOperations: {type: integer, const: 10000, description: The maximum number of operations in a batch.}
            batchBytes: {type: integer, const: 67108864, description: The maximum size of a batch of operations.}
            page: {type: integer, const: 1000, description: The maximum `limit` for a page.}
            requestsPerSecond:
              type: integer
              minimum: 0
              description: The request rate allowed for each address, or 0 if it is unlimited.
            creationsPerHour:
              type: integer
              minimum: 0
              description: >-
                The number of records that each address can create per hour, or 0 if it is unlimited. The operator can set a
                different limit for a specific network.
            streamsAtATime:
              type: integer
              const: 32
              description: The maximum number of concurrent event streams for each address.
            batchesAtATime:
              type: integer
              const: 2
              description: The maximum number of concurrent batches of operations for each address.
            resolvesAtATime:
              type: integer
              const: 8
              description: The maximum number of concurrent batch lookups for each address.
    Policy:
      type: object
      description: The rules that all nodes of the registry enforce, signed with an accreditation key.
      required:
        - v
        - version
        - country
        - accreditation
        - recoveryWindowSeconds
        - maxClockSkewSeconds
        - operationsPerHour
        - operationsPerDay
        - deactivationsPerDay
        - iat
      properties:
        v: {type: integer, const: 1, description: The format version. Always 1.}
        version: {type: integer, format: int64, minimum: 1, description: Increases by one with each new policy.}
        country: {$ref: "#/components/schemas/Country", description: The registry's country.}
        accreditation:
          type: array
          description: The keys that sign accreditation statuses and the next policy.
          minItems: 1
          maxItems: 5
          items: {$ref: "#/components/schemas/Multikey"}
        service:
          type: array
          description: >-
            Accreditation keys that are restricted to routine decisions. They cannot sign a policy, revoke an organisation or
            raise its epoch. If all accreditation keys are listed here, this restriction does not apply.
          minItems: 1
          maxItems: 5
          items: {$ref: "#/components/schemas/Multikey"}
        checkpoint:
          type: array
          description: The public keys that may sign the log's checkpoints.
          minItems: 1
          maxItems: 5
          items: {type: string}
        recoveryWindowSeconds:
          type: integer
          minimum: 1
          maximum: 2592000
          description: >-
            How long after a change a stronger rotation key can still undo it, in seconds. It is at least 72 hours, except on test
            networks.
        maxClockSkewSeconds:
          type: integer
          minimum: 1
          maximum: 3600
          description: How far a signing time (`iat`) may differ from the registry's clock.
        operationsPerHour:
          type: integer
          minimum: 1
          maximum: 1000
          description: The maximum number of operations on one record per hour.
        operationsPerDay:
          type: integer
          minimum: 1
          maximum: 1000
          description: The maximum number of operations on one record per day.
        deactivationsPerDay: {type: integer, minimum: 1, description: The maximum number of deactivations of one record per day.}
        iat: {type: integer, format: int64, description: "When the policy was signed, in seconds since the Unix epoch."}
    ResolutionOptions:
      type: object
      description: The options for DID Resolution. Each has the same meaning as the query parameter of that name.
      additionalProperties: false
      properties:
        accept:
          type: string
          minLength: 1
          description: The same as the `Accept` header. If both are present, this option takes precedence.
        expandRelativeUrls:
          description: Has no effect, because all IDs in the document are already absolute.
          type: boolean
        versionId: {$ref: "#/components/schemas/OpID", description: Returns the version created by the operation with this ID.}
        versionTime: {$ref: "#/components/schemas/Second", description: Returns the version that was current at this time.}
        noCache:
          description: Set to `true` to bypass the cache.
          type: boolean
        service: {type: string, minLength: 1, description: The ID of the service to dereference.}
        relativeRef: {type: string, description: A relative reference to resolve against the service's endpoint.}
        hint: {type: string, pattern: "^[a-z]{2}$", description: The country where you expect the passport to be.}
        consistency: {type: string, enum: [bounded, linearizable, stale], description: How fresh the data must be.}
        min_index: {$ref: "#/components/schemas/Index", description: The `Dcann-Index` that the node must have reached.}
      dependentRequired: {relativeRef: [service]}
      not: {required: [versionId, versionTime], properties: {versionId: {}, versionTime: {}}}
    Resolution:
      type: object
      description: The result of resolving a DID.
      required: [didDocument, didResolutionMetadata, didDocumentMetadata]
      properties:
        didDocument: {$ref: "#/components/schemas/Document", description: The DID document.}
        didResolutionMetadata: {$ref: "#/components/schemas/ContentMetadata", description: The document's media type.}
        didDocumentMetadata:
          $ref: "#/components/schemas/DocumentMetadata"
          description: The record's version, timestamps and accreditation.
    FailedResolution:
      type: object
      description: The result of a failed resolution.
      required: [didDocument, didResolutionMetadata, didDocumentMetadata]
      properties:
        didDocument: {type: "null", description: Always `null`.}
        didResolutionMetadata: {$ref: "#/components/schemas/ErrorMetadata", description: The error.}
        didDocumentMetadata: {$ref: "#/components/schemas/NoMetadata", description: Always empty.}
    DeactivatedResolution:
      type: object
      description: The result of resolving a deactivated or erased record.
      required: [didDocument, didResolutionMetadata, didDocumentMetadata]
      properties:
        didDocument: {type: "null", description: Always `null`.}
        didResolutionMetadata: {$ref: "#/components/schemas/NoMetadata", description: Always empty.}
        didDocumentMetadata:
          $ref: "#/components/schemas/DeactivatedMetadata"
          description: The record's metadata, with `deactivated` set to `true`.
    Dereferencing:
      type: object
      description: The result of dereferencing a DID URL.
      required: [dereferencingMetadata, contentStream, contentMetadata]
      properties:
        dereferencingMetadata: {$ref: "#/components/schemas/ContentMetadata", description: The content's media type.}
        contentStream:
          $ref: "#/components/schemas/DocumentOrPart"
          description: The document, key or service that the DID URL refers to.
        contentMetadata:
          $ref: "#/components/schemas/DocumentMetadata"
          description: The record's version, timestamps and accreditation.
    FailedDereferencing:
      type: object
      description: The result of a failed attempt to dereference a DID URL.
      required: [dereferencingMetadata, contentStream, contentMetadata]
      properties:
        dereferencingMetadata: {$ref: "#/components/schemas/ErrorMetadata", description: The error.}
        contentStream: {type: "null", description: Always `null`.}
        contentMetadata: {$ref: "#/components/schemas/NoMetadata", description: Always empty.}
    DeactivatedDereferencing:
      type: object
      description: The result of dereferencing a DID URL of a deactivated or erased record.
      required: [dereferencingMetadata, contentStream, contentMetadata]
      properties:
        dereferencingMetadata: {$ref: "#/components/schemas/NoMetadata", description: Always empty.}
        contentStream: {type: "null", description: Always `null`.}
        contentMetadata:
          $ref: "#/components/schemas/DeactivatedMetadata"
          description: The record's metadata, with `deactivated` set to `true`.
    NoMetadata: {type: object, properties: {}}
    ContentMetadata:
      type: object
      required: [contentType]
      properties:
        contentType: {type: string, description: The media type of the document or content.}
    ErrorMetadata:
      type: object
      required: [error]
      properties:
        error:
          type: object
          description: Why the request failed.
          required: [type, title]
          properties:
            type:
              type: string
              description: The W3C error code.
              enum:
                - "https://www.w3.org/ns/did#INVALID_DID"
                - "https://www.w3.org/ns/did#INVALID_DID_URL"
                - "https://www.w3.org/ns/did#INVALID_OPTIONS"
                - "https://www.w3.org/ns/did#NOT_FOUND"
                - "https://www.w3.org/ns/did#REPRESENTATION_NOT_SUPPORTED"
                - "https://www.w3.org/ns/did#METHOD_NOT_SUPPORTED"
                - "https://www.w3.org/ns/did#FEATURE_NOT_SUPPORTED"
                - "https://www.w3.org/ns/did#INVALID_DID_DOCUMENT"
                - "https://www.w3.org/ns/did#INTERNAL_ERROR"
            title: {type: string, minLength: 1, description: A short summary of the kind of error.}
            detail: {type: string, minLength: 1, description: What was wrong with this request.}
    DocumentMetadata:
      type: object
      if: {required: [proved, deactivated], properties: {proved: {}, deactivated: {}}}
      else: {required: [created], properties: {created: {}}}
      properties:
        created: {$ref: "#/components/schemas/Second", description: When the record was created.}
        updated:
          $ref: "#/components/schemas/Second"
          description: When this version was created. Absent before the first update.
        versionId: {$ref: "#/components/schemas/OpID", description: The ID of the operation that created this version.}
        nextVersionId: {$ref: "#/components/schemas/OpID", description: "For an earlier version, the ID of the next operation."}
        nextUpdate: {$ref: "#/components/schemas/Second", description: "For an earlier version, the time of the next operation."}
        undone: {type: boolean, const: true, description: Present if a recovery has undone this version.}
        finalAt:
          $ref: "#/components/schemas/Second"
          description: The time until which a stronger rotation key can undo a change.
        deactivated: {type: boolean, const: true, description: Present if the record was deactivated or erased.}
        incomplete: {$ref: "#/components/schemas/Incomplete", description: Present if the document may be missing a service.}
        accreditation: {$ref: "#/components/schemas/Accreditation", description: The organisation's accreditation.}
        withheld:
          type: object
          description: >-
            The public strands that have no service in the document. Each key is a strand's ID, and its value is the reason.
          additionalProperties: {$ref: "#/components/schemas/Withheld"}
        proved:
          $ref: "#/components/schemas/Proof"
          description: The proof that the result was verified against. Only resolvers return this field.
    Accreditation:
      type: object
      description: An organisation's accreditation. Present only for the latest version.
      required: [status, epoch, roles]
      properties:
        status: {$ref: "#/components/schemas/OrganisationStatus", description: The accreditation status.}
        epoch:
          $ref: "#/components/schemas/Count"
          description: >-
            Increases when the organisation's legal identity changes, for example in a sale. A grant is valid only for the
            epoch that it names. It is 0 before the operator's first decision.
        roles:
          type: array
          items: {$ref: "#/components/schemas/Role"}
          description: The organisation's roles. They are confirmed only if `status` is `active`.
    Incomplete:
      description: >-
        Why the document may be missing a service. Dereferencing that service returns 503 for `country-unreachable`, 403 for
        `country-suspended`, 502 for `country-unverifiable` and 501 for `provider-foreign`. Nodes return only
        `provider-foreign`, which means that the vault is in another country and you need to use a resolver.
      type: string
      enum: [country-unreachable, country-suspended, country-unverifiable, provider-foreign]
    DeactivatedMetadata:
      allOf:
        - $ref: "#/components/schemas/DocumentMetadata"
        - required: [deactivated]
    DocumentOrPart:
      anyOf:
        - $ref: "#/components/schemas/Document"
        - $ref: "#/components/schemas/VerificationMethod"
        - $ref: "#/components/schemas/Service"
    Document:
      type: object
      description: A W3C DID document.
      required: [id]
      properties:
        "@context": {$ref: "#/components/schemas/Context", description: The JSON-LD context.}
        id: {$ref: "#/components/schemas/DID", description: The record's identifier.}
        verificationMethod:
          type: array
          minItems: 1
          items: {$ref: "#/components/schemas/VerificationMethod"}
          description: >-
            The record's keys, including retired ones. Rotation keys, and keys that an organisation has declared stolen, are
            omitted.
        authentication:
          type: array
          minItems: 1
          items: {$ref: "#/components/schemas/Fragment"}
          description: The IDs of the `auth` and `sign` keys that are in use.
        assertionMethod:
          type: array
          minItems: 1
          items: {$ref: "#/components/schemas/Fragment"}
          description: The IDs of the `grant` and `sign` keys that are in use.
        service:
          type: array
          minItems: 1
          items: {$ref: "#/components/schemas/Service"}
          description: The vault URLs of a passport's public strands, or an accredited provider's endpoints.
    Context:
      type: array
      description: >-
        The JSON-LD context, which includes the W3C's contexts and defines the registry's own terms. Absent in
        `application/did+json`.
      minItems: 2
      items: {description: A URL or an object., if: {type: string}, else: {type: object}}
    Fragment:
      type: string
      description: The absolute DID URL of a key or a service.
      pattern: "^did:dcann:[a-z]{2}:bciq[a-p][a-z2-7]{50}[aiqy]#[a-z][a-z0-9.-]{0,31}$"
    VerificationMethod:
      type: object
      description: A public key in a DID document.
      required: [id, type, controller, publicKeyMultibase]
      properties:
        "@context": {$ref: "#/components/schemas/Context", description: Present if the key is returned on its own.}
        id: {$ref: "#/components/schemas/Fragment", description: "The key's full ID, `<DID>#<key ID>`."}
        type: {type: string, const: Multikey, description: Always `Multikey`.}
        controller: {$ref: "#/components/schemas/DID", description: The identifier of the record that lists the key.}
        publicKeyMultibase: {$ref: "#/components/schemas/Multikey", description: The public key.}
        revoked:
          $ref: "#/components/schemas/Second"
          description: When the key was retired. Signatures made after this time are not valid.
    Service:
      type: object
      description: A vault URL in a DID document.
      required: [id, type, serviceEndpoint]
      properties:
        "@context": {$ref: "#/components/schemas/Context", description: Present if the service is returned on its own.}
        id:
          $ref: "#/components/schemas/Fragment"
          description: The service's full ID. Its fragment is a strand's ID, or `endpoint.<n>` for a provider.
        type:
          type: string
          enum: [DataVault, VaultProvider]
          description: "`DataVault` for a passport's strand, or `VaultProvider` for a provider's endpoint."
        serviceEndpoint:
          description: A URL, or an array if there are several.
          if: {}
          then: {$ref: "#/components/schemas/Endpoints"}
        protocol: {type: string, description: The protocol of a `VaultProvider` endpoint.}
  # The examples are requests to `dcann demo` and its responses, unchanged. The errors that a demo does not produce are
  # those of wire.ProblemOf.
  # scripts/repocheck validates them against their schemas, and verifies their signatures.
  examples:
    Passport:
      summary: A passport, from a resolver
      value:
        {
          "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
          "kind": "passport",
          "status": "active",
          "head": "bciqflase2fuzgmsjdeihwoqhb5tnl7yfgaze3faptnnubfmywz6l6ai",
          "seq": 3,
          "created": "2027-01-04T17:24:37.769Z",
          "updated": "2027-01-04T17:24:45.347Z",
          "finalAt": "2027-01-07T17:24:45.347Z",
          "record": {
            "kind": "passport",
            "rotation": [
              "z6MkjfWfdKDC3XjteCvoySjFJ4tiJHLYPq56z9zgd1Fvaxmp",
              "z6MksaXdUqcrUgUZpynLT99pjEdNaA7PzD1Z4pwMYbQ7Z7Kk"
            ],
            "keys": [
              {"id": "grant-1", "key": "zDnaeon6fxBBDpdoYADh4CqMRy6U8qwNF5Rp1NrjUp7Ls3kgW", "use": ["grant"]},
              {"id": "auth-1", "key": "z6MkhTD7YvmWruzmwKW9Rwm8hxFxoESaXppb8eXTefL3Mjsu", "use": ["auth"]}
            ],
            "strands": [
              {"...": "IFYv4PUgCYc0dBFewGB9ZJOJQdbq89bhZuhHXx0mvSE"},
              {"...": "K7wTHx4lVBvW25M-cf30EVCDioK6lY9k9z5DqBVzzds"},
              {"...": "RZDZrOI3_0yww-HhZfGzCcKmqjFTM0SoKEBNzQO6q0g"},
              {"...": "cs4-vnwx2Nue86h6ulRsghDCF73KtfSnp4T2mxfMnSQ"},
              {"...": "jV-FqbkWE846w-LsXK_obZWFRVFkH2s9oGL9Wlm-7qQ"},
              {"...": "lJ3yAyKio4VFKqw4K2Ge7Ga5ncpByoE2xlgsVpm3uVQ"},
              {"...": "m1TFjpcbxuY84jeZeo4rcluvtVW66gkl6CHNeswRR0k"},
              {"...": "wvcGMn8vGdHEhLwuzDNgJbannG33LVb1UquBUenHP9I"}
            ]
          },
          "strands": [
            {
              "id": "purchases",
              "digest": "IFYv4PUgCYc0dBFewGB9ZJOJQdbq89bhZuhHXx0mvSE",
              "provider": "did:dcann:xy:bciqcnvujy4tt36hv6a3sakpkcatme5bavxwcb5posgl3thhz4dokmla",
              "path": "s/jhn3bplx6qizhtyqx4yirzcsps",
              "visibility": "public",
              "class": ["https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"],
              "accepted": true,
              "endpoints": ["http://localhost:22296/s/jhn3bplx6qizhtyqx4yirzcsps/"]
            }
          ],
          "proof": {"origin": "xz.localhost/xz", "size": 33, "asOf": "2027-01-04T17:24:34.436Z", "quorum": "none"}
        }
    PassportAtNode:
      summary: The same passport, from a node. Its vault is in another country
      value:
        {
          "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
          "kind": "passport",
          "status": "active",
          "head": "bciqflase2fuzgmsjdeihwoqhb5tnl7yfgaze3faptnnubfmywz6l6ai",
          "seq": 3,
          "created": "2027-01-04T17:24:37.769Z",
          "updated": "2027-01-04T17:24:45.347Z",
          "finalAt": "2027-01-07T17:24:45.347Z",
          "position": 17,
          "record": {
            "kind": "passport",
            "rotation": [
              "z6MkjfWfdKDC3XjteCvoySjFJ4tiJHLYPq56z9zgd1Fvaxmp",
              "z6MksaXdUqcrUgUZpynLT99pjEdNaA7PzD1Z4pwMYbQ7Z7Kk"
            ],
            "keys": [
              {"id": "grant-1", "key": "zDnaeon6fxBBDpdoYADh4CqMRy6U8qwNF5Rp1NrjUp7Ls3kgW", "use": ["grant"]},
              {"id": "auth-1", "key": "z6MkhTD7YvmWruzmwKW9Rwm8hxFxoESaXppb8eXTefL3Mjsu", "use": ["auth"]}
            ],
            "strands": [
              {"...": "IFYv4PUgCYc0dBFewGB9ZJOJQdbq89bhZuhHXx0mvSE"},
              {"...": "K7wTHx4lVBvW25M-cf30EVCDioK6lY9k9z5DqBVzzds"},
              {"...": "RZDZrOI3_0yww-HhZfGzCcKmqjFTM0SoKEBNzQO6q0g"},
              {"...": "cs4-vnwx2Nue86h6ulRsghDCF73KtfSnp4T2mxfMnSQ"},
              {"...": "jV-FqbkWE846w-LsXK_obZWFRVFkH2s9oGL9Wlm-7qQ"},
              {"...": "lJ3yAyKio4VFKqw4K2Ge7Ga5ncpByoE2xlgsVpm3uVQ"},
              {"...": "m1TFjpcbxuY84jeZeo4rcluvtVW66gkl6CHNeswRR0k"},
              {"...": "wvcGMn8vGdHEhLwuzDNgJbannG33LVb1UquBUenHP9I"}
            ]
          },
          "strands": [
            {
              "id": "purchases",
              "digest": "IFYv4PUgCYc0dBFewGB9ZJOJQdbq89bhZuhHXx0mvSE",
              "provider": "did:dcann:xy:bciqcnvujy4tt36hv6a3sakpkcatme5bavxwcb5posgl3thhz4dokmla",
              "path": "s/jhn3bplx6qizhtyqx4yirzcsps",
              "visibility": "public",
              "class": ["https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"],
              "accepted": true,
              "withheld": "provider-foreign"
            }
          ]
        }
    Provider:
      summary: An accredited vault provider
      value:
        {
          "id": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
          "kind": "organisation",
          "status": "active",
          "head": "bciqcvkinb7dfcoy3mvxx3czuafzfeuyd7h3yxf5aldvxx6wvjfqlh7i",
          "seq": 1,
          "created": "2027-01-04T17:24:54.797Z",
          "updated": "2027-01-04T17:24:55.182Z",
          "position": 37,
          "record": {
            "kind": "organisation",
            "name": "Example Vault",
            "jurisdiction": "fr",
            "roles": ["provider"],
            "domain": "vault.example",
            "endpoints": [
              {"protocol": "urn:ietf:rfc:9110", "url": "https://eu.vault.example/"},
              {"protocol": "urn:ietf:rfc:9110", "url": "https://vault.example/"}
            ],
            "rotation": ["zDnaeyUG8J3VCBo9moPwPrLapVzGhiCp6cBJ8Lr1kQez7XVxR"],
            "keys": [{"id": "sign-1", "key": "zDnaevfqQiGewxaRv9UCyUGJdpdAzZKUiG6P7orKQV94iUCWg", "use": ["sign"]}]
          },
          "organisation": {"status": "active", "epoch": 1, "since": "2027-01-04T17:24:55.563Z"}
        }
    Tombstone:
      summary: A deactivated passport
      value:
        {
          "id": "did:dcann:xz:bciqiv4iay75xyt65s63t4jdf7td3ectufwkcggmztsuyvxlmwemvxji",
          "kind": "passport",
          "status": "deactivated",
          "head": "bciqn6vuaf32rxpkrbl4swbwdaohgmluzypynyh7orbhedsz2sd3rusa",
          "seq": 2,
          "created": "2027-01-04T17:24:55.932Z",
          "updated": "2027-01-04T17:24:59.016Z",
          "position": 48
        }
    GrantKeys:
      summary: A passport's grant keys
      value:
        {
          "keys": [
            {
              "kid": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#grant-1",
              "use": "sig",
              "alg": "ES256",
              "kty": "EC",
              "crv": "P-256",
              "x": "WuUJ2SEn1T0Q-LiVBh9n8LL2bI0mX2vkRy9MaNeLOE8",
              "y": "AWsCD6iicq8E55xOgg5Mugk49MIwnoxunCTjMA3UlKk"
            }
          ]
        }
    ProviderHistory:
      summary: A provider's registration and one update
      value:
        {
          "operations": [
            {
              "op": "bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
              "seq": 0,
              "position": 33,
              "time": "2027-01-04T17:24:54.797Z",
              "undone": false,
              "operation": "eyJhbGciOiJFUzI1NiIsImtpZCI6InpEbmFleVVHOEozVkNCbzltb1B3UHJMYXBWekdoaUNwNmNCSjhMcjFrUWV6N1hWeFIiLCJ0eXAiOiJkY2Fubi1vcCtzZC1qd3QifQ.eyJ2IjoxLCJhY3QiOiJjcmVhdGUiLCJjb3VudHJ5IjoieHoiLCJzZXEiOjAsInJlY29yZCI6eyJraW5kIjoib3JnYW5pc2F0aW9uIiwibmFtZSI6IkV4YW1wbGUgVmF1bHQiLCJqdXJpc2RpY3Rpb24iOiJmciIsInJvbGVzIjpbInByb3ZpZGVyIl0sImRvbWFpbiI6InZhdWx0LmV4YW1wbGUiLCJlbmRwb2ludHMiOlt7InByb3RvY29sIjoidXJuOmlldGY6cmZjOjkxMTAiLCJ1cmwiOiJodHRwczovL3ZhdWx0LmV4YW1wbGUvIn1dLCJyb3RhdGlvbiI6WyJ6RG5hZXlVRzhKM1ZDQm85bW9Qd1ByTGFwVnpHaGlDcDZjQko4THIxa1FlejdYVnhSIl0sImtleXMiOlt7ImlkIjoic2lnbi0xIiwia2V5IjoiekRuYWV2ZnFRaUdld3hhUnY5VUN5VUdKZHBkQXpaS1VpRzZQN29yS1FWOTRpVUNXZyIsInVzZSI6WyJzaWduIl19XX0sImlhdCI6MTc5OTA4MzQ5NH0.Fyp15uJ8cWbhSMKs9jaEX5Yte7KNRrIfLKP2-MwDtHtEXiKJQtEEQPreLl0rWKknr3ZRY_SL7aBzEpZ5zQuJ1w~"
            },
            {
              "op": "bciqcvkinb7dfcoy3mvxx3czuafzfeuyd7h3yxf5aldvxx6wvjfqlh7i",
              "seq": 1,
              "position": 36,
              "time": "2027-01-04T17:24:55.182Z",
              "undone": false,
              "operation": "eyJhbGciOiJFUzI1NiIsImtpZCI6InpEbmFleVVHOEozVkNCbzltb1B3UHJMYXBWekdoaUNwNmNCSjhMcjFrUWV6N1hWeFIiLCJ0eXAiOiJkY2Fubi1vcCtzZC1qd3QifQ.eyJ2IjoxLCJhY3QiOiJ1cGRhdGUiLCJpZCI6ImRpZDpkY2Fubjp4ejpiY2lxZHFteGVycDdrbWl5YzV6NG9rZjRiNWhpa3IyYXB5bGN6N29tNGc2emllamRxcXk1bnkyeSIsInByZXYiOiJiY2lxZHFteGVycDdrbWl5YzV6NG9rZjRiNWhpa3IyYXB5bGN6N29tNGc2emllamRxcXk1bnkyeSIsInNlcSI6MSwicmVjb3JkIjp7ImtpbmQiOiJvcmdhbmlzYXRpb24iLCJuYW1lIjoiRXhhbXBsZSBWYXVsdCIsImp1cmlzZGljdGlvbiI6ImZyIiwicm9sZXMiOlsicHJvdmlkZXIiXSwiZG9tYWluIjoidmF1bHQuZXhhbXBsZSIsImVuZHBvaW50cyI6W3sicHJvdG9jb2wiOiJ1cm46aWV0ZjpyZmM6OTExMCIsInVybCI6Imh0dHBzOi8vZXUudmF1bHQuZXhhbXBsZS8ifSx7InByb3RvY29sIjoidXJuOmlldGY6cmZjOjkxMTAiLCJ1cmwiOiJodHRwczovL3ZhdWx0LmV4YW1wbGUvIn1dLCJyb3RhdGlvbiI6WyJ6RG5hZXlVRzhKM1ZDQm85bW9Qd1ByTGFwVnpHaGlDcDZjQko4THIxa1FlejdYVnhSIl0sImtleXMiOlt7ImlkIjoic2lnbi0xIiwia2V5IjoiekRuYWV2ZnFRaUdld3hhUnY5VUN5VUdKZHBkQXpaS1VpRzZQN29yS1FWOTRpVUNXZyIsInVzZSI6WyJzaWduIl19XX0sImlhdCI6MTc5OTA4MzQ5NX0.VgF4Fs0EjtvPy9GuhttghM53_nRDDmvgN__1-vsm3qZBrKE2-0frUosODG_7GcsMFtJD55CjjMv2mzlVH8FSpg~"
            }
          ]
        }
    Providers:
      summary: A search for providers by name
      value:
        {
          "organisations": [
            {
              "id": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
              "kind": "organisation",
              "status": "active",
              "head": "bciqcvkinb7dfcoy3mvxx3czuafzfeuyd7h3yxf5aldvxx6wvjfqlh7i",
              "seq": 1,
              "created": "2027-01-04T17:24:54.797Z",
              "updated": "2027-01-04T17:24:55.182Z",
              "position": 37,
              "record": {
                "kind": "organisation",
                "name": "Example Vault",
                "jurisdiction": "fr",
                "roles": ["provider"],
                "domain": "vault.example",
                "endpoints": [
                  {"protocol": "urn:ietf:rfc:9110", "url": "https://eu.vault.example/"},
                  {"protocol": "urn:ietf:rfc:9110", "url": "https://vault.example/"}
                ],
                "rotation": ["zDnaeyUG8J3VCBo9moPwPrLapVzGhiCp6cBJ8Lr1kQez7XVxR"],
                "keys": [{"id": "sign-1", "key": "zDnaevfqQiGewxaRv9UCyUGJdpdAzZKUiG6P7orKQV94iUCWg", "use": ["sign"]}]
              },
              "organisation": {"status": "active", "epoch": 1, "since": "2027-01-04T17:24:55.563Z"}
            }
          ]
        }
    Identifiers:
      summary: Two identifiers
      value:
        [
          "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
          "did:dcann:xz:bciqgw4qch4yzrec3qeylrx4ejrzzixgfwy7au5h2mc3oaxtnhiu4oxy"
        ]
    LookupResults:
      summary: One passport was found, and one does not exist
      value:
        [
          {
            "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
            "status": 200,
            "record": {
              "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
              "kind": "passport",
              "status": "active",
              "head": "bciqflase2fuzgmsjdeihwoqhb5tnl7yfgaze3faptnnubfmywz6l6ai",
              "seq": 3,
              "created": "2027-01-04T17:24:37.769Z",
              "updated": "2027-01-04T17:24:45.347Z",
              "finalAt": "2027-01-07T17:24:45.347Z",
              "record": {
                "kind": "passport",
                "rotation": [
                  "z6MkjfWfdKDC3XjteCvoySjFJ4tiJHLYPq56z9zgd1Fvaxmp",
                  "z6MksaXdUqcrUgUZpynLT99pjEdNaA7PzD1Z4pwMYbQ7Z7Kk"
                ],
                "keys": [
                  {"id": "grant-1", "key": "zDnaeon6fxBBDpdoYADh4CqMRy6U8qwNF5Rp1NrjUp7Ls3kgW", "use": ["grant"]},
                  {"id": "auth-1", "key": "z6MkhTD7YvmWruzmwKW9Rwm8hxFxoESaXppb8eXTefL3Mjsu", "use": ["auth"]}
                ],
                "strands": [
                  {"...": "IFYv4PUgCYc0dBFewGB9ZJOJQdbq89bhZuhHXx0mvSE"},
                  {"...": "K7wTHx4lVBvW25M-cf30EVCDioK6lY9k9z5DqBVzzds"},
                  {"...": "RZDZrOI3_0yww-HhZfGzCcKmqjFTM0SoKEBNzQO6q0g"},
                  {"...": "cs4-vnwx2Nue86h6ulRsghDCF73KtfSnp4T2mxfMnSQ"},
                  {"...": "jV-FqbkWE846w-LsXK_obZWFRVFkH2s9oGL9Wlm-7qQ"},
                  {"...": "lJ3yAyKio4VFKqw4K2Ge7Ga5ncpByoE2xlgsVpm3uVQ"},
                  {"...": "m1TFjpcbxuY84jeZeo4rcluvtVW66gkl6CHNeswRR0k"},
                  {"...": "wvcGMn8vGdHEhLwuzDNgJbannG33LVb1UquBUenHP9I"}
                ]
              },
              "strands": [
                {
                  "id": "purchases",
                  "digest": "IFYv4PUgCYc0dBFewGB9ZJOJQdbq89bhZuhHXx0mvSE",
                  "provider": "did:dcann:xy:bciqcnvujy4tt36hv6a3sakpkcatme5bavxwcb5posgl3thhz4dokmla",
                  "path": "s/jhn3bplx6qizhtyqx4yirzcsps",
                  "visibility": "public",
                  "class": ["https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"],
                  "accepted": true,
                  "endpoints": ["http://localhost:22296/s/jhn3bplx6qizhtyqx4yirzcsps/"]
                }
              ],
              "proof": {"origin": "xz.localhost/xz", "size": 43, "asOf": "2027-01-04T17:24:34.436Z", "quorum": "none"}
            }
          },
          {
            "id": "did:dcann:xz:bciqgw4qch4yzrec3qeylrx4ejrzzixgfwy7au5h2mc3oaxtnhiu4oxy",
            "status": 404,
            "problem": {
              "type": "https://dcann.org/problems/not-found",
              "title": "The resource was not found",
              "status": 404,
              "detail": "the log xz.localhost/xz proves that did:dcann:xz:bciqgw4qch4yzrec3qeylrx4ejrzzixgfwy7au5h2mc3oaxtnhiu4oxy does not exist, as of 2027-01-04T17:24:57.807Z"
            }
          }
        ]
    FirstChanges:
      summary: The response to a request without a cursor
      value:
        {
          "changed": [],
          "recheck": ["xy", "xz"],
          "asOf": {"xy": "2027-01-08T11:13:24.666Z", "xz": "2027-01-08T11:13:30.941Z"},
          "cursor": "AXh5o87GTwzo-mQAAAAAAAAADAAAAaL1AN66eHop8tg74kpCnwAAAAAAAAAVAAABovUA9z2bt2xR",
          "more": false
        }
    LaterChanges:
      summary: A provider has withdrawn a strand
      value:
        {
          "changed": ["xz:a6fd6cdc8aa19baa"],
          "recheck": [],
          "asOf": {"xy": "2027-01-08T11:13:24.666Z", "xz": "2027-01-08T11:13:51.672Z"},
          "cursor": "AXh5o87GTwzo-mQAAAAAAAAADAAAAaL1AN66eHop8tg74kpCnwAAAAAAAAAXAAABovUBSDintGgY",
          "more": false
        }
    NotFollowing:
      summary: A resolver without --follow
      value:
        {
          "type": "about:blank",
          "title": "Not Found",
          "status": 404,
          "detail": "this resolver follows no country, so it knows no changes: run a resolver with --follow all, or with a list of countries"
        }
    LookupFound:
      summary: A line for a passport that was found
      value:
        {
          "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
          "status": 200,
          "record": {
            "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
            "kind": "passport",
            "status": "active",
            "head": "bciqflase2fuzgmsjdeihwoqhb5tnl7yfgaze3faptnnubfmywz6l6ai",
            "seq": 3,
            "created": "2027-01-04T17:24:37.769Z",
            "updated": "2027-01-04T17:24:45.347Z",
            "finalAt": "2027-01-07T17:24:45.347Z",
            "record": {
              "kind": "passport",
              "rotation": [
                "z6MkjfWfdKDC3XjteCvoySjFJ4tiJHLYPq56z9zgd1Fvaxmp",
                "z6MksaXdUqcrUgUZpynLT99pjEdNaA7PzD1Z4pwMYbQ7Z7Kk"
              ],
              "keys": [
                {"id": "grant-1", "key": "zDnaeon6fxBBDpdoYADh4CqMRy6U8qwNF5Rp1NrjUp7Ls3kgW", "use": ["grant"]},
                {"id": "auth-1", "key": "z6MkhTD7YvmWruzmwKW9Rwm8hxFxoESaXppb8eXTefL3Mjsu", "use": ["auth"]}
              ],
              "strands": [
                {"...": "IFYv4PUgCYc0dBFewGB9ZJOJQdbq89bhZuhHXx0mvSE"},
                {"...": "K7wTHx4lVBvW25M-cf30EVCDioK6lY9k9z5DqBVzzds"},
                {"...": "RZDZrOI3_0yww-HhZfGzCcKmqjFTM0SoKEBNzQO6q0g"},
                {"...": "cs4-vnwx2Nue86h6ulRsghDCF73KtfSnp4T2mxfMnSQ"},
                {"...": "jV-FqbkWE846w-LsXK_obZWFRVFkH2s9oGL9Wlm-7qQ"},
                {"...": "lJ3yAyKio4VFKqw4K2Ge7Ga5ncpByoE2xlgsVpm3uVQ"},
                {"...": "m1TFjpcbxuY84jeZeo4rcluvtVW66gkl6CHNeswRR0k"},
                {"...": "wvcGMn8vGdHEhLwuzDNgJbannG33LVb1UquBUenHP9I"}
              ]
            },
            "strands": [
              {
                "id": "purchases",
                "digest": "IFYv4PUgCYc0dBFewGB9ZJOJQdbq89bhZuhHXx0mvSE",
                "provider": "did:dcann:xy:bciqcnvujy4tt36hv6a3sakpkcatme5bavxwcb5posgl3thhz4dokmla",
                "path": "s/jhn3bplx6qizhtyqx4yirzcsps",
                "visibility": "public",
                "class": ["https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"],
                "accepted": true,
                "endpoints": ["http://localhost:22296/s/jhn3bplx6qizhtyqx4yirzcsps/"]
              }
            ],
            "proof": {"origin": "xz.localhost/xz", "size": 43, "asOf": "2027-01-04T17:24:34.436Z", "quorum": "none"}
          }
        }
    LookupNotFound:
      summary: A line for an identifier that does not exist
      value:
        {
          "id": "did:dcann:xz:bciqgw4qch4yzrec3qeylrx4ejrzzixgfwy7au5h2mc3oaxtnhiu4oxy",
          "status": 404,
          "problem": {
            "type": "https://dcann.org/problems/not-found",
            "title": "The resource was not found",
            "status": 404,
            "detail": "the log xz.localhost/xz proves that did:dcann:xz:bciqgw4qch4yzrec3qeylrx4ejrzzixgfwy7au5h2mc3oaxtnhiu4oxy does not exist, as of 2027-01-04T17:24:57.807Z"
          }
        }
    PassportEvent:
      summary: A passport was updated
      value:
        {
          "position": 41,
          "cursor": "1799083471976.41",
          "type": "update",
          "time": "2027-01-04T17:24:57.146Z",
          "subject": "b57af1ee212766088b76b4c11a44758bfd9a7df4b6a4102db87ac129fae06734",
          "seq": 1
        }
    ProviderEvent:
      summary: A provider changed its endpoint
      value:
        {
          "position": 36,
          "cursor": "1799083471976.36",
          "type": "update",
          "time": "2027-01-04T17:24:55.182Z",
          "subject": "6c9310b1a72ba25075e1c874b070f302abef3f10572c4fa8a20bafe0158e719e",
          "seq": 1,
          "id": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
          "op": "bciqcvkinb7dfcoy3mvxx3czuafzfeuyd7h3yxf5aldvxx6wvjfqlh7i",
          "operation": "eyJhbGciOiJFUzI1NiIsImtpZCI6InpEbmFleVVHOEozVkNCbzltb1B3UHJMYXBWekdoaUNwNmNCSjhMcjFrUWV6N1hWeFIiLCJ0eXAiOiJkY2Fubi1vcCtzZC1qd3QifQ.eyJ2IjoxLCJhY3QiOiJ1cGRhdGUiLCJpZCI6ImRpZDpkY2Fubjp4ejpiY2lxZHFteGVycDdrbWl5YzV6NG9rZjRiNWhpa3IyYXB5bGN6N29tNGc2emllamRxcXk1bnkyeSIsInByZXYiOiJiY2lxZHFteGVycDdrbWl5YzV6NG9rZjRiNWhpa3IyYXB5bGN6N29tNGc2emllamRxcXk1bnkyeSIsInNlcSI6MSwicmVjb3JkIjp7ImtpbmQiOiJvcmdhbmlzYXRpb24iLCJuYW1lIjoiRXhhbXBsZSBWYXVsdCIsImp1cmlzZGljdGlvbiI6ImZyIiwicm9sZXMiOlsicHJvdmlkZXIiXSwiZG9tYWluIjoidmF1bHQuZXhhbXBsZSIsImVuZHBvaW50cyI6W3sicHJvdG9jb2wiOiJ1cm46aWV0ZjpyZmM6OTExMCIsInVybCI6Imh0dHBzOi8vZXUudmF1bHQuZXhhbXBsZS8ifSx7InByb3RvY29sIjoidXJuOmlldGY6cmZjOjkxMTAiLCJ1cmwiOiJodHRwczovL3ZhdWx0LmV4YW1wbGUvIn1dLCJyb3RhdGlvbiI6WyJ6RG5hZXlVRzhKM1ZDQm85bW9Qd1ByTGFwVnpHaGlDcDZjQko4THIxa1FlejdYVnhSIl0sImtleXMiOlt7ImlkIjoic2lnbi0xIiwia2V5IjoiekRuYWV2ZnFRaUdld3hhUnY5VUN5VUdKZHBkQXpaS1VpRzZQN29yS1FWOTRpVUNXZyIsInVzZSI6WyJzaWduIl19XX0sImlhdCI6MTc5OTA4MzQ5NX0.VgF4Fs0EjtvPy9GuhttghM53_nRDDmvgN__1-vsm3qZBrKE2-0frUosODG_7GcsMFtJD55CjjMv2mzlVH8FSpg~"
        }
    StrandEvent:
      summary: A provider accepted a strand
      value:
        {
          "position": 43,
          "cursor": "1799083471976.43",
          "type": "accepted",
          "time": "2027-01-04T17:24:58.026Z",
          "subject": "e5ac68cd27597669c5b1a8791997bf8519bb46a81450c9a439afe3928bf4d244",
          "seq": 0
        }
    Events:
      summary: A page of two events
      value:
        {
          "events": [
            {
              "position": 37,
              "cursor": "1799083471976.37",
              "type": "active",
              "time": "2027-01-04T17:24:55.563Z",
              "subject": "6c9310b1a72ba25075e1c874b070f302abef3f10572c4fa8a20bafe0158e719e",
              "seq": 1,
              "id": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
              "op": "bciqmkkke6ynular4eyjuhdb7ociybjq32dbwt442cl5gisewpwx66pq",
              "statement": "eyJhbGciOiJFZDI1NTE5Iiwia2lkIjoiejZNa3BOcUdIREN0V2FuRGZ4akZBd0JDam9pNmRMTnR0RkJTVjZheWdSV29rMnhQIiwidHlwIjoiZGNhbm4tc3RhdHVzK2p3dCJ9.eyJ2IjoxLCJzdWIiOiJkaWQ6ZGNhbm46eHo6YmNpcWRxbXhlcnA3a21peWM1ejRva2Y0YjVoaWtyMmFweWxjejdvbTRnNnppZWpkcXF5NW55MnkiLCJoZWFkIjoiYmNpcWN2a2luYjdkZmNveTNtdnh4M2N6dWFmemZldXlkN2gzeXhmNWFsZHZ4eDZ3dmpmcWxoN2kiLCJzdGF0dXMiOiJhY3RpdmUiLCJlcG9jaCI6MSwiaWF0IjoxNzk5MDgzNDk1fQ.WThgANfqS_ggyl8gqB0jJziD1VEYpaisdC87VLETJE1sdUCkccJcPaCgucC3xyFdMnsJo4aasz6FMXtv3lw-Cg"
            },
            {
              "position": 39,
              "cursor": "1799083471976.39",
              "type": "create",
              "time": "2027-01-04T17:24:55.932Z",
              "subject": "b57af1ee212766088b76b4c11a44758bfd9a7df4b6a4102db87ac129fae06734",
              "seq": 0
            }
          ],
          "next": "1799083471976.39"
        }
    OwnerRequest:
      summary: A holder's signed request
      description: |
        The decoded header and claims:

        ```json
        {"alg": "Ed25519", "kid": "z6Mkfoo4VHsofKnQShAMvqhZAsQ53d8zAVrHDFr5YFYrC6X8", "typ": "dcann-ask+jwt"}
        {
          "v": 1,
          "iss": "did:dcann:xz:bciqiv4iay75xyt65s63t4jdf7td3ectufwkcggmztsuyvxlmwemvxji",
          "aud": "xz",
          "iat": 1799083498
        }
        ```
      value: "eyJhbGciOiJFZDI1NTE5Iiwia2lkIjoiejZNa2ZvbzRWSHNvZktuUVNoQU12cWhaQXNRNTNkOHpBVnJIREZyNVlGWXJDNlg4IiwidHlwIjoiZGNhbm4tYXNrK2p3dCJ9.eyJ2IjoxLCJpc3MiOiJkaWQ6ZGNhbm46eHo6YmNpcWl2NGlheTc1eHl0NjVzNjN0NGpkZjd0ZDNlY3R1ZndrY2dnbXp0c3V5dnhsbXdlbXZ4amkiLCJhdWQiOiJ4eiIsImlhdCI6MTc5OTA4MzQ5OH0.o4muQVYF-Riz_e8dXNW70FwNMEfOdpmCVRxcLtpUmr_Quk1roz7kATxr___6gR3-KC_NtrR2uAkl4HTgWddcAw"
    OwnPassport:
      summary: The holder's view of a passport
      value:
        {
          "id": "did:dcann:xz:bciqiv4iay75xyt65s63t4jdf7td3ectufwkcggmztsuyvxlmwemvxji",
          "kind": "passport",
          "status": "active",
          "head": "bciqnt5ebuw54wpnur535v4jfwid4n47q4ct33tp6gnhcaeolfyrlmqq",
          "seq": 1,
          "created": "2027-01-04T17:24:55.932Z",
          "updated": "2027-01-04T17:24:57.146Z",
          "position": 43,
          "record": {
            "kind": "passport",
            "rotation": ["z6Mkfoo4VHsofKnQShAMvqhZAsQ53d8zAVrHDFr5YFYrC6X8"],
            "keys": [],
            "strands": [
              {"...": "-jcSlv8-UPkfbYij1tN4IdQ4gGG39NV8KNgYuBQOd3A"},
              {"...": "75sDy9vd52kED61YaZZyCAAPmf6Le9JkSv2gXk1xQOc"},
              {"...": "8U3yty7DtwqsjqiH-iwJuxBk4qc3zNAzMEOVc_Ou0Y0"},
              {"...": "9eoB54K_HZpEIiUGzQmbRRsbhsZhMDTSEvEqjdGWFeU"},
              {"...": "ApWnwzv8fmfcmhS4mbBX1FPybQd7yc_aSusRYx_FB64"},
              {"...": "XsfIhbLmloNAnc0qPwl-twn4bZHQF45d5RCqWT0Hpek"},
              {"...": "lWyc9zHU_AxpuxOgheZ8ejjhG-KfZs2WpsFc0464Zq8"},
              {"...": "v72ph7gXxYAZgdkPmce4HzTqtS7IWgaZRGFmx22tkZk"}
            ]
          },
          "strands": [
            {
              "id": "purchases",
              "digest": "-jcSlv8-UPkfbYij1tN4IdQ4gGG39NV8KNgYuBQOd3A",
              "provider": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
              "path": "s/8f3c",
              "visibility": "public",
              "class": ["https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"],
              "accepted": true,
              "disclosure": "WyJfaDZacmlWNlNGQjVmTXNaRjVRaDV3Iix7ImlkIjoicHVyY2hhc2VzIiwicHJvdmlkZXIiOiJkaWQ6ZGNhbm46eHo6YmNpcWRxbXhlcnA3a21peWM1ejRva2Y0YjVoaWtyMmFweWxjejdvbTRnNnppZWpkcXF5NW55MnkiLCJwYXRoIjoicy84ZjNjIiwidmlzaWJpbGl0eSI6InB1YmxpYyIsImNsYXNzIjpbImh0dHBzOi8vdzNpZC5vcmcvZHB2L3BkI1B1cmNoYXNlc0FuZFNwZW5kaW5nSGFiaXQiXX1d",
              "endpoints": ["https://eu.vault.example/s/8f3c/", "https://vault.example/s/8f3c/"]
            }
          ]
        }
    Registration:
      summary: Register a provider and its endpoint
      description: |
        The decoded header and claims:

        ```json
        {"alg": "ES256", "kid": "zDnaeyUG8J3VCBo9moPwPrLapVzGhiCp6cBJ8Lr1kQez7XVxR", "typ": "dcann-op+sd-jwt"}
        {
          "v": 1,
          "act": "create",
          "country": "xz",
          "seq": 0,
          "record": {
            "kind": "organisation",
            "name": "Example Vault",
            "jurisdiction": "fr",
            "roles": ["provider"],
            "domain": "vault.example",
            "endpoints": [{"protocol": "urn:ietf:rfc:9110", "url": "https://vault.example/"}],
            "rotation": ["zDnaeyUG8J3VCBo9moPwPrLapVzGhiCp6cBJ8Lr1kQez7XVxR"],
            "keys": [{"id": "sign-1", "key": "zDnaevfqQiGewxaRv9UCyUGJdpdAzZKUiG6P7orKQV94iUCWg", "use": ["sign"]}]
          },
          "iat": 1799083494
        }
        ```
      value: "eyJhbGciOiJFUzI1NiIsImtpZCI6InpEbmFleVVHOEozVkNCbzltb1B3UHJMYXBWekdoaUNwNmNCSjhMcjFrUWV6N1hWeFIiLCJ0eXAiOiJkY2Fubi1vcCtzZC1qd3QifQ.eyJ2IjoxLCJhY3QiOiJjcmVhdGUiLCJjb3VudHJ5IjoieHoiLCJzZXEiOjAsInJlY29yZCI6eyJraW5kIjoib3JnYW5pc2F0aW9uIiwibmFtZSI6IkV4YW1wbGUgVmF1bHQiLCJqdXJpc2RpY3Rpb24iOiJmciIsInJvbGVzIjpbInByb3ZpZGVyIl0sImRvbWFpbiI6InZhdWx0LmV4YW1wbGUiLCJlbmRwb2ludHMiOlt7InByb3RvY29sIjoidXJuOmlldGY6cmZjOjkxMTAiLCJ1cmwiOiJodHRwczovL3ZhdWx0LmV4YW1wbGUvIn1dLCJyb3RhdGlvbiI6WyJ6RG5hZXlVRzhKM1ZDQm85bW9Qd1ByTGFwVnpHaGlDcDZjQko4THIxa1FlejdYVnhSIl0sImtleXMiOlt7ImlkIjoic2lnbi0xIiwia2V5IjoiekRuYWV2ZnFRaUdld3hhUnY5VUN5VUdKZHBkQXpaS1VpRzZQN29yS1FWOTRpVUNXZyIsInVzZSI6WyJzaWduIl19XX0sImlhdCI6MTc5OTA4MzQ5NH0.Fyp15uJ8cWbhSMKs9jaEX5Yte7KNRrIfLKP2-MwDtHu7od11vS77wAUh0aLUp1bYDXCpSbKLsOSApzRJL1ebeg~"
    EndpointChange:
      summary: Add a new endpoint
      description: |
        The decoded header and claims:

        ```json
        {"alg": "ES256", "kid": "zDnaeyUG8J3VCBo9moPwPrLapVzGhiCp6cBJ8Lr1kQez7XVxR", "typ": "dcann-op+sd-jwt"}
        {
          "v": 1,
          "act": "update",
          "id": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
          "prev": "bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
          "seq": 1,
          "record": {
            "kind": "organisation",
            "name": "Example Vault",
            "jurisdiction": "fr",
            "roles": ["provider"],
            "domain": "vault.example",
            "endpoints": [
              {"protocol": "urn:ietf:rfc:9110", "url": "https://eu.vault.example/"},
              {"protocol": "urn:ietf:rfc:9110", "url": "https://vault.example/"}
            ],
            "rotation": ["zDnaeyUG8J3VCBo9moPwPrLapVzGhiCp6cBJ8Lr1kQez7XVxR"],
            "keys": [{"id": "sign-1", "key": "zDnaevfqQiGewxaRv9UCyUGJdpdAzZKUiG6P7orKQV94iUCWg", "use": ["sign"]}]
          },
          "iat": 1799083495
        }
        ```
      value: "eyJhbGciOiJFUzI1NiIsImtpZCI6InpEbmFleVVHOEozVkNCbzltb1B3UHJMYXBWekdoaUNwNmNCSjhMcjFrUWV6N1hWeFIiLCJ0eXAiOiJkY2Fubi1vcCtzZC1qd3QifQ.eyJ2IjoxLCJhY3QiOiJ1cGRhdGUiLCJpZCI6ImRpZDpkY2Fubjp4ejpiY2lxZHFteGVycDdrbWl5YzV6NG9rZjRiNWhpa3IyYXB5bGN6N29tNGc2emllamRxcXk1bnkyeSIsInByZXYiOiJiY2lxZHFteGVycDdrbWl5YzV6NG9rZjRiNWhpa3IyYXB5bGN6N29tNGc2emllamRxcXk1bnkyeSIsInNlcSI6MSwicmVjb3JkIjp7ImtpbmQiOiJvcmdhbmlzYXRpb24iLCJuYW1lIjoiRXhhbXBsZSBWYXVsdCIsImp1cmlzZGljdGlvbiI6ImZyIiwicm9sZXMiOlsicHJvdmlkZXIiXSwiZG9tYWluIjoidmF1bHQuZXhhbXBsZSIsImVuZHBvaW50cyI6W3sicHJvdG9jb2wiOiJ1cm46aWV0ZjpyZmM6OTExMCIsInVybCI6Imh0dHBzOi8vZXUudmF1bHQuZXhhbXBsZS8ifSx7InByb3RvY29sIjoidXJuOmlldGY6cmZjOjkxMTAiLCJ1cmwiOiJodHRwczovL3ZhdWx0LmV4YW1wbGUvIn1dLCJyb3RhdGlvbiI6WyJ6RG5hZXlVRzhKM1ZDQm85bW9Qd1ByTGFwVnpHaGlDcDZjQko4THIxa1FlejdYVnhSIl0sImtleXMiOlt7ImlkIjoic2lnbi0xIiwia2V5IjoiekRuYWV2ZnFRaUdld3hhUnY5VUN5VUdKZHBkQXpaS1VpRzZQN29yS1FWOTRpVUNXZyIsInVzZSI6WyJzaWduIl19XX0sImlhdCI6MTc5OTA4MzQ5NX0.VgF4Fs0EjtvPy9GuhttghM53_nRDDmvgN__1-vsm3qZBrKE2-0frUosODG_7GcsMFtJD55CjjMv2mzlVH8FSpg~"
    Registered:
      summary: A provider was registered
      value:
        {
          "id": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
          "op": "bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
          "seq": 0,
          "position": 33
        }
    BatchResult:
      summary: A line for an operation that had already been accepted
      value:
        {
          "status": 200,
          "id": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
          "op": "bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
          "seq": 0,
          "position": 33,
          "index": 64
        }
    Accreditation:
      summary: Accredit a provider
      description: |
        The decoded header and claims:

        ```json
        {"alg": "Ed25519", "kid": "z6MkpNqGHDCtWanDfxjFAwBCjoi6dLNttFBSV6aygRWok2xP", "typ": "dcann-status+jwt"}
        {
          "v": 1,
          "sub": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
          "head": "bciqcvkinb7dfcoy3mvxx3czuafzfeuyd7h3yxf5aldvxx6wvjfqlh7i",
          "status": "active",
          "epoch": 1,
          "iat": 1799083495
        }
        ```
      value: "eyJhbGciOiJFZDI1NTE5Iiwia2lkIjoiejZNa3BOcUdIREN0V2FuRGZ4akZBd0JDam9pNmRMTnR0RkJTVjZheWdSV29rMnhQIiwidHlwIjoiZGNhbm4tc3RhdHVzK2p3dCJ9.eyJ2IjoxLCJzdWIiOiJkaWQ6ZGNhbm46eHo6YmNpcWRxbXhlcnA3a21peWM1ejRva2Y0YjVoaWtyMmFweWxjejdvbTRnNnppZWpkcXF5NW55MnkiLCJoZWFkIjoiYmNpcWN2a2luYjdkZmNveTNtdnh4M2N6dWFmemZldXlkN2gzeXhmNWFsZHZ4eDZ3dmpmcWxoN2kiLCJzdGF0dXMiOiJhY3RpdmUiLCJlcG9jaCI6MSwiaWF0IjoxNzk5MDgzNDk1fQ.WThgANfqS_ggyl8gqB0jJziD1VEYpaisdC87VLETJE1sdUCkccJcPaCgucC3xyFdMnsJo4aasz6FMXtv3lw-Cg"
    Renaming:
      summary: Rename an accredited provider
      value:
        {
          "operation": "eyJhbGciOiJFUzI1NiIsImtpZCI6InpEbmFleVVHOEozVkNCbzltb1B3UHJMYXBWekdoaUNwNmNCSjhMcjFrUWV6N1hWeFIiLCJ0eXAiOiJkY2Fubi1vcCtzZC1qd3QifQ.eyJ2IjoxLCJhY3QiOiJ1cGRhdGUiLCJpZCI6ImRpZDpkY2Fubjp4ejpiY2lxZHFteGVycDdrbWl5YzV6NG9rZjRiNWhpa3IyYXB5bGN6N29tNGc2emllamRxcXk1bnkyeSIsInByZXYiOiJiY2lxY3ZraW5iN2RmY295M212eHgzY3p1YWZ6ZmV1eWQ3aDN5eGY1YWxkdnh4Nnd2amZxbGg3aSIsInNlcSI6MiwicmVjb3JkIjp7ImtpbmQiOiJvcmdhbmlzYXRpb24iLCJuYW1lIjoiRXhhbXBsZSBWYXVsdCBFdXJvcGUiLCJqdXJpc2RpY3Rpb24iOiJmciIsInJvbGVzIjpbInByb3ZpZGVyIl0sImRvbWFpbiI6InZhdWx0LmV4YW1wbGUiLCJlbmRwb2ludHMiOlt7InByb3RvY29sIjoidXJuOmlldGY6cmZjOjkxMTAiLCJ1cmwiOiJodHRwczovL2V1LnZhdWx0LmV4YW1wbGUvIn0seyJwcm90b2NvbCI6InVybjppZXRmOnJmYzo5MTEwIiwidXJsIjoiaHR0cHM6Ly92YXVsdC5leGFtcGxlLyJ9XSwicm90YXRpb24iOlsiekRuYWV5VUc4SjNWQ0JvOW1vUHdQckxhcFZ6R2hpQ3A2Y0JKOExyMWtRZXo3WFZ4UiJdLCJrZXlzIjpbeyJpZCI6InNpZ24tMSIsImtleSI6InpEbmFldmZxUWlHZXd4YVJ2OVVDeVVHSmRwZEF6WktVaUc2UDdvcktRVjk0aVVDV2ciLCJ1c2UiOlsic2lnbiJdfV19LCJpYXQiOjE3OTkwODM0OTh9.z8ZMhNNeCIgdm-31ajGJnjWJnlQEtUMKZ2oGOd73Df5uv1DvshOQniPmoLN3_S_ZhxzP9oxY_6cyJM0uhjZ_0g~",
          "status": "eyJhbGciOiJFZDI1NTE5Iiwia2lkIjoiejZNa3BOcUdIREN0V2FuRGZ4akZBd0JDam9pNmRMTnR0RkJTVjZheWdSV29rMnhQIiwidHlwIjoiZGNhbm4tc3RhdHVzK2p3dCJ9.eyJ2IjoxLCJzdWIiOiJkaWQ6ZGNhbm46eHo6YmNpcWRxbXhlcnA3a21peWM1ejRva2Y0YjVoaWtyMmFweWxjejdvbTRnNnppZWpkcXF5NW55MnkiLCJoZWFkIjoiYmNpcWVleDQ2M2NmMzJrbjdndG5pYmc0ZXdoZm1nYWVhZHhmemdmbm9udXZpNnVodjNta2ZzNXkiLCJzdGF0dXMiOiJhY3RpdmUiLCJlcG9jaCI6MSwiaWF0IjoxNzk5MDgzNDk4fQ.zsQU30gSN-DyoIVUSg2HfBI7dsk08PG85n7qeSfY0XWhjM8aBDObgYnoMQOdI1Mpil5OiWB7FncTc8hkogXODg"
        }
    StrandAcceptance:
      summary: Accept a customer's strand
      description: |
        The decoded header and claims:

        ```json
        {
          "alg": "ES256",
          "kid": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y#sign-1",
          "typ": "dcann-acceptance+jwt"
        }
        {
          "v": 1,
          "iss": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
          "sub": "did:dcann:xz:bciqiv4iay75xyt65s63t4jdf7td3ectufwkcggmztsuyvxlmwemvxji",
          "strand": "-jcSlv8-UPkfbYij1tN4IdQ4gGG39NV8KNgYuBQOd3A",
          "accepted": true,
          "iat": 1799083498
        }
        ```
      value: "eyJhbGciOiJFUzI1NiIsImtpZCI6ImRpZDpkY2Fubjp4ejpiY2lxZHFteGVycDdrbWl5YzV6NG9rZjRiNWhpa3IyYXB5bGN6N29tNGc2emllamRxcXk1bnkyeSNzaWduLTEiLCJ0eXAiOiJkY2Fubi1hY2NlcHRhbmNlK2p3dCJ9.eyJ2IjoxLCJpc3MiOiJkaWQ6ZGNhbm46eHo6YmNpcWRxbXhlcnA3a21peWM1ejRva2Y0YjVoaWtyMmFweWxjejdvbTRnNnppZWpkcXF5NW55MnkiLCJzdWIiOiJkaWQ6ZGNhbm46eHo6YmNpcWl2NGlheTc1eHl0NjVzNjN0NGpkZjd0ZDNlY3R1ZndrY2dnbXp0c3V5dnhsbXdlbXZ4amkiLCJzdHJhbmQiOiItamNTbHY4LVVQa2ZiWWlqMXRONElkUTRnR0czOU5WOEtOZ1l1QlFPZDNBIiwiYWNjZXB0ZWQiOnRydWUsImlhdCI6MTc5OTA4MzQ5OH0.Ne662T1NijDQOL4mMiZpfUECee6Uj7wepdeeR3bsyxJBL3ShO8oM_2-TuoD1Zjvp-g76Fk4bVbvtpab8jY5rlQ"
    NoCache:
      summary: Bypass the cache
      value: {"noCache": true}
    Resolution:
      summary: A passport's DID document, with metadata
      value:
        {
          "didDocument": {
            "@context": [
              "https://www.w3.org/ns/did/v1.1",
              {
                "DataVault": "https://dcann.org/ns#DataVault",
                "VaultProvider": "https://dcann.org/ns#VaultProvider",
                "protocol": {"@id": "https://dcann.org/ns#protocol", "@type": "@id"}
              }
            ],
            "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
            "verificationMethod": [
              {
                "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#grant-1",
                "type": "Multikey",
                "controller": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
                "publicKeyMultibase": "zDnaeon6fxBBDpdoYADh4CqMRy6U8qwNF5Rp1NrjUp7Ls3kgW"
              },
              {
                "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#auth-1",
                "type": "Multikey",
                "controller": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
                "publicKeyMultibase": "z6MkhTD7YvmWruzmwKW9Rwm8hxFxoESaXppb8eXTefL3Mjsu"
              }
            ],
            "authentication": ["did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#auth-1"],
            "assertionMethod": ["did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#grant-1"],
            "service": [
              {
                "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#purchases",
                "type": "DataVault",
                "serviceEndpoint": "http://localhost:22296/s/jhn3bplx6qizhtyqx4yirzcsps/"
              }
            ]
          },
          "didResolutionMetadata": {"contentType": "application/did"},
          "didDocumentMetadata": {
            "created": "2027-01-04T17:24:37Z",
            "updated": "2027-01-04T17:24:45Z",
            "versionId": "bciqflase2fuzgmsjdeihwoqhb5tnl7yfgaze3faptnnubfmywz6l6ai",
            "finalAt": "2027-01-07T17:24:45Z",
            "proved": {"origin": "xz.localhost/xz", "size": 33, "asOf": "2027-01-04T17:24:34.436Z", "quorum": "none"}
          }
        }
    Document:
      summary: A passport's DID document
      value:
        {
          "@context": [
            "https://www.w3.org/ns/did/v1.1",
            {
              "DataVault": "https://dcann.org/ns#DataVault",
              "VaultProvider": "https://dcann.org/ns#VaultProvider",
              "protocol": {"@id": "https://dcann.org/ns#protocol", "@type": "@id"}
            }
          ],
          "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
          "verificationMethod": [
            {
              "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#grant-1",
              "type": "Multikey",
              "controller": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
              "publicKeyMultibase": "zDnaeon6fxBBDpdoYADh4CqMRy6U8qwNF5Rp1NrjUp7Ls3kgW"
            },
            {
              "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#auth-1",
              "type": "Multikey",
              "controller": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
              "publicKeyMultibase": "z6MkhTD7YvmWruzmwKW9Rwm8hxFxoESaXppb8eXTefL3Mjsu"
            }
          ],
          "authentication": ["did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#auth-1"],
          "assertionMethod": ["did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#grant-1"],
          "service": [
            {
              "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#purchases",
              "type": "DataVault",
              "serviceEndpoint": "http://localhost:22296/s/jhn3bplx6qizhtyqx4yirzcsps/"
            }
          ]
        }
    PlainDocument:
      summary: A passport's DID document, without a JSON-LD context
      value:
        {
          "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
          "verificationMethod": [
            {
              "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#grant-1",
              "type": "Multikey",
              "controller": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
              "publicKeyMultibase": "zDnaeon6fxBBDpdoYADh4CqMRy6U8qwNF5Rp1NrjUp7Ls3kgW"
            },
            {
              "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#auth-1",
              "type": "Multikey",
              "controller": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
              "publicKeyMultibase": "z6MkhTD7YvmWruzmwKW9Rwm8hxFxoESaXppb8eXTefL3Mjsu"
            }
          ],
          "authentication": ["did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#auth-1"],
          "assertionMethod": ["did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#grant-1"],
          "service": [
            {
              "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#purchases",
              "type": "DataVault",
              "serviceEndpoint": "http://localhost:22296/s/jhn3bplx6qizhtyqx4yirzcsps/"
            }
          ]
        }
    LinkedDocument:
      summary: A passport's DID document, as JSON-LD
      value:
        {
          "@context": [
            "https://www.w3.org/ns/did/v1",
            "https://w3id.org/security/multikey/v1",
            {
              "DataVault": "https://dcann.org/ns#DataVault",
              "VaultProvider": "https://dcann.org/ns#VaultProvider",
              "protocol": {"@id": "https://dcann.org/ns#protocol", "@type": "@id"}
            }
          ],
          "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
          "verificationMethod": [
            {
              "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#grant-1",
              "type": "Multikey",
              "controller": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
              "publicKeyMultibase": "zDnaeon6fxBBDpdoYADh4CqMRy6U8qwNF5Rp1NrjUp7Ls3kgW"
            },
            {
              "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#auth-1",
              "type": "Multikey",
              "controller": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
              "publicKeyMultibase": "z6MkhTD7YvmWruzmwKW9Rwm8hxFxoESaXppb8eXTefL3Mjsu"
            }
          ],
          "authentication": ["did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#auth-1"],
          "assertionMethod": ["did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#grant-1"],
          "service": [
            {
              "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#purchases",
              "type": "DataVault",
              "serviceEndpoint": "http://localhost:22296/s/jhn3bplx6qizhtyqx4yirzcsps/"
            }
          ]
        }
    DereferencedKey:
      summary: A single key
      value:
        {
          "dereferencingMetadata": {"contentType": "application/did"},
          "contentStream": {
            "@context": [
              "https://www.w3.org/ns/did/v1.1",
              {
                "serviceEndpoint": {"@id": "https://www.w3.org/ns/did#serviceEndpoint", "@type": "@id"},
                "DataVault": "https://dcann.org/ns#DataVault",
                "VaultProvider": "https://dcann.org/ns#VaultProvider",
                "protocol": {"@id": "https://dcann.org/ns#protocol", "@type": "@id"}
              }
            ],
            "id": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea#grant-1",
            "type": "Multikey",
            "controller": "did:dcann:xz:bciqkn7qfyrf6p3wyuszkcw4nkx5nilt5jn5cxd2xnjgpinyvrevr3ea",
            "publicKeyMultibase": "zDnaeon6fxBBDpdoYADh4CqMRy6U8qwNF5Rp1NrjUp7Ls3kgW"
          },
          "contentMetadata": {
            "created": "2027-01-04T17:24:37Z",
            "updated": "2027-01-04T17:24:45Z",
            "versionId": "bciqflase2fuzgmsjdeihwoqhb5tnl7yfgaze3faptnnubfmywz6l6ai",
            "finalAt": "2027-01-07T17:24:45Z",
            "proved": {"origin": "xz.localhost/xz", "size": 33, "asOf": "2027-01-04T17:24:34.436Z", "quorum": "none"}
          }
        }
    RecordProof:
      summary: The proof of a new provider's record
      value:
        {
          "v": 1,
          "log": "c2sp.org/tlog-proof@v1\nindex 35\nFou/jtqUmfF52nvq7KUAG5WCQwo3uc7d4pNlGemTmhs=\nq7yol6lPUtusFDweVCC+e3W9/TgPUN/dfJbWvmfLATQ=\nTrLnpZ5ai4OYrU8h8VFhjIAwVegpcVVcbJ1GHK9OB3A=\n\nxz.localhost/xz\n36\nxuudACmlyEj/BJoopVOjAz9iULLodKs8hOhQfxMxWhI=\n\n— xz.localhost/xz s+s6drNSjzQoRXlg+Eq6+dhdiF3vAYDY6lETMt4hV3RDR1iNV0y18y/4GkbKFzKWmKm4H0W8erjHxF3teqgVYAiZAAk=\n",
          "seal": {"root": "zLtrnrlisPMcI6N5kXQpeNNhhvVhxOvKGMQMIwXuo9Y", "epoch": 1799083471976, "time": 1799083494803},
          "policy": {
            "map": "AQAAAAAAAAABQDqkKsDXv9rPDwIQlIcLhr86aAOWodRPgi29DBcgfaixAK---res-b0dmYs959Q2y5MjMq4zSy1HPvwcXKX8sL9_AXGQrkQayseizngUVhGR3AynfAn5PFH5d3ucVsYCWjW-AlrIkK1kACg4kviOlXgTN5K-mJkNTkoNBJHyH_hpvF0SAxOR2lbvpRvf6c3-4poMr057ANAqiyTd1pcbE_2Thj1U",
            "entries": [
              {
                "time": 1799083471993,
                "salt": "hxp8njwFJB5PzUPWVsuPXNBp9RYCmIBsWzn8N3_2fVY",
                "jws": "eyJhbGciOiJFZDI1NTE5Iiwia2lkIjoiejZNa3BOcUdIREN0V2FuRGZ4akZBd0JDam9pNmRMTnR0RkJTVjZheWdSV29rMnhQIiwidHlwIjoiZGNhbm4tcG9saWN5K2p3dCJ9.eyJ2IjoxLCJ2ZXJzaW9uIjoxLCJjb3VudHJ5IjoieHoiLCJhY2NyZWRpdGF0aW9uIjpbIno2TWtwTnFHSERDdFdhbkRmeGpGQXdCQ2pvaTZkTE50dEZCU1Y2YXlnUldvazJ4UCJdLCJyZWNvdmVyeVdpbmRvd1NlY29uZHMiOjI1OTIwMCwibWF4Q2xvY2tTa2V3U2Vjb25kcyI6NjAwLCJvcGVyYXRpb25zUGVySG91ciI6MTAsIm9wZXJhdGlvbnNQZXJEYXkiOjMwLCJkZWFjdGl2YXRpb25zUGVyRGF5IjozLCJpYXQiOjE3OTkwODM0Njd9.hUjOc8OJTa184HRIgQazgcWSh12cMXiU2Ji8HsLpBtI4GZT59R-AmTONE8ZAYaxC5x8ASr7hOK9V561rQR5uBw"
              }
            ]
          },
          "record": {
            "id": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
            "map": "AQAAAAAAAAACEevB0n1K6Fg7kXAGRT2y_439YRS6Yj7GD-bb0kwj7bzHAK---res-b0dmYs959Q2y5MjMq4zSy1HPvwcXKX8sL9_AXGQrkQayseizngUVhGR3AynfAn5PFH5d3ucVsYCWjW-AgVKem_GToghdDm1E3RzB3ON_UnwNASlQGniRT6A-QvI",
            "entries": [
              {
                "time": 1799083494797,
                "salt": "UkW9xp8nNgqHeqFCG6vZp3vNZCLwxl92x0J98R4tOdE",
                "jws": "eyJhbGciOiJFUzI1NiIsImtpZCI6InpEbmFleVVHOEozVkNCbzltb1B3UHJMYXBWekdoaUNwNmNCSjhMcjFrUWV6N1hWeFIiLCJ0eXAiOiJkY2Fubi1vcCtzZC1qd3QifQ.eyJ2IjoxLCJhY3QiOiJjcmVhdGUiLCJjb3VudHJ5IjoieHoiLCJzZXEiOjAsInJlY29yZCI6eyJraW5kIjoib3JnYW5pc2F0aW9uIiwibmFtZSI6IkV4YW1wbGUgVmF1bHQiLCJqdXJpc2RpY3Rpb24iOiJmciIsInJvbGVzIjpbInByb3ZpZGVyIl0sImRvbWFpbiI6InZhdWx0LmV4YW1wbGUiLCJlbmRwb2ludHMiOlt7InByb3RvY29sIjoidXJuOmlldGY6cmZjOjkxMTAiLCJ1cmwiOiJodHRwczovL3ZhdWx0LmV4YW1wbGUvIn1dLCJyb3RhdGlvbiI6WyJ6RG5hZXlVRzhKM1ZDQm85bW9Qd1ByTGFwVnpHaGlDcDZjQko4THIxa1FlejdYVnhSIl0sImtleXMiOlt7ImlkIjoic2lnbi0xIiwia2V5IjoiekRuYWV2ZnFRaUdld3hhUnY5VUN5VUdKZHBkQXpaS1VpRzZQN29yS1FWOTRpVUNXZyIsInVzZSI6WyJzaWduIl19XX0sImlhdCI6MTc5OTA4MzQ5NH0.Fyp15uJ8cWbhSMKs9jaEX5Yte7KNRrIfLKP2-MwDtHtEXiKJQtEEQPreLl0rWKknr3ZRY_SL7aBzEpZ5zQuJ1w",
                "standing": "yoqCVTT8cbvlR2Qdij1V55ek1nJsiSWqK3Ha_k6vZxo"
              }
            ]
          }
        }
    SubjectProof:
      summary: The proof of the same provider's subject
      value:
        {
          "v": 1,
          "log": "c2sp.org/tlog-proof@v1\nindex 35\nFou/jtqUmfF52nvq7KUAG5WCQwo3uc7d4pNlGemTmhs=\nq7yol6lPUtusFDweVCC+e3W9/TgPUN/dfJbWvmfLATQ=\nTrLnpZ5ai4OYrU8h8VFhjIAwVegpcVVcbJ1GHK9OB3A=\n\nxz.localhost/xz\n36\nxuudACmlyEj/BJoopVOjAz9iULLodKs8hOhQfxMxWhI=\n\n— xz.localhost/xz s+s6drNSjzQoRXlg+Eq6+dhdiF3vAYDY6lETMt4hV3RDR1iNV0y18y/4GkbKFzKWmKm4H0W8erjHxF3teqgVYAiZAAk=\n",
          "seal": {"root": "zLtrnrlisPMcI6N5kXQpeNNhhvVhxOvKGMQMIwXuo9Y", "epoch": 1799083471976, "time": 1799083494803},
          "subject": {
            "key": "bJMQsacrolB14ch0sHDzAqvvPxBXLE-ooguv4BWOcZ4",
            "map": "AQAAAAAAAAACEevB0n1K6Fg7kXAGRT2y_439YRS6Yj7GD-bb0kwj7bzHAK---res-b0dmYs959Q2y5MjMq4zSy1HPvwcXKX8sL9_AXGQrkQayseizngUVhGR3AynfAn5PFH5d3ucVsYCWjW-AgVKem_GToghdDm1E3RzB3ON_UnwNASlQGniRT6A-QvI"
          }
        }
    Disclosures:
      summary: One disclosure
      value:
        {
          "disclosures": [
            "WyJfaDZacmlWNlNGQjVmTXNaRjVRaDV3Iix7ImlkIjoicHVyY2hhc2VzIiwicHJvdmlkZXIiOiJkaWQ6ZGNhbm46eHo6YmNpcWRxbXhlcnA3a21peWM1ejRva2Y0YjVoaWtyMmFweWxjejdvbTRnNnppZWpkcXF5NW55MnkiLCJwYXRoIjoicy84ZjNjIiwidmlzaWJpbGl0eSI6InB1YmxpYyIsImNsYXNzIjpbImh0dHBzOi8vdzNpZC5vcmcvZHB2L3BkI1B1cmNoYXNlc0FuZFNwZW5kaW5nSGFiaXQiXX1d"
          ]
        }
    OneIdentifier:
      summary: One identifier
      value: ["did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y"]
    Proofs:
      summary: The policy's bundle and one part
      value:
        {
          "policy": {
            "v": 1,
            "log": "c2sp.org/tlog-proof@v1\nindex 35\nFou/jtqUmfF52nvq7KUAG5WCQwo3uc7d4pNlGemTmhs=\nq7yol6lPUtusFDweVCC+e3W9/TgPUN/dfJbWvmfLATQ=\nTrLnpZ5ai4OYrU8h8VFhjIAwVegpcVVcbJ1GHK9OB3A=\n\nxz.localhost/xz\n36\nxuudACmlyEj/BJoopVOjAz9iULLodKs8hOhQfxMxWhI=\n\n— xz.localhost/xz s+s6drNSjzQoRXlg+Eq6+dhdiF3vAYDY6lETMt4hV3RDR1iNV0y18y/4GkbKFzKWmKm4H0W8erjHxF3teqgVYAiZAAk=\n",
            "seal": {"root": "zLtrnrlisPMcI6N5kXQpeNNhhvVhxOvKGMQMIwXuo9Y", "epoch": 1799083471976, "time": 1799083494803},
            "policy": {
              "map": "AQAAAAAAAAABQDqkKsDXv9rPDwIQlIcLhr86aAOWodRPgi29DBcgfaixAK---res-b0dmYs959Q2y5MjMq4zSy1HPvwcXKX8sL9_AXGQrkQayseizngUVhGR3AynfAn5PFH5d3ucVsYCWjW-AlrIkK1kACg4kviOlXgTN5K-mJkNTkoNBJHyH_hpvF0SAxOR2lbvpRvf6c3-4poMr057ANAqiyTd1pcbE_2Thj1U",
              "entries": [
                {
                  "time": 1799083471993,
                  "salt": "hxp8njwFJB5PzUPWVsuPXNBp9RYCmIBsWzn8N3_2fVY",
                  "jws": "eyJhbGciOiJFZDI1NTE5Iiwia2lkIjoiejZNa3BOcUdIREN0V2FuRGZ4akZBd0JDam9pNmRMTnR0RkJTVjZheWdSV29rMnhQIiwidHlwIjoiZGNhbm4tcG9saWN5K2p3dCJ9.eyJ2IjoxLCJ2ZXJzaW9uIjoxLCJjb3VudHJ5IjoieHoiLCJhY2NyZWRpdGF0aW9uIjpbIno2TWtwTnFHSERDdFdhbkRmeGpGQXdCQ2pvaTZkTE50dEZCU1Y2YXlnUldvazJ4UCJdLCJyZWNvdmVyeVdpbmRvd1NlY29uZHMiOjI1OTIwMCwibWF4Q2xvY2tTa2V3U2Vjb25kcyI6NjAwLCJvcGVyYXRpb25zUGVySG91ciI6MTAsIm9wZXJhdGlvbnNQZXJEYXkiOjMwLCJkZWFjdGl2YXRpb25zUGVyRGF5IjozLCJpYXQiOjE3OTkwODM0Njd9.hUjOc8OJTa184HRIgQazgcWSh12cMXiU2Ji8HsLpBtI4GZT59R-AmTONE8ZAYaxC5x8ASr7hOK9V561rQR5uBw"
                }
              ]
            }
          },
          "parts": [
            {
              "record": {
                "id": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
                "map": "AQAAAAAAAAACEevB0n1K6Fg7kXAGRT2y_439YRS6Yj7GD-bb0kwj7bzHAK---res-b0dmYs959Q2y5MjMq4zSy1HPvwcXKX8sL9_AXGQrkQayseizngUVhGR3AynfAn5PFH5d3ucVsYCWjW-AgVKem_GToghdDm1E3RzB3ON_UnwNASlQGniRT6A-QvI",
                "entries": [
                  {
                    "time": 1799083494797,
                    "salt": "UkW9xp8nNgqHeqFCG6vZp3vNZCLwxl92x0J98R4tOdE",
                    "jws": "eyJhbGciOiJFUzI1NiIsImtpZCI6InpEbmFleVVHOEozVkNCbzltb1B3UHJMYXBWekdoaUNwNmNCSjhMcjFrUWV6N1hWeFIiLCJ0eXAiOiJkY2Fubi1vcCtzZC1qd3QifQ.eyJ2IjoxLCJhY3QiOiJjcmVhdGUiLCJjb3VudHJ5IjoieHoiLCJzZXEiOjAsInJlY29yZCI6eyJraW5kIjoib3JnYW5pc2F0aW9uIiwibmFtZSI6IkV4YW1wbGUgVmF1bHQiLCJqdXJpc2RpY3Rpb24iOiJmciIsInJvbGVzIjpbInByb3ZpZGVyIl0sImRvbWFpbiI6InZhdWx0LmV4YW1wbGUiLCJlbmRwb2ludHMiOlt7InByb3RvY29sIjoidXJuOmlldGY6cmZjOjkxMTAiLCJ1cmwiOiJodHRwczovL3ZhdWx0LmV4YW1wbGUvIn1dLCJyb3RhdGlvbiI6WyJ6RG5hZXlVRzhKM1ZDQm85bW9Qd1ByTGFwVnpHaGlDcDZjQko4THIxa1FlejdYVnhSIl0sImtleXMiOlt7ImlkIjoic2lnbi0xIiwia2V5IjoiekRuYWV2ZnFRaUdld3hhUnY5VUN5VUdKZHBkQXpaS1VpRzZQN29yS1FWOTRpVUNXZyIsInVzZSI6WyJzaWduIl19XX0sImlhdCI6MTc5OTA4MzQ5NH0.Fyp15uJ8cWbhSMKs9jaEX5Yte7KNRrIfLKP2-MwDtHtEXiKJQtEEQPreLl0rWKknr3ZRY_SL7aBzEpZ5zQuJ1w",
                    "standing": "yoqCVTT8cbvlR2Qdij1V55ek1nJsiSWqK3Ha_k6vZxo"
                  }
                ]
              }
            }
          ]
        }
    ProofPart:
      summary: A line for one record
      value:
        {
          "record": {
            "id": "did:dcann:xz:bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y",
            "map": "AQAAAAAAAAACEevB0n1K6Fg7kXAGRT2y_439YRS6Yj7GD-bb0kwj7bzHAK---res-b0dmYs959Q2y5MjMq4zSy1HPvwcXKX8sL9_AXGQrkQayseizngUVhGR3AynfAn5PFH5d3ucVsYCWjW-AgVKem_GToghdDm1E3RzB3ON_UnwNASlQGniRT6A-QvI",
            "entries": [
              {
                "time": 1799083494797,
                "salt": "UkW9xp8nNgqHeqFCG6vZp3vNZCLwxl92x0J98R4tOdE",
                "jws": "eyJhbGciOiJFUzI1NiIsImtpZCI6InpEbmFleVVHOEozVkNCbzltb1B3UHJMYXBWekdoaUNwNmNCSjhMcjFrUWV6N1hWeFIiLCJ0eXAiOiJkY2Fubi1vcCtzZC1qd3QifQ.eyJ2IjoxLCJhY3QiOiJjcmVhdGUiLCJjb3VudHJ5IjoieHoiLCJzZXEiOjAsInJlY29yZCI6eyJraW5kIjoib3JnYW5pc2F0aW9uIiwibmFtZSI6IkV4YW1wbGUgVmF1bHQiLCJqdXJpc2RpY3Rpb24iOiJmciIsInJvbGVzIjpbInByb3ZpZGVyIl0sImRvbWFpbiI6InZhdWx0LmV4YW1wbGUiLCJlbmRwb2ludHMiOlt7InByb3RvY29sIjoidXJuOmlldGY6cmZjOjkxMTAiLCJ1cmwiOiJodHRwczovL3ZhdWx0LmV4YW1wbGUvIn1dLCJyb3RhdGlvbiI6WyJ6RG5hZXlVRzhKM1ZDQm85bW9Qd1ByTGFwVnpHaGlDcDZjQko4THIxa1FlejdYVnhSIl0sImtleXMiOlt7ImlkIjoic2lnbi0xIiwia2V5IjoiekRuYWV2ZnFRaUdld3hhUnY5VUN5VUdKZHBkQXpaS1VpRzZQN29yS1FWOTRpVUNXZyIsInVzZSI6WyJzaWduIl19XX0sImlhdCI6MTc5OTA4MzQ5NH0.Fyp15uJ8cWbhSMKs9jaEX5Yte7KNRrIfLKP2-MwDtHtEXiKJQtEEQPreLl0rWKknr3ZRY_SL7aBzEpZ5zQuJ1w",
                "standing": "yoqCVTT8cbvlR2Qdij1V55ek1nJsiSWqK3Ha_k6vZxo"
              }
            ]
          }
        }
    Checkpoint:
      summary: A checkpoint without witnesses
      value: "xz.localhost/xz\n36\nxuudACmlyEj/BJoopVOjAz9iULLodKs8hOhQfxMxWhI=\n\n— xz.localhost/xz s+s6drNSjzQoRXlg+Eq6+dhdiF3vAYDY6lETMt4hV3RDR1iNV0y18y/4GkbKFzKWmKm4H0W8erjHxF3teqgVYAiZAAk=\n"
    TestRegistry:
      summary: A test registry
      value:
        {
          "country": "xz",
          "version": "devel",
          "logOrigin": "xz.localhost/xz",
          "checkpointKey": "xz.localhost/xz+b3eb3a76+ATC7FDGI+Xv/a+tFKrnieIRNI95WE3lLqjNXp6rn/w0O",
          "accreditationKeys": ["z6MkpNqGHDCtWanDfxjFAwBCjoi6dLNttFBSV6aygRWok2xP"],
          "serviceKeys": [],
          "incarnation": {"number": 1799083471976, "name": "812ab884603b1512c7e71358a833e2e7", "position": 0},
          "federated": true,
          "policy": {
            "v": 1,
            "version": 1,
            "country": "xz",
            "accreditation": ["z6MkpNqGHDCtWanDfxjFAwBCjoi6dLNttFBSV6aygRWok2xP"],
            "recoveryWindowSeconds": 259200,
            "maxClockSkewSeconds": 600,
            "operationsPerHour": 10,
            "operationsPerDay": 30,
            "deactivationsPerDay": 3,
            "iat": 1799083467
          },
          "limits": {
            "operationBytes": 32768,
            "statementBytes": 8192,
            "resolveIds": 10000,
            "resolveBytes": 1048576,
            "batchOperations": 10000,
            "batchBytes": 67108864,
            "page": 1000,
            "requestsPerSecond": 1000,
            "creationsPerHour": 100,
            "streamsAtATime": 32,
            "batchesAtATime": 2,
            "resolvesAtATime": 8
          },
          "restorePending": false
        }
    Ready:
      summary: A follower that is ready
      value:
        {
          "ready": true, "warnings": ["no witness is configured"],
          "checks": [{"name": "no-witness", "level": "warn", "text": "no witness is configured"}],
          "role": "follower", "version": "devel", "lagSeconds": 0.933
        }
    Terms:
      summary: The context
      value:
        {
          "@context": {
            "DataVault": "https://dcann.org/ns#DataVault",
            "VaultProvider": "https://dcann.org/ns#VaultProvider",
            "protocol": {"@id": "https://dcann.org/ns#protocol", "@type": "@id"}
          }
        }
    InvalidParameter:
      summary: An invalid query parameter
      value:
        {
          "type": "https://dcann.org/problems/invalid",
          "title": "The request is invalid",
          "status": 400,
          "detail": "invalid query parameter consistency \"strong\": expected bounded, linearizable or stale"
        }
    WrongKey:
      summary: An update that is not signed with a rotation key
      value:
        {
          "type": "https://dcann.org/problems/forbidden",
          "title": "The signer does not have permission",
          "status": 403,
          "detail": "update is signed by zDnaevfqQiGewxaRv9UCyUGJdpdAzZKUiG6P7orKQV94iUCWg: expected a key of the record's rotation key list"
        }
    UnknownRecord:
      summary: An unknown identifier
      value:
        {
          "type": "https://dcann.org/problems/not-found",
          "title": "The resource was not found",
          "status": 404,
          "detail": "did:dcann:xz:bciqgw4qch4yzrec3qeylrx4ejrzzixgfwy7au5h2mc3oaxtnhiu4oxy is not known here: this registry has no such record"
        }
    UnknownFile:
      summary: An unknown file
      value:
        {
          "type": "https://dcann.org/problems/not-found",
          "title": "The resource was not found",
          "status": 404,
          "detail": "this node has no such root zone file, or is not configured to fetch a root zone"
        }
    OutdatedPrev:
      summary: An update based on an outdated version of the record
      value:
        {
          "type": "https://dcann.org/problems/conflict",
          "title": "The request conflicts with the current state",
          "status": 409,
          "detail": "prev bciqdqmxerp7kmiyc5z4okf4b5hikr2apylcz7om4g6ziejdqqy5ny2y is not the head: the head is bciqcvkinb7dfcoy3mvxx3czuafzfeuyd7h3yxf5aldvxx6wvjfqlh7i",
          "head": "bciqcvkinb7dfcoy3mvxx3czuafzfeuyd7h3yxf5aldvxx6wvjfqlh7i"
        }
    UnknownIndex:
      summary: An index from another registry
      value:
        {
          "type": "https://dcann.org/problems/conflict",
          "title": "The request conflicts with the current state",
          "status": 409,
          "detail": "min_index 1700000000000.12: this registry has no timeline 1700000000000: the registry was recreated, or the index came from another registry. Retry without min_index",
          "minIndex": "0"
        }
    UnknownCursor:
      summary: A cursor from another registry
      value:
        {
          "type": "https://dcann.org/problems/conflict",
          "title": "The request conflicts with the current state",
          "status": 409,
          "detail": "cursor 1700000000000.12: this registry has no timeline 1700000000000. Check the cursor for typing errors. If it is correct, it came from another registry, or this registry was restored from a backup or recreated. In that case, discard all events that you have read, and resume with after=start",
          "after": "start"
        }
    UnknownCount:
      summary: A count that is too high
      value:
        {
          "type": "https://dcann.org/problems/conflict",
          "title": "The request conflicts with the current state",
          "status": 409,
          "detail": "the parameter 'from' is 50, but the published log has only 4 entries for the requested item: this node may be behind; retry with consistency=linearizable, or without from"
        }
    DeactivatedRecord:
      summary: An update to a deactivated passport
      value:
        {
          "type": "https://dcann.org/problems/gone",
          "title": "The record was deactivated or erased",
          "status": 410,
          "detail": "did:dcann:xz:bciqiv4iay75xyt65s63t4jdf7td3ectufwkcggmztsuyvxlmwemvxji is deactivated: its next operation must be 'recover' or 'erase', not 'update'"
        }
    ChangedETag:
      summary: An outdated ETag
      value:
        {
          "type": "about:blank",
          "title": "Precondition Failed",
          "status": 412,
          "detail": "If-Match is not met: the ETag is now \"112c0a49d9cbf5fe0a40c3407f7cedca\". Fetch the resource again, or remove the header"
        }
    LargeBody:
      summary: An operation that is too large
      value:
        {
          "type": "https://dcann.org/problems/too-large",
          "title": "The request is too large",
          "status": 413,
          "detail": "the request body has 40000 bytes: expected at most 32768"
        }
    WrongMediaType:
      summary: An operation sent as plain text
      value:
        {
          "type": "about:blank",
          "title": "Unsupported Media Type",
          "status": 415,
          "detail": "content-type \"text/plain\": expected application/sd-jwt"
        }
    OtherCountry:
      summary: A provider in another country
      value:
        {
          "type": "https://dcann.org/problems/misdirected",
          "title": "The identifier belongs to another country's registry",
          "status": 421,
          "detail": "did:dcann:xy:bciqcnvujy4tt36hv6a3sakpkcatme5bavxwcb5posgl3thhz4dokmla belongs to country xy: this is the registry of xz",
          "country": "xy",
          "endpoints": ["http://127.0.0.1:30745"]
        }
    LargeHeaders:
      summary: Headers that are too large
      value: "431 Request Header Fields Too Large"
    SlowBody:
      summary: A stalled upload
      value:
        {
          "type": "about:blank",
          "title": "Request Timeout",
          "status": 408,
          "detail": "the request body arrived too slowly: expected at least 2048 bytes a second, no pause of 10s, and the whole body within 5m0s. Retry, or send a smaller request"
        }
    SuspendedCountry:
      summary: A suspended country
      value:
        {
          "type": "https://dcann.org/problems/suspended",
          "title": "The root zone has suspended this country",
          "status": 403,
          "detail": "country xy: suspended"
        }
    RateLimited:
      summary: Too many requests from one address
      value:
        {
          "type": "https://dcann.org/problems/quota",
          "title": "Too many requests",
          "status": 429,
          "detail": "too many requests from this address: see requestsPerSecond at /.well-known/dcann-registry",
          "retryAfter": 1
        }
    InternalError:
      summary: An internal error
      value:
        {
          "type": "https://dcann.org/problems/internal",
          "title": "Internal server error",
          "status": 500,
          "instance": "urn:request:checkout-42"
        }
    WrongLog:
      summary: A proof from the wrong log
      value:
        {
          "type": "https://dcann.org/problems/unverifiable",
          "title": "The registry's response could not be verified",
          "status": 502,
          "detail": "the proof is from the log \"xy.localhost/xy\", which is not a log of country xz"
        }
    NodeBehind:
      summary: A node that has lost contact with its leader
      value:
        {
          "type": "https://dcann.org/problems/unavailable",
          "title": "The service is temporarily unavailable",
          "status": 503,
          "detail": "this node's data may be too old for a bounded read: try again, or use another node",
          "retryAfter": 1
        }
    InvalidDID:
      summary: An invalid DID
      value:
        {
          "didDocument": null,
          "didResolutionMetadata": {
            "error": {
              "type": "https://www.w3.org/ns/did#INVALID_DID",
              "title": "The DID is invalid",
              "detail": "\"alice\": expected did:<method>:<identifier>"
            }
          },
          "didDocumentMetadata": {}
        }
    InvalidDIDURL:
      summary: An invalid DID
      value:
        {
          "dereferencingMetadata": {
            "error": {
              "type": "https://www.w3.org/ns/did#INVALID_DID_URL",
              "title": "The DID URL is invalid",
              "detail": "\"alice\": expected did:<method>:<identifier>"
            }
          },
          "contentStream": null,
          "contentMetadata": {}
        }
    UnknownDID:
      summary: An unknown DID
      value:
        {
          "didDocument": null,
          "didResolutionMetadata": {
            "error": {
              "type": "https://www.w3.org/ns/did#NOT_FOUND",
              "title": "The resource was not found",
              "detail": "did:dcann:xz:bciqgw4qch4yzrec3qeylrx4ejrzzixgfwy7au5h2mc3oaxtnhiu4oxy is not known here: this registry has no such record"
            }
          },
          "didDocumentMetadata": {}
        }
    UnknownDIDURL:
      summary: An unknown DID
      value:
        {
          "dereferencingMetadata": {
            "error": {
              "type": "https://www.w3.org/ns/did#NOT_FOUND",
              "title": "The resource was not found",
              "detail": "did:dcann:xz:bciqgw4qch4yzrec3qeylrx4ejrzzixgfwy7au5h2mc3oaxtnhiu4oxy is not known here: this registry has no such record"
            }
          },
          "contentStream": null,
          "contentMetadata": {}
        }
    UnsupportedAccept:
      summary: An unsupported media type
      value:
        {
          "didDocument": null,
          "didResolutionMetadata": {
            "error": {
              "type": "https://www.w3.org/ns/did#REPRESENTATION_NOT_SUPPORTED",
              "title": "The requested media type is not supported",
              "detail": "the option 'accept' names no supported media type: expected one of application/did-resolution, application/did, application/did+json, application/did+ld+json, application/did-url-dereferencing, application/json"
            }
          },
          "didDocumentMetadata": {}
        }
    UnsupportedAcceptForURL:
      summary: An unsupported media type
      value:
        {
          "dereferencingMetadata": {
            "error": {
              "type": "https://www.w3.org/ns/did#REPRESENTATION_NOT_SUPPORTED",
              "title": "The requested media type is not supported",
              "detail": "the option 'accept' names no supported media type: expected one of application/did-url-dereferencing, application/did, application/did+json, application/did+ld+json, application/json"
            }
          },
          "contentStream": null,
          "contentMetadata": {}
        }
    DeactivatedDID:
      summary: A deactivated passport
      value:
        {
          "didDocument": null,
          "didResolutionMetadata": {},
          "didDocumentMetadata": {
            "created": "2027-01-04T17:24:55Z",
            "updated": "2027-01-04T17:24:59Z",
            "deactivated": true,
            "versionId": "bciqn6vuaf32rxpkrbl4swbwdaohgmluzypynyh7orbhedsz2sd3rusa"
          }
        }
    DeactivatedDIDURL:
      summary: A deactivated passport
      value:
        {
          "dereferencingMetadata": {},
          "contentStream": null,
          "contentMetadata": {
            "created": "2027-01-04T17:24:55Z",
            "updated": "2027-01-04T17:24:59Z",
            "deactivated": true,
            "versionId": "bciqn6vuaf32rxpkrbl4swbwdaohgmluzypynyh7orbhedsz2sd3rusa"
          }
        }
    OtherMethod:
      summary: A DID that uses another method
      value:
        {
          "didDocument": null,
          "didResolutionMetadata": {
            "error": {
              "type": "https://www.w3.org/ns/did#METHOD_NOT_SUPPORTED",
              "title": "The DID method is not supported",
              "detail": "method \"web\": this registry resolves only did:dcann"
            }
          },
          "didDocumentMetadata": {}
        }
    OtherMethodForURL:
      summary: A DID that uses another method
      value:
        {
          "dereferencingMetadata": {
            "error": {
              "type": "https://www.w3.org/ns/did#METHOD_NOT_SUPPORTED",
              "title": "The DID method is not supported",
              "detail": "method \"web\": this registry resolves only did:dcann"
            }
          },
          "contentStream": null,
          "contentMetadata": {}
        }
    ResolutionError:
      summary: An internal error
      value:
        {
          "didDocument": null,
          "didResolutionMetadata": {
            "error": {"type": "https://www.w3.org/ns/did#INTERNAL_ERROR", "title": "Internal server error"}
          },
          "didDocumentMetadata": {}
        }
    DereferencingError:
      summary: An internal error
      value:
        {
          "dereferencingMetadata": {
            "error": {"type": "https://www.w3.org/ns/did#INTERNAL_ERROR", "title": "Internal server error"}
          },
          "contentStream": null,
          "contentMetadata": {}
        }
