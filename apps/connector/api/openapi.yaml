openapi: 3.1.0
info:
  title: DCANN connector API
  version: "1"
  description: |
    A connector runs alongside your application. Customers sign in through it with their data passport, and agree to share
    some of their data. Your application then uses this API to read that data. The connector finds each customer's vault,
    verifies their grant and manages the access tokens for you.

    For example, to read a customer's purchases:

    ```sh
    curl -H "Authorization: Bearer $CONNECTOR_SECRET" \
      "$CONNECTOR_API/v1/customers/did:dcann:xz:bciqhpquwws7l6fucqrv5fztks2coqcfufqe37dgx6x4nezqsk6klbuy/records/purchase"
    ```

    A **permission** is what a customer has granted to your application. A **shape** is a standard format for records, such
    as `purchase` or `address`.

    ## Authentication

    Send your application's secret as a bearer token. An application can see only its own customers, and only the data that
    its scopes cover.

    ## Errors

    Errors are returned as `application/problem+json`, with a `reason` field that you can handle in code. If `temporary` is
    true, retry later, and respect the `Retry-After` header.

    ## Conventions

    Later releases may add fields to responses, so ignore any that you do not recognise. An unknown query parameter
    returns 400. The examples come from `dcann demo`.
security:
  - secret: []
paths:
  /v1/customers:
    get:
      operationId: listCustomers
      summary: List customers
      description: Returns a page of your application's customers, sorted by ID.
      parameters:
        - {name: after, in: query, description: The `next` value from the previous page., schema: {type: string}}
        - $ref: "#/components/parameters/limit"
      responses:
        "200":
          description: A page of customers.
          content:
            application/json:
              examples:
                customers: {$ref: "#/components/examples/Customers"}
              schema:
                type: object
                required: [customers]
                properties:
                  customers: {type: array, items: {$ref: "#/components/schemas/Customer"}, description: The customers.}
                  next: {type: string, description: Pass this as `after` to get the next page. Absent on the last page.}
        default: {$ref: "#/components/responses/Problem"}
  /v1/customers/{did}:
    parameters:
      - $ref: "#/components/parameters/did"
    get:
      operationId: getCustomer
      summary: Get a customer
      description: Returns a customer and their permissions.
      responses:
        "200":
          description: The customer.
          content:
            application/json:
              examples:
                oneCustomer: {$ref: "#/components/examples/OneCustomer"}
              schema: {$ref: "#/components/schemas/Customer"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: forgetCustomer
      summary: Delete a customer
      description: Deletes the customer and all of their events from your application, and gives up their permissions.
      responses:
        "204": {description: "The customer was deleted. If their vault is unavailable, the connector notifies it later."}
        default: {$ref: "#/components/responses/Problem"}
  /v1/customers/{did}/permissions/{id}:
    parameters:
      - $ref: "#/components/parameters/did"
      - {name: id, in: path, required: true, description: The permission's ID., schema: {type: string}}
    delete:
      operationId: giveUp
      summary: Give up a permission
      responses:
        "204":
          description: >-
            The permission has ended at the connector. Its grant ends too, unless another application uses it. If the
            customer's vault is unavailable, the connector notifies it later.
        default: {$ref: "#/components/responses/Problem"}
  /v1/customers/{did}/records/{shape}:
    parameters:
      - $ref: "#/components/parameters/did"
      - name: shape
        in: path
        required: true
        description: The shape of the records. `dcann shape list` prints all shapes.
        schema: {type: string, examples: [purchase, address]}
      - $ref: "#/components/parameters/permission"
    get:
      operationId: getRecords
      summary: Read a customer's records
      description: Returns the customer's valid records of one shape, oldest month first.
      parameters:
        - name: from
          in: query
          description: The first month to include, such as `2026-03`.
          schema: {$ref: "#/components/schemas/Month"}
        - {name: to, in: query, description: The last month to include., schema: {$ref: "#/components/schemas/Month"}}
        - name: format
          in: query
          description: "The response format. The default is `ndjson`, or `csv` if you send `Accept: text/csv`."
          schema: {type: string, enum: [ndjson, csv]}
      responses:
        "200":
          description: |
            One record per line. The `Dcann-Bad-Lines` trailer counts the invalid lines that were skipped.

            If reading fails after the first record, the last line is `{"error": <problem>}` in both formats, and the
            connector aborts the connection before the body is complete.
          content:
            application/x-ndjson:
              examples:
                purchaseLine: {$ref: "#/components/examples/PurchaseLine"}
              schema:
                oneOf:
                  - $ref: "#/components/schemas/RecordLine"
                  - type: object
                    required: [error]
                    properties:
                      error: {$ref: "#/components/schemas/Problem", description: The error that ended the response.}
            text/csv:
              examples:
                purchasesAsCSV: {$ref: "#/components/examples/PurchasesAsCSV"}
              schema: {type: string}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: appendRecords
      summary: Append records
      description: Signs the records with your company's key, and adds them to the customer's vault.
      parameters:
        - $ref: "#/components/parameters/key"
      requestBody:
        required: true
        description: The records, up to 16 MiB. If any record does not match the shape, none are appended.
        content:
          application/x-ndjson:
            examples:
              purchase: {$ref: "#/components/examples/Purchase"}
            schema: {$ref: "#/components/schemas/Record"}
          application/json:
            examples:
              purchase: {$ref: "#/components/examples/Purchase"}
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
      summary: List a customer's files
      description: Returns the files that your application's scopes cover.
      responses:
        "200":
          description: All files, sorted by name.
          content:
            application/json:
              examples:
                files: {$ref: "#/components/examples/Files"}
              schema:
                type: object
                required: [files]
                properties:
                  files: {type: array, items: {$ref: "#/components/schemas/File"}, description: The files.}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: appendFile
      summary: Append a file
      description: Adds a file to the customer's vault. It requires a scope that is not restricted to shapes.
      parameters:
        - $ref: "#/components/parameters/key"
      requestBody:
        required: true
        description: The file's content, up to 16 MiB. It is stored with the request's `Content-Type`.
        content:
          "*/*": {schema: {type: string, format: binary}}
      responses:
        "201": {$ref: "#/components/responses/Appended"}
        default: {$ref: "#/components/responses/Problem"}
  /v1/customers/{did}/files/{name}:
    parameters:
      - $ref: "#/components/parameters/did"
      - name: name
        in: path
        required: true
        description: The file's name, as it appears in the list of files. You do not need to percent-encode the slashes.
        schema: {type: string}
      - $ref: "#/components/parameters/permission"
      - $ref: "#/components/parameters/strand"
    get:
      operationId: getFile
      summary: Read a file
      description: >-
        Supports `HEAD`, range requests and conditional requests (RFC 9110). If the file is truncated or corrupt, the
        connector aborts the connection.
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
      summary: List a customer's identity links
      description: >-
        An identity link is a claim about the customer, such as a mobile number, that an accredited attestor has signed. The
        connector verifies each link again for every request.
      responses:
        "200":
          description: The links that your application's scopes cover.
          content:
            application/json:
              schema:
                type: object
                required: [links]
                properties:
                  links: {type: array, items: {$ref: "#/components/schemas/Link"}, description: The identity links.}
        default: {$ref: "#/components/responses/Problem"}
  /v1/events:
    get:
      operationId: listEvents
      summary: List events
      description: Returns events about your application's customers, oldest first. Webhooks deliver the same events.
      parameters:
        - {name: after, in: query, description: Returns the events after the one with this ID., schema: {type: string}}
        - $ref: "#/components/parameters/limit"
      responses:
        "200":
          description: A page of events. An empty page means that there are no new events yet.
          content:
            application/json:
              examples:
                events: {$ref: "#/components/examples/Events"}
              schema:
                type: object
                required: [events, next]
                properties:
                  events: {type: array, items: {$ref: "#/components/schemas/Event"}, description: The events.}
                  next: {type: string, description: Pass this as `after` in your next request.}
        default: {$ref: "#/components/responses/Problem"}
  /v1/openapi.yaml:
    get:
      operationId: getOpenAPI
      summary: Download the OpenAPI file
      security: []
      responses:
        "200":
          description: This specification.
          content:
            application/yaml: {}
components:
  securitySchemes:
    secret: {type: http, scheme: bearer, description: "Your application's secret, from the connector's settings."}
  parameters:
    did:
      name: did
      in: path
      required: true
      description: The customer's passport, which is the `sub` claim of their ID token.
      schema: {type: string}
    limit:
      name: limit
      in: query
      description: The maximum number of items to return.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    permission:
      name: permission
      x-go-name: PermissionID # a schema has the name Permission
      in: query
      description: >-
        Uses only the permission with this ID. By default, the connector prefers active permissions, then those that cover
        more months, then newer ones.
      schema: {type: string}
    strand:
      name: strand
      in: query
      description: Uses only the strand with this ID. The ID changes when the customer moves to another vault.
      schema: {type: string}
    key:
      name: Idempotency-Key
      in: header
      required: true
      description: >-
        A unique key for this append. Reuse it when you retry, so that the data is stored only once. Keys are scoped to one
        customer, and are remembered for at least 24 hours.
      schema: {type: string, minLength: 1, maxLength: 255}
  responses:
    Problem:
      description: An error.
      headers:
        Retry-After: {description: The number of seconds to wait before retrying., schema: {type: string, pattern: "^[0-9]+$"}}
        X-Request-Id:
          description: >-
            Identifies the request in the server's log. Present in every 5xx response, and in any response to a request that
            has a valid ID.
          schema: {type: string, pattern: "^[A-Za-z0-9._-]{1,64}$"}
      content:
        application/problem+json:
          examples:
            unknownCustomer: {$ref: "#/components/examples/UnknownCustomer"}
            missingScope: {$ref: "#/components/examples/MissingScope"}
          schema: {$ref: "#/components/schemas/Problem"}
    Appended:
      description: The vault has stored the data.
      headers:
        Idempotent-Replayed:
          description: Present if this is the stored response to an earlier request with the same key.
          schema: {type: string, const: "true"}
      content:
        application/json:
          schema:
            type: object
            required: [permission, files]
            properties:
              permission: {type: string, description: The ID of the permission that was used.}
              strand: {type: string, description: The strand that the file was added to. Absent for records.}
              files:
                type: array
                description: The file names that the vault chose. Records are stored in one file per month.
                items: {type: string}
    File:
      description: The file's content, with headers that stop browsers from running it as a web page.
      headers:
        Content-Disposition: {required: true, schema: {type: string, pattern: ^attachment}}
        Content-Security-Policy: {required: true, schema: {type: string, pattern: ^sandbox}}
        X-Content-Type-Options: {required: true, schema: {type: string, const: nosniff}}
        Etag: {schema: {type: string}}
        Repr-Digest: {description: The SHA-256 hash of the whole file (RFC 9530)., schema: {type: string}}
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
        id: {type: string, description: The customer's passport.}
        logId: {type: string, description: The hash that identifies the customer in the connector's access log.}
        created: {$ref: "#/components/schemas/Time", description: When the connector first recorded this customer.}
        signedIn: {$ref: "#/components/schemas/Time", description: The time of the customer's last login that is still valid.}
        permissions:
          type: array
          description: The customer's permissions, oldest first.
          items: {$ref: "#/components/schemas/Permission"}
    Permission:
      type: object
      description: The part of a customer's grant that your application's scopes cover.
      required: [id, state, scopes, provider, purpose, actions, classes, shapes, links, granted, expires]
      properties:
        id: {type: string, description: The permission's ID. It stays the same when the customer moves to another vault.}
        state:
          type: string
          enum: [active, suspended, revoked, expired]
          description: You can access data only while this is `active`. A `suspended` permission may become active again.
        reason:
          type: string
          description: >-
            Why the permission is suspended. A revoked one has `given-up` if your company ended it, `epoch-changed` if your
            company was sold, or `grantee-inactive` if its accreditation was revoked.
        scopes: {$ref: "#/components/schemas/Names", description: The scopes that the customer granted.}
        offer: {type: string, description: "The offer that the customer accepted, if any."}
        provider: {type: string, description: The identifier of the customer's vault provider.}
        purpose: {type: string, description: "What you may use the data for, as a term from the Data Privacy Vocabulary."}
        actions:
          type: array
          items: {type: string, enum: [read, append, subscribe]}
          description: The actions that the permission allows.
        classes: {$ref: "#/components/schemas/Names", description: The classes of personal data that the permission covers.}
        shapes: {$ref: "#/components/schemas/Names", description: The shapes of records that the permission is restricted to.}
        since: {$ref: "#/components/schemas/Month", description: The earliest month that the permission covers.}
        links: {$ref: "#/components/schemas/Names", description: The kinds of identity link that the customer has shared.}
        granted: {$ref: "#/components/schemas/Time", description: When the customer granted the permission.}
        expires: {$ref: "#/components/schemas/Time", description: When the permission expires.}
        ended: {$ref: "#/components/schemas/Time", description: When the permission ended.}
        deleteBy:
          $ref: "#/components/schemas/Time"
          description: >-
            The deadline for deleting all data that you read under this permission. A suspended permission has a deadline only
            once the customer's passport is closed permanently.
    Record:
      type: object
      additionalProperties: true
      description: A record. To see the schema for a shape, run `dcann shape show SHAPE`.
    RecordLine:
      type: object
      description: A record, with its source and the status of its signature.
      required: [record, source, file, signature]
      properties:
        record: {$ref: "#/components/schemas/Record", description: The record.}
        source:
          type: string
          description: >-
            Where the record came from. This is taken from the file's name, which the customer can choose, so do not rely on
            it.
        file: {type: string, description: The name of the file that contains the record.}
        signature:
          type: string
          enum: [valid, none, void, unchecked]
          description: >-
            `valid` if the accredited company in `signer` signed the record, `none` if it is unsigned, `void` if the signature
            is not valid, and `unchecked` if the signer cannot be verified right now.
        signer: {type: string, description: The identifier of the company that signed the record.}
        reason: {type: string, description: Why the signature is `void` or `unchecked`.}
    File:
      type: object
      required: [name, size, strand, permission]
      properties:
        name: {type: string, description: "The file's name, including any folders."}
        size: {type: integer, format: int64, description: The size in bytes.}
        modified: {$ref: "#/components/schemas/Time", description: The modification time.}
        sha256: {type: string, pattern: "^[0-9a-f]{64}$", description: "The SHA-256 hash of the content, in hexadecimal."}
        damaged: {type: boolean, description: Whether the vault has found that the content is missing or corrupt.}
        strand: {type: string, description: The strand that contains the file.}
        permission: {type: string, description: The ID of the permission that covers the file.}
    Link:
      type: object
      description: >-
        A signed claim about the customer. If it could not be verified, it has `reason` instead of `attestor` and `claims`.
      required: [permission, kind, verified]
      properties:
        permission: {type: string, description: The ID of the permission that includes the link.}
        kind: {type: string, description: "The kind of link, such as `mobile`."}
        verified: {type: boolean, description: Whether the link is currently valid.}
        reason: {type: string, description: Why the link is not valid.}
        attestor: {type: string, description: The organisation that signed the link.}
        assurance: {type: string, description: The level of assurance that the attestor states.}
        expires: {$ref: "#/components/schemas/Time", description: When the link expires.}
        claims: {type: object, additionalProperties: true, description: The claims that the customer has disclosed.}
    Event:
      type: object
      description: An event about a customer. A webhook has the same body.
      required: [id, type, timestamp, data]
      properties:
        id: {type: string, description: The event's unique ID.}
        type: {type: string, examples: [permission.granted, permission.revoked, customer.signed-out], description: What happened.}
        timestamp: {$ref: "#/components/schemas/Time", description: When it happened.}
        data:
          type: object
          description: The details of the event.
          required: [customer]
          properties:
            customer: {type: string, description: The customer's passport.}
            permission: {type: string, description: The ID of the permission that the event is about.}
            scopes: {$ref: "#/components/schemas/Names", description: The scopes that the customer granted.}
            offer: {type: string, description: "The offer that the customer accepted, if any."}
            expires: {$ref: "#/components/schemas/Time", description: When the permission expires.}
            reason: {type: string, description: "Why the permission was suspended or revoked, as in a permission."}
            deleteBy:
              $ref: "#/components/schemas/Time"
              description: The deadline for deleting the data that you read under this permission.
    Problem:
      type: object
      required: [title, status, detail, reason, temporary]
      properties:
        title: {type: string, description: The text of the HTTP status.}
        status: {type: integer, description: The HTTP status code.}
        detail: {type: string, description: What went wrong. The wording may change.}
        reason:
          type: string
          description: >-
            The kind of error. It is either a reason from the vault's gate, such as `revoked` or `frequency`, or one of
            `unreachable`, `wrong-secret`, `no-customer`, `no-permission`, `old-cursor`, `key-reused`, `in-progress` and
            `outcome-unknown`.
        cause:
          type: string
          description: >-
            A stable code that says why the request failed, such as `timeout` or `disk-full`. The list is open, and a missing
            cause promises nothing. The manual's HTTP reference lists the codes.
        temporary: {type: boolean, description: "Whether the same request may succeed later, without any new consent."}
        retryAfter: {type: integer, description: The number of seconds to wait before retrying.}
  # The examples are requests to `dcann demo` and its responses, unchanged.
  # scripts/repocheck validates them against their schemas.
  examples:
    Customers:
      summary: One customer
      value:
        {
          "customers": [
            {
              "id": "did:dcann:xz:bciqhpquwws7l6fucqrv5fztks2coqcfufqe37dgx6x4nezqsk6klbuy",
              "logId": "794ca855710f46e9d51928d8e18057e1",
              "created": "2027-01-04T17:25:03Z",
              "signedIn": "2027-01-04T17:25:03Z",
              "permissions": [
                {
                  "id": "prm_90f8edb41467886061411814",
                  "state": "active",
                  "scopes": ["purchases"],
                  "provider": "did:dcann:xy:bciqf3lt3mh5nj3je6zfr4amg43jj3tu3z36j732q7ajk5vkmw5syi5i",
                  "purpose": "https://w3id.org/dpv#ServiceProvision",
                  "actions": ["read", "subscribe"],
                  "classes": ["https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"],
                  "shapes": ["purchase"],
                  "since": "2026-01",
                  "links": [],
                  "granted": "2027-01-04T17:25:03Z",
                  "expires": "2028-01-04T17:25:03Z"
                }
              ]
            }
          ]
        }
    OneCustomer:
      summary: A customer who shares a year of purchases
      value:
        {
          "id": "did:dcann:xz:bciqhpquwws7l6fucqrv5fztks2coqcfufqe37dgx6x4nezqsk6klbuy",
          "logId": "794ca855710f46e9d51928d8e18057e1",
          "created": "2027-01-04T17:25:03Z",
          "signedIn": "2027-01-04T17:25:03Z",
          "permissions": [
            {
              "id": "prm_90f8edb41467886061411814",
              "state": "active",
              "scopes": ["purchases"],
              "provider": "did:dcann:xy:bciqf3lt3mh5nj3je6zfr4amg43jj3tu3z36j732q7ajk5vkmw5syi5i",
              "purpose": "https://w3id.org/dpv#ServiceProvision",
              "actions": ["read", "subscribe"],
              "classes": ["https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"],
              "shapes": ["purchase"],
              "since": "2026-01",
              "links": [],
              "granted": "2027-01-04T17:25:03Z",
              "expires": "2028-01-04T17:25:03Z"
            }
          ]
        }
    PurchaseLine:
      summary: A line with one purchase
      value:
        {
          "record": {
            "id": "1",
            "orderDate": "2027-01-02",
            "seller": "Corner Shop",
            "name": "Coffee beans",
            "orderQuantity": 1,
            "price": "14.50",
            "priceCurrency": "EUR"
          },
          "source": "manual",
          "file": "purchase/2027-01.manual.ndjson",
          "signature": "none"
        }
    PurchasesAsCSV:
      summary: One purchase
      value: "id,orderDate,seller,name,orderQuantity,price,priceCurrency,orderNumber,productID,dcann_source,dcann_signature,dcann_signer,dcann_reason\n1,2027-01-02,Corner Shop,Coffee beans,1,14.50,EUR,,,manual,none,,\n"
    Purchase:
      summary: A purchase
      value:
        {
          "id": "1",
          "orderDate": "2027-01-02",
          "seller": "Corner Shop",
          "name": "Coffee beans",
          "orderQuantity": 1,
          "price": "14.50",
          "priceCurrency": "EUR"
        }
    Files:
      summary: One file
      value:
        {
          "files": [
            {
              "name": "purchase/2027-01.manual.ndjson",
              "size": 137,
              "modified": "2027-01-04T17:25:02Z",
              "sha256": "c2e0e5b29c569e19ba713c045cb9d0f0044d313307afb6dabd24b718c9a0391c",
              "strand": "str_ed760d2d9ebda3fa",
              "permission": "prm_90f8edb41467886061411814"
            }
          ]
        }
    Events:
      summary: A customer granted a permission
      value:
        {
          "events": [
            {
              "id": "evt_066441c5235185",
              "type": "permission.granted",
              "timestamp": "2027-01-04T17:25:03Z",
              "data": {
                "customer": "did:dcann:xz:bciqhpquwws7l6fucqrv5fztks2coqcfufqe37dgx6x4nezqsk6klbuy",
                "permission": "prm_90f8edb41467886061411814",
                "scopes": ["purchases"],
                "expires": "2028-01-04T17:25:03Z"
              }
            }
          ],
          "next": "evt_066441c5235185"
        }
    UnknownCustomer:
      summary: An unknown customer
      value:
        {
          "title": "Not Found",
          "status": 404,
          "detail": "the application has no such customer or permission",
          "reason": "no-customer",
          "temporary": false
        }
    MissingScope:
      summary: No scope covers the request
      value:
        {
          "title": "Forbidden",
          "status": 403,
          "detail": "the customer has not granted any scope that lets the application see identity links: request such a scope in a login",
          "reason": "no-permission",
          "temporary": false
        }
