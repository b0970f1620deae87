/**
 * A button that opens a dialog. The dialog asks for any input, shows what will happen, and then
 * makes the change.
 */
import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { messageOf } from "../api/requests.js";
import { ErrorNotice } from "../parts/status.js";

export interface Step {
  readonly content: VNode;
  readonly button: string;
  /** @returns the next step, or undefined when the action is done */
  readonly submit: (field: (name: string) => string) => Promise<Step | undefined>;
}

interface ActionProps {
  readonly label: string;
  readonly subject: string;
  readonly begin: () => Promise<Step>;
}

export function Action(props: ActionProps): VNode {
  // The dialog keeps the props from the time of the click, because the cluster changes while it is
  // open.
  const [opened, open] = useState<ActionProps>();
  return (
    <>
      <button onClick={() => open(props)}>{props.label}</button>
      {opened && <Dialog {...opened} onClose={() => open(undefined)} />}
    </>
  );
}

function Dialog({
  begin,
  label,
  onClose,
  subject,
}: ActionProps & { readonly onClose: () => void }): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const [step, setStep] = useState<Step>();
  const [error, setError] = useState<string>();
  const [isBusy, setBusy] = useState(true);
  const advance = (next: Promise<Step | undefined>): void => {
    setBusy(true);
    setError(undefined);
    void next
      .then((following) => (following === undefined ? dialog.current?.close() : setStep(following)))
      .catch((cause: unknown) => setError(messageOf(cause)))
      .finally(() => setBusy(false));
  };
  useEffect(() => {
    dialog.current?.showModal();
    advance(begin());
  }, []);
  useEffect(() => dialog.current?.querySelector<HTMLElement>("input, .primary")?.focus(), [step]);
  return (
    <dialog ref={dialog} aria-label={`${label} ${subject}`} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          const fields = new FormData(event.currentTarget);
          if (step && !isBusy) advance(step.submit((name) => fields.get(name) as string));
        }}
      >
        <h2>{`${label} ${subject}`}</h2>
        {step?.content}
        <ErrorNotice text={error} />
        <p class="row buttons">
          {step && (
            <button class="primary" aria-disabled={isBusy}>
              {step.button}
            </button>
          )}
          <button type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
        </p>
      </form>
    </dialog>
  );
}
