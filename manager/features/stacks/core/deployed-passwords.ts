/** Keeps a rotation from changing a database's password that the application has from the stack's files. */
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import {
  FORMER_LABEL,
  FROM_VARIABLE_LABEL,
  isRecipe,
  PASSWORD_TARGET,
} from "../../../../shared/model/recipe.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import type { StoredFile } from "../../../api/lookup/core/file-kind.js";
import { servicesOf } from "../../../store/core/stack-services.js";
import type { StoreView } from "../../../store/core/view.js";

/**
 * A rotation would not reach a copy in a variable. The application has one if the database has got its password from
 * a variable, or if nothing else mounts the secret.
 * @throws FailedPreconditionError
 */
export function checkIsNoDeployedPassword(view: StoreView, { id, spec }: StoredFile): void {
  const stack = spec.Labels?.[STACK_LABEL];
  if (stack === undefined) return;
  const targetsIn = (service: Service): (string | undefined)[] =>
    (view.revision(service.id, service.revision)?.template.ContainerSpec?.Secrets ?? [])
      .filter(({ SecretID }) => SecretID === id)
      .map(({ File }) => File?.Name);
  const users = servicesOf(view, stack)
    .filter(({ frame }) => frame.Labels?.[FORMER_LABEL] === undefined)
    .filter((service) => targetsIn(service).length > 0);
  const isFromVariable = spec.Labels?.[FROM_VARIABLE_LABEL] !== undefined;
  if (!isFromVariable && !users.every(({ frame }) => isRecipe(frame))) return;
  const database = users.find(
    (service) => isRecipe(service.frame) && targetsIn(service).includes(PASSWORD_TARGET),
  );
  if (database === undefined) return;
  throw new FailedPreconditionError(
    `the password of ${serviceName(database.frame)} comes from the files of stack ${stack}: change POSTGRES_PASSWORD or its file, and the application's copy of it, and deploy`,
  );
}
