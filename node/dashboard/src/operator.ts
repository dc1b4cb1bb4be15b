// The pages and parts that only operators have. They are bundled separately, so that a tenant does not load them.
export { OtherNodes } from "./other_nodes";
export { accounts } from "./pages/accounts";
export { cluster } from "./pages/cluster";
export { events } from "./pages/events";
export { keyList } from "./pages/keys";
export { node } from "./pages/node";
export { nodeSettings } from "./pages/node_settings";
export { overview } from "./pages/overview";
export { leader } from "./pages/queue_leader";
export { tenantActions } from "./pages/tenant_actions";
