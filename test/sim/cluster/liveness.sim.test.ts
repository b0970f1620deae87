import { MAIN_AGENT_SEEDS } from "../../../scripts/main-tests.mjs";
import { testScenarios } from "./test-scenarios.js";

testScenarios(0, MAIN_AGENT_SEEDS);
