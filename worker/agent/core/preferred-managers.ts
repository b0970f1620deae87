/**
 * The addresses that an agent tries once before all others. When a host is pointed to a restored
 * cluster, its own manager may still lead the former cluster, and would keep the agent there.
 */
export class PreferredManagers {
  readonly #untried: Set<string>;
  readonly #tried = new Set<string>();

  constructor(addresses: readonly string[]) {
    this.#untried = new Set(addresses);
  }

  /** @param known the managers that the cluster reported last, which need no precedence */
  candidates(known: readonly string[], others: readonly string[]): readonly string[] {
    for (const address of [...known, ...this.#tried]) this.#untried.delete(address);
    return this.#untried.size > 0 ? [...this.#untried] : [...known, ...others];
  }

  /** @param referrals the managers that the address has named, if it does not lead */
  attemptEnded(address: string, referrals: readonly string[]): void {
    if (!this.#untried.has(address)) return;
    this.#tried.add(address);
    for (const referral of referrals) this.#untried.add(referral);
  }

  sessionEstablished(): void {
    this.#untried.clear();
  }
}
