/** The responses that Caddy gives by itself. */

export type Json = Readonly<Record<string, unknown>>;

export function redirect(base: string): Json {
  const headers = { Location: [`${base}{http.request.uri}`] };
  return { handler: "static_response", status_code: 308, headers };
}

export function answer(status: number, text: string): Json {
  return { handler: "static_response", status_code: status, body: `${text}\n` };
}
