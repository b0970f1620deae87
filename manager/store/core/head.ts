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
  #currentCommand = 0;

  constructor(tables: Tables) {
    const currentCommand = (): number => this.#currentCommand;
    const { parts } = tables;
    const layers = {
      cluster: new LayerKeyValues(parts.cluster, currentCommand),
      nodes: new LayerTable(parts.nodes, currentCommand),
      networks: new LayerTable(parts.networks, currentCommand),
      networkNames: new LayerKeyValues(parts.networkNames, currentCommand),
      services: new LayerTable(parts.services, currentCommand),
      serviceNames: new LayerKeyValues(parts.serviceNames, currentCommand),
      revisions: new LayerKeyValues(parts.revisions, currentCommand),
      tasks: new LayerTaskTable(parts.tasks, currentCommand),
      attachments: new LayerTable(parts.attachments, currentCommand),
      secrets: new LayerTable(parts.secrets, currentCommand),
      secretNames: new LayerKeyValues(parts.secretNames, currentCommand),
      configs: new LayerTable(parts.configs, currentCommand),
      configNames: new LayerKeyValues(parts.configNames, currentCommand),
      registryCredentials: new LayerTable(parts.registryCredentials, currentCommand),
      images: new LayerTable(parts.images, currentCommand),
      backups: new LayerTable(parts.backups, currentCommand),
      records: new LayerTable(parts.records, currentCommand),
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
    this.#currentCommand++;
    this.#inFlight++;
  }

  /**
   * Must be called right after the oldest command in flight was applied to the committed tables.
   */
  committed(): void {
    const oldest = this.#currentCommand - this.#inFlight;
    for (const layer of this.#layers) layer.commit(oldest);
    this.#inFlight--;
  }

  override rollback(events: readonly StoreEvent[]): void {
    for (const layer of this.#layers) layer.rollback(this.#currentCommand);
    for (const { after, before, type } of events.toReversed())
      this.updateIndexes(type, after, before);
  }
}

interface AnyLayer {
  commit(command: number): void;
  rollback(command: number): void;
}
