openapi: 3.1.0
info:
  title: DCANN gate
  version: "1"
  description: |
    A gate stands in front of a provider's vault. A holder keeps files and grants there, and a company reads what a
    grant allows. registry/FORMAT.md specifies the signed texts: grants, receipts and disclosures.

    Paths are relative to the issuer, which is the provider's first endpoint in the registry. Take the issuer from the
    provider's proved record, compare `dcann_provider` in the metadata, and follow no redirect.

    Pages of any origin may call the gate, and every path answers their `OPTIONS`. Every `GET` also answers `HEAD`.
    An error is a problem document (RFC 9457) with a `reason`. The token endpoint answers as RFC 6749 says, and adds
    `reason`. Clients ignore members that they do not know.

    With the feature `mark`, each answer has the header `Dcann-Gate: 1`, except those of the probes and of this file.
    An answer without it may be a proxy's, whatever its status: see "Whose answer it is" in FORMAT.md.

    With `--upstream`, the vault behind the gate decides the media types of files, and the form of listings.
servers:
  - url: "{issuer}"
    variables:
      issuer: {default: "https://vault.example"}
security:
  - token: []
paths:
  /.well-known/oauth-authorization-server:
    get:
      operationId: metadata
      summary: The gate's description of itself (RFC 8414)
      description: This path lies at the top of the host. If the issuer has a path, that follows it.
      security: []
      responses:
        "200": {description: The metadata, content: {application/json: {schema: {$ref: "#/components/schemas/Metadata"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/token:
    post:
      operationId: token
      summary: Get an access token (RFC 6749 and RFC 7523)
      security: []
      requestBody:
        required: true
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              required: [grant_type, scope, client_assertion_type, client_assertion]
              properties:
                grant_type: {type: string, const: client_credentials}
                scope: {type: string, pattern: "^(holder|grantee|grant:b[a-z2-7]+)$"}
                client_id: {$ref: "#/components/schemas/ID"}
                client_assertion_type: {type: string, const: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}
                client_assertion:
                  type: string
                  description: >-
                    A JWT whose `iss` and `sub` are the client's identifier, and whose `aud` is the issuer. It lives at
                    most 5 minutes, and its `jti` counts once. An `auth` key of a passport signs for the scope `holder`,
                    and a `sign` key of an organisation for the others.
                dcann_grant:
                  type: string
                  description: >-
                    The text of the scope's grant, or of a predecessor at this provider. With it, the gate reports
                    the end of a grant that it has lost in a restore. Any other text is ignored.
      responses:
        "200": {description: The token, content: {application/json: {schema: {$ref: "#/components/schemas/Token"}}}}
        default:
          description: >-
            400 `invalid_scope` is a lasting refusal, and 401 `invalid_client` an assertion that proves nothing. Try
            again after 429, 502 and 503.
          content:
            application/json: {schema: {$ref: "#/components/schemas/TokenError"}}
            application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}
  /dcann/places/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The id of the strand, schema: {type: string}}
    put:
      operationId: putPlace
      summary: Ask for a place, show the disclosure of its strand, or take a step of a move
      description: >-
        It can be repeated. The gate chooses the path. A request has at most one of `disclosure`, `from`, `to`, `cancel`
        and `arrived`. The last four need the feature `moves`; see "Moving a strand" in FORMAT.md.
      security: [{token: [holder]}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                invitation: {type: string}
                disclosure: {type: string}
                from: {$ref: "#/components/schemas/End"}
                room:
                  type: object
                  description: With `from`. The request is refused if the quota lacks this room.
                  properties: {files: {type: integer}, bytes: {type: integer, format: int64}, largest: {type: integer, format: int64}}
                path: {type: string, description: "The path of the place, with `to`, `cancel` and `arrived`"}
                to: {$ref: "#/components/schemas/End"}
                freeze: {type: boolean, description: With `to`. The place refuses writes with the reason `moving`.}
                cancel: {type: boolean, description: The place forgets `to` and takes writes again.}
                arrived: {type: boolean, description: The move from the place's `from` is finished.}
      responses:
        "200": {description: The place, content: {application/json: {schema: {$ref: "#/components/schemas/Place"}}}}
        "201": {description: A new place, content: {application/json: {schema: {$ref: "#/components/schemas/Place"}}}}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deletePlace
      summary: Revoke the grants of a place, and delete it with its files
      security: [{token: [holder]}]
      parameters:
        - {name: path, in: query, required: true, description: The path of the place, schema: {type: string}}
      responses:
        "204": {description: The place is gone}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/holder:
    get:
      operationId: holder
      summary: The holder's places, and a page of the holder's grants
      security: [{token: [holder]}]
      parameters: [{$ref: "#/components/parameters/after"}]
      responses:
        "200": {description: Places and grants, content: {application/json: {schema: {$ref: "#/components/schemas/Holder"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/grants:
    post:
      operationId: deposit
      summary: Deposit a grant
      description: A second deposit confirms a grant that is paused.
      security: [{token: [holder]}]
      requestBody:
        required: true
        description: A compact JWS. An ES256 signature may have either `s`, and the gate stores the form with the lower one.
        content: {application/jwt: {schema: {type: string, format: binary}}}
      responses:
        "200": {$ref: "#/components/responses/Receipted"}
        "201": {$ref: "#/components/responses/Receipted"}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/grants/{name}:
    delete:
      operationId: revoke
      summary: End a grant for good
      description: With `provider` and `successor`, the holder sends the grantee on to another grant.
      security: [{token: [holder]}, {token: [grantee]}]
      parameters:
        - {name: name, in: path, required: true, schema: {$ref: "#/components/schemas/Name"}}
        - {name: provider, in: query, schema: {$ref: "#/components/schemas/ID"}}
        - {name: successor, in: query, schema: {$ref: "#/components/schemas/Name"}}
      responses:
        "200": {$ref: "#/components/responses/Receipted"}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/receipts:
    get:
      operationId: receipts
      summary: A page of receipts, oldest first, or newest first with `before`
      description: An empty page is the end. Gates of earlier releases ignore `before` and `limit`.
      security: [{token: [holder]}, {token: [grantee]}]
      parameters:
        - {$ref: "#/components/parameters/after"}
        - name: before
          in: query
          allowEmptyValue: true
          description: Empty for the newest receipts, and then the `cursor` of the last line. Not together with `after`.
          schema: {type: string}
        - {name: limit, in: query, description: The most lines, schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}}
      responses:
        "200":
          description: One object on each line
          content: {application/x-ndjson: {schema: {$ref: "#/components/schemas/ReceiptLine"}}}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/news:
    get:
      operationId: news
      summary: A page of a company's receipts, and of its grants whose count of changes has risen
      description: |
        It needs the feature `news`, and is no access. A gate with the feature `notices` says when there is more: it posts
        `{"provider":"<DID>"}` to `/.well-known/dcann-notices` on the company's accredited domain.
      security: [{token: [grantee]}]
      parameters:
        - {$ref: "#/components/parameters/after"}
        - name: rewind
          in: query
          description: |
            After a `reset`, go back only to the span that may be lost. Unless that is the beginning, the page with `reset` has
            only `next` and `more`. A gate without the feature `rewind` ignores this parameter.
          schema: {type: string, enum: [short]}
      responses:
        "200": {description: Oldest first, content: {application/json: {schema: {$ref: "#/components/schemas/News"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/deleted:
    get:
      operationId: deleted
      summary: A page of what was deleted or overwritten, and can be brought back
      security: [{token: [holder]}]
      parameters: [{$ref: "#/components/parameters/after"}]
      responses:
        "200": {description: Oldest first, content: {application/json: {schema: {$ref: "#/components/schemas/DeletedList"}}}}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/deleted/{id}:
    get:
      operationId: getDeleted
      summary: The content of a deleted file, also if its place is deleted
      description: It needs the features `moves` and `deleted`.
      security: [{token: [holder]}]
      parameters: [{name: id, in: path, required: true, schema: {type: string}}]
      responses:
        "200": {description: The file, content: {"*/*": {}}}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: undelete
      summary: Bring a file or a place back
      security: [{token: [holder]}]
      parameters: [{name: id, in: path, required: true, schema: {type: string}}]
      responses:
        "204": {description: It is back}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/livez:
    get:
      operationId: live
      summary: Whether the process answers
      security: []
      responses:
        "200": {$ref: "#/components/responses/Text"}
  /dcann/readyz:
    get:
      operationId: ready
      summary: Whether the gate can do its work
      description: The address of `--monitor` and the operator's socket also say why not.
      security: []
      parameters:
        - {name: format, in: query, description: "`json` selects the JSON form", schema: {type: string}}
      responses:
        "200": {$ref: "#/components/responses/Readiness"}
        "503": {$ref: "#/components/responses/Readiness"}
  /dcann/openapi.yaml:
    get:
      operationId: openapi
      summary: This file
      security: []
      responses:
        "200": {description: This file, content: {application/yaml: {schema: {type: string}}}}
  /{folder}/:
    parameters:
      - name: folder
        in: path
        required: true
        description: The path of a place, and maybe a folder in it. Its slashes may be encoded or not.
        schema: {type: string}
    get:
      operationId: list
      summary: A page of a folder, in the order of names
      description: >-
        An open grant needs no token. Under a grant with `shapes`, it has only the files of those shapes from the month
        `since` on, and their folders.
      security: [{token: [holder]}, {token: ["grant:<name>"]}, {}]
      parameters:
        - {$ref: "#/components/parameters/after"}
        - name: prefix
          in: query
          description: Only the names in this folder that begin so, such as `2026-03.`
          schema: {type: string, maxLength: 255, pattern: "^[^/]*$"}
      responses:
        "200": {description: Files and folders, content: {application/json: {schema: {$ref: "#/components/schemas/Listing"}}}}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: append
      summary: Add a file to a place, under a grant with the action `append`
      description: >-
        The gate chooses the file's name. With `shape` and `month`, that is `SHAPE/MONTH.added-RANDOM.ndjson`. A grant with
        `shapes` needs both, and allows only its shapes, and the months from its `since` on.
      security: [{token: ["grant:<name>"]}]
      parameters:
        - {name: shape, in: query, schema: {type: string, pattern: "^[a-z][a-z0-9-]{0,31}$"}}
        - {name: month, in: query, schema: {type: string, pattern: "^[0-9]{4}-(0[1-9]|1[0-2])$"}}
      requestBody: {$ref: "#/components/requestBodies/Upload"}
      responses:
        "201": {$ref: "#/components/responses/Receipted"}
        default: {$ref: "#/components/responses/Problem"}
  /{file}:
    parameters:
      - name: file
        in: path
        required: true
        description: The path of a place, a slash, and the name of a file. Its slashes may be encoded or not.
        schema: {type: string}
    get:
      operationId: read
      summary: Read a file
      description: >-
        Ranges and conditions are as in RFC 9110. Under a grant, the receipt is stored before the first byte leaves.
        An open grant needs no token, and has no receipts of reads. A file that a grant with `shapes` does not show is
        `not-found`. At an upstream, the holder also gets `Dcann-Revision`, which orders the versions that the gate has written.
      security: [{token: [holder]}, {token: ["grant:<name>"]}, {}]
      responses:
        "200": {$ref: "#/components/responses/File"}
        "206": {$ref: "#/components/responses/File"}
        "304": {description: The file has not changed}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: write
      summary: Store a file, whole or not at all
      description: >-
        `If-Match` and `If-None-Match` are as in RFC 9110. Content that differs from the `sha-256` in `Repr-Digest` is refused
        as `damaged`. `Dcann-Modified` (RFC 3339) gives the file its time in listings. With `Dcann-Spelling: any`, a PUT or
        DELETE also means a file whose name differs only in Unicode normalisation, as a GET always does.
      security: [{token: [holder]}]
      requestBody: {$ref: "#/components/requestBodies/Upload"}
      responses:
        "201": {description: The file is new}
        "204": {description: The file has replaced another}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: delete
      summary: Delete a file
      security: [{token: [holder]}]
      responses:
        "204": {description: The file is gone}
        default: {$ref: "#/components/responses/Problem"}
components:
  securitySchemes:
    token:
      type: oauth2
      flows:
        clientCredentials:
          tokenUrl: dcann/token
          scopes:
            holder: A passport's places, files, grants and receipts
            grantee: An organisation's receipts, and giving a grant up
            "grant:<name>": What the grant with this name says
  parameters:
    after:
      name: after
      in: query
      allowEmptyValue: true
      description: The `next` of the page before, or the `cursor` of its last line
      schema: {type: string}
  requestBodies:
    Upload:
      required: true
      content: {"*/*": {schema: {type: string, format: binary}}}
    File: # Generated clients export this name. With a binary format, Hey API would define the type File as itself.
      description: Deprecated name of `Upload`
      required: true
      content: {"*/*": {schema: {type: string}}}
  responses:
    Readiness:
      description: Whether the gate is ready
      content:
        text/plain: {schema: {type: string}}
        application/json: {schema: {type: object, required: [ready], properties: {ready: {type: boolean}}}}
    Text: {description: A line of text, content: {text/plain: {schema: {type: string}}}}
    File:
      description: The file, with the media type that it was stored with
      headers:
        Content-Security-Policy: {required: true, schema: {type: string, pattern: sandbox}}
        X-Content-Type-Options: {required: true, schema: {type: string, const: nosniff}}
        ETag: {schema: {type: string}}
        Repr-Digest:
          description: SHA-256 of the whole file (RFC 9530). Check it, since the gate does so only up to 256 KiB
          schema: {type: string}
        Dcann-Modified: {description: The time that the holder gave the file, schema: {type: string}}
        Link: {description: The licence of an open grant, schema: {type: string}}
      content: {"*/*": {}}
    Receipted:
      description: The receipt, which is on disk
      content:
        application/json:
          schema:
            type: object
            required: [receipt]
            properties:
              name: {type: string, description: "Of the grant, or of the appended file"}
              receipt: {$ref: "#/components/schemas/JWS"}
    Problem:
      description: A refusal
      headers:
        Retry-After: {description: Seconds, schema: {type: string, pattern: "^[0-9]+$"}}
        X-Request-Id: {description: "With every 5xx, the request's ID in the server's log. Any response echoes a valid ID from the request", schema: {type: string, pattern: "^[A-Za-z0-9._-]{1,64}$"}}
        WWW-Authenticate: {description: With 401 and 403 (RFC 6750), schema: {type: string, pattern: ^Bearer}}
        Content-Range: {description: "With 416, the size of the file", schema: {type: string}}
      content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}
  schemas:
    ID: {type: string, pattern: "^did:dcann:[a-z]{2}:b[a-z2-7]+$"}
    Name: {type: string, description: The name of a grant, pattern: "^b[a-z2-7]+$"}
    JWS: {type: string, pattern: "^[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+$"}
    Time: {type: string, format: date-time}
    Texts: {type: array, items: {type: string}}
    Metadata:
      type: object
      required: [issuer, token_endpoint, dcann_provider]
      properties:
        issuer: {type: string, format: uri}
        token_endpoint: {type: string, format: uri}
        grant_types_supported: {$ref: "#/components/schemas/Texts"}
        response_types_supported: {$ref: "#/components/schemas/Texts"}
        token_endpoint_auth_methods_supported: {$ref: "#/components/schemas/Texts"}
        token_endpoint_auth_signing_alg_values_supported: {$ref: "#/components/schemas/Texts"}
        scopes_supported: {$ref: "#/components/schemas/Texts"}
        authorization_details_types_supported: {$ref: "#/components/schemas/Texts"}
        dcann_provider: {$ref: "#/components/schemas/ID"}
        dcann_features: {$ref: "#/components/schemas/Texts"}
        dcann_space: {type: integer, format: int64, description: Bytes for a passport. Absent if the gate does not limit them}
        dcann_max_file_bytes: {type: integer, format: int64, description: Bytes of the largest file that it takes. Absent before 0.18.0}
        dcann_price: {type: string, description: 'free, or such as "2.50 EUR/month" or "20 EUR/year"'}
        op_tos_uri: {type: string, format: uri, description: The provider's terms for customers}
        dcann_invitations: {type: boolean, description: Whether a new customer needs an invitation}
    Token:
      type: object
      required: [access_token, token_type, expires_in]
      properties:
        access_token: {type: string}
        token_type: {type: string, const: Bearer}
        expires_in: {type: integer, description: Seconds}
        grant: {$ref: "#/components/schemas/JWS"}
        authorization_details:
          type: array
          items:
            type: object
            required: [type, actions, locations]
            properties:
              type: {type: string, const: "urn:dcann:strand"}
              actions: {type: array, items: {type: string, enum: [read, append, subscribe]}}
              locations: {type: array, items: {type: string, format: uri, pattern: /$}}
              dcann_classes:
                description: Under a grant with `shapes` or several classes, the classes of the strand at each location
                type: object
                additionalProperties: {$ref: "#/components/schemas/Texts"}
    Place:
      type: object
      required: [id, path, state]
      properties:
        id: {type: string}
        path: {type: string}
        state:
          type: string
          enum: [waiting, ready, unknown]
          description: A place is `ready` while the passport's proved record has one of its disclosures.
        disclosure: {type: string}
        from: {$ref: "#/components/schemas/End"}
        arrived: {type: boolean, description: The move from there is finished.}
        to: {$ref: "#/components/schemas/End"}
        frozen: {type: boolean, description: The place takes no writes.}
        used: {type: boolean, description: "It was ready once, the provider has mapped it, or another move has filled it."}
    End:
      type: object
      description: The place at the other end of a move.
      required: [provider, path]
      properties: {provider: {$ref: "#/components/schemas/ID"}, path: {type: string}}
    Holder:
      type: object
      required: [places, grants]
      properties:
        places: {type: array, items: {$ref: "#/components/schemas/Place"}}
        grants:
          type: array
          items:
            type: object
            required: [name, grant, status]
            properties:
              name: {$ref: "#/components/schemas/Name"}
              grant: {$ref: "#/components/schemas/JWS"}
              status: {type: string, enum: [live, revoked, replaced, expired, paused]}
              provider: {$ref: "#/components/schemas/ID"}
              successor: {$ref: "#/components/schemas/Name"}
              receipt: {$ref: "#/components/schemas/JWS", description: "Of its end, if it was revoked or replaced"}
        next: {type: string}
        lost:
          type: array
          description: With the feature `journal`, the spans of time whose writes the store may have lost.
          items:
            type: object
            required: [from, to]
            properties: {from: {type: string, format: date-time}, to: {type: string, format: date-time}}
    ReceiptLine:
      type: object
      required: [cursor, receipt]
      properties:
        cursor: {type: string}
        receipt: {$ref: "#/components/schemas/JWS"}
    News:
      type: object
      required: [receipts, changed, next]
      properties:
        receipts: {type: array, items: {$ref: "#/components/schemas/ReceiptLine"}}
        changed:
          type: array
          description: Grants with the action `subscribe`, each with the number of changes to what it shows.
          items:
            type: object
            required: [grant, count]
            properties:
              grant: {$ref: "#/components/schemas/Name"}
              count: {type: integer, format: int64}
        origins:
          type: array
          description: For each grant that a receipt of the page revokes, the grant at another vault that it has replaced, if any.
          items:
            type: object
            required: [grant, holder, replaces, iat]
            properties:
              grant: {$ref: "#/components/schemas/Name"}
              holder: {type: string}
              replaces: {$ref: "#/components/schemas/Name"}
              iat: {type: integer, format: int64}
        next: {type: string, description: The value of `after` for what follows.}
        more: {type: boolean, description: Fetch the next page at once.}
        reset: {type: boolean, description: "The gate has lost part of what came before. Without `rewind`, the page starts from the beginning."}
    Listing:
      type: object
      required: [items]
      properties:
        items:
          type: array
          items:
            type: object
            required: [name, size]
            properties:
              name: {type: string, description: "That of a folder ends in a slash. U+2052 before two hexadecimal digits is a %"}
              size: {type: integer, format: int64}
              modified: {$ref: "#/components/schemas/Time"}
              sha256: {type: string, pattern: "^[0-9a-f]{64}$", description: Absent if the gate does not know it}
              damaged: {type: boolean, description: The gate has found the content missing or changed}
              stored: {$ref: "#/components/schemas/Time"}
        next: {type: string}
        omitted: {type: integer, description: How many files of an upstream vault have names that the gate cannot pass on}
    DeletedList:
      type: object
      required: [items]
      properties:
        items:
          type: array
          items:
            type: object
            required: [id, place, path, size, deleted, until]
            properties:
              id: {type: string}
              place: {type: string, description: The id of the place}
              path: {type: string, description: The path of the place}
              name: {type: string, description: Of a file; absent for a whole place}
              size: {type: integer, format: int64}
              sha256: {type: string, pattern: "^[0-9a-f]{64}$"}
              stored: {$ref: "#/components/schemas/Time"}
              deleted: {$ref: "#/components/schemas/Time"}
              until: {$ref: "#/components/schemas/Time"}
        next: {type: string}
    Problem:
      type: object
      required: [type, title, status, detail, reason]
      properties:
        type: {type: string}
        title: {type: string}
        status: {type: integer}
        detail: {type: string}
        reason: {$ref: "#/components/schemas/Reason"}
        retryAfter: {type: integer, description: "Seconds. With `quota`: until deleted versions have made room."}
        provider: {$ref: "#/components/schemas/ID"}
        successor: {$ref: "#/components/schemas/Name"}
        ended: {type: boolean, description: "At `revoke`: the grant has ended, and only the receipt is missing. Repeat the call later to get it."}
    TokenError:
      type: object
      required: [error]
      properties:
        error: {type: string}
        error_description: {type: string}
        reason: {$ref: "#/components/schemas/Reason"}
        retryAfter: {type: integer, description: Seconds}
        provider: {$ref: "#/components/schemas/ID"}
        successor: {$ref: "#/components/schemas/Name"}
    Reason:
      description: Why a request was refused. Each reason has one status outside the token endpoint.
      type: string
      if: {} # always holds: validators apply the list, and generators make a plain string
      then:
        oneOf:
          - {title: "400", enum: [invalid]}
          - {title: "401", enum: [unauthorised]}
          - title: "403"
            enum: [revoked, replaced, expired, outside-grant, country-suspended, provider-inactive, grantee-inactive,
              epoch-changed, use-not-accredited, passport-inactive, key-gone, strand-gone, class-changed, not-yours,
              bad-signature, wrong-scope, invitation, blocked, quota]
          - {title: "404", enum: [not-found]}
          - {title: "405", enum: [method]}
          - {title: "409", enum: [conflict, damaged, moving]}
          - {title: "412", enum: [precondition]}
          - {title: "413", enum: [too-large]}
          - {title: "416", enum: [range]}
          - {title: "429", enum: [rate, frequency]}
          - {title: "500", enum: [internal]}
          - {title: "502", enum: [upstream, unverifiable]}
          - {title: "503", enum: [unavailable, country-unreachable, passport-moving, paused]}
          - {title: "507", enum: [full]}
