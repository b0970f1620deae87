/** What a client gives for a route of the API, and the method and URL that follow from it. */
import type { ApiRoute, ApiRoutes, PathParameters } from "./api-routes.js";

/** A list gives its parameter once for each item. */
export type Query = Readonly<
  Record<string, string | number | boolean | readonly string[] | undefined>
>;

/** The parameters of the route's path, its body if it has one, and the query. */
export type RouteInput<R extends ApiRoute> = PathParameters<R> &
  (ApiRoutes[R] extends { body: infer Body }
    ? { readonly body: Body }
    : { readonly body?: never }) & {
    readonly query?: Query;
  };

/** The last argument of a function, which may be left out if none of its properties is required. */
export type OptionsArgument<Options> = object extends Options
  ? [options?: Options]
  : [options: Options];

export function splitRoute(route: ApiRoute): { readonly method: string; readonly path: string } {
  const [method = "", path = ""] = route.split(" ");
  return { method, path };
}

/**
 * The path and the query of a request, without the API's version.
 * @param input a `RouteInput` of this route
 */
export function routeUrl(route: ApiRoute, input: { readonly query?: Query } = {}): string {
  const path = splitRoute(route).path.replace(/[:*]\w+/g, (parameter) => {
    const value = String(Reflect.get(input, parameter.slice(1)));
    return parameter.startsWith(":") ? encodeURIComponent(value) : value;
  });
  const query = new URLSearchParams();
  for (const [key, value] of Object.entries(input.query ?? {})) {
    for (const item of [value ?? []].flat()) query.append(key, String(item));
  }
  const text = query.toString();
  return text === "" ? path : `${path}?${text}`;
}
