/** Requests to the API. Paths are relative, because `skep dashboard` serves it below a secret prefix. */

/** @throws Error with the API's message */
export async function send(path: string, init: RequestInit = {}): Promise<Response> {
  const response = await fetch(`.${path}`, { cache: "no-store", ...init });
  if (response.ok) return response;
  const answer = (await response.json().catch(() => ({}))) as { readonly message?: string };
  throw new Error(answer.message ?? `status ${response.status}`);
}

export async function get<T>(path: string, signal: AbortSignal | null = null): Promise<T> {
  return (await (await send(path, { signal })).json()) as T;
}

export async function post<T>(path: string, body: object = {}): Promise<T> {
  const headers = { "content-type": "application/json" };
  const response = await send(path, { method: "POST", headers, body: JSON.stringify(body) });
  return JSON.parse((await response.text()) || "{}") as T;
}

export function messageOf(error: unknown): string {
  // All that `fetch` says about a failed connection.
  return error instanceof TypeError ? "the connection failed" : (error as Error).message;
}
