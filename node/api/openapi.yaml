openapi: 3.1.0
info:
  title: DCANN registry
  version: "1"
  summary: The HTTP surface of one country's registry of data passports
  description: |
    Bodies are camelCase; times are RFC 3339 in UTC with milliseconds; what is absent is left out, never
    null. DID Resolution (`/1.0/identifiers/`) follows the W3C's rules instead: absent objects are null and
    times have no fractions. A later release may add members to an answer: ignore those that you do not know.

    A resolver (`dcann resolver`) answers the operations that are marked `x-dcann-resolver: also`, for all
    countries. What only a resolver sends is marked `x-dcann-resolver: only`. What is marked `x-dcann-node: always`
    is required of a node, and a resolver may leave it out. At a resolver, `noCache` and `consistency=linearizable`
    pass its cache, `min_index` is refused, and 421 says that the root zone has no such country.

    A query parameter that an operation does not list is refused with 400, by DID Resolution with 501. An empty
    value (except that of `relativeRef`) and a parameter that is given twice are refused with 400. Only `/livez`,
    `/readyz`, `/metrics` and files ignore unknown parameters.

    Errors are problem documents (RFC 9457) whose `type` is `https://dcann.org/problems/<kind>`: the schema
    `Problem` lists the kinds. What HTTP itself has a status for (404 of a path, 405 with `Allow`, 408, 415) has the
    type `about:blank`.

    Reading needs no credentials. What is written is signed in its body, and nothing else authorises it. So any origin
    may read and write by browser: no cookie or other ambient credential is ever used. Every answer may have the
    headers `Access-Control-Allow-Origin`, `Access-Control-Expose-Headers` and `X-Content-Type-Options`. A client may
    name its request in `X-Request-Id`, with 1 to 64 characters of `A-Za-z0-9._-`: the response echoes it. Every
    5xx response has this header, and the server logs a failure under its value. A page may read `Date`, and so sign by the node's clock.

    An ES256 signature may have either `s`. The registry stores and serves the form with the lower one.

    Two kinds of requests are refused before they reach an operation. The answer is then text or HTML, without
    `Cache-Control` and the headers for browsers:

    - What is not valid HTTP, such as a path with `%zz`, is 400. HTTP/2 resets the stream instead.
    - Headers of more than 16 KiB are 431. HTTP/1.1 may let up to 4 KiB more pass. HTTP/2 counts 32 bytes more for
      each field, and announces its limit as SETTINGS_MAX_HEADER_LIST_SIZE. If one field alone exceeds that limit,
      or all together far exceed it, the node closes the connection, and so ends all other requests on it.

    A connection is closed that takes more than 10 s for the headers of a request, 2 min from one request to the
    next, or 30 s to take in the next 64 KiB of an answer, or that reads a long answer at less than 16 KiB a
    second; an answer of at most 64 KiB ends within 50 s. A body that is silent for 10 s, comes more slowly than
    2048 bytes a second, or takes more than 5 min, is refused with 408: send it again. What has to wait for the
    cluster (a write, `min_index`, linearizable, any read of a node that has just started) waits at most 10 s,
    while no node leads about 2 s; then it is 503. Every 503 has `Retry-After`, and another node of the country
    may answer at once.

    Requests are limited per network address: see `requestsPerSecond` and `creationsPerHour` at
    `/.well-known/dcann-registry`. An IPv6 address counts as its /64, and a /48 may have 8 times as much.
    A batch of identifiers counts as one more request for every 100 of them, a batch of operations as one more for each,
    a page as one more for every 10 operations or organisations that the node looks at to make it. At a time an address
    may have 32 streams of events, 2 batches of operations and 8 batches of identifiers, 32 pages of histories or
    organisations, and answers that take a quarter of the memory that the node has left for answers. It may read the
    metrics 2 times a second. A refusal is 429 with `Retry-After`.
    A node serves 1000 streams at a time; beyond, and when its memory for answers is used up, it is 503.

    Three reads answer with NDJSON. Each has a twin whose path ends in `.json`, and which answers with one JSON value: use
    these in a generated client.

    A page ends when it has about 1 MiB, so it may have fewer entries than `limit`, or none, although there are more:
    only a page without `next` is the last.

    `HEAD` is answered wherever `GET` is. `If-Match` and `If-None-Match` count everywhere (RFC 9110, section
    13): a condition that is not met is 412, or 304 if `If-None-Match` says that a client has the answer to its
    `GET` already. An answer to `GET` without `ETag` matches only `*`. Where only `POST` is answered, there is
    nothing to match: `If-Match` is always 412, and `If-None-Match` is always met.

    An error has `Vary` where the good answer has it. Batches, lists of bundles, histories, organisations, pages of events, events as NDJSON with
    `follow=false`, and this file come compressed if `Accept-Encoding` names gzip or zstd: `Content-Encoding` says
    so. Answers of less than 1 KiB are never compressed, and others are not while the node is short of memory.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
servers:
  - url: /
    description: The node that serves this file. Every node of a country answers alike
security: []
tags:
  - {name: resolution, description: W3C DID Resolution v1}
  - {name: reading, description: "Records, history, events"}
  - {name: writing, description: Signed operations and statements}
  - {name: proofs, description: "The published log, and bundles that prove answers offline"}
  - {name: node, description: The registry and this node}
