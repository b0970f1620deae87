/**
 * Changes of a service. Each shows its plan first, and names the version that the plan was made for, so
 * that it fails if another user has changed the service since.
 */
import type { VNode } from "preact";

import type { ServiceSummary } from "../../shared/docker-api/overview.js";
import type { ServicePlan } from "../../shared/docker-api/plan-and-explain.js";
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { COMMIT_LABEL } from "../../shared/model/commit-label.js";
import { request } from "../api/requests.js";
import { Plan } from "../parts/plan.js";
import { Action, type Step } from "./action.js";

interface ServiceProps {
  readonly service: ServiceSummary;
}

export function ServiceActions({ service: summary }: ServiceProps): VNode {
  const { ID, Mode, Name, Schedule, Update } = summary;
  const action = (label: string, step: (service: Service) => Step | Promise<Step>): VNode => (
    <Action
      label={label}
      subject={Name}
      begin={() => request("GET /services/:id", { id: ID }).then(step)}
    />
  );
  return (
    <>
      {Update?.CanaryFrom !== undefined && <HoldActions service={summary} />}
      {Mode === "replicated" && action("Scale", scale)}
      {action("Update", update)}
      {Schedule ? action("Run now", runNow) : action("Restart", restart)}
      {action("Roll back", (service) => planUpdate(service, {}, "previous"))}
    </>
  );
}

function HoldActions({ service: { ID, Name, Revision, Version } }: ServiceProps): VNode {
  const action = (label: string, verb: "abort" | "promote", effect: string): VNode => {
    const submit = (): Promise<undefined> =>
      request(`POST /skep/v1/services/:id/${verb}`, { id: ID, query: { version: Version } });
    const step = { content: <p>{effect}</p>, button: label, submit };
    return <Action label={label} subject={Name} begin={() => Promise.resolve(step)} />;
  };
  return (
    <>
      {action(
        "Promote",
        "promote",
        `The canaries stay, and revision ${Revision} replaces the other tasks.`,
      )}
      {action("Abort", "abort", "The canaries are removed, and the other tasks stay.")}
    </>
  );
}

export function RollBack({
  revision,
  service,
}: ServiceProps & { readonly revision: number }): VNode {
  const input = { id: service.ID, query: { to: revision, version: service.Version } };
  const begin = async (): Promise<Step> => {
    const plan = await request("POST /skep/v1/services/:id/rollback/plan", input);
    return confirm(plan, () => request("POST /skep/v1/services/:id/rollback", input));
  };
  return <Action label="Restore" subject={`revision ${revision}`} begin={begin} />;
}

function scale(service: Service): Step {
  const replicas = String(service.Spec.Mode?.Replicated?.Replicas ?? 1);
  return {
    content: (
      <label>
        Replicas <input name="replicas" type="number" min={0} required defaultValue={replicas} />
      </label>
    ),
    button: "Show the plan",
    submit: (field) =>
      planUpdate(service, { Mode: { Replicated: { Replicas: Number(field("replicas")) } } }),
  };
}

function update(service: Service): Step {
  const { TaskTemplate: template } = service.Spec;
  const { Env = [], Image = "", Labels = {} } = template?.ContainerSpec ?? {};
  // Values of several lines cannot be edited line by line, and stay as they are.
  const multiline = Env.filter((variable) => /[\r\n]/.test(variable));
  const shown = Env.filter((variable) => !multiline.includes(variable)).join("\n");
  return {
    content: (
      <>
        <label>
          Image <input name="image" required defaultValue={Image} />
        </label>
        <label>
          Environment, one NAME=value per line{" "}
          <textarea name="environment" rows={5} defaultValue={shown} />
        </label>
      </>
    ),
    button: "Show the plan",
    submit: (field) => {
      const lines = field("environment").split(/\r?\n/).filter(Boolean);
      const environment = lines.join("\n") === shown ? {} : { Env: [...lines, ...multiline] };
      const image = editedImage(Image, field("image").trim());
      // Another image was not built from this commit.
      const { [COMMIT_LABEL]: commit, ...others } = Labels;
      const container = {
        ...template?.ContainerSpec,
        ...environment,
        ...(commit !== undefined && image !== Image && { Labels: others }),
        Image: image,
      };
      return planUpdate(service, { TaskTemplate: { ...template, ContainerSpec: container } });
    },
  };
}

/** A digest that was left behind a new tag would keep the old image running. */
function editedImage(before: string, after: string): string {
  const [name = "", digest] = after.split("@");
  return after !== before && digest === before.split("@")[1] ? name : after;
}

function runNow({ ID }: Service): Step {
  return {
    content: <p>A run starts now, in addition to those of the schedule.</p>,
    button: "Run",
    submit: () => request("POST /skep/v1/services/:id/run", { id: ID }).then(() => undefined),
  };
}

function restart(service: Service): Promise<Step> {
  const { TaskTemplate: template } = service.Spec;
  return planUpdate(service, {
    TaskTemplate: { ...template, ForceUpdate: (template?.ForceUpdate ?? 0) + 1 },
  });
}

async function planUpdate(
  { ID, Spec, Version }: Service,
  change: ServiceSpec,
  rollback?: "previous",
): Promise<Step> {
  const input = {
    id: ID,
    query: { version: Version.Index, rollback },
    body: { ...Spec, ...change },
  };
  const plan = await request("POST /skep/v1/services/:id/plan", input);
  return confirm(plan, () => request("POST /services/:id/update", input));
}

function confirm(plan: ServicePlan, apply: () => Promise<unknown>): Step {
  return {
    content: <Plan plan={plan} />,
    button: "Apply",
    submit: () => apply().then(() => undefined),
  };
}
