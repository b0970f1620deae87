/** `/secrets` and `/configs`: lists, creates, inspects, labels, removes and rotates them. */
import { ConfigSpec } from "../../../shared/docker-api/config.js";
import { FileRotateRequest } from "../../../shared/docker-api/file-rotation.js";
import { SecretSpec } from "../../../shared/docker-api/secret.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import { newId, type SecretId } from "../../../shared/model/ids.js";
import { clientOf } from "../access/api-client.js";
import { writerFor } from "../access/client-writer.js";
import { readCommitted } from "../api-context.js";
import { CONFIG, type FileKind, SECRET } from "../lookup/core/file-kind.js";
import { parseFilters } from "../lookup/core/filters.js";
import { findFile } from "../lookup/core/find-object.js";
import {
  idempotent,
  pathId,
  queryText,
  queryVersion,
  readJson,
  userAgentOf,
} from "../request-input.js";
import { type RequestWithBody, type Route, route } from "../route.js";
import { checkFileSpec, type FileData, planFileUpdate } from "./core/file-changes.js";
import { FILE_FILTERS, selectFiles, showFile } from "./core/show-file.js";
import { rotate } from "./rotate.js";

/** Response to a repeated request, which has no content. */
const replay = (): void => undefined;

export const secretAndConfigRoutes: readonly Route[] = [SECRET, CONFIG].flatMap((kind) => [
  ...readRoutes(kind),
  ...writeRoutes(kind),
  rotationRoute(kind),
]);

/** The answers have no data of secrets, so viewers may read them. */
function readRoutes(kind: FileKind): Route[] {
  return [
    route(`GET /${kind.kind}s`, {
      role: "viewer",
      handle: async (request, context) => {
        const filters = parseFilters(queryText(request, "filters"), FILE_FILTERS);
        return await readCommitted(context, (view) =>
          selectFiles(kind, view, filters).map((file) => showFile(kind, file)),
        );
      },
    }),

    route(`GET /${kind.kind}s/:id`, {
      role: "viewer",
      handle: async (request, context) =>
        await readCommitted(context, (view) =>
          showFile(kind, findFile(kind.kind, kind.all(view), pathId(request))),
        ),
    }),
  ];
}

function writeRoutes(kind: FileKind): Route[] {
  // A config has no driver; the field is ignored there, as by Docker.
  const Spec = kind.kind === "secret" ? SecretSpec : ConfigSpec;
  return [
    route(`POST /${kind.kind}s/create`, {
      role: "operator",
      isRepeatable: true,
      body: Spec,
      handle: async (request, context, reply) => {
        const store = writerFor(request, context);
        const sent = readBody(request, kind);
        const data = readData(sent.Data);
        const spec = checkFileSpec(kind, sent, data);
        const id = newId<SecretId>(context.random);
        const ID = await store.update<string>(
          (tx) => {
            const times = { createdAtMs: tx.atMs, updatedAtMs: tx.atMs };
            tx.apply(kind.create({ id, version: 0, ...times, spec, data: data.base64 }));
            return id;
          },
          idempotent(request, `create-${kind.kind}`, (outcome) => outcome.objectId ?? ""),
        );
        reply.code(201);
        return { ID };
      },
    }),

    route(`POST /${kind.kind}s/:id/update`, {
      role: "operator",
      isRepeatable: true,
      body: Spec,
      handle: async (request, context) => {
        const store = writerFor(request, context);
        const spec = readBody(request, kind);
        const sent = { spec, data: readData(spec.Data) };
        const version = queryVersion(request, kind.kind);
        await store.update(
          (tx) => {
            const file = findFile(kind.kind, kind.all(tx.view), pathId(request));
            tx.apply(planFileUpdate(kind, file, sent, version));
          },
          idempotent(request, `update-${kind.kind}`, replay),
        );
      },
    }),

    route(`DELETE /${kind.kind}s/:id`, {
      role: "operator",
      isRepeatable: true,
      handle: async (request, context, reply) => {
        const store = writerFor(request, context);
        await store.update(
          (tx) => {
            const { id } = findFile(kind.kind, kind.all(tx.view), pathId(request));
            for (const feature of context.features) feature.releaseFile?.(tx, id);
            tx.apply(kind.remove(id));
          },
          idempotent(request, `remove-${kind.kind}`, replay),
        );
        reply.code(204);
      },
    }),
  ];
}

function rotationRoute(kind: FileKind): Route {
  return route(`POST /skep/v1/${kind.kind}s/:id/rotate`, {
    summary: `Rotate a ${kind.kind}; body \`{"Data": "BASE64"}\``,
    role: "operator",
    isRepeatable: true,
    body: FileRotateRequest,
    handle: async (request, context) => {
      const { Data, Except: except = [] } = readBody(request, kind);
      return await rotate(context, kind, {
        reference: pathId(request),
        data: readData(Data),
        except,
        by: userAgentOf(request),
        client: clientOf(request),
        writer: writerFor(request, context),
        once: (replayed) => idempotent(request, `rotate-${kind.kind}`, replayed),
      });
    },
  });
}

/** @throws MalformedRequestError without a secret's data, which the usual messages might quote */
export function readBody<Body>(request: RequestWithBody<Body>, { kind }: FileKind): Body {
  if (kind === "config") return readJson(request);
  try {
    return readJson(request);
  } catch {
    throw new MalformedRequestError(
      "invalid request: a secret must be JSON, with this content type, and with its data in base64",
    );
  }
}

/** Returns the data in the form that is stored and compared. @throws MalformedRequestError */
export function readData(sent = ""): FileData {
  const text = sent.replaceAll(/[\r\n]/g, "");
  if (text.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(text))
    throw new MalformedRequestError("invalid request: Data: illegal base64 data");
  const bytes = Buffer.from(text, "base64");
  return { base64: bytes.toString("base64"), bytes: bytes.length };
}
