/** The syntax tree of a Go template. */
import { InvalidArgumentError } from "../../errors/cluster-error.js";

export class TemplateError extends InvalidArgumentError {
  /** The message without its prefix. */
  readonly reason: string;

  constructor(reason: string) {
    super(`template parsing error: ${reason}`);
    this.reason = reason;
  }
}

export interface TemplateTree {
  readonly nodes: readonly TemplateNode[];
  /** The templates of `define` and `block`, by name. */
  readonly definitions: ReadonlyMap<string, readonly TemplateNode[]>;
}

export type TemplateNode =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "output"; readonly pipe: Pipe }
  | { readonly kind: "set"; readonly variable: Variable; readonly pipe: Pipe }
  | Branch
  | Loop
  | { readonly kind: "template"; readonly name: string; readonly pipe: Pipe | undefined }
  | { readonly kind: "break" }
  | { readonly kind: "continue" };

/** `if`, or `with`, which also rebinds the dot to the value. */
export interface Branch {
  readonly kind: "if" | "with";
  readonly variable: Variable | undefined;
  readonly pipe: Pipe;
  readonly then: readonly TemplateNode[];
  readonly otherwise: readonly TemplateNode[];
}

export interface Loop {
  readonly kind: "range";
  readonly index: Variable | undefined;
  readonly element: Variable | undefined;
  readonly pipe: Pipe;
  readonly then: readonly TemplateNode[];
  /** Rendered if there are no elements. */
  readonly otherwise: readonly TemplateNode[];
}

export interface Variable {
  /** The name, with its `$`. */
  readonly name: string;
  /** `:=` declares the variable, `=` assigns to it. */
  readonly operator: ":=" | "=";
}

/** The value of a stage is the last argument of the next one. */
export type Pipe = readonly Stage[];

/** A function with its arguments, or a single value. */
export type Stage = readonly [Operand, ...Operand[]];

export type Operand =
  | { readonly kind: "literal"; readonly value: string | number | boolean | null }
  | { readonly kind: "dot" }
  | { readonly kind: "variable"; readonly name: string }
  | { readonly kind: "function"; readonly name: string }
  | { readonly kind: "pipe"; readonly pipe: Pipe }
  | { readonly kind: "field"; readonly of: Operand; readonly name: string };
