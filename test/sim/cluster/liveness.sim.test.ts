import { MAIN_AGENT_SEEDS } from "../seed-counts.js";
import { testScenarios } from "./test-scenarios.js";

testScenarios(0, MAIN_AGENT_SEEDS);