paths:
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
      summary: Resolve a DID, or dereference a DID URL
      description: |
        The DID stands in the path raw or percent-encoded; a whole DID URL stands there percent-encoded, or
        its parameters in the query. `Accept` chooses the media type. Without it, and with `*/*`, the document
        comes as `application/did-resolution`, and a part of it as `application/did-url-dereferencing`. A part never
        comes as `application/did-resolution`. A client that accepts only `application/json` gets the same body as
        with `*/*`, under that type.

        `?service=<id>&relativeRef=<path>` answers 303 to the service's endpoint with the reference resolved by
        RFC 3986. A result outside the endpoint's path, also after decoding it again and again, is INVALID_DID_URL. With
        several endpoints the first counts. If `Accept` prefers `application/did`, `application/did+json` or
        `application/did+ld+json`, the answer is the document with only that service. Any other `Accept` gives 303.

        `versionId` and `versionTime` give an earlier version of the record: its keys, its list of strands, and the
        endpoints that an organisation gave itself. All else is of today: which strands are public, which of them
        their vaults accept, the URLs of the vaults, and which organisations are accredited. So the services of an
        earlier version are those that can be used now, not those of that time. An organisation's key that counts as
        stolen today is in no version.

        An error comes as `application/did-resolution` or `application/did-url-dereferencing`, whichever `Accept`
        prefers. If it prefers another type, or none, the error of a request with `service`, `relativeRef`, a fragment,
        or a path behind the DID comes as `application/did-url-dereferencing`, and any other as
        `application/did-resolution`.

        The options together fit the schema `ResolutionOptions`. Checks come in this order: syntax of the DID, method,
        options known, options valid, existence. A DID URL is at most 2048 bytes. A path without a DID, with or without its
        slash, is INVALID_DID.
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
      description: The options of the query may stand in the body instead. Each is given once.
      requestBody:
        description: At most 4 KiB. Without a body there are no more options. A body without media type is read, too
        content:
          application/did-resolution: {schema: {$ref: "#/components/schemas/ResolutionOptions"}}
          application/did-url-dereferencing: {schema: {$ref: "#/components/schemas/ResolutionOptions"}}
          application/json: {schema: {$ref: "#/components/schemas/ResolutionOptions"}}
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
  /v1/records/{did}:
    get:
      tags: [reading]
      operationId: getRecord
      x-dcann-resolver: also
      summary: The record, its public strands, its standing
      description: A deactivated, erased or moved record is a tombstone, without `record` and `strands`.
      parameters:
        - $ref: "#/components/parameters/did"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/ifNoneMatch"
        - $ref: "#/components/parameters/hint"
      responses:
        "200":
          description: The record
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Dcann-Stale: {$ref: "#/components/headers/Stale"}
            Dcann-Incomplete: {$ref: "#/components/headers/Incomplete"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Record"}}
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
      summary: The keys that may sign now, as a JWK Set (RFC 7517)
      description: |
        A passport's `grant` keys, or an organisation's `sign` keys, without the retired ones. Without `accredited`, the set says
        nothing of an organisation's accreditation. A deactivated or erased record has no keys. A passport that has moved is 421 at a node.
      parameters:
        - $ref: "#/components/parameters/did"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/ifNoneMatch"
        - $ref: "#/components/parameters/hint"
        - name: accredited
          in: query
          description: |
            The set is empty unless the record is an organisation that is active in this role. In place of a stale answer there
            is 503, also with `consistency=stale`
          schema: {$ref: "#/components/schemas/Role"}
      responses:
        "200":
          description: The keys
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Dcann-Stale: {$ref: "#/components/headers/Stale"}
            Dcann-Incomplete: {$ref: "#/components/headers/Incomplete"}
          content:
            application/jwk-set+json: {schema: {$ref: "#/components/schemas/JWKSet"}}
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
  /v1/records/{did}/operations:
    get:
      tags: [reading]
      operationId: getHistory
      summary: The operations of a record, oldest first, undone ones too
      description: Disclosures are those of public strands only.
      parameters:
        - $ref: "#/components/parameters/did"
        - name: after
          in: query
          description: "`next` of the page before: a seq, which the page begins behind"
          schema: {$ref: "#/components/schemas/Count"}
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
      responses:
        "200":
          description: A page of the history
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/History"}}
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
      summary: The record with all its stored strands, for its holder
      description: |
        Also for a record that is deactivated, or has moved and is not purged. Nothing is logged, and nothing
        proves that the list is complete.
      parameters:
        - $ref: "#/components/parameters/did"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - name: earlier
          in: query
          description: Adds the disclosures that a recovery could bring back
          schema: {type: boolean, default: false}
      requestBody:
        required: true
        description: A compact JWS of type dcann-ask+jwt by a rotation key in force, at most 8 KiB
        content:
          application/jwt: {schema: {type: string, format: binary, if: {}, then: {$ref: "#/components/schemas/SignedAsk"}}}
      responses:
        "200":
          description: The record
          headers:
            Cache-Control: {required: true, description: Nobody may keep it, schema: {type: string, const: "private, no-store"}}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/PrivateRecord"}}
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
  /v1/records/{did}/bundle:
    get:
      tags: [proofs]
      operationId: getRecordBundle
      x-dcann-resolver: also
      summary: The proof of a record, or of its absence, as of the published checkpoint
      description: |
        A record that does not exist, or was erased, is answered with 200 and the proof of that. If `record.more`
        is true, ask again with `from`. 404 is for a `versionId` that the record does not have. 503 is also the
        answer of a registry that publishes no log.

        A resolver fetches the bundle where the record lives, and verifies it. It takes only a `from` at which a page has
        ended, and always sends the whole policy.
      parameters:
        - $ref: "#/components/parameters/did"
        - name: from
          in: query
          description: How many leaves of the record the asker has already. They are left out
          schema: {$ref: "#/components/schemas/Count"}
        - name: policy_from
          in: query
          description: The same for the policy
          schema: {$ref: "#/components/schemas/Count"}
        - name: versionId
          in: query
          description: An operation. The bundle shows its strands instead of the present ones, and the whole history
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
      summary: The same proof, with granted strands whose disclosures the asker knows
      parameters:
        - $ref: "#/components/parameters/did"
        - name: from
          in: query
          description: How many leaves of the record the asker has already. They are left out
          schema: {$ref: "#/components/schemas/Count"}
        - name: policy_from
          in: query
          description: The same for the policy
          schema: {$ref: "#/components/schemas/Count"}
        - name: versionId
          in: query
          description: An operation. The bundle shows its strands instead of the present ones, and the whole history
          schema: {$ref: "#/components/schemas/OpID"}
        - $ref: "#/components/parameters/sealed"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/knownSize"
      requestBody:
        required: true
        description: At most 256 KiB
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [disclosures]
              properties:
                disclosures: {type: array, maxItems: 64, items: {type: string}}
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
      summary: The proofs of up to 64 records under one checkpoint
      description: |
        The first line is the bundle of the policy. A line for each identifier follows, in order, with the members
        `record`, `providers` and `strands` of its bundle. The bundle also has `v`, `log` and `seal` of the first line,
        and its `policy` if the record has entries. A line is `{}` if the record has more than 16 entries and strands,
        or if asking for it alone is refused. The answer ends early before it exceeds 1 MiB. Ask alone for what is
        left out. The answer counts as a page.
      parameters:
        - name: policy_from
          in: query
          description: How many leaves of the policy the asker has already. They are left out
          schema: {$ref: "#/components/schemas/Count"}
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/knownSize"
      requestBody:
        required: true
        description: At most 16 KiB
        content:
          application/json:
            schema: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/DID"}}
      responses:
        "200":
          description: Lines of JSON; the schema is that of a line
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Growth: {$ref: "#/components/headers/Growth"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/x-ndjson:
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
      summary: The proofs of up to 64 records under one checkpoint, as one JSON object
      description: |
        The same as `/v1/bundles`, for clients that cannot read NDJSON. `policy` is the first line of that answer, and `parts`
        has the others.
      parameters:
        - name: policy_from
          in: query
          description: How many leaves of the policy the asker has already. They are left out
          schema: {$ref: "#/components/schemas/Count"}
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/knownSize"
      requestBody:
        required: true
        description: At most 16 KiB
        content:
          application/json:
            schema: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/DID"}}
      responses:
        "200":
          description: The bundle of the policy, and a part for each identifier that fits
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Growth: {$ref: "#/components/headers/Growth"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/BundleList"}}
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
      summary: The proof of what the map says of any subject, such as a granted strand
      description: |
        It shows the number of the subject's leaves and its standing, or its absence, and nothing signed. For the
        subject of the policy, it has the policy's history instead.
      parameters:
        - name: subject
          in: path
          required: true
          description: The key of the subject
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
      summary: The newest signed checkpoint of the log (C2SP tlog-checkpoint)
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
      responses:
        "200":
          description: Origin, size and root, an empty line, and the signatures
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            text/plain: {schema: {type: string}}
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
      summary: A file of the root zone (TUF) that this node has followed
      parameters:
        - name: file
          in: path
          required: true
          description: Such as `timestamp.json` or `1.root.json`; federation/doc.go lists them
          schema: {$ref: "#/components/schemas/ZoneFile"}
      responses:
        "200":
          description: The file. Verify it against a root that you have pinned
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
      summary: Hashes or entries of the log, up to the published size (C2SP tlog-tiles)
      parameters:
        - name: tile
          in: path
          required: true
          description: "Level or `entries`, index, and the width of a partial tile: `0/x001/234`, `entries/000.p/5`"
          schema: {$ref: "#/components/schemas/TilePath"}
        - name: epoch
          in: query
          description: |
            The epoch in the seal of the asker's checkpoint; any other than the present one or 0 is 404. After a
            restore, the same path has other content. With this parameter, no cache mixes the two
          schema: {$ref: "#/components/schemas/Count"}
        - name: pending
          in: query
          description: Also serve what is sealed and not yet published. An auditor replays that before it cosigns
          schema: {type: boolean, default: false}
      responses:
        "200":
          description: Hashes of 32 bytes, or leaves of 82 bytes, each after its length in 2 bytes
          headers:
            Cache-Control:
              description: For a full tile whose URL names its log, for any other, and for one that is not published yet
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
      summary: The same as `/checkpoint`, under the path of the log's origin (C2SP tlog-tiles)
      parameters:
        - $ref: "#/components/parameters/log"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
      responses:
        "200":
          description: Origin, size and root, an empty line, and the signatures
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            text/plain: {schema: {type: string}}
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
      summary: The same as `/tile/{tile}`, under the path of the log's origin. The content of such a URL never changes
      parameters:
        - $ref: "#/components/parameters/log"
        - name: tile
          in: path
          required: true
          description: "Level or `entries`, index, and the width of a partial tile: `0/x001/234`, `entries/000.p/5`"
          schema: {$ref: "#/components/schemas/TilePath"}
        - name: epoch
          in: query
          description: |
            The epoch in the seal of the asker's checkpoint; any other than the present one or 0 is 404. After a
            restore, the same path has other content. With this parameter, no cache mixes the two
          schema: {$ref: "#/components/schemas/Count"}
        - name: pending
          in: query
          description: Also serve what is sealed and not yet published. An auditor replays that before it cosigns
          schema: {type: boolean, default: false}
      responses:
        "200":
          description: Hashes of 32 bytes, or leaves of 82 bytes, each after its length in 2 bytes
          headers:
            Cache-Control:
              description: For a full tile whose URL names its log, for any other, and for one that is not published yet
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
  /v1/resolve:
    post:
      tags: [reading]
      operationId: resolveBatch
      x-dcann-resolver: also
      summary: Up to 10,000 records at once
      description: |
        The lines of the answer come in the order of the request, as they are rendered. The consistency is
        that of the beginning of the answer. An identifier without record is a line with a problem, not a
        failure of the whole.
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/hint"
      requestBody:
        required: true
        description: At most 1 MiB
        content:
          application/json:
            schema: {type: array, maxItems: 10000, items: {$ref: "#/components/schemas/Asked"}}
      responses:
        "200":
          description: One line of JSON for each identifier; the schema is that of a line
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/x-ndjson: {schema: {$ref: "#/components/schemas/ResolveLine"}}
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
      summary: Up to 10,000 records at once, as one JSON array
      description: The same as `/v1/resolve`, for clients that cannot read NDJSON.
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
        - $ref: "#/components/parameters/hint"
      requestBody:
        required: true
        description: At most 1 MiB
        content:
          application/json:
            schema: {type: array, maxItems: 10000, items: {$ref: "#/components/schemas/Asked"}}
      responses:
        "200":
          description: One element for each identifier, in the order of the request
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/json:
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
  /v1/operations:
    post:
      tags: [writing]
      operationId: submitOperation
      parameters:
        - $ref: "#/components/parameters/sealed"
      summary: Submit one signed operation
      description: |
        Idempotent: an operation that was accepted before is answered with its first result and 200. After
        503 the outcome may be unknown; sending the same bytes again is safe. What is refused is refused in
        this order: 413, 400 form, 421, 404, 410, 409 prev, 400 seq, 403 signer, 403 signature, 400 iat, 429.
      requestBody:
        required: true
        description: "An SD-JWT (RFC 9901), `<JWS>~<disclosure>~…~`, at most 32 KiB"
        content:
          application/sd-jwt: {schema: {type: string, format: binary, if: {}, then: {$ref: "#/components/schemas/SignedOperation"}}}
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
      summary: Submit up to 10,000 signed operations
      description: |
        One JSON string of an operation a line. Lines for one identifier are applied in the order of the file,
        and one that fails makes those that follow fail with conflict; lines for different identifiers are
        applied in parallel. The results come in the order of the file, once all of it was read.
        Of a batch that is refused as a whole the lines before may have been applied; sending them again is safe.
      requestBody:
        required: true
        description: At most 64 MiB, a line at most 33 KiB; the schema is that of a line
        content:
          application/x-ndjson: {schema: {type: string, format: binary, if: {}, then: {$ref: "#/components/schemas/SignedOperation"}}}
      responses:
        "200":
          description: One line of JSON for each operation; the schema is that of a line
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/WrittenIndex"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/x-ndjson: {schema: {$ref: "#/components/schemas/BatchLine"}}
        "400": {$ref: "#/components/responses/Invalid"}
        "408": {$ref: "#/components/responses/TooSlow"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/events:
    get:
      tags: [reading]
      operationId: followEvents
      summary: Every change, in the order of the journal, and what comes
      description: |
        A passport appears by its subject key, the SHA-256 of its identifier; whoever knows an identifier can
        compute it. An organisation and a policy appear in full. Positions rise, but not always by one: seals of
        the log have positions, too, and appear only with `seals=true`. An empty line (NDJSON) or a comment (server-sent events)
        is a heartbeat, at most 15 s after the last write. The id of a server-sent event is its cursor, so
        that a reader that connects again resumes, on any node.

        A registry that is restored from a backup, or recovered by a node that lacks entries, has other entries at
        the positions that it lost. Cursors tell the two histories apart: one that lies after the parting is
        refused with 409. `detail` says from which position on a reader has to forget what it read, and `after` is
        the cursor with which to go on. A stream that is open when the histories part ends, unless the journal
        still holds all that it told and the seals after that. A stream ends, too, after at most 60 min, and when the node can no longer answer
        at the consistency asked for, as it is cut off from its leader or stopped: another node goes on with it. One
        with `consistency=stale` ends only with the node.

        An EventSource of a browser gives up for ever on any status but 200. So whoever accepts `text/event-stream`
        gets, in the place of 429 and 503, a stream that ends at once: `retry` says when to come again, a comment why.
      parameters:
        - name: after
          in: query
          description: "The cursor of the last event that was read. Default: start"
          schema: {$ref: "#/components/schemas/Cursor"}
        - name: Last-Event-ID
          in: header
          description: As after, and stronger than it
          schema: {$ref: "#/components/schemas/Cursor"}
        - name: limit
          in: query
          description: End after so many events
          schema: {type: integer, minimum: 1, maximum: 2147483647}
        - name: follow
          in: query
          description: "false: end at the end of the journal"
          schema: {type: boolean, default: true}
        - name: seals
          in: query
          description: "true: the seals of the log appear, too"
          schema: {type: boolean, default: false}
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
      responses:
        "200":
          description: |
            One event a line, or server-sent events if `Accept` prefers them. The schema is that of a line, and of the data
            of a server-sent event
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
            X-Accel-Buffering: {$ref: "#/components/headers/Buffering"}
          content:
            application/x-ndjson: {schema: {$ref: "#/components/schemas/Event"}}
            text/event-stream: {schema: {$ref: "#/components/schemas/Event"}}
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
      summary: A page of changes, in the order of the journal
      description: |
        The events of `/v1/events`, for clients that cannot read a stream. It does not wait for new events. After the last
        page, ask again later with the `cursor` of the last event that you have read.
      parameters:
        - name: after
          in: query
          description: "The cursor of the last event that was read. Default: start"
          schema: {$ref: "#/components/schemas/Cursor"}
        - $ref: "#/components/parameters/limit"
        - name: seals
          in: query
          description: "true: the seals of the log appear, too"
          schema: {type: boolean, default: false}
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
      responses:
        "200":
          description: A page of events
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/EventPage"}}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "409": {$ref: "#/components/responses/CursorLost"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/organisations:
    get:
      tags: [reading]
      operationId: listOrganisations
      summary: Organisations by role, name, domain, LEI, status
      description: |
        All that is given must agree. A page can be short or empty although more follow, so read on until there is no `next`.
        The list omits the organisations under `withheld` at `/.well-known/dcann-registry`.
      parameters:
        - {name: role, in: query, schema: {$ref: "#/components/schemas/Role"}}
        - name: name
          in: query
          description: The beginning of a name, whatever its case and accents; at most 200 bytes
          schema: {type: string, minLength: 1, maxLength: 200}
        - {name: domain, in: query, schema: {type: string, minLength: 1}}
        - {name: lei, in: query, schema: {type: string, minLength: 1}}
        - {name: status, in: query, schema: {$ref: "#/components/schemas/OrganisationStatus"}}
        - name: after
          in: query
          description: "`next` of the page before, with the same query"
          schema: {$ref: "#/components/schemas/PageEnd"}
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/minIndex"
      responses:
        "200":
          description: A page of organisations
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
            Vary: {$ref: "#/components/headers/Vary"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/OrganisationPage"}}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "409": {$ref: "#/components/responses/IndexLost"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/statuses:
    post:
      tags: [writing]
      operationId: submitStatus
      parameters:
        - $ref: "#/components/parameters/sealed"
      summary: The registry's word on an organisation
      requestBody:
        required: true
        description: A compact JWS of type dcann-status+jwt by an accreditation key, at most 8 KiB
        content:
          application/jwt: {schema: {type: string, format: binary, if: {}, then: {$ref: "#/components/schemas/SignedStatus"}}}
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
      parameters:
        - $ref: "#/components/parameters/sealed"
      summary: An organisation's update together with the status that accredits it
      description: |
        Both take effect at once, or neither does, so no lookup and no proof shows the organisation as pending. Each is checked
        as on its own path, and the answer is that for the status. The events show the update, `pending` and `active`.
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: "#/components/schemas/Approval"}}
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
  /v1/acceptances:
    post:
      tags: [writing]
      operationId: submitAcceptance
      parameters:
        - $ref: "#/components/parameters/sealed"
      summary: A provider's word on a strand placed with it
      description: |
        After a 404, a provider of another country sends JSON, with the bundle of its own record. The registry then takes its
        statements without a bundle for some minutes. A revoked provider can only withdraw (403). A 429 with `head` means
        that this strand has had too many statements in 24 hours; other strands are not affected.
      requestBody:
        required: true
        description: A compact JWS of type dcann-acceptance+jwt by a sign key of the provider, at most 8 KiB
        content:
          application/jwt: {schema: {type: string, format: binary, if: {}, then: {$ref: "#/components/schemas/SignedAcceptance"}}}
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
  /v1/arrivals:
    post:
      tags: [writing]
      operationId: submitArrival
      parameters:
        - $ref: "#/components/parameters/sealed"
      summary: Bring a passport that another country has closed
      description: |
        The statement is of type dcann-arrival+jwt, and the bundle is the donor's. 409: the donor has not closed the
        passport, or it has arrived before. After 503, a part of a long history may be staged: send it again.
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
      parameters:
        - $ref: "#/components/parameters/sealed"
      summary: Show the donor that a passport has arrived, so that it purges its copy 30 days later
      description: |
        The statement is the arrival. The bundle is the recipient's, of the passport or of its subject.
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
  /:
    get:
      tags: [node]
      operationId: getIndex
      x-dcann-resolver: also
      summary: The server's home page
      description: |
        Shows the server's health, and a node's country, role and log or a resolver's countries. The status is 200 even if the
        server is not ready. It links to the explorer at `/explorer/`, and to a browsable form of this file at `/docs/`.
      responses:
        "200":
          description: A page for people
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            text/html: {schema: {type: string}}
        "304": {$ref: "#/components/responses/FileNotModified"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
  /.well-known/dcann-registry:
    get:
      tags: [node]
      operationId: getRegistry
      summary: Who this is
      responses:
        "200":
          description: Country, keys, policy, limits, version
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Dcann-Index: {$ref: "#/components/headers/Index"}
            Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
            Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Registry"}}
        "304": {$ref: "#/components/responses/NoNews"}
        "400": {$ref: "#/components/responses/Invalid"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /openapi.yaml:
    get:
      tags: [node]
      operationId: getOpenAPI
      x-dcann-resolver: also
      summary: This file
      responses:
        "200":
          description: OpenAPI 3.1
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
      summary: What the terms of this registry in a DID document mean
      responses:
        "200":
          description: A page for people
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
      summary: The JSON-LD context of these terms
      description: Every DID document with a context contains it, so nobody needs this file to read one.
      responses:
        "200":
          description: The context
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            application/ld+json:
              schema:
                type: object
                required: ["@context"]
                properties: {"@context": {type: object}}
        "304": {$ref: "#/components/responses/FileNotModified"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "429": {$ref: "#/components/responses/Quota"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
  /livez:
    get:
      tags: [node]
      operationId: live
      x-dcann-resolver: also
      summary: Whether the process serves requests
      responses:
        "200":
          description: It does
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            text/plain: {schema: {type: string}}
        "304": {$ref: "#/components/responses/NoNews"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
  /readyz:
    get:
      tags: [node]
      operationId: ready
      x-dcann-resolver: also
      summary: Whether this node may be sent requests
      description: |
        It may when it answers bounded reads, so once it has caught up, and has a policy in force. Otherwise the
        problem's detail says what it lacks. A node whose clock may be wrong is not ready. An unhealthy node whose reads are good stays
        ready, such as one with a nearly full disk.

        A server that was asked to stop is not ready, although it serves on for its `shutdown-delay`.
      parameters:
        - {name: format, in: query, description: "`json` selects the JSON form, also for status 503", schema: {type: string}}
      responses:
        "200":
          description: It may. The text names each fault, and warns if registry time is ahead, or if the log is not published or not witnessed
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
          content:
            text/plain: {schema: {type: string, pattern: "^ok"}}
            application/json: {schema: {$ref: "#/components/schemas/Readiness"}}
        "304": {$ref: "#/components/responses/NoNews"}
        "412": {$ref: "#/components/responses/ConditionFailed"}
        "431": {$ref: "#/components/responses/HeadersTooLarge"}
        "503":
          description: It may not
          headers:
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            Retry-After: {$ref: "#/components/headers/RetryAfter"}
          content:
            application/problem+json:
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
  /metrics:
    get:
      tags: [node]
      operationId: metrics
      x-dcann-resolver: also
      summary: Metrics in the format of Prometheus
      responses:
        "200":
          description: Metrics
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
components:
  parameters:
    log:
      name: log
      in: path
      required: true
      description: The log's origin without its host, such as `fr`, or `fr/1795000000000` after a restore. An ended log is 404
      schema: {type: string, pattern: "^[a-z]{2}(/[0-9]+)?$"}
    sealed:
      name: sealed
      in: query
      description: |
        true waits until a published checkpoint covers the write or, for a bundle, all that this node shows. That
        takes up to a second. After 10 s the answer is 503, although a write stays accepted
      schema: {type: boolean, default: false}
    did:
      name: did
      in: path
      required: true
      schema: {$ref: "#/components/schemas/DID"}
    didURL:
      name: did
      in: path
      required: true
      description: A DID, or a percent-encoded DID URL
      schema:
        type: string
        maxLength: 2048
        pattern: "^did:dcann:[a-z]{2}:bciq[a-p][a-z2-7]{50}[aiqy]([/?#].*)?$"
    accept:
      name: accept
      in: query
      description: As the header Accept, and stronger than it
      schema: {type: string, minLength: 1}
    versionId:
      name: versionId
      in: query
      description: The name of an operation; not with versionTime. The services are of today
      schema: {$ref: "#/components/schemas/OpID"}
    versionTime:
      name: versionTime
      in: query
      description: |
        The version of the record that was in force at the end of that second; UTC with Z and no fractions. The
        services are of today
      schema: {$ref: "#/components/schemas/Second"}
    hint:
      name: hint
      in: query
      description: >-
        The country in which you believe a passport to live. A resolver asks there first if a country on the passport's way
        has left the federation. A node ignores it
      schema: {type: string, pattern: "^[a-z]{2}$"}
    noCache:
      name: noCache
      in: query
      description: "true: rendered anew, and linearizable unless another consistency is named"
      schema: {type: boolean}
    expandRelativeUrls:
      name: expandRelativeUrls
      in: query
      description: All ids are absolute either way
      schema: {type: boolean}
    service:
      name: service
      x-go-name: ServiceID # a schema has the name Service
      in: query
      description: |
        The id of a service: absolute, or its fragment with or without #. The fragment is a strand's id, or endpoint.<n>
        of a provider
      schema: {type: string, minLength: 1}
    relativeRef:
      name: relativeRef
      in: query
      description: A relative reference of RFC 3986, without scheme or host; only with service
      allowEmptyValue: true
      schema: {type: string}
    consistency:
      name: consistency
      in: query
      description: |
        bounded: this node heard from the leader at most 5 s ago, else 503. linearizable: shows all that was
        acknowledged before the request. stale: whatever this node has.
      schema: {type: string, enum: [bounded, linearizable, stale], default: bounded}
    knownSize:
      name: Dcann-Known-Size
      in: header
      description: |
        The size of the largest checkpoint that the asker has verified, in decimal. A node then sends Dcann-Growth.
        It is only a hint, so any other text is ignored
      schema: {type: string}
    minIndex:
      name: min_index
      in: query
      description: |
        Wait until this node has applied that Dcann-Index, at most 10 s, else 503. 409 if the registry was restored or
        recovered since, and what was written by that index is lost
      schema: {$ref: "#/components/schemas/Index"}
    limit:
      name: limit
      in: query
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    ifNoneMatch:
      name: If-None-Match
      in: header
      description: "ETags of answers that the client has. If one of them is still true: 304, or 412 for POST"
      schema: {type: string}
  headers:
    Growth:
      description: |
        The consistency proof (RFC 6962) from Dcann-Known-Size to the bundle's checkpoint, if that is larger. It has the old
        size, the new size, the old root, the new root and the proof's hashes, with spaces between them. Hashes are in base64.
      schema: {type: string}
    Sealed:
      description: The size of the published log. Entries at lower positions can be proved. Absent if there is none
      schema: {type: integer, minimum: 1}
    Index:
      description: |
        The Raft index that this node had applied. Given as min_index to any node, its answer is at least as new. Its
        incarnation is also that of the positions and indexes in the body.
      x-dcann-node: always
      schema: {$ref: "#/components/schemas/Index"}
    WrittenIndex:
      description: |
        The Raft index from which on every node shows what was written, all of it if several. Given as
        min_index to any node, a client reads its own writes.
      required: true
      schema: {$ref: "#/components/schemas/Index"}
    Staleness:
      description: |
        Whole seconds, rounded up: everything acknowledged so long before the answer was looked up is certain to
        be in it; a streamed answer shows what came since as well. 0 if the read was linearizable, or if the
        registry is one node. unknown on a stale read of a node that never heard from a leader.
        At a resolver it is the age of the proof.
      x-dcann-node: always
      schema: {type: string, pattern: "^([0-9]+|unknown)$"}
    Stale:
      description: A country cannot be reached, so this is an earlier answer. Dcann-Staleness has its age
      x-dcann-resolver: only
      schema: {type: string, const: "true"}
    Incomplete:
      description: A strand is withheld, because there is no proof from the country of its provider. A node says so only in DID Resolution
      schema: {$ref: "#/components/schemas/Incomplete"}
    ETag:
      description: >-
        A hash of the answer, the same on every node. That of a resolver is weak: it stays the same when only the time and
        the size in its proof have changed
      required: true
      schema: {type: string, pattern: "^(W/)?\"[0-9a-f]{32}\"$"}
    CacheControl:
      description: What has an ETag may be kept and asked for again; all else is not to be kept
      required: true
      schema: {type: string, enum: ["no-store", "public, no-cache"]}
    Vary:
      description: The answer depends on these headers of the request
      schema: {type: string, enum: [Accept, Accept-Encoding, "Accept, Accept-Encoding"]}
    Buffering:
      description: Keeps proxies from holding back a stream
      schema: {type: string, const: "no"}
    RetryAfter:
      description: Seconds
      required: true
      schema: {type: integer, minimum: 1}
    Location:
      description: A URL below the service's endpoint
      required: true
      schema: {type: string, pattern: "^(https://|http://localhost:)"}
  responses:
    Proved:
      description: A page of a bundle, at most 1 MiB
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Dcann-Growth: {$ref: "#/components/headers/Growth"}
        Dcann-Index: {$ref: "#/components/headers/Index"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
        Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
        Vary: {$ref: "#/components/headers/Vary"}
      content:
        application/json: {schema: {$ref: "#/components/schemas/Bundle"}}
    CountUnknown:
      description: "`from` or `policy_from` is no count that the published log had, or `min_index` was lost. At a resolver also: the passport is moving"
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {enum: ["https://dcann.org/problems/conflict", "https://dcann.org/problems/moved"]}
              status: {const: 409}
    Resolved:
      description: The document, or what the DID URL names in it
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
        application/did-resolution: {schema: {$ref: "#/components/schemas/Resolution"}}
        application/did: {schema: {$ref: "#/components/schemas/DocumentOrPart"}}
        application/did+json: {schema: {$ref: "#/components/schemas/DocumentOrPart"}}
        application/did+ld+json: {schema: {$ref: "#/components/schemas/DocumentOrPart"}}
        application/did-url-dereferencing: {schema: {$ref: "#/components/schemas/Dereferencing"}}
        application/json:
          schema: {oneOf: [{$ref: "#/components/schemas/Resolution"}, {$ref: "#/components/schemas/Dereferencing"}]}
    Located:
      description: The place in the vault that the DID URL names; no body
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
      description: The client has it
      headers:
        ETag: {$ref: "#/components/headers/ETag"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Dcann-Index: {$ref: "#/components/headers/Index"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
        Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
        Dcann-Stale: {$ref: "#/components/headers/Stale"}
        Dcann-Incomplete: {$ref: "#/components/headers/Incomplete"}
    FileNotModified:
      description: The client has it
      headers:
        ETag: {$ref: "#/components/headers/ETag"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Vary: {$ref: "#/components/headers/Vary"}
    ResolutionNotModified:
      description: The client has it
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
      description: Deactivated or erased. The document is null and the metadata say deactivated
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
        application/did-resolution: {schema: {$ref: "#/components/schemas/DeactivatedResolution"}}
        application/did-url-dereferencing: {schema: {$ref: "#/components/schemas/DeactivatedDereferencing"}}
    Accepted:
      description: Accepted
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Dcann-Index: {$ref: "#/components/headers/WrittenIndex"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
      content:
        application/json: {schema: {$ref: "#/components/schemas/Submitted"}}
    KnownBefore:
      description: Known before; the first result
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Dcann-Index: {$ref: "#/components/headers/WrittenIndex"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
      content:
        application/json: {schema: {$ref: "#/components/schemas/Submitted"}}
    NoNews:
      description: "`If-None-Match` is `*`, and there is an answer"
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
    ConditionFailed:
      description: "`If-Match` or `If-None-Match` is not met"
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "about:blank"}
              status: {const: 412}
    HeadersTooLarge:
      description: The headers have more than 16 KiB. HTTP/2 may close the connection instead
      content:
        text/plain: {schema: {type: string}}
        text/html: {schema: {type: string}}
    ResolutionNotFound:
      description: NOT_FOUND
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Dcann-Index: {$ref: "#/components/headers/Index"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
        Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
        Dcann-Stale: {$ref: "#/components/headers/Stale"}
        Dcann-Incomplete: {$ref: "#/components/headers/Incomplete"}
      content:
        application/did-resolution: {schema: {$ref: "#/components/schemas/FailedResolution"}}
        application/did-url-dereferencing: {schema: {$ref: "#/components/schemas/FailedDereferencing"}}
    NotAcceptable:
      description: REPRESENTATION_NOT_SUPPORTED
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/did-resolution: {schema: {$ref: "#/components/schemas/FailedResolution"}}
        application/did-url-dereferencing: {schema: {$ref: "#/components/schemas/FailedDereferencing"}}
    NotSupported:
      description: "METHOD_NOT_SUPPORTED, FEATURE_NOT_SUPPORTED"
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/did-resolution: {schema: {$ref: "#/components/schemas/FailedResolution"}}
        application/did-url-dereferencing: {schema: {$ref: "#/components/schemas/FailedDereferencing"}}
    ResolutionInvalid:
      description: "INVALID_DID, INVALID_DID_URL, INVALID_OPTIONS; or a body that ends too early"
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/did-resolution: {schema: {$ref: "#/components/schemas/FailedResolution"}}
        application/did-url-dereferencing: {schema: {$ref: "#/components/schemas/FailedDereferencing"}}
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/invalid"}
              status: {const: 400}
    ResolutionFailed:
      description: INTERNAL_ERROR, a defect of ours
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/did-resolution: {schema: {$ref: "#/components/schemas/FailedResolution"}}
        application/did-url-dereferencing: {schema: {$ref: "#/components/schemas/FailedDereferencing"}}
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/internal"}
              status: {const: 500}
    Invalid:
      description: Not of the required form
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/invalid"}
              status: {const: 400}
    Forbidden:
      description: "forbidden: not entitled; bad-signature: the signature is invalid"
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {enum: ["https://dcann.org/problems/forbidden", "https://dcann.org/problems/bad-signature"]}
              status: {const: 403}
    NotFound:
      description: There is no such thing here
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/not-found"}
              status: {const: 404}
    NoRecord:
      description: There is no such record
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Dcann-Index: {$ref: "#/components/headers/Index"}
        Dcann-Sealed: {$ref: "#/components/headers/Sealed"}
        Dcann-Staleness: {$ref: "#/components/headers/Staleness"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/not-found"}
              status: {const: 404}
    TooSlow:
      description: The body came too slowly; sending it again is safe
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "about:blank"}
              status: {const: 408}
    Conflict:
      description: "`prev` is not the head, which `head` names; or the statement in force is newer, or final"
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/conflict"}
              status: {const: 409}
    IndexLost:
      description: |
        `min_index` is of a history that was ended by a restore or a recovery. The member minIndex is the
        value with which to ask again
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/conflict"}
              status: {const: 409}
              minIndex: {}
            required: [minIndex]
    LostOrMoved:
      description: |
        conflict: `min_index` is of a history that has ended; ask again with minIndex. moved: the passport has
        left for `country`, and has not arrived
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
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
      description: The root zone has suspended the country, or it has left
      x-dcann-resolver: only
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Retry-After: {schema: {type: integer, minimum: 1}}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/suspended"}
              status: {const: 403}
    Unverifiable:
      description: The country has answered, and its proof is wrong, or lacks a change that a restore has `lost`
      x-dcann-resolver: only
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Retry-After: {schema: {type: integer, minimum: 1}}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/unverifiable"}
              status: {const: 502}
    CursorLost:
      description: |
        `after` or `min_index` is of a history that was ended by a restore or a recovery. The member of that
        name, after or minIndex, is the value with which to go on. The same is answered to a cursor that the
        registry never told, so check one that was typed before you forget what you read
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/conflict"}
              status: {const: 409}
    Gone:
      description: Deactivated or erased
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/gone"}
              status: {const: 410}
    TooLarge:
      description: Over a limit of this file
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/too-large"}
              status: {const: 413}
    UnsupportedMediaType:
      description: The body is of another media type, or encoded
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Accept: {description: The media types that are expected, schema: {type: string}}
        Accept-Encoding: {description: The content coding that is expected, schema: {type: string}}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "about:blank"}
              status: {const: 415}
    Misdirected:
      description: Another country answers for this identifier
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/misdirected"}
              status: {const: 421}
              country: {}
            required: [country]
    Quota:
      description: Too many requests, operations or creations
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/quota"}
              status: {const: 429}
              retryAfter: {}
            required: [retryAfter]
    Internal:
      description: A defect of ours
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
            properties:
              type: {const: "https://dcann.org/problems/internal"}
              status: {const: 500}
              instance: {}
            required: [instance]
    Unavailable:
      description: Cannot be answered now; retrying is safe
      headers:
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/problem+json:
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
      required: [ready]
      properties:
        ready: {type: boolean}
        problem: {type: string, description: Why the server is not ready}
        warnings: {type: array, items: {type: string}}
        role: {type: string, description: "`leader`, `follower`, `candidate`, `replica` or `resolver`"}
        version: {type: string}
        lagSeconds: {type: number, description: How far a node's data may be behind the leader's. Absent until it has caught up once}
    Country:
      type: string
      description: ISO 3166-1 alpha-2 in lower case
      pattern: "^[a-z]{2}$"
    DID:
      type: string
      description: "`did:dcann:`, the country of birth, and the name of the create operation"
      pattern: "^did:dcann:[a-z]{2}:bciq[a-p][a-z2-7]{50}[aiqy]$"
    OpID:
      type: string
      description: The name of a signed object, which is `b` and base32 of the multihash (SHA-256) of what is signed
      pattern: "^bciq[a-p][a-z2-7]{50}[aiqy]$"
    Digest:
      type: string
      description: Base64url of a SHA-256
      pattern: "^[A-Za-z0-9_-]{42}[AEIMQUYcgkosw048]$"
    Time:
      type: string
      format: date-time
      pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
    Second:
      type: string
      format: date-time
      pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-5][0-9]Z$"
    UnixTime:
      type: integer
      format: int64
      description: Seconds since 1970
      minimum: 1
    Multikey:
      type: string
      description: A public key, Ed25519 (`z6Mk…`) or P-256 (`zDn…`)
      pattern: "^z(6Mk[1-9A-HJ-NP-Za-km-z]{44}|Dn[1-9A-HJ-NP-Za-km-z]{46})$"
    Cursor:
      type: string
      description: |
        A place in the registry's history: <incarnation>.<number> as the registry told it. A number alone means the
        incarnation that is present when the registry reads it; start is the beginning.
      pattern: "^(([1-9][0-9]{0,17}\\.|0*)(0|[1-9][0-9]{0,17})|start)$"
    Index:
      type: string
      description: A Cursor that is an index of the Raft log, so never start
      pattern: "^([1-9][0-9]{0,17}\\.|0*)(0|[1-9][0-9]{0,17})$"
    Count:
      type: integer
      format: int64
      minimum: 0
      maximum: 9223372036854775807
    Name:
      type: string
      description: The id of a key or a strand, which is a fragment of the DID
      pattern: "^[a-z][a-z0-9-]{0,31}$"
    Class:
      type: string
      description: A class of personal data of the Data Privacy Vocabulary
      pattern: "^https://w3id\\.org/dpv/pd#[A-Za-z0-9-]+$"
    Role: {type: string, enum: [provider, recipient, attestor]}
    OrganisationStatus: {type: string, enum: [pending, active, suspended, revoked]}
    Endpoints:
      description: A URL, or several
      anyOf:
        - {type: string, pattern: "^(https://|http://localhost:).*/$"}
        - {type: array, minItems: 2, items: {type: string, pattern: "^(https://|http://localhost:).*/$"}}
    Problem:
      type: object
      description: |
        A problem document (RFC 9457). The statuses of the kinds are: invalid 400, unauthorised 401, forbidden 403,
        bad-signature 403, not-found 404, conflict 409, gone 410, too-large 413, misdirected 421, quota 429,
        internal 500, unverifiable 502, unavailable 503. Only at a resolver: suspended 403, moved 409, stale 503
      required: [type, title, status]
      properties:
        type:
          type: string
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
        title: {type: string, minLength: 1}
        status: {type: integer, minimum: 400, maximum: 599}
        detail: {type: string, minLength: 1, description: "What was wrong, where, and what was expected"}
        instance: {type: string, pattern: "^urn:request:", description: The request in the node's log}
        head: {$ref: "#/components/schemas/OpID"}
        country: {$ref: "#/components/schemas/Country", description: "The country to ask. With 503 from a resolver: the one that has failed"}
        endpoints: {type: array, items: {type: string}, description: "With 421: the nodes of that country, from the root zone"}
        retryAfter: {type: integer, format: int64, minimum: 1, description: Seconds}
        after: {$ref: "#/components/schemas/Cursor"}
        minIndex: {$ref: "#/components/schemas/Index"}
        lost: {type: boolean, description: "With 502 from a resolver: the proof is good, but a restore has lost a change that was proved before"}
        didDocument: {type: "null", description: Only in an error from DID Resolution.}
        didResolutionMetadata: {$ref: "#/components/schemas/ErrorMetadata", description: Only in an error from DID Resolution.}
        didDocumentMetadata: {$ref: "#/components/schemas/NoMetadata", description: Only in an error from DID Resolution.}
        contentStream: {type: "null", description: Only in an error from dereferencing a DID URL.}
        dereferencingMetadata: {$ref: "#/components/schemas/ErrorMetadata", description: Only in an error from dereferencing a DID URL.}
        contentMetadata: {$ref: "#/components/schemas/NoMetadata", description: Only in an error from dereferencing a DID URL.}
    Record:
      type: object
      required: [id, kind, status]
      properties:
        id: {$ref: "#/components/schemas/DID"}
        kind: {type: string, enum: [passport, organisation]}
        status: {type: string, enum: [active, deactivated, erased, moved]}
        to: {$ref: "#/components/schemas/Country", description: "Where a passport has moved, or is about to move"}
        head: {$ref: "#/components/schemas/OpID", description: "The newest operation: prev of the next"}
        seq: {$ref: "#/components/schemas/Count", description: Of the head}
        created: {$ref: "#/components/schemas/Time"}
        updated: {$ref: "#/components/schemas/Time"}
        finalAt: {$ref: "#/components/schemas/Time", description: Until then a stronger key can still undo}
        position: {$ref: "#/components/schemas/Count", description: "In the journal, of the record's last change"}
        record: {$ref: "#/components/schemas/ShownRecord"}
        strands:
          type: array
          description: The public ones of a passport
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/ShownStrand"}
        organisation: {$ref: "#/components/schemas/Standing"}
        accreditedUses: {$ref: "#/components/schemas/AccreditedUses"}
        lastEndpoints:
          type: array
          description: The last endpoints of a deactivated organisation. Only a resolver sends them
          items: {$ref: "#/components/schemas/ProviderEndpoint"}
        proof: {$ref: "#/components/schemas/Proof"}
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
      description: What the answer rests on
      x-dcann-resolver: only
      required: [origin, size, asOf, quorum]
      properties:
        origin: {type: string, description: Of the log}
        size: {$ref: "#/components/schemas/Count"}
        asOf: {$ref: "#/components/schemas/Time", description: The record and its providers may have changed since}
        quorum: {type: string, description: "The witness or group that has cosigned, or none"}
        stale: {type: boolean, const: true, description: "A country cannot be reached, so this is an earlier answer"}
        restarted: {type: string, description: An earlier log of the registry. It was restored since}
        zoneStale: {type: boolean, const: true, description: The root zone was not confirmed for over a day}
    Attached:
      type: object
      description: A statement with a bundle of another country, at most 5 minutes old. At most 8 MiB together
      additionalProperties: false
      required: [statement, bundle]
      properties:
        statement: {type: string, maxLength: 8192, description: A compact JWS}
        bundle: {type: array, description: Its pages, minItems: 1, items: {$ref: "#/components/schemas/Bundle"}}
    Approval:
      type: object
      additionalProperties: false
      required: [operation, status]
      properties:
        operation: {type: string, maxLength: 32768, description: "An update of an organisation, as for /v1/operations"}
        status: {type: string, maxLength: 8192, description: "A status `active` whose `head` is that update, as for /v1/statuses"}
    ShownRecord:
      type: object
      description: What the newest operation says, whole and as signed. It is a PassportRecord or an OrganisationRecord
      required: [kind, rotation, keys]
      properties:
        kind: {type: string, enum: [passport, organisation]}
        rotation: {$ref: "#/components/schemas/Rotation"}
        keys:
          type: array
          items:
            type: object
            required: [id, key, use]
            properties:
              id: {$ref: "#/components/schemas/Name"}
              key: {$ref: "#/components/schemas/Multikey"}
              use: {type: array, items: {type: string}}
              retired: {$ref: "#/components/schemas/Retired"}
        strands: {type: array, items: {$ref: "#/components/schemas/StrandDigest"}}
        name: {type: string}
        lei: {type: string}
        jurisdiction: {$ref: "#/components/schemas/Country"}
        roles: {type: array, items: {$ref: "#/components/schemas/Role"}}
        domain: {type: string}
        endpoints: {type: array, items: {$ref: "#/components/schemas/ProviderEndpoint"}}
        uses: {type: array, items: {$ref: "#/components/schemas/Use"}}
      if: {}
      then: {$ref: "#/components/schemas/SignedRecord"}
    SignedRecord:
      description: The record in an operation. A registry refuses an operation with a member that it does not know
      anyOf:
        - $ref: "#/components/schemas/PassportRecord"
        - $ref: "#/components/schemas/OrganisationRecord"
    Rotation:
      type: array
      description: The keys that sign operations, strongest first. No key appears twice in a record
      minItems: 1
      maxItems: 5
      uniqueItems: true
      items: {$ref: "#/components/schemas/Multikey"}
    PassportRecord:
      type: object
      required: [kind, rotation, keys, strands]
      properties:
        kind: {type: string, const: passport}
        rotation: {$ref: "#/components/schemas/Rotation"}
        keys:
          type: array
          maxItems: 16
          items:
            type: object
            required: [id, key, use]
            properties:
              id: {$ref: "#/components/schemas/Name"}
              key: {$ref: "#/components/schemas/Multikey"}
              use: {type: array, minItems: 1, uniqueItems: true, items: {type: string, enum: [grant, auth]}}
              retired: {$ref: "#/components/schemas/Retired"}
        strands:
          type: array
          description: Digests of disclosures, and decoys, strictly ascending
          maxItems: 64
          uniqueItems: true
          items: {$ref: "#/components/schemas/StrandDigest"}
    StrandDigest:
      type: object
      required: ["..."]
      properties:
        "...": {$ref: "#/components/schemas/Digest", x-go-name: Digest}
    Retired:
      type: integer
      format: int64
      description: Seconds since 1970. What the key signed later does not stand
      minimum: 0
    OrganisationRecord:
      type: object
      required: [kind, rotation, keys, name, jurisdiction, roles]
      properties:
        kind: {type: string, const: organisation}
        rotation: {$ref: "#/components/schemas/Rotation"}
        keys:
          type: array
          maxItems: 16
          items:
            type: object
            required: [id, key, use]
            properties:
              id: {$ref: "#/components/schemas/Name"}
              key: {$ref: "#/components/schemas/Multikey"}
              use: {type: array, minItems: 1, maxItems: 1, items: {type: string, const: sign}}
              retired: {$ref: "#/components/schemas/Retired"}
        name: {type: string, minLength: 1, maxLength: 200, description: At most 200 bytes}
        lei: {type: string, description: ISO 17442, pattern: "^[0-9A-Z]{18}[0-9]{2}$"}
        jurisdiction: {$ref: "#/components/schemas/Country"}
        roles:
          type: array
          minItems: 1
          uniqueItems: true
          items: {$ref: "#/components/schemas/Role"}
        domain:
          type: string
          description: A host name; localhost:PORT only in a test country
          maxLength: 253
          pattern: "^(([a-z0-9-]{1,63}\\.)+[a-z][a-z0-9-]{0,62}|localhost:[1-9][0-9]{0,4})$"
        endpoints:
          type: array
          description: At least one of a provider, none of others
          maxItems: 8
          uniqueItems: true
          items: {$ref: "#/components/schemas/ProviderEndpoint"}
        uses:
          type: array
          description: What a recipient says it wants data for
          maxItems: 32
          items: {$ref: "#/components/schemas/Use"}
    ProviderEndpoint:
      type: object
      required: [protocol, url]
      properties:
        protocol: {type: string, description: An absolute URI, pattern: "^[a-z][a-z0-9+.-]{0,63}:[!-~]{1,255}$"}
        url:
          type: string
          description: "Without userinfo, query or fragment; http://localhost:PORT/ only in a test country"
          maxLength: 512
          pattern: "^(https://|http://localhost:)[^?#@]+/$"
    Use:
      type: object
      required: [purpose, class]
      properties:
        purpose:
          type: array
          minItems: 1
          maxItems: 16
          uniqueItems: true
          items: {type: string, pattern: "^https://w3id\\.org/dpv#[A-Za-z0-9-]+$"}
        class:
          type: array
          minItems: 1
          maxItems: 16
          uniqueItems: true
          items: {$ref: "#/components/schemas/Class"}
        max:
          type: object
          description: The most that a grant under this use may allow
          minProperties: 1
          properties:
            life: {$ref: "#/components/schemas/Days"}
            frequency: {type: string, description: "1 to 1000 accesses in so many days", pattern: "^[1-9][0-9]{0,3}/P[1-9][0-9]{0,4}D$"}
            retention: {$ref: "#/components/schemas/Days"}
    Days: {type: string, description: 1 to 36500 days, pattern: "^P[1-9][0-9]{0,4}D$"}
    SignedOperation:
      type: string
      description: |
        An SD-JWT, `<JWS>~<disclosure>~…~`. Decoded it is an array of the header, the payload and the disclosures.
        The payload has at most 8 KiB. `registry/FORMAT.md` of the source says how it is made, byte by byte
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
              alg: {type: string, enum: [Ed25519, ES256]}
              kid: {$ref: "#/components/schemas/Multikey"}
              typ: {type: string, const: dcann-op+sd-jwt}
          - $ref: "#/components/schemas/Operation"
        items: {$ref: "#/components/schemas/Disclosure"}
    Operation:
      description: The payload of an operation
      oneOf:
        - $ref: "#/components/schemas/CreateOperation"
        - $ref: "#/components/schemas/UpdateOperation"
        - $ref: "#/components/schemas/RecoverOperation"
        - $ref: "#/components/schemas/TransferOperation"
        - $ref: "#/components/schemas/ClosingOperation"
    CreateOperation:
      type: object
      additionalProperties: false
      required: [v, act, country, seq, iat, record]
      properties:
        v: {type: integer, const: 1}
        act: {type: string, const: create}
        country: {$ref: "#/components/schemas/Country"}
        seq: {type: integer, const: 0}
        iat: {$ref: "#/components/schemas/UnixTime"}
        record: {$ref: "#/components/schemas/SignedRecord"}
    UpdateOperation:
      type: object
      additionalProperties: false
      required: [v, act, id, prev, seq, iat, record]
      properties:
        v: {type: integer, const: 1}
        act: {type: string, const: update}
        id: {$ref: "#/components/schemas/DID"}
        prev: {$ref: "#/components/schemas/OpID"}
        seq: {type: integer, format: int64, minimum: 1}
        iat: {$ref: "#/components/schemas/UnixTime"}
        record: {$ref: "#/components/schemas/SignedRecord"}
    RecoverOperation:
      type: object
      additionalProperties: false
      required: [v, act, id, prev, seq, iat, undo, record]
      properties:
        v: {type: integer, const: 1}
        act: {type: string, const: recover}
        id: {$ref: "#/components/schemas/DID"}
        prev: {$ref: "#/components/schemas/OpID"}
        seq: {type: integer, format: int64, minimum: 1}
        iat: {$ref: "#/components/schemas/UnixTime"}
        undo: {$ref: "#/components/schemas/OpID"}
        record: {$ref: "#/components/schemas/SignedRecord"}
    TransferOperation:
      type: object
      additionalProperties: false
      required: [v, act, id, prev, seq, iat, to, record]
      properties:
        v: {type: integer, const: 1}
        act: {type: string, const: transfer}
        id: {$ref: "#/components/schemas/DID"}
        prev: {$ref: "#/components/schemas/OpID"}
        seq: {type: integer, format: int64, minimum: 1}
        iat: {$ref: "#/components/schemas/UnixTime"}
        to: {$ref: "#/components/schemas/Country"}
        record: {$ref: "#/components/schemas/SignedRecord"}
    ClosingOperation:
      type: object
      additionalProperties: false
      required: [v, act, id, prev, seq, iat]
      properties:
        v: {type: integer, const: 1}
        act: {type: string, enum: [deactivate, erase]}
        id: {$ref: "#/components/schemas/DID"}
        prev: {$ref: "#/components/schemas/OpID"}
        seq: {type: integer, format: int64, minimum: 1}
        iat: {$ref: "#/components/schemas/UnixTime"}
    Disclosure:
      type: array
      description: A salt of 16 bytes in base64url, and the strand
      minItems: 2
      maxItems: 2
      prefixItems:
        - {type: string, pattern: "^[A-Za-z0-9_-]{21}[AQgw]$"}
        - $ref: "#/components/schemas/Strand"
    Strand:
      type: object
      description: A public strand has at least one class, and none of a special category
      additionalProperties: false
      required: [id, provider, path, visibility]
      properties:
        id: {$ref: "#/components/schemas/Name"}
        provider: {$ref: "#/components/schemas/DID"}
        path: {$ref: "#/components/schemas/StrandPath"}
        visibility: {type: string, enum: [public, granted]}
        class: {$ref: "#/components/schemas/Classes"}
        tags: {$ref: "#/components/schemas/Tags"}
    StrandPath:
      type: string
      description: Below the provider's endpoints. No segment is . or ..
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
      description: A compact JWS. Decoded it is an array of the header and the payload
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
              alg: {type: string, enum: [Ed25519, ES256]}
              kid: {$ref: "#/components/schemas/Multikey"}
              typ: {type: string, const: dcann-status+jwt}
          - $ref: "#/components/schemas/Status"
    SignedPolicy:
      type: string
      description: A compact JWS. Decoded it is an array of the header and the payload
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
              alg: {type: string, enum: [Ed25519, ES256]}
              kid: {$ref: "#/components/schemas/Multikey"}
              typ: {type: string, const: dcann-policy+jwt}
          - $ref: "#/components/schemas/Policy"
    Status:
      type: object
      description: The payload of a status
      additionalProperties: false
      required: [v, sub, head, status, epoch, iat]
      properties:
        v: {type: integer, const: 1}
        sub: {$ref: "#/components/schemas/DID", description: The organisation}
        head: {$ref: "#/components/schemas/OpID", description: The operation whose values were looked at}
        status: {type: string, enum: [active, suspended, revoked]}
        epoch: {type: integer, format: int64, minimum: 1, description: Rises when the legal identity changes}
        reason: {type: string, maxLength: 500, description: At most 500 bytes}
        iat: {$ref: "#/components/schemas/UnixTime"}
    SignedAcceptance:
      type: string
      description: A compact JWS. Decoded it is an array of the header and the payload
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
              alg: {type: string, enum: [Ed25519, ES256]}
              kid: {$ref: "#/components/schemas/Fragment", description: The provider's DID and the id of its key}
              typ: {type: string, const: dcann-acceptance+jwt}
          - $ref: "#/components/schemas/Acceptance"
    Acceptance:
      type: object
      description: The payload of an acceptance
      additionalProperties: false
      required: [v, iss, sub, strand, accepted, iat]
      properties:
        v: {type: integer, const: 1}
        iss: {$ref: "#/components/schemas/DID", description: The provider}
        sub: {$ref: "#/components/schemas/DID", description: The passport}
        strand: {$ref: "#/components/schemas/Digest"}
        accepted: {type: boolean}
        iat: {$ref: "#/components/schemas/UnixTime"}
    ShownStrand:
      type: object
      description: A public strand of a passport, with where its data is or why that is not told
      required: [id, digest, provider, path, visibility, accepted]
      properties:
        id: {$ref: "#/components/schemas/Name"}
        digest: {$ref: "#/components/schemas/Digest"}
        provider: {$ref: "#/components/schemas/DID"}
        path: {$ref: "#/components/schemas/StrandPath"}
        visibility: {type: string, const: public}
        class: {$ref: "#/components/schemas/Classes"}
        tags: {$ref: "#/components/schemas/Tags"}
        accepted: {type: boolean}
        endpoint: {description: "A URL, or an array of several", if: {}, then: {$ref: "#/components/schemas/Endpoints"}}
        endpoints: {type: array, minItems: 1, items: {type: string}, description: "The URLs of endpoint, always as an array. Prefer it"}
        withheld: {$ref: "#/components/schemas/Withheld"}
      if: {}
      then:
        oneOf:
          - {required: [endpoint], properties: {endpoint: {}}}
          - {required: [withheld], properties: {withheld: {}}}
    Withheld:
      type: string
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
      description: A compact JWS. Decoded it is an array of the header and the payload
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
              alg: {type: string, enum: [Ed25519, ES256]}
              kid: {$ref: "#/components/schemas/Multikey", description: A rotation key in force}
              typ: {type: string, const: dcann-ask+jwt}
          - type: object
            additionalProperties: false
            required: [v, iss, aud, iat]
            properties:
              v: {type: integer, const: 1}
              iss: {$ref: "#/components/schemas/DID", description: The identifier in the path}
              aud: {$ref: "#/components/schemas/Country", description: Of this registry}
              iat: {$ref: "#/components/schemas/UnixTime", description: At most 60 s from the node's clock}
    PrivateRecord:
      type: object
      description: As Record, but with granted strands and disclosures, also if it is not active
      required: [id, kind, status, head, seq, created, updated, position, record]
      properties:
        id: {$ref: "#/components/schemas/DID"}
        kind: {type: string, enum: [passport, organisation]}
        status: {type: string, enum: [active, deactivated, moved]}
        to: {$ref: "#/components/schemas/Country"}
        head: {$ref: "#/components/schemas/OpID"}
        seq: {$ref: "#/components/schemas/Count"}
        created: {$ref: "#/components/schemas/Time"}
        updated: {$ref: "#/components/schemas/Time"}
        finalAt: {$ref: "#/components/schemas/Time"}
        position: {$ref: "#/components/schemas/Count"}
        record: {$ref: "#/components/schemas/ShownRecord"}
        earlier: {type: array, maxItems: 512, items: {type: string}, description: Disclosures that a recovery could bring back}
        strands: {type: array, minItems: 1, maxItems: 64, items: {$ref: "#/components/schemas/PrivateStrand"}}
        organisation: {$ref: "#/components/schemas/Standing"}
        accreditedUses: {$ref: "#/components/schemas/AccreditedUses"}
    PrivateStrand:
      type: object
      required: [id, digest, provider, path, visibility, accepted, disclosure]
      properties:
        id: {$ref: "#/components/schemas/Name"}
        digest: {$ref: "#/components/schemas/Digest"}
        provider: {$ref: "#/components/schemas/DID"}
        path: {$ref: "#/components/schemas/StrandPath"}
        visibility: {type: string, enum: [public, granted]}
        class: {$ref: "#/components/schemas/Classes"}
        tags: {$ref: "#/components/schemas/Tags"}
        accepted: {type: boolean}
        endpoint: {description: "A URL, or an array of several", if: {}, then: {$ref: "#/components/schemas/Endpoints"}}
        endpoints: {type: array, minItems: 1, items: {type: string}, description: "The URLs of endpoint, always as an array. Prefer it"}
        withheld: {$ref: "#/components/schemas/Withheld"}
        disclosure: {type: string, description: As it was sent, pattern: "^[A-Za-z0-9_-]+$"}
    AccreditedUses:
      type: array
      description: Of an active organisation, the uses that also stand in the operation that its status names
      minItems: 1
      maxItems: 32
      items: {$ref: "#/components/schemas/Use"}
    Standing:
      type: object
      description: How the registry sees an organisation
      required: [status, epoch]
      properties:
        status: {$ref: "#/components/schemas/OrganisationStatus"}
        epoch: {$ref: "#/components/schemas/Count"}
        since: {$ref: "#/components/schemas/Time"}
        reason: {type: string}
    History:
      type: object
      required: [operations]
      properties:
        operations:
          type: array
          maxItems: 1000
          items:
            type: object
            required: [op, seq, position, time, undone, operation]
            properties:
              op: {$ref: "#/components/schemas/OpID"}
              seq: {$ref: "#/components/schemas/Count"}
              position: {$ref: "#/components/schemas/Count"}
              time: {$ref: "#/components/schemas/Time"}
              undone: {type: boolean, description: A recovery took it off}
              closed: {$ref: "#/components/schemas/Time", description: Of a transfer after which the passport has moved}
              arrived: {$ref: "#/components/schemas/Time"}
              arrival: {type: string, description: "The holder's statement, a compact JWS"}
              operation: {$ref: "#/components/schemas/SignedOperation"}
        next: {$ref: "#/components/schemas/Count"}
    OrganisationPage:
      type: object
      required: [organisations]
      properties:
        organisations:
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/Record"}
        next: {$ref: "#/components/schemas/PageEnd"}
    PageEnd: {type: string, description: Where a page of organisations ended, pattern: "^[A-Za-z0-9_-]+$"}
    Asked: {type: string, description: A DID. Any other text is answered with a problem in its line}
    ResolveLine:
      type: object
      description: It has `record` with status 200, and otherwise `problem`
      required: [id, status]
      properties:
        id: {type: string, description: As asked; cut after 128 bytes where it is no identifier}
        status: {type: integer, enum: [200, 400, 403, 404, 409, 421, 429, 500, 502, 503]} # 403, 409, 429, 502: only at a resolver
        record: {$ref: "#/components/schemas/Record"}
        problem: {$ref: "#/components/schemas/Problem"}
      if: {properties: {status: {const: 200}}}
      then: {required: [record], properties: {id: {$ref: "#/components/schemas/DID"}, record: {}, problem: {not: {}}}}
      else: {required: [problem], properties: {problem: {}, record: {not: {}}}}
    BundlePart:
      type: object
      description: What a record adds to the bundle of the policy. It is empty if the record must be asked for alone
      properties:
        record: {$ref: "#/components/schemas/ProvedHistory"}
        providers: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/ProvedHistory"}}
        strands: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/ProvedStrand"}}
    BundleList:
      type: object
      required: [policy, parts]
      properties:
        policy: {$ref: "#/components/schemas/Bundle"}
        parts: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/BundlePart"}}
    EventPage:
      type: object
      required: [events]
      properties:
        events: {type: array, items: {$ref: "#/components/schemas/Event"}}
        next: {$ref: "#/components/schemas/Cursor", description: The value of `after` for the next page. Absent at the end of the journal}
    JWKSet:
      type: object
      required: [keys]
      properties:
        keys: {type: array, items: {$ref: "#/components/schemas/JWK"}}
    JWK:
      type: object
      description: A public key
      required: [kid, use, kty, crv, x]
      properties:
        kid: {$ref: "#/components/schemas/Fragment", description: As in the header of what the key signs}
        use: {type: string, const: sig}
        alg: {type: string, const: ES256, description: Only for P-256. Libraries disagree on the name for Ed25519}
        kty: {type: string, enum: [OKP, EC]}
        crv: {type: string, enum: [Ed25519, P-256]}
        x: {type: string, pattern: "^[A-Za-z0-9_-]{43}$"}
        "y": {type: string, pattern: "^[A-Za-z0-9_-]{43}$", description: Only for P-256}
    Submitted:
      type: object
      required: [id, op, seq, position]
      properties:
        id: {$ref: "#/components/schemas/DID", description: The record that it is about}
        op: {$ref: "#/components/schemas/OpID", description: The name of the operation or statement}
        seq: {$ref: "#/components/schemas/Count"}
        position: {$ref: "#/components/schemas/Count", description: In the journal}
    BatchLine:
      type: object
      description: A refusal has `problem`, and has `id` and `op` only if the line could be read
      required: [status]
      properties:
        status: {type: integer, enum: [200, 201, 400, 403, 404, 409, 410, 413, 421, 429, 500, 503]}
        id: {$ref: "#/components/schemas/DID"}
        op: {$ref: "#/components/schemas/OpID"}
        seq: {$ref: "#/components/schemas/Count"}
        position: {$ref: "#/components/schemas/Count"}
        index:
          type: integer
          format: int64
          minimum: 0
          description: |
            From this index on, in the incarnation that the answer's Dcann-Index names, every node shows what
            the line did
        problem: {$ref: "#/components/schemas/Problem"}
      if: {properties: {status: {enum: [200, 201]}}}
      then:
        required: [id, op, seq, position, index]
        properties: {id: {}, op: {}, seq: {}, position: {}, index: {}, problem: {not: {}}}
      else:
        required: [problem]
        properties: {problem: {}, seq: {not: {}}, position: {not: {}}, index: {not: {}}}
    Event:
      type: object
      description: A change of a record, a policy, a version of the root zone, or a seal. `type` says which
      required: [position, cursor, type, time]
      properties:
        position: {$ref: "#/components/schemas/Count"}
        cursor: {$ref: "#/components/schemas/Cursor"}
        type: {type: string}
        time: {$ref: "#/components/schemas/Time"}
        subject: {$ref: "#/components/schemas/Hash"}
        seq: {$ref: "#/components/schemas/Count"}
        id: {$ref: "#/components/schemas/DID"}
        op: {$ref: "#/components/schemas/OpID"}
        operation: {type: string, description: A SignedOperation}
        statement: {type: string, description: A SignedStatus or a SignedPolicy}
        zone: {$ref: "#/components/schemas/ZoneVersion"}
        root: {$ref: "#/components/schemas/Hash"}
        epoch: {$ref: "#/components/schemas/Count"}
      if: {}
      then:
        oneOf:
          - type: object
            title: Change
            description: Only events of organisations have id, op, operation and statement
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
            description: A policy that came into force
            required: [position, cursor, type, time, subject, seq, op, statement]
            properties:
              position: {$ref: "#/components/schemas/Count"}
              cursor: {$ref: "#/components/schemas/Cursor"}
              type: {type: string, const: policy}
              time: {$ref: "#/components/schemas/Time"}
              subject: {$ref: "#/components/schemas/Hash"}
              seq: {$ref: "#/components/schemas/Count"}
              op: {$ref: "#/components/schemas/OpID", description: The name of the statement}
              statement: {$ref: "#/components/schemas/SignedPolicy"}
          - type: object
            title: Zone
            description: A version of the root zone that the registry follows from now on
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
            description: It commits to all entries of the journal before it. Only with `seals=true`
            required: [position, cursor, type, time, root, epoch]
            properties:
              position: {$ref: "#/components/schemas/Count"}
              cursor: {$ref: "#/components/schemas/Cursor"}
              type: {type: string, const: seal}
              time: {$ref: "#/components/schemas/Time"}
              root: {$ref: "#/components/schemas/Hash", description: Of the map of all subjects}
              epoch: {$ref: "#/components/schemas/Count", description: "Of the log: the incarnation of the journal"}
    ZoneVersion:
      type: object
      required: [root, targets]
      properties:
        root: {$ref: "#/components/schemas/RoleVersion"}
        targets: {$ref: "#/components/schemas/RoleVersion"}
    Hash: {type: string, pattern: "^[0-9a-f]{64}$", description: SHA-256}
    RoleVersion:
      type: object
      required: [version, sha256]
      properties:
        version: {$ref: "#/components/schemas/Count"}
        sha256: {$ref: "#/components/schemas/Hash", description: Of the canonical JSON that the board has signed}
    ZoneFile: {type: string, pattern: "^(timestamp|[0-9]{1,19}[.](root|targets|snapshot)|[0-9a-f]{64}[.]countries)[.]json$"}
    TilePath: {type: string, pattern: "^(entries|[0-9]{1,2})/(x[0-9]{3}/)*[0-9]{3}([.]p/[0-9]{1,3})?$"}
    Bytes32: {type: string, pattern: "^[A-Za-z0-9_-]{43}$", description: 32 bytes in base64url}
    MapProof: {type: string, pattern: "^[A-Za-z0-9_-]+$", description: "base64url; see registry/merkle/doc.go"}
    Bundle:
      type: object
      description: registry/FORMAT.md specifies what each member proves, and how to check it. Times are ms since 1970
      required: [v, log, seal]
      properties:
        v: {type: integer, const: 1}
        log: {type: string, description: "C2SP tlog-proof of the seal, with the checkpoint"}
        seal:
          type: object
          required: [root, epoch, time]
          properties:
            root: {$ref: "#/components/schemas/Bytes32"}
            epoch: {$ref: "#/components/schemas/Count"}
            time: {$ref: "#/components/schemas/Count"}
        policy: {$ref: "#/components/schemas/ProvedHistory"}
        record: {$ref: "#/components/schemas/ProvedHistory"}
        version: {$ref: "#/components/schemas/OpID"}
        providers: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/ProvedHistory"}}
        strands: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/ProvedStrand"}}
        subject:
          type: object
          required: [key, map]
          properties:
            key: {$ref: "#/components/schemas/Bytes32"}
            map: {$ref: "#/components/schemas/MapProof"}
            chain: {$ref: "#/components/schemas/Bytes32"}
            last: {$ref: "#/components/schemas/ProvedEntry", description: "Only of the root zone: its text is the member zone of an event"}
    ProvedStrand:
      type: object
      required: [disclosure, map]
      properties:
        disclosure: {type: string}
        map: {$ref: "#/components/schemas/MapProof"}
        chain: {$ref: "#/components/schemas/Bytes32"}
        last: {$ref: "#/components/schemas/ProvedEntry"}
    ProvedHistory:
      type: object
      required: [map]
      properties:
        id: {$ref: "#/components/schemas/DID"}
        map: {$ref: "#/components/schemas/MapProof"}
        from: {$ref: "#/components/schemas/Count"}
        entries: {type: array, description: Of a record at most 256, items: {$ref: "#/components/schemas/ProvedEntry"}}
        more: {type: boolean, const: true}
        to: {$ref: "#/components/schemas/Country", description: Where the passport has moved}
        closings:
          type: array
          description: For each arrival, these members of the donor's bundle
          maxItems: 4
          items:
            type: object
            required: [log, seal, policy, map]
            properties:
              log: {type: string}
              seal: {type: object}
              policy: {type: object}
              map: {$ref: "#/components/schemas/MapProof"}
    ProvedEntry:
      type: object
      required: [time, salt, jws]
      properties:
        time: {$ref: "#/components/schemas/Count"}
        salt: {$ref: "#/components/schemas/Bytes32"}
        jws: {type: string, description: The signed object without disclosures}
        standing: {$ref: "#/components/schemas/Bytes32"}
    Registry:
      type: object
      required: [country, version, accreditationKeys, serviceKeys, policy, limits]
      properties:
        country: {$ref: "#/components/schemas/Country"}
        version: {type: string, description: Of the software}
        logOrigin: {type: string, description: Absent while no log is published}
        checkpointKey: {type: string, description: Absent while no log is published}
        contact: {type: string, description: "Where organisations apply for accreditation, such as an e-mail address or a URL"}
        restorePending:
          type: boolean
          description: |
            True from this node's restore or recovery until a leader begins the new log. logOrigin and checkpointKey are then
            those of the log that has ended. Absent if the node cannot tell, as before 0.17.0
        formerCheckpoints:
          type: array
          description: Of each log that a restore or a recovery ended, the last checkpoint that the registry has
          items: {type: string}
        accreditationKeys: {type: array, items: {$ref: "#/components/schemas/Multikey"}}
        serviceKeys: {type: array, items: {$ref: "#/components/schemas/Multikey"}}
        federated: {type: boolean, const: true, description: It takes passports and providers of other countries}
        incarnation:
          type: object
          description: |
            The present incarnation of the journal: a restore, and a recovery that may have lost entries, begin another.
            Absent while the cluster version is 1
          required: [number, name, position]
          properties:
            number: {type: integer, format: int64, description: Rises from one to the next; the first part of a cursor}
            name: {type: string, pattern: "^[0-9a-f]{32}$", description: Random}
            position:
              type: integer
              format: int64
              description: Entries before it are also those of the incarnation before
        policy: {$ref: "#/components/schemas/Policy"}
        withheld:
          type: array
          description: Suspended or revoked organisations that searches omit, as on a court's order. Their records are still served
          items:
            type: object
            required: [id, reference]
            properties:
              id: {type: string, description: The organisation's identifier}
              reference: {type: string, description: The order's reference}
        limits:
          type: object
          description: Sizes are in bytes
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
            operationBytes: {type: integer, const: 32768}
            statementBytes: {type: integer, const: 8192}
            resolveIds: {type: integer, const: 10000}
            resolveBytes: {type: integer, const: 1048576}
            batchOperations: {type: integer, const: 10000}
            batchBytes: {type: integer, const: 67108864}
            page: {type: integer, const: 1000}
            requestsPerSecond: {type: integer, minimum: 0, description: "Per address; 0: not limited"}
            creationsPerHour:
              type: integer
              minimum: 0
              description: "Per address, unless the operator has set another limit for its network; 0: not limited"
            streamsAtATime: {type: integer, const: 32, description: "Streams of events, per address"}
            batchesAtATime: {type: integer, const: 2, description: "Batches of operations, per address"}
            resolvesAtATime: {type: integer, const: 8, description: "Batches of identifiers, per address"}
    Policy:
      type: object
      description: What all nodes of the registry agree on. An accreditation key has signed it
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
        v: {type: integer, const: 1}
        version: {type: integer, format: int64, minimum: 1, description: One more with each policy}
        country: {$ref: "#/components/schemas/Country"}
        accreditation:
          type: array
          description: The keys that sign statuses and the next policy
          minItems: 1
          maxItems: 5
          items: {$ref: "#/components/schemas/Multikey"}
        service:
          type: array
          minItems: 1
          maxItems: 5
          items: {$ref: "#/components/schemas/Multikey"}
        checkpoint:
          type: array
          description: Verifier keys of the log
          minItems: 1
          maxItems: 5
          items: {type: string}
        recoveryWindowSeconds: {type: integer, minimum: 1, maximum: 2592000, description: 72 h but on test networks}
        maxClockSkewSeconds: {type: integer, minimum: 1, maximum: 3600, description: Of iat from the registry's clock}
        operationsPerHour: {type: integer, minimum: 1, maximum: 1000, description: Of one record}
        operationsPerDay: {type: integer, minimum: 1, maximum: 1000}
        deactivationsPerDay: {type: integer, minimum: 1}
        iat: {type: integer, format: int64, description: Seconds since 1970}
    ResolutionOptions:
      type: object
      additionalProperties: false
      properties:
        accept: {type: string, minLength: 1, description: "As the header Accept, and stronger than it"}
        expandRelativeUrls:
          oneOf: [{type: boolean}, {type: string, enum: ["true", "false"], deprecated: true}]
        versionId: {$ref: "#/components/schemas/OpID"}
        versionTime: {$ref: "#/components/schemas/Second"}
        noCache:
          oneOf: [{type: boolean}, {type: string, enum: ["true", "false"], deprecated: true}]
        service: {type: string, minLength: 1}
        relativeRef: {type: string}
        hint: {type: string, pattern: "^[a-z]{2}$"}
        consistency: {type: string, enum: [bounded, linearizable, stale]}
        min_index:
          oneOf:
            - $ref: "#/components/schemas/Index"
            - {type: integer, format: int64, minimum: 0, maximum: 999999999999999999, deprecated: true}
      dependentRequired: {relativeRef: [service]}
      not: {required: [versionId, versionTime], properties: {versionId: {}, versionTime: {}}}
    Resolution:
      type: object
      required: [didDocument, didResolutionMetadata, didDocumentMetadata]
      properties:
        didDocument: {$ref: "#/components/schemas/Document"}
        didResolutionMetadata: {$ref: "#/components/schemas/ContentMetadata"}
        didDocumentMetadata: {$ref: "#/components/schemas/DocumentMetadata"}
    FailedResolution:
      type: object
      required: [didDocument, didResolutionMetadata, didDocumentMetadata]
      properties:
        didDocument: {type: "null"}
        didResolutionMetadata: {$ref: "#/components/schemas/ErrorMetadata"}
        didDocumentMetadata: {$ref: "#/components/schemas/NoMetadata"}
    DeactivatedResolution:
      type: object
      required: [didDocument, didResolutionMetadata, didDocumentMetadata]
      properties:
        didDocument: {type: "null"}
        didResolutionMetadata: {$ref: "#/components/schemas/NoMetadata"}
        didDocumentMetadata: {$ref: "#/components/schemas/DeactivatedMetadata"}
    Dereferencing:
      type: object
      required: [dereferencingMetadata, contentStream, contentMetadata]
      properties:
        dereferencingMetadata: {$ref: "#/components/schemas/ContentMetadata"}
        contentStream: {$ref: "#/components/schemas/DocumentOrPart"}
        contentMetadata: {$ref: "#/components/schemas/DocumentMetadata"}
    FailedDereferencing:
      type: object
      required: [dereferencingMetadata, contentStream, contentMetadata]
      properties:
        dereferencingMetadata: {$ref: "#/components/schemas/ErrorMetadata"}
        contentStream: {type: "null"}
        contentMetadata: {$ref: "#/components/schemas/NoMetadata"}
    DeactivatedDereferencing:
      type: object
      required: [dereferencingMetadata, contentStream, contentMetadata]
      properties:
        dereferencingMetadata: {$ref: "#/components/schemas/NoMetadata"}
        contentStream: {type: "null"}
        contentMetadata: {$ref: "#/components/schemas/DeactivatedMetadata"}
    NoMetadata: {type: object, properties: {}}
    ContentMetadata:
      type: object
      required: [contentType]
      properties:
        contentType: {type: string, description: Of the document or content}
    ErrorMetadata:
      type: object
      required: [error]
      properties:
        error:
          type: object
          required: [type, title]
          properties:
            type:
              type: string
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
            title: {type: string, minLength: 1}
            detail: {type: string, minLength: 1}
    DocumentMetadata:
      type: object
      if: {required: [proved, deactivated], properties: {proved: {}, deactivated: {}}}
      else: {required: [created], properties: {created: {}}}
      properties:
        created: {$ref: "#/components/schemas/Second"}
        updated: {$ref: "#/components/schemas/Second", description: Absent before the first update}
        versionId: {$ref: "#/components/schemas/OpID"}
        nextVersionId: {$ref: "#/components/schemas/OpID"}
        nextUpdate: {$ref: "#/components/schemas/Second"}
        undone: {type: boolean, const: true, description: A recovery took this version off}
        finalAt: {$ref: "#/components/schemas/Second", description: Until then a stronger key can still undo}
        deactivated: {type: boolean, const: true}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        accreditation: {$ref: "#/components/schemas/Accreditation"}
        withheld:
          type: object
          description: The public strands for which the document has no service, by their ids, each with the reason
          additionalProperties: {$ref: "#/components/schemas/Withheld"}
        proved: {$ref: "#/components/schemas/Proof"}
    Accreditation:
      type: object
      description: Only for the newest version of an organisation. Its roles are confirmed only if the status is `active`
      required: [status, epoch, roles]
      properties:
        status: {$ref: "#/components/schemas/OrganisationStatus"}
        epoch: {$ref: "#/components/schemas/Count"}
        roles: {type: array, items: {$ref: "#/components/schemas/Role"}}
    Incomplete:
      description: |
        Why the document may lack a service. Dereferencing that service is 503, 403, 502 or 501, in the order of these values.
        A node gives only `provider-foreign`: the vault is abroad, so ask a resolver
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
      description: |
        A DID document. `verificationMethod` has the record's keys, except those that an organisation has declared stolen.
        `authentication` names the `auth` and `sign` keys in use, and `assertionMethod` the `grant` and `sign` keys in use
      required: [id]
      properties:
        "@context": {$ref: "#/components/schemas/Context"}
        id: {$ref: "#/components/schemas/DID"}
        verificationMethod: {type: array, minItems: 1, items: {$ref: "#/components/schemas/VerificationMethod"}}
        authentication: {type: array, minItems: 1, items: {$ref: "#/components/schemas/Fragment"}}
        assertionMethod: {type: array, minItems: 1, items: {$ref: "#/components/schemas/Fragment"}}
        service: {type: array, minItems: 1, items: {$ref: "#/components/schemas/Service"}}
    Context:
      type: array
      description: |
        For JSON-LD: the contexts of the W3C, and the meaning of the registry's own terms. `application/did+json` has none
      minItems: 2
      items: {description: A URL or an object, if: {type: string}, else: {type: object}}
    Fragment:
      type: string
      description: The absolute DID URL of a key or a service
      pattern: "^did:dcann:[a-z]{2}:bciq[a-p][a-z2-7]{50}[aiqy]#[a-z][a-z0-9.-]{0,31}$"
    VerificationMethod:
      type: object
      required: [id, type, controller, publicKeyMultibase]
      properties:
        "@context": {$ref: "#/components/schemas/Context", description: If the key stands by itself}
        id: {$ref: "#/components/schemas/Fragment"}
        type: {type: string, const: Multikey}
        controller: {$ref: "#/components/schemas/DID"}
        publicKeyMultibase: {$ref: "#/components/schemas/Multikey"}
        revoked: {$ref: "#/components/schemas/Second", description: When the key was retired. It signs nothing from then on}
    Service:
      type: object
      required: [id, type, serviceEndpoint]
      properties:
        "@context": {$ref: "#/components/schemas/Context", description: If the service stands by itself}
        id: {$ref: "#/components/schemas/Fragment"}
        type: {type: string, enum: [DataVault, VaultProvider]}
        serviceEndpoint: {description: "A URL, or an array of several", if: {}, then: {$ref: "#/components/schemas/Endpoints"}}
        protocol: {type: string, description: Of a VaultProvider}
