/** The name under which `skep` sends its requests. */
import { hostname, userInfo } from "node:os";

/** The service history records this as the author of a change. */
export const USER_AGENT = `${userName()}@${hostname()} (skep)`.replace(/[^\x20-\x7e]/g, "?");

/** Falls back to the numeric uid for an account without a name. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.getuid?.() ?? "unknown");
  }
}
