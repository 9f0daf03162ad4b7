openapi: 3.1.0
info:
  title: The API of a DCANN connector
  version: "1"
  description: |
    An application sees its own customers, and of their data what its scopes name. Clients must ignore members that they
    do not know. A parameter that a route does not take is refused.
security:
  - secret: []
paths:
  /v1/customers:
    get:
      operationId: listCustomers
      summary: List the customers, in the order of their ids
      parameters:
        - {name: after, in: query, description: The member next of the page before., schema: {type: string}}
        - $ref: "#/components/parameters/limit"
      responses:
        "200":
          description: A page.
          content:
            application/json:
              schema:
                type: object
                required: [customers]
                properties:
                  customers: {type: array, items: {$ref: "#/components/schemas/Customer"}}
                  next: {type: string, description: Absent on the last page.}
        default: {$ref: "#/components/responses/Problem"}
  /v1/customers/{did}:
    parameters:
      - $ref: "#/components/parameters/did"
    get:
      operationId: getCustomer
      summary: Get a customer with her permissions
      responses:
        "200":
          description: The customer.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Customer"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: forgetCustomer
      summary: Forget a customer and all events about her, and give her permissions up
      responses:
        "204": {description: "She is forgotten. If her vault is down, the connector tells it later."}
        default: {$ref: "#/components/responses/Problem"}
  /v1/customers/{did}/permissions/{id}:
    parameters:
      - $ref: "#/components/parameters/did"
      - {name: id, in: path, required: true, schema: {type: string}}
    delete:
      operationId: giveUp
      summary: Give a permission up
      responses:
        "204":
          description: >-
            The permission has ended at the connector. Its grant ends too unless another application has it. If her vault
            is down, the connector tells it later.
        default: {$ref: "#/components/responses/Problem"}
  /v1/customers/{did}/records/{shape}:
    parameters:
      - $ref: "#/components/parameters/did"
      - {name: shape, in: path, required: true, schema: {type: string, examples: [purchase, address]}}
      - $ref: "#/components/parameters/permission"
    get:
      operationId: getRecords
      summary: Read the valid records of a shape, oldest month first
      parameters:
        - {name: from, in: query, description: The first month., schema: {$ref: "#/components/schemas/Month"}}
        - {name: to, in: query, description: The last month., schema: {$ref: "#/components/schemas/Month"}}
        - {name: format, in: query, description: "The default is ndjson, or csv with Accept: text/csv.", schema: {type: string, enum: [ndjson, csv]}}
      responses:
        "200":
          description: |
            One record on each line. The trailer Dcann-Bad-Lines counts the lines that were skipped.
            If reading fails after the first record, the last line is {"error": PROBLEM} in both formats, and the
            connection breaks before the end of the body.
          content:
            application/x-ndjson:
              schema:
                oneOf:
                  - $ref: "#/components/schemas/RecordLine"
                  - type: object
                    required: [error]
                    properties:
                      error: {$ref: "#/components/schemas/Problem"}
            text/csv:
              schema: {type: string}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: appendRecords
      summary: Sign records as the company, and append them
      parameters:
        - $ref: "#/components/parameters/key"
      requestBody:
        required: true
        description: Up to 16 MiB. Nothing is appended unless all records have the shape.
        content:
          application/x-ndjson:
            schema: {$ref: "#/components/schemas/Record"}
          application/json:
            schema:
              oneOf:
                - $ref: "#/components/schemas/Record"
                - {type: array, items: {$ref: "#/components/schemas/Record"}}
      responses:
        "201": {$ref: "#/components/responses/Appended"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/customers/{did}/files:
    parameters:
      - $ref: "#/components/parameters/did"
      - $ref: "#/components/parameters/permission"
      - $ref: "#/components/parameters/strand"
    get:
      operationId: listFiles
      summary: List the files that the scopes show
      responses:
        "200":
          description: All files, in the order of their names.
          content:
            application/json:
              schema:
                type: object
                required: [files]
                properties:
                  files: {type: array, items: {$ref: "#/components/schemas/File"}}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: appendFile
      summary: Append a file, under a scope without shapes
      parameters:
        - $ref: "#/components/parameters/key"
      requestBody:
        required: true
        description: Up to 16 MiB. The file keeps its Content-Type.
        content:
          "*/*": {schema: {type: string, format: binary}}
      responses:
        "201": {$ref: "#/components/responses/Appended"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/customers/{did}/files/{name}:
    parameters:
      - $ref: "#/components/parameters/did"
      - {name: name, in: path, required: true, description: As in the list. Its slashes may be encoded or not., schema: {type: string}}
      - $ref: "#/components/parameters/permission"
      - $ref: "#/components/parameters/strand"
    get:
      operationId: getFile
      summary: Read a file
      description: It takes HEAD, Range and the preconditions of RFC 9110. The connection breaks if the file is cut or damaged.
      responses:
        "200": {$ref: "#/components/responses/File"}
        "206": {$ref: "#/components/responses/File"}
        "304": {description: The file has not changed.}
        default: {$ref: "#/components/responses/Problem"}
  /v1/customers/{did}/links:
    parameters:
      - $ref: "#/components/parameters/did"
      - $ref: "#/components/parameters/permission"
    get:
      operationId: listLinks
      summary: Get her identity links, each verified now
      responses:
        "200":
          description: The links that the scopes name.
          content:
            application/json:
              schema:
                type: object
                required: [links]
                properties:
                  links: {type: array, items: {$ref: "#/components/schemas/Link"}}
        default: {$ref: "#/components/responses/Problem"}
  /v1/events:
    get:
      operationId: listEvents
      summary: List events, oldest first
      parameters:
        - {name: after, in: query, description: The id of an event., schema: {type: string}}
        - $ref: "#/components/parameters/limit"
      responses:
        "200":
          description: A page. An empty one is the end for now.
          content:
            application/json:
              schema:
                type: object
                required: [events, next]
                properties:
                  events: {type: array, items: {$ref: "#/components/schemas/Event"}}
                  next: {type: string, description: The value of after for the next request.}
        default: {$ref: "#/components/responses/Problem"}
  /v1/openapi.yaml:
    get:
      operationId: getOpenAPI
      summary: Get this file
      security: []
      responses:
        "200":
          description: This file.
          content:
            application/yaml: {}
components:
  securitySchemes:
    secret: {type: http, scheme: bearer, description: The secret of an application in the connector's settings.}
  parameters:
    did: {name: did, in: path, required: true, description: "Her passport, as in the claim sub.", schema: {type: string}}
    limit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
    permission:
      name: permission
      x-go-name: PermissionID # a schema has the name Permission
      in: query
      description: Use only this permission. Otherwise the active come first, then those with more months, then the newer.
      schema: {type: string}
    strand:
      name: strand
      in: query
      description: Use only this strand. Its id changes when she moves to another vault.
      schema: {type: string}
    key:
      name: Idempotency-Key
      in: header
      required: true
      description: New for each append, and the same in each repetition. It counts for one customer, and for at least 24 hours.
      schema: {type: string, minLength: 1, maxLength: 255}
  responses:
    Problem:
      description: A refusal.
      headers:
        Retry-After: {schema: {type: string, pattern: "^[0-9]+$"}}
        X-Request-Id: {description: "With every 5xx, the request's ID in the server's log. Any response echoes a valid ID from the request", schema: {type: string, pattern: "^[A-Za-z0-9._-]{1,64}$"}}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Appended:
      description: The vault has stored it.
      headers:
        Idempotent-Replayed: {description: The answer is that to an earlier request., schema: {type: string, const: "true"}}
      content:
        application/json:
          schema:
            type: object
            required: [permission, files]
            properties:
              permission: {type: string}
              strand: {type: string, description: Absent for records.}
              files: {type: array, description: The names that the vault chose. Records make one file for each month., items: {type: string}}
    File:
      description: The content, marked so that no browser runs it as a page.
      headers:
        Content-Disposition: {required: true, schema: {type: string, pattern: ^attachment}}
        Content-Security-Policy: {required: true, schema: {type: string, pattern: ^sandbox}}
        X-Content-Type-Options: {required: true, schema: {type: string, const: nosniff}}
        Etag: {schema: {type: string}}
        Repr-Digest: {description: RFC 9530., schema: {type: string}}
      content:
        "*/*": {}
  schemas:
    Time: {type: string, format: date-time}
    Month: {type: string, pattern: "^[0-9]{4}-(0[1-9]|1[0-2])$"}
    Names: {type: array, items: {type: string}}
    Customer:
      type: object
      required: [id, created, permissions]
      properties:
        id: {type: string, description: Her passport.}
        logId: {type: string, description: The hash that stands for her in the access log.}
        created: {$ref: "#/components/schemas/Time"}
        signedIn: {$ref: "#/components/schemas/Time", description: Her last login that still counts.}
        permissions: {type: array, description: Oldest first., items: {$ref: "#/components/schemas/Permission"}}
    Permission:
      type: object
      description: As much of her grant as the application's scopes name.
      required: [id, state, scopes, provider, purpose, actions, classes, shapes, links, granted, expires]
      properties:
        id: {type: string, description: It stays the same when she moves to another vault.}
        state: {type: string, enum: [active, suspended, revoked, expired]}
        reason: {type: string, description: "Why it is suspended, or given-up."}
        scopes: {$ref: "#/components/schemas/Names"}
        offer: {type: string, description: The offer that she has accepted.}
        provider: {type: string, description: Of her vault.}
        purpose: {type: string}
        actions: {type: array, items: {type: string, enum: [read, append, subscribe]}}
        classes: {$ref: "#/components/schemas/Names"}
        shapes: {$ref: "#/components/schemas/Names"}
        since: {$ref: "#/components/schemas/Month"}
        links: {$ref: "#/components/schemas/Names"}
        granted: {$ref: "#/components/schemas/Time"}
        expires: {$ref: "#/components/schemas/Time"}
        ended: {$ref: "#/components/schemas/Time"}
        deleteBy: {$ref: "#/components/schemas/Time", description: When all that was read under it must be deleted. A suspended one has it while her passport has ended.}
    Record: {type: object, additionalProperties: true, description: "dcann shape show SHAPE prints its schema."}
    RecordLine:
      type: object
      required: [record, source, file, signature]
      properties:
        record: {$ref: "#/components/schemas/Record"}
        source: {type: string, description: "From the file's name, which she can choose."}
        file: {type: string}
        signature: {type: string, enum: [valid, none, void, unchecked]}
        signer: {type: string, description: The company that vouches for the record.}
        reason: {type: string, description: Why the signature is void or unchecked.}
    File:
      type: object
      required: [name, size, strand, permission]
      properties:
        name: {type: string}
        size: {type: integer, format: int64}
        modified: {$ref: "#/components/schemas/Time"}
        sha256: {type: string, pattern: "^[0-9a-f]{64}$"}
        damaged: {type: boolean}
        strand: {type: string}
        permission: {type: string}
    Link:
      type: object
      description: A link that is not verified has a reason, and no attestor or claims.
      required: [permission, kind, verified]
      properties:
        permission: {type: string}
        kind: {type: string}
        verified: {type: boolean}
        reason: {type: string}
        attestor: {type: string}
        assurance: {type: string}
        expires: {$ref: "#/components/schemas/Time"}
        claims: {type: object, additionalProperties: true}
    Event:
      type: object
      description: Also the body of a webhook.
      required: [id, type, timestamp, data]
      properties:
        id: {type: string}
        type: {type: string, examples: [permission.granted, permission.revoked, customer.signed-out]}
        timestamp: {$ref: "#/components/schemas/Time"}
        data:
          type: object
          required: [customer]
          properties:
            customer: {type: string}
            permission: {type: string}
            scopes: {$ref: "#/components/schemas/Names"}
            offer: {type: string}
            expires: {$ref: "#/components/schemas/Time"}
            reason: {type: string}
            deleteBy: {$ref: "#/components/schemas/Time"}
    Problem:
      type: object
      required: [title, status, detail, reason, temporary]
      properties:
        title: {type: string}
        status: {type: integer}
        detail: {type: string}
        reason:
          type: string
          description: |
            A reason of a gate, such as revoked or frequency, or unreachable, or one of these: wrong-secret, no-customer,
            no-permission, old-cursor, key-reused, in-progress, outcome-unknown.
        temporary: {type: boolean, description: The same request may succeed later without anybody's consent.}
        retryAfter: {type: integer, description: Seconds.}
