/** The wire: the services and messages of `proto/atoll`, how errors travel beside them, and what both sides word alike. */
export type * as admin from "./admin-messages.js";
export { BUCKET_NAME } from "./bucket-name.js";
export { CLIENT_FEATURE_LEVEL, CLIENT_FEATURES, type ClientFeature } from "./client-features.js";
export { describedFiles } from "./described-files.js";
export { HandshakeLimit, UNANSWERED } from "./handshake-limit.js";
export {
  type HealthCheckRequest,
  type HealthCheckResponse,
  type HealthListResponse,
  healthService,
  type ServingStatus,
} from "./health-service.js";
export type * as kv from "./kv-messages.js";
export { nearestName } from "./nearest-name.js";
export type * as peer from "./peer-messages.js";
export { identityProblem, isCertificate, isCutOff, separateBlocks } from "./pem.js";
export { CLOSABLE_CONNECTS, CONNECT_SECONDS_MAX, LIMITED_CONNECTS } from "./pending-connects.js";
export { decodeStatusDetails, encodeStatusDetails, STATUS_DETAILS_KEY } from "./rich-error.js";
export {
  AdminServiceClient,
  adminService,
  KvServiceClient,
  kvService,
  PeerServiceClient,
  peerService,
} from "./services.js";
export { statusMessage } from "./status-message.js";
export { takesConnections, targetOf } from "./takes-connections.js";
export { greetTls } from "./tls-greeting.js";
export { inTrace, inTraceOf, metadataOf, presentTrace, TRACER, type TraceContext } from "./trace-context.js";
export { type Connector, WrappingCredentials } from "./wrapping-credentials.js";
