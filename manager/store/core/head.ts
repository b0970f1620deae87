/**
 * The speculative head: the committed state plus all commands in flight. Only writers see it. It is
 * a thin layer over the committed tables that stores the values in flight and drops them when their
 * command is committed.
 */
import type { StoreEvent } from "./change.js";
import { LayerKeyValues } from "./layer.js";
import { LayerTable, LayerTaskTable } from "./layer-table.js";
import { State } from "./state.js";
import type { Tables } from "./tables.js";

export class Head extends State {
  readonly #tables: Tables;
  readonly #layers: readonly AnyLayer[];
  #inFlight = 0;
  /**
   * Number of the command being written, or of the next one, counted from the creation of the head.
   */
  #writer = 0;

  constructor(tables: Tables) {
    const writer = (): number => this.#writer;
    const { parts } = tables;
    const layers = {
      cluster: new LayerKeyValues(parts.cluster, writer),
      nodes: new LayerTable(parts.nodes, writer),
      networks: new LayerTable(parts.networks, writer),
      networkNames: new LayerKeyValues(parts.networkNames, writer),
      services: new LayerTable(parts.services, writer),
      serviceNames: new LayerKeyValues(parts.serviceNames, writer),
      revisions: new LayerKeyValues(parts.revisions, writer),
      tasks: new LayerTaskTable(parts.tasks, writer),
      attachments: new LayerTable(parts.attachments, writer),
      secrets: new LayerTable(parts.secrets, writer),
      secretNames: new LayerKeyValues(parts.secretNames, writer),
      configs: new LayerTable(parts.configs, writer),
      configNames: new LayerKeyValues(parts.configNames, writer),
      registryCredentials: new LayerTable(parts.registryCredentials, writer),
      images: new LayerTable(parts.images, writer),
      backups: new LayerTable(parts.backups, writer),
      records: new LayerTable(parts.records, writer),
    };
    super(layers);
    this.#tables = tables;
    this.#layers = Object.values(layers).map(({ layer }) => layer);
  }

  override get sequence(): number {
    return this.#tables.sequence + this.#inFlight;
  }

  get committedFormat(): number {
    return this.#tables.format;
  }

  /** Marks the changes since the last call as one proposed command. */
  proposed(): void {
    this.#writer++;
    this.#inFlight++;
  }

  /**
   * Must be called right after the oldest command in flight was applied to the committed tables.
   */
  committed(): void {
    const oldest = this.#writer - this.#inFlight;
    for (const layer of this.#layers) layer.commit(oldest);
    this.#inFlight--;
  }

  override rollback(events: readonly StoreEvent[]): void {
    for (const layer of this.#layers) layer.rollback(this.#writer);
    for (const { after, before, type } of events.toReversed())
      this.updateIndexes(type, after, before);
  }
}

interface AnyLayer {
  commit(writer: number): void;
  rollback(writer: number): void;
}
