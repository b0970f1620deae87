/**
 * What features keep in the memory of one manager, such as measurements or a connection to the nodes.
 * The part of a feature sets a value under a key of its own, and its routes and metrics read it there.
 * A test sets a stand-in.
 */
import { assert } from "../../../shared/errors/assert.js";

/** Names a value and its type. Define it in a file that loads little, because routes import it. */
export class MemoryKey<Value> {
  readonly name: string;
  /** The key holds the value of each memory, so that reading it needs no cast. */
  readonly values: WeakMap<FeatureMemory, Value> = new WeakMap();

  constructor(name: string) {
    this.name = name;
  }
}

export class FeatureMemory {
  /** For a value that a manager always has. */
  get<Value>(key: MemoryKey<Value>): Value {
    const value = this.find(key);
    assert(value !== undefined, `this manager has no ${key.name}`);
    return value;
  }

  find<Value>(key: MemoryKey<Value>): Value | undefined {
    return key.values.get(this);
  }

  set<Value>(key: MemoryKey<Value>, value: NoInfer<Value>): void {
    key.values.set(this, value);
  }

  delete<Value>(key: MemoryKey<Value>): void {
    key.values.delete(this);
  }
}
