/** Limits the size of a request's body. The time limit of a response is a setting of the proxies. */
import { answer, type Json } from "./caddy-responses.js";

const LENGTH = "{http.request.header.Content-Length}";

export function limitBody(maxBytes: number): Json {
  return { handler: "invoke", name: routeName(maxBytes) };
}

/** A body that announces its size reaches no task. Any other body is cut off at the limit. */
export function bodyLimitRoute(maxBytes: number): [name: string, route: Json] {
  const isTooLarge = { expression: `${LENGTH} != "" && double(${LENGTH}) > ${maxBytes}.0` };
  const routes = [
    { match: [isTooLarge], handle: [answer(413, "The body of this request is too large.")] },
    { handle: [{ handler: "request_body", max_size: maxBytes }] },
  ];
  return [routeName(maxBytes), { handle: [{ handler: "subroute", routes }] }];
}

function routeName(maxBytes: number): string {
  return `limit body ${maxBytes}`;
}
