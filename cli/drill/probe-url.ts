/** Requests a URL as a new visitor would: on a connection of its own. */
import { request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import { createSecureContext, rootCertificates } from "node:tls";

const PROBE_TIMEOUT_MS = 2_000;
/** Within its time, a probe gets past the IPv4 and the IPv6 address of a host that is cut off. */
const NEXT_ADDRESS = { autoSelectFamilyAttemptTimeout: PROBE_TIMEOUT_MS / 4 };
const SERVER_ERROR = 500;

/**
 * @param maySend is called once the connection is open. If it refuses, the probe fails without a request.
 * @returns why the request has failed; undefined for any status below 500
 */
export type Probe = (url: string, maySend?: () => boolean) => Promise<string | undefined>;

/** @param localRoot the certificate of the cluster's authority for local names, which is trusted too */
export function urlProbe(localRoot: string | undefined): Probe {
  const trust = localRoot && {
    secureContext: createSecureContext({ ca: [...rootCertificates, localRoot] }),
  };
  return (text, maySend = () => true) =>
    new Promise((resolve) => {
      const url = new URL(text);
      const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS);
      const request = url.protocol === "https:" ? requestHttps : requestHttp;
      const sent = request(url, { agent: false, signal, ...NEXT_ADDRESS, ...trust }, (response) => {
        const { statusCode = SERVER_ERROR } = response;
        resolve(statusCode < SERVER_ERROR ? undefined : `status ${statusCode}`);
        response.destroy();
      }).on("error", ({ code, message }: NodeJS.ErrnoException) => {
        resolve(signal.aborted ? `no answer within ${PROBE_TIMEOUT_MS} ms` : message || code || "");
      });
      sent.on("socket", (socket) =>
        socket.once("connect", () => (maySend() ? sent.end() : sent.destroy())),
      );
    });
}
