/** The floating addresses in `skep router ls`. */
import type { FloatingAddressStatus } from "../../../shared/docker-api/routes.js";
import type { ListView } from "../../output/table.js";

export const FLOATING_VIEW: ListView<FloatingAddressStatus> = {
  fields: {},
  columns: [
    { header: "FLOATING ADDRESS", of: ({ Address }) => Address },
    { header: "HOLDER", of: ({ Holders }) => Holders.map(({ Hostname }) => Hostname).join(",") },
    { header: "STATE", of: ({ State }) => State },
    { header: "PROBLEMS", of: ({ Problems }) => Problems.join("; ") },
  ],
};
