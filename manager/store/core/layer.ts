/**
 * Uncommitted values over committed ones. Each written key has a chain of versions, the newest
 * first and the committed one last, so that one command can be rolled back or committed without
 * affecting the others. Keys that were not written cost nothing.
 */
import type { KeyValues } from "./table.js";

/** Stands for the committed version; commands in flight have numbers from 0. */
const COMMITTED = -1;

export interface Version<T> {
  /** Absent if this version removed the key. */
  readonly value: T | undefined;
  readonly command: number;
  /** The previous version; the committed version has none. */
  readonly prior: Version<T> | undefined;
}

/** Called when the version chain of a key changes; used to maintain indexes. */
export type ChainListener<Key, T> = (
  key: Key,
  before: Version<T> | undefined,
  after: Version<T> | undefined,
) => void;

export class Layer<Key extends string, T> {
  readonly chains = new Map<Key, Version<T>>();
  readonly #onChain: ChainListener<Key, T> | undefined;
  /** The keys written by each command in flight, oldest command first. */
  readonly #written: { readonly command: number; readonly keys: Key[] }[] = [];

  constructor(onChain?: ChainListener<Key, T>) {
    this.#onChain = onChain;
  }

  /** @param present the value being replaced. */
  write(key: Key, present: T | undefined, value: T | undefined, command: number): void {
    const top = this.chains.get(key) ?? { value: present, command: COMMITTED, prior: undefined };
    const sameCommand = top.command === command;
    if (!sameCommand) this.#keysOf(command).push(key);
    this.#setChain(key, { value, command, prior: sameCommand ? top.prior : top });
  }

  /** Reverts the writes of the newest command. */
  rollback(command: number): void {
    if (this.#written.at(-1)?.command !== command) return;
    for (const key of this.#written.pop()?.keys ?? []) {
      const prior = this.chains.get(key)?.prior;
      this.#setChain(key, prior?.command === COMMITTED ? undefined : prior);
    }
  }

  /** The oldest command was committed: its last writes are now in the committed table. */
  commit(command: number): void {
    if (this.#written[0]?.command !== command) return;
    for (const key of this.#written.shift()?.keys ?? []) {
      const top = this.chains.get(key);
      if (top === undefined) continue;
      this.#setChain(key, top.command === command ? undefined : committedUpTo(command, top));
    }
  }

  #keysOf(command: number): Key[] {
    const newest = this.#written.at(-1);
    if (newest?.command === command) return newest.keys;
    const keys: Key[] = [];
    this.#written.push({ command, keys });
    return keys;
  }

  #setChain(key: Key, chain: Version<T> | undefined): void {
    const before = this.chains.get(key);
    if (chain === undefined) this.chains.delete(key);
    else this.chains.set(key, chain);
    this.#onChain?.(key, before, chain);
  }
}

/** Cuts the chain at the version of `command`, which becomes the committed one. */
function committedUpTo<T>(command: number, version: Version<T>): Version<T> {
  if (version.command === command)
    return { value: version.value, command: COMMITTED, prior: undefined };
  if (version.prior === undefined) return version;
  return { ...version, prior: committedUpTo(command, version.prior) };
}

export class LayerKeyValues<Key extends string, T> implements KeyValues<Key, T> {
  readonly layer = new Layer<Key, T>();
  readonly #base: KeyValues<Key, T>;
  readonly #currentCommand: () => number;

  constructor(base: KeyValues<Key, T>, currentCommand: () => number) {
    this.#base = base;
    this.#currentCommand = currentCommand;
  }

  get(key: Key): T | undefined {
    const chain = this.layer.chains.get(key);
    return chain === undefined ? this.#base.get(key) : chain.value;
  }

  set(key: Key, value: T | undefined): void {
    this.layer.write(key, this.get(key), value, this.#currentCommand());
  }

  *keys(): Iterable<Key> {
    for (const key of this.#base.keys()) if (!this.layer.chains.has(key)) yield key;
    for (const [key, chain] of this.layer.chains) if (chain.value !== undefined) yield key;
  }
}
