/** The frame of all pages, and the page for the address. */
import type { VNode } from "preact";
import { useEffect } from "preact/hooks";

import { EventsPage } from "./pages/events-page.js";
import { ManagersPage } from "./pages/managers-page.js";
import { ManualPage } from "./pages/manual-page.js";
import { NodePage } from "./pages/node-page.js";
import { ProblemHistoryPage } from "./pages/problem-history-page.js";
import { SearchPage } from "./pages/search-page.js";
import { SecretsPage } from "./pages/secrets-page.js";
import { ServicePage } from "./pages/service-page.js";
import { StackPage } from "./pages/stack-page.js";
import { StatusPage } from "./pages/status-page.js";
import { TaskPage } from "./pages/task-page.js";
import { Header } from "./parts/header.js";
import { ServiceList } from "./parts/service-list.js";
import { ErrorNotice } from "./parts/status.js";
import type { Cluster } from "./state/cluster.js";
import { useRoute } from "./state/route.js";
import { useCluster } from "./state/use-cluster.js";

export function App(): VNode {
  const { cluster, problem } = useCluster();
  const route = useRoute();
  const [section = "", name = "", tab = ""] = route;
  useEffect(() => {
    document.title = [name, section, "Skep"].filter(Boolean).join(" · ");
    // The manual scrolls to the chosen section itself.
    if (section !== "docs") scrollTo(0, 0);
    // As after loading a page, the keyboard continues in the new content.
    if (section !== "search") document.querySelector("main")?.focus({ preventScroll: true });
  }, [section, name]);
  const missing = cluster.isComplete ? <h1>Not found: {name || section}</h1> : <p>Loading…</p>;
  return (
    <>
      <Header section={section} query={section === "search" ? name : ""} />
      <main key={section === "search" ? section : `${section}/${name}`} tabIndex={-1}>
        <ErrorNotice text={problem && `${problem}. This page may be outdated.`} />
        {section === "docs" ? (
          <ManualPage topic={name} section={tab} />
        ) : (
          ((cluster.raft && pageFor(cluster, route, problem)) ?? missing)
        )}
      </main>
    </>
  );
}

function pageFor(
  cluster: Cluster,
  [section = "", name = "", tab = ""]: readonly string[],
  connectionProblem: string | undefined,
): VNode | undefined {
  switch (section) {
    case "":
      return <StatusPage cluster={cluster} isOutdated={connectionProblem !== undefined} />;
    case "problems":
      return <ProblemHistoryPage />;
    case "services": {
      if (name === "")
        return (
          <>
            <h1>Services</h1>
            <ServiceList services={cluster.services.sorted} />
          </>
        );
      const service = cluster.services.find(name);
      return service && <ServicePage cluster={cluster} service={service} tab={tab} />;
    }
    case "stacks":
      return name === "" ? undefined : <StackPage cluster={cluster} stack={name} />;
    case "nodes": {
      const node = cluster.nodes.find(name);
      return node && <NodePage cluster={cluster} node={node} />;
    }
    case "tasks": {
      const task = cluster.tasks.get(name);
      return task && <TaskPage cluster={cluster} task={task} tab={tab} />;
    }
    case "events":
      return <EventsPage cluster={cluster} type={name} />;
    case "managers":
      return <ManagersPage cluster={cluster} />;
    case "secrets":
      return <SecretsPage cluster={cluster} />;
    case "search":
      return <SearchPage cluster={cluster} query={name} />;
    default:
      return undefined;
  }
}
