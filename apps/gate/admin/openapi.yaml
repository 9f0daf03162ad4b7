openapi: 3.1.0
info:
  title: DCANN gate
  version: "1"
  description: |
    A gate is the server at a vault provider's endpoint. A passport's **holder** uses it to store files and to deposit
    **grants**, which record the holder's signed consent. A **company** uses the gate to read the data that a grant covers.
    The gate signs a **receipt** for each access, so the holder can see who read what.

    Each strand of a passport has one **folder** for its files. Paths and JSON members call that folder a *place*.

    To read a customer's data as a company:

    1. Look up the provider in the registry, and verify the result. Its first endpoint is the gate's *issuer*, and all paths
       in this file are relative to that URL.
    2. Get the gate's metadata, and check that `dcann_provider` is the provider that you expect. Never follow redirects.
    3. Request an access token with the scope `grant:<name>`.
    4. List and read the files at the token's `locations`:

    ```sh
    curl -H "Authorization: Bearer $TOKEN" 'http://localhost:30092/s/ilvcpplb2blp6lynqi4nxnjrpk/'
    ```

    ## Authentication

    The gate uses OAuth 2.0 client credentials. You do not need to register or to have a client secret. Instead, you sign a
    JWT with a key from your registry record, and exchange it for a bearer token at `POST /dcann/token`.

    ## Errors

    Errors are returned as `application/problem+json` (RFC 9457), with a `reason` field that you can handle in code. The token
    endpoint returns OAuth errors (RFC 6749) instead, and adds the same `reason` field.

    A gate with the `mark` feature adds the header `Dcann-Gate: 1` to every response, except for the health checks and this
    file. A response without that header may come from a proxy, whatever its status. See "Whose answer it is" in `FORMAT.md`.

    ## Conventions

    - Later releases may add fields to responses, so ignore any that you do not recognise.
    - Some operations need an optional feature. The gate lists its features in the metadata's `dcann_features`.
    - Web pages on any origin can call the gate, and every path supports `OPTIONS`. Every path that supports `GET` also
      supports `HEAD`.
    - If the gate runs with `--upstream`, the storage server behind it determines the media types of files and the format of
      listings.

    The examples come from `dcann demo`. `FORMAT.md`, in the `apps` directory of DCANN's source code, specifies grants
    and receipts. `registry/FORMAT.md` specifies disclosures.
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
      summary: Get the gate's metadata
      description: >-
        Returns the gate's OAuth metadata (RFC 8414), features and terms. Unlike the other paths, this one is at the root of
        the host. If the issuer has a path, append it to this one.
      security: []
      responses:
        "200":
          description: The metadata.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Metadata"}
              examples:
                gateMetadata: {$ref: "#/components/examples/GateMetadata"}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/token:
    post:
      operationId: token
      summary: Get an access token
      description: |
        Exchanges a signed JWT for a bearer token (RFC 6749 and RFC 7523). A token for a grant comes with the grant itself,
        and with the URLs that it covers.

        After the provider has erased a customer, the company gets the reason `revoked`, or `replaced` with the successor,
        until at least a day after the grant's expiry.
      security: []
      requestBody:
        required: true
        content:
          application/x-www-form-urlencoded:
            examples:
              tokenRequest: {$ref: "#/components/examples/TokenRequest"}
            schema:
              type: object
              required: [grant_type, scope, client_assertion_type, client_assertion]
              properties:
                grant_type: {type: string, const: client_credentials, description: Always `client_credentials`.}
                scope:
                  type: string
                  pattern: "^(holder|grantee|grant:b[a-z2-7]+)$"
                  description: >-
                    `grant:<name>` to use a grant, `grantee` to manage your company's grants and receipts, or `holder` to
                    manage your own vault.
                client_id: {$ref: "#/components/schemas/ID", description: The identifier of your passport or organisation.}
                client_assertion_type:
                  type: string
                  const: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
                  description: Always `urn:ietf:params:oauth:client-assertion-type:jwt-bearer`.
                client_assertion:
                  type: string
                  description: >-
                    A JWT with your identifier as `iss` and `sub`, the gate's issuer as `aud`, and a `jti` that you use only
                    once. It can be valid for at most 5 minutes. For the `holder` scope, sign it with one of the passport's
                    `auth` keys. For other scopes, sign it with one of the organisation's `sign` keys.
                dcann_grant:
                  type: string
                  description: >-
                    The grant named in `scope`, or one of its predecessors at this provider, as a JWS. It lets the gate report
                    that a grant has ended even if the gate lost that grant in a restore. Any other value is ignored.
      responses:
        "200":
          description: The access token.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Token"}
              examples:
                grantToken: {$ref: "#/components/examples/GrantToken"}
        default:
          description: >-
            An OAuth error. 400 `invalid_scope` means that access is denied, and retrying will not help. 401 `invalid_client`
            means that the client assertion is not valid. Retry after a 429, 502 or 503.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TokenError"}
              examples:
                revokedGrant: {$ref: "#/components/examples/RevokedGrant"}
            application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}
  /dcann/places/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The strand's ID., schema: {type: string}}
    put:
      operationId: putPlace
      summary: Create or update a folder
      description: |
        Creates a folder, links it to its strand, or performs one step of a move between vaults. The gate chooses the folder's
        path. You can safely repeat the request.

        A request can have at most one of `disclosure`, `from`, `to`, `cancel` and `arrived`. See "Moving a strand" in
        `FORMAT.md`.
      security: [{token: [holder]}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                invitation:
                  type: string
                  description: An invitation code, if the provider requires one for new customers. A code with folders is refused.
                disclosure: {type: string, description: The disclosure of the strand that points to this folder.}
                from: {$ref: "#/components/schemas/End", description: Starts a move into this folder from the given one.}
                room:
                  type: object
                  description: With `from`, the space that the move needs. The request fails if it does not fit in the quota.
                  properties:
                    files: {type: integer, description: The number of files.}
                    bytes: {type: integer, format: int64, description: Their total size in bytes.}
                    largest: {type: integer, format: int64, description: The size of the largest file in bytes.}
                path: {type: string, description: "The folder's path. Send it with `to`, `cancel` and `arrived`."}
                to: {$ref: "#/components/schemas/End", description: Starts a move from this folder to the given one.}
                freeze: {type: boolean, description: "With `to`, makes the folder reject writes with the reason `moving`."}
                cancel: {type: boolean, description: Cancels a move. The folder clears `to` and accepts writes again.}
                arrived: {type: boolean, description: Marks the move from the folder's `from` as complete.}
      responses:
        "200": {description: The existing folder., content: {application/json: {schema: {$ref: "#/components/schemas/Place"}}}}
        "201":
          description: The folder was created.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Place"}
              examples:
                newPlace: {$ref: "#/components/examples/NewPlace"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: deleteCopied
      summary: Delete files that a move has copied
      description: >-
        A gate with the `by-name` feature deletes exactly these files from its upstream, even if the folder is frozen. Any other
        gate deletes none, because it keeps the files with the deleted folder. You can safely repeat the request.
      security: [{token: [holder]}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/CopiedFiles"}}}
      responses:
        "200":
          description: The files that the gate has deleted.
          content: {application/json: {schema: {$ref: "#/components/schemas/CopiedFiles"}}}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: deletePlace
      summary: Delete a folder
      description: >-
        Revokes the folder's grants, and deletes the folder and its files. A gate with an upstream tests that server first, as
        it does before a move. It responds with `testing` until the test has ended, and with `unsafe-storage` if it must keep
        the folder. With `files-remain`, the folder is deleted, but the upstream may still have its files. A repetition then
        succeeds.
      security: [{token: [holder]}]
      parameters:
        - {name: path, in: query, required: true, description: The folder's path., schema: {type: string}}
        - name: copied
          in: query
          description: >-
            Send it at the end of a move. A gate with the `by-name` feature then deletes no file. With `all`, it responds with
            `precondition` if the folder still lists one.
          schema: {type: string, enum: [all, some]}
      responses:
        "204": {description: The folder was deleted.}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/invitation:
    post:
      operationId: redeemInvitation
      summary: Redeem an invitation with folders
      description: >-
        Gives the holder each existing folder that the invitation carries. The same holder can safely repeat the
        request. See "An invitation with folders" in `FORMAT.md`.
      security: [{token: [holder]}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [invitation]
              properties:
                invitation: {type: string, description: "The whole code, `SECRET@PROVIDER`."}
                taken: {type: array, items: {type: string}, description: "The IDs that the passport uses, which no new folder gets."}
      responses:
        "200":
          description: The invitation's folders, which belong to the holder.
          content:
            application/json:
              schema:
                type: object
                required: [places]
                properties:
                  places:
                    type: array
                    description: One entry for each folder.
                    items:
                      type: object
                      required: [id, path, class]
                      properties:
                        id: {type: string, description: The ID for its strand.}
                        path: {type: string, description: The folder's path.}
                        class: {type: array, items: {type: string}, description: The data classes that the provider names for its files.}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/holder:
    get:
      operationId: holder
      summary: List the holder's folders and grants
      description: Returns all of the holder's folders, and one page of the holder's grants.
      security: [{token: [holder]}]
      parameters: [{$ref: "#/components/parameters/after"}]
      responses:
        "200":
          description: The folders and grants.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Holder"}
              examples:
                placesAndGrants: {$ref: "#/components/examples/PlacesAndGrants"}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/grants:
    post:
      operationId: deposit
      summary: Deposit a grant
      description: >-
        The holder sends a signed grant to the gate, so that the company can use it. Depositing a paused grant again confirms
        it.
      security: [{token: [holder]}]
      requestBody:
        required: true
        description: >-
          The grant, as a compact JWS. An ES256 signature may have a high or a low `s` value. The gate stores the low form.
        content:
          application/jwt:
            schema: {type: string, format: binary}
            examples:
              signedGrant: {$ref: "#/components/examples/SignedGrant"}
      responses:
        "200": {$ref: "#/components/responses/Receipted"}
        "201": {$ref: "#/components/responses/Receipted"}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/grants/{name}:
    delete:
      operationId: revoke
      summary: Revoke a grant
      description: >-
        Permanently ends a grant. Either the holder or the company can do this. The holder can also pass `provider` and
        `successor` to direct the company to a replacement grant.
      security: [{token: [holder]}, {token: [grantee]}]
      parameters:
        - {name: name, in: path, required: true, description: The grant's name., schema: {$ref: "#/components/schemas/Name"}}
        - name: provider
          in: query
          description: The provider that has the replacement grant.
          schema: {$ref: "#/components/schemas/ID"}
        - name: successor
          in: query
          description: The name of the replacement grant.
          schema: {$ref: "#/components/schemas/Name"}
      responses:
        "200": {$ref: "#/components/responses/Receipted"}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/receipts:
    get:
      operationId: receipts
      summary: List receipts
      description: >-
        Returns a page of receipts, oldest first. With `before`, it returns the newest first. An empty page marks the end.
      security: [{token: [holder]}, {token: [grantee]}]
      parameters:
        - {$ref: "#/components/parameters/after"}
        - name: before
          in: query
          allowEmptyValue: true
          description: >-
            Pass an empty value to get the newest receipts, and then the `cursor` of the last line to get older ones. Cannot
            be combined with `after`.
          schema: {type: string}
        - name: limit
          in: query
          description: The maximum number of receipts to return.
          schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}
      responses:
        "200":
          description: One JSON object per line. The schema describes a single line.
          content:
            application/x-ndjson:
              schema: {$ref: "#/components/schemas/ReceiptLine"}
              examples:
                readReceipt: {$ref: "#/components/examples/ReadReceipt"}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/news:
    get:
      operationId: news
      summary: List a company's new receipts and changed grants
      description: |
        Returns a page of the grant feed: the company's receipts, and the grants whose data has changed. It requires the `news`
        feature, and does not count as an access.

        A gate with the `notices` feature tells you when the feed has new entries, by posting `{"provider":"<DID>"}` to
        `/.well-known/dcann-notices` on your accredited domain.
      security: [{token: [grantee]}]
      parameters:
        - {$ref: "#/components/parameters/after"}
        - name: rewind
          in: query
          description: >-
            After a `reset`, go back only as far as the data that may have been lost. Unless that is the very beginning, the
            page with `reset` has only `next` and `more`. A gate without the `rewind` feature ignores this parameter.
          schema: {type: string, enum: [short]}
      responses:
        "200":
          description: A page of the grant feed, oldest first.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/News"}
              examples:
                newReceipts: {$ref: "#/components/examples/NewReceipts"}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/deleted:
    get:
      operationId: deleted
      summary: List deleted files and folders
      description: Returns a page of the deleted or overwritten items that can still be restored.
      security: [{token: [holder]}]
      parameters: [{$ref: "#/components/parameters/after"}]
      responses:
        "200":
          description: A page of items, oldest first.
          content: {application/json: {schema: {$ref: "#/components/schemas/DeletedList"}}}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/deleted/{id}:
    get:
      operationId: getDeleted
      summary: Download a deleted file
      description: >-
        Returns the content of a deleted file, even if its folder was deleted too. It requires the `moves` and `deleted`
        features.
      security: [{token: [holder]}]
      parameters: [{name: id, in: path, required: true, description: The ID of the deleted item., schema: {type: string}}]
      responses:
        "200": {description: The file's content., content: {"*/*": {}}}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: undelete
      summary: Restore a deleted file or folder
      security: [{token: [holder]}]
      parameters: [{name: id, in: path, required: true, description: The ID of the deleted item., schema: {type: string}}]
      responses:
        "204": {description: The item was restored.}
        default: {$ref: "#/components/responses/Problem"}
  /dcann/livez:
    get:
      operationId: live
      summary: Check that the gate is running
      security: []
      responses:
        "200": {$ref: "#/components/responses/Text"}
  /dcann/readyz:
    get:
      operationId: ready
      summary: Check that the gate is ready
      description: To see why a gate is not ready, send the request to its `--monitor` address or to the admin socket.
      security: []
      parameters:
        - {name: format, in: query, description: Set to `json` to receive a JSON response., schema: {type: string}}
      responses:
        "200": {$ref: "#/components/responses/Readiness"}
        "503": {$ref: "#/components/responses/Readiness"}
  /dcann/openapi.yaml:
    get:
      operationId: openapi
      summary: Download the OpenAPI file
      security: []
      responses:
        "200": {description: This specification., content: {application/yaml: {schema: {type: string}}}}
  /{folder}/:
    parameters:
      - name: folder
        in: path
        required: true
        description: The path of a folder, optionally followed by a subfolder. You do not need to percent-encode the slashes.
        schema: {type: string}
    get:
      operationId: list
      summary: List a folder
      description: >-
        Returns a page of files and subfolders, sorted by name. If the grant has `shapes`, the listing includes only files of
        those shapes from the grant's `since` month onwards, and their folders. You do not need a token for an open grant,
        which is a grant to anyone.
      security: [{token: [holder]}, {token: ["grant:<name>"]}, {}]
      parameters:
        - {$ref: "#/components/parameters/after"}
        - name: prefix
          in: query
          description: Returns only the names in this folder that start with this text, such as `2026-03.`
          schema: {type: string, maxLength: 255, pattern: "^[^/]*$"}
      responses:
        "200":
          description: A page of files and folders.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Listing"}
              examples:
                files: {$ref: "#/components/examples/Files"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      operationId: append
      summary: Append a file
      description: |
        Adds a file to a folder. The grant must include the `append` action. The gate chooses the file's name. If you pass
        `shape` and `month`, the name is `SHAPE/MONTH.added-RANDOM.ndjson`.

        If the grant has `shapes`, both parameters are required. You can then append only those shapes, and only from the
        grant's `since` month onwards.
      security: [{token: ["grant:<name>"]}]
      parameters:
        - name: shape
          in: query
          description: The shape of the records in the file, such as `purchase`.
          schema: {type: string, pattern: "^[a-z][a-z0-9-]{0,31}$"}
        - name: month
          in: query
          description: The month that the records belong to, such as `2026-03`.
          schema: {type: string, pattern: "^[0-9]{4}-(0[1-9]|1[0-2])$"}
      requestBody: {$ref: "#/components/requestBodies/Upload"}
      responses:
        "201": {$ref: "#/components/responses/Receipted"}
        default: {$ref: "#/components/responses/Problem"}
  /{file}:
    parameters:
      - name: file
        in: path
        required: true
        description: The path of a folder, followed by a slash and the file's name. You do not need to percent-encode the slashes.
        schema: {type: string}
    get:
      operationId: read
      summary: Read a file
      description: |
        Returns a file's content. Range and conditional requests follow RFC 9110.

        If you read under a grant, the gate stores a receipt before it sends the first byte. An open grant needs no token, and
        its reads have no receipts. If the grant has `shapes`, files outside them return `not-found`.

        If the gate runs with `--upstream`, the holder also receives a `Dcann-Revision` header, which orders the versions that
        the gate has written.
      security: [{token: [holder]}, {token: ["grant:<name>"]}, {}]
      responses:
        "200": {$ref: "#/components/responses/File"}
        "206": {$ref: "#/components/responses/File"}
        "304": {description: The file has not changed.}
        default: {$ref: "#/components/responses/Problem"}
    put:
      operationId: write
      summary: Upload a file
      description: |
        Creates or replaces a file atomically. `If-Match` and `If-None-Match` follow RFC 9110. You can also send these
        headers:

        - `Repr-Digest` with a `sha-256` value. If the content does not match, the upload fails with the reason `damaged`.
        - `Dcann-Modified` with an RFC 3339 time, which listings then show for the file.
        - `Dcann-Spelling: any`, to make a `PUT` or `DELETE` also match a name that differs only in Unicode normalisation. A
          `GET` always does this.
      security: [{token: [holder]}]
      requestBody: {$ref: "#/components/requestBodies/Upload"}
      responses:
        "201": {description: The file was created.}
        "204": {description: The file was replaced.}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      operationId: delete
      summary: Delete a file
      security: [{token: [holder]}]
      responses:
        "204": {description: The file was deleted.}
        default: {$ref: "#/components/responses/Problem"}
components:
  securitySchemes:
    token:
      type: oauth2
      flows:
        clientCredentials:
          tokenUrl: dcann/token
          scopes:
            holder: Manage a passport's folders, files, grants and receipts
            grantee: Read a company's receipts, and give up its grants
            "grant:<name>": Access the data that the named grant covers
  parameters:
    after:
      name: after
      in: query
      allowEmptyValue: true
      description: The `next` value from the previous page, or the `cursor` of its last line.
      schema: {type: string}
  requestBodies:
    Upload:
      required: true
      content: {"*/*": {schema: {type: string, format: binary}}}
  responses:
    Readiness:
      description: Whether the gate is ready.
      content:
        text/plain: {schema: {type: string}}
        application/json: {schema: {type: object, required: [ready], properties: {ready: {type: boolean}}}}
    Text: {description: A line of text., content: {text/plain: {schema: {type: string}}}}
    File:
      description: The file's content, with the media type that it was stored with.
      headers:
        Content-Security-Policy: {required: true, schema: {type: string, pattern: sandbox}}
        X-Content-Type-Options: {required: true, schema: {type: string, const: nosniff}}
        ETag: {schema: {type: string}}
        Repr-Digest:
          description: >-
            The SHA-256 hash of the whole file (RFC 9530). Verify it, because the gate checks only files of up to 256 KiB.
          schema: {type: string}
        Dcann-Modified: {description: The modification time that the holder set., schema: {type: string}}
        Link: {description: The licence of an open grant., schema: {type: string}}
      content: {"*/*": {}}
    Receipted:
      description: The receipt, which the gate has stored durably.
      content:
        application/json:
          examples:
            deposited: {$ref: "#/components/examples/Deposited"}
            revoked: {$ref: "#/components/examples/Revoked"}
          schema:
            type: object
            required: [receipt]
            properties:
              name: {type: string, description: "The name of the grant, or of the appended file."}
              receipt: {$ref: "#/components/schemas/JWS", description: "The receipt, signed by the provider."}
    Problem:
      description: An error.
      headers:
        Retry-After: {description: The number of seconds to wait before retrying., schema: {type: string, pattern: "^[0-9]+$"}}
        X-Request-Id:
          description: >-
            Identifies the request in the server's log. Present in every 5xx response, and in any response to a request that
            has a valid ID.
          schema: {type: string, pattern: "^[A-Za-z0-9._-]{1,64}$"}
        WWW-Authenticate: {description: Present with 401 and 403 (RFC 6750)., schema: {type: string, pattern: ^Bearer}}
        Content-Range: {description: "With a 416, the size of the file.", schema: {type: string}}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            missingFile: {$ref: "#/components/examples/MissingFile"}
            outsideGrant: {$ref: "#/components/examples/OutsideGrant"}
  schemas:
    ID:
      type: string
      pattern: "^did:dcann:[a-z]{2}:b[a-z2-7]+$"
      description: The identifier (DID) of a passport or an organisation.
    Name:
      type: string
      description: A grant's name, which is its unique ID. It is a hash of the signed grant.
      pattern: "^b[a-z2-7]+$"
    JWS:
      type: string
      pattern: "^[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+$"
      description: A JWS in the compact serialisation.
    Time: {type: string, format: date-time}
    Texts: {type: array, items: {type: string}}
    Metadata:
      type: object
      required: [issuer, token_endpoint, dcann_provider]
      properties:
        issuer: {type: string, format: uri, description: The gate's base URL. Use it as the `aud` of client assertions.}
        token_endpoint: {type: string, format: uri, description: The URL for requesting access tokens.}
        grant_types_supported: {$ref: "#/components/schemas/Texts", description: The supported OAuth grant types.}
        response_types_supported:
          $ref: "#/components/schemas/Texts"
          description: Empty, because the gate has no authorisation endpoint.
        token_endpoint_auth_methods_supported:
          $ref: "#/components/schemas/Texts"
          description: How clients authenticate at the token endpoint.
        token_endpoint_auth_signing_alg_values_supported:
          $ref: "#/components/schemas/Texts"
          description: The signature algorithms accepted for client assertions.
        scopes_supported:
          $ref: "#/components/schemas/Texts"
          description: The supported scopes, in addition to `grant:<name>`.
        authorization_details_types_supported:
          $ref: "#/components/schemas/Texts"
          description: The types that appear in a token's `authorization_details`.
        dcann_provider:
          $ref: "#/components/schemas/ID"
          description: The provider that runs this gate. Check that it is the one that you looked up.
        dcann_features: {$ref: "#/components/schemas/Texts", description: The optional features that this gate supports.}
        dcann_space:
          type: integer
          format: int64
          description: The storage quota for each passport, in bytes. Absent if there is no quota.
        dcann_max_file_bytes:
          type: integer
          format: int64
          description: The maximum size of a file, in bytes.
        dcann_price:
          type: string
          description: The price for customers, which is `free` or an amount such as `2.50 EUR/month` or `20 EUR/year`.
        op_tos_uri: {type: string, format: uri, description: The URL of the provider's terms for customers.}
        dcann_invitations: {type: boolean, description: Whether new customers need an invitation.}
    Token:
      type: object
      required: [access_token, token_type, expires_in]
      properties:
        access_token: {type: string, description: The token to send in the `Authorization` header.}
        token_type: {type: string, const: Bearer, description: Always `Bearer`.}
        expires_in: {type: integer, description: "The token's lifetime, in seconds."}
        grant:
          $ref: "#/components/schemas/JWS"
          description: >-
            The grant, signed by the holder. Present only for a `grant:<name>` scope. Verify it before you use the data.
        authorization_details:
          type: array
          description: What the token allows. Present only for a `grant:<name>` scope.
          items:
            type: object
            required: [type, actions, locations]
            properties:
              type: {type: string, const: "urn:dcann:strand", description: Always `urn:dcann:strand`.}
              actions:
                type: array
                items: {type: string, enum: [read, append, subscribe]}
                description: The actions that the grant allows.
              locations:
                type: array
                items: {type: string, format: uri, pattern: /$}
                description: The URLs of the folders that the grant covers.
              dcann_classes:
                description: >-
                  The classes of data in the strand at each location. Present if the grant has `shapes` or several classes.
                type: object
                additionalProperties: {$ref: "#/components/schemas/Texts"}
    Place:
      type: object
      description: The folder behind one strand of a passport.
      required: [id, path, state]
      properties:
        id: {type: string, description: The strand's ID.}
        path: {type: string, description: "The folder's path, relative to the issuer."}
        state:
          type: string
          enum: [waiting, ready, unknown]
          description: >-
            `ready` while the passport's verified record lists one of this folder's disclosures, and `waiting` otherwise. It is
            `unknown` if the gate cannot verify the record right now.
        disclosure: {type: string, description: The disclosure of the strand that points to this folder.}
        from: {$ref: "#/components/schemas/End", description: The source of a move into this folder.}
        arrived: {type: boolean, description: Whether the move from `from` is complete.}
        to: {$ref: "#/components/schemas/End", description: The destination of a move out of this folder.}
        frozen: {type: boolean, description: Whether the folder rejects writes because it is being moved.}
        used:
          type: boolean
          description: >-
            Whether the folder has been in use, because it was once ready, the provider has mapped it, or another move has
            filled it.
    CopiedFiles:
      type: object
      description: Files of a folder that a move has copied.
      required: [path, names]
      properties:
        path: {type: string, description: The folder's path.}
        names: {type: array, maxItems: 20, items: {type: string}, description: "The files' exact names, such as `2026/march.json`."}
    End:
      type: object
      description: The folder at the other end of a move.
      required: [provider, path]
      properties:
        provider: {$ref: "#/components/schemas/ID", description: The provider that hosts that folder.}
        path: {type: string, description: The path of that folder.}
    Holder:
      type: object
      required: [places, grants]
      properties:
        places: {type: array, items: {$ref: "#/components/schemas/Place"}, description: All of the holder's folders.}
        grants:
          type: array
          description: A page of the holder's grants.
          items:
            type: object
            required: [name, grant, status]
            properties:
              name: {$ref: "#/components/schemas/Name", description: The grant's name.}
              grant: {$ref: "#/components/schemas/JWS", description: "The grant, as the holder signed it."}
              status:
                type: string
                enum: [live, revoked, replaced, expired, paused]
                description: The grant's status. A `paused` grant works again once the holder deposits it again.
              provider:
                $ref: "#/components/schemas/ID"
                description: For a replaced grant, the provider that has the replacement.
              successor: {$ref: "#/components/schemas/Name", description: "For a replaced grant, the name of the replacement."}
              receipt: {$ref: "#/components/schemas/JWS", description: "The final receipt, if the grant was revoked or replaced."}
        next: {type: string, description: Pass this as `after` to get the next page. Absent on the last page.}
        lost:
          type: array
          description: Periods during which writes may have been lost. It requires the `journal` feature.
          items:
            type: object
            required: [from, to]
            properties:
              from: {type: string, format: date-time, description: The start of the period.}
              to: {type: string, format: date-time, description: The end of the period.}
    ReceiptLine:
      type: object
      required: [cursor, receipt]
      properties:
        cursor: {type: string, description: Pass this as `after` or `before` to continue from this receipt.}
        receipt: {$ref: "#/components/schemas/JWS", description: "The receipt, signed by the provider."}
    News:
      type: object
      required: [receipts, changed, next]
      properties:
        receipts: {type: array, items: {$ref: "#/components/schemas/ReceiptLine"}, description: "The new receipts, oldest first."}
        changed:
          type: array
          description: The grants with the `subscribe` action whose data has changed.
          items:
            type: object
            required: [grant, count]
            properties:
              grant: {$ref: "#/components/schemas/Name", description: The grant's name.}
              count: {type: integer, format: int64, description: The total number of changes to the data that the grant covers.}
        origins:
          type: array
          description: >-
            For each grant that is revoked in this page's receipts, the grant at another vault that it had replaced, if there
            is one.
          items:
            type: object
            required: [grant, holder, replaces, iat]
            properties:
              grant: {$ref: "#/components/schemas/Name", description: The name of the revoked grant.}
              holder: {type: string, description: The holder's passport.}
              replaces: {$ref: "#/components/schemas/Name", description: The name of the grant at the other vault.}
              iat:
                type: integer
                format: int64
                description: When its first replacement at this gate was signed, in seconds since the Unix epoch.
        next: {type: string, description: Pass this as `after` in your next request.}
        more: {type: boolean, description: "If `true`, fetch the next page immediately."}
        reset:
          type: boolean
          description: >-
            If `true`, the gate has lost some of the data before your cursor. Unless you passed `rewind`, this page starts
            again from the beginning.
    Listing:
      type: object
      required: [items]
      properties:
        items:
          type: array
          description: The files and folders, sorted by name.
          items:
            type: object
            required: [name, size]
            properties:
              name:
                type: string
                description: >-
                  The name, which ends in `/` for a folder. The character U+2052 before two hexadecimal digits stands for `%`.
              size: {type: integer, format: int64, description: The size in bytes.}
              modified: {$ref: "#/components/schemas/Time", description: "The modification time, which the holder can set."}
              sha256:
                type: string
                pattern: "^[0-9a-f]{64}$"
                description: The SHA-256 hash of the content, in hexadecimal. Absent if the gate does not know it.
              damaged: {type: boolean, description: Whether the gate has found that the content is missing or corrupt.}
              stored: {$ref: "#/components/schemas/Time", description: When the gate received this version of the file.}
        next: {type: string, description: Pass this as `after` to get the next page. Absent on the last page.}
        omitted:
          type: integer
          description: >-
            The number of files in upstream storage that were omitted because their names are not supported. It is 1 if that
            storage lists this folder, but does not serve it.
    DeletedList:
      type: object
      required: [items]
      properties:
        items:
          type: array
          description: The deleted items, oldest first.
          items:
            type: object
            required: [id, place, path, size, deleted, until]
            properties:
              id: {type: string, description: The ID for downloading or restoring this item.}
              place: {type: string, description: The folder's ID.}
              path: {type: string, description: The folder's path.}
              name: {type: string, description: The file's name. Absent if the item is a whole folder.}
              size: {type: integer, format: int64, description: The size in bytes.}
              sha256:
                type: string
                pattern: "^[0-9a-f]{64}$"
                description: The SHA-256 hash of the file's content, in hexadecimal.
              stored: {$ref: "#/components/schemas/Time", description: When the gate received this version of the file.}
              deleted: {$ref: "#/components/schemas/Time", description: When the item was deleted or overwritten.}
              until: {$ref: "#/components/schemas/Time", description: The deadline for restoring the item.}
        next: {type: string, description: Pass this as `after` to get the next page. Absent on the last page.}
    Problem:
      type: object
      required: [type, title, status, detail, reason]
      properties:
        type: {type: string, description: A URI for the kind of error.}
        title: {type: string, description: The text of the HTTP status.}
        status: {type: integer, description: The HTTP status code.}
        detail: {type: string, description: What went wrong. The wording may change.}
        reason:
          $ref: "#/components/schemas/Reason"
          description: The kind of error. Use this field to handle errors in code.
        cause:
          type: string
          description: >-
            A stable code that says why the request failed, such as `disk-full` or `rate-limit`. The list is open, and a
            missing cause promises nothing. The manual's HTTP reference lists the codes.
        retryAfter:
          type: integer
          description: >-
            The number of seconds to wait before retrying. With the reason `quota`, it is the time until enough deleted
            versions have expired to make room.
        provider: {$ref: "#/components/schemas/ID", description: "For a replaced grant, the provider that has the replacement."}
        successor: {$ref: "#/components/schemas/Name", description: "For a replaced grant, the name of the replacement."}
        exp: {type: integer, description: "For an expired grant, its expiry in seconds since 1970."}
        ended:
          type: boolean
          description: >-
            For a revocation, `true` if the grant has ended and only its receipt is missing. Repeat the request later to get
            the receipt.
    TokenError:
      type: object
      required: [error]
      properties:
        error: {type: string, description: The OAuth error code.}
        error_description: {type: string, description: What went wrong. The wording may change.}
        reason:
          $ref: "#/components/schemas/Reason"
          description: The kind of error. Use this field to handle errors in code.
        cause:
          type: string
          description: >-
            A stable code that says why the request failed, such as `disk-full` or `rate-limit`. The list is open, and a
            missing cause promises nothing. The manual's HTTP reference lists the codes.
        retryAfter: {type: integer, description: The number of seconds to wait before retrying.}
        provider: {$ref: "#/components/schemas/ID", description: "For a replaced grant, the provider that has the replacement."}
        successor: {$ref: "#/components/schemas/Name", description: "For a replaced grant, the name of the replacement."}
        exp: {type: integer, description: "For an expired grant, its expiry in seconds since 1970."}
    Reason:
      description: Why a request failed. Each reason always has the same HTTP status, except at the token endpoint.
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
          - {title: "409", enum: [conflict, damaged, moving, unsafe-storage, files-remain]}
          - {title: "412", enum: [precondition]}
          - {title: "413", enum: [too-large]}
          - {title: "416", enum: [range]}
          - {title: "429", enum: [rate, frequency, testing]}
          - {title: "500", enum: [internal]}
          - {title: "502", enum: [upstream, unverifiable]}
          - {title: "503", enum: [unavailable, country-unreachable, passport-moving, paused]}
          - {title: "507", enum: [full]}
  # The examples are requests to `dcann demo` and its responses, unchanged.
  # scripts/repocheck validates them against their schemas, and verifies their signatures.
  examples:
    GateMetadata:
      summary: A gate's metadata
      value:
        {
          "issuer": "http://localhost:30092/",
          "token_endpoint": "http://localhost:30092/dcann/token",
          "grant_types_supported": ["client_credentials"],
          "response_types_supported": [],
          "token_endpoint_auth_methods_supported": ["private_key_jwt"],
          "token_endpoint_auth_signing_alg_values_supported": ["Ed25519", "EdDSA", "ES256"],
          "scopes_supported": ["holder", "grantee"],
          "authorization_details_types_supported": ["urn:dcann:strand"],
          "dcann_provider": "did:dcann:xy:bciqf3lt3mh5nj3je6zfr4amg43jj3tu3z36j732q7ajk5vkmw5syi5i",
          "dcann_features": [
            "journal",
            "mark",
            "moves",
            "news",
            "rewind",
            "notices",
            "digests",
            "times",
            "deleted",
            "shapes",
            "subscribe"
          ],
          "dcann_space": 10737418240,
          "dcann_price": "free",
          "dcann_invitations": false,
          "dcann_max_file_bytes": 4294967296
        }
    TokenRequest:
      summary: A company requests a token for a customer's grant
      description: |
        The decoded header and claims of `client_assertion`:

        ```json
        {"alg": "ES256", "kid": "sign-2", "typ": "JWT"}
        {
          "iss": "did:dcann:xz:bciqhfsnuwspa2dej5osrchbf44ob6mjgunyxtj2gho67e2hgdk2vnay",
          "sub": "did:dcann:xz:bciqhfsnuwspa2dej5osrchbf44ob6mjgunyxtj2gho67e2hgdk2vnay",
          "aud": "http://localhost:30092/",
          "jti": "637a93d5-9991-4024-95a5-19dd0fa94581",
          "iat": 1799083500,
          "exp": 1799083560
        }
        ```
      value:
        {
          "grant_type": "client_credentials",
          "scope": "grant:bciqap4pwncsdhoft6t5mxvhspjip4cdd2zq2ys3eecofzov6jopjpga",
          "client_id": "did:dcann:xz:bciqhfsnuwspa2dej5osrchbf44ob6mjgunyxtj2gho67e2hgdk2vnay",
          "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
          "client_assertion": "eyJhbGciOiJFUzI1NiIsImtpZCI6InNpZ24tMiIsInR5cCI6IkpXVCJ9.eyJpc3MiOiJkaWQ6ZGNhbm46eHo6YmNpcWhmc251d3NwYTJkZWo1b3NyY2hiZjQ0b2I2bWpndW55eHRqMmdobzY3ZTJoZ2RrMnZuYXkiLCJzdWIiOiJkaWQ6ZGNhbm46eHo6YmNpcWhmc251d3NwYTJkZWo1b3NyY2hiZjQ0b2I2bWpndW55eHRqMmdobzY3ZTJoZ2RrMnZuYXkiLCJhdWQiOiJodHRwOi8vbG9jYWxob3N0OjMwMDkyLyIsImp0aSI6IjYzN2E5M2Q1LTk5OTEtNDAyNC05NWE1LTE5ZGQwZmE5NDU4MSIsImlhdCI6MTc5OTA4MzUwMCwiZXhwIjoxNzk5MDgzNTYwfQ.vH9k9ZeIKlHetLMrGSH69Z1qcomLisoQsXlt-NwTrep7kKOJ_MrKhPXYkX8OETCKlrr03Y7kIPW2zbjG7XflKg"
        }
    GrantToken:
      summary: A token for a grant
      value:
        {
          "access_token": "d4fLhqcN8DVpkqz9pv5FYC17EiVqHsQ8Yo_TYMk6DEdncmFudDpiY2lxYXA0cHduY3NkaG9mdDZ0NW14dmhzcGppcDRjZGQyenEyeXMzZWVjb2Z6b3Y2am9wanBnYSBkaWQ6ZGNhbm46eHo6YmNpcWhmc251d3NwYTJkZWo1b3NyY2hiZjQ0b2I2bWpndW55eHRqMmdobzY3ZTJoZ2RrMnZuYXkgekRuYWVpWTd2NDI3Rld1WHU1ZmpUZHoxSFR2SG1wZzFnQ0FjQWdScXBDWHdSc0VySyAxNzk5MDgzODAw",
          "token_type": "Bearer",
          "expires_in": 300,
          "grant": "eyJhbGciOiJFUzI1NiIsImtpZCI6ImRpZDpkY2Fubjp4ejpiY2lxb3FlNGxjZnZmY3JhcXJ3Z2o0MmEzeXEzNm1taWVxazd3Z3Y0Ymp6NHdxZDJnM3luNmFhYSNncmFudC0xIiwidHlwIjoiZGNhbm4tZ3JhbnQrand0In0.eyJ2IjoxLCJpc3MiOiJkaWQ6ZGNhbm46eHo6YmNpcW9xZTRsY2Z2ZmNyYXFyd2dqNDJhM3lxMzZtbWllcWs3d2d2NGJqejR3cWQyZzN5bjZhYWEiLCJhdWQiOiJkaWQ6ZGNhbm46eHk6YmNpcWYzbHQzbWg1bmozamU2emZyNGFtZzQzamozdHUzejM2ajczMnE3YWprNXZrbXc1c3lpNWkiLCJncmFudGVlIjp7ImlkIjoiZGlkOmRjYW5uOnh6OmJjaXFoZnNudXdzcGEyZGVqNW9zcmNoYmY0NG9iNm1qZ3VueXh0ajJnaG82N2UyaGdkazJ2bmF5IiwiZXBvY2giOjJ9LCJub25jZSI6IlhCV0xDS0RRMlVRUktKNk1KTTNDNlZONE02IiwianRpIjoib3BRdEtvbzZVcldHZlZKajBDVjAyQSIsImlhdCI6MTc5OTA4MzQ5MSwiZXhwIjoxODA2ODU5NDkxLCJwYXRocyI6WyJzL2lsdmNwcGxiMmJscDZseW5xaTRueG5qcnBrIl0sImFjdGlvbnMiOlsicmVhZCJdLCJjbGFzcyI6WyJodHRwczovL3czaWQub3JnL2Rwdi9wZCNQdXJjaGFzZXNBbmRTcGVuZGluZ0hhYml0Il0sInB1cnBvc2UiOiJodHRwczovL3czaWQub3JnL2RwdiNTZXJ2aWNlUGVyc29uYWxpc2F0aW9uIn0.qFgkLKrKovA8gf7pvPr3sU1aJ8sxj1_YQlUZuwq3kQZYPeSlGSZA0rLRT1oeU3ynMGQm3ceSAGoUlw331YgzlA",
          "authorization_details": [
            {
              "type": "urn:dcann:strand",
              "actions": ["read"],
              "locations": ["http://localhost:30092/s/ilvcpplb2blp6lynqi4nxnjrpk/"]
            }
          ]
        }
    RevokedGrant:
      summary: The grant was revoked
      value:
        {
          "error": "invalid_scope",
          "error_description": "the grant was revoked; ask the holder for a new one",
          "reason": "revoked"
        }
    NewPlace:
      summary: A new folder
      value: {"id": "music", "path": "s/7anf4757ddk5yyhmuoxigujadl", "state": "waiting"}
    PlacesAndGrants:
      summary: One folder and its grants
      value:
        {
          "places": [
            {
              "id": "purchases",
              "path": "s/ilvcpplb2blp6lynqi4nxnjrpk",
              "state": "ready",
              "disclosure": "WyJoUERaaWY5UDVVR3VfUldURURyRlhnIix7ImlkIjoicHVyY2hhc2VzIiwicHJvdmlkZXIiOiJkaWQ6ZGNhbm46eHk6YmNpcWYzbHQzbWg1bmozamU2emZyNGFtZzQzamozdHUzejM2ajczMnE3YWprNXZrbXc1c3lpNWkiLCJwYXRoIjoicy9pbHZjcHBsYjJibHA2bHlucWk0bnhuanJwayIsInZpc2liaWxpdHkiOiJncmFudGVkIiwiY2xhc3MiOlsiaHR0cHM6Ly93M2lkLm9yZy9kcHYvcGQjUHVyY2hhc2VzQW5kU3BlbmRpbmdIYWJpdCJdfV0",
              "used": true
            }
          ],
          "grants": [
            {
              "name": "bciqap4pwncsdhoft6t5mxvhspjip4cdd2zq2ys3eecofzov6jopjpga",
              "grant": "eyJhbGciOiJFUzI1NiIsImtpZCI6ImRpZDpkY2Fubjp4ejpiY2lxb3FlNGxjZnZmY3JhcXJ3Z2o0MmEzeXEzNm1taWVxazd3Z3Y0Ymp6NHdxZDJnM3luNmFhYSNncmFudC0xIiwidHlwIjoiZGNhbm4tZ3JhbnQrand0In0.eyJ2IjoxLCJpc3MiOiJkaWQ6ZGNhbm46eHo6YmNpcW9xZTRsY2Z2ZmNyYXFyd2dqNDJhM3lxMzZtbWllcWs3d2d2NGJqejR3cWQyZzN5bjZhYWEiLCJhdWQiOiJkaWQ6ZGNhbm46eHk6YmNpcWYzbHQzbWg1bmozamU2emZyNGFtZzQzamozdHUzejM2ajczMnE3YWprNXZrbXc1c3lpNWkiLCJncmFudGVlIjp7ImlkIjoiZGlkOmRjYW5uOnh6OmJjaXFoZnNudXdzcGEyZGVqNW9zcmNoYmY0NG9iNm1qZ3VueXh0ajJnaG82N2UyaGdkazJ2bmF5IiwiZXBvY2giOjJ9LCJub25jZSI6IlhCV0xDS0RRMlVRUktKNk1KTTNDNlZONE02IiwianRpIjoib3BRdEtvbzZVcldHZlZKajBDVjAyQSIsImlhdCI6MTc5OTA4MzQ5MSwiZXhwIjoxODA2ODU5NDkxLCJwYXRocyI6WyJzL2lsdmNwcGxiMmJscDZseW5xaTRueG5qcnBrIl0sImFjdGlvbnMiOlsicmVhZCJdLCJjbGFzcyI6WyJodHRwczovL3czaWQub3JnL2Rwdi9wZCNQdXJjaGFzZXNBbmRTcGVuZGluZ0hhYml0Il0sInB1cnBvc2UiOiJodHRwczovL3czaWQub3JnL2RwdiNTZXJ2aWNlUGVyc29uYWxpc2F0aW9uIn0.qFgkLKrKovA8gf7pvPr3sU1aJ8sxj1_YQlUZuwq3kQZYPeSlGSZA0rLRT1oeU3ynMGQm3ceSAGoUlw331YgzlA",
              "status": "live"
            }
          ]
        }
    SignedGrant:
      summary: A grant to read purchases
      description: |
        The decoded header and claims:

        ```json
        {
          "alg": "ES256",
          "kid": "did:dcann:xz:bciqoqe4lcfvfcraqrwgj42a3yq36mmieqk7wgv4bjz4wqd2g3yn6aaa#grant-1",
          "typ": "dcann-grant+jwt"
        }
        {
          "v": 1,
          "iss": "did:dcann:xz:bciqoqe4lcfvfcraqrwgj42a3yq36mmieqk7wgv4bjz4wqd2g3yn6aaa",
          "aud": "did:dcann:xy:bciqf3lt3mh5nj3je6zfr4amg43jj3tu3z36j732q7ajk5vkmw5syi5i",
          "grantee": {"id": "did:dcann:xz:bciqhfsnuwspa2dej5osrchbf44ob6mjgunyxtj2gho67e2hgdk2vnay", "epoch": 2},
          "nonce": "XBWLCKDQ2UQRKJ6MJM3C6VN4M6",
          "jti": "opQtKoo6UrWGfVJj0CV02A",
          "iat": 1799083491,
          "exp": 1806859491,
          "paths": ["s/ilvcpplb2blp6lynqi4nxnjrpk"],
          "actions": ["read"],
          "class": ["https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"],
          "purpose": "https://w3id.org/dpv#ServicePersonalisation"
        }
        ```
      value: "eyJhbGciOiJFUzI1NiIsImtpZCI6ImRpZDpkY2Fubjp4ejpiY2lxb3FlNGxjZnZmY3JhcXJ3Z2o0MmEzeXEzNm1taWVxazd3Z3Y0Ymp6NHdxZDJnM3luNmFhYSNncmFudC0xIiwidHlwIjoiZGNhbm4tZ3JhbnQrand0In0.eyJ2IjoxLCJpc3MiOiJkaWQ6ZGNhbm46eHo6YmNpcW9xZTRsY2Z2ZmNyYXFyd2dqNDJhM3lxMzZtbWllcWs3d2d2NGJqejR3cWQyZzN5bjZhYWEiLCJhdWQiOiJkaWQ6ZGNhbm46eHk6YmNpcWYzbHQzbWg1bmozamU2emZyNGFtZzQzamozdHUzejM2ajczMnE3YWprNXZrbXc1c3lpNWkiLCJncmFudGVlIjp7ImlkIjoiZGlkOmRjYW5uOnh6OmJjaXFoZnNudXdzcGEyZGVqNW9zcmNoYmY0NG9iNm1qZ3VueXh0ajJnaG82N2UyaGdkazJ2bmF5IiwiZXBvY2giOjJ9LCJub25jZSI6IlhCV0xDS0RRMlVRUktKNk1KTTNDNlZONE02IiwianRpIjoib3BRdEtvbzZVcldHZlZKajBDVjAyQSIsImlhdCI6MTc5OTA4MzQ5MSwiZXhwIjoxODA2ODU5NDkxLCJwYXRocyI6WyJzL2lsdmNwcGxiMmJscDZseW5xaTRueG5qcnBrIl0sImFjdGlvbnMiOlsicmVhZCJdLCJjbGFzcyI6WyJodHRwczovL3czaWQub3JnL2Rwdi9wZCNQdXJjaGFzZXNBbmRTcGVuZGluZ0hhYml0Il0sInB1cnBvc2UiOiJodHRwczovL3czaWQub3JnL2RwdiNTZXJ2aWNlUGVyc29uYWxpc2F0aW9uIn0.qFgkLKrKovA8gf7pvPr3sU1aJ8sxj1_YQlUZuwq3kQZYPeSlGSZA0rLRT1oeU3ynMGQm3ceSAGoUlw331YgzlA"
    Deposited:
      summary: A grant was deposited
      value:
        {
          "name": "bciqap4pwncsdhoft6t5mxvhspjip4cdd2zq2ys3eecofzov6jopjpga",
          "receipt": "eyJhbGciOiJFZDI1NTE5Iiwia2lkIjoiZGlkOmRjYW5uOnh5OmJjaXFmM2x0M21oNW5qM2plNnpmcjRhbWc0M2pqM3R1M3ozNmo3MzJxN2FqazV2a213NXN5aTVpI3NpZ24tMSIsInR5cCI6ImRjYW5uLXJlY2VpcHQrand0In0.eyJ2IjoxLCJpc3MiOiJkaWQ6ZGNhbm46eHk6YmNpcWYzbHQzbWg1bmozamU2emZyNGFtZzQzamozdHUzejM2ajczMnE3YWprNXZrbXc1c3lpNWkiLCJncmFudCI6ImJjaXFhcDRwd25jc2Rob2Z0NnQ1bXh2aHNwamlwNGNkZDJ6cTJ5czNlZWNvZnpvdjZqb3BqcGdhIiwic2VxIjowLCJldmVudCI6ImdyYW50ZWQiLCJpYXQiOjE3OTkwODM0OTF9.5OtAmK1L-6cRiUuieyXv01249MII6eWSGW0uUOwylIHJKqamxFdCe7FvBLQUNwhg-AJZ0GqjSDVIcG4oPQo1Cg"
        }
    Revoked:
      summary: A grant was revoked
      value:
        {
          "receipt": "eyJhbGciOiJFZDI1NTE5Iiwia2lkIjoiZGlkOmRjYW5uOnh5OmJjaXFmM2x0M21oNW5qM2plNnpmcjRhbWc0M2pqM3R1M3ozNmo3MzJxN2FqazV2a213NXN5aTVpI3NpZ24tMSIsInR5cCI6ImRjYW5uLXJlY2VpcHQrand0In0.eyJ2IjoxLCJpc3MiOiJkaWQ6ZGNhbm46eHk6YmNpcWYzbHQzbWg1bmozamU2emZyNGFtZzQzamozdHUzejM2ajczMnE3YWprNXZrbXc1c3lpNWkiLCJncmFudCI6ImJjaXFhcDRwd25jc2Rob2Z0NnQ1bXh2aHNwamlwNGNkZDJ6cTJ5czNlZWNvZnpvdjZqb3BqcGdhIiwic2VxIjoyLCJwcmV2IjoiYmNpcWM1dmlvZW0za3h6cm93NzVoNjZrcW9sM3E2eXJubGN2Y3FqaWp4Y2NnMmpnNXlrdHBxMnEiLCJldmVudCI6InJldm9rZWQiLCJpYXQiOjE3OTkwODM1MDB9.ZRWa9GkzaazQ5d5cKUS5Gy3uM7IWeIneNKYCEtRgysdOF9vMI68X7mYMGNYSvNWpEa53qaDULd73dFIAweC9BQ"
        }
    ReadReceipt:
      summary: The receipt for a read
      description: |
        The decoded header and claims of `receipt`:

        ```json
        {
          "alg": "Ed25519",
          "kid": "did:dcann:xy:bciqf3lt3mh5nj3je6zfr4amg43jj3tu3z36j732q7ajk5vkmw5syi5i#sign-1",
          "typ": "dcann-receipt+jwt"
        }
        {
          "v": 1,
          "iss": "did:dcann:xy:bciqf3lt3mh5nj3je6zfr4amg43jj3tu3z36j732q7ajk5vkmw5syi5i",
          "grant": "bciqap4pwncsdhoft6t5mxvhspjip4cdd2zq2ys3eecofzov6jopjpga",
          "seq": 1,
          "prev": "bciqethn6m375jxakhx7xf7pabcb74i3qxkrsiquqq3d5io332eaawly",
          "event": "read",
          "path": "s/ilvcpplb2blp6lynqi4nxnjrpk",
          "iat": 1799083500
        }
        ```
      value:
        {
          "cursor": "066441c4f58bd9",
          "receipt": "eyJhbGciOiJFZDI1NTE5Iiwia2lkIjoiZGlkOmRjYW5uOnh5OmJjaXFmM2x0M21oNW5qM2plNnpmcjRhbWc0M2pqM3R1M3ozNmo3MzJxN2FqazV2a213NXN5aTVpI3NpZ24tMSIsInR5cCI6ImRjYW5uLXJlY2VpcHQrand0In0.eyJ2IjoxLCJpc3MiOiJkaWQ6ZGNhbm46eHk6YmNpcWYzbHQzbWg1bmozamU2emZyNGFtZzQzamozdHUzejM2ajczMnE3YWprNXZrbXc1c3lpNWkiLCJncmFudCI6ImJjaXFhcDRwd25jc2Rob2Z0NnQ1bXh2aHNwamlwNGNkZDJ6cTJ5czNlZWNvZnpvdjZqb3BqcGdhIiwic2VxIjoxLCJwcmV2IjoiYmNpcWV0aG42bTM3NWp4YWtoeDd4ZjdwYWJjYjc0aTNxeGtyc2lxdXFxM2Q1aW8zMzJlYWF3bHkiLCJldmVudCI6InJlYWQiLCJwYXRoIjoicy9pbHZjcHBsYjJibHA2bHlucWk0bnhuanJwayIsImlhdCI6MTc5OTA4MzUwMH0.iPEUsNOTDYz-Ld5SC5neUQexs-XPkKr1nJroXF_6L6lR7SVGJeMu3-36qXRdMKCgkYAeDJOAqj-Ys7JT6gJoCA"
        }
    NewReceipts:
      summary: One new receipt
      value:
        {
          "receipts": [
            {
              "cursor": "066441c4f58bd9",
              "receipt": "eyJhbGciOiJFZDI1NTE5Iiwia2lkIjoiZGlkOmRjYW5uOnh5OmJjaXFmM2x0M21oNW5qM2plNnpmcjRhbWc0M2pqM3R1M3ozNmo3MzJxN2FqazV2a213NXN5aTVpI3NpZ24tMSIsInR5cCI6ImRjYW5uLXJlY2VpcHQrand0In0.eyJ2IjoxLCJpc3MiOiJkaWQ6ZGNhbm46eHk6YmNpcWYzbHQzbWg1bmozamU2emZyNGFtZzQzamozdHUzejM2ajczMnE3YWprNXZrbXc1c3lpNWkiLCJncmFudCI6ImJjaXFhcDRwd25jc2Rob2Z0NnQ1bXh2aHNwamlwNGNkZDJ6cTJ5czNlZWNvZnpvdjZqb3BqcGdhIiwic2VxIjoxLCJwcmV2IjoiYmNpcWV0aG42bTM3NWp4YWtoeDd4ZjdwYWJjYjc0aTNxeGtyc2lxdXFxM2Q1aW8zMzJlYWF3bHkiLCJldmVudCI6InJlYWQiLCJwYXRoIjoicy9pbHZjcHBsYjJibHA2bHlucWk0bnhuanJwayIsImlhdCI6MTc5OTA4MzUwMH0.iPEUsNOTDYz-Ld5SC5neUQexs-XPkKr1nJroXF_6L6lR7SVGJeMu3-36qXRdMKCgkYAeDJOAqj-Ys7JT6gJoCA"
            }
          ],
          "changed": [],
          "next": "066441c4f58bd9..0"
        }
    Files:
      summary: One month of a customer's purchases
      value:
        {
          "items": [
            {
              "name": "2026-12.amazon.ndjson",
              "size": 307,
              "modified": "2027-01-04T17:24:50Z",
              "sha256": "769500a9cc7e5bac9ac10920fe624c987674b540bb183f9a1316cb9fad28388e",
              "stored": "2027-01-04T17:24:50Z"
            }
          ]
        }
    MissingFile:
      summary: The file does not exist
      value:
        {
          "type": "https://dcann.org/problems/not-found",
          "title": "Not Found",
          "status": 404,
          "detail": "there is no such file",
          "reason": "not-found"
        }
    OutsideGrant:
      summary: An append under a grant that allows only reading
      value:
        {
          "type": "https://dcann.org/problems/outside-grant",
          "title": "Forbidden",
          "status": 403,
          "detail": "the grant allows only the actions [read]",
          "reason": "outside-grant"
        }
