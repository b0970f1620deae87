import { AGENT_SEEDS } from "../suite-seeds.js";
import { testScenarios } from "./test-scenarios.js";

testScenarios(AGENT_SEEDS.main);
