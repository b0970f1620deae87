/** Code for the Node programs that tests run in a task's namespace to query its DNS server. */

/** A DNS server that needs longer counts as unavailable. */
export const ANSWER_LIMIT_MS = 500;

/**
 * Defines `resolverOf(server, limitMs)`. It returns a function that resolves one name at a time to its
 * addresses in ascending order, or rejects with Node's error, `ECANCELLED` after the limit.
 *
 * Node runs timers before it reads sockets. The resolver's own timeout would blame the server for an
 * answer that arrived in time while the program was blocked or had no processor. That timeout is at
 * most 5 s for each try, so the number of tries keeps it beyond the limit.
 */
export const RESOLVER_CODE = `
const resolverOf = (server, limitMs = ${ANSWER_LIMIT_MS}) => {
  const tries = 2 + Math.ceil(limitMs / 5000);
  const resolver = new (require("dns").promises.Resolver)({ timeout: 5000, tries });
  resolver.setServers([server]);
  return async (name) => {
    let cancel;
    const limit = setTimeout(() => (cancel = setImmediate(() => resolver.cancel())), limitMs);
    try {
      return (await resolver.resolve4(name)).sort();
    } finally {
      clearTimeout(limit);
      clearImmediate(cancel);
    }
  };
};
`;
