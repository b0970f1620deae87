/** What the rounds of a primary need of its fence. */

export interface Fence {
  /**
   * Whether every task on the lease's copy is under this lease, now and after any crash. It says nothing about whether
   * the lease is granted at the moment. A moment may name the lease only if this was true before its snapshots.
   */
  isInForce(leaseId: string): boolean;
  /**
   * Cuts off all tasks that are under a lease, and ends the renewals, for a host that shuts down.
   * @throws the kernel has refused, so the tasks may stay reachable until their leases end
   */
  close(): Promise<void>;
}
